/** Where a server's archive is. */
export interface Place {
  configuration: { destinationPath: string; endpointURL?: string | undefined };
  serverName: string;
}

/** Equal for the same archive, whatever the credentials and options. */
export function placeKey({ configuration, serverName }: Place): string {
  return JSON.stringify([configuration.endpointURL, configuration.destinationPath, serverName]);
}

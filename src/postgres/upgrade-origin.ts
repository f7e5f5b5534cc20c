/** In PGDATA, so that standbys and backups have it too. */
export const upgradeOriginFile = "cnpg-ts.upgraded.json";

/** The system that pg_upgrade made this one from. Both may have their WAL in one archive. */
export interface UpgradeOrigin {
  systemId: string;
  /** Its last timeline. The new system starts on timeline 1, and its first promotion must go beyond this one. */
  timeline: number;
}

/** `undefined` for an absent or unreadable file. */
export function parseUpgradeOrigin(text: string | undefined): UpgradeOrigin | undefined {
  try {
    const { systemId, timeline } = JSON.parse(text ?? "") as Partial<UpgradeOrigin>;
    return typeof systemId === "string" && typeof timeline === "number" ? { systemId, timeline } : undefined;
  } catch {
    return undefined;
  }
}

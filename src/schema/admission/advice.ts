/** The kinds of warning. Users name these to silence one, so they never change. */
export type WarningRule =
  | "installation-option"
  | "local-image"
  | "admission"
  | "backup-method"
  | "catalog-major"
  | "cluster-scoped"
  | "destination"
  | "duplicate"
  | "five-field-schedule"
  | "no-effect"
  | "parameter-name"
  | "parameter-value"
  | "plugin-parameters"
  | "pod-patch"
  | "pooler"
  | "quantity"
  | "server-name"
  | "shared-archive"
  | "unknown-prop"
  | "unknown-reference";

/** Something that the API server accepts and that is probably a mistake. The message says what to write instead. */
export interface Advice {
  readonly rule: WarningRule;
  /** Field, such as `spec.method`; empty for the whole object. */
  readonly path: string;
  readonly message: string;
}

/** The message after its field. */
export function formatAdvice({ path, message }: Pick<Advice, "path" | "message">): string {
  return path === "" ? message : `${path}: ${message}`;
}

/** Whether Flux, envsubst or Helm will replace a part of the text before the API server sees it. */
export function hasPlaceholder(text: string): boolean {
  return /\$\{|\{\{/.test(text);
}

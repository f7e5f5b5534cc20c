// What the major upgrade Job tells the operator through its container's termination message.

/** The old data directory is still whole, so the old version can run again. CloudNativePG's Job deletes it before it ends. */
const reversibleMark = "Converted; the old data directory is kept.";

export interface UpgradeReport {
  isReversible: boolean;
  /** Sentences on what is left for the user to do. */
  notes: string;
}

export function formatUpgradeReport({ isReversible, notes }: UpgradeReport): string {
  return isReversible ? `${reversibleMark} ${notes}` : notes;
}

export function parseUpgradeReport(message: string): UpgradeReport {
  return { isReversible: message.startsWith(reversibleMark), notes: message.replace(reversibleMark, "").trim() };
}

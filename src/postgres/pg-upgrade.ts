// What pg_upgrade needs of a new cluster, and what its output says.
import type { ControlData } from "./control-data.ts";

/**
 * initdb flags for the target of an upgrade. Segment size and checksums must be the old cluster's, whatever the spec says by
 * now. From version 16 on, pg_upgrade itself copies encoding, locale and locale provider.
 */
export function upgradeInitdbFlags({ walSegmentBytes, dataChecksums }: ControlData, major: number): string[] {
  if (walSegmentBytes === undefined || dataChecksums === undefined) {
    throw new Error("pg_controldata does not tell the old cluster's WAL segment size and checksum version");
  }
  const checksums = dataChecksums ? ["--data-checksums"] : major >= 18 ? ["--no-data-checksums"] : [];
  const segments = `--wal-segsize=${walSegmentBytes / 2 ** 20}`;
  return [segments, ...checksums, "--encoding=UTF8", "--locale=C", "--auth=reject", "--no-sync"];
}

const chosenByInitdb =
  /^\s*((log_)?timezone|datestyle|lc_(messages|monetary|numeric|time)|default_text_search_config)\s*=/i;

/** The lines of a `postgresql.conf` that initdb derived from the cluster's locale and time zone. */
export function initdbChoices(postgresqlConf: string): string {
  const lines = postgresqlConf.split("\n").filter((line) => chosenByInitdb.test(line));
  return lines.map((line) => `${line}\n`).join("");
}

/** The step that failed, and what follows it. */
function lastWords(output: readonly string[]): string[] {
  const isProgress = (line: string) => /\s(ok|warning|notice)$|^-+$/.test(line.trimEnd());
  return output
    .slice(output.findLastIndex(isProgress) + 1)
    .map((line) => line.replace(/\s+(fatal)?$/, (_, fatal) => (fatal ? ":" : "")))
    .filter((line) => !/^(\*failure\*|Failure, exiting|)$/.test(line));
}

/** The reports and logs that a failed run refers to. */
export function reportedFiles(output: readonly string[]): string[] {
  return [
    ...new Set(
      lastWords(output)
        .join(" ")
        .match(/\/[^\s"]+\/pg_upgrade_output\.d\/[^\s"]+\.(txt|log)/g),
    ),
  ];
}

const mostReportLines = 12;

/** pg_upgrade's own cause and remedy, with the objects that its reports list and the errors in its logs. */
export function describePgUpgradeFailure(output: readonly string[], files: ReadonlyMap<string, string>): string {
  const details = [...files].flatMap(([path, text]) => {
    const lines = text.split("\n").flatMap((line) => line.trim() || []);
    // Other lines of a log quote statements, which may hold passwords.
    return path.endsWith(".txt") ? lines.slice(0, mostReportLines) : lines.filter(isError).slice(-2);
  });
  const what = output.includes("Performing Upgrade") ? "pg_upgrade" : "pg_upgrade --check";
  const words = lastWords(output).join(" ").replace(/\s+/g, " ").slice(0, 1_000);
  // A minor release can add an option to the catalogs, as 17.12 does with pg_attver, that 18.6 does not know.
  const hint = details.some((line) => line.includes("unrecognized parameter"))
    ? ". Use the latest minor release of the new version"
    : "";
  return `${what} failed: ${words}${details.length > 0 ? ` (${details.join("; ")})` : ""}${hint}`;
}

function isError(line: string): boolean {
  return /\b(ERROR|FATAL|PANIC): /.test(line);
}

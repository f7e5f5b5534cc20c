/** Where a command writes. Results go to `out`; progress, warnings and notes go to `err`, so that results can be piped. */
export interface Terminal {
  out(line: string): void;
  err(line: string): void;
  /** Clears the screen; absent when the output is not a terminal. */
  clear?(): void;
}

/** Lines of a table with padded columns. */
export function formatTable(rows: readonly (readonly string[])[]): string[] {
  const width = (column: number) => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(width(column)))
      .join("  ")
      .trimEnd(),
  );
}

export { formatBytes, formatDuration } from "../runtime/format-units.ts";

export function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

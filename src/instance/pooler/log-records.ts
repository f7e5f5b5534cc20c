/** One line of PgBouncer's log, with the fields that CloudNativePG gives it. */
export interface PgbouncerRecord {
  timestamp: string;
  pid: string;
  level: string;
  msg: string;
}

const linePattern = /^(\d{4}-\d\d-\d\d \S+ \S+) \[(\d+)\] ([A-Z]+) (.*)$/s;

/** Makes a parser of successive lines. A line that starts with a tab continues a message, and gets its time and level. */
export function createRecordParser(): (line: string) => PgbouncerRecord | undefined {
  let last: PgbouncerRecord | undefined;
  return (line) => {
    if (last && line.startsWith("\t")) return { ...last, msg: line.slice(1) };
    const [, timestamp = "", pid = "", level, msg = ""] = linePattern.exec(line) ?? [];
    last = level ? { timestamp, pid, level, msg } : undefined;
    return last;
  };
}

/** Whether PgBouncer says that it goes on without a part of its configuration. */
export function isRejection({ msg }: PgbouncerRecord): boolean {
  return /^(could not parse hba config line|TLS configuration could not be reloaded)/.test(msg);
}

import { spawn } from "node:child_process";
import { once } from "node:events";
import { pgbouncerIni } from "../../postgres/pgbouncer-conf.ts";
import { LineStream } from "../log/line-stream.ts";
import type { LogOutput } from "../log/logging.ts";
import { createRecordEncoder } from "../log/record-encoder.ts";
import type { PoolerContext } from "./context.ts";
import { createRecordParser, isRejection } from "./log-records.ts";

export interface Pgbouncer {
  /** Resolves with the exit code, 1 after a signal. */
  exited: Promise<number>;
  /** PgBouncer starts no more transactions, and exits when those in progress have ended. */
  shutDown(): void;
}

/** Starts PgBouncer and writes its log as JSON records. */
export function startPgbouncer({ settings, logger, warn }: PoolerContext, output: LogOutput): Pgbouncer {
  const child = spawn(settings.program, [`${settings.configFolder}/${pgbouncerIni}`], {
    env: settings.environment,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const encode = createRecordEncoder(output.format);
  for (const pipe of ["stdout", "stderr"] as const) {
    const parse = createRecordParser();
    const lines = new LineStream({
      onLine(line) {
        const record = parse(line);
        const text = record
          ? encode("pgbouncer", "record", { pipe, record })
          : encode("pgbouncer", line, { pipe, matched: false });
        void output.writeLine(text, "stderr");
        if (record && isRejection(record)) warn("ConfigurationRejected", `PgBouncer: ${record.msg}`);
      },
      onTooLong: (bytes) => logger.warning("A line of PgBouncer's log is too long and is dropped", { bytes }),
    });
    child[pipe].on("data", (chunk: Buffer) => lines.push(chunk)).on("end", () => lines.flush());
  }
  return {
    exited: once(child, "close").then(([code]) => (typeof code === "number" ? code : 1)),
    shutDown: () => void child.kill("SIGINT"),
  };
}

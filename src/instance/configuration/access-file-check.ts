import { createHash } from "node:crypto";
import type { InstanceContext } from "../instance-context.ts";
import { withSession } from "../local-sql.ts";

const kinds = {
  hba: { field: "pg_hba", view: "pg_hba_file_rules", parsed: "type", sinceMajor: 10 },
  // A server starts with a wrong pg_ident.conf, but then has no maps at all, and the instance manager cannot log in.
  ident: { field: "pg_ident", view: "pg_ident_file_mappings", parsed: "map_name", sinceMajor: 15 },
} as const;

/**
 * Keeps the last `pg_hba.conf` or `pg_ident.conf` that loaded, as a whole: leaving out a single rule could let somebody in.
 * Only a running server can check the file, so its verdict is stored for the next start.
 */
export class AccessFileCheck {
  readonly #context: InstanceContext;
  readonly #kind: keyof typeof kinds;
  /** Hash of the text that this process saw rejected. */
  #rejected: string | undefined;
  /** What the file held before a change that no server has checked yet. */
  #previous: string | undefined;
  errors: readonly string[] = [];

  constructor(context: InstanceContext, kind: keyof typeof kinds) {
    this.#context = context;
    this.#kind = kind;
  }

  /** Runs `write`, which installs `text`, and undoes it if the server rejects that. True when the server has to reload. */
  async install(text: string, write: () => Promise<boolean>, isRunning: boolean): Promise<boolean> {
    const { files, paths } = this.#context;
    const path = paths[this.#kind];
    const verdictFile = `${path}.rejected`;
    const hash = createHash("sha256").update(text).digest("hex");
    const stored = await files.read(verdictFile);
    if (hash === this.#rejected || (hash === stored && !isRunning)) return false;
    const wasUnchecked = this.#previous !== undefined;
    const before = await files.read(path);
    const changed = await write();
    if (changed) this.#previous ??= before;
    const previous = this.#previous;
    const errors = previous !== undefined && isRunning ? await this.#readErrors() : undefined;
    if (errors) this.#previous = undefined;
    this.errors = errors ?? [];
    if (this.errors.length === 0 || previous === undefined) {
      this.#rejected = undefined;
      if (stored !== undefined) await files.remove(verdictFile);
      return changed;
    }
    await files.writeAtomic(path, previous, 0o600);
    await files.writeAtomic(verdictFile, hash, 0o600);
    this.#rejected = hash;
    return wasUnchecked;
  }

  /** `undefined` when the server could not be asked. */
  async #readErrors(): Promise<string[] | undefined> {
    const { field, view, parsed, sinceMajor } = kinds[this.#kind];
    if ((await this.#context.data.major()) < sinceMajor) return [];
    const sql = `SELECT line_number, coalesce(error, 'invalid rule') AS error FROM pg_catalog.${view}
      WHERE error IS NOT NULL OR ${parsed} IS NULL ORDER BY 1 LIMIT 5`;
    try {
      const rows = await withSession(this.#context, "postgres", (session) => session.query(sql));
      return rows.map(
        ({ line_number: line, error }) => `spec.postgresql.${field}: ${error} (line ${line} of the file)`,
      );
    } catch (error) {
      // A server without a free connection must still get its new rules; the next reconcile asks again.
      this.#context.logger.warning(`Could not check ${field}.conf`, { error });
      return undefined;
    }
  }
}

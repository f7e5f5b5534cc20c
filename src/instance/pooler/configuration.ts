import { dirname } from "node:path";
import type { Pooler } from "../../api/generated/pooler.ts";
import { type PoolerCredentials, pgbouncerIni, renderPgbouncerFiles } from "../../postgres/pgbouncer-conf.ts";
import { formatFieldIssue } from "../../schema/admission/field-issue.ts";
import { validatePooler } from "../../schema/admission/pooler.ts";
import type { PoolerContext } from "./context.ts";
import { readCredentials } from "./credentials.ts";
import { placesOf } from "./settings.ts";

/** What the files on disk were rendered from. */
export interface Applied {
  pooler: Pooler;
  credentials: PoolerCredentials;
}

const endMarker = "cnpg_ts_end_of_check";

/** Keeps PgBouncer's files in line with the Pooler. What is rejected is never written. */
export class PoolerConfiguration {
  readonly #context: PoolerContext;
  #checkedIni: string | undefined;
  applied: Applied | undefined;
  /** Files changed that PgBouncer has not loaded yet. */
  reloadNeeded = false;

  constructor(context: PoolerContext) {
    this.#context = context;
  }

  /** Throws when the spec cannot be applied; the spec before it then still gets renewed Secrets. */
  async refresh(pooler: Pooler, signal: AbortSignal): Promise<void> {
    try {
      await this.#apply(pooler, signal);
    } catch (error) {
      if (this.applied) await this.#apply(this.applied.pooler, signal).catch(() => undefined);
      throw error;
    }
  }

  async #apply(pooler: Pooler, signal: AbortSignal): Promise<void> {
    const { settings, files } = this.#context;
    const issues = validatePooler(pooler);
    if (issues.length > 0) throw new Error(issues.map(formatFieldIssue).join("; "));
    const credentials = await readCredentials(this.#context, pooler, signal);
    const texts = renderPgbouncerFiles(pooler, credentials, placesOf(settings, pooler));
    await this.#check(texts[pgbouncerIni] ?? "", signal);
    for (const [name, text] of Object.entries(texts)) {
      const path = `${settings.configFolder}/${name}`;
      await files.makeDirectory(dirname(path), 0o700);
      if (await files.writeAtomic(path, text, 0o600)) this.reloadNeeded = true;
    }
    this.applied = { pooler, credentials };
  }

  /**
   * A reload stops at a bad value and leaves the parameters after it at their defaults, the TLS and HBA ones too. PgBouncer
   * has no option to only check a file, so a second one reads it up to an unknown last parameter, which ends that process.
   */
  async #check(ini: string, signal: AbortSignal): Promise<void> {
    if (ini === this.#checkedIni) return;
    const { settings, files, processes } = this.#context;
    const path = `${settings.scratch}/tmp/check.ini`;
    await files.writeAtomic(path, `${ini}${endMarker} = 1\n`, 0o600);
    const options = { env: settings.environment, timeoutMs: 30_000, signal };
    const { stderr } = await processes.run(settings.program, [path], options);
    if (!stderr.includes(`parameter ${endMarker}`)) {
      const reason = /ERROR (.*?)( in configuration.*)?$/m.exec(stderr)?.[1] ?? stderr.trim();
      throw new Error(`PgBouncer rejects its configuration: ${reason}`);
    }
    this.#checkedIni = ini;
  }
}

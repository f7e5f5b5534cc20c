import { formatSettings, parseSettings, type Settings } from "../../postgres/configuration.ts";
import { parseRejectedSettings } from "../../postgres/rejected-settings.ts";
import type { InstanceContext } from "../instance-context.ts";
import { isLibraryMissing, libraryLists, splitLibraries } from "./library-check.ts";

interface Verdict {
  accepted: Settings;
  errors: ReadonlyMap<string, string>;
}

/** Keeps parameters out of `custom.conf` with which PostgreSQL would not start. */
export class ParameterCheck {
  readonly #context: InstanceContext;
  readonly #missingLibraries = new Set<string>();
  #libraryErrors: string[] = [];
  #last: (Verdict & { checked: string }) | undefined;

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  get errors(): string[] {
    const errors = [...(this.#last?.errors ?? [])].map(
      ([name, error]) => `spec.postgresql.parameters.${name}: ${error}`,
    );
    return [...errors, ...this.#libraryErrors];
  }

  /**
   * Puts each rejected one of `names` back to its installed value, or removes it. Keeping the whole old file would also
   * freeze the list of synchronous standbys.
   */
  async repair(settings: Map<string, string>, names: readonly string[]): Promise<void> {
    const wanted = new Map([...settings].filter(([name]) => names.includes(name)));
    const checked = formatSettings(wanted);
    if (this.#last?.checked !== checked) this.#last = { ...(await this.#judge(wanted)), checked };
    for (const name of this.#last.errors.keys()) {
      const value = this.#last.accepted.get(name);
      if (value === undefined) settings.delete(name);
      else settings.set(name, value);
    }
    await this.#leaveOutMissingLibraries(settings);
  }

  /** Only newly added ones: an image that lacks a library in use must stop its rollout, not run without it. */
  async #leaveOutMissingLibraries(settings: Map<string, string>): Promise<void> {
    const { files, paths } = this.#context;
    const installed = parseSettings((await files.read(paths.customConf)) ?? "");
    const missing = this.#missingLibraries;
    const errors: string[] = [];
    for (const name of libraryLists) {
      const wanted = splitLibraries(settings.get(name));
      const inUse = splitLibraries(installed.get(name));
      const key = (library: string) => `${settings.get("dynamic_library_path")} ${library}`;
      for (const library of wanted.filter((it) => !inUse.includes(it))) {
        if (!missing.has(key(library)) && !(await isLibraryMissing(this.#context, library, settings))) continue;
        missing.add(key(library));
        errors.push(`${name}: the image has no library ${JSON.stringify(library)}`);
        settings.set(name, wanted.filter((it) => !missing.has(key(it))).join(","));
      }
    }
    this.#libraryErrors = errors;
  }

  async #judge(wanted: Settings): Promise<Verdict> {
    const { files, paths, logger } = this.#context;
    const installed = parseSettings((await files.read(paths.customConf)) ?? "");
    const accepted = new Map(wanted);
    const errors = new Map<string, string>();
    // PostgreSQL reports syntax, names and values in separate rounds, and the installed value may be wrong too.
    for (let found = await this.#load(accepted); found.size > 0; found = await this.#load(accepted)) {
      for (const [name, error] of found) {
        const fallback = errors.has(name) ? undefined : installed.get(name);
        if (fallback === undefined) accepted.delete(name);
        else accepted.set(name, fallback);
        errors.set(name, errors.get(name) ?? error);
        logger.warning("PostgreSQL rejects a parameter, so it is not applied", { name, reason: error });
      }
    }
    return { accepted, errors };
  }

  /** `postgres -C` reads a configuration as a start would, and is safe beside a running server. */
  async #load(candidate: Settings): Promise<Map<string, string>> {
    if (candidate.size === 0) return new Map();
    const { files, paths, processes, settings } = this.#context;
    const file = `${paths.tmp}/candidate.conf`;
    await files.writeAtomic(file, formatSettings(candidate), 0o600);
    const fixed = [`--config-file=${file}`, "--lc-messages=C", "--log-min-messages=log", "--log-destination=stderr"];
    const args = ["-C", "port", "-D", paths.pgData, ...fixed];
    const { code, stderr } = await processes.run(settings.postgresName, args, { env: { ...settings.environment } });
    return code === 0 ? new Map() : parseRejectedSettings(stderr, file, [...candidate.keys()]);
  }
}

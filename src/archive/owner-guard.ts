import { posix } from "node:path";
import { describeForeignOwner, type ForeignOwner, mayContinue } from "../barman/ownership.ts";
import { parseWalHeader, walHeaderBytes } from "../barman/wal-header.ts";
import type { BulkFiles } from "../ports/bulk-files.ts";
import { parseUpgradeOrigin, upgradeOriginFile } from "../postgres/upgrade-origin.ts";
import { readFileStart, readLocalSystemId, readOwner } from "./archive-owner.ts";
import { WalError } from "./wal-error.ts";
import type { OpenArchive } from "./wal-index.ts";

/** Keeps an archiver out of another system's archive. Once it has passed, it makes no more requests. */
export class OwnerGuard {
  readonly #archive: OpenArchive;
  readonly #bulk: BulkFiles;
  #passed = false;
  #refusedFor: ForeignOwner | undefined;

  constructor(archive: OpenArchive, bulk: BulkFiles) {
    this.#archive = archive;
    this.#bulk = bulk;
  }

  /** Fails with `conflict` when the file in `pg_wal` must not go into the archive. */
  async check(path: string, skipsEmptyCheck: boolean): Promise<void> {
    if (this.#passed) return;
    const { store, signal } = this.#archive;
    const header = parseWalHeader(await readFileStart(this.#bulk, path, walHeaderBytes));
    const systemId = header?.systemId ?? (await readLocalSystemId(this.#bulk, posix.join(path, "../..")));
    if (systemId === undefined) return;
    // PostgreSQL retries forever, and a refusal lists the whole archive: it stands while its evidence does.
    const known = this.#refusedFor;
    const owner = known && (await store.head(known.key, { signal })) ? known : await readOwner(this.#archive, systemId);
    const isPermitted = skipsEmptyCheck || (owner.kind === "foreign" && (await this.#wasUpgradedFrom(owner, path)));
    if (owner.kind === "foreign" && !(header && mayContinue(header, owner.header, isPermitted))) {
      this.#refusedFor = owner;
      const reason = describeForeignOwner(owner, store.location, systemId);
      throw new WalError("conflict", `cannot archive ${posix.basename(path)}: ${reason}`);
    }
    this.#passed = true;
  }

  /** Preallocated segments can put the new system's WAL any distance beyond the old one's. */
  async #wasUpgradedFrom({ header }: ForeignOwner, walPath: string): Promise<boolean> {
    const bytes = await readFileStart(this.#bulk, posix.join(walPath, "../..", upgradeOriginFile), 1024);
    return parseUpgradeOrigin(Buffer.from(bytes).toString())?.systemId === header.systemId;
  }
}

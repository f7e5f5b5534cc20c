import { type BackupCatalog, isDone, isIllegible } from "../barman/catalog.ts";
import { describeForeignOwner } from "../barman/ownership.ts";
import { planRetention, type RetentionPolicy } from "../barman/retention.ts";
import { splitBySystem } from "../barman/systems.ts";
import type { GapReport, WalRun } from "../barman/wal-gaps.ts";
import type { WalSegmentHeader } from "../barman/wal-header.ts";
import type { Clock } from "../ports/clock.ts";
import { parseWalSegment } from "../postgres/wal-name.ts";
import { findOwner } from "./archive-owner.ts";
import { CatalogCache } from "./catalog-cache.ts";
import { GapFinder } from "./gap-finder.ts";
import { type Place, placeKey } from "./place.ts";
import { type RetentionOutcome, type RetentionRunOptions, runRetention } from "./retention-run.ts";
import { type OpenArchive, WalIndex } from "./wal-index.ts";

/** Retention runs again after this time even if the catalog is unchanged: timelines age out, and keep marks are released. */
const retentionRestMs = 6 * 3_600_000;

/** What the cluster knows and its archive does not. */
export interface ArchiveUser {
  systemId: string | undefined;
  timeline: number | undefined;
  /** First segments of its volume snapshots. */
  snapshots: readonly string[];
}

/** What the primary remembers of one archive between maintenance runs, so that a run at rest needs a few listings only. */
export class ArchiveMonitor {
  readonly catalog = new CatalogCache();
  readonly #index = new WalIndex();
  readonly #gaps: GapFinder;
  readonly #clock: Clock;
  #range: WalRun | undefined;
  #ownHeader: WalSegmentHeader | undefined;
  #retained: { inputs: string; atMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#gaps = new GapFinder(this.#index, clock);
  }

  /** The first step of a run: lists new WAL. Returns why the cluster must leave this archive alone, or null. */
  async survey(archive: OpenArchive, { systemId, timeline }: ArchiveUser): Promise<string | null> {
    await this.#index.update(archive, timeline);
    this.#noteRange();
    if (systemId === undefined || this.#ownHeader?.systemId === systemId) return null;
    const owner = await findOwner(archive, this.#index.runs(), systemId);
    this.#ownHeader = owner.kind === "own" ? owner.header : undefined;
    return owner.kind === "foreign" ? describeForeignOwner(owner, archive.store.location, systemId) : null;
  }

  /** Notes a file that this instance has archived. */
  archived(name: string): void {
    if (this.#range && parseWalSegment(name)) this.#range = rangeOf([this.#range.first, this.#range.last, name]);
  }

  /** First and last segment, both empty when there is none. Asks the store only once, and only before the first survey. */
  async range(read: () => Promise<WalRun | undefined>): Promise<WalRun> {
    this.#range ??= (await read()) ?? rangeOf([]);
    return this.#range;
  }

  #noteRange(): void {
    const runs = this.#index.runs();
    // A segment may have been archived since the listing.
    this.#range = rangeOf([runs[0]?.first ?? this.#range?.first, runs.at(-1)?.last, this.#range?.last]);
  }

  /** Applies a policy; `undefined` when nothing that it depends on has changed since it last succeeded. */
  async retain(
    archive: OpenArchive,
    catalog: BackupCatalog,
    policy: RetentionPolicy,
    user: ArchiveUser & Pick<RetentionRunOptions, "keepFrom">,
  ): Promise<RetentionOutcome | undefined> {
    const { store, keys, signal } = archive;
    const options = { ...user, nowMs: this.#clock.now(), walMagic: this.#ownHeader?.magic, signal };
    // Without the histories this plan is only an outline, but it changes whenever a backup leaves the window.
    const plan = planRetention(catalog, policy, options);
    const outline = plan.kind === "refused" ? plan : [plan.backups, [...plan.classes], plan.wal?.firstRequired];
    const inputs = JSON.stringify([outline, policy, user]);
    const atMs = this.#clock.monotonicMs();
    if (this.#retained?.inputs === inputs && atMs - this.#retained.atMs < retentionRestMs) return undefined;
    const outcome = await runRetention(store, keys, catalog, policy, options);
    if (outcome.walRemoved > 0) await this.#index.updateStart(archive);
    this.#noteRange();
    this.#retained = { inputs, atMs };
    return outcome;
  }

  /** Finds the gaps that affect a backup; `undefined` when that cannot be told yet. */
  async findGaps(
    archive: OpenArchive,
    catalog: BackupCatalog,
    user: ArchiveUser,
    pending: () => Promise<readonly string[]>,
  ): Promise<GapReport | undefined> {
    const described = catalog.backups.find(({ info }) => info.systemid === user.systemId);
    const segmentBytes = this.#ownHeader?.segmentBytes ?? described?.info.xlogSegmentSize;
    if (segmentBytes === undefined || isIllegible(catalog)) return undefined;
    let starts = this.#startsOf(catalog, user);
    // Until its first backup, an upgraded cluster would be checked from the old version's WAL on, which ends before its own.
    if (starts.length === 0 && splitBySystem(catalog.backups, user.systemId).foreign.length > 0) return undefined;
    const gaps = await this.#gaps.find(archive, {
      timeline: user.timeline,
      segmentBytes,
      pending,
      starts: async (again) => {
        if (again) starts = this.#startsOf(await this.catalog.read(archive), user);
        return starts;
      },
    });
    return { gaps, hasLaterBackup: starts.some((name) => name >= (gaps.at(-1)?.resumesAt ?? "")) };
  }

  /** Leaves out what retention keeps no later WAL for: standalone backups, and snapshots whose first segment is gone. */
  #startsOf(catalog: BackupCatalog, { systemId, snapshots }: ArchiveUser): string[] {
    const done = splitBySystem(catalog.backups, systemId).own.filter(isDone);
    const bases = done.filter((it) => it.keep !== "standalone" || it === done.at(-1));
    const runs = this.#index.runs();
    return [
      ...bases.flatMap(({ info }) => info.beginWal ?? []),
      ...snapshots.filter((name) => runs.some(({ first, last }) => name >= first && name <= last)),
    ];
  }
}

function rangeOf(names: readonly (string | undefined)[]): WalRun {
  const sorted = names.filter(Boolean).sort();
  return { first: sorted[0] ?? "", last: sorted.at(-1) ?? "" };
}

/** Holds the monitor of the archive in use. New credentials keep it; a new destination replaces it. */
export class ArchiveMonitors {
  readonly #clock: Clock;
  #current: { place: string; monitor: ArchiveMonitor } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  of(archive: Place): ArchiveMonitor {
    const place = placeKey(archive);
    if (this.#current?.place !== place) this.#current = { place, monitor: new ArchiveMonitor(this.#clock) };
    return this.#current.monitor;
  }
}

/**
 * What an observer knows of backups: what a restore to a time or a snapshot must bring back, and which
 * volumes were restored.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PageId, type PgId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { countWhile } from "../sorted.ts";
import { BlockHistory, type BlockImage } from "./blocks.ts";

/** A CPL or a commit record. */
export interface RestorePoint {
  readonly lsn: Lsn;
  readonly cpl: boolean;
  /** When its transaction committed, for a commit record that says so. Unit: microseconds. */
  readonly time?: bigint;
}

/** The times to which a volume can be restored; both absent if it cannot be restored. */
export interface RestoreWindow {
  /** EarliestRestorableTime. Unit: microseconds. */
  readonly earliest?: bigint;
  /** LatestRestorableTime. */
  readonly latest?: bigint;
}

/** The last record of each block; a block that nothing changed is absent. */
export type BlockVersions = Readonly<Record<PageId, Lsn>>;

/** A volume as it was at one point of its log. */
export interface VolumeImage<Blocks = BlockImage> {
  /** The point. */
  readonly at: Lsn;
  /** Its blocks, as far as they are known. */
  readonly blocks: Blocks;
  /** True: an absent block was never written. False: it may be unknown. */
  readonly isWhole: boolean;
}

/** What is seen of the backups of one volume. */
export interface BackupFacts {
  /** Nothing is known of records at or below this LSN. */
  readonly start: Lsn;
  /** CPLs and commit records above it, in order. */
  readonly points: readonly RestorePoint[];
  /** The records of each block: those above `start`, and the last one before. */
  readonly blocks: Readonly<Record<PageId, readonly Lsn[]>>;
  /** Is every record since the first of the volume known, and its block? */
  readonly isWhole: boolean;
  /** The records of each group that no copy has staged. */
  readonly unstaged: Readonly<Record<PgId, readonly Lsn[]>>;
  /** What was announced last; absent where nothing was. */
  readonly window?: RestoreWindow;
  readonly snapshots: Readonly<Record<string, VolumeImage<BlockVersions>>>;
  /** The highest LSN when a volume was last restored from this one; `NO_LSN` where none was. */
  readonly restoredAt: Lsn;
}

export const NO_BACKUPS: BackupFacts = {
  start: NO_LSN,
  points: [],
  blocks: {},
  isWhole: false,
  unstaged: {},
  snapshots: {},
  restoredAt: NO_LSN,
};

/** Limit on the records kept for one volume; a restore to an older point is not judged. */
const MAX_BACKUP_RECORDS: number = 2 ** 20;

/** The commits around a time. */
export interface NeighbouringCommits {
  /** The last one that a restore to that time has. */
  readonly last: RestorePoint | undefined;
  /** The first one that it does not have. */
  readonly next: RestorePoint | undefined;
}

/** What is seen of the backups of one volume. */
export class Backups {
  /** Nothing is known of records at or below this LSN. */
  start: Lsn;
  /** The lowest earliest restorable time that was ever announced. Traces only. */
  earliest: bigint | undefined;
  /** What was announced last; undefined where nothing was. */
  window: RestoreWindow | undefined;
  readonly snapshots: Map<string, VolumeImage>;
  /** The highest LSN when a volume was last restored from this one. */
  restoredAt: Lsn;
  readonly #most: number;
  readonly #points: RestorePoint[] = [];
  /** For each point, the latest time of a commit up to it: it never falls. */
  readonly #latest: bigint[] = [];
  #blocks = new BlockHistory();
  #isWhole: boolean;
  readonly #unstaged: Map<PgId, Lsn[]>;
  /** The commits around earlier times have been forgotten. */
  #blind = 0n;
  #limit: number;

  constructor(facts: BackupFacts = NO_BACKUPS, most = MAX_BACKUP_RECORDS) {
    this.start = facts.start;
    this.window = facts.window;
    this.earliest = facts.window?.earliest;
    this.snapshots = imagesOf(facts.snapshots);
    this.restoredAt = facts.restoredAt;
    for (const point of facts.points) this.#point(point);
    const changes = Object.entries(facts.blocks)
      .flatMap(([page, lsns]) => lsns.map((lsn) => ({ lsn, page })))
      .sort((one, other) => one.lsn < other.lsn ? -1 : 1);
    for (const change of changes) this.#blocks.write(change);
    this.#isWhole = facts.isWhole;
    this.#unstaged = new Map(Object.entries(facts.unstaged).map(([pg, lsns]) => [pg, [...lsns]]));
    this.#most = this.#limit = most;
  }

  /** A record was written. `isFirst`: it is the first of the volume. */
  write({ lsn, page, cpl = false, commit, time }: EventOf<"write">, isFirst: boolean): void {
    if (isFirst) this.#isWhole = true;
    if (page === undefined) this.#isWhole = false;
    else this.#blocks.write({ lsn, page });
    if (cpl || commit) this.#point({ lsn, cpl, ...commit && time !== undefined && { time } });
    if (this.#size > this.#limit) this.#halve();
  }

  /** A record waits to be staged. Beyond the limit, only the oldest are remembered. */
  awaitStage(pg: PgId, lsn: Lsn): void {
    const unstaged = this.#unstaged.get(pg);
    if (unstaged === undefined) this.#unstaged.set(pg, [lsn]);
    else if (unstaged.length < this.#most) unstaged.push(lsn);
  }

  /** A copy of a group has staged its log up to here. */
  stage(pg: PgId, upto: Lsn): void {
    const unstaged = this.#unstaged.get(pg);
    unstaged?.splice(0, countWhile(unstaged, (lsn) => lsn <= upto));
  }

  /** The times to which the volume can be restored were announced: older ones do not matter. */
  announce(window: RestoreWindow): void {
    this.window = window;
    if (window.earliest === undefined) return;
    if (this.earliest === undefined || window.earliest < this.earliest) {
      this.earliest = window.earliest;
    }
    const { last } = this.commitsAround(window.earliest);
    if (last !== undefined) this.#cut(last.lsn - 1n);
  }

  takeSnapshot(name: string, at: Lsn): void {
    this.snapshots.set(name, this.imageAt(at));
  }

  /** The volume as it was at a point of its log. */
  imageAt(at: Lsn): VolumeImage {
    if (at < this.start) return { at, blocks: new Map(), isWhole: false };
    return { at, blocks: this.#blocks.imageAt(at), isWhole: at > NO_LSN && this.#isWhole };
  }

  /** What a restore must bring back: the snapshot that it names, or the volume as of its point. */
  imageFor({ at, snapshot }: Pick<EventOf<"restore">, "at" | "snapshot">): VolumeImage {
    const taken = snapshot === undefined ? undefined : this.snapshots.get(snapshot);
    return taken ?? this.imageAt(at);
  }

  commitsAround(time: bigint): NeighbouringCommits {
    if (time < this.#blind) return { last: undefined, next: undefined };
    const nth = countWhile(this.#latest, (latest) => latest <= time);
    let at = nth - 1;
    while (at >= 0 && this.#points[at]!.time === undefined) at--;
    return { last: this.#points[at], next: this.#points[nth] };
  }

  /** Was what the volume had at this LSN dropped to save memory? */
  isForgotten(lsn: Lsn): boolean {
    return this.#blind > 0n && lsn <= this.start;
  }

  /** Is the record at this LSN a CPL? Undefined where it is not known. */
  isCpl(lsn: Lsn): boolean | undefined {
    if (lsn <= this.start) return undefined;
    const nth = countWhile(this.#points, (point) => point.lsn < lsn);
    const point = this.#points[nth];
    return point?.lsn === lsn && point.cpl;
  }

  /** The last record of a block up to a point; `NO_LSN` if none, undefined if it is not known. */
  blockAt(page: PageId, at: Lsn): Lsn | undefined {
    if (at < this.start) return undefined;
    return this.#blocks.lastAt(page, at) ?? (this.#isWhole ? NO_LSN : undefined);
  }

  /** The first record that no copy has staged, and its group. */
  get firstUnstaged(): { readonly pg: PgId; readonly lsn: Lsn } | undefined {
    let first: { pg: PgId; lsn: Lsn } | undefined;
    for (const [pg, [lsn]] of this.#unstaged) {
      if (lsn !== undefined && (first === undefined || lsn < first.lsn)) first = { pg, lsn };
    }
    return first;
  }

  /** A recovery took back what lies above a point. */
  annul(from: Lsn): void {
    const isKept = (lsn: Lsn) => lsn <= from;
    this.#points.length = this.#latest.length = countWhile(this.#points, ({ lsn }) => isKept(lsn));
    for (const lsns of this.#unstaged.values()) lsns.splice(countWhile(lsns, isKept));
    this.#blocks.annul(from);
  }

  /**
   * The volume was rewound: the sources do not say what a restore to an earlier time yields then.
   */
  forget(highest: Lsn): void {
    this.start = highest;
    this.#points.length = this.#latest.length = 0;
    // Otherwise a snapshot would keep every record up to here.
    if (this.snapshots.size > 0) this.#blocks.forgetUpto(highest);
    this.#blocks = new BlockHistory();
    this.#isWhole = false;
    this.restoredAt = NO_LSN;
  }

  facts(): BackupFacts {
    const { start, window, restoredAt } = this;
    return {
      start,
      points: this.#points,
      blocks: this.#blocks.facts(),
      isWhole: this.#isWhole,
      unstaged: Object.fromEntries(this.#unstaged),
      ...window && { window },
      snapshots: factsOf(this.snapshots),
      restoredAt,
    };
  }

  get #size(): number {
    return this.#points.length + this.#blocks.size;
  }

  #point(point: RestorePoint): void {
    this.#points.push(point);
    this.#latest.push(laterTime(this.#latest.at(-1), point.time));
  }

  #cut(start: Lsn): void {
    if (start <= this.start) return;
    this.start = start;
    this.#dropPoints(countWhile(this.#points, ({ lsn }) => lsn <= start));
    this.#blocks.forgetUpto(start);
  }

  /** Keeps the younger half; the last record of each block stays in any case. */
  #halve(): void {
    const middle = this.#points.length >> 1;
    this.#blind = laterTime(this.#blind, this.#latest[middle]);
    this.#cut(this.#points[middle]?.lsn ?? this.start);
    this.#limit = Math.max(this.#most, 2 * this.#size);
  }

  /** Drops the first points. Their times do not count for those that follow any more. */
  #dropPoints(count: number): void {
    this.#points.splice(0, count);
    this.#latest.splice(0, count);
    for (const [at, { time }] of this.#points.entries()) {
      const latest = laterTime(this.#latest[at - 1], time);
      if (latest === this.#latest[at]) break;
      this.#latest[at] = latest;
    }
  }
}

/** The later of two times; -1 stands for none. */
function laterTime(one = -1n, other = -1n): bigint {
  return one > other ? one : other;
}

/** Images by name, from their facts. */
function imagesOf<I extends VolumeImage<BlockVersions>>(facts: Readonly<Record<string, I>>) {
  return new Map(
    Object.entries(facts).map(([name, { blocks, ...image }]) =>
      [name, { ...image, blocks: new Map(Object.entries(blocks)) }] as const
    ),
  );
}

function factsOf<I extends VolumeImage>(images: ReadonlyMap<string, I>) {
  return Object.fromEntries(
    [...images].map(([name, { blocks, ...image }]) =>
      [name, { ...image, blocks: Object.fromEntries(blocks) }] as const
    ),
  );
}

// The volumes of a trace: which are there, and which were restored from what. All views share it.

export interface RestoredVolume<Blocks = BlockImage> extends VolumeImage<Blocks> {
  /** The volume that it was made of. */
  readonly of: string;
  /** The snapshot, if it was not restored to a time. */
  readonly snapshot?: string;
}

export interface VolumeFacts {
  /** Those that were restored, by name. */
  readonly restored: Readonly<Record<string, RestoredVolume<BlockVersions>>>;
  /** Those that were written to, or restored from. */
  readonly used: readonly string[];
}

/** The volumes of a trace, by name. Those without a name are not here. */
export class Volumes {
  readonly #restored: Map<string, RestoredVolume>;
  readonly #used: Set<string>;

  constructor({ restored, used }: VolumeFacts = { restored: {}, used: [] }) {
    this.#restored = imagesOf(restored);
    this.#used = new Set(used);
  }

  /** Is there a volume of this name, as far as can be seen? */
  has(name: string): boolean {
    return this.#used.has(name) || this.#restored.has(name);
  }

  /** What a volume has of its restore; undefined for one that was not restored. */
  restored(name: string): RestoredVolume | undefined {
    return this.#restored.get(name);
  }

  restore({ of, as, snapshot }: EventOf<"restore">, picture: VolumeImage): void {
    this.#used.add(of);
    this.#restored.set(as, { of, ...snapshot !== undefined && { snapshot }, ...picture });
  }

  /**
   * Notes a write. LSNs of a volume that restarts its numbering cannot be compared with its
   * source's.
   */
  write(name: string, lsn: Lsn): void {
    if (!this.#used.has(name)) this.#used.add(name);
    const restored = this.#restored.get(name);
    if (restored === undefined || lsn > restored.at) return;
    this.#restored.set(name, { ...restored, blocks: new Map(), isWhole: false });
  }

  delete(name: string): void {
    this.#used.delete(name);
    this.#restored.delete(name);
  }

  facts(): VolumeFacts {
    return { restored: factsOf(this.#restored), used: [...this.#used].sort() };
  }
}

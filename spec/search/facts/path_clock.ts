/**
 * The order of the lines of a path, as far as a search keeps it.
 *
 * Line numbers would make every path a state of its own. Facts compare an earlier line only with the
 * current line, or with a line that builds the tree, so a stored moment keeps just its place among
 * those. Any other comparison throws, and so cannot give a wrong verdict.
 *
 * @module
 */
import type { TraceEvent } from "../../../traces/mod.ts";
import { Clock, type Moment, orderedMoment } from "../../monitor/time.ts";

/** The kinds of lines that begin an era, apart from the `open` of a writer. */
const ERA_KINDS: ReadonlySet<string> = new Set(
  ["group", "recovery", "backtrack", "clone", "restore"],
);

/** The kinds of lines that facts compare with `write` lines. */
const AMONG_WRITES: ReadonlySet<string> = new Set([
  ...["write", "begin", "commit-requested", "read"],
  // These may take records off a disk, or show that a disk was lost.
  ...["truncate", "disk-loss", "discard", "restart", "scl", "store", "gossip", "baseline"],
]);

/** How many lines of each counted sort a path has had. */
export interface LineCounts {
  eras: number;
  /** The `write` lines, by the name of their volume. */
  readonly writes: Map<string, number>;
}

/** Counts a line, and returns its moment as later lines will see it. */
export function countLine(counts: LineCounts, event: TraceEvent, volume: string): PastMoment {
  const beginsEra = ERA_KINDS.has(event.kind) || event.kind === "open" && event.role === "writer";
  if (beginsEra) counts.eras++;
  const era = counts.eras - (beginsEra ? 0.5 : 0);
  if (!AMONG_WRITES.has(event.kind)) return new PastMoment(era);
  const writes = counts.writes.get(volume) ?? 0;
  if (event.kind !== "write") return new PastMoment(era, volume, writes);
  counts.writes.set(volume, writes + 1);
  return new PastMoment(era, volume, writes + 0.5);
}

/** The moment of an earlier line. A counted line lies halfway between two counts. */
export class PastMoment implements Moment {
  readonly line = 0;
  readonly node = 0;

  constructor(readonly era: number, readonly volume?: string, readonly writes?: number) {
    Object.freeze(this);
  }

  get index(): never {
    throw new Error("a search does not keep the number of an earlier line");
  }

  get t(): never {
    return this.index;
  }

  get reached(): never {
    return this.index;
  }
}

/** The clock of a search. The current line comes after every era. */
export class PathClock extends Clock {
  #index = 2 ** 20;

  /** Moves on to a new line. */
  tick(): void {
    this.#index++;
    this.now = orderedMoment(this.#index, 0);
    this.horizon = this.#index;
  }

  override isBefore(a: Moment, b: Moment): boolean {
    if (!(a instanceof PastMoment && b instanceof PastMoment)) return eraOf(a) < eraOf(b);
    if (a.era !== b.era || a.era % 1 !== 0) return a.era < b.era;
    const isOrdered = a.writes !== undefined && a.volume === b.volume &&
      (a.writes !== b.writes || a.writes % 1 !== 0);
    if (!isOrdered) throw new Error("a search does not keep the order of these two lines");
    return a.writes < b.writes!;
  }

  override isProcessedBefore(a: Moment, b: Moment): boolean {
    return this.isBefore(a, b);
  }

  override isLongBefore(a: Moment, b: Moment): boolean {
    return this.isBefore(a, b);
  }

  override isRecent(at: Moment): boolean {
    return at === this.now;
  }
}

const eraOf = (moment: Moment) => moment instanceof PastMoment ? moment.era : moment.index;

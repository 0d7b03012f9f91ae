/**
 * The order of the lines of a path, as far as a search keeps it.
 *
 * Line numbers would make every path a state of its own. Facts compare an earlier line only with the
 * current line, or with a line that builds the tree, so a stored moment keeps just its place among
 * those. Any other comparison throws, and so cannot give a wrong verdict.
 *
 * @module
 */
import type { EventKind } from "../../../traces/mod.ts";
import { Clock, type Moment, orderedMoment } from "../../monitor/time.ts";
import type { Line } from "../../monitor/volumes.ts";

/** The sorts of lines that a path counts. Each has a bound in every scope. */
type Sort = "write" | "takeover" | "backtrack" | "clone";

/** The sorts that a line belongs to. An `open` counts only if it is a writer's. */
const COUNTED_AS: { readonly [K in EventKind]?: readonly Sort[] } = {
  write: ["write"],
  open: ["takeover"],
  recovery: ["takeover"],
  backtrack: ["takeover", "backtrack"],
  clone: ["clone"],
  restore: ["clone"],
};

/** The sorts of lines that facts compare a line with. */
const COMPARED_WITH: { readonly [K in EventKind]?: readonly Sort[] } = {
  group: ["write"],
  begin: ["write", "backtrack"],
  "commit-requested": ["write", "takeover"],
  "commit-acked": ["backtrack"],
  "commit-failed": ["backtrack"],
  read: ["write"],
  crash: ["takeover"],
  close: ["takeover"],
  // These take records off a disk, or show that a lost disk is back.
  truncate: ["write"],
  discard: ["write", "clone"],
  "disk-loss": ["write", "clone", "backtrack"],
  restart: ["write"],
  scl: ["write"],
  store: ["write"],
  gossip: ["write"],
  baseline: ["write", "clone"],
  collect: ["clone"],
  page: ["clone", "backtrack"],
  free: ["clone", "backtrack"],
};

/** How many lines of each sort a path has had. Each volume counts its own writes. */
export type LineCounts = Record<string, number>;

/** Counts a line, and returns its moment as later lines will see it. */
export function countLine(counts: LineCounts, { event, volume }: Line): PastMoment {
  const kind = event.kind as EventKind;
  const nameOf = (sort: Sort) => sort === "write" ? `write ${volume.name}` : sort;
  const places: LineCounts = {};
  for (const sort of COMPARED_WITH[kind] ?? []) places[nameOf(sort)] = counts[nameOf(sort)] ?? 0;
  // A line can name only those records of a source that the volume has inherited.
  for (let { source } = volume; source && nameOf("write") in places; source = source.source) {
    places[`write ${source.name}`] = Infinity;
  }
  const isReplica = event.kind === "open" && event.role !== "writer";
  for (const name of isReplica ? [] : COUNTED_AS[kind]?.map(nameOf) ?? []) {
    counts[name] = (counts[name] ?? 0) + 1;
    places[name] = counts[name] - 0.5;
  }
  return new PastMoment(places);
}

function noNumber(): never {
  throw new Error("a search does not number the lines of a path");
}

/** The moment of an earlier line. */
export class PastMoment implements Moment {
  readonly node = 0;

  /** @param places The counts at the line. A counted line lies halfway between two counts. */
  constructor(readonly places: Readonly<LineCounts>) {
    Object.freeze(this);
  }

  get line(): never {
    return noNumber();
  }

  get index(): never {
    return noNumber();
  }

  get t(): never {
    return noNumber();
  }

  get reached(): never {
    return noNumber();
  }

  toString(): string {
    return "an earlier line";
  }
}

/** The clock of a search. */
export class PathClock extends Clock {
  /** Moves on to a new line. */
  tick(): void {
    this.horizon = this.now.index + 1;
    this.now = Object.defineProperty(orderedMoment(this.horizon, 0), "line", { get: noNumber });
  }

  override isBefore(a: Moment, b: Moment): boolean {
    if (!(a instanceof PastMoment && b instanceof PastMoment)) return indexOf(a) < indexOf(b);
    for (const [name, place] of Object.entries(a.places)) {
      const other = b.places[name];
      if (other !== undefined && (place !== other || place % 1 > 0)) return place < other;
    }
    throw new Error("a search does not keep the order of these two lines");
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

const indexOf = (moment: Moment) => moment instanceof PastMoment ? 0 : moment.index;

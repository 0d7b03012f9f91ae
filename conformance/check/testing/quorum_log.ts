/**
 * A small quorum log store that generates long, correct traces for tests and benchmarks, with six
 * segments per group, out-of-order stores, consistency points and commits.
 *
 * @module
 */
import type { EventKind, TraceEvent } from "../../../traces/mod.ts";
import { type RandomBelow, seededRandom } from "../../cli/random.ts";

/** The parameters of a generated trace. */
export interface QuorumLogOptions {
  /** The same seed makes the same trace. */
  readonly seed: number;
  /** The minimum number of events, including the header. */
  readonly events: number;
  /** How many protection groups. Default: 2. */
  readonly groups?: number;
  /** How many records may be written and not yet durable. Default: 32. */
  readonly window?: number;
}

interface PendingRecord {
  readonly lsn: bigint;
  readonly prev: bigint;
  readonly group: number;
  readonly cpl: boolean;
  readonly commits?: string;
  copies: number;
}

interface SegmentCopy {
  readonly seg: string;
  readonly group: number;
  /** The records that were sent to this segment and are not yet stored. */
  readonly pending: PendingRecord[];
  /** The stored records above the SCL, keyed by their back-links. */
  readonly above: Map<bigint, bigint>;
  scl: bigint;
}

const AZS = ["A", "A", "B", "B", "C", "C"] as const;
const WRITE_QUORUM = 4;
const RECORDED_KINDS: readonly EventKind[] = [
  ...["write", "store", "ack", "pgcl", "vcl", "vdl", "commit-requested", "commit-acked"] as const,
  "crash", // declared but never emitted, so every commit must be answered
];

/** The events of one run, ending with nothing in flight. */
export function* quorumLog(
  { seed, events, groups = 2, window = 32 }: QuorumLogOptions,
): Generator<TraceEvent> {
  const chance = seededRandom(seed);
  const log = new Log(groups);
  const count = { written: 0 };
  const counted = function* (some: Iterable<TraceEvent>) {
    for (const event of some) {
      count.written++;
      yield event;
    }
  };
  yield* counted(header(log, groups));
  while (count.written < events) {
    if (log.open < window && chance(8) === 0) yield* counted(log.write(chance));
    else yield* counted(log.deliver(chance));
  }
  while (log.open > 0 || log.inFlight) yield* log.deliver(chance);
  yield { kind: "end" };
}

function* header(log: Log, groups: number): Generator<TraceEvent> {
  yield { kind: "trace", version: 1, clock: "order", system: "a generated quorum log" };
  yield { kind: "declares", kinds: RECORDED_KINDS };
  for (let group = 0; group < groups; group++) {
    const members = log.copies.filter((copy) => copy.group === group)
      .map(({ seg }, i) => ({ segment: seg, az: AZS[i]!, kind: "full" }) as const);
    const write = { count: WRITE_QUORUM, of: "all" } as const;
    yield { kind: "group", pg: `p${group}`, members, write, read: { count: 3, of: "all" } };
  }
}

class Log {
  readonly copies: readonly SegmentCopy[];
  readonly #last: bigint[];
  readonly #pgcl: bigint[];
  #records: PendingRecord[] = [];
  #next = 1n;
  #txn = 0;
  #vdl = 0n;

  constructor(groups: number) {
    this.#last = Array(groups).fill(0n);
    this.#pgcl = Array(groups).fill(0n);
    this.copies = Array.from({ length: groups }, (_, group) =>
      AZS.map((az, i) => ({
        seg: `p${group}${az.toLowerCase()}${i % 2 + 1}`,
        group,
        pending: [],
        above: new Map(),
        scl: 0n,
      }))).flat();
  }

  /** How many records are not durable yet. */
  get open(): number {
    return this.#records.length;
  }

  get inFlight(): boolean {
    return this.copies.some((copy) => copy.pending.length > 0);
  }

  /** Writes a transaction of one to three records, the last of which commits it. */
  *write(chance: RandomBelow): Generator<TraceEvent> {
    this.#txn++;
    const txn = `t${this.#txn}`;
    const size = 1 + chance(3);
    yield { kind: "commit-requested", txn };
    for (let i = 1; i <= size; i++) {
      const group = chance(this.#last.length);
      const lsn = this.#next;
      this.#next++;
      const prev = this.#last[group]!;
      const cpl = i === size;
      const held = { lsn, prev, group, cpl, copies: 0, ...(cpl ? { commits: txn } : {}) };
      this.#last[group] = lsn;
      this.#records.push(held);
      for (const copy of this.copies) if (copy.group === group) copy.pending.push(held);
      const ends = cpl ? { cpl: true, commit: true } : {};
      yield { kind: "write", lsn, pg: `p${group}`, prev, mtr: `m${this.#txn}`, txn, ...ends };
    }
  }

  /** Delivers one record to one segment, sometimes out of order. */
  *deliver(chance: RandomBelow): Generator<TraceEvent> {
    const copy = this.copies[chance(this.copies.length)]!;
    const held = copy.pending.splice(chance(Math.min(4, copy.pending.length)), 1)[0];
    if (held === undefined) return;
    const { seg, above } = copy;
    above.set(held.prev, held.lsn);
    for (let next = above.get(copy.scl); next !== undefined; next = above.get(copy.scl)) {
      above.delete(copy.scl);
      copy.scl = next;
    }
    yield { kind: "store", seg, lsn: held.lsn };
    yield { kind: "ack", seg, lsn: held.lsn, scl: copy.scl };
    held.copies++;
    if (held.copies === WRITE_QUORUM) yield* this.#advance(held.group);
  }

  *#advance(group: number): Generator<TraceEvent> {
    const first = this.#records.find((held) => held.group === group && held.copies < WRITE_QUORUM);
    const pgcl = first?.prev ?? this.#last[group]!;
    if (pgcl > this.#pgcl[group]!) {
      this.#pgcl[group] = pgcl;
      yield { kind: "pgcl", pg: `p${group}`, lsn: pgcl };
    }
    const end = this.#records.findIndex((held) => held.copies < WRITE_QUORUM);
    const done = this.#records.splice(0, end === -1 ? this.#records.length : end);
    if (done.length === 0) return;
    yield { kind: "vcl", lsn: done.at(-1)!.lsn };
    const vdl = done.findLast((held) => held.cpl)?.lsn ?? this.#vdl;
    if (vdl === this.#vdl) return;
    this.#vdl = vdl;
    yield { kind: "vdl", lsn: vdl };
    for (const { commits, lsn } of done) {
      if (commits !== undefined) yield { kind: "commit-acked", txn: commits, scn: lsn };
    }
  }
}

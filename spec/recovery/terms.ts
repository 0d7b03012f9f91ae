/**
 * Logs with terms, in which a leader may reuse the LSNs of its predecessors (Raft, timelines of
 * PostgreSQL, terms of Neon, leader epochs of Kafka). An election annuls nothing: a record that the
 * leader lacks is _absent_, and returns with a leader that has it.
 *
 * The _name_ of a record in a view has its LSN in the lower 64 bits and its term above them. So
 * names are unique, and those of later terms are higher.
 *
 * @module
 */
import { type Lsn, NO_LSN, type SegmentId } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { countWhile } from "../sorted.ts";
import type { LogRecord } from "../writer/log.ts";
import { RecentNames } from "../writer/view.ts";
import { ForkedCommits } from "./split_brain.ts";

/** The lower bits of a name hold the LSN, the upper ones the term. */
export const LSN_BITS = 64n;

/** The term of a name, not shifted down. */
export function termBits(vepoch: number): bigint {
  return BigInt(vepoch) << LSN_BITS;
}

/** The LSN that a trace writes for a name. */
export function plainLsn(name: Lsn): Lsn {
  return BigInt.asUintN(Number(LSN_BITS), name);
}

/** A record that the present leader does not have. */
export interface AbsentRecord {
  readonly record: LogRecord;
  /** The record before it in the volume. */
  readonly before: Lsn;
  /** The segments that hold it. */
  readonly holders: Set<SegmentId>;
}

/** A part of a log: above `from`, its records are of this term. */
interface LogPart {
  readonly from: Lsn;
  /** Shifted up, as in a name. */
  readonly term: bigint;
  /** The part below it. */
  readonly below: LogPart | undefined;
}

/** Limit on the leaders whose logs are remembered. */
const MAX_BEGINNINGS = 64;

/** Limit on the absent records that are remembered; the return of an older one goes unnoticed. */
const MAX_ABSENT_RECORDS = 2 ** 16;

/** The same for the records of one LSN. */
const MAX_ABSENT_OF_ONE_LSN = 64;

/** An announcement of how far the log is durable. */
export type PointEvent = EventOf<"pgcl" | "vcl" | "vdl">;

/** The durable points of each node. Like the commit index of Raft, they are kept in memory only. */
class AnnouncedPoints {
  readonly #byNode = new Map<string | undefined, Map<string, Lsn>>();

  /** Follows announcements, crashes and restarts. */
  take(event: TraceEvent): void {
    if (event.kind === "crash" || event.kind === "restart") this.#byNode.delete(event.node);
    else if (event.kind === "pgcl" || event.kind === "vcl" || event.kind === "vdl") {
      const points = this.#byNode.get(event.by) ?? new Map<string, Lsn>();
      this.#byNode.set(event.by, points.set(pointName(event), event.lsn));
    }
  }

  /** Did the same node announce a higher point before? */
  falls(event: PointEvent): boolean {
    return event.lsn < (this.#byNode.get(event.by)?.get(pointName(event)) ?? event.lsn);
  }

  /** Forgets all announcements. */
  clear(): void {
    this.#byNode.clear();
  }
}

const pointName = (event: PointEvent) => event.kind === "pgcl" ? `pgcl ${event.pg}` : event.kind;

/** What no line tells, and what speaks against the guess: see `guesses.ts`. */
class Guesses {
  /** Was a writer taken for a new leader? */
  ofLeader = false;
  /** The segments of which only the order of lines told which of several records they mean. */
  readonly ofSegments = new Set<SegmentId>();
  /** Did a writer go on from a record that such a leader lacks? Then that one may have been older. */
  isContested = false;
  /** Did a request to a segment name an LSN of several records, and fit no term that was guessed? */
  hasUnmatchedEpoch = false;
  /** The highest volume epoch that a request has told, and what that was at the last guess. */
  highestEpoch = 0;
  epochBefore = 0;
  /** The latest term of which a segment has reported a record, or a client has heard. */
  followedTerm = 0;
}

/** The terms of a log, and the records that the present leader does not have. */
export class Terms {
  /**
   * Whether the log has terms. `undeclared`: the trace does not say, and there is no evidence;
   * `presumed`: it does not say, and would be invalid without them.
   */
  use: "declared" | "presumed" | "undeclared";
  /** Does a verdict depend on whether the log has terms, though the trace does not say? */
  isInDoubt = false;
  /** Did a recovery annul more than was written? Only a store that never reuses LSNs does that. */
  annulMore = false;
  /** Do LSNs hold their term in the upper half, such as `3/2`? */
  areInLsns: boolean;
  /** The lowest term that the leader may write in LSNs, where that is below its volume epoch. */
  firstTerm: bigint | undefined = undefined;
  /** The highest LSN that was announced, acknowledged or read before the last recovery. */
  promised: Lsn = NO_LSN;
  /** Was a VDL announced since the last recovery? */
  isVdlAnnounced = false;
  /** Does the leader write, was it elected before its first record, or did another take over? */
  leader: "writes" | "elected" | "replaced" = "writes";
  /** How often a leader that had written was replaced. */
  takeovers = 0;
  /** The unrecorded election before the current record. */
  election: EventOf<"recovery"> | undefined = undefined;
  /** The volume epoch of the leader, while only its records have told of its election. */
  inferredEpoch: number | undefined = undefined;
  /** Are truncations recorded? Where LSNs hold their term: has one been seen? */
  tellTruncations = false;
  /** The points that each node has announced under the present leader. */
  readonly announced = new AnnouncedPoints();
  readonly guesses: Guesses = new Guesses();
  /** The acknowledged commits that a later leader has written again at their LSNs, as in Paxos. */
  readonly proposedAgain: RecentNames = new RecentNames();
  /** Has a line told of another leader than the first? */
  hasLeaderChanged = false;
  /** Commits on other branches than an acknowledged one, whatever their terms. */
  readonly forked = new ForkedCommits();
  /** The segments that have reported a record since the present term began. */
  readonly heardOf = new Set<SegmentId>();
  /** The last two volume epochs that each segment has entered. */
  readonly lastEpochsOf = new Map<SegmentId, readonly number[]>();
  /** The present leader, if it is known. */
  leaderName: string | undefined = undefined;
  /** The volume epoch in which each leader was elected last; none once it has followed another. */
  readonly #epochs = new Map<string, number | undefined>();
  /** The parts of the present log, lowest first. */
  readonly #parts: LogPart[] = [];
  /** The last part of the log with which each of the last leaders began. */
  #beginnings: { readonly vepoch: number; readonly part: LogPart; leader?: string }[] = [];
  readonly #absent = new Map<Lsn, AbsentRecord>();
  readonly #names = new Map<Lsn, Lsn[]>();
  /** Segments that hold absent records, and did not replace them yet. */
  readonly #diverged = new Map<SegmentId, Lsn>();

  constructor(use: Terms["use"], areInLsns = false) {
    this.use = use;
    this.areInLsns = areInLsns;
  }

  /** Does the log have terms? */
  get areUsed(): boolean {
    return this.use !== "undeclared";
  }

  /** Another writer opens the volume, or raises an epoch. */
  replaceLeader(): void {
    this.announced.clear();
    if (this.leader !== "writes") return;
    this.leader = "replaced";
    this.takeovers++;
  }

  /** Would an event that is invalid without terms be valid with them? */
  explains({ kind }: TraceEvent): boolean {
    if (this.use !== "undeclared" || this.annulMore || kind === "recovery") return false;
    this.isInDoubt = true;
    return true;
  }

  /** The name that an LSN has in the log of the present leader. */
  nameOf(lsn: Lsn): Lsn {
    const count = countWhile(this.#parts, ({ from }) => from < lsn);
    return count === 0 ? lsn : this.#parts[count - 1]!.term | lsn;
  }

  /** The name that an LSN has in the log of the leader of a volume epoch. */
  nameIn(vepoch: number, lsn: Lsn): Lsn {
    if (vepoch >= this.vepoch) return this.nameOf(lsn);
    let part = this.#beginnings.findLast((each) => each.vepoch <= vepoch)?.part;
    while (part !== undefined && part.from >= lsn) part = part.below;
    return part === undefined ? lsn : part.term | lsn;
  }

  /** Is it known with which log the leader of a volume epoch began? */
  hasBegun(vepoch: number): boolean {
    return vepoch <= 1 || this.#beginnings.some((each) => each.vepoch === vepoch);
  }

  /** The volume epoch of the present leader; 0 before the first election. */
  get vepoch(): number {
    return this.#beginnings.at(-1)?.vepoch ?? 0;
  }

  /**
   * The volume epoch in which a deposed writer led, if known and if it has followed no leader
   * since.
   */
  formerEpochOf(writer: string, isFormer: boolean): number | undefined {
    if (writer === this.leaderName) return undefined;
    return this.#epochs.get(writer) ??
      (isFormer ? this.#beginnings.at(-2)?.vepoch ?? 0 : undefined);
  }

  /** A writer leads in a volume epoch, by default in the present one. */
  lead(writer: string, vepoch = this.vepoch): void {
    if (vepoch === this.vepoch) this.leaderName = writer;
    this.#epochs.set(writer, vepoch);
    const beginning = this.#beginnings.findLast((each) => each.vepoch === vepoch);
    if (beginning !== undefined) beginning.leader ??= writer;
  }

  /** The volume epoch in which a writer was elected last, unless it has followed another since. */
  epochOf(writer: string): number | undefined {
    return this.#epochs.get(writer);
  }

  /** A node crashes. If it writes again, it has been elected again. */
  crash(node: string): void {
    this.#epochs.delete(node);
  }

  /** Did a writer lead once, and seem to follow another since? */
  hasSteppedDown(writer: string): boolean {
    return this.#epochs.has(writer) && this.#epochs.get(writer) === undefined;
  }

  /** The absent record with an LSN that continues the one which a segment holds. */
  continuing(segment: SegmentId, lsn: Lsn): Lsn | undefined {
    const held = this.#diverged.get(segment);
    return held && this.absentAt(lsn)
      .findLast((name) => this.#pathTo(name).some(({ record }) => record.lsn === held));
  }

  /** Is another writer known to have led in this volume epoch? */
  wasLedByAnother(writer: string, vepoch: number): boolean {
    return this.#beginnings.some((each) =>
      each.vepoch === vepoch && (each.leader ?? writer) !== writer
    );
  }

  /**
   * A writer leads in a term that is over already, and does not know. Its log ends at `end`: with the
   * record `last` or, where that is not known, with that of the leader before it.
   */
  leadLate(writer: string, vepoch: number, end: Lsn, last?: Lsn): void {
    const count = countWhile(this.#beginnings, (each) => each.vepoch <= vepoch);
    const before = this.#beginnings[count - 1];
    if (before?.vepoch !== vepoch) {
      const base = last === undefined ? vepoch : Math.min(vepoch, Number(last >> LSN_BITS));
      const below = this.#beginnings.findLast((each) => each.vepoch <= base)?.part;
      const part = { from: plainLsn(end), term: termBits(vepoch), below };
      this.#beginnings.splice(count, 0, { vepoch, part });
    }
    this.lead(writer, vepoch);
  }

  /** The names of the absent records with an LSN, in the order in which they became absent. */
  absentAt(lsn: Lsn): readonly Lsn[] {
    return this.#names.get(lsn) ?? [];
  }

  absent(name: Lsn): AbsentRecord | undefined {
    return this.#absent.get(name);
  }

  /** Is it the name of no record that the present leader has, or can write? */
  isAbsent(name: Lsn): boolean {
    return this.nameOf(plainLsn(name)) !== name;
  }

  /** The LSNs from the last that is in the log of the present leader to an absent one. */
  absentRangeAt(name: Lsn): { readonly from: Lsn; readonly to: Lsn } | undefined {
    if (!this.isAbsent(name)) return undefined;
    const findFork = () =>
      this.#absent.has(name) ? this.forkOf(name) : this.nameOf(this.#parts.at(-1)!.from);
    return {
      // Most ask only whether there is such a range.
      get from() {
        return findFork();
      },
      to: name,
    };
  }

  /** The last record that a log which ends with this one shares with the present log. */
  forkOf(end: Lsn): Lsn {
    return this.#pathTo(end)[0]?.before ?? end;
  }

  /** An absent record that a segment holds, though it follows the present leader. */
  divergedAt(segment: SegmentId): Lsn | undefined {
    return this.#diverged.get(segment);
  }

  /** The last record of the present log that a segment has, if it has absent ones behind that. */
  forkOn(segment: SegmentId): Lsn | undefined {
    const diverged = this.#diverged.get(segment);
    return diverged && this.forkOf(diverged);
  }

  /** A record is not in the log of the present leader. */
  setAside(absent: AbsentRecord): void {
    const name = absent.record.lsn;
    const lsn = plainLsn(name);
    this.#absent.set(name, absent);
    const names = [...this.absentAt(lsn), name];
    this.#names.set(lsn, names);
    if (names.length > MAX_ABSENT_OF_ONE_LSN) this.#forget(names[0]!);
    for (const segment of absent.holders) {
      const held = this.#diverged.get(segment);
      if (held === undefined || held === absent.before) this.#diverged.set(segment, name);
    }
    const [oldest] = this.#absent.keys();
    if (this.#absent.size > MAX_ABSENT_RECORDS) this.#forget(oldest!);
  }

  /** A leader whose log ends with a record begins a term. Gives the absent records that it has. */
  begin(vepoch: number, end: Lsn): AbsentRecord[] {
    const back = this.#pathTo(end);
    this.leaderName = undefined;
    this.heardOf.clear();
    this.announced.clear();
    const fork = plainLsn(back[0]?.before ?? end);
    while (this.#parts.length > 0 && this.#parts.at(-1)!.from >= fork) this.#parts.pop();
    for (const { record: { lsn }, before, holders } of back) {
      const plain = plainLsn(lsn);
      if (this.nameOf(plain) !== lsn) this.#beginPart(before, lsn - plain);
      this.#forget(lsn);
      for (const segment of holders) {
        if (this.#diverged.get(segment) === lsn) this.#diverged.delete(segment);
      }
    }
    const part = this.#beginPart(end, termBits(vepoch));
    this.#beginnings = [...this.#beginnings.slice(1 - MAX_BEGINNINGS), { vepoch, part }];
    return back;
  }

  #beginPart(end: Lsn, term: bigint): LogPart {
    const part = { from: plainLsn(end), term, below: this.#parts.at(-1) };
    this.#parts.push(part);
    return part;
  }

  /** A segment has an absent record, and those below it. False if it was known to have one of them. */
  hold(segment: SegmentId, name: Lsn): boolean {
    const held = this.#diverged.get(segment);
    if (held !== undefined && this.#absent.get(name)?.holders.has(segment) === false) {
      this.#leaveBranch(segment, held, name);
    }
    if (this.#absent.has(name)) this.#diverged.set(segment, name);
    for (let at = this.#absent.get(name); at !== undefined; at = this.#absent.get(at.before)) {
      if (at.holders.has(segment)) return false;
      at.holders.add(segment);
    }
    return true;
  }

  /**
   * A segment reports a record of the current leader: its absent records from that LSN on are gone.
   * One that both logs share tells that only as an SCL, which would cover them.
   */
  replace({ kind, seg: segment, lsn: name }: EventOf<"store" | "gossip" | "ack" | "scl">): void {
    const led = segment === this.leaderName ? undefined : this.#epochs.get(segment);
    if (led !== undefined && BigInt(led) < name >> LSN_BITS) this.#epochs.set(segment, undefined);
    const diverged = this.#diverged.get(segment);
    if (diverged === undefined) return;
    if (this.tellTruncations && plainLsn(name) > plainLsn(diverged)) return;
    if (kind === "scl" || name > this.forkOf(diverged)) this.follow(segment);
  }

  /** A segment drops the absent records that it had, all or those above an LSN. */
  follow(segment: SegmentId, above: Lsn = NO_LSN): void {
    let at = this.#absent.get(this.#diverged.get(segment) ?? -1n);
    while (at !== undefined && plainLsn(at.record.lsn) > above && at.holders.delete(segment)) {
      at = this.#absent.get(at.before);
    }
    if (at?.holders.has(segment)) this.#diverged.set(segment, at.record.lsn);
    else this.#diverged.delete(segment);
  }

  /** A segment has one log: it drops the records that do not lead to the one which it has now. */
  #leaveBranch(segment: SegmentId, held: Lsn, now: Lsn): void {
    let [left, kept] = [this.#absent.get(held), this.#absent.get(now)];
    while (left !== undefined && left !== kept) {
      if (kept !== undefined && kept.record.lsn > left.record.lsn) {
        kept = this.#absent.get(kept.before);
      } else {
        left.holders.delete(segment);
        left = this.#absent.get(left.before);
      }
    }
  }

  #pathTo(end: Lsn): AbsentRecord[] {
    const path: AbsentRecord[] = [];
    for (let at = this.#absent.get(end); at !== undefined; at = this.#absent.get(at.before)) {
      path.push(at);
    }
    return path.reverse();
  }

  #forget(name: Lsn): void {
    this.#absent.delete(name);
    const lsn = plainLsn(name);
    const left = this.absentAt(lsn).filter((one) => one !== name);
    if (left.length > 0) this.#names.set(lsn, left);
    else this.#names.delete(lsn);
  }
}

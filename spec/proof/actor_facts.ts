/**
 * Maps a message or the state of one actor to the relations of the proof. `volume_history.ts` maps
 * the decisions that all actors of a volume share.
 *
 * @module
 */
import type { ActorStep, Event, LocalState } from "../../checker/mod.ts";
import {
  durableRecords,
  type Epoch,
  FIRST_EPOCH,
  isAnnulled,
  knownEpoch,
  type KnownMembers,
  type Lsn,
  type MembershipContext,
  type RecoveryAnswer,
  type RecoveryContext,
  type RedoRecord,
  type SegmentContext,
  type SegmentId,
  type SegmentReport,
  type WriterContext,
} from "../../model/mod.ts";
import { FactSet } from "./fact_set.ts";
import { hasComputed, range, type VolumeHistory } from "./volume_history.ts";

/** The log of a segment, as stored or as reported. */
type Log = Pick<SegmentReport, "lsns" | "collected" | "annulled">;

/** The `holds` relation of a log. A garbage-collected record counts: it is in the blocks. */
function heldIn({ lsns, collected, annulled }: Log): (x: number) => boolean {
  const inLog = new Set(lsns.map(Number));
  return (x) => inLog.has(x) || x > 0 && x <= collected && !isAnnulled(annulled, BigInt(x));
}

const lsnsOf = (records: readonly RedoRecord[]): Lsn[] => records.map(({ lsn }) => lsn);

/** The `holds` relation of a segment. */
export function heldBy(segment: SegmentContext): (x: number) => boolean {
  const { collected, annulled } = segment;
  return heldIn({ lsns: lsnsOf(durableRecords(segment)), collected, annulled });
}

/** The records that a segment stores or that a writer started with; none for other actors. */
export function recordsIn(machine: string, context: LocalState["context"]): readonly RedoRecord[] {
  if (machine === "segment") return durableRecords(context);
  return machine === "writer" ? (context as WriterContext).start.records : [];
}

/**
 * An actor's state before a step. A clone's inherited data counts as initial state, not as a step.
 */
export function stateBefore({ before, event }: ActorStep): ActorState {
  if (event.type !== "inherit") return before;
  return { context: { ...before.context, ...event["contents"]! }, matches: () => false };
}

type ActorState = Pick<LocalState, "context" | "matches">;

/** The facts that one actor knows of at one moment. */
export class ActorFacts extends FactSet {
  readonly #history: VolumeHistory;

  constructor(history: VolumeHistory) {
    super();
    this.#history = history;
  }

  /** Adds the facts in the state of an actor. */
  noteState(machine: string, actor: string, state: ActorState): void {
    if (machine === "segment") this.#noteSegment(actor, state.context);
    if (machine === "writer") this.#noteWriter(state.context);
    if (machine === "recovery") this.#noteRecovery(state as LocalState);
    if (machine === "membership") this.#noteGroup(actor, state.context);
  }

  /** Adds the facts in a message of a segment. */
  noteMessage(n: SegmentId, message: Event): void {
    const { type, membership: c = FIRST_EPOCH, epoch, lsn, answer, report } = message as Reply;
    if (type === "ack") this.#noteAcks(n, [message as Reply]);
    if (type === "writtenBack") this.add("voted", [n, c, epoch], [lsn]);
    if (type === "fenced") this.add("confirmedFence", [n, c], [epoch]);
    if (type === "truncated") this.add("truncated", [n, c], [epoch]);
    if (type === "answer" && answer) this.#noteAnswer(n, c, epoch, answer);
    if (type === "entered") this.#noteEntered(n, c, report);
    if (type === "reported") this.#noteReport(n, report);
  }

  /** Adds the facts that follow from a step as a whole, rather than from one state or message. */
  noteStep({ actor: n, machine, event, before, after, sent }: ActorStep): void {
    if (machine === "writer") {
      this.#noteWriterStep(
        before.context,
        after.context,
        after.context.start !== before.context.start && event.type === "open",
      );
    }
    if (event.type === "compute") {
      const { epoch, answers }: RecoveryContext = before.context;
      const latest = Math.max(...Object.values(answers).map((one) => one.truncationEpoch));
      const isFirst = before.matches("collecting") && !this.#history.facts.has("decided", [epoch]);
      if (isFirst) this.add("buildsOn", [epoch], [latest]);
    }
    if (event.type === "inherit") {
      const contents = event["contents"] as SegmentContext;
      this.add("voted", [n, FIRST_EPOCH, contents.epoch], lsnsOf(durableRecords(contents)));
    }
    for (const { contents } of event.type === "fork" ? sent : []) {
      const e = event["epoch"] as Epoch;
      const isShared = heldBy(contents as SegmentContext);
      const fork = range(1, Number(event["at"])).filter((x) => !this.#history.annuls(e, x));
      this.add("leftOut", [n, e], fork.filter((x) => this.#history.stores(n, x) && !isShared(x)));
    }
  }

  #noteSegment(n: SegmentId, { sentAcks }: SegmentContext): void {
    const stamps = ({ membership, epoch }: Ack) => `${membership} ${epoch}`;
    for (const acks of Map.groupBy(sentAcks, stamps).values()) this.#noteAcks(n, acks);
  }

  /**
   * Adds votes for acks with equal stamps. An ack is a vote for its record, and for each LSN up to
   * its SCL that the writer may count for the group: any LSN not known to be annulled or in another
   * group.
   */
  #noteAcks(n: SegmentId, acks: readonly Ack[]): void {
    const { membership: c = FIRST_EPOCH, epoch: e } = acks[0]!;
    const history = this.#history;
    const opened = history.epochs.filter((f) => f <= e && history.facts.has("opened", [f]));
    const complete = range(1, Math.max(...acks.map(({ scl }) => Number(scl)))).filter((x) =>
      (history.stores(n, x) || !history.isWritten(x)) && !opened.some((f) => history.annuls(f, x))
    );
    this.add("voted", [n, c, e], [...complete, ...acks.map(({ lsn }) => lsn)]);
  }

  #epochsFrom(first: Epoch): Epoch[] {
    return this.#history.epochs.filter((e) => e >= first);
  }

  #lackedBy(log: Log): number[] {
    const isHeld = heldIn(log);
    return this.#history.lsns.filter((x) => !isHeld(x));
  }

  #noteAnswer(n: SegmentId, c: Epoch, f: Epoch, answer: RecoveryAnswer): void {
    const lsns = lsnsOf(answer.records);
    const lacking = this.#lackedBy({ ...answer, lsns });
    this.add("voted", [n, c, f], lsns);
    for (const t of this.#epochsFrom(answer.truncationEpoch)) {
      this.add("answered", [n, c, f], [t]);
      this.add("lacked", [n, c, f, t], lacking);
    }
  }

  #noteEntered(n: SegmentId, c: Epoch, report: Omit<SegmentReport, "scl" | "hidden">): void {
    const lacking = this.#lackedBy(report);
    const truncations = this.#epochsFrom(report.truncationEpoch);
    for (const f of this.#epochsFrom(report.epoch)) this.add("entered", [n, c, f], truncations);
    for (const t of truncations) this.add("enteredWithout", [n, c, t], lacking);
  }

  /** A newcomer to a clone may be in an epoch before the clone's first, which counts as the first. */
  #noteReport(n: SegmentId, report: SegmentReport): void {
    const { epochs: [first], lsns } = this.#history;
    const f = Math.max(first!, report.epoch);
    this.add("reported", [n, f], [Math.max(first!, report.truncationEpoch)]);
    this.add("had", [n, f], lsns.filter(heldIn(report)));
  }

  /** A group keeps only the union of the reports, so it knows that no segment has reported more. */
  #noteGroup(actor: string, context: MembershipContext): void {
    const { epoch, proposal, entered, required, caughtUp } = context;
    const { requiredLsns: lsns, requiredScl: collected } = required;
    const union = { ...required, lsns, collected, annulled: [] };
    for (const n of Object.keys(entered)) this.#noteEntered(n, proposal?.epoch ?? epoch, union);
    const g = this.#history.groupOfActor(actor);
    for (const n of Object.keys(caughtUp)) this.add("caughtUp", [g, n], [epoch]);
  }

  /** The membership epoch for which a writer or a recovery counts the replies of a segment. */
  #stampFor(n: SegmentId, members: KnownMembers): Epoch {
    return knownEpoch(members, this.#history.groupOfActor(n));
  }

  /**
   * A writer may keep the acks of a former member, which is in none of its quorums. When members
   * change, a writer forgets the acks, and only its PGCL shows which records have had a quorum.
   */
  #noteWriter({ start, log, pgcl, acks, members }: WriterContext): void {
    const complete = log.filter(({ lsn, pg }) => lsn > start.vdl && lsn <= pgcl[pg]!);
    this.add("complete", [start.epoch], lsnsOf(complete));
    for (const [n, lsns] of Object.entries(acks)) {
      const c = this.#stampFor(n, members);
      if (!this.#history.quorumsOf(this.#history.groupOfActor(n), c)?.members.includes(n)) continue;
      this.add("voted", [n, c, start.epoch], lsns.filter((lsn) => lsn > start.vdl));
    }
  }

  /**
   * Adds the facts of a writer's step. A transaction without a commit record from this writer is
   * acknowledged at LSN 0, which is not a record.
   */
  #noteWriterStep(before: WriterContext, after: WriterContext, isOpening: boolean): void {
    const { start, log, acknowledged } = after;
    const commitOf = (txn: string) =>
      log.findLast(({ lsn, commits }) => commits === txn && lsn > start.vdl)?.lsn ?? 0;
    this.add("acked", [start.epoch], acknowledged.slice(before.acknowledged.length).map(commitOf));
    if (!isOpening) return;
    const isInLog = (x: number) =>
      x <= (start.collected[this.#history.groupOf(x)] ?? 0) ||
      log.some(({ lsn }) => Number(lsn) === x);
    this.add(
      "omitted",
      [start.epoch],
      this.#history.lsns.filter((x) => x > after.vdl || !isInLog(x)),
    );
  }

  #noteRecovery(state: LocalState): void {
    const context: RecoveryContext = state.context;
    const { epoch, members, fenced, answers, recordsBySegment, truncatedSegments } = context;
    const stamp = (n: SegmentId) => this.#stampFor(n, members);
    for (const n of Object.keys(fenced)) this.add("confirmedFence", [n, stamp(n)], [epoch]);
    for (const [n, answer] of Object.entries(answers)) this.#noteAnswer(n, stamp(n), epoch, answer);
    for (const [n, lsns] of Object.entries(recordsBySegment)) {
      this.add("voted", [n, stamp(n), epoch], lsns);
    }
    for (const n of Object.keys(truncatedSegments)) this.add("truncated", [n, stamp(n)], [epoch]);
    if (state.matches("closed") || state.matches("fencing")) return;
    for (const g of this.#history.groups) {
      this.add("fencedUnder", [g, knownEpoch(members, g)], [epoch]);
    }
    if (hasComputed(state)) this.add("decided", [], [epoch]);
  }
}

type Ack = SegmentContext["sentAcks"][number];

/** The fields of all messages of a segment. */
type Reply = Event & Ack & { readonly answer?: RecoveryAnswer; readonly report: SegmentReport };

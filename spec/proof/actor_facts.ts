/**
 * Maps a message or the state of one actor to the relations of the proof. `volume_history.ts` maps
 * the decisions that all actors of a volume share.
 *
 * @module
 */
import type { LocalState } from "../../model/checker/mod.ts";
import {
  type Annulment,
  durableRecords,
  type Epoch,
  FIRST_EPOCH,
  hasField,
  isBlockReply,
  knownEpoch,
  type KnownMembers,
  type Lsn,
  maxLsn,
  type MembershipContext,
  type MembershipStamp,
  type Message,
  NO_LSN,
  type ProtocolStep,
  type RecoveryAnswer,
  type RecoveryContext,
  type RecoveryKnowledge,
  type RedoRecord,
  type SegmentContext,
  type SegmentId,
  type SegmentReport,
  type SharedContents,
  type Span,
  type WriterContext,
} from "../../model/mod.ts";
import { bit, type Bits, bitsFromTo, bitsOf, bitsOfRanges, lsnsOf } from "./bits.ts";
import { FactSet } from "./fact_set.ts";
import { hasComputed, type VolumeHistory } from "./volume_history.ts";

/** The log of a segment, as stored or as reported. */
type Log = Pick<SegmentReport, "collected" | "annulled">;

/** The LSNs that a log is past, by garbage collection or by a baseline. */
function collectedIn({ collected, annulled }: Log): Bits {
  return collected === NO_LSN ? 0n : bitsFromTo(1, collected) & ~bitsOfRanges(annulled);
}

/** The LSNs of a cold log that are not annulled, with the other groups' LSNs between them. */
function coldIn(spans: readonly Span[] = [], annulled: readonly Annulment[] = []): Bits {
  const all = spans.reduce((bits, { first, last }) => bits | bitsFromTo(first, last), 0n);
  return all === 0n ? all : all & ~bitsOfRanges(annulled);
}

/** The LSNs for which the `covers` relation of a segment is true. `foreign` are of other groups. */
export function coveredBy(segment: SharedContents, foreign = 0n): Bits {
  return collectedIn(segment) | coldIn(segment.coldLog, segment.annulled) & ~foreign |
    lsnsOf(durableRecords(segment));
}

/** The LSNs for which the `skips` relation is true. A full segment keeps them in its blocks. */
export function skippedBy(segment: Log, isFull: boolean): Bits {
  return isFull ? 0n : collectedIn(segment);
}

/** The LSNs that a report covers. */
const coveredIn = (report: SegmentReport, foreign = 0n): Bits =>
  collectedIn(report) | coldIn(report.cold?.runs, report.annulled) & ~foreign | bitsOf(report.lsns);

/** The records that a segment stores or that a writer started with; none for other actors. */
export function recordsIn(machine: string, context: LocalState["context"]): readonly RedoRecord[] {
  if (machine === "segment") return durableRecords(context);
  return machine === "writer" ? (context as WriterContext).start.records : [];
}

/** The facts that one actor knows of at one moment. */
export class ActorFacts extends FactSet {
  readonly #history: VolumeHistory;

  constructor(history: VolumeHistory) {
    super();
    this.#history = history;
  }

  /** Adds the facts in the state of an actor. */
  noteState(machine: string, actor: string, state: LocalState): void {
    if (machine === "segment") this.#noteSegment(actor, state.context);
    if (machine === "writer") this.#noteWriter(state.context);
    if (machine === "recovery") this.#noteRecovery(state);
    if (machine === "membership") this.#noteGroup(actor, state);
  }

  /** Adds the facts in a message of a segment. */
  noteMessage(n: SegmentId, message: Message): void {
    switch (message.type) {
      case "ack":
        return this.#noteAcks(n, [message]);
      case "writtenBack":
        return this.add("voted", [n, stampOf(message), message.epoch], bit(message.lsn));
      case "fenced":
        return this.add("confirmedFence", [n, stampOf(message)], bit(message.epoch));
      case "truncated":
        return this.add("truncated", [n, stampOf(message)], bit(message.epoch));
      case "answer":
        if (isBlockReply(message)) return;
        return this.#noteAnswer(n, stampOf(message), message.epoch, message.answer);
      case "entered":
      case "reported":
        this.#noteEntered(n, message.membership, message.report, coveredIn(message.report));
        if (message.type === "reported") this.#noteReport(n, message.report);
    }
  }

  /** Adds the decisions of a writer or a group that a message to or from segment n passes on. */
  noteOrder(n: SegmentId, message: Message): void {
    switch (message.type) {
      case "discard":
        return this.add(
          "released",
          [n],
          bit(hasField(message, "membership") ? message.membership : FIRST_EPOCH),
        );
      case "collect":
      case "pgmrpl":
      case "fetchBaseline":
      case "hydrate":
        return this.#noteGcPoint(n, message.pgmrpl);
      case "inherit":
        return this.#noteGcPoint(n, message.contents.collected);
    }
  }

  /** In a group with tails, any GC point may become the baseline of a tail. */
  #noteGcPoint(n: SegmentId, point: Lsn): void {
    const history = this.#history;
    if (history.hasTails(history.groupOfActor(n))) this.add("skippable", [], bitsFromTo(1, point));
  }

  /** Adds the facts that follow from a step as a whole, rather than from one state or message. */
  noteStep({ actor: n, machine, event, before, after, sent }: ProtocolStep): void {
    const history = this.#history;
    if (machine === "writer") {
      this.#noteWriterStep(before.context, after.context, event);
      this.#noteSkippable(before.context, after.context, event, sent);
    }
    for (const message of sent) {
      if (machine === "segment") this.noteOrder(n, message);
      else if (event.type === "discard" && hasField(event, "segment")) {
        this.noteOrder(event.segment, message);
      }
    }
    if (event.type === "compute") {
      const { epoch, answers }: RecoveryContext = before.context;
      const latest = Math.max(...Object.values(answers).map((one) => one.truncationEpoch));
      const isFirst = before.matches("collecting") && !history.facts.has("decided", [epoch]);
      if (isFirst) this.add("buildsOn", [epoch], bit(latest));
    }
    if (machine === "segment" && event.type === "inherit" && before.matches("empty")) {
      const inherited: SegmentContext = after.context;
      const past = collectedIn(inherited) | coldIn(inherited.coldLog, inherited.annulled);
      const votes = past & history.countable(n, inherited.epoch);
      this.add(
        "voted",
        [n, FIRST_EPOCH, inherited.epoch],
        votes | lsnsOf(durableRecords(inherited)),
      );
    }
    for (const message of sent) {
      if (event.type !== "fork" || message.type !== "inherit") continue;
      const { epoch: e, at } = event;
      const { contents } = message;
      const fork = bitsFromTo(1, at) & ~history.annulledIn(e);
      const copies = coveredBy(contents) & ~skippedBy(contents, history.isFull(n));
      this.add("leftOut", [n, e], fork & history.storedBy(n) & ~copies);
    }
  }

  /** Adds the votes of each run of acks with equal stamps. */
  #noteSegment(n: SegmentId, { sentAcks, collected }: SegmentContext): void {
    this.#noteGcPoint(n, collected);
    let first = 0;
    for (const [nth, { membership, epoch }] of sentAcks.entries()) {
      const next = sentAcks[nth + 1];
      if (next?.epoch === epoch && next.membership === membership) continue;
      this.#noteAcks(n, sentAcks.slice(first, nth + 1));
      first = nth + 1;
    }
  }

  /**
   * Adds votes for acks with equal stamps. An ack is a vote for its record, and for each LSN up to
   * its SCL that the writer may count for the group: any LSN not known to be annulled or in another
   * group.
   */
  #noteAcks(n: SegmentId, acks: readonly Ack[]): void {
    const { membership: c = FIRST_EPOCH, epoch: e } = acks[0]!;
    const complete = bitsFromTo(1, maxLsn(...acks.map(({ scl }) => scl)));
    this.add("voted", [n, c, e], complete & this.#history.countable(n, e) | lsnsOf(acks));
  }

  #noteAnswer(n: SegmentId, c: Epoch, f: Epoch, answer: RecoveryAnswer): void {
    const lsns = lsnsOf(answer.records);
    const lacking = this.#history.allLsns &
      ~(collectedIn(answer) | coldIn(answer.coldLog, answer.annulled) | lsns);
    this.add("voted", [n, c, f], lsns);
    for (const t of this.#history.epochsFrom(answer.truncationEpoch)) {
      this.add("answered", [n, c, f], bit(t));
      this.add("lacked", [n, c, f, t], lacking);
    }
  }

  #noteEntered(n: SegmentId, c: Epoch, known: RecoveryKnowledge, held: Bits): void {
    const history = this.#history;
    const lacking = history.allLsns & ~held;
    const truncations = history.epochsFrom(known.truncationEpoch);
    const all = bitsOf(truncations);
    for (const f of history.epochsFrom(known.epoch)) this.add("entered", [n, c, f], all);
    for (const t of truncations) this.add("enteredWithout", [n, c, t], lacking);
  }

  /** A newcomer to a clone may be in an epoch before the clone's first, which counts as the first. */
  #noteReport(n: SegmentId, report: SegmentReport): void {
    const { firstEpoch, allLsns } = this.#history;
    const f = Math.max(firstEpoch, report.epoch);
    this.add("reported", [n, f], bit(Math.max(firstEpoch, report.truncationEpoch)));
    this.add("had", [n, f], allLsns & coveredIn(report, this.#history.foreignTo(n)));
  }

  /** A group keeps only the union of the reports, so it knows that no segment has reported more. */
  #noteGroup(actor: string, state: LocalState): void {
    const { epoch, proposal, entered, arrived, required, caughtUp }: MembershipContext =
      state.context;
    const held = bitsFromTo(1, required.requiredScl) | bitsOf(required.requiredLsns) |
      coldIn(required.requiredRuns);
    const c = proposal?.epoch ?? epoch;
    for (const n of Object.keys(entered)) this.#noteEntered(n, c, required, held);
    // Of these segments, the group remembers only that they are in the epoch.
    const present = state.matches("stable") ? caughtUp : arrived;
    const last = this.#history.epochsFrom(FIRST_EPOCH).at(-1)!;
    for (const n of Object.keys(present)) this.add("entered", [n, c, last], bit(last));
    const g = this.#history.groupOfActor(actor);
    for (const n of Object.keys(caughtUp)) this.add("caughtUp", [g, n], bit(epoch));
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
      this.add("voted", [n, c, start.epoch], bitsOf(lsns));
    }
  }

  /**
   * Adds the facts of a writer's step. A transaction without a commit record from this writer is
   * acknowledged at LSN 0, which is not a record.
   */
  #noteWriterStep(before: WriterContext, after: WriterContext, { type }: Message): void {
    if (after === before) return;
    const { start, log, vdl, acknowledged } = after;
    const commitOf = (txn: string) =>
      log.findLast(({ lsn, commits }) => commits === txn && lsn > start.vdl)?.lsn ?? 0;
    const commits = acknowledged.slice(before.acknowledged.length).map(commitOf);
    this.add("acked", [start.epoch], bitsOf(commits));
    if (type !== "open" || start === before.start) return;
    const history = this.#history;
    const collected = history.lsns.filter((x) => x <= (start.collected[history.groupOf(x)] ?? 0));
    const inLog = (bitsOf(collected) | lsnsOf(log)) & bitsFromTo(0, vdl);
    this.add("omitted", [start.epoch], history.allLsns & ~inLog);
  }

  /**
   * Adds the records that a writer lets tails skip: those up to a PGMRPL that it sends, and those
   * that it prunes from its log, because it sends later PGMRPLs without looking at them again.
   */
  #noteSkippable(
    before: WriterContext,
    after: WriterContext,
    event: Message,
    sent: readonly Message[],
  ): void {
    const note = (records: readonly RedoRecord[]) =>
      this.add("skippable", [], lsnsOf(records.filter(({ pg }) => this.#history.hasTails(pg))));
    if (event.type === "trim") note(before.log.filter((record) => !after.log.includes(record)));
    if (event.type !== "tellPgmrpl" && event.type !== "fetchPgmrpl") return;
    for (const message of sent) {
      if (message.type !== "collect" && message.type !== "pgmrpl") continue;
      note(before.log.filter(({ pg, lsn }) => pg === event.pg && lsn <= message.pgmrpl));
    }
  }

  #noteRecovery(state: LocalState): void {
    const context: RecoveryContext = state.context;
    const { epoch, members, fenced, answers, recordsBySegment, truncatedSegments } = context;
    const stamp = (n: SegmentId) => this.#stampFor(n, members);
    const own = bit(epoch);
    for (const n of Object.keys(fenced)) this.add("confirmedFence", [n, stamp(n)], own);
    for (const [n, answer] of Object.entries(answers)) this.#noteAnswer(n, stamp(n), epoch, answer);
    for (const [n, lsns] of Object.entries(recordsBySegment)) {
      this.add("voted", [n, stamp(n), epoch], bitsOf(lsns));
    }
    for (const n of Object.keys(truncatedSegments)) this.add("truncated", [n, stamp(n)], own);
    if (state.matches("closed") || state.matches("fencing")) return;
    for (const g of this.#history.groups) this.add("fencedUnder", [g, knownEpoch(members, g)], own);
    if (hasComputed(state)) this.add("decided", [], own);
  }
}

type Ack = SegmentContext["sentAcks"][number];

const stampOf = ({ membership = FIRST_EPOCH }: MembershipStamp): Epoch => membership;

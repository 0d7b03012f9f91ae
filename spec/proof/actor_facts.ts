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
  isAnnulled,
  type RecoveryAnswer,
  type RecoveryContext,
  type RedoRecord,
  type SegmentContext,
  type SegmentId,
  type WriterContext,
} from "../../model/mod.ts";
import { FactSet } from "./fact_set.ts";
import { range, type VolumeHistory } from "./volume_history.ts";

/** The log of a segment, as stored or as reported to a recovery. */
type Log = Pick<RecoveryAnswer, "records" | "collected" | "annulled">;

/**
 * The `holds` relation of a log. A garbage-collected record counts, because it is in the blocks.
 */
export function heldIn({ records, collected, annulled }: Log): (x: number) => boolean {
  const inLog = new Set(records.map(({ lsn }) => Number(lsn)));
  return (x) => inLog.has(x) || x > 0 && x <= collected && !isAnnulled(annulled, BigInt(x));
}

export const logOf = (segment: SegmentContext): Log => ({
  ...segment,
  records: durableRecords(segment),
});

/** The records that a segment stores or that a writer started with; none for other actors. */
export function recordsIn(machine: string, context: LocalState["context"]): readonly RedoRecord[] {
  if (machine === "segment") return durableRecords(context);
  return machine === "writer" ? (context as WriterContext).start.records : [];
}

/**
 * An actor's state before a step. A clone's inherited data counts as initial state, not as a step.
 */
export function stateBefore({ before, event }: ActorStep): LocalState["context"] {
  return event.type === "inherit" ? { ...before.context, ...event["contents"]! } : before.context;
}

/** The facts that one actor knows of at one moment. */
export class ActorFacts extends FactSet {
  readonly #history: VolumeHistory;

  constructor(history: VolumeHistory) {
    super();
    this.#history = history;
  }

  /** Adds the facts in the context of an actor. */
  noteState(machine: string, actor: string, context: LocalState["context"]): void {
    if (machine === "segment") this.#noteSegment(actor, context);
    if (machine === "writer") this.#noteWriter(context);
    if (machine === "recovery") this.#noteRecovery(context);
  }

  /** Adds the facts in a message of a segment. */
  noteMessage(n: SegmentId, message: Event): void {
    const { type, epoch, lsn, scl, answer } = message as Event & Ack & { answer?: RecoveryAnswer };
    if (type === "ack") this.#noteAcks(n, epoch, [{ epoch, lsn, scl }]);
    if (type === "writtenBack") this.add("voted", [n, epoch], [lsn]);
    if (type === "truncated") this.add("truncated", [n], [epoch]);
    if (type === "answer" && answer) this.#noteAnswer(n, epoch, answer);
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
      if (before.matches("collecting")) this.add("buildsOn", [epoch], [latest]);
    }
    if (event.type === "inherit") {
      const contents = event["contents"] as SegmentContext;
      this.add("voted", [n, contents.epoch], durableRecords(contents).map(({ lsn }) => lsn));
    }
    for (const { contents } of event.type === "fork" ? sent : []) {
      const e = event["epoch"] as Epoch;
      const isShared = heldIn(logOf(contents as SegmentContext));
      const fork = range(1, Number(event["at"])).filter((x) => !this.#history.annuls(e, x));
      this.add("leftOut", [n, e], fork.filter((x) => this.#history.stores(n, x) && !isShared(x)));
    }
  }

  #noteSegment(n: SegmentId, { sentAcks, truncationEpoch }: SegmentContext): void {
    this.add("truncated", [n], [truncationEpoch]);
    for (const [e, acks] of Map.groupBy(sentAcks, ({ epoch }) => epoch)) this.#noteAcks(n, e, acks);
  }

  /**
   * Adds votes for acks. An ack is a vote for its record, and for each LSN up to its SCL that the
   * writer may count for the group: any LSN not known to be annulled or in another group.
   */
  #noteAcks(n: SegmentId, e: Epoch, acks: readonly Ack[]): void {
    const history = this.#history;
    const opened = history.epochs.filter((f) => f <= e && history.facts.has("opened", [f]));
    const complete = range(1, Math.max(...acks.map(({ scl }) => Number(scl)))).filter((x) =>
      (history.stores(n, x) || !history.isWritten(x)) && !opened.some((f) => history.annuls(f, x))
    );
    this.add("voted", [n, e], [...complete, ...acks.map(({ lsn }) => lsn)]);
  }

  #noteAnswer(n: SegmentId, f: Epoch, answer: RecoveryAnswer): void {
    const isHeld = heldIn(answer);
    const lacking = this.#history.lsns.filter((x) => !isHeld(x));
    this.add("voted", [n, f], answer.records.map(({ lsn }) => lsn));
    for (const t of this.#history.epochs.filter((t) => t >= answer.truncationEpoch)) {
      this.add("answered", [n, f], [t]);
      this.add("lacked", [n, f, t], lacking);
    }
  }

  #noteWriter({ start, acks }: WriterContext): void {
    for (const [n, lsns] of Object.entries(acks)) {
      this.add("voted", [n, start.epoch], lsns.filter((lsn) => lsn > start.vdl));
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

  #noteRecovery({ epoch, answers, recordsBySegment, truncatedSegments }: RecoveryContext): void {
    for (const [n, answer] of Object.entries(answers)) this.#noteAnswer(n, epoch, answer);
    for (const [n, lsns] of Object.entries(recordsBySegment)) this.add("voted", [n, epoch], lsns);
    for (const n of Object.keys(truncatedSegments)) this.add("truncated", [n], [epoch]);
  }
}

type Ack = SegmentContext["sentAcks"][number];

/**
 * The view: all that can be seen of a volume from outside, as far as it still matters. Invariants
 * look at nothing else. Events of a trace change it one by one (`apply.ts`); a state of the model is
 * turned into one by its {@link ViewSource}.
 *
 * Its parts are made when they are first used. So an event of a long trace costs no more than one of
 * a short trace, and the check of one segment of the model reads that segment only.
 *
 * @module
 */
import {
  type Lsn,
  maxLsn,
  NO_LSN,
  type PageId,
  type PgId,
  type SegmentId,
  type TxnId,
} from "../model/basics.ts";
import type { EventKind, EventOf } from "../traces/mod.ts";
import type { BacktrackOutcome } from "./backtrack/view.ts";
import type { CloneFamilies } from "./clones/view.ts";
import type { FailoverChoice } from "./cluster/view.ts";
import { Durability, pgclByScls } from "./quorum/durability.ts";
import type { AnsweredPage, OffLog, SeenChange, SeenRecord } from "./reads/view.ts";
import type { Takeover } from "./recovery/view.ts";
import { EMPTY_SOURCE, ViewParts, type ViewSource } from "./view_parts.ts";
import type { GroupLog, LogRecord } from "./writer/log.ts";
import type { CommitRecord } from "./writer/view.ts";

/** A trace with no more records than this is judged with all of them at hand. */
export const RECENT_RECORDS = 1024;

/** How much a view keeps, and what it shares with other views. */
export interface ViewOptions {
  /** The clones of all volumes, for the view of one of several volumes. */
  readonly clones?: CloneFamilies | undefined;
  /** So many of the last records are never forgotten. Default {@link RECENT_RECORDS}. */
  readonly recent?: number;
  /**
   * How many records are kept for restores, and for segments that lag behind. Beyond that only records
   * that are not durable are kept, and segments are not judged until they report an SCL. Default 2^20.
   */
  readonly most?: number;
  /** Records that must be kept are packed in runs of this length, but for the newest. Default 1024. */
  readonly run?: number;
}

/** One way to match the ambiguous lines of a trace to records: see `recovery/readings.ts`. */
export interface Reading {
  /** For each ambiguity, the index of the record that was chosen. */
  readonly choices: Map<string, number>;
  /** The record that each choice meant at each LSN. */
  readonly chosen: Map<string, Lsn>;
  /** The choices of readings that part from this one at the current line. */
  readonly untried: Map<string, number>[];
  /** The codes of the invariants that were violated since the first ambiguous line. */
  violated: Set<string>;
  /** In the first reading: the views of all others. */
  readonly others: View[];
  /** The first ambiguous line. */
  line?: number;
  /** Were readings left out in which a leader lacks the latest record of its voters? */
  assumesLatest?: true;
  /** Were other readings left out? Then nothing about records is judged any more. */
  isAbandoned?: true;
}

/** All that can be seen of a volume. */
export class View extends ViewParts {
  /** What segments answered to the last read of each page. */
  readonly answeredPages = new Map<PageId, AnsweredPage>();
  /** The last record of each page, once the log has forgotten it: whose change a reader sees. */
  readonly oldPages = new Map<PageId, SeenChange>();
  /** The highest record that a client has seen in a page, of those that must still be there. */
  lastSeen: SeenRecord | undefined;
  /** `lastSeen` before the last backtracks, as long as another one may go forward again. */
  undoneSeen: SeenRecord | undefined;
  /** The highest LSN read in a page whose transaction is unknown. */
  perhapsSeen: Lsn = NO_LSN;
  /** Undefined until a record leaves the log of a trace that may show reads. */
  offLog: OffLog | undefined;
  /** The last commit that a client has read while the log lacked it. */
  seenOffLog: CommitRecord | undefined;
  /** Why something that a client has read may be lost, though no line is to blame. */
  whySeenMayBeLost: string | undefined;
  /** Why acknowledged commits may have been lost when an SCL fell, or a record was replaced. */
  whyTakenBack: string | undefined;
  /** The volume epoch of the first ack that tells one, where no `write` is shown. */
  firstAckEpoch: number | undefined;
  /** Have acks or SCLs been of two volume epochs or terms, where no `write` is shown? */
  hasReportsOfTwoTerms = false;
  /** Did a record say what it undoes, though no `rolled-back` is shown? */
  followsUndo = false;
  /** The kinds of events whose effect on the view depended on a forgotten record. */
  readonly incompleteKinds = new Set<EventKind>();
  /** The node that recorded the last `write`, if that is recorded. */
  lastWriteBy: string | undefined;
  /** Its first record since another node wrote one. */
  firstOfWriter: Lsn = NO_LSN;
  /** The nodes that recorded the last acknowledgements, by transaction. */
  readonly answeredBy = new Map<TxnId, string>();
  /** Has a writer that is a segment acknowledged a record to itself? */
  hasOwnAck = false;
  /** Undefined unless the last recovery names a node that may have replaced the writer. */
  takeover: Takeover | undefined;
  /** The highest volume epoch that was raised, installed or told with a truncation. */
  highestEpoch = 1;
  /** Undefined until a line fits several records. */
  reading: Reading | undefined;
  /** Is it the view of one volume of several? */
  readonly isOneOfSeveral: boolean;
  /** When old records are forgotten or packed; see {@link ViewOptions}. */
  readonly limits: { readonly recent: number; readonly most: number; readonly run: number };
  /** Old records are forgotten when this reaches 0. */
  writesUntilForgetting: number;
  /** How many records were written. */
  writes = 0;
  /** How many were stored or acknowledged before any was written. */
  unwritten = 0;
  #durability: Durability | undefined;

  /** A view of what the source shows. Default: empty, as at the start of a trace. */
  constructor(
    source: ViewSource = EMPTY_SOURCE,
    { clones, recent = RECENT_RECORDS, most = 2 ** 20, run = 1024 }: ViewOptions = {},
  ) {
    super(source, clones, most);
    this.isOneOfSeveral = clones !== undefined;
    this.limits = { recent, most, run };
    this.writesUntilForgetting = recent;
  }

  /** Which records are durable. */
  get durability(): Durability {
    return this.#durability ??= new Durability(this);
  }

  /** The highest LSN that was given or, where no record was seen, reported or asked for. */
  get highestLsn(): Lsn {
    if (this.log.isStarted) return this.log.highest;
    return maxLsn(this.reportedScls.highest, this.commits.highestRequested);
  }

  /** Has no record shown that the trace begins with the volume? */
  get mayStartInMiddle(): boolean {
    return !this.log.isStarted || !this.log.isWhole;
  }

  /** The log of the group that a segment is a member of. */
  chainOf(segment: SegmentId): GroupLog | undefined {
    const group = this.config.groupOf(segment);
    return group && this.log.chain(group.pg);
  }

  /** The members of its group that ever held a record. */
  holders({ pg, lsn }: Pick<LogRecord, "pg" | "lsn">): SegmentId[] {
    return this.#members(pg).filter((segment) => this.everHeld(segment, lsn));
  }

  /** The members of its group that acknowledged a record to the writer. */
  ackers({ pg, lsn }: Pick<LogRecord, "pg" | "lsn">): SegmentId[] {
    return this.#members(pg).filter((segment) => this.acks.of(segment).has(lsn));
  }

  /** The segments that acknowledged a record and are not members of any group. */
  ackersOutsideGroup({ pg, lsn }: Pick<LogRecord, "pg" | "lsn">): SegmentId[] {
    return [...this.acks.segments]
      .filter((segment) =>
        this.acks.of(segment).has(lsn) && this.config.groupOf(segment) === undefined
      )
      .filter((segment) => !this.#members(pg).includes(segment));
  }

  /** The first record of its group that a segment does not hold. */
  firstMissing(segment: SegmentId): LogRecord | undefined {
    const chain = this.chainOf(segment);
    return chain && this.segment(segment).held.firstMissing(chain);
  }

  /** The first forgotten record of its group, up to a point, that a segment is known to lack. */
  oldMissing(segment: SegmentId, upto: Lsn): LogRecord | undefined {
    const group = this.config.groupOf(segment);
    return group && this.oldRecordsLacked(group.pg, [segment], upto).next().value;
  }

  /** The LSN up to which a segment holds every record of its group; undefined if not known. */
  chainEnd(segment: SegmentId): Lsn | undefined {
    return this.segment(segment).held.end(this.chainOf(segment));
  }

  /** The first record, of the volume or of a group and up to a point, that no write quorum ever held. */
  firstNotDurable(pg?: PgId, upto?: Lsn): LogRecord | undefined {
    if (pg === undefined) return this.durability.firstNotDurableOfVolume(upto);
    const chain = this.log.chain(pg);
    return chain && this.durability.firstNotDurable(chain, upto);
  }

  /** The first record of a group, up to a point, that no write quorum has acknowledged. */
  firstUnacked(pg: PgId, upto?: Lsn): LogRecord | undefined {
    const chain = this.log.chain(pg);
    return chain && this.durability.firstUnacked(chain, upto);
  }

  /** Was the record with this LSN ever held by a write quorum of its group? */
  isDurable(lsn: Lsn): boolean {
    const record = this.log.record(lsn);
    if (record !== undefined) return this.durability.isDurable(record);
    return this.log.isStarted && lsn <= this.log.floor;
  }

  /**
   * The highest LSN up to which every record of the volume was ever held by a write quorum: what
   * VCL may be. Without sight of the writes, what the SCLs of a write quorum have reached, where
   * there is one group only; undefined where it cannot be determined.
   */
  durablePoint(): Lsn | undefined {
    if (this.isVisible("write")) return this.durability.volumePoint();
    const [group, ...others] = this.config.groups;
    return group === undefined || others.length > 0 ? undefined : pgclByScls(this, group);
  }

  /** The highest LSN up to which every record of a group was ever held by a write quorum. */
  durablePointOf(pg: PgId): Lsn | undefined {
    const chain = this.log.chain(pg);
    if (chain !== undefined) return this.durability.groupPoint(chain);
    const group = this.config.group(pg);
    return group && pgclByScls(this, group);
  }

  /** What VDL may be: the highest CPL at or below the durable point; undefined without CPLs. */
  durableCpl(): Lsn | undefined {
    return this.log.knowsCpls ? this.durability.cplPoint() : undefined;
  }

  /** The VDL that was announced; where none can be seen, the one that the segments have proved. */
  knownVdl(): Lsn | undefined {
    if (!this.isVisible("vdl")) return this.durableCpl();
    const { vdl } = this.points;
    return vdl === NO_LSN && !this.log.isWhole ? undefined : vdl;
  }

  /** The VDL that a replica was told; where that cannot be seen, it is at most that of the writer. */
  knownReplicaVdl(instance: string): Lsn | undefined {
    return this.isVisible("replica-vdl") ? this.replicas.find(instance)?.vdl : this.knownVdl();
  }

  /** Where the last backtrack led, if the current history began with one. */
  get lastBacktrack(): BacktrackOutcome | undefined {
    return this.mayHaveBranched ? this.branches.lastBacktrack : undefined;
  }

  /**
   * Follows transactions from the records that are kept. Where no `rolled-back` is shown that waits
   * for the first undo, so that other traces do not pay for it.
   */
  followUndo(): void {
    if (this.followsUndo || this.isVisible("rolled-back")) return;
    this.followsUndo = true;
    for (const { lsn, page, txn, commits } of this.log.records()) {
      if (txn === undefined) continue;
      this.transactions.written(txn, { lsn, ...page && { page }, ...commits && { commit: true } });
    }
  }

  /** The transaction that a record belongs to: its own `txn`, or that of the change that it undoes. */
  ownerOf({ txn, undoes }: EventOf<"write">): TxnId | undefined {
    if (txn !== undefined || undoes === undefined) return txn;
    return this.log.record(undoes)?.txn ?? this.transactions.ownerOf(undoes);
  }

  /** Takes the SCL of a segment as given if the records that it would need to prove are forgotten. */
  trustReportedScl(segment: SegmentId, scl: Lsn): void {
    if (!this.hasForgotten) return;
    const chain = this.chainOf(segment);
    const { held } = this.segment(segment);
    if (chain === undefined || held.isKnown(chain)) return;
    // One that came back empty has to show how it got them, as in a short trace.
    if (!this.segment(segment).beganEmpty) held.raise(scl);
  }

  #members(pg: PgId): SegmentId[] {
    return this.config.group(pg)?.members.map(({ segment }) => segment) ?? [];
  }
}

/** Is an instance unreachable, alone or with its AZ, or deliberately out of service? */
export function isUnavailable({ faults, cluster, lifecycle }: View, instance: string): boolean {
  return lifecycle.isIdle(instance) ||
    faults.isDown(instance, cluster.attributes.get(instance)?.az);
}

/** May a node be the writer? Where leaders are elected, it is one of the segments. */
export function mayBeWriter(
  { instances, config, terms, lastWriteBy }: View,
  node: string,
): boolean {
  if (instances.mayWrite(node, config)) return true;
  if (instances.writer !== undefined || !config.wasSegment(node)) return false;
  return lastWriteBy === undefined ? terms?.areUsed === true : node === lastWriteBy;
}

/** Is an instance known to be reachable and in service? A rebooting one is not. */
export function isServing(view: View, instance: string): boolean {
  return !isUnavailable(view, instance) && view.lifecycle.isReady(instance);
}

/** Is a failover due or under way? */
export function isFailingOver(view: View): boolean {
  const { points, instances: { writer, vepoch }, recoveries } = view;
  return !recoveries.isOpen || points.epoch("volume") > vepoch ||
    writer !== undefined && isUnavailable(view, writer);
}

/** Is there no writer, or has another instance begun to take over? */
export function isWriterGone(view: View): boolean {
  const { commits, faults, instances, terms } = view;
  if (terms?.leader === "replaced") return true;
  if (instances.writer !== undefined) {
    return instances.isBeingReplaced || isUnavailable(view, instances.writer);
  }
  return faults.nodes().some((node) => mayBeWriter(view, node) && !commits.clients.has(node));
}

/** Does every group have a write quorum of segments that are up? */
export function areWriteQuorumsInReach({ config, faults }: View): boolean {
  return config.groups.every((group) =>
    group.isWriteQuorum((segment) => !faults.isDown(segment, config.member(segment)?.az))
  );
}

/** The choice of a failover that promotes this instance now. */
export function failoverChoice(view: View, instance: string): FailoverChoice {
  const { replicas, lateCandidates } = view.cluster;
  // Where the nodes that a partition names have the write quorums, the others may be cut off.
  const isNamed = (node: string) => view.faults.partitioned.has(node);
  const mayBeCutOff = view.config.groups.some((group) => group.isWriteQuorum(isNamed));
  // One that came late need not be preferred, but is better than one that cannot serve.
  const isDown = isUnavailable(view, instance);
  const ready = [...replicas].filter((name) =>
    !mayBeCutOff && name !== instance && name !== view.instances.writer &&
    (isDown || !lateCandidates.has(name)) && isServing(view, name)
  );
  return { isDown, ready };
}

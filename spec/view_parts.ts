/**
 * The parts of a view, and where their facts come from. A trace starts from {@link EMPTY_SOURCE},
 * and its events change the parts; of the model, the source reads a state.
 *
 * @module
 */
import {
  type Annulment,
  type Lsn,
  NO_LSN,
  type PgId,
  type SegmentId,
  type TxnId,
} from "../model/basics.ts";
import type { TraceEvent } from "../traces/mod.ts";
import { Branches, type BranchFacts } from "./backtrack/view.ts";
import { type BackupFacts, Backups, Volumes } from "./backup/view.ts";
import { CloneFamilies, type CloneFamilyFacts, NO_CLONES } from "./clones/view.ts";
import { Cluster, type ClusterFacts, type InstanceFacts, Instances } from "./cluster/view.ts";
import { type FaultFacts, Faults } from "./faults/view.ts";
import { Geometry, type GeometryFacts } from "./growth/view.ts";
import { Lifecycle, type LifecycleFacts } from "./lifecycle/view.ts";
import { type Neighbours, noNeighbours } from "./neighbours/view.ts";
import { type ConfigFacts, VolumeConfig } from "./quorum/view.ts";
import { type ReadViewFacts, ReadViews } from "./reads/view.ts";
import { NO_RECOVERY, Recoveries, type RecoveryFacts } from "./recovery/view.ts";
import type { Terms } from "./recovery/terms.ts";
import { type ReplicaFacts, Replicas } from "./replica/view.ts";
import { NO_RECORDS, RecordSet, type RecordSetFacts } from "./segment/record_set.ts";
import { type SegmentFacts, SegmentView } from "./segment/view.ts";
import { Log, type LogFacts, type LogRecord } from "./writer/log.ts";
import { type CommitFacts, Commits, type PointFacts, Points, WriterAcks } from "./writer/view.ts";
import { type TransactionFacts, Transactions } from "./writer/transactions.ts";

/**
 * The facts that a view starts from. Each part is read at most once, when it is first used. Of a
 * part that the source leaves out nothing is known yet.
 */
export interface ViewSource {
  /** The protection groups with their members and quorum rules. */
  config?(): ConfigFacts;
  log?(): LogFacts;
  /** The points that were announced. */
  points?(): PointFacts;
  commits?(): CommitFacts;
  segment?(id: SegmentId): SegmentFacts;
  /** The records of which the writer received an ack by a segment. */
  readonly acks?: (id: SegmentId) => RecordSetFacts;
  /** Crashed, frozen and partitioned nodes, and lost AZs. */
  faults?(): FaultFacts;
  /** Transactions and their changes. */
  transactions?(): Readonly<Record<TxnId, TransactionFacts>>;
  /** What recoveries annulled and computed. */
  recoveries?(): RecoveryFacts;
  /** Which instance is the writer, and which ones were. */
  instances?(): InstanceFacts;
  /** Volumes that were cloned from one another. */
  clones?(): CloneFamilyFacts;
  readViews?(): ReadViewFacts;
  /** The instances of the cluster and its endpoints. */
  cluster?(): ClusterFacts;
  /** What each replica has applied and cached. */
  replicas?(): Readonly<Record<string, ReplicaFacts>>;
  /** How large the volume may become, and the group of each page. */
  geometry?(): GeometryFacts;
  /** Backups and snapshots of the volume. */
  backups?(): BackupFacts;
  /** What backtracks undid. */
  branches?(): BranchFacts;
  /** Statuses of the cluster and its instances. */
  lifecycle?(): LifecycleFacts;
  /** What the designs beside Aurora's have shown. The view changes what it is given. */
  neighbours?(): Neighbours;
  /** The volumes by name. The views of one trace share them. */
  volumes?(): Volumes;
}

/** The source of an empty view, for traces. */
export const EMPTY_SOURCE: ViewSource = { clones: () => NO_CLONES };

// SCLs and acks that segments reported. Where no store can be seen, what is durable follows from them.

interface ReportedSegment {
  /** The records that the segment reported to hold. */
  held: RecordSet;
  /** Those that it reported before it lost its disk. */
  lostRecords: RecordSet | undefined;
  /** The highest SCL that it reported since. */
  scl: Lsn;
}

/** What segments reported to hold. Kept for the segments that somebody asks about. */
export class ReportedScls {
  readonly #view: ViewParts;
  readonly #reports = new Map<SegmentId, ReportedSegment>();
  readonly #highest = new Map<SegmentId, Lsn>();

  constructor(view: ViewParts) {
    this.#view = view;
  }

  /** The records that a segment reported to hold. */
  held(segment: SegmentId): RecordSet {
    return this.#of(segment).held;
  }

  /** Did a segment ever report that it holds a record? A lost disk does not undo that. */
  everHeld(segment: SegmentId, lsn: Lsn): boolean {
    return this.held(segment).has(lsn) || this.hasLost(segment, lsn);
  }

  /** Did a segment report that it holds a record before it lost its disk? */
  hasLost(segment: SegmentId, lsn: Lsn): boolean {
    return this.#of(segment).lostRecords?.has(lsn) ?? false;
  }

  /** The highest SCL that a segment reported since it last lost its disk. */
  scl(segment: SegmentId): Lsn {
    return this.#of(segment).scl;
  }

  /** The highest SCL that a segment ever reported; undefined if it reported none. */
  highestReported(segment: SegmentId): Lsn | undefined {
    return this.#highest.get(segment);
  }

  /** The highest SCL that any segment ever reported. */
  get highest(): Lsn {
    return [...this.#highest.values()].reduce((one, other) => one > other ? one : other, NO_LSN);
  }

  /** A segment holds a single record. */
  add(segment: SegmentId, lsn: Lsn): void {
    this.#reports.get(segment)?.held.add(lsn);
  }

  /** A segment reports its SCL, and with an ack a single record. */
  report(segment: SegmentId, scl: Lsn, lsn: Lsn = scl): void {
    if (!(this.#highest.get(segment)! >= scl)) this.#highest.set(segment, scl);
    const report = this.#reports.get(segment);
    if (report === undefined) return;
    report.held.raise(scl);
    report.held.add(lsn);
    if (scl > report.scl) report.scl = scl;
  }

  /** The same for an ack that the present writer does not count: nothing else keeps it. */
  reportLate(segment: SegmentId, scl: Lsn, lsn: Lsn): void {
    if (!this.#view.isVisible("store")) this.#of(segment);
    this.report(segment, scl, lsn);
  }

  /** A segment loses its disk: its reports of before count no more. */
  loseDisk(segment: SegmentId): void {
    if (this.#view.isVisible("store")) return;
    const report = this.#of(segment);
    (report.lostRecords ??= RecordSet.bare()).absorb(report.held);
    report.held = RecordSet.bare();
    report.scl = NO_LSN;
  }

  /** A recovery or a backtrack took back the records above a point. */
  cut(above: Lsn): void {
    for (const records of this.recordSets()) records.cut(above);
    for (const report of this.#reports.values()) if (report.scl > above) report.scl = above;
    for (const [segment, scl] of this.#highest) if (scl > above) this.#highest.set(segment, above);
  }

  /** The reported records of all segments, those of lost disks too. */
  recordSets(): RecordSet[] {
    return [...this.#reports.values()].flatMap(({ held, lostRecords }) =>
      lostRecords === undefined ? [held] : [held, lostRecords]
    );
  }

  /** The writer is about to forget the acks of these segments: they still prove what is durable. */
  rememberAcks(segments: Iterable<SegmentId>): void {
    if (this.#view.isVisible("store")) return;
    for (const segment of segments) this.#of(segment);
  }

  /** A segment learned of annulled LSNs: records that it holds there are of later writers. */
  truncate(segment: SegmentId, { from, to }: Annulment): void {
    const report = this.#reports.get(segment);
    if (report === undefined) return;
    report.held.cut(from, to);
    if (report.scl > from && report.scl <= to) report.scl = from;
  }

  /** Forgets a former member. */
  retire(segment: SegmentId): void {
    this.#reports.delete(segment);
    this.#highest.delete(segment);
  }

  #of(segment: SegmentId): ReportedSegment {
    let report = this.#reports.get(segment);
    if (report === undefined) {
      const { held: stored, lostRecords, scl } = this.#view.segment(segment);
      const acked = this.#view.acks.of(segment);
      const held = new RecordSet(NO_RECORDS);
      held.absorb(stored);
      held.absorb(acked);
      const ackedScl = acked.end(undefined) ?? NO_LSN;
      report = { held, lostRecords, scl: ackedScl > scl ? ackedScl : scl };
      this.#reports.set(segment, report);
    }
    return report;
  }
}

/** The parts of a view, described at {@link ViewSource}. Each is read when it is first used. */
export class ViewParts {
  /** The segments whose last SCL since the first `write` lies before that. Traces only. */
  readonly behindStart = new Set<SegmentId>();
  readonly #source: ViewSource;
  readonly #segments = new Map<SegmentId, SegmentView>();
  readonly #occurred = new Set<string>();
  /** SCLs and acks that segments reported. */
  readonly reportedScls: ReportedScls = new ReportedScls(this);
  /** The acks that the writer received. */
  readonly acks: WriterAcks;
  /** Does the trace write LSNs in two halves, such as `0/15232A8`? */
  writesHexLsns = false;
  /** The terms of its log, if it may have any. */
  terms: Terms | undefined = undefined;
  /** The last event whose records were named by term and LSN. */
  named: { readonly event: TraceEvent; readonly as: TraceEvent } | undefined = undefined;
  /** The event at hand, if it is known not to be late: that spares each invariant the test. */
  timely: TraceEvent | undefined = undefined;
  /** What segments hold that left their group long ago, in case they join one again. */
  #retired: Map<SegmentId, RecordSetFacts> | undefined;
  #config: VolumeConfig | undefined;
  #log: Log | undefined;
  #points: Points | undefined;
  #commits: Commits | undefined;
  #transactions: Transactions | undefined;
  #faults: Faults | undefined;
  #recoveries: Recoveries | undefined;
  #instances: Instances | undefined;
  #readViews: ReadViews | undefined;
  #cluster: Cluster | undefined;
  #lifecycle: Lifecycle | undefined;
  #replicas: Replicas | undefined;
  #geometry: Geometry | undefined;
  #backups: Backups | undefined;
  #branches: Branches | undefined;
  #neighbours: Neighbours | undefined;
  #volumes: Volumes | undefined;
  #clones: CloneFamilies | undefined;
  readonly #mostRecords: number | undefined;

  /** The parts of what the source shows. Views of several volumes share the clones. */
  constructor(source: ViewSource, clones?: CloneFamilies, mostRecords?: number) {
    this.#source = source;
    this.#mostRecords = mostRecords;
    this.#clones = clones;
    this.acks = new WriterAcks(source.acks);
  }

  get config(): VolumeConfig {
    return this.#config ??= new VolumeConfig(this.#source.config?.());
  }

  get log(): Log {
    return this.#log ??= new Log(this.#source.log?.());
  }

  get points(): Points {
    return this.#points ??= new Points(this.#source.points?.());
  }

  get commits(): Commits {
    return this.#commits ??= new Commits(this.#source.commits?.());
  }

  /** Transactions and their changes, where rollbacks can be seen. */
  get transactions(): Transactions {
    return this.#transactions ??= new Transactions(this.#source.transactions?.());
  }

  get readViews(): ReadViews {
    return this.#readViews ??= new ReadViews(this.#source.readViews?.());
  }

  get faults(): Faults {
    return this.#faults ??= new Faults(this.#source.faults?.());
  }

  get recoveries(): Recoveries {
    return this.#recoveries ??= new Recoveries(this.#source.recoveries?.() ?? NO_RECOVERY);
  }

  get instances(): Instances {
    return this.#instances ??= new Instances(this.#source.instances?.());
  }

  get cluster(): Cluster {
    return this.#cluster ??= new Cluster(this.#source.cluster?.());
  }

  get lifecycle(): Lifecycle {
    return this.#lifecycle ??= new Lifecycle(this.#source.lifecycle?.());
  }

  get replicas(): Replicas {
    return this.#replicas ??= new Replicas(this.#source.replicas?.());
  }

  get backups(): Backups {
    return this.#backups ??= new Backups(this.#source.backups?.(), this.#mostRecords);
  }

  get geometry(): Geometry {
    return this.#geometry ??= new Geometry(this.#source.geometry?.());
  }

  get branches(): Branches {
    return this.#branches ??= new Branches(this.#source.branches?.());
  }

  get neighbours(): Neighbours {
    return this.#neighbours ??= this.#source.neighbours?.() ?? noNeighbours();
  }

  /** If not, an event of quorum storage changes nothing in {@link neighbours}. */
  get hasNeighbours(): boolean {
    return this.#neighbours !== undefined || this.#source.neighbours !== undefined;
  }

  /** May a recovery have annulled LSNs? Not before one is seen. */
  get hasRecovered(): boolean {
    return this.#recoveries !== undefined || this.#source.recoveries !== undefined;
  }

  /** VDL of the last recovery; `NO_LSN` where none was seen. */
  get recoveredVdl(): Lsn {
    return this.hasRecovered ? this.recoveries.vdl : NO_LSN;
  }

  /** May a backtrack have made LSNs unreachable? Not before one is seen. */
  get mayHaveBranched(): boolean {
    return this.#branches !== undefined || this.#source.branches !== undefined;
  }

  /** The volumes by name, those of the other views among them. */
  get volumes(): Volumes {
    return this.#volumes ??= this.#source.volumes?.() ?? new Volumes();
  }

  /** Volumes that were cloned from one another, where the source knows of several. */
  get clones(): CloneFamilies | undefined {
    return this.#clones ??= this.#source.clones && new CloneFamilies(this.#source.clones());
  }

  segment(segment: SegmentId): SegmentView {
    let known = this.#segments.get(segment);
    if (known === undefined) {
      known = new SegmentView(this.#source.segment?.(segment));
      const held = this.#retired?.get(segment);
      if (held !== undefined) known.held = new RecordSet(held);
      this.#segments.set(segment, known);
    }
    return known;
  }

  /** Reduces a former member to its set of records, so that no event has to visit it. */
  retire(segment: SegmentId): void {
    const held = this.held(segment).facts(undefined);
    this.#retired ??= new Map();
    if (held.upto === NO_LSN && held.singles.length === 0 && !held.ranges) {
      this.#retired.delete(segment);
    } else this.#retired.set(segment, held);
    this.#segments.delete(segment);
    this.reportedScls.retire(segment);
    this.acks.retire(segment);
    this.points.loseEpochs(segment);
  }

  /** The segments that events named so far. */
  get segments(): ReadonlyMap<SegmentId, SegmentView> {
    return this.#segments;
  }

  /** Has the log forgotten old records? */
  get hasForgotten(): boolean {
    return this.#log?.hasForgotten ?? false;
  }

  /**
   * Stands in for the forgotten records of a group, up to a point, that these segments lack: the first
   * of each gap. A run of records that none of them has begins with one of these.
   */
  *oldRecordsLacked(pg: PgId, segments: readonly SegmentId[], upto?: Lsn): Generator<LogRecord> {
    const { log } = this;
    const chain = log.chain(pg);
    if (chain?.lastForgotten === undefined) return;
    for (const segment of segments) {
      for (const prev of this.held(segment).oldGaps(log, chain)) {
        const record = prev >= upto! ? undefined : log.forgottenAfter(pg, prev);
        if (record !== undefined && !(record.lsn > upto!)) yield record;
      }
    }
  }

  /** An event of this kind was seen. */
  occur(kind: TraceEvent["kind"]): void {
    this.#occurred.add(kind);
  }

  /** Does the trace show events of this kind? Without a `declares` line: was one seen so far? */
  isVisible(kind: TraceEvent["kind"]): boolean {
    return this.config.declares(kind) ?? this.#occurred.has(kind);
  }

  /** The records that are durable on a segment: stored or, where no store can be seen, reported. */
  held(segment: SegmentId): RecordSet {
    return this.isVisible("store") ? this.segment(segment).held : this.reportedScls.held(segment);
  }

  /** Is a record durable on a segment? */
  holds(segment: SegmentId, lsn: Lsn): boolean {
    return this.isVisible("store")
      ? this.segment(segment).holds(lsn)
      : this.reportedScls.held(segment).has(lsn);
  }

  /** Was a record ever durable on a segment? A lost disk does not undo that. */
  everHeld(segment: SegmentId, lsn: Lsn): boolean {
    return this.isVisible("store")
      ? this.segment(segment).everHeld(lsn)
      : this.reportedScls.everHeld(segment, lsn);
  }

  /**
   * As `everHeld`, but ignores the report of a segment that began empty after the record was
   * written, and what it merely received.
   */
  provablyHeld(segment: SegmentId, lsn: Lsn): boolean {
    const copy = this.segment(segment);
    if (copy.isBehindHole(lsn)) return false;
    if (!copy.merelyReports(lsn)) return this.everHeld(segment, lsn);
    return this.isVisible("store")
      ? copy.lostRecords?.has(lsn) ?? false
      : this.reportedScls.hasLost(segment, lsn);
  }

  /** Can it be seen what a hydrated segment holds? It sends no acks for what it got from its peers. */
  isHydrationVisible(): boolean {
    return this.isVisible("store") || this.isVisible("scl");
  }

  /** Does any event show which segment holds which record? */
  areHoldersVisible(): boolean {
    return this.isVisible("store") || this.isVisible("scl") || this.isVisible("ack");
  }
}

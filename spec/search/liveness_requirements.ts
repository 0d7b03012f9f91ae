/**
 * Liveness requirements: what must eventually happen, and under which fairness assumptions.
 *
 * @module
 */
import { type Fairness, type Move, strongEach, weak, weakEach } from "../../model/checker/mod.ts";
import {
  type ActionLabel,
  type Bounds,
  FIRST_EPOCH,
  type Lsn,
  NO_LSN,
  type PgId,
  type SegmentId,
  type StorageMove,
  type TxnId,
} from "../../model/basics.ts";
import { segmentLocations } from "../../model/mod.ts";
import { all, and, type Facts, given, some, type Truth } from "../monitor/mod.ts";
import { NO_LIMIT } from "../monitor/tree.ts";

/** A temporal property: `from` leads to `goal` or, without `from`, eventually always `goal`. */
export interface EventualGoal {
  /** The goal in words, for reports. */
  readonly of: string;
  readonly from?: (facts: Facts) => Truth;
  readonly goal: (facts: Facts) => Truth;
}

/** A liveness requirement: something that must eventually happen in every fair behaviour. */
export interface LivenessRequirement {
  /** The name of the requirement: a few words joined by hyphens. */
  readonly id: string;
  /** The code of the requirement in the catalogue, such as `C4`. */
  readonly code: string;
  /** The requirement, in one positive sentence. */
  readonly statement: string;
  /** The paper and section that the requirement comes from. */
  readonly source: string;
  /** The scopes in which the requirement must be triggered. */
  readonly scopes: readonly string[];
  /** The names of the mutants that the requirement must catch, each in its own scope. */
  readonly catches: readonly string[];
  /** The temporal properties to check in a system with these bounds. */
  goals(bounds: Bounds): readonly EventualGoal[];
  /** The assumptions about the network and the nodes, in one sentence. */
  assumes(bounds: Bounds): string;
  /** The fairness assumptions, in the form that the model checker takes. */
  fairness(bounds: Bounds): readonly Fairness[];
}

// Fairness assumptions.

/** The actions that take a record into the hot log of a segment. */
const STORING_ACTIONS: readonly ActionLabel["action"][] = ["receive", "store", "persist", "sort"];

/** Whether the bounds allow faults that take segments down. */
function hasFaults({ faults }: Bounds): boolean {
  return faults.azs + faults.copies > 0;
}

/** Every ack that was sent arrives, even if its segment has crashed since. */
export const acksArriveFairly: readonly Fairness[] = [weakEach(isAction("ack"))];

/** Fairness: a started membership transition reaches every segment, and then the writer. */
function membershipChangesArrive({ membership }: Bounds): Fairness[] {
  return membership?.steps === "apart"
    ? [weakEach(isAction("enter", "learn")), weak("membership.adopts")]
    : [];
}

/** Fairness: every writer that can allocate LSNs eventually does so. */
function writersAllocate({ recovery }: Bounds): Fairness[] {
  return [weak("writer.allocates"), ...recovery ? [weak("newWriter.allocates")] : []];
}

/** Fairness: a recovery starts, and eventually takes every enabled step other than a crash. */
function recoveryProgresses(bounds: Bounds): Fairness[] {
  if (bounds.recovery === undefined) return [];
  return [
    ...["starts", "computes", "opens"].map((step) => weak(`recovery.${step}`)),
    ...arriveFairly(bounds, "fence", "writeBack", "truncate"),
    (hasFaults(bounds) ? strongEach : weakEach)("*.answers"),
  ];
}

/** Fairness: records reach the segments and are sorted into their hot logs. */
function recordsArrive(bounds: Bounds): Fairness[] {
  return [...arriveFairly(bounds, ...STORING_ACTIONS), ...outagesEnd(bounds)];
}

/** Fairness: segments fetch missing records from their peers. */
function gossipArrives(bounds: Bounds): Fairness[] {
  return [...arriveFairly(bounds, "gossip"), ...outagesEnd(bounds)];
}

/**
 * Fairness for deliveries to segments. A segment that crashes repeatedly can receive only
 * intermittently, which requires strong fairness.
 */
function arriveFairly(bounds: Bounds, ...labels: readonly ActionLabel["action"][]): Fairness[] {
  return [(hasFaults(bounds) ? strongEach : weakEach)(isAction(...labels))];
}

/** Fairness: crashed segments restart, and lost AZs return. */
function outagesEnd(bounds: Bounds): Fairness[] {
  return hasFaults(bounds) ? [weakEach(isAction("restart", "regainAz"))] : [];
}

function isAction(...labels: readonly ActionLabel["action"][]): (move: Move) => boolean {
  return (move) => labels.includes((move as StorageMove).label.action);
}

// Liveness requirements.

/** The transactions that a workload commits, in workload order. */
function committedTransactions(workload: Bounds["workload"]): TxnId[] {
  return workload.flat().flatMap(({ commits }) => commits ?? []);
}

/** Pairs each record of the workload with each segment of the record's group. */
function recordsBySegment(
  bounds: Bounds,
): { readonly segment: SegmentId; readonly pg: PgId; readonly lsn: Lsn }[] {
  const records = bounds.workload.flat().map(({ pg }, index) => ({ pg, lsn: BigInt(index + 1) }));
  return segmentLocations(bounds).flatMap(({ segment, pg }) =>
    records.filter((record) => record.pg === pg).map((record) => ({ segment, ...record }))
  );
}

/** A durable commit is eventually acknowledged. On a trace, an invariant checks this at `end`. */
const durableCommitIsAcknowledgedEventually: LivenessRequirement = {
  id: "durable-commit-is-acknowledged-at-last",
  code: "C4",
  statement:
    "A commit that was asked for is eventually acknowledged once its mini-transaction and every " +
    "lower " +
    "record have reached a write quorum.",
  source: "S17 §4.2.2, S18 §2.3",
  scopes: ["tiny", "mtr", "full-tail", "outage", "background", "two-of-three-each", "replica-lag"],
  catches: ["strictly-below-vdl", "vcl-is-the-least-pgcl", "commit-waits-for-replicas"],
  goals: ({ workload }) =>
    committedTransactions(workload).map((txn) => ({
      of: `the acknowledgement of ${txn}`,
      from: (facts) => isCommitDurable(facts, txn),
      goal: ({ transactions }) => transactions.answerTo(txn) !== undefined,
    })),
  assumes: () => "acknowledgements arrive (weak fairness)",
  fairness: () => acksArriveFairly,
};

/** Whether the mini-transaction of a commit, and every record below it, is durable. */
function isCommitDurable({ log, durability }: Facts, txn: TxnId): boolean {
  const commit = log.commitRecordOf(txn);
  const cpl = commit?.branch.find(commit.lsn - 1n, NO_LIMIT, ({ write }) => write.cpl === true);
  return cpl !== undefined && durability.firstNotDurable(cpl) === undefined;
}

/** Every client eventually gets an answer. Any deadlock on the write path violates this. */
const noClientWaitsForEver: LivenessRequirement = {
  id: "no-client-waits-for-ever",
  code: "C5",
  statement: "From some time on, when nothing new is asked for, no client waits for its commit.",
  source: "S17 §4.2.1-4.2.2, S18 §2.2-2.3",
  scopes: ["tiny", "mtr", "full-tail", "outage", "background", "two-of-three-each", "replica-lag"],
  catches: [
    "strictly-below-vdl",
    "vcl-is-the-least-pgcl",
    "lal-record-by-record",
    "commit-waits-for-replicas",
  ],
  goals: () => [{
    of: "an answer to every client",
    goal: ({ transactions }) => given(transactions.waiting(), ({ length }) => length === 0),
  }],
  assumes: (bounds) =>
    hasFaults(bounds)
      ? "the writer allocates when it can, outages end, records arrive (strong fairness), and so " +
        "do acknowledgements (weak fairness)"
      : "the writer allocates when it can, and records and acknowledgements arrive (weak fairness)",
  fairness: (bounds) => [...writersAllocate(bounds), ...recordsArrive(bounds), ...acksArriveFairly],
};

/** Endpoints eventually route correctly. On a trace, an invariant checks this at `end`. */
const endpointsFindTheirInstances: LivenessRequirement = {
  id: "endpoints-find-their-instances",
  code: "E1",
  statement:
    "From some time on the endpoint of the writer leads to the one instance that writes, and " +
    "the endpoint of the readers to readers only, if there is any.",
  source: "User Guide (Connection management)",
  scopes: ["failover", "failover-choice", "failover-twice"],
  catches: ["endpoint-stays-with-the-old-writer", "readers-led-to-the-writer"],
  goals: ({ cluster }) =>
    cluster === undefined ? [] : [
      {
        of: "an endpoint that finds the writer",
        goal: (facts) => doEndpointsLeadTo(facts, "writer"),
      },
      { of: "an endpoint that finds readers", goal: (facts) => doEndpointsLeadTo(facts, "reader") },
    ],
  assumes: () => "an outdated endpoint is eventually updated",
  fairness: () => [weak("cluster.points.writer.endpoint"), weak("cluster.points.reader.endpoint")],
};

/** Whether all endpoints of a role route to the right instances. */
function doEndpointsLeadTo({ endpoints, instances }: Facts, wanted: "writer" | "reader"): Truth {
  const hasReplicas = [...instances.names()].some((name) => instances.roleOf(name) === "replica");
  const isRight = (name: string) =>
    wanted === "writer" ? name === instances.writer() : name !== instances.writer() || !hasReplicas;
  return all(
    endpoints.names(),
    (name) =>
      given(
        endpoints.routeOf(name),
        (route) => route?.role !== wanted || (route.instances ?? []).every(isRight),
      ),
  );
}

/** Gossip replaces a lost record, provided that one peer has the record and all earlier records. */
const holeIsClosedByGossip: LivenessRequirement = {
  id: "hole-is-closed-by-gossip",
  code: "L12",
  statement: "Every copy of a group eventually holds each record up to the SCL of any other copy.",
  source: "S17 §3.3 (step 4), S18 §2.1, §2.2",
  scopes: ["tiny", "mtr", "full-tail", "outage", "background"],
  catches: ["gossip-with-one-peer"],
  goals: (bounds) =>
    recordsBySegment(bounds).map(({ segment, lsn, pg }) => ({
      of: `record ${lsn} on ${segment}`,
      from: (facts) => isCoveredByPeerScl(facts, segment, pg, lsn),
      goal: (facts) =>
        given(
          facts.log.record(lsn),
          (record) => record !== undefined && facts.disk(segment).holds(record),
        ),
    })),
  assumes: (bounds) =>
    hasFaults(bounds)
      ? "a copy fetches missing records from its peers (strong fairness), and outages end; the " +
        "writer may send it nothing"
      : "a copy fetches missing records from its peers (weak fairness); the writer may send " +
        "it nothing",
  fairness: gossipArrives,
};

function isCoveredByPeerScl(facts: Facts, segment: SegmentId, pg: PgId, lsn: Lsn): Truth {
  const covers = (peer: SegmentId) =>
    peer !== segment && given(facts.scl(peer).recorded(), (scl) => (scl?.lsn ?? NO_LSN) >= lsn);
  return given(facts.groups.get(pg), ({ segments }) => some(segments, covers));
}

function isComplete(facts: Facts, segment: SegmentId, pg: PgId): Truth {
  return given(
    facts.log.lastOfGroup(pg, facts.line.writer.end),
    (last) => facts.scl(segment).lastLsn === (last?.lsn ?? NO_LSN),
  );
}

/** Every segment must catch up: a lagging segment cannot serve reads or help a recovery. */
const copyIsCompleteEventually: LivenessRequirement = {
  id: "copy-is-complete-at-last",
  code: "L2",
  statement:
    "From some time on, when nothing new is written, the SCL of each copy is the last record " +
    "of its group.",
  source: "S18 §2.3, S17 §3.3 (step 4), §4.2.1",
  scopes: ["tiny", "mtr", "full-tail", "outage", "recovery"],
  catches: ["scl-is-exclusive", "link-into-the-annulled"],
  goals: (bounds) =>
    segmentLocations(bounds).map(({ segment, pg }) => ({
      of: `the end of the log on ${segment}`,
      goal: (facts) => isComplete(facts, segment, pg),
    })),
  assumes: (bounds) =>
    "writers allocate when they can, " +
    (bounds.recovery === undefined ? "" : "a recovery takes each step that it can, ") +
    (hasFaults(bounds)
      ? "outages end, and records arrive from a writer or a peer (strong fairness)"
      : "and records arrive from a writer or a peer (weak fairness)"),
  fairness: (bounds) => [
    ...writersAllocate(bounds),
    ...recordsArrive(bounds),
    ...gossipArrives(bounds),
    ...recoveryProgresses(bounds),
  ],
};

/**
 * A membership change may pause between two transitions indefinitely, because joint quorums keep
 * working. Each transition must finish, because segments in the new epoch reject a writer that has
 * not learned that epoch yet.
 */
export const writesGoOnWhileMembersChange: LivenessRequirement = {
  id: "writes-go-on-while-members-change",
  code: "M6",
  statement:
    "A commit whose record is written before or while the members of its group change is " +
    "eventually acknowledged, whatever becomes of the change.",
  source: "S18 §4.1",
  scopes: ["replacement", "repair", "second-fault"],
  catches: ["members-never-learned"],
  goals: ({ workload, membership }) =>
    membership === undefined ? [] : committedTransactions(workload).map((txn) => ({
      of: `the acknowledgement of ${txn}`,
      from: ({ log }) => log.commitRecordOf(txn) !== undefined,
      goal: ({ transactions }) => transactions.answerTo(txn) !== undefined,
    })),
  assumes: () =>
    "records and acknowledgements arrive (weak fairness), a transition that " +
    "was begun reaches each copy, and a writer that is refused asks who the members are",
  fairness: (
    bounds,
  ) => [...recordsArrive(bounds), ...acksArriveFairly, ...membershipChangesArrive(bounds)],
};

/** AZ+1 in the order of the paper's argument: the AZ fails while a disk is being replaced. */
const writesResumeAfterRepair: LivenessRequirement = {
  id: "writes-resume-after-repair",
  code: "M8",
  statement: "While a read quorum of a group is intact, the group regains a write quorum and " +
    "acknowledges its commits, in whichever order disks are destroyed and replaced.",
  source: "S17 §2.1, §2.2",
  scopes: ["az-plus-one-idle", "az-plus-one-during-change"],
  catches: ["change-needs-a-write-quorum"],
  goals: (bounds) =>
    bounds.destroyed === undefined ? [] : [...writesGoOnWhileMembersChange.goals(bounds), {
      of: "a write quorum",
      from: ({ availability }) => availability.areWriteQuorumsUp() === false,
      goal: ({ availability }) => availability.areWriteQuorumsUp() === true,
    }],
  assumes: () =>
    "records and acknowledgements arrive, and the control plane replaces lost segments " +
    "(weak fairness)",
  fairness: (bounds) => [
    ...bounds.workload.length > 0
      ? [...recordsArrive(bounds), ...gossipArrives(bounds), ...acksArriveFairly]
      : [],
    weakEach(isAction("propose")),
  ],
};

/** Every page read must be answered, because the reader blocks until the page arrives. */
const pageIsReadEventually: LivenessRequirement = {
  id: "page-is-read-at-last",
  code: "P5",
  statement: "Once a read view is open, every page is eventually read through it.",
  source: "S17 §4.2.3, S18 §3.1",
  scopes: ["reads-twice", "reads", "reads-two-groups", "reads-background"],
  catches: ["scl-against-the-volume-point", "lowest-point-without-open-reads"],
  goals: ({ reads }) =>
    reads === undefined ? [] : [{
      of: "the pages of a read view",
      from: hasOpenReadView,
      goal: (facts) => !hasOpenReadView(facts),
    }],
  assumes: (bounds) =>
    "the instance reads, asks and closes its view when it can, each record arrives, " +
    (hasFaults(bounds)
      ? "outages end, and copies answer (strong fairness)"
      : "and copies answer (weak fairness)"),
  fairness: (bounds) => [
    ...recordsArrive(bounds),
    ...gossipArrives(bounds),
    strongEach("reader.reads.*"),
    strongEach("reader.asks.*"),
    weakEach("reader.closes.*"),
    (hasFaults(bounds) ? strongEach : weakEach)("*.serves.*"),
  ],
};

function hasOpenReadView({ views }: Facts): boolean {
  return [...views.instances()]
    .some((instance) => views.eachBelow(instance, NO_LIMIT, () => false) === false);
}

/** A recovery must finish even if failed segments never return, because enough segments are up. */
const recoveryEnds: LivenessRequirement = {
  id: "recovery-ends",
  code: "R8",
  statement:
    "A recovery that has raised the volume epoch, or another one after it, eventually opens the " +
    "volume, if at all times the copies that are up meet the read and the write rule of each " +
    "group.",
  source: "S18 §2.4, S17 §4.3",
  scopes: ["recovery-outage", "recovery-twice"],
  catches: ["all-copies-asked"],
  goals: ({ recovery }) =>
    recovery === undefined ? [] : [{
      of: "a volume that is open",
      from: (facts) =>
        given(facts.epochs().current(), (epoch) => epoch > (facts.line.writer.term ?? FIRST_EPOCH)),
      goal: ({ line }) => line.writer.fork !== undefined,
    }],
  assumes: (bounds) =>
    "a recovery takes each step that it can, and restarts after each of finitely many crashes; " +
    (hasFaults(bounds)
      ? "copies answer (strong fairness); outages need not end"
      : "copies answer (weak fairness)"),
  fairness: recoveryProgresses,
};

/** An instance that lives but cannot commit would otherwise keep the volume down for good. */
const cutOffInstanceIsReplaced: LivenessRequirement = {
  id: "cut-off-instance-is-replaced",
  code: "R10",
  statement:
    "An instance that reaches no write quorum is eventually replaced by one that opens the " +
    "volume, whether it was writing or recovering.",
  source: "User Guide (High availability); derived",
  scopes: ["failover-cut-off"],
  catches: ["one-answer-reassures"],
  goals: ({ cluster }) =>
    cluster?.cutOffBut === undefined ? [] : [{
      of: "a new writer",
      goal: ({ line }) => line.writer.fork !== undefined,
    }],
  assumes: () =>
    "the watchdog's timer fires, its report arrives, an instance is chosen, and a recovery " +
    "takes each step that it can (weak fairness)",
  fairness: (bounds) => [
    weak("volume.creates"),
    weakEach("watchdog.*"),
    weakEach("*.is.chosen"),
    ...recoveryProgresses(bounds),
  ],
};

/** Uncommitted changes are eventually undone. On a trace, an invariant checks this at `end`. */
const uncommittedChangesAreUndoneEventually: LivenessRequirement = {
  id: "uncommitted-changes-are-undone-at-last",
  code: "U1c",
  statement: "Every uncommitted transaction that a recovery finds is eventually rolled back.",
  source: "S17 §4.3, S18 §2.4",
  scopes: ["undo-alone"],
  catches: ["undo-skipped"],
  goals: ({ recovery, workload }) =>
    recovery === undefined || workload.flat().every(({ txn }) => txn === undefined) ? [] : [{
      of: "the rollback of unfinished transactions",
      from: hasRollbackToDo,
      goal: (facts) => !hasRollbackToDo(facts),
    }],
  assumes: () => "the writer after a recovery undoes when it can",
  fairness: () => [weak("newWriter.undoes")],
};

/** Whether a rollback is pending. A crashed recovery leaves its rollback to the next recovery. */
function hasRollbackToDo({ changes, availability }: Facts): boolean {
  const hasOrphans = given(changes.orphans(), ({ length }) => length > 0);
  return and(hasOrphans, availability.isWriterUp()) === true;
}

export const livenessRequirements: readonly LivenessRequirement[] = [
  writesGoOnWhileMembersChange,
  writesResumeAfterRepair,
  copyIsCompleteEventually,
  holeIsClosedByGossip,
  durableCommitIsAcknowledgedEventually,
  noClientWaitsForEver,
  recoveryEnds,
  cutOffInstanceIsReplaced,
  uncommittedChangesAreUndoneEventually,
  pageIsReadEventually,
  endpointsFindTheirInstances,
];

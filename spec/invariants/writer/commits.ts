/**
 * Invariants about when a commit may be acknowledged, and about its survival. An asynchronous
 * commit (`async`) promises nothing, so it triggers none of these invariants.
 *
 * @module
 */
import type { EventOf } from "../../../traces/mod.ts";
import {
  and,
  contains,
  defineInvariant,
  describePromise,
  each,
  type Facts,
  type Finding,
  given,
  type GroupConfig,
  isFalse,
  LEADERSHIP_KINDS,
  listNames,
  must,
  not,
  onEach,
  onlySegments,
  or,
  type Position,
  type Promised,
  Unknown,
  unless,
  violation,
  when,
} from "../../monitor/mod.ts";
import { keptStaysInTheLog, staysInTheLog } from "../shared/survival.ts";

type Ack = EventOf<"commit-acked">;

/** Builds a check that runs on the commit record of each synchronous acknowledgement. */
function onPromise(check: (facts: Facts, commit: Position, ack: Ack) => Finding) {
  return (facts: Facts, ack: Ack): Finding => {
    if (ack.async) return undefined;
    const { position } = facts.line;
    if (position !== undefined) return check(facts, position, ack);
    return new Unknown(
      `${ack.txn} has no commit record: add \`scn=\` to its acknowledgement, or \`async\` if it changed nothing`,
    );
  };
}

/**
 * The writer acknowledges a commit once its own VDL covers the commit, without a consensus round.
 */
export const ackWaitsForVdl = defineInvariant({
  id: "ack-waits-for-vdl",
  code: "C1",
  statement: "A commit is acknowledged only once VDL has reached its commit record.",
  source: "S17 §4.2.2, S18 §2.3",
}, {
  "commit-acked": onPromise(({ promises }, commit, { txn }) =>
    unless(
      () => promises.isTakenBack(commit),
      must(promises.vdlHasReached(commit), () => violation("scn")`
          ${txn} is acknowledged at ${commit}, which VDL has not reached
          given: the last VDL is ${promises.lastVdl ?? 0}
          so: a recovery may cut the log above that VDL, and the commit record of ${txn} with it
          so: the client of ${txn} was told too early that its commit is durable`),
    )
  ),
});

/**
 * A write quorum for the commit record alone is not enough: a recovery stops at the first gap. The
 * members of a quorum must have held a record at the same time.
 */
export const ackLeavesNoLowerRecordBehind = defineInvariant({
  id: "ack-leaves-no-lower-record-behind",
  code: "C2",
  statement:
    "A commit is acknowledged only once its record and all earlier records of the volume " +
    "have been durable on a write quorum.",
  source: "S17 §4.2.2, S18 §2.3, User Guide (Best practices with Aurora MySQL)",
}, {
  "commit-acked": onPromise(
    ({ durability, holders: copies, log }, commit, { txn, scn = commit.lsn }) => {
      if (log.record(scn) === undefined) {
        return violation("scn")`
        ${txn} is acknowledged with SCN ${scn}, but no record has that LSN
        given: the last record at or below ${scn} is ${commit}
        so: the commit record of ${txn} is not written, so it is durable nowhere`;
      }
      return given(durability.firstWithoutQuorum(commit), (missing) => {
        if (missing === undefined) return true;
        const { record, pg } = missing;
        const holders = durability.holders(missing, copies.now(record));
        const role = record.lsn === scn ? "the commit record" : "an earlier record";
        const verb = holders.length < durability.holders(missing).length ? "kept" : "stored";
        return violation("scn")`
        ${txn} is acknowledged at ${commit} while ${onlySegments(holders)} ${verb} ${record}
        given: ${record} is ${role}, in group ${pg}
        given: the members of ${pg} that have ${verb} it: ${listNames(holders)}
        so: these do not meet the write rule of ${pg}, so a recovery may not find ${record}
        so: such a recovery cuts the log below that record, and loses ${txn}`;
      });
    },
  ),
});

const NEVER_ENDS = new Unknown(
  "a backtrack has not ended, and may keep a commit that is lost: record its `backtrack` line",
);

/** Is a commit lost that an unfinished backtrack may keep? */
function mayKeepLost({ backtracks }: Facts, check: (commit: Promised) => Finding): boolean {
  const backtrack = backtracks.unfinished();
  return !(backtrack instanceof Unknown) &&
    (backtrack?.undecided.some((commit) => isFalse(check(commit))) ?? false);
}

/** The central promise: no failover, election or recovery loses an acknowledged commit. */
export const ackedCommitSurvives = defineInvariant({
  id: "acked-commit-survives",
  code: "D1a",
  statement:
    "An acknowledged commit is in the log of every later writer, unless a backtrack undoes it.",
  source: "S17 §4.2.2, §4.3; S18 §2.3, §2.4",
}, {
  ...onEach(
    LEADERSHIP_KINDS,
    (facts) => and(staysInTheLog(facts, facts.promises.acked), keptStaysInTheLog(facts)),
  ),
  "commit-acked": (facts) => staysInTheLog(facts, facts.promises.acked, facts.line.position),
  backtrack: checkKeeps,
}, (facts) => {
  const isInLog = ({ position }: Promised) =>
    given(facts.promises.leader(), ({ end }) => contains(end, position));
  return mayKeepLost(facts, isInLog) ? NEVER_ENDS : undefined;
});

/** Checks that a backtrack ends with the commits that its `start` line says it keeps. */
function checkKeeps({ backtracks, line }: Facts): Finding {
  return given(backtracks.kept.get(), (kept) => {
    if (kept?.event?.kind !== "start" || kept.event.keeps === undefined) return undefined;
    return must(contains(line.position!, kept.position), () => violation("actual")`
        The volume is rewound to ${line.position!}, although ${describePromise(kept)}
        given: the \`start\` line of the backtrack says so, with \`keeps\`
        so: an acknowledged commit is lost that the backtrack was not to undo`);
  });
}

/** The losses that a group must tolerate depend on its placement: see `GroupConfig.lossOfAll`. */
export const ackedCommitSurvivesAzPlusOne = defineInvariant({
  id: "acked-commit-survives-az-plus-one",
  code: "D1b",
  statement: "An acknowledged commit is on enough segments to survive every loss that its groups " +
    "must tolerate: an AZ and one more segment, where each AZ holds two.",
  source: "S17 §2.1; S18 §1",
}, {
  "commit-acked": onPromise(({ durability, groups, holders: copies }, commit, { txn }) =>
    given(durability.firstAtRisk(commit), (atRisk) => {
      if (atRisk === undefined) return true;
      const { record, pg } = atRisk;
      const holders = durability.holders(atRisk, copies.now(record));
      const verb = holders.length < durability.holders(atRisk).length ? "kept" : "stored";
      return given(groups.get(pg), (group) => violation("scn")`
          ${txn} is acknowledged, but would not survive a loss that group ${pg} must tolerate
          given: ${txn} needs every record up to its commit record, ${commit}
          given: the members of ${pg} that have ${verb} ${record}: ${listNames(holders)}
          so: no copy survives the loss of ${listNames(group.lossOfAll(holders) ?? holders)}`);
    })
  ),
});

/** A truncation, a lost disk or a membership change must leave an acknowledged commit stored. */
export const ackedCommitStaysStored = defineInvariant(
  {
    id: "acked-commit-stays-stored",
    code: "D1c",
    statement:
      "Every record up to an acknowledged commit stays on at least one member of its group.",
    source: "S17 §2.1, §2.2; S18 §4.1",
  },
  {
    ...onEach(["truncate", "skip", "scl", "discard", "disk-loss", "inherit"], (facts, event) => {
      const segment = event.kind === "disk-loss" ? event.node : event.seg;
      if (!facts.disk(segment).isDropping) return undefined;
      const pg = facts.groups.homeOf(segment);
      return pg instanceof Unknown ? undefined : checkStored(facts, pg);
    }),
    group: (facts, { pg }) => checkStored(facts, pg),
    // The last copy may be lost before the acknowledgement.
    "commit-acked"(facts, event) {
      const { holders, promises, line: { position } } = facts;
      if (!holders.hasLosses || event.async || position === undefined) return undefined;
      const isVoid = () => or(promises.isTakenBack(position), promises.isRewinding());
      return unless(isVoid, checkHeldByAll(facts, { position, event }));
    },
    // Only the end of a backtrack shows all that it keeps. Skip a backtrack that goes forward, because
    // the segments may get its records back later.
    backtrack: (facts) =>
      given(facts.log.newest(), ({ end }) => contains(end, facts.line.position!)) === true
        ? facts.after(() => each(facts.groups.names(), (pg) => checkStored(facts, pg)))
        : undefined,
  },
  (facts) => mayKeepLost(facts, (commit) => checkHeldByAll(facts, commit)) ? NEVER_ENDS : undefined,
);

const MAY_BE_KEPT = new Unknown(
  "a backtrack is under way, and may keep a commit that is lost: add `keeps=` to its `start`",
);

/** Checks the highest acknowledged commit or, during a backtrack, the highest one that it keeps. */
function onKeptCommit(facts: Facts, check: (promised: Promised) => Finding): Finding {
  const { backtracks, promises } = facts;
  const ofAcked = given(promises.acked.get(), (acked) => acked && check(acked));
  return and(
    unless(() => promises.isRewinding(), ofAcked),
    given(backtracks.unfinished(), (backtrack) => backtrack?.kept && check(backtrack.kept)),
  );
}

/** Checks that after the current line, a group has each of its records up to a commit. */
function checkHeld(facts: Facts, pg: string, promised: Promised): Finding {
  const check = ({ segments }: GroupConfig) => {
    const last = facts.durability.lastMissing(segments, pg, promised.position, "holds");
    return given(last, (missing) =>
      missing === undefined || violation()`
        No member of group ${pg} has ${missing} any more, although ${describePromise(promised)}
        given: after this line, none of ${listNames(segments)} holds ${missing}
        so: the commit needs that record, and nobody can supply it`);
  };
  return facts.after(() => given(facts.groups.get(pg), check));
}

function checkHeldByAll(facts: Facts, promised: Promised): Finding {
  return each(facts.groups.names(), (pg) => checkHeld(facts, pg, promised));
}

function checkStored(facts: Facts, pg: string): Finding {
  const check = (promised: Promised) => checkHeld(facts, pg, promised);
  // A backtrack drops what it undoes, but a lost disk may have had what it keeps.
  const isInDoubt = facts.line.event.kind === "disk-loss" && mayKeepLost(facts, check);
  const finding = and(onKeptCommit(facts, check), isInDoubt ? MAY_BE_KEPT : undefined);
  // Until a clone opens, its source keeps the commits.
  return unless(() => facts.promises.isForking, finding);
}

/**
 * A disk may be lost by accident, but a store must never choose to truncate an acknowledged commit.
 */
export const truncationSparesAckedCommits = defineInvariant({
  id: "truncation-spares-acked-commits",
  code: "D1e",
  statement: "No truncation leaves an acknowledged commit on too few segments to survive the " +
    "losses that its groups must tolerate.",
  source: "S17 §2.1, §4.3",
}, {
  truncate: (facts, event) =>
    given(facts.groups.homeOf(event.seg), (pg) => {
      const check = (promised: Promised) =>
        !facts.disk(event.seg).mayTruncate(event, promised.position) ||
        given(facts.groups.get(pg), (group) => checkSpared(facts, event.seg, group, promised));
      return onKeptCommit(facts, check);
    }),
});

function checkSpared(facts: Facts, seg: string, group: GroupConfig, promised: Promised): Finding {
  const { pg, segments } = group;
  const areEnough = (has: (one: string) => boolean) => group.survivesToleratedLosses(has) === true;
  const atRisk = facts.after(() =>
    facts.durability.lastMissing(segments, pg, promised.position, "holds", areEnough)
  );
  return given(atRisk, (record) => {
    if (record === undefined) return true;
    const holds = () => facts.disk(seg).holds(record);
    return when(and(holds(), not(facts.after(holds))), () => violation("from")`
        ${seg} truncates ${record}, although ${describePromise(promised)}
        given: too few other members of ${pg} hold ${record}
        so: a loss that the group must tolerate would destroy every copy of it`);
  });
}

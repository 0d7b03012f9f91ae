/**
 * When a client may be told that its commit is durable, or that it failed: C1 to C4, C6, D1. An
 * acknowledgement that by design waits for no copy (`async`) promises nothing, so only C3 asks about it.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type SegmentId, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { invalidRangeAt } from "../history.ts";
import {
  defineInvariant,
  type Finding,
  introduceR,
  listNames,
  missesQuorum,
  onlyOn,
  type Violation,
  violation,
} from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import { knownScl, type RecordAtRisk } from "../quorum/durability.ts";
import {
  checkNothingIsLost,
  electableWithout,
  unseenRecord,
  whyPerhapsLost,
} from "../quorum/losses.ts";
import { takenBack, termIn } from "../recovery/elections.ts";
import { areWriteQuorumsInReach, isWriterGone, type View } from "../view.ts";
import type { CommitRecord } from "./view.ts";

/** The writer acknowledges a commit from its own state, without a round of consensus. */
export const ackWaitsForVdl = defineInvariant({
  id: "ack-waits-for-vdl",
  code: "C1",
  statement:
    "A commit is acknowledged only once VDL has reached its SCN, the LSN of its commit record.",
  source: "S17 §4.2.2, S18 §2.3",
  needs: [["commit-acked"], ["vdl", "write"], ["vdl", "group"], ["vdl", "store", "scl", "ack"]],
  whyInDoubt: whyUnproved,
  example: `
    declares kinds=write,vdl,commit-acked
    ${SIX_COPIES}
    ✓ write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
    ✓ vdl lsn=1
    ✗ write lsn=1 pg=p0 prev=0 txn=t1 commit  # a commit record inside a mini-transaction
    ✗ write lsn=2 pg=p0 prev=1 cpl
    commit-acked txn=t1 scn=1
  `,
}, {
  "commit-acked"(view, { txn, scn = view.commits.scnOf(txn), async }) {
    const vdl = view.knownVdl();
    if (scn === undefined || vdl === undefined || async) return 0;
    if (scn <= vdl) return checksUnlessReported(view, scn);
    const fact = view.isVisible("vdl")
      ? "the VDL announced last"
      : "the highest CPL up to which every record is known to be durable";
    return violation("scn")`
      ${txn} is acknowledged with SCN ${scn} while VDL is ${vdl}
      given: the SCN of ${txn} is ${scn}
      given: ${fact} is ${vdl}
      so: a recovery now may cut the volume above ${vdl}, and the commit record of ${txn} with it
      so: the client of ${txn} was told that its commit is durable`;
  },
});

/** A write quorum for its own record is not enough: recovery stops at the first hole. */
export const ackLeavesNoLowerRecordBehind = defineInvariant({
  id: "ack-leaves-no-lower-record-behind",
  code: "C2",
  statement:
    "A commit is acknowledged only once its record and every lower record of the volume, of any " +
    "group and any transaction, have been durable on a write quorum.",
  source: "S17 §4.2.2, S18 §2.3, User Guide (Best practices with Aurora MySQL)",
  needs: [["group"], ["commit-acked"], ["write", "scl"], ["store", "scl", "ack"]],
  whyInDoubt: whyUnproved,
  example: `
    declares kinds=write,store,commit-acked
    ${TWO_GROUPS}
    write lsn=1 pg=p1 prev=0 cpl
    write lsn=2 pg=p2 prev=0 txn=t1 cpl commit
    store seg=a2 lsn=2
    store seg=b2 lsn=2
    store seg=b1 lsn=1
    ✓ store seg=c1 lsn=1
    commit-acked txn=t1 scn=2
  `,
}, {
  "commit-acked"(view, { txn, scn = view.commits.scnOf(txn), async }) {
    if (scn === undefined || async) return 0;
    if (!view.isVisible("write")) return checkAckByScls(view, txn, scn);
    const { isStarted, highest } = view.log;
    if (!isStarted) return 0;
    if (scn > highest) {
      return violation("scn")`
        ${txn} is acknowledged with SCN ${scn}, but no record has that LSN yet
        given: the highest LSN that was allocated is ${highest}
        so: the commit record of ${txn} is not written, so it is durable nowhere
        so: the client of ${txn} was told that its commit is durable`;
    }
    const record = view.firstNotDurable(undefined, scn);
    if (record === undefined) return checksUnlessReported(view, scn);
    const holders = view.holders(record);
    const isOwn = record.lsn === scn;
    const what = isOwn ? "its own record" : `LSN ${record.lsn}, a lower record of the volume,`;
    return violation("scn")`
      ${txn} is acknowledged with SCN ${scn} while ${what} is durable ${onlyOn(holders)}
      given: ${introduceR(record)}
      given: ${!isOwn && `the SCN of ${txn} is ${lsnText(scn)}, which is above R`}
      given: the members of ${record.pg} on which R has ever been durable: ${listNames(holders)}
      so: ${missesQuorum(holders, record.pg)}, so a recovery need not find R
      so: a recovery that does not find R cuts the volume below it, and SCN ${scn} with it
      so: the client of ${txn} was told that its commit is durable`;
  },
  write(view, { lsn, txn, commit }) {
    if (!commit || txn === undefined || !view.commits.isAcked(txn)) return 0;
    return violation("lsn")`
      the commit record of ${txn} is written after ${txn} was acknowledged
      given: an earlier line acknowledges ${txn}
      given: LSN ${lsn} is its commit record
      so: a record that does not exist is durable nowhere
      so: the client of ${txn} was told that its commit is durable`;
  },
});

/** One check, or none if durability rests on reports of segments that began empty. */
function checksUnlessReported({ durability }: View, scn: Lsn): number {
  return durability.firstOnReports(scn) === undefined ? 1 : 0;
}

/**
 * One commit that has no SCN, or rests on such reports, makes the verdict `unjudged`, however many
 * others passed.
 */
function whyUnproved({ commits, durability }: View): string | undefined {
  if (commits.ackedWithoutScn !== undefined) {
    return `${commits.ackedWithoutScn} is acknowledged with neither an SCN nor a commit record: ` +
      "write its `scn`, or `async` if it changed nothing";
  }
  if (!durability.mayRestOnReports) return undefined;
  return durability.firstOnReports(commits.lastAcked?.scn ?? NO_LSN) &&
    "what was acknowledged is reported by segments that came back empty, and nothing shows how they got it";
}

/** C2 where writes cannot be seen: by the SCLs that segments have reported. */
function checkAckByScls(view: View, txn: TxnId, scn: Lsn): Finding {
  const point = view.durablePoint();
  if (point === undefined) return 0;
  const group = view.config.groups[0]!;
  const told = (segment: SegmentId) => view.reportedScls.highestTold(segment);
  const holds = (segment: SegmentId) =>
    knownScl(view, segment) >= scn ||
    view.segment(segment).lostRecords !== undefined && told(segment)! >= scn;
  if (group.isWriteQuorum(holds)) {
    return group.isWriteQuorum((segment) => view.provablyHeld(segment, scn)) ? 1 : 0;
  }
  // A segment that has reported nothing yet may have held it before anything was seen.
  if (group.isWriteQuorum((segment) => holds(segment) || told(segment) === undefined)) return 0;
  const holders = group.segments.filter(holds);
  const others = group.segments.filter((seg) => !holds(seg) && told(seg) !== undefined);
  return violation("scn")`
    ${txn} is acknowledged with SCN ${scn} while it is reported durable ${onlyOn(holders)}
    given: the SCN of ${txn} is ${scn}
    given: the members that have reported an SCL of ${scn} or more: ${listNames(holders)}
    given: those that have reported a lower one: ${listNames(others)}
    given: the highest SCL that a write quorum of ${group.pg} has reached is ${point}
    so: without ${listNames(others)} the write rule of ${group.pg} is not met, so a recovery need
      not find SCN ${scn}
    so: the client of ${txn} was told that its commit is durable`;
}

/** Answers of several sessions may be seen in any order. */
export const commitIsAnsweredOnce = defineInvariant({
  id: "commit-is-answered-once",
  code: "C3",
  statement: "Each commit that a client asks for gets one answer, acknowledged or failed, and an " +
    "acknowledgement names the SCN of its commit record.",
  source: "S17 §4.2.2, S18 §2.3",
  needs: [["commit-acked"]],
  seesLateEvents: true,
  example: `
    declares kinds=commit-requested,commit-acked,commit-failed
    ${SIX_COPIES}
    commit-requested txn=t1
    ✓ commit-requested txn=t2
    ✓ commit-failed txn=t2
    ✗ commit-failed txn=t1
    commit-acked txn=t1
  `,
}, {
  "commit-acked"(view, { txn, scn }) {
    const finding = checkOneAnswer(view, txn, "acknowledged");
    const known = view.commits.scnOf(txn);
    if (finding !== 1 || scn === undefined || known === undefined || scn === known) return finding;
    return violation("scn")`
      ${txn} is acknowledged with SCN ${scn}, but its SCN is ${known}
      given: an earlier line gives ${txn} the SCN ${known}
      so: the SCN of a transaction is the LSN of its one commit record
      so: ${scn} and ${known} cannot both be it`;
  },
  "commit-failed": (view, { txn }) => checkOneAnswer(view, txn, "told to have failed"),
});

function checkOneAnswer(view: View, txn: TxnId, answer: string): Finding {
  const { commits } = view;
  const before = commits.isAcked(txn) || commits.isAsync(txn)
    ? "acknowledged"
    : commits.isFailed(txn)
    ? "told to have failed"
    : undefined;
  if (before !== undefined) {
    return violation("txn")`
      ${txn} is ${answer}${before === answer ? " a second time" : `, and was ${before} before`}
      given: ${txn} was ${before} on an earlier line
      so: a client acts on the answer that it gets, so it gets one
      so: this is the second`;
  }
  if (!view.isVisible("commit-requested") || commits.isRequested(txn)) return 1;
  return violation("txn")`
    ${txn} is ${answer}, but nobody asked for its commit
    given: the trace shows requests, and none for ${txn}
    so: an answer follows a request
    so: there was none`;
}

/** The other half of the promise: no client waits for ever. */
export const durableCommitIsAcknowledged = defineInvariant({
  id: "durable-commit-is-acknowledged",
  code: "C4",
  statement:
    "Once nothing is in flight, every requested commit whose record and all lower ones are " +
    "durable has been acknowledged, unless its client or the writer is gone, or the writer cannot " +
    "know.",
  source: "S17 §4.2.2, S18 §2.3, S17 §4.2.1 (whole mini-transactions under LAL: derived)",
  needs: [
    ["end"],
    ["group"],
    ["write"],
    ["store", "scl", "ack"],
    ["commit-requested"],
    ["commit-acked"],
  ],
  whyUnjudged: (view) =>
    canTellWhoWaits(view)
      ? undefined
      : `a client that waits looks like one that is gone: declare ${
        KINDS_ENDING_A_WAIT.join(" or ")
      }`,
  example: `
    declares kinds=write,store,commit-requested,commit-acked,crash
    ${THREE_COPIES}
    commit-requested txn=t1
    write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
    ✓ commit-requested txn=t2
    ✓ write lsn=2 pg=p0 prev=1 txn=t2 cpl commit
    store seg=a1 lsn=1
    store seg=b1 lsn=1
    ✓ store seg=b1 lsn=2  # on one segment only: t2 waits, and rightly so
    ✓ commit-acked txn=t1
    end
  `,
}, {
  end(view) {
    const point = view.durablePoint();
    if (point === undefined || !canTellWhoWaits(view)) return 0;
    const known = isWriterGone(view) ? NO_LSN : knowablePoint(view);
    for (const [txn, { scn, client, requested, abandoned }] of view.commits.open) {
      if (!requested || abandoned || scn === undefined || scn > point || scn > known) continue;
      if (client !== undefined && view.faults.isDown(client)) continue;
      if (waitsForRestOfMtr(view, scn, point) || mayStayUnanswered(view, scn)) continue;
      return violation()`
        ${txn} was never acknowledged, though SCN ${scn} and all below it are durable
        given: the client of ${txn} asked for its commit, with SCN ${scn}
        given: every record of the volume up to ${point} has been durable on a write quorum
        given: nothing is in flight any more
        so: nothing that ${txn} could wait for is still to come
        so: its client waits for ever`;
    }
    return view.commits.requiredAckCount;
  },
});

/**
 * Was the request sent to a leader of an earlier term, or may disks have been lost before their
 * acks?
 */
function mayStayUnanswered(view: View, scn: Lsn): boolean {
  const { config, durability, log, points } = view;
  if (termIn(scn) < termIn(log.last?.lsn ?? scn)) return true;
  const record = durability.mayRestOnReports && scn > points.vdl ? log.record(scn) : undefined;
  if (record === undefined || durability.isAcked(record) && !record.restsOnReports) return false;
  const holds = (seg: SegmentId) => view.holds(seg, scn) && !view.segment(seg).merelyReports(scn);
  const group = config.group(record.pg);
  return group !== undefined && !group.isWriteQuorum(holds);
}

const KINDS_ENDING_A_WAIT = ["crash", "freeze", "partition", "commit-unknown"] as const;

/** Without fault events, a waiting client cannot be distinguished from a crashed one. */
function canTellWhoWaits(view: View): boolean {
  return KINDS_ENDING_A_WAIT.some((kind) => view.isVisible(kind));
}

/** How far the writer can know what is durable: to the end, if enough segments are reachable. */
function knowablePoint(view: View): Lsn {
  const { log, points } = view;
  if (areWriteQuorumsInReach(view)) return log.highest;
  if (!view.isVisible("ack")) return points.vdl;
  let heard = log.highest;
  for (const pg of log.chains.keys()) {
    const unacked = view.firstUnacked(pg, heard);
    if (unacked !== undefined) heard = unacked.lsn - 1n;
  }
  return maxLsn(points.vdl, heard);
}

/** Is the last record of the mini-transaction of this one not durable yet? */
function waitsForRestOfMtr(view: View, scn: Lsn, point: Lsn): boolean {
  let at = view.log.record(scn);
  while (at !== undefined && !at.cpl) at = at.vnext;
  return at !== undefined && at.lsn > point;
}

/** A client retries a failed transaction: if the first attempt survives, it is applied twice. */
export const failedCommitIsNeverSeen = defineInvariant({
  id: "failed-commit-is-never-seen",
  code: "C6",
  statement:
    "A client is told that its transaction failed only if nobody will ever see it: its commit " +
    "record is not written, or is annulled before it is durable.",
  source: "S17 §4.2.2, S18 §2.3-2.4 (derived: what is durable outlives every recovery)",
  needs: [["commit-failed"], ["write", "commit-requested"], ["store", "scl", "ack", "vdl", "read"]],
  whyInDoubt: ({ terms, commits }) =>
    terms?.areUsed && commits.failedEarly.size > 0
      ? "the leader has the record of a failed commit, and may yet make it durable"
      : undefined,
  example: `
    ✓ declares kinds=write,vdl,commit-failed,recovery
    ✗ declares kinds=write,vdl,commit-failed
    ${THREE_COPIES}
    ✓ commit-failed txn=t0
    write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
    commit-failed txn=t1
    ✓ recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10
    ✗ vdl lsn=1
  `,
}, {
  "commit-failed"(view, { txn }) {
    const scn = view.commits.scnOf(txn) ?? view.commits.forgottenScnOf(txn);
    if (scn === undefined) return view.isVisible("write") ? 1 : 0;
    if (invalidRangeAt(view, scn) !== undefined) return 1;
    const isDurable = scn <= settledPoint(view);
    if (!isDurable && scn > (view.lastSeen?.lsn ?? NO_LSN)) return 0;
    const fact = isDurable ? "is durable" : "was seen by a reader";
    const why = `${txn} is told to have failed, but SCN ${scn} ${fact}`;
    return seenThoughFailed(why, { txn, scn }, "txn");
  },
  vdl: (view, { lsn }) => checkFailedEarly(view, () => lsn, `VDL ${lsn} passes`, "lsn"),
  read: (view, { at }) => checkFailedEarly(view, () => at, `a read at ${at} shows`, "at"),
  // The next leader may still drop what an elected one has.
  recovery: (view, { vdl }) =>
    view.terms?.areUsed ? 0 : checkFailedEarly(view, () => vdl, "the recovery keeps", "vdl"),
  store: checkStoredFailure,
  gossip: checkStoredFailure,
  scl: checkStoredFailure,
  ack: checkStoredFailure,
});

function seenThoughFailed(why: string, { txn, scn }: CommitRecord, field: string): Violation {
  return violation(field)`
    ${why}
    given: LSN ${scn} is the commit record of ${txn}, and no recovery annulled it
    given: the client of ${txn} was told that it did not commit
    so: what is durable stays, and every later reader sees what ${txn} did
    so: its client was told that it failed`;
}

/** Up to here commits stay: VDL, or what the segments have proved of it. */
function settledPoint(view: View): Lsn {
  const isProved = view.config.size > 0 && view.areHoldersVisible();
  const proved = isProved ? view.durableCpl() ?? view.durablePoint() : undefined;
  return maxLsn(view.points.vdl, safeFromElections(view, proved ?? NO_LSN));
}

/** The part of a durable log that every leader to come must have. */
function safeFromElections(view: View, durable: Lsn, upto = durable): Lsn {
  const rival = electableWithout(view, upto, durable);
  if (rival === undefined) return upto;
  return safeFromElections(view, durable, view.terms!.forkOf(view.terms!.divergedAt(rival)!));
}

/** Does an event settle a commit of which the client was told too early that it failed? */
function checkFailedEarly(view: View, settles: () => Lsn, how: string, field: string): Finding {
  const { failedEarly } = view.commits;
  if (failedEarly.size === 0) return 0;
  const [before, after] = [settledPoint(view), settles()];
  for (const [txn, scn] of failedEarly) {
    if (scn <= before || scn > after) continue;
    const why = `${how} SCN ${scn} of ${txn}, which was told to have failed`;
    return seenThoughFailed(why, { txn, scn }, field);
  }
  return 0;
}

function checkStoredFailure(view: View, event: EventOf<"store" | "gossip" | "scl" | "ack">) {
  const how = `${event.seg} completes a write quorum for`;
  return checkFailedEarly(view, () => settledPointAfter(view, event), how, "lsn");
}

/** The settled point once a segment holds what an event says. */
function settledPointAfter(view: View, event: EventOf<"store" | "gossip" | "scl" | "ack">): Lsn {
  const { seg, lsn, kind } = event;
  const { config, log } = view;
  const isSingle = kind === "store" || kind === "gossip";
  // Where stores can be seen, they alone prove what a segment holds.
  if (!isSingle && view.isVisible("store")) return NO_LSN;
  const upto = kind === "ack" ? event.scl : lsn;
  const holds = (segment: SegmentId, record: Lsn) =>
    segment === seg && (record === lsn || !isSingle && record <= upto) ||
    view.everHeld(segment, record);
  let point = NO_LSN;
  for (let at = view.firstNotDurable(); at !== undefined; at = at.vnext) {
    const { lsn } = at;
    const group = config.group(at.pg);
    const isDurable = view.isDurable(lsn) ||
      group !== undefined && group.isWriteQuorum((segment) => holds(segment, lsn));
    if (!isDurable) break;
    if (at.cpl || !log.knowsCpls) point = lsn;
  }
  return safeFromElections(view, point);
}

/** Checking the acknowledged commit with the highest SCN covers all those below it. */
const ACKED_STAYS = checkNothingIsLost({
  upto: ({ commits }) => commits.lastAcked?.scn,
  fact({ commits }) {
    const { txn, scn } = commits.lastAcked!;
    return `${txn} was acknowledged with SCN ${scn}`;
  },
  promise: ({ commits }) =>
    `the client of ${commits.lastAcked!.txn} was told that its commit is durable`,
});

/** Which losses a group must survive depends on its placement: see `GroupConfig.lossOfAll`. */
export const ackedCommitSurvives = defineInvariant({
  id: "acked-commit-survives",
  code: "D1",
  statement:
    "An acknowledged commit survives every loss that its groups must survive (an AZ and one " +
    "more segment, where AZs hold two), every recovery and every rollback.",
  source: "S17 §2.1, §4.2.2; S18 §1, §2.3",
  // A `recovery` names what it annuls and a `write` its predecessor, so either can show a loss.
  needs: [["commit-acked"], ["group", "recovery"], ["write", "store", "scl", "ack", "recovery"]],
  whyUnjudged: (view) =>
    view.areHoldersVisible()
      ? undefined
      : "the trace does not show store or scl or ack or recovery",
  whyInDoubt: (view) => whyUnproved(view) ?? whyPerhapsLost(view, view.commits.lastAcked?.scn),
  example: `
    declares kinds=write,store,commit-acked
    ${SIX_COPIES}
    write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
    store seg=a1 lsn=1
    store seg=b1 lsn=1
    store seg=b2 lsn=1
    ✓ store seg=c1 lsn=1
    commit-acked txn=t1 scn=1
  `,
}, {
  ...ACKED_STAYS,
  "commit-acked": checkAckSurvivesLoss,
  recovery: checkRecoveryKeepsAcked,
  write(view, event) {
    const lost = ACKED_STAYS.write!(view, event) || checkAckedWasWritten(view, event);
    const { lsn, txn, undoes } = event;
    if (lost !== 0 || undoes === undefined || txn === undefined) return lost;
    return checkNotAcked(view, txn, `LSN ${lsn} undoes LSN ${undoes}, a change of`, "undoes");
  },
  "rolled-back": (view, { txn }) => checkNotAcked(view, txn, "A rollback ends", "txn"),
});

/** LSNs increase: what was acknowledged ahead of the log is written before the log passes it. */
function checkAckedWasWritten({ log, commits }: View, { lsn }: EventOf<"write">): Finding {
  const { lastAcked } = commits;
  if (lastAcked === undefined || !log.isStarted) return 0;
  const { txn, scn } = lastAcked;
  if (scn <= log.highest || scn >= lsn) return 0;
  return violation("lsn")`
    The log passes SCN ${scn} of ${txn}, which was acknowledged, and no record has that LSN
    given: ${txn} was acknowledged with SCN ${scn} on an earlier line
    given: the highest LSN before this record is ${log.highest}
    so: what ${txn} committed is not in the volume
    so: the client of ${txn} was told that its commit is durable`;
}

function checkNotAcked(view: View, txn: TxnId, what: string, field: string): Finding {
  if (!view.commits.isAcked(txn)) return 0;
  // A backtrack may have taken the commit back.
  if (view.isVisible("backtrack") && view.transactions.get(txn)?.commit === undefined) return 0;
  return violation(field)`
    ${what} ${txn}, which was acknowledged
    given: ${txn} was acknowledged on an earlier line
    so: what ${txn} committed is not in the volume any more
    so: the client of ${txn} was told that its commit is durable`;
}

function checkAckSurvivesLoss(view: View, event: EventOf<"commit-acked">): Finding {
  const { txn, scn = view.commits.scnOf(txn), async } = event;
  const { log, durability } = view;
  if (async) return 0;
  const cutOff = view.hasRecovered ? checkNotCutOff(view, txn, scn) : 0;
  if (cutOff !== 0) return cutOff;
  if (scn === undefined || !view.areHoldersVisible()) return 0;
  if (!view.isVisible("write")) return checkSurvivalByScls(view, txn, scn);
  const lost = durability.firstAtRisk(scn);
  if (lost === undefined) {
    if (isInNoRecord(view, scn)) {
      return violation("scn")`
        ${txn} is acknowledged with SCN ${scn}, but no record of the log has that LSN
        given: the trace shows the records that are written, and none is LSN ${scn}
        so: what ${txn} committed is not in the volume
        so: the client of ${txn} was told that its commit is durable`;
    }
    const isInSeenLog = log.isStarted && scn > log.start && scn <= log.highest;
    return isInSeenLog && durability.isKnownUpto(scn) ? checksUnlessReported(view, scn) : 0;
  }
  return ackedAtRisk(txn, scn, lost);
}

/** Without `write` events, D1 can be checked exactly when C2 can. */
function checkSurvivalByScls(view: View, txn: TxnId, scn: Lsn): Finding {
  const record = unseenRecord(view, scn);
  if (record === undefined || checkAckByScls(view, txn, scn) === 0) return 0;
  const lost = view.durability.atRisk(record);
  return lost === undefined ? 1 : ackedAtRisk(txn, scn, lost);
}

function ackedAtRisk(
  txn: TxnId,
  scn: Lsn,
  { record, loss, holders, gone }: RecordAtRisk,
): Violation {
  const isLeft = holders.length > 0;
  const what = isLeft
    ? `the loss of ${listNames(loss)} takes LSN ${record.lsn} away for good`
    : `no segment holds LSN ${record.lsn}`;
  return violation("scn")`
    ${txn} is acknowledged with SCN ${scn}, but ${what}
    given: ${introduceR(record)}
    given: the SCN of ${txn} is ${scn}: R is ${record.lsn === scn ? "its own record" : "below it"}
    given: the members of ${record.pg} that hold R: ${listNames(holders)}
    given: ${gone.length > 0 && `the members that had R and lost it: ${listNames(gone)}`}
    given: ${isLeft && `${listNames(loss)} may be lost at once`}
    so: ${isLeft && "after that loss "}no segment holds R, and no recovery can find it
    so: without R, SCN ${scn} is not in the volume that is recovered
    so: the client of ${txn} was told that its commit is durable`;
}

/** Did a recovery annul the commit record, or does the present leader lack it? */
function checkNotCutOff(view: View, txn: TxnId, scn = view.commits.pastScnOf(txn)?.scn): Finding {
  const { commits, recoveries, terms } = view;
  if (scn === undefined) return 0;
  const past = commits.pastScnOf(txn);
  const isLate = past?.isLate && past.scn === scn &&
    (view.log.record(scn)?.commits !== txn || view.instances.isFormer(view.lastWriteBy ?? ""));
  // Without the records, an annulled LSN may have been given again unseen.
  const annulled = view.isVisible("write") ? recoveries.annulling(scn) : undefined;
  if (annulled === undefined && !terms?.isAbsent(scn) && !isLate) return 0;
  const fact = isLate
    ? "its writer had been replaced when it wrote it"
    : annulled === undefined
    ? `the log of the leader that was elected in volume epoch ${recoveries.vepoch} does not have it`
    : `the recovery of volume epoch ${annulled.vepoch} annulled it`;
  return violation("scn")`
    ${txn} is acknowledged with SCN ${scn}, which is not in the log any more
    given: LSN ${scn} is the commit record of ${txn}
    given: ${fact}
    so: what ${txn} committed is not in the volume
    so: the client of ${txn} was told that its commit is durable`;
}

/** Was an LSN given to no record, though those above and below it can be seen? */
function isInNoRecord({ log, terms }: View, lsn: Lsn): boolean {
  const isSeen = log.isStarted && lsn > log.floor && lsn <= log.highest;
  return isSeen && (terms?.areUsed || lsn > log.annulled) && log.record(lsn) === undefined;
}

/** Checking the acknowledged commit with the highest SCN covers all those below it. */
function checkRecoveryKeepsAcked(view: View, event: EventOf<"recovery">): Finding {
  const { from, to } = takenBack(view, event);
  const { lastAcked } = view.commits;
  if (lastAcked === undefined) return 0;
  const { txn, scn } = lastAcked;
  if (scn <= from) return 1;
  const cut = scn <= to || to === from ? scn : firstLsnBetween(view, from, to);
  if (cut === undefined) return 0;
  return violation("from")`
    The recovery annuls LSN ${cut}, ${cut === scn ? "the" : "below the"} SCN of ${txn}, which was
      acknowledged
    given: ${txn} was acknowledged with SCN ${scn} on an earlier line
    given: the recovery computes VDL ${event.vdl} and annuls the LSNs above ${from} up to ${to}
    so: LSN ${cut} is not in the volume any more, and what ${txn} committed is not either
    so: the client of ${txn} was told that its commit is durable`;
}

/** The first record above one LSN and up to another. */
function firstLsnBetween({ log }: View, from: Lsn, to: Lsn): Lsn | undefined {
  const [first] = log.above(from);
  return first !== undefined && first.lsn <= to ? first.lsn : undefined;
}

/**
 * When a commit may be acknowledged, and that it survives then: C1, C2, D1. An acknowledgement that by
 * design waits for no copy (`async`) promises nothing, so none of them checks it.
 *
 * @module
 */
import { type Lsn, NO_LSN, type SegmentId, type TxnId } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { SIX_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { hasOldCommit } from "../forgetting.ts";
import { isFromFormerWriter } from "../history.ts";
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
import { lsnText, withLsnsAsWritten } from "../lsn_text.ts";
import { type RecordAtRisk, unseenRecord } from "../quorum/durability.ts";
import {
  checkNothingIsLost,
  truncatedReadQuorum,
  whyPerhapsLost,
  whyRecordsUnknown,
} from "../quorum/losses.ts";
import { takenBack } from "../recovery/elections.ts";
import { oldCommitsIn } from "../recovery/old_commits.ts";
import { plainLsn } from "../recovery/terms.ts";
import type { View } from "../view.ts";
import { hasReported, mayHaveHeld, ownerOfScn } from "./unproved_acks.ts";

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
  "commit-acked"(view, event) {
    const { txn, scn = view.commits.scnOf(txn), async } = event;
    const vdl = view.knownVdl();
    if (scn === undefined || vdl === undefined || async) return 0;
    // What a replaced writer announces is not kept: its VDL may be as high as the segments allow.
    if (scn > vdl && isFromFormerWriter(view, event)) {
      if (!view.isVisible("write") || scn <= (view.durableCpl() ?? NO_LSN)) return 0;
    }
    // What lies before the first record is only taken to be durable.
    if (scn <= view.log.start && !view.isVisible("vdl")) return 0;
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
    const annulled = view.hasRecovered ? annulledBeforeDurable(view, txn, scn) : undefined;
    if (annulled !== undefined) return annulled;
    const { isStarted, highest } = view.log;
    if (!isStarted) return 0;
    if (scn > highest) {
      return violation("scn")`
        ${txn} is acknowledged with SCN ${scn}, but no record has that LSN yet
        given: the highest LSN that was allocated is ${highest}
        so: the commit record of ${txn} is not written, so it is durable nowhere
        so: the client of ${txn} was told that its commit is durable`;
    }
    // Of a commit that the present leader lacks, only the part that both logs share can be checked.
    const record = view.firstNotDurable(undefined, view.terms?.absentRangeAt(scn)?.from ?? scn);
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

/** The log has dropped an annulled record, and what segments store of it afterwards counts for nothing. */
function annulledBeforeDurable(view: View, txn: TxnId, scn: Lsn): Violation | undefined {
  const annulled = view.recoveries.annulling(scn);
  const point = annulled && view.durability.pointAtRecovery.get(annulled.vepoch);
  if (point === undefined || scn <= point) return undefined;
  return violation("scn")`
    ${txn} is acknowledged with SCN ${scn}, which was annulled before it was durable
    given: the recovery of volume epoch ${annulled!.vepoch} annulled LSN ${scn}
    given: by then the records up to ${point} had been durable on a write quorum, and not the next
    so: SCN ${scn}, or a lower record, never reached a write quorum while it counted
    so: the client of ${txn} was told that its commit is durable`;
}

/** One check, or none if durability rests on reports of segments that began empty. */
function checksUnlessReported({ durability }: View, scn: Lsn): number {
  return durability.firstOnReports(scn) === undefined ? 1 : 0;
}

/**
 * One commit that has no SCN, or rests on such reports, makes the verdict `unjudged`, however many
 * others passed.
 */
function whyUnproved(view: View): string | undefined {
  const { commits, durability } = view;
  if (commits.ackedWithoutScn !== undefined) {
    return `${commits.ackedWithoutScn} is acknowledged with neither an SCN nor a commit record: ` +
      "write its `scn`, or `async` if it changed nothing";
  }
  return commits.whyDoubted ?? (commits.lastAcked && whyRecordsUnknown(view)) ??
    durability.whyUnproved(commits.lastAcked?.scn ?? NO_LSN, "acknowledged");
}

/** C2 where writes cannot be seen: by the SCLs that segments have reported. */
function checkAckByScls(view: View, txn: TxnId, scn: Lsn): Finding {
  const point = view.durablePoint();
  if (point === undefined) return 0;
  const group = view.config.groups[0]!;
  const reported = (segment: SegmentId) => view.reportedScls.highestReported(segment);
  const holds = (segment: SegmentId) => hasReported(view, segment, scn);
  if (group.isWriteQuorum(holds)) {
    return group.isWriteQuorum((segment) => view.provablyHeld(segment, scn)) ? 1 : 0;
  }
  if (group.isWriteQuorum((segment) => mayHaveHeld(view, segment, scn))) return 0;
  const holders = group.segments.filter(holds);
  const others = group.segments.filter((seg) => !holds(seg) && reported(seg) !== undefined);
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
    !view.areHoldersVisible()
      ? "the trace does not show store or scl or ack or recovery"
      : view.commits.ackedCount === 0
      ? "no commit of the trace is acknowledged as durable"
      : !view.isVisible("write") && !view.isVisible("scl")
      ? "the trace does not show write or scl"
      : undefined,
  whyInDoubt: (view) =>
    whyUnproved(view) ?? whyPerhapsAnnulled(view) ??
      whyPerhapsLost(view, view.commits.lastAcked?.scn),
  withoutTerms: ackedOnTwoBranches,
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
  "commit-acked"(view, event) {
    const finding = checkAckSurvivesLoss(view, event);
    return finding === 1 ? checkNotTruncated(view, event) : finding;
  },
  recovery: checkRecoveryKeepsAcked,
  write(view, event) {
    const lost = ACKED_STAYS.write!(view, event) || checkAckedWasWritten(view, event);
    const { lsn, undoes } = event;
    if (lost !== 0 || undoes === undefined) return lost;
    const txn = view.log.record(undoes)?.txn ?? event.txn;
    if (txn === undefined) return 0;
    return checkNotAcked(view, txn, `LSN ${lsn} undoes LSN ${undoes}, a change of`, "undoes");
  },
  "rolled-back": (view, { txn }) => checkNotAcked(view, txn, "A rollback ends", "txn"),
});

function ackedOnTwoBranches({ terms }: View, event: TraceEvent): Violation | undefined {
  if (event.kind !== "commit-acked" || event.async) return undefined;
  const other = terms!.forked.lackedBy(event.txn);
  return other && violation("txn")`
    ${event.txn} is acknowledged on a branch of the log that lacks ${other.txn}
    given: ${other.txn} was acknowledged with SCN ${other.scn}
    given: after that the commit record of ${event.txn} was written, and its links pass by that LSN
    so: no log has both, whichever writer is the later leader
    so: both clients were told that their commits are durable`;
}

function whyPerhapsAnnulled(view: View): string | undefined {
  const range = view.commits.perhapsAnnulled;
  return range && withLsnsAsWritten(
    `the records above LSN ${range.from} up to LSN ${range.to} are annulled, and are not shown ` +
      "or too old: an acknowledged commit may be among them",
    view,
  );
}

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
  const scn = view.transactions.get(txn)?.commit ?? view.commits.recent.scnOf(txn);
  if (view.lastBacktrack !== undefined && scn === undefined && !hasOldCommit(view, txn)) return 0;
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
  const cutOff = view.hasRecovered ? checkNotCutOff(view, event, scn) : 0;
  if (cutOff !== 0) return cutOff;
  if (scn === undefined || !view.areHoldersVisible()) return 0;
  if (!view.isVisible("write")) {
    return checkLogWentOn(view, txn, scn) || checkSurvivalByScls(view, txn, scn);
  }
  const owner = ownerOfScn(view, event);
  if (owner !== undefined) {
    return violation("scn")`
      ${txn} is acknowledged with SCN ${scn}, which is a record of ${owner}
      given: the trace shows the records that are written, and none commits ${txn}
      so: what ${txn} committed is not in the volume
      so: the client of ${txn} was told that its commit is durable`;
  }
  const lost = durability.firstAtRisk(scn);
  if (lost === undefined) {
    if (isInNoRecord(view, scn)) {
      return violation("scn")`
        ${txn} is acknowledged with SCN ${scn}, but no record of the log has that LSN
        given: the trace shows the records that are written, and none is LSN ${scn}
        so: what ${txn} committed is not in the volume
        so: the client of ${txn} was told that its commit is durable`;
    }
    const isInSeenLog = log.isStarted && scn > log.start;
    return isInSeenLog && durability.isKnownUpto(scn) ? checksUnlessReported(view, scn) : 0;
  }
  return ackedAtRisk(txn, scn, lost);
}

/** A truncation loses a commit whether its client is told before it or after. */
function checkNotTruncated(
  view: View,
  { txn, scn = view.commits.scnOf(txn)! }: EventOf<"commit-acked">,
): Finding {
  const without = truncatedReadQuorum(view, scn);
  return without === undefined ? 1 : violation("scn")`
    ${txn} is acknowledged with SCN ${scn}, which ${listNames(without)} have truncated or never had
    given: LSN ${scn} is the commit record of ${txn}
    given: ${listNames(without)} meet the read rule, and one of them was told to annul LSN ${scn}
    so: a recovery that hears from these alone does not find it
    so: the client of ${txn} was told that its commit is durable`;
}

/** A commit gets its record once it is asked for, so above each that was acknowledged by then. */
function checkLogWentOn(view: View, txn: TxnId, scn: Lsn): Finding {
  const earlier = view.commits.follows.get(txn);
  if (earlier === undefined || plainLsn(scn) >= plainLsn(earlier.scn)) return 0;
  return violation("scn")`
    ${txn} is acknowledged with SCN ${scn}, below SCN ${earlier.scn} of ${earlier.txn}, which came before
    given: ${earlier.txn} was acknowledged before ${txn} began, or asked for its commit
    so: the commit record of ${txn} was written to a log that did not reach LSN ${earlier.scn}
    so: no log has both
    so: the client of ${earlier.txn} was told that its commit is durable`;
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
  { record, loss, holders, unread, gone }: RecordAtRisk,
): Violation {
  const isLeft = holders.length > 0;
  const none = unread.length > 0 ? "no segment of a read quorum" : "no segment";
  const what = isLeft
    ? `the loss of ${listNames(loss)} takes LSN ${record.lsn} away for good`
    : `${none} holds LSN ${record.lsn}`;
  return violation("scn")`
    ${txn} is acknowledged with SCN ${scn}, but ${what}
    given: ${introduceR(record)}
    given: the SCN of ${txn} is ${scn}: R is ${record.lsn === scn ? "its own record" : "below it"}
    given: the members of ${record.pg} that hold R: ${listNames(holders)}
    given: ${
    unread.length > 0 && `others that do, and count in no read quorum: ${listNames(unread)}`
  }
    given: ${gone.length > 0 && `the members that had R and lost it: ${listNames(gone)}`}
    given: ${isLeft && `${listNames(loss)} may be lost at once`}
    so: ${isLeft && "after that loss "}${none} holds R, and no recovery can find it
    so: without R, SCN ${scn} is not in the volume that is recovered
    so: the client of ${txn} was told that its commit is durable`;
}

/** Did a recovery annul the commit record, or does the present leader lack it? */
function checkNotCutOff(
  view: View,
  { txn, by = "" }: EventOf<"commit-acked">,
  scn = view.commits.pastScnOf(txn)?.scn,
): Finding {
  const { commits, recoveries, terms, instances } = view;
  if (scn === undefined) return 0;
  const past = commits.pastScnOf(txn);
  const isLate = past?.isLate && past.scn === scn &&
    (view.log.record(scn)?.commits !== txn || view.instances.isFormer(view.lastWriteBy ?? ""));
  // Without the records, an annulled LSN may have been given again unseen: but not in a store with a
  // LAL, nor by the writer that was replaced.
  const isOldLsn = view.isVisible("write") || view.config.lal !== undefined ||
    by !== instances.writer && instances.isFormer(by);
  const annulled = isOldLsn ? recoveries.annulling(scn) : undefined;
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

/** Was an LSN given to no record? Beyond the log, the report of a segment would say otherwise. */
function isInNoRecord(view: View, lsn: Lsn): boolean {
  const { log, config } = view;
  if (!log.isStarted || log.record(lsn) !== undefined || lsn <= log.floor) return false;
  return !(lsn > log.highest && config.segments.values().some((seg) => view.holds(seg, lsn)));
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
  if (view.terms?.areUsed) {
    return violation("from")`
      A leader is elected without LSN ${cut}, and ${txn} was acknowledged with SCN ${scn}
      given: ${txn} was acknowledged with SCN ${scn} on an earlier line
      given: the log of the new leader agrees with the last one up to LSN ${from} only
      so: the new leader writes over what was committed above that, ${txn} included
      so: the client of ${txn} was told that its commit is durable`;
  }
  return violation("from")`
    The recovery annuls LSN ${cut}, ${cut === scn ? "the" : "below the"} SCN of ${txn}, which was
      acknowledged
    given: ${txn} was acknowledged with SCN ${scn} on an earlier line
    given: the recovery computes VDL ${event.vdl} and annuls the LSNs above ${from} up to ${to}
    so: LSN ${cut} is not in the volume any more, and what ${txn} committed is not either
    so: the client of ${txn} was told that its commit is durable`;
}

/** The first record above one LSN and up to another, or an old commit there. */
function firstLsnBetween(view: View, from: Lsn, to: Lsn): Lsn | undefined {
  const [first] = view.log.above(from);
  return first !== undefined && first.lsn <= to
    ? first.lsn
    : oldCommitsIn(view, { from, to })[0]?.scn;
}

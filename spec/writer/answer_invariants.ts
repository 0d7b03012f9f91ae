/**
 * Each commit gets one answer, and a failure is final: C3, C4, C6.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type SegmentId, type TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { SIX_COPIES, THREE_COPIES } from "../example_traces.ts";
import { invalidRangeAt } from "../history.ts";
import { defineInvariant, type Finding, type Violation, violation } from "../invariant.ts";
import { electableWithout } from "../quorum/losses.ts";
import { termIn } from "../recovery/record_names.ts";
import { areWriteQuorumsInReach, isWriterGone, type View } from "../view.ts";
import type { CommitRecord } from "./view.ts";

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
    const old = view.log.wentBackToForgotten ? undefined : view.commits.forgottenScnOf(txn);
    const known = view.commits.scnOf(txn) ?? old;
    if (finding !== 1 || scn === undefined || known === undefined || scn === known) return finding;
    return violation("scn")`
      ${txn} is acknowledged with SCN ${scn}, but its SCN is ${known}
      given: an earlier line gives ${txn} the SCN ${known}
      so: the SCN of a transaction is the LSN of its one commit record
      so: ${scn} and ${known} cannot both be it`;
  },
  "commit-failed": (view, { txn }) => checkOneAnswer(view, txn, "reported as failed"),
});

function checkOneAnswer(view: View, txn: TxnId, answer: string): Finding {
  const { commits } = view;
  const before = commits.isAcked(txn) || commits.isAsync(txn)
    ? "acknowledged"
    : commits.isFailed(txn)
    ? "reported as failed"
    : undefined;
  if (before !== undefined) {
    return violation("txn")`
      ${txn} is ${answer}${before === answer ? " a second time" : `, and was ${before} before`}
      given: ${txn} was ${before} on an earlier line
      so: a client acts on the answer that it gets, so it gets one
      so: this is the second for ${txn}`;
  }
  if (!view.isVisible("commit-requested") || commits.isRequested(txn)) return 1;
  // It may have been asked for before the trace begins.
  if (view.mayStartInMiddle && !commits.follows.has(txn)) return 1;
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
  whyUnjudged: whyWaitsAreUnknown,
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
    if (whyWaitsAreUnknown(view) !== undefined) return 0;
    const point = view.durability.volumePoint();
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
 * Was the request sent to an earlier writer, or may disks have been lost before their
 * acks?
 */
function mayStayUnanswered(view: View, scn: Lsn): boolean {
  const { config, durability, log, points } = view;
  if (scn < view.firstOfWriter || termIn(scn) < termIn(log.last?.lsn ?? scn)) return true;
  const record = durability.mayRestOnReports && scn > points.vdl ? log.record(scn) : undefined;
  if (record === undefined || durability.isAcked(record) && !record.restsOnReports) return false;
  const holds = (seg: SegmentId) => view.holds(seg, scn) && !view.segment(seg).merelyReports(scn);
  return config.group(record.pg)?.isWriteQuorum(holds) === false;
}

const KINDS_ENDING_A_WAIT = ["crash", "freeze", "partition", "commit-unknown"] as const;

/** Why a client that waits cannot be told from one that is gone, or that nobody has to answer. */
function whyWaitsAreUnknown(view: View): string | undefined {
  if (!KINDS_ENDING_A_WAIT.some((kind) => view.isVisible(kind))) {
    return `a client that waits looks like one that is gone: declare ${
      KINDS_ENDING_A_WAIT.join(" or ")
    }`;
  }
  return view.terms?.areUsed && !view.isVisible("volume-epoch") && !view.isVisible("commit-unknown")
    ? "a candidate may have deposed the leader unseen: declare volume-epoch or commit-unknown"
    : undefined;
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
  needs: [["commit-failed"], ["write", "commit-requested"], [
    "store",
    "scl",
    "ack",
    "vdl",
    "read",
    "commit-acked",
    "recovery",
  ]],
  whyInDoubt: (view) =>
    view.commits.failedEarly.values().some((scn) =>
        view.terms?.areUsed || !invalidRangeAt(view, scn)
      )
      ? "the log has the record of a failed commit, which may yet become durable"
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
    const isDurable = covers(view, settledPoint(view), scn);
    if (!isDurable && !covers(view, view.lastSeen?.lsn ?? NO_LSN, scn)) return 0;
    const fact = isDurable ? "is durable" : "was seen by a reader";
    const why = `${txn} is reported as failed, but SCN ${scn} ${fact}`;
    return seenThoughFailed(why, { txn, scn }, "txn");
  },
  vdl: (view, { lsn }) => checkFailedEarly(view, () => lsn, `VDL ${lsn} passes`, "lsn"),
  read: (view, { at }) => checkFailedEarly(view, () => at, `a read at ${at} shows`, "at"),
  "commit-acked": (view, { txn, scn = view.commits.scnOf(txn), async }) =>
    async || scn === undefined
      ? 0
      : checkFailedEarly(view, () => scn, `the acknowledgement of ${txn} covers`, "txn"),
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
    so: the client of ${txn} was told that it failed`;
}

/** Does a point include a commit? Without `write` events, a new leader may have replaced it unseen. */
function covers(view: View, point: Lsn, scn: Lsn): boolean {
  return scn <= point &&
    (view.isVisible("write") || !view.terms?.areUsed && termIn(point) === termIn(scn));
}

/** Up to here commits stay: VDL, or what the segments and acknowledged commits have proved of it. */
function settledPoint(view: View): Lsn {
  const isProved = view.config.size > 0 && view.areHoldersVisible();
  const proved = isProved ? view.durableCpl() ?? view.durablePoint() : undefined;
  const promised = maxLsn(view.points.vdl, view.commits.lastAcked?.scn ?? NO_LSN);
  return maxLsn(promised, safeFromElections(view, proved ?? NO_LSN));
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
  // What was settled before has been reported, unless an election settled it: that is not checked.
  const [before, after] = [view.terms?.areUsed ? NO_LSN : settledPoint(view), settles()];
  for (const [txn, scn] of failedEarly) {
    if (scn <= before || !covers(view, after, scn) || invalidRangeAt(view, scn) !== undefined) {
      continue;
    }
    const why = `${how} SCN ${scn} of ${txn}, which was reported as failed`;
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

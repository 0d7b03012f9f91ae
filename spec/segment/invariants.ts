/**
 * What a segment does with redo records (L2, L9, L11) and with blocks (G1 to G4, S1).
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PgId, type SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import {
  FIRST_RECORD,
  FULL_AND_TAIL,
  JOINT_MEMBERSHIP,
  SIX_COPIES,
  THREE_COPIES,
} from "../example_traces.ts";
import {
  defineInvariant,
  type Finding,
  introduceR,
  listNames,
  type Violation,
  violation,
} from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import type { View } from "../view.ts";
import type { LogRecord } from "../writer/log.ts";

/**
 * An SCL over a gap would count a missing record towards a write quorum. A gap is a link to a record
 * that is missing, not a missing LSN: that may have gone to another group.
 */
export const sclHasNoGap = defineInvariant({
  id: "scl-has-no-gap",
  code: "L2",
  statement:
    "A segment holds every record of its group up to the SCL that it reports, and once nothing " +
    "is in flight its SCL is the last record of its unbroken chain.",
  source: "S18 §2.3, S17 §4.2.1",
  needs: [["group"], ["write"], ["store"], ["scl", "ack"]],
  example: `
    declares kinds=write,store,scl
    ${SIX_COPIES}
    ${FIRST_RECORD}
    write lsn=3 pg=p0 prev=1 cpl
    store seg=a1 lsn=3
    ✓ store seg=a1 lsn=1
    ✓ scl seg=a1 lsn=1  # LSN 3 is durable, and not sorted yet
    scl seg=a1 lsn=3
    ✓ end
  `,
}, {
  scl: (view, event) => checkReportedScl(view, event, event.lsn, "lsn"),
  ack: (view, event) => checkReportedScl(view, event, event.scl, "scl"),
  end: (view) => view.isVisible("scl") ? checkFinalScls(view) : 0,
});

function checkReportedScl(
  view: View,
  { kind, seg, by = seg }: EventOf<"scl" | "ack">,
  scl: Lsn,
  field: string,
): Finding {
  const end = comparableChainEnd(view, seg, scl);
  const old = end === undefined ? view.oldMissing(seg, scl) : undefined;
  if (end === undefined && old === undefined) return 0;
  // A report that another node recorded may have been sent before the disk was lost.
  const mayBeOld = kind === "ack" || by !== seg;
  if (scl <= end! || mayBeOld && view.segment(seg).lostRecords?.has(scl)) return 1;
  const missing = old ?? view.firstMissing(seg);
  if (missing === undefined || missing.lsn > scl) {
    return violation(field)`
      ${seg} reports SCL ${scl}, but its chain ends at ${end}
      given: ${seg} holds its chain up to LSN ${end}
      so: an SCL is the LSN of the last record of the chain
      so: no record of the group is above ${end} and at or below ${scl}`;
  }
  const above = view.log.record(scl);
  return violation(field)`
    ${seg} reports SCL ${scl}, but does not hold LSN ${missing.lsn}
    given: R is LSN ${missing.lsn}, a record of group ${missing.pg} with back-link ${missing.prev}
    given: ${above && above !== missing && `S is LSN ${scl}, with back-link ${lsnText(above.prev)}`}
    given: ${end !== undefined && `${seg} holds its chain up to LSN ${lsnText(end)}`}
    so: SCL ${scl} says that ${seg} holds every record of its group up to ${scl}
    so: R is one of them, and is not durable on ${seg}`;
}

/** Before the end, a segment may have durable records that it has not sorted into its chain yet. */
function checkFinalScls(view: View): Finding {
  let met = 0;
  for (const { segment: seg, az } of view.config.groups.flatMap(({ members }) => members)) {
    const { scl: own, announced, lowered } = view.segment(seg);
    // An ack tells the SCL, too.
    const scl = lowered?.to ?? maxLsn(own, view.reportedScls.highestReported(seg) ?? NO_LSN);
    const isTold = own !== NO_LSN || announced === NO_LSN;
    const end = isTold ? comparableChainEnd(view, seg, scl) : undefined;
    if (end === undefined || view.faults.isDown(seg, az)) continue;
    // A recovery may have cut the volume at an LSN of another group.
    if (scl < end && scl < (view.chainOf(seg)?.endUpto(end) ?? end)) {
      return violation()`
        ${seg} is left with SCL ${scl}, but holds its chain up to ${end}
        given: every record of its group up to LSN ${end} is durable on ${seg}
        given: the SCL that ${seg} reported last is ${scl}
        given: nothing is in flight any more
        so: an SCL is the last record of the unbroken chain, LSN ${end} here
        so: this one will stay ${scl}`;
    }
    met++;
  }
  return met;
}

/** The end of the chain that a segment holds, if it can be determined and compared with an SCL. */
function comparableChainEnd(view: View, seg: SegmentId, scl: Lsn): Lsn | undefined {
  const pg = view.config.groupOf(seg)?.pg;
  if (pg === undefined) return undefined;
  const chain = view.log.chain(pg);
  const end = view.chainEnd(seg);
  if (chain !== undefined) return scl < chain.start ? undefined : end;
  // Where the records of its group begin is not known yet; an emptied disk has only what it got since.
  const mayHaveIt = !view.segment(seg).beganEmpty || view.holds(seg, scl);
  return scl > end! && mayHaveIt && view.log.mayPrecede(scl, pg) ? undefined : end;
}

/** The disk write comes before the answer: step 2 of the storage node. */
export const acknowledgedRecordIsDurable = defineInvariant({
  id: "acknowledged-record-is-durable",
  code: "L9",
  statement: "A segment acknowledges a record only once the record is durable on it.",
  source: "S17 §3.3 (step 2), S18 §2.3",
  needs: [["store"], ["ack"]],
  example: `
    declares kinds=write,receive,store,ack
    ${SIX_COPIES}
    ${FIRST_RECORD}
    receive seg=a1 lsn=1
    ✓ store seg=a1 lsn=1
    ✓ ack seg=a1 lsn=1 scl=1
    ✗ ack seg=a1 lsn=1 scl=0
  `,
}, {
  ack(view, { seg, lsn }) {
    const copy = view.segment(seg);
    if (copy.everHeld(lsn)) return 1;
    if (view.log.mayPrecede(lsn, view.config.groupOf(seg)?.pg)) return 0;
    const where = copy.incoming.has(lsn)
      ? `is only in the incoming queue of ${seg}, in memory`
      : `was never stored on ${seg}, nor fetched from a peer`;
    return violation("lsn")`
      ${seg} acknowledges LSN ${lsn}, which is not durable on it
      given: LSN ${lsn} ${where}
      so: the writer counts ${seg} among the segments that have LSN ${lsn} even after a crash
      so: after a crash of ${seg} it does not`;
  },
});

/** A record of unknown origin would count towards a write quorum like any other. */
export const copyStoresWhatReachedIt = defineInvariant({
  id: "copy-stores-what-reached-it",
  code: "L11",
  statement:
    "A segment stores only records of its own group that reached it, from the writer or from a " +
    "peer that has held them, and stores nothing while it is down.",
  source: "S17 §3.3 (steps 1, 2 and 4), S18 §2.1, §2.2",
  needs: [["group"], ["store", "gossip"]],
  example: `
    declares kinds=write,store,gossip
    ${SIX_COPIES}
    ${FIRST_RECORD}
    store seg=a1 lsn=1
    ✓ gossip seg=b1 from=a1 lsn=1
    ✗ gossip seg=b1 from=c1 lsn=1
  `,
}, {
  store: (view, event) => storedWhileDown(view, event) ?? checkStored(view, event),
  gossip: (view, event) => storedWhileDown(view, event) ?? checkFetched(view, event),
  write(view, { lsn, pg }) {
    // What was stored before the first write is seen is checked when its own write is.
    if (view.log.isStarted) return 0;
    const seg = view.config.group(pg)?.segments.find((seg) => view.segment(seg).held.has(lsn));
    if (seg === undefined) return 0;
    return violation("lsn")`
      LSN ${lsn} is written after ${seg} stored it
      given: LSN ${lsn} is durable on ${seg} since an earlier line
      so: a segment has its records from the writer, or from a peer that has them from there
      so: LSN ${lsn} did not exist when ${seg} stored it`;
  },
});

type StoreEvent = EventOf<"store"> | EventOf<"gossip">;

/** A crashed segment is up again only when that is seen. One that is out of reach may go on. */
function storedWhileDown(view: View, { seg, lsn }: StoreEvent): Violation | undefined {
  if (!view.faults.crashed.has(seg) || !view.isVisible("restart")) return undefined;
  return violation("seg")`
    ${seg} stores LSN ${lsn} while it is down
    given: ${seg} crashed on an earlier line, and no line since says that it restarted
    so: a node that crashed does nothing until it restarts
    so: ${seg} does`;
}

function checkStored(view: View, event: EventOf<"store">): Finding {
  const { seg, lsn } = event;
  if (!view.segment(seg).lost?.has(lsn)) return checkWritten(view, event);
  return violation("lsn")`
    ${seg} stores LSN ${lsn}, which a crash took from its memory
    given: LSN ${lsn} was in the incoming queue of ${seg} when ${seg} crashed
    given: ${seg} has not received LSN ${lsn} again since
    so: the incoming queue is in memory, and a crash takes all of it
    so: ${seg} has LSN ${lsn} from nowhere`;
}

/** Was the record written to the group of the segment? */
function checkWritten(view: View, { seg, lsn }: StoreEvent): Finding {
  const home = view.config.groupOf(seg);
  const record = view.log.record(lsn);
  if (record === undefined) {
    if (mayBeUnseen(view, lsn, home?.pg)) return 0;
    return violation("lsn")`
      ${seg} stores LSN ${lsn}, which was not written
      given: no record of the volume has LSN ${lsn}; the highest is ${view.log.highest}
      so: a segment has its records from the writer, or from a peer that has them from there
      so: ${seg} has LSN ${lsn} from nowhere`;
  }
  if (home === undefined) return 0;
  if (record.pg === home.pg) return 1;
  return violation("lsn")`
    ${seg}, a segment of group ${home.pg}, stores LSN ${lsn}, a record of group ${record.pg}
    given: LSN ${lsn} is a record of group ${record.pg}
    given: ${seg} is a segment of group ${home.pg}
    so: a record goes to the segments of the group that owns its block, and to no other
    so: the chain of ${home.pg} has no place for LSN ${lsn}`;
}

/** It may have been written before anything was seen, be forgotten, or be annulled since. */
function mayBeUnseen({ log }: View, lsn: Lsn, pg: PgId | undefined): boolean {
  if (log.record(lsn) !== undefined) return false;
  return log.mayPrecede(lsn, pg) || lsn <= log.floor || lsn <= log.annulled;
}

/** Did the peer hold the record? What it stored was checked then, so the log is not asked again. */
function checkFetched(view: View, event: EventOf<"gossip">): Finding {
  const { seg, from: peer, lsn } = event;
  const [home, other] = [view.config.groupOf(seg), view.config.groupOf(peer)];
  if (peer === seg) {
    return violation("from")`
      ${seg} fetches LSN ${lsn} from itself
      given: ${seg} lacks LSN ${lsn}, or it would not fetch it
      so: the peer that it is fetched from holds LSN ${lsn}
      so: that is ${seg}`;
  }
  if (home !== undefined && other !== undefined && home.pg !== other.pg) {
    return violation("from")`
      ${seg} fetches LSN ${lsn} from ${peer}, which is in another group
      given: ${seg} is a segment of group ${home.pg}
      given: ${peer} is a segment of group ${other.pg}
      so: ${peer} has none of the records of ${home.pg}`;
  }
  if (view.isVisible("store") && view.segment(peer).everHeld(lsn)) return 1;
  const written = checkWritten(view, event);
  if (typeof written !== "number" || !view.isVisible("store")) return written;
  if (mayBeUnseen(view, lsn, home?.pg)) return 0;
  return violation("from")`
    ${seg} fetches LSN ${lsn} from ${peer}, which has never held it
    given: LSN ${lsn} was never stored on ${peer}, nor fetched from a peer, nor covered by its SCL
    so: ${peer} can send only what it has
    so: ${seg} has LSN ${lsn} from nowhere`;
}

// What becomes of blocks: garbage collection, baselines and scrubs: G1 to G4, S1.

/** PGMRPL is the least of what the instances announced, or found when they opened the volume. */
export const collectionStaysBelowPgmrpl = defineInvariant({
  id: "collection-stays-below-pgmrpl",
  code: "G1",
  statement:
    "A segment garbage-collects its log no further than the lowest read point of any instance " +
    "(the PGMRPL of its group), and no further than the volume can be rewound.",
  source: "S17 §4.2.3, S18 §3.4 (that backtracks count is derived)",
  needs: [["group"], ["collect"], ["pgmrpl", "rewindable"]],
  example: `
    declares kinds=collect,pgmrpl
    ${THREE_COPIES}
    pgmrpl pg=p0 lsn=7 instance=w
    pgmrpl pg=p0 lsn=5 instance=r1
    ✓ collect seg=a1 upto=5
    ✗ collect seg=a1 upto=7
  `,
}, {
  collect(view, { seg, upto }) {
    const home = view.config.groupOf(seg);
    if (home === undefined) return 0;
    const earliest = view.mayHaveBranched ? view.branches.window?.at : undefined;
    if (earliest !== undefined && upto > earliest) {
      return violation("upto")`
        ${seg} collects up to LSN ${upto}, above LSN ${earliest}, to which one may still go back
        given: the earliest state to which the volume can be rewound is that of LSN ${earliest}
        given: ${seg} keeps nothing that is needed only up to LSN ${upto}
        so: a backtrack to LSN ${earliest} needs the blocks as of ${earliest}
        so: ${seg} can no longer make them`;
    }
    const pgmrpl = view.isVisible("pgmrpl") ? view.points.pgmrpl(home.pg) : undefined;
    if (pgmrpl === undefined) return earliest === undefined ? 0 : 1;
    const { lsn, silent } = pgmrpl;
    if (upto <= lsn) return 1;
    // A point that was announced before the trace began is not known.
    if (lsn === NO_LSN && !view.log.isWhole) return 0;
    const reader = silent ?? "an instance";
    return violation("upto")`
      ${seg} collects up to LSN ${upto}, above the PGMRPL ${lsn} of group ${home.pg}
      given: the lowest read point that ${reader} may still use in ${home.pg} is ${lsn}
      given: ${silent && `${silent} found it when it opened the volume, and has announced none`}
      given: ${seg} keeps nothing that is needed only up to LSN ${upto}
      so: a read at read point ${lsn} needs the blocks as of ${lsn}
      so: ${seg} can no longer make them`;
  },
});

/** A record may go when its effect is in a block and the record itself in the backup store. */
export const collectionFollowsCoalesceAndStage = defineInvariant({
  id: "collection-follows-coalesce-and-stage",
  code: "G2",
  statement:
    "A segment collects only log that it has staged to the backup store and, if it keeps " +
    "blocks, applied to them.",
  source: "S18 §2.1, §3.4; S17 §3.3 (steps 5 to 7)",
  needs: [["group"], ["write"], ["collect"], ["coalesce"], ["stage"]],
  example: `
    declares kinds=write,store,coalesce,stage,collect
    ${THREE_COPIES}
    ${FIRST_RECORD}
    store seg=a1 lsn=1
    ✓ coalesce seg=a1 lsn=1
    stage seg=a1 upto=1
    collect seg=a1 upto=1
  `,
}, {
  collect(view, { seg, upto }) {
    const { staged } = view.segment(seg);
    // A stage that was announced before the trace began is not known.
    const isKnown = staged !== NO_LSN || view.log.isWhole;
    if (isKnown && upto > staged) {
      return violation("upto")`
        ${seg} collects up to LSN ${upto}, but has staged its log up to ${staged} only
        given: ${seg} has staged its log up to LSN ${staged}
        so: a restore to a point between ${staged} and ${upto} needs what lies between them
        so: ${seg} gives it up before the backup store has it`;
    }
    const unapplied = firstUnapplied(view, seg);
    if (unapplied === undefined || unapplied > upto) return isKnown ? 1 : 0;
    return violation("upto")`
      ${seg} collects up to LSN ${upto}, but has not applied LSN ${unapplied}
      given: ${seg} has not applied LSN ${unapplied} to a block
      so: the log of ${seg} is the only place where it has LSN ${unapplied}
      so: collecting up to ${upto} throws LSN ${unapplied} away`;
  },
});

/** The first record that a segment has not applied; a tail segment has no blocks to apply it to. */
function firstUnapplied(view: View, seg: SegmentId): Lsn | undefined {
  const chain = view.chainOf(seg);
  const { applied } = view.segment(seg);
  const keepsBlocks = view.config.member(seg)?.kind === "full";
  if (!keepsBlocks || chain === undefined) return undefined;
  if (applied.isKnown(chain)) return applied.firstMissing(chain)?.lsn;
  if (view.hasForgotten) view.log.miss();
  return undefined;
}

/** Only full segments keep blocks, so a record on tail segments alone reaches no block. */
export const blocksCanBeMadeFromFullSegments = defineInvariant({
  id: "blocks-can-be-made-from-full-segments",
  code: "G3",
  statement:
    "Where a group has tail segments, which keep log only, each record that VDL passes has been " +
    "durable on a full one, and only full segments make blocks and serve pages.",
  source: "S18 §4.2 (derived from its quorums)",
  needs: [["group"], ["store", "scl", "ack"], ["vdl", "read"]],
  example: `
    ✓ declares kinds=write,ack,vdl,read
    ✗ declares kinds=store,read
    ${FULL_AND_TAIL}
    ✓ write lsn=1 pg=p0 prev=0 page=7 cpl
    ✓ ack seg=a1 lsn=1 scl=1
    ✓ ack seg=a2 lsn=1 scl=1
    ✓ ack seg=b2 lsn=1 scl=1
    ✓ ack seg=c2 lsn=1 scl=1
    ✓ vdl lsn=1
    ✓ read page=7 at=1 seg=a1
    ✗ read page=7 at=1 seg=a2
  `,
}, {
  vdl(view, { lsn: vdl }) {
    let met = 0;
    for (const { pg, lsn } of recordsNewlyPassed(view, vdl)) {
      const { segments = [], fullSegments: fulls = [] } = view.config.group(pg) ?? {};
      if (fulls.length === segments.length) continue;
      if (!fulls.some((segment) => view.everHeld(segment, lsn))) {
        return violation("lsn")`
          VDL ${vdl} passes LSN ${lsn}, which no full segment of ${pg} has held
          given: the full segments of ${pg} are ${listNames(fulls)}
          given: LSN ${lsn} has been durable on none of them
          so: a page as of VDL ${vdl} may need LSN ${lsn}, and only full segments make pages
          so: none of them can make that one`;
      }
      met++;
    }
    return met;
  },
  coalesce({ config }, { seg, lsn }) {
    if (config.member(seg)?.kind !== "tail") return 0;
    return violation("seg")`
      ${seg}, a tail segment, applies LSN ${lsn} to a block
      given: ${seg} is a tail segment
      so: a tail segment keeps log and no blocks
      so: ${seg} changes a block`;
  },
  read({ config }, { page, seg }) {
    const member = seg === undefined ? undefined : config.member(seg);
    if (member === undefined) return 0;
    if (member.kind === "full") {
      return config.groupOf(seg!)!.members.every(({ kind }) => kind === "full") ? 0 : 1;
    }
    return violation("seg")`
      ${seg}, a tail segment, answers with page ${page}
      given: ${seg} is a tail segment
      so: a tail segment keeps log and no blocks
      so: ${seg} answers with a block`;
  },
});

/** The records that a new VDL is the first to pass, as far as they are kept. */
function* recordsNewlyPassed({ log, points }: View, vdl: Lsn): Generator<LogRecord> {
  for (let at = log.firstAbove(points.vdl); at && at.lsn <= vdl; at = at.vnext) yield at;
}

/** Blocks do not show which records they lack, and cannot be rolled back below their point. */
export const baselineIsWhatItsSourceHad = defineInvariant({
  id: "baseline-is-what-its-source-had",
  code: "G4",
  statement:
    "A segment takes a baseline (the blocks as of a point) only from a full peer that has held " +
    "every record of their group up to there, and only up to a point that VDL can have reached.",
  source: "S17 §2.2, S18 §2.1, §4.2 (up to which point: derived)",
  needs: [["group"], ["write"], ["store"], ["baseline"]],
  example: `
    declares kinds=write,store,baseline
    ${THREE_COPIES}
    ${FIRST_RECORD}
    store seg=a1 lsn=1
    store seg=b1 lsn=1
    ${JOINT_MEMBERSHIP}
    ✓ baseline seg=c2 from=a1 upto=1
    ✗ baseline seg=c2 from=c1 upto=1
  `,
}, {
  baseline(view, event) {
    const { seg, from, upto } = event;
    const what = `${seg} takes a baseline up to ${lsnText(upto)} from ${from}`;
    if (!isFullPeer(view, seg, from)) return noFullPeer(what, seg, from);
    const missing = firstMissingOnSource(view, event);
    if (missing !== undefined) {
      return violation("from")`
        ${what}, which does not hold LSN ${missing.lsn}
        given: ${introduceR(missing)}
        given: R is at or below ${upto}
        given: ${from} has never held R
        so: after the baseline ${seg} is taken to have all records of its group up to ${upto}
        so: the blocks of ${from} were made without R`;
    }
    const vdl = view.durableCpl() ?? view.durability.volumePoint();
    const early = firstRecordAbove(view, event, vdl);
    if (early === undefined) return isSourceLogKnown(view, event) ? 1 : 0;
    return violation("upto")`
      ${what}, and VDL cannot be above ${vdl}
      given: ${introduceR(early)}
      given: R is above ${vdl}, the highest point up to which whole MTRs have been durable
      so: a recovery may annul what lies above VDL, and R with it
      so: ${seg} has R in its blocks and in no log, and cannot take it out again`;
  },
});

/** Is anything known that was written up to the point? */
function isSourceLogKnown(view: View, { from, upto }: EventOf<"baseline">): boolean {
  const chain = view.chainOf(from);
  const lowest = chain?.lastForgotten ?? chain?.first;
  return lowest !== undefined && lowest.lsn <= upto && view.held(from).isKnown(chain!);
}

/** The first record up to the point that the source never held, as far as can be determined. */
function firstMissingOnSource(
  view: View,
  { from, upto }: EventOf<"baseline">,
): LogRecord | undefined {
  const chain = view.chainOf(from);
  if (chain === undefined) return undefined;
  if (!view.held(from).isKnown(chain)) {
    const old = view.oldMissing(from, upto);
    return old && view.everHeld(from, old.lsn) ? undefined : old;
  }
  let at = view.held(from).firstMissing(chain);
  // It may have lost since what it had when it was asked.
  while (at !== undefined && view.everHeld(from, at.lsn)) at = at.next;
  return at !== undefined && at.lsn <= upto ? at : undefined;
}

/** The first record of the group above VDL and up to the point. */
function firstRecordAbove(
  view: View,
  { from, upto }: EventOf<"baseline">,
  vdl: Lsn,
): LogRecord | undefined {
  const at = upto <= vdl ? undefined : view.chainOf(from)?.firstAbove(vdl);
  return at !== undefined && at.lsn <= upto ? at : undefined;
}

/** A repair from a damaged block spreads the damage. */
export const damagedBlocksAreFoundAndNotUsed = defineInvariant({
  id: "damaged-blocks-are-found-and-not-used",
  code: "S1",
  statement:
    "A scrub overlooks no damaged block, and a damaged block serves no read and repairs no " +
    "other until a full peer has repaired it.",
  source: "S17 §2.2, §3.3 (step 8); S18 §2.1; User Guide (Aurora storage reliability)",
  needs: [["scrub", "damage"]],
  example: `
    ✓ declares kinds=damage,scrub
    ✗ declares kinds=write,scrub
    ✓ ${THREE_COPIES}
    ✓ damage seg=a1 page=7
    scrub seg=a1 page=7 result=bad
    ✓ scrub seg=a1 page=7 result=repaired from=b1
    ✓ scrub seg=a1 page=7 result=ok
    ✗ scrub seg=b1 page=7 result=repaired from=a1
  `,
}, {
  read(view, { page, seg }) {
    if (seg === undefined || !view.segment(seg).damaged.has(page)) return 0;
    return violation("seg")`
      ${seg} answers with page ${page}, which is damaged there
      given: page ${page} is damaged on ${seg}, and was not repaired since
      so: the checksum of a block is checked before the block is used
      so: this one does not fit, and the block is used all the same`;
  },
  scrub(view, { seg, page, result, from }) {
    const isKnown = view.segment(seg).damaged.has(page);
    if (result === "bad") return isKnown ? 1 : 0;
    if (result === "ok") {
      return !isKnown ? 0 : violation("result")`
        ${seg} finds page ${page} in order, which is damaged
        given: page ${page} is damaged on ${seg}, and was not repaired since
        so: the checksum of a damaged block does not fit
        so: it is said to fit`;
    }
    if (from === undefined) return 0;
    const what = `${seg} repairs page ${page} from ${from}`;
    if (view.segment(from).damaged.has(page)) {
      return violation("from")`
        ${what}, where it is damaged
        given: page ${page} is damaged on ${from}, and was not repaired since
        so: the copy of a damaged block is damaged
        so: page ${page} on ${seg} is said to be repaired with one`;
    }
    return isFullPeer(view, seg, from) ? 1 : noFullPeer(what, seg, from);
  },
});

/** Can a segment have the blocks of another? Where no group is recorded, any can. */
function isFullPeer({ config }: View, seg: SegmentId, from: SegmentId): boolean {
  const home = config.groupOf(from);
  if (home === undefined || seg === from) return seg !== from;
  return config.member(from)!.kind === "full" && (config.groupOf(seg) ?? home) === home;
}

function noFullPeer(what: string, seg: SegmentId, from: SegmentId): Violation {
  return violation("from")`
    ${what}, which is no full peer of it
    given: ${from} is a tail segment, of another group, or ${seg} itself
    so: the blocks of the group of ${seg} are on its full peers
    so: ${from} has none of them`;
}

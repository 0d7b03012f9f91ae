/**
 * Which redo records a segment stores, acknowledges and reports: L2, L9, L11.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PgId, type SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { FIRST_RECORD, SIX_COPIES } from "../example_traces.ts";
import { defineInvariant, type Finding, type Violation, violation } from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import type { View } from "../view.ts";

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
  if (end === undefined) return 0;
  // A report that another node recorded may have been sent before the disk was lost.
  const mayBeOld = kind === "ack" || by !== seg;
  if (scl <= end || mayBeOld && view.segment(seg).lostRecords?.has(scl)) return 1;
  const missing = view.firstMissing(seg);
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
    given: ${seg} holds its chain up to LSN ${end}
    so: SCL ${scl} says that ${seg} holds every record of its group up to ${scl}
    so: R is one of them, and is not durable on ${seg}`;
}

/** Before the end, a segment may have durable records that it has not sorted into its chain yet. */
function checkFinalScls(view: View): Finding {
  let met = 0;
  for (const { segment: seg, az } of view.config.groups.flatMap(({ members }) => members)) {
    const { scl } = view.segment(seg);
    const end = scl === NO_LSN ? undefined : comparableChainEnd(view, seg, scl);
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

/** The end of the chain that a segment holds, if it can be told and compared with an SCL. */
function comparableChainEnd(view: View, seg: SegmentId, scl: Lsn): Lsn | undefined {
  if (view.config.groupOf(seg) === undefined) return undefined;
  const chain = view.chainOf(seg);
  return chain !== undefined && scl < chain.start ? undefined : view.chainEnd(seg);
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
  if (!view.isVisible("write")) return 0;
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

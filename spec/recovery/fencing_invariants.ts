/**
 * What a newer volume epoch forbids: R1, R3, R4.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import { SIX_COPIES, THREE_COPIES } from "../example_traces.ts";
import { annulledRangeOf, isFromFormerWriter, isLateAck, isLateRead } from "../history.ts";
import {
  checkAll,
  checkRequestEpoch,
  defineInvariant,
  describeEvent,
  type Finding,
  listNames,
  missesQuorum,
  onlyNames,
  type Violation,
  violation,
} from "../invariant.ts";
import type { View } from "../view.ts";
import { plainLsn } from "./terms.ts";
import type { AnnulledRange } from "./view.ts";

/** Nobody waits for a lease of the old writer: the segments refuse it. */
export const newerEpochsFenceOlderOnes = defineInvariant({
  id: "newer-epochs-fence-older-ones",
  code: "R3",
  statement:
    "A segment that has installed a volume epoch takes no record, serves no read and sends " +
    "nothing to a peer on a request of an older one.",
  source: "S18 §2.4",
  needs: [["volume-epoch"], ["receive", "store", "gossip", "read", "fence"]],
  seesLateEvents: true,
  example: `
    ✓ declares kinds=volume-epoch,store,fence
    ✗ declares kinds=volume-epoch,store
    ${SIX_COPIES}
    ✓ store seg=b1 lsn=1 vepoch=1
    volume-epoch vepoch=2 seg=a1
    ✓ fence seg=a1 vepoch=1 lsn=1
    ✓ store seg=b1 lsn=2 vepoch=1  # nobody has told b1 of epoch 2 yet
    ✓ store seg=a1 lsn=3 vepoch=2
    ✗ store seg=a1 lsn=1 vepoch=1
  `,
}, {
  ...checkAll(["receive", "store", "gossip", "read"], (view, event) => {
    const { vepoch } = event;
    const installed = (segment: string) => view.points.epoch(`volume on ${segment}`);
    return checkRequestEpoch({ event, of: "volume", epoch: vepoch }, installed);
  }),
  fence: ({ points }, { seg, vepoch }) => points.epoch(`volume on ${seg}`) > vepoch ? 1 : 0,
});

type EpochUse = EventOf<"recovery"> | EventOf<"open">;

/**
 * Once a write quorum has installed the epoch of a new writer, no write quorum takes what the old one
 * sends: R3 says that each segment keeps to it.
 */
export const oneWriterHasEachEpoch = defineInvariant({
  id: "one-writer-has-each-epoch",
  code: "R4",
  statement:
    "Each recovery, and each writer that opens the volume, has a volume epoch of its own, which " +
    "a write quorum of every group has installed by then.",
  source: "S18 §2.4",
  needs: [["recovery", "open"]],
  seesLateEvents: true,
  example: `
    declares kinds=volume-epoch,recovery,open
    ${THREE_COPIES}
    volume-epoch vepoch=2 instance=w2
    volume-epoch vepoch=2 seg=a1 instance=w2
    ✓ volume-epoch vepoch=2 seg=b1 instance=w2
    recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10
    ✓ open instance=w2 role=writer vepoch=2
  `,
}, {
  recovery: checkEpochUse,
  open: (view, event) => event.role === "replica" ? 0 : checkEpochUse(view, event),
});

function checkEpochUse(view: View, { kind, vepoch }: EpochUse): Finding {
  const { recoveries, instances, config, points } = view;
  if (vepoch === undefined) return 0;
  const isRecovered = recoveries.has(vepoch) && vepoch !== view.terms?.inferredEpoch;
  const what = kind === "open" ? "The volume is opened" : "A recovery ends";
  if (instances.vepoch === vepoch || kind === "recovery" && isRecovered) {
    return violation("vepoch")`
      ${what} with volume epoch ${vepoch}, which another had before
      given: an earlier line has a recovery or an opening of volume epoch ${vepoch}
      so: a segment that has installed epoch ${vepoch} takes what either of the two sends
      so: both can complete a write quorum, and one was to be fenced`;
  }
  if (!seesInstalledEpochs(view, vepoch)) {
    return recoveries.vepoch > 0 || instances.vepoch > 0 ? 1 : 0;
  }
  const hasInstalled = (segment: string) => points.highestEpoch(`volume on ${segment}`) >= vepoch;
  // An elected leader need only deny the old one a write quorum; if writes wait for all, one vote
  // does.
  const mayBeElected = view.terms !== undefined && (view.terms.areUsed || !view.terms.annulMore);
  const group = config.groups.find((group) =>
    !group.isWriteQuorum(hasInstalled) &&
    (!mayBeElected || group.isWriteQuorum((segment) => !hasInstalled(segment)))
  );
  if (group === undefined) return config.size + 1;
  const { pg, segments } = group;
  const have = segments.filter(hasInstalled);
  return violation("vepoch")`
    ${what} with volume epoch ${vepoch}, but of group ${pg} ${onlyNames(have)} installed it
    given: the segments of ${pg} that have installed volume epoch ${vepoch}: ${listNames(have)}
    so: ${missesQuorum(have, pg)}, and the others take what a writer of an older epoch sends
    so: that writer may complete a write quorum, and have a commit acknowledged that the recovery
      did not see`;
}

/** Where a trace starts in the middle, epochs may have been installed before anything was seen. */
function seesInstalledEpochs({ config, points, log }: View, vepoch: number): boolean {
  return (points.epoch("volume") >= vepoch || log.isWhole) &&
    config.groups.some(({ segments }) =>
      segments.some((segment) => points.epoch(`volume on ${segment}`) > 0)
    );
}

const SEGMENT_EVENTS = ["store", "gossip", "coalesce", "stage", "scl"] as const;

type SegmentEvent = EventOf<typeof SEGMENT_EVENTS[number]>;
type WriterEvent = EventOf<"ack" | "pgcl" | "vcl" | "vdl" | "read">;

/**
 * A segment that was down during a recovery may still hold annulled records, and receive more: they
 * count for nothing. Likewise a replaced writer may get late acks and advance PGCL or VCL, but not
 * VDL beyond what the recovery found.
 */
export const annulledRecordsStayDead = defineInvariant({
  id: "annulled-records-stay-dead",
  code: "R1",
  statement:
    "A record that a recovery annulled is never used again: no segment that knows of the " +
    "recovery stores, applies or reports it, and no acknowledgement, point or page of the present " +
    "writer counts it.",
  source: "S17 §4.3, S18 §2.4 (Figure 4)",
  needs: [["recovery"], [...SEGMENT_EVENTS, "ack", "pgcl", "vcl", "vdl", "read"]],
  seesLateEvents: true,
  assumesNewLsns: true,
  example: `
    ✓ declares kinds=write,store,ack,volume-epoch,recovery
    ✗ declares kinds=write,store,ack,recovery
    ${THREE_COPIES}
    write lsn=1 pg=p0 prev=0 cpl
    write lsn=2 pg=p0 prev=1 cpl
    ✓ store seg=a1 lsn=1
    ✓ volume-epoch vepoch=2 seg=a1
    ✓ volume-epoch vepoch=2 seg=b1
    recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=11
    store seg=c1 lsn=2
    ✓ ack seg=a1 lsn=1 scl=1
    ✗ ack seg=c1 lsn=2 scl=0
  `,
}, {
  ...checkAll(SEGMENT_EVENTS, (view, event) => {
    const kept = event.kind === "scl" ? keptDivergedRecord(view, event) : undefined;
    if (kept !== undefined) return kept;
    const annulled = annulledRangeOf(view, event);
    const { vepoch } = annulled ?? view.recoveries;
    if (vepoch === 0 || !isInEpoch(view, event, vepoch)) return 0;
    return annulled === undefined ? 1 : annulledRecordUsed(event, annulled);
  }),
  ack: (view, event) => isLateAck(view, event) ? 0 : checkWriterEvent(view, event),
  pgcl: (view, event) => isFromFormerWriter(view, event) ? 0 : checkWriterEvent(view, event),
  vcl: (view, event) => isFromFormerWriter(view, event) ? 0 : checkWriterEvent(view, event),
  vdl: checkWriterEvent,
  read: (view, event) =>
    event.lsn === undefined || isLateRead(view, event)
      ? 0
      : readOfAbsentRecord(view, event) ?? checkWriterEvent(view, event),
});

/** A page as of a point in the log of the leader holds nothing of another branch. */
function readOfAbsentRecord(
  { terms, recoveries }: View,
  event: EventOf<"read">,
): Violation | undefined {
  const { at, lsn } = event;
  if (!terms?.areUsed || terms.isAbsent(at) || terms.absent(lsn!) === undefined) return undefined;
  return violation("lsn")`
    ${describeEvent(event)}, which the leader of volume epoch ${recoveries.vepoch} does not have
    given: the read point ${at} is in the log of that leader, and LSN ${lsn} is not
    so: a page as of ${at} holds records of that log only
    so: this one holds LSN ${lsn}`;
}

/** Where terms name records, a segment drops what the leader does not have before it goes on. */
function keptDivergedRecord(
  { terms, recoveries }: View,
  event: EventOf<"scl">,
): Violation | undefined {
  const { seg, lsn } = event;
  const kept = terms?.tellTruncations ? terms.divergedAt(seg) : undefined;
  if (kept === undefined || terms!.isAbsent(lsn) || plainLsn(lsn) <= plainLsn(kept)) {
    return undefined;
  }
  return violation("lsn")`
    ${seg} reports SCL ${lsn}, but never dropped LSN ${kept} of an earlier term
    given: ${seg} has LSN ${kept}, which the leader of volume epoch ${recoveries.vepoch} does not have
    given: lines tell what segments truncate, and none that ${seg} did
    so: SCL ${lsn} says that the log of ${seg} is that of the leader up to there
    so: it is another one from LSN ${kept} on`;
}

/**
 * Does a segment take part in an epoch? What a peer sent before it was fenced may arrive later: so
 * the epoch of the peer says nothing.
 */
function isInEpoch(view: View, event: SegmentEvent, vepoch: number): boolean {
  return "vepoch" in event && event.vepoch! >= vepoch ||
    view.points.epoch(`volume on ${event.seg}`) >= vepoch;
}

function checkWriterEvent(view: View, event: WriterEvent): Finding {
  if (view.recoveries.vepoch === 0) return 0;
  const annulled = annulledRangeOf(view, event);
  return annulled === undefined ? 1 : annulledRecordUsed(event, annulled);
}

function annulledRecordUsed(
  event: SegmentEvent | WriterEvent,
  { from, to, vepoch }: AnnulledRange,
): Violation {
  const lsn = "upto" in event ? event.upto : event.lsn!;
  return violation("upto" in event ? "upto" : "lsn")`
    ${describeEvent(event)}, annulled by the recovery of volume epoch ${vepoch}
    given: the recovery of volume epoch ${vepoch} annulled the LSNs above ${from} up to ${to}
    given: LSN ${event.kind === "ack" && lsn <= from ? event.scl : lsn} is one of them
    so: an annulled record is no part of the volume, whoever has it and whenever it arrives
    so: here it is taken for one`;
}

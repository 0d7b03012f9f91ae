/**
 * What a recovery keeps, annuls and fences, and when the volume may be opened: R1 to R7, R9, D2.
 *
 * @module
 */
import { type Lsn, maxLsn, meets, NO_LSN, type SegmentId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { FIRST_RECORD, SIX_COPIES, THREE_COPIES } from "../example_traces.ts";
import {
  annulledRangeOf,
  highestExposedVdl,
  isFromFormerWriter,
  isLateAck,
  isLateRead,
} from "../history.ts";
import {
  checkAll,
  checkRequestEpoch,
  defineInvariant,
  describeEvent,
  type Finding,
  introduceR,
  listNames,
  missesQuorum,
  noCpl,
  onlyNames,
  onlyOn,
  type Violation,
  violation,
} from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import { checkNothingIsLost, whyPerhapsLost } from "../quorum/losses.ts";
import { isJointMembership } from "../quorum/view.ts";
import { DIRTY_READS } from "../reads/dirty_reads.ts";
import type { SeenRecord } from "../reads/view.ts";
import type { View } from "../view.ts";
import { takenBack } from "./elections.ts";
import { isTermOfRecord } from "./record_names.ts";
import { plainLsn } from "./terms.ts";
import type { AnnulledRange } from "./view.ts";

/** S18 cuts above VCL, S17 above VDL: with mini-transactions of several records only VDL is safe. */
export const recoveryLeavesWholeMtrs = defineInvariant({
  id: "recovery-leaves-whole-mtrs",
  code: "R2",
  statement:
    "A recovery annuls exactly what lies above the VDL that it computes, which is a CPL at or " +
    "below its VCL, or lies before the first record.",
  source: "S17 §4.1, §4.3 (S18 §2.4 cuts above VCL: rejected)",
  needs: [["recovery"]],
  example: `
    declares kinds=write,recovery
    ${SIX_COPIES}
    write lsn=1 pg=p0 prev=0 mtr=m1 cpl
    write lsn=2 pg=p0 prev=1 mtr=m2
    write lsn=3 pg=p0 prev=2 mtr=m2 cpl
    ✓ recovery vepoch=2 responders=a1,b1,c1 vcl=2 vdl=1 from=1 to=11
    ✗ recovery vepoch=2 responders=a1,b1,c1 vcl=2 vdl=1 from=2 to=12
  `,
}, {
  recovery({ log, terms }, { vcl, vdl, from }) {
    if (vdl > vcl) {
      return violation("vdl")`
        The recovery computes VDL ${vdl}, above its VCL ${vcl}
        given: the recovery computes VCL ${vcl} and VDL ${vdl}
        so: some record at or below ${vdl} is missing, or is not there
        so: VDL ${vdl} says that each of them is durable`;
    }
    // The log of a leader that is elected may go on above what it knows to be durable.
    if (from < vdl || from > vdl && !terms?.areUsed) {
      return violation("from")`
        The recovery computes VDL ${vdl}, but annuls the LSNs above ${from}
        given: the recovery computes VCL ${vcl} and VDL ${vdl}
        given: it annuls the LSNs above ${from}
        so: every record up to VDL ${vdl} is durable, and no CPL above it is
        so: ${
        from < vdl ? "durable records are thrown away" : "part of a mini-transaction is left"
      }`;
    }
    // CPLs are unknown for records from before the trace, and if no record is marked as one.
    if (!log.knowsCpls && vdl > log.floor) return 0;
    const last = log.record(vdl) ?? (terms?.areUsed ? terms.absent(vdl)?.record : undefined);
    if (last?.cpl || vdl <= log.floor || log.mayPrecede(vdl)) return 1;
    return noCpl(`The recovery computes VDL ${vdl}`, vdl, "vdl");
  },
});

/** A record of the old writer may still arrive: by its LSN it must be known as annulled. */
export const newLsnsLieAboveAnnulledOnes = defineInvariant({
  id: "new-lsns-lie-above-annulled-ones",
  code: "R5",
  statement:
    "A recovery annuls every LSN above its VDL that an earlier writer can have allocated, and " +
    "new LSNs lie above all annulled ones.",
  source: "S17 §4.3, S18 §2.4 (the bound is derived)",
  needs: [["recovery"], ["write", "lal"]],
  seesLateEvents: true,
  assumesNewLsns: true,
  example: `
    declares kinds=write,recovery
    ${SIX_COPIES}
    lal records=10
    write lsn=1 pg=p0 prev=0 cpl
    write lsn=2 pg=p0 prev=1 cpl
    ✓ recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11
    ✓ write lsn=12 pg=p0 prev=1 cpl
    ✗ recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=2
  `,
}, {
  recovery({ log, recoveries, terms, config: { lal } }, { vepoch, vdl, to }) {
    if (vepoch < recoveries.vepoch || terms?.areUsed) return 0;
    const last = log.last?.lsn ?? NO_LSN;
    if (last > to) return rangeTooShort(to, `LSN ${last} was allocated`, last);
    if (lal === undefined) return log.isStarted ? 1 : 0;
    // Nobody has allocated an LSN since an earlier recovery if no writer opened the volume after it.
    const base = recoveries.isOpen ? maxLsn(vdl, log.annulled) : vdl;
    const highest = base + lal;
    if (to >= highest) return 1;
    const fact = `the highest LSN that may be allocated is ${lsnText(base)} + ${lal} = ${
      lsnText(highest)
    }`;
    return rangeTooShort(to, fact, highest);
  },
  write(view, event) {
    const { recoveries: { vepoch, end }, terms } = view;
    const { lsn, by } = event;
    if (vepoch === 0 || terms?.areUsed) return 0;
    const isLate = isFromFormerWriter(view, event);
    const isAbove = lsn > end;
    if (isAbove !== isLate) return 1;
    return isLate
      ? violation("lsn")`
        ${by}, which another writer has replaced, allocates LSN ${lsn}, above all annulled ones
        given: the last LSN that a recovery annulled is ${end}
        given: another instance has opened the volume after ${by}
        so: no segment can tell LSN ${lsn} from a record of the present writer
        so: the recovery was to annul all that ${by} can allocate`
      : violation("lsn")`
        LSN ${lsn} is allocated, but the LSNs up to ${end} are annulled
        given: the last LSN that a recovery annulled is ${end}
        so: a node that knows of that recovery takes LSN ${lsn} for a record of the writer before it
        so: it is one of the writer after it`;
  },
});

function rangeTooShort(to: Lsn, fact: string, reached: Lsn): Violation {
  return violation("to")`
    The recovery annuls no LSN above ${to}, but a writer may have got as far as ${reached}
    given: ${fact}
    given: the last LSN that the recovery annuls is ${to}
    so: a record with an LSN above ${to} may be on its way still, and arrive after the recovery
    so: nothing tells it from a record of the next writer`;
}

/** Annulled ranges are stored durably: the next crash does not forget them. */
export const laterRecoveriesHonourEarlierOnes = defineInvariant({
  id: "later-recoveries-honour-earlier-ones",
  code: "R6",
  statement: "A recovery computes no VCL and no VDL that an earlier recovery has annulled.",
  source: "S17 §4.3 (ranges are versioned by epoch and stored durably), S18 §2.4",
  needs: [["recovery"]],
  assumesNewLsns: true,
  example: `
    ✓ declares kinds=write,recovery
    ✗ declares kinds=recovery
    ${SIX_COPIES}
    ✓ write lsn=1 pg=p0 prev=0 cpl
    ✓ write lsn=2 pg=p0 prev=1 cpl
    recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11
    ✓ recovery vepoch=3 responders=a2,b2,c2 vcl=1 vdl=1 from=1 to=11
    ✗ recovery vepoch=3 responders=a2,b2,c2 vcl=2 vdl=2 from=2 to=12
  `,
}, {
  recovery({ recoveries }, { vcl, vdl }) {
    if (recoveries.vepoch === 0) return 0;
    for (const [field, lsn] of [["vdl", vdl], ["vcl", vcl]] as const) {
      const annulled = recoveries.annulling(lsn);
      if (annulled === undefined) continue;
      const { from, to, vepoch } = annulled;
      const point = `${field.toUpperCase()} ${lsn}`;
      return violation(field)`
        The recovery computes ${point}, which the recovery of volume epoch ${vepoch} annulled
        given: the recovery of volume epoch ${vepoch} annulled the LSNs above ${from} up to ${to}
        so: the range is stored on a write quorum, so every read quorum knows it
        so: ${point} counts an annulled LSN all the same`;
    }
    return 1;
  },
});

/** Clients may have acted on anything that was reported as durable. */
export const recoveryKeepsWhatWasExposed = defineInvariant({
  id: "recovery-keeps-what-was-exposed",
  code: "R7",
  statement: "A recovery gets answers from a read quorum of every group, and keeps all that was " +
    "announced, acknowledged or " +
    "read before; what a client has read is lost in no other way either.",
  source: "S18 §2.4, S17 §4.3 (the comparison is derived)",
  needs: [["recovery", "read"], ["group", "vdl", "commit-acked", "read"]],
  seesLateEvents: "read",
  whyInDoubt: (view) => view.whySeenMayBeLost ?? whyPerhapsLost(view, view.lastSeen?.lsn),
  example: `
    declares kinds=vdl,recovery
    ${SIX_COPIES}
    vdl lsn=7
    ✓ recovery vepoch=2 responders=a1,b1,c1 vcl=9 vdl=9 from=9 to=19
    ✗ recovery vepoch=2 responders=a1,b1,c1 vcl=5 vdl=5 from=5 to=15
  `,
}, {
  ...DIRTY_READS,
  ...checkNothingIsLost({
    upto: ({ lastSeen }) => lastSeen?.lsn,
    fact: ({ lastSeen }) => describeSeen(lastSeen!),
    promise: () => "what a client has seen is gone",
  }),
  recovery(view, event) {
    const { responders, vdl } = event;
    const { groups } = view.config;
    const unheard = groups.find(({ read, members }) => !meets(read, responders, members));
    if (unheard !== undefined) {
      const { pg, segments } = unheard;
      const heard = segments.filter((segment) => responders.includes(segment));
      return violation("responders")`
        The recovery hears ${onlyNames(heard)} of group ${pg}, which is no read quorum
        given: the segments of ${pg}: ${listNames(segments)}
        given: those that answered: ${listNames(heard)}
        so: segments that do not meet the read rule may all lack a record that was durable
        so: what they say of ${pg} is taken for all that there is`;
    }
    const exposed = highestExposedVdl(view);
    const kept = view.terms?.areUsed ? takenBack(view, event).from : vdl;
    if (kept >= exposed) return exposed > NO_LSN ? groups.length + 1 : groups.length;
    const { commits: { lastAcked }, lastSeen } = view;
    const [what, fact] = lastAcked?.scn === exposed
      ? [`${lastAcked.txn} was acknowledged with SCN ${exposed}`, "so VDL had reached it"]
      : lastSeen?.lsn === exposed
      ? [describeSeen(lastSeen), "so it was to stay"]
      : [`VDL was ${lsnText(exposed)}`, "as was announced, or as the volume was opened"];
    return violation("vdl")`
      The recovery computes VDL ${vdl}, but ${what}
      given: ${what}, ${fact}
      given: the recovery computes VDL ${vdl}
      so: others have relied on every record up to ${exposed}
      so: the volume ends at ${vdl} now`;
  },
});

function describeSeen({ lsn, page, txn = "a client", isCut }: SeenRecord): string {
  return `${txn} has read page ${page} with ${isCut ? "a record above " : ""}LSN ${lsn}`;
}

/** Does an instance open the volume to write, with the epoch of the last recovery? */
function opensToWrite({ recoveries }: View, event: EventOf<"open">): boolean {
  const { role, vepoch = recoveries.vepoch } = event;
  return role !== "replica" && vepoch >= recoveries.vepoch;
}

/** A recovery may find a record on one segment only, and the next recovery need not hear that one. */
export const openedVolumeIsDurable = defineInvariant({
  id: "opened-volume-is-durable",
  code: "D2",
  statement:
    "Before a writer opens the volume after a recovery, each record up to the recovered VDL has " +
    "been durable on a write quorum, if need be by being written back.",
  source: "S18 §2.4, S17 §2.1, §4.3 (that it comes before the opening is derived)",
  needs: [["open", "promote"], ["recovery"], ["group"], ["write"], ["store"]],
  assumesNewLsns: true,
  example: `
    declares kinds=write,store,gossip,recovery,open
    ${SIX_COPIES}
    ${FIRST_RECORD}
    store seg=a1 lsn=1
    recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11
    ✓ gossip seg=b1 from=a1 lsn=1
    ✓ gossip seg=c1 from=a1 lsn=1
    ✓ gossip seg=c2 from=a1 lsn=1
    open instance=w2 role=writer vepoch=2
  `,
}, {
  open: (view, event) => opensToWrite(view, event) ? checkWrittenBack(view, event) : 0,
  promote: checkWrittenBack,
});

function checkWrittenBack(view: View, { instance }: { readonly instance: string }): Finding {
  const { recoveries: { vdl, isOpen }, log } = view;
  if (isOpen || !log.isStarted) return 0;
  const record = view.firstNotDurable(undefined, vdl);
  if (record === undefined) return 1;
  const holders = view.holders(record);
  return violation("instance")`
    ${instance} opens the volume with VDL ${vdl}, but LSN ${record.lsn} is durable ${
    onlyOn(holders)
  }
    given: ${introduceR(record)}
    given: the last recovery computed VDL ${vdl}
    given: the members on which R has ever been durable: ${listNames(holders)}
    so: whoever reads now may see R, which is not above VDL ${vdl}
    so: ${missesQuorum(holders, record.pg)}, so the next recovery may find no segment that has R
    so: it takes back what was seen`;
}

/** Otherwise what the recovery annulled may come back with the next crash. */
export const openedVolumeIsCut = defineInvariant({
  id: "opened-volume-is-cut",
  code: "R9",
  statement:
    "Before a writer opens the volume after a recovery, or writes to it, a write quorum of every " +
    "group knows which LSNs that recovery annulled, and no change of members ends with a read " +
    "quorum that does not.",
  source: "S17 §4.3 (ranges are stored durably), S18 §2.4, §4.1 (by when: derived)",
  needs: [["recovery"], ["truncate"], ["group"], ["open", "promote", "write"]],
  assumesNewLsns: true,
  example: `
    declares kinds=volume-epoch,truncate,recovery,open
    ${THREE_COPIES}
    volume-epoch vepoch=2 instance=w2
    truncate seg=a1 vepoch=2 from=0 to=10
    ✓ truncate seg=b1 vepoch=2 from=0 to=10
    recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10
    open instance=w2 role=writer vepoch=2
  `,
}, {
  open: (view, event) =>
    opensToWrite(view, event) ? checkRangeIsKnown(view, `${event.instance} opens the volume`) : 0,
  promote: (view, { instance }) => checkRangeIsKnown(view, `${instance} opens the volume`),
  write: (view, { lsn }) => checkRangeIsKnown(view, `LSN ${lsn} is written`, "lsn"),
  group: checkRangeStaysKnown,
});

function checkRangeIsKnown(view: View, what: string, field = "instance"): Finding {
  const { recoveries: { isOpen, vepoch, vdl, end }, config } = view;
  if (isOpen || !seesTruncation(view)) return 0;
  const knows = (segment: SegmentId) => knowsAnnulledRange(view, segment);
  const group = config.groups.find((group) => !group.isWriteQuorum(knows));
  if (group === undefined) return config.size;
  const { pg, segments } = group;
  const have = segments.filter(knows);
  return violation(field)`
    ${what}, but of group ${pg} ${onlyNames(have)} learned what the recovery of volume epoch
      ${vepoch} annuls
    given: that recovery annuls the LSNs above ${vdl} up to ${end}
    given: the segments of ${pg} that have learned so: ${listNames(have)}
    so: ${missesQuorum(have, pg)}, so the next recovery may hear no segment that knows
    so: it takes what is annulled for a part of the volume`;
}

function checkRangeStaysKnown(view: View, event: EventOf<"group">): Finding {
  const { recoveries: { vepoch, isOpen }, config } = view;
  const knows = (segment: SegmentId) => knowsAnnulledRange(view, segment);
  const [old, next] = [config.group(event.pg), config.changed(event)];
  if (!isOpen || old === undefined || !isJointMembership(old) || isJointMembership(next)) return 0;
  // A group that was added after the recovery has nothing to know.
  if (!seesTruncation(view) || !old.segments.some(knows) || !view.isHydrationVisible()) return 0;
  // A segment that has caught up may have got the ranges with its records, and no line shows that.
  const unaware = next.segments.filter((one) => !knows(one) && view.chainEnd(one) === NO_LSN);
  if (!next.isReadQuorum((segment) => unaware.includes(segment))) return 1;
  return violation("members")`
    Group ${event.pg} changes to ${listNames(next.segments)}, and a read quorum of these has not
      learned what the recovery of volume epoch ${vepoch} annulled
    given: the members that have not learned so, and have caught up with no peer: ${
    listNames(unaware)
  }
    so: they meet the read rule, so the next recovery may hear no segment that knows
    so: it takes what is annulled for a part of the volume`;
}

/** Where a trace starts in the middle of a recovery, segments may have learned before. */
function seesTruncation({ recoveries: { vepoch, vdl, end }, points, log }: View): boolean {
  return end > vdl && (log.isWhole || points.epoch("volume") >= vepoch);
}

/** A segment that was told the same by an earlier recovery need not be told again. */
function knowsAnnulledRange(view: View, segment: SegmentId): boolean {
  const { vepoch, vdl, end } = view.recoveries;
  const known = view.segment(segment).knownAnnulments;
  if (known === undefined) return false;
  // A segment may show only the part of the range that lies above its own last record.
  return known.vepoch > vepoch ||
    known.ranges.some(({ from, to }) => to >= end && (from <= vdl || known.vepoch === vepoch));
}

// What a newer volume epoch forbids: R1, R3, R4.

/** Nobody waits for a lease of the old writer: the segments refuse it. */
export const newerEpochsFenceOlderOnes = defineInvariant({
  id: "newer-epochs-fence-older-ones",
  code: "R3",
  statement:
    "A segment that has installed a volume epoch takes no record, serves no read and sends " +
    "nothing to a peer on a request of an older one.",
  source: "S18 §2.4",
  needs: [["volume-epoch"], ["receive", "store", "gossip", "baseline", "read", "fence"]],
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
  ...checkAll(["receive", "store", "gossip", "baseline", "read"], (view, event) => {
    const { vepoch } = event;
    if (isTermOfRecord(view, event)) return 0;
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

const SEGMENT_EVENTS = ["store", "gossip", "baseline", "coalesce", "stage", "scl"] as const;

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
  if (kept === undefined || plainLsn(lsn) <= plainLsn(kept)) return undefined;
  if (terms!.isAbsent(lsn) || recoveries.annulling(lsn)) return undefined;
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

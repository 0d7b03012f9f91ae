/**
 * How the log is allocated and linked, and what PGCL, VCL and VDL may say of it: L1, L3 to L8, L10.
 *
 * @module
 */
import { type Lsn, maxLsn, NO_LSN, type PgId } from "../../model/basics.ts";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { highestExposedVdl } from "../history.ts";
import {
  defineInvariant,
  type Finding,
  introduceR,
  listNames,
  missesQuorum,
  noCpl,
  onlyOn,
  type Violation,
  violation,
} from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import { epochName } from "../recovery/view.ts";
import { mayHaveDiverged } from "../quorum/losses.ts";
import type { View } from "../view.ts";

/** One LSN, one record: everything else names records by their LSNs. */
export const lsnsIncrease = defineInvariant({
  id: "lsns-increase",
  code: "L1",
  statement:
    "Each new LSN is higher than every LSN of the volume before it, and than every SCL that a " +
    "segment of its group has reported.",
  source: "S17 §4.1, S18 §2.1, §2.4",
  needs: [["write"]],
  assumesNewLsns: true,
  example: `
    declares kinds=write
    ${SIX_COPIES}
    ✓ write lsn=1 pg=p0 prev=0 cpl
    ✓ write lsn=3 pg=p0 prev=1 cpl
    ✗ write lsn=3 pg=p0 prev=0 cpl
    ✗ write lsn=3 pg=p0 prev=0 cpl
  `,
}, {
  write(view, { lsn, pg }) {
    const { highest } = view.log;
    if (lsn > highest) return coveredByEarlierScl(view, pg, lsn) ?? 1;
    const holder = view.log.record(lsn);
    const what = holder === undefined
      ? `after LSN ${highest}`
      : `again: it already names a record of group ${holder.pg}`;
    return violation("lsn")`
      LSN ${lsn} is allocated ${what}
      given: the highest LSN of the volume so far is ${highest}
      so: each new LSN is above ${highest}
      so: ${lsn} is not`;
  },
});

/** An SCL cannot cover a record that does not exist yet. */
function coveredByEarlierScl(view: View, pg: PgId, lsn: Lsn): Violation | undefined {
  for (const seg of view.config.group(pg)?.segments ?? []) {
    const { scl } = view.segment(seg);
    if (scl < lsn) continue;
    return violation("lsn")`
      LSN ${lsn} is allocated after ${seg} reported SCL ${scl}
      given: ${seg} is a segment of group ${pg}, and reported SCL ${scl} on an earlier line
      so: SCL ${scl} says that ${seg} holds every record of ${pg} up to ${scl}
      so: LSN ${lsn} is one of them, and did not exist`;
  }
  return undefined;
}

/** The limit bounds what a recovery has to annul, and slows a writer that storage cannot follow. */
export const lsnsStayWithinLal = defineInvariant({
  id: "lsns-stay-within-lal",
  code: "L6",
  statement:
    "No LSN is allocated above VDL plus the LSN Allocation Limit (LAL); annulled LSNs do not " +
    "count.",
  source: "S17 §4.2.1, §4.3",
  needs: [["lal"], ["write"], ["vdl"]],
  example: `
    declares kinds=write,vdl
    ${SIX_COPIES}
    lal records=2
    write lsn=1 pg=p0 prev=0 cpl
    write lsn=2 pg=p0 prev=1 cpl
    ✓ vdl lsn=1
    write lsn=3 pg=p0 prev=2 cpl
  `,
}, {
  write({ config: { lal }, log, points }, { lsn, prev, vprev = prev }) {
    if (lal === undefined) return 0;
    // Before a VDL is announced, all that was written before the trace is taken to be durable.
    const vdl = maxLsn(points.vdl, log.isStarted ? log.start : vprev);
    // After a recovery LSNs go on above the annulled ones, which reach to VDL + LAL themselves.
    const base = maxLsn(vdl, log.annulled);
    if (lsn <= base + lal) return 1;
    // So did those of a recovery before the trace.
    const { lsn: first = lsn } = log.first ?? {};
    if (!log.isWhole && vprev > NO_LSN && first - 1n >= base + lal && lsn < first + lal) return 0;
    return violation("lsn")`
      LSN ${lsn} is allocated while VDL is ${vdl} and LAL is ${`${lal}`}
      given: VDL is ${vdl}
      given: ${base > vdl && `the last LSN that is annulled is ${lsnText(log.annulled)}`}
      given: the LSN Allocation Limit is ${`${lal}`}
      so: the highest LSN that may be allocated is ${base} + ${`${lal}`} = ${base + lal}
      so: ${lsn} is above it`;
  },
});

/** By the links alone a segment knows that it lacks something. */
export const linksNameThePredecessor = defineInvariant({
  id: "links-name-the-predecessor",
  code: "L7",
  statement:
    "Each record links back to the record before it in its group and, where these links are " +
    "given, in the volume and in its block.",
  source: "S18 §2.2, S17 §4.2.1",
  needs: [["write"]],
  example: `
    declares kinds=write
    ${TWO_GROUPS}
    ✓ write lsn=1 pg=p1 prev=0 vprev=0 cpl
    ✓ write lsn=2 pg=p2 prev=0 vprev=1 cpl
    ✓ write lsn=3 pg=p1 prev=1 vprev=2 cpl
    ✗ write lsn=1 pg=p1 prev=0 cpl
    ✗ write lsn=2 pg=p2 prev=0 cpl
    ✗ write lsn=3 pg=p1 prev=2 cpl
  `,
}, {
  write(view, { lsn, pg, prev, vprev, pprev, page }) {
    const { log, terms } = view;
    // A newly elected leader may continue from an earlier record: D1 checks what is lost.
    if (terms?.election !== undefined) return 0;
    const lastOfBlock = page === undefined ? undefined : log.lastOfBlock(page);
    let met = 0;
    for (
      const { field, of, link, last } of [
        { field: "prev", of: `group ${pg}`, link: prev, last: lastLsnOfGroup(view, pg) },
        { field: "vprev", of: "the volume", link: vprev, last: log.last?.lsn },
        { field: "pprev", of: `block ${page}`, link: pprev, last: lastOfBlock },
      ]
    ) {
      if (link === undefined || last === undefined) continue;
      if (link !== last) return wrongBackLink(lsn, field, of, link, last);
      met++;
    }
    return met;
  },
});

/** The last record of the group; nothing is known of it where a trace starts in the middle. */
function lastLsnOfGroup({ log }: View, pg: PgId): Lsn | undefined {
  const chain = log.chain(pg);
  if (chain !== undefined) return chain.end;
  return log.isStarted && log.start === NO_LSN ? NO_LSN : undefined;
}

function wrongBackLink(lsn: Lsn, field: string, of: string, link: Lsn, last: Lsn): Violation {
  const isFirst = last === NO_LSN;
  const truth = isFirst
    ? `is the first record of ${of}`
    : `the record before it in ${of} is LSN ${last}`;
  if (link < last) {
    return violation(field)`
      LSN ${lsn} links back to LSN ${link}, but ${truth}
      given: the last record of ${of} before LSN ${lsn} is LSN ${last}
      given: the link ${field} of LSN ${lsn} names LSN ${link}
      so: a segment that holds LSN ${link} and LSN ${lsn} takes them for neighbours, and misses nothing
      so: LSN ${last} may be missing between them`;
  }
  return violation(field)`
    LSN ${lsn} links back to LSN ${link}, but ${truth}
    given: the last record of ${of} before LSN ${lsn}: ${isFirst ? "none" : `LSN ${last}`}
    given: the link ${field} of LSN ${lsn} names LSN ${link}
    so: a segment that holds all of ${of} waits for LSN ${link}, which is not in it
    so: the chain is whole, and looks broken`;
}

/** A cut at a CPL leaves whole mini-transactions only if no CPL stands inside one. */
export const mtrEndsWithItsOnlyCpl = defineInvariant({
  id: "mtr-ends-with-its-only-cpl",
  code: "L10",
  statement:
    "The records of a mini-transaction follow each other in the log without others between " +
    "them, and the last of them, and no other, is a CPL.",
  source: "S17 §4.1, S18 §3.3",
  needs: [["write"]],
  example: `
    declares kinds=write
    ${SIX_COPIES}
    ✓ write lsn=1 pg=p0 prev=0 mtr=m1
    ✗ write lsn=1 pg=p0 prev=0 mtr=m1 cpl
    write lsn=2 pg=p0 prev=1 mtr=m1 cpl
    ✓ write lsn=3 pg=p0 prev=2 mtr=m2 cpl
  `,
}, {
  write({ log: { mtrs } }, { lsn, mtr }) {
    if (mtr === undefined || mtr === mtrs.open) return mtr === undefined ? 0 : 1;
    if (mtrs.open !== undefined) {
      return violation("mtr")`
        LSN ${lsn} belongs to mini-transaction ${mtr}, but no CPL has ended ${mtrs.open} before it
        given: the last record before LSN ${lsn} belongs to ${mtrs.open} and is no CPL
        given: LSN ${lsn} belongs to ${mtr}
        so: a recovery may cut the volume at a CPL of ${mtr}
        so: that leaves a part of ${mtrs.open}, which must apply whole or not at all`;
    }
    if (!mtrs.has(mtr)) return 1;
    return violation("mtr")`
      LSN ${lsn} belongs to mini-transaction ${mtr}, which a CPL has ended already
      given: a CPL before LSN ${lsn} ended ${mtr}
      given: LSN ${lsn} belongs to ${mtr}
      so: a recovery may cut the volume at that CPL
      so: that leaves a part of ${mtr}, which must apply whole or not at all`;
  },
});

/** What the writer believes of a group must be true on its disks. */
export const pgclHasReachedAWriteQuorum = defineInvariant({
  id: "pgcl-has-reached-a-write-quorum",
  code: "L3",
  statement:
    "Each record of a group up to its PGCL has been durable on a write quorum, not necessarily " +
    "the same one for each record.",
  source: "S18 §2.3, Figure 3",
  needs: [["group"], ["write"], ["store", "scl"], ["pgcl"]],
  whyInDoubt: (view) =>
    view.config.groups.map(({ pg }) => whyOnReports(view, view.points.pgcl(pg))).find(Boolean),
  example: `
    declares kinds=write,store,pgcl
    ${THREE_COPIES}
    write lsn=1 pg=p0 prev=0 cpl
    ✓ write lsn=2 pg=p0 prev=1 cpl
    store seg=a1 lsn=1
    ✓ store seg=b1 lsn=1
    ✓ store seg=b1 lsn=2
    ✓ store seg=c1 lsn=2  # c1 has no LSN 1: the two records are on two quorums
    ✓ pgcl pg=p0 lsn=2
    ✗ pgcl pg=p0 lsn=1
  `,
}, {
  pgcl(view, { pg, lsn }) {
    if (view.log.chain(pg) === undefined && lsn <= view.log.highest) return 0;
    return checkPointIsDurable(view, `PGCL ${lsn} of group ${pg}`, lsn, pg);
  },
});

/** VCL covers every group: it is neither the least PGCL nor the greatest. */
export const vclLeavesNoRecordBehind = defineInvariant({
  id: "vcl-leaves-no-record-behind",
  code: "L4",
  statement:
    "Each record up to VCL, in every group of the volume, has been durable on a write quorum " +
    "of its group.",
  source: "S17 §4.1, S18 §2.3",
  needs: [["group"], ["write"], ["store", "scl"], ["vcl"]],
  whyInDoubt: (view) => whyOnReports(view, view.points.vcl),
  example: `
    declares kinds=write,store,vcl
    ${TWO_GROUPS}
    write lsn=1 pg=p1 prev=0 cpl
    write lsn=2 pg=p2 prev=0 cpl
    ✓ store seg=a1 lsn=1
    ✓ store seg=b1 lsn=1
    ✓ vcl lsn=1
    ✗ store seg=a2 lsn=2
    ✗ store seg=b2 lsn=2
    ✗ vcl lsn=2
  `,
}, {
  vcl: (view, { lsn }) => checkPointIsDurable(view, `VCL ${lsn}`, lsn),
});

function whyOnReports({ durability }: View, point: Lsn): string | undefined {
  return durability.whyUnproved(point, "announced");
}

/** Was each record up to a point, of one group or of all, durable on a write quorum of its group? */
function checkPointIsDurable(view: View, point: string, lsn: Lsn, pg?: PgId): Finding {
  const { isStarted, highest } = view.log;
  if (!isStarted) return 0;
  if (lsn > highest) {
    return violation("lsn")`
      ${point} is above LSN ${highest}, the highest that was allocated
      given: no LSN above ${highest} has been allocated
      so: ${point} says that records are durable that have not been written`;
  }
  const record = view.firstNotDurable(pg, lsn);
  if (record === undefined) return 1;
  const holders = view.holders(record);
  const what = `LSN ${record.lsn}${pg === undefined ? ` of group ${record.pg}` : ""}`;
  return violation("lsn")`
    ${point} passes ${what}, which is durable ${onlyOn(holders)}
    given: ${introduceR(record)}
    given: the members on which R has ever been durable: ${listNames(holders)}
    so: ${point} says that each record up to ${lsn} has been durable on a write quorum
    so: R is one of them, and ${missesQuorum(holders, record.pg)}`;
}

/** A volume that is cut at VDL holds whole mini-transactions only. */
export const vdlIsACplAtOrBelowVcl = defineInvariant({
  id: "vdl-is-a-cpl-at-or-below-vcl",
  code: "L5",
  statement: "VDL is a CPL at or below VCL, or lies before the first record.",
  source: "S17 §4.1, S18 §3.3",
  needs: [["write"], ["vdl"], ["vcl", "group"], ["vcl", "store", "scl", "ack"]],
  whyInDoubt: (view) => view.isVisible("vcl") ? undefined : whyOnReports(view, view.points.vdl),
  example: `
    declares kinds=write,vcl,vdl
    ${SIX_COPIES}
    write lsn=1 pg=p0 prev=0 mtr=m1 cpl
    write lsn=2 pg=p0 prev=1 mtr=m2
    vcl lsn=2
    ✓ vdl lsn=1
    ✗ vdl lsn=2
  `,
}, {
  vdl(view, { lsn }) {
    const vcl = knownVcl(view);
    if (vcl !== undefined && lsn > vcl) {
      return violation("lsn")`
        VDL ${lsn} is above VCL ${vcl}
        given: VCL is ${vcl}: the next record has not been durable on a write quorum, or is not there
        so: VDL is the highest CPL at or below VCL
        so: ${lsn} is above ${vcl}`;
    }
    if (!view.log.isStarted) return 0;
    if (lsn <= view.log.start || view.log.isForgotten(lsn)) return 1;
    if (!view.log.record(lsn)?.cpl) return noCpl(`VDL is LSN ${lsn}`, lsn, "lsn");
    return vcl === undefined ? 0 : 1;
  },
});

/** The VCL that was announced; where none can be seen, how far the segments have proved it. */
function knownVcl(view: View): Lsn | undefined {
  const { vcl } = view.points;
  // A VCL that a recovery computed counts only until the first new record: it is no announcement.
  if (view.isVisible("vcl") && (vcl !== NO_LSN || view.log.isWhole)) return vcl;
  return view.log.isStarted && view.areHoldersVisible() ? view.durablePoint() : undefined;
}

/** A point is a promise that others rely on. */
export const pointsNeverGoBack = defineInvariant({
  id: "points-never-go-back",
  code: "L8",
  statement:
    "SCL, PGCL, VCL, VDL, PGMRPL and epochs never fall, except after a recovery, a backtrack, " +
    "the loss of a disk or, for an SCL, a restart of its segment; an instance that opens the " +
    "volume does not lower PGMRPL either.",
  source: "S18 §6, §2.4; S17 §4.1",
  needs: [[
    ...["scl", "pgcl", "vcl", "vdl", "pgmrpl"] as const,
    ...["volume-epoch", "membership-epoch", "geometry-epoch"] as const,
  ]],
  example: `
    declares kinds=vdl
    ${SIX_COPIES}
    vdl lsn=7
    ✓ vdl lsn=7
    ✓ vdl lsn=9
    ✗ vdl lsn=5
  `,
}, {
  scl(view, { seg, lsn }) {
    const { scl, mayReportLess } = view.segment(seg);
    // A new leader may have made the segment truncate records that were never promised.
    const { leader, areUsed } = view.terms ?? {};
    const isLeaderNew = leader === "replaced" || leader === "elected" && areUsed;
    if (lsn < scl && isLeaderNew && !view.isVisible("truncate") && lsn >= highestExposedVdl(view)) {
      return 0;
    }
    if (lsn < scl && mayHaveDiverged(view, seg, lsn)) return 0;
    return mayReportLess && lsn < scl ? 1 : checkNotBelow(scl, lsn, `the SCL of ${seg}`);
  },
  pgcl: ({ points }, { pg, lsn }) => checkNotBelow(points.pgcl(pg), lsn, `the PGCL of group ${pg}`),
  vcl: ({ points }, { lsn }) => checkNotBelow(points.vcl, lsn, "VCL"),
  vdl: ({ points }, { lsn }) => checkNotBelow(points.vdl, lsn, "VDL"),
  pgmrpl(view, { pg, by, instance = by && view.cluster.asReplica(by), lsn }) {
    const { points, log } = view;
    // Storage may have collected what lay below the PGMRPL when the instance opened the volume.
    const opened = instance && log.isWhole ? points.floorOf(pg, instance) : undefined;
    const before = points.pgmrplOf(pg, instance) || opened;
    return checkNotBelow(before, lsn, `the PGMRPL of group ${pg}`);
  },
  "volume-epoch": (view, event) => checkEpoch(view, event, "vepoch", event.vepoch),
  "membership-epoch": (view, event) => checkEpoch(view, event, "mepoch", event.mepoch),
  "geometry-epoch": (view, event) => checkEpoch(view, event, "gepoch", event.gepoch),
});

function checkEpoch(
  { points, faults }: View,
  event: Parameters<typeof epochName>[0],
  field: string,
  now: number,
): Finding {
  const of = epochName(event);
  // A segment keeps its epochs on disk. An instance has them in memory, and asks again.
  if (of.endsWith(` on ${event.instance}`) && faults.starting.has(event.instance!)) return 0;
  if (points.epoch(of) === 0 && points.highestEpoch(of) > 0) return 1;
  return checkNotBelow(points.epoch(of), now, `the epoch of ${of}`, field);
}

/** Is a point at least what it was before, if it was announced before? */
function checkNotBelow<T extends Lsn | number>(
  before: T | undefined,
  now: T,
  name: string,
  field = "lsn",
): Finding {
  if (!before) return 0;
  if (now >= before) return 1;
  return violation(field)`
    ${name} falls from ${before} to ${now}
    given: ${name} was announced as ${before}
    given: this line announces ${now}
    so: others have relied on ${before}
    so: ${now} takes a part of that back`;
}

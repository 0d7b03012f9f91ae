/**
 * What a page holds when it is made, cached, dropped and read, and as of which points it is: P1 to P4
 * and P6.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { isFormerWriter } from "../history.ts";
import { defineInvariant, type Finding, noCpl, violation } from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import type { View } from "../view.ts";

/** A page is the fold of its records: on a segment, and in what is read. */
export const pageIsTheFoldOfItsRecords = defineInvariant({
  id: "page-is-the-fold-of-its-records",
  code: "P1",
  statement:
    "A segment applies each record that it holds once, in the order of its block, and a page that " +
    "is read has all its records up to the read point, none above, and one value for them.",
  source: "S17 §3.2, §3.3 (step 5), §4.2.3; S18 §2.1, §2.2",
  needs: [["write"], ["coalesce", "read"]],
  example: `
    ✓ declares kinds=write,store,coalesce,read
    ✗ declares kinds=write,read
    ✓ ${THREE_COPIES}
    write lsn=1 pg=p0 prev=0 page=7 cpl
    ✓ write lsn=2 pg=p0 prev=1 page=7 cpl
    ✓ store seg=a1 lsn=1
    ✓ coalesce seg=a1 lsn=1
    ✓ store seg=a1 lsn=2
    ✓ coalesce seg=a1 lsn=2
    ✓ read page=7 at=1 seg=a1 lsn=1 value=one
    ✓ read page=7 at=2 seg=a1 lsn=2 value=two
    ✗ read page=7 at=1 lsn=0
  `,
}, {
  coalesce(view, { seg, lsn }) {
    const chain = view.chainOf(seg);
    const { applied } = view.segment(seg);
    if (chain === undefined || !view.areHoldersVisible()) return 0;
    if (!applied.isKnown(chain)) return view.hasForgotten ? view.log.miss() : 0;
    if (applied.has(lsn) && lsn > chain.start) {
      // When a volume went forward again, blocks may be rebuilt.
      return view.lastBacktrack?.direction === "forward" ? 0 : violation("lsn")`
        ${seg} applies LSN ${lsn} a second time
        given: ${seg} applied LSN ${lsn} before
        so: a block is made of its records, each applied once
        so: ${seg} applies one of them twice`;
    }
    if (lsn <= chain.floor) return 0;
    const record = view.log.record(lsn);
    if (record?.pg !== view.config.groupOf(seg)!.pg || !view.holds(seg, lsn)) {
      return violation("lsn")`
        ${seg} applies LSN ${lsn}, which it does not hold
        given: no record of its group with LSN ${lsn} is durable on ${seg}
        so: a segment makes blocks from the records that it holds
        so: ${seg} cannot have LSN ${lsn} from there`;
    }
    const { pprev } = record;
    if (pprev === undefined || applied.has(pprev)) return 1;
    return violation("lsn")`
      ${seg} applies LSN ${lsn} before LSN ${pprev}
      given: LSN ${pprev} is the record before LSN ${lsn} of the same block
      given: ${seg} has not applied LSN ${pprev}
      so: a record changes what the record before it left
      so: LSN ${lsn} is applied to a block without LSN ${pprev}`;
  },
  read(view, event) {
    const last = view.log.lastOfBlockAt(event.page, event.at);
    const version = checkPageVersion(view, event, last);
    if (typeof version !== "number" || last === undefined) return version;
    const value = checkPageValue(view, event, last);
    return typeof value === "number" ? version + value : value;
  },
});

/** Does a page have its records up to the read point, of which `last` is the last one? */
function checkPageVersion(
  view: View,
  { page, at, seg, lsn }: EventOf<"read">,
  last: Lsn | undefined,
): Finding {
  if (lsn === undefined) return 0;
  if (lsn > at) {
    // An instance may have a newer page in its cache: it undoes the changes above the read point.
    return seg === undefined ? 0 : violation("lsn")`
      ${seg} answers with page ${page} as of LSN ${lsn}, above read point ${at}
      given: page ${page} was asked for as of ${at}
      given: what was read holds LSN ${lsn}
      so: a read at ${at} sees nothing that was written later
      so: this one sees LSN ${lsn}`;
  }
  if (last === undefined || lsn === last) return last === undefined ? 0 : 1;
  if (lsn < last) {
    return violation("lsn")`
      Page ${page} is read as of ${at} without LSN ${last}
      given: LSN ${last} is the last record of page ${page} at or below read point ${at}
      given: what was read holds no record above ${lsn}
      so: a page as of ${at} has every record of it up to there
      so: here LSN ${last} is missing`;
  }
  // A record that is forgotten, or does not name its block, may be of any.
  const record = view.log.record(lsn);
  if (record === undefined ? lsn <= view.log.floor : record.pprev === undefined) return 0;
  return violation("lsn")`
    Page ${page} is read with LSN ${lsn}, which is no record of it
    given: up to read point ${at} the last record of page ${page} is ${last || "none"}
    so: a page has its own records and no others
    so: LSN ${lsn} is none of them`;
}

/** Is the value of a page the same as another segment had for the same records? */
function checkPageValue(
  { answeredPages }: View,
  { page, at, seg, value }: EventOf<"read">,
  last: Lsn,
): Finding {
  const answered = answeredPages.get(page);
  if (seg === undefined || value === undefined || answered?.lsn !== last) return 0;
  const before = answered.value;
  if (before === value) return 1;
  return violation("value")`
    ${seg} answers with another value of page ${page} than was read before
    given: up to read point ${at} the last record of page ${page} is ${last || "none"}
    given: as of that record page ${page} was read as "${before}", and now as "${value}"
    so: a page is made of its records and of nothing else
    so: the same records give two pages here`;
}

/** Dirty pages are not written back: an instance that needs a page again reads it as of VDL. */
export const droppedPagesAreDurable = defineInvariant({
  id: "dropped-pages-are-durable",
  code: "P2",
  statement:
    "An instance drops a page from its cache only once VDL has reached the last record of the " +
    "page, or that record was annulled.",
  source: "S17 §4.2.3 (its reasons; the printed test is the wrong way round), S18 §3.1",
  needs: [["cache"], ["vdl"]],
  example: `
    declares kinds=write,vdl,cache
    write lsn=1 pg=p0 prev=0 page=7 cpl
    ✓ vdl lsn=1
    cache instance=w page=7 lsn=1 result=dropped
  `,
}, {
  cache(view, { instance, page, lsn, result }) {
    if (result === "kept" || isFormerWriter(view, instance)) return 0;
    // An instance that crashed has nothing to lose until it opens the volume.
    if (view.faults.starting.has(instance)) return 0;
    if (view.recoveries.annulling(lsn) !== undefined) return 0;
    const { vdl } = view.points;
    if (lsn <= vdl) return 1;
    // Between VDL and what is written after a cut, a backtrack has left nothing.
    if (lsn <= view.log.annulled) return 0;
    // A VDL that was announced before the trace began is not known.
    if (vdl === NO_LSN && !view.log.isWhole) return 0;
    return violation("lsn")`
      ${instance} drops page ${page} with LSN ${lsn}, which is above VDL ${vdl}
      given: VDL is ${vdl}
      given: the last record of page ${page} in the cache is LSN ${lsn}
      so: an instance that needs page ${page} again asks storage for it as of VDL
      so: LSN ${lsn} is not in that, and in no other page`;
  },
});

/** A read goes to one segment, not to a quorum, so that segment must be complete. */
export const whoAnswersAReadHasItAll = defineInvariant({
  id: "who-answers-a-read-has-it-all",
  code: "P3",
  statement:
    "A segment answers a read only if it holds every record of its group up to the read point, " +
    "and has not collected its log above it.",
  source: "S17 §4.2.3, S18 §3.1, §3.4",
  needs: [["group"], ["write"], ["store"], ["read"]],
  example: `
    declares kinds=write,store,read
    ${THREE_COPIES}
    write lsn=1 pg=p0 prev=0 page=7 cpl
    ✓ write lsn=2 pg=p0 prev=1 page=8 cpl
    ✓ store seg=a1 lsn=1
    read page=7 at=1 seg=a1
  `,
}, {
  read(view, { page, at, seg }) {
    const home = seg === undefined ? undefined : view.config.groupOf(seg);
    if (seg === undefined || home === undefined) return 0;
    const { collected } = view.segment(seg);
    if (at < collected) {
      return violation("at")`
        ${seg} answers with page ${page} as of ${at}, and has collected its log up to ${collected}
        given: ${seg} has dropped its log, and older versions of blocks, up to LSN ${collected}
        so: a page as of ${at} is made of what was there before ${collected}
        so: ${seg} does not have that any more`;
    }
    const chain = view.log.chain(home.pg);
    const held = view.held(seg);
    const old = view.oldMissing(seg, at);
    if (chain === undefined || !old && !held.isKnown(chain)) return 0;
    const missing = old ?? held.firstMissing(chain);
    if (missing === undefined || missing.lsn > at) return 1;
    return violation("seg")`
      ${seg} answers with page ${page} as of ${at}, but does not hold LSN ${missing.lsn}
      given: LSN ${missing.lsn} is a record of ${home.pg} at or below read point ${at}
      given: ${seg} lacks it
      so: a segment that answers alone must have every record that the page may be made of
      so: ${seg} answers without LSN ${missing.lsn}`;
  },
});

/** A snapshot that mixes two points may see a part of a mini-transaction. */
export const oneViewReadsAtOnePoint = defineInvariant({
  id: "one-view-reads-at-one-point",
  code: "P4",
  statement:
    "All that is read through one read view is as it was at its point, and segments are asked for " +
    "pages only as of a CPL that VDL has reached.",
  source: "S17 §4.2.3, S18 §3.1, §3.4",
  needs: [["read"], ["read-view", "vdl"]],
  example: `
    declares kinds=write,vdl,read-view,read
    write lsn=1 pg=p0 prev=0 page=7 cpl
    vdl lsn=1
    read-view instance=w view=v1 at=1
    write lsn=2 pg=p0 prev=1 page=8 cpl
    vdl lsn=2
    ✓ read page=8 at=2 seg=a1 instance=w
    ✓ read page=7 at=1 instance=w view=v1
    ✓ read page=7 at=2 instance=w view=v1  # LSN 2 does not change page 7
    ✗ read page=8 at=2 instance=w view=v1
  `,
}, {
  read(view, event) {
    const ofView = checkReadInView(view, event);
    if (typeof ofView !== "number") return ofView;
    const atPoint = checkReadPoint(view, event);
    return typeof atPoint === "number" ? ofView + atPoint : atPoint;
  },
});

function checkReadInView(volume: View, event: EventOf<"read">): Finding {
  const { page, at, by, instance = by, view } = event;
  const point = pointOfView(volume, event);
  if (point === undefined) return 0;
  if (point === at) return 1;
  // A page is the same at two read points if its last change lies below both.
  const [lower, higher] = at < point ? [at, point] : [point, at];
  const last = volume.log.lastOfBlockAt(page, higher);
  if (last === undefined || last <= lower) return last === undefined ? 0 : 1;
  return violation("at")`
    ${instance} reads page ${page} as of ${at} through ${view}, a read view as of ${point}
    given: ${instance} opened read view ${view} as of ${point}
    given: LSN ${last} changed page ${page} after ${lower}, and not after ${higher}
    so: one read view shows the volume as of one point
    so: through ${view} two points are seen, ${point} and ${at}`;
}

function checkReadPoint(view: View, event: EventOf<"read">): Finding {
  const { page, at, seg } = event;
  const vdl = seg !== undefined && view.isVisible("vdl") ? view.knownVdl() : undefined;
  if (vdl === undefined) return 0;
  const what = `Page ${page} is asked for as of ${lsnText(at)}`;
  if (at > vdl) {
    return violation("at")`
      ${what}, above VDL ${vdl}
      given: VDL is ${vdl}
      so: what lies above ${vdl} may have holes, and a recovery may annul it
      so: a page as of ${at} may show changes that a recovery annuls`;
  }
  // Where no record is a CPL, mini-transactions cannot be seen.
  const isInside = view.log.knowsCpls && view.log.record(at)?.cpl === false;
  // The same page as at the point of its read view shows no more than that view does.
  const isCplOfView = isInside && view.log.record(pointOfView(view, event) ?? at)?.cpl;
  return isInside && !isCplOfView ? noCpl(what, at, "at") : 1;
}

function pointOfView({ readViews }: View, { by, instance = by, view }: EventOf<"read">) {
  return instance && view ? readViews.pointOf(instance, view) : undefined;
}

/**
 * Segments collect garbage up to PGMRPL, so an instance must never read below the one it announced.
 */
export const givenUpPointsAreNotRead = defineInvariant({
  id: "given-up-points-are-not-read",
  code: "P6",
  statement:
    "An instance gives up a read point, by a PGMRPL above it, only when it has no read view " +
    "open there, and asks no segment for a page as of a point that it gave up.",
  source: "S17 §4.2.3, S18 §3.4",
  needs: [["pgmrpl"], ["group", "read-view"], ["read", "read-view"]],
  example: `
    declares kinds=read-view,pgmrpl,read
    ${THREE_COPIES}
    ✓ read-view instance=w view=v1 at=7
    pgmrpl pg=p0 lsn=7 instance=w
    ✓ read page=7 at=7 seg=a1 instance=w
    ✓ read-view instance=w view=v1 at=7 closed
    ✓ pgmrpl pg=p0 lsn=9 instance=w
    ✗ read page=7 at=5 seg=b1 instance=w
  `,
}, {
  pgmrpl(view, event) {
    const { readViews, points } = view;
    const { pg, lsn, by, instance = view.cluster.asReplica(by) } = event;
    // A PGMRPL without `instance` applies to all instances that announce none of their own.
    const giving = instance === undefined
      ? readViews.instances.filter((name) => points.pgmrplOf(pg, name) === NO_LSN)
      : [instance];
    let met = 0;
    for (const name of giving) {
      const lowest = readViews.lowestOf(name);
      if (lowest === undefined) continue;
      const { view: open, at } = lowest;
      if (at < lsn) {
        return violation("lsn")`
          PGMRPL ${lsn} is announced for group ${pg} while ${name} has read view ${open} open at ${at}
          given: ${name} opened read view ${open} as of ${at}, and has not closed it
          so: segments need not keep what a page was below ${lsn}
          so: ${name} may still ask for pages as of ${at}`;
      }
      met++;
    }
    return met;
  },
  "read-view"(view, { instance, view: name, at, closed }) {
    if (closed || isFormerWriter(view, instance)) return 0;
    for (const { pg } of view.config.groups) {
      const lowest = view.points.pgmrplOf(pg, instance) || view.points.pgmrplOf(pg);
      if (at >= lowest) continue;
      return violation("at")`
        ${instance} opens read view ${name} at ${at}, below its PGMRPL ${lowest}
        given: ${instance} has given up the read points of ${pg} below ${lowest}
        so: segments need not keep what a page was below ${lowest}
        so: ${instance} may ask for pages as of ${at}`;
    }
    return 0;
  },
  read(view, { page, at, seg, by, instance = by }) {
    const pg = seg === undefined ? undefined : view.config.groupOf(seg)?.pg;
    if (pg === undefined) return 0;
    const lowest = instance === undefined
      ? view.points.pgmrpl(pg)?.lsn ?? NO_LSN
      : view.points.lowestReadPointOf(pg, instance);
    if (at >= lowest) return lowest === NO_LSN ? 0 : 1;
    return violation("at")`
      ${seg} is asked for page ${page} as of ${at}, below the PGMRPL ${lowest} of its reader
      given: ${instance ?? "every instance"} has given up the read points of ${pg} below ${lowest}
      so: segments need not keep what a page was below ${lowest}
      so: ${seg} may have thrown away what page ${page} was at ${at}, and any other segment, too`;
  },
});

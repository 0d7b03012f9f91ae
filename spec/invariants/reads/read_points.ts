/**
 * Invariants about read points, which segments may answer a read, and when a cached page may be
 * evicted.
 *
 * @module
 */
import {
  contains,
  defineInvariant,
  derive,
  each,
  type Facts,
  type Finding,
  given,
  isRecord,
  must,
  not,
  or,
  type Truth,
  unless,
  violation,
  when,
} from "../../monitor/mod.ts";

const SOURCE = "S17 §4.2.3, S18 §3.1, §3.4";

/** Whether an instance opened the volume, and has since been closed or replaced. */
function isOutOfService({ instances }: Facts, instance: string): Truth {
  return instances.hasOpened(instance) &&
    given(instances.roleOf(instance), (role) => role === "replaced" || role === "closed");
}

/**
 * Checks that the LSN of the current line is at or below VDL. A violation points at `field`, and
 * its message starts with `action`.
 */
function checkBelowVdl({ promises, line }: Facts, field: string, action: string): Finding {
  const position = line.position!;
  const finding = must(promises.vdlHasReached(position), () => violation(field)`
      ${action} ${position}, which VDL has not reached
      given: the last VDL is ${promises.lastVdl ?? 0}
      so: ${position} may not be durable, and readers cannot rely on getting it from storage`);
  return unless(() => promises.isTakenBack(position), finding);
}

/** Dirty pages are not written back: an instance that needs a page again reads it as of VDL. */
export const droppedPagesAreDurable = defineInvariant({
  id: "dropped-pages-are-durable",
  code: "P2",
  statement: "An instance drops a page from its cache only once VDL has reached the last record " +
    "of the page, or that record has left the log.",
  source: "S17 §4.2.3 (its reasons; the printed test is the wrong way round), S18 §3.1",
}, {
  cache(facts, { instance, page, result }) {
    if (result === "kept") return undefined;
    const isAbandoned = () =>
      given(facts.log.newest(), ({ end }) => not(contains(end, facts.line.position!)));
    const finding = checkBelowVdl(facts, "lsn", `${instance} drops page ${page} with`);
    return unless(() => or(isAbandoned(), isOutOfService(facts, instance)), finding);
  },
});

/** A read goes to one segment, not to a quorum, so that segment must be complete. */
export const readNeedsCompleteSegment = defineInvariant({
  id: "read-needs-complete-segment",
  code: "P3a",
  statement:
    "A segment serves a read only if it holds every record of its group up to the read point.",
  source: SOURCE,
}, {
  read({ groups, durability, line: { position } }, { page, seg }) {
    if (seg === undefined || position === undefined) return undefined;
    const lastMissing = (pg: string) => durability.lastMissing([seg], pg, position, "holds");
    return given(
      derive(groups.homeOf(seg), lastMissing),
      (missing) =>
        missing === undefined || violation("seg")`
        ${seg} serves page ${page} as of ${position}, but does not hold ${missing}
        given: ${missing} is a record of the group of ${seg}, at or below the read point
        so: ${seg} cannot know whether the page that it serves is complete`,
    );
  },
});

/** A clone inherits the GC point of its source. */
export const readNeedsUncollectedLog = defineInvariant({
  id: "read-needs-uncollected-log",
  code: "P3b",
  statement: "A segment serves no read below the point up to which it has collected its log.",
  source: SOURCE,
}, {
  read(facts, { page, seg }) {
    const { position } = facts.line;
    if (seg === undefined || position === undefined) return undefined;
    return must(not(facts.blocks(seg).hasCollectedPast(position)), () => violation("at")`
        ${seg} serves page ${page} as of ${position}, and has collected its log above that point
        given: garbage collection drops the older records and versions of pages
        so: ${seg} can no longer build page ${page} as of ${position}`);
  },
});

/** A view must read at a single point, or it could show only part of a transaction. */
export const oneViewReadsAtOnePoint = defineInvariant({
  id: "one-view-reads-at-one-point",
  code: "P4a",
  statement: "A page that is read through a view is read as it was at the point of that view.",
  source: SOURCE,
}, {
  read({ readers, pages, line: { position } }, read) {
    const { page } = read;
    return position && given(readers.viewOf(read), (view) => {
      if (view === undefined) return undefined;
      if (view.lsn === read.at && view.point.branch === position.branch) return true;
      const [asked, expected] = [position, view.point].map((one) => pages.versionAt(page, one));
      const isSame = given(asked, (one) => given(expected, (other) => one === other));
      return must(isSame, () => violation("at")`
          Page ${page} is read as of ${position} through ${view.name}, a view at ${view.point}
          given: page ${page} changed between these two points
          so: one view shows two states of the volume`);
    });
  },
});

/** A read point must not exceed VDL: above VDL the log may have gaps, or be annulled later. */
export const readPointIsDurable = defineInvariant({
  id: "read-point-is-durable",
  code: "P4b",
  statement: "A segment is asked for a page, and a volume is cloned, only as of a point that " +
    "VDL has reached.",
  source: `${SOURCE}; User Guide (Cloning a volume)`,
}, {
  read: (facts, { page, seg, at }) =>
    seg === undefined || at === undefined
      ? undefined
      : checkBelowVdl(facts, "at", `Page ${page} is requested as of`),
  clone: (facts, { of, as }) => checkBelowVdl(facts, "at", `${as} is cloned from ${of} at`),
});

/**
 * A read through a view is skipped, because the view's read point is checked when it opens. A
 * transaction may see its own unfinished change in the cache.
 */
export const readPointIsConsistent = defineInvariant({
  id: "read-point-is-consistent",
  code: "P4c",
  statement: "Views are opened, and pages are read, only as of a CPL.",
  source: SOURCE,
}, {
  "read-view": (facts, { closed }) => closed ? undefined : checkCpl(facts),
  read(facts, read) {
    const { position } = facts.line;
    const isOwn = !!position && isRecord(position) && read.seg === undefined &&
      read.txn !== undefined && read.txn === position.write.txn;
    return unless(() => isOwn || given(facts.readers.viewOf(read), Boolean), checkCpl(facts));
  },
});

function checkCpl({ log, line: { position } }: Facts): Finding {
  return position && must(log.isCpl(position), () => violation("at")`
      The read point ${position} is not the end of a mini-transaction
      given: no \`cpl\` marks ${position}
      so: the reader can see a part of a mini-transaction, such as half of a page split`);
}

/** PGMRPL must not pass an open view, because segments collect garbage up to PGMRPL. */
export const pgmrplKeepsOpenViews = defineInvariant({
  id: "pgmrpl-keeps-open-views",
  code: "P6a",
  statement: "No instance has a view open below its PGMRPL.",
  source: SOURCE,
}, {
  pgmrpl(facts, event) {
    const { views, readPoints } = facts;
    const { pg, lsn } = event;
    const announcer = readPoints.announcer(event);
    const check = (view: { name: string; lsn: bigint }) =>
      tooLow(`View ${view.name}`, view.lsn, pg, lsn);
    return each(announcer ? [announcer] : views.instances(), (instance) => {
      const lowest = facts.after(() => readPoints.lowestOf(pg, instance));
      const applies = given(lowest, (own) => own >= lsn);
      const finding = when(applies, () => views.eachBelow(instance, lsn, check) ?? true);
      return unless(() => isOutOfService(facts, instance), finding);
    });
  },
  "read-view"(facts, { instance, view, at, closed }) {
    if (closed) return undefined;
    const finding = each(facts.groups.names(), (pg) => {
      const lowest = facts.readPoints.lowestOf(pg, instance);
      return given(lowest, (lsn) => at >= lsn || tooLow(`View ${view}`, at, pg, lsn));
    });
    return unless(() => isOutOfService(facts, instance), finding);
  },
});

/**
 * A read below PGMRPL is unsafe even if it succeeds: other segments may have collected that
 * version.
 */
export const readsStayAbovePgmrpl = defineInvariant({
  id: "reads-stay-above-pgmrpl",
  code: "P6b",
  statement: "An instance asks no segment for a page as of a point below its PGMRPL.",
  source: SOURCE,
}, {
  read({ groups, readers, readPoints }, read) {
    const { seg, page, at } = read;
    if (seg === undefined || at === undefined) return undefined;
    const instance = readers.instanceOf(read);
    return given(groups.homeOf(seg), (pg) => {
      const lowest = instance ? readPoints.lowestOf(pg, instance) : readPoints.pgmrpl(pg);
      return given(lowest, (lsn = 0n) => at >= lsn || tooLow(`A read of ${page}`, at, pg, lsn));
    });
  },
});

function tooLow(reader: string, at: bigint, pg: string, pgmrpl: bigint) {
  return violation()`
    ${reader} is as of LSN ${at}, below the PGMRPL of its instance
    given: that PGMRPL is ${pgmrpl} for group ${pg}
    so: the segments of ${pg} may collect the versions of pages that the reader needs`;
}

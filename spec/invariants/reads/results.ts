/**
 * Invariants about what a read returns. The log tree defines each page as of any position, so these
 * invariants cover failovers, backtracks, clones and restores alike.
 *
 * @module
 */
import {
  and,
  type Branch,
  contains,
  defineInvariant,
  describePromise,
  type Facts,
  type Finding,
  given,
  isFalse,
  isRecord,
  LEADERSHIP_KINDS,
  must,
  not,
  onEach,
  or,
  type Position,
  type Promised,
  type Read,
  text,
  type Truth,
  Unknown,
  unless,
  valueOf,
  type Version,
  violation,
} from "../../monitor/mod.ts";
import { staysInTheLog } from "../shared/survival.ts";

const SOURCE = "S17 §3.2, §4.2.3; S18 §3.1";

/** Formats a read result or a page version, such as `LSN 5 and value "a"`. */
function describe(
  { lsn, value }: { lsn?: bigint | undefined; value?: string | undefined },
): string {
  const parts = [lsn !== undefined && text`LSN ${lsn}`, value !== undefined && `value "${value}"`];
  return parts.filter(Boolean).join(" and ") || "an unstated result";
}

function describeVersion(version: Version | Unknown): string {
  if (version instanceof Unknown) return "a version that the trace does not list";
  return describe({ lsn: version.lsn, value: valueOf(version) });
}

/**
 * Whether a read through a view or a transaction matches a page version newer than `point`. Such a
 * reader may use a newer cached page: it undoes the later changes, or sees its own writes.
 */
function fitsNewerPage({ pages }: Facts, read: Read, point: Position, log: Branch): Truth {
  const { page, lsn, seg, txn, view } = read;
  if (seg !== undefined || (view ?? txn) === undefined) return false;
  if (lsn === undefined) {
    const own = txn === undefined ? undefined : pages.oldestFit(read, log, point);
    return given(own, (version) => !!version && isRecord(version) && version.write.txn === txn);
  }
  if (lsn <= point.lsn) return false;
  const isUndone = (old: Version) => pages.fits({ ...read, lsn: old.lsn }, old);
  const hasOldValue = given(pages.versionAt(page, point), isUndone);
  const newer = pages.versionAt(page, log.at(lsn));
  return given(newer, (one) => or(pages.fits(read, one), and(one.lsn === lsn, hasOldValue)));
}

function checkAtPoint(facts: Facts, read: Read, point: Position): Finding {
  const { readers, pages } = facts;
  const { page } = read;
  const expected = pages.versionAt(page, point);
  const fits = pages.fits(read, expected);
  const onLog = (test: (log: Branch) => Truth) =>
    readers.onSomeLog(read, (log) => {
      const hasPoint = contains(log.end, point);
      return hasPoint && and(hasPoint, test(log));
    });
  const isRight = onLog((log) => fits === true || or(fits, fitsNewerPage(facts, read, point, log)));
  if (isRight !== false) return isRight;
  if (onLog(() => true) === false) {
    return violation("at")`
      Page ${page} is read as of ${point}, which is not in the log of its reader
      given: a recovery or a backtrack has continued the log from a record without ${point}
      so: the read shows a state of the volume that was abandoned`;
  }
  const isOtherRecord = read.lsn !== undefined && read.lsn !== (expected as Version).lsn;
  const found = describe(read);
  const wanted = describeVersion(expected);
  return violation(isOtherRecord ? "lsn" : "value")`
    Page ${page} is read as of ${point} with ${found}, instead of ${wanted}
    given: a page as of a point is its last change among that point and its ancestors
    given: as of ${point}, page ${page} has ${wanted}
    so: the read returns another version, or data that was never written`;
}

function checkLatest({ readers, pages, line }: Facts, read: Read): Finding {
  const { page } = read;
  const fits = readers.onSomeLog(read, (log) => pages.fitsSince(read, log, log.at(0n)));
  if (fits !== false) return fits;
  const found = describe(read);
  const latest = describeVersion(pages.versionAt(page, line.writer.end));
  return violation(read.value === undefined ? "lsn" : "value")`
    Page ${page} is read with ${found}, which is no version of it in the log of its reader
    given: the latest version of page ${page} has ${latest}
    given: no earlier version in that log fits the read either
    so: the read returns data that was never written, was abandoned, or belongs to another volume`;
}

function checkVersion(facts: Facts, read: Read): Finding {
  const finding = given(
    facts.readers.pointOf(read),
    (point) => point === undefined ? checkLatest(facts, read) : checkAtPoint(facts, read, point),
  );
  // Rebuild the `Unknown`, so that it is reported as unknown rather than as "not applicable".
  return finding instanceof Unknown ? new Unknown(finding.unknown) : finding;
}

/**
 * Returns `finding`, unless the read already violates read-returns-the-page (P1a). This avoids
 * reporting a wrong value as a stale value too.
 */
function ifSomeVersion(facts: Facts, read: Read, finding: Finding): Finding {
  return unless(() => isFalse(checkVersion(facts, read)), finding);
}

/**
 * A read returns the page as of its own branch, also in a clone or a restored or rewound volume.
 */
export const readReturnsThePage = defineInvariant(
  {
    id: "read-returns-the-page",
    code: "P1a",
    statement:
      "A read returns the version of the page that the log of its volume gives: as of its " +
      "read point if it has one, and otherwise some version in that log.",
    source: SOURCE,
  },
  { read: checkVersion },
);

/** Compares reads of one version with each other, so `write` lines do not need values. */
export const versionHasOneValue = defineInvariant({
  id: "version-has-one-value",
  code: "P1b",
  statement: "All reads of one version of a page find the same value, in every volume that has it.",
  source: SOURCE,
}, {
  read({ seen, line }, read) {
    const { page, value } = read;
    if (value === undefined) return undefined;
    return given(seen.versionOf(read), (version) => {
      const first = version && valueOf(version) === undefined && seen.firstValueOf(version);
      if (!first || first.at === line.at) return undefined;
      return first.value === value || violation("value")`
        Page ${page} as of ${version} is read as "${value}", and was read as "${first.value}"
        given: ${String(first.at)} read the same version of page ${page}
        so: a page is made of its records and of nothing else, so one of the two reads is wrong`;
    });
  },
});

/** Does a read show every committed change of its page up to an acknowledged commit? */
function isFresh(facts: Facts, read: Read, { position }: Promised): Truth {
  const { pages, readers, promises } = facts;
  const version = pages.committedAt(read.page, position);
  const needed = version instanceof Unknown ? position : version;
  const fitsSince = (log: Branch) => {
    const hasNeeded = contains(log.end, needed);
    return hasNeeded && and(hasNeeded, pages.fitsSince(read, log, log.at(needed.lsn)));
  };
  const isShown = given(readers.pointOf(read), (point) => {
    if (point !== undefined && contains(point, needed) === true) return true;
    const mayBeNewer = point === undefined || (read.lsn ?? 0n) > point.lsn;
    return mayBeNewer && readers.onSomeLog(read, fitsSince);
  });
  return isShown === true ||
    or(isShown, version instanceof Unknown && version, promises.isTakenBack(position));
}

/**
 * Reads on the writer must be fresh, unless they ask for an old state with `at` or a view and
 * belong to no transaction.
 */
export const writerReadsAreFresh = defineInvariant({
  id: "writer-reads-are-fresh",
  code: "P1c",
  statement: "A read on the writer shows every commit that was acknowledged before its " +
    "transaction began (or before the read, if it has no transaction and no read point), and " +
    "a read on a replica shows what its volume has inherited.",
  source: "S17 §4.2.2, §4.2.3",
}, {
  read(facts, read) {
    const { readers, pages, promises: { inherited } } = facts;
    const { page, at, view, txn } = read;
    if (txn === undefined && (at ?? view) !== undefined) return undefined;
    const isWriter = readers.isWriter(read);
    if (isWriter === false && inherited === undefined) return undefined;
    let missed: Promised;
    const shows = (acked?: Promised) => {
      if (acked === undefined) return true;
      missed = acked;
      return isFresh(facts, read, acked);
    };
    const truth = isWriter === false ? shows(inherited) : readers.withAckedBefore(read, shows);
    const finding = must(truth, () => violation(at === undefined ? "page" : "at")`
        ${read.instance ?? "The writer"} reads page ${page} with ${describe(read)}, which is stale
        given: ${describePromise(missed)} before ${txn === undefined ? "this read" : `${txn} began`}
        given: by then page ${page} had ${describeVersion(pages.committedAt(page, missed.position))}
        so: the reader misses a change that was acknowledged as committed`);
    return ifSomeVersion(facts, read, unless(() => isWriter && not(isWriter), finding));
  },
});

/** Checks that the version which a read returns had not left the log when the read began. */
function checkNotAbandoned({ readers, pages }: Facts, read: Read): Finding {
  const check = (version: Version, { end, rank }: Branch) =>
    must(version.branch.rank >= rank || contains(end, version), () => violation("at")`
        Page ${read.page} is read as current with ${version}, which had left the log
        given: a backtrack or a recovery had continued the log without ${version} before the read began
        so: the reader returns a change that was undone`);
  return given(readers.pointOf(read), (point) =>
    point && given(
      pages.versionAt(read.page, point),
      (version) => given(readers.leaderBefore(read), (leader) => check(version, leader)),
    ));
}

/** Unlike writer-reads-are-fresh (P1c), this covers a writer that does not know it is replaced. */
export const currentReadIsNotStale = defineInvariant({
  id: "current-read-is-not-stale",
  code: "P1e",
  statement: "A read that a client gets as current shows every commit that was acknowledged " +
    "before its transaction began, and no change that had been undone, also on a replaced writer.",
  source: "S18 §2.4 (derived)",
}, {
  read(facts, read) {
    if (!read.current) return undefined;
    let missed: Promised;
    const isNotStale = facts.readers.withAckedBefore(read, (acked) => {
      if (acked === undefined) return true;
      missed = acked;
      return isFresh(facts, read, acked);
    });
    const finding = must(isNotStale, () => violation("current")`
        ${read.instance ?? "An instance"} returns page ${read.page} with ${
          describe(read)
        } as current
        given: ${describePromise(missed)} before the read began
        so: the reader misses a change that was acknowledged as committed`);
    return ifSomeVersion(facts, read, and(finding, checkNotAbandoned(facts, read)));
  },
});

/** A replica may lag by any amount, but shows the log in order. */
export const readsShowAConsistentPrefix = defineInvariant({
  id: "reads-show-a-consistent-prefix",
  code: "P1d",
  statement: "Reads of the latest values in one transaction, or on one instance, never go back " +
    "behind a record that they have shown, and one point fits all the reads of a view.",
  source: "S17 §4.2.4, S18 §3.3-3.4",
}, {
  read(facts, read) {
    const { seen, readers } = facts;
    const { page, view, txn } = read;
    const finding = given(seen.sessionOf(read), (session) => {
      if (session === undefined) return undefined;
      const reader = view ?? txn ?? readers.instanceOf(read);
      const earlier = session.read;
      return must(seen.continues(session, read), () => violation("page")`
          ${reader} reads page ${page} with ${describe(read)}, which does not fit its earlier reads
          given: ${String(session.at)} read page ${earlier.page} with ${describe(earlier)}
          so: the reader has seen the log at least up to ${session.floor}
          so: no point from there on fits ${view ? "all reads of the view" : "this read"}`);
    });
    return ifSomeVersion(facts, read, finding);
  },
});

/** A commit that a client has read must survive, even if it was never acknowledged. */
export const whatWasReadSurvives = defineInvariant({
  id: "what-was-read-survives",
  code: "P7",
  statement: "A synchronous commit whose change a client has read is in the log of every later " +
    "writer, unless a backtrack undoes it.",
  source: "S17 §4.2.3, §4.3 (derived)",
}, {
  // The guard saves time: few traces, and no model states, have a commit that a client has read.
  ...onEach(
    LEADERSHIP_KINDS,
    (facts) => facts.seen.hasCommit ? staysInTheLog(facts, facts.seen.commit) : undefined,
  ),
  read(facts, event) {
    const commit = facts.seen.commitOf(event);
    return commit && staysInTheLog(facts, facts.seen.commit, commit);
  },
});

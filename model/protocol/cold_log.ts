/**
 * The cold log of a segment: the records that are known to be durable, kept as runs. The disk holds
 * those records and builds the pages, and the segment says which records a page is made of. A
 * backtrack only hides runs, and a clone only shares them, so neither takes longer on a long log.
 *
 * A volume with cold logs has no tail segments and no undo, because both need single records.
 *
 * @module
 */
import { completeUpto } from "./log_points.ts";
import {
  clipped,
  isInRuns,
  joined,
  keptRuns,
  linksOf,
  type Run,
  runOf,
  runsWithout,
  type Span,
  spansUpTo,
  visibleRuns,
} from "./runs.ts";
import {
  type Annulment,
  isAnnulled,
  type Lsn,
  minLsn,
  NO_LSN,
  type PgId,
  type RedoRecord,
} from "./terms.ts";

/** What a segment with a cold log adds to a report of its contents. */
export interface ColdReport {
  readonly pg: PgId;
  /** The cold log, with its hidden runs. */
  readonly runs: readonly Run[];
  /** The cold log together with the other records on the disk. */
  readonly held: readonly Run[];
}

/** The places where a segment has records. */
interface Logs {
  readonly coldLog: readonly Run[];
  readonly hotLog: readonly RedoRecord[];
  readonly updateQueue: readonly RedoRecord[];
  readonly hidden: readonly RedoRecord[];
}

/** The part of a segment's state that concerns its cold log. */
interface Segment extends Logs {
  readonly home: { readonly pg: PgId; readonly hasColdLog?: true };
  readonly incoming: readonly RedoRecord[];
  readonly scl: Lsn;
  readonly collected: Lsn;
  readonly annulled: readonly Annulment[];
}

/** The end of the unbroken chain after `from`, through the cold log and the hot log. */
export function sclOf(
  { coldLog, hotLog, annulled }: Pick<Segment, "coldLog" | "hotLog" | "annulled">,
  from: Lsn,
): Lsn {
  if (coldLog.length === 0) return completeUpto(from, hotLog);
  return completeUpto(from, [...linksOf(visibleRuns(coldLog, annulled), from), ...hotLog]);
}

/** Adds runs to the cold log, and drops the single records that the cold log then has. */
export function withRuns(copy: Segment, runs: readonly Run[]): Logs {
  const { home: { pg }, collected, annulled } = copy;
  const coldLog = keptRuns([...copy.coldLog, ...runs], { pg, collected, annulled });
  const isHot = ({ lsn }: RedoRecord) => !isInRuns(coldLog, lsn);
  return {
    coldLog,
    hotLog: copy.hotLog.filter(isHot),
    updateQueue: copy.updateQueue.filter(isHot),
    hidden: copy.hidden.filter(isHot),
  };
}

/** Moves the hot log up to a durable point to the cold log. */
export function cooledUpTo(copy: Segment, durable: Lsn): Logs {
  return withRuns(copy, copy.hotLog.filter(({ lsn }) => lsn <= durable).map(runOf));
}

/** Takes a run from a peer. All records before a visible run are durable, as the run is. */
export function withPeerRun(copy: Segment, run: Run): Logs & Pick<Segment, "incoming"> {
  const taken = { ...copy, ...withRuns(copy, [run]) };
  const durable = visibleRuns(taken.coldLog, copy.annulled).at(-1)?.last ?? NO_LSN;
  const incoming = copy.incoming.filter(({ lsn }) => !isInRuns(taken.coldLog, lsn));
  return { ...cooledUpTo(taken, durable), incoming };
}

/** The part of a report that describes the cold log. Empty for a segment without a cold log. */
export function coldReportOf(copy: Segment): { cold?: ColdReport } {
  const { home, coldLog, hotLog, updateQueue, hidden } = copy;
  if (!home.hasColdLog) return {};
  const held = joined([...coldLog, ...[...hotLog, ...updateQueue, ...hidden].map(runOf)]);
  return { cold: { pg: home.pg, runs: coldLog, held } };
}

/** The pieces of some runs that a segment lacks, and that are neither collected nor erased there. */
export function runsLackedBy(
  { cold, collected, annulled }: Pick<Segment, "collected" | "annulled"> & {
    readonly cold?: ColdReport;
  },
  runs: readonly Run[],
): readonly Run[] {
  if (cold === undefined) return runs;
  return runsWithout(keptRuns(runs, { pg: cold.pg, collected, annulled }), cold.held);
}

/** The records of which the disk builds pages as of an LSN, in order. */
export function visibleUpTo(copy: Segment, at: Lsn): Span[] {
  const { coldLog, hotLog, collected, annulled, scl } = copy;
  const log = joined([...visibleRuns(coldLog, annulled), ...hotLog.map(runOf)]);
  return clipped([...spansUpTo(collected, annulled), ...log], minLsn(at, scl));
}

/** Is a record in the cold log, and not hidden? */
export function isCold(
  { coldLog, annulled }: Pick<Segment, "coldLog" | "annulled">,
  lsn: Lsn,
): boolean {
  return isInRuns(coldLog, lsn) && !isAnnulled(annulled, lsn);
}

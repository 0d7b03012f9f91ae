/**
 * What the backup of a volume consists of. A *generation* is a base, which has every page as of one
 * mark, and the log from there on. Each batch of marks adds parts, and then a manifest that names them.
 * So every manifest that exists is true, however late it has arrived.
 *
 * Source: S17 §3.3 (step 6), User Guide (Overview of backing up). The objects are a choice of the model.
 *
 * @module
 */
import type { Run, Span } from "./runs.ts";
import { type GroupEnds, type Lsn, NO_LSN, type PgId } from "./terms.ts";
import {
  type ClockRecord,
  knownTimes,
  overlap,
  type Period,
  type Time,
  unionOf,
  type Uptime,
  without,
} from "./wall_clock.ts";

/** The state of a volume from an uptime until its next mark. No two marks of a volume have one uptime. */
export interface TimedMark {
  readonly uptime: Uptime;
  readonly lsn: Lsn;
  readonly groupEnds: GroupEnds;
  /** True for the target of a backtrack, which does not descend from the mark before it. */
  readonly isTarget?: true;
}

/** The place of an object in the order of its kind: by term, then by uptime, then by attempt. */
export interface KeyOrder {
  /** Counts the claims of archivers to the backup. Only one archiver writes manifests in a term. */
  readonly term: number;
  /** The first uptime that the object's batch makes restorable. */
  readonly uptime: Uptime;
  /** Counts the archiver's requests to write, through all its terms. */
  readonly attempt: number;
}

/** The name of an object. No name is written twice, because a bucket may apply a request late. */
export interface ObjectKey extends KeyOrder {
  readonly kind: "claim" | "part" | "manifest";
  /** Names one start of the archiver's host, because a copy of that host's disk would count alike. */
  readonly life: string;
}

/** The keys of some consecutive attempts. A list of such runs stays short, however long a backup is. */
export interface KeyRun extends Pick<ObjectKey, "term" | "life"> {
  readonly attempts: Period;
  /** The uptimes of the first key and of the last. */
  readonly uptimes: Period;
}

/** Some pages of a group as of its record `upto`. `end` is exclusive, and absent in the last chunk. */
export interface BasePart {
  readonly pg: PgId;
  readonly upto: Lsn;
  readonly chunk: { readonly first: number; readonly end?: number };
  /** The records of which the pages are built. */
  readonly spans: readonly Span[];
}

/** Some records of a group, on the branch that leads to its record `upto`. */
export interface LogPart {
  readonly pg: PgId;
  readonly upto: Lsn;
  readonly run: Run;
}

/** An object with pages or records, whose bytes a host adds. */
export type Part = BasePart | LogPart;

/** A part in the bucket. */
export type StoredPart = Part & { readonly key: ObjectKey };

/** Some uptimes that were archived in one term. `attempt` is that of their last manifest. */
export type ArchivedPeriod = Period & Pick<KeyOrder, "term" | "attempt">;

/** A named state. */
export interface Snapshot {
  /** The manifest whose last mark has the state. */
  readonly key: ObjectKey;
  /** The LSN of that mark, and what the wall clock showed. */
  readonly lsn: Lsn;
  readonly time: Time;
  /** True if the last audit has missed an object of the snapshot. */
  readonly isLost?: true;
}

/** What a backup offers. */
export interface Restorable {
  /** The archived uptimes within the retention, oldest first. They lack long outages of the bucket. */
  readonly periods: readonly ArchivedPeriod[];
  /** The uptimes of which the last audit has missed an object. */
  readonly lost: readonly Period[];
  readonly clock: ClockRecord;
  readonly snapshots: Readonly<Record<string, Snapshot>>;
}

/** What a backup offers before its first manifest. */
export const NOTHING_RESTORABLE: Restorable = { periods: [], lost: [], clock: [], snapshots: {} };

/** The object that completes a batch. */
export interface Manifest extends Restorable {
  /** The one mark of a base. Otherwise the last mark of `previous`, and any marks that follow it. */
  readonly marks: readonly TimedMark[];
  readonly parts: readonly StoredPart[];
  /** The manifest before this one in its generation. Absent for a base. */
  readonly previous?: ObjectKey;
  /** The start of the retention. */
  readonly earliest: Uptime;
}

/** A group's last record at a mark. */
export const endOf = ({ groupEnds }: TimedMark, pg: PgId): Lsn => groupEnds[pg] ?? NO_LSN;

/** The uptimes about which a manifest, or any other list of consecutive marks, has evidence. */
export const periodOf = (marks: readonly TimedMark[]): Period => (
  { from: marks[0]!.uptime, to: marks.at(-1)!.uptime }
);

/** The marks from an uptime on. The first of them has that uptime, unless all marks are later. */
export function marksSince(marks: readonly TimedMark[], uptime: Uptime): readonly TimedMark[] {
  const nth = marks.findLastIndex((mark) => mark.uptime <= uptime);
  return nth < 0 ? marks : [{ ...marks[nth]!, uptime }, ...marks.slice(nth + 1)];
}

/** Do two keys name one object? */
export const isSameKey = (a: ObjectKey, b: ObjectKey): boolean =>
  a.attempt === b.attempt && a.life === b.life;

/** The runs of some keys, with a later key. */
export function withKey(runs: readonly KeyRun[], key: ObjectKey): readonly KeyRun[] {
  const { term, life, attempt, uptime } = key;
  const last = runs.at(-1);
  const continues = last?.life === life && last.term === term && last.attempts.to + 1 === attempt;
  const attempts = { from: continues ? last.attempts.from : attempt, to: attempt };
  const uptimes = { from: continues ? last.uptimes.from : uptime, to: uptime };
  return [...continues ? runs.slice(0, -1) : runs, { term, life, attempts, uptimes }];
}

/** The runs of some keys in any order. */
export function runsOfKeys(keys: readonly ObjectKey[]): readonly KeyRun[] {
  return keys.toSorted((a, b) => a.life.localeCompare(b.life) || a.attempt - b.attempt)
    .reduce(withKey, []);
}

/** Adds the newest period to some others. A new base takes its uptime from the period before it. */
export function withPeriod(
  periods: readonly ArchivedPeriod[],
  added: ArchivedPeriod,
): ArchivedPeriod[] {
  const last = periods.at(-1);
  const continues = last?.term === added.term && added.from <= last.to + 1;
  const newest = continues ? { ...added, from: last.from } : added;
  return [...periods.flatMap((one) => without(one, [newest])), newest];
}

/** The times by the wall clock that a backup can restore, oldest first. `now` is the asker's time. */
export function restorableTimes({ periods, lost, clock }: Restorable, now: Time): Period[] {
  const whole = periods.flatMap((period) => without(period, lost));
  const pieces = knownTimes(clock, now).flatMap(({ stretch, ...known }) =>
    whole.filter((period) => overlap(period, stretch)).map((period) => ({
      from: Math.max(known.from, period.from + stretch.offset),
      to: period.to < stretch.to ? Math.min(known.to, period.to + stretch.offset) : known.to,
    }))
  );
  return unionOf(pieces.filter(({ from, to }) => from <= to));
}

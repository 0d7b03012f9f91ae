/**
 * What the backups of a volume consist of. A *generation* is a base, which has every page as of one
 * mark, and the log from there on. Each batch of marks adds parts, and then a manifest that names them.
 * So every manifest that exists is true, whoever has written it and however late.
 *
 * Source: S17 §3.3 (step 6), User Guide (Overview of backing up). The objects are a choice of the model.
 *
 * @module
 */
import type { Run, Span } from "./runs.ts";
import { type GroupEnds, type Lsn, NO_LSN, type PgId } from "./terms.ts";

/** A time by the clock of a volume's metadata service. Unit in a real cluster: milliseconds since 1970. */
export type Time = number;

/** The times from `from` to `to`, inclusive. */
export interface Period {
  readonly from: Time;
  readonly to: Time;
}

/** The state of a volume from a time until its next mark. No two marks of a volume have one time. */
export interface TimedMark {
  readonly time: Time;
  readonly lsn: Lsn;
  readonly groupEnds: GroupEnds;
  /** True for the target of a backtrack, which does not descend from the mark before it. */
  readonly isTarget?: true;
}

/** The name of an object. No name is written twice, because a bucket may apply a request late. */
export interface ObjectKey {
  readonly kind: "part" | "manifest";
  /** The time of the first mark in the object's batch. */
  readonly time: Time;
  /** Counts the archiver's requests to write. */
  readonly attempt: number;
  /** Names one start of the archiver's host, because a copy of that host's disk would count alike. */
  readonly life: string;
}

/** Some pages of a group as of its record `upto`. `end` is exclusive, and absent in the last chunk. */
export interface BasePart {
  readonly pg: PgId;
  readonly upto: Lsn;
  readonly chunk: { readonly first: number; readonly end?: number };
  /** The records of which the pages are built. */
  readonly spans: readonly Span[];
}

/** Some records of a group. */
export interface LogPart {
  readonly pg: PgId;
  readonly run: Run;
}

/** An object with pages or records, whose bytes a host adds. */
export type Part = BasePart | LogPart;

/** A part in the bucket. */
export type StoredPart = Part & { readonly key: ObjectKey };

/** What can be restored. */
export interface Restorable {
  /** The restorable times, oldest first. Between two periods, the bucket has been down for too long. */
  readonly periods: readonly Period[];
  /** The mark of each snapshot, by its name. */
  readonly snapshots: Readonly<Record<string, TimedMark>>;
}

/** The object that completes a batch. */
export interface Manifest extends Restorable {
  /** The one mark of a base. Otherwise the last mark of `previous`, and the marks that follow it. */
  readonly marks: readonly TimedMark[];
  readonly parts: readonly StoredPart[];
  /** The manifest before this one in its generation. Absent for a base. */
  readonly previous?: ObjectKey;
}

/** A group's last record at a mark. */
export const endOf = ({ groupEnds }: TimedMark, pg: PgId): Lsn => groupEnds[pg] ?? NO_LSN;

/** Does a time lie in a period? */
export const isIn = ({ from, to }: Period, time: Time): boolean => from <= time && time <= to;

/** The times about which a manifest, or any other list of consecutive marks, has evidence. */
export const periodOf = (marks: readonly TimedMark[]): Period => (
  { from: marks[0]!.time, to: marks.at(-1)!.time }
);

/** Do two keys name one object? */
export const isSameKey = (a: ObjectKey, b: ObjectKey): boolean =>
  a.attempt === b.attempt && a.life === b.life;

/** Adds the newest period to some others, and drops the times that are older than the retention. */
export function withPeriod(periods: readonly Period[], added: Period, retention: number): Period[] {
  const last = periods.at(-1);
  const all = last !== undefined && added.from <= last.to + 1
    ? periods.with(-1, { from: last.from, to: added.to })
    : [...periods, added];
  const earliest = added.to - retention;
  return all.filter(({ to }) => to >= earliest)
    .map(({ from, to }) => ({ from: Math.max(from, earliest), to }));
}

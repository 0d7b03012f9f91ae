/**
 * The words of the field, one definition each.
 *
 * Sources: S17 is Verbitski et al., SIGMOD 2017; S18 is Verbitski et al., SIGMOD 2018.
 *
 * @module
 */

/**
 * Log Sequence Number: the position of one redo record in the log of its volume. Unit: whatever the
 * writer counts in (records in the model, bytes in PostgreSQL); 64 bits, unsigned. 0 is "before the
 * first record". Source: S17 §4.1, S18 §2.1.
 */
export type Lsn = bigint;

/** The LSN before the first record of any chain. */
export const NO_LSN: Lsn = 0n;

/** The lowest of some LSNs. */
export function minLsn(...lsns: readonly Lsn[]): Lsn {
  return lsns.reduce((one, other) => one < other ? one : other);
}

/** The highest of some LSNs. */
export function maxLsn(...lsns: readonly Lsn[]): Lsn {
  return lsns.reduce((one, other) => one > other ? one : other);
}

/** Name of one copy of a protection group: `a1` is the first copy in AZ `A`. Source: S17 §2.2. */
export type SegmentId = string;

/** A set of names. An object, so that the order of insertion does not distinguish states. */
export type NameSet = Readonly<Record<string, true>>;

/** Some segments. */
export type SegmentSet = NameSet;

/** Name of a protection group: the copies that replicate one slice of the volume. Source: S17 §2.2. */
export type PgId = string;

/** Name of an availability zone: the copies that one outage takes away together. Source: S17 §2.1. */
export type AzId = string;

/** Name of an instance: an engine that opens the volume, to write or to read. Source: S17 §3.1. */
export type InstanceId = string;

/** Name of a block of a volume: the unit that is cached, read and rebuilt. Source: S17 §3.2. */
export type PageId = string;

/** Name of a volume, where there are several. */
export type VolumeId = string;

/** Name of a page as storage holds it: pages of several volumes may be the same physical page. */
export type PhysicalId = string;

/** Name of a transaction. */
export type TxnId = string;

/** A full segment keeps log and blocks, a tail segment keeps the log only. Source: S18 §4.2. */
export type SegmentKind = "full" | "tail";

/** One member of a protection group and where it stands. */
export interface Member {
  readonly segment: SegmentId;
  /** The availability zone it stands in; absent where none is known. */
  readonly az?: AzId;
  /** What it keeps. */
  readonly kind: SegmentKind;
}

/** One redo record, with the back-link by which gaps are found. Source: S18 §2.2. */
export interface RedoRecord {
  /** Its place in the log of the volume. */
  readonly lsn: Lsn;
  /** The protection group that owns the block it changes. */
  readonly pg: PgId;
  /** Back-link: the record before it in the same protection group. */
  readonly prev: Lsn;
  /** True for a Consistency Point LSN: the last record of its mini-transaction. Source: S17 §4.1. */
  readonly cpl: boolean;
  /** The transaction whose commit record this is; its LSN is the SCN of the commit. */
  readonly commits?: TxnId;
  /** The block it changes; absent: the one block of its group. */
  readonly page?: PageId;
  /** The transaction whose change this is, or whose change it takes back. */
  readonly txn?: TxnId;
  /** The record of `txn` whose change it takes back: this is a compensation record. */
  readonly undoes?: Lsn;
}

/** The answer to a read: a page, and the last record applied to it. */
export interface PageAnswer {
  readonly type: "page";
  readonly page: PageId;
  /** The last record applied to it; `NO_LSN` for an empty page. */
  readonly lsn: Lsn;
}

/** How many replicas a volume may have. Source: S17 §4.2.4. */
export const MAX_REPLICAS = 15;

// Volume epochs, and what a recovery annuls. Source: S18 §2.4, S17 §4.3.

/** Volume epoch: raised by each recovery, sent with each request. Source: S18 §2.4. */
export type Epoch = number;

/** The epoch in which a volume is created. */
export const FIRST_EPOCH: Epoch = 1;

/** What a request or an answer tells of the membership epoch of its group, once there was a change. */
export interface MembershipStamp {
  /** The membership epoch; absent: the first. */
  readonly membership?: Epoch;
}

/** The stamp of a membership epoch: empty for the first one. */
export function membershipStamp(membership: Epoch): MembershipStamp {
  return membership === FIRST_EPOCH ? {} : { membership };
}

/** A range of LSNs whose records a recovery has voided. Source: S18 §2.4. */
export interface Annulment {
  /** The LSN below the range. */
  readonly from: Lsn;
  /** The last LSN of the range. */
  readonly to: Lsn;
}

/**
 * All that is annulled, as one recovery sees it. A later one replaces it as a whole: what an
 * interrupted recovery annulled on a few copies may have survived. Source: S17 §4.3.
 */
export interface Truncation {
  /** The epoch of the recovery. */
  readonly epoch: Epoch;
  /** Its own range comes last. */
  readonly ranges: readonly Annulment[];
}

/** Does an LSN lie in one of these ranges? */
export function isAnnulled(ranges: readonly Annulment[], lsn: Lsn): boolean {
  return ranges.some(({ from, to }) => lsn > from && lsn <= to);
}

// Plain records and sets of names.

/** A record without one of its names. */
export function omit<T>(record: Readonly<Record<string, T>>, name: string): Record<string, T> {
  const { [name]: _, ...rest } = record;
  return rest;
}

/** A set with more names. */
export function withNames(set: NameSet, ...names: readonly string[]): NameSet {
  return { ...set, ...Object.fromEntries(names.map((name) => [name, true as const])) };
}

/** A set without some names. */
export function withoutNames(set: NameSet, ...names: readonly string[]): NameSet {
  return names.reduce((rest: NameSet, name) => omit(rest, name), set);
}

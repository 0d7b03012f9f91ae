/**
 * What a node stores for the segments of one name. `layers.ts` has the machine that decides it.
 *
 * @module
 */
import type { Span } from "./runs.ts";
import type { Lsn, PhysicalId } from "./terms.ts";

/** Above every LSN. */
export const NO_END: Lsn = BigInt(Number.MAX_SAFE_INTEGER);

/** The records that one segment has stored, as far as a segment reads them. */
export interface Layer {
  /** The segment that has stored the records, as `VOLUME/SEGMENT`. It may be deleted. */
  readonly of: string;
  readonly upto: Lsn;
}

/** The pages of a group as of an LSN: made of the records of some layers, in some spans. */
export interface StoredVersion {
  readonly at: Lsn;
  readonly layers: readonly Layer[];
  readonly spans: readonly Span[];
}

/** The state of a layers machine. */
export interface StoredLayers {
  /** For each segment, as `VOLUME/SEGMENT`: its layers, its own first, and the version that it uses. */
  readonly segments: Readonly<
    Record<string, { readonly layers: readonly Layer[]; readonly version: PhysicalId }>
  >;
  readonly versions: Readonly<Record<PhysicalId, StoredVersion>>;
}

/** The order to a disk to keep some versions and some records, and to free everything else. */
export interface Arrangement extends StoredLayers {
  readonly type: "arrange";
  /** The records to keep, by the segment whose layer has them. */
  readonly log: Readonly<Record<string, readonly Span[]>>;
}

/** The segments that use a version. */
export function usersOf({ segments }: StoredLayers, version: PhysicalId): string[] {
  return Object.keys(segments).filter((one) => segments[one]!.version === version);
}

/**
 * Sets of segments named by single letters, as in the figures of the papers. For tests.
 *
 * @module
 */
import type { Placement } from "../../protocol/configuration.ts";
import { groupOf, layoutOf, sixCopies } from "../../protocol/layout.ts";
import type { WriterEvent } from "../../protocol/messages.ts";
import type { Lsn, Member, PgId, RedoRecord, SegmentId } from "../../protocol/terms.ts";
import type { WorkloadRecord, WriterConfig, WriterContext } from "../../protocol/writer_state.ts";

/**
 * Parses members: `AB CD EF` puts two in each of three AZs. `fulls` lists the full segments
 * (default: all).
 */
export function membersDrawn(azs: string, fulls: string = azs): Member[] {
  return azs.split(" ").flatMap((letters, i) =>
    [...letters].map((segment): Member => ({
      segment,
      az: `AZ${i + 1}`,
      kind: fulls.includes(segment) ? "full" : "tail",
    }))
  );
}

/** Every subset of the letters, the empty one first. */
export function subsetsOf(letters: string): string[] {
  return [...letters].reduce(
    (subsets, letter) => [...subsets, ...subsets.map((subset) => subset + letter)],
    [""],
  );
}

/** The letters of each set in one word, the words in alphabetical order. */
export function setsAsWords(sets: readonly (readonly string[])[]): string[] {
  return sets.map((set) => set.join("")).sort();
}

// Writers of small volumes, and the acknowledgements they may get. For tests.

/** Two groups of six: `1` has a1 a2 b1 b2 c1 c2, and `2` has a3 a4 b3 b4 c3 c4. */
export function configOf(
  workload: readonly (readonly WorkloadRecord[])[],
  lal: Lsn = 100n,
): WriterConfig {
  const group = (nth: number) => groupOf(layoutOf(sixCopies, nth));
  return { groups: { "1": group(0), "2": group(1) }, workload, lal };
}

/** A mini-transaction of one record, the commit record of a transaction. */
export const commit = (pg: PgId, txn: string): WorkloadRecord[] => [{ pg, commits: txn }];

/** Acknowledgements of one record by some segments, each with this SCL. */
export function acks(pg: PgId, lsn: Lsn, scl: Lsn, copies: string): WriterEvent[] {
  return copies.split(" ").map((segment) => ({ type: "ack", segment, pg, lsn, scl, epoch: 1 }));
}

/** The writer's observable log points and commits, as plain numbers. */
export function pointsShown({ pgcl, vcl, vdl, acknowledged }: WriterContext) {
  return {
    pgcl: Object.values(pgcl).map(Number),
    vcl: Number(vcl),
    vdl: Number(vdl),
    acknowledged: acknowledged.join(" "),
  };
}

/** A simple reference implementation of the records that an acknowledgement covers. */
export function recordsCoveredBy(log: readonly RedoRecord[], ack: WriterEvent): RedoRecord[] {
  if (ack.type !== "ack") return [];
  return log.filter(({ pg, lsn }) => lsn === ack.lsn || pg === ack.pg && lsn <= ack.scl);
}

/** Names of the segments of a group of six. */
export function segmentsOfGroup({ groups }: WriterConfig, pg: PgId): SegmentId[] {
  return groups[pg]!.members.map(({ segment }) => segment);
}

// Segment placements for tests of membership changes.

/** Eight segments, each in the AZ named by its letter. */
export const EIGHT_SEGMENTS: Placement = Object.fromEntries(
  ["a1", "a2", "b1", "b2", "b3", "c1", "c2", "c3"].map((segment) => [segment, {
    segment,
    az: segment[0]!.toUpperCase(),
    kind: "full",
    shape: sixCopies,
  }]),
);

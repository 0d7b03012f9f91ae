/**
 * Enumerates quorums, as a simple reference implementation for the tests of `../quorum_overlap.ts`.
 * Visits every subset, and so suits only small groups.
 *
 * @module
 */
import * as fc from "fast-check";
import { meets, type QuorumRule } from "../../protocol/quorum.ts";
import type { Member, SegmentId } from "../../protocol/terms.ts";

/** The segments of a mask, in the order of the members. */
function segmentsOfMask(mask: number, members: readonly Member[]): SegmentId[] {
  return members.filter((_, i) => mask & 1 << i).map(({ segment }) => segment);
}

/**
 * The minimal sets of segments that meet a rule, in member order. Visits every subset, and so suits
 * up to about 16 members.
 */
export function minimalSets(rule: QuorumRule, members: readonly Member[]): SegmentId[][] {
  const isMet = (mask: number) => meets(rule, segmentsOfMask(mask, members), members);
  const isMinimal = (mask: number) =>
    isMet(mask) && !members.some((_, i) => mask & 1 << i && isMet(mask ^ 1 << i));
  return Array.from({ length: 2 ** members.length }, (_, mask) => mask)
    .filter(isMinimal)
    .map((mask) => segmentsOfMask(mask, members));
}

/**
 * The disjoint pairs of a write set and a read set, in which the read would miss the write. Given
 * minimal sets, the result is empty exactly if all write and read quorums overlap. Source: S17 §2.1
 * (Vr + Vw > V).
 */
export function disjointPairs(
  writes: readonly (readonly SegmentId[])[],
  reads: readonly (readonly SegmentId[])[],
): [write: readonly SegmentId[], read: readonly SegmentId[]][] {
  return writes.flatMap((write) =>
    reads
      .filter((read) => !read.some((copy) => write.includes(copy)))
      .map((read): [readonly SegmentId[], readonly SegmentId[]] => [write, read])
  );
}

/** Generates quorum rules over segments named by the given letters. */
export function anyRule(letters: string): fc.Arbitrary<QuorumRule> {
  const count = fc.record({
    count: fc.nat(Math.min(letters.length, 6)),
    of: fc.oneof(fc.constantFrom("all" as const, "full", "tail"), fc.subarray([...letters])),
  });
  return fc.letrec<{ rule: QuorumRule }>((tie) => {
    const parts = fc.array(tie("rule"), { maxLength: 3 });
    return {
      rule: fc.oneof(
        { maxDepth: 2 },
        count,
        parts.map((and) => ({ and })),
        parts.map((or) => ({ or })),
      ),
    };
  }).rule;
}

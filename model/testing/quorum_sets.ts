/**
 * Quorums listed set by set, for tests: the plain second version of what `quorum/overlap.ts` finds by
 * arithmetic. Looks at every subset, so it is meant for small groups.
 *
 * @module
 */
import fc from "fast-check";
import { meets, type QuorumRule } from "../quorum/quorum.ts";
import type { Member, SegmentId } from "../terms.ts";

/** The copies of a mask, in the order of the members. */
function segmentsOfMask(mask: number, members: readonly Member[]): SegmentId[] {
  return members.filter((_, i) => mask & 1 << i).map(({ segment }) => segment);
}

/**
 * The sets of copies that meet the rule and of which no copy can be spared, in the order of the
 * members. Looks at every subset: meant for up to about 16 members.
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
 * The pairs of a write set and a read set that share no copy: a read that misses the write. Given
 * minimal sets, none is left exactly when every write quorum meets every read quorum.
 * Source: S17 §2.1 (Vr + Vw > V).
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

/** Any rule over copies that are named by these letters. */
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

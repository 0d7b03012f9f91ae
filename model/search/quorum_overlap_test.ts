import * as fc from "fast-check";
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Member } from "../protocol/terms.ts";
import { anyRule, disjointPairs, minimalSets } from "./testing/quorum_sets.ts";
import { runs } from "./testing/samples.ts";
import { membersDrawn, subsetsOf } from "./testing/small_volumes.ts";
import { blockingRule, disjointQuorums, TOO_COMPLEX } from "./quorum_overlap.ts";
import { meets, type QuorumRule } from "../protocol/quorum.ts";

const six = "ABCDEF";
const anyMembers = fc.tuple(fc.subarray([...six]), fc.subarray([...six]))
  .map(([names, fulls]) => membersDrawn(names.join(""), fulls.join("")));

const segmentOf = ({ segment }: Member) => segment;

/** Creates `size` members, ten per AZ. */
function crowd(size: number): Member[] {
  return Array.from({ length: size }, (_, i) => ({
    segment: `s${i + 1}`,
    az: `Z${Math.floor(i / 10)}`,
    kind: "full",
  }));
}

describe("the search for disjoint quorums gives the right answer, or gives up on rules that are too complex", () => {
  it("the search for disjoint quorums agrees with brute-force enumeration on random rules", async () => {
    await fc.assert(
      fc.property(anyRule(six), anyRule(six), anyMembers, anyMembers, (write, read, old, next) => {
        const listed = disjointPairs(minimalSets(write, old), minimalSets(read, next));
        const found = disjointQuorums({ rule: write, members: old }, { rule: read, members: next });
        assert(found !== TOO_COMPLEX);
        assertEquals(found !== undefined, listed.length > 0);
        // The result must be one of the enumerated pairs, and so must be minimal.
        const isListed = listed.some((pair) => `${pair.join("/")}` === found?.join("/"));
        assertEquals(isListed, found !== undefined);
      }),
      { seed: 2017, numRuns: runs(2000) },
    );
  });

  it("the search for disjoint quorums decides correctly whether quorums over 400 segments overlap", () => {
    const members = crowd(400);
    const names = (from: number, to: number) => members.slice(from, to).map(segmentOf);
    const thirds = [names(0, 130), names(130, 260), names(260, 400)];
    const inTwoThirds: QuorumRule = {
      or: [[0, 1], [0, 2], [1, 2]].map((pair) => ({
        and: pair.map((i) => ({ count: thirds[i]!.length / 2 + 1, of: thirds[i]! })),
      })),
    };
    const table: [write: QuorumRule, read: QuorumRule, sizes?: [number, number]][] = [
      [{ count: 201, of: "all" }, { count: 200, of: "all" }],
      [{ count: 200, of: "all" }, { count: 200, of: "all" }, [200, 200]],
      [{ count: 2, of: "all" }, { count: 2, of: "all" }, [2, 2]],
      [inTwoThirds, inTwoThirds],
      [inTwoThirds, { count: 66, of: thirds[0]! }, [137, 66]],
    ];
    for (const [write, read, sizes] of table) {
      const found = disjointQuorums({ rule: write, members }, { rule: read, members });
      assert(found !== TOO_COMPLEX);
      assertEquals(found?.map(({ length }) => length), sizes);
    }
  });

  it("the search for non-overlapping quorums reports 'too complex' for rules over too many different node sets", () => {
    const members = crowd(60);
    const copy = (i: number) => members[i % 60]!.segment;
    const somewhere = members.map((_, i): QuorumRule => ({
      count: 1,
      of: [copy(i * 7), copy(i * 11 + 3), copy(i * i)],
    }));
    const [most, half] = [60, 59].map((size): QuorumRule => ({
      and: [
        { count: Math.ceil((size + 1) / 2), of: members.slice(0, size).map(segmentOf) },
        ...somewhere,
      ],
    }));
    assertEquals(
      disjointQuorums({ rule: most!, members }, { rule: half!, members }),
      TOO_COMPLEX,
    );
  });
});

it("a set of failed segments counts as blocking exactly when the others cannot form a quorum", async () => {
  await fc.assert(
    fc.property(anyRule(six), anyMembers, (rule, members) => {
      const blocking = blockingRule(rule, members);
      for (const set of subsetsOf(six)) {
        const others = [...six].filter((copy) => !set.includes(copy));
        assertEquals(meets(blocking, set, members), !meets(rule, others, members));
      }
    }),
    { seed: 2018, numRuns: runs(200) },
  );
});

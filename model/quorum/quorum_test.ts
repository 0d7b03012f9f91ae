import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import { groupFor, segmentSet, withReplacement } from "../membership/membership_state.ts";
import type { Member } from "../terms.ts";
import { disjointPairs, minimalSets } from "../testing/quorum_sets.ts";
import { membersDrawn, setsAsWords, subsetsOf } from "../testing/small_volumes.ts";
import {
  fourOfSix,
  fullAndTail,
  meets,
  type QuorumRule,
  threeOfFour,
  twoOfThree,
} from "./quorum.ts";

/**
 * A simple reference implementation: counts the segments of a set that are among the given letters.
 */
const among = (letters: string, set: string) => [...set].filter((c) => letters.includes(c)).length;

const six = membersDrawn("AB CD EF");
const mixed = membersDrawn("AB CD EF", "ACE");
const seven = membersDrawn("AB CD EF G");
const eight = membersDrawn("AB CD EF G H");
const fReplaced = withReplacement([segmentSet("ABCDEF")], { suspect: "F", newcomer: "G" });
const eReplacedToo = withReplacement(fReplaced, { suspect: "E", newcomer: "H" });
const placement = Object.fromEntries(eight.map((member) => [member.segment, member]));
const oneFault = groupFor({ memberships: fReplaced, writes: "every" }, placement);
const twoFaults = groupFor({ memberships: eReplacedToo, writes: "every" }, placement);

const table: [
  name: string,
  members: Member[],
  rule: QuorumRule,
  plain: (set: string) => boolean,
  met: number,
][] = [
  ["write 4 of 6", six, fourOfSix.write, (set) => set.length >= 4, 22],
  ["read 3 of 6", six, fourOfSix.read, (set) => set.length >= 3, 42],
  ["write 3 of 4", membersDrawn("AB CD"), threeOfFour.write, (set) => set.length >= 3, 5],
  ["read 2 of 4", membersDrawn("AB CD"), threeOfFour.read, (set) => set.length >= 2, 11],
  ["two of three", membersDrawn("A B C"), twoOfThree.write, (set) => set.length >= 2, 4],
  [
    "write 4 of 6 or all fulls",
    mixed,
    fullAndTail.write,
    (set) => set.length >= 4 || among("ACE", set) === 3,
    23,
  ],
  [
    "read 3 of 6 and one full",
    mixed,
    fullAndTail.read,
    (set) => set.length >= 3 && among("ACE", set) > 0,
    41,
  ],
  [
    "joint write, one fault",
    seven,
    oneFault.write,
    (set) => among("ABCDEF", set) >= 4 && among("ABCDEG", set) >= 4,
    34,
  ],
  [
    "joint read, one fault",
    seven,
    oneFault.read,
    (set) => among("ABCDEF", set) >= 3 || among("ABCDEG", set) >= 3,
    94,
  ],
  [
    "joint write, two faults",
    eight,
    twoFaults.write,
    (set) => ["EF", "EG", "HF", "HG"].every((rest) => among("ABCD" + rest, set) >= 4),
    50,
  ],
  [
    "joint read, two faults",
    eight,
    twoFaults.read,
    (set) => ["EF", "EG", "HF", "HG"].some((rest) => among("ABCD" + rest, set) >= 3),
    206,
  ],
];

describe("a quorum rule, on every subset of its members, agrees with a plain count", () => {
  for (const [name, members, rule, plain, met] of table) {
    const subsets = subsetsOf(members.map(({ segment }) => segment).join(""));
    it(`${name}: met by ${met} of ${subsets.length}`, () => {
      const found = subsets.filter((set) => meets(rule, set, members));
      assertEquals(found, subsets.filter(plain));
      assertEquals(found.length, met);
    });
  }
});

describe("a quorum counts distinct, current members only", () => {
  it("a copy named twice counts once", () => {
    assertEquals(meets(fourOfSix.write, "AAAA", six), false);
    assertEquals(meets(fourOfSix.write, "ABCC", six), false);
    assertEquals(meets(fourOfSix.write, "ABCCD", six), true);
  });

  it("a member listed twice counts once", () => {
    assertEquals(meets(fourOfSix.write, "ABC", [...six, six[0]!]), false);
  });

  it("a copy that is no member counts for nothing", () => {
    assertEquals(meets(fourOfSix.write, "ABCG", six), false);
    assertEquals(meets(fourOfSix.write, "ABCDG", six), true);
  });

  it("a rule that names a retired copy does not bring it back", () => {
    assertEquals(meets({ count: 3, of: [..."ABF"] }, "ABF", six), true);
    assertEquals(meets({ count: 3, of: [..."ABF"] }, "ABF", membersDrawn("AB CD E")), false);
  });

  it("a read of an unhydrated newcomer is refused when only the hydrated are passed as members", () => {
    assertEquals(meets(oneFault.read, "ABG", seven), true);
    assertEquals(meets(oneFault.read, "ABG", six), false);
    assertEquals(meets(oneFault.read, "ABC", six), true);
  });
});

describe("a quorum rule", () => {
  it("stays met when a copy is added (property)", () => {
    fc.assert(
      fc.property(
        fc.constantFrom(...table),
        fc.subarray([..."ABCDEFGH"]),
        fc.constantFrom(..."ABCDEFGH"),
        ([, members, rule], set, more) =>
          !meets(rule, set, members) || meets(rule, [...set, more], members),
      ),
      { seed: 2017, numRuns: 1000 },
    );
  });

  it("of no parts: AND asks nothing, OR is never met", () => {
    assertEquals(meets({ and: [] }, "", six), true);
    assertEquals(meets({ or: [] }, "ABCDEF", six), false);
  });
});

const sixSegments = membersDrawn("AB CD EF");
const writes = minimalSets(fourOfSix.write, sixSegments);
const reads = minimalSets(fourOfSix.read, sixSegments);
const least = (count: number) => minimalSets({ count, of: "all" }, sixSegments);

/** The disjoint quorum pairs, formatted as `write/read`. */
function apart(write: string[][], read: string[][]): string[] {
  return disjointPairs(write, read).map((pair) => pair.map((set) => set.join("")).join("/")).sort();
}

describe("4 of 6 and 3 of 6", () => {
  it("all 15 x 20 pairs of a minimal write set and a minimal read set meet", () => {
    assertEquals([writes.length, reads.length], [15, 20]);
    assertEquals(apart(writes, reads), []);
  });

  it("any two of the 15 minimal write sets share at least 2 copies", () => {
    const shared = writes.flatMap((one) =>
      writes.map((other) => one.filter((copy) => other.includes(copy)).length)
    );
    assertEquals(Math.min(...shared), 2);
  });

  it("an acknowledgement at 3 leaves 20 pairs (3-set written, 3-set read) that do not meet", () => {
    assertEquals(apart(least(3), reads).length, 20);
  });

  it("a read at 2 leaves 15 pairs (4-set written, 2-set read) that do not meet", () => {
    assertEquals(apart(writes, least(2)).length, 15);
  });

  it("two of three: all 3 x 3 pairs meet as well", () => {
    const sets = minimalSets(twoOfThree.write, membersDrawn("A B C"));
    assertEquals(setsAsWords(sets), ["AB", "AC", "BC"]);
    assertEquals(apart(sets, sets), []);
  });
});

describe("full and tail segments", () => {
  const mixed = membersDrawn("AB CD EF", "ACE");
  const write = minimalSets(fullAndTail.write, mixed);
  const read = minimalSets(fullAndTail.read, mixed);

  it("13 minimal write sets: 12 of four copies and the three fulls", () => {
    assertEquals(write.length, 13);
    assertEquals(write.filter((set) => set.length === 4).length, 12);
    assertEquals(setsAsWords(write.filter((set) => set.length === 3)), ["ACE"]);
  });

  it("19 minimal read sets: every 3-set but the three tails", () => {
    assertEquals(setsAsWords(read), setsAsWords(reads).filter((set) => set !== "BDF"));
    assertEquals(read.length, 19);
  });

  it("all 13 x 19 pairs meet, and every write set holds a full segment", () => {
    assertEquals(apart(write, read), []);
    assertEquals(write.every((set) => set.some((copy) => "ACE".includes(copy))), true);
  });

  it("a read rule without the full segment leaves one pair: fulls written, tails read", () => {
    assertEquals(apart(write, reads), ["ACE/BDF"]);
  });
});

describe("a membership change from F to G", () => {
  const sets = fReplaced.map(Object.keys);
  const { write, read } = oneFault;
  const jointWrites = minimalSets(write, seven);
  const jointReads = minimalSets(read, seven);
  const parts = (count: number): QuorumRule[] => sets.map((of) => ({ count, of }));
  const sevenOf = (rule: QuorumRule) => minimalSets(rule, seven);

  it("15 minimal write sets and 30 minimal read sets, and all pairs meet", () => {
    assertEquals([jointWrites.length, jointReads.length], [15, 30]);
    assertEquals(apart(jointWrites, jointReads), []);
  });

  it("joint writes meet every minimal read set of the old and of the new membership", () => {
    for (const rule of parts(3)) assertEquals(apart(jointWrites, sevenOf(rule)), []);
  });

  it("10 of the 15 old write sets each miss one joint read set: F and three, the other two and G", () => {
    const missed = [
      "ABCF/DEG",
      "ABDF/CEG",
      "ABEF/CDG",
      "ACDF/BEG",
      "ACEF/BDG",
      "ADEF/BCG",
      "BCDF/AEG",
      "BCEF/ADG",
      "BDEF/ACG",
      "CDEF/ABG",
    ];
    assertEquals(apart(writes, jointReads), missed);
    assertEquals(apart(writes, sevenOf(parts(3)[1]!)), missed);
  });

  it("old writes meet every minimal set that reads both memberships (AND)", () => {
    assertEquals(apart(writes, sevenOf({ and: parts(3) })), []);
  });

  it("a write to either membership (OR) leaves 20 pairs with the joint reads", () => {
    assertEquals(apart(sevenOf({ or: parts(4) }), jointReads).length, 20);
  });
});

describe("a second fault during the change, E to H", () => {
  const { write, read } = twoFaults;
  const jointWrites = minimalSets(write, eight);

  it("15 minimal write sets: ABCD alone, 8 of five copies, 6 of six", () => {
    const sizes = jointWrites.map((set) => set.length).sort();
    assertEquals(sizes, [4, ...Array(8).fill(5), ...Array(6).fill(6)]);
    assertEquals(setsAsWords(jointWrites.filter((set) => set.length === 4)), ["ABCD"]);
  });

  it("every minimal write set meets every minimal set of the four OR reads", () => {
    assertEquals(apart(jointWrites, minimalSets(read, eight)), []);
  });
});

describe("an AZ gone for long, EF", () => {
  const four = membersDrawn("AB CD");
  const degradedWrites = minimalSets(threeOfFour.write, four);
  const degradedReads = minimalSets(threeOfFour.read, four);

  it("all 4 x 6 pairs of 3 of 4 and 2 of 4 meet", () => {
    assertEquals([degradedWrites.length, degradedReads.length], [4, 6]);
    assertEquals(apart(degradedWrites, degradedReads), []);
  });

  it("on the way in, 6 of the 15 old write sets each miss one 2 of 4 read set", () => {
    assertEquals(
      apart(writes, degradedReads),
      ["ABEF/CD", "ACEF/BD", "ADEF/BC", "BCEF/AD", "BDEF/AC", "CDEF/AB"],
    );
  });

  it("on the way back, each of the 4 write sets misses one 3 of 6 read set", () => {
    assertEquals(apart(degradedWrites, reads), ["ABC/DEF", "ABD/CEF", "ACD/BEF", "BCD/AEF"]);
  });
});

describe("minimal sets", () => {
  it("are the subsets that meet the rule and hold no smaller one that does", () => {
    const mixed = membersDrawn("AB CD EF", "ACE");
    const isWritten = (set: string) =>
      set.length >= 4 || [..."ACE"].every((full) => set.includes(full));
    const met = subsetsOf("ABCDEF").filter(isWritten);
    const holds = (set: string, other: string) =>
      set !== other && [...other].every((copy) => set.includes(copy));
    assertEquals(
      setsAsWords(minimalSets(fullAndTail.write, mixed)),
      met.filter((set) => !met.some((other) => holds(set, other))).sort(),
    );
  });

  it("of a rule that asks nothing: the empty set; of one that cannot be met: none", () => {
    assertEquals(minimalSets({ count: 0, of: "all" }, sixSegments), [[]]);
    assertEquals(minimalSets({ count: 7, of: "all" }, sixSegments), []);
  });
});

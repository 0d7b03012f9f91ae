import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { groupFor, segmentSet, withReplacement } from "./configuration.ts";
import { sixCopies } from "./layout.ts";
import type { Member } from "./terms.ts";
import { disjointPairs, minimalSets } from "../search/testing/quorum_sets.ts";
import { runs } from "../search/testing/samples.ts";
import { membersDrawn, setsAsWords, subsetsOf } from "../search/testing/small_volumes.ts";
import {
  fourOfSix,
  fullAndTail,
  meets,
  type QuorumRule,
  threeOfFour,
  twoOfThree,
} from "./quorum.ts";
import * as fc from "fast-check";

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
const placement = Object.fromEntries(
  eight.map((member) => [member.segment, { ...member, shape: sixCopies }]),
);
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
    "joint write, one replacement",
    seven,
    oneFault.write,
    (set) => among("ABCDEF", set) >= 4 && among("ABCDEG", set) >= 4,
    34,
  ],
  [
    "joint read, one replacement",
    seven,
    oneFault.read,
    (set) => among("ABCDEF", set) >= 3 || among("ABCDEG", set) >= 3,
    94,
  ],
  [
    "joint write, two replacements",
    eight,
    twoFaults.write,
    (set) => ["EF", "EG", "HF", "HG"].every((rest) => among("ABCD" + rest, set) >= 4),
    50,
  ],
  [
    "joint read, two replacements",
    eight,
    twoFaults.read,
    (set) => ["EF", "EG", "HF", "HG"].some((rest) => among("ABCD" + rest, set) >= 3),
    206,
  ],
];

for (const [name, members, rule, plain, met] of table) {
  const subsets = subsetsOf(members.map(({ segment }) => segment).join(""));
  it(`the quorum rule "${name}" is met by exactly ${met} of the ${subsets.length} subsets of the segments`, () => {
    const found = subsets.filter((set) => meets(rule, set, members));
    assertEquals(found, subsets.filter(plain));
    assertEquals(found.length, met);
  });
}

describe("a quorum counts each current member once, and no other segment", () => {
  it("a segment that responds twice counts once towards a quorum", () => {
    assertEquals(meets(fourOfSix.write, "AAAA", six), false);
    assertEquals(meets(fourOfSix.write, "ABCC", six), false);
    assertEquals(meets(fourOfSix.write, "ABCCD", six), true);
  });

  it("a segment listed twice as a member counts once towards a quorum", () => {
    assertEquals(meets(fourOfSix.write, "ABC", [...six, six[0]!]), false);
  });

  it("a segment that is not a member does not count towards a quorum", () => {
    assertEquals(meets(fourOfSix.write, "ABCG", six), false);
    assertEquals(meets(fourOfSix.write, "ABCDG", six), true);
  });

  it("a retired segment does not count towards a quorum, even if the rule names it", () => {
    assertEquals(meets({ count: 3, of: [..."ABF"] }, "ABF", six), true);
    assertEquals(meets({ count: 3, of: [..."ABF"] }, "ABF", membersDrawn("AB CD E")), false);
  });

  it("during a membership change, a read quorum does not count a new segment that the member list omits", () => {
    assertEquals(meets(oneFault.read, "ABG", seven), true);
    assertEquals(meets(oneFault.read, "ABG", six), false);
    assertEquals(meets(oneFault.read, "ABC", six), true);
  });
});

describe("quorum rules combine by AND and OR, and adding a node never breaks a quorum", () => {
  it("a quorum stays a quorum when a segment is added", async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...table),
        fc.subarray([..."ABCDEFGH"]),
        fc.constantFrom(..."ABCDEFGH"),
        ([, members, rule], set, more) =>
          !meets(rule, set, members) || meets(rule, [...set, more], members),
      ),
      { seed: 2017, numRuns: runs(1000) },
    );
  });

  it("an empty AND of quorum rules is always met, and an empty OR is never met", () => {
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

describe("write and read quorums always overlap only if their sizes add up to more than the number of segments", () => {
  it("every 4-of-6 write quorum overlaps every 3-of-6 read quorum", () => {
    assertEquals([writes.length, reads.length], [15, 20]);
    assertEquals(apart(writes, reads), []);
  });

  it("any two 4-of-6 write quorums share at least two segments", () => {
    const shared = writes.flatMap((one) =>
      writes.map((other) => one.filter((copy) => other.includes(copy)).length)
    );
    assertEquals(Math.min(...shared), 2);
  });

  it("with 3-of-6 writes and 3-of-6 reads, 20 pairs of quorums do not overlap", () => {
    assertEquals(apart(least(3), reads).length, 20);
  });

  it("with 4-of-6 writes and 2-of-6 reads, 15 pairs of quorums do not overlap", () => {
    assertEquals(apart(writes, least(2)).length, 15);
  });

  it("any two 2-of-3 quorums overlap", () => {
    const sets = minimalSets(twoOfThree.write, membersDrawn("A B C"));
    assertEquals(setsAsWords(sets), ["AB", "AC", "BC"]);
    assertEquals(apart(sets, sets), []);
  });
});

describe("with three full and three tail segments, every read quorum overlaps every write quorum", () => {
  const mixed = membersDrawn("AB CD EF", "ACE");
  const write = minimalSets(fullAndTail.write, mixed);
  const read = minimalSets(fullAndTail.read, mixed);

  it("with three full and three tail segments, a write needs any four segments or all three full ones", () => {
    assertEquals(write.length, 13);
    assertEquals(write.filter((set) => set.length === 4).length, 12);
    assertEquals(setsAsWords(write.filter((set) => set.length === 3)), ["ACE"]);
  });

  it("with three full and three tail segments, any three that include a full one form a read quorum", () => {
    assertEquals(setsAsWords(read), setsAsWords(reads).filter((set) => set !== "BDF"));
    assertEquals(read.length, 19);
  });

  it("with three full and three tail segments, each write quorum has a full segment and overlaps all read quorums", () => {
    assertEquals(apart(write, read), []);
    assertEquals(write.every((set) => set.some((copy) => "ACE".includes(copy))), true);
  });

  it("a read quorum of only the three tail segments would miss a write to the three full segments", () => {
    assertEquals(apart(write, reads), ["ACE/BDF"]);
  });
});

describe("while a segment is replaced, quorums overlap only if they cover the old and new membership", () => {
  const sets = fReplaced.map(Object.keys);
  const { write, read } = oneFault;
  const jointWrites = minimalSets(write, seven);
  const jointReads = minimalSets(read, seven);
  const parts = (count: number): QuorumRule[] => sets.map((of) => ({ count, of }));
  const sevenOf = (rule: QuorumRule) => minimalSets(rule, seven);

  it("while one segment is being replaced, every write quorum overlaps every read quorum", () => {
    assertEquals([jointWrites.length, jointReads.length], [15, 30]);
    assertEquals(apart(jointWrites, jointReads), []);
  });

  it("a write quorum during a membership change overlaps every read quorum of the old and of the new members", () => {
    for (const rule of parts(3)) assertEquals(apart(jointWrites, sevenOf(rule)), []);
  });

  it("a write quorum from before a segment's replacement can miss a read quorum of the new membership", () => {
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

  it("a write made before a membership change is seen by any read with a quorum of both old and new members", () => {
    assertEquals(apart(writes, sevenOf({ and: parts(3) })), []);
  });

  it("during a membership change, a read quorum can miss a write that reached only the old or the new quorum", () => {
    assertEquals(apart(sevenOf({ or: parts(4) }), jointReads).length, 20);
  });
});

describe("while two segments are being replaced, quorums still overlap and writes remain possible", () => {
  const { write, read } = twoFaults;
  const jointWrites = minimalSets(write, eight);

  it("while two of six segments are being replaced, the other four are the only write quorum of size four", () => {
    const sizes = jointWrites.map((set) => set.length).sort();
    assertEquals(sizes, [4, ...Array(8).fill(5), ...Array(6).fill(6)]);
    assertEquals(setsAsWords(jointWrites.filter((set) => set.length === 4)), ["ABCD"]);
  });

  it("while two segments are being replaced, every write quorum overlaps every read quorum", () => {
    assertEquals(apart(jointWrites, minimalSets(read, eight)), []);
  });
});

describe("after an AZ is removed, quorums of the four remaining segments overlap, but can miss quorums of all six", () => {
  const four = membersDrawn("AB CD");
  const degradedWrites = minimalSets(threeOfFour.write, four);
  const degradedReads = minimalSets(threeOfFour.read, four);

  it("every 3-of-4 write quorum overlaps every 2-of-4 read quorum", () => {
    assertEquals([degradedWrites.length, degradedReads.length], [4, 6]);
    assertEquals(apart(degradedWrites, degradedReads), []);
  });

  it("after an AZ is removed, a 2-of-4 read quorum can miss an earlier 4-of-6 write quorum", () => {
    assertEquals(
      apart(writes, degradedReads),
      ["ABEF/CD", "ACEF/BD", "ADEF/BC", "BCEF/AD", "BDEF/AC", "CDEF/AB"],
    );
  });

  it("when a removed AZ returns, each 3-of-4 write quorum misses a 3-of-6 read quorum", () => {
    assertEquals(apart(degradedWrites, reads), ["ABC/DEF", "ABD/CEF", "ACD/BEF", "BCD/AEF"]);
  });
});

describe("listing the minimal quorums of a rule yields exactly the quorums with no node to spare", () => {
  it("minimal quorums are the sets that meet a rule and contain no smaller set that does", () => {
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

  it("a quorum rule that needs 0 of 6 segments is met by the empty set, and one that needs 7 of 6 by no set", () => {
    assertEquals(minimalSets({ count: 0, of: "all" }, sixSegments), [[]]);
    assertEquals(minimalSets({ count: 7, of: "all" }, sixSegments), []);
  });
});

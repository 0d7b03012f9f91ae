import { assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Member } from "../terms.ts";
import { play } from "../testing/machines.ts";
import { membersDrawn, setsAsWords, subsetsOf } from "../testing/small_volumes.ts";
import {
  azPlusOne,
  fourOfSix,
  fullAndTail,
  meets,
  type QuorumRules,
  segmentsByAz,
  survivorsOf,
  threeOfFive,
  threeOfFour,
  twoOfThree,
} from "./quorum.ts";
import {
  groupOf,
  type GroupShape,
  volume,
  type VolumeContext,
  type VolumeLayout,
} from "./volume.ts";

const shapes: readonly GroupShape[] = ["sixCopies", "fullAndTail", "threeCopies"];
const create = (plan: VolumeLayout) => ({ type: "create", plan });
const created = (groups: VolumeLayout["groups"]): VolumeContext =>
  play(volume, create({ groups })).context;

/** Counts the segments in each AZ of a group shape, filtered by kind. */
function perAz(shape: GroupShape, which: (kind: string) => boolean): number[] {
  const members = Object.values(created({ "1": shape }).groups["1"]!.members);
  return ["A", "B", "C"].map((az) =>
    members.filter((member) => member.az === az && which(member.kind)).length
  );
}

describe("a volume", () => {
  it("has nothing before it is created, and is created once", () => {
    assertEquals(play(volume).context, { groups: {}, epoch: 1 });
    assertFalse(play(volume, create({ groups: {} })).can(create({ groups: { "1": "sixCopies" } })));
  });

  it("has two of six copies in each of three AZs, one of three in each (S17 §2.1)", () => {
    assertEquals(shapes.map((shape) => perAz(shape, () => true)), [
      [2, 2, 2],
      [2, 2, 2],
      [1, 1, 1],
    ]);
  });

  it("has one of five copies in each of five AZs, and any three are enough", () => {
    const { members, ...rules } = groupOf(created({ "1": "fiveCopies" }).groups["1"]!);
    assertEquals(
      members.map(({ segment, az }) => `${segment}@${az}`).join(" "),
      "a1@A b1@B c1@C d1@D e1@E",
    );
    assertEquals(rules, threeOfFive);
  });

  it("has exactly one full segment in each AZ where it has tails (Q4, facts 3.5)", () => {
    assertEquals(perAz("fullAndTail", (kind) => kind === "full"), [1, 1, 1]);
    assertEquals(perAz("fullAndTail", (kind) => kind === "tail"), [1, 1, 1]);
  });

  it("keeps the quorum rules of its shape", () => {
    const rules = [fourOfSix, fullAndTail, twoOfThree];
    shapes.forEach((shape, nth) => {
      const { members: _, ...kept } = groupOf(created({ "1": shape }).groups["1"]!);
      assertEquals(kept, rules[nth]);
    });
  });

  it("names each copy once in the volume, by its AZ", () => {
    const { groups } = created({ "1": "sixCopies", "2": "fullAndTail", "3": "sixCopies" });
    const members = Object.values(groups).flatMap(({ members }) => Object.entries(members));
    assertEquals(new Set(members.map(([name]) => name)).size, 18);
    for (const [name, { az }] of members) assertEquals(name[0]!.toUpperCase(), az);
    assertEquals(Object.keys(groups["2"]!.members), ["a3", "a4", "b3", "b4", "c3", "c4"]);
  });
});

/** Counts the losses that leave a write quorum, and the losses that leave a read quorum. */
function left(members: Member[], { write, read }: QuorumRules, losses: Iterable<string>[]) {
  const remains = losses.map((lost) => survivorsOf(members, [...lost]));
  return {
    losses: losses.length,
    write: remains.filter((copies) => meets(write, copies, members)).length,
    read: remains.filter((copies) => meets(read, copies, members)).length,
  };
}

const oneAz = (members: Member[]) => [...segmentsByAz(members).values()];
const azPlusTwo = (members: Member[]) =>
  oneAz(members).flatMap((lost) =>
    subsetsOf(survivorsOf(members, lost).join("")).filter((more) => more.length === 2)
      .map((more) => [...lost, ...more])
  );
const nodes = (count: number) => subsetsOf("ABCDEF").filter((set) => set.length === count);

describe("six like members, two in each of three AZs", () => {
  const six = membersDrawn("AB CD EF");

  it("one or two copies lost: writes and reads go on", () => {
    assertEquals(left(six, fourOfSix, nodes(1)), { losses: 6, write: 6, read: 6 });
    assertEquals(left(six, fourOfSix, nodes(2)), { losses: 15, write: 15, read: 15 });
  });

  it("any of the 3 AZs lost: writes and reads go on", () => {
    assertEquals(left(six, fourOfSix, oneAz(six)), { losses: 3, write: 3, read: 3 });
  });

  it("AZ+1, or any three copies lost: reads go on, writes do not", () => {
    assertEquals(left(six, fourOfSix, azPlusOne(six)), { losses: 12, write: 0, read: 12 });
    assertEquals(left(six, fourOfSix, nodes(3)), { losses: 20, write: 0, read: 20 });
  });

  it("AZ+2, or any four copies lost: neither", () => {
    assertEquals(left(six, fourOfSix, azPlusTwo(six)), { losses: 18, write: 0, read: 0 });
    assertEquals(left(six, fourOfSix, nodes(4)), { losses: 15, write: 0, read: 0 });
  });
});

describe("one full and one tail segment in each AZ", () => {
  const mixed = membersDrawn("AB CD EF", "ACE");

  it("AZ lost: both go on; AZ+1: reads only; AZ+2: neither", () => {
    assertEquals(left(mixed, fullAndTail, oneAz(mixed)), { losses: 3, write: 3, read: 3 });
    assertEquals(left(mixed, fullAndTail, azPlusOne(mixed)), { losses: 12, write: 0, read: 12 });
    assertEquals(left(mixed, fullAndTail, azPlusTwo(mixed)), { losses: 18, write: 0, read: 0 });
  });

  it("of 20 losses of three copies, 18 leave reads, the tails leave both, the fulls neither", () => {
    assertEquals(left(mixed, fullAndTail, nodes(3)), { losses: 20, write: 1, read: 19 });
    assertEquals(left(mixed, fullAndTail, ["BDF"]), { losses: 1, write: 1, read: 1 });
    assertEquals(left(mixed, fullAndTail, ["ACE"]), { losses: 1, write: 0, read: 0 });
  });
});

describe("two full segments in one AZ, fulls A, B and C", () => {
  const uneven = membersDrawn("AB CD EF", "ABC");

  it("AZ lost: both go on", () => {
    assertEquals(left(uneven, fullAndTail, oneAz(uneven)), { losses: 3, write: 3, read: 3 });
  });

  it("AZ+1: of 12 losses, EF and D leaves all fulls and both, AB and C leaves neither", () => {
    assertEquals(left(uneven, fullAndTail, azPlusOne(uneven)), { losses: 12, write: 1, read: 11 });
    assertEquals(left(uneven, fullAndTail, ["EFD"]), { losses: 1, write: 1, read: 1 });
    assertEquals(left(uneven, fullAndTail, ["ABC"]), { losses: 1, write: 0, read: 0 });
  });
});

describe("other rules", () => {
  it("3 of 4 after an AZ is gone: one more copy lost, writes and reads go on", () => {
    const four = membersDrawn("AB CD");
    assertEquals(left(four, threeOfFour, [..."ABCD"]), { losses: 4, write: 4, read: 4 });
  });

  it("two of three: any AZ+1 leaves a single copy, and neither", () => {
    const three = membersDrawn("A B C");
    assertEquals(left(three, twoOfThree, azPlusOne(three)), { losses: 6, write: 0, read: 0 });
  });
});

describe("placement", () => {
  it("AZ+1 of six in three AZs: each AZ with each copy outside it", () => {
    assertEquals(
      setsAsWords(azPlusOne(membersDrawn("AB CD EF"))),
      "ABC ABD ABE ABF CDA CDB CDE CDF EFA EFB EFC EFD".split(" "),
    );
  });
});

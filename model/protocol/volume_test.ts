import { assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Member } from "./terms.ts";
import { play } from "../search/testing/machines.ts";
import { membersDrawn, setsAsWords, subsetsOf } from "../search/testing/small_volumes.ts";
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
  sixCopies,
  sixWithTails,
  threeCopies,
  type VolumeLayout,
} from "./layout.ts";
import { volume } from "./volume.ts";
import { type VolumeContext } from "./volume_state.ts";

const shapes: readonly GroupShape[] = [sixCopies, sixWithTails, threeCopies];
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

describe("a new volume spreads its segments evenly over AZs, and sets quorum sizes to match", () => {
  it("a volume has no storage before it is created, and can be created only once", () => {
    assertEquals(play(volume).context.groups, {});
    assertFalse(play(volume, create({ groups: {} })).can(create({ groups: { "1": sixCopies } })));
  });

  it("a volume spreads the six or three segments of a protection group evenly over three AZs", () => {
    assertEquals(shapes.map((shape) => perAz(shape, () => true)), [
      [2, 2, 2],
      [2, 2, 2],
      [1, 1, 1],
    ]);
  });

  it("a protection group of five has one segment in each of five AZs, with 3-of-5 quorums", () => {
    const five = { summary: "", copies: [1, 1, 1, 1, 1], ...threeOfFive };
    const { members, ...rules } = groupOf(created({ "1": five }).groups["1"]!);
    assertEquals(
      members.map(({ segment, az }) => `${segment}@${az}`).join(" "),
      "a1@A b1@B c1@C d1@D e1@E",
    );
    assertEquals(rules, threeOfFive);
  });

  it("a protection group of three full and three tail segments has one of each kind in each AZ", () => {
    assertEquals(perAz(sixWithTails, (kind) => kind === "full"), [1, 1, 1]);
    assertEquals(perAz(sixWithTails, (kind) => kind === "tail"), [1, 1, 1]);
  });

  it("a new volume gives each protection group the quorum rules that match its number and kinds of segments", () => {
    const rules = [fourOfSix, fullAndTail, twoOfThree];
    shapes.forEach((shape, nth) => {
      const { members: _, ...kept } = groupOf(created({ "1": shape }).groups["1"]!);
      assertEquals(kept, rules[nth]);
    });
  });

  it("each segment of a volume has a unique name that starts with its AZ", () => {
    const { groups } = created({ "1": sixCopies, "2": sixWithTails, "3": sixCopies });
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

describe("six segments in three AZs stay writable after losing an AZ, and readable after losing one more segment", () => {
  const six = membersDrawn("AB CD EF");

  it("a protection group of six keeps its write and read quorums after losing any two segments", () => {
    assertEquals(left(six, fourOfSix, nodes(1)), { losses: 6, write: 6, read: 6 });
    assertEquals(left(six, fourOfSix, nodes(2)), { losses: 15, write: 15, read: 15 });
  });

  it("a protection group of six keeps its write and read quorums after losing any AZ", () => {
    assertEquals(left(six, fourOfSix, oneAz(six)), { losses: 3, write: 3, read: 3 });
  });

  it("a protection group of six can read but not write after losing any three segments, such as an AZ plus one", () => {
    assertEquals(left(six, fourOfSix, azPlusOne(six)), { losses: 12, write: 0, read: 12 });
    assertEquals(left(six, fourOfSix, nodes(3)), { losses: 20, write: 0, read: 20 });
  });

  it("a protection group of six can neither read nor write after losing any four segments, such as an AZ plus two", () => {
    assertEquals(left(six, fourOfSix, azPlusTwo(six)), { losses: 18, write: 0, read: 0 });
    assertEquals(left(six, fourOfSix, nodes(4)), { losses: 15, write: 0, read: 0 });
  });
});

describe("one full and one tail segment per AZ stay writable after an AZ loss, and readable after one more loss", () => {
  const mixed = membersDrawn("AB CD EF", "ACE");

  it("three full and three tail segments stay writable with an AZ down, and readable with one more segment down", () => {
    assertEquals(left(mixed, fullAndTail, oneAz(mixed)), { losses: 3, write: 3, read: 3 });
    assertEquals(left(mixed, fullAndTail, azPlusOne(mixed)), { losses: 12, write: 0, read: 12 });
    assertEquals(left(mixed, fullAndTail, azPlusTwo(mixed)), { losses: 18, write: 0, read: 0 });
  });

  it("when three of six full and tail segments are lost, reads need one full segment and writes need all three", () => {
    assertEquals(left(mixed, fullAndTail, nodes(3)), { losses: 20, write: 1, read: 19 });
    assertEquals(left(mixed, fullAndTail, ["BDF"]), { losses: 1, write: 1, read: 1 });
    assertEquals(left(mixed, fullAndTail, ["ACE"]), { losses: 1, write: 0, read: 0 });
  });
});

describe("a protection group with two of its three full segments in one AZ survives an AZ loss, but not every further loss", () => {
  const uneven = membersDrawn("AB CD EF", "ABC");

  it("a protection group with two of its three full segments in one AZ can read and write after losing any AZ", () => {
    assertEquals(left(uneven, fullAndTail, oneAz(uneven)), { losses: 3, write: 3, read: 3 });
  });

  it("a protection group with two of its three full segments in one AZ is unreadable if it loses that AZ and the third", () => {
    assertEquals(left(uneven, fullAndTail, azPlusOne(uneven)), { losses: 12, write: 1, read: 11 });
    assertEquals(left(uneven, fullAndTail, ["EFD"]), { losses: 1, write: 1, read: 1 });
    assertEquals(left(uneven, fullAndTail, ["ABC"]), { losses: 1, write: 0, read: 0 });
  });
});

it("a protection group of four with 3-of-4 writes keeps its write and read quorums after losing one segment", () => {
  const four = membersDrawn("AB CD");
  assertEquals(left(four, threeOfFour, [..."ABCD"]), { losses: 4, write: 4, read: 4 });
});

it("a protection group of three with 2-of-3 quorums has no quorum after losing an AZ and one more segment", () => {
  const three = membersDrawn("A B C");
  assertEquals(left(three, twoOfThree, azPlusOne(three)), { losses: 6, write: 0, read: 0 });
});

it("the list of 'one AZ plus one more segment' failures pairs each AZ with each segment outside it", () => {
  assertEquals(
    setsAsWords(azPlusOne(membersDrawn("AB CD EF"))),
    "ABC ABD ABE ABF CDA CDB CDE CDF EFA EFB EFC EFD".split(" "),
  );
});

import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../../traces/mod.ts";
import {
  exampleTrace,
  FULL_AND_TAIL,
  SIX_COPIES,
  THREE_COPIES,
  TWO_GROUPS,
} from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import {
  assertVerdict,
  forEachSegment,
  type Verdict,
  verdictOn,
  verdictText,
} from "../testing/verdicts.ts";
import { TraceChecker } from "../trace_checker.ts";
import { View } from "../view.ts";

const OLD = "{a1,a2,b1,b2,c1,c2}";
const NEW = "{a1,a2,b1,b2,c1,c3}";
const SEVEN = "members=a1@A,a2@A,b1@B,b2@B,c1@C,c2@C,c3@C";
/** c2 is under suspicion, c3 is to stand in for it. */
const JOINT = `group pg=p0 ${SEVEN} write=4/${OLD}&4/${NEW} read=3/${OLD}|3/${NEW}`;
const FINAL = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c3@C write=4/all read=3/all";
const DEGRADED = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B write=3/all read=2/all";
const KINDS = "write,store,gossip,crash,disk-loss";
const RECORD = "write lsn=1 pg=p0 prev=0 cpl";

describe("quorums that meet", () => {
  it("are those of every published rule", () => {
    for (const code of ["Q1", "Q2", "Q4", "Q5", "Q6"]) {
      for (const header of [SIX_COPIES, FULL_AND_TAIL]) {
        assertVerdict("holds", code, "group", header);
      }
    }
    for (const code of ["Q1", "Q2", "Q4", "Q5"]) {
      assertVerdict("holds", code, "group", TWO_GROUPS);
    }
  });

  it("fail when a read may do without a full segment", () => {
    const plain = FULL_AND_TAIL.replace("read=3/all&1/full", "read=3/all");
    assertVerdict("{a1, b1, c1} and read quorum {a2, b2, c2}", "Q1", "group", plain);
  });
});

describe("a change of members", () => {
  const onOld = [SIX_COPIES, RECORD, ...forEachSegment("store", "b2 b1 c1 c2", "lsn=1")];

  it("goes by a joint configuration, and on once the newcomer has what was durable", () => {
    const steps = [...onOld, JOINT, "gossip seg=c3 from=c1 lsn=1", FINAL];
    for (const code of ["Q1", "Q2", "Q4"]) {
      assertVerdict("holds", code, KINDS, ...steps);
    }
  });

  it("may not go straight to a newcomer that has nothing", () => {
    const why = verdictText("Q1", KINDS, ...onOld, FINAL);
    assertMatch(why, /read quorum \{a1, a2, c3\} can miss what \{b1, b2, c1, c2\} made durable/);
  });

  it("may go straight to a newcomer that has everything, or when nothing was written yet", () => {
    const hydrated = [...onOld, "gossip seg=c3 from=c1 lsn=1", FINAL];
    assertVerdict("holds", "Q1", KINDS, ...hydrated);
    assertVerdict("holds", "Q1", KINDS, SIX_COPIES, FINAL);
  });

  it("is not excused where it cannot be seen who has what", () => {
    assertVerdict("can miss", "Q1", "group", SIX_COPIES, FINAL);
  });

  it("may not let either membership do for writes", () => {
    assertVerdict("no common segment", "Q1", KINDS, JOINT.replace("&4", "|4"));
  });

  it("to three of four needs each durable record on enough of the survivors", () => {
    const two = [SIX_COPIES, RECORD, ...forEachSegment("store", "a1 b1 c1 c2", "lsn=1")];
    assertVerdict("read quorum {a2, b2} can miss", "Q1", KINDS, ...two, DEGRADED);
    const spread = [...two, "gossip seg=a2 from=a1 lsn=1"];
    assertVerdict("holds", "Q1", KINDS, ...spread, DEGRADED);
  });

  it("to three of four leaves no AZ to spare, and asks for none", () => {
    assertVerdict("holds 3", "Q5", "group", SIX_COPIES, DEGRADED);
    assertVerdict("holds 12", "Q6", "group", SIX_COPIES, DEGRADED);
    assertVerdict("The loss of AZ A leaves group p0 without a write", "Q5", "group", DEGRADED);
    assertVerdict("holds 6", "Q5", "group", SIX_COPIES, DEGRADED, SIX_COPIES);
  });

  it("is judged by SCL reports where there are no others", () => {
    const scls = forEachSegment("scl", "b1 b2 c1 c2", "lsn=700");
    assertVerdict("{a1, a2, c3} can miss", "Q1", "scl", SIX_COPIES, ...scls, FINAL);
    const hydrated = [...scls, "scl seg=c3 lsn=700"];
    assertVerdict("holds", "Q1", "scl", SIX_COPIES, ...hydrated, FINAL);
  });

  it("looks at records that were forgotten since", () => {
    const [q1] = invariants.filter(({ code }) => code === "Q1");
    const checker = new TraceChecker([q1!], new View(undefined, { recent: 0 }));
    const next = ["write lsn=2 pg=p0 prev=1 cpl", "write lsn=3 pg=p0 prev=2 cpl"];
    const wiped = ["disk-loss node=a1", "disk-loss node=a2"];
    const all = forEachSegment("store", "a1 a2 b1 b2 c1 c2", "lsn=1");
    const lines = [SIX_COPIES, RECORD, ...all, ...next, ...wiped, FINAL];
    for (const { event, line } of locate(exampleTrace(KINDS, ...lines))) checker.take(event, line);
    assertEquals(checker.view.log.record(1n), undefined);
    assertMatch(checker.violations[0]!.violation.why, /read quorum \{a1, a2, c3\} can miss/);
  });

  it("may not leave two write quorums apart", () => {
    const others = "group pg=p0 members=a1@A,d1@D,d2@D,e1@E write=3/all read=2/all";
    assertVerdict("no common segment", "Q2", "group", SIX_COPIES, others);
  });
});

describe("the placement of members", () => {
  it("names each copy once, in one group", () => {
    const twice = SIX_COPIES.replace("a2@A", "a1@A");
    assertVerdict("Group p0 names segment a1 twice", "Q4", "group", twice);
    const freed = "group pg=p9 members=c2@C write=1/all read=1/all";
    assertVerdict("holds 7", "Q4", "group", SIX_COPIES, FINAL, freed);
    assertVerdict("c2 is a member of group p0 and of group p9", "Q4", "group", SIX_COPIES, freed);
    const shared = SIX_COPIES.replace("pg=p0", "pg=p9");
    assertVerdict("a1 is a member of group p0 and of group p9", "Q4", "group", SIX_COPIES, shared);
  });

  it("is asked of each membership during a change", () => {
    assertVerdict("holds 6", "Q4", "group", JOINT);
    const crowded = JOINT.replace("b1@B", "b1@C");
    assertVerdict("holds 3 members", "Q4", "group", crowded);
  });

  it("allows an AZ a third of them, where they are more than six", () => {
    const seven = "group pg=p0 members=a@A,b@A,c@B,d@B,e@C,f@C,g@C write=4/all read=4/all";
    assertVerdict("holds 3", "Q4", "group", seven);
    assertVerdict("AZ C holds 4 members", "Q4", "group", seven.replace("d@B", "d@C"));
  });

  it("gives each AZ one full segment", () => {
    const moved = FULL_AND_TAIL.replace("a2@A:tail", "a2@A").replace("b1@B", "b1@B:tail");
    assertVerdict("AZ A holds more than one full segment", "Q4", "group", moved);
    const none = FULL_AND_TAIL.replace("a1@A", "a1@A:tail");
    assertVerdict("AZ A holds no full segment", "Q4", "group", none);
    assertVerdict("The loss of a1, a2 and c1, AZ+1", "Q6", "group", moved);
  });

  it("survives AZ+1 only where AZs hold two copies: three copies do not promise it", () => {
    assertVerdict("holds 3", "Q5", "group", THREE_COPIES);
    const { verdict, unjudged } = verdictOn("Q6", "group", THREE_COPIES);
    assertEquals([verdict, unjudged], [
      "unjudged",
      "no group of the trace put it to the test",
    ]);
    assertVerdict("holds 12", "Q6", "group", SIX_COPIES);
  });
});

/** Two copies in each of three AZs, with these rules. */
const sixWith = (rules: string) => SIX_COPIES.replace("write=4/all read=3/all", rules);

/** A group of many copies, in turn in each of so many AZs. */
const manyWith = (copies: number, azs: number, rules: string) => {
  const members = Array.from({ length: copies }, (_, i) => `s${i + 1}@Z${i % azs + 1}`);
  return `group pg=p0 members=${members} ${rules}`;
};

describe("the loss of an AZ is judged against all members and the rules as written", () => {
  const AZS = "2/{a1,a2}&2/{b1,b2}|2/{a1,a2}&2/{c1,c2}|2/{b1,b2}&2/{c1,c2}";
  const HALVES = "2/{a1,a2,b1}&2/{b2,c1,c2}";
  const table: [name: string, group: string, verdicts: Readonly<Record<string, Verdict>>][] = [
    ["two named copies of one AZ", sixWith("write=2/{a1,a2} read=1/{a1,a2}"), {
      Q1: "holds 1",
      Q4: "holds 3",
      Q5: "AZ A leaves group p0 without a write quorum",
      Q6: "The loss of a1, a2 and b1, AZ+1",
    }],
    ["four named copies of two AZs", sixWith("write=4/{a1,a2,b1,b2} read=1/{a1,a2,b1,b2}"), {
      Q5: "AZ A leaves group p0 without a write quorum",
      Q6: "holds 12",
    }],
    ["two of the four are enough", sixWith("write=2/{a1,a2,b1,b2} read=3/{a1,a2,b1,b2}"), {
      Q5: "AZ A leaves group p0 without a read quorum",
      Q6: "The loss of a1, a2 and b1, AZ+1",
    }],
    ["one copy that each write needs", sixWith("write=4/all&1/{c1} read=3/all"), {
      Q5: "AZ C leaves group p0 without a write quorum",
    }],
    ["a part for each AZ", sixWith("write=1/{a1,a2}&1/{b1,b2} read=2/{a1,a2}|2/{b1,b2}"), {
      Q1: "holds 1",
      Q5: "AZ A leaves group p0 without a write quorum",
    }],
    ["most of two halves", sixWith(`write=${HALVES} read=${HALVES}`), {
      Q1: "holds 1",
      Q2: "holds 1",
      Q5: "AZ A leaves group p0 without a write quorum",
    }],
    ["two AZs of three, whichever they are", sixWith(`write=${AZS} read=${AZS}`), {
      Q1: "holds 1",
      Q2: "holds 1",
      Q4: "holds 3",
      Q5: "holds 3",
      Q6: "The loss of a1, a2 and b1, AZ+1",
      M2: "unjudged",
    }],
    [
      "one copy alone, and reads of all",
      THREE_COPIES.replace("write=2/all read=2/", "write=1/{a1} read=3/"),
      {
        Q5: "AZ A leaves group p0 without a write quorum",
      },
    ],
    ["two of seventeen", manyWith(17, 17, "write=2/all read=2/all"), {
      Q1: "write quorum {s1, s2} and read quorum {s3, s4} have no common segment",
      Q2: "write quorums {s1, s2} and {s3, s4} have no common segment",
    }],
    ["most of fifty", manyWith(50, 5, "write=26/all read=25/all"), {
      Q1: "holds 1",
      Q2: "holds 1",
      Q5: "holds 5",
      Q6: "holds 200",
    }],
    ["two thirds of three hundred", manyWith(300, 3, "write=201/all read=100/all"), {
      Q1: "holds 1",
      Q5: "AZ Z1 leaves group p0 without a write quorum",
      Q6: "holds 600",
    }],
  ];
  for (const [name, group, verdicts] of table) {
    it(name, () => {
      for (const [code, expected] of Object.entries(verdicts)) {
        assertVerdict(expected, code, "group", group);
      }
    });
  }

  it("of an acknowledged commit, too, among hundreds of copies", () => {
    const acked = (
      copies: string,
    ) => [
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit",
      ...forEachSegment("store", copies, "lsn=1"),
      "commit-acked txn=t1",
    ];
    const group = manyWith(300, 150, "write=2/all read=299/all");
    const judge = (expected: Verdict, copies: string) =>
      assertVerdict(expected, "D1", "write,store,commit-acked", group, ...acked(copies));
    judge("the loss of s1, s151 and s2 takes LSN 1 away for good", "s1 s2");
    judge("holds 1", "s1 s2 s3");
  });

  it("also after a copy has moved to another AZ", () => {
    const joint = "write=2/{a1,b1,c1}&2/{a1,b1,d1} read=2/{a1,b1,c1}|2/{a1,b1,d1}";
    const moved = "group pg=p0 members=a1@A,b1@B,d1@D";
    assertVerdict(
      "holds 7",
      "Q5",
      "group",
      THREE_COPIES,
      `group pg=p0 members=a1@A,b1@B,c1@C,d1@D ${joint}`,
    );
    const all = `${moved} write=3/all read=1/all`;
    assertVerdict("AZ A leaves", "Q5", "group", THREE_COPIES, all);
  });
});

it("rules that nobody can meet are unjudged with the reason", () => {
  const never = THREE_COPIES.replace("write=2/all", "write=2/{a1,z9}");
  assertMatch(verdictOn("Q1", "group", never).unjudged!, /members .* do not meet its rules/);
});

describe("rules with too many sets to compare", () => {
  // Of sixty copies each is in several of sixty overlapping sets.
  const copy = (i: number) => `s${i % 60 + 1}`;
  const sets = Array.from(
    { length: 60 },
    (_, i) => `1/{${copy(i * 7)},${copy(i * 11 + 3)},${copy(i * i)}}`,
  ).join("&");
  const first = (count: number) => `{${Array.from({ length: count }, (_, i) => `s${i + 1}`)}}`;
  const [one, other] = [`31/${first(60)}&${sets}`, `30/${first(59)}&${sets}`];
  const group = (write: string, read: string) => manyWith(61, 6, `write=${write} read=${read}`);

  it("are unjudged with the reason", () => {
    assertMatch(verdictOn("Q1", "group", group(one, other)).unjudged!, /too many different sets/);
    assertVerdict("unjudged", "Q2", "group", group(`${one}|${other}`, one));
  });

  it("are unjudged in a joint membership", () => {
    const joint = `${other}|${one}&1/{s61}`;
    assertVerdict("unjudged", "M2", "group", group(joint, joint));
  });

  it("count no check for a change from one to the other", () => {
    for (const code of ["Q1", "Q2"]) {
      assertVerdict(
        "holds 1",
        code,
        "group",
        group(one, `30/${first(60)}`),
        group(other, `${other}&1/all`),
      );
    }
  });
});

describe("members that name no AZ", () => {
  const rules = "write=2/all read=2/all";
  const NO_AZS = `group pg=p0 members=m1,m2,m3 ${rules}`;
  const ONE_AZ = `group pg=p0 members=m1@x,m2@x,m3@x ${rules}`;
  const commit = (copies: string) => [
    "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit",
    ...forEachSegment("store", copies, "lsn=1"),
    "commit-acked txn=t1",
  ];

  it("leave what is said of AZs unjudged, with the way to tell them", () => {
    for (const code of ["Q4", "Q5", "Q6"]) {
      assertMatch(verdictOn(code, "group", NO_AZS).unjudged!, /the AZ of m1; .* write m1@AZ/);
      assertMatch(verdictOn(code, "group", ONE_AZ).unjudged!, /same AZ, x, .* write m1 instead/);
    }
    const half = NO_AZS.replace("m1,m2", "m1@A,m2@B");
    assertMatch(verdictOn("Q5", "group", half).unjudged!, /the AZ of m3/);
  });

  it("are judged by all else", () => {
    assertVerdict("holds 1", "Q1", "group", NO_AZS);
    assertVerdict("names segment m1 twice", "Q4", "group", NO_AZS.replace("m2", "m1"));
    for (const group of [NO_AZS, ONE_AZ]) {
      assertVerdict("holds 1", "D1", "write,store,commit-acked", group, ...commit("m1 m2"));
      assertVerdict(
        "the loss of m1 takes",
        "D1",
        "write,store,commit-acked",
        group,
        ...commit("m1"),
      );
    }
  });

  it("are judged as one AZ where it can fail, or where others are known", () => {
    assertVerdict("The loss of AZ x leaves", "Q5", "group,az-down", ONE_AZ);
    const others = THREE_COPIES.replace("pg=p0", "pg=p1");
    assertVerdict("AZ x holds 3 members", "Q4", "group", others, ONE_AZ);
  });
});

describe("a PGCL", () => {
  const expect = (expected: Verdict, ...acks: readonly string[]) =>
    assertVerdict(
      expected,
      "Q3",
      "write,ack,pgcl",
      SIX_COPIES,
      RECORD,
      ...acks,
      "pgcl pg=p0 lsn=1",
    );

  it("may count an SCL for the record it covers, even if another record was acknowledged", () => {
    const later = [
      "write lsn=2 pg=p0 prev=1 cpl",
      ...forEachSegment("ack", "a1 a2 b1 b2", "lsn=2 scl=2"),
    ];
    expect("holds 1", ...later);
    expect("no segment ack", ...later.map((line) => line.replace("scl=2", "scl=0")));
  });

  it("may not count a copy that is no member", () => {
    const { found } = verdictOn(
      "Q3",
      "write,ack,pgcl",
      SIX_COPIES,
      RECORD,
      ...forEachSegment("ack", "a1 a2 b1 z9", "lsn=1 scl=1"),
      "pgcl pg=p0 lsn=1",
    );
    assertEquals(found!.violation.given.at(-1), "others that did, and are no members: z9");
  });
});

describe("the survivors of a loss are named grammatically", () => {
  // A recorder that can see the loss of an AZ knows AZs, even if there is one only.
  const said = (code: string, line: string) =>
    verdictOn(code, "group,az-down", line).found!.violation;

  it("of one copy, and of none", () => {
    const alone = "group pg=p0 members=a1@A write=1/all read=1/all";
    assertEquals(said("Q5", alone).given, [
      "the members in AZ A: a1",
      "the members elsewhere: none",
    ]);
    assertEquals(said("Q5", alone).so[0], "no segment is there to meet the write rule of p0");
    const two = "group pg=p0 members=a1@A,b1@B write=2/all read=1/all";
    assertEquals(said("Q5", two).so[0], "b1 alone does not meet the write rule of p0");
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  FIRST_RECORD,
  FULL_AND_TAIL,
  SIX_COPIES,
  THREE_COPIES,
  TWO_GROUPS,
} from "../../testing/example_lines.ts";
import { alarmsOn, traceOf, verdictOn } from "../../testing/verdicts.ts";

const group = (members: string, write: string, read = write) =>
  `group pg=p0 members=${members} write=${write} read=${read}`;
const six = (write: string, read: string) => group("a1@A,a2@A,b1@B,b2@B,c1@C,c2@C", write, read);
const many = (count: number, azs: number) =>
  Array.from({ length: count }, (_, i) => `s${i}@Z${i % azs}`).join();
const TWO_OF_THREE_AZS = "2/{a1,a2}&2/{b1,b2}|2/{a1,a2}&2/{c1,c2}|2/{b1,b2}&2/{c1,c2}";
const FOUR = group("a1@A,a2@A,b1@B,b2@B", "3/all", "2/all");

describe("the members and rules of a group", () => {
  const table: [name: string, lines: string[], anyStore: string, onlyAurora: string][] = [
    ["four of six", [SIX_COPIES], "", ""],
    ["full and tail segments", [FULL_AND_TAIL], "", ""],
    ["two groups", [TWO_GROUPS], "", ""],
    ["an AZ is given up and taken back", [SIX_COPIES, FOUR, SIX_COPIES], "", ""],
    ["Raft without AZs", [group("a,b,c", "2/all")], "", ""],
    ["Raft in one AZ", [group("a@A,b@A,c@A", "2/all")], "", "Q4b"],
    ["Raft in two AZs", [group("a@A,b@A,c@B", "2/all")], "", ""],
    ["Raft with six voters", [six("4/all", "4/all")], "", "Q6"],
    [
      "Raft with a majority in one of three AZs",
      [group("a@A,b@A,c@A,d@B,e@C", "3/all")],
      "Q5",
      "Q4b",
    ],
    ["a bucket", [group("s3@A", "1/all")], "", ""],
    ["in-sync replicas", [group("a@A,b@B,c@C", "3/all", "1/all")], "", "Q5"],
    ["any two AZs", [six(TWO_OF_THREE_AZS, TWO_OF_THREE_AZS)], "", "Q6"],
    ["seven members cannot tolerate AZ+1", [group(many(7, 3), "4/all")], "", ""],
    ["three hundred members", [group(many(300, 3), "201/all", "100/all")], "", "Q5"],
    ["two of seventeen", [group(many(17, 17), "2/all")], "Q1 Q2", ""],
    ["a read without a full segment", [FULL_AND_TAIL.replace("&1/full", "")], "Q1", ""],
    [
      "an AZ without a full segment",
      [FULL_AND_TAIL.replace("a2@A:tail,b1@B", "a2@A,b1@B:tail")],
      "",
      "Q4b Q6",
    ],
    ["all members change at once", [THREE_COPIES, group("x,y,z", "2/all")], "Q2", ""],
    ["a segment in two groups", [THREE_COPIES, THREE_COPIES.replace("p0", "p1")], "Q4a", ""],
    [
      "a former member in another group",
      [SIX_COPIES, FOUR, group("c1", "1/all").replace("p0", "p1")],
      "",
      "",
    ],
  ];
  const violated = (codes: string) =>
    codes.match(/\S+/g)?.map((code) => `${code} violated`).sort() ?? [];
  for (const [name, lines, anyStore, onlyAurora] of table) {
    it(name, () => {
      assertEquals(alarmsOn(traceOf("group", ...lines)), violated(anyStore));
      assertEquals(
        alarmsOn(traceOf("group; profile=aurora", ...lines)),
        violated(`${anyStore} ${onlyAurora}`),
      );
    });
  }

  it("are unknown if the rules are too complex to compare", () => {
    const parts = Array.from(
      { length: 60 },
      (_, i) => `1/{s${i * 7 % 60},s${(i * 11 + 3) % 60},s${i * i % 60}}`,
    );
    const most = (count: number, of: number) =>
      [`${count}/{${Array.from({ length: of }, (_, i) => `s${i}`)}}`, ...parts].join("&");
    assertEquals(
      verdictOn("Q1", traceOf("group", group(many(61, 6), most(31, 60), most(30, 59)))),
      "unknown",
    );
  });
});

describe("an announced point", () => {
  const START = [`${THREE_COPIES} learners=d1`, FIRST_RECORD, "write lsn=2 pg=p0 prev=1 cpl"];
  const ack = (seg: string, lsn = 1, scl = lsn) => `ack seg=${seg} lsn=${lsn} scl=${scl}`;
  const store = (seg: string) => `store seg=${seg} lsn=1`;
  const ACKS = "write,ack,pgcl,recovery";
  const PGCL = "pgcl pg=p0 lsn=1";
  const table: [name: string, code: string, verdict: string, kinds: string, ...lines: string[]][] =
    [
      ["may count the SCL of an ack", "Q3", "holds", ACKS, ack("a1", 2), ack("b1", 2), PGCL],
      [
        "may not count an ack behind a gap",
        "Q3",
        "violated",
        ACKS,
        ack("a1", 2, 0),
        ack("b1"),
        PGCL,
      ],
      ["may not count the ack of a learner", "Q3", "violated", ACKS, ack("a1"), ack("d1"), PGCL],
      [
        "may count what a recovery kept",
        "Q3",
        "not-applicable",
        ACKS,
        "recovery vepoch=2 from=1",
        PGCL,
      ],
      ["may rest on an unrecorded recovery", "Q3", "unknown", "write,ack,pgcl", ack("a1"), PGCL],
      ["may rest on an unrecorded segment", "Q3", "unknown", `${ACKS} except=b1`, ack("a1"), PGCL],
      ["needs no acks that are not declared", "Q3", "not-applicable", "write,pgcl,recovery", PGCL],
      [
        "may not count the disk of a learner",
        "L3",
        "violated",
        "write,store,pgcl",
        store("a1"),
        store("d1"),
        PGCL,
      ],
      [
        "is unknown by polled positions",
        "L5b",
        "unknown",
        "write,vdl polled=scl",
        "scl seg=a1 lsn=1",
        "vdl lsn=1",
      ],
      [
        "may be at the last record",
        "L4",
        "holds",
        "write,ack,vcl",
        ack("a1", 2),
        ack("b1", 2),
        "vcl lsn=2",
      ],
      [
        "may not pass the last record",
        "L4",
        "violated",
        "write,ack,vcl",
        ack("a1", 2),
        ack("b1", 2),
        "vcl lsn=3",
      ],
      [
        "may be a recovered VDL",
        "L5c",
        "holds",
        "write,vcl,vdl,recovery",
        "recovery vepoch=2 from=1",
        "vdl lsn=1",
      ],
    ];
  for (const [name, code, verdict, kinds, ...lines] of table) {
    it(name, () => assertEquals(verdictOn(code, traceOf(kinds, ...START, ...lines)), verdict));
  }
});

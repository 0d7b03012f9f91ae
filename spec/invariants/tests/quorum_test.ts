import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  FIRST_RECORD,
  FULL_AND_TAIL,
  SIX_COPIES,
  THREE_COPIES,
  TWO_GROUPS,
} from "../../testing/example_lines.ts";
import { type Expected, nameOf, testVerdict } from "../../testing/case_table.ts";
import { alarmsOn, traceOf, verdictOn } from "../../testing/verdicts.ts";

const group = (members: string, write: string, read = write) =>
  `group pg=p0 members=${members} write=${write} read=${read}`;
const six = (write: string, read: string) => group("a1@A,a2@A,b1@B,b2@B,c1@C,c2@C", write, read);
const many = (count: number, azs: number) =>
  Array.from({ length: count }, (_, i) => `s${i}@Z${i % azs}`).join();
const TWO_OF_THREE_AZS = "2/{a1,a2}&2/{b1,b2}|2/{a1,a2}&2/{c1,c2}|2/{b1,b2}&2/{c1,c2}";
const FOUR = group("a1@A,a2@A,b1@B,b2@B", "3/all", "2/all");

describe("the quorum invariants accept safe protection group configurations, and flag unsafe ones", () => {
  // deno-fmt-ignore
  const table: [name: string, lines: string[], anyStore: string, onlyAurora: string][] = [
    ["a 4-of-6 write quorum with a 3-of-6 read quorum", [SIX_COPIES], "", ""],
    ["a protection group of three full and three tail segments", [FULL_AND_TAIL], "", ""],
    ["a volume of two protection groups with majority quorums", [TWO_GROUPS], "", ""],
    ["dropping an AZ from a protection group and adding it back",
      [SIX_COPIES, FOUR, SIX_COPIES], "", ""],
    ["a Raft group without AZs", [group("a,b,c", "2/all")], "", ""],
    ["a Raft group in one AZ", [group("a@A,b@A,c@A", "2/all")], "", "Q4b"],
    ["a Raft group in two AZs", [group("a@A,b@A,c@B", "2/all")], "", ""],
    ["a Raft group of six voters", [six("4/all", "4/all")], "", "Q6"],
    ["a Raft group with a majority in one of three AZs",
      [group("a@A,b@A,c@A,d@B,e@C", "3/all")], "Q5", "Q4b"],
    ["a protection group whose only member is an object storage bucket",
      [group("s3@A", "1/all")], "", ""],
    ["a protection group that writes to all and reads from one",
      [group("a@A,b@B,c@C", "3/all", "1/all")], "", "Q5"],
    ["a quorum of any two whole AZs", [six(TWO_OF_THREE_AZS, TWO_OF_THREE_AZS)], "", "Q6"],
    ["a majority of seven members, which need not survive losing an AZ and one more node,",
      [group(many(7, 3), "4/all")], "", ""],
    ["a 201-of-300 write quorum over three AZs",
      [group(many(300, 3), "201/all", "100/all")], "", "Q5"],
    ["a 2-of-17 quorum", [group(many(17, 17), "2/all")], "Q1 Q2", ""],
    ["a read quorum without a full segment",
      [FULL_AND_TAIL.replace("&1/full", "")], "Q1", ""],
    ["an AZ without a full segment",
      [FULL_AND_TAIL.replace("a2@A:tail,b1@B", "a2@A,b1@B:tail")], "", "Q4b Q6"],
    ["replacing all members at once", [THREE_COPIES, group("x,y,z", "2/all")], "Q2", ""],
    ["a segment in two protection groups",
      [THREE_COPIES, THREE_COPIES.replace("p0", "p1")], "Q4a", ""],
    ["moving a former member to another protection group",
      [SIX_COPIES, FOUR, group("c1", "1/all").replace("p0", "p1")], "", ""],
  ];
  const violated = (codes: string) =>
    codes.match(/\S+/g)?.map((code) => `${code} violated`).sort() ?? [];
  const namesOf = (codes: string) => codes.split(" ").map(nameOf).join(" and ");
  for (const [name, lines, anyStore, onlyAurora] of table) {
    const outcomes = [
      anyStore && namesOf(anyStore),
      onlyAurora && `${namesOf(onlyAurora)} in Aurora only`,
    ];
    it(`${name} violates ${outcomes.filter(Boolean).join(", and ") || "no quorum invariant"}`, () => {
      assertEquals(alarmsOn(traceOf("group", ...lines)), violated(anyStore));
      assertEquals(
        alarmsOn(traceOf("group; profile=aurora", ...lines)),
        violated(`${anyStore} ${onlyAurora}`),
      );
    });
  }

  it('the monitor reports "unknown" if read and write quorum rules are too complex to test for overlap', () => {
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

describe("a writer may announce a PGCL, VCL or VDL only if a write quorum supports it", () => {
  const START = [`${THREE_COPIES} learners=d1`, FIRST_RECORD, "write lsn=2 pg=p0 prev=1 cpl"];
  const ack = (seg: string, lsn = 1, scl = lsn) => `ack seg=${seg} lsn=${lsn} scl=${scl}`;
  const store = (seg: string) => `store seg=${seg} lsn=1`;
  const ACKS = "write,ack,pgcl,recovery";
  const PGCL = "pgcl pg=p0 lsn=1";
  type Row = [situation: string, code: string, Expected, kinds: string, ...lines: string[]];
  // deno-fmt-ignore
  const table: Row[] = [
    ["a protection group's PGCL counts a record that the SCL of a later ack covers",
      "Q3", "holds", ACKS, ack("a1", 2), ack("b1", 2), PGCL],
    ["a protection group's PGCL counts a record that a segment's later ack skips",
      "Q3", "violated", ACKS, ack("a1", 2, 0), ack("b1"), PGCL],
    ["a protection group's PGCL counts the ack of a learner",
      "Q3", "violated", ACKS, ack("a1"), ack("d1"), PGCL],
    ["a protection group's PGCL covers only records that a recovery kept",
      "Q3", "not-applicable", ACKS, "recovery vepoch=2 from=1", PGCL],
    ["a protection group's PGCL lacks acks, and recoveries are not recorded",
      "Q3", "unknown", "write,ack,pgcl", ack("a1"), PGCL],
    ["a protection group's PGCL lacks the ack of a segment that is not recorded",
      "Q3", "unknown", `${ACKS} except=b1`, ack("a1"), PGCL],
    ["the trace does not record acks", "Q3", "not-applicable", "write,pgcl,recovery", PGCL],
    ["the quorum of a record includes a learner", "L3", "violated",
      "write,store,pgcl", store("a1"), store("d1"), PGCL],
    ["the SCLs of the segments are only polled", "L5b", "unknown",
      "write,vdl polled=scl", "scl seg=a1 lsn=1", "vdl lsn=1"],
    ["VCL is the last record, which a quorum has acknowledged",
      "L4", "holds", "write,ack,vcl", ack("a1", 2), ack("b1", 2), "vcl lsn=2"],
    ["VCL is above the last written record", "L4", "violated",
      "write,ack,vcl", ack("a1", 2), ack("b1", 2), "vcl lsn=3"],
    ["the writer announces the VDL that its recovery found", "L5c", "holds",
      "write,vcl,vdl,recovery", "recovery vepoch=2 from=1", "vdl lsn=1"],
  ];
  for (const [situation, code, verdict, kinds, ...lines] of table) {
    testVerdict(code, verdict, situation, traceOf(kinds, ...START, ...lines));
  }
});

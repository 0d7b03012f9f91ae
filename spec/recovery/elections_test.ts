import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import { type RaftFault, type RaftRecorder, raftRun } from "../testing/raft_runs.ts";
import { checkText } from "../testing/verdicts.ts";

/** The invariants that a trace violates, by code. */
function violatedBy(header: string, lines: string): string {
  const checker = checkText(`trace version=1 clock=order ${header}\n${lines.trim()}\n`);
  return checker.finish().filter(({ verdict }) => verdict === "violated")
    .map(({ invariant }) => invariant.code).join(" ");
}

/** Lines of a log, one word or two for each: `s1:2/2` is an SCL, `s1@4` a volume epoch. */
function lines(text: string): string {
  return text.trim().split(/\s*\n\s*/).flatMap((line) =>
    /^\w+[:@]/.test(line)
      ? line.split(" ").map((word) => {
        const [, seg, sign, value] = /(\w+)([:@])(.*)/.exec(word)!;
        return sign === ":"
          ? `scl seg=${seg} lsn=${value}`
          : `volume-epoch vepoch=${value} seg=${seg}`;
      })
      : [line]
  ).join("\n");
}

const FIVE = `declares kinds=write,scl,volume-epoch,recovery,commit-acked
  group pg=1 members=s1@1,s2@2,s3@3,s4@4,s5@5 write=3/all read=3/all`;

const elected = (vepoch: number, voters: string, last: string, to: string) =>
  `${voters.split(",").map((voter) => `${voter}@${vepoch}`).join(" ")}
  recovery vepoch=${vepoch} responders=${voters} vcl=${last} vdl=${last} from=${last} to=${to}`;

/** Figure 8 of the Raft paper, (a) to (c), up to where the leader of term 4 copies the entry of term 2. */
function figure8(entry: (term: number, index: number) => string): string {
  const [one, two, other] = [entry(1, 1), entry(2, 2), entry(3, 2)];
  const to = (term: number) => one.includes("/") ? `${term}/0` : "2";
  return `${FIVE}
  write lsn=${one} pg=1 prev=0 cpl
  s1:${one} s2:${one} s3:${one} s4:${one} s5:${one}
  ${elected(2, "s1,s2,s3", one, to(2))}
  write lsn=${two} pg=1 prev=${one} txn=x cpl commit
  s1:${two} s2:${two}
  ${elected(3, "s3,s4,s5", one, to(3))}
  write lsn=${other} pg=1 prev=${one} txn=y cpl commit
  s5:${other}
  ${elected(4, "s1,s2,s3", two, to(4))}
  s3:${two}`;
}

const FORMS = [
  ["", (term: number, index: number) => `${term}/${index}`],
  ["terms", (_: number, index: number) => `${index}`],
] as const;

describe("Figure 8 of the Raft paper", () => {
  for (const [header, entry] of FORMS) {
    const to = header === "" ? "5/0" : "3";
    const told = (more: string) => violatedBy(header, lines(`${figure8(entry)}\n${more}`));
    const [two, other, three] = [entry(2, 2), entry(3, 2), entry(4, 3)];

    it(`is right while nothing is lost that was acknowledged (LSNs such as ${two})`, () => {
      assertEquals(told(""), "");
      // (d): the entry of term 2 is on a majority, and overwritten all the same.
      assertEquals(told(`${elected(5, "s3,s4,s5", other, to)}\ns1:${other} s2:${other}`), "");
      // (e): a record of term 4 settles it.
      const settled = `write lsn=${three} pg=1 prev=${two} cpl
        s1:${three} s2:${three} s3:${three}
        commit-acked txn=x scn=${two}`;
      assertEquals(told(settled), "");
    });

    it(`is wrong where copies of an old term were counted (LSNs such as ${two})`, () => {
      const lost = `commit-acked txn=x scn=${two}\n${elected(5, "s3,s4,s5", other, to)}`;
      assertEquals(told(lost), "D1 R7");
    });
  }
});

const THREE = `declares kinds=KINDS
  group pg=1 members=a@A,b@B,c@C write=2/all read=2/all`;

/** A leader writes LSN 40 for t2 on c alone; the next one writes it again for t3, on a. */
const TIMELINES = `${
  THREE.replace("KINDS", "write,scl,volume-epoch,recovery,truncate,commit-acked")
}
  write lsn=20 pg=1 prev=0 txn=t1 cpl commit
  a:20 b:20
  commit-acked txn=t1 scn=20
  write lsn=40 pg=1 prev=20 txn=t2 cpl commit
  c:40
  a@2 b@2
  truncate seg=a vepoch=2 from=20 to=40
  truncate seg=b vepoch=2 from=20 to=40
  recovery vepoch=2 responders=a,b vcl=20 vdl=20 from=20 to=40
  write lsn=40 pg=1 prev=20 txn=t3 cpl commit
  a:40`;

describe("the election of a leader", () => {
  const header = THREE.replace("KINDS", "write,scl,volume-epoch,recovery,truncate");
  const first = `write lsn=1/1 pg=1 prev=0 cpl
    a:1/1 b:1/1
    ${elected(2, "a,b", "1/1", "2/0")}`;

  it("needs nobody to truncate anything before it writes", () => {
    const next = "write lsn=2/2 pg=1 prev=1/1 cpl\na:2/2 b:2/2";
    assertEquals(violatedBy("", lines(`${header}\n${first}\n${next}`)), "");
    // Where a store gives no LSN again, the next recovery has to know what this one annuls.
    assertEquals(violatedBy("", lines(`${header}\nlal records=99\n${first}\n${next}`)), "R9");
  });
});

describe("an LSN that a new leader reuses", () => {
  const told = (more: string) => violatedBy("terms", lines(`${TIMELINES}\n${more}`));
  const acked = "commit-acked txn=t3 scn=40";

  it("names another record, on the copies that have that one", () => {
    assertEquals(told(`b:40\n${acked}`), "");
    assertEquals(told(`c:40\n${acked}`), "C1 C2 D1");
    assertEquals(told(`truncate seg=c vepoch=2 from=20 to=40\nc:40\n${acked}`), "");
  });

  it("does not bring back what had it before", () => {
    assertEquals(told("b:40\ncommit-acked txn=t2 scn=40"), "D1");
  });

  it("is no excuse for a copy that keeps the old record and goes on", () => {
    assertEquals(told("write lsn=60 pg=1 prev=40 cpl\nc:60"), "R1");
    assertEquals(told("write lsn=60 pg=1 prev=40 cpl\nc:20 c:60"), "");
  });

  it("is given once in a term", () => {
    assertEquals(told("write lsn=40 pg=1 prev=20 cpl"), "L1 L7");
    assertEquals(told("write lsn=15 pg=1 prev=40 cpl"), "L1");
  });

  it("may replace a commit only if that was not acknowledged", () => {
    const third = (from: number) =>
      `b@3 c@3
      recovery vepoch=3 responders=b,c vcl=${from} vdl=${from} from=${from} to=40
      write lsn=41 pg=1 prev=${from} cpl`;
    assertEquals(told(third(20)), "");
    assertEquals(told(third(40)), ""); // c has that of t2, and is elected
    assertEquals(told(`b:40\n${acked}\n${third(20)}`), "D1 R7");
    assertEquals(told(`b:40\n${acked}\n${third(40)}`), "");
  });
});

const STORES = `${THREE.replace("KINDS", "write,store,scl,volume-epoch,recovery,vdl,commit-acked")}
  write lsn=1/1 pg=1 prev=0 cpl
  store seg=a lsn=1/1
  store seg=b lsn=1/1
  vdl lsn=1/1
  write lsn=1/2 pg=1 prev=1/1 txn=x cpl commit
  store seg=a lsn=1/2
  ${elected(2, "b,c", "1/1", "2/0")}`;

describe("a leader that nobody follows any more", () => {
  const told = (more: string) => violatedBy("", lines(`${STORES}\n${more}`));
  const next = `write lsn=2/2 pg=1 prev=1/1 cpl
    store seg=b lsn=2/2
    store seg=c lsn=1/1
    store seg=c lsn=2/2`;

  it("may write on, and copies may tell of that", () => {
    const late = "write lsn=1/3 pg=1 prev=1/2 cpl\nstore seg=a lsn=1/3\na:1/3";
    assertEquals(told(`${late}\n${next}`), "");
    assertEquals(told(`${next}\n${late}\nb:2/2 vdl lsn=2/2`.replace(" vdl", "\nvdl")), "");
  });

  it("follows the next one by replacing what that does not have", () => {
    assertEquals(told(`${next}\na@2\nstore seg=a lsn=2/2\na:2/2`), "");
    const more = "write lsn=2/3 pg=1 prev=2/2 cpl\nstore seg=a lsn=2/3\na:2/3";
    assertEquals(told(`${next}\na@2\n${more}`), "L2");
  });

  it("cannot have its commits acknowledged", () => {
    assertEquals(told(`${next}\ncommit-acked txn=x scn=1/2`), "C1 D1");
  });

  it("may come back, and go on with what it has", () => {
    const back = `${elected(3, "a,c", "1/2", "2/FFFFFFFF")}
      store seg=c lsn=1/1
      store seg=c lsn=1/2
      write lsn=3/3 pg=1 prev=1/2 cpl
      store seg=a lsn=3/3
      store seg=c lsn=3/3
      vdl lsn=3/3
      commit-acked txn=x scn=1/2`;
    assertEquals(told(back), "");
    assertEquals(told(`${next}\nvdl lsn=2/2\n${back}`), "R7");
  });
});

describe("with indexes for LSNs, no invariant is violated by a leader that", () => {
  const RUNS = {
    "writes on after the votes of the next, which gives that index again": `
      declares kinds=volume-epoch,write,store
      group pg=p members=a,b,c write=2/all read=2/all
      volume-epoch vepoch=1 seg=a by=a
      volume-epoch vepoch=1 seg=b by=b
      write lsn=1 pg=p prev=0 cpl by=a
      store seg=a lsn=1 vepoch=1 by=a
      store seg=b lsn=1 vepoch=1 by=b
      store seg=c lsn=1 vepoch=1 by=c
      volume-epoch vepoch=2 seg=b by=b
      volume-epoch vepoch=2 seg=c by=c
      write lsn=2 pg=p prev=1 cpl by=a
      store seg=a lsn=2 vepoch=1 by=a
      write lsn=2 pg=p prev=1 cpl by=b
      store seg=b lsn=2 vepoch=2 by=b
      store seg=c lsn=2 vepoch=2 by=c`,
    "is elected after the next one has written": `
      declares kinds=volume-epoch,recovery,write,store
      group pg=p members=a,b,c write=2/all read=2/all
      volume-epoch vepoch=1 seg=a by=a
      volume-epoch vepoch=1 seg=b by=b
      volume-epoch vepoch=2 seg=b by=b
      volume-epoch vepoch=2 seg=c by=c
      recovery vepoch=2 responders=b,c vcl=0 vdl=0 from=0 to=0 by=b
      write lsn=1 pg=p prev=0 cpl by=b
      store seg=b lsn=1 vepoch=2 by=b
      store seg=c lsn=1 vepoch=2 by=c
      recovery vepoch=1 responders=a,b vcl=0 vdl=0 from=0 to=0 by=a
      write lsn=1 pg=p prev=0 cpl by=a
      store seg=a lsn=1 vepoch=1 by=a`,
    "is elected late, and reports its own record": `
      declares kinds=ack,commit-acked,commit-requested,crash,recovery,restart,scl,store,vdl,write
      group pg=p members=m1,m2,m3 write=2/all read=2/all
      recovery vepoch=2 responders=m2,m3 vcl=0 vdl=0 from=0 to=0 by=m2
      write lsn=1 pg=p prev=0 cpl by=m2
      store seg=m2 lsn=1 vepoch=2 by=m2
      scl seg=m2 lsn=1 by=m2
      ack seg=m2 lsn=1 scl=1 vepoch=2 by=m2
      recovery vepoch=1 responders=m1,m2 vcl=0 vdl=0 from=0 to=0 by=m1
      write lsn=1 pg=p prev=0 cpl by=m1
      store seg=m1 lsn=1 vepoch=1 by=m1
      scl seg=m1 lsn=1 by=m1`,
    "acknowledges the record that took the place of its own, and is elected again": `
      declares kinds=volume-epoch,write,ack,commit-acked
      group pg=p members=a,b,c write=2/all read=2/all
      volume-epoch vepoch=1 seg=a by=a
      volume-epoch vepoch=1 seg=b by=b
      write lsn=1 pg=p prev=0 cpl by=b
      volume-epoch vepoch=2 seg=a by=a
      volume-epoch vepoch=2 seg=c by=c
      volume-epoch vepoch=2 seg=b by=b
      write lsn=1 pg=p prev=0 txn=t cpl commit by=a
      ack seg=a lsn=1 scl=1 vepoch=2 by=a
      ack seg=b lsn=1 scl=1 vepoch=2 by=a
      ack seg=c lsn=1 scl=1 vepoch=2 by=a
      commit-acked txn=t scn=1 by=a
      volume-epoch vepoch=3 seg=b by=b
      volume-epoch vepoch=3 seg=c by=c
      write lsn=2 pg=p prev=1 cpl by=b
      ack seg=b lsn=2 scl=2 vepoch=3 by=b
      ack seg=c lsn=2 scl=2 vepoch=3 by=b
      write lsn=3 pg=p prev=2 cpl by=b`,
    "writes its first record when the next election is under way": `
      declares kinds=ack,commit-acked,crash,volume-epoch,write
      group pg=p members=m1,m2,m3 write=2/all read=2/all
      volume-epoch vepoch=1 seg=m3 by=m3
      volume-epoch vepoch=1 seg=m2 by=m2
      volume-epoch vepoch=1 seg=m1 by=m1
      volume-epoch vepoch=2 seg=m1 by=m1
      volume-epoch vepoch=2 seg=m2 by=m2
      write lsn=1 pg=p prev=0 cpl by=m3
      ack seg=m3 lsn=1 scl=1 vepoch=1 by=m3
      write lsn=1 pg=p prev=0 cpl by=m1`,
    "is elected again, and nothing tells of leaders": `
      declares kinds=commit-acked,commit-requested,store,write
      group pg=p members=m1,m2,m3 write=2/all read=2/all
      write lsn=1 pg=p prev=0 cpl by=m1
      store seg=m1 lsn=1 vepoch=1 by=m1
      write lsn=1 pg=p prev=0 cpl by=m2
      store seg=m2 lsn=1 vepoch=2 by=m2
      write lsn=2 pg=p prev=1 cpl by=m1
      store seg=m1 lsn=2 vepoch=3 by=m1
      store seg=m2 lsn=1 vepoch=3 by=m2
      store seg=m2 lsn=2 vepoch=3 by=m2
      store seg=m3 lsn=1 vepoch=3 by=m3
      store seg=m3 lsn=2 vepoch=3 by=m3
      commit-requested txn=t1 by=cl
      write lsn=3 pg=p prev=2 txn=t1 cpl commit by=m1
      store seg=m1 lsn=3 vepoch=3 by=m1
      store seg=m3 lsn=3 vepoch=3 by=m3
      store seg=m2 lsn=3 vepoch=3 by=m2
      commit-acked txn=t1 scn=3 by=cl`,
    "writes on, and only stores tell of terms": `
      declares kinds=ack,crash,scl,store,write
      group pg=p members=m1,m2,m3 write=2/all read=2/all
      write lsn=1 pg=p prev=0 cpl by=m1
      store seg=m1 lsn=1 vepoch=1 by=m1
      scl seg=m1 lsn=1 by=m1
      ack seg=m1 lsn=1 scl=1 vepoch=1 by=m1
      write lsn=1 pg=p prev=0 cpl by=m2
      store seg=m2 lsn=1 vepoch=2 by=m2
      scl seg=m2 lsn=1 by=m2
      ack seg=m2 lsn=1 scl=1 vepoch=2 by=m2
      write lsn=2 pg=p prev=1 txn=t1 cpl commit by=m1
      store seg=m1 lsn=2 vepoch=1 by=m1
      scl seg=m1 lsn=2 by=m1
      ack seg=m1 lsn=2 scl=2 vepoch=1 by=m1`,
    "is deposed, learns that a kept record is durable, and answers": `
      declares kinds=open,write,store,volume-epoch,recovery,vdl,commit-acked
      group pg=g members=a,b,c write=2/all read=2/all
      open instance=a role=writer vepoch=1 by=a
      write lsn=1 pg=g prev=0 txn=t1 cpl commit by=a
      store seg=a lsn=1 vepoch=1 by=a
      store seg=b lsn=1 vepoch=1 by=b
      store seg=c lsn=1 vepoch=1 by=c
      volume-epoch vepoch=2 seg=b by=b
      volume-epoch vepoch=2 seg=c by=c
      recovery vepoch=2 responders=b,c vcl=1 vdl=1 from=1 to=1 by=b
      open instance=b role=writer vepoch=2 by=b
      vdl lsn=1 by=a
      commit-acked txn=t1 scn=1 by=a`,
    "is deposed, and gets the last ack of a quorum": `
      declares kinds=open,write,ack,commit-acked
      group pg=g members=a,b,c write=2/all read=2/all
      open instance=p role=writer vepoch=1 by=p
      write lsn=16 pg=g prev=0 txn=t1 cpl commit by=p
      ack seg=b lsn=16 scl=16 vepoch=1 by=p
      open instance=b role=writer vepoch=2 by=b
      ack seg=c lsn=16 scl=16 vepoch=1 by=p
      commit-acked txn=t1 scn=16 by=p`,
    "opens the volume again after the one before it wrote on": `
      declares kinds=open,write,store,commit-acked
      group pg=g members=a,b,c write=2/all read=2/all
      open instance=a role=writer vepoch=1 by=a
      write lsn=1 pg=g prev=0 cpl by=a
      store seg=a lsn=1 vepoch=1 by=a
      store seg=b lsn=1 vepoch=1 by=b
      store seg=c lsn=1 vepoch=1 by=c
      open instance=b role=writer vepoch=2 by=b
      write lsn=2 pg=g prev=1 txn=t1 cpl commit by=b
      write lsn=2 pg=g prev=1 cpl by=a
      store seg=b lsn=2 vepoch=2 by=b
      store seg=c lsn=2 vepoch=2 by=c
      write lsn=3 pg=g prev=2 cpl by=a
      store seg=a lsn=2 vepoch=2 by=a
      commit-acked txn=t1 scn=2 by=b
      write lsn=3 pg=g prev=2 cpl by=b
      open instance=b role=writer vepoch=3 by=b
      write lsn=3 pg=g prev=2 cpl by=b`,
    "is deposed, and followed by a standby that has not heard of that": `
      declares kinds=open,write,scl,volume-epoch,recovery,truncate
      group pg=g members=a,b,c write=2/all read=2/all
      open instance=p role=writer vepoch=1 by=p
      write lsn=8 pg=g prev=0 cpl by=p
      scl seg=a lsn=8 by=a
      volume-epoch vepoch=2 seg=b by=b
      volume-epoch vepoch=2 seg=c by=c
      recovery vepoch=2 responders=b,c vcl=0 vdl=0 from=0 to=8 by=b
      open instance=b role=writer vepoch=2 by=b
      write lsn=16 pg=g prev=0 cpl by=b
      write lsn=16 pg=g prev=8 cpl by=p
      scl seg=a lsn=16 by=a`,
    "is two terms behind, and stores its own record": `
      declares kinds=open,write,store,recovery,scl
      group pg=g members=a,b,c,d,e write=3/all read=3/all
      open instance=a role=writer vepoch=1 by=a
      write lsn=1 pg=g prev=0 cpl by=a
      store seg=a lsn=1 vepoch=1 by=a
      store seg=b lsn=1 vepoch=1 by=b
      store seg=c lsn=1 vepoch=1 by=c
      recovery vepoch=2 responders=b,c,d vcl=1 vdl=1 from=1 to=1 by=b
      open instance=b role=writer vepoch=2 by=b
      write lsn=2 pg=g prev=1 cpl by=b
      recovery vepoch=3 responders=c,d,e vcl=1 vdl=1 from=1 to=2 by=c
      open instance=c role=writer vepoch=3 by=c
      write lsn=2 pg=g prev=1 cpl by=c
      write lsn=2 pg=g prev=1 cpl by=a
      store seg=a lsn=2 vepoch=1 by=a
      scl seg=a lsn=2 by=a`,
    "writes its first records after the next one has opened the volume": `
      declares kinds=open,write,store
      group pg=g members=a,b,c write=2/all read=2/all
      open instance=a role=writer vepoch=1 by=a
      open instance=b role=writer vepoch=2 by=b
      write lsn=1 pg=g prev=0 cpl by=a
      write lsn=1 pg=g prev=0 cpl by=b
      write lsn=2 pg=g prev=1 cpl by=a
      store seg=a lsn=1 vepoch=1 by=a
      store seg=a lsn=2 vepoch=1 by=a`,
    "writes on beside one that was promoted, with no epoch told": `
      declares kinds=write,store,promote
      group pg=g members=a,b,c write=2/all read=2/all
      write lsn=8 pg=g prev=0 cpl by=p
      store seg=a lsn=8 vepoch=1 by=a
      store seg=b lsn=8 vepoch=1 by=b
      write lsn=16 pg=g prev=8 cpl by=p
      promote instance=b by=b
      write lsn=32 pg=g prev=8 cpl by=b
      write lsn=24 pg=g prev=16 cpl by=p
      store seg=a lsn=16 vepoch=1 by=a
      store seg=a lsn=24 vepoch=1 by=a`,
    "gives an LSN that a standby has reported on another timeline": `
      declares kinds=open,write,scl
      group pg=g members=a,b,c write=2/all read=2/all
      open instance=p role=writer vepoch=1 by=p
      open instance=a role=writer vepoch=2 by=a
      write lsn=16 pg=g prev=0 cpl by=a
      scl seg=a lsn=16 by=a
      scl seg=b lsn=16 by=b
      write lsn=24 pg=g prev=0 cpl by=p
      scl seg=c lsn=24 by=c
      open instance=b role=writer vepoch=3 by=b
      write lsn=24 pg=g prev=16 cpl by=b`,
    "writes on, and may be taken for a new one": `
      declares kinds=write,store,commit-acked
      group pg=g members=a,b,c write=2/all read=2/all
      write lsn=8 pg=g prev=0 cpl by=p
      store seg=b lsn=8 vepoch=1 by=b
      store seg=c lsn=8 vepoch=1 by=c
      write lsn=16 pg=g prev=8 txn=t1 cpl commit by=b
      store seg=b lsn=16 vepoch=2 by=b
      store seg=c lsn=16 vepoch=2 by=c
      commit-acked txn=t1 scn=16 by=b
      write lsn=24 pg=g prev=8 txn=t2 cpl commit by=p`,
    "is first seen after the election of the next": `
      declares kinds=recovery,write,scl,commit-acked
      group pg=g members=a,b,c write=2/all read=2/all
      recovery vepoch=2 responders=b,c vcl=8 vdl=8 from=8 to=8 by=b
      write lsn=32 pg=g prev=8 txn=t1 cpl commit by=p
      write lsn=16 pg=g prev=8 txn=t2 cpl commit by=b
      scl seg=b lsn=16 by=b
      scl seg=c lsn=16 by=c
      commit-acked txn=t2 scn=16 by=b`,
  };
  for (const [what, run] of Object.entries(RUNS)) {
    it(what, () => assertEquals(violatedBy("terms", lines(run)), ""));
  }
});

describe("an unrecorded election", () => {
  const KINDS = "write,scl,promote,commit-acked";
  const log = (one: string, two: string) =>
    `${THREE.replace("KINDS", KINDS)}
    write lsn=${one} pg=1 prev=0 txn=x cpl commit
    a:${one} b:${one}
    commit-acked txn=x scn=${one}
    write lsn=${two} pg=1 prev=${one} txn=y cpl commit
    a:${two}`;

  it("shows where a record of a later term goes on from an earlier one", () => {
    const told = (more: string) => violatedBy("", lines(`${log("2/1", "2/2")}\n${more}`));
    const next = `write lsn=3/2 pg=1 prev=2/1 txn=z cpl commit
      b:3/2 c:3/2
      commit-acked txn=z scn=3/2`;
    assertEquals(told(next), "");
    assertEquals(told(`${next}\nwrite lsn=2/3 pg=1 prev=2/2 cpl`), ""); // the old leader
    assertEquals(told(`${next}\ncommit-acked txn=y scn=2/2`), "D1");
    assertEquals(told("write lsn=2/3 pg=1 prev=2/1 cpl"), "L7");
  });

  it("shows where another writer reuses an LSN", () => {
    const told = (header: string, more: string) =>
      violatedBy(header, lines(`${log("20", "40")}\n${more}`));
    const next = `write lsn=40 pg=1 prev=20 txn=z cpl commit
      b:40 c:40
      commit-acked txn=z scn=40`;
    for (const header of ["", "terms"]) {
      assertEquals(told(header, `promote instance=w2\n${next}`), "");
      assertEquals(told(header, next), "L1 L7 D1");
    }
    assertEquals(told("", `lal records=99\npromote instance=w2\n${next}`), "L1 L7 D1");
  });
});

describe("an election that one of the voters tells of", () => {
  it("may be that of another, who led before or never", () => {
    const led = (vepoch: number, leader: string, index: number) =>
      `recovery vepoch=${vepoch} responders=a,b,c vcl=${index - 1} vdl=${index - 1} from=${
        index - 1
      } to=${index - 1} by=c
      write lsn=${index} pg=1 prev=${index - 1} cpl by=${leader}
      store seg=a lsn=${index}
      store seg=b lsn=${index}
      store seg=c lsn=${index}`;
    const header = THREE.replace("KINDS", "write,store,recovery");
    const log = [led(2, "a", 1), led(3, "b", 2), led(4, "a", 3)];
    assertEquals(violatedBy("terms", lines(`${header}\n${log.join("\n")}`)), "");
  });
});

describe("a trace that does not say whether a term names its records", () => {
  it("leaves open whether an LSN may be given again, and tells how to say so", () => {
    const text = lines(TIMELINES);
    const verdicts = (header: string, more = "") =>
      checkText(`trace version=1 clock=order ${header}\n${more}${text}\n`).finish()
        .filter(({ invariant }) => invariant.code === "L1")
        .map(({ verdict, unjudged }) => `${verdict} ${unjudged?.match(/`\w+`/g) ?? ""}`);
    assertEquals(verdicts(""), ["unjudged `terms`,`trace`,`lal`"]);
    assertEquals(verdicts("terms"), ["holds "]);
    assertEquals(verdicts("", "lal records=20\n"), ["violated "]);
  });
});

const choices = fc.array(fc.nat({ max: 2 ** 16 }), { minLength: 60, maxLength: 60 });
const recorder: fc.Arbitrary<RaftRecorder> = fc.record({
  lsns: fc.constantFrom("3/2", "2"),
  sees: fc.tuple(
    fc.constantFrom("store" as const, "scl" as const),
    fc.subarray(["truncate" as const, "volume-epoch" as const]),
  ).map(([holders, others]) => [holders, ...others]),
  names: fc.boolean(),
});

/** How many of some runs are wrong; each must be judged as what it is. */
function judgeRuns(numRuns: number, fault?: RaftFault): number {
  let wrong = 0;
  fc.assert(
    fc.property(choices, recorder, (choices, told) => {
      const { trace, isWrong } = raftRun(choices, { ...told, names: told.names || !!fault }, fault);
      const violated = checkText(trace).violations.map(({ violation }) => violation.why);
      assertEquals(violated.length > 0, isWrong, `${trace}\n${violated.join("\n")}`);
      if (isWrong) wrong++;
    }),
    { seed: 2014, numRuns },
  );
  return wrong;
}

Deno.test("no run of Raft is called wrong, whatever a recorder sees of it (property)", () => {
  assertEquals(judgeRuns(200), 0);
});

Deno.test("a run of Raft that loses a commit is called wrong, and no other (property)", () => {
  assert(judgeRuns(100, "any-candidate") > 20);
  assert(judgeRuns(100, "early-commit") > 50);
  assert(judgeRuns(400, "old-term-commit") > 0);
});

import { describe, it } from "@std/testing/bdd";
import {
  AFTER_REPLACEMENT,
  JOINT_MEMBERSHIP,
  SIX_COPIES,
  THREE_COPIES,
} from "../example_traces.ts";
import { assertVerdict, expectVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";

const RECORD = "write lsn=1 pg=p0 prev=0 cpl";
const EPOCH = (mepoch: number, rest = "") => `membership-epoch pg=p0 mepoch=${mepoch} ${rest}`;

describe("a read during a joint membership", () => {
  const [OLD, NEW] = ["{a1,a2,b1,b2,c1,c2}", "{a1,a2,b1,b2,c1,c3}"];
  const both = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c2@C,c3@C " +
    `write=4/${OLD}&4/${NEW} read=3/${OLD}|3/${NEW}`;
  const recovers = (expected: Verdict, responders: string, ...between: readonly string[]) =>
    assertVerdict(
      expected,
      "M3",
      "write,store,gossip,recovery",
      SIX_COPIES,
      RECORD,
      ...forEachSegment("store", "b1 b2 c1 c2", "lsn=1"),
      both,
      ...between,
      `recovery vepoch=2 responders=${responders} vcl=1 vdl=1 from=1 to=11`,
    );

  it("does not count a newcomer that is not hydrated: a1, a2 and c3 miss what four others have", () => {
    recovers("hears a1, a2 and c3 of group p0, and a read quorum of the new", "a1,a2,c3");
    recovers("holds 2", "a1,a2,c1");
    recovers("holds 2", "a1,a2,b1,c3");
  });

  it("counts it once it has what was durable", () => {
    recovers("holds 2", "a1,a2,c3", "gossip seg=c3 from=c1 lsn=1");
  });
});

describe("a record that an unfinished recovery annuls", () => {
  const limbo = expectVerdict(
    "M3",
    "write,store,truncate,disk-loss,recovery",
    THREE_COPIES,
    RECORD,
    ...forEachSegment("store", "a1 b1", "lsn=1"),
  );
  const annuls = "truncate seg=a1 vepoch=2 from=0 to=10";
  const recovers = (vepoch: number) =>
    `recovery vepoch=${vepoch} responders=a1,c1 vcl=0 vdl=0 from=0 to=20`;

  it("need not be in the final membership", () => {
    limbo("holds 2", annuls, JOINT_MEMBERSHIP, AFTER_REPLACEMENT);
    limbo("may miss LSN 1", "disk-loss node=a1", JOINT_MEMBERSHIP, AFTER_REPLACEMENT);
  });

  it("need not be found by the next one, but by the one that annuls it", () => {
    limbo("holds 2", annuls, JOINT_MEMBERSHIP, recovers(3));
    limbo(/hears a1 and c1 .* may miss LSN 1/, annuls, JOINT_MEMBERSHIP, recovers(2));
  });
});

describe("a membership epoch", () => {
  const expect = expectVerdict("M1", "membership-epoch,store");

  it("may begin anywhere, and be skipped by a node that learns of it", () => {
    expect("unjudged", EPOCH(7), THREE_COPIES);
    const learned = [EPOCH(9, "seg=a1"), EPOCH(9, "instance=w1"), EPOCH(9, "seg=b1")];
    expect("holds 2", EPOCH(7), THREE_COPIES, EPOCH(8), JOINT_MEMBERSHIP, ...learned);
  });

  it("may be told again in another order of its members, and of the copies and parts of its rules", () => {
    const again = "group pg=p0 members=c2@C,c1@C,b1@B,a1@A " +
      "write=2/{c2,b1,a1}&2/{c1,a1,b1} read=2/{b1,a1,c2}|2/{a1,c1,b1}";
    expect("holds 2", EPOCH(7), THREE_COPIES, EPOCH(8), JOINT_MEMBERSHIP, again);
    expect(
      "changes in membership epoch 7",
      EPOCH(7),
      JOINT_MEMBERSHIP,
      again.replace("2/{c2", "3/{c2"),
    );
  });

  it("is raised by one", () => {
    expect("goes from 7 to 9", EPOCH(7), THREE_COPIES, EPOCH(9));
    expect("goes from 8 to 8", EPOCH(7), THREE_COPIES, EPOCH(8), JOINT_MEMBERSHIP, EPOCH(8));
  });

  it("is raised before the members change, not where they are only told again", () => {
    expect("changes in membership epoch 7", EPOCH(7), THREE_COPIES, JOINT_MEMBERSHIP);
    const again = THREE_COPIES.replace("a1@A,b1@B", "b1@B,a1@A");
    expect("holds 2", EPOCH(7), THREE_COPIES, again, EPOCH(8), JOINT_MEMBERSHIP);
  });

  it("is one for each group", () => {
    const other = (line: string) => line.replace("pg=p0", "pg=p9").replaceAll("1@", "9@");
    const two = [EPOCH(3), THREE_COPIES, other(EPOCH(5)), other(THREE_COPIES)];
    expect("holds 3", ...two, EPOCH(4), JOINT_MEMBERSHIP, other(EPOCH(6)));
  });
});

describe("a joint write", () => {
  it("is not required with a single membership", () => {
    for (const header of [SIX_COPIES, AFTER_REPLACEMENT]) {
      assertVerdict("unjudged", "M2", "group", header);
    }
  });
});

describe("a replaced member", () => {
  const KINDS = "write,store,ack,pgcl,membership-epoch,discard";
  const changed = [
    EPOCH(1),
    THREE_COPIES,
    RECORD,
    ...forEachSegment("store", "a1 c1", "lsn=1"),
    "ack seg=a1 lsn=1 scl=1 mepoch=1",
    ...["seg=a1", "seg=b1"].map((who) => EPOCH(2, who)),
    EPOCH(2),
    JOINT_MEMBERSHIP,
  ];

  it("counts in its own epoch, though its ack comes late", () => {
    const late = ["ack seg=c1 lsn=1 scl=1 mepoch=1", "pgcl pg=p0 lsn=1"];
    for (const code of ["M5", "Q3", "L3"]) {
      assertVerdict(/^holds/, code, KINDS, ...changed, ...late);
    }
  });

  it("does not count for a writer that was told of a newer epoch", () => {
    const told2 = EPOCH(2, "instance=writer");
    const late = ["ack seg=c1 lsn=1 scl=1 mepoch=1", "pgcl pg=p0 lsn=1"];
    assertVerdict("which only a1 acknowledged", "M5", KINDS, ...changed, told2, ...late);
    assertVerdict("which only a1 acknowledged", "Q3", KINDS, ...changed, told2, ...late);
  });

  it("counts late for a writer up to the moment at which that is told of a newer epoch", () => {
    const [entered, joint] = [changed.slice(0, 3), changed.slice(-4)];
    const one = [...entered, "store seg=a1 lsn=1", "ack seg=a1 lsn=1 scl=1 mepoch=1", ...joint];
    const late = ["store seg=c1 lsn=1 mepoch=1", "ack seg=c1 lsn=1 scl=1"];
    const [told2, pgcl] = [EPOCH(2, "instance=writer"), "pgcl pg=p0 lsn=1"];
    for (const code of ["M5", "Q3"]) {
      assertVerdict(/^holds/, code, KINDS, ...one, ...late, pgcl);
      assertVerdict(/^holds/, code, KINDS, ...one, ...late, told2, pgcl);
    }
    assertVerdict("which only a1 and c1 acknowledged", "Q3", KINDS, ...one, told2, ...late, pgcl);
  });

  it("takes records of its own epoch late, and they count with what the others had then", () => {
    const [entered, joint] = [changed.slice(0, 3), changed.slice(-4)];
    const one = [...entered, "store seg=a1 lsn=1", "ack seg=a1 lsn=1 scl=1 mepoch=1", ...joint];
    const late = ["store seg=c1 lsn=1 mepoch=1", "ack seg=c1 lsn=1 scl=1 mepoch=1"];
    assertVerdict(/^holds/, "L3", KINDS, ...one, ...late, "pgcl pg=p0 lsn=1");
    // What a1 takes in epoch 2 does not count in epoch 1.
    const [write, ...rest] = [RECORD, "store seg=a1 lsn=1 mepoch=2", ...late, "pgcl pg=p0 lsn=1"];
    const after = [EPOCH(1), THREE_COPIES, ...joint, write!, ...rest];
    assertVerdict("durable on a1 and c1 only", "L3", KINDS, ...after);
  });

  it("is thrown away when each record is safe without it, and not before", () => {
    const gone = [...changed, EPOCH(3, "seg=a1"), EPOCH(3, "seg=b1"), EPOCH(3), AFTER_REPLACEMENT];
    assertVerdict("LSN 1 is not safe without it", "M5", KINDS, ...gone, "discard seg=c1");
    const safe = [...changed, "store seg=c2 lsn=1", ...gone.slice(changed.length)];
    assertVerdict("holds 1", "M5", KINDS, ...safe, "discard seg=c1");
    assertVerdict("while it is a member", "M5", KINDS, ...changed, "discard seg=c1");
  });
});

describe("a request of an older membership epoch", () => {
  const expect = expectVerdict(
    "M7",
    "write,receive,store,gossip,baseline,membership-epoch",
    THREE_COPIES,
  );
  const entered = EPOCH(3, "seg=a1");

  it("is refused by a copy that has entered a newer one", () => {
    for (
      const line of [
        "receive seg=a1 lsn=1",
        "store seg=a1 lsn=1",
        "gossip seg=b1 from=a1 lsn=1",
        "baseline seg=a1 from=b1 upto=1",
      ]
    ) {
      expect("membership epoch 2, after a1 installed 3", entered, `${line} mepoch=2`);
      expect("holds 1", entered, `${line} mepoch=3`);
      expect("unjudged", entered, line);
    }
  });

  it("is taken by others, and by a newer one a copy may hear first of an epoch", () => {
    expect("unjudged", entered, "store seg=b1 lsn=1 mepoch=2");
    expect("holds 1", entered, "store seg=a1 lsn=1 mepoch=4");
    expect("unjudged", EPOCH(3), EPOCH(3, "instance=w1"), "store seg=a1 lsn=1 mepoch=2");
  });

  it("is refused by a copy that is no member yet, or not any more", () => {
    const newer = [RECORD, EPOCH(3, "seg=c2"), "store seg=c2 lsn=1 mepoch=2"];
    expect(/c2 stores LSN 1 on a request .* after c2 installed 3/, ...newer);
    expect("unjudged", ...newer.slice(1));
    const older = [RECORD, EPOCH(3, "seg=c1"), AFTER_REPLACEMENT, "store seg=c1 lsn=1 mepoch=2"];
    expect("after c1 installed 3", ...older);
  });
});

describe("while three copies are replaced", () => {
  it("AZ+1 is asked of no more than each membership promises", () => {
    assertVerdict("unjudged", "Q6", "group", THREE_COPIES, JOINT_MEMBERSHIP);
    assertVerdict("holds 6", "Q5", "group", THREE_COPIES, JOINT_MEMBERSHIP);
    assertVerdict("holds 6", "Q4", "group", JOINT_MEMBERSHIP);
  });

  it("an AZ that comes back counts only when its copies have what was written meanwhile", () => {
    const four = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B write=3/all read=2/all";
    const away = [
      SIX_COPIES,
      four,
      RECORD,
      ...forEachSegment("store", "a1 a2 b1", "lsn=1"),
      SIX_COPIES,
    ];
    assertVerdict("can miss what {a1, a2, b1} made durable", "Q1", "write,store", ...away);
  });
});

describe("a record that was durable before one below it", () => {
  const entered = (mepoch: number, copies: string) =>
    copies.split(" ").map((copy) => EPOCH(mepoch, `seg=${copy}`));
  /** LSN 2 is on a1 and c1 before members change, LSN 1 on all but b1 after that. */
  const changes = (expected: Verdict, epochs: boolean, ...between: readonly string[]) =>
    assertVerdict(
      expected,
      "M3",
      `write,store,gossip,vdl,pgcl${epochs ? ",membership-epoch" : ""}`,
      THREE_COPIES,
      RECORD,
      "write lsn=2 pg=p0 prev=1 cpl",
      ...forEachSegment("store", "a1 c1", "lsn=2"),
      ...epochs ? entered(2, "a1 c1 c2") : [],
      JOINT_MEMBERSHIP,
      ...forEachSegment("store", "a1 c1 c2", "lsn=1"),
      ...between,
      ...epochs ? entered(3, "a1 c1 c2") : [],
      AFTER_REPLACEMENT,
    );

  it("was not acknowledged under the old rules: a newcomer may be without it", () => {
    for (const epochs of [false, true]) changes("holds 2", epochs);
    for (const epochs of [false, true]) {
      changes("holds 2", epochs, "pgcl pg=p0 lsn=1");
    }
  });

  it("must be there if a point has passed it", () => {
    changes("may miss LSN 2", true, "pgcl pg=p0 lsn=2");
    changes("may miss LSN 2", false, "vdl lsn=2");
  });
});

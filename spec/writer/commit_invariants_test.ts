import { describe, it } from "@std/testing/bdd";
import { assertEquals } from "@std/assert";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, expectVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";
import { RecentNames } from "./view.ts";

const COMMIT = "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit";

describe("an acknowledgement of a commit", () => {
  it("waits for the VDL that the copies prove, where none is announced", () => {
    const kinds = "write,store,commit-acked";
    const expect = (expected: Verdict, copies: string) =>
      assertVerdict(
        expected,
        "C1",
        kinds,
        SIX_COPIES,
        COMMIT,
        ...forEachSegment("store", copies, "lsn=1"),
        "commit-acked txn=t1",
      );
    expect("holds 1", "a1 b1 c1 c2");
    expect("t1 is acknowledged with SCN 1 while VDL is 0", "a1 b1 c1");
  });

  it("waits for the last record of its mini-transaction", () => {
    const kinds = "write,store,commit-acked";
    const mtr = ["write lsn=1 pg=p0 prev=0 txn=t1 commit", "write lsn=2 pg=p0 prev=1 cpl"];
    const first = forEachSegment("store", "a1 b1", "lsn=1");
    const expect = (expected: Verdict, ...stores: readonly string[]) =>
      assertVerdict(
        expected,
        "C1",
        kinds,
        THREE_COPIES,
        ...mtr,
        ...first,
        ...stores,
        "commit-acked txn=t1",
      );
    expect("t1 is acknowledged with SCN 1 while VDL is 0", "store seg=a1 lsn=2");
    expect("holds 1", "store seg=a1 lsn=2", "store seg=b1 lsn=2");
  });

  it("is of a commit that the log has", () => {
    const record = (lsn: number, prev: number) => [
      `write lsn=${lsn} pg=p0 prev=${prev} txn=t${lsn} cpl commit`,
      ...forEachSegment("store", "a1 b1 c1", `lsn=${lsn}`),
    ];
    const expect = expectVerdict("D1", "write,store,commit-acked", THREE_COPIES, ...record(1, 0));
    const acked = "commit-acked txn=t2 scn=2";
    expect("holds 1", ...record(2, 1), ...record(3, 2), acked);
    expect("no record of the log has that LSN", ...record(3, 1), acked);
    expect("no record of the log has that LSN", acked, ...record(2, 1), ...record(3, 2));
    const reported = "store seg=a1 lsn=2";
    expect("The log passes SCN 2 of t2", reported, acked, ...record(3, 1));
  });

  it("is judged by an SCN from any line that tells it, and not without one", () => {
    const expect = expectVerdict(
      "C1",
      "vdl,write,commit-requested,commit-acked",
      SIX_COPIES,
      "vdl lsn=1",
    );
    expect("holds 1", "commit-acked txn=t1 scn=1");
    expect("holds 1", "commit-requested txn=t1 scn=1", "commit-acked txn=t1");
    expect("holds 1", COMMIT, "commit-acked txn=t1");
    expect("unjudged", "commit-acked txn=t1");
    expect("VDL is 1", "commit-requested txn=t1 scn=2", "commit-acked txn=t1");
  });

  it("is not judged by VDL before one is announced, in a trace that starts in the middle", () => {
    const expect = expectVerdict(
      "C1",
      "vdl,write,commit-acked",
      SIX_COPIES,
      "write lsn=105 pg=p0 prev=103 cpl",
    );
    expect("unjudged", "commit-acked txn=t1 scn=103");
    expect("holds 1", "vdl lsn=105", "commit-acked txn=t1 scn=105");
  });

  it("needs its own record, too", () => {
    const expect = (expected: Verdict, copies: string, scn: number) => {
      const stores = forEachSegment("store", copies, "lsn=1");
      const lines = [SIX_COPIES, COMMIT, ...stores, `commit-acked txn=t1 scn=${scn}`];
      return assertVerdict(expected, "C2", "write,store,commit-acked", ...lines);
    };
    expect("holds 1", "a1 a2 b1 b2", 1);
    expect("its own record is durable on a1, a2 and b1 only", "a1 a2 b1", 1);
    expect("no record has that LSN yet", "a1 a2 b1 b2", 2);
  });

  it("waits for the records of other transactions in other groups", () => {
    const writes = ["write lsn=1 pg=p1 prev=0 cpl", "write lsn=2 pg=p2 prev=0 txn=t2 cpl commit"];
    const lines = [
      TWO_GROUPS,
      ...writes,
      ...forEachSegment("store", "a2 b2 c2", "lsn=2"),
    ];
    const why = "LSN 1, a lower record of the volume, is durable on no segment";
    assertVerdict(why, "C2", "write,store,commit-acked", ...lines, "commit-acked txn=t2");
  });

  it("is judged by SCL reports alone, or by acknowledgements alone", () => {
    const scl = (expected: Verdict, copies: string) =>
      assertVerdict(
        expected,
        "C2",
        "scl,commit-acked",
        SIX_COPIES,
        ...forEachSegment("scl", "a1 a2 b1 b2 c1 c2", "lsn=6"),
        ...forEachSegment("scl", copies, "lsn=7"),
        "commit-acked txn=t1 scn=7",
      );
    scl("holds 1", "a1 a2 b1 b2");
    scl("reported durable on a1, a2 and b1 only", "a1 a2 b1");
    const ack = (expected: Verdict, copies: string) => {
      const acks = forEachSegment("ack", copies, "lsn=1 scl=1");
      return assertVerdict(
        expected,
        "C2",
        "write,ack,commit-acked",
        SIX_COPIES,
        COMMIT,
        ...acks,
        "commit-acked txn=t1",
      );
    };
    ack("holds 1", "a1 a2 b1 b2");
    ack("a1, a2 and b1 only", "a1 a2 b1");
  });

  it("comes once, to one who asked", () => {
    const kinds = "commit-requested,commit-acked,commit-failed";
    const expect = expectVerdict("C3", kinds, SIX_COPIES);
    const [ask, ack, fail] = ["requested", "acked", "failed"].map((word) =>
      `commit-${word} txn=t1`
    );
    expect("holds 1", ask!, ack!);
    expect("holds 1", ask!, fail!);
    expect("t1 is acknowledged a second time", ask!, ack!, ack!);
    expect("reported as failed, and was acknowledged before", ask!, ack!, fail!);
    const unasked = expectVerdict("C3", `write,${kinds}`, SIX_COPIES);
    unasked("nobody asked for its commit", "write lsn=1 pg=p0 prev=0", ack!);
    // Its request may lie before a trace that starts in the middle.
    unasked("holds 1", "write lsn=2 pg=p0 prev=1", ack!);
    unasked("holds 1", ack!);
    assertVerdict("holds 1", "C3", "commit-acked", SIX_COPIES, ack!);
  });

  it("outlives AZ+1, in which a disk that is lost already is the one", () => {
    const kinds = "write,store,disk-loss,commit-acked";
    const expect = (expected: Verdict, code: string, on: string, ...lost: readonly string[]) =>
      assertVerdict(
        expected,
        code,
        kinds,
        ...[SIX_COPIES, COMMIT, ...forEachSegment("store", on, "lsn=1")],
        ...lost.map((node) => `disk-loss node=${node}`),
        "commit-acked txn=t1",
      );
    const quorum = "a1 a2 b1 c1";
    expect("holds 1", "D1", quorum);
    expect("holds 1", "C2", quorum, "c1");
    for (const lost of [["c1"], ["a1"], ["a1", "a2"], ["b1", "c1"], ["a1", "a2", "c1"]]) {
      expect("holds 1", "D1", quorum, ...lost);
    }
    expect(/, but no segment holds LSN 1$/, "D1", quorum, ...quorum.split(" "));
    expect("the loss of a1, a2 and b1 takes LSN 1 away", "D1", "a1 a2 b1");
    expect("the loss of a1, a2 and b1 takes LSN 1 away", "D1", "a1 a2 b1", "b1");
  });

  it("looks at earlier records again after a disk is lost", () => {
    const kinds = "write,store,disk-loss,commit-acked";
    const next = [
      "write lsn=2 pg=p0 prev=1 txn=t2 cpl commit",
      ...forEachSegment("store", "a1 a2 b1 c1", "lsn=2"),
    ];
    const first = [
      SIX_COPIES,
      COMMIT,
      ...forEachSegment("store", "a1 a2 b1 c2", "lsn=1"),
      "commit-acked txn=t1",
    ];
    const expect = (expected: Verdict, ...lost: readonly string[]) =>
      assertVerdict(
        expected,
        "D1",
        kinds,
        ...first,
        ...lost.map((node) => `disk-loss node=${node}`),
        ...next,
        "commit-acked txn=t2",
      );
    expect("holds 2", "c2");
    expect("The disk of c2 was the last with LSN 1", "a1", "a2", "b1", "c2");
  });

  it("promises an AZ where each AZ holds one copy", () => {
    const expect = (expected: Verdict, copies: string) => {
      const lines = [
        THREE_COPIES,
        COMMIT,
        ...forEachSegment("store", copies, "lsn=1"),
        "commit-acked txn=t1",
      ];
      return assertVerdict(expected, "D1", "write,store,commit-acked", ...lines);
    };
    expect("holds 1", "a1 b1");
    expect("the loss of a1 takes LSN 1 away", "a1");
  });
});

describe("an acknowledgement while an AZ is given up", () => {
  it("promises that one copy may be lost", () => {
    const degraded = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B write=3/all read=2/all";
    const expect = (expected: Verdict, copies: string) => {
      const lines = [
        degraded,
        COMMIT,
        ...forEachSegment("store", copies, "lsn=1"),
        "commit-acked txn=t1",
      ];
      return assertVerdict(expected, "D1", "write,store,commit-acked", SIX_COPIES, ...lines);
    };
    expect("holds 1", "a1 a2 b1");
    expect("the loss of a1 takes LSN 1 away", "a1");
  });
});

describe("a commit without an answer at the end", () => {
  const kinds = "write,store,commit-requested,commit-acked,crash";
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(expected, "C4", kinds, THREE_COPIES, ...lines, "end");
  const ask = "commit-requested txn=t1";

  it("needs one only if it was asked for and everything it waits for is durable", () => {
    const stored = forEachSegment("store", "a1 b1", "lsn=1");
    expect("t1 was never acknowledged", ask, COMMIT, ...stored);
    expect("unjudged", COMMIT, ...stored);
    expect("unjudged", ask, COMMIT, "store seg=a1 lsn=1");
    expect("holds 1", ask, COMMIT, ...stored, "commit-acked txn=t1");
  });

  it("waits for the rest of its mini-transaction, unless nothing of it is still to come", () => {
    const commit = "write lsn=1 pg=p0 prev=0 txn=t1 commit";
    const stored = forEachSegment("store", "a1 b1", "lsn=1");
    expect("unjudged", ask, commit, "write lsn=2 pg=p0 prev=1 cpl", ...stored);
    expect("never acknowledged", ask, commit, "write lsn=2 pg=p0 prev=1", ...stored);
  });
});

const KINDS = "write,rolled-back,recovery,open,crash,backtrack,commit-acked";
const expect = (expected: Verdict, code: string, ...lines: readonly string[]) =>
  assertVerdict(expected, code, KINDS, SIX_COPIES, ...lines);
const undone = (expected: Verdict, ...lines: readonly string[]) => expect(expected, "U1", ...lines);

const CHANGE = "write lsn=1 pg=p0 prev=0 txn=t1 cpl";
const recovered = (vdl: number, vepoch = 2) =>
  `recovery vepoch=${vepoch} responders=a1,b1,c1 vcl=${vdl} vdl=${vdl} from=${vdl} to=${vdl + 10}`;
const opened = (by: string, vepoch = 2) => `open instance=${by} role=writer vepoch=${vepoch}`;
const BACK = "write lsn=12 pg=p0 prev=1 txn=t1 undoes=1 cpl";

describe("what a recovery finds under way", () => {
  it("is to be rolled back by the time that nothing is in flight any more", () => {
    const found = [CHANGE, recovered(1), opened("w2")];
    undone(/t1 was under way .* and was never rolled back/, ...found, "end");
    undone("unjudged", ...found);
    undone("holds 2", ...found, BACK, "rolled-back txn=t1", "end");
  });

  it("need not say what takes it back: not every system has compensation records", () => {
    undone("holds 1", CHANGE, recovered(1), opened("w2"), "rolled-back txn=t1", "end");
  });

  it("is nothing where the recovery annulled all that it changed, or found its commit", () => {
    undone("unjudged", CHANGE, recovered(0), opened("w2"), "end");
    const commit = "write lsn=2 pg=p0 prev=1 txn=t1 cpl commit";
    undone("unjudged", CHANGE, commit, recovered(2), opened("w2"), "end");
    undone("never rolled back", CHANGE, commit, recovered(1), opened("w2"), "end");
  });

  it("needs no rollback before a writer opens the volume, or once that writer has crashed", () => {
    undone("unjudged", CHANGE, recovered(1), "end");
    undone("unjudged", CHANGE, recovered(1), opened("w2"), "crash node=w2", "end");
    const again = [recovered(1, 3), opened("w3", 3), "end"];
    undone("never rolled", CHANGE, recovered(1), opened("w2"), "crash node=w2", ...again);
  });

  it("is under way again if the next recovery annuls what took it back", () => {
    const rolled = [CHANGE, recovered(1), opened("w2"), BACK, "rolled-back txn=t1 lsn=12"];
    const next = (vdl: number) => [recovered(vdl, 3), opened("w3", 3), "end"];
    undone("holds 2", ...rolled, ...next(12));
    undone("never rolled back", ...rolled, ...next(1));
  });

  it("is what a backtrack leaves, too, but not what one brings back", () => {
    const back = "backtrack target=1 actual=1";
    undone("when the volume went back, and was never rolled", CHANGE, back, "end");
    undone("holds 1", CHANGE, back, "rolled-back txn=t1", "end");
    undone("unjudged", CHANGE, "backtrack actual=0", back, "end");
  });

  it("is not told by a replaced writer", () => {
    const found = [opened("w1", 1), CHANGE, recovered(1), opened("w2")];
    undone("never rolled back", ...found, "rolled-back txn=t1 by=w1", "end");
  });
});

describe("a transaction of a writer that is alive", () => {
  it("may go on for ever, and take back what it likes before it commits", () => {
    undone("unjudged", CHANGE, "end");
    const more = [
      "write lsn=2 pg=p0 prev=1 txn=t1 undoes=1 cpl",
      "write lsn=3 pg=p0 prev=2 txn=t1",
    ];
    undone("holds 1", CHANGE, ...more, "end");
  });

  it("is rolled back as a whole, where it is told what is taken back", () => {
    const two = [CHANGE, "write lsn=2 pg=p0 prev=1 txn=t1 cpl"];
    const back = "write lsn=3 pg=p0 prev=2 txn=t1 undoes=2 cpl";
    undone("but nothing undoes LSN 1", ...two, back, "rolled-back txn=t1");
    undone("holds 1", ...two, "rolled-back txn=t1");
  });

  it("may bear the name of one that is over", () => {
    const over = [CHANGE, "rolled-back txn=t1", "write lsn=2 pg=p0 prev=1 txn=t1 cpl"];
    undone(/LSN|never rolled back/, ...over, recovered(2), opened("w2"), "end");
  });
});

describe("what committed", () => {
  const commit = "write lsn=2 pg=p0 prev=1 txn=t1 cpl commit";
  const back = "write lsn=3 pg=p0 prev=2 txn=t1 undoes=1 cpl";

  it("is not taken back, acknowledged or not", () => {
    undone(/LSN 3 undoes LSN 1 of t1, which committed with SCN 2/, CHANGE, commit, back);
    undone("t1 is rolled back, which committed", CHANGE, commit, "rolled-back txn=t1");
    expect("unjudged", "D1", CHANGE, commit, back);
  });

  it("and was acknowledged is lost if it is taken back all the same", () => {
    const acked = [CHANGE, commit, "commit-acked txn=t1 scn=2"];
    expect("a change of t1, which was acknowledged", "D1", ...acked, back);
  });

  it("is no commit any more after a backtrack behind it", () => {
    const acked = [CHANGE, commit, "commit-acked txn=t1 scn=2", "backtrack target=1 actual=1"];
    const after = "write lsn=3 pg=p0 prev=1 txn=t1 undoes=1 cpl";
    expect("unjudged", "D1", ...acked, after);
    undone("holds 1", ...acked, after);
  });
});

Deno.test("beyond a limit, the names of the oldest answered transactions are forgotten", () => {
  const names = new RecentNames(["t1", "t2"], 2);
  assertEquals([...names], ["t1", "t2"]);
  names.add("t3");
  names.add("t1");
  assertEquals([...names], ["t1", "t2", "t3"]);
  names.add("t4");
  names.add("t5");
  assertEquals([names.has("t2"), names.has("t3"), names.size], [false, true, 3]);
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { CLONED_VOLUME, THREE_COMMITS, THREE_COPIES } from "../example_traces.ts";
import { assertVerdict, expectVerdict, type Verdict, verdictOn } from "../testing/verdicts.ts";

/** What B1 to B6 say of traces that others record. */

const KINDS = "begin,write,read,collect,backtrack,rewindable,commit-acked," +
  "rolled-back,recovery,vdl,clone,end";
const back = (to: number) => `backtrack target=${to} actual=${to}`;
const read = (page: string, at: number, lsn: number) => `read page=${page} at=${at} lsn=${lsn}`;

describe("B1, where a backtrack leads", () => {
  const expect = expectVerdict("B1", KINDS, THREE_COMMITS);

  it("is the commit that was asked for, no earlier and no later one", () => {
    expect("holds 1", back(2));
    expect("rewound to LSN 1, past LSN 2", "backtrack target=2 actual=1");
    expect("rewound to LSN 3, past LSN 2", "backtrack target=2 actual=3");
    expect("holds 1", "backtrack actual=1 time=30");
  });

  it("is either neighbour of a target with an open transaction", () => {
    const more = [
      "write lsn=6 pg=p0 prev=3 txn=t4 cpl",
      "write lsn=8 pg=p0 prev=6 txn=t4 cpl commit",
    ];
    for (const actual of [3, 8]) {
      expect("holds 1", ...more, `backtrack target=6 actual=${actual}`);
    }
    expect("past LSN 3", ...more, "backtrack target=6 actual=2");
  });

  it("may be amid transactions: what is under way there is undone", () => {
    const more = [
      "write lsn=4 pg=p0 prev=3 txn=t4 cpl",
      "write lsn=5 pg=p0 prev=4 txn=t5 cpl commit",
    ];
    expect("holds 1", ...more, back(4));
    expect("holds 1", ...more, "backtrack target=5 actual=4");
  });

  it("may be passed over where it is not known that nothing was under way", () => {
    const open = "write lsn=4 pg=p0 prev=3 txn=t4 cpl";
    const commit = "write lsn=5 pg=p0 prev=4 txn=t5 cpl commit";
    const past = "backtrack target=5 actual=3";
    expect("holds 1", open, commit, past);
    expect("past LSN 5", open, "rolled-back txn=t4", commit, past);
    const next = "write lsn=5 pg=p0 prev=3 txn=t5 cpl commit";
    expect("past LSN 5", open, back(3), next, past);
  });

  it("is no half mini-transaction, and nothing that was never written", () => {
    const more = ["write lsn=4 pg=p0 prev=3 page=z", "write lsn=5 pg=p0 prev=4 page=z cpl"];
    expect("rewound to LSN 4, which is no CPL", ...more, back(4));
    expect("rewound to LSN 6, which was never allocated", ...more, back(6));
    expect("which is no CPL", ...more, back(1), back(4));
  });

  it("is not before what is kept, whatever was asked for", () => {
    expect("holds 1", "rewindable at=2", "backtrack target=0 actual=2");
  });

  it("is read without anything that was undone, from whichever cache", () => {
    expect("holds 2", back(1), read("x", 1, 1), read("y", 1, 0));
    expect("Page y is read with LSN 2, which was undone", back(1), read("y", 1, 2));
    expect("Page x is read with LSN 3, which was undone", back(1), read("x", 3, 3));
    expect("without LSN 2, though the volume went back to 2", back(2), read("y", 2, 0));
    const more = "write lsn=4 pg=p0 prev=1 page=z cpl";
    expect("LSN 3, which was undone", back(1), more, read("x", 4, 3));
    expect("holds 3", back(1), more, read("x", 4, 1), read("z", 4, 4));
  });

  it("is not judged by reads of an instance that does not know of it, nor as of what was undone", () => {
    const fenced = ["recovery vepoch=2 responders=a1,b1 vcl=3 vdl=3 from=3 to=13", back(2)];
    expect("LSN 3, which was undone", ...fenced, "read page=x at=2 lsn=3");
    expect("holds 1", ...fenced, "read page=x at=2 lsn=3 vepoch=1");
    expect("holds 1", back(2), read("x", 3, 0));
  });

  it("may go past what a recovery annulled", () => {
    const cut = "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=12";
    const next = "write lsn=13 pg=p0 prev=2 txn=t4 cpl commit";
    expect("holds 1", cut, "backtrack target=3 actual=2");
    expect("holds 1", cut, next, "backtrack target=12 actual=2");
    expect("past LSN 13", cut, next, "backtrack target=13 actual=2");
  });

  it("is not judged on a branch that was left, nor from there on", () => {
    const left = [back(1), "write lsn=4 pg=p0 prev=1 page=x txn=t4 cpl commit", back(3)];
    expect("holds 1", ...left);
    expect("holds 1", ...left, read("x", 3, 3), read("y", 3, 2), read("x", 3, 1));
  });

  it("is not judged where nothing was seen before", () => {
    assertVerdict("unjudged", "B1", KINDS, back(7), read("x", 7, 3));
    const late = ["write lsn=9 pg=p0 prev=8 page=x cpl", back(5), read("x", 5, 3)];
    assertVerdict("unjudged", "B1", KINDS, ...late);
  });
});

describe("B2, the window", () => {
  const expect = expectVerdict("B2", KINDS);

  it("is looked at by LSN and by time, whichever is told", () => {
    expect("holds 2", "rewindable at=2", back(2), back(5));
    expect("rewound to LSN 1, before LSN 2", "rewindable at=2", back(1));
    expect("time 19, before", "rewindable earliest=20", "backtrack actual=1 time=19");
    expect("holds 1", "rewindable earliest=20", "backtrack actual=1 time=20");
    expect("unjudged", "rewindable earliest=20", back(1));
    expect("though nothing is kept", "rewindable", back(1));
    expect("unjudged", back(1), "rewindable at=2");
  });

  it("ends with the last record that was ever written", () => {
    const written = [THREE_COMMITS, "rewindable at=0"];
    expect("holds 2", ...written, back(1), back(3));
    expect(
      "LSN 4 is accepted, which lies in the future",
      ...written,
      "backtrack target=4 actual=3",
    );
  });

  it("may be empty, and does not begin after its end", () => {
    expect("holds 1", "rewindable earliest=10 latest=10");
    expect("begins at time 11, after its end", "rewindable earliest=11 latest=10");
  });

  it("is no longer than was stated, and does not grow backwards", () => {
    const keeps = "backtrack-window keeps=72";
    expect("holds 1", keeps, "rewindable earliest=10 latest=82");
    expect("of 73 microseconds are kept", keeps, "rewindable earliest=10 latest=83");
    expect("holds 1", "rewindable earliest=10 latest=259200000010");
    for (const lines of [[], ["backtrack-window keeps=259200000001"]]) {
      const longer = "rewindable earliest=10 latest=259200000011";
      expect("of 259200000001 microseconds are kept, more than", ...lines, longer);
    }
    expect("before only to time 10", "rewindable earliest=10", "rewindable earliest=9");
    expect("and before it could not", "rewindable", "rewindable earliest=9");
    expect("and before it could not", "rewindable", "rewindable at=1");
    for (const field of ["at", "earliest"]) {
      const { found } = verdictOn("B2", KINDS, "rewindable", `rewindable ${field}=1`);
      assertEquals(found?.violation.field, field);
    }
    expect("holds 1", "rewindable earliest=9", "rewindable", "rewindable");
    // A branch may have no later point: the earliest state is then that of an earlier LSN.
    expect("holds 1", "rewindable earliest=8 at=8", "rewindable earliest=8 at=5");
  });
});

describe("B3, an open transaction", () => {
  const expect = expectVerdict("B3", KINDS);
  const commit = "write lsn=2 pg=p0 prev=0 txn=t1 cpl commit";

  it("is cut off, and may begin again by the same name", () => {
    expect("t1 commits with SCN 2, though it began", "begin txn=t1", back(0), commit);
    expect("holds 1", "begin txn=t1", back(0), "begin txn=t1", commit);
    expect("unjudged", "begin txn=t1", commit, back(0));
  });

  it("is seen when its client is told, where the SCN was told before", () => {
    const late = ["commit-requested txn=t1 scn=2", "commit-acked txn=t1"];
    const shown = `${KINDS},commit-requested`;
    assertVerdict("t1 commits with SCN 2", "B3", shown, "begin txn=t1", back(0), ...late);
  });

  it("may hear late that its commit was durable, and may be undone", () => {
    const late = ["begin txn=t1", commit, back(2), "commit-acked txn=t1 scn=2"];
    expect("unjudged", ...late);
    expect("with SCN 2", "begin txn=t1", back(0), "commit-acked txn=t1 scn=2");
    const undo = "write lsn=3 pg=p0 prev=2 txn=t1 undoes=2 cpl";
    expect("unjudged", "begin txn=t1", back(0), undo);
  });
});

describe("a commit that a backtrack undid, and whose client hears late that it was durable", () => {
  const acked = "commit-acked txn=t1 scn=2";
  const expect = (expected: Verdict, code: string, ...lines: readonly string[]) =>
    assertVerdict(
      expected,
      ...[code, KINDS, THREE_COPIES, "write lsn=1 pg=p0 prev=0 txn=t0 cpl commit"] as const,
      ...["write lsn=2 pg=p0 prev=1 txn=t1 cpl commit", "vdl lsn=2", ...lines],
    );
  const crash = "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=12";

  it("is not required any more", () => {
    expect("unjudged", "C1", back(1), acked);
    expect("unjudged", "D1", back(1), acked, crash);
    expect("holds 2", "R7", back(1), acked, crash);
    expect("holds 2", "R7", back(1), crash);
    expect("annuls LSN 2, the SCN of t1", "D1", back(1), back(2), acked, crash);
  });

  it("is answered by nobody, if it was not yet", () => {
    const shown = "write,store,commit-requested,commit-acked,crash,backtrack";
    const commit = ["commit-requested txn=t1", "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit"];
    const stored = ["store seg=a1 lsn=1", "store seg=b1 lsn=1"];
    const waits = [THREE_COPIES, ...commit, ...stored];
    assertVerdict("t1", "C4", shown, ...waits, "end");
    assertVerdict("unjudged", "C4", shown, ...waits, back(1), "end");
  });

  it("is answered once", () => {
    expect("holds 1", "C3", back(1), acked);
    expect("t1 is acknowledged", "C3", acked, back(1), acked);
    expect("t1 is acknowledged", "C3", back(1), acked, acked);
  });
});

describe("B4, LSNs after a backtrack", () => {
  it("lie above those that are undone, and above those that no write was seen of", () => {
    const expect = expectVerdict("B4", KINDS);
    const next = (lsn: number) => `write lsn=${lsn} pg=p0 prev=1 cpl`;
    expect("holds 2", THREE_COMMITS, back(1), back(2), next(4), next(5));
    expect("LSN 3 is allocated after a backtrack", THREE_COMMITS, back(1), back(2), next(3));
    expect(/the backtrack|LSN 7 is allocated after/, "vdl lsn=7", back(1), next(7));
  });
});

describe("B5, forward again", () => {
  const expect = expectVerdict("B5", KINDS, THREE_COMMITS);

  it("shows what was undone, as far as it goes", () => {
    expect("holds 2", back(1), back(3), read("x", 3, 3), read("y", 3, 2));
    expect("LSN 3, which was undone", back(1), back(2), read("x", 2, 3));
    expect(/without LSN 3, though .* forward to 3/, back(1), back(3), read("x", 3, 1));
    expect("holds 1", back(0), back(1), back(2), back(1), back(3), read("x", 3, 3));
  });

  it("is not judged past what a recovery annulled", () => {
    const cut = "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=11";
    expect("unjudged", back(1), cut, back(3), read("x", 3, 1));
  });
});

describe("B6, clones", () => {
  const expect = expectVerdict("B6", KINDS, CLONED_VOLUME);
  const seen = (lsn: number, volume: string) => `read page=7 at=1 lsn=${lsn} volume=${volume}`;

  it("are neither rewound with their source, nor it with them, nor to before their birth", () => {
    expect("holds 1", `${back(0)} volume=v1`, seen(1, "v2"), seen(0, "v1"));
    expect("v2 is read without LSN 1, since v1", `${back(0)} volume=v1`, seen(0, "v2"));
    expect("to before it was cloned at LSN 1", `${back(0)} volume=v2`);
    expect("holds 2", `${back(1)} volume=v2`, seen(1, "v1"));
    expect("v1 is read without LSN 1, since v2", `${back(1)} volume=v2`, seen(0, "v1"));
    expect("unjudged", seen(0, "v2"));
  });
});

describe("K2, a clone of a volume that was rewound", () => {
  const write = (lsn: number, prev: number, page: number) =>
    `write lsn=${lsn} pg=p0 prev=${prev} page=${page} cpl volume=v1`;
  const cloned = (expected: Verdict, actual: number, at: number, lsn: number) =>
    assertVerdict(
      expected,
      ...["K2", KINDS, CLONED_VOLUME, write(3, 1, 7), "vdl lsn=3 volume=v1"] as const,
      ...["backtrack actual=1 volume=v1", write(4, 1, 8), "vdl lsn=4 volume=v1"],
      `backtrack actual=${actual} volume=v1`,
      `clone of=v1 as=v3 at=${at}`,
      `read page=7 at=${at} lsn=${lsn} volume=v3`,
    );

  it("has what is left of it, unless that lies on a branch that was left", () => {
    cloned("holds 3", 4, 4, 1);
    cloned("Page 7 of v3 is as of LSN 0", 4, 4, 0);
    cloned("holds 2", 3, 3, 3);
  });
});

describe("G1, what is kept for backtracks", () => {
  it("is what is needed from the earliest state on", () => {
    const expect = expectVerdict("G1", KINDS, THREE_COPIES);
    expect("holds 1", THREE_COMMITS, "rewindable at=2", "collect seg=a1 upto=2");
    expect("may still go back", THREE_COMMITS, "rewindable at=2", "collect seg=a1 upto=3");
    expect("unjudged", THREE_COMMITS, "collect seg=a1 upto=3");
  });
});

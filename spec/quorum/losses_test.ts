import { describe, it } from "@std/testing/bdd";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";

const KINDS = "write,store,gossip,baseline,scl,commit-acked,disk-loss,truncate,recovery,restart";
const COMMIT = "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit";
const ACKED = "commit-acked txn=t1 scn=1";

/** A change after which D1 is asked again, and what it says. */
type Case = readonly [expected: Verdict, ...lines: readonly string[]];

/** `disk-loss node=a1` and so on. */
const disks = (nodes: string) => nodes.split(" ").map((node) => `disk-loss node=${node}`);
const annul = (copies: string, from = 0, to = 10) =>
  forEachSegment("truncate", copies, `vepoch=2 from=${from} to=${to}`);

/** Judges D1 on a commit that is on some copies and acknowledged, after each change. */
function judge(header: string, copies: string, cases: readonly Case[], kinds = KINDS): void {
  const before = [
    ...header.split("\n"),
    COMMIT,
    ...forEachSegment("store", copies, "lsn=1"),
    ACKED,
  ];
  for (const [expected, ...lines] of cases) {
    assertVerdict(expected, "D1", kinds, ...before, ...lines);
  }
}

describe("an acknowledged commit", () => {
  it("is lost once a read quorum was told to annul it, or never had it", () => {
    judge(THREE_COPIES, "a1 b1", [
      ["a1 is told to annul LSN 1, and t1 was acknowledged", ...annul("a1")],
      ["a1 is told to annul LSN 1", ...annul("a1", 0, 1)],
      ["holds", ...annul("c1")],
      ["holds", ...annul("a1 b1", 1)],
    ]);
    judge(THREE_COPIES, "a1 b1 c1", [
      ["holds", ...annul("a1")],
      ["b1 is told to annul", ...annul("a1 b1")],
    ]);
    judge(SIX_COPIES, "a1 a2 b1 b2 c1", [
      ["holds", ...annul("a1")],
      ["b2 is told to annul", ...annul("a1 b2")],
    ]);
  });

  it("is lost with the last disk that has it, and not with as many as a quorum can miss", () => {
    judge(THREE_COPIES, "a1 b1", [
      ["holds", ...disks("a1")],
      ["holds", ...disks("a1 c1")],
      ["The disk of b1 was the last with LSN 1", ...disks("a1 b1")],
      ["The disk of b1 was the last with LSN 1", ...disks("a1"), "restart node=a1", ...disks("b1")],
    ]);
    judge(SIX_COPIES, "a1 a2 b1 b2", [
      ["holds", ...disks("a1 a2 b1")],
      ["The disk of b2 was the last", ...disks("a1 a2 b1 b2")],
    ]);
  });

  it("outlives all disks if each is filled again before the next is lost", () => {
    for (
      const filled of [
        "gossip seg=a1 from=b1 lsn=1",
        "baseline seg=a1 from=b1 upto=1",
        "scl seg=a1 lsn=1  # it got it somehow",
      ]
    ) {
      judge(THREE_COPIES, "a1 b1", [
        [filled.startsWith("scl") ? "unjudged" : "holds", ...disks("a1"), filled, ...disks("b1")],
        ["The disk of a1 was the last", ...disks("a1"), filled, ...disks("b1 a1")],
      ]);
    }
  });

  it("is lost with a record below it, of any group", () => {
    const lines = [
      "write lsn=2 pg=p2 prev=0 txn=t1 cpl commit",
      ...forEachSegment("store", "a1 b1", "lsn=1"),
      ...forEachSegment("store", "a2 b2", "lsn=2"),
      "commit-acked txn=t1 scn=2",
    ];
    const expect = (expected: Verdict, lost: string) =>
      assertVerdict(
        expected,
        ...["D1", KINDS, ...TWO_GROUPS.split("\n"), "write lsn=1 pg=p1 prev=0 cpl"] as const,
        ...lines,
        ...disks(lost),
      );
    expect("holds", "a1 a2");
    expect("The disk of b1 was the last with LSN 1, and t1", "a1 b1");
    expect("The disk of b2 was the last with LSN 2, and t1", "a2 b2");
  });

  it("is lost with the members that had it", () => {
    const members = (names: string) => `group pg=p0 members=${names} write=2/all read=2/all`;
    judge(THREE_COPIES, "a1 b1", [
      ["holds", members("a2@A,b1@B,c1@C")],
      ["Group p0 is left without LSN 1", members("a2@A,b2@B,c1@C")],
      ["Group p0 is left without LSN 1", members("a2@A,b1@B,c1@C"), members("a2@A,b2@B,c1@C")],
      [
        "holds",
        members("a2@A,b1@B,c1@C"),
        "gossip seg=a2 from=b1 lsn=1",
        members("a2@A,b2@B,c1@C"),
      ],
    ]);
  });

  it("is lost where a writer goes on from before it", () => {
    const next = "write lsn=2 pg=p0 prev=1 cpl";
    judge(THREE_COPIES, "a1 b1", [
      ["holds", next],
      ["The writer goes on without LSN 1, and t1", "write lsn=2 pg=p0 prev=0 cpl"],
      ["holds", next, "write lsn=3 pg=p0 prev=1 cpl  # over LSN 2, which nobody was told of"],
      ["The writer goes on without LSN 1", next, "write lsn=3 pg=p0 prev=0 cpl"],
    ]);
  });

  it("is lost where one that lacks it and one that came back empty elect a leader", () => {
    const told = (copies: string, lsn: string) => forEachSegment("scl", copies, `lsn=${lsn}`);
    const expect = (expected: Verdict, ...lines: readonly string[]) =>
      assertVerdict(
        expected,
        ...["D1", "write,scl,commit-acked,crash,restart,disk-loss", THREE_COPIES] as const,
        "write lsn=1/1 pg=p0 prev=0 cpl",
        ...told("a1 b1 c1", "1/1"),
        "crash node=b1",
        "write lsn=1/2 pg=p0 prev=1/1 txn=t1 cpl commit",
        ...told("a1 c1", "1/2"),
        "commit-acked txn=t1 scn=1/2",
        ...["crash node=a1", "disk-loss node=c1", "restart node=c1", "restart node=b1"],
        ...lines,
      );
    expect(
      "The writer goes on without LSN",
      "write lsn=2/2 pg=p0 prev=1/1 cpl",
      ...told("b1 c1", "2/2"),
    );
    const waits = ["restart node=a1", "write lsn=2/3 pg=p0 prev=1/2 cpl"];
    expect("holds 1", ...waits, ...told("a1 b1 c1", "2/3"));
  });

  it("is lost after a recovery as before it", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=11";
    const cases: Case[] = [
      ["holds", recovery, ...disks("b1")],
      ["holds", ...disks("b1"), recovery],
      ["was the last with LSN 1", recovery, ...disks("a1 b1 c1")],
    ];
    judge(THREE_COPIES, "a1 b1", [
      ...cases,
      ["The disk of b1 was the last", recovery, ...disks("a1 b1")],
    ]);
    // Where only the writer is heard, the recovery may have written it back to c1.
    const reported = [
      THREE_COPIES,
      COMMIT,
      ...forEachSegment("ack", "a1 b1", "lsn=1 scl=1"),
      ACKED,
    ];
    for (
      const [expected, ...lines] of [...cases, ["unjudged", recovery, ...disks("a1 b1")] as Case]
    ) {
      const kinds = "write,ack,commit-acked,disk-loss,recovery";
      assertVerdict(expected, "D1", kinds, ...reported, ...lines);
    }
  });
});

describe("what a client has read", () => {
  const recovery = (vdl: number) =>
    `recovery vepoch=2 responders=b1,c1 vcl=${vdl} vdl=${vdl} from=${vdl} to=10`;
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(expected, "R7", `${KINDS},read,commit-requested`, THREE_COPIES, ...lines);
  const commit = [COMMIT.replace("txn", "page=x txn"), "store seg=a1 lsn=1"];
  const read = "read page=x at=1 instance=w txn=t2 lsn=1";

  it("is lost with a recovery that does not find it, acknowledged or not", () => {
    expect("VDL 0, but t2 has read page x with LSN 1", ...commit, read, recovery(0));
    expect("but a client has read", ...commit, "read page=x at=1", recovery(0));
    expect("holds", ...commit, read, recovery(1));
    expect("holds", ...commit, recovery(0));
    expect("holds", ...commit, read.replace("t2", "t1"), recovery(0));
    expect("holds", ...commit, "commit-acked txn=t1 scn=1 async", read, recovery(0));
  });

  it("stands with the commit record of what it shows, and not before there is one", () => {
    const change = ["write lsn=1 pg=p0 prev=0 page=x txn=t1 cpl", "store seg=a1 lsn=1"];
    const end = "write lsn=2 pg=p0 prev=1 txn=t1 cpl commit";
    const later = read.replace("at=1", "at=2");
    expect("holds", ...change, read, recovery(0));
    expect("holds", ...change, end, read, recovery(0));
    expect("t2 has read page x with LSN 2", ...change, end, later, recovery(1));
  });

  it("is lost in every other way, too, in which an acknowledged commit is", () => {
    expect("a1 is told to annul LSN 1, and t2 has read page x", ...commit, read, ...annul("a1"));
    expect("The disk of a1 was the last with LSN 1, and t2", ...commit, read, ...disks("a1"));
    expect("goes on without LSN 1", ...commit, read, "write lsn=2 pg=p0 prev=0 cpl");
    expect("unjudged", ...commit, read, ...disks("b1"), "write lsn=2 pg=p0 prev=1 cpl");
  });
});

describe("the report of a copy that came back empty", () => {
  const kinds = "write,scl,ack,store,gossip,baseline,commit-acked,disk-loss".split(",");
  const SECOND = "write lsn=2 pg=p0 prev=1 cpl";

  /** Judges the acknowledgement of t1 where a recorder sees these kinds. */
  function expect(expected: Verdict, seen: string, header: string, ...lines: readonly string[]) {
    const shown = kinds.filter((kind) => seen.includes(kind) || /write|ked|loss/.test(kind)).join();
    for (const code of ["C1", "C2", "D1"]) {
      assertVerdict(expected, code, shown, header, COMMIT, ...lines, ACKED);
    }
  }

  it("does not make a commit durable that was written before", () => {
    const empty = [SECOND, ...disks("a1 b1")];
    expect("unjudged", "scl", THREE_COPIES, ...empty, ...forEachSegment("scl", "a1 b1", "lsn=2"));
    for (const lsn of [1, 2]) {
      const acks = forEachSegment("ack", "a1 b1", `lsn=${lsn} scl=${lsn}`);
      expect("unjudged", "ack", THREE_COPIES, ...empty, ...acks);
    }
    const stored = forEachSegment("store", "a1 b1", "lsn=2");
    const told = forEachSegment("scl", "a1 b1", "lsn=2");
    expect("unjudged", "store scl", THREE_COPIES, ...empty, ...stored, ...told);
  });

  it("counts where it is shown how the copy got the record, or others have it", () => {
    const [lost] = disks("a1");
    const both = forEachSegment("scl", "a1 b1", "lsn=1");
    expect("unjudged", "scl", THREE_COPIES, lost!, ...both);
    expect("holds 1", "scl", THREE_COPIES, lost!, ...both, "scl seg=c1 lsn=1");
    expect("holds 1", "scl", THREE_COPIES, ...both, lost!, "scl seg=a1 lsn=1");
    const [stored, again] = ["store seg=b1 lsn=1", "store seg=a1 lsn=1"];
    expect("holds 1", "store", THREE_COPIES, lost!, stored!, again!);
    const filled = "baseline seg=a1 from=b1 upto=1";
    expect("holds 1", "store baseline", THREE_COPIES, lost!, stored!, filled);
  });

  it("counts for six copies as for three", () => {
    const lost = disks("a1 b1");
    const told = (copies: string) => forEachSegment("scl", copies, "lsn=1");
    expect("unjudged", "scl", SIX_COPIES, ...lost, ...told("a1 a2 b1 b2"));
    expect("unjudged", "scl", SIX_COPIES, ...lost, ...told("a1 a2 b1 b2 c1"));
    expect("holds 1", "scl", SIX_COPIES, ...lost, ...told("a1 a2 b2 c1 c2"));
  });

  it("is that of a new member, too", () => {
    const changed = THREE_COPIES.replace("a1@A,b1@B", "a2@A,b2@B");
    const told = (copies: string) => forEachSegment("scl", copies, "lsn=1");
    expect("unjudged", "scl", THREE_COPIES, changed, ...told("a2 b2 c1"));
    const oneChanged = THREE_COPIES.replace("a1@A", "a2@A");
    expect("unjudged", "scl", THREE_COPIES, oneChanged, ...told("a2 b1"));
    expect("holds 1", "scl", THREE_COPIES, oneChanged, ...told("b1 c1"));
  });

  it("does not excuse an acknowledgement that nobody backs, nor taint what is written later", () => {
    const lines = [THREE_COPIES, COMMIT, ...forEachSegment("scl", "a1 b1", "lsn=1")];
    const next = ["write lsn=2 pg=p0 prev=1 txn=t2 cpl commit"];
    for (const [expected, copies] of [["holds 1", "a1 b1"], [/SCN 2/, "a1"]] as const) {
      const told = forEachSegment("scl", copies, "lsn=2");
      const after = [...disks("a1"), ...next, ...told, "commit-acked txn=t2 scn=2"];
      for (const code of ["C1", "C2", "D1"]) {
        assertVerdict(expected, code, "write,scl,commit-acked,disk-loss", ...lines, ...after);
      }
    }
  });
});

describe("a commit on members that the read rule does not name", () => {
  const only = (seg: string) =>
    `group pg=p0 members=a1@A,b1@B,c1@C write=1/{${seg}} read=1/{${seg}}`;

  it("is lost by the change of the rule", () => {
    judge(THREE_COPIES, "a1 b1", [
      ["The read quorums of group p0 are left without LSN 1", only("c1")],
      ["holds", only("a1")],
      ["holds", "gossip seg=c1 from=a1 lsn=1", only("c1")],
    ]);
  });

  it("is in doubt after a lost disk, until it is copied back", () => {
    judge(THREE_COPIES, "a1 b1", [
      ["unjudged", only("a1"), ...disks("a1")],
      ["holds", only("a1"), ...disks("a1"), "gossip seg=a1 from=b1 lsn=1"],
    ]);
  });
});

describe("an acknowledgement with neither an SCN nor a commit record", () => {
  it("leaves durability unjudged, whatever other commits show", () => {
    const first = [
      THREE_COPIES,
      COMMIT,
      ...forEachSegment("store", "a1 b1", "lsn=1"),
      "commit-acked txn=t1",
    ];
    for (const code of ["C1", "C2", "D1"]) {
      assertVerdict("unjudged", code, KINDS, ...first, "commit-acked txn=t2");
      assertVerdict("holds", code, KINDS, ...first, "commit-acked txn=t2 async");
    }
  });
});

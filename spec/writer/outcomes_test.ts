import { describe, it } from "@std/testing/bdd";
import { THREE_COPIES } from "../example_traces.ts";
import { assertVerdict, forEachSegment, type Verdict } from "../testing/verdicts.ts";

/** What clients are told, and what they may expect: each trace with the right verdict. */

type Case = readonly [story: string, expected: Verdict, ...lines: readonly string[]];

function judge(code: string, kinds: string, cases: readonly Case[]): void {
  for (const [story, expected, ...lines] of cases) {
    it(story, () => assertVerdict(expected, code, kinds, THREE_COPIES, ...lines));
  }
}

const ask = (n: number, by = "") => `commit-requested txn=t${n}${by && ` by=${by}`}`;
const commit = (n: number) => `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit`;
const scl = (copies: string, lsn: number) => forEachSegment("scl", copies, `lsn=${lsn}`);
const acked = (n: number, rest = "") => `commit-acked txn=t${n} scn=${n}${rest}`;
const recovery = (vdl: number) =>
  `recovery vepoch=2 responders=a1,b1 vcl=${vdl} vdl=${vdl} from=${vdl} to=20`;

describe("a client that is told that its transaction failed", () => {
  const kinds = "write,store,scl,ack,vdl,commit-requested,commit-acked,commit-failed,read,recovery";
  const failed = "commit-failed txn=t1 why=timeout";
  const asked = [ask(1), commit(1)];
  judge("C6", kinds, [
    ["is told right where nothing was written", "holds 1", ask(1), failed],
    ["is told wrong of what is durable", "SCN 1 is durable", ...asked, "vdl lsn=1", failed],
    [
      "is told too early of what becomes durable",
      "b1 completes a write quorum for SCN 1 of t1",
      ...asked,
      "store seg=a1 lsn=1",
      failed,
      "store seg=b1 lsn=1",
    ],
    ["is told too early of what VDL passes", "VDL 1 passes SCN 1", ...asked, failed, "vdl lsn=1"],
    [
      "is told too early of what others read",
      "a read at 1 shows SCN 1 of t1",
      ...asked,
      failed,
      "read page=7 at=1 seg=a1",
    ],
    [
      "is told too early of what a recovery keeps",
      "the recovery keeps SCN 1 of t1",
      ...asked,
      failed,
      recovery(1),
    ],
    [
      "is told too early of a commit record that is written later",
      "VDL 1 passes SCN 1",
      ask(1),
      failed,
      commit(1),
      "vdl lsn=1",
    ],
    ["is told right of what is annulled before", "holds 1", ...asked, recovery(0), failed],
    ["is told right of what is annulled later", "unjudged", ...asked, failed, recovery(0)],
    ["may be right where nothing more is seen", "unjudged", ...asked, "store seg=a1 lsn=1", failed],
    [
      "is told right though a record of another becomes durable",
      "unjudged",
      "write lsn=1 pg=p0 prev=0 cpl",
      ask(2),
      commit(2),
      "commit-failed txn=t2",
      ...forEachSegment("store", "a1 b1", "lsn=1"),
      "vdl lsn=1",
    ],
  ]);
  judge("C6", "write,scl,commit-requested,commit-failed", [
    [
      "is told too early where flush reports alone are seen",
      "b1 completes a write quorum for SCN 1 of t1",
      ...asked,
      ...scl("a1", 1),
      failed,
      ...scl("b1", 1),
    ],
  ]);
});

describe("a commit whose outcome no client can know", () => {
  const kinds = "write,scl,commit-requested,commit-acked,commit-failed,commit-unknown";
  const durable = [ask(1), commit(1), ...scl("a1 b1", 1)];
  judge("C4", kinds, [
    ["needs no answer", "unjudged", ...durable, "commit-unknown txn=t1", "end"],
    ["leaves the others waiting", "t1 was never acknowledged", ...durable, "end"],
    [
      "leaves others waiting that were asked for at the same time",
      "t2 was never acknowledged",
      ...durable,
      ask(2),
      commit(2),
      ...scl("a1 b1", 2),
      "commit-unknown txn=t1",
      "end",
    ],
  ]);
  judge("C3", kinds, [
    ["may be told of later", "holds 1", ...durable, "commit-unknown txn=t1", acked(1)],
    ["is answered once all the same", "a second time", ...durable, acked(1), acked(1)],
  ]);
  judge("C4", "write,scl,commit-requested,commit-acked,commit-failed", [
    ["may be one without an answer where no fault is seen", "unjudged", ...durable, "end"],
  ]);
});

describe("a commit that by design waits for no copy", () => {
  const kinds = "write,scl,commit-requested,commit-acked,recovery";
  const early = [ask(1), commit(1), acked(1, " async")];
  for (const code of ["C1", "C2", "D1"]) {
    judge(code, kinds, [
      [`breaks no ${code}`, "unjudged", ...early],
      [`breaks no ${code} where a recovery annuls it`, "unjudged", ...early, recovery(0)],
      [
        `lets no other off ${code}`,
        /^t2 is acknowledged with SCN 2/,
        ...early,
        ask(2),
        commit(2),
        acked(2),
      ],
    ]);
  }
  judge("C3", kinds, [
    ["is answered once", "acknowledged a second time", ...early, acked(1, " async")],
  ]);
  const seen = "read page=7 at=1 instance=w txn=t2 lsn=1";
  const [asked, change, answer] = [ask(1), commit(1).replace("txn", "page=7 txn"), early[2]!];
  judge("R7", `${kinds},read`, [
    ["may be seen and then lost", "holds 1", asked, change, answer, seen, recovery(0)],
    ["may be seen before its answer", "holds 1", asked, change, seen, answer, recovery(0)],
    ["is no excuse for others", "t2 has read page 7", asked, change, seen, recovery(0)],
  ]);
});

describe("a client that waits at the end", () => {
  const kinds = "write,scl,ack,vdl,commit-requested,commit-acked,open,crash,restart,freeze,thaw," +
    "partition,heal,az-down,az-up,volume-epoch,instance";
  const two = [ask(1, "u1"), ask(2, "u2"), commit(1), commit(2)];
  const durable = [...two, ...scl("a1 b1", 2)];
  const down = ["crash node=a1", "crash node=c1"];
  judge("C4", kinds, [
    ["waits for ever though another is gone", "t2 was never", ...durable, "crash node=u1", "end"],
    ["waits for ever though another is cut off", "t1 was", ...durable, "partition nodes=u2", "end"],
    ["is gone itself", "unjudged", ...durable, "crash node=u1", "freeze node=u2", "end"],
    [
      "was gone when its commit became durable",
      "unjudged",
      ...two,
      "crash node=u1",
      "crash node=u2",
      "restart node=u1",
      "restart node=u2",
      ...scl("a1 b1", 2),
      "end",
    ],
    [
      "is back with the next commit that it asks for",
      "t1 was",
      "crash node=u1",
      ...two,
      ...scl("a1 b1", 2),
      "end",
    ],
    ["waits for a writer that is gone", "unjudged", ...durable, "crash node=w", "end"],
    [
      "waits for a writer in a lost AZ",
      "unjudged",
      "instance name=w az=A",
      "open instance=w role=writer",
      ...durable,
      "az-down az=A",
      "end",
    ],
    [
      "waits for a writer whose place another is taking",
      "unjudged",
      "open instance=w role=writer vepoch=1",
      ...durable,
      "volume-epoch vepoch=2 instance=w2",
      "end",
    ],
    ["waits for copies that are down", "unjudged", ...durable, ...down, "end"],
    [
      "waits for ever though they are back",
      "t1 was",
      ...durable,
      ...down,
      "restart node=a1",
      "end",
    ],
    ["waits for ever for a writer that knows", "t1 was", ...durable, "vdl lsn=2", ...down, "end"],
    [
      "waits for ever for a writer that heard of it",
      "t1 was",
      ...durable,
      ...forEachSegment("ack", "a1 b1", "lsn=1 scl=2"),
      ...down,
      "end",
    ],
  ]);
});

describe("undo", () => {
  const kinds = "write,rolled-back,recovery,open,crash,freeze,az-down,instance";
  const changes = (...pages: readonly string[]) =>
    pages.map((page, i) => `write lsn=${i + 1} pg=p0 prev=${i} ${page} txn=t1 cpl`);
  const undo = (from: number, ...lsns: readonly number[]) =>
    lsns.map((lsn, i) =>
      `write lsn=${from + i} pg=p0 prev=${from + i - 1} txn=t1 undoes=${lsn} cpl`
    );
  const over = "rolled-back txn=t1";
  const same = changes("page=7", "page=7", "page=7");
  judge("U1", kinds, [
    ["goes backwards", "holds 4", ...same, ...undo(4, 3, 2, 1), over],
    ["does not begin with the oldest change", "LSN 1 of t1 before LSN 3", ...same, ...undo(4, 1)],
    ["skips no change", "LSN 5 undoes LSN 1 of t1 before LSN 2", ...same, ...undo(4, 3, 1, 2)],
    [
      "may take one page after the other",
      "holds 4",
      ...changes("page=7", "page=8", "page=7"),
      ...undo(4, 3, 1, 2),
      over,
    ],
    [
      "goes backwards where no page is told",
      "LSN 1 of t1 before LSN 2",
      ...changes("", ""),
      ...undo(3, 1, 2),
    ],
    [
      "may stop at a savepoint, and go on behind what was written since",
      "holds 5",
      ...same,
      ...undo(4, 3),
      "write lsn=5 pg=p0 prev=4 page=7 txn=t1 cpl",
      ...undo(6, 5, 2, 1),
      over,
    ],
    [
      "of one transaction does not wait for that of another",
      "holds 3",
      ...changes("page=7"),
      "write lsn=2 pg=p0 prev=1 page=7 txn=t2 cpl",
      ...undo(3, 1),
      over,
      "write lsn=4 pg=p0 prev=3 page=7 txn=t2 undoes=2 cpl",
    ],
    ...([
      ["is due at the end", "t1 was under way"],
      ["is not due from a writer that hangs", "unjudged", "freeze node=w2"],
      [
        "is not due from a writer in a lost AZ",
        "unjudged",
        "instance name=w2 az=C",
        "az-down az=C",
      ],
      ["is not due without a write quorum", "unjudged", "crash node=a1", "crash node=b1"],
      ["is due without one copy", "t1 was under way", "crash node=a1"],
    ] as const).map(([story, expected, ...faults]): Case => [
      story,
      expected,
      ...same,
      "recovery vepoch=2 responders=a1,b1 vcl=3 vdl=3 from=3 to=13",
      "open instance=w2 role=writer vepoch=2",
      ...faults,
      "end",
    ]),
    [
      "begins again with what a recovery has annulled of it",
      "LSN 15 undoes LSN 2 of t1 before LSN 3",
      ...same,
      ...undo(4, 3, 2),
      "recovery vepoch=2 responders=a1,b1 vcl=3 vdl=3 from=3 to=13",
      "write lsn=15 pg=p0 prev=3 txn=t1 undoes=2 cpl",
    ],
  ]);
});

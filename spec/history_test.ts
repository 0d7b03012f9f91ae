import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../traces/mod.ts";
import {
  exampleTrace,
  FIRST_RECORD,
  JOINT_MEMBERSHIP,
  THREE_COMMITS,
  THREE_COPIES,
} from "./example_traces.ts";
import { invariants } from "./invariants.ts";
import { checkLines, forEachSegment, viewAfter } from "./testing/verdicts.ts";

const KINDS = "write,store,ack,stage,baseline,recovery,backtrack";
const after = (...lines: string[]) => viewAfter(exampleTrace(KINDS, THREE_COPIES, ...lines));
const backtrack = (lsn: number) => `backtrack target=${lsn} actual=${lsn}`;
const recovery = (vepoch: number, from: number, to: number) =>
  `recovery vepoch=${vepoch} responders=a1,b1 vcl=${from} vdl=${from} from=${from} to=${to}`;

describe("an annulled record", () => {
  it("is not staged any more", () => {
    const view = after(THREE_COMMITS, "stage seg=a1 upto=3", recovery(2, 1, 11));
    assertEquals(view.segment("a1").staged, 1n);
  });

  it("is not staged late, though its range lies behind another", () => {
    const view = after(recovery(2, 1, 11), recovery(3, 1, 21), "stage seg=a1 upto=12");
    assertEquals(view.segment("a1").staged, 1n);
  });

  it("is not held through a late baseline", () => {
    const view = after(THREE_COMMITS, recovery(2, 1, 11), "baseline seg=c1 from=a1 upto=2");
    assertEquals([view.holds("c1", 1n), view.holds("c1", 2n)], [true, false]);
  });
});

describe("a backtrack", () => {
  it("hides the acks of undone records, for good once a branch begins", () => {
    const isAcked = (...lines: string[]) =>
      after(THREE_COMMITS, "ack seg=a1 lsn=3 scl=3", backtrack(1), ...lines).acks.of("a1").has(3n);
    const branch = ["write lsn=4 pg=p0 prev=1 cpl", backtrack(1), backtrack(4)];
    assertEquals([isAcked(), isAcked(backtrack(3)), isAcked(...branch)], [false, true, false]);
  });

  it("leaves each commit once among the points that can be reached", () => {
    const { branches } = after(THREE_COMMITS, backtrack(0), backtrack(2));
    assertEquals(branches.settledIn(0n, 3n), [1n, 2n, 3n]);
  });
});

describe("events that a program hands over without a declares line", () => {
  const verdictOf = (code: string, ...lines: string[]) => {
    const events = locate(exampleTrace(KINDS, THREE_COPIES, ...lines))
      .filter(({ event }) => event.kind !== "declares");
    return checkLines(events, invariants.filter((one) => one.code === code)).finish()[0]!.verdict;
  };

  it("begin a new branch with the first record after a backtrack", () => {
    const undone = ["write lsn=2 pg=p0 prev=1", backtrack(1)];
    const branch = ["write lsn=3 pg=p0 prev=1 cpl", backtrack(3)];
    assertEquals(verdictOf("B1", FIRST_RECORD, ...undone, ...branch), "holds");
  });

  it("do not test a new membership before they show who holds a record", () => {
    const lines = [FIRST_RECORD, JOINT_MEMBERSHIP, recovery(2, 1, 11), "store seg=a1 lsn=1"];
    assertEquals(verdictOf("M3", ...lines), "unjudged");
  });
});

describe("how far the log is durable", () => {
  const durable = (lsn: number, prev: number) => [
    `write lsn=${lsn} pg=p0 prev=${prev} cpl`,
    ...forEachSegment("store", "a1 b1", `lsn=${lsn}`),
  ];
  const three = [THREE_COPIES, ...durable(1, 0), ...durable(2, 1), ...durable(3, 2)];
  const backtrack = (to: number) => `backtrack target=${to} actual=${to}`;

  it("goes back with a backtrack, before anything is written", () => {
    const view = viewAfter(exampleTrace(KINDS, ...three));
    assertEquals(view.durableCpl(), 3n);
    assertEquals(viewAfter(exampleTrace(KINDS, backtrack(1)), view).durableCpl(), 1n);
  });

  it("is the point that a backtrack leads to, on a branch that was left", () => {
    const view = viewAfter(exampleTrace(KINDS, ...three, backtrack(1), ...durable(4, 1)));
    assertEquals(view.durablePoint(), 4n);
    assertEquals(viewAfter(exampleTrace(KINDS, backtrack(3)), view).durablePoint(), 3n);
  });
});

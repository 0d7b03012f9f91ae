import { assertEquals, assertRejects } from "@std/assert";
import { historyOf } from "../../../spec/history/testing/histories.ts";
import { openedHistory } from "../testing/opened.ts";

const both = (process: number | string, f: string, value: unknown, result = value) => [
  { type: "invoke", process, f, value },
  { type: "ok", process, f, value: result },
];

Deno.test("the explorer trims a long transaction history to the anomaly, its context and earlier faults", async () => {
  const others = (from: number) =>
    Array.from({ length: 50 }, (_, nth) => both(1, "txn", [["append", 2, from + nth]])).flat();
  const { views: [view] } = await openedHistory([
    ...both(0, "txn", [["append", 1, 1]]),
    ...others(0),
    ...both("operator", "failover", undefined),
    ...others(50),
    ...both(0, "txn", [["r", 1, null]], [["r", 1, []]]),
  ]);
  const violation = view!.violated!.violation!;
  assertEquals([...violation.before, violation].map(({ line }) => line), [2, 206]);
  assertEquals(view!.bars.map(({ line }) => line), [2, 4, 6, 104, 202, 204, 206]);
  assertEquals(view!.gaps.map(({ events }) => events), [96, 96]);
});

Deno.test("the explorer's timeline shows a fault on several nodes as one bar, and a partition with its sides", async () => {
  const on = (nodes: string[], f: string, details = {}) =>
    ["invoke", "ok"].flatMap((type) =>
      nodes.map((node) => ({ type, process: node, f, node, ...details }))
    );
  const { views: [view] } = await openedHistory([
    ...on(["a", "b", "c"], "cut-power"),
    ...on(["a"], "restart"),
    ...on(["b"], "restart"),
    ...on(["a", "b"], "partition", { peers: ["c"], direction: "both" }),
    ...on(["c"], "partition", { peers: ["a", "b"], direction: "in" }),
  ]);
  assertEquals(view!.bars.map(({ text }) => text), [
    "cut-power a, b, c",
    "restart a",
    "restart b",
    "partition a, b from c",
    "partition c cannot receive from a, b",
  ]);
});

Deno.test("the explorer rejects a malformed client history, and the error gives the line", async () => {
  await assertRejects(() => openedHistory([...both(0, "txn", []), { type: "?" }]), Error, "h:3");
});

Deno.test("the explorer's timeline shows a stall from the last progress until the operator gave up", async () => {
  const failures = Array.from({ length: 20 }, (_, nth) => `failed y+${nth}`).join("; ");
  const { views: [view] } = await openedHistory(
    historyOf(`claims; x+1; crash n1; ${failures}; timeout commit`),
  );
  const crash = view!.bars.find(({ text }) => text === "crash n1")!;
  const { from, to, text } = view!.bars.find(({ outcome }) => outcome === "stall")!;
  assertEquals(
    [from, to, text],
    [crash.to + 1, view!.columns - 1, "v1 acknowledged no commit in 20 s"],
  );
});

Deno.test("the explorer's timeline puts a fault beside the operation that it interrupts", async () => {
  const { views: [view] } = await openedHistory(historyOf("A< mark v1 m1; crash n1; A>; x+1"));
  assertEquals(view!.bars.map(({ lane }) => lane), [0, 1, 2]);
});

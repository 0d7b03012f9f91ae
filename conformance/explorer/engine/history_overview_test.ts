import { assertEquals, assertThrows } from "@std/assert";
import { historyOverview } from "./history_overview.ts";

const both = (process: number | string, f: string, value: unknown, result = value) => [
  { type: "invoke", process, f, value },
  { type: "ok", process, f, value: result },
];

const overviewOf = (events: readonly object[]) =>
  historyOverview({ name: "h", text: events.map((one) => JSON.stringify(one)).join("\n") });

Deno.test("the web explorer trims a long transaction history to the anomaly, its context and earlier faults", () => {
  const others = (from: number) =>
    Array.from({ length: 50 }, (_, nth) => both(1, "txn", [["append", 2, from + nth]])).flat();
  const [view] = overviewOf([
    ...both(0, "txn", [["append", 1, 1]]),
    ...others(0),
    ...both("operator", "failover", undefined),
    ...others(50),
    ...both(0, "txn", [["r", 1, null]], [["r", 1, []]]),
  ]).views;
  assertEquals(view!.anomaly!.operations.map(({ line }) => line), [2, 206]);
  assertEquals(view!.bars.map(({ line }) => line), [2, 4, 6, 104, 202, 204, 206]);
  assertEquals(view!.gaps.map(({ events }) => events), [96, 96]);
});

Deno.test("the web explorer's timeline shows a fault on several nodes as one bar, and a partition with its sides", () => {
  const on = (nodes: string[], f: string, details = {}) =>
    ["invoke", "ok"].flatMap((type) =>
      nodes.map((node) => ({ type, process: node, f, node, ...details }))
    );
  const [view] = overviewOf([
    ...on(["a", "b", "c"], "cut-power"),
    ...on(["a"], "restart"),
    ...on(["b"], "restart"),
    ...on(["a", "b"], "partition", { peers: ["c"], direction: "both" }),
    ...on(["c"], "partition", { peers: ["a", "b"], direction: "in" }),
  ]).views;
  assertEquals(view!.bars.map(({ text }) => text), [
    "cut-power a, b, c",
    "restart a",
    "restart b",
    "partition a, b from c",
    "partition c cannot receive from a, b",
  ]);
});

Deno.test("the web explorer rejects a malformed client history, and the error gives the line", () => {
  assertThrows(() => overviewOf([...both(0, "txn", []), { type: "?" }]), Error, "h:3");
});

import { assertEquals } from "@std/assert";
import { parse, type TraceEvent } from "../../traces/mod.ts";
import { countPhases, traceText } from "./phases.ts";

const phase = (name: string): TraceEvent => ({ kind: "x-phase", x: { "x-name": name } });
const requested = (txn: string): TraceEvent => ({ kind: "commit-requested", txn });
const acked = (txn: string): TraceEvent => ({ kind: "commit-acked", txn });

Deno.test("each phase counts its own commits, and those that stay unanswered at its end", () => {
  assertEquals(
    countPhases([
      phase("well"),
      requested("1"),
      acked("1"),
      requested("2"),
      phase("stalled"),
      requested("3"),
      phase("healed"),
      acked("2"),
      { kind: "commit-failed", txn: "3", why: "rollback" },
    ]),
    [
      { name: "well", requested: 2, acked: 1, failed: 0, unanswered: ["2"] },
      { name: "stalled", requested: 1, acked: 0, failed: 0, unanswered: ["2", "3"] },
      { name: "healed", requested: 0, acked: 1, failed: 1, unanswered: [] },
    ],
  );
});

Deno.test("what happens before the first phase belongs to none", () => {
  assertEquals(countPhases([requested("1"), acked("1")]), []);
});

const EVENTS: readonly TraceEvent[] = [
  { kind: "trace", version: 1, clock: "order" },
  { kind: "declares", kinds: ["scl"] },
  { kind: "scl", seg: "a1", lsn: 0x700000n },
];

Deno.test("LSNs are written as PostgreSQL prints them, and the text reads back", () => {
  assertEquals(traceText(EVENTS, { lsn: "hex" }).split("\n")[2], "scl seg=a1 lsn=0/700000");
  assertEquals(parse(traceText(EVENTS)), EVENTS);
});

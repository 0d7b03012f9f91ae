/** Checks the recorded traces of PostgreSQL with injected faults. */
import { assert, assertEquals } from "@std/assert";
import { type EventOf, parse, type TraceEvent } from "../../traces/mod.ts";
import { checkTrace } from "./check_trace.ts";

const textOf = (name: string) =>
  Deno.readTextFile(new URL(`../../traces/postgresql/${name}.trace`, import.meta.url));

/** The line of the first violation of each violated invariant, by its code. */
async function violations(events: readonly TraceEvent[]): Promise<Map<string, number>> {
  const { invariants, error } = (await checkTrace(events)).files[0]!;
  assertEquals(error, undefined);
  return new Map(
    invariants.flatMap(({ code, violation }) => violation ? [[code, violation.line]] : []),
  );
}

function isSynchronousAck(event: TraceEvent): event is EventOf<"commit-acked"> {
  return event.kind === "commit-acked" && !event.async;
}

Deno.test("the monitor detects a PostgreSQL commit acknowledged before 4 of 6 servers have it", async () => {
  const events = parse(await textOf("quorum_commit_4_of_6"));
  const acks = events.filter(isSynchronousAck);
  const ack = acks[Math.floor(acks.length / 2)]!;
  const holders = new Set<string>();
  const fourth = events.findIndex((event) => {
    if (event.kind === "scl" && event.lsn >= ack.scn!) holders.add(event.seg);
    return holders.size === 4;
  });
  const early = events.filter((event) => event !== ack).toSpliced(fourth, 0, ack);
  assertEquals((await violations(early)).get("C2"), fourth + 1);
});

Deno.test("the monitor detects a PostgreSQL WAL record whose back link skips an acknowledged record", async () => {
  const events = parse(await textOf("first_4"));
  const ack = events.find(isSynchronousAck)!;
  const before = events.slice(0, events.indexOf(ack) + 1);
  const writes = before.filter((event) => event.kind === "write");
  const { pg, prev } = writes.find(({ lsn }) => lsn === ack.scn)!;
  const skipping: TraceEvent = { kind: "write", lsn: writes.at(-1)!.lsn + 8n, pg, prev, term: 1 };
  assert((await violations([...before, skipping])).has("L7a"));
});

Deno.test("PostgreSQL commits that wait for no standby violate the quorum rule unless marked as asynchronous", async () => {
  const events = parse((await textOf("commit_local")).replaceAll(" async ", " "));
  assert((await violations(events)).has("C2"));
});

Deno.test("the monitor detects a new PostgreSQL timeline that lacks the last acknowledged commit", async () => {
  const events = parse(await textOf("furthest_promoted"));
  const recovery = events.find((event) => event.kind === "recovery")!;
  const before = events.slice(0, events.indexOf(recovery));
  const acked = new Set(before.filter(isSynchronousAck).map(({ scn }) => scn));
  const writes = before.filter((event) => event.kind === "write");
  const { prev } = writes.findLast(({ lsn }) => acked.has(lsn))!;
  assert((await violations([...before, { ...recovery, from: prev }])).has("D1a"));
});

Deno.test("after a PostgreSQL failover, standby positions from the old timeline do not count towards a quorum", async () => {
  const events = parse(await textOf("furthest_promoted"));
  const promotion = events.findIndex(({ kind }) => kind === "recovery");
  const unreported = events.filter(({ kind }, at) => at < promotion || kind !== "scl");
  assert((await violations(unreported)).has("C2"));
});

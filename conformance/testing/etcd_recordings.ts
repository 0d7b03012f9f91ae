/**
 * What every recording of etcd under faults must show, be it shipped or just made.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";
import { checkTrace } from "../judge.ts";

/** The events of one kind. */
export function eventsOf<K extends EventKind>(
  events: readonly TraceEvent[],
  kind: K,
): EventOf<K>[] {
  return events.filter((event): event is EventOf<K> => event.kind === kind);
}

/** The first event that violates an invariant. */
export async function firstViolation(
  events: readonly TraceEvent[],
  code: string,
): Promise<TraceEvent | undefined> {
  const { violation } = (await checkTrace(events, { only: [code] })).files[0]!.invariants[0]!;
  return violation && events[violation.line - 1];
}

/** Judges a recording of a cluster of that size, as it is and with faults planted. */
export async function checkEtcdRecording(
  t: Deno.TestContext,
  events: readonly TraceEvent[],
  size: number,
): Promise<void> {
  const majority = (size + 1) / 2;
  const acks = eventsOf(events, "commit-acked");
  const elections = eventsOf(events, "recovery");

  await t.step("majorities elect leaders, outcomes are unknown, a member is replaced", () => {
    assert(elections.length > 1 && eventsOf(events, "commit-unknown").length > 0);
    assertEquals(elections.filter(({ responders }) => responders.length < majority), []);
    const sizes = eventsOf(events, "group").map(({ members }) => members.length);
    assertEquals(sizes, [size, size - 1, size]);
  });

  await t.step("nothing is violated, and each acknowledgement was put to the test", async () => {
    const { invariants } = (await checkTrace(events)).files[0]!;
    assertEquals(invariants.filter(({ verdict }) => verdict === "violated"), []);
    for (const code of ["C1", "C2", "D1", "P1"]) {
      assert(invariants.find((each) => each.code === code)!.checks >= acks.length, code);
    }
  });

  await t.step("an acknowledgement is right just after the quorum, wrong just before", async () => {
    const ack = acks[Math.floor(acks.length / 2)]!;
    const others = events.filter((event) => event !== ack);
    const stores = eventsOf(events, "store").filter(({ lsn }) => lsn === ack.scn);
    const quorum = others.indexOf(stores[majority - 1]!);
    assertEquals(await firstViolation(others.toSpliced(quorum + 1, 0, ack), "C1"), undefined);
    assertEquals(await firstViolation(others.toSpliced(quorum, 0, ack), "C1"), ack);
  });

  await t.step("a new leader that lacks an acknowledged entry is found", async () => {
    const at = events.indexOf(elections.at(-1)!);
    const { txn } = eventsOf(events.slice(0, at), "commit-acked").at(-1)!;
    const { prev } = eventsOf(events, "write").find((write) => write.txn === txn)!;
    const election = { ...elections.at(-1)!, vcl: prev, vdl: prev, from: prev };
    assertEquals(await firstViolation(events.with(at, election), "D1"), election);
  });

  await t.step("a key that is in the log and cannot be read back is found", async () => {
    const miss = { ...eventsOf(events, "read")[0]!, lsn: 0n };
    assertEquals(await firstViolation([...events, miss], "P1"), miss);
  });
}

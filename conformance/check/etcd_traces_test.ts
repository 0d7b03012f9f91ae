/** Checks the recorded traces of etcd, both unchanged and with injected faults. */
import { assert, assertEquals } from "@std/assert";
import { type EventKind, type EventOf, parse, type TraceEvent } from "../../traces/mod.ts";
import { checkTrace } from "./check_trace.ts";

/** The events of one kind. */
function eventsOf<K extends EventKind>(
  events: readonly TraceEvent[],
  kind: K,
): EventOf<K>[] {
  return events.filter((event): event is EventOf<K> => event.kind === kind);
}

/** The first event that violates the invariant with this code. */
async function firstViolation(
  events: readonly TraceEvent[],
  code: string,
): Promise<TraceEvent | undefined> {
  const { invariants, error } = (await checkTrace(events, { only: [code] })).files[0]!;
  assertEquals(error, undefined);
  const { violation } = invariants[0]!;
  return violation && events[violation.line - 1];
}

/** Checks one recording of an etcd cluster, both unchanged and with injected faults. */
async function checkEtcdRecording(
  t: Deno.TestContext,
  events: readonly TraceEvent[],
  size: number,
): Promise<void> {
  const majority = (size + 1) / 2;
  const acks = eventsOf(events, "commit-acked");
  const elections = eventsOf(events, "recovery");

  await t.step(
    "the recorded etcd run contains elections, commits of unknown outcome and a member replacement",
    () => {
      assert(elections.length > 1 && eventsOf(events, "commit-unknown").length > 0);
      assertEquals(elections.filter(({ responders }) => responders!.length < majority), []);
      const sizes = eventsOf(events, "group").map(({ members }) => members.length);
      assertEquals(sizes, [size, size - 1, size]);
    },
  );

  await t.step(
    "the etcd trace violates no invariant, and every acknowledged commit is checked",
    async () => {
      const { invariants, verdict } = (await checkTrace(events)).files[0]!;
      assertEquals(invariants.filter(({ violation, unknowns }) => violation || unknowns > 0), []);
      assertEquals(verdict, "holds");
      for (const code of ["C2", "D1a", "D1b", "P1a", "P1c"]) {
        assert(invariants.find((each) => each.code === code)!.checks >= acks.length, code);
      }
    },
  );

  await t.step(
    "the monitor accepts an etcd commit acknowledged just after a quorum has it, but not before",
    async () => {
      const ack = acks[Math.floor(acks.length / 2)]!;
      const others = events.filter((event) => event !== ack);
      const stores = eventsOf(events, "store").filter(({ lsn, term }) =>
        lsn === ack.scn && term === ack.term
      );
      const quorum = others.indexOf(stores[majority - 1]!);
      assertEquals(await firstViolation(others.toSpliced(quorum + 1, 0, ack), "C2"), undefined);
      assertEquals(await firstViolation(others.toSpliced(quorum, 0, ack), "C2"), ack);
    },
  );

  await t.step(
    "the monitor detects a new etcd leader that lacks an acknowledged entry",
    async () => {
      const at = events.indexOf(elections.at(-1)!);
      const { txn } = eventsOf(events.slice(0, at), "commit-acked").at(-1)!;
      const { prev, term } = eventsOf(events, "write").find((write) => write.txn === txn)!;
      const election = { ...elections.at(-1)!, from: prev, term: term! };
      assertEquals(await firstViolation([...events.slice(0, at), election], "D1a"), election);
    },
  );

  await t.step(
    "the monitor detects an etcd read that returns no value, or another key's value",
    async () => {
      const [read, other] = eventsOf(events, "read");
      const missing = { ...read!, value: "" };
      const wrong = { ...read!, value: other!.value! };
      assertEquals(await firstViolation([...events, missing], "P1c"), missing);
      assertEquals(await firstViolation([...events, wrong], "P1a"), wrong);
    },
  );
}

const shipped = (name: string) =>
  parse(Deno.readTextFileSync(new URL(`../../traces/etcd/${name}.trace`, import.meta.url)));

for (const [name, size] of [["three_members", 3], ["five_members", 5]] as const) {
  Deno.test(`the monitor accepts a real run of ${size} etcd members, and detects errors edited into it`, async (t) => {
    const events = shipped(name);
    await checkEtcdRecording(t, events, size);

    await t.step(
      "the monitor detects an acknowledged etcd entry that an old leader truncates",
      async () => {
        const { to: scn, term } = eventsOf(events, "truncate").at(-1)!;
        const txn = eventsOf(events, "write").find((each) =>
          each.lsn === scn && each.term === term
        )!
          .txn!;
        const unknown = eventsOf(events, "commit-unknown").find((each) => each.txn === txn)!;
        const planted = events.with(events.indexOf(unknown), {
          kind: "commit-acked",
          txn,
          scn,
          term: term!,
        });
        assert(await firstViolation(planted, "D1a"));
      },
    );
  });
}

Deno.test("the monitor attributes lost etcd keys to --force-new-cluster on a lagging member", async () => {
  const events = shipped("forced_new_cluster");
  assertEquals(await firstViolation(events, "D1c"), eventsOf(events, "group")[1]);
  assertEquals(await firstViolation(events, "D1a"), eventsOf(events, "recovery")[1]);
  const missing = eventsOf(events, "read").filter(({ value }) => value === "");
  assertEquals(missing.length, 10);
  assertEquals(await firstViolation(events, "P1c"), missing[0]);
});

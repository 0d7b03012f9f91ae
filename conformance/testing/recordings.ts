/**
 * The checks of a PostgreSQL recording, whether it is live or shipped.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Lsn, SegmentId } from "../../model/basics.ts";
import { type EventOf, lsnOf, parse, type TraceEvent } from "../../traces/mod.ts";
import { checkTrace } from "../check/check_trace.ts";
import { countPhases, traceText } from "../recording/phases.ts";
import {
  isAsynchronous,
  NODE_NAMES,
  readSetup,
  type Setup,
  type SetupOptions,
  standbyNames,
} from "../postgres/setup.ts";
import type { InvariantReport } from "../check/report.ts";

/** Checks a recording with a quorum of four step by step. */
export async function checkRecording(
  t: Deno.TestContext,
  events: readonly TraceEvent[],
  options: SetupOptions = {},
): Promise<void> {
  const setup = readSetup(options);
  await t.step("it reads back from its own text as the same events", () => {
    assertEquals(parse(traceText(events)), events);
  });
  await t.step("the server had the settings that were asked for", () => {
    assertEquals(settingOf(events, "synchronous_commit"), setup.commit);
    assertEquals(settingOf(events, "synchronous_standby_names"), standbyNames(setup));
  });
  const promotion = events.findIndex(({ kind }) => kind === "recovery");
  const firstTimeline = promotion < 0 ? events : events.slice(0, promotion);
  await checkNodes(t, events);
  if (setup.promote !== undefined) await checkPromotion(t, events, setup);
  if (isAsynchronous(setup)) return await checkNoPromise(t, events);
  await checkFaults(t, events);
  await checkWaits(t, firstTimeline, setup);
  await checkVerdicts(t, setup.promote === "lagging" ? firstTimeline : events);
}

async function checkFaults(t: Deno.TestContext, events: readonly TraceEvent[]): Promise<void> {
  const phases = countPhases(events);

  await t.step("no commit is acknowledged with AZ+1 frozen, and some are before and after", () => {
    // Under FIRST a frozen AZ is enough for a stall.
    const isFirst = settingOf(events, "synchronous_standby_names")!.startsWith("FIRST");
    const stalled = phases.filter(({ acked }) => acked === 0).map(({ name }) => name);
    assertEquals(stalled.filter((name) => !isFirst || name !== "az-frozen"), [
      "az-plus-one-frozen",
    ]);
  });

  await t.step(
    "with AZ+1 frozen all clients ask and wait, and are answered when it is over",
    () => {
      const [, , , frozen, healed] = phases;
      const stalled = new Set(frozen!.unanswered);
      assert(frozen!.requested > 0);
      assertEquals(`${stalled.size}`, settingOf(events, "recorder.clients"));
      assertEquals(healed!.unanswered.filter((txn) => stalled.has(txn)), []);
      for (const event of events) if (event.kind === "commit-acked") stalled.delete(event.txn);
      assertEquals([...stalled], []);
    },
  );
}

async function checkNodes(t: Deno.TestContext, events: readonly TraceEvent[]): Promise<void> {
  await t.step("a frozen node is silent until it is thawed, a killed one until it is back", () => {
    assertEquals(NODE_NAMES.filter((segment) => !isSilent(events, segment)), []);
  });

  await t.step("no log receiver ever holds less than it reported, not even after a kill", () => {
    // A standby starts again from its last whole record.
    const standbys = settingOf(events, "recorder.standbys")?.split(",") ?? [];
    assertEquals(decreasingScls(events).filter(({ by }) => !standbys.includes(by!)), []);
  });

  await t.step("at the end every node has reported all that was written", () => {
    const { lsn: written, by } = events.findLast((event) => event.kind === "write")!;
    const followers = NODE_NAMES.filter((name) => name !== by);
    const last = followers.map((segment) =>
      events.findLast((event) => event.kind === "scl" && event.seg === segment)
    );
    assertEquals(
      last.map((event) => event?.kind === "scl" && event.lsn),
      followers.map(() => written),
    );
    assertEquals(events.at(-1), { kind: "end" });
  });
}

/** What `FIRST` and `remote_apply` promise beyond a quorum; no invariant speaks of it. */
async function checkWaits(
  t: Deno.TestContext,
  events: readonly TraceEvent[],
  { method, commit }: Setup,
): Promise<void> {
  if (method === "FIRST") {
    await t.step("until a node is killed, each commit waits for the first four", () => {
      const connected = events.slice(
        0,
        events.findIndex(({ x }) => x?.["x-name"] === "node-killed"),
      );
      const first = NODE_NAMES.slice(0, QUORUM);
      assertEquals(
        acksBeforeQuorum(
          connected.filter((event) => event.kind !== "scl" || first.includes(event.seg)),
        ),
        [],
      );
    });
  }
  if (commit === "remote_apply") {
    await t.step("four standbys have replayed each commit before it is acknowledged", () => {
      const replayed = events.map((event) =>
        event.kind === "scl" ? { ...event, lsn: lsnOf(event.x!["x-applied"]!)! } : event
      );
      assertEquals(acksBeforeQuorum(replayed), []);
    });
  }
}

async function checkNoPromise(t: Deno.TestContext, events: readonly TraceEvent[]): Promise<void> {
  await t.step("nothing is violated or unknown, and durability is not applicable", async () => {
    assertEquals(await failures(events), []);
    const verdicts = (await verdictsOf(events)).filter(({ code }) => ["C2", "D1b"].includes(code));
    assertEquals(verdicts.map(({ verdict }) => verdict), ["not-applicable", "not-applicable"]);
  });
  await t.step("without `async`, its acknowledgements come before the quorum", async () => {
    const promised = parse(traceText(events).replaceAll(" async ", " "));
    assert((await violated(promised)).includes("C2"));
  });
}

async function checkPromotion(
  t: Deno.TestContext,
  events: readonly TraceEvent[],
  setup: Setup,
): Promise<void> {
  const recovery = events.find((event) => event.kind === "recovery")!;
  const at = events.indexOf(recovery);
  const acks = events.slice(0, at).filter((event) => event.kind === "commit-acked");
  const lost = acks.filter(({ scn }) => scn === undefined || scn > recovery.from);

  await t.step("asked in SQL, the new primary lacks just the commits beyond the fork", () => {
    const missing = events.filter(({ kind }) => kind === "x-missing").map(({ x }) => x!["x-txn"]);
    assertEquals(missing, lost.map(({ txn }) => txn));
    assert(setup.promote === "lagging" ? lost.length > 0 : !lost.some(isPromise));
  });
  if (isAsynchronous(setup)) return;
  if (setup.promote === "lagging") {
    await t.step("the promotion loses commits, and the rebuilt standbys erase them", async () => {
      const found = (await failures(events)).map((
        { code, violation },
      ) => [code, violation && events[violation.line - 1]!.kind]);
      assertEquals(found, [["D1a", "recovery"], ["D1c", "disk-loss"]]);
    });
    return;
  }
  await t.step(
    "a new timeline that lacks the last acknowledged commit record is found",
    async () => {
      const promised = new Set(acks.filter(isPromise).map(({ scn }) => scn));
      const { prev } = events.slice(0, at).filter((event) => event.kind === "write").findLast((
        { lsn },
      ) => promised.has(lsn))!;
      const earlier = events.with(at, { ...recovery, from: prev });
      assert((await violated(earlier.slice(0, at + 1))).includes("D1a"));
    },
  );
  await t.step(
    "reports of the old timeline are no quorum for a commit of the new one",
    async () => {
      const unreported = events.filter(({ kind }, i) => i < at || kind !== "scl");
      assert((await violated(unreported)).includes("C2"));
    },
  );
}

async function checkVerdicts(t: Deno.TestContext, events: readonly TraceEvent[]): Promise<void> {
  const acks = events.filter(isPromise).length;

  await t.step("counted by hand, four nodes hold each commit before it is acknowledged", () => {
    assert(acks > 0);
    assertEquals(acksBeforeQuorum(events), []);
  });

  await t.step("the monitor finds the same, and nothing is violated or unknown", async () => {
    assertEquals(await failures(events), []);
    const verdicts = await verdictsOf(events);
    for (const code of ["C2", "C3", "D1a", "D1b"]) {
      const invariant = verdicts.find((invariant) => invariant.code === code)!;
      assertEquals(invariant.verdict, "holds");
      assert(invariant.checks >= acks, `${code}: ${invariant.checks} checks`);
    }
    assertEquals(verdicts.find(({ code }) => code === "Q5")!.verdict, "holds");
  });

  await t.step("one acknowledgement before its fourth report is found", async () => {
    const { sabotaged, line } = withEarlyAck(events);
    assertEquals(acksBeforeQuorum(sabotaged).length, 1);
    const invariant = (await verdictsOf(sabotaged)).find(({ code }) => code === "C2")!;
    assertEquals([invariant.verdict, invariant.violation?.line], ["violated", line]);
  });

  await t.step("a writer that skips an acknowledged record is found", async () => {
    const ack = events.find(isPromise)!;
    const before = events.slice(0, events.indexOf(ack) + 1);
    const writes = before.filter((event) => event.kind === "write");
    const { pg, prev } = writes.find(({ lsn }) => lsn === ack.scn)!;
    const skipping: TraceEvent = { kind: "write", lsn: writes.at(-1)!.lsn + 8n, pg, prev, term: 1 };
    assert((await violated([...before, skipping])).includes("L7a"));
  });
}

/** The codes of the invariants that the events violate. */
async function violated(events: readonly TraceEvent[]): Promise<string[]> {
  const verdicts = await verdictsOf(events);
  return verdicts.filter(({ verdict }) => verdict === "violated").map(({ code }) => code);
}

/** The invariants that are violated or unknown. */
async function failures(events: readonly TraceEvent[]): Promise<InvariantReport[]> {
  const verdicts = await verdictsOf(events);
  return verdicts.filter(({ verdict }) => verdict === "violated" || verdict === "unknown");
}

async function verdictsOf(events: readonly TraceEvent[]): Promise<readonly InvariantReport[]> {
  const { invariants, error } = (await checkTrace(events)).files[0]!;
  assertEquals(error, undefined);
  return invariants;
}

function settingOf(events: readonly TraceEvent[], name: string): string | undefined {
  const setting = events.find((event) => event.kind === "setting" && event.name === name);
  return setting?.kind === "setting" ? setting.value : undefined;
}

// Direct checks of a recording, independent of the monitor.

type Ack = EventOf<"commit-acked">;

const QUORUM = 4;

/** An acknowledgement of a commit that waits for storage. */
function isPromise(event: TraceEvent): event is Ack {
  return event.kind === "commit-acked" && !event.async;
}

/** The acknowledgements for which fewer than four nodes had reported an SCL at or above the SCN. */
export function acksBeforeQuorum(events: readonly TraceEvent[]): Ack[] {
  const scls = new Map<SegmentId, Lsn>();
  return events.filter((event): event is Ack => {
    if (event.kind === "scl") scls.set(event.seg, event.lsn);
    if (!isPromise(event)) return false;
    const holders = [...scls.values()].filter((scl) => scl >= event.scn!);
    return holders.length < QUORUM;
  });
}

/** The reports that are lower than an earlier one of the same node. */
export function decreasingScls(events: readonly TraceEvent[]): TraceEvent[] {
  const scls = new Map<SegmentId, Lsn>();
  return events.filter((event) => {
    if (event.kind !== "scl") return false;
    const before = scls.get(event.seg) ?? 0n;
    scls.set(event.seg, event.lsn);
    return event.lsn < before;
  });
}

/** Does the node note nothing between freeze and thaw, and between crash and restart? */
export function isSilent(events: readonly TraceEvent[], node: SegmentId): boolean {
  let stopped = false;
  for (const event of events) {
    const about = "node" in event && event.node === node ? event.kind : undefined;
    if (about === "thaw" || about === "restart") stopped = false;
    if (stopped && event.by === node) return false;
    if (about === "freeze" || about === "crash") stopped = true;
  }
  return true;
}

/**
 * The trace with one acknowledgement in the middle moved up, just before the fourth report that
 * covers it, and the line on which it stands now.
 */
export function withEarlyAck(
  events: readonly TraceEvent[],
): { sabotaged: TraceEvent[]; line: number } {
  const acks = events.filter(isPromise);
  const ack = acks[Math.floor(acks.length / 2)]!;
  const covered = new Set<SegmentId>();
  const fourth = events.findIndex((event) => {
    if (event.kind === "scl" && event.lsn >= ack.scn!) covered.add(event.seg);
    return covered.size === QUORUM;
  });
  const rest = events.filter((event) => event !== ack);
  return { sabotaged: rest.toSpliced(fourth, 0, ack), line: fourth + 1 };
}

import { assert, assertEquals, assertNotEquals, assertRejects, assertThrows } from "@std/assert";
import { parse, type TraceEvent } from "../../traces/mod.ts";
import { UsageError } from "../command.ts";
import { seededRandom } from "../random.ts";
import { inTempFolder } from "../testing/commands.ts";
import {
  acksBeforeQuorum,
  checkRecording,
  decreasingScls,
  isSilent,
  withEarlyAck,
} from "../testing/recordings.ts";
import { recorderSettings } from "./recording.ts";
import { findBinaries } from "./server.ts";
import { readSetup, type SetupOptions } from "./setup.ts";
import { statusReader } from "./standby.ts";
import { statusMessage } from "./wal.ts";

const FILE = new URL("../../traces/postgresql/quorum_commit_4_of_6.trace", import.meta.url);

Deno.test("the recording that is kept here shows what a live one must", async (t) => {
  const events = parse(await Deno.readTextFile(FILE));
  assert(events.length >= 5000, `only ${events.length} events`);
  await checkRecording(t, events);
});

/** The other recordings that are kept, each with the options that made it. */
const KEPT: Readonly<Record<string, SetupOptions>> = {
  "traces/postgresql/first_4.trace": { quorum: "FIRST 4", standbys: 4 },
  "traces/postgresql/commit_remote_apply.trace": { commit: "remote_apply" },
  "traces/postgresql/commit_remote_write.trace": { commit: "remote_write", standbys: 6 },
  "traces/postgresql/commit_local.trace": { commit: "local" },
  "traces/postgresql/commit_off.trace": { commit: "off", promote: "lagging" },
  "traces/postgresql/furthest_promoted.trace": { promote: "furthest" },
  "docs/examples/postgresql/lagging_promoted.trace": { promote: "lagging" },
};

for (const [path, options] of Object.entries(KEPT)) {
  Deno.test(`${path} shows what a live recording must`, async (t) => {
    const text = await Deno.readTextFile(new URL(`../../${path}`, import.meta.url));
    await checkRecording(t, parse(text), options);
  });
}

Deno.test("the header of the long one says what a recorder says now", async () => {
  const events = parse(await Deno.readTextFile(FILE));
  const kept = events.flatMap((event) =>
    event.kind === "setting" && event.name.startsWith("recorder.") ? [event] : []
  );
  const numberOf = (name: string) => Number(kept.find((setting) => setting.name === name)?.value);
  const seed = numberOf("recorder.seed");
  const clients = numberOf("recorder.clients");
  assertEquals(kept, recorderSettings({ setup: readSetup({}), seed, clients }));
});

const scl = (seg: string, lsn: bigint): TraceEvent => ({ kind: "scl", seg, lsn, by: seg });
const ACK: TraceEvent = { kind: "commit-acked", txn: "7", scn: 20n };
const FOUR = ["a1", "b1", "b2", "c1"].map((seg) => scl(seg, 20n));

Deno.test("an acknowledgement needs four nodes at its SCN", () => {
  assertEquals(acksBeforeQuorum([...FOUR, ACK]), []);
  assertEquals(acksBeforeQuorum([...FOUR.slice(1), ACK, FOUR[0]!]), [ACK]);
  assertEquals(acksBeforeQuorum([...FOUR.slice(1), scl("a1", 19n), ACK]), [ACK]);
});

Deno.test("the same node four times is no quorum", () => {
  assertEquals(acksBeforeQuorum([...[1, 2, 3, 4].map(() => scl("a1", 20n)), ACK]), [ACK]);
});

Deno.test("the sabotaged trace has the acknowledgement on the line before the fourth report", () => {
  const { sabotaged, line } = withEarlyAck([...FOUR, ACK]);
  assertEquals(sabotaged, [...FOUR.slice(0, 3), ACK, FOUR[3]!]);
  assertEquals(sabotaged[line - 1], ACK);
  assertEquals(acksBeforeQuorum(sabotaged), [ACK]);
});

Deno.test("a report lower than an earlier one is found", () => {
  const lower = scl("a1", 19n);
  assertEquals(decreasingScls([scl("a1", 20n), scl("b1", 10n), lower, scl("a1", 19n)]), [lower]);
});

Deno.test("a node that notes something while it is frozen or dead is not silent", () => {
  const freeze: TraceEvent = { kind: "freeze", node: "a1", by: "recorder" };
  const thaw: TraceEvent = { kind: "thaw", node: "a1", by: "recorder" };
  const crash: TraceEvent = { kind: "crash", node: "a1", by: "recorder" };
  const restart: TraceEvent = { kind: "restart", node: "a1", by: "a1" };
  const report = scl("a1", 20n);
  assertEquals(isSilent([report, freeze, thaw, report, crash, restart, report], "a1"), true);
  assertEquals(isSilent([freeze, report, thaw], "a1"), false);
  assertEquals(isSilent([crash, report, restart], "a1"), false);
  assertEquals(isSilent([freeze, scl("b1", 20n), thaw], "a1"), true);
});

Deno.test("wrong options are rejected with the valid values", () => {
  const wrong: readonly [SetupOptions, string][] = [
    [{ quorum: "ANY 6" }, '"ANY n" or "FIRST n" with n from 1 to 5, not ANY 6'],
    [{ commit: "" }, "--commit takes on, remote_apply, remote_write, local or off, not nothing"],
    [{ promote: "a1" }, "--promote takes furthest or lagging, not a1"],
    [{ promote: "lagging", standbys: 2 }, "--promote needs six standbys"],
    [{ commit: "remote_apply", standbys: 0 }, "--commit remote_apply needs six standbys"],
  ];
  for (const [options, says] of wrong) assertThrows(() => readSetup(options), UsageError, says);
});

Deno.test("the reports of a standby are read wherever its stream is cut", () => {
  const copyData = (body: Uint8Array) => [0x64, 0, 0, 0, 4 + body.length, ...body];
  const stream = Uint8Array.from([
    ...[0, 0, 0, 8, 0, 3, 0, 0], // startup
    ...copyData(statusMessage(7n, 0n)),
    ...copyData(Uint8Array.of(0x68, 0x72)), // hot standby feedback
    ...copyData(statusMessage(9n, 0n)),
  ]);
  for (const cut of stream.keys()) {
    const statuses = [stream.subarray(0, cut), stream.subarray(cut)].flatMap(statusReader());
    assertEquals(statuses.map(({ flushed }) => flushed), [7n, 9n]);
  }
});

Deno.test("where there is no PostgreSQL, the message says how to install it", async () => {
  await assertRejects(
    () => findBinaries("/nonexistent"),
    UsageError,
    "there is no PostgreSQL in /nonexistent; install it: apt-get install postgresql",
  );
});

Deno.test("a PostgreSQL that is too old is rejected by its version", () =>
  inTempFolder(async (folder) => {
    const script = "#!/bin/sh\necho 'postgres (PostgreSQL) 14.9'\n";
    await Deno.writeTextFile(`${folder}/postgres`, script, { mode: 0o755 });
    await assertRejects(() => findBinaries(folder), UsageError, "PostgreSQL 14 is too old");
  }));

const some = (seed: number, below: number, count: number) => {
  const choose = seededRandom(seed);
  return Array.from({ length: count }, () => choose(below));
};

Deno.test("a seed makes the same choices again, another seed makes others", () => {
  assertEquals(some(7, 1000, 20), some(7, 1000, 20));
  assertNotEquals(some(7, 1000, 20), some(8, 1000, 20));
});

Deno.test("every choice below the bound comes up, and none at it", () => {
  const counts = new Map<number, number>();
  for (const choice of some(1, 10, 10_000)) counts.set(choice, (counts.get(choice) ?? 0) + 1);
  assertEquals([...counts.keys()].sort((a, b) => a - b), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  assert([...counts.values()].every((count) => count > 850 && count < 1150));
});

/** Tests the processes of an embedded store on the testbed. Needs root. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { runToEnd } from "../../cli/processes.ts";
import { inTempFolder } from "../../cli/testing/commands.ts";
import { assertCaught, assertPasses, resultOnTestbed } from "../testing/adapters.ts";
import { sourceOf } from "../api/import_store.ts";
import { testbedCommand } from "../suite/launch.ts";
import { AdapterError } from "../api/adapter.ts";
import { openProbe } from "../testing/open_probe.ts";

const storeNamed = (name: string) =>
  sourceOf(new URL(`../host/testing/log_file.ts#${name}`, import.meta.url));

Deno.test("a store without a lock loses commits when two connections overlap", () =>
  assertCaught(storeNamed("no-lock"), "overlaps-of-commits", "commit-is-never-lost"));

Deno.test("a store with a file lock keeps its commits when two connections overlap", async () => {
  const { verdict, reason } = await resultOnTestbed(storeNamed("locked"), "use any; commit 100");
  assertEquals(verdict, "passed", reason);
});

const withFeed = (name: string) =>
  sourceOf(new URL(`../host/testing/feed_log.ts#${name}`, import.meta.url));

Deno.test("a library with positions and a feed that polls passes, also through power cuts", (t) =>
  assertPasses(t, withFeed("default"), ["readers-resume", "power-cut-under-load"]));

Deno.test("a library whose feed resumes too late skips a commit", () =>
  assertCaught(withFeed("skipping"), "readers-resume", "feed-skips-nothing"));

const readOn = (connection: string) =>
  ({ volume: "v1", connection, operations: [["read", 1]] }) as const;

Deno.test("a store that a second process cannot open is told to declare that", async () => {
  await using bed = await openProbe(await testbedCommand(storeNamed("undeclared-one-process")));
  const read = () => bed.ask("transact", readOn("c2"));
  await assertRejects(read, AdapterError, 'declare connections: "one-process"');
});

Deno.test("in one process, calls on two connections overlap, and calls on one take turns", async () => {
  await using bed = await openProbe(
    await testbedCommand(sourceOf(new URL("../host/testing/probe.ts#counting", import.meta.url))),
  );
  const mostAtOnce = async (...connections: string[]) => {
    const replies: number[] = [];
    for (const name of connections) {
      bed.connection.send("transact", readOn(name), ({ reads }) => replies.push(Number(reads![0])));
    }
    while (replies.length < connections.length) await bed.connection.wait();
    return Math.max(...replies);
  };
  assertEquals([await mostAtOnce("c1", "c1"), await mostAtOnce("c1", "c2", "c2")], [1, 2]);
});

Deno.test("the runs of a batch have their own data, and share one kill and one new start", async () => {
  await using bed = await openProbe(await testbedCommand(storeNamed("locked")), ["crash"]);
  const starts = () => readFileSync(`${bed.logs}/n1.log`, "utf8").split("testbed: start").length;
  const lists = [[10], [], [12]];
  for (const [slot, list] of lists.entries()) {
    await bed.reset(slot);
    for (const value of list) {
      await bed.ask("transact", { ...readOn("c2"), operations: [["append", 1, value]] }, slot);
    }
  }
  const startsBefore = starts();
  for (const [slot, list] of lists.entries()) {
    await bed.ask("crash", { node: "n1" }, slot);
    await bed.ask("restart", { node: "n1" }, slot);
    assertEquals(starts() - startsBefore, 1);
    assertEquals((await bed.ask("transact", readOn("c3"), slot)).reads, [list]);
    assertEquals((await bed.ask("inspect", {}, slot)).nodes![0]!.hasWritten, list.length > 0);
  }
  await bed.ask("crash", { node: "n1" }, 1);
  assertEquals((await bed.read(1)).outcome, "failed");
});

Deno.test("a store whose runs do not fit into memory together passes with one run at a time", () =>
  inTempFolder(async (out) => {
    const path = (name: string) => fileURLToPath(new URL(name, import.meta.url));
    const store = `${path("../host/testing/log_file.ts")}#preallocating`;
    const options = ["--only", "short-sequences", "--runs", "6", "--out", out];
    const { success, stdout, stderr } = await runToEnd(
      Deno.execPath(),
      ["run", "-A", path("../../cli.ts"), "drive", store, ...options],
      { env: { ...Deno.env.toObject(), REDOUBT_MEMORY_MIB: "64" } },
    );
    assert(success, stdout + stderr);
  }));

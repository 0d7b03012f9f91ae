/** Drives a live etcd. Needs etcd, so only `deno task test:live` runs it. */
import { assertEquals } from "@std/assert";
import { assertCaught, assertPasses } from "../../../testing/adapters.ts";
import { emptyTempFolder, inTempFolder, leftovers } from "../../../testing/commands.ts";
import { open } from "./mod.ts";

Deno.test("etcd passes every applicable fault scenario when it is operated safely", (t) =>
  assertPasses(t, () => open({})));

Deno.test("etcd loses commits when --force-new-cluster is used on a lagging member", () =>
  assertCaught(
    () => open({ misconfig: "force-new-cluster" }),
    "lagging-node-returns-alone",
    "commit-is-never-lost",
  ));

Deno.test("an isolated etcd member serves only stale reads, and closing the adapter stops it while paused", () =>
  inTempFolder(async (logs) => {
    await using temp = await emptyTempFolder();
    const adapter = await open({});
    const volume = "v1";
    try {
      await adapter.reset({ volume, seed: 1, logs, events: false });
      const node = (await adapter.writer!({ volume })).node!;
      await adapter.isolate!({ node });
      assertEquals(await adapter.failover!({ volume }), { outcome: "ok" });
      const append = await adapter.transact({ volume, operations: [["append", 1, 7]] });
      assertEquals(append.outcome, "ok");
      const read = { volume, node, operations: [["read", 1]] } as const;
      assertEquals((await adapter.transact(read)).outcome, "unknown");
      assertEquals((await adapter.transact({ ...read, replica: true })).reads, [[]]);
      await adapter.pause!({ node });
    } finally {
      await adapter.close!();
    }
    assertEquals(await leftovers(temp), []);
  }));

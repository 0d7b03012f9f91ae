/** Drives a live etcd on the testbed. Needs etcd and root, so only `deno task test:live` runs it. */
import { assertEquals, assertMatch } from "@std/assert";
import { testbedCommand } from "../../suite/launch.ts";
import { until } from "../../testbed/system.ts";
import { assertCaught, assertPasses, WITHOUT_READERS } from "../../testing/adapters.ts";
import { openProbe } from "../../testing/open_probe.ts";
import { shippedStore } from "../../suite/shipped_stores.ts";

/** These send every request, and inject every fault that is on by default. */
const SAMPLE = [
  "concurrent-commits",
  "replica-reads",
  "disks-wiped",
  "storm",
  "healthy-writer-replaced",
  "lagging-node-returns-alone",
  "writer-in-the-minority",
  "partial-partition",
  "power-cut-under-load",
  "disk-full-then-power-cut",
  "sync-fails-in-an-az",
  "power-cut-after-maintenance",
  "members-replaced-in-turn",
  "catch-up-by-a-snapshot",
  "writer-under-isolate",
  "crash-during-maintenance",
  "random-members",
];

Deno.test("etcd passes a sample of the scenarios when it is operated safely", (t) =>
  assertPasses(t, shippedStore("etcd"), SAMPLE, WITHOUT_READERS));

Deno.test("the watches of etcd pass the stories of readers, or fail as its version is known to", (t) =>
  assertPasses(t, shippedStore("etcd"), ["readers-resume", "readers-on-a-replaced-writer"]));

Deno.test("a failover of etcd goes to the third member if the chosen one is killed meanwhile", async () => {
  await using bed = await openProbe(await testbedCommand(shippedStore("etcd")), ["intercept-call"]);
  const volume = "v1";
  const writer = async () => (await bed.ask("writer", { volume })).node;
  const append = () => bed.ask("transact", { volume, operations: [["append", 1, 1]] });
  const old = await writer();
  const [node, third] = ["n1", "n2", "n3"].filter((one) => one !== old) as [string, string];
  // A member whose sync is held lags, and so the handover to it cannot end before the kill.
  const call = { name: "sync", path: "member/wal/*.wal", number: 1 } as const;
  let isHeld = false;
  bed.connection.send("intercept-call", { node, call }, () => isHeld = true);
  await until("a held sync", () => append().then(() => isHeld));
  bed.connection.send("failover", { volume, to: node }, () => {});
  assertEquals(await writer(), old);
  await bed.ask("crash", { node });
  await until("another writer", async () => await writer() !== old);
  assertEquals(await writer(), third);
});

Deno.test("a repair of etcd stops waiting for a member that is killed, and the next repair succeeds", async () => {
  await using bed = await openProbe(await testbedCommand(shippedStore("etcd")), ["intercept-call"]);
  const { node: writer } = await bed.ask("writer", { volume: "v1" });
  const node = writer === "n3" ? "n2" : "n3";
  await bed.ask("wipe", { node });
  // A member whose sync is held cannot catch up, and so the repair cannot end before the kill.
  const call = { name: "sync", path: "member/wal/*.wal", number: 1 } as const;
  const held = bed.ask("intercept-call", { node, call });
  const repair = bed.connection.call("restart", { node });
  await held;
  await bed.ask("crash", { node });
  // The node "is down" if the kill comes before the testbed has seen its server listen.
  assertMatch(`${(await repair).error}`, /^n\d (has stopped|is down)/);
  await bed.ask("release", {});
  await bed.ask("restart", { node });
});

Deno.test("etcd with --unsafe-no-fsync loses its commits or its members in a power cut", () =>
  assertCaught(
    shippedStore("etcd", "no-fsync"),
    "power-cut-under-load",
    "commit-is-never-lost",
    "store-makes-progress",
  ));

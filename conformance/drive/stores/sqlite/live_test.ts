/** Drives SQLite on the testbed. Needs root, so only `deno task test:live` runs it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { assertPasses, resultOnTestbed, resultsOf } from "../../testing/adapters.ts";
import { shippedStore } from "../../suite/shipped_stores.ts";

const SQLITE = shippedStore("sqlite");

const CUTS_AFTER_BACKUPS = ["power-cut-after-mark", "power-cut-after-clone"];

Deno.test("SQLite on ext4 keeps its commits and backups through power cuts and disk faults", (t) =>
  assertPasses(t, SQLITE, [
    ...CUTS_AFTER_BACKUPS,
    "power-cut-under-load",
    "power-cut-after-creation",
    "disk-full-then-power-cut",
    "sync-fails",
    "backtrack-forward",
    "maintenance-after-an-overtake",
    "stale-maintenance-after-a-restore",
  ]));

Deno.test("SQLite on XFS keeps a backup even if the power is cut right after the backup is taken", async () => {
  const results = await resultsOf(SQLITE, CUTS_AFTER_BACKUPS, { fileSystem: "xfs" });
  assertEquals(results.map(({ verdict }) => verdict), CUTS_AFTER_BACKUPS.map(() => "passed"));
});

for (const fileSystem of ["ext4", "xfs"] as const) {
  Deno.test(`SQLite on ${fileSystem} keeps a backtrack, a restore and a deletion through a power cut`, async () => {
    const rounds = ["backtrack v1 m1", "clone v1 v2 m1", "delete v1"]
      .map((operation) => `commit 3; ${operation}; cut-power all; heal all`);
    const schedule = `clients 0; commit 3; mark v1 m1; ${rounds.join("; ")}; commit 2`;
    assertEquals((await resultOnTestbed(SQLITE, schedule, { fileSystem })).verdict, "passed");
  });
}

Deno.test("commits that SQLite loses after a failed fsync and a restart are reported with their known cause", async () => {
  const [result] = await resultsOf(SQLITE, ["sync-fails-then-restart-and-power-cut"]);
  assertEquals([result!.verdict, result!.failure?.rules[0]], ["expected", "commit-is-never-lost"]);
  assertStringIncludes(result!.expected![0]!.cause!, "After a failed sync");
});

/** Drives SQLite on the testbed. Needs root, so only `deno task test:live` runs it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { assertPasses, resultsOf } from "../../testing/adapters.ts";
import { shippedStore } from "../../suite/shipped_stores.ts";

const SQLITE = shippedStore("sqlite");

const CUTS_AFTER_BACKUPS = ["mark", "backtrack", "clone", "restore", "delete"].map((operation) =>
  `power-cut-after-${operation}`
);

Deno.test("SQLite on ext4 keeps its commits and backups through power cuts and disk faults", (t) =>
  assertPasses(t, SQLITE, [
    ...CUTS_AFTER_BACKUPS,
    "power-cut-under-load",
    "power-cut-after-creation",
    "disk-full-then-restart-and-power-cut",
    "sync-fails-then-power-cut",
    "source-backtracks",
    "maintenance-keeps-marks",
    "stale-maintenance-after-a-backtrack",
  ]));

Deno.test("SQLite on XFS keeps a backup even if the power is cut right after the backup is taken", async () => {
  const results = await resultsOf(SQLITE, CUTS_AFTER_BACKUPS, { fileSystem: "xfs" });
  assertEquals(results.map(({ verdict }) => verdict), CUTS_AFTER_BACKUPS.map(() => "passed"));
});

Deno.test("commits that SQLite loses after a failed fsync and a restart are reported with their known cause", async () => {
  const [result] = await resultsOf(SQLITE, ["sync-fails-then-restart-and-power-cut"]);
  assertEquals([result!.verdict, result!.failure?.rules[0]], ["expected", "commit-is-never-lost"]);
  assertStringIncludes(result!.expected![0]!.cause!, "After a failed sync");
});

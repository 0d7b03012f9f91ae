/** Drives a live PostgreSQL. Needs PostgreSQL, so only `deno task test:live` runs it. */
import { assert, assertEquals } from "@std/assert";
import { assertCaught } from "../../../testing/adapters.ts";
import { emptyTempFolder, leftovers } from "../../../testing/commands.ts";
import { SCENARIOS } from "../../scenarios/select.ts";
import { Suite } from "../../suite.ts";
import { MISCONFIGURATIONS, open } from "./mod.ts";

/** No time budget, so each random scenario stops at its first conclusive run. */
const OPTIONS = { seed: 1 };

Deno.test("PostgreSQL passes every fault scenario when it is configured safely", async (t) => {
  await using ground = await emptyTempFolder();
  {
    await using suite = await Suite.open(await open({}), OPTIONS);
    for (const scenario of SCENARIOS) {
      await t.step(`PostgreSQL passes the fault scenario ${scenario.name}`, async () => {
        const { verdict, reason, failure } = await suite.test(scenario);
        assertEquals(verdict, "passed", reason ?? JSON.stringify(failure));
      });
    }
  }
  assertEquals(await leftovers(ground), []);
});

Deno.test("the PostgreSQL adapter keeps committing on a clone if a node is down when the source is deleted", async () => {
  await using suite = await Suite.open(await open({}), OPTIONS);
  const steps = ["commit 3", "clone v1 v2", "wipe node2", "delete v1", "commit 3"];
  const { verdict } = await suite.test({ name: "own", summary: "", mechanisms: [], steps });
  assertEquals(verdict, "passed");
});

/** For each misconfiguration, a scenario that catches it and the rule that it violates there. */
const CAUGHT_BY: Readonly<Record<string, readonly [scenario: string, rule: string]>> = {
  "three-copies": ["no-commit-without-quorum", "commit-needs-quorum"],
  "local-commit": ["old-writer-returns", "commit-is-never-lost"],
  "promote-lagging": ["lagging-node-at-failover", "commit-is-never-lost"],
  "latest-timeline": ["backtrack-forward", "backtrack-restores-mark"],
};

for (const misconfig of Object.keys(MISCONFIGURATIONS)) {
  const [name, rule] = CAUGHT_BY[misconfig]!;
  Deno.test(`PostgreSQL misconfigured as ${misconfig} violates ${rule} in the scenario ${name}`, () =>
    assertCaught(() => open({ misconfig }), name, rule));
}

Deno.test("closing the PostgreSQL adapter stops a paused server and ends a transaction blocked on it", async () => {
  await using ground = await emptyTempFolder();
  const adapter = await open({});
  const logs = await Deno.makeTempDir();
  await adapter.reset({ volume: "v1", seed: 1, logs, events: false });
  await adapter.pause!({ node: "a1" });
  const reply = adapter.transact({ volume: "v1", operations: [["append", 1, 1]] });
  await adapter.close!();
  assert((await reply).outcome !== "ok");
  assertEquals((await Array.fromAsync(Deno.readDir(logs))).length, 6, "one log for each node");
  await Deno.remove(logs, { recursive: true });
  assertEquals(await leftovers(ground), []);
});

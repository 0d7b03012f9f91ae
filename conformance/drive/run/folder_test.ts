import { assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { UsageError } from "../../cli/command.ts";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";
import {
  diskStore,
  followerStore,
  laggingStore,
  majorityStore,
  resultOf,
} from "../testing/stores.ts";
import type { Adapter } from "../api/adapter.ts";
import { readPlan } from "../scenarios/replay.ts";

const ignoringCrashes: Adapter = { ...majorityStore(), crash: () => ({ outcome: "ok" }) };
const neverRestarting: Adapter = { ...diskStore(), restart: () => ({ outcome: "failed" }) };

describe("`check` gives a saved run the verdict that `drive` gave it", () => {
  for (
    const [finding, store, scenario, rule] of [
      ["a stall", neverRestarting, "all-nodes-crash", "store-makes-progress"],
      ["a missing quorum", ignoringCrashes, "no-commit-without-quorum", "commit-needs-quorum"],
      ["reads that stay stale", laggingStore(60_000), "node-down", "commit-is-never-lost"],
    ] as const
  ) {
    it(`\`check\` reports ${finding} in a saved run exactly as \`drive\` did`, () =>
      inTempFolder(async (out) => {
        const { failure, folder } = await resultOf(store, scenario, { out });
        const checked = await runCli("check", folder!, "--json");
        assertEquals([failure!.rules[0], checked.code], [rule, 1]);
        const [{ invariants }] = JSON.parse(checked.out).files;
        assertEquals(invariants, JSON.parse(JSON.stringify(failure!.values.invariants)));
      }));
  }

  it("`check` leaves a saved run unknown if a node never caught up, for the reason of `drive`", () =>
    inTempFolder(async (out) => {
      const store = followerStore({ lags: Infinity });
      const { verdict, reason, folder } = await resultOf(store, "node-down", { out, keep: true });
      const checked = await runCli("check", folder!, "--json");
      assertEquals([verdict, checked.code, checked.out.includes(reason!)], ["unknown", 2, true]);
    }));

  it("`check` passes a saved run that `drive` passed, although it did not commit without a quorum", () =>
    inTempFolder(async (out) => {
      const options = { out, keep: true };
      const { verdict, folder } = await resultOf(
        majorityStore(),
        "no-commit-without-quorum",
        options,
      );
      assertEquals([verdict, (await runCli("check", folder!)).code], ["passed", 0]);
    }));
});

it("a saved plan with a wrong step is rejected with the step's number and what was expected", () =>
  inTempFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/run.json`, '{"seed": 1, "steps": ["commit 1", "crash"]}');
    const message = 'step 2, "crash", is not a step: at column 6: expected a set of nodes';
    await assertRejects(() => readPlan(folder), UsageError, message);
  }));

import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Ajv } from "ajv";
import { temporaryFolder } from "../runtime/file_system.ts";
import schema from "./protocol/adapter.schema.json" with { type: "json" };
import { open } from "./adapters/model/mod.ts";
import { CATCHES } from "./adapters/model/catches.ts";
import type { Adapter } from "./protocol/protocol.ts";
import { NAMED } from "./scenarios/named.ts";
import { selectScenarios } from "./scenarios/select.ts";
import { Suite, type SuiteOptions } from "./suite.ts";

async function resultOf(adapter: Adapter, name: string, options: Partial<SuiteOptions> = {}) {
  await using suite = await Suite.open(adapter, { seed: 1, seconds: 0, ...options });
  return await suite.test(selectScenarios([name])[0]!);
}

describe("the model", () => {
  it("passes every named scenario but the forward backtrack, also under the monitor", async () => {
    await using suite = await Suite.open(open({}), { seed: 1, seconds: 0 });
    for (const scenario of NAMED) {
      const { verdict } = await suite.test(scenario, { seed: 1, steps: scenario.steps! });
      assertEquals(
        verdict,
        scenario.name === "backtrack-forward" ? "skipped" : "passed",
        scenario.name,
      );
    }
  });

  it("writes a long log back to a quorum while an AZ is down", async () => {
    await using suite = await Suite.open(open({}), { seed: 1, seconds: 0, valuesOnly: true });
    const steps = ["crash az1", "commit 150", "heal all", "crash az3", "crash writer", "commit 1"];
    const { verdict } = await suite.test({ name: "own", summary: "", mechanisms: [], steps });
    assertEquals(verdict, "passed");
  });

  it("gets only requests that fit the schema", async () => {
    const isLine = new Ajv({ strict: false }).compile(schema);
    const seen = new Set<string>();
    const spied = Object.entries(open({})).map(([op, handler]) => [op, (fields: object) => {
      assert(op === "hello" || isLine({ id: 1, op, ...fields }), op);
      seen.add(op);
      return (handler as (fields: object) => unknown)(fields);
    }]);
    for (const name of ["clone-backtracks", "old-writer-returns", "disks-wiped"]) {
      await resultOf(Object.fromEntries(spied), name);
    }
    assert(seen.size >= 13 && !isLine({ id: 1, op: "crash" }), [...seen].join());
  });

  it("shrinks a failure, names the broken rule beside the harm, and replays it exactly", async () => {
    await using out = await temporaryFolder();
    const options = { seed: 1, seconds: 0, out: out.path, shrinkSeconds: 0 };
    await using suite = await Suite.open(open({ misconfig: "backtrack-cuts-nothing" }), options);
    const [scenario] = selectScenarios(["backtrack-to-a-mark"]);
    const { failure, folder } = await suite.test(scenario!);
    const history = () => Deno.readTextFileSync(`${folder}/history.jsonl`);
    const first = history();
    assertEquals(failure!.rules[0], "backtrack-restores-mark");
    assertEquals(failure!.protocol?.verdict, "violated");
    assert(failure!.shrunk?.isMinimal && failure!.steps.length < scenario!.steps!.length);
    const again = await suite.test(scenario!, { seed: failure!.seed, steps: failure!.steps });
    assertEquals(Deno.readTextFileSync(`${again.folder}/history.jsonl`), first);
  });

  it("is caught with a mutant by the scenario on record", async () => {
    for (const misconfig of ["fire-and-forget", "ack-at-three", "backtrack-cuts-nothing"]) {
      const { scenario, rule } = CATCHES[misconfig]!;
      const { failure } = await resultOf(open({ misconfig }), scenario!, { valuesOnly: true });
      assertEquals(failure?.rules[0], rule, misconfig);
    }
  });
});

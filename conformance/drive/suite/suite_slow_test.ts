import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Ajv } from "ajv";
import { temporaryFolder } from "../../cli/file_system.ts";
import { diskStore, resultOf, resultOfSchedule, runOf, withOneRun } from "../testing/stores.ts";
import schema from "../protocol/adapter.schema.json" with { type: "json" };
import { open } from "../stores/model/mod.ts";
import { CATCHES } from "../stores/model/catches.ts";
import { OF_MECHANISMS } from "../schedule/stories/mechanisms.ts";
import type { Adapter } from "../api/adapter.ts";
import { readPlan } from "../run/folder.ts";
import { selectScenarios } from "../schedule/select.ts";
import type { Plan } from "../schedule/plan.ts";
import { soak } from "../schedule/soak.ts";
import { Suite } from "./suite.ts";

Deno.test("a soak is checked while it runs, and ends early at a violation", async () => {
  const store = diskStore();
  // One read returns a value that nobody has written, which no later event can undo.
  let transactions = 0;
  const inventing: Adapter = {
    ...store,
    async transact(request) {
      const reply = await store.transact(request);
      if (reply.reads?.length) transactions++;
      const isWrong = transactions === 100 && reply.reads?.length;
      return isWrong ? { ...reply, reads: reply.reads!.map(() => [999_999_999]) } : reply;
    },
  };
  await using suite = await Suite.open(inventing, { seed: 1 });
  const day = soak(86_400);
  const [plan] = suite.plansOf(day) as readonly Plan[];
  const { failure } = await suite.test(day, [plan!]);
  assert(failure!.rules.includes("values-appear-once"), `${failure!.rules}`);
  assert(failure!.steps.length < plan!.steps.length / 10);
});

describe("`drive` passes a correct simulated cluster, and catches mutants", () => {
  it("the simulated cluster passes every scripted scenario that it supports", async () => {
    await using suite = await Suite.open(open({}), { seed: 1 });
    for (const scenario of OF_MECHANISMS.filter((one) => typeof suite.plansOf(one) !== "string")) {
      const { verdict } = await suite.test(withOneRun(scenario));
      assertEquals(verdict, "passed", scenario.name);
    }
  });

  it("the simulated cluster skips only the scenarios with disk faults, damaged files, or features that it lacks", async () => {
    await using suite = await Suite.open(open({}), { seed: 1, damageFiles: true });
    assertEquals(
      selectScenarios().filter((one) => typeof suite.plansOf(one) === "string").map(({ name }) =>
        name
      ),
      selectScenarios([
        ...["disk-faults", "damaged-files", "older-disks", "stale-connections"],
        ...["crash-states", "requests"],
        ...["backtrack-to-an-inherited-mark", "name-of-a-deleted-volume"],
        ...["node-is-used-right-after-crash", "node-is-used-right-after-isolation"],
        ...["marks-across-a-bulk-delete", "bulk-delete-then-crash", "marks-outlive-expiry"],
        ...["flushed-marks-across-a-backtrack", "close-after-recovery", "close-then-power-cut"],
      ]).map(({ name }) => name),
    );
  });

  it("maintenance makes the simulated cluster collect garbage, and a removal replaces its segments", async () => {
    const store = open({});
    const count = async (pattern: RegExp) =>
      (await store.events!({})).events!.filter((line) => pattern.test(line)).length;
    const collections: number[] = [];
    const watched: Adapter = {
      ...store,
      reset: (request) => store.reset({ ...request, events: true }),
      async maintain(request) {
        collections.push(await count(/^collect /));
        const reply = await store.maintain!(request);
        collections.push(await count(/^collect /));
        return reply;
      },
    };
    await runOf(watched, "commit 2; maintain v1 gc");
    assert(collections[0] === 0 && collections[1]! > 0, `${collections}`);
    assertEquals(await count(/^store seg=a5 /), 0);
    await runOf(watched, "commit 5; remove-member node2");
    assert(await count(/^store seg=a5 /) > 0);
  });

  it("a partition of the simulated cluster stops a writer's commits, in either direction", async () => {
    const { failover: _, ...withoutFailover } = open({});
    for (const fault of ["partition", "block-in", "block-out", "bridge"]) {
      const run = await runOf(withoutFailover, `commit 2; ${fault} writer; wait 300`);
      const history = [...run.history];
      const began = history.findLastIndex(({ f }) => f === "partition");
      const during = history.slice(began, history.findIndex(({ f }) => f === "heal"));
      const pinned = during.filter(({ node }) => node === history[began]!.node);
      assert(pinned.some(({ f }) => f === "txn"), fault);
      assertEquals(pinned.filter(({ f, type }) => f === "txn" && type === "ok"), [], fault);
    }
  });

  it("cutting the power of all storage nodes in the simulated cluster also kills its writer instance", async () => {
    const { exercised } = await runOf(open({}), "commit 2; cut-power all");
    assert(exercised.includes("failover"));
  });

  it("the simulated cluster recovers a long log after a writer crash while an AZ is down", async () => {
    const steps = "crash az1; commit 150; heal all; crash az3; crash writer; commit 1";
    const { verdict } = await resultOfSchedule(open({}), steps, { valuesOnly: true });
    assertEquals(verdict, "passed");
  });

  it("every request that `drive` sends to an adapter matches the JSON Schema", async () => {
    const isLine = new Ajv({ strict: false }).compile(schema);
    const seen = new Set<string>();
    const spied = Object.entries(open({})).map(([op, handler]) => [op, (fields: object) => {
      assert(op === "hello" || isLine({ id: 1, op, ...fields }), op);
      seen.add(op);
      return (handler as (fields: object) => unknown)(fields);
    }]);
    for (
      const name of ["clone-backtracks", "old-writer-returns", "disks-wiped", "partial-partition"]
    ) {
      await resultOf(Object.fromEntries(spied), name);
    }
    assert(seen.size >= 13 && !isLine({ id: 1, op: "crash" }), [...seen].join());
  });

  it("`drive` shrinks a failing schedule, names the broken rule, and replays it exactly", async () => {
    await using out = await temporaryFolder();
    const options = { seed: 2, out: out.path, shrinkSeconds: 1 };
    await using suite = await Suite.open(open({ misconfig: "fire-and-forget" }), options);
    const [scenario] = selectScenarios(["writer-crashes"]);
    const { failure, folder } = await suite.test(scenario!);
    const history = () => Deno.readTextFileSync(`${folder}/history.jsonl`);
    const first = history();
    assertEquals(failure!.rules[0], "commit-is-never-lost");
    assertEquals(failure!.protocol?.verdict, "violated");
    assert(failure!.shrunk?.isMinimal && failure!.steps.length < scenario!.script!.length);
    const again = await suite.test(scenario!, [await readPlan(folder!)]);
    assertEquals(Deno.readTextFileSync(`${again.folder}/history.jsonl`), first);
  });

  it("`drive` catches three mutants, each with the scenario and rule on record for it", async () => {
    for (const misconfig of ["fire-and-forget", "ack-at-three", "backtrack-cuts-nothing"]) {
      const { scenario, rule } = CATCHES[misconfig]!;
      const { failure } = await resultOf(open({ misconfig }), scenario!, { valuesOnly: true });
      assertEquals(failure?.rules[0], rule, misconfig);
    }
  });
});

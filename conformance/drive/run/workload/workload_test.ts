import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { isWrite } from "../../../../spec/history/mod.ts";
import { UsageError } from "../../../cli/command.ts";
import { PLAIN_PAGE } from "../../../cli/terminal.ts";
import type { Bug } from "../../testing/memory/behaviour.ts";
import {
  applicationStore,
  resultOf,
  resultOfSchedule,
  runOfPlan,
  withOneRun,
} from "../../testing/stores.ts";
import { inTempFolder } from "../../../cli/testing/commands.ts";
import { runScenarios } from "../../suite/jobs.ts";
import type { Adapter, Hello, ListOperation } from "../../api/adapter.ts";
import { failureLines } from "../../suite/report/failure.ts";
import { driveReport } from "../../suite/report/report.ts";
import { variantsText } from "../../suite/report/text.ts";
import { readPlan } from "../../scenarios/replay.ts";
import { SCENARIOS } from "../../scenarios/select.ts";
import { parseSchedule } from "../../steps/mod.ts";
import { Workload } from "./workload.ts";

const OVERWRITING = { overwrites: true, transactionSize: 1 };
const FAST = { mode: "fast" };

/** Draws transactions, each of which commits before the next is drawn. */
function drawn(workload: Workload, count: number): ListOperation[] {
  return Array.from({ length: count }).flatMap(() => {
    const operations = workload.mixed("v1");
    workload.begin("v1", operations).end("ok");
    return operations;
  });
}

describe("the workload is like that of an application", () => {
  const abilities = { transactionSize: 4, deletes: true, overwrites: false };
  const newWorkload = (more = {}) =>
    new Workload(1, { ...abilities, ...more }, { maxValueSize: 20_000 });

  it("the workload has deletes, small and large values, and keys that are used only once", () => {
    const operations = drawn(newWorkload(), 200);
    const sizes = operations.flatMap(([, , , padded]) => padded?.length ?? []);
    const uses = [...Map.groupBy(operations, ([, key]) => key).values()];
    assertEquals([Math.min(...sizes), Math.max(...sizes)], [16, 20_000]);
    assert(operations.some(([kind]) => kind === "delete"));
    assert(uses.filter(({ length }) => length === 1).length > 20);
  });

  it("the history after a backtrack has the keys and sizes of the undone one, with other values", () => {
    const workload = newWorkload();
    drawn(workload, 10);
    workload.observe({ type: "ok", f: "mark", mark: "m1" });
    const undone = drawn(workload, 20);
    workload.observe({ type: "ok", f: "backtrack", mark: "m1" });
    const redone = drawn(workload, 20);
    const shapeOf = ([kind, key, , padded]: ListOperation) => [kind, key, padded?.length];
    assertEquals(redone.map(shapeOf), undone.map(shapeOf));
    const values = [...undone, ...redone].flatMap(([, , value]) => value ?? []);
    assertEquals(new Set(values).size, values.length);
  });

  it("a key is not written again after an overwrite of unknown outcome", () => {
    const workload = newWorkload(OVERWRITING);
    workload.begin("v1", [workload.writeTo("v1", 0)]).end("unknown");
    assertEquals(drawn(workload, 200).filter((one) => isWrite(one) && one[1] === 0), []);
  });
});

describe("the suite finds the bugs that need deletes, overwrites, backups or a clean close", () => {
  for (const [work, hello] of [["appends", {}], ["overwrites", OVERWRITING]] as const) {
    it(`a correct store with deletes and ${work} passes every scenario that applies`, async () => {
      const store = applicationStore(undefined, hello);
      const { results } = await runScenarios(store, SCENARIOS.map(withOneRun), {
        seed: 1,
        runs: 1,
      });
      const ran = results.filter(({ verdict }) => verdict !== "skipped");
      assertEquals(ran.filter(({ verdict }) => verdict !== "passed").map(({ name }) => name), []);
      assert(ran.length > 15);
    });
  }

  const CATCHES: readonly (readonly [Bug, scenario: string, Partial<Hello>?])[] = [
    ["deleted-keys-return", "concurrent-commits"],
    ["rejected-write-destroys", "lagging-node-returns-alone", OVERWRITING],
    ["stale-upsert-doubles", "stale-commit-after-commits", OVERWRITING],
    ["increment-goes-by-size", "flushed-marks-across-a-backtrack"],
    ["expiry-takes-later-marks", "marks-outlive-expiry"],
    ["close-drops-recovered", "close-after-recovery"],
    ["close-saves-failed-commit", "disk-full-then-close"],
  ];
  for (const [bug, scenario, hello] of CATCHES) {
    it(`the scenario ${scenario} finds the bug ${bug} with each of three seeds`, async () => {
      for (const seed of [1, 2, 3]) {
        const store = applicationStore(bug, hello);
        const { verdict } = await resultOf(store, scenario, { seed, variant: FAST });
        assertEquals(verdict, "failed", `seed ${seed}`);
      }
    });
  }

  it("a mark that no step of the schedule uses is restored and read at the end", async () => {
    const store = applicationStore("expiry-takes-later-marks");
    const schedule = "commit 5; mark v1 m1; commit 5; mark v1 m2; expire v1 m1";
    const { failure } = await resultOfSchedule(store, schedule, { variant: FAST });
    assertEquals(failure?.rules, ["backtrack-restores-mark"]);
  });
});

Deno.test("a run ends at the first operation that a dead store rejects", async () => {
  const store = applicationStore();
  let isDead = false;
  const rejection = { outcome: "failed", error: "dead" } as const;
  const dying: Adapter = {
    ...store,
    transact: (request) => isDead ? rejection : store.transact(request),
    mark() {
      isDead = true;
      return rejection;
    },
  };
  const steps = parseSchedule("commit 2; mark v1 m1; mark v1 m2");
  const { history } = await runOfPlan(dying, { seed: 1, steps, variant: FAST });
  assertEquals(new Set(history.actions.flatMap(({ mark }) => mark ?? [])), new Set(["m1"]));
});

describe("runs draw among the variants of a store", () => {
  const store = applicationStore("deleted-keys-return");
  const scenario = "close-after-recovery";

  it("a failure and its saved plan name the variant that has failed", () =>
    inTempFolder(async (out) => {
      const result = await resultOf(store, scenario, { out });
      assertStringIncludes(failureLines(result, PLAIN_PAGE).join("\n"), "variant mode=fast");
      assertEquals((await readPlan(result.folder!)).variant, FAST);
    }));

  it("the report says that a variant has had no run if another one is fixed", async () => {
    const result = await resultOf(store, scenario, { variant: { mode: "careful" } });
    const report = driveReport(SCENARIOS, { results: [result] }, "");
    assertEquals(variantsText(report), [
      "mode: careful (1 run), fast (0 runs)",
      "mark: full (0 runs), incremental (0 runs)",
    ]);
  });

  it("a variant that the store does not list is rejected", async () => {
    await assertRejects(
      () => resultOf(store, scenario, { variant: { mode: "fats" } }),
      UsageError,
      "fast",
    );
  });
});

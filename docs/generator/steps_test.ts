import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import { AdapterConnection } from "../../conformance/drive/protocol/connection.ts";
import { Run } from "../../conformance/drive/run/run.ts";
import { scenarioAbout } from "../../conformance/drive/scenarios/drawn.ts";
import { stepText } from "../../conformance/drive/schedule/step.ts";
import { STEPS } from "../../conformance/drive/steps/mod.ts";
import { type Subject, verb } from "../../conformance/drive/steps/subject.ts";
import { StepTable } from "../../conformance/drive/steps/table.ts";
import { diskStore } from "../../conformance/drive/testing/stores.ts";
import { stepsPage } from "./steps.ts";

it("a verb that one file adds is parsed, drawn, run and documented", async () => {
  const rung: number[] = [];
  const ring = verb({
    name: "ring-bell",
    takes: ["count"],
    example: "ring-bell 2",
    meaning: "rings a bell twice",
    title: "bell",
    move: { kind: "operation", draw: (draft) => ({ count: draft.upTo(9) }) },
    take({ count }, { session }) {
      rung.push(count);
      session.count("ring-bell");
    },
  });
  const bells: Subject = {
    name: "bells",
    summary: "bells that ring",
    mechanism: "ordered commit",
    about: [ring.name],
    verbs: [ring],
  };
  const table = new StepTable([...STEPS.subjects, bells]);
  assertEquals(table.parseStep("ring-bell 3"), { do: "ring-bell", count: 3 });

  await using connection = await AdapterConnection.open(diskStore());
  const scenario = scenarioAbout(bells, table);
  const [plan] = scenario.plans(connection.store, { seed: 1, runs: 1 });
  assert(typeof plan === "object");
  assertEquals(plan.steps.map(stepText).map(table.parseStep), plan.steps);

  const run = new Run(table, plan, "");
  await run.execute(connection);
  assert(rung.length > 0);
  assertEquals(
    rung,
    run.plan.steps.filter((step) => step.do === ring.name).map(({ count }) => count),
  );
  assertEquals(scenario.lacks(run.facts), undefined);

  assertStringIncludes(stepsPage(table), "| `ring-bell 2` | rings a bell twice |");
});

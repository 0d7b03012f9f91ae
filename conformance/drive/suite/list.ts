/**
 * `drive --list`: the scenarios, and for a store the schedules that it would get.
 *
 * @module
 */
import { EXIT, resultsAsJson } from "../../cli/command.ts";
import { type Io, pageFor } from "../../cli/terminal.ts";
import type { StoreSource } from "../host/task.ts";
import type { Target } from "../protocol/connection.ts";
import type { Plan } from "../schedule/plan.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { stepText } from "../schedule/step.ts";
import { scenarioText } from "./report/text.ts";
import { Suite, type SuiteOptions } from "./suite.ts";
import { runnableIn, tasksOf } from "./tasks.ts";

/** A store, and how it would be driven. */
interface ListedStore {
  readonly subject: Target | StoreSource;
  readonly options: SuiteOptions;
}

type Entry = readonly [scenario: Scenario, plans: readonly Pick<Plan, "steps">[]];

async function entriesOn({ subject, options }: ListedStore, scenarios: readonly Scenario[]) {
  await using suite = await Suite.open(subject, options);
  return tasksOf(suite, scenarios)
    .map((task): Entry => [task.scenario, runnableIn(task, suite.store)])
    .filter(([, plans]) => plans.length > 0);
}

/**
 * Prints some scenarios, or those of them that would run on a store. Returns the exit code.
 *
 * @throws {AdapterError} If the store does not start.
 */
export async function listScenarios(
  scenarios: readonly Scenario[],
  isJson: boolean | undefined,
  io: Io,
  store?: ListedStore,
): Promise<number> {
  const entries = store
    ? await entriesOn(store, scenarios)
    : scenarios.map((one): Entry => [one, one.script ? [{ steps: one.script }] : []]);
  const asJson = ([{ name, summary, mechanisms, script }, plans]: Entry) => ({
    name,
    summary,
    mechanisms,
    ...script && { steps: script.map(stepText) },
    ...store && { runs: plans.map(({ steps }) => steps.map(stepText)) },
  });
  if (isJson) io.out(resultsAsJson(entries.map(asJson)));
  else io.out(entries.map(([one, all]) => scenarioText(one, all, pageFor(io))).join("\n"));
  return EXIT.holds;
}

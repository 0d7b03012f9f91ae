/**
 * `drive --list`: the scenarios, and for a store the schedules that it would get.
 *
 * @module
 */
import { EXIT, resultsAsJson } from "../../cli/command.ts";
import { shipped } from "../../cli/installation.ts";
import { countOf, indented, type Io, pageFor, textOf } from "../../cli/terminal.ts";
import type { StoreSource } from "../host/task.ts";
import type { Target } from "../protocol/connection.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { stepText } from "../schedule/step.ts";
import { type ListedPlan, scenarioText } from "./report/text.ts";
import { Suite, type SuiteOptions } from "./suite.ts";
import { runnableIn, tasksOf } from "./tasks.ts";

/** A store, and how it would be driven. */
interface ListedStore {
  readonly subject: Target | StoreSource;
  readonly options: SuiteOptions;
}

type Entry = readonly [scenario: Scenario, plans: readonly ListedPlan[]];

async function entriesOn({ subject, options }: ListedStore, scenarios: readonly Scenario[]) {
  await using suite = await Suite.open(subject, options);
  return tasksOf(suite, scenarios)
    .map((task): Entry => [task.scenario, runnableIn(task, suite.store)])
    .filter(([, plans]) => plans.length > 0);
}

const KINDS = {
  drawn: ["drawn scenario", "Each seed gives other schedules."],
  sweep: [
    "sweep",
    "Each records an operation, and then injects a fault at its calls, writes or requests.",
  ],
  fixed: ["fixed scenario", "Each tests one fault or operation, or has found a known bug."],
} as const;

function kindOf({ isDrawn, earnedBy }: Scenario): keyof typeof KINDS {
  if (isDrawn) return "drawn";
  return earnedBy ? "fixed" : "sweep";
}

const LEGEND = "Every run ends by healing all nodes, restarting them, and reading every key. " +
  "Add --only NAME:1 for the whole schedule of a run. The steps are explained in";

/** The scenarios by their kinds, each kind under a heading. */
function listText(entries: readonly Entry[], io: Io): string {
  const page = pageFor(io);
  const byKind = Object.groupBy(entries, ([scenario]) => kindOf(scenario));
  const sections = Object.entries(KINDS).flatMap(([kind, [noun, meaning]]) => {
    const all = byKind[kind as keyof typeof KINDS] ?? [];
    if (all.length === 0) return [];
    const heading = textOf([
      page.style.strong(`== ${countOf(all.length, noun)}`),
      ...indented(meaning, page),
    ]);
    return [heading, ...all.map(([one, plans]) => scenarioText(one, plans, page))];
  });
  const legend = indented(`${LEGEND} ${shipped("docs/reference/steps.md")}`, page);
  return [...sections, textOf(legend)].join("\n");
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
  else io.out(listText(entries, io));
  return EXIT.holds;
}

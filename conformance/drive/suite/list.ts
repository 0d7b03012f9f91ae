/**
 * `drive --list`: the scenarios, and for a store the schedules that it would get.
 *
 * @module
 */
import { EXIT, resultsAsJson } from "../../cli/command.ts";
import { shipped } from "../../cli/installation.ts";
import {
  countOf,
  indented,
  type Io,
  labelled,
  labelledRows,
  type Page,
  pageFor,
  printable,
  type Row,
  textOf,
} from "../../cli/terminal.ts";
import type { StoreSource } from "../host/task.ts";
import type { Target } from "../protocol/connection.ts";
import type { Scenario } from "../scenarios/scenario.ts";
import { stepText } from "../schedule/step.ts";
import { firstOf } from "./report/lists.ts";
import { type ListedPlan, scenarioText } from "./report/text.ts";
import { PLAIN_FIRST } from "../scenarios/select.ts";
import { actionsIn, STEPS } from "../steps/mod.ts";
import { Suite, type SuiteOptions } from "./suite.ts";
import { runnableIn, type Task, tasksOf } from "./tasks.ts";

/** A store, and how it would be driven. */
interface ListedStore {
  readonly subject: Target | StoreSource;
  readonly options: SuiteOptions;
}

const NOT_ON_THIS_MACHINE = "this machine cannot inject the faults";

type Entry = readonly [scenario: Scenario, plans: readonly ListedPlan[]];

/** The scenarios that a store gets, and for the others a line with each reason. */
async function listingOn({ subject, options }: ListedStore, scenarios: readonly Scenario[]) {
  await using suite = await Suite.open(subject, options);
  const { runnable = [], others = [] } = Object.groupBy(
    tasksOf(suite, scenarios),
    (task) => runnableIn(task, suite.store).length > 0 ? "runnable" : "others",
  );
  const reasonOf = ({ plans }: Task) => typeof plans === "string" ? plans : NOT_ON_THIS_MACHINE;
  return {
    entries: runnable.map((task): Entry => [task.scenario, runnableIn(task, suite.store)]),
    leftOut: [...Map.groupBy(others, reasonOf)].map(([reason, all]) =>
      `${firstOf(all.map(({ scenario }) => scenario.name), 1)}: ${printable(reason)}`
    ),
  };
}

/** The kinds of scenario, each with its noun in singular and plural. */
const KINDS = {
  drawn: [
    "drawn scenario",
    "drawn scenarios",
    "Each seed gives other schedules. Most storms first isolate the writer, to time a takeover.",
  ],
  sweep: [
    "sweep",
    "sweeps",
    "Each records an operation, and then injects a fault at its calls, writes or requests.",
  ],
  story: [
    "story",
    "stories",
    "Each has a fixed schedule: it tests one fault or operation, or finds a known bug.",
  ],
} as const;

function kindOf({ isDrawn, earnedBy }: Scenario): keyof typeof KINDS {
  if (isDrawn) return "drawn";
  return earnedBy ? "story" : "sweep";
}

/** The faults and operations that a store gets in some runs, by their titles. */
function contentRows(entries: readonly Entry[]): Row[] {
  const steps = entries.flatMap(([, plans]) => plans.flatMap(({ steps }) => steps));
  const names = actionsIn(steps);
  // A sweep draws its faults only when it runs, so its first group names them.
  const swept = entries.flatMap(([one]) => kindOf(one) === "sweep" ? one.groups[0] : []);
  const faults = STEPS.actions.filter(({ isFault }) => isFault)
    .filter(({ name, group }) => names.includes(name) || swept.includes(group));
  const others = STEPS.verbs.filter(({ isFault }) => !isFault)
    .filter(({ name }) => STEPS.causes.includes(name) && names.includes(name));
  return [
    ["Faults", [...new Set(faults.map(({ title }) => title))].join(", ") || "none"],
    ["Also", others.map(({ name }) => name).join(", ") || "none"],
  ];
}

/** What a reader must know before the scenarios. */
function introductionRows(entries: readonly Entry[]): Row[] {
  const first = entries.map(([{ name }]) => name).filter((name) => PLAIN_FIRST.includes(name));
  const order = first.length > 0 ? `${first.join(" and ")} first, then ` : "";
  return [
    [
      "Order",
      `${order}the scenarios of --quick, then all others. With --time, the drawn scenarios take turns and repeat, and some of the others may not be reached.`,
    ],
    [
      "Each run",
      "ends by healing all nodes, reading every key, restarting all nodes and reading again.",
    ],
    ["Steps", [
      "`wait 50` lasts 50% of a client's timeout, and `linger 50` 50% of a change of writer.",
      `All steps: ${shipped("docs/reference/steps.md")}`,
    ]],
    ["Shorter", "add --quick, or --only NAME. --only NAME:1 shows the whole schedule of a run."],
  ];
}

/** The scenarios by their kinds, each kind under a heading. Each name is followed by its mechanisms. */
function listText(entries: readonly Entry[], hasStore: boolean, page: Page): string {
  const byKind = Object.groupBy(entries, ([scenario]) => kindOf(scenario));
  const sections = Object.entries(KINDS).flatMap(([kind, [one, many, meaning]]) => {
    const all = byKind[kind as keyof typeof KINDS] ?? [];
    if (all.length === 0) return [];
    const title = page.style.strong(`== ${countOf(all.length, one, many)}`);
    const texts = all.map(([scenario, plans]) => scenarioText(scenario, plans, page));
    return [textOf([title, ...indented(meaning, page)]), ...texts];
  });
  if (entries.length <= 1) return sections.at(-1) ?? "";
  const rows = [...hasStore ? contentRows(entries) : [], ...introductionRows(entries)];
  return [textOf(labelledRows(rows, page)), ...sections].join("\n");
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
  const scripted = (one: Scenario): Entry => [one, one.script ? [{ steps: one.script }] : []];
  const { entries, leftOut } = store
    ? await listingOn(store, scenarios)
    : { entries: scenarios.map(scripted), leftOut: [] };
  const asJson = ([{ name, summary, mechanisms, script }, plans]: Entry) => ({
    name,
    summary,
    mechanisms,
    ...script && { steps: script.map(stepText) },
    ...store && { runs: plans.map(({ steps }) => steps.map(stepText)) },
  });
  const page = pageFor(io);
  const texts = [
    listText(entries, store !== undefined, page),
    textOf(labelled("Left out", leftOut, page)),
  ];
  io.out(isJson ? resultsAsJson(entries.map(asJson)) : texts.filter(Boolean).join("\n"));
  return EXIT.holds;
}

/**
 * Formats the results of runs of the simulated cluster.
 *
 * @module
 */
import type { ChartCoverage } from "../../../model/checker/mod.ts";
import { type ClusterStep, describePlan } from "../../../model/simulation/mod.ts";
import {
  type Failure,
  type GuardResults,
  type Outcome,
  type RunOptions,
  SILENT_GUARDS,
  silentGuardsIn,
  STALLED,
} from "../../../spec/simulation/mod.ts";
import { type FileReport, violatedIn } from "../../check/report/report.ts";
import {
  countOf,
  formatCount,
  labelled,
  labelledRows,
  type Page,
  printable,
  type Row,
  textOf,
  wrap,
} from "../../cli/terminal.ts";
import {
  type OwnInvariants,
  ownRows,
  ownRowsIn,
  ownToJson,
  unsettledLines,
} from "../report/own_invariants.ts";
import type { SavedRun } from "./saved_run.ts";
import { sumOfChecks, triggeredRules } from "../report/rules.ts";
import { checkRows } from "../report/safety.ts";
import { titleLines, variantName } from "../report/scopes.ts";
import { type InvariantRow, verdictLines } from "../../check/report/text.ts";
import { violationInTrace, violationLines } from "../../check/report/violation.ts";
import { type DesignFile } from "../../check/design_file.ts";
import { designRows } from "../design/report.ts";
import { violationOf } from "../report/simulated.ts";
import type { TriedSeed } from "../search/seeds.ts";

/** What is simulated, and what is checked. */
export interface SimulationOptions extends Pick<RunOptions, "mutant"> {
  readonly design?: DesignFile | undefined;
  readonly own: OwnInvariants;
  /** The names of the only invariants to check. With them, no rule of the proof is checked. */
  readonly only?: readonly string[] | undefined;
}

/** The results of one or more simulated runs. */
export interface Simulation extends SimulationOptions {
  /** The seeds in the order in which they ran. Only the last one can have failed. */
  readonly tried: readonly TriedSeed[];
  /** The run that failed, after shrinking. */
  readonly shrunk: Outcome | undefined;
  /** The parts of the charts that any run exercised. */
  readonly charts: readonly ChartCoverage[];
  /** The guards that any run asked, and whether each refused in any. */
  readonly guards: GuardResults;
  /** The duration of a run of the full system. Absent for a swarm. */
  readonly full?: { readonly seconds: number };
}

/** The maximum number of steps to print for a failing run. */
const MAX_STEPS_SHOWN = 40;

// deno-fmt-ignore
const FAULT_VERBS: readonly ClusterStep["do"][] = [
  "drop", "duplicate", "delay", "cut", "crash", "destroy", "wipe", "kill", "fail-over", "replace",
  "reverse", "complete", "give-up-az", "take-az-back", "backtrack", "clone", "delete", "restore",
  "lose-object",
];

const TITLES = {
  full: "Two groups of six, on which every mechanism and every fault may occur.",
  swarm: "Each seed draws a system, its features, its faults and its speeds.",
};

const AUDITED = "Once the faults had ended, every volume healed, committed again, " +
  "and served every page from every full segment and replica.";

/** The kind of a simulation. */
export function simulationName({ full }: Simulation): keyof typeof TITLES {
  return full ? "full" : "swarm";
}

function outcomesOf({ tried }: Simulation): Outcome[] {
  return tried.map(({ outcome }) => outcome);
}

/** The verdicts on the user's own invariants over all runs, if no run has failed. */
function ownRowsOf(simulation: Simulation): InvariantRow[] {
  const undecided = new Map(simulation.tried.flatMap((one) => [...one.undecided]));
  return ownRows(simulation.own.invariants, sumOfChecks(outcomesOf(simulation)), undecided);
}

function totalOf(simulation: Simulation, count: "steps" | "commits" | "pagesRead"): number {
  return outcomesOf(simulation).reduce((sum, outcome) => sum + outcome[count], 0);
}

function ruleChecksOf(simulation: Simulation): Readonly<Record<string, number>> {
  return sumOfChecks(outcomesOf(simulation).map(({ ruleChecks }) => ({ checks: ruleChecks })));
}

/** How often each kind of fault or operator's request happened, by the verb of its step. */
function faultsOf(simulation: Simulation): Record<string, number> {
  const counts = sumOfChecks(outcomesOf(simulation).map(({ verbs }) => ({ checks: verbs })));
  return Object.fromEntries(FAULT_VERBS.map((verb) => [verb, counts[verb] ?? 0]));
}

/** Formats a simulation. `replay` is the command that replays its failed run, if there is one. */
export function simulationText(
  simulation: Simulation,
  replay: string | undefined,
  page: Page,
): string {
  const { mutant, design, tried, shrunk } = simulation;
  const name = simulationName(simulation);
  const faults = Object.entries(faultsOf(simulation))
    .map(([verb, count]) => `${verb} ${formatCount(count)}`);
  const lines = [
    ...titleLines(
      variantName({ scope: name, mutant, design }),
      (design ?? mutant)?.summary ?? TITLES[name],
      page,
    ),
    ...labelledRows(design ? designRows(design) : [], page),
    ...labelledRows(simulation.full ? fullRows(simulation) : swarmRows(simulation), page),
    ...labelled("Injected", faults.join(", "), page),
  ];
  if (shrunk?.failure === undefined) return textOf([...lines, ...passedLines(simulation, page)]);
  const seed = `${tried.at(-1)!.seed}, shrunk to ${describePlan(shrunk.draw.plan)}`;
  const steps: Row[] = [["Seed", seed], pathRow(shrunk.failure.path)];
  const violation = { ...violationOf(shrunk.failure, simulation.own.invariants), steps, replay };
  return textOf([...lines, "", ...violationLines(violation, page)]);
}

function fullRows({ tried, full }: Simulation): Row[] {
  const { seed, outcome } = tried[0]!;
  const { steps, commits, draw } = outcome;
  const { seconds } = full!;
  const done = `${countOf(steps, "step")} and ${countOf(commits, "commit")}`;
  const rate = formatCount(Math.round(steps / Math.max(seconds, 1e-3)));
  return [
    ["Bounds", describePlan(draw.plan)],
    ["Run", `seed ${seed}, ${done}; ${seconds.toFixed(2)} s, ${rate} steps/s`],
  ];
}

function swarmRows(simulation: Simulation): Row[] {
  const { tried } = simulation;
  const seeds = `${countOf(tried.length, "seed")} from ${tried[0]!.seed} to ${tried.at(-1)!.seed}`;
  const text = `${seeds}, ${countOf(totalOf(simulation, "steps"), "step")}` +
    ` and ${countOf(totalOf(simulation, "commits"), "commit")}`;
  return [["Runs", text]];
}

function passedLines(simulation: Simulation, page: Page): string[] {
  const checks = sumOfChecks(outcomesOf(simulation));
  const own = ownRowsOf(simulation);
  const pages = `${formatCount(totalOf(simulation, "pagesRead"))} read and compared with the log`;
  return [
    ...labelled("Charts", transitionCounts(simulation), page),
    ...labelled(
      "Guards",
      simulation.full || simulation.design ? [] : silentGuardsText(simulation),
      page,
    ),
    ...labelled(
      "Rules",
      simulation.only || simulation.design ? [] : triggeredRules(ruleChecksOf(simulation)),
      page,
    ),
    ...labelled("Pages", pages, page),
    ...verdictLines([...checkRows(checks), ...own], page, { held: "unbroken" }),
    "",
    ...unsettledLines(own, page),
    ...wrap(conclusion(simulation), page.width),
  ];
}

/** The last sentences of a report without a failure. */
function conclusion(simulation: Simulation): string {
  const { mutant, only } = simulation;
  const progress = only?.includes(STALLED) === false ? "Progress was not checked." : AUDITED;
  if (!mutant) return `${notViolatedText(simulation)}. ${progress}`;
  const why = only ? ` by ${only.join(", ")}` : "";
  return `The mutant was not caught${why}. Try other seeds, or more.`;
}

function notViolatedText({ only, design }: Pick<SimulationOptions, "only" | "design">): string {
  if (only) return `No selected invariant (${only.join(", ")}) was violated`;
  return `No invariant${design ? "" : " and no rule of the proof"} was violated`;
}

/** Counts the transitions of each machine that some run took. Only `--json` names the others. */
function transitionCounts({ charts }: Simulation): string | [] {
  const counts = charts.map(({ machine, taken, never }) =>
    `${machine} ${taken.length}/${taken.length + never.length}`
  );
  return counts.length > 0 ? `transitions taken: ${counts.join(", ")}` : [];
}

/** The most guards that the report names. A swarm with more silent guards was too short to tell. */
const MAX_GUARDS_SHOWN = 12;

/** Counts the guards that have refused something, and names the others unless they have a reason. */
function silentGuardsText({ guards }: Simulation): string {
  const silent = silentGuardsIn(guards);
  const unexplained = silent.filter((name) => !(name in SILENT_GUARDS));
  const all = Object.keys(guards).length;
  const counts = `${all - silent.length} of the ${all} that were asked refused something; of the ` +
    `others, ${silent.length - unexplained.length} have a known reason`;
  if (unexplained.length === 0) return counts;
  const names = unexplained.length > MAX_GUARDS_SHOWN
    ? "--json names them"
    : unexplained.join(", ");
  return `${counts}, and ${unexplained.length} have none (${names})`;
}

function pathRow(path: readonly string[]): Row {
  const last = path.length > MAX_STEPS_SHOWN ? `, the last ${MAX_STEPS_SHOWN} of them` : "";
  return ["Path", [`${countOf(path.length, "step")}${last}:`, ...path.slice(-MAX_STEPS_SHOWN)]];
}

/** Converts a simulation to the `--json` format. */
export function simulationToJson(simulation: Simulation, replay: string | undefined): unknown {
  const { mutant, design, tried, shrunk } = simulation;
  const outcomes = outcomesOf(simulation);
  return {
    scope: simulationName(simulation),
    mutant: mutant?.name,
    design: design?.name,
    runs: outcomes.length,
    steps: totalOf(simulation, "steps"),
    commits: totalOf(simulation, "commits"),
    faults: faultsOf(simulation),
    neverTaken: Object.fromEntries(simulation.charts.map(({ machine, never }) => [machine, never])),
    neverRefused: Object.fromEntries(
      silentGuardsIn(simulation.guards).map((name) => [name, SILENT_GUARDS[name] ?? null]),
    ),
    checks: sumOfChecks(outcomes),
    ruleChecks: ruleChecksOf(simulation),
    pagesRead: totalOf(simulation, "pagesRead"),
    own: shrunk ? undefined : ownToJson(ownRowsOf(simulation)),
    violation: shrunk &&
      { seed: tried.at(-1)!.seed, bounds: shrunk.draw, ...shrunk.failure, replay },
  };
}

/**
 * Formats the replay of a saved run.
 *
 * @param checked The result of checking the run's trace.
 * @param failure A failure that no trace shows: a broken rule of the proof, a wrong page or a stall.
 */
export function savedRunText(
  saved: SavedRun,
  checked: FileReport,
  { skipped, failure, doubts, ...options }: Pick<SimulationOptions, "only" | "design"> & {
    skipped: readonly number[];
    failure: Failure | undefined;
    doubts: readonly string[];
  },
  page: Page,
): string {
  const [first, ...others] = violatedIn(checked);
  const violation = first
    ? violationInTrace(checked, first, others)
    : failure && violationOf(failure);
  const passed = `${notViolatedText(options)} ` +
    `on this path, nor once the faults end: ${doubts.length > 0 ? "unknown" : checked.verdict}.`;
  const advice = doubts.length > 0
    ? `That does not show a fix, because ${
      doubts.join(", and ")
    }. A swarm can search for the failure again.`
    : "";
  return textOf([
    ...labelled("Bounds", describePlan(saved.simulation.plan), page),
    ...labelled("Mutant", saved.mutant ? printable(saved.mutant) : [], page),
    ...labelled("Skipped", skippedText(saved.path, skipped), page),
    ...labelled(
      "Broken",
      first && failure ? `${failure.property}, beside the invariant` : [],
      page,
    ),
    "",
    ...violation ? violationLines({ ...violation, steps: [pathRow(saved.path)] }, page) : [
      ...unsettledLines(ownRowsIn(checked), page),
      ...wrap(printable(`${passed} ${advice}`.trim()), page.width),
    ],
  ]);
}

/** Says which steps of a saved run the machines rule out; nothing if they allow all. */
function skippedText(path: readonly string[], skipped: readonly number[]): string | [] {
  const [first] = skipped;
  if (first === undefined) return [];
  const count = `${skipped.length} of ${path.length} steps cannot happen with these machines`;
  return `${count}; the first is step ${first}, "${path[first - 1]}"`;
}

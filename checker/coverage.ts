/**
 * Which states and transitions of each chart were exercised. Each step tells what it enters and
 * takes, so nothing is worked out a second time.
 *
 * @module
 */
import { type CoverageMark, visitChart } from "./chart_parts.ts";
import type { MachineTransitions } from "./machine_transitions.ts";
import type { Machine } from "./system.ts";
import type { TransitionSystem } from "./transition_system.ts";

/** How much of one chart was exercised. */
export interface ChartCoverage {
  /** Name of the machine. */
  readonly machine: string;
  /** States of the chart that were active, in the order of the chart. */
  readonly reached: readonly string[];
  /** States that never were. */
  readonly unreached: readonly string[];
  /** Transitions that were taken, such as `online --crash--> crashed`. */
  readonly taken: readonly string[];
  /** Transitions that never were: dead, at least within these bounds. */
  readonly never: readonly string[];
}

/**
 * What a system did so far, machine by machine. Only steps that happened count: an event that one
 * actor would take does not where another one refuses the same move.
 *
 * @param marks What the actors of a machine entered and took. Default: in every step that was found.
 */
export function chartCoverageOf(
  { system, machines, actors: names }: TransitionSystem,
  marks: (machine: MachineTransitions) => Iterable<CoverageMark> = (machine) => machine.marks(),
): ChartCoverage[] {
  return [...new Set(machines)].map((machine) => {
    const actors = names.filter((_, variable) => machines[variable] === machine);
    const others = machines.filter((other) => other !== machine);
    const isAlone = others.every(({ id }) => id !== machine.id);
    const whose = actors.join(", ");
    const name = isAlone || whose === machine.id ? machine.id : `${machine.id} of ${whose}`;
    return coverageOfMarks(system.actors[actors[0]!]!, name, marks(machine));
  });
}

/** The coverage of one chart, given what was entered and taken. */
export function coverageOfMarks(
  machine: Machine,
  name: string,
  marks: Iterable<CoverageMark>,
): ChartCoverage {
  const chart = unexercisedChart(machine);
  for (const mark of marks) {
    if ("state" in mark) chart.states.set(mark.state, true);
    else chart.transitions.set(mark.transition, true);
  }
  return toChartCoverage(name, chart);
}

/** The parts of a chart, and whether each was exercised. */
interface ExercisedParts {
  readonly states: Map<string, boolean>;
  readonly transitions: Map<string, boolean>;
}

function toChartCoverage(machine: string, { states, transitions }: ExercisedParts): ChartCoverage {
  return {
    machine,
    reached: partsWhere(states, true),
    unreached: partsWhere(states, false),
    taken: partsWhere(transitions, true),
    never: partsWhere(transitions, false),
  };
}

/** What several runs exercised together. A chart is known by the name of its machine. */
export function mergeCoverage(runs: readonly (readonly ChartCoverage[])[]): ChartCoverage[] {
  const charts = new Map<string, ExercisedParts>();
  for (const { machine, reached, unreached, taken, never } of runs.flat()) {
    const seen = charts.get(machine) ?? { states: new Map(), transitions: new Map() };
    charts.set(machine, seen);
    markExercised(seen.states, reached, unreached);
    markExercised(seen.transitions, taken, never);
  }
  return [...charts].map(([machine, parts]) => toChartCoverage(machine, parts));
}

function markExercised(
  parts: Map<string, boolean>,
  seen: readonly string[],
  unexercisedChart: readonly string[],
) {
  for (const part of seen) parts.set(part, true);
  for (const part of unexercisedChart) if (!parts.has(part)) parts.set(part, false);
}

function unexercisedChart(machine: Machine): ExercisedParts {
  const seen: ExercisedParts = { states: new Map(), transitions: new Map() };
  visitChart(machine, {
    state: (name) => void seen.states.set(name, false),
    transition: (name) => void seen.transitions.set(name, false),
  });
  return seen;
}

function partsWhere(parts: ReadonlyMap<string, boolean>, is: boolean): string[] {
  return [...parts].flatMap(([name, seen]) => seen === is ? [name] : []);
}

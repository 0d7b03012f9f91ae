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
  const used = new Set(Array.from(marks, (mark) => "state" in mark ? mark.state : mark.transition));
  return coverageOf(machine, name, (part) => used.has(part));
}

/** @param isUsed Asked of each state and transition, by its name and as XState has it. */
export function coverageOf(
  machine: Machine,
  name: string,
  isUsed: (name: string, part: object) => boolean,
): ChartCoverage {
  const [reached, unreached]: [string[], string[]] = [[], []];
  const [taken, never]: [string[], string[]] = [[], []];
  visitChart(machine, {
    state: (state, node) => (isUsed(state, node) ? reached : unreached).push(state),
    transition: (text, definition) => (isUsed(text, definition) ? taken : never).push(text),
  });
  return { machine: name, reached, unreached, taken, never };
}

/** What several runs exercised together. A chart is known by the name of its machine. */
export function mergeCoverage(runs: readonly (readonly ChartCoverage[])[]): ChartCoverage[] {
  return [...Map.groupBy(runs.flat(), ({ machine }) => machine)].map(([machine, charts]) => {
    const [reached, unreached] = merged(charts.map((one) => [one.reached, one.unreached]));
    const [taken, never] = merged(charts.map((one) => [one.taken, one.never]));
    return { machine, reached, unreached, taken, never };
  });
}

/** Of pairs of used and unused parts: those that any pair has as used, and the others. */
function merged(pairs: readonly (readonly string[])[][]): [string[], string[]] {
  const used = new Set(pairs.flatMap(([used]) => used));
  const all = [...new Set(pairs.flat(2))];
  return [all.filter((part) => used.has(part)), all.filter((part) => !used.has(part))];
}

/**
 * Chart coverage: which states and transitions were exercised. Coverage is collected from the
 * `CoverageMark`s that each step records.
 *
 * @module
 */
import { type CoverageMark, visitChart } from "../system/chart_parts.ts";
import type { MachineTransitions } from "../system/machine_transitions.ts";
import type { Machine } from "../system/system.ts";
import type { TransitionSystem } from "../system/transition_system.ts";

/** How much of one chart was exercised. */
export interface ChartCoverage {
  /** Name of the machine. */
  readonly machine: string;
  /** States of the chart that were active, in the order of the chart. */
  readonly reached: readonly string[];
  /** States of the chart that were never active. */
  readonly unreached: readonly string[];
  /** Transitions that were taken, such as `online --crash--> crashed`. */
  readonly taken: readonly string[];
  /** Transitions that the search or simulation never took. */
  readonly never: readonly string[];
}

/**
 * The coverage of each machine of a system so far. A transition counts only if its whole move was
 * taken, that is, if no other actor rejected the move.
 *
 * @param marks The coverage marks of a machine's actors. Default: the marks of every step found.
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

/** The coverage of one chart, computed from its coverage marks. */
export function coverageOfMarks(
  machine: Machine,
  name: string,
  marks: Iterable<CoverageMark>,
): ChartCoverage {
  const used = new Set(Array.from(marks, (mark) => "state" in mark ? mark.state : mark.transition));
  return coverageOf(machine, name, (part) => used.has(part));
}

/**
 * The coverage of one chart, reported under `name`. `isUsed` receives the name and the XState
 * object of each state and transition, and returns whether it was exercised.
 */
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

/** Merges the coverage of several runs. Charts are matched by machine name. */
export function mergeCoverage(runs: readonly (readonly ChartCoverage[])[]): ChartCoverage[] {
  return [...Map.groupBy(runs.flat(), ({ machine }) => machine)].map(([machine, charts]) => {
    const [reached, unreached] = merged(charts.map((one) => [one.reached, one.unreached]));
    const [taken, never] = merged(charts.map((one) => [one.taken, one.never]));
    return { machine, reached, unreached, taken, never };
  });
}

/** Merges `[used, unused]` pairs. A part is used if any pair lists it as used. */
function merged(pairs: readonly (readonly string[])[][]): [string[], string[]] {
  const used = new Set(pairs.flatMap(([used]) => used));
  const all = [...new Set(pairs.flat(2))];
  return [all.filter((part) => used.has(part)), all.filter((part) => !used.has(part))];
}

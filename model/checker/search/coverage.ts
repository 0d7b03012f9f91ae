/**
 * Chart coverage: which states and transitions were exercised. Coverage is collected from the
 * `CoverageMark`s that each step records.
 *
 * @module
 */
import type { AnyTransitionDefinition } from "xstate";
import { type CoverageMark, visitChart } from "../system/chart_parts.ts";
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
  /** Transitions that the search never took. */
  readonly never: readonly string[];
}

/**
 * The coverage of each machine of a system so far. A transition counts only if its whole move was
 * taken, that is, if no other actor rejected the move.
 */
export function chartCoverageOf(
  { system, machines, actors: names }: TransitionSystem,
): ChartCoverage[] {
  return [...new Set(machines)].map((machine) => {
    const actors = names.filter((_, variable) => machines[variable] === machine);
    const others = machines.filter((other) => other !== machine);
    const isAlone = others.every(({ id }) => id !== machine.id);
    const whose = actors.join(", ");
    const name = isAlone || whose === machine.id ? machine.id : `${machine.id} of ${whose}`;
    return coverageOfMarks(system.actors[actors[0]!]!, name, machine.marks());
  });
}

/** The coverage of one chart, computed from its coverage marks. */
function coverageOfMarks(
  machine: Machine,
  name: string,
  marks: Iterable<CoverageMark>,
): ChartCoverage {
  const used = new Set(Array.from(marks, (mark) => "state" in mark ? mark.state : mark.transition));
  const states: string[] = [];
  const transitions: string[] = [];
  visitChart(machine, {
    state: (state) => states.push(state),
    transition: (transition) => transitions.push(transition),
  });
  const [reached, unreached] = partitioned(states, used);
  const [taken, never] = partitioned(transitions, used);
  return { machine: name, reached, unreached, taken, never };
}

/**
 * The coverage of machines by the transitions that running actors took, given as XState's
 * transition definitions. A state counts as reached if it is initial, or the source or the target
 * of such a transition.
 */
export function coverageOfTransitions(
  machines: Iterable<Machine>,
  taken: ReadonlySet<object>,
): ChartCoverage[] {
  const definitions = [...taken] as AnyTransitionDefinition[];
  const ends = new Set(definitions.flatMap(({ source, target = [] }) => [source, ...target]));
  return mergeCoverage(Array.from(machines, (machine) => {
    const marks: CoverageMark[] = [];
    visitChart(machine, {
      state(state, node) {
        const { parent } = node;
        const isEntered = parent && (!parent.parent || ends.has(parent)) &&
          parent.initial.target.includes(node);
        if (isEntered) ends.add(node);
        if (ends.has(node)) marks.push({ state });
      },
      transition(transition, definition) {
        if (taken.has(definition)) marks.push({ transition });
      },
    });
    return [coverageOfMarks(machine, machine.id, marks)];
  }));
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
  const used = new Set(pairs.flatMap(([used]) => used!));
  return partitioned([...new Set(pairs.flat(2))], used);
}

/** Splits the parts of a chart into `[used, unused]`. */
function partitioned(all: readonly string[], used: ReadonlySet<string>): [string[], string[]] {
  return [all.filter((part) => used.has(part)), all.filter((part) => !used.has(part))];
}

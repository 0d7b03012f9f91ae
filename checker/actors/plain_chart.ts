/**
 * A fast path for plain charts, which have no context, regions, history, actors or executed rules.
 * Nothing needs instrumenting or restoring, so the user's own machine computes each step once.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine } from "xstate";
import { nodesFrom } from "../chart_parts.ts";
import { coverageOf } from "../coverage.ts";
import { isSideEffect, nameOf, type Untyped } from "./observed_machine.ts";
import { nodesText } from "./regions.ts";
import type { Environment } from "./specification.ts";
import { StateNames, stateText } from "./state_names.ts";
import { type SearchSpace, skippedText } from "./state_space.ts";

/** The state space of a plain chart, or undefined if the machine is not plain. */
export function plainChart(
  machine: AnyStateMachine,
  name: string,
  { events, internal, outcomes, runActions, structural }: Environment,
): SearchSpace<unknown> | undefined {
  if (machine.config.context || events || internal || outcomes || runActions || structural) return;
  const actions: Untyped[] = [];
  for (const node of nodesFrom(machine.root)) {
    const { type, always, output, entry, exit, config } = node;
    if (type === "parallel" || type === "history" || always || config.invoke || output) return;
    actions.push(...entry, ...exit, ...config.initial ? node.initial.actions : []);
    for (const [event, transitions] of node.transitions) {
      if (/^xstate\.|\*/.test(event) || transitions.some(({ guard }) => guard)) return;
      for (const transition of transitions) actions.push(...transition.actions);
    }
  }
  if (!actions.every((one) => isSideEffect(machine, one))) return;
  return spaceOf(machine, name, skippedText(actions.map(nameOf)));
}

function spaceOf(machine: AnyStateMachine, name: string, assumed: string[]): SearchSpace<unknown> {
  const used = new Set<unknown>();
  const _sendInspectionEvent = ({ _transitions }: Untyped) => used.add(_transitions[0]);
  // A stub actor scope that runs no actions and records each transition.
  const scope: Untyped = {
    self: {},
    system: { _sendInspectionEvent },
    defer() {},
    actionExecutor() {},
  };
  const after = (from: AnyMachineSnapshot, type: string) =>
    machine.transition(from, { type }, scope);
  const snapshots: AnyMachineSnapshot[] = [];
  const numbers = new Map<string, number>();
  const numberOf = (snapshot: AnyMachineSnapshot) => {
    const key = nodesText(snapshot._nodes);
    if (!numbers.has(key)) {
      numbers.set(key, snapshots.push(snapshot) - 1);
      for (const node of snapshot._nodes) used.add(node);
    }
    return numbers.get(key)!;
  };
  numberOf(machine.getInitialSnapshot(scope));
  const moves: string[] = [];
  const names = new StateNames("the machine has no");
  return {
    name,
    moves,
    get size() {
      return snapshots.length;
    },
    // No budget is needed, because there are no more states than the chart has.
    used: { time: 0, memory: 0 },
    expand(at, visit) {
      for (const type of eventTypesOf(snapshots[at]!)) {
        if (!moves.includes(type)) moves.push(type);
        visit(moves.indexOf(type), numberOf(after(snapshots[at]!, type)));
      }
    },
    view: (at) => names.add(machine).check({ ...snapshots[at]! }),
    status: (at) => snapshots[at]!.status === "done" ? "done" : "active",
    chartStates: (at) => stateText(snapshots[at]!.value),
    describe: (at) => [{ actor: "", state: stateText(snapshots[at]!.value), context: {} }],
    play: (path) => path.reduce(after, snapshots[0]!),
    charts: () => [coverageOf(machine, name, (_, part) => used.has(part))],
    assumptions: () => assumed,
    actionOf: (move) => moves[move]!,
  };
}

/** The event types for which an active state has a transition, outermost state first. */
function eventTypesOf({ status, _nodes }: AnyMachineSnapshot): Set<string> {
  const types = new Set<string>();
  if (status !== "active") return types;
  for (const { transitions } of _nodes.toSorted((one, other) => one.order - other.order)) {
    for (const [type, all] of transitions) if (all.length > 0) types.add(type);
  }
  return types;
}

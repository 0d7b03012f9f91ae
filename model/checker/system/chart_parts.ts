/**
 * Lists the states and transitions of a chart, with names that match the machine's source.
 *
 * @module
 */
import type {
  AnyEventObject,
  AnyStateMachine,
  AnyStateNode,
  AnyTransitionDefinition,
} from "xstate";
import type { Machine } from "./system.ts";

/** A state that an instrumented machine entered, or a transition that it took, during a step. */
export type CoverageMark = { readonly state: string } | { readonly transition: string };

/** Callbacks for each state and transition of a chart, in source order. */
export interface ChartVisitor {
  /** Called for each state that can be active. */
  state(name: string, node: AnyStateNode): void;
  /** Called for each transition, except those with neither a target nor actions. */
  transition(name: string, definition: AnyTransitionDefinition): void;
}

/**
 * Visits the parts of a chart. A state is named by its path, such as `on.x`, and the machine itself
 * by its id; a transition as `online --crash--> crashed`, with its guard where that has a name. A
 * transition without a target is named as a self-loop. History states are never active, so they are
 * targets only.
 */
export function visitChart(machine: Machine, visitor: ChartVisitor): void {
  const none: AnyTransitionDefinition[] = [];
  for (const node of nodesFrom((machine as AnyStateMachine).root)) {
    if (node.type === "history") continue;
    // The root is always active, so report it only if it has no child states.
    if (node.parent !== undefined || Object.keys(node.states).length === 0) {
      visitor.state(stateName(node), node);
    }
    const taken = new Map<string, number>();
    // `concat` is several times faster than `flat`.
    for (const definition of none.concat(...node.transitions.values(), node.always ?? [])) {
      if (definition.target === undefined && definition.actions.length === 0) continue;
      const text = transitionName(definition);
      const nth = (taken.get(text) ?? 0) + 1;
      taken.set(text, nth);
      visitor.transition(nth === 1 ? text : `${text} (${nth})`, definition);
    }
  }
}

/** A state and all its descendants, in source order. */
export function nodesFrom(node: AnyStateNode, found: AnyStateNode[] = []): AnyStateNode[] {
  found.push(node);
  for (const child of Object.values(node.states)) nodesFrom(child, found);
  return found;
}

function transitionName({ source, eventType, guard, target }: AnyTransitionDefinition): string {
  const condition = typeof guard === "string" ? guard : (guard as { type?: unknown })?.type;
  const event = eventName(eventType) +
    (typeof condition === "string" ? ` [${condition}]` : "");
  return `${stateName(source)} --${event}--> ${(target ?? [source]).map(stateName).join(", ")}`;
}

/** The display name of an event. XState's built-in events become `always` and `done`. */
function eventName(eventType: string): string {
  if (eventType === "") return "always";
  return eventType.startsWith("xstate.done.state.") ? "done" : eventType;
}

/** The path of a state, or the id of the machine. */
function stateName(node: AnyStateNode): string {
  return node.path.length > 0 ? node.path.join(".") : node.id;
}

/** Whether a transition's event type (a name, `*` or `prefix.*`) matches an event. */
export function matchesEventType(eventType: string, { type }: AnyEventObject): boolean {
  if (eventType === type || eventType === "*") return true;
  return eventType.endsWith(".*") && `${type}.`.startsWith(eventType.slice(0, -1));
}

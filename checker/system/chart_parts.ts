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
  /** Called for each transition with neither a target nor actions, which ignores its event. */
  ignoring?(name: string, definition: AnyTransitionDefinition): void;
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
      const text = transitionName(definition);
      if (definition.target === undefined && definition.actions.length === 0) {
        visitor.ignoring?.(text, definition);
        continue;
      }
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
  const event = eventName(eventType, source) +
    (typeof condition === "string" ? ` [${condition}]` : "");
  return `${stateName(source)} --${event}--> ${(target ?? [source]).map(stateName).join(", ")}`;
}

/** The display name of an event. Built-in events become `done`, `after(500)` or `load.error`. */
function eventName(eventType: string, source: AnyStateNode): string {
  if (eventType === "") return "always";
  if (!eventType.startsWith("xstate.")) return eventType;
  if (eventType.startsWith("xstate.done.state.")) return "done";
  const delayed = source.after.find((one) => one.eventType === eventType);
  if (delayed) return `after(${delayed.delay})`;
  const [, outcome, id] = /^xstate\.(done|error|snapshot)\.(?:actor\.)?(.*)$/.exec(eventType) ?? [];
  if (outcome === undefined) return eventType;
  const index = source.invoke.findIndex((_, index) => id === `${index}.${source.id}`);
  return `${index < 0 ? id : invokedName(source, index)}.${outcome}`;
}

/** Names an invoked actor that has no id after its logic, or else after the invoking state. */
export function invokedName(node: AnyStateNode, index: number): string {
  const { src } = [node.config.invoke!].flat()[index]!;
  if (typeof src === "string") return src;
  return (src as Partial<AnyStateMachine>).config?.id ??
    `${stateName(node)}${node.invoke.length > 1 ? `#${index + 1}` : ""}`;
}

/** The path of a state, or the id of the machine. */
export function stateName(node: AnyStateNode): string {
  return node.path.length > 0 ? node.path.join(".") : node.id;
}

/** Whether a transition's event type (a name, `*` or `prefix.*`) matches an event. */
export function matchesEventType(eventType: string, { type }: AnyEventObject): boolean {
  if (eventType === type || eventType === "*") return true;
  return eventType.endsWith(".*") && `${type}.`.startsWith(eventType.slice(0, -1));
}

/**
 * The states and transitions of a chart, each with a name that a reader finds again in the machine.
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

/** What a prepared machine tells of a step: a state that it entered or a transition that it took. */
export type CoverageMark = { readonly state: string } | { readonly transition: string };

/** Told of each part of a chart, in the order in which it is written down. */
export interface ChartVisitor {
  /** A state that can be active. */
  state(name: string, node: AnyStateNode): void;
  /** A transition that can be taken: an event that is ignored explicitly has none. */
  transition(name: string, definition: AnyTransitionDefinition): void;
  /** What ignores an event: its guard is asked all the same. */
  ignoring?(name: string, definition: AnyTransitionDefinition): void;
}

/**
 * Visits the parts of a chart. A state is named by its path, such as `on.x`, and the machine itself
 * by its id; a transition as `online --crash--> crashed`, with its guard where that has a name. A
 * transition without a target stays where it is. History states are never active, so they are
 * targets only.
 */
export function visitChart(machine: Machine, visitor: ChartVisitor): void {
  const none: AnyTransitionDefinition[] = [];
  for (const node of nodesFrom((machine as AnyStateMachine).root)) {
    if (node.type === "history") continue;
    // The machine itself is always active: that says something only where it has no states.
    if (node.parent !== undefined || Object.keys(node.states).length === 0) {
      visitor.state(stateName(node), node);
    }
    const taken = new Map<string, number>();
    // Not by `flat`, which is several times slower.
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

/** A state and all within it, in the order in which they are written down. */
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

/** XState's own events are named as a chart has them: `done`, `after(500)`, `load.error`. */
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

/** The name of an invoked actor without an id: that of its logic, else that of its state. */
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

/** Whether a transition could be for an event: by its name, as `*`, or as `prefix.*`. */
export function matchesEventType(eventType: string, { type }: AnyEventObject): boolean {
  if (eventType === type || eventType === "*") return true;
  return eventType.endsWith(".*") && `${type}.`.startsWith(eventType.slice(0, -1));
}

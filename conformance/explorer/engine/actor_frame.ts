/**
 * Converts actors and invariant verdicts to the data that the page shows.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateNode } from "xstate";
import {
  type ActorStep,
  type Event,
  type LocalState,
  statesPassedBy,
} from "../../../model/checker/mod.ts";
import type { Verdict } from "../../../spec/mod.ts";
import { transitionId } from "../chart/chart.ts";
import type { ActorFrame, Lamp } from "../frame.ts";
import { type RefusedEvent, refusingGuards } from "./guards.ts";

/** Cache of formatted contexts, because a step leaves most actors unchanged. */
const contexts = new WeakMap<object, ActorFrame["context"]>();

/** The fields of a context as texts. */
export function fieldsOf(context: object): ActorFrame["context"] {
  if (!contexts.has(context)) {
    const fields = Object.entries(context)
      .map(([field, value]) => [field, textOf(value)]);
    contexts.set(context, Object.fromEntries(fields));
  }
  return contexts.get(context)!;
}

/** Formats plain data as in source code, but bigints without their suffix. */
function textOf(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(textOf).join(", ")}]`;
  const fields = Object.entries(value).map(([name, inner]) =>
    `${/^\w+$/.test(name) ? name : JSON.stringify(name)}: ${textOf(inner)}`
  );
  return `{${fields.join(", ")}}`;
}

/** The ids of the active states. */
export function activeIn(state: unknown): string[] {
  return (state as AnyMachineSnapshot)._nodes.map(({ id }) => id);
}

/** The ids of the transitions that an actor selects for an event; none if the actor is absent. */
export function selectedBy(state: LocalState | undefined, event: Event): string[] {
  const snapshot = state as AnyMachineSnapshot | undefined;
  return snapshot?.machine.getTransitionData(snapshot, event).map(transitionId) ?? [];
}

/** The ids of the transitions of a step: those for its event, and then the eventless ones. */
export function takenIn({ before, event }: ActorStep): string[] {
  const states = statesPassedBy(before, event) as AnyMachineSnapshot[];
  const eventless = states.slice(1).flatMap(({ _nodes: now }, nth) => {
    const old = states[nth]!._nodes;
    const isEntered = (node: AnyStateNode) => now.includes(node) && !old.includes(node);
    return old.flatMap(({ always = [] }) =>
      always.find(({ target }) => target?.some(isEntered)) ?? []
    );
  });
  return [...selectedBy(before, event), ...eventless.map(transitionId)];
}

/** Describes an actor after its latest steps, including the events that it would now reject. */
export function actorFrameOf(
  name: string,
  now: LocalState,
  steps: readonly ActorStep[],
  refused: readonly RefusedEvent[] = [],
): ActorFrame {
  const snapshot = now as AnyMachineSnapshot;
  return {
    name,
    chart: snapshot.machine.id,
    active: activeIn(now),
    before: activeIn(steps[0]?.before ?? now),
    taken: steps.flatMap(takenIn),
    refusing: refusingGuards(snapshot, refused),
    context: fieldsOf(now.context),
  };
}

/** Converts a verdict for display. `stepOf` maps a trace line to the number of its step. */
export function lampOf(
  { invariant: { id, code, statement, source }, verdict, checks, found, undecided }: Verdict,
  stepOf: (line: number) => number,
): Lamp {
  return {
    id,
    code,
    statement,
    source,
    verdict,
    checks,
    note: undecided?.reason,
    ...found && { violation: { ...found.violation, at: stepOf(found.line), rank: found.line } },
  };
}

/**
 * The arrows of the failover chart in a trace. A process notes each one that it takes, so that its
 * trace says why a writer was replaced, and how far a recovery came.
 *
 * @module
 */
import type { AnyStateMachine, AnyTransitionDefinition } from "xstate";
import type { TraceEvent } from "../../../traces/mod.ts";

/** The labels of those transitions that the failover chart shows. */
export function failoverArrowsAmong(transitions: readonly AnyTransitionDefinition[]): string[] {
  return transitions.filter(({ meta }) => meta?.mechanism === "failover")
    .map(({ description }) => description!);
}

/** The labels of a machine's arrows on the failover chart. */
export function failoverArrowsOf({ root }: AnyStateMachine): string[] {
  const transitions = Object.values(root.states)
    .flatMap(({ on, always = [] }) => [...Object.values(on).flat(), ...always]);
  return failoverArrowsAmong(transitions);
}

/** The line that says that an arrow was taken. */
export function lineOfArrow(label: string): TraceEvent {
  return { kind: "x-failover", x: { "x-arrow": label } };
}

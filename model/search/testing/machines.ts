/**
 * Test helpers that run machines through XState's pure functions, with frozen contexts and events.
 *
 * @module
 */
import * as fc from "fast-check";
import { assertEquals, assertNotEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import {
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  type AnyStateNode,
  type AnyTransitionDefinition,
  initialTransition,
  transition,
} from "xstate";
import { emittedBy, keyOf } from "../../checker/mod.ts";
import { deepFreeze } from "../../checker/system/plain_values.ts";
import { runs } from "./samples.ts";

/** The initial state, and the state after each event. A rule that mutates an old context throws. */
export function statesOf(
  machine: AnyStateMachine,
  events: readonly AnyEventObject[],
): AnyMachineSnapshot[] {
  const states = [frozen(initialTransition(machine)[0])];
  for (const event of deepFreeze(events)) {
    states.push(frozen(transition(machine, states.at(-1)!, event)[0]));
  }
  return states;
}

/** The state after these events. */
export function play(machine: AnyStateMachine, ...events: AnyEventObject[]): AnyMachineSnapshot {
  return statesOf(machine, events).at(-1)!;
}

/**
 * The messages that a machine emits for an event after a given history, without their addresses.
 * Empty if no transition takes the event.
 */
export function answers(
  machine: AnyStateMachine,
  events: readonly AnyEventObject[],
  event: AnyEventObject,
): unknown[] {
  return emittedBy(play(machine, ...events), event).map(({ address: _, ...message }) => message);
}

/** The type and the receivers of each message that a machine emits, as in `"store to a1 b1"`. */
export function mail(
  machine: AnyStateMachine,
  events: readonly AnyEventObject[],
  event: AnyEventObject,
): string[] {
  return emittedBy(play(machine, ...events), event)
    .map(({ type, address }) => `${type} to ${(address as string[]).join(" ")}`);
}

function frozen(snapshot: AnyMachineSnapshot): AnyMachineSnapshot {
  if (snapshot.status !== "active") throw snapshot.error;
  deepFreeze(snapshot.context);
  return snapshot;
}

// Properties that every machine must satisfy.

/**
 * Generates events of the given types and field values, as in `eventsOf("ack", { lsn: [1n, 2n] })`.
 */
export function eventsOf(
  types: string,
  fields: Readonly<Record<string, readonly unknown[]>> = {},
): fc.Arbitrary<AnyEventObject> {
  const values = Object.entries(fields).map(([name, some]) => [name, fc.constantFrom(...some)]);
  return fc.tuple(fc.constantFrom(...types.split(" ")), fc.record(Object.fromEntries(values)))
    .map(([type, rest]) => ({ ...rest, type }));
}

/** For each state, the event types that neither the state nor its ancestors handle or ignore. */
function unanswered(machine: AnyStateMachine, types: readonly string[]): string[] {
  const mentions = (node: AnyStateNode | undefined, type: string): boolean =>
    node !== undefined && (node.transitions.has(type) || mentions(node.parent, type));
  const leaves = (node: AnyStateNode): AnyStateNode[] => {
    const children = Object.values(node.states);
    return children.length === 0 ? [node] : children.flatMap(leaves);
  };
  return leaves(machine.root).flatMap((leaf) =>
    types.filter((type) => !mentions(leaf, type)).map((type) => `${leaf.id}: ${type}`)
  );
}

/** The transitions of a state and its descendants that have a target or an action. */
function transitionsIn(node: AnyStateNode): AnyTransitionDefinition[] {
  return [
    ...[...node.transitions.values()].flat()
      .filter(({ target, actions }) => target !== undefined || actions.length > 0),
    ...Object.values(node.states).flatMap(transitionsIn),
  ];
}

/** Every event type that a state or its descendants handle or ignore. */
function eventTypesIn(node: AnyStateNode): Set<string> {
  return new Set([
    ...node.transitions.keys(),
    ...Object.values(node.states).flatMap((child) => [
      ...eventTypesIn(child),
    ]),
  ]);
}

/** The actions of a state and its descendants. */
function actionsIn(node: AnyStateNode): unknown[] {
  const transitions = [...node.transitions.values(), node.always ?? []].flat();
  return [
    ...[node.entry, node.exit, ...transitions.map(({ actions }) => actions)].flat(),
    ...Object.values(node.states).flatMap(actionsIn),
  ];
}

/** The name of an action, which may have parameters. */
const nameOf = (action: unknown): string => Object(action).type ?? String(action);

/** Does an action emit, or is it an `assign` that sets a field or computes from its argument? */
function hasEffect(action: unknown): boolean {
  const { type, assignment = {} } = (action ?? {}) as { type?: string; assignment?: object };
  if (typeof assignment === "function") {
    return assignment.length > 0 || Object.keys(assignment()).length > 0;
  }
  const emits = type === "xstate.emit" || type === "xstate.enqueueActions";
  return emits || Object.keys(assignment).length > 0;
}

/** Finds the events that no state of a machine handles, and the actions that have no effect. */
export function deadParts(
  { root, implementations: { actions } }: AnyStateMachine,
): { readonly events: string[]; readonly actions: string[] } {
  const taken = new Set(transitionsIn(root).map(({ eventType }) => eventType));
  return {
    // XState's own event list omits events that every state ignores.
    events: [...eventTypesIn(root).difference(taken)],
    actions: [...new Set(actionsIn(root).map(nameOf))].filter((name) => !hasEffect(actions[name])),
  };
}

/** Replies of a segment that a machine may get without waiting for them, and so only ignores. */
const UNAWAITED_REPLIES = ["fenced", "truncated", "rejected", "heartbeat", "diskLost"];

/** Defines the property tests of one machine, given a generator of its events. */
export function machineLaws(
  name: string,
  machine: AnyStateMachine,
  ...events: readonly fc.Arbitrary<AnyEventObject>[]
): void {
  const any = fc.oneof(...events);

  it(`the model's "${name}" state machine handles or explicitly ignores each of its events in every state`, async () => {
    const events = await fc.sample(any, { seed: 33, numRuns: 2000 });
    const types = new Set(events.map(({ type }) => type));
    assertEquals([...machine.events].sort(), [...types].sort());
    assertEquals(unanswered(machine, [...types]), []);
    assertNotEquals(unanswered(machine, ["surprise"]), []);
  });

  it(`the model's "${name}" state machine has no unused event and no action without effect`, () => {
    const { events, actions } = deadParts(machine);
    assertEquals([...events.filter((type) => !UNAWAITED_REPLIES.includes(type)), ...actions], []);
  });

  // Contexts and events are frozen, and `keyOf` takes plain values only.
  it(`the model's "${name}" state machine is deterministic and never mutates a state in place`, async () => {
    await fc.assert(
      fc.property(fc.array(any, { maxLength: 20 }), (events) => {
        const keys = () =>
          statesOf(machine, events).map(({ value, context }) => keyOf([value, context]));
        assertEquals(keys(), keys());
      }),
      { seed: 33, numRuns: runs(100) },
    );
  });
}

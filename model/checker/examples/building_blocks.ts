/**
 * Helpers shared by the examples: numbered names, symmetries, and TLA+-style variables.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { Delivery, Renaming } from "../system/system.ts";

/** Returns `name1`, `name2`, and so on up to `count`. */
export function numberedNames(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${name}${index + 1}`);
}

/** Swaps of adjacent names. Together they generate every permutation. */
export function neighbourSwaps(all: readonly string[]): Renaming[] {
  return all.slice(1).map((name, index) => ({ [name]: all[index]!, [all[index]!]: name }));
}

/** The rotation of a ring by one position. */
export function rotation(all: readonly string[]): Renaming[] {
  return [Object.fromEntries(all.map((name, index) => [name, all[(index + 1) % all.length]!]))];
}

/** Maps each name to the same machine. */
export function eachOf<T>(names: readonly string[], machine: T): Record<string, T> {
  return Object.fromEntries(names.map((name) => [name, machine]));
}

/** Every list of `count` choices, each one of `options`. */
export function allChoices<T>(count: number, options: readonly T[]): T[][] {
  if (count === 0) return [[]];
  return allChoices(count - 1, options).flatMap((list) => options.map((one) => [...list, one]));
}

/** Every subset, the empty one first. */
export function subsets<T>(all: readonly T[]): T[][] {
  return all.reduce<T[][]>((sets, one) => [...sets, ...sets.map((set) => [...set, one])], [[]]);
}

type Values = Readonly<Record<string, unknown>>;

/**
 * An actor that only holds variables. As in TLA+, the moves define when and how they change.
 *
 * TLC allows many initial states, but this checker allows one. To model many, the variables start
 * without values and one move leads to each initial state, which adds one state to TLC's count.
 */
export function variables(initial: Values = {}): AnyStateMachine {
  return setup({
    types: { context: {} as Values, events: {} as { type: "set" | "add"; values: Values } },
    actions: {
      set: assign(({ event }) => event.values),
      add: assign(({ context, event }) =>
        Object.fromEntries(
          Object.entries(event.values).map((
            [name, by],
          ) => [name, Number(context[name]) + Number(by)]),
        )
      ),
    },
  }).createMachine({
    id: "variables",
    context: initial,
    on: { set: { actions: "set" }, add: { actions: "add" } },
  });
}

/** A delivery that assigns new values to variables of an actor. */
export function set(to: string, values: object): Delivery {
  return { to, event: { type: "set", values } };
}

/** A delivery that adds amounts to variables of an actor. */
export function add(to: string, values: Readonly<Record<string, number>>): Delivery {
  return { to, event: { type: "add", values } };
}

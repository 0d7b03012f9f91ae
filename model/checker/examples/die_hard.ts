/**
 * Two jugs and a tap: measure four litres with a jug of three and a jug of five. Source: the
 * puzzle of the film "Die Hard with a Vengeance", and the TLA+ module DieHard.
 *
 * @module
 */
import type { GlobalState, Move, System } from "../system/system.ts";
import { add, set, variables } from "./building_blocks.ts";

const CAPACITIES = { small: 3, big: 5 } as const;
type Jug = keyof typeof CAPACITIES;

/** The number of litres in a jug. */
export function litresIn(state: GlobalState, jug: Jug): number {
  return state.local(jug).context.litres;
}

const fill = (jug: Jug): Move => ({
  name: `fill.${jug}`,
  plan: () => [set(jug, { litres: CAPACITIES[jug] })],
});

const empty = (jug: Jug): Move => ({
  name: `empty.${jug}`,
  plan: () => [set(jug, { litres: 0 })],
});

const pour = (from: Jug, to: Jug): Move => ({
  name: `pour.${from}.into.${to}`,
  plan(state) {
    const litres = Math.min(litresIn(state, from), CAPACITIES[to] - litresIn(state, to));
    return [add(from, { litres: -litres }), add(to, { litres })];
  },
});

/** The jugs of three and five litres, both empty. */
export const dieHard: System = {
  name: "die hard",
  actors: { small: variables({ litres: 0 }), big: variables({ litres: 0 }) },
  moves: [
    fill("small"),
    fill("big"),
    empty("small"),
    empty("big"),
    pour("small", "big"),
    pour("big", "small"),
  ],
};

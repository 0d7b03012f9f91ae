/**
 * Independent counters. Their states form a grid, the simplest system of known size.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { Move, System } from "../system/system.ts";
import { eachOf, neighbourSwaps, numberedNames } from "./building_blocks.ts";

const counter = (top: number): AnyStateMachine =>
  setup({
    types: { context: {} as { count: number }, events: {} as { type: "increment" } },
    guards: { isBelowTop: ({ context }) => context.count < top },
    actions: { increment: assign(({ context }) => ({ count: context.count + 1 })) },
  }).createMachine({
    id: "counter",
    context: { count: 0 },
    on: { increment: { guard: "isBelowTop", actions: "increment" } },
  });

/** A number of counters that count from 0 to `top`. */
export function counters(count: number, top: number): System {
  const all = numberedNames("counter", count);
  return {
    name: `${count} counters to ${top}`,
    actors: eachOf(all, counter(top)),
    moves: all.map((to) => ({
      name: `${to}.increments`,
      plan: () => [{ to, event: { type: "increment" } }],
    })),
  };
}

/** The system of {@link counters}, with all counters interchangeable. */
export function symmetricCounters(count: number, top: number): System {
  return { ...counters(count, top), symmetry: neighbourSwaps(numberedNames("counter", count)) };
}

// Each person follows one person, possibly themselves, and has no other state. Once everybody has
// chosen, the state is a function from a set to itself.

type ToFollower = { type: "follow"; leader: string };

const follower: AnyStateMachine = setup({
  types: { context: {} as { leader: string }, events: {} as ToFollower },
  actions: { keepLeader: assign(({ event }) => ({ leader: event.leader })) },
}).createMachine({
  id: "follower",
  context: { leader: "nobody" },
  initial: "free",
  on: { follow: {} },
  states: {
    free: { on: { follow: { target: "following", actions: "keepLeader" } } },
    following: {},
  },
});

/** A system of `count` interchangeable people who each choose someone to follow. */
export function followers(count: number): System {
  const people = numberedNames("p", count);
  return {
    name: `${count} followers`,
    actors: eachOf(people, follower),
    moves: people.flatMap((self) =>
      people.map((leader): Move => ({
        name: `${self}.follows.${leader}`,
        plan: () => [{ to: self, event: { type: "follow", leader } }],
      }))
    ),
    symmetry: neighbourSwaps(people),
  };
}

/**
 * Ping and pong: two actors count the messages they receive. Messages are outputs of the machines,
 * so each may arrive late, twice or never. Source: the actor tests of Stateright.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { GlobalState, Move, System } from "../system/system.ts";
import { eachOf, set, variables } from "./building_blocks.ts";

interface Count {
  readonly count: number;
}

const next = (to: string, type: string, step: number) => ({ context }: { context: Count }) => ({
  to,
  event: { type, n: context.count + step },
});

const player = (
  hears: string,
  message: ReturnType<typeof next>,
  top: number,
  serves: boolean,
): AnyStateMachine =>
  setup({
    types: { context: {} as Count, events: {} as { type: string; n: number } },
    guards: {
      isNext: ({ context, event }) => event.n === context.count && context.count < top,
    },
    actions: {
      count: assign(({ context }) => ({ count: context.count + 1 })),
      send: (_, _message: { to: string; event: { type: string; n: number } }) => {},
    },
  }).createMachine({
    id: `hears ${hears}`,
    context: { count: 0 },
    entry: serves ? { type: "send", params: message } : [],
    on: { [hears]: { guard: "isNext", actions: ["count", { type: "send", params: message }] } },
  });

/** Two actors that exchange ping and pong messages, counting up to `top`. */
export function pingPong(top: number): System {
  return {
    name: `ping pong to ${top}`,
    actors: {
      pinger: player("pong", next("ponger", "ping", 0), top, true),
      ponger: player("ping", next("pinger", "pong", -1), top, false),
    },
    moves: [],
  };
}

type Ball = "ping" | "pong";

const lossyPlayer = (hears: Ball, top: number): AnyStateMachine =>
  setup({
    types: { context: {} as { count: number }, events: {} as { type: Ball; n: number } },
    guards: { isNext: ({ context, event }) => event.n === context.count && context.count < top },
    actions: { count: assign(({ context }) => ({ count: context.count + 1 })) },
  }).createMachine({
    id: `hears ${hears}`,
    context: { count: 0 },
    on: { [hears]: { guard: "isNext", actions: "count" } },
  });

const isCarried = (state: GlobalState, message: string): boolean =>
  state.local(message).context.isCarried;

const deliver = (to: string, ball: Ball, n: number, answer: string): Move => ({
  name: `${to}.hears.${ball}.${n}`,
  plan: (state) =>
    isCarried(state, `${ball}.${n}`)
      ? [{ to, event: { type: ball, n } }, set(answer, { isCarried: true })]
      : undefined,
});

const lose = (message: string): Move => ({
  name: `network.loses.${message}`,
  fault: true,
  plan: (state) => isCarried(state, message) ? [set(message, { isCarried: false })] : undefined,
});

/**
 * Ping and pong over a network that may duplicate or lose messages. Each message is an actor that
 * records whether it is in flight. Counts stop at `top`. Source: the actor tests of Stateright.
 */
export function lossyPingPong(top: number): System {
  const rallies = Array.from({ length: top + 1 }, (_, n) => n);
  const [first, ...others] = rallies.flatMap((n) => [`ping.${n}`, `pong.${n}`]);
  return {
    name: `lossy ping pong to ${top}`,
    actors: {
      pinger: lossyPlayer("pong", top),
      ponger: lossyPlayer("ping", top),
      [first!]: variables({ isCarried: true }),
      ...eachOf(others, variables({ isCarried: false })),
    },
    moves: rallies.flatMap((n) => [
      deliver("ponger", "ping", n, `pong.${n}`),
      deliver("pinger", "pong", n, `ping.${n + 1}`),
      lose(`ping.${n}`),
      lose(`pong.${n}`),
    ]),
  };
}

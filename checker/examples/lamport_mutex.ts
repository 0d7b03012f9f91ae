/**
 * Mutual exclusion by logical clocks: a process asks all others, waits for their acknowledgements,
 * and enters when its request is the earliest it knows of. Channels keep order. Source: Lamport,
 * "Time, clocks, and the ordering of events in a distributed system", CACM 1978; the TLA+ module
 * LamportMutex.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { Delivery, Event, GlobalState, Move, System } from "../system/system.ts";
import { eachOf, numberedNames } from "./building_blocks.ts";

interface Process {
  readonly clock: number;
  /** The clock value of each process's known request. Absent if no request is known. */
  readonly requests: Readonly<Record<string, number>>;
  readonly acknowledged: Readonly<Record<string, true>>;
  readonly isInside: boolean;
}

/** An event for a process. Only requests have `clock`; only messages from peers have `from`. */
interface ToProcess {
  readonly type: "ask" | "enter" | "leave" | "request" | "acknowledge" | "release";
  readonly from: string;
  readonly clock: number;
}

const process = (self: string, count: number, latest: number): AnyStateMachine =>
  setup({
    types: { context: {} as Process, events: {} as ToProcess },
    guards: {
      isIdle: ({ context }) => !(self in context.requests),
      isFirst: ({ context: { requests, acknowledged } }) =>
        Object.keys(acknowledged).length === count &&
        Object.entries(requests).every(([other, clock]) =>
          other === self || requests[self]! < clock || requests[self] === clock && self < other
        ),
      isInside: ({ context }) => context.isInside,
      isInTime: ({ context, event }) => Math.max(context.clock, event.clock) < latest,
    },
    actions: {
      ask: assign(({ context: { clock, requests } }) => ({
        requests: { ...requests, [self]: clock },
        acknowledged: { [self]: true as const },
      })),
      note: assign(({ context: { clock, requests }, event }) => ({
        requests: { ...requests, [event.from]: event.clock },
        clock: Math.max(clock, event.clock) + 1,
      })),
      count: assign(({ context: { acknowledged }, event }) => ({
        acknowledged: { ...acknowledged, [event.from]: true as const },
      })),
      forget: assign(({ context, event: { from = self } }) => {
        const { [from]: _, ...requests } = context.requests;
        return { requests };
      }),
      enter: assign({ isInside: true }),
      leave: assign({ isInside: false, acknowledged: {} }),
    },
  }).createMachine({
    id: self,
    context: { clock: 1, requests: {}, acknowledged: {}, isInside: false },
    on: {
      ask: { guard: "isIdle", actions: "ask" },
      request: { guard: "isInTime", actions: "note" },
      acknowledge: { actions: "count" },
      release: { actions: "forget" },
      enter: { guard: "isFirst", actions: "enter" },
      leave: { guard: "isInside", actions: ["leave", "forget"] },
    },
  });

interface Channel {
  readonly queue: readonly Event[];
}

const channel: AnyStateMachine = setup({
  types: {
    context: {} as Channel,
    events: {} as { type: "put" | "shift" | "peek"; message: Event },
  },
  actions: {
    put: assign(({ context, event }) => ({ queue: [...context.queue, event.message] })),
    shift: assign(({ context }) => ({ queue: context.queue.slice(1) })),
    leaveAsItIs: () => {},
  },
}).createMachine({
  id: "channel",
  context: { queue: [] },
  on: { put: { actions: "put" }, shift: { actions: "shift" }, peek: { actions: "leaveAsItIs" } },
});

const channelOf = (from: string, to: string): string => `${from}.to.${to}`;
const put = (from: string, to: string, message: Event): Delivery => ({
  to: channelOf(from, to),
  event: { type: "put", message },
});

/** How many processes are in the critical section. */
export function insiders(state: GlobalState, count: number): number {
  return numberedNames("process", count).filter((name) => state.local(name).context.isInside)
    .length;
}

/** Lamport's mutual exclusion for `count` processes, with clocks bounded by `latest`. */
export function lamportMutex(count: number, latest: number): System {
  const all = numberedNames("process", count);
  const peers = (self: string) => all.filter((other) => other !== self);
  const pairs = all.flatMap((from) => peers(from).map((to) => [from, to] as const));
  const own = (to: string, type: string): Delivery => ({ to, event: { type } });
  const processIn = (state: GlobalState, name: string): Process => state.local(name).context;
  return {
    name: `Lamport's mutual exclusion of ${count}, clocks to ${latest}`,
    actors: {
      ...Object.fromEntries(all.map((name) => [name, process(name, count, latest)])),
      ...eachOf(pairs.map(([from, to]) => channelOf(from, to)), channel),
    },
    moves: [
      ...all.flatMap((self): Move[] => [
        {
          name: `${self}.asks`,
          plan(state) {
            const message = { type: "request", clock: processIn(state, self).clock };
            return [own(self, "ask"), ...peers(self).map((to) => put(self, to, message))];
          },
        },
        { name: `${self}.enters`, plan: () => [own(self, "enter")] },
        {
          name: `${self}.leaves`,
          plan: () => [
            own(self, "leave"),
            ...peers(self).map((to) => put(self, to, { type: "release" })),
          ],
        },
      ]),
      ...pairs.flatMap(([from, to]) => [receives(from, to), overruns(from, to, latest)]),
    ],
  };
}

function receives(from: string, to: string): Move {
  return {
    name: `${to}.hears.${from}`,
    plan(state) {
      const message = firstOf(state, from, to);
      if (message === undefined) return undefined;
      const heard = [
        { to: channelOf(from, to), event: { type: "shift" } },
        { to, event: { ...message, from } },
      ];
      if (message.type !== "request") return heard;
      return [...heard, put(to, from, { type: "acknowledge" })];
    },
  };
}

/** A no-op move for a step past the clock bound, which TLC counts but does not follow. */
function overruns(from: string, to: string, latest: number): Move {
  return {
    name: `${to}.hears.${from}.too.late`,
    plan(state) {
      const message = firstOf(state, from, to);
      const { clock }: Process = state.local(to).context;
      if (message?.type !== "request") return undefined;
      if (Math.max(clock, Number(message["clock"])) < latest) return undefined;
      return [{ to: channelOf(from, to), event: { type: "peek" } }];
    },
  };
}

function firstOf(state: GlobalState, from: string, to: string): Event | undefined {
  const { queue }: Channel = state.local(channelOf(from, to)).context;
  return queue[0];
}

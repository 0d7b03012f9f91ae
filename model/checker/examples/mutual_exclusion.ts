/**
 * Examples of threads and processes that share a counter, a lock or a critical section.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { Delivery, GlobalState, Move, System } from "../system/system.ts";
import { eachOf, neighbourSwaps, numberedNames, set, variables } from "./building_blocks.ts";

const thread: AnyStateMachine = setup({
  types: {
    context: {} as { seen: number },
    events: {} as { type: "read" | "write"; number: number },
  },
  actions: { see: assign(({ event }) => ({ seen: event.number })) },
}).createMachine({
  id: "thread",
  context: { seen: 0 },
  initial: "reading",
  on: { read: {}, write: {} },
  states: {
    reading: { on: { read: { target: "writing", actions: "see" } } },
    writing: { on: { write: "finished" } },
    finished: { type: "final" },
  },
});

/** True when the shared number equals the number of finished threads. */
export function isExact(state: GlobalState, count: number): boolean {
  const threads = numberedNames("thread", count);
  const finished = threads.filter((name) => state.local(name).matches("finished"));
  return state.local("shared").context.number === finished.length;
}

/**
 * Threads that each add one to a shared number in two steps, read and write: an update can be lost.
 * Source: `examples/increment.rs` of Stateright.
 */
export function increment(count: number): System {
  const threads = numberedNames("thread", count);
  const numberIn = (state: GlobalState): number => state.local("shared").context.number;
  return {
    name: `increment by ${count} threads`,
    actors: { ...eachOf(threads, thread), shared: variables({ number: 0 }) },
    moves: threads.flatMap((self): Move[] => [
      {
        name: `${self}.reads`,
        plan: (state) => [{ to: self, event: { type: "read", number: numberIn(state) } }],
      },
      {
        name: `${self}.writes`,
        plan: (state) => [
          { to: self, event: { type: "write" } },
          set("shared", { number: state.local(self).context.seen + 1 }),
        ],
      },
    ]),
    symmetry: neighbourSwaps(threads),
  };
}

const lockingThread: AnyStateMachine = setup({
  types: { events: {} as { type: "get" | "release" | "reset" } },
}).createMachine({
  id: "thread",
  initial: "waiting",
  on: { get: {}, release: {}, reset: {} },
  states: {
    waiting: { on: { get: "holding" } },
    holding: { on: { release: "done" } },
    done: { on: { reset: "waiting" } },
  },
});

const oneLock: AnyStateMachine = setup({
  types: { events: {} as { type: "get" | "release" } },
}).createMachine({
  id: "lock",
  initial: "free",
  on: { get: {}, release: {} },
  states: { free: { on: { get: "held" } }, held: { on: { release: "free" } } },
});

function movesOfThread(self: string): Move[] {
  const both = (type: string) => [{ to: self, event: { type } }, { to: "lock", event: { type } }];
  return [
    { name: `${self}.gets`, plan: () => both("get") },
    { name: `${self}.releases`, plan: () => both("release") },
    { name: `${self}.resets`, plan: () => [{ to: self, event: { type: "reset" } }] },
  ];
}

/**
 * Threads that compete repeatedly for one lock. A thread can starve by always losing the race.
 * Source: Wayne, "Learn TLA+", strong fairness.
 */
export function lock(threadCount: number): System {
  const threads = numberedNames("thread", threadCount);
  return {
    name: `a lock for ${threadCount} threads`,
    actors: { ...eachOf(threads, lockingThread), lock: oneLock },
    moves: threads.flatMap(movesOfThread),
  };
}

const petersonProcess: AnyStateMachine = setup({
  types: {
    events: {} as { type: "ask" | "announce" | "yield" | "enter" | "leave" | "retract" },
  },
}).createMachine({
  id: "contender",
  initial: "elsewhere",
  on: { ask: {}, announce: {}, yield: {}, enter: {}, leave: {}, retract: {} },
  states: {
    elsewhere: { on: { ask: "asking" } },
    asking: { on: { announce: "announced" } },
    announced: { on: { yield: "waiting" } },
    waiting: { on: { enter: "critical" } },
    critical: { on: { leave: "leaving" } },
    leaving: { on: { retract: "elsewhere" } },
  },
});

/** True when a process is in its critical section or is leaving it. */
export function isInside(state: GlobalState, process: string): boolean {
  return ["critical", "leaving"].includes(String(state.local(process).value));
}

function mayEnter(state: GlobalState, self: string, other: string): boolean {
  const isSilent = ["elsewhere", "asking"].includes(String(state.local(other).value));
  return isSilent || state.local("turn").context.of === self;
}

function movesOfProcess(self: string, other: string, isPolite: boolean): Move[] {
  const own = (type: string): Delivery => ({ to: self, event: { type } });
  return [
    { name: `${self}.asks`, plan: () => [own("ask")] },
    { name: `${self}.announces`, plan: () => [own("announce")] },
    {
      name: `${self}.yields`,
      plan: () => [own("yield"), set("turn", { of: other })],
    },
    {
      name: `${self}.enters`,
      plan: (state) => !isPolite || mayEnter(state, self, other) ? [own("enter")] : undefined,
    },
    { name: `${self}.leaves`, plan: () => [own("leave")] },
    { name: `${self}.retracts`, plan: () => [own("retract")] },
  ];
}

/**
 * Peterson's mutual exclusion of two processes, step by step; unless `isSecondPolite`, the second
 * process does not wait for its turn. Source: Peterson, "Myths about the mutual exclusion problem",
 * 1981; the TLA+ module Peterson.
 */
export function peterson(isSecondPolite = true): System {
  return {
    name: "Peterson's mutual exclusion",
    actors: { p1: petersonProcess, p2: petersonProcess, turn: variables({ of: "p1" }) },
    moves: [...movesOfProcess("p1", "p2", true), ...movesOfProcess("p2", "p1", isSecondPolite)],
  };
}

/** Whether another process has a place (program counter, 0 to 15) that satisfies `at`. */
type IsOneOther = (at: (place: number) => boolean) => boolean;

/** A condition on the places of the other processes. */
type Condition = (isOne: IsOneOther) => boolean;

const between = (place: number, from: number, upto: number) => from <= place && place <= upto;
const isIn = (place: number) => between(place, 14, 15);
const isHighOrIn = (place: number) => between(place, 4, 5) || between(place, 10, 15);
const isOutOrLow = (place: number) => between(place, 0, 3) || between(place, 7, 8);

const noneWaits: Condition = (isOne) => !isOne((place) => between(place, 4, 13));
const noneWaitsOrOneIsIn: Condition = (isOne) => noneWaits(isOne) || isOne(isIn);
const oneIsHighOrIn: Condition = (isOne) => isOne(isHighOrIn);
const allAreOutOrLow: Condition = (isOne) => !isOne((place) => !isOutOrLow(place));
const noneEnters: Condition = (isOne) => !isOne((place) => between(place, 2, 3));
const always: Condition = () => true;
const not = (condition: Condition): Condition => (isOne) => !condition(isOne);

/** The steps of a process: source place, target place, and a condition on the other processes. */
const STEPS: readonly (readonly [from: number, to: number, where: Condition])[] = [
  [0, 0, always],
  [0, 1, always],
  [1, 2, always],
  [2, 3, noneWaitsOrOneIsIn],
  [2, 2, not(noneWaitsOrOneIsIn)],
  [3, 4, always],
  [3, 7, always],
  [4, 5, oneIsHighOrIn],
  [4, 10, not(oneIsHighOrIn)],
  [5, 6, always],
  [6, 6, oneIsHighOrIn],
  [6, 9, not(oneIsHighOrIn)],
  [7, 8, allAreOutOrLow],
  [7, 7, not(allAreOutOrLow)],
  [8, 9, always],
  [9, 4, always],
  [9, 7, always],
  [10, 11, always],
  [11, 13, noneWaits],
  [11, 12, not(noneWaits)],
  [12, 0, always],
  [13, 14, always],
  [14, 15, noneEnters],
  [14, 14, not(noneEnters)],
  [15, 0, always],
];

const places = Array.from({ length: 16 }, (_, place) => place);

const contender: AnyStateMachine = setup({
  types: { events: {} as { type: string } },
}).createMachine({
  id: "contender",
  initial: "at0",
  on: Object.fromEntries(places.map((to) => [`goTo${to}`, {}])),
  states: Object.fromEntries(places.map((place) => {
    const steps = STEPS.filter(([from]) => from === place);
    return [`at${place}`, {
      on: Object.fromEntries(steps.map(([, to]) => [`goTo${to}`, `at${to}`])),
    }];
  })),
});

const placeOf = (state: GlobalState, name: string): number =>
  Number(String(state.local(name).value).slice(2));

/**
 * Mutual exclusion of interchangeable processes that toss coins on conflict; a toss is modelled as
 * nondeterminism. Source: Pnueli and Zuck, "Verification of multiprocess probabilistic protocols",
 * Distributed Computing 1986; the case study "mutual" of PRISM, whose rules `STEPS` follows.
 */
export function pnueliZuck(count: number): System {
  const all = numberedNames("process", count);
  const others = (state: GlobalState, self: string): IsOneOther => (at) =>
    all.some((name) => name !== self && at(placeOf(state, name)));
  return {
    name: `mutual exclusion of ${count} coin tossers`,
    actors: eachOf(all, contender),
    moves: all.flatMap((self) =>
      STEPS.map(([from, to, where]): Move => ({
        name: `${self}.goes.from.${from}.to.${to}`,
        plan(state) {
          if (placeOf(state, self) !== from || !where(others(state, self))) return undefined;
          return [{ to: self, event: { type: `goTo${to}` } }];
        },
      }))
    ),
    symmetry: neighbourSwaps(all),
  };
}

/** True when at most one process is in its critical section, or on the way out of it. */
export function isExclusive(state: GlobalState, count: number): boolean {
  return numberedNames("process", count).filter((name) => placeOf(state, name) >= 10).length <= 1;
}

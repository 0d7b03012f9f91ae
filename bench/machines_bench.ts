/**
 * States per second of `verifyMachine`, beside `getShortestPaths` of `xstate/graph` on the same
 * machines in the same run, and beside the limit of any search that asks XState about each event in
 * each state. A count that differs is an error.
 *
 *     deno run bench/machines_bench.ts [PART OF A NAME]
 *
 * @module
 */
import {
  type AnyMachineSnapshot,
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  enqueueActions,
} from "xstate";
import { getShortestPaths } from "xstate/graph";
import { verifyMachine } from "../checker/mod.ts";
import { formatCount } from "../conformance/cli/terminal.ts";

type Counts = { readonly context: Record<string, number> };

function each<T>(names: string, make: (name: string) => T): Record<string, T> {
  return Object.fromEntries([...names].map((name) => [name, make(name)]));
}

function countingTo(top: number, field: string) {
  return {
    guard: ({ context }: Counts) => context[field]! < top,
    actions: assign({ [field]: ({ context }: Counts) => context[field]! + 1 }),
  };
}

function counters(fields: string, top: number) {
  return { context: each(fields, () => 0), on: each(fields, (field) => countingTo(top, field)) };
}

function light(event: string) {
  const to = (target: string) => ({ on: { [event]: target } });
  return { initial: "red", states: { red: to("green"), green: to("amber"), amber: to("red") } };
}

function pushing(item: string) {
  return {
    guard: ({ context }: { context: { list: string[] } }) => context.list.length < 9,
    actions: assign({ list: ({ context }) => [...context.list, item] }),
  };
}

function enqueuing(item: string) {
  const { guard, actions } = pushing(item);
  return { guard, actions: enqueueActions(({ enqueue }) => enqueue(actions as never)) };
}

/** Builds a machine without regions or context, in which all steps are distinct. */
function plainChart(size: number) {
  const name = (number: number) => `s${number % size}`;
  const state = (i: number) => [name(i), { on: { a: name(i + 1), b: name(2 * i), c: name(0) } }];
  const states = Object.fromEntries(Array.from({ length: size }, (_, i) => state(i)));
  return { initial: name(0), states };
}

const CONFIGS = {
  "four counters": counters("abcd", 17),
  "three regions and three counters": {
    type: "parallel",
    states: each("xyz", light),
    ...counters("abc", 11),
  },
  "one long count": counters("a", 5000),
  "eight regions, no context": { type: "parallel", states: each("abcdefgh", light) },
  "one list": { context: { list: [] }, on: each("abc", pushing) },
  "one list, by enqueueActions": { context: { list: [] }, on: each("abc", enqueuing) },
  "a plain chart": plainChart(2000),
};

/** The best of three runs. Unit of the rate: states per second. */
function measure(count: () => number): { states: number; rate: number } {
  const runs = [1, 2, 3].map(() => {
    const start = performance.now();
    const states = count();
    return { states, rate: 1000 * states / (performance.now() - start) };
  });
  return runs.sort((one, other) => other.rate - one.rate)[0]!;
}

/** The baseline: only XState's `transition`, on states that were computed beforehand. */
function bareSteps(machine: AnyStateMachine): () => number {
  const actor = createActor(machine);
  const { _actorScope } = actor as unknown as { _actorScope: never };
  const events = machine.events.map((type) => ({ type }));
  const successors = (state: AnyMachineSnapshot) =>
    events.map((event) => machine.transition(state, event, _actorScope));
  const states = new Map<string, AnyMachineSnapshot>();
  const add = (state: AnyMachineSnapshot) =>
    states.set(JSON.stringify([state.value, state.context]), state);
  add(actor.getSnapshot());
  for (const state of states.values()) successors(state).forEach(add);
  return () => (states.forEach(successors), states.size);
}

function printRow(name: string, ...cells: string[]): void {
  console.log(name.padEnd(34) + cells.map((cell) => cell.padStart(18)).join(""));
}

printRow(
  "states per second",
  "states",
  "getShortestPaths",
  "verifyMachine",
  "ratio",
  "XState alone",
);
for (const [name, config] of Object.entries(CONFIGS)) {
  if (!name.includes(Deno.args[0] ?? "")) continue;
  const machine: AnyStateMachine = createMachine(config as never);
  const ours = measure(() => verifyMachine(machine, { maxStates: Infinity }).states);
  const theirs = measure(() => getShortestPaths(machine).length);
  if (ours.states !== theirs.states) {
    throw new Error(`${name}: ${ours.states}, not ${theirs.states}`);
  }
  const counts = [ours.states, theirs.rate, ours.rate].map((one) => formatCount(Math.round(one)));
  const ratios = [ours, measure(bareSteps(machine))].map(({ rate }) => rate / theirs.rate);
  printRow(name, ...counts, ...ratios.map((ratio) => ratio.toFixed(1)));
}

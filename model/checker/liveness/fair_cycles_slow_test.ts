import * as fc from "fast-check";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { dieHard, litresIn } from "../examples/die_hard.ts";
import { lock } from "../examples/mutual_exclusion.ts";
import type { StatePredicate } from "../system/properties.ts";
import type { System } from "../system/system.ts";
import { machine } from "../testing/systems.ts";
import { checkLiveness } from "./check_liveness.ts";
import { checkLasso, StronglyConnectedComponents } from "./fair_cycles.ts";
import type { StateGraph } from "./state_graph.ts";
import {
  alwaysEventually,
  eventually,
  eventuallyAlways,
  leadsTo,
  strong,
  strongEach,
  weak,
  weakEach,
} from "./temporal_properties.ts";

// A naive reference search for fair cycles. It tries every set of steps that a behaviour could
// repeat infinitely often.

/** `table[state][move]` is the next state, or undefined if the move is disabled. */
type Table = readonly (readonly (number | undefined)[])[];

/** A fairness assumption over moves, by number. */
interface PlainFairness {
  readonly strength: "weak" | "strong";
  readonly moves: readonly number[];
}

/** A liveness property as flags by state: `from` triggers the goal, and `goal` meets it. */
interface PlainProperty {
  readonly from: "start" | readonly boolean[];
  readonly goal: readonly boolean[];
  /** Must the goal be true for ever from some time on? */
  readonly stays?: boolean;
}

/** A table as a system: one machine with a state for each row, and a move for each column. */
function systemOfTable(table: Table): System {
  const events = table[0]!.map((_, move) => `m${move}`);
  const states = table.map((vector, state) => [
    `s${state}`,
    { on: Object.fromEntries(events.map((event, move) => [event, answer(vector[move])])) },
  ]);
  const it = machine({ id: "it", initial: "s0", states: Object.fromEntries(states) });
  const moves = events.map((type) => ({ name: type, plan: () => [{ to: "it", event: { type } }] }));
  return { name: "table", actors: { it }, moves };
}

function answer(target: number | undefined): object {
  return target === undefined ? {} : { target: `s${target}` };
}

/** A predicate that is true in the flagged states of a table. */
function inStates(flags: readonly boolean[]): StatePredicate {
  return (state) => flags[Number(String(state.local("it").value).slice(1))]!;
}

interface PlainStep {
  readonly from: number;
  readonly move: number;
  readonly to: number;
}

/** All steps of a table that change the state. */
function stepsOf(table: Table): PlainStep[] {
  return table.flatMap((vector, from) =>
    vector.flatMap((to, move) => to === undefined || to === from ? [] : [{ from, move, to }])
  );
}

/**
 * The length of the shortest path to a fair cycle that violates the property; undefined if none.
 */
function plainStem(
  table: Table,
  property: PlainProperty,
  fairness: readonly PlainFairness[],
): number | undefined {
  const steps = stepsOf(table);
  const pending = pendingDistances(table, steps, property);
  const open = steps.filter(({ from, to }) => pending.has(from) && pending.has(to));
  const isEnabled = (state: number, moves: readonly number[]) =>
    steps.some(({ from, move }) => from === state && moves.includes(move));
  const isFair = (states: readonly number[], taken: readonly PlainStep[]) =>
    fairness.every(({ strength, moves }) => {
      if (taken.some(({ move }) => moves.includes(move))) return true;
      return strength === "weak"
        ? states.some((state) => !isEnabled(state, moves))
        : states.every((state) => !isEnabled(state, moves));
    });
  const misses = (state: number) => !property.goal[state];
  const ends = [...pending.keys()].filter((state) => isFair([state], []));
  for (const round of subsets(open)) {
    const states = [...new Set(round.flatMap(({ from, to }) => [from, to]))];
    if (isRound(states, round) && isFair(states, round)) ends.push(...states);
  }
  const missed = ends.filter(misses).map((state) => pending.get(state)!);
  return missed.length === 0 ? undefined : Math.min(...missed);
}

/** The shortest distance to each state in which the goal is pending or must stay true. */
function pendingDistances(
  table: Table,
  steps: readonly PlainStep[],
  { from, goal, stays = false }: PlainProperty,
): Map<number, number> {
  const isPending = (state: number, before: boolean, isFirst: boolean) =>
    (stays || !goal[state]) && (before || (from === "start" ? isFirst : from[state]!));
  const pending = new Map<number, number>();
  let front = [{ state: 0, pends: isPending(0, false, true) }];
  for (let distance = 0; distance <= 2 * table.length; distance++) {
    for (const { state, pends } of front) {
      if (pends && !pending.has(state)) pending.set(state, distance);
    }
    const next = front.flatMap(({ state, pends }) =>
      steps.filter(({ from }) => from === state)
        .map(({ to }) => ({ state: to, pends: isPending(to, pends, false) }))
    );
    front = [...new Map(next.map((each) => [`${each.state} ${each.pends}`, each])).values()];
  }
  return pending;
}

function* subsets<T>(all: readonly T[]): Generator<T[]> {
  for (let set = 1; set < 2 ** all.length; set++) {
    yield all.filter((_, index) => (set >> index) % 2 === 1);
  }
}

/** Whether `steps` make `states` strongly connected. */
function isRound(states: readonly number[], steps: readonly PlainStep[]): boolean {
  return states.every((start) => reachedFrom(start, steps).size === states.length);
}

function reachedFrom(start: number, steps: readonly PlainStep[]): Set<number> {
  const reached = new Set([start]);
  for (const at of reached) {
    for (const { from, to } of steps) if (from === at) reached.add(to);
  }
  return reached;
}

// Random tables with a property and fairness assumptions.

/** A fairness assumption over move numbers. With `each`, every move is fair separately. */
interface Assumed {
  readonly strength: "weak" | "strong";
  readonly each: boolean;
  readonly moves: readonly number[];
}

/** A random test case: a graph, a property and fairness assumptions. */
interface Case {
  readonly table: Table;
  readonly property: PlainProperty;
  readonly assumed: readonly Assumed[];
}

/** Generates cases with random steps and random goal states. */
function anywhere(states: number, moves: number): fc.Arbitrary<Case> {
  const flags = list(fc.boolean(), states);
  const start = fc.constant("start" as const);
  const goals = (times: number) => list(fc.nat(times).map((n) => n === 0), states);
  return fc.record({
    table: list(list(maybe(fc.nat(states - 1), 3), moves), states),
    property: fc.oneof(
      fc.record({
        from: fc.oneof(start, flags, fc.constant(Array(states).fill(true))),
        goal: goals(3),
      }),
      fc.record({ from: fc.oneof(start, flags), goal: goals(1), stays: fc.constant(true) }),
    ),
    assumed: assumedOf(moves),
  });
}

/**
 * Generates a ring with shortcuts and two moves that exit to the goal. This exercises strong
 * fairness, which seldom matters in purely random graphs.
 */
function roundAndOut(length: number): fc.Arbitrary<Case> {
  const places = Array.from({ length }, (_, place) => place);
  const vectors = places.map((place) =>
    fc.tuple(
      maybe(fc.constant((place + 1) % length), 8),
      maybe(fc.nat(length - 1), 2),
      maybe(fc.constant(length), 2),
      maybe(fc.constant(length), 2),
    )
  );
  return fc.record({ vectors: fc.tuple(...vectors), stays: fc.boolean(), assumed: assumedOf(4) })
    .map(
      ({ vectors, stays, assumed }) => ({
        table: [...vectors, Array(4).fill(undefined)],
        property: {
          from: "start",
          goal: [...places.map((place) => stays && place > 0), true],
          stays,
        },
        assumed,
      }),
    );
}

function assumedOf(moves: number): fc.Arbitrary<Assumed[]> {
  const one = fc.record({
    strength: fc.constantFrom("weak" as const, "strong" as const),
    each: fc.boolean(),
    moves: fc.uniqueArray(fc.nat(moves - 1), { minLength: 1, maxLength: 2 }),
  });
  return fc.array(one, { maxLength: 3 });
}

function list<T>(one: fc.Arbitrary<T>, length: number): fc.Arbitrary<T[]> {
  return fc.array(one, { minLength: length, maxLength: length });
}

/** Generates a number, or undefined with probability 1/`times`. */
function maybe(one: fc.Arbitrary<number>, times: number): fc.Arbitrary<number | undefined> {
  return fc.option(one, { nil: undefined, freq: times });
}

function fairnessOf({ strength, each, moves }: Assumed) {
  const names = moves.map((move) => `m${move}`);
  if (strength === "weak") return each ? weakEach(names) : weak(names);
  return each ? strongEach(names) : strong(names);
}

function plainOf({ strength, each, moves }: Assumed): PlainFairness[] {
  return each ? moves.map((move) => ({ strength, moves: [move] })) : [{ strength, moves }];
}

function propertyOf({ from, goal, stays = false }: PlainProperty) {
  if (from === "start") {
    return stays ? eventuallyAlways("it", inStates(goal)) : eventually("it", inStates(goal));
  }
  if (stays) return { ...leadsTo("it", inStates(from), inStates(goal)), stays };
  if (from.every(Boolean)) return alwaysEventually("it", inStates(goal));
  return leadsTo("it", inStates(from), inStates(goal));
}

/** Counts of each outcome, to confirm that the random cases cover all of them. */
const told = {
  holds: 0,
  violated: 0,
  unknown: 0,
  stutters: 0,
  goesRound: 0,
  stays: 0,
  comesBack: 0,
};

function compare({ table, property, assumed }: Case): void {
  const { verdicts } = checkLiveness(systemOfTable(table), {
    properties: [propertyOf(property)],
    fairness: assumed.map(fairnessOf),
  });
  const { verdict, lasso, pendingStates } = verdicts[0]!;
  const stem = plainStem(table, property, assumed.flatMap(plainOf));
  assertEquals(lasso?.stem.length, stem);
  assertEquals(verdict === "violated", stem !== undefined);
  assertEquals(verdict === "unknown", pendingStates === 0);
  told[verdict]++;
  if (property.stays && verdict !== "unknown") told[lasso === undefined ? "stays" : "comesBack"]++;
  if (lasso !== undefined) told[lasso.cycle.length > 0 ? "goesRound" : "stutters"]++;
}

const kinds: readonly [what: string, cases: fc.Arbitrary<Case>, numRuns: number][] = [
  ["4 states and 3 moves", anywhere(4, 3), 200],
  ["6 states and 2 moves", anywhere(6, 2), 200],
  ["a 3-cycle that has exits", roundAndOut(3), 200],
  ["a 4-cycle that has exits", roundAndOut(4), 100],
];

describe("the liveness checker gives the same verdicts as a brute-force search on random graphs", () => {
  for (const [what, cases, numRuns] of kinds) {
    it(`the liveness checker agrees with a brute-force search on random graphs with ${what}`, async () => {
      await fc.assert(fc.property(cases, compare), { seed: 19720, numRuns });
    });
  }

  it("the random graphs that test the liveness checker produce every verdict and kind of counterexample", () => {
    for (const [what, times] of Object.entries(told)) assert(times > 15, `${what}: ${times}`);
  });
});

it("the liveness checker finds a strongly connected component of 300,000 states", () => {
  const size = 300_000;
  const graph: StateGraph = {
    size,
    expanded: size,
    offsets: Int32Array.from({ length: size + 1 }, (_, at) => at),
    targets: Int32Array.from({ length: size }, (_, at) => (at + 1) % size),
    moves: new Int32Array(size),
  };
  const lengths: number[] = [];
  const all = Int32Array.from({ length: size }, (_, at) => at);
  new StronglyConnectedComponents(graph).cut(all, (part) => lengths.push(part.length));
  assertEquals(lengths, [size]);
});

const system = lock(2);
const is = (thread: string, state: string): StatePredicate => (globalState) =>
  globalState.local(thread).matches(state);
const property = alwaysEventually("thread 1 gets the lock", is("thread1", "holding"));
const free = eventuallyAlways("thread 1 stays out", (at) => !is("thread1", "holding")(at));
const round = (thread: string) =>
  ["gets", "releases", "resets"].map((action) => `${thread}.${action}`);
const starved = { stem: [], cycle: round("thread2") };

describe("a liveness counterexample is accepted only if it is possible, fair and violates its property", () => {
  it("the liveness checker confirms a valid counterexample, and explains why its schedule is fair", () => {
    assertEquals(
      checkLasso(system, property, [weakEach("thread1.*"), weak("thread2.*")], starved),
      [
        { assumption: "weak fairness of thread1.gets", because: "not always enabled" },
        { assumption: "weak fairness of thread1.releases", because: "never enabled" },
        { assumption: "weak fairness of thread1.resets", because: "never enabled" },
        { assumption: "weak fairness of thread2.*", because: "taken" },
      ],
    );
  });

  it("a run that just stops forever is a valid liveness counterexample if no fairness is assumed", () => {
    assertEquals(checkLasso(system, property, [], { stem: ["thread2.gets"], cycle: [] }), []);
  });

  it("a run that reaches its goal once, but not the next time it must, is a valid liveness counterexample", () => {
    const again = leadsTo("again", is("thread1", "done"), is("thread1", "holding"));
    const path = { stem: ["thread1.gets", "thread1.releases"], cycle: [] };
    assertEquals(checkLasso(system, again, [], path), []);
    assertEquals(checkLasso(system, property, [], path), []);
  });

  it('a cycle that reaches a goal and leaves it again is a valid counterexample to "eventually always"', () => {
    const path = { stem: [], cycle: round("thread1") };
    assertEquals(checkLasso(system, free, [weak("thread1.*")], path), [
      { assumption: "weak fairness of thread1.*", because: "taken" },
    ]);
    assertEquals(checkLasso(system, free, [], { stem: ["thread1.gets"], cycle: [] }), []);
  });

  const refused: readonly [what: string, run: () => unknown, why: string][] = [
    [
      "a step that is not enabled",
      () => checkLasso(system, property, [], { stem: ["thread1.releases"], cycle: [] }),
      'Step 1, "thread1.releases", cannot happen: thread1 does not take "release"',
    ],
    [
      "an unknown move",
      () =>
        checkLasso(system, property, [], { stem: ["thread2.gets", "thread2.sings"], cycle: [] }),
      'Step 2, "thread2.sings", cannot happen: nothing that can happen has that name',
    ],
    [
      "a step that changes nothing",
      () => {
        const empty = eventually("4 litres", (state) => litresIn(state, "big") === 4);
        return checkLasso(dieHard, empty, [], { stem: ["empty.big"], cycle: [] });
      },
      'Step 1, "empty.big", changes nothing',
    ],
    [
      "a cycle that does not close",
      () => checkLasso(system, property, [], { stem: [], cycle: ["thread2.gets"] }),
      "The cycle does not close",
    ],
    [
      "a cycle that violates strong fairness",
      () => checkLasso(system, property, [strongEach("*.gets")], starved),
      "The cycle is not fair: it breaks strong fairness of thread1.gets",
    ],
    [
      "a cycle that violates weak fairness",
      () => checkLasso(system, property, [weakEach("*")], { stem: ["thread2.gets"], cycle: [] }),
      "The cycle is not fair: it breaks weak fairness of thread2.releases",
    ],
    [
      "a cycle that meets the goal",
      () => checkLasso(system, property, [], { stem: [], cycle: round("thread1") }),
      'The goal of "thread 1 gets the lock" is met: step 1',
    ],
    [
      "a path to its cycle that meets the goal",
      () => {
        const once = eventually("once", is("thread1", "holding"));
        return checkLasso(system, once, [], { stem: round("thread1"), cycle: [] });
      },
      'The goal of "once" is met: step 1',
    ],
    [
      "a cycle that keeps an `eventuallyAlways` goal true",
      () => checkLasso(system, free, [], { stem: round("thread1"), cycle: round("thread2") }),
      'The goal of "thread 1 stays out" is kept: it is true all along the cycle',
    ],
    [
      "no state in which the goal is pending",
      () => {
        const first = leadsTo("first", is("thread1", "holding"), is("thread2", "holding"));
        return checkLasso(system, first, [], { stem: [], cycle: round("thread2") });
      },
      'The goal of "first" is never pending',
    ],
  ];
  for (const [what, run, why] of refused) {
    it(`a liveness counterexample is rejected if it has ${what}`, () => {
      assertThrows(run, Error, why);
    });
  }
});

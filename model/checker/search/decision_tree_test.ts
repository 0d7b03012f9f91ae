import * as fc from "fast-check";
import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "./breadth_first_search.ts";
import { DecisionTree, NO_NODE } from "./decision_tree.ts";
import { noProperties, type Properties } from "../system/properties.ts";
import { Random } from "./random.ts";
import { StateStore } from "./state_store.ts";
import type { GlobalState, LocalState, System } from "../system/system.ts";
import { assigns, machine } from "../testing/systems.ts";
import { TransitionSystem } from "../system/transition_system.ts";
import { sample } from "../testing/sample_size.ts";

/**
 * A counter bound above `MAX_VALUES_AT_ONCE`, so that the tree tests parts of a counter's state.
 */
const TOP = 24;
const LOW = 20;

const number = ({ context }: LocalState): number => context.n;
const parts = [
  (state: LocalState) => number(state) % 2,
  (state: LocalState) => number(state) % 3,
  (state: LocalState) => Number(number(state) > TOP / 2),
];

/** A test of an actor's counter: one part of it, or the whole value if `part` is out of range. */
interface Look {
  readonly actor: string;
  readonly part: number;
  readonly is: number;
}

function isSo(state: GlobalState, { actor, part, is }: Look): boolean {
  const of = parts[part];
  return of ? state.part(actor, of) === is : number(state.local(actor)) % 4 === is;
}

const adds = assigns(({ context, event }) => ({ n: (context["n"]! + Number(event["by"])) % TOP }));
const counter = machine({ context: { n: 0 }, on: { add: { actions: adds } } });
const add = (to: string, by: number) => ({ to, event: { type: "add", by } });

const actor = fc.constantFrom("a", "b");
const looks = fc.array(fc.record({ actor, part: fc.nat(parts.length), is: fc.nat(1) }), {
  maxLength: 3,
});

/** Random moves of two counters, and the reads of a property before or after each move. */
const cases = fc.array(
  fc.record({
    when: looks,
    to: actor,
    by: fc.integer({ min: 1, max: 5 }),
    checks: looks,
    before: fc.boolean(),
  }),
  { minLength: 3, maxLength: 6 },
);

/** Reference counts, computed by trying each move in each state. */
function plainCounts(system: System, properties: Properties) {
  const model = new TransitionSystem(system);
  const states = new StateStore(model);
  const vector = new Int32Array(model.width);
  const checks = properties.always.map(() => 0);
  const timesTaken = Object.fromEntries(system.moves.map(({ name }) => [name, 0]));
  for (let at = 0; at < states.size; at++) {
    states.read(at, vector);
    for (const { move: index, after } of model.successors(vector)) {
      const move = system.moves[index]!;
      timesTaken[move.name]!++;
      const globalStates = { before: model.globalState(vector), after: model.globalState(after) };
      const results = properties.onTransition({ move, ...globalStates }, () => true, () => true);
      results.checks.forEach((count, n) => checks[n]! += count);
      states.add(after);
    }
  }
  return { states: states.size, timesTaken, checks };
}

describe("the decision tree does not change the model checker's results", () => {
  it("the model checker gives the same state counts with and without the decision tree", async () => {
    let most = 0;
    await fc.assert(
      fc.property(cases, (moves) => {
        const system: System = {
          name: "counters",
          actors: { a: counter, b: counter },
          moves: moves.map(({ when, to, by }, index) => ({
            name: `${index}`,
            plan: (state) => when.every((look) => isSo(state, look)) ? [add(to, by)] : undefined,
          })),
        };
        const properties: Properties = {
          always: ["one", "other"],
          sometimes: [],
          onTransition({ move, before, after }) {
            const asked = moves[Number(move.name)]!;
            const met = asked.checks.filter((look) => isSo(asked.before ? before : after, look));
            return { checks: [met.length, Number(move.name)], witnessed: [] };
          },
        };
        const { states, timesTaken, checks } = explore(system, { properties });
        assertEquals(
          { states, timesTaken, checks: Object.values(checks) },
          plainCounts(system, properties),
        );
        most = Math.max(most, states);
      }),
      { seed: 20261122, numRuns: sample(10, 40) },
    );
    assertEquals(most, TOP ** 2);
  });

  it("the decision tree does not fail on a getter that throws only where unused", () => {
    const isLow = (state: LocalState) => number(state) < LOW;
    const half = (state: LocalState) => {
      if (!isLow(state)) throw new Error("only low numbers have a half");
      return number(state) % 2;
    };
    const jumps = Array.from({ length: TOP }, (_, by) => ({
      name: `a jumps by ${by}`,
      plan: () => [add("a", by)],
    }));
    const turns = ["b", "c"].map((to) => ({
      name: `${to} turns`,
      plan: (state: GlobalState) =>
        state.part("a", isLow) && state.part("a", half) === 0 ? [add(to, 4)] : undefined,
    }));
    const actors = { a: counter, b: counter, c: counter };
    const system = { name: "three counters", actors, moves: [...jumps, ...turns] };
    const { states, timesTaken } = explore(system);
    assertEquals({ states, timesTaken, checks: [] }, plainCounts(system, noProperties));
    assertEquals(states, TOP * 6 ** 2);
  });
});

/**
 * A decision tree over three variables whose nodes yield labels such as "first is 5". Each node of
 * the first variable also tests the second variable modulo 3. `most` limits the node count.
 */
function treeOfThree(most?: number) {
  const remainder = { of: (value: number) => value % 3 };
  const names = ["first", "second", "third"];
  const found: string[] = [];
  let learned = 0;
  const tree: DecisionTree = new DecisionTree((test, value, isNew): number => {
    learned++;
    if (isNew) return NO_NODE;
    const follows = test === 0 ? [{ variable: 1, part: remainder }] : [];
    if (test === 0) names.push(`remainder after ${value}`);
    found.push(`${names[test]} is ${value}`);
    return tree.node([found.length - 1], follows);
  }, most);
  const starts = names.map((_, variable) => tree.start({ variable, part: undefined }));
  const follow = (vector: readonly number[]) => {
    tree.follow(Int32Array.from(vector), starts);
    return Array.from(tree.found.subarray(0, tree.size), (index) => found[index]!);
  };
  return { tree, follow, learned: () => learned };
}

describe("the decision tree reuses results and stays within its size limit", () => {
  it("the decision tree stops recomputing a result after seeing its inputs twice", () => {
    const random = new Random(20261122);
    const { follow, learned } = treeOfThree();
    const values = Array.from({ length: 40 }, (_, n) => n < 20 ? n : random.next() >>> 12);
    const vectors = values.flatMap((one) => values.map((other) => [one, other + 1, other]));
    assertEquals(follow(vectors[0]!), []);
    for (let round = 0; round < 3; round++) vectors.forEach(follow);
    const before = learned();
    for (const vector of vectors) {
      const [first, second, third] = vector as [number, number, number];
      assertEquals(follow(vector), [
        `first is ${first}`,
        `remainder after ${first} is ${second % 3}`,
        `second is ${second}`,
        `third is ${third}`,
      ]);
    }
    assertEquals(learned(), before);
  });

  it("the decision tree stays within its size limit, and recomputes the rest", () => {
    const { tree, follow, learned } = treeOfThree(2);
    for (let round = 0; round < 3; round++) follow([5, 6, 7]);
    const before = learned();
    assertEquals([tree.nodes, follow([5, 6, 7]).length, learned() > before], [2, 2, true]);
  });
});

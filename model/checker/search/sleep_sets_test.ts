import * as fc from "fast-check";
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { StateExpansion } from "./breadth_first_search.ts";
import { counters, followers, symmetricCounters } from "../examples/counters.ts";
import { noProperties } from "../system/properties.ts";
import { PropertyChecker } from "../system/property_checker.ts";
import { Dependence, SleepSets } from "./sleep_sets.ts";
import { StateStore } from "./state_store.ts";
import type { GlobalState, LocalState, Machine, Move, System } from "../system/system.ts";
import {
  assigns,
  friendsCases,
  friendsSystem,
  machine,
  type RuleInput,
  smallExamples,
} from "../testing/systems.ts";
import { TransitionSystem } from "../system/transition_system.ts";
import { sample } from "../testing/sample_size.ts";

const numberOf = ({ context }: LocalState): number => context.n;

/** Predicates on an actor, each of which reads the state in a different way. */
const LOOKS: readonly ((state: GlobalState, actor: string, is: number) => boolean)[] = [
  (state, actor, is) => state.local(actor).value === `s${is}`,
  (state, actor, is) => state.local(actor).matches(`s${is}`),
  (state, actor, is) => state.local(actor).context.n === is,
  (state, actor, is) => state.part(actor, numberOf) === is,
  (state, actor, is) => state.local(actor).can({ type: "e0", k: is }),
];

/** Random systems of small machines that send each other messages. */
function randomSystems(actorCount: number, states: number, moves: number): fc.Arbitrary<System> {
  const actor = fc.nat(actorCount - 1).map((n) => `a${n}`);
  const list = <T>(each: fc.Arbitrary<T>, length: number) =>
    fc.array(each, { minLength: length, maxLength: length });
  const seldom = <T>(each: fc.Arbitrary<T>): fc.Arbitrary<T | null> =>
    fc.oneof({ weight: 3, arbitrary: fc.constant(null) }, { weight: 1, arbitrary: each });
  const message = fc.record({ to: actor, type: fc.constantFrom("m0", "m1"), tells: fc.boolean() });
  const add = assigns(({ context }) => ({ n: (context["n"]! + 1) % 2 }));
  const rule = fc.record({
    target: fc.nat(states - 1).map((n) => `s${n}`),
    adds: fc.boolean(),
    guard: fc.constantFrom(
      undefined,
      ({ context }: RuleInput) => context["n"] === 0,
      ({ event }: RuleInput) => event["k"] === 0,
    ),
    sends: seldom(message),
  }).map(({ target, adds, guard, sends }) => {
    const params = ({ context }: RuleInput) => ({
      to: sends!.to,
      event: { type: sends!.type, k: sends!.tells ? context["n"] : 0 },
    });
    const actions = [...adds ? [add] : [], ...sends ? [{ type: "send", params }] : []];
    return { target, ...guard && { guard }, actions };
  });
  const transitions = fc.option(rule, { freq: 2, nil: {} });
  const on = fc.record({ e0: transitions, e1: transitions, m0: transitions, m1: transitions });
  const chart = list(on, states).map((all): Machine =>
    machine({
      context: { n: 0 },
      initial: "s0",
      states: Object.fromEntries(all.map((on, state) => [`s${state}`, { on }])),
    })
  );
  const look = fc.tuple(fc.constantFrom(...LOOKS), actor, fc.nat(1));
  const move = fc.record({
    when: fc.array(look, { maxLength: 1 }),
    to: fc.uniqueArray(actor, { minLength: 1, maxLength: 2 }),
    type: fc.constantFrom("e0", "e1"),
    tells: seldom(actor),
    fault: fc.boolean(),
  }).map(({ when, to, type, tells, fault }): Omit<Move, "name"> => ({
    fault,
    plan(state) {
      if (!when.every(([look, actor, is]) => look(state, actor, is))) return undefined;
      const k = tells === null ? 1 : state.local(tells).context.n;
      return to.map((to) => ({ to, event: { type, k } }));
    },
  }));
  return fc.record({ charts: list(chart, actorCount), moves: list(move, moves) }).map((all) => ({
    name: "random",
    actors: Object.fromEntries(all.charts.map((chart, n) => [`a${n}`, chart])),
    moves: all.moves.map((move, n) => ({ ...move, name: `move ${n}` })),
  }));
}

/** Counts how many transitions are looked up. */
class CountingStore extends StateStore {
  looks = 0;

  override take(...step: Parameters<StateStore["take"]>): boolean {
    this.looks++;
    return super.take(...step);
  }
}

/**
 * Searches at most 3,200 states, with or without sleep sets. Returns each state with its parent,
 * and the number of lookups.
 *
 * @param most Memory limit of the sleep sets, in words.
 */
function search(system: System, sleeps: boolean, most?: number) {
  const model = new TransitionSystem(system);
  const store = new CountingStore(model);
  const vector = new Int32Array(model.width);
  const sleepSets = sleeps ? new SleepSets(store, model, most) : undefined;
  const properties = new PropertyChecker(model, noProperties, false);
  const expansion = new StateExpansion(model, properties, store, sleepSets);
  for (let at = 0; at < store.size && at < 3200; at++) {
    store.read(at, vector);
    expansion.expand(at, vector);
  }
  const vectors = Array.from({ length: store.size }, (_, at) => {
    store.read(at, vector);
    return `${vector} from ${store.parentOf(at)}`;
  });
  const { transitions, terminalStates } = expansion;
  return {
    found: { vectors, transitions, terminalStates, taken: expansion.taken() },
    looks: store.looks,
  };
}

describe("sleep sets save the model checker work, and lose no state", () => {
  let fewer = 0;
  const compare = (system: System) => {
    const whole = search(system, false);
    const withSleepSets = search(system, true);
    assertEquals(withSleepSets.found, whole.found);
    if (withSleepSets.looks < whole.looks) fewer++;
  };

  it("sleep sets do not change which witnesses the model checker finds, or when", () => {
    [...smallExamples, symmetricCounters(5, 2), followers(sample(4, 5))].forEach(compare);
  });

  it("sleep sets do not change the states the model checker finds in random models", async () => {
    const friends = friendsCases("nothing").map(friendsSystem);
    for (const systems of [randomSystems(4, 3, 8), friends]) {
      await fc.assert(fc.property(systems, compare), { seed: 20261122, numRuns: sample(15, 100) });
    }
    assert(fewer > sample(10, 50), `only ${fewer} systems have fewer states looked up`);
  });

  it("with sleep sets, the model checker looks up each state once if all steps commute", () => {
    for (const [count, top] of [[4, 3], [5, 4], [2, 40]] as const) {
      assertEquals(search(counters(count, top), true).looks, (top + 1) ** count - 1);
    }
    assertEquals(search(counters(4, 3), false).looks, 768);
  });

  it("with less memory for sleep sets, the model checker works more for the same result", () => {
    const whole = search(counters(4, 3), false);
    const few = search(counters(4, 3), true, 40);
    assertEquals(few.found, whole.found);
    assert(255 < few.looks && few.looks < whole.looks, `${few.looks}`);
  });
});

it("two transitions that the model checker treats as independent never disable each other", async () => {
  const times = { undisturbed: 0, disturbed: 0 };

  /** In up to 200 states, asserts that a transition survives any step that does not disturb it. */
  function tryPairs(system: System): void {
    const model = new TransitionSystem({ ...system, symmetry: [] });
    const store = new StateStore(model);
    const dependence = new Dependence(model);
    const vector = new Int32Array(model.width);
    const after = new Int32Array(model.width);
    for (let at = 0; at < store.size && at < 200; at++) {
      store.read(at, vector);
      const all = Array.from({ length: model.moves }, (_, move) => model.ruleOf(move).ask(vector))
        .filter((transition) => transition !== undefined);
      for (const first of all) {
        dependence.select(first.id);
        for (const second of all) {
          if (first === second) continue;
          const isDisturbed = dependence.disturbs(second.id);
          times[isDisturbed ? "disturbed" : "undisturbed"]++;
          if (isDisturbed) continue;
          model.step(vector, second.move, after);
          assertEquals(model.ruleOf(first.move).ask(after)?.id, first.id);
          assert(!first.variables.some((variable) => second.variables.includes(variable)));
        }
      }
      for (const transition of all) store.take(at, vector, transition);
    }
  }

  smallExamples.forEach(tryPairs);
  const options = { seed: 20261122, numRuns: sample(15, 100) };
  await fc.assert(fc.property(randomSystems(3, 3, 6), tryPairs), options);
  assert(times.undisturbed > 1000 && times.disturbed > 1000, JSON.stringify(times));
});

import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore, type Progress, startSearch } from "./breadth_first_search.ts";
import { counters } from "../examples/counters.ts";
import { dieHard, litresIn } from "../examples/die_hard.ts";
import { diningPhilosophers } from "../examples/dining_philosophers.ts";
import { ModelError } from "../system/model_error.ts";
import {
  type Properties,
  type PropertyResults,
  type StatePredicate,
  stateProperties,
} from "../system/properties.ts";
import type { GlobalState, System } from "../system/system.ts";
import {
  globalStateIn,
  plainExplore,
  plainSteps,
  plainWalk,
  printState,
} from "../testing/plain_search.ts";
import { machine, smallExamples, withoutSymmetry } from "../testing/systems.ts";
import { sample } from "../testing/sample_size.ts";

/** Predicates about all actors at once, so that they treat interchangeable actors alike. */
function predicatesOf({ actors }: System): Record<string, StatePredicate> {
  const size = (state: GlobalState) =>
    Object.keys(actors).reduce((sum, name) => {
      const { value, context } = state.local(name);
      return sum + JSON.stringify([value, context]).length;
    }, 0);
  return Object.fromEntries(
    [1e9, 3, 4, 5].map((n) => [`size is no multiple of ${n}`, (state) => size(state) % n !== 0]),
  );
}

for (const example of smallExamples.filter((_, at) => at % sample(3, 1) === 0)) {
  const system = withoutSymmetry(example);
  it(`the model checker finds the same state counts and path lengths as a naive search of ${system.name}`, () => {
    const plain = plainExplore(system);
    const always = predicatesOf(system);
    const sometimes = Object.fromEntries(
      Object.entries(always).map(([name, holds]) => [name, (at: GlobalState) => !holds(at)]),
    );
    const nearest = Object.entries(always).map(([name, holds]) => {
      const found = [...plain.states.values()].find(({ state }) => !holds(globalStateIn(state)));
      return [name, found?.path.length];
    });
    const options = { properties: stateProperties(always, sometimes), allViolations: true };
    for (const each of [system, example]) {
      const found = explore(each, options);
      assertEquals(explore(each, options), found);
      const paths = new Map(found.violations.map(({ property, path }) => [property, path]));
      assertEquals(Object.keys(always).map((name) => [name, paths.get(name)?.length]), nearest);
      assertEquals(
        Object.entries(found.witnesses).map(([n, path]) => [n, path?.length]),
        nearest,
      );
      for (const [name, path] of paths) {
        assert(!always[name]!(globalStateIn(plainWalk(system, path).at(-1)!)));
      }
      assertEquals(found.checks["size is no multiple of 1000000000"], found.transitions + 1);
    }
    const { states, transitions, depth, terminalStates, complete } = explore(system);
    assertEquals(
      { states, transitions, depth, terminalStates, complete },
      { ...plain, states: plain.states.size, complete: true },
    );
  });
}

const isNotFull = (state: GlobalState) => litresIn(state, "big") !== 5;

/** Property results that report the first property in `broken` that is still checked. */
function firstOf(broken: readonly number[], isChecked: (property: number) => boolean) {
  const property = broken.find(isChecked);
  const results: PropertyResults = { checks: [0, 0, 0, 0], witnessed: [] };
  return property === undefined
    ? results
    : { ...results, violation: { property, why: "so it is" } };
}

describe("the model checker reports the first violation of a property, wherever it occurs", () => {
  it("the model checker finds violations in the initial state and in terminal states", () => {
    const properties: Properties = {
      always: ["started", "hungry", "rested", "fed"],
      sometimes: [],
      onInitialState: (_, isChecked) => firstOf([0, 1], isChecked),
      onTransition: () => firstOf([], () => true),
      onTerminalState: (_, isChecked) => firstOf([2, 3], isChecked),
    };
    for (const system of [diningPhilosophers(4), withoutSymmetry(diningPhilosophers(4))]) {
      const { violations } = explore(system, { properties, allViolations: true });
      assertEquals(
        violations.map((found) => [found.property, found.path.length, found.inTerminalState]),
        [["started", 0, false], ["hungry", 0, false], ["rested", 4, true], ["fed", 4, true]],
      );
    }
  });

  it("the model checker stops at the first violation, and reports the first violated property", () => {
    const properties = stateProperties({ one: () => true, two: isNotFull, three: isNotFull });
    const { violation, violations, complete } = explore(dieHard, { properties });
    assertEquals(violation, {
      property: "two",
      why: '"two" is false',
      path: ["fill.big"],
      inTerminalState: false,
    });
    assertEquals([violations, complete], [[violation!], false]);
  });

  it("with `allViolations`, the model checker reports every property that one step violates", () => {
    const properties = stateProperties({ one: isNotFull, fine: () => true, two: isNotFull });
    const { violations, checks } = explore(dieHard, { properties, allViolations: true });
    assertEquals(violations.map(({ property }) => property), ["one", "two"]);
    // "one" and "two" are checked in the initial state and on five of its six steps: "fill.big"
    // violates them and is not counted. They are dropped from the next level on.
    assertEquals(checks, { one: 6, fine: 97, two: 6 });
  });

  it("the model checker reports a violation only once, and still records a witness reached in the same step", () => {
    const properties: Properties = {
      always: ["no end"],
      sometimes: ["end"],
      onTransition: ({ after }) =>
        litresIn(after, "big") === 4
          ? { checks: [0], witnessed: [0], violation: { property: 0, why: "so it is" } }
          : { checks: [0], witnessed: [] },
    };
    const { violations, witnesses } = explore(dieHard, { properties, allViolations: true });
    assertEquals([violations[0]?.path, violations.length], [witnesses["end"], 1]);
  });
});

describe("the model checker's search keeps accurate counts, and stops at its limit or on a model error", () => {
  it("the model checker's result totals how often each property was checked over all steps", () => {
    const properties: Properties = {
      always: ["nothing is spilt", "never asked"],
      sometimes: [],
      onTransition({ move, before, after }) {
        const poured = Math.abs(litresIn(after, "big") - litresIn(before, "big"));
        return { checks: [move.name.startsWith("pour") ? poured : 0, 0], witnessed: [] };
      },
    };
    // The states have one jug full or one jug empty: small 0 or 3 with big 0 to 5, and small 1 or 2
    // with big 0 or 5. Small into big pours the lesser of small and 5 - big, with small 3:
    // 3+3+3+2+1+0 = 12, with small 1 or 2 and big 0: 1+2 = 3. Big into small, with small 0:
    // 0+1+2+3+3+3 = 12, with small 1 or 2 and big 5: 2+1 = 3.
    assertEquals(explore(dieHard, { properties }).checks, {
      "nothing is spilt": 12 + 3 + 12 + 3,
      "never asked": 0,
    });
  });

  it("the model checker counts how often each step is taken, and never recomputes an actor's transition", () => {
    const { states, timesTaken, computedTransitions } = explore(counters(3, 9));
    assertEquals([states, computedTransitions], [1000, 10]);
    assertEquals(new Set(Object.values(timesTaken)), new Set([900]));
  });

  it("the model checker stops at `maxStates` and reports the search as incomplete", () => {
    const { states, complete, frontier, depth, levels } = explore(counters(3, 9), {
      maxStates: 100,
    });
    assert(states > 100 && states <= 103 && frontier > 0, `${states} states`);
    assertEquals([complete, levels], [false, [1, 3, 6, 10, 15, 21, 28, 36].slice(0, depth + 1)]);
    const isComplete = (maxStates: number) => explore(counters(3, 9), { maxStates }).complete;
    assertEquals([999, 1000, 1001].map(isComplete), [false, true, true]);
  });

  it("the model checker reports its progress every 4,096 states", () => {
    const told: Progress[] = [];
    const { states } = explore(counters(4, 9), { onProgress: (progress) => told.push(progress) });
    assertEquals(told.length, Math.ceil(states / 4096));
    const { bytes, work: _, ...start } = told[0]!;
    assertEquals(start, { states: 1, frontier: 1, transitions: 0, depth: 0, levels: [1] });
    const [, second, third] = told;
    assert(bytes > 0 && bytes < third!.bytes && second!.states < third!.states);
  });

  it("the model checker fails on an unhandled event, with an error that names machine, state and event", () => {
    const deaf = machine({ id: "deaf", initial: "a", states: { a: { on: { go: "b" } }, b: {} } });
    const moves = [{ name: "go", plan: () => [{ to: "it", event: { type: "go" } }] }];
    assertThrows(
      () => explore({ name: "deaf", actors: { it: deaf }, moves }),
      ModelError,
      'Machine "deaf" in state "b" has no transition for event "go"',
    );
  });

  it("the model checker treats a state as a dead end if only injected faults can change it", () => {
    const lamp = machine({
      initial: "lit",
      states: {
        lit: { on: { break: "dark", shine: "lit" } },
        dark: { on: { break: {}, shine: {} } },
      },
    });
    const terminalStates = (areFaults: boolean) => {
      const moves = ["break", "shine"].map((type) => ({
        name: type,
        fault: areFaults && type === "break",
        plan: () => [{ to: "lamp", event: { type } }],
      }));
      return explore({ name: "lamp", actors: { lamp }, moves }).terminalStates;
    };
    assertEquals([terminalStates(true), terminalStates(false)], [2, 1]);
  });
});

describe("a state search that is advanced step by step builds the same graph as a full search", () => {
  it("a model checker search that is paused after every state gives the same result as an unpaused one", () => {
    const properties = stateProperties({
      low: (state) => !JSON.stringify(state.local("counter1").context).includes("3"),
    });
    for (const options of [{}, { maxStates: 20 }, { properties }]) {
      const search = startSearch(counters(3, 3), options);
      let isRunning = search.advance(1);
      while (isRunning) {
        assertEquals(search.result().complete, false);
        search.neighbours(0);
        isRunning = search.advance(1);
      }
      assertEquals(search.advance(1), false);
      assertEquals(search.result(), explore(counters(3, 3), options));
    }
  });

  it("a paused model checker search returns the id -1 for a next state that it has not stored yet", () => {
    const search = startSearch(counters(2, 3));
    const next = () => search.neighbours(0).next.map(({ to }) => to);
    assertEquals([search.neighbours(0).parent, next()], [-1, [-1, -1]]);
    search.advance(1);
    assertEquals([search.progress.states, next()], [3, [1, 2]]);
  });

  it("a step-by-step model checker search builds the same state graph as a naive search", () => {
    const system = counters(2, 3);
    const search = startSearch(system);
    search.advance(Infinity);
    const stateAt = (at: number) => plainWalk(system, search.pathTo(at)).at(-1)!;
    for (let at = 1; at < 16; at++) {
      const { parent, next } = search.neighbours(at);
      assertEquals(search.pathTo(parent), search.pathTo(at).slice(0, -1));
      assertEquals(
        next.map(({ move, to }) => [move, printState(stateAt(to))]),
        plainSteps(system, stateAt(at)).map(({ name, next }) => [name, printState(next)]),
      );
    }
  });
});

import { assert, assertEquals, assertNotEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { counters } from "../examples/counters.ts";
import { dieHard, litresIn } from "../examples/die_hard.ts";
import { diningPhilosophers } from "../examples/dining_philosophers.ts";
import { isInside, peterson } from "../examples/mutual_exclusion.ts";
import { ModelError } from "../system/model_error.ts";
import { type Properties, type StatePredicate, stateProperties } from "../system/properties.ts";
import { simulate, type SimulateOptions } from "./simulate.ts";
import type { Move, System } from "../system/system.ts";
import { globalStateIn, plainWalk } from "../testing/plain_search.ts";
import { assigns, machine } from "../testing/systems.ts";

const never = (is: StatePredicate): Properties =>
  stateProperties({ "it never happens": (state) => !is(state) });

describe("a random run of a model stops at a violation, shortens it and checks that it can be reproduced", () => {
  const situations: readonly (readonly [System, StatePredicate])[] = [
    [dieHard, (state) => litresIn(state, "big") === 4],
    [peterson(false), (state) => isInside(state, "p1") && isInside(state, "p2")],
  ];
  for (const [system, is] of situations) {
    it(`a violation found by a random run of ${system.name} is shortened until no step can be removed`, () => {
      const { violation } = simulate(system, { properties: never(is) });
      assertEquals(violation?.property, "it never happens");
      const { path } = violation!;
      assert(is(globalStateIn(plainWalk(system, path).at(-1)!)));
      for (const at of path.keys()) {
        assert(!happensOn(system, path.toSpliced(at, 1), is), `without step ${at + 1}`);
      }
    });
  }

  it("a random run of a model stops at a violation in the initial state, a dead-end state or a step", () => {
    const empty = simulate(dieHard, { properties: never((at) => litresIn(at, "big") === 0) });
    assertEquals([empty.violation?.path, empty.steps], [[], 0]);
    const properties: Properties = {
      always: ["never terminal"],
      sometimes: [],
      onTransition: () => ({ checks: [1], witnessed: [] }),
      onTerminalState: () => ({
        checks: [1],
        witnessed: [],
        violation: { property: 0, why: "nobody can go on" },
      }),
    };
    const { violation } = simulate(diningPhilosophers(4), { properties });
    assertEquals([violation?.path.length, violation?.inTerminalState], [4, true]);
    const two = never((state) => state.local("counter1").context.count === 2);
    assertEquals(simulate(counters(1, 3), { properties: two }).steps, 2);
  });

  for (
    const [times, message] of ["cannot be reproduced", "its replay through XState"].entries()
  ) {
    it(`a random run of a model fails with "${message}" if a violation cannot be reproduced`, () => {
      let asked = 0;
      const violation = { property: 0, why: "it was asked before" };
      const properties: Properties = {
        always: ["fickle"],
        sometimes: [],
        onTransition() {
          asked++;
          return { checks: [0], witnessed: [], ...asked <= times + 1 && { violation } };
        },
      };
      assertThrows(() => simulate(dieHard, { properties }), Error, message);
    });
  }
});

/** Whether a predicate holds somewhere along a path, skipping steps that are not enabled. */
function happensOn(system: System, path: readonly string[], is: StatePredicate): boolean {
  const taken: string[] = [];
  return path.some((name) => {
    try {
      const happens = is(globalStateIn(plainWalk(system, [...taken, name]).at(-1)!));
      taken.push(name);
      return happens;
    } catch {
      return false;
    }
  });
}

/** How often a simulation takes each move, counted as the checks of one property for each move. */
function timesTaken(system: System, options: SimulateOptions): number[] {
  const properties: Properties = {
    always: system.moves.map(({ name }) => name),
    sometimes: [],
    onTransition: ({ move }) => ({
      checks: system.moves.map((one) => Number(one === move)),
      witnessed: [],
    }),
  };
  return Object.values(simulate(system, { ...options, properties }).checks);
}

describe("a random simulation of a model obeys its seed, its step probabilities and its limits", () => {
  it("a random simulation of a model takes the same steps for the same seed, and others for another", () => {
    const run = (seed: number) => timesTaken(peterson(false), { seed, steps: 300, depth: 20 });
    assertEquals(run(5), run(5));
    assertNotEquals(run(5), run(6));
  });

  it("a random simulation starts new runs until its step budget is spent, and checks every state visited", () => {
    const properties = stateProperties({ once: () => true });
    const found = simulate(counters(3, 4), { properties, steps: 1200 });
    assertEquals(found, { steps: 1200, checks: { once: 1201 } });
  });

  it("a random walk of the model checker ends at the depth limit", () => {
    const properties = never((state) => state.local("counter1").context.count === 4);
    const isFound = (depth: number) =>
      simulate(counters(1, 4), { properties, steps: 100, depth }).violation !== undefined;
    assertEquals([isFound(3), isFound(4)], [false, true]);
  });

  it("a random simulation of a model ends at once if no step is possible in the initial state", () => {
    assertEquals(simulate({ name: "still", actors: {}, moves: [] }).steps, 0);
  });

  it("a random simulation picks steps in proportion to their weights, and rejects invalid weights", () => {
    const shares = (weight: number) => {
      const weigh = ({ name }: Move) => name.startsWith("counter1") ? weight : 1;
      return timesTaken(counters(4, 9), { depth: 1, steps: 10_000, weight: weigh });
    };
    // For 10,000 draws, five standard deviations are at most 250 (at probability one half).
    for (const [weight, first] of [[1, 2500], [0, 0], [3, 5000]] as const) {
      const [one, ...others] = shares(weight);
      assert(Math.abs(one! - first) < 250, `${one}`);
      for (const share of others) assert(Math.abs(share - (10_000 - first) / 3) < 250, `${share}`);
    }
    for (const weight of [-1, NaN, Infinity]) {
      const why = `the weight of "counter1.increments" is ${weight}`;
      assertThrows(() => simulate(counters(1, 1), { weight: () => weight }), RangeError, why);
    }
  });

  it("if a model's action throws in a random run, the error names the actor and the steps that led there", () => {
    const bug = (): never => {
      throw new RangeError("out of cheese");
    };
    const mouse = machine({
      id: "mouse",
      initial: "a",
      states: { a: { on: { go: "b" } }, b: { on: { go: { actions: assigns(bug) } } } },
    });
    const moves = [{ name: "go", plan: () => [{ to: "it", event: { type: "go" } }] }];
    const error = assertThrows(
      () => simulate({ name: "maze", actors: { it: mouse }, moves }),
      ModelError,
      'Actor "it": Machine "mouse" in state "b" fails on event "go": out of cheese',
    );
    assertEquals(error.path, ["go", "go"]);
  });
});

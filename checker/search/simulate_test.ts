import fc from "fast-check";
import { assert, assertEquals, assertNotEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "./breadth_first_search.ts";
import { counters } from "../examples/counters.ts";
import { dieHard, litresIn } from "../examples/die_hard.ts";
import { diningPhilosophers } from "../examples/dining_philosophers.ts";
import { isInside, peterson } from "../examples/mutual_exclusion.ts";
import { pingPong } from "../examples/ping_pong.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";
import { ModelError } from "../system/model_error.ts";
import { type Properties, type StatePredicate, stateProperties } from "../system/properties.ts";
import {
  estimateByRepeatVisits,
  minimized,
  Random,
  randomWalk,
  simulate,
  walkPath,
} from "./simulate.ts";
import { estimateByLevels, estimateSize } from "./state_space_size.ts";
import type { GlobalState, Move, System } from "../system/system.ts";
import { globalStateIn, plainWalk, printState } from "../testing/plain_search.ts";
import { assigns, machine, smallExamples, withoutSymmetry } from "../testing/systems.ts";

const never = (is: StatePredicate): Properties =>
  stateProperties({ "it never happens": (state) => !is(state) });

describe("a violation on a walk", () => {
  const situations: readonly (readonly [System, StatePredicate])[] = [
    [dieHard, (state) => litresIn(state, "big") === 4],
    [peterson(false), (state) => isInside(state, "p1") && isInside(state, "p2")],
  ];
  for (const [system, is] of situations) {
    it(`has a path without a step too many: ${system.name}`, () => {
      const { violation, ended, brokenAt } = simulate(system, { properties: never(is) });
      assertEquals([ended, violation?.property], ["broken", "it never happens"]);
      const { path } = violation!;
      assert(is(globalStateIn(plainWalk(system, path).at(-1)!)));
      assert(path.length <= brokenAt!.steps);
      for (const at of path.keys()) {
        assert(!happensOn(system, path.toSpliced(at, 1), is), `without step ${at + 1}`);
      }
    });
  }

  it("may be in the first state, or a terminal one, and is told at the step that shows it", () => {
    const empty = simulate(dieHard, { properties: never((at) => litresIn(at, "big") === 0) });
    assertEquals([empty.violation?.path, empty.walks, empty.steps], [[], 0, 0]);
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
    assertEquals(simulate(counters(1, 3), { properties: two }).brokenAt, { walk: 1, steps: 2 });
  });

  for (
    const [times, message] of ["cannot be reproduced", "its replay through XState"].entries()
  ) {
    it(`is told only if it happens again: ${message}`, () => {
      let asked = 0;
      const violation = { property: 0, why: "it was asked before" };
      const properties: Properties = {
        always: ["fickle"],
        sometimes: [],
        onTransition: () => ({ checks: [0], witnessed: [], ...asked++ <= times && { violation } }),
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

describe("a simulation", () => {
  it("is the same for the same seed, and another for another", () => {
    const run = (seed: number) => simulate(peterson(false), { seed, steps: 300, depth: 20 });
    assertEquals(run(5), run(5));
    assertNotEquals(run(5), run(6));
  });

  it("meets every state of a small system, up to symmetry, and no other", () => {
    for (const system of [dieHard, diningPhilosophers(4), pingPong(4)]) {
      const { states, estimatedStates, ended } = simulate(system, { steps: 20_000, depth: 50 });
      assertEquals([states, ended], [explore(system).states, "steps"]);
      assert(estimatedStates >= states && estimatedStates <= states * 1.1, `${estimatedStates}`);
    }
  });

  it("counts walks, steps and the moves taken, and checks each state that it meets", () => {
    const properties = stateProperties({ once: () => true });
    const found = simulate(counters(3, 4), { properties, steps: 1200 });
    // Each walk is over after 3 x 4 increments, in a terminal state.
    const { walks, steps, longest, terminalStates, checks } = found;
    assertEquals([walks, steps, longest, terminalStates], [100, 1200, 12, 99]);
    assertEquals(checks, { once: 1201 });
    assertEquals(Object.values(found.timesTaken).reduce((a, b) => a + b), 1200);
  });

  it("ends walks at a depth, where no step is possible, and when it is told to", () => {
    const { walks, longest } = simulate(counters(3, 4), { steps: 100, depth: 5 });
    assertEquals([walks, longest], [20, 5]);
    const still = simulate({ name: "still", actors: {}, moves: [] });
    assertEquals([still.ended, still.walks, still.terminalStates], ["nowhere", 1, 1]);
    let asked = 0;
    let told = 0;
    const { ended, steps } = simulate(counters(3, 4), {
      keepGoing: () => ++asked < 3,
      onProgress: ({ steps }) => told = steps,
    });
    assertEquals([ended, steps, told], ["told", 768, 768]);
  });

  it("takes all moves that can happen equally often, or by their weights", () => {
    const shares = (weight: number) => {
      const options = { depth: 1, steps: 10_000 };
      const weigh = ({ name }: Move) => name.startsWith("counter1") ? weight : 1;
      return Object.values(simulate(counters(4, 9), { ...options, weight: weigh }).timesTaken);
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

  it("tells which witnesses were not seen", () => {
    const holds = (litres: number) => (state: GlobalState) => litresIn(state, "big") === litres;
    const properties = stateProperties({}, { empty: holds(0), full: holds(5), six: holds(6) });
    assertEquals(simulate(dieHard, { properties }).unseen, ["six"]);
  });

  it("covers the parts of charts that its steps go through, not those they could go through", () => {
    const lamp = machine({
      id: "lamp",
      initial: "off",
      states: { off: { on: { turn: "on", break: "dark" } }, on: { on: { turn: "off" } }, dark: {} },
      on: { "*": { guard: () => false } },
    });
    const moves = ["turn", "break"].map((type) => ({
      name: type,
      plan: () => [{ to: "it", event: { type } }],
    }));
    const system = { name: "lamp", actors: { it: lamp }, moves };
    const weight = ({ name }: Move) => name === "turn" ? 1 : 0;
    assertEquals(simulate(system, { steps: 1, weight }).charts, [{
      machine: "lamp",
      reached: ["off", "on"],
      unreached: ["dark"],
      taken: ["off --turn--> on"],
      never: ["off --break--> dark", "on --turn--> off"],
    }]);
    assertEquals(simulate(system, { steps: 1000 }).charts, explore(system).charts);
  });

  it("fails as the model fails, with the actor and the path", () => {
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

describe("randomWalk() and walkPath()", () => {
  it("take the steps that XState's own transition() takes, the same for the same choices", () => {
    const cases = fc.tuple(
      fc.constantFrom(...smallExamples.map(withoutSymmetry)),
      fc.array(fc.nat(99), { maxLength: 25 }),
    );
    fc.assert(
      fc.property(cases, ([system, choices]) => {
        const transitions = randomWalk(system, choices);
        const path = transitions.map(({ move }) => move.name);
        const print = (state: GlobalState) => {
          const locals = Object.keys(system.actors).map((name) => [name, state.local(name)]);
          return printState({ actors: Object.fromEntries(locals), sent: {} });
        };
        const plain = plainWalk(system, path).map((state) => printState({ ...state, sent: {} }));
        for (const walked of [transitions, randomWalk(system, choices), walkPath(system, path)]) {
          assertEquals(walked.map(({ before }) => print(before)), plain.slice(0, -1));
          assertEquals(walked.map(({ after }) => print(after)), plain.slice(1));
        }
      }),
      { seed: 20267, numRuns: 60 },
    );
  });

  it("end where nothing can happen, and refuse a step that cannot happen there", () => {
    const walked = randomWalk(withoutSymmetry(diningPhilosophers(2)), [0, 1, 0, 0, 0]);
    const names = walked.map(({ move }) => move.name);
    assertEquals(names, ["philosopher1.takes.fork1", "philosopher2.takes.fork2"]);
    assertThrows(
      () => walkPath(dieHard, ["fill.big", "drink.big"]),
      ModelError,
      'Step 2 of the path, "drink.big", cannot happen there',
    );
  });
});

describe("minimized()", () => {
  it("is a path of which no single step can be left out, though some steps need others", () => {
    const steps = Array.from({ length: 12 }, (_, i) => i);
    const needs = fc.array(fc.tuple(fc.nat(11), fc.nat(11)), { maxLength: 12 });
    fc.assert(
      fc.property(needs, fc.nat(11), (needs, wanted) => {
        const leads = (path: readonly number[]) =>
          path.includes(wanted) &&
            needs.every(([step, other]) => !path.includes(step) || path.includes(other))
            ? path
            : undefined;
        const short = minimized(steps, leads);
        assert(leads(short));
        for (const at of short.keys()) assertEquals(leads(short.toSpliced(at, 1)), undefined);
      }),
      { seed: 20270, numRuns: 300 },
    );
  });

  it("tries few paths: of 1,000 steps, of which three are needed, no more than 200", () => {
    let tried = 0;
    const path = Array.from({ length: 1000 }, (_, i) => i);
    const needed = [17, 500, 983];
    const attempt = (some: readonly number[]) => {
      tried++;
      return needed.every((step) => some.includes(step)) ? some : undefined;
    };
    assertEquals(minimized(path, attempt), needed);
    assert(tried <= 200, `${tried}`);
    assertEquals(minimized([1, 2, 3], (path) => path), []);
  });
});

describe("an estimate of the number of states", () => {
  it("by repeat visits is Chao's: what was seen, and half of once squared over twice", () => {
    // 100 + 9/10 x 20 x 19 / (2 x 10)
    assertEquals(estimateByRepeatVisits(10, 100, 20, 9), 117);
    assertEquals(estimateByRepeatVisits(10, 100, 0, 0), 100);
    assertEquals(estimateByRepeatVisits(0, 1, 0, 0), 1);
  });

  it("by levels is right for a bell, from a third of the way on", () => {
    const bell = Array.from(
      { length: 41 },
      (_, at) => Math.round(1e6 * Math.exp(-((at - 20) ** 2) / 50)),
    );
    const size = bell.reduce((a, b) => a + b);
    for (let known = 14; known <= bell.length; known++) {
      const likely = estimateByLevels(bell.slice(0, known))!;
      assert(Math.abs(likely / size - 1) < 0.02, `${known}: ${likely} for ${size}`);
    }
    assertEquals(estimateByLevels([800, 400, 200, 100]), 1600);
  });

  it("by levels says nothing of few levels, or where the growth does not slow down", () => {
    // Growth of 8, 7.5, 7 is too early to extrapolate: the estimate would be 10^17.
    for (const levels of [[1, 2, 3], [1, 2, 4, 8, 16], [1, 1, 1, 1], [1, 8, 60, 420]]) {
      assertEquals(estimateByLevels(levels), undefined);
    }
  });

  it("is exact where the search comes to its end, and from below where it does not", () => {
    const { states } = explore(twoPhaseCommit(3));
    const exact = { seen: states, exact: true, byRepeatVisits: states, byLevels: states };
    assertEquals(estimateSize(twoPhaseCommit(3)), exact);
    const found = estimateSize(counters(4, 9), { states: 3000, steps: 5000 });
    assertEquals(found.exact, false);
    assert(3000 <= found.seen && found.seen <= found.byRepeatVisits);
    assert(found.byRepeatVisits <= 10_000 && Math.abs(found.byLevels! - 10_000) < 2500);
  });
});

describe("Random", () => {
  const take = (seed: number, count: number) => {
    const random = new Random(seed);
    return Array.from({ length: count }, () => random.next());
  };

  /** A reference implementation of the random generator, using bigints. */
  function plainly(seed: bigint, count: number): number[] {
    const cut = (n: bigint) => n & 0xffff_ffffn;
    let a = 0n;
    let b = cut(seed);
    let c = seed >> 32n;
    let counter = 1n;
    const all = Array.from({ length: count + 12 }, () => {
      const sum = cut(a + b + counter++);
      a = b ^ (b >> 9n);
      b = cut(c + (c << 3n));
      c = cut(cut(c << 21n) + (c >> 11n) + sum);
      return Number(sum);
    });
    return all.slice(12);
  }

  it("is sfc32 for every seed", () => {
    for (const seed of [0, 1, 42, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1]) {
      assertEquals(take(seed, 100), plainly(BigInt(seed), 100));
    }
  });

  it("rejects a seed that is no whole number", () => {
    for (const seed of [-1, 0.5, NaN, Infinity, 2 ** 53]) {
      assertThrows(() => new Random(seed), RangeError);
    }
  });
});

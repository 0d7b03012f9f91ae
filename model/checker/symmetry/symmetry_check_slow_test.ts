import * as fc from "fast-check";
import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../search/breadth_first_search.ts";
import { neighbourSwaps, numberedNames } from "../examples/building_blocks.ts";
import { symmetricCounters } from "../examples/counters.ts";
import { tokenRing } from "../examples/rings.ts";
import { symmetricTwoPhaseCommit } from "../examples/two_phase_commit.ts";
import { ModelError } from "../system/model_error.ts";
import { type Properties, stateProperties } from "../system/properties.ts";
import type { Event, GlobalState, Move, Renaming, System } from "../system/system.ts";
import { countOrbits, plainExplore, printState, renameState } from "../testing/plain_search.ts";
import {
  assigns,
  type FriendsCase,
  friendsCases,
  friendsProperties,
  friendsSystem,
  machine,
  symmetricExamples,
  withoutSymmetry,
} from "../testing/systems.ts";
import { SymmetryError } from "./symmetry_check.ts";

/** Counts states up to renaming, by finding all states and merging their renamings. */
function plainOrbits(system: System): number {
  const { states } = plainExplore(withoutSymmetry(system));
  const seen = new Set<string>();
  let orbits = 0;
  for (const [key, { state }] of states) {
    if (!seen.has(key)) orbits++;
    const queue = seen.has(key) ? [] : [state];
    seen.add(key);
    for (const one of queue) {
      for (const renaming of system.symmetry ?? []) {
        const other = renameState(one, renaming);
        const otherKey = printState(other);
        assert(states.has(otherKey), `${system.name}: a renamed state is not reachable`);
        if (!seen.has(otherKey)) queue.push(other);
        seen.add(otherKey);
      }
    }
  }
  return orbits;
}

describe("of all states that differ only by swapping interchangeable actors, the model checker visits one", () => {
  for (const system of symmetricExamples) {
    it(`of the states of ${system.name} that differ only in actor names, the model checker visits exactly one`, () => {
      const reduced = explore(system);
      const full = explore(withoutSymmetry(system));
      const orbits = plainOrbits(system);
      assertEquals(countOrbits(system), { orbits, areAlike: true });
      assertEquals(
        [reduced.states, reduced.statesWithoutSymmetry, reduced.depth, reduced.terminalStates > 0],
        [orbits, full.states, full.depth, full.terminalStates > 0],
      );
    });
  }

  const swap: Renaming = { one: "two", two: "one" };
  /** Two actors of one machine, each of which may take all events. */
  const pairOf = (subject: System["actors"][string], events: readonly Event[]): System => ({
    name: "pair",
    actors: { one: subject, two: subject },
    moves: Object.keys(swap).flatMap((to) =>
      events.map((event) => ({
        name: [to, ...Object.values(event)].join("."),
        plan: () => [{ to, event }],
      }))
    ),
    symmetry: [swap],
  });
  const choices = ["one", "two"].map((choice) => ({ type: "go", choice }));
  const choose = assigns(({ event }) => ({ guest: event["choice"] }));

  it("when the model checker swaps interchangeable actors, their XState history states are preserved", () => {
    const states = { x: { on: { turn: "y" } }, y: { on: { turn: "x" } }, h: { type: "history" } };
    const keeper = machine({
      initial: "on",
      context: { guest: "nobody" },
      states: {
        on: { initial: "x", on: { go: { target: "off", actions: choose } }, states },
        off: { on: { go: {}, turn: "on.h" } },
      },
    });
    // Each actor has 14 states: on x or y without history, plus off or on again with either history
    // and either name.
    const system = pairOf(keeper, [...choices, { type: "turn" }]);
    assertEquals(explore(withoutSymmetry(system)).states, 14 * 14);
    assertEquals(explore(system).states, (14 * 14 + 14) / 2);
  });

  it("when the model checker swaps interchangeable actors, it also renames them in a machine's final output", () => {
    const voter = machine({
      initial: "undecided",
      context: { guest: "nobody" },
      output: ({ context }: { context: object }) => ({ voted: context }),
      states: {
        undecided: { on: { go: { target: "voted", actions: choose } } },
        voted: { type: "final" },
      },
    });
    // By Burnside's lemma: the swap fixes 3 of the 3 x 3 states, where the votes mirror each other.
    assertEquals(explore(pairOf(voter, choices)).states, (9 + 3) / 2);
  });
});

const three = symmetricCounters(3, 2);
const all = numberedNames("counter", 3);
const countOf = (state: GlobalState, name: string): number => state.local(name).context.count;

describe("the model checker derives all permutations of interchangeable actors, and detects invalid ones", () => {
  const declare = (...symmetry: Renaming[]) => explore({ ...three, symmetry });

  it("the model checker derives all actor permutations from the given swaps, despite duplicates and no-ops", () => {
    const turn = { counter1: "counter2", counter2: "counter3", counter3: "counter1" };
    const [swap] = neighbourSwaps(all) as [Renaming];
    const generators = [[], [swap], [swap, {}, swap], [turn], [swap, turn], neighbourSwaps(all)];
    assertEquals(generators.map((some) => declare(...some).symmetry), [1, 2, 2, 3, 6, 6]);
  });

  it("the model checker rejects an actor permutation that merges two names or swaps unlike state machines", () => {
    assertThrows(() => declare({ counter1: "counter2" }), ModelError, "the same name");
    assertThrows(
      () => declare({ counter1: "x", x: "counter1" }),
      ModelError,
      "are not interchangeable",
    );
    const actors = { ...three.actors, counter2: machine({ on: { increment: {} } }) };
    assertThrows(() => explore({ ...three, actors }), ModelError, "are not interchangeable");
  });

  it("a brute-force symmetry check detects actors that are wrongly declared interchangeable", () => {
    const wrong = { ...tokenRing(4), symmetry: neighbourSwaps(numberedNames("station", 4)) };
    assertEquals(countOrbits(wrong).areAlike, false);
  });
});

/** Three counters, each of which increments only when `may` allows it. */
function countersThat(may: (state: GlobalState, name: string) => boolean): System {
  const moves = three.moves.map((move, index): Move => ({
    ...move,
    plan: (state) => may(state, all[index]!) ? move.plan(state) : undefined,
  }));
  return { ...three, moves };
}

/** Three interchangeable guests, and a host that rejects the visits of one guest. */
function visits(unwelcome: string): System {
  const guests = numberedNames("n", 3);
  const visit = {
    guard: ({ event }: { event: { of: string } }) => event.of !== unwelcome,
    actions: assigns(({ event }) => ({ last: event["of"] })),
  };
  const guest = machine({});
  const host = machine({ context: { last: "nobody" }, on: { visit } });
  return {
    name: "visits",
    actors: { ...Object.fromEntries(guests.map((name) => [name, guest])), host },
    moves: guests.map((of) => ({
      name: `${of}.visits`,
      plan: () => [{ to: "host", event: { type: "visit", of } }],
    })),
    symmetry: neighbourSwaps(guests),
  };
}

describe("the model checker refuses to treat actors as interchangeable only if the model treats them differently", () => {
  const refusal = (system: System, properties: Properties = stateProperties({})): string => {
    const { message, path } = assertThrows(() => explore(system, { properties }), ModelError);
    assertStringIncludes(message, "distinguishes actors that are declared interchangeable");
    assertEquals(path, undefined);
    return message;
  };
  const counting = (checks: (state: GlobalState) => number): Properties => ({
    always: ["met"],
    sometimes: [],
    onTransition: ({ after }) => ({ checks: [checks(after)], witnessed: [] }),
  });

  it("if a property tells interchangeable actors apart, the error shows the state before and after a swap", () => {
    const commit = symmetricTwoPhaseCommit(3);
    const aborted = (state: GlobalState) =>
      numberedNames("rm", 3).filter((rm) => state.local(rm).matches("aborted")).join();
    const isNotFirst = (state: GlobalState) => aborted(state) !== "rm1";
    assertEquals(
      refusal(commit, stateProperties({ "rm1 is not the first to abort": isNotFirst })),
      'Property "rm1 is not the first to abort" distinguishes actors that are declared interchangeable. It is broken by ' +
        'rm1.giveUp in the state { rm1 "working", rm2 "working", rm3 "working" }, and where ' +
        "rm1 is rm3, rm2 is rm1, rm3 is rm2 it holds once by rm3.giveUp: " +
        '{ rm1 "working", rm2 "working", rm3 "working" }',
    );
  });

  const bold = machine({ context: { name: "counter2" }, on: { increment: {} } });
  // Without faults, this system ends when the three counters sum to 3.
  const ending = countersThat((at) => all.reduce((sum, name) => sum + countOf(at, name), 0) < 3);
  const faults = three.moves.map((move) => ({ ...move, name: `${move.name}.late`, fault: true }));
  const cases: Readonly<Record<string, readonly [string, System, Properties?]>> = {
    "a property that counts in some states only": [
      "holds 2 times",
      three,
      counting((at) => countOf(at, "counter2") === 2 && countOf(at, "counter1") === 0 ? 2 : 1),
    ],
    "a witness": [
      'Witness "it counts"',
      three,
      stateProperties({}, { "it counts": (at) => countOf(at, "counter3") > 0 }),
    ],
    "a property of the initial state": [
      "is broken at the start in the state",
      { ...three, actors: { ...three.actors, bold } },
      stateProperties({ other: (at) => at.local("bold").context.name !== "counter2" }),
    ],
    "a property of a terminal state": [
      "in a terminal state",
      { ...ending, moves: [...ending.moves, ...faults] },
      {
        ...counting(() => 1),
        onTerminalState: (at) => ({ checks: [countOf(at, "counter1")], witnessed: [] }),
      },
    ],
    "the plan of a move": [
      "can happen in the state",
      countersThat((at, name) => name === "counter2" || countOf(at, "counter2") < 2),
    ],
    "a guard that names one actor": ["Move", visits("n2")],
    "an extra move of one actor": [
      "Move",
      { ...three, moves: [...three.moves, { ...three.moves[0]!, name: "again" }] },
    ],
    "a move that is a fault for one actor only": [
      "Move",
      { ...three, moves: three.moves.map((move, index) => ({ ...move, fault: index === 0 })) },
    ],
  };
  for (const [what, [message, system, properties]] of Object.entries(cases)) {
    it(`the model checker refuses to treat actors as interchangeable if they are told apart by ${what}`, () =>
      assertStringIncludes(refusal(system, properties), message));
  }

  it("the model checker accepts actors as interchangeable if the model treats them all alike", () =>
    assertEquals(explore(visits("nobody")).symmetry, 6));
});

describe("symmetry reduction never silently changes the model checker's verdict on random models", () => {
  /** Counts of each outcome, to confirm that the random cases cover all of them. */
  const times = { broken: 0, seen: 0, refused: 0, harmless: 0 };

  function found(one: FriendsCase, isNamed: boolean) {
    const system = friendsSystem(one);
    const options = { properties: friendsProperties(one), allViolations: true };
    const { violations, witnesses, terminalStates } = explore(
      isNamed ? withoutSymmetry(system) : system,
      options,
    );
    if (violations.length > 0) times.broken++;
    if (witnesses["witness"]) times.seen++;
    return {
      broken: violations.map(({ property, path }) => [property, path.length]),
      seen: witnesses["witness"]?.length,
      isEnding: terminalStates > 0,
    };
  }

  for (const partial of ["nothing", "a rule", "the property", "the witness"] as const) {
    it(`symmetry reduction keeps the model checker's verdicts or gives an error, if ${partial} singles out an actor`, async () => {
      await fc.assert(
        fc.property(friendsCases(partial), (one) => {
          try {
            const merged = found(one, false);
            times.harmless++;
            assertEquals(merged, found(one, true));
          } catch (error) {
            if (partial === "nothing" || !(error instanceof SymmetryError)) throw error;
            times.refused++;
          }
        }),
        { seed: 2018, numRuns: 100 },
      );
    });
  }

  it("the random models that test symmetry reduction produce every kind of verdict and error", () => {
    for (const [what, count] of Object.entries(times)) assert(count > 25, `${what}: ${count}`);
  });
});

import * as fc from "fast-check";
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "./breadth_first_search.ts";
import { dieHard, litresIn } from "../examples/die_hard.ts";
import { diningPhilosophers } from "../examples/dining_philosophers.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";
import { ModelError } from "../system/model_error.ts";
import { type Counterexample, type Properties, stateProperties } from "../system/properties.ts";
import {
  confirmByReplay,
  decodePath,
  decodeTrail,
  encodePath,
  encodeTrail,
  memoizedReplay,
  type Replay,
  replay,
  type Trail,
} from "./replay.ts";
import { randomWalk } from "./walks.ts";
import type { GlobalState, System } from "../system/system.ts";
import { plainSteps, plainWalk, printState } from "../testing/plain_search.ts";
import { machine, smallExamples, withoutSymmetry } from "../testing/systems.ts";

describe("replaying a recorded path reproduces its states and reports each step accurately", () => {
  it("replaying a path gives the same states and next steps as a naive implementation", async () => {
    const systems = fc.constantFrom(...smallExamples.map(withoutSymmetry));
    await fc.assert(
      fc.property(systems, fc.array(fc.nat(1000), { maxLength: 30 }), (system, choices) => {
        const print = (state: GlobalState) => {
          const locals = Object.keys(system.actors).map((name) => [name, state.local(name)]);
          return printState({ actors: Object.fromEntries(locals), sent: {} });
        };
        const path = randomWalk(system, choices).map(({ move }) => move.name);
        const states = plainWalk(system, path);
        const end = replay(system, path);
        assertEquals(end.impossible, undefined);
        assertEquals(
          [end.start, ...end.transitions.map(({ after }) => after)].map(print),
          states.map((state) => printState({ ...state, sent: {} })),
        );
        const steps = plainSteps(system, states.at(-1)!);
        const here = printState(states.at(-1)!);
        assertEquals(end.possible().sort(), steps.map(({ name }) => name).sort());
        assertEquals(
          end.outlook().steps.map(({ move }) => move.name).sort(),
          steps.filter(({ next }) => printState(next) !== here).map(({ name }) => name).sort(),
        );
        assertEquals(
          end.isTerminal(),
          steps.every(({ fault, next }) => fault || printState(next) === here),
        );
      }),
      { seed: 20268, numRuns: 150 },
    );
  });

  it("replaying a path gives the same states with and without a cache, whatever was replayed before", async () => {
    for (const system of smallExamples) {
      const memoized = memoizedReplay(system);
      const seen = ({ transitions, outlook }: Replay) =>
        [...transitions, ...outlook().steps].map(({ move, after }) => {
          const locals = Object.keys(system.actors).map((name) => [name, after.local(name)]);
          return [move.name, printState({ actors: Object.fromEntries(locals), sent: {} })];
        });
      await fc.assert(
        fc.property(fc.array(fc.nat(1000), { maxLength: 12 }), (choices) => {
          const path = randomWalk(withoutSymmetry(system), choices).map(({ move }) => move.name);
          assertEquals(seen(memoized(path)), seen(replay(system, path)));
        }),
        { seed: 20268, numRuns: 5 },
      );
    }
  });

  it("if a state machine rejects an event, the replay reports the state that it was in at that moment", () => {
    const door = machine({ initial: "shut", states: { shut: { on: { open: "ajar" } }, ajar: {} } });
    const open = { to: "door", event: { type: "open" } };
    const moves = [
      { name: "once", plan: () => [open] },
      { name: "twice", plan: () => [open, open] },
    ];
    const refusedAfter = (...path: string[]) =>
      replay({ name: "door", actors: { door }, moves }, path).outlook().refusals
        .map(({ move, to, event, state }) => `${move}: ${event.type} to ${to}, ${state.value}`);
    assertEquals(refusedAfter(), ["twice: open to door, ajar"]);
    assertEquals(refusedAfter("once"), ["once: open to door, ajar", "twice: open to door, ajar"]);
  });

  it("replaying a path reports the sender, the receiver and the event of each step", () => {
    const path = ["rm1.prepare", "tm.prepared.rm.rm1", "tm.decideAbort", "rm2.abort"];
    const { transitions } = replay(twoPhaseCommit(2), path);
    assertEquals(transitions.map(({ from, deliveries }) => [from, ...deliveries]), [
      [undefined, { to: "rm1", event: { type: "prepare", rm: "rm1" } }],
      ["rm1", { to: "tm", event: { type: "prepared", rm: "rm1" } }],
      [undefined, { to: "tm", event: { type: "decideAbort" } }],
      ["tm", { to: "rm2", event: { type: "abort" } }],
    ]);
  });

  it("replaying a path tells apart two messages that differ only in the data type of a field", () => {
    const says = (a: unknown) => {
      const params = { to: "ear", event: { type: "hear", a } };
      return machine({ id: "speaker", on: { speak: { actions: { type: "send", params } } } });
    };
    const system: System = {
      name: "speech",
      actors: {
        s1: says(1),
        s2: says("1"),
        ear: machine({ id: "ear", on: { hear: { actions: "listen" } } }),
      },
      moves: ["s1", "s2"].map((to) => ({
        name: `${to}.speaks`,
        plan: () => [{ to, event: { type: "speak" } }],
      })),
    };
    for (const order of [["s1.speaks", "s2.speaks"], ["s2.speaks", "s1.speaks"]]) {
      for (const [name, from] of [["ear.hear.a.1", "s1"], ['ear.{"a":"1","type":"hear"}', "s2"]]) {
        const last = replay(system, [...order, name!]).transitions.at(-1);
        assertEquals([last?.from, last?.move.name], [from, name]);
      }
    }
  });
});

describe("replaying an impossible path stops with the reason why it cannot continue", () => {
  const door = machine({
    id: "door",
    initial: "shut",
    states: {
      shut: { on: { open: "open", kick: {}, burn: "ashes" } },
      open: { on: { open: {}, kick: {} } },
      ashes: { type: "final" },
    },
  });
  const toDoor = (type: string) => ({ name: type, plan: () => [{ to: "door", event: { type } }] });
  const house: System = {
    name: "house",
    actors: { door },
    moves: [
      toDoor("open"),
      toDoor("burn"),
      {
        name: "slam",
        plan: (state) => state.local("door").matches("open") ? toDoor("kick").plan() : undefined,
      },
      { name: "ring", plan: () => [{ to: "bell", event: { type: "ring" } }] },
      { name: "look", plan: (state) => toDoor(`${state.local("roof").value}`).plan() },
    ],
  };
  for (
    const [path, why] of [
      [["paint"], "nothing that can happen has that name"],
      [["slam"], "its plan does not allow it"],
      [["ring"], 'it fails: there is no actor "bell"'],
      [["look"], 'it fails: there is no actor "roof"'],
      [["open", "slam"], 'door does not take "kick" in state "open"'],
      [["burn", "open"], 'door does not take "open" in state "ashes"'],
    ] as const
  ) {
    it(`replaying a path stops at an impossible step, and gives its position and the reason: ${why}`, () => {
      const { transitions, impossible } = replay(house, [...path, "open"]);
      assertEquals(transitions.length, path.length - 1);
      assertEquals(impossible, { step: path.length, name: path.at(-1)!, why });
    });
  }

  it("replaying a path throws an error if a state machine fails on entering its initial state", () => {
    const context = () => {
      throw new RangeError("out of cheese");
    };
    assertThrows(
      () => replay({ name: "broken", actors: { it: machine({ context }) }, moves: [] }, []),
      ModelError,
      'Actor "it" fails on entering its first state: out of cheese',
    );
  });
});

describe("the model checker reports a counterexample only if running its steps again reproduces it", () => {
  const properties = stateProperties({
    fine: () => true,
    "never full": (state) => litresIn(state, "big") !== 5,
    "never empty": (state) => litresIn(state, "big") !== 0,
  });
  const found: Counterexample = {
    property: "never full",
    why: '"never full" is false',
    path: ["fill.small", "fill.big"],
    inTerminalState: false,
  };
  const message = (counterexample: Counterexample, system = dieHard, asked = properties) =>
    assertThrows(() => confirmByReplay(system, asked, counterexample), Error).message;

  it("re-running a counterexample confirms it if the property is first violated in its last step", () => {
    confirmByReplay(dieHard, properties, found);
    const atStart = { property: "never empty", why: '"never empty" is false', path: [] };
    confirmByReplay(dieHard, properties, { ...found, ...atStart });
  });

  for (
    const [wrong, why] of [
      [
        { path: ["fill.small", "drink.big"] },
        'step 2, "drink.big", cannot happen, because nothing that can happen has that name',
      ],
      [{ path: ["fill.small"] }, "the property holds in every step"],
      [{ path: ["fill.big", "fill.small"] }, "it breaks in step 1 already"],
      [{ property: "fine" }, "the property holds in every step"],
      [{ property: "never empty", why: '"never empty" is false' }, "it breaks at the start"],
      [{ why: "spilt" }, 'it says that "never full" is false'],
      [{ inTerminalState: true }, "its last state is not terminal"],
    ] as const
  ) {
    it(`re-running a counterexample rejects it if its report was falsified to say ${JSON.stringify(wrong)}`, () => {
      const said = message({ ...found, ...wrong });
      assertEquals(
        said.split("does not: ")[1],
        `${why}; does a rule read anything besides the state?`,
      );
    });
  }

  it("re-running a deadlock counterexample confirms it only if it really ends in a dead end", () => {
    const asked: Properties = {
      always: ["never terminal"],
      sometimes: [],
      onTransition: () => ({ checks: [1], witnessed: [] }),
      onTerminalState: () => ({
        checks: [0],
        witnessed: [],
        violation: { property: 0, why: "stuck" },
      }),
    };
    const deadlock = {
      property: "never terminal",
      why: "stuck",
      path: ["philosopher1.takes.fork1", "philosopher2.takes.fork2"],
      inTerminalState: true,
    };
    const table = diningPhilosophers(2);
    confirmByReplay(table, asked, deadlock);
    assertMatch(
      message({ ...deadlock, path: deadlock.path.slice(1) }, table, asked),
      /not terminal/,
    );
    assertMatch(message({ ...deadlock, inTerminalState: false }, table, asked), /property holds/);
  });

  it("the model checker replays every counterexample, and fails if one does not reproduce", () => {
    const lamp = machine({
      initial: "off",
      states: { off: { on: { go: "on" } }, on: { on: { go: {} } } },
    });
    const isDark = (lamp: string) => (state: GlobalState) => state.local(lamp).matches("off");
    const go = (to: string) => [{ to, event: { type: "go" } }];
    // The plan of "second.goes" has hidden state: it is enabled only once, so the replay fails.
    let wasEnabled = false;
    const system: System = {
      name: "lamps",
      actors: { first: lamp, second: lamp },
      moves: [
        { name: "first.goes", plan: () => go("first") },
        {
          name: "second.goes",
          plan(state) {
            if (!isDark("second")(state) || wasEnabled) return undefined;
            wasEnabled = true;
            return go("second");
          },
        },
      ],
    };
    const properties = stateProperties({ first: isDark("first"), second: isDark("second") });
    assertThrows(
      () => explore(system, { properties, allViolations: true }),
      Error,
      'The search violates "second" by the path second.goes, but its replay through XState does ' +
        'not: step 1, "second.goes", cannot happen, because its plan does not allow it',
    );
  });
});

describe("a path is encoded as URL-safe text that decodes to the same steps", () => {
  /** Well-formed Unicode strings, including characters that are special in shells and URLs. */
  const word = fc.string({ unit: "binary", maxLength: 12 });
  const special = [",", "/", "%", "#", "%2C", " ", 'ear.{"a":1}', "~", "'", "\n", "+"];
  const name = fc.oneof(word.filter((text) => text !== ""), fc.constantFrom(...special));
  const path = fc.array(name, { maxLength: 12 });

  it("a path with arbitrary names survives encoding as URL-safe text and decoding", async () => {
    const trail: fc.Arbitrary<Trail> = fc.record(
      { system: word, variant: word, path },
      { requiredKeys: ["system", "path"], noNullPrototype: true },
    );
    await fc.assert(
      fc.property(trail, (trail) => {
        assertEquals(decodePath(encodePath(trail.path)), trail.path);
        const text = encodeTrail(trail);
        assertMatch(text, /^[\w.,%/+-]*$/);
        assertEquals(decodeTrail(text), trail);
        assertEquals(decodeTrail(`https://example.org/explorer.html?a/b#${text}`), trail);
      }),
      { seed: 20272, numRuns: 500 },
    );
  });

  it("the URL encoding of a path keeps plain names readable, and decodes despite line breaks", () => {
    assertEquals(
      encodeTrail({ system: "die hard", variant: "full", path: ["fill.big", 'ear.{"a":1}'] }),
      "die%20hard/full/fill.big,ear.%7B%22a%22%3A1%7D",
    );
    assertEquals(decodeTrail("#small/\n  a.b,\n c.\n d "), {
      system: "small",
      path: ["a.b", "c.d"],
    });
  });

  it("the URL encoding of a path gives clear errors for empty step names and malformed text", () => {
    const mustFollow = "has a % that two hexadecimal digits of UTF-8 must follow";
    const trail = "a trail is SYSTEM/PATH or SYSTEM/VARIANT/PATH";
    for (
      const [run, why] of [
        [() => decodePath("a,,b"), "name 2 of the path is empty"],
        [() => decodePath("a,b%2"), `name 2 of the path, b%2, ${mustFollow}`],
        [() => decodePath("%ff"), `name 1 of the path, %ff, ${mustFollow}`],
        [() => decodeTrail("a,b"), trail],
        [() => decodeTrail("a/b/c/d"), trail],
        [() => encodePath(["a", ""]), "A move without a name"],
        [() => encodePath(["\ud800"]), "lone surrogate"],
      ] as const
    ) assertThrows(run, URIError, why);
  });
});

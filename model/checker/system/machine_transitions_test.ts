import { assertEquals, assertNotEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { emit, enqueueActions, log, raise } from "xstate";
import { MachineTransitions, REFUSED } from "./machine_transitions.ts";
import { ModelError } from "./model_error.ts";
import {
  assigns,
  counts,
  exploreAlone,
  machine,
  type RuleInput,
  statesAlong,
  valuesAlong,
} from "../testing/systems.ts";

const door = machine({
  id: "door",
  initial: "closed",
  context: { opened: 0 },
  on: { knock: { actions: { type: "send", params: { to: "house", event: { type: "hear" } } } } },
  states: {
    closed: { on: { open: { target: "open", actions: [counts("opened"), "creak"] }, close: {} } },
    open: { on: { close: "closed", open: "open", slam: { guard: () => false, target: "closed" } } },
  },
});

describe("the model checker computes each transition once, and gives equal states and events one id", () => {
  const along = (...types: string[]) => statesAlong(new MachineTransitions(door), ...types);

  it("the model checker gives equal actor states one id, and different states different ids", () => {
    assertEquals(new Set(along("open", "close", "open")).size, 4);
    assertEquals(along("open", "open"), [0, 1, 1]);
  });

  it("the model checker gives equal events one id, whatever the order of their fields", () => {
    const transitions = new MachineTransitions(door);
    const [one, same, other] = [{ a: 1, b: 2 }, { b: 2, a: 1 }, { a: 1, b: 3 }]
      .map((fields) => transitions.eventId({ type: "open", ...fields }));
    assertEquals([one === same, one === other], [true, false]);
  });

  it("the model checker runs XState only once for each pair of actor state and event", () => {
    const transitions = new MachineTransitions(door);
    const open = transitions.eventId({ type: "open" });
    for (let times = 0; times < 5; times++) assertEquals(transitions.next(0, open), 1);
    assertEquals(transitions.outputs(0, open), [{ type: "creak", params: undefined }]);
    assertEquals(transitions.computed, 1);
  });

  it("the model checker treats an event as rejected if its guard fails or the state machine ignores it", () => {
    assertEquals(along("close"), [0, REFUSED]);
    assertEquals(along("open", "slam"), [0, 1, REFUSED]);
  });
});

// XState pitfalls for a model checker: what belongs to a state, and when two states are equal.

/** A switch with a history state. */
const side = (name: string) => ({
  initial: "on",
  states: {
    on: {
      initial: "x",
      on: { [`${name}.off`]: "off" },
      states: {
        x: { on: { [`${name}.turn`]: "y" } },
        y: { on: { [`${name}.turn`]: "x" } },
        last: { type: "history" },
      },
    },
    off: { on: { [`${name}.on`]: "on.last", [`${name}.turn`]: {} } },
  },
});

describe("the model checker treats XState history as part of a state, whatever order it was recorded in", () => {
  it("the model checker distinguishes states that differ only in their XState history", () => {
    const patient = machine({ ...side("a"), on: { "*": { guard: () => false } } });
    assertEquals(exploreAlone(patient, "a.off", "a.on", "a.turn").states, 2 + 2 + 4);
    const path = ["a.off", "a.on", "a.turn", "a.off", "a.on"];
    assertEquals(valuesAlong(patient, ...path).at(-1), { on: "y" });
  });

  it("the model checker treats two states as equal if only the recording order of XState history differs", () => {
    const two = machine({ type: "parallel", states: { a: side("a"), b: side("b") } });
    const transitions = new MachineTransitions(two);
    const [one, other] = [["a.off", "b.off"], ["b.off", "a.off"]]
      .map((path) => statesAlong(transitions, ...path).at(-1));
    assertEquals(one, other);
  });

  it("parallel XState regions with deep history reach the same model state whichever region steps first", () => {
    const noted = (bit: number) => assigns(({ context }) => ({ n: context["n"]! * 2 + bit }));
    const region = (turn: string, bit: number) => ({
      initial: "x",
      states: { x: { on: { [turn]: { target: "y", actions: noted(bit) } } }, y: {} },
    });
    const deep = machine({
      initial: "on",
      context: { n: 0 },
      states: {
        on: {
          type: "parallel",
          on: { off: { target: "off", actions: assigns(() => ({ n: 0 })) } },
          states: {
            a: region("a", 1),
            b: region("b", 0),
            last: { type: "history", history: "deep" },
          },
        },
        off: { on: { on: "on.last" } },
      },
    });
    const transitions = new MachineTransitions(deep);
    const [one, other] = [["a", "b", "off"], ["b", "a", "off"]]
      .map((path) => statesAlong(transitions, ...path));
    assertNotEquals(one!.at(-2), other!.at(-2));
    assertEquals(one!.at(-1), other!.at(-1));
    assertEquals(valuesAlong(deep, "a", "b", "off", "on").at(-1), { on: { a: "y", b: "y" } });
  });
});

describe("the model checker follows XState's semantics for final states and built-in events", () => {
  const mortal = machine({
    initial: "alive",
    on: { tick: { actions: "tock" }, die: ".dead" },
    states: { alive: {}, dead: { type: "final" } },
  });

  it("in the model checker, a state machine in a final state rejects all further events", () => {
    assertEquals(valuesAlong(mortal, "tick", "die", "tick"), ["alive", "alive", "dead", REFUSED]);
    assertEquals(exploreAlone(mortal, "tick", "die").terminalStates, 1);
  });

  it("a state machine that finishes runs all its exit actions, innermost and last state first", () => {
    const leaving = (name: string, table: object = {}) => ({ exit: `${name} exits`, ...table });
    const both = machine({
      type: "parallel",
      exit: "root exits",
      states: {
        left: leaving("left", { initial: "l", states: { l: leaving("l", { type: "final" }) } }),
        right: leaving("right", {
          initial: "r",
          states: { r: { on: { end: "end" } }, end: leaving("end", { type: "final" }) },
        }),
      },
    });
    const transitions = new MachineTransitions(both);
    const end = transitions.eventId({ type: "end" });
    assertEquals(transitions.snapshot(transitions.next(0, end)).status, "done");
    assertEquals(
      transitions.outputs(0, end).map(({ type }) => type),
      ["end exits", "right exits", "l exits", "left exits", "root exits"],
    );
  });

  it("the model checker distinguishes final states that differ only in their output", () => {
    const voter = machine({
      initial: "open",
      output: ({ event }: { event: { output: unknown } }) => event.output,
      states: {
        open: { on: { yes: "closed", no: "closed" } },
        closed: { type: "final", output: ({ event }: RuleInput) => event["type"] },
      },
    });
    assertEquals(exploreAlone(voter, "yes", "no").states, 3);
  });

  it("the model checker rejects a step that sends a built-in XState event or the wildcard event", () => {
    const transitions = new MachineTransitions(mortal);
    for (const type of ["xstate.stop", "xstate.error.actor.it", "xstate.done.state.it", "*"]) {
      assertThrows(() => transitions.eventId({ type }), ModelError);
    }
  });
});

it("the model checker keeps the order in which regions were entered, if it decides between `always` transitions", () => {
  const region = (name: string) => ({
    initial: "out",
    states: {
      out: { on: { [name]: "ready" } },
      ready: {
        always: { guard: ({ context }: RuleInput) => context["n"] === 1, target: `#${name}` },
      },
    },
  });
  const race = { type: "parallel", states: { a: region("a"), b: region("b") } };
  const transitions = new MachineTransitions(machine({
    context: { n: 0 },
    on: { open: { actions: counts("n") } },
    initial: "race",
    states: { race, aWins: { id: "a" }, bWins: { id: "b" } },
  }));
  const winners = [["a", "b", "open"], ["b", "a", "open"]]
    .map((path) => transitions.snapshot(statesAlong(transitions, ...path).at(-1)!).value);
  assertEquals(winners, ["aWins", "bWins"]);
});

it("the model checker treats two states as equal if only the order of their data fields differs", () => {
  const set = (...fields: readonly string[]) => ({
    actions: assigns(() => Object.fromEntries(fields.map((field) => [field, true]))),
  });
  const ordered = machine({ context: {}, on: { ab: set("a", "b"), ba: set("b", "a") } });
  assertEquals(exploreAlone(ordered, "ab", "ba").states, 2);
});

// XState pitfalls for a model checker: which state handles an event.

it("the model checker runs a machine's automatic transitions and internal events in one step, in order", () => {
  const chain = machine({
    initial: "start",
    states: {
      start: { always: "a" },
      a: { on: { go: { target: "b", actions: [raise({ type: "next" }), "said"] } } },
      b: { always: { target: "c", actions: "passed" } },
      c: { on: { next: { target: "d", actions: "moved" } } },
      d: {},
    },
  });
  assertEquals(valuesAlong(chain, "go"), ["a", "d"]);
  const transitions = new MachineTransitions(chain);
  const go = transitions.eventId({ type: "go" });
  assertEquals(transitions.outputs(0, go).map(({ type }) => type), ["said", "passed", "moved"]);
});

describe("the model checker chooses the same transition for an event as XState does", () => {
  it("an event that a nested state explicitly ignores is rejected, and does not reach its parent state", () => {
    const inner = (on: object) =>
      machine({ initial: "a", on: { go: ".b" }, states: { a: { on }, b: {} } });
    assertEquals(valuesAlong(inner({ go: {} }), "go"), ["a", REFUSED]);
    assertEquals(valuesAlong(inner({}), "go"), ["a", "b"]);
  });

  it("a state machine takes its wildcard transition if the guards of all an event's own transitions fail", () => {
    const no = { guard: () => false, target: "b" };
    const wild = machine({
      initial: "a",
      states: { a: { on: { go: [no, no], "*": "c" } }, b: {}, c: {} },
    });
    for (const event of ["go", "anything"]) assertEquals(valuesAlong(wild, event), ["a", "c"]);
  });

  it("in the model checker, re-entering one parallel state resets its siblings, as it does in XState", () => {
    const regions = machine({
      type: "parallel",
      states: {
        a: {
          initial: "one",
          states: { one: {} },
          on: { again: { target: ".one", reenter: true } },
        },
        b: { initial: "one", on: { again: {} }, states: { one: { on: { go: "two" } }, two: {} } },
      },
    });
    assertEquals(valuesAlong(regions, "go", "again"), [
      { a: "one", b: "one" },
      { a: "one", b: "two" },
      { a: "one", b: "one" },
    ]);
  });

  it("the event pattern `mouse.*` matches `mouse` and `mouse.move`, but not `mousetrap`", () => {
    const mouse = machine({ on: { "mouse.*": {} } });
    for (const event of ["mouse", "mouse.move"]) {
      assertEquals(valuesAlong(mouse, event), [{}, REFUSED]);
    }
    assertThrows(() => valuesAlong(mouse, "mousetrap"), ModelError, "mousetrap");
  });

  // Cases for two parallel regions: the transitions of each region and of their parent.
  const region = (on: object) => ({ initial: "a", states: { a: { on }, b: {} } });
  const ignores = { go: {} };
  const goes = { go: "b" };
  const leaves = { go: "out" };
  for (
    const [expected, one, other, around, after] of [
      ["moves both if both handle it", goes, goes, {}, { both: { one: "b", other: "b" } }],
      ["skips their parent if one region handles it", goes, {}, leaves, {
        both: { one: "b", other: "a" },
      }],
      ["goes to their parent if neither handles it", {}, {}, leaves, "out"],
      ["is rejected if one ignores it and the other has no handler", ignores, {}, leaves, REFUSED],
      ["moves one region even if the other ignores it", ignores, goes, leaves, {
        both: { one: "a", other: "b" },
      }],
    ] as const
  ) {
    it(`in the model checker, an event sent to two parallel state chart regions ${expected}`, () => {
      const states = { one: region(one), other: region(other) };
      const both = { type: "parallel", on: around, states };
      const regions = machine({ initial: "both", states: { both, out: {} } });
      assertEquals(valuesAlong(regions, "go").at(-1), after);
    });
  }
});

// XState pitfalls for a model checker: the outputs of a step.

describe("the model checker records the actions and emitted events of each step as its outputs", () => {
  const outputs = (actions: unknown): unknown[] => {
    const transitions = new MachineTransitions(
      machine({ context: { n: 0 }, on: { go: { actions }, echo: { actions: "echoed" } } }),
    );
    const go = transitions.eventId({ type: "go" });
    return [
      transitions.next(0, go),
      ...transitions.outputs(0, go).map(({ type, params }) => [type, params]),
    ];
  };
  const tell = { type: "tell", params: ({ context }: RuleInput) => context["n"] };
  const many = enqueueActions(({ enqueue }) => {
    enqueue("knock");
    enqueue(counts("n") as never);
    enqueue(tell as never);
  });

  it("the model checker records a state machine's named actions and emitted events as a step's outputs", () => {
    assertEquals(outputs(["creak", log("x"), emit({ type: "x" }), { type: "knock", params: 2 }]), [
      0,
      ["creak", undefined],
      ["xstate.emit", { type: "x" }],
      ["knock", 2],
    ]);
  });

  it("a state machine action is recorded with the data as of when it ran, not as of the end of the step", () => {
    assertEquals(outputs([tell, counts("n"), tell]), [1, ["tell", 0], ["tell", 1]]);
    assertEquals(outputs(many), [1, ["knock", undefined], ["tell", 1]]);
  });

  it("the model checker counts a step as taken if it produces an output, even if no state changes", () => {
    assertEquals(outputs("creak"), [0, ["creak", undefined]]);
    assertEquals(outputs(raise({ type: "echo" })), [0, ["echoed", undefined]]);
  });

  it("the model checker records the outputs of entering a machine's initial state", () => {
    const greeter = machine({ entry: ["hello", raise({ type: "x" })] });
    const hello = [{ type: "hello", params: undefined }];
    assertEquals(new MachineTransitions(greeter).initialOutputs, hello);
  });
});

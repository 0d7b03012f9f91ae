import { assertEquals, assertInstanceOf, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type AnyStateMachine, fromPromise, raise, sendTo } from "xstate";
import { explore } from "../search/breadth_first_search.ts";
import { MachineTransitions } from "./machine_transitions.ts";
import { ModelError } from "./model_error.ts";
import type { Move, System } from "./system.ts";
import { assigns, counts, machine, type RuleInput } from "../testing/systems.ts";

const bug = (): never => {
  throw new RangeError("out of cheese");
};

/** A machine that goes to `b` on `go`. In `b`, every event causes a ModelError. */
const walker = machine({
  id: "walker",
  initial: "a",
  states: {
    a: { on: { go: "b", send: {} } },
    b: {
      on: {
        go: { actions: assigns(bug) },
        shout: { actions: { type: "send", params: { to: "nobody", event: { type: "x" } } } },
        mumble: { actions: { type: "send", params: { word: "x" } } },
      },
    },
  },
});

/** The ModelError from exploring a system of two actors. */
function errorOf(second: AnyStateMachine, ...moves: readonly Move[]): ModelError {
  const system: System = { name: "two", actors: { other: walker, it: second }, moves };
  return assertThrows(() => explore(system), ModelError);
}

const move = (to: string, type: string): Move => ({
  name: `${to}.${type}`,
  plan: (state) =>
    state.local("it").matches("b") || type === "go" ? [{ to, event: { type } }] : undefined,
});

describe("the model checker reports an error in a model with the actor or step that caused it", () => {
  const events: Readonly<Record<string, string>> = {
    go: 'Machine "walker" in state "b" fails on event "go": out of cheese',
    shout: 'System "two" has no actor "nobody", it has other, it',
    mumble: 'The params of "send" are { to: actor, event: { type, ... } }, not {"word":"x"}',
    sing:
      'Machine "walker" in state "b" has no transition for event "sing": handle it, or ignore ' +
      'it explicitly with on: { "sing": {} }',
    "xstate.stop": 'Machine "walker" cannot be sent event "xstate.stop": names that begin ' +
      'with "xstate." are XState\'s own',
  };
  for (const [type, what] of Object.entries(events)) {
    it(`if a model fails on the event "${type}", the error names the actor, the cause and the steps to it`, () => {
      const error = errorOf(walker, ...[...new Set([type, "go"])].map((each) => move("it", each)));
      assertEquals(error.message, `Actor "it": ${what} (on the path it.go it.${type})`);
      assertEquals(error.path, ["it.go", `it.${type}`]);
      if (type === "go") assertInstanceOf(error.cause, RangeError);
    });
  }

  it("the model checker's error names the actor that failed in a multi-actor step, or the step that threw", () => {
    const both = ["other", "it"].map((to) => ({ to, event: { type: "go" } }));
    assertEquals(
      errorOf(walker, { name: "both.go", plan: () => both }).message,
      `Actor "other": ${events["go"]} (on the path both.go both.go)`,
    );
    assertEquals(
      errorOf(walker, move("it", "go"), { name: "think", plan: bug }).message,
      'The plan of move "think" fails: out of cheese (on the path think)',
    );
  });

  it("the model checker's error names an actor that fails at start, or that sends to an unknown actor", () => {
    const needy = machine({ id: "needy", entry: assigns(bug) });
    const greeting = { type: "send", params: { to: "nobody", event: { type: "hello" } } };
    const first = 'Actor "it": Machine "needy" fails on entering its first state: out of cheese';
    assertEquals(errorOf(needy).message, first);
    assertEquals(
      errorOf(machine({ entry: greeting })).message,
      'Actor "it": System "two" has no actor "nobody", it has other, it',
    );
  });
});

/** The ModelError from sending `go` to a machine in its initial state. */
function errorOnGo(subject: AnyStateMachine): ModelError {
  return assertThrows(() => {
    const transitions = new MachineTransitions(subject);
    transitions.next(transitions.initial, transitions.eventId({ type: "go" }));
  }, ModelError);
}

/** A machine whose initial state takes `transition` on `go`. `b` configures the state "b". */
function going(transition: unknown, context: object = {}, b: object = {}): AnyStateMachine {
  return machine({
    id: "m",
    initial: "a",
    context,
    states: { a: { on: { go: transition } }, b, c: { always: "b" } },
  });
}

const ON_GO = 'Machine "m" in state "a" fails on event "go": ';
const AT_FIRST = 'Machine "m" fails on entering its first state: ';

describe("the model checker rejects state machines that use features that it cannot explore correctly", () => {
  const push = assigns(({ context }) => {
    context.log.push(1);
    return {};
  });
  const spoil = assigns(({ event }) => {
    event["seen"] = true;
    return {};
  });
  const invoke = { src: fromPromise(() => Promise.resolve()) };
  const delay = "it starts a delay, but time is not modelled: make the end of it a move";
  const needsInput = ({ input }: { input: { name: string } }) => ({ name: input.name });
  const cases: Readonly<Record<string, readonly [AnyStateMachine, string]>> = {
    "an assignment that throws": [going({ actions: assigns(bug) }), `${ON_GO}out of cheese`],
    "action params that throw": [
      going({ actions: { type: "x", params: bug } }),
      `${ON_GO}out of cheese`,
    ],
    "a guard that throws": [going({ guard: bug, target: "b" }), "out of cheese"],
    "an unimplemented guard": [
      going({ guard: "isX", target: "b" }),
      "'isX' is not implemented",
    ],
    "an output function that throws": [
      going("b", {}, { type: "final", output: bug }),
      "out of cheese",
    ],
    "a required input that is missing": [machine({ id: "m", context: needsInput }), AT_FIRST],
    "an action that mutates the context": [
      going({ actions: push }, { log: [] }),
      `${ON_GO}Cannot add`,
    ],
    "an action that mutates the event": [going({ actions: spoil }), `${ON_GO}Cannot add`],
    "a child actor in its initial state": [machine({ id: "m", invoke }), "starts another actor"],
    "a child actor in a later state": [
      going("b", {}, { invoke }),
      "starts another actor: compose actors",
    ],
    "a `sendTo` to a child that does not exist": [
      going({ actions: sendTo("child", { type: "x" }) }),
      "child",
    ],
    "a `sendTo` to itself": [
      going({ actions: sendTo(({ self }) => self, { type: "go" }) }),
      `${ON_GO}the action xstate.sendTo is not modelled`,
    ],
    "an endless loop of `always` transitions": [
      going("b", {}, { always: "c" }),
      `${ON_GO}Infinite loop detected`,
    ],
    "an endless loop of raised events": [
      going({ actions: raise({ type: "go" }) }),
      "more than 1000 microsteps",
    ],
    "a Map in its context": [going("b", { held: [new Map()] }), "in the field held.0"],
    "a delayed transition": [going("b", {}, { after: { 1000: "a" } }), `${ON_GO}${delay}`],
  };
  for (const [what, [subject, message]] of Object.entries(cases)) {
    it(`the model checker rejects a state machine with ${what}`, () =>
      assertStringIncludes(errorOnGo(subject).message, message));
  }

  it("the model checker rejects a Map, Set, function or class instance in a state machine's data or events", () => {
    for (const value of [new Map(), new Set(), () => {}, new (class Jug {})()]) {
      const key = "Cannot make a key";
      assertStringIncludes(errorOnGo(going("b", { held: value })).message, `${AT_FIRST}${key}`);
      const hold = assigns(() => ({ held: value }));
      assertStringIncludes(errorOnGo(going({ actions: hold })).message, `${ON_GO}${key}`);
      const say = { type: "send", params: { held: value } };
      assertStringIncludes(errorOnGo(going({ actions: say })).message, key);
      const transitions = new MachineTransitions(going("b"));
      assertThrows(() => transitions.eventId({ type: "go", value }), ModelError, key);
    }
  });

  it("`maxIterations` lets a state machine exceed the default limit of 1,000 internal transitions per step", () => {
    const guard = ({ context }: RuleInput) => context["n"]! < 1500;
    const chain = (options: object) =>
      machine({
        initial: "a",
        context: { n: 0 },
        options,
        states: { a: { on: { go: "b" } }, b: { always: { guard, actions: counts("n") } } },
      });
    assertStringIncludes(errorOnGo(chain({})).message, "more than 1000 microsteps");
    const transitions = new MachineTransitions(chain({ maxIterations: 2000 }));
    assertEquals(transitions.next(0, transitions.eventId({ type: "go" })), 1);
  });
});

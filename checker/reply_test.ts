import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, emit, setup } from "xstate";
import { explore } from "./breadth_first_search.ts";
import { stateProperties } from "./properties.ts";
import { replay } from "./replay.ts";
import type { GlobalState, System } from "./system.ts";
import { TransitionSystem } from "./transition_system.ts";

/** Counts how often it is asked, and answers with the count. */
const clerk = setup({
  types: {
    context: {} as { readonly asked: number },
    events: {} as { readonly type: "ask" },
    emitted: {} as { readonly type: "answer"; readonly n: number },
  },
  guards: { isPatient: ({ context }) => context.asked < 3 },
  actions: {
    count: assign(({ context }) => ({ asked: context.asked + 1 })),
    answer: emit(({ context }) => ({ type: "answer", n: context.asked }) as const),
  },
}).createMachine({
  id: "clerk",
  context: { asked: 0 },
  on: { ask: { guard: "isPatient", actions: ["count", "answer"] } },
});

/** Notes the first two answers. */
const client = setup({
  types: {
    context: {} as { readonly heard: readonly string[] },
    events: {} as { readonly type: "answer"; readonly n: number; readonly from: string },
  },
  guards: { isCurious: ({ context }) => context.heard.length < 2 },
  actions: {
    note: assign(({ context, event }) => ({
      heard: [...context.heard, `${event.n} from ${event.from}`],
    })),
  },
}).createMachine({
  id: "client",
  context: { heard: [] },
  on: { answer: { guard: "isCurious", actions: "note" } },
});

const office = (replyTo: { readonly replyTo?: string }): System => ({
  name: "office",
  actors: { clerk, client },
  moves: [{ name: "asks", plan: () => [{ to: "clerk", event: { type: "ask" }, ...replyTo }] }],
});
const heard = (state: GlobalState) => state.local("client").context.heard;

describe("what an actor emits", () => {
  const asked = office({ replyTo: "client" });

  it("is taken in the same step by who is named, with the name of the sender", () => {
    const { transitions } = replay(asked, ["asks", "asks"]);
    assertEquals(transitions.map(({ after }) => heard(after)), [
      ["1 from clerk"],
      ["1 from clerk", "2 from clerk"],
    ]);
    assertEquals(transitions[0]?.deliveries.map(({ to }) => to), ["clerk", "client"]);
  });

  it("is lost where it is not taken, and the step happens all the same", () => {
    const { transitions } = replay(asked, ["asks", "asks", "asks"]);
    assertEquals(transitions.map(({ after }) => heard(after).length), [1, 2, 2]);
    assertEquals(explore(asked).states, 4);
  });

  it("is heard by nobody where nobody is named", () => {
    const { transitions } = replay(office({}), ["asks"]);
    assertEquals(transitions.map(({ after }) => heard(after)), [[]]);
    assertEquals(explore(office({})).states, 4);
  });

  it("is the same to the search and to the second player, who plays every violation again", () => {
    const properties = stateProperties({ "two answers are enough": (at) => heard(at).length < 2 });
    assertEquals(explore(asked, { properties }).violation?.path, ["asks", "asks"]);
  });

  it("is all that is read of a state that does not change by it", () => {
    const door = setup({
      types: {
        context: {} as { readonly passed: number },
        events: {} as { readonly type: "pass" | "ask" },
        emitted: {} as { readonly type: "answer"; readonly n: number },
      },
      actions: {
        count: assign(({ context }) => ({ passed: context.passed + 1 })),
        tellParity: emit(({ context }) => ({ type: "answer", n: context.passed % 2 }) as const),
      },
    }).createMachine({
      context: { passed: 0 },
      on: { pass: { actions: "count" }, ask: { actions: "tellParity" } },
    });
    const system = new TransitionSystem({
      name: "house",
      actors: { door, client },
      moves: [
        { name: "passes", plan: () => [{ to: "door", event: { type: "pass" } }] },
        {
          name: "asks",
          plan: () => [{ to: "door", event: { type: "ask" }, replyTo: "client" }],
        },
      ],
    });
    const vectors = [system.initial];
    for (let passed = 1; passed < 3; passed++) {
      vectors.push(new Int32Array(system.width));
      system.step(vectors[passed - 1]!, 0, vectors[passed]!);
    }
    const [none, one, two] = vectors.map((vector) => system.ruleOf(1).ask(vector));
    assertEquals([none === two, none === one], [true, false]);
  });
});

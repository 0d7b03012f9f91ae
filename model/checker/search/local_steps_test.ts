import { assert, assertEquals, assertGreater, assertLess } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, createMachine } from "xstate";
import { explore, type LocalStep, startSearch, type System } from "../mod.ts";

const VOTERS = ["a", "b", "c"];

/** A tally of votes that counts those for which `counts` is true. */
function voting(counts: (voter: string) => boolean): System {
  const tally = createMachine({
    context: { votes: {}, voters: VOTERS },
    on: {
      vote: {
        guard: ({ event }) => counts(event.by),
        actions: assign({
          votes: ({ context, event }) => ({ ...context.votes, [event.by]: true }),
        }),
      },
    },
  });
  return {
    name: "voting",
    actors: { tally },
    moves: VOTERS.map((by) => ({
      name: by,
      plan: () => [{ to: "tally", event: { type: "vote", by } }],
    })),
    symmetry: [{ a: "b", b: "a" }, { b: "c", c: "b" }],
    sets: [VOTERS],
  };
}

/** Asks about the first step that a search computes. */
function aboutFirstStep(system: System, ask: (step: LocalStep) => boolean): unknown {
  let answer: boolean | undefined;
  const search = startSearch(system, { onLocalStep: (step) => answer ??= ask(step) });
  search.neighbours(0);
  return answer;
}

describe("a caller can ask about each step of a machine that a search computes", () => {
  it("a step is not symmetric if a rule tells apart a name that the step does not have", () => {
    const isSymmetric = (step: LocalStep) => step.isSymmetric();
    assertEquals(aboutFirstStep(voting(() => true), isSymmetric), true);
    assertEquals(aboutFirstStep(voting((voter) => voter !== "c"), isSymmetric), false);
  });

  it("a step is not repeated if its rule has changed", () => {
    let isOpen = true;
    const closing = (step: LocalStep) => {
      assert(step.isRepeated());
      isOpen = false;
      const isRepeated = step.isRepeated();
      isOpen = true;
      return isRepeated;
    };
    assertEquals(aboutFirstStep(voting(() => isOpen), closing), false);
  });
});

it("a renaming leaves a list that stands for a set as it is", () => {
  assertEquals(explore(voting(() => true)).states, 4);
});

describe("the work of a search can be limited", () => {
  const counter = createMachine({
    context: { count: 0 },
    on: {
      add: {
        guard: ({ context }) => context.count < 9,
        actions: assign({ count: ({ context }) => context.count + 1 }),
      },
    },
  });
  const system: System = {
    name: "counters",
    actors: Object.fromEntries(VOTERS.map((name) => [name, counter])),
    moves: VOTERS.map((to) => ({ name: to, plan: () => [{ to, event: { type: "add" } }] })),
  };
  const whole = explore(system);

  it("a search stops after its work, at the same state every time", () => {
    const [first, second] = [1, 2].map(() => explore(system, { maxWork: whole.work / 2 }));
    assertEquals([first!.complete, first!.states], [false, second!.states]);
    assertLess(first!.states, whole.states);
  });

  it("a beam search goes deeper than a search of as many states, and is incomplete", () => {
    const sampled = explore(system, { beam: { after: 0, width: 20 } });
    assertEquals([sampled.complete, sampled.frontier], [false, 0]);
    assertGreater(sampled.depth, explore(system, { maxStates: sampled.states }).depth);
  });
});

/**
 * Test machines that together use every feature of a state chart.
 *
 * @module
 */
import * as fc from "fast-check";
import { and, type AnyStateMachine, createMachine, not, setup } from "xstate";

/** A copying job: nested states, a parallel one, guards, actions and `always`. */
export const copier: AnyStateMachine = setup({
  guards: {
    hasRoom: () => true,
    isLast: () => true,
    isPaused: () => true,
  },
  actions: {
    open: () => {},
    close: () => {},
    keep: () => {},
    count: () => {},
    tell: (_, _params: { to: string }) => {},
  },
}).createMachine({
  id: "copier",
  description: "Copies blocks, then checks what it wrote.",
  initial: "idle",
  on: {
    stop: { target: ".stopped", actions: "close" },
    hello: {},
  },
  states: {
    idle: {
      on: {
        start: { guard: "hasRoom", target: "copying", actions: ["open", "count"] },
        block: {},
        pause: {},
      },
    },
    copying: {
      initial: "reading",
      entry: "open",
      exit: "close",
      on: {
        pause: "paused",
        ask: { actions: { type: "tell", params: { to: "owner" } } },
      },
      states: {
        reading: {
          on: {
            block: [
              { guard: and(["isLast", not("isPaused")]), target: "writing", actions: "keep" },
              { actions: ["keep", "count"] },
            ],
            again: { target: "reading", reenter: true },
          },
        },
        writing: { on: { written: "#copier.checking" } },
      },
    },
    paused: { on: { resume: "copying" } },
    checking: {
      type: "parallel",
      states: {
        sums: {
          initial: "adding",
          states: { adding: { on: { sum: "added" } }, added: {} },
        },
        space: {
          initial: "measuring",
          states: {
            measuring: { always: { guard: "hasRoom", target: "measured" } },
            measured: {},
          },
        },
      },
      on: { checked: { target: "copied", actions: { type: "tell", params: { to: "owner" } } } },
    },
    stopped: { on: { check: "checking.space.measured" } },
    copied: { entry: "count" },
  },
});

/** A machine whose names all need escaping in Mermaid, XML or both. */
export const awkward: AnyStateMachine = setup({
  guards: { "a<b": () => true },
  actions: { 'say "hi"; #1': () => {} },
}).createMachine({
  id: "awkward & odd",
  initial: "end",
  states: {
    end: { on: { "x:y": { guard: "a<b", target: "a-b", actions: 'say "hi"; #1' } } },
    "a-b": { on: { "*": "a_b", back: { target: "end", actions: () => {} } } },
    "a_b": { always: { guard: () => true, target: "end" } },
  },
});

// The state hierarchy of a random machine, for property tests of charts.

interface Tree {
  readonly type: "compound" | "parallel" | "atomic";
  readonly states: readonly Tree[];
}

interface Arrow {
  readonly from: number;
  readonly to: number | undefined;
  readonly event: string;
  readonly guard?: string;
  readonly actions: readonly string[];
}

/**
 * A machine of up to three levels and twelve arrows between its states.
 *
 * @param word The names of its states, events, guards and actions.
 */
export function arbitraryMachine(
  word = fc.constantFrom<string>(
    "go",
    "stop",
    "isReady",
    "keepAllThatCame",
    "aVeryLongNameOfOneRule",
  ),
): fc.Arbitrary<AnyStateMachine> {
  return fc.tuple(
    stateTree(fc.constant({ type: "atomic", states: [] }), 2),
    fc.array(arrow(word), { maxLength: 12 }),
    fc.uniqueArray(word, { minLength: 4, maxLength: 4 }),
  )
    .map((parts) => machineOf(...parts));
}

function stateTree(inner: fc.Arbitrary<Tree>, levels: number): fc.Arbitrary<Tree> {
  const below = levels === 0 ? inner : fc.oneof(inner, stateTree(inner, levels - 1));
  return fc.record({
    type: fc.constantFrom("compound", "compound", "parallel"),
    states: fc.array(below, { minLength: 1, maxLength: 4 }),
  }) as fc.Arbitrary<Tree>;
}

function arrow(word: fc.Arbitrary<string>): fc.Arbitrary<Arrow> {
  return fc.record({
    from: fc.nat(99),
    to: fc.option(fc.nat(99), { nil: undefined }),
    event: word,
    guard: fc.option(word, { nil: undefined as never }),
    actions: fc.array(word, { maxLength: 4 }),
  });
}

type Config = Record<string, unknown> & {
  states: Record<string, Config>;
  on: Record<string, object[]>;
};

function machineOf(tree: Tree, arrows: readonly Arrow[], keys: readonly string[]): AnyStateMachine {
  const all: { id: string; config: Config }[] = [];
  const configOf = ({ type, states }: Tree, id: string): Config => {
    const config: Config = {
      id,
      ...type === "parallel" && { type },
      ...type === "compound" && { initial: keys[0] },
      states: {},
      on: Object.create(null),
    };
    all.push({ id, config });
    states.forEach((state, n) => config.states[keys[n]!] = configOf(state, `${id}_${n}`));
    return config;
  };
  const root = configOf(tree, "any");
  for (const { from, to, event, guard, actions } of arrows) {
    const { id, config } = all[from % all.length]!;
    const target = to === undefined ? undefined : all[to % all.length]!.id;
    // A chart cannot show a transition to an ancestor.
    if (id.startsWith(`${target}_`)) continue;
    config.on[event] ??= [];
    config.on[event].push({ target: target && `#${target}`, guard, actions });
  }
  const machine = createMachine(root);
  // Make a failing test print the machine's configuration.
  return Object.assign(machine, { [fc.toStringMethod]: () => JSON.stringify(root) });
}

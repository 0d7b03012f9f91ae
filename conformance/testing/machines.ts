/**
 * Test machines that together use every feature of a state chart.
 *
 * @module
 */
import fc from "fast-check";
import { and, type AnyStateMachine, createMachine, fromPromise, not, raise, setup } from "xstate";

/** A copying job: nested states, a parallel one, history, guards, actions, `always`, final. */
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
        last: { type: "history", target: "reading" },
      },
    },
    paused: { on: { resume: "copying.last" } },
    checking: {
      type: "parallel",
      states: {
        sums: {
          initial: "adding",
          states: { adding: { on: { sum: "added" } }, added: { type: "final" } },
        },
        space: {
          initial: "measuring",
          states: {
            measuring: { always: { guard: "hasRoom", target: "measured" } },
            measured: { type: "final" },
          },
        },
      },
      onDone: { target: "copied", actions: { type: "tell", params: { to: "owner" } } },
    },
    stopped: {
      on: {
        check: { target: ["checking.sums.adding", "checking.space.measured"] },
      },
    },
    copied: { type: "final", entry: "count" },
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

const promise = fromPromise(() => Promise.resolve());

/** A machine with delays, and with invoked actors that are named in every possible way. */
export const waiter: AnyStateMachine = setup({ actors: { load: promise }, delays: { soon: 10 } })
  .createMachine({
    id: "waiter",
    initial: "bySrc",
    states: {
      bySrc: { invoke: { src: "load", onDone: "byId" }, after: { soon: "bySrc" } },
      byId: { invoke: { src: "load", id: "again", onError: "byState" } },
      byState: { invoke: { src: promise as never, onDone: "listening" } },
      listening: {
        on: { "*": "bySrc", key: "over", "key.up": { actions: raise({ type: "a b" }) } },
      },
      over: { type: "final" },
    },
  });

// The state hierarchy of a random machine, for property tests of charts.

interface Tree {
  readonly type: "compound" | "parallel" | "final" | "history" | "atomic";
  readonly states: readonly Tree[];
}

interface Arrow {
  readonly from: number;
  readonly to: readonly number[];
  readonly event: string;
  readonly guard?: string;
  readonly actions: readonly string[];
}

/**
 * A machine of up to three levels and twelve arrows between any two of its states.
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
    stateTree(leaf(), 2),
    fc.array(arrow(word), { maxLength: 12 }),
    fc.uniqueArray(word, { minLength: 4, maxLength: 4 }),
  )
    .map((parts) => machineOf(...parts));
}

function leaf(): fc.Arbitrary<Tree> {
  const type = fc.constantFrom("atomic", "atomic", "atomic", "final", "history");
  return type.map((type) => ({ type, states: [] }) as Tree);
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
    to: fc.array(fc.nat(99), { maxLength: 2 }),
    event: word,
    guard: fc.option(word, { nil: undefined as never }),
    actions: fc.array(word, { maxLength: 4 }),
  });
}

type Config = Record<string, unknown> & { states: Record<string, Config> };

function machineOf(tree: Tree, arrows: readonly Arrow[], keys: readonly string[]): AnyStateMachine {
  const all: { id: string; config: Config }[] = [];
  const configOf = ({ type, states }: Tree, id: string): Config => {
    const config: Config = {
      id,
      ...type !== "compound" && type !== "atomic" && { type },
      ...type === "compound" && { initial: keys[0] },
      states: {},
    };
    all.push({ id, config });
    states.forEach((state, n) => config.states[keys[n]!] = configOf(state, `${id}_${n}`));
    return config;
  };
  const root = configOf(tree, "any");
  for (const { from, to, event, guard, actions } of arrows) {
    const { config } = all[from % all.length]!;
    if (config.type === "final" || config.type === "history") continue;
    const target = [...new Set(to)].map((n) => `#${all[n % all.length]!.id}`);
    const on = (config.on ??= Object.create(null)) as Record<string, unknown[]>;
    (on[event] ??= []).push({ ...target.length > 0 && { target }, guard, actions });
  }
  const machine = createMachine(root);
  // Make a failing test print the machine's configuration.
  return Object.assign(machine, { [fc.toStringMethod]: () => JSON.stringify(root) });
}

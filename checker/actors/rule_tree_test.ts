import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import * as x from "xstate";
import { Random } from "../simulate.ts";
import { growing, machineOf, mustNotRun, refusalOf } from "../testing/user_machines.ts";
import { MachineSpace } from "./machine_space.ts";
import type { Untyped } from "./observed_machine.ts";
import { noActors } from "./step_record.ts";
import { textOf } from "./value_text.ts";
import { verifyMachine } from "./verify_machine.ts";

const EVENTS = [{ type: "a" }, { type: "b" }, { type: "c" }];

const GUARDS: Untyped[] = [
  ({ context }: Untyped) => context.list.length % 2 === 0,
  ({ context }: Untyped) => context.n > 0 && context.list[0] !== 1,
  ({ context }: Untyped) => context.box === null,
  x.and([x.stateIn("#left-q"), ({ context }: Untyped) => context.n < 2]),
  { type: "is", params: 1 },
  { type: "is", params: ({ context }: Untyped) => context.list.length },
];

const ACTIONS: Untyped[] = [
  x.assign({ n: ({ context }) => (context.n + 1) % 3 }),
  x.assign({ list: ({ context }) => [...context.list, context.n].slice(-3) }),
  x.assign(({ context }) => ({ ...context, list: context.list.toReversed() })),
  x.assign({ box: ({ context }) => context.n === 1 ? null : { first: context.list[0] } }),
  x.assign(({ context }) => context.list.length > 2 ? { late: context.n } : {}),
  x.assign({ n: ({ context, self }) => context.box ? self.getSnapshot().context.n : 0 }),
  x.raise({ type: "raised" }),
  x.raise(({ context }) => ({ type: context.n > 0 ? "raised" : "unheard" })),
  x.enqueueActions(({ context, enqueue }) => context.n === 2 && enqueue.assign({ list: [] })),
  x.enqueueActions(({ context: { n, list }, enqueue }) => {
    if (n === 1) enqueue.assign({ list: list.slice(1) });
    enqueue(list[0] === 1 ? "clear" : "count");
    enqueue.assign({ box: ({ context }: Untyped) => context.n === n ? null : { first: list[0] } });
  }),
  x.enqueueActions(({ context, enqueue }) =>
    enqueue({ type: "set", params: context.list[0] ?? 0 })
  ),
  x.enqueueActions(({ context, enqueue }) =>
    enqueue.raise({ type: context.box ? "raised" : "no" })
  ),
  x.enqueueActions(({ check, enqueue }) => check(x.stateIn("#left-q")) && enqueue("count")),
  { type: "set", params: 2 },
  { type: "set", params: ({ context }: Untyped) => context.list.length % 3 },
];

/** Generates small charts with many contexts, so that each path of a rule tree is reused often. */
function randomMachine(seed: number): x.AnyStateMachine {
  const random = new Random(seed);
  const pick = (...items: Untyped[]) => items[random.next() % items.length];
  const go = (): Untyped => ({
    target: pick("p", "q", undefined),
    guard: pick(pick(...GUARDS), undefined),
    actions: [pick(...ACTIONS.slice(0, 2)), pick(...ACTIONS)],
  });
  const region = (name: string, event: string) => {
    const state = (key: string) => ({
      id: `${name}-${key}`,
      on: {
        [event]: [go(), go()],
        c: [{ guard: pick(...GUARDS) }, go()],
        raised: { actions: pick(...ACTIONS.slice(0, 5)) },
      },
    });
    const always = seed % 3 === 0 && { always: { target: "p", guard: pick(...GUARDS) } };
    return { initial: "p", states: { p: state("p"), q: { ...state("q"), ...always } } };
  };
  return x.createMachine({
    type: "parallel",
    context: { n: 0, list: [], box: null },
    states: { left: region("left", "a"), right: region("right", "b") },
  }, {
    guards: { is: ({ context }, n: Untyped) => context.n === n },
    actions: {
      set: x.assign({ n: (_, n: Untyped) => n }),
      count: ACTIONS[0],
      clear: x.assign({ list: [] }),
    },
  });
}

const seen = ({ value, context }: Untyped) => textOf([value, context]);

function assertSameSteps(machine: x.AnyStateMachine, states: number): void {
  const space = new MachineSpace(machine, "m", { internal: ["raised"] });
  const actor: Untyped = x.createActor(machine);
  for (let at = 0; at < Math.min(space.size, states); at++) {
    const { value, context, _nodes: active } = space.view(at);
    // The order of active states decides which region tries its `always` first.
    const _nodes = active.map(({ id }) => machine.getStateNodeById(id));
    const state = actor._snapshot = { ...machine.resolveState({ value, context }), _nodes };
    const targets = new Map<string, number>();
    space.expand(at, (move, to) => targets.set(space.moves[move]!, to));
    for (const event of EVENTS) {
      const expected = seen(machine.transition(state, event, actor._actorScope));
      const found = seen(space.view(targets.get(event.type) ?? at));
      assertEquals(found, expected, `${event.type} in ${seen(state)}`);
    }
  }
}

it("steps that are repeated without XState end where XState's own do", () => {
  for (let seed = 0; seed < 9; seed++) assertSameSteps(randomMachine(seed), 300);
});

it("XState is asked only at first, also beside a promise and a timer", () => {
  const waiting = { invoke: { src: x.fromPromise(mustNotRun) }, after: { 5: {} } };
  for (const more of [{}, waiting]) {
    const asked = new Set<number>();
    const note = ({ self }: Untyped, length: number) =>
      void (self !== noActors.standIn && asked.add(length));
    assert(verifyMachine(growing(note, more)).complete);
    assert(Math.max(...asked) < 25, `${[...asked]}`);
  }
});

describe("an enqueueActions", () => {
  /** On `a`, a list grows to 100 items, and a rule may enqueue more. */
  const enqueuing = (rule: (args: Untyped, length: number) => unknown) => {
    const actions = x.enqueueActions((args: Untyped) => {
      const { list } = args.context;
      args.enqueue.assign({ list: [...list, 1] });
      rule(args, list.length);
    });
    const guard = ({ context }: Untyped) => context.list.length < 100;
    const on: Untyped = { a: { guard, actions }, raised: { actions: "one" } };
    return x.createMachine({ context: { list: [] as number[], n: 0 }, on }, {
      actions: {
        set: x.assign({ n: (_, n: Untyped) => n }),
        one: x.assign({ n: 1 }),
        down: x.enqueueActions(({ context: { n }, enqueue }) => {
          enqueue.assign({ n: Math.floor(n / 4) });
          if (n > 0) enqueue("down");
          enqueue.assign({
            list: ({ context }: Untyped) => context.list.with(-1, n === 90 ? 2 : 1),
          });
        }),
      },
    });
  };

  it("of assignments is taken by XState only at first", () => {
    const asked = new Set<number>();
    const { states } = verifyMachine(
      enqueuing(({ self, enqueue }, length) => {
        if (self !== noActors.standIn) asked.add(length);
        enqueue("one");
      }),
      { internal: ["raised"] },
    );
    assertEquals([states, asked.size < 25], [101, true]);
  });

  it("leaves to XState what has params, raises an event, or enqueues in turn", () => {
    const rules: Parameters<typeof enqueuing>[0][] = [
      ({ enqueue }, n) => enqueue({ type: "set", params: n }),
      ({ enqueue }, n) => enqueue.raise({ type: n === 50 ? "raised" : "unheard" }),
      ({ enqueue }, n) => (enqueue.assign({ n }), enqueue("down")),
    ];
    for (const rule of rules) assertSameSteps(enqueuing(rule), 100);
  });

  let count = 0;
  const late: Record<string, [(context: Untyped) => object | undefined, string]> = {
    "changes a list in place": [({ list }) => void list.pop(), "context.list in place"],
    "assigns what it counts outside": [() => ({ n: () => count++ }), "two results for context.n"],
  };
  for (const [name, [rule, text]] of Object.entries(late)) {
    it(`is refused if only in a late step it ${name}`, () => {
      const machine = enqueuing(({ context, enqueue }, length) => {
        const usual = { n: () => 1 };
        enqueue.assign(length === 50 ? { ...usual, ...rule(context) } : usual);
      });
      assertStringIncludes(refusalOf(machine, { internal: ["raised"] }), text);
    });
  }
});

describe("a rule is refused that only in a late step", () => {
  const rules: Record<string, [(args: Untyped) => unknown, string]> = {
    "reverses a list in place": [
      ({ context }) => void context.other.all.reverse(),
      "changes context.other in place",
    ],
    "renames a field in place": [
      ({ context: { other } }) => void (other.any = other.all, delete other.all),
      "changes context.other in place",
    ],
    "keeps a function": [() => [mustNotRun], "puts a function into context.list.0"],
  };
  for (const [name, [rule, text]] of Object.entries(rules)) {
    it(name, () => {
      const refusal = refusalOf(growing((args, length) => length === 50 ? rule(args) : undefined));
      assertStringIncludes(refusal, text);
      assertStringIncludes(refusal, "31 more");
    });
  }
});

describe("a late step", () => {
  it("that reads the unknown value leaves a property unknown", () => {
    const machine = growing(({ event }, length) =>
      length === 50 && event.isSet === true ? [] : undefined
    );
    assertEquals(verifyMachine(machine, { always: { any: () => true } }).verdict, "unknown");
  });

  it("that sends and hides its failure is still XState's", () => {
    const send = ({ self }: Untyped, length: number) => {
      try {
        if (length === 50) self.send({ type: "stop" });
      } catch { /* A user's rule may do that. */ }
    };
    const states = { a: { on: { stop: "b" } }, b: {} };
    const report = verifyMachine(growing(send, { initial: "a", states }), { internal: ["stop"] });
    assertEquals(report.charts[0]!.unreached, []);
  });

  const ending = (end: Untyped) =>
    growing(() => undefined, {
      initial: "a",
      states: { a: { on: { end: { actions: x.assign(end) } } } },
    });

  it("that adds a field leads to another state", () => {
    const machine = ending(({ context }: Untyped) => context.list.length === 60 ? { n: 1 } : {});
    assertEquals(verifyMachine(machine).states, 62);
  });

  it("does not repeat what an earlier one did to its actor", () => {
    const machine = ending(({ context, self }: Untyped) => {
      if (context.list.length < 30) self.stop();
      return {};
    });
    assertEquals(verifyMachine(machine).states, 61 + 30);
  });

  it("keeps two fields that hold one object", () => {
    const last = ({ context }: Untyped) => context.list.at(-1);
    const add = x.assign({ list: ({ context }) => [...context.list, {}] });
    const guard = ({ context }: Untyped) => context.list.length < 60;
    const on = { go: { guard, actions: [add, x.assign({ last })] } };
    const always = { same: (state: Untyped) => state.context.last === last(state) };
    const { verdict } = verifyMachine(machineOf({ context: { list: [] }, on }), { always });
    assertEquals(verdict, "holds");
  });
});

it("a promise has the input of its own run, whatever other runs gave it", () => {
  const input = ({ context }: Untyped) => context.list;
  const loading = { invoke: { id: "load", src: x.fromPromise(mustNotRun), input, onError: {} } };
  const add = x.assign({ list: ({ context }) => [...context.list, 1].slice(0, 3) });
  const states = { idle: { on: { add: { actions: add }, go: "loading" } }, loading };
  const same = ({ context, children: { load } }: Untyped) =>
    load?.getSnapshot().status !== "active" || load.getSnapshot().input === context.list;
  const machine = machineOf({ context: { list: [] }, states });
  assertEquals(verifyMachine(machine, { always: { same } }).verdict, "holds");
});

it("a list of actors holds those of its own run", () => {
  const job = x.fromPromise(mustNotRun);
  const start = x.assign({ jobs: ({ spawn }) => [spawn(job, { id: "job" })] });
  const go = (tag: string) => ({ target: "b", actions: [start, x.assign({ tags: [tag] })] });
  const machine = machineOf({ states: { a: { on: { x: go("x"), y: go("y") } }, b: {} } });
  const same = ({ context, children }: Untyped) => context.jobs?.[0] === children.job;
  const outcomes = { job: { done: [], error: [] } };
  assertEquals(verifyMachine(machine, { always: { same }, outcomes }).verdict, "holds");
});

it("a rule that throws only in a late step is a violation in that step only", () => {
  const report = verifyMachine(growing((_, length) => length === 50 ? mustNotRun() : undefined));
  assertEquals(report.unhandledErrors.map(({ run }) => run.path.length), [51]);
});

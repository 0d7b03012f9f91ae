import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  type AnyMachineSnapshot,
  assign,
  cancel,
  createActor,
  emit,
  enqueueActions,
  fromCallback,
  fromObservable,
  fromTransition,
  not,
  raise,
  sendParent,
  sendTo,
  spawnChild,
  stateIn,
  stopChild,
} from "xstate";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";
import { ModelError } from "../model_error.ts";
import { compareWithXState } from "../testing/random_machines.ts";
import {
  counter,
  loader,
  type LooseConfig,
  machineOf,
  mustNotRun,
  refusalOf,
} from "../testing/user_machines.ts";
import type { Untyped } from "./observed_machine.ts";
import { type MachineReport, verifyMachine } from "./verify_machine.ts";

const deadEnds = ({ deadEnds }: MachineReport) => deadEnds.map(({ run }) => run.path.join(" "));
const verdicts = ({ properties }: MachineReport) => properties.map(({ verdict }) => verdict);
const unreached = ({ charts }: MachineReport) => charts.flatMap(({ unreached }) => unreached);
const assumed = ({ assumptions }: MachineReport) => assumptions.join("\n");

it("random machines do what they do in plain XState", async () => {
  for (const seed of [5, 7]) assertEquals(await compareWithXState(seed, "actors"), true);
});

it("a wildcard is taken by an event that the development build of XState allows", () => {
  assertEquals(deadEnds(verifyMachine(machineOf({ states: { a: { on: { "*": "b" } }, b: {} } }))), [
    "(other)",
  ]);
});

describe("a promise", () => {
  it("ends either way, and is not run", () => {
    const report = verifyMachine(loader());
    assertEquals([report.states, report.transitions, deadEnds(report)], [3, 3, ["go load.done"]]);
  });

  it("brings each value that is offered, by its input if need be", () => {
    const machine = loader({
      input: 7,
      onDone: { target: "ready", actions: assign({ got: ({ event }) => event.output }) },
    });
    const report = verifyMachine(machine, {
      outcomes: { load: (input) => ({ done: [1, input], error: [] }) },
      always: { small: ({ context }) => context.got !== 7 },
    });
    assertEquals(report.properties[0]!.run!.path, ["go", "load.done(7)"]);
    assertEquals(report.charts[0]!.never, ["loading --load.error--> idle"]);
  });

  it("ends the machine where nothing handles its error", () => {
    const { verdict, unhandledErrors } = verifyMachine(loader({ onError: undefined }));
    assertEquals(verdict, "violated");
    assertEquals(unhandledErrors.map(({ run }) => run.path), [["go", "load.error"]]);
  });
});

describe("the unknown value", () => {
  it("takes a guard both ways, and the same way within a step", () => {
    const machine = loader({
      onDone: [{ guard: "isOk", target: "ready" }, { guard: not("isOk"), target: "idle" }],
    })
      .provide({ guards: { isOk: ({ event }: Untyped) => event.output.status === "ok" } });
    const report = verifyMachine(machine);
    assertEquals([deadEnds(report), report.charts[0]!.never], [["go load.done [isOk]"], []]);
    assertStringIncludes(assumed(report), "go both ways: isOk");
  });

  it("leaves a property that reads it unknown, but not one that reads the field beside it", () => {
    const machine = machineOf({
      context: { step: 1, name: "" },
      on: { type: { actions: assign({ step: 2, name: ({ event }) => event.text }) } },
    });
    const report = verifyMachine(machine, {
      always: {
        name: ({ context }) => context.name !== "root",
        step: ({ context }) => context.step < 3,
      },
    });
    assertEquals(verdicts(report), ["unknown", "holds"]);
    assertStringIncludes(assumed(report), "the data of type");
  });

  const isYes = ({ event }: Untyped) => event.answer === "yes";
  const keep = assign({ kept: ({ event }) => event.answer });
  const choices: Record<string, Untyped> = {
    "a field": assign({ isSet: isYes }),
    "an assign": assign((args) => ({ isSet: isYes(args) })),
    "a later assign": [keep, assign({ isSet: ({ context }) => context.kept === "yes" })],
    "a function for params": { type: "setIf", params: isYes },
    "a reader of params": { type: "setIf", params: ({ event }: Untyped) => event.answer },
    "a raise": raise((args: Untyped) => ({ type: isYes(args) ? "set" : "other" })),
    "a reducer": sendTo("reducer", ({ event }) => event),
    "a spread": assign(({ context, event }) => ({ ...context, ...event.fields })),
    "enqueueActions": enqueueActions((args) => isYes(args) && args.enqueue.assign({ isSet: true })),
    "a later enqueueActions": [
      keep,
      enqueueActions(({ context, enqueue }) =>
        context.kept === "yes" && enqueue.assign({ isSet: true })
      ),
    ],
  };
  for (const [name, actions] of Object.entries(choices)) {
    it(`proves nothing of what ${name} decides by it`, () => {
      const machine = machineOf({
        context: { isSet: false, kept: null },
        invoke: { id: "reducer", src: fromTransition((_, event) => isYes({ event }), false) },
        on: { go: { actions } },
      })
        .provide({
          actions: { setIf: assign({ isSet: (_, params: unknown) => params === true }) },
        });
      const always = { unset: ({ context }: Untyped) => !context.isSet };
      assertEquals(verifyMachine(machine, { always }).verdict, "unknown");
    });
  }

  it("is another one in another event of the same step", () => {
    const actions = raise(({ event }: Untyped) => ({ type: "next", answer: event.second }));
    const on = { go: { guard: "isYes", actions }, next: { guard: not("isYes"), target: "b" } };
    const machine = machineOf({ states: { a: { on }, b: {} } }).provide({ guards: { isYes } });
    assertEquals(deadEnds(verifyMachine(machine, { internal: ["next"] })), [
      "go [isYes, not isYes on next]",
    ]);
  });

  it("is gone once it is overwritten", () => {
    const actions = [keep, assign(({ context }) => ({ ...context, kept: null }))];
    assertEquals(
      verifyMachine(machineOf({ context: { kept: null }, on: { go: { actions } } })).states,
      1,
    );
  });

  it("proves nothing of a child that keeps it", () => {
    const machine = machineOf({
      invoke: { id: "c", src: machineOf({ on: { go: { actions: keep } } }) },
    });
    const always = {
      no: ({ children }: Untyped) => children.c.getSnapshot().context.kept !== "yes",
    };
    assertEquals(verifyMachine(machine, { always }).verdict, "unknown");
  });

  it("makes unknown what is computed from it", () => {
    const actions = assign({ sum: ({ context, event }) => context.sum + event.by });
    assertEquals(
      verifyMachine(machineOf({ context: { sum: 0 }, on: { add: { actions } } })).states,
      2,
    );
  });
});

describe("a guessed guard", () => {
  const is = (value: string) => ({ event }: Untyped) => event.output === value;

  it("marks a dead end, unless a run without guesses leads there too", () => {
    const onDone = ["yes", "no"].map((value) => ({ guard: is(value), target: "idle" }));
    const marks = (invoke: LooseConfig) =>
      verifyMachine(loader({ onDone, ...invoke })).deadEnds
        .map(({ run, isGuessed }) => [run.path[1]!.split(" ")[0], isGuessed]);
    assertEquals(marks({}), [["load.done", true]]);
    assertEquals(marks({ onError: {} }), [["load.error", false]]);
  });

  it("loses the answers with which a step never ends", () => {
    const report = verifyMachine(machineOf({
      context: { n: 0 },
      on: { count: { actions: assign({ n: ({ event }) => event.n }) } },
      states: {
        none: { always: { guard: ({ context }) => context.n > 0, target: "some" } },
        some: { always: { guard: ({ context }) => context.n === 0, target: "none" } },
      },
    }));
    assertEquals([report.verdict, report.states], ["holds", 3]);
    assertStringIncludes(assumed(report), "would never end: count [guard to some, guard to none]");
  });
});

describe("a violation with its path is", () => {
  const faults: Record<string, [LooseConfig, string, string]> = {
    "an event for a stopped child": [
      {
        on: { "link.*": { actions: sendTo("link", ({ event }) => event) } },
        states: { a: { invoke: { id: "link", src: counter(0) }, on: { go: "b" } }, b: {} },
      },
      "go link.retry",
      "Unable to send event to actor 'link'",
    ],
    "a guard that throws": [{ on: { go: { guard: mustNotRun } } }, "go", "throws: it was run"],
    "a child that cannot start": [
      { on: { go: { actions: spawnChild(machineOf({ id: "child", context: mustNotRun })) } } },
      "go",
      "its context (in child) throws",
    ],
  };
  for (const [name, [config, path, text]] of Object.entries(faults)) {
    it(name, () => {
      const { verdict, unhandledErrors: [first] } = verifyMachine(machineOf(config), {
        events: [{ type: "link.retry" }],
      });
      assertEquals([verdict, first!.run.path.join(" ")], ["violated", path]);
      assertStringIncludes(first!.error!, text);
    });
  }
});

describe("an input", () => {
  const order = machineOf({
    context: ({ input }) => ({ isLarge: input === "large" }),
    states: {
      a: { on: { go: [{ guard: ({ context }) => context.isLarge, target: "b" }, "c"] } },
      b: {},
      c: {},
    },
  });

  it("that is read but not given is an assumption", () => {
    const onEntry = machineOf({ entry: assign({ n: ({ event }) => event.input ?? 0 }) });
    const machines = [order, onEntry, machineOf({ context: () => ({}) })];
    assertEquals(machines.map((one) => assumed(verifyMachine(one)).includes("the input")), [
      true,
      true,
      false,
    ]);
  });

  it("is each of those that are offered", () => {
    const report = verifyMachine(order, {
      inputs: ["large", "small"],
      always: { neverC: (state) => !state.matches("c") },
      sometimes: { c: (state) => state.matches("c") },
    });
    assertEquals([verdicts(report), unreached(report)], [["violated", "holds"], []]);
    assertEquals(report.properties[0]!.run!.input, '"small"');
  });
});

describe("a delay", () => {
  it("may run out before an event or not, but never before a shorter one of its state", () => {
    const report = verifyMachine(machineOf({
      states: {
        waiting: { after: { 10: "late", 20: "later" }, on: { go: "early" } },
        late: {},
        later: {},
        early: {},
      },
    }));
    assertEquals([deadEnds(report), unreached(report)], [["go", "waiting.after(10)"], ["later"]]);
  });

  it("outlives its state unless it is cancelled", () => {
    const reached = (actions: Untyped) =>
      verifyMachine(
        machineOf({
          states: {
            a: {
              entry: raise({ type: "ring" }, { delay: 5, id: "bell" }),
              always: { target: "b", actions },
            },
            b: { on: { ring: "c" } },
            c: {},
          },
        }),
        { internal: ["ring"] },
      );
    assertEquals(deadEnds(reached([])), ["delayed(ring)"]);
    assertEquals(unreached(reached([cancel("bell")])), ["c"]);
    // As in XState, a second timer with the same id makes the first timer uncancellable.
    const again = raise({ type: "ring" }, { delay: 5, id: "bell" });
    assertEquals(unreached(reached([again, cancel("bell")])), []);
  });

  it("cannot be cancelled once an older one with its id has run out", () => {
    const machine = machineOf({
      entry: ["first", "second"].map((type) => raise({ type }, { delay: 5, id: "bell" })),
      states: {
        a: { on: { first: "b" } },
        b: { entry: cancel("bell"), on: { second: "c" } },
        c: {},
      },
    });
    assertEquals(unreached(verifyMachine(machine, { internal: ["*"] })), []);
  });
});

describe("a child", () => {
  const echo = machineOf({ id: "echo", on: { ping: { actions: sendParent({ type: "pong" }) } } });

  it("ends in a move of its own, with its output, before anything else can happen", () => {
    const src = machineOf({
      id: "child",
      states: { one: { on: { step: "two" } }, two: { type: "final" } },
      output: 5,
    });
    const report = verifyMachine(machineOf({
      states: {
        working: {
          invoke: { src, onDone: { guard: ({ event }) => event.output === 5, target: "end" } },
          on: { poke: {} },
        },
        end: {},
      },
    }));
    assertEquals([report.states, report.transitions, deadEnds(report)], [3, 3, [
      "child.step child.done",
    ]]);
  });

  it("answers within the step, found by its systemId", () => {
    const machine = machineOf({
      invoke: { src: echo, systemId: "far" },
      states: {
        idle: { on: { go: "asking" } },
        asking: {
          entry: sendTo(({ system }) => system.get("far"), { type: "ping" }),
          on: { pong: "answered" },
        },
        answered: {},
      },
    });
    assertEquals(deadEnds(verifyMachine(machine, { internal: ["echo.*", "pong"] })), ["go"]);
    assertStringIncludes(assumed(verifyMachine(machine)), "from outside, too: ping");
  });

  it("is spawned and stopped again and again in two states", () => {
    const report = verifyMachine(
      machineOf({
        context: { ref: null },
        states: {
          off: { on: { go: "on" } },
          on: {
            entry: assign({ ref: ({ spawn }) => spawn(echo) }),
            exit: [stopChild(({ context }) => context.ref), assign({ ref: null })],
            on: { pong: "off" },
          },
        },
      }),
      { internal: ["pong"] },
    );
    assertEquals([report.states, report.complete, deadEnds(report)], [2, true, []]);
  });

  it("may be made by a function, and fail before its first state", () => {
    const entry = assign({ ref: ({ spawn }) => spawn(machineOf({ context: mustNotRun })) });
    const machine = machineOf({
      states: { a: { on: { go: "b" } }, b: { entry, on: { "xstate.error.*": "c" } }, c: {} },
    });
    assertEquals(deadEnds(verifyMachine(machine)), ["go"]);
  });

  it("may throw to a parent that handles it", () => {
    const src = machineOf({ id: "child", on: { fail: { actions: assign(mustNotRun) } } });
    const machine = machineOf({ states: { a: { invoke: { src, onError: "b" } }, b: {} } });
    assertEquals(deadEnds(verifyMachine(machine)), ["child.fail"]);
  });

  it("sends what is offered if it is a callback, and only while it lives", () => {
    const report = verifyMachine(
      machineOf({
        states: {
          a: { invoke: { id: "clock", src: fromCallback(mustNotRun) }, on: { tick: "b" } },
          b: { on: { tick: "c" } },
          c: {},
        },
      }),
      { outcomes: { clock: { sends: [{ type: "tick" }] } } },
    );
    assertEquals([deadEnds(report), unreached(report)], [["clock.sends.tick"], ["c"]]);
  });

  it("shows its snapshots if it is an observable or a reducer", () => {
    const watching = (src: Untyped) =>
      machineOf({
        states: {
          a: {
            invoke: {
              id: "n",
              src,
              onDone: "ended",
              onSnapshot: { guard: ({ event }) => event.snapshot.context === 2, target: "two" },
            },
            on: { more: { actions: sendTo("n", { type: "more" }) } },
          },
          two: {},
          ended: {},
        },
      });
    const outcomes = { n: { next: [1, 2] } };
    assertEquals(deadEnds(verifyMachine(watching(fromObservable(mustNotRun)), { outcomes })), [
      "n.next(2)",
      "n.done",
    ]);
    assertEquals(deadEnds(verifyMachine(watching(fromTransition((n) => n + 1, 0)))), ["more more"]);
  });
});

describe("a state", () => {
  it("includes what a history remembers", () => {
    const report = verifyMachine(machineOf({
      states: {
        off: { on: { power: "on.last" } },
        on: {
          initial: "x",
          on: { power: "off" },
          states: { x: { on: { go: "y" } }, y: {}, last: { type: "history" } },
        },
      },
    }));
    // Without history: off, x, y. With history x: off, x, y. With history y: off, y.
    assertEquals(report.states, 8);
  });

  it("has sets whose order counts only if it is said to", () => {
    const actions = assign({
      seen: ({ context, event }) => new Set([...context.seen, event.type]),
    });
    const machine = machineOf({
      context: { seen: new Set(), by: new Map([[1, /a/]]) },
      on: { a: { actions }, b: { actions }, c: { actions } },
    });
    assertEquals(
      [verifyMachine(machine).states, verifyMachine(machine, { ordered: true }).states],
      [8, 16],
    );
    assertStringIncludes(assumed(verifyMachine(machine, { ordered: false })), "order within");
  });

  it("includes the order of a set or an object that is used as a queue", () => {
    const queues: Untyped[] = [
      [new Set(), (all: Set<string>, one: string) => new Set(all).add(one), Array.from],
      [{}, (all: object, one: string) => ({ ...all, [one]: true }), Object.keys],
    ];
    for (const [queue, add, items] of queues) {
      const actions = assign({ queue: ({ context, event }) => add(context.queue, event.type) });
      const machine = machineOf({ context: { queue }, on: { a: { actions }, b: { actions } } });
      const always = { sorted: ({ context }: Untyped) => `${items(context.queue)}` !== "b,a" };
      assertEquals(verifyMachine(machine, { always }).properties[0]!.run?.path, ["b", "a"]);
    }
  });

  it("includes the order in which regions try their `always`", () => {
    const region = (name: string) => ({
      initial: "out",
      states: {
        out: { on: { [name]: "in" } },
        in: { always: { guard: "isOpen", target: `#m.${name}Wins` } },
      },
    });
    const machine = machineOf({
      context: { isOpen: false },
      states: {
        race: {
          type: "parallel",
          states: { a: region("a"), b: region("b") },
          on: {
            open: {
              guard: stateIn({ race: { a: "in", b: "in" } }),
              actions: assign({ isOpen: true }),
            },
          },
        },
        aWins: {},
        bWins: {},
      },
    }).provide({ guards: { isOpen: ({ context }: Untyped) => context.isOpen } });
    assertEquals(deadEnds(verifyMachine(machine)), ["a b open", "b a open"]);
  });
});

describe("a custom action", () => {
  it("is not run, though it is enqueued", () => {
    const actions = enqueueActions(({ enqueue }) => {
      enqueue(mustNotRun);
      enqueue(emit({ type: "told" }));
      enqueue.assign({ n: 1 });
    });
    const report = verifyMachine(
      machineOf({ entry: "mail", on: { go: { actions } } }).provide({
        actions: { mail: mustNotRun },
      }),
    );
    assertEquals(report.states, 2);
    assertStringIncludes(assumed(report), "mail, inline functions");
  });

  it("that sends is run only if it is listed", () => {
    const machine = machineOf({ states: { a: { entry: "push", on: { go: "b" } }, b: {} } })
      .provide({ actions: { push: ({ self }) => self.send({ type: "go" }) } });
    assertEquals(verifyMachine(machine, { runActions: ["push"] }).states, 1);
    assertEquals(verifyMachine(machine).states, 2);
  });
});

describe("a property", () => {
  it("has a shortest run", () => {
    const report = verifyMachine(counter(3), {
      always: { low: ({ context }) => context.n < 2, bounded: ({ context }) => context.n <= 3 },
      sometimes: { full: ({ context }) => context.n === 3, over: ({ context }) => context.n > 3 },
    });
    assertEquals(verdicts(report), ["violated", "holds", "holds", "violated"]);
    assertEquals(report.properties.map(({ run }) => run?.path.length), [
      2,
      undefined,
      3,
      undefined,
    ]);
  });

  it("does not come true where a promise fails for ever, unless its success is fair", () => {
    const eventually = { ready: (state: AnyMachineSnapshot) => state.matches("ready") };
    const { path, cycleFrom } = verifyMachine(loader(), { eventually }).properties[0]!.run!;
    assertEquals([path, cycleFrom], [["go", "load.error"], 0]);
    assertEquals(verifyMachine(loader(), { eventually, fair: ["load.done"] }).verdict, "holds");
    assertThrows(
      () => verifyMachine(loader(), { eventually, fair: ["lod"] }),
      ModelError,
      "no such move",
    );
  });

  it("does not come true where a retry leads back to the very same state", () => {
    const machine = loader({ onError: { target: "loading", reenter: true } });
    const eventually = { ready: (state: AnyMachineSnapshot) => state.matches("ready") };
    assertEquals(verifyMachine(machine, { eventually }).properties[0]!.run?.path, [
      "go",
      "load.error",
    ]);
    assertEquals(verifyMachine(machine, { eventually, fair: ["load.done"] }).verdict, "holds");
  });

  it("is unknown where the search is cut short, or it may come true beyond the bounds", () => {
    const far = { far: ({ context }: AnyMachineSnapshot) => context.n > 50 };
    const properties = { always: { any: () => true }, sometimes: far, eventually: far };
    const cut = verifyMachine(counter(Infinity), { ...properties, maxStates: 10 });
    assertEquals([verdicts(cut), cut.growing], [["unknown", "unknown", "unknown"], "context.n"]);
    const bounded = verifyMachine(counter(Infinity), {
      ...properties,
      within: ({ context }) => context.n < 5,
    });
    assertEquals([verdicts(bounded), bounded.states, bounded.deadEnds], [
      ["holds", "unknown", "unknown"],
      5,
      [],
    ]);
  });

  it("is checked on a system, too", () => {
    const report = verifyMachine(twoPhaseCommit(3), {
      always: { none: (state) => !state.local("rm1").matches("committed") },
    });
    assertEquals([report.states, report.verdict], [288, "violated"]);
  });
});

describe("a machine is explored that", () => {
  const states: Record<string, LooseConfig> = {
    "keeps the snapshot of a child": {
      invoke: {
        src: counter(1),
        onSnapshot: { target: "b", actions: assign({ last: ({ event }) => event.snapshot }) },
      },
    },
    "clones its context in a guard": {
      on: { go: { guard: ({ context }) => structuredClone(context), target: "b" } },
    },
    "sends to an actor outside, later": {
      on: {
        go: { target: "b", actions: sendTo(createActor(counter(1)), { type: "up" }, { delay: 1 }) },
      },
    },
    "expects any error": {
      invoke: { src: fromCallback(mustNotRun) },
      on: { "xstate.error.*": "b" },
    },
  };
  for (const [name, a] of Object.entries(states)) {
    it(name, () => assertEquals(unreached(verifyMachine(machineOf({ states: { a, b: {} } }))), []));
  }
});

describe("a refusal names the place of", () => {
  const on = (actions: Untyped) =>
    machineOf({ context: { list: [] }, states: { a: { on: { go: { actions } } } } });
  const where = 'Machine "m", state "a": the assign of a --go--> a ';
  const refusals = {
    "a function": [
      on(assign({ list: [{ call: () => {} }] })),
      `${where}puts a function into context.list.0.call`,
    ],
    "a socket": [
      on(assign({ to: () => new (class IpcSocket {})() })),
      `${where}puts an IpcSocket into context.to`,
    ],
    "a change in place": [
      on(assign({ list: ({ context }) => (context.list.push(1), context.list) })),
      `${where}changes context.list in place`,
    ],
    "a change in place before another action": [
      on([assign(({ context }) => (context.list[0] = 1, {})), raise({ type: "other" })]),
      `${where}changes context.list in place`,
    ],
    "a change in place of what the same step has assigned": [
      on([assign({ n: 0 }), assign(({ context }) => (context.n++, {}))]),
      `${where}changes context.n in place`,
    ],
    "a step without end": [on(raise({ type: "go" })), "never ends"],
    "a missing guard": [machineOf({ on: { go: { guard: "isOk", actions: "a" } } }), 'needs "isOk"'],
    "a missing child": [on(spawnChild("kid")), 'needs "kid"'],
    "a missing parent": [on(sendParent({ type: "x" })), "It has no parent"],
    "a getter that throws": [
      machineOf({
        context: {
          o: {
            get n() {
              return mustNotRun();
            },
          },
        },
      }),
      "a getter in context.o",
    ],
    "a missing actor": [loader({ src: "fetch" }), 'state "loading": its invoke needs "fetch"'],
    "a rule that trips over the unknown value": [
      on(assign(({ context, event }) => context.list[event.at].fields)),
      "offer values",
    ],
    "a rule that throws because of a comparison with the unknown value": [
      on([
        assign({ kept: ({ event }) => event.kind }),
        assign(({ context }) => context.kept === "known" ? {} : mustNotRun()),
      ]),
      "offer values",
    ],
    "a missing input of the first event": [
      machineOf({ entry: assign(({ event }) => event.input.all) }),
      'without an "input"',
    ],
    "a missing input": [
      machineOf({ context: ({ input }) => ({ n: input.n }) }),
      'without an "input"',
    ],
  } as const;
  for (const [name, [machine, text]] of Object.entries(refusals)) {
    it(name, () => assertStringIncludes(refusalOf(machine), text));
  }

  it("a property that changes the state", () => {
    const always = { a: ({ context }: Untyped) => context.list.push(1) > 0 };
    assertStringIncludes(refusalOf(on([]), { always }), 'always "a" changes context.list in place');
  });

  it("a specification that would check nothing", () => {
    assertStringIncludes(refusalOf(counter(1), { allways: {} }), 'There is no "allways"');
    assertStringIncludes(refusalOf(counter(1), { always: () => true }), '"always" must look like');
    assertStringIncludes(
      refusalOf(counter(1), { always: { a: () => Promise.resolve(false) } }),
      "true or false",
    );
  });
});

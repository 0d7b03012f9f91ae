import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, enqueueActions, fromTransition, raise, sendTo, spawnChild } from "xstate";
import { explore } from "../breadth_first_search.ts";
import { livenessChecker } from "../liveness/check_liveness.ts";
import { ModelError } from "../model_error.ts";
import { simulate } from "../simulate.ts";
import { growing, type LooseConfig, machineOf, refusalOf } from "../testing/user_machines.ts";
import { watchImpureFunctions } from "./impurity.ts";
import { verifyMachine } from "./verify_machine.ts";

const going = (go: LooseConfig) => machineOf({ states: { a: { on: { go } } } });

describe("a rule is refused, whatever its luck, that", () => {
  let next = 0;
  const unwatched = { now: Date.now, random: Math.random };
  const restore = watchImpureFunctions();
  const { now } = Date;
  restore();
  const rules: Record<string, [LooseConfig, string]> = {
    "reads the year": [
      { actions: assign(() => ({ n: 1, year: new Date().getFullYear() })) },
      'Machine "m", state "a": the assign of a --go--> a reads the clock (Date) for context.year.',
    ],
    "is the clock itself": [{ actions: assign({ at: Date.now }) }, "(Date.now) for context.at"],
    "has the clock by another name": [
      { guard: () => now() > 0, target: "a" },
      "the guard of a --go--> a reads",
    ],
    "has a copy of the clock that was never watched": [
      { actions: assign({ at: () => unwatched.now() }) },
      "the assign of a --go--> a gives two results for context.at",
    ],
    "puts what such a copy says into a delayed event": [
      { actions: raise(() => ({ type: "ring", at: unwatched.now() }), { delay: 1 }) },
      "a rule of the move go gives two results when asked twice",
    ],
    "tosses a coin that was never watched": [
      { guard: () => unwatched.random() < 0.5, target: "a" },
      "the guard of a --go--> a gives two results",
    ],
    "formats today": [
      { actions: assign({ day: () => new Intl.DateTimeFormat("en").format() }) },
      "reads the clock (Intl.DateTimeFormat) for context.day",
    ],
    "draws, and nearly always the same": [
      { guard: () => Math.random() < 1e-9, target: "a" },
      "draws at random",
    ],
    "only decides whether an event is ignored": [
      { guard: () => Math.random() < 0 },
      "the guard of a --go--> a draws at random",
    ],
    "draws with node:crypto": [
      {
        guard: () => globalThis.process.getBuiltinModule("node:crypto").randomInt(1e9) > 0,
        target: "a",
      },
      "draws at random (node:crypto.randomInt)",
    ],
    "is a first context, which provide() cannot replace": [
      { actions: spawnChild(machineOf({ context: () => ({ at: Date.now() }) })) },
      'for context.at. Let "input" bring the value',
    ],
    "makes an id": [
      { actions: assign({ n: 1, id: () => crypto.randomUUID() }) },
      "for context.id.",
    ],
    "names a child": [{
      actions: assign({
        ref: ({ spawn }) => spawn(machineOf({ context: () => ({}) }), { id: `${Math.random()}` }),
      }),
    }, "for context.ref."],
    "only enqueues": [
      { actions: enqueueActions(() => void performance.now()) },
      "the enqueueActions of",
    ],
    "enqueues the time": [
      { actions: enqueueActions(({ enqueue }) => enqueue.assign({ at: Date.now() })) },
      "the enqueueActions of a --go--> a reads the clock (Date.now) for context.at.",
    ],
    "keeps a getter": [
      {
        actions: assign({
          die: () => Object.defineProperty({}, "n", { enumerable: true, get: Math.random }),
        }),
      },
      "draws at random (Math.random) for context.die.",
    ],
    "marks the time": [{ guard: () => performance.mark("m").startTime < 0 }, "(performance.mark)"],
    "assigns in a guard": [
      { guard: ({ context }) => context.n = 1 },
      "the guard of a --go--> a changes context.n in place",
    ],
    "counts outside while it enqueues": [
      { actions: enqueueActions(({ enqueue }) => enqueue.assign({ id: next++ })) },
      "the enqueueActions of a --go--> a gives two results for context.id",
    ],
    "is a reducer": [
      {
        actions: [
          spawnChild(fromTransition(() => now(), 0), { id: "n" }),
          sendTo("n", { type: "x" }),
        ],
      },
      'its actor "n" reads the clock',
    ],
    "counts outside": [{ actions: assign({ id: () => next++ }) }, "two results for context.id"],
  };
  for (const [name, [go, text]] of Object.entries(rules)) {
    it(name, () => {
      for (let run = 0; run < 10; run++) assertStringIncludes(refusalOf(going(go)), text);
    });
  }
});

it("a rule is refused that is impure only in a late step, or only once", () => {
  const late = (rule: () => unknown) =>
    refusalOf(growing((_, length) => length === 50 ? rule() : undefined));
  assertStringIncludes(late(() => [Date.now()]), "reads the clock (Date.now) for context.list");
  let isFirst = true;
  const once = () => void (isFirst &&= Math.random() > 1);
  assertStringIncludes(late(once), "the assign of m --go--> m draws at random");
});

it("a rule prints nothing", () => {
  const { log } = console;
  const printed: unknown[] = [];
  console.log = (text) => printed.push(text);
  try {
    verifyMachine(going({ guard: () => (console.log("asked"), true), target: "a" }), {
      onProgress: () => console.log("progress"),
    });
  } finally {
    console.log = log;
  }
  assertEquals(printed, ["progress"]);
});

describe("the clock", () => {
  it("is not read by a given date, nor by an action that is not run", () => {
    const actions = [
      assign({ at: () => new Date(5), day: () => new Intl.DateTimeFormat("en").format(5) }),
      {
        type: "log",
        params: () => Date.now(),
      },
    ];
    assertEquals(verifyMachine(going({ actions })).states, 2);
  });

  it("is still the constructor of dates", () => {
    const guard = () => new Date(5).constructor === Date;
    assertEquals(verifyMachine(going({ guard, target: "a" })).transitions, 1);
  });

  it("is the real one again after a refusal", () => {
    const functions = () => [Date, Date.now, Math.random, performance.now, setTimeout];
    const before = functions();
    refusalOf(going({ actions: assign({ at: Date.now }) }));
    assertEquals(functions(), before);
  });
});

it("a system is refused by every search if a rule reads the clock, which a report of progress may", () => {
  const system = (isLate: () => boolean) => ({
    name: "s",
    actors: { one: going({ actions: assign({ n: 1, isLate }) }) },
    moves: [{ name: "go", plan: () => [{ to: "one", event: { type: "go" } }] }],
  });
  for (const search of [explore, livenessChecker, simulate, verifyMachine]) {
    const text = 'Machine "m", state "a": the assign of a --go--> a';
    const { message } = assertThrows(() => search(system(() => Date.now() > 0)), ModelError, text);
    assertStringIncludes(message, "reads the clock (Date.now) for context.isLate.");
    search(system(() => true), {
      onProgress: () => Date.now(),
      ...search === simulate && { steps: 300 },
    });
  }
});

it("an enqueueActions is refused that reads the clock only in a late step", () => {
  const actions = enqueueActions(({ context: { list }, enqueue }) => {
    if (list.length === 50) Date.now();
    enqueue.assign({ list: [...list, 1].slice(0, 60) });
  });
  const machine = machineOf({ context: { list: [] }, on: { go: { actions } } });
  assertStringIncludes(refusalOf(machine), "the enqueueActions of m --go--> m reads the clock");
});

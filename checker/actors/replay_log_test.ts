import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, fromPromise, raise, sendParent, sendTo } from "xstate";
import { counters } from "../examples/counters.ts";
import type { Event } from "../system.ts";
import { counter, machineOf, mustNotRun } from "../testing/user_machines.ts";
import type { Untyped } from "./observed_machine.ts";
import { replayLog } from "./replay_log.ts";

const logOf = (...events: (string | Event)[]) =>
  events.map((event) => ({ event: typeof event === "string" ? { type: event } : event }));

const shop = machineOf({
  states: {
    cart: { on: { pay: "paying" } },
    paying: {
      invoke: {
        id: "charge",
        src: fromPromise(mustNotRun),
        onDone: [{ guard: "isPaid", target: "paid" }, "cart"],
        onError: "cart",
      },
    },
    paid: { on: { ship: "shipped" } },
    shipped: { type: "final" },
  },
}).provide({ guards: { isPaid: ({ event }: Untyped) => event.output.ok } });

describe("a log", () => {
  it("is explained by the hidden moves that a later event needs", () => {
    const { verdict, hidden } = replayLog(shop, logOf("pay", "pay", "ship"));
    assertEquals([verdict, hidden], ["holds", [{ move: "charge.done [not isPaid]", before: 1 }, {
      move: "charge.done [isPaid]",
      before: 2,
    }]]);
  });

  it("is held to the output that it shows", () => {
    const log = (ok: boolean) =>
      logOf("pay", { type: "xstate.done.actor.charge", output: { ok } }, "ship");
    assertEquals(replayLog(shop, log(true)).verdict, "holds");
    const { index, possible, missing } = replayLog(shop, log(false)).refused!;
    assertEquals([index, possible, missing], [2, ["pay"], ["pay", "charge.done [isPaid]"]]);
  });

  it("may be a list of the events themselves", () => {
    assertEquals(replayLog(shop, [{ type: "pay" }, { event: { type: "ship" } }]).verdict, "holds");
    assertEquals(replayLog(shop, [{ type: "ship" }]).verdict, "violated");
  });

  it("is told from which of many states the nearest miss begins", () => {
    const next = (i: number) => i < 7 ? { after: { 1: `s${i + 1}` } } : { on: { open: "opened" } };
    const waits = Array.from({ length: 8 }, (_, i) => [`s${i}`, next(i)]);
    const states = { ...Object.fromEntries(waits), opened: { on: { enter: "s0" } } };
    const refused = replayLog(machineOf({ states }), logOf("enter")).refused!;
    assertEquals(
      [refused.states.length, refused.moreStates, refused.missing, refused.missingFrom![0]!.state],
      [5, 3, ["open"], "s7"],
    );
  });

  it("is told what stands in the way: a guard, another state, the end, another actor", () => {
    const obstacles = [
      replayLog(counter(1), logOf("up", "up")),
      replayLog(shop, [{ event: { type: "pay" }, state: "paid" }]),
      replayLog(shop, logOf("pay", "ship", "ship")),
      replayLog(shop, [{ event: { type: "pay" }, actor: "till" }]),
    ].map(({ refused }) => refused?.obstacle);
    assertEquals(obstacles, [
      "it is refused by isBelowLimit",
      "it leads to paying, not to paid",
      "the machine has ended",
      "no machine named till is running",
    ]);
  });

  it("may show what actors send each other, once", () => {
    const src = machineOf({ id: "echo", on: { ping: { actions: sendParent({ type: "pong" }) } } });
    const machine = machineOf({
      invoke: { id: "echo", src },
      on: { go: { actions: sendTo("echo", { type: "ping" }) } },
    });
    const { refused } = replayLog(machine, logOf("go", "go", "ping", "pong", "pong"), {
      internal: ["p*"],
    });
    assertEquals(refused?.index, 4);
  });

  it("gets many hidden moves, and is unknown where they have no end", () => {
    const tick = {
      target: "a",
      reenter: true,
      actions: assign({ n: ({ context }) => context.n + 1 }),
    };
    const machine = machineOf({
      context: { n: 0 },
      states: {
        a: {
          after: { 1: tick },
          on: { at: { guard: ({ context, event }) => context.n === event.n, target: "b" } },
        },
        b: {},
      },
    });
    assertEquals(replayLog(machine, logOf({ type: "at", n: 30 })).hidden.length, 30);
    assertEquals(replayLog(machine, logOf({ type: "at", n: -1 })).verdict, "unknown");
  });

  it("may have an event from outside while a delayed one of that type waits", () => {
    const machine = machineOf({
      entry: raise({ type: "tick" }, { delay: 1 }),
      states: { a: { on: { tick: { guard: ({ event }) => event.isMine, target: "b" } } }, b: {} },
    });
    const log = [{ event: { type: "tick", isMine: true }, state: "b" }];
    const { verdict, hidden } = replayLog(machine, log);
    assertEquals([verdict, hidden], ["holds", []]);
  });

  it("of a system names its moves", () => {
    const system = counters(2, 1);
    const [first, second] = system.moves.map(({ name }) => name);
    const { index, possible } = replayLog(system, logOf(first!, first!)).refused!;
    assertEquals([index, possible], [1, [second]]);
  });
});

Deno.test("a log is allowed if any of the inputs allows it", () => {
  const machine = machineOf({
    context: ({ input }) => ({ n: input }),
    states: { a: { on: { go: { guard: ({ context }) => context.n > 1, target: "b" } } }, b: {} },
  });
  const verdictWith = (...inputs: number[]) => replayLog(machine, logOf("go"), { inputs }).verdict;
  assertEquals([verdictWith(0, 2), verdictWith(0, 1)], ["holds", "violated"]);
});

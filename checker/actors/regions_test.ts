import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, createActor, createMachine, enqueueActions, stateIn } from "xstate";
import { compareWithXState } from "../testing/random_machines.ts";
import { type LooseConfig, machineOf } from "../testing/user_machines.ts";
import { MachineSpace } from "./machine_space.ts";
import type { Untyped } from "./observed_machine.ts";
import { textOf } from "./value_text.ts";
import { verifyMachine } from "./verify_machine.ts";

/** A region that `event` toggles. `going` extends the off-to-on transition, `on` the on state. */
function toggle(event: string, going: LooseConfig = {}, on: LooseConfig = {}): LooseConfig {
  return {
    initial: "off",
    states: {
      off: { tags: `not ${event}`, on: { [event]: { target: "on", ...going } } },
      on: { id: event, on: { [event]: "off" }, ...on },
    },
  };
}

/**
 * A parallel machine with the regions `a` and `b`. By default, the event `b` toggles region `b`.
 */
function both(a: LooseConfig, b = toggle("b"), more: LooseConfig = {}): LooseConfig {
  return { initial: undefined, type: "parallel", context: { n: 0 }, states: { a, b }, ...more };
}

/** Asserts that each event leads from each state to the same state as in a real XState actor. */
function assertAsXState(config: LooseConfig): void {
  const machine = machineOf(config);
  const space = new MachineSpace(machine, "m", { runActions: true });
  const seen = ({ status, value, context, tags }: Untyped) =>
    textOf([status, value, context, tags]);
  const paths: string[][] = [[]];
  for (let at = 0; at < space.size; at++) {
    const next = new Map<string, number>();
    space.expand(at, (move, to) => next.set(space.moves[move]!, to));
    for (const event of machine.events.filter((type) => !type.startsWith("xstate."))) {
      const [to, path] = [next.get(event) ?? at, [...paths[at]!, event]];
      paths[to] ??= path;
      const actor = createActor(machine).start();
      for (const type of path) if (actor.getSnapshot().status === "active") actor.send({ type });
      assertEquals(seen(space.view(to)), seen(actor.getSnapshot()), path.join(" "));
    }
  }
}

it("XState is asked for a step of one region once, whatever the others are in", () => {
  let asked = 0;
  const actions = () => void asked++;
  const states = Object.fromEntries([..."abcdef"].map((one) => [one, toggle(one, { actions })]));
  const outer = { initial: "inner", states: { inner: { type: "parallel", states } } };
  const machine = createMachine({ type: "parallel", states: { outer } } as never);
  const report = verifyMachine(machine, { runActions: true });
  // A transition runs twice on first use, to check that it is deterministic.
  assertEquals([report.states, report.transitions, asked], [64, 6 * 64, 2 * 6]);
});

it("a region waits for an internal event only in the states that it reaches", () => {
  const waiting = { on: { reached: {} } }, never = { on: { unreached: {} } };
  const a = { initial: "off", states: { off: { on: { a: "waiting" } }, waiting, never } };
  const { assumptions } = verifyMachine(machineOf(both(a)), { internal: ["reached", "unreached"] });
  assertEquals(assumptions, ['nothing sends these "internal" events: reached']);
});

it("random regions do what they do in plain XState", async () => {
  for (const seed of [0, 1]) assertEquals(await compareWithXState(seed, "regions"), true);
});

describe("a step depends on another region", () => {
  const isOn = (snapshot: Untyped) => Number(snapshot.matches({ b: "on" }));
  const settingOneTo = (next: (n: number) => number) => ({
    guard: ({ context }: Untyped) => context.n === 1,
    actions: assign({ n: ({ context }) => next(context.n) }),
  });
  const final = { type: "final", on: {} };
  const configs: Record<string, LooseConfig> = {
    "that it names in stateIn": both(toggle("a", { guard: stateIn({ b: "on" }) })),
    "that it names by an id": both(toggle("a", { guard: stateIn("#b") })),
    "that it checks": both(toggle("a", {
      actions: enqueueActions(({ check, enqueue }) =>
        enqueue.assign({ n: Number(check(stateIn("b.on"))) })
      ),
    })),
    "that it reads in the snapshot": both(
      toggle("a", { actions: assign({ n: ({ self }) => isOn(self.getSnapshot()) }) }),
    ),
    "that an observer sees": both(
      toggle("a", {
        actions: ({ self }) =>
          self.observers.size > 0 ||
          self.subscribe((snapshot: Untyped) => snapshot.context.n = isOn(snapshot)),
      }),
      toggle("b"),
      { context: () => ({ n: 0 }) },
    ),
    "that `reenter` resets": both({ ...toggle("a"), on: { c: { target: ".on", reenter: true } } }),
    "that may be done": both(toggle("a", {}, final), toggle("b", {}, final)),
    "that has `always`": both(
      toggle("a"),
      toggle("b", {}, { always: { guard: stateIn("#a"), target: "off" } }),
    ),
    "whose place among the states decides which `always` comes first": both(
      toggle("a"),
      { ...toggle("b"), always: settingOneTo((n) => n + 1) },
      {
        always: settingOneTo((n) => n * 10),
        on: { c: { actions: assign({ n: 1 }) } },
      },
    ),
    "that lies within it": both(both(toggle("a"), toggle("c"))),
    "that a history state enters without leaving it": {
      states: {
        all: both(toggle("a", { target: "#h" })),
        h: { id: "h", type: "history", target: "all.a.on" },
      },
    },
  };
  for (const [name, config] of Object.entries(configs)) it(name, () => assertAsXState(config));
});

it("a timer that outlives its state is no move of that state", () => {
  // The history state enters `b.off` a second time, so XState can no longer cancel its first timer.
  const b = { initial: "off", states: { off: { after: { 5: {} }, on: { b: "on" } }, on: {} } };
  const a = { initial: "off", states: { off: { on: { a: "#h" } }, on: {} } };
  const h = { id: "h", type: "history", target: "all.a.on" };
  const space = new MachineSpace(machineOf({ states: { all: both(a, b), h } }), "m", {});
  for (let at = 0; at < space.size; at++) {
    const moves: string[] = [];
    space.expand(at, (move) => moves.push(space.moves[move]!));
    const isOff = space.view(at)._nodes.some(({ id }) => id === "m.all.b.off");
    assert(!moves.some((move) => move.includes(isOff ? "delayed" : ".after(")), `${moves}`);
  }
  assert(space.moves.some((move) => move.startsWith("delayed")));
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import { assign, enqueueActions, raise, sendParent, sendTo, spawnChild } from "xstate";
import { type LooseConfig, machineOf, refusalOf } from "../testing/user_machines.ts";
import { verifyMachine } from "./verify_machine.ts";

/** The shortest path to the state `goal`, to which the internal event `hit` leads. */
function pathToGoal(states: LooseConfig): string | undefined {
  const machine = machineOf({ states: { ...states, goal: {} }, on: { hit: ".goal" } });
  const report = verifyMachine(machine, {
    internal: ["hit"],
    sometimes: { goal: (state) => state.matches("goal") },
  });
  return report.properties[0]!.run?.path.join(" ");
}

const HIT = { type: "hit" };

it("a timer tells states apart", () => {
  const on = { skip: "b", arm: { target: "b", actions: raise(HIT, { delay: 1 }) } };
  assertEquals(pathToGoal({ a: { on }, b: {} }), "arm delayed(hit)");
});

it("a systemId tells states apart, and comes back with its state", () => {
  const child = machineOf({});
  const start = (options: object) => ({
    target: "b",
    actions: spawnChild(child, { id: "c", ...options }),
  });
  const actions = enqueueActions(({ system, enqueue }) => system.get("c") && enqueue.raise(HIT));
  const on = { hide: start({}), list: start({ systemId: "c" }) };
  assertEquals(pathToGoal({ a: { on }, b: { on: { find: { actions } } } }), "list find");
});

it("the timers of a child end with it", () => {
  const src = machineOf({ entry: sendParent(HIT, { delay: 1 }) });
  assertEquals(pathToGoal({ a: { invoke: { src }, on: { hit: {}, go: "b" } }, b: {} }), undefined);
});

it("the end of a child keeps its place among the events of a step", () => {
  const src = machineOf({ states: { a: { on: { hit: "b" } }, b: { type: "final" } } });
  const actions = [sendTo("c", HIT), sendTo(({ self }) => self, HIT)];
  const a = { invoke: { id: "c", src, onDone: "b" }, on: { go: { actions }, hit: {} } };
  assertEquals(pathToGoal({ a, b: {} }), "go");
});

it("an event without a transition makes XState try `always` again", () => {
  const path = pathToGoal({
    a: { always: { guard: ({ event }) => event.type === "go", target: "goal" } },
    b: { on: { go: "a" } },
  });
  assertEquals(path, "go");
});

it("a counterexample that rests on a variable outside is not shown", () => {
  let isArmed = false;
  const machine = machineOf({
    states: {
      a: {
        on: {
          go: { guard: () => !isArmed, target: "b" },
          arm: { actions: assign(() => (isArmed = true, {})) },
        },
      },
      b: {},
    },
  });
  const always = { stays: ({ value }: { value: unknown }) => value === "a" };
  assertStringIncludes(refusalOf(machine, { always }), "behaves otherwise when it is run again");
});

it("a machine is refused whose XState tells nothing of its transitions", () => {
  class Silent {
    getInitialSnapshot = () => ({ status: "active" });
    transition = this.getInitialSnapshot;
  }
  assertStringIncludes(
    refusalOf(Object.assign(machineOf({}), { constructor: Silent })),
    "5.7 or later",
  );
});

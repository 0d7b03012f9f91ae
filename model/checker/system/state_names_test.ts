import { assert, assertEquals, assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type AnyMachineSnapshot, createMachine, stateIn } from "xstate";
import { explore } from "../search/breadth_first_search.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";
import { checkLiveness } from "../liveness/check_liveness.ts";
import { eventually } from "../liveness/temporal_properties.ts";
import { stateProperties } from "./properties.ts";
import type { GlobalState, Machine } from "./system.ts";

const nested = createMachine({
  initial: "idle",
  states: {
    idle: {},
    busy: {
      type: "parallel",
      states: { disk: { initial: "full", states: { full: { tags: "bad" } } }, net: {} },
    },
  },
});

type Condition = (state: AnyMachineSnapshot) => boolean;

function isNeverTrue(machine: Machine, condition: Condition): boolean {
  const properties = stateProperties({
    never: (state) => !condition(state.local("m") as AnyMachineSnapshot),
  });
  return !explore({ name: "one", actors: { m: machine }, moves: [] }, { properties }).violation;
}

it("the model checker rejects a property that names a state or tag that does not exist", () => {
  const cases: [Condition, string][] = [
    [(state) => state.matches("bussy"), "state bussy"],
    [(state) => state.matches("full"), "state full"],
    [(state) => state.matches("busy.net.full"), "state busy.net.full"],
    [(state) => state.matches({ busy: { disk: "ful" } }), "state busy.disk.ful"],
    [(state) => state.hasTag("error"), "state with the tag error"],
  ];
  for (const [condition, missing] of cases) {
    assertThrows(() => isNeverTrue(nested, condition), Error, `no actor has a ${missing}`);
  }
});

it("the model checker accepts a property that names states and tags that exist but are never reached", () => {
  const values = ["busy", "busy.disk.full", { busy: "net" }, { busy: { disk: "full", net: {} } }];
  for (const value of values) assert(isNeverTrue(nested, (state) => state.matches(value)));
  assert(isNeverTrue(nested, (state) => state.hasTag("bad")));
});

it("the model checker accepts a property that refers to a state whose name contains a dot", () => {
  const dotted = createMachine({ initial: "old", states: { old: {}, "v1.2": {} } });
  assert(isNeverTrue(dotted, (state) => state.matches("v1.2")));
});

it("the model checker reports a misspelled state name in safety properties, liveness properties and steps", () => {
  const conditions = (name: string) => [
    (state: GlobalState) => !state.local("tm").matches(name),
    (state: GlobalState) => !state.part("tm", (local) => local.matches(name)),
  ];
  const system = twoPhaseCommit(1);
  const searches: ((safe: (state: GlobalState) => boolean) => boolean)[] = [
    (safe) => explore(system, { properties: stateProperties({ safe }) }).complete,
    (safe) => checkLiveness(system, { properties: [eventually("safe", safe)] }).complete,
    (safe) => {
      const moves = [{ name: "asks", plan: (at: GlobalState) => safe(at) ? undefined : [] }];
      return explore({ ...system, moves }).complete;
    },
  ];
  for (const search of searches) {
    for (const safe of conditions("wroking")) {
      assertThrows(() => search(safe), Error, "no actor has a state wroking");
    }
    assertEquals(conditions("working").map(search), [true, true]);
  }
});

it("XState's `stateIn` guard is false, not an error, for a state that does not exist", () => {
  const go = [{ guard: stateIn("none"), target: "a" }, { target: "b" }];
  const m = createMachine({ initial: "a", states: { a: { on: { go } }, b: { on: { go: {} } } } });
  const moves = [{ name: "go", plan: () => [{ to: "m", event: { type: "go" } }] }];
  assertEquals(explore({ name: "s", actors: { m }, moves }).states, 2);
});

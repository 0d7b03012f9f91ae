import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type AnyActorRef, type AnyMachineSnapshot as State, spawnChild, stateIn } from "xstate";
import { explore } from "../breadth_first_search.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";
import { checkLiveness } from "../liveness/check_liveness.ts";
import { eventually } from "../liveness/temporal_properties.ts";
import { ModelError } from "../model_error.ts";
import { stateProperties } from "../properties.ts";
import type { GlobalState } from "../system.ts";
import { machineOf, refusalOf } from "../testing/user_machines.ts";
import { MachineWalker } from "./machine_walker.ts";
import { verifyMachine } from "./verify_machine.ts";

const machine = machineOf({
  states: {
    idle: {},
    busy: {
      type: "parallel",
      states: { disk: { initial: "full", states: { full: { tags: "bad" } } }, net: {} },
    },
  },
});

it("a property that names no state or tag of the machine is refused", () => {
  const cases: [(state: State) => unknown, string][] = [
    [(state) => !state.matches("bussy"), "has no state bussy"],
    [(state) => !state.matches("full"), "has no state full"],
    [(state) => !state.matches("busy.net.full"), "has no state busy.net.full"],
    [(state) => !state.matches({ busy: { disk: "ful" } }), "has no state busy.disk.ful"],
    [(state) => !state.hasTag("error"), "has no state with the tag error"],
    [() => Promise.resolve(true), "not a promise"],
  ];
  for (const [safe, says] of cases) {
    assertStringIncludes(refusalOf(machine, { always: { safe } }), says);
  }
});

it("a property may name states and tags that are never reached", () => {
  const values = ["busy", "busy.disk.full", { busy: "net" }, { busy: { disk: "full", net: {} } }];
  const safe = (state: State) =>
    !state.hasTag("bad") && !values.some((value) => state.matches(value));
  assertEquals(verifyMachine(machine, { always: { safe } }).verdict, "holds");
});

it("a property may name a state with a dot in its name", () => {
  const dotted = machineOf({ states: { old: {}, "v1.2": {} } });
  const always = { old: (state: State) => !state.matches("v1.2") };
  assertEquals(verifyMachine(dotted, { always }).verdict, "holds");
});

it("a child is asked only for what some child has, be that one started or not", () => {
  const parent = machineOf({
    entry: spawnChild(machine),
    states: { a: {}, never: { invoke: { src: machineOf({ states: { other: {} } }) } } },
  });
  const none = (name: string) => ({
    always: {
      none: ({ children }: State) =>
        Object.values<AnyActorRef>(children).every((child) => !child.getSnapshot().matches(name)),
    },
  });
  assertStringIncludes(refusalOf(parent, none("bussy")), "no child has a state bussy");
  for (const name of ["busy", "other"]) {
    assertEquals(verifyMachine(parent, none(name)).verdict, "holds");
  }
});

it("an actor of a system is asked only for what some actor has", () => {
  const conditions = (name: string) => [
    (state: GlobalState) => !state.local("tm").matches(name),
    (state: GlobalState) => !state.part("tm", (local) => local.matches(name)),
  ];
  const system = twoPhaseCommit(1);
  const searches: ((safe: (state: GlobalState) => boolean) => boolean)[] = [
    (safe) => verifyMachine(system, { always: { safe } }).verdict === "holds",
    (safe) => explore(system, { properties: stateProperties({ safe }) }).complete,
    (safe) => checkLiveness(system, { properties: [eventually("safe", safe)] }).complete,
    (safe) =>
      explore({ ...system, moves: [{ name: "asks", plan: (at) => void safe(at) }] }).complete,
  ];
  for (const search of searches) {
    for (const safe of conditions("wroking")) {
      assertThrows(() => search(safe), Error, "no actor has a state wroking");
    }
    assertEquals(conditions("working").map(search), [true, true]);
  }
});

it("stateIn stays XState's: it is false for a state that no actor has", () => {
  const go = [{ guard: stateIn("none"), target: "a" }, { target: "b" }];
  const actors = { m: machineOf({ states: { a: { on: { go } }, b: { on: { go: {} } } } }) };
  const moves = [{ name: "go", plan: () => [{ to: "m", event: { type: "go" } }] }];
  assertEquals(explore({ name: "s", actors, moves }).states, 2);
});

it("a replay rejects a misspelled name, too", () => {
  const always = { safe: (state: unknown) => !(state as State).matches("bussy") };
  const walker = new MachineWalker(machine, { always }, "m");
  assertThrows(() => walker.walk([]), ModelError, '"safe" fails: the machine has no state bussy');
});

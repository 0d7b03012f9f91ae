import { assertEquals, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import type { AnyMachineSnapshot as State } from "xstate";
import { machineOf, refusalOf } from "../testing/user_machines.ts";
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
    [(state) => !state.hasTag("error"), "has the tag error"],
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

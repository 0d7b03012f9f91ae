import { assertEquals, assertThrows } from "@std/assert";
import { assign, createMachine } from "xstate";
import { assertMachine } from "./test_machine.ts";

Deno.test("assertMachine fails for a violation, and for a dead end only if it is strict", () => {
  const machine = createMachine({ initial: "a", states: { a: { on: { go: "b" } }, b: {} } });
  assertEquals(assertMachine(machine).states, 2);
  assertThrows(() => assertMachine(machine, { strict: true }), Error, "dead end");
  const violated = () => assertMachine(machine, { always: { a: (state) => state.matches("a") } });
  assertThrows(violated, Error, 'VIOLATED  always "a"');
});

Deno.test("the dead end of a machine without states has the name of the machine", () => {
  const strictly = () => assertMachine(createMachine({ id: "idle" }), { strict: true });
  assertThrows(strictly, Error, " idle: from the start");
});

Deno.test("assertMachine fails for a search that did not end, and advises its own options", () => {
  const counter = createMachine({
    context: { n: 0 },
    on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
  });
  assertThrows(() => assertMachine(counter, { maxStates: 9 }), Error, "maxStates");
});

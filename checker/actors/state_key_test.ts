import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign } from "xstate";
import { counter, machineOf, refusalOf } from "../testing/user_machines.ts";
import { verifyMachine } from "./verify_machine.ts";

describe('"structural"', () => {
  class Box {
    constructor(public n: number) {}
  }
  const boxed = (next: (box: Box) => unknown) =>
    machineOf({
      context: () => ({ box: new Box(0), notify: () => {}, logic: counter(1) }),
      on: { go: { actions: assign({ box: ({ context }) => next(context.box) }) } },
    });
  const structural = true;

  it("is advised, tells instances apart by their fields, and is an assumption", () => {
    const machine = boxed(({ n }) => new Box((n + 1) % 3));
    assertStringIncludes(refusalOf(machine), '"structural"');
    const { states, assumptions } = verifyMachine(machine, { structural });
    assertEquals(states, 3);
    assertStringIncludes(assumptions.join(), "private fields");
  });

  it("tells functions apart by their source", () => {
    const machine = boxed((box) => box instanceof Box ? () => 1 : () => 2);
    assertEquals(verifyMachine(machine, { structural }).states, 3);
  });

  it("rejects a rule that changes an instance in place", () => {
    const machine = boxed((box) => (box.n++, box));
    assertStringIncludes(refusalOf(machine, { structural }), "changes context.box in place");
  });
});

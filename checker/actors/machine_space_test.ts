import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, forwardTo, sendParent } from "xstate";
import { machineOf } from "../testing/user_machines.ts";
import { verifyMachine } from "./verify_machine.ts";

describe("a report", () => {
  it("names the field of a child that grows", () => {
    const actions = assign({ sent: ({ context }) => context.sent + 1 });
    const src = machineOf({ context: { url: "u", sent: 0 }, on: { chunk: { actions } } });
    const { growing } = verifyMachine(machineOf({ invoke: { id: "xfer", src } }), {
      maxStates: 50,
    });
    assertEquals(growing, "context.sent of xfer");
  });

  it("assumes nothing of an event that is only passed on, and names one that an actor makes", () => {
    const src = machineOf({ on: { pause: { actions: sendParent({ type: "paused" }) } } });
    const { assumptions } = verifyMachine(machineOf({
      invoke: { id: "xfer", src },
      on: { pause: { actions: forwardTo("xfer") }, paused: { actions: assign({}) } },
    }));
    assertEquals(assumptions.flatMap((one) => /outside, too: (.*) \(/.exec(one)?.[1] ?? []), [
      "paused",
    ]);
  });

  it("names a field that a property reads and no state has, but none that comes later", () => {
    const machine = machineOf({
      context: { retries: 0 },
      on: { fail: { actions: assign({ error: "late" }) } },
    });
    const { assumptions } = verifyMachine(machine, {
      always: { bounded: ({ context }) => context.error !== "early" && !(context.retrys > 1) },
    });
    assertEquals(assumptions, [
      "these fields of the context are spelled right, though no state has them: retrys",
    ]);
  });
});

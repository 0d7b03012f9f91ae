import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { fromCallback, fromEventObservable, fromPromise, raise } from "xstate";
import { type LooseConfig, machineOf, mustNotRun } from "../testing/user_machines.ts";
import type { Environment } from "./specification.ts";
import { verifyMachine } from "./verify_machine.ts";

/** The report on a machine that breaks its property on the internal event `closed`. */
function reportOn(open: LooseConfig, environment: Environment = {}) {
  const machine = machineOf({
    states: { open: { on: { closed: "broken" }, ...open }, broken: {} },
  });
  const { verdict, properties, assumptions } = verifyMachine(machine, {
    internal: ["closed"],
    always: { whole: (state) => !state.matches("broken") },
    ...environment,
  });
  return { verdict, reason: properties[0]!.reason, assumed: assumptions.join("\n") };
}

const invoke = { id: "socket", src: fromCallback(mustNotRun) };

describe("an internal event that nothing sends", () => {
  it("leaves properties unknown where a callback or an observable may send it", () => {
    for (const src of [invoke.src, fromEventObservable(mustNotRun)]) {
      for (const outcomes of [{}, { socket: { error: [] } }]) {
        assertEquals(
          reportOn({ invoke: { ...invoke, src } }, { outcomes }).reason,
          'socket is not run, and may send closed: list its "sends" in "outcomes"',
        );
      }
    }
  });

  it("is checked once the callback's events are listed", () => {
    const verdictFor = (...sends: { type: string }[]) =>
      reportOn({ invoke }, { outcomes: { socket: { sends } } }).verdict;
    assertEquals([verdictFor({ type: "closed" }), verdictFor()], ["violated", "holds"]);
  });

  it("is an assumption where only a promise could send it", () => {
    const { verdict, assumed } = reportOn({
      invoke: { src: fromPromise(mustNotRun), onError: {} },
    });
    assertEquals([verdict, assumed], ["holds", 'nothing sends these "internal" events: closed']);
  });
});

it("a callback is assumed not to send an internal event that the machine raises itself", () => {
  const on = { closed: {}, close: { actions: raise({ type: "closed" }) } };
  const { verdict, assumed } = reportOn({ invoke, on });
  assertEquals(verdict, "holds");
  assertStringIncludes(assumed, 'these actors send no "internal" event: socket');
});

it("eventually says that it leans on an event from outside", () => {
  const machine = machineOf({ states: { a: { on: { click: "b" } }, b: {} } });
  const { assumptions } = verifyMachine(machine, { eventually: { b: (s) => s.matches("b") } });
  assertStringIncludes(assumptions.join(), "not even an event from outside");
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import { it } from "@std/testing/bdd";
import { assign, fromPromise } from "xstate";
import { loader, type LooseConfig, machineOf, mustNotRun } from "../testing/user_machines.ts";
import type { Untyped } from "./observed_machine.ts";
import { verifyMachine } from "./verify_machine.ts";

it("nothing holds where an assign has followed one of its branches on the unknown value", () => {
  const verdicts = (rule: (args: Untyped) => object) =>
    [{ device: rule }, rule].map((assignment: Untyped) => {
      const machine = loader({ onDone: { target: "ready", actions: assign(assignment) } });
      const open = ({ context }: Untyped) => !(context.device ?? context).isLocked;
      return verifyMachine(machine, { always: { open } }).verdict;
    });
  assertEquals(
    verdicts(({ event: { output } }) => ({ output, isLocked: output.code === 5 })),
    ["unknown", "unknown"],
  );
  assertEquals(
    verdicts(({ event: { output } }) =>
      output.ok ? { output, isLocked: false } : { isLocked: true }
    ),
    ["unknown", "unknown"],
  );
});

it("a transition names an actor without an id as its move does", () => {
  const never = (...logics: Untyped[]) => {
    const invoke = logics.map((src) => ({ src, onDone: "a" }));
    return verifyMachine(machineOf({ states: { a: {}, b: { invoke } } })).charts[0]!.never;
  };
  const promise = fromPromise(mustNotRun);
  assertEquals(never(promise), ["b --b.done--> a"]);
  assertEquals(never(promise, machineOf({ id: "child" })), [
    "b --b#1.done--> a",
    "b --child.done--> a",
  ]);
});

it("a guard that ignores an event by the unknown value goes both ways", () => {
  const go = [{ guard: ({ event }: Untyped) => event.isSpam }, { target: "b" }];
  const { charts } = verifyMachine(machineOf({ states: { a: { on: { go } }, b: {} } }));
  assertEquals(charts[0]!.unreached, []);
});

it("a rule behind a wildcard is said to know of no other events", () => {
  const assumed = (type: string, go: LooseConfig) =>
    verifyMachine(machineOf({ states: { a: { on: { [type]: go } } } })).assumptions.join();
  const guard = ({ event }: Untyped) => event.type === "key.up";
  assertStringIncludes(assumed("*", { guard }), "the rules of (other) ask for no other type");
  assertStringIncludes(assumed("key.*", { guard }), "the rules of key.* ask for no other type");
  assertEquals(assumed("*", { target: "a" }), "");
});

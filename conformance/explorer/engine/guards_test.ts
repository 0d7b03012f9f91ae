import { assertEquals } from "@std/assert";
import { and, type AnyStateMachine, createMachine, initialTransition, not, or } from "xstate";
import { scopes, systemOfScope } from "../../../spec/verification.ts";
import { refusingGuards } from "./guards.ts";

function refusing(idle: object) {
  const [state] = initialTransition(createMachine(
    { meta: { guards: { no: "Never." } }, initial: "idle", states: { idle, done: {} } },
    { guards: { yes: () => true, no: () => false, never: () => false } },
  ));
  return refusingGuards(state, [{ state, event: { type: "go" }, move: "it goes" }]);
}

Deno.test("the explorer explains a blocked state transition by only those parts of its condition that block it", () => {
  const names = (guard: unknown) => refusing({ on: { go: { guard } } }).map(({ guard }) => guard);
  assertEquals(names(and(["yes", "no", "never"])), ["no"]);
  assertEquals(names(or(["no", "never"])), ["no", "never"]);
  assertEquals(names(and([or(["no", "yes"]), not("no"), { type: "never" }])), ["never"]);
  assertEquals(names(not(or(["no", "yes"]))), ["not yes"]);
  assertEquals(names(not(and(["yes", not("no")]))), ["not yes", "no"]);
});

Deno.test("the explorer shows the condition that blocks an automatic (eventless) state transition", () => {
  assertEquals(refusing({ always: { guard: "no", target: "done" } }), [
    { guard: "no", rule: "Never.", moves: ["go on to done"] },
  ]);
});

Deno.test("every guard in the model's state machines has exactly one description that cites its source", () => {
  const sources = [
    "a (bound|choice) of the model",
    "(derived from )?S1[78] §[\\d.]+(, (S1[78] )?§[\\d.]+)*",
    "(User Guide|PostgreSQL|MySQL|AWS blog): .+",
    "Gray and (Reuter|Lamport).+",
  ];
  const source = RegExp(` \\((${sources.join("|")})\\)\\.$`);
  for (const scope of Object.keys(scopes)) {
    for (
      const { id, root, implementations } of Object.values(
        systemOfScope(scope).actors,
      ) as AnyStateMachine[]
    ) {
      const rules = root.meta?.guards ?? {};
      const told = Object.keys(rules).filter((name) => source.test(rules[name]));
      assertEquals(told.sort(), Object.keys(implementations.guards).sort(), id);
    }
  }
});

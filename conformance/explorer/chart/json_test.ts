import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import * as fc from "fast-check";
import {
  and,
  type AnyStateMachine,
  type AnyStateNode,
  createActor,
  createMachine,
  not,
} from "xstate";
import { modelMachines } from "./command.ts";
import { arbitraryMachine, awkward, copier } from "./testing/machines.ts";
import { chartOf, statesWithin } from "./chart.ts";
import { toJson } from "./json.ts";
import { mechanismCharts } from "./mechanisms.ts";
import { guardText, ruleText } from "./rule_text.ts";

const reloaded = (machine: AnyStateMachine) => createMachine(JSON.parse(toJson(chartOf(machine))));

/** What XState knows about a state, with guards and actions by name. */
function factsOf(node: AnyStateNode): object {
  const transitions = [...node.transitions.values(), node.always ?? []].flat();
  return {
    id: node.id,
    type: node.type,
    initial: node.initial.target.map(({ id }) => id),
    actions: [node.entry.map(ruleText), node.exit.map(ruleText)],
    transitions: transitions.map(({ eventType, target = [], guard, actions, reenter }) => [
      eventType,
      target.map(({ id }) => id),
      guard && guardText(guard),
      actions.map(ruleText),
      reenter,
    ]),
    states: Object.values(node.states).map(factsOf),
  };
}

it("createMachine loads the JSON of a chart with the same states, transitions, guards and actions", async () => {
  const isSame = (machine: AnyStateMachine) =>
    assertEquals(factsOf(reloaded(machine).root), factsOf(machine.root));
  [copier, awkward, ...Object.values(modelMachines)].forEach(isSame);
  await fc.assert(fc.property(arbitraryMachine(), isSame), { seed: 22, numRuns: 50 });
});

it("createMachine loads the JSON of each chart of a mechanism, with its states and named guards", () => {
  for (const chart of Object.values(mechanismCharts())) {
    const machine = createMachine(JSON.parse(toJson(chart)));
    const [loaded, drawn] = [chartOf(machine), chart].map(({ root }) =>
      statesWithin(root).map(({ id, kind, initial, transitions }) => [
        [id, kind, initial],
        transitions.map(({ event, targets, guard, actions }) => [event, targets, guard, actions]),
      ])
    );
    assertEquals(loaded, drawn);
  }
});

it("a combined guard is one named guard in JSON, with its parts as params, and can be provided", () => {
  const guard = and(["isNew", not("isFull")]);
  const states = { a: { on: { go: { guard, target: "b" } } }, b: {} };
  const config = JSON.parse(toJson(chartOf(createMachine({ initial: "a", states }))));
  assertEquals(config.states.a.on.go, [{
    target: "b",
    guard: { type: "isNew and not isFull", params: { and: ["isNew", { not: "isFull" }] } },
  }]);
  const guards = { "isNew and not isFull": () => true };
  const actor = createActor(createMachine(config, { guards })).start();
  actor.send({ type: "go" });
  assertEquals(actor.getSnapshot().value, "b");
});

it("the JSON of a chart keeps tags and meta, with each bigint as a string", () => {
  const { root } = reloaded(createMachine({ tags: "busy", meta: { lsn: 2n ** 63n } }));
  assertEquals([root.tags, root.meta], [["busy"], { lsn: "9223372036854775808" }]);
});

import * as fc from "fast-check";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type AnyStateMachine, createActor, enqueueActions, raise, sendTo } from "xstate";
import { explore, keyOf, type LocalState, ModelError, stateProperties } from "../mod.ts";
import { sample } from "../testing/sample_size.ts";
import { assigns, machine } from "../testing/systems.ts";

const EVENTS = ["a", "b", "c"];

type Input = { readonly context: Readonly<Record<string, unknown>> };

const adds = (name: string): object =>
  assigns(({ context }: Input) => ({ set: { ...context["set"] as object, [name]: true } }));
const opens = assigns(() => ({ isOpen: true }));
const closes = assigns(() => ({ isOpen: false }));

const ACTIONS = {
  nothing: () => {},
  opens,
  addsX: adds("x"),
  addsY: adds("y"),
  raises: raise({ type: "inner" }),
  enqueues: enqueueActions(({ context, enqueue }) =>
    enqueue((context["isOpen"] ? raise({ type: "inner" }) : opens) as never)
  ),
  readsOrder: assigns(({ context }: Input) => ({ first: Object.keys(context["set"]!)[0] })),
  sendsTo: sendTo(({ self }) => self, { type: "inner" }),
};

const TARGETS = ["p0", "p1", "q0", "q1", "p", "q", "both", "shallow", "deep", "out", "away"];
const anyTarget = fc.constantFrom(...TARGETS.map((id) => `#${id}`));
const anyAction = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom(...Object.keys(ACTIONS).slice(0, -2)) },
  { weight: 1, arbitrary: fc.constantFrom("readsOrder", "sendsTo") },
);

/** The transitions of a state. Every macrostep ends: `always` disables itself, and none loops. */
function anyState(id: string, sibling: string): fc.Arbitrary<object> {
  const target = fc.oneof(fc.constantFrom(`#${sibling}`, undefined), anyTarget);
  const external = fc.record({ target, actions: anyAction, reenter: fc.boolean() });
  const transitions = { a: external, b: external, c: external, inner: anyTarget };
  const always = fc.record({
    guard: fc.constant("isOpen"),
    target,
    actions: fc.constant("closes"),
  });
  return fc.record(
    { id: fc.constant(id), on: fc.record(transitions, { requiredKeys: [] }), always },
    { requiredKeys: ["id", "on"] },
  );
}

const anyRegion = (id: string): fc.Arbitrary<object> =>
  fc.tuple(anyState(`${id}0`, `${id}1`), anyState(`${id}1`, `${id}0`))
    .map(([one, other]) => ({ id, initial: "one", states: { one, other } }));

const anyChart = fc.tuple(anyRegion("p"), anyRegion("q"), anyState("out", "deep"))
  .map(([p, q, out]) => ({
    context: { isOpen: false, set: {} },
    on: { "*": {} },
    initial: "both",
    states: {
      both: {
        id: "both",
        type: "parallel",
        states: {
          p,
          q,
          shallow: { id: "shallow", type: "history" },
          deep: { id: "deep", type: "history", history: "deep" },
        },
      },
      out,
      away: { id: "away", type: "final" },
    },
  }));

const textOf = ({ value, context, status }: LocalState): string => keyOf([value, context, status]);

/** The states that live actors reach. Only snapshots that agree in every order are merged. */
function liveStates(subject: AnyStateMachine): Set<string> {
  const seen = new Map<string, string>();
  const paths: string[][] = [[]];
  for (const path of paths) {
    const actor = createActor(subject).start();
    for (const type of path) actor.send({ type });
    const state = actor.getSnapshot();
    const key = JSON.stringify([
      textOf(state),
      actor.getPersistedSnapshot(),
      state._nodes.map((node: { id: string }) => node.id),
    ]);
    if (seen.has(key)) continue;
    seen.set(key, textOf(state));
    if (state.status === "active") paths.push(...EVENTS.map((type) => [...path, type]));
  }
  return new Set(seen.values());
}

function exploredStates(subject: AnyStateMachine): Set<string> {
  const seen = new Set<string>();
  const moves = EVENTS.map((type) => ({ name: type, plan: () => [{ to: "it", event: { type } }] }));
  const properties = stateProperties({ seen: (at) => seen.add(textOf(at.local("it"))).size > 0 });
  explore({ name: "drawn", actors: { it: subject }, moves }, { properties });
  return seen;
}

it("the model checker reaches exactly the states that live XState actors reach, or rejects the machine", async () => {
  const counts = { withoutSendTo: 0, explored: 0 };
  const agrees = (chart: object): void => {
    const subject = machine(chart).provide({
      actions: { ...ACTIONS, closes } as never,
      guards: { isOpen: ({ context }: Input) => context["isOpen"] === true },
    });
    const uses = (action: string): boolean => JSON.stringify(chart).includes(action);
    if (!uses("sendsTo")) counts.withoutSendTo++;
    try {
      assertEquals(exploredStates(subject), liveStates(subject));
      if (!uses("sendsTo")) counts.explored++;
    } catch (error) {
      if (!(error instanceof ModelError)) throw error;
      const isOrder = error.message.includes("depends on the order");
      assert(uses(isOrder ? "readsOrder" : "sendsTo"), error.message);
      if (!isOrder) assertMatch(error.message, /xstate\.sendTo/);
    }
  };
  await fc.assert(fc.property(anyChart, agrees), { seed: 20271, numRuns: sample(150, 1500) });
  assert(counts.explored >= 0.8 * counts.withoutSendTo, JSON.stringify(counts));
});

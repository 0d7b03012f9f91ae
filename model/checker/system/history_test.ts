import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, createMachine } from "xstate";
import {
  eventually,
  explore,
  type History,
  livenessChecker,
  type LocalState,
  type Move,
  type Properties,
  type Transition,
  weakEach,
} from "../mod.ts";

const lamp = createMachine({
  initial: "off",
  on: { look: { actions: assign({}) } },
  states: { off: { on: { flip: "on" } }, on: { on: { flip: {} } } },
});
const move = (to: string, type: string): Move => ({
  name: `${to}.${type}`,
  plan: () => [{ to, event: { type } }],
});
const lamps = {
  name: "lamps",
  actors: { a: lamp, b: lamp },
  moves: ["a", "b"].flatMap((to) => [move(to, "flip"), move(to, "look")]),
};

/** For each lamp, 1 if it was looked at while it was off. */
function looks(): History {
  const values = { keyOf: String, renamed: (id: number) => id };
  return {
    variables: ["a", "b"].map((actor) => ({ values, actor, initial: 0 })),
    changesOf({ move, before }) {
      const [actor, type] = move.name.split(".");
      const isEarly = type === "look" && before.part(actor!, isOff);
      return new Map(isEarly ? [[actor === "a" ? 0 : 1, 1]] : []);
    },
  };
}
const isOff = (state: LocalState) => state.matches("off");

/** One property of the state before each step. */
const always = (history: History, holds: (step: Transition) => boolean): Properties => ({
  always: ["holds"],
  sometimes: [],
  history,
  onTransition: (step) => ({
    checks: [1],
    witnessed: [],
    ...!holds(step) && { violation: { property: 0, why: "it does not" } },
  }),
});

describe("a search keeps history variables in its states", () => {
  it("a property sees a path that is not the first to reach its state", () => {
    const holds = ({ move, before }: Transition) =>
      move.name !== "b.flip" || before.history!(1) === 0;
    const { violation } = explore(lamps, { properties: always(looks(), holds) });
    assertEquals(violation?.path, ["b.look", "b.flip"]);
  });

  it("a renaming exchanges the history variables of its actors", () => {
    const symmetric = { ...lamps, symmetry: [{ a: "b", b: "a" }] };
    const found = explore(symmetric, { properties: always(looks(), () => true) });
    assertEquals([found.states, found.statesWithoutSymmetry], [10, 16]);
  });

  it("a state is terminal although a step can still change its history", () => {
    const still = { ...lamps, moves: [move("a", "look")] };
    const found = explore(still, { properties: always(looks(), () => true) });
    assertEquals([found.states, found.terminalStates], [2, 2]);
  });

  it("a search starts again when its history asks to keep more", () => {
    const whole = looks();
    let isKept = false;
    const history: History = {
      variables: whole.variables,
      changesOf: (step) => isKept ? whole.changesOf(step) : new Map(),
      refine() {
        const wasKept = isKept;
        isKept = true;
        return !wasKept;
      },
    };
    const holds = ({ before }: Transition) => {
      if (!isKept && !before.part("a", isOff)) throw new Error("forgotten");
      return true;
    };
    assertEquals(explore(lamps, { properties: always(history, holds) }).states, 16);
  });

  it("a liveness check takes a step that changes only the history for stuttering", () => {
    const check = livenessChecker(lamps, { history: looks() });
    const properties = [eventually("a is on", (state) => state.local("a").matches("on"))];
    const { states, verdicts } = check({ properties, fairness: [weakEach("a.flip")] });
    assertEquals([states, verdicts[0]!.verdict], [4, "holds"]);
  });
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { AnyStateMachine } from "xstate";
import { explore } from "./breadth_first_search.ts";
import { type ChartCoverage, mergeCoverage } from "./coverage.ts";
import { symmetricTwoPhaseCommit } from "../examples/two_phase_commit.ts";
import { exploreAlone, machine, withoutSymmetry } from "../testing/systems.ts";

/** The covered and uncovered parts of a machine that may receive `types` at any time. */
function coverageOf(subject: AnyStateMachine, ...types: string[]) {
  const { reached, taken, unreached, never } = exploreAlone(subject, ...types).charts[0]!;
  return { done: [...reached, ...taken], undone: [...unreached, ...never] };
}

describe("the coverage of a chart", () => {
  it("names a dead transition and a state that is never reached", () => {
    const lamp = machine({
      initial: "off",
      states: {
        off: { on: { turn: "on", break: {} } },
        on: { on: { turn: "off", break: { guard: () => false, target: "broken" } } },
        broken: { on: { turn: {}, break: "off" } },
      },
    });
    assertEquals(exploreAlone(lamp, "turn", "break").charts, [{
      machine: "(machine)",
      reached: ["off", "on"],
      unreached: ["broken"],
      taken: ["off --turn--> on", "on --turn--> off"],
      never: ["on --break--> broken", "broken --break--> off"],
    }]);
  });

  it("does not count what is ignored explicitly, which can never be taken", () => {
    const deaf = machine({ id: "deaf", on: { hear: {}, "*": { guard: () => false } } });
    assertEquals(coverageOf(deaf, "hear", "see"), { done: ["deaf"], undone: [] });
  });

  it("names a wildcard, an always, the end of a state and a state that is passed in a step", () => {
    const through = machine({
      initial: "start",
      states: {
        start: { always: "a" },
        a: { on: { "*": "b" } },
        b: { always: "c" },
        c: { initial: "x", onDone: "d", states: { x: { always: "y" }, y: { type: "final" } } },
        d: { always: { guard: () => false, target: "a" }, on: { go: {} } },
      },
    });
    assertEquals(coverageOf(through, "go"), {
      done: [
        ...["start", "a", "b", "c", "c.x", "c.y", "d", "start --always--> a"],
        ...["a --*--> b", "b --always--> c", "c --done--> d", "c.x --always--> c.y"],
      ],
      undone: ["d --always--> a"],
    });
  });

  it("tells transitions of one event apart, by guard where it has a name, and in order", () => {
    const go = [
      { guard: "isRed", target: "b" },
      { guard: () => false, target: "b" },
      { guard: { type: "isGreen", params: { dark: true } }, actions: "shine" },
      { target: "b" },
    ];
    const choice = machine({ initial: "a", states: { a: { on: { go } }, b: { on: { go: {} } } } })
      .provide({ guards: { isRed: () => false, isGreen: () => false } });
    assertEquals(coverageOf(choice, "go"), {
      done: ["a", "b", "a --go--> b (2)"],
      undone: ["a --go [isRed]--> b", "a --go--> b", "a --go [isGreen]--> a"],
    });
  });

  it("goes by what XState takes: of two regions that both lead out, only one does", () => {
    const region = { initial: "r", states: { r: { on: { leave: "#out" } } } };
    const both = machine({
      initial: "in",
      states: {
        in: { type: "parallel", states: { one: region, other: region } },
        out: { id: "out" },
      },
      on: { leave: {} },
    });
    assertEquals(coverageOf(both, "leave").undone, ["in.other.r --leave--> out"]);
  });

  it("has a history as a target, and never as a state", () => {
    const remembering = machine({
      initial: "on",
      on: { "*": { guard: () => false } },
      states: {
        on: { initial: "x", on: { off: "off" }, states: { x: {}, last: { type: "history" } } },
        off: { on: { on: "on.last" } },
      },
    });
    const { done, undone } = coverageOf(remembering, "on", "off");
    assertEquals([done.at(-1), undone], ["off --on--> on.last", []]);
  });

  it("does not change what the machine itself is", () => {
    const go = { target: "b", actions: ["say"] };
    const lamp = machine({ initial: "a", entry: ["wake"], states: { a: { on: { go } }, b: {} } });
    exploreAlone(lamp);
    assertEquals([lamp.root.entry, go.actions], [["wake"], ["say"]]);
  });
});

describe("the coverage of a system", () => {
  const door = (id: string) =>
    machine({
      id,
      initial: "shut",
      states: { shut: { on: { open: "open" } }, open: { on: { open: {} } } },
    });
  const openBoth = {
    name: "both.open",
    plan: () => ["left", "right"].map((to) => ({ to, event: { type: "open" } })),
  };
  const stuck = machine({ id: "stuck", on: { open: {} } });

  it("counts a step only where every actor of the move takes part", () => {
    const system = {
      name: "doors",
      actors: { left: door("door"), right: stuck },
      moves: [openBoth],
    };
    assertEquals(explore(system).charts, [
      {
        machine: "door",
        reached: ["shut"],
        unreached: ["open"],
        taken: [],
        never: ["shut --open--> open"],
      },
      { machine: "stuck", reached: ["stuck"], unreached: [], taken: [], never: [] },
    ]);
  });

  it("tells once of actors that share a machine, and names those of another with its id", () => {
    const shared = door("door");
    const other = door("door");
    const charts = (right: AnyStateMachine, third: AnyStateMachine) =>
      explore({ name: "doors", actors: { left: shared, right, third }, moves: [openBoth] }).charts
        .map(({ machine, taken }) => [machine, taken.length]);
    assertEquals(charts(shared, shared), [["door", 1]]);
    assertEquals(charts(shared, other), [["door of left, right", 1], ["door of third", 0]]);
  });

  it("is the same up to symmetry", () => {
    const system = symmetricTwoPhaseCommit(3);
    assertEquals(explore(system).charts, explore(withoutSymmetry(system)).charts);
  });
});

describe("mergeCoverage()", () => {
  const chart = (machine: string, taken: string[], never: string[]): ChartCoverage => ({
    machine,
    reached: taken,
    unreached: never,
    taken,
    never,
  });

  it("takes for exercised what one of several runs exercised, and keeps the order of the chart", () => {
    assertEquals(
      mergeCoverage([
        [chart("a", ["x"], ["y", "z"]), chart("b", [], ["x"])],
        [chart("a", ["z"], ["x", "y"])],
      ]),
      [
        { machine: "a", reached: ["x", "z"], unreached: ["y"], taken: ["x", "z"], never: ["y"] },
        chart("b", [], ["x"]),
      ],
    );
    assertEquals(mergeCoverage([]), []);
  });
});

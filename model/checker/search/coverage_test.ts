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

describe("state chart coverage reports exactly the states and transitions that a search never exercised", () => {
  it("a state machine's coverage report lists the transitions never taken and the states never reached", () => {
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

  it("a state machine's coverage report does not list a deliberately ignored event as uncovered", () => {
    const deaf = machine({ id: "deaf", on: { hear: {}, "*": { guard: () => false } } });
    assertEquals(coverageOf(deaf, "hear", "see"), { done: ["deaf"], undone: [] });
  });

  it("a state machine's coverage report includes wildcard and automatic transitions, and transient states", () => {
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

  it("a state machine's coverage report tells transitions on one event apart by guard name and position", () => {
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

  it("if two parallel states could exit on one event, state machine coverage counts only the one that did", () => {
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

  it("a state machine's coverage report lists an XState history node only as a target, never as a state", () => {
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

  it("measuring a state machine's coverage does not modify the machine's definition", () => {
    const go = { target: "b", actions: ["say"] };
    const lamp = machine({ initial: "a", entry: ["wake"], states: { a: { on: { go } }, b: {} } });
    exploreAlone(lamp);
    assertEquals([lamp.root.entry, go.actions], [["wake"], ["say"]]);
  });
});

describe("state machine coverage over several actors counts only steps that happen, once for each machine", () => {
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

  it("state machine coverage does not count a step of several actors if one of them rejects its event", () => {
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

  it("a coverage report lists a state machine shared by actors once, and names the actors if ids clash", () => {
    const shared = door("door");
    const other = door("door");
    const charts = (right: AnyStateMachine, third: AnyStateMachine) =>
      explore({ name: "doors", actors: { left: shared, right, third }, moves: [openBoth] }).charts
        .map(({ machine, taken }) => [machine, taken.length]);
    assertEquals(charts(shared, shared), [["door", 1]]);
    assertEquals(charts(shared, other), [["door of left, right", 1], ["door of third", 0]]);
  });

  it("state machine coverage is the same with and without symmetry reduction", () => {
    const system = symmetricTwoPhaseCommit(3);
    assertEquals(explore(system).charts, explore(withoutSymmetry(system)).charts);
  });
});

it("merging the state machine coverage of several searches counts what any of them exercised", () => {
  const chart = (machine: string, taken: string[], never: string[]): ChartCoverage => ({
    machine,
    reached: taken,
    unreached: never,
    taken,
    never,
  });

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

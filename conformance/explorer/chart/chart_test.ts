import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { and, createMachine, not, or, setup } from "xstate";
import { awkward, copier } from "./testing/machines.ts";
import { chartOf, type ChartState, statesWithin } from "./chart.ts";
import { toMermaid } from "./mermaid.ts";
import { guardText } from "./rule_text.ts";

const chart = chartOf(copier);

function state(id: string): ChartState {
  return statesWithin(chart.root).find((state) => state.id === id)!;
}

describe("a state chart lists the states, transitions, guards and actions of its XState machine", () => {
  it("a state chart lists every state with its kind, parents before children", () => {
    assertEquals(statesWithin(chart.root).map(({ key, kind }) => `${key} ${kind}`), [
      "copier compound",
      "idle atomic",
      "copying compound",
      "reading atomic",
      "writing atomic",
      "paused atomic",
      "checking parallel",
      "sums compound",
      "adding atomic",
      "added atomic",
      "space compound",
      "measuring atomic",
      "measured atomic",
      "stopped atomic",
      "copied atomic",
    ]);
  });

  it("a state chart built from an XState machine keeps each state's initial child and entry/exit actions", () => {
    const { initial, entry, exit } = state("copier.copying");
    assertEquals(
      { initial, entry, exit },
      { initial: ["copier.copying.reading"], entry: ["open"], exit: ["close"] },
    );
    assertEquals(state("copier.checking").initial, undefined);
  });

  it("a state chart built from an XState machine keeps the machine's description text", () => {
    assertEquals(chart.root.description, "Copies blocks, then checks what it wrote.");
  });

  it("a state chart gives the guard and the actions of each transition as text", () => {
    const [first, second] = state("copier.copying.reading").transitions;
    assertEquals(first, {
      id: "copier.copying.reading block 1",
      source: "copier.copying.reading",
      event: "block",
      targets: ["copier.copying.writing"],
      guard: "isLast and not isPaused",
      guardParts: { and: ["isLast", { not: "isPaused" }] },
      actions: ["keep"],
      always: false,
      internal: false,
      ignored: false,
    });
    assertEquals(
      [second!.internal, second!.guard, second!.actions],
      [true, undefined, [
        "keep",
        "count",
      ]],
    );
  });

  it("a state chart does not mark a transition that re-enters its own state as internal", () => {
    const again = state("copier.copying.reading").transitions.find(({ event }) =>
      event === "again"
    )!;
    assertEquals([again.targets, again.internal], [["copier.copying.reading"], false]);
  });

  it("a state chart marks an event as ignored only if it has no target, guard or action", () => {
    const ignored = statesWithin(chart.root).flatMap(({ transitions }) => transitions)
      .filter(({ ignored }) => ignored).map(({ source, event }) => `${source} ${event}`);
    assertEquals(ignored, ["copier hello", "copier.idle block", "copier.idle pause"]);
  });

  it("a state chart labels an eventless transition as `always`", () => {
    const [always] = state("copier.checking.space.measuring").transitions;
    assertEquals([always!.event, always!.always], ["always", true]);
  });

  it("a state chart shows a delay and an invoked actor in plain words", () => {
    const a = { entry: "ask", after: { 100: "b" }, invoke: { src: "load", onDone: "b" } };
    const machine = createMachine({ id: "m", initial: "a", states: { a, b: { type: "final" } } });
    const [{ entry, exit, transitions }, { kind }] = chartOf(machine).root.states;
    assertEquals([entry, exit, kind], [["ask", "invoke load"], [], "atomic"]);
    assertEquals(transitions.map(({ event }) => event).sort(), ["after 100 ms", "done"]);
  });

  it("building a state chart fails for features of XState that charts do not show", () => {
    for (
      const [a, feature] of [
        [{ type: "history" }, "a history state"],
        [{ on: { reset: "#m" } }, "a transition to an ancestor"],
        [{ id: "m" }, "two states with one id"],
      ] as const
    ) {
      const machine = createMachine({ id: "m", initial: "b", states: { a, b: {} } });
      assertThrows(() => chartOf(machine), Error, `a chart cannot show ${feature}`);
    }
  });
});

describe("a state chart shows each guard as readable text", () => {
  it("a state chart shows a guard by its name, and an unnamed function as (inline)", () => {
    assertEquals(guardText("isNew"), "isNew");
    assertEquals(guardText({ type: "isAbove", params: () => ({}) }), "isAbove");
    assertEquals(guardText(() => true), "(inline)");
  });
  it("a state chart shows combined guards with and, or, not, and only needed parentheses", () => {
    assertEquals(guardText(and(["a", not("b")])), "a and not b");
    assertEquals(guardText(and(["a", or(["b", "c"])])), "a and (b or c)");
    assertEquals(guardText(not(and(["a", "b"]))), "not (a and b)");
    assertEquals(guardText(or(["a"])), "a");
  });
});

describe("a state chart exported as Mermaid shows its states and arrows in valid syntax", () => {
  it("a state chart in Mermaid shows nested states, initial states, arrows and self-transitions", () => {
    assertEquals(toMermaid(chartOf(copier)), COPIER);
  });
  it("a state chart in Mermaid escapes special characters, and gives similar names distinct ids", () => {
    assertEquals(toMermaid(chartOf(awkward)), AWKWARD);
  });
  it("a state chart in Mermaid omits the separators between parallel regions with nested states", () => {
    const a = { initial: "b", states: { b: { initial: "c", states: { c: {} } } } };
    const text = toMermaid(
      chartOf(setup({}).createMachine({ id: "m", type: "parallel", states: { a, z: {} } })),
    );
    assert(text.includes('"m (parallel)" as m {\n    [*] --> a\n    [*] --> z\n'), text);
    assert(!text.includes("--\n "), text);
  });
});

const COPIER = `---
title: copier
---
stateDiagram-v2
  [*] --> idle
  state "all of copier" as all
  all : ignores hello
  state "idle" as idle
  idle : ignores block, pause
  state "copying" as copying {
    [*] --> copying_reading
    state "all of copying" as copying_all
    copying_all : entry / open
    copying_all : exit / close
    copying_all : ask / tell
    state "reading" as copying_reading
    copying_reading : block / keep, count
    copying_reading : again (enters again)
    state "writing" as copying_writing
  }
  state "paused" as paused
  state "checking" as checking {
    state "sums" as checking_sums {
      [*] --> checking_sums_adding
      state "adding" as checking_sums_adding
      state "added" as checking_sums_added
    }
    --
    state "space" as checking_space {
      [*] --> checking_space_measuring
      state "measuring" as checking_space_measuring
      state "measured" as checking_space_measured
    }
  }
  state "stopped" as stopped
  state "copied" as copied
  copied : entry / count
  all --> stopped : stop<br/>/ close
  idle --> copying : start [hasRoom]<br/>/ open, count
  copying --> paused : pause
  copying_reading --> copying_writing : block [isLast and not isPaused]<br/>/ keep
  copying_writing --> checking : written
  paused --> copying : resume
  checking --> copied : checked<br/>/ tell
  checking_sums_adding --> checking_sums_added : sum
  checking_space_measuring --> checking_space_measured : always [hasRoom]
  stopped --> checking_space_measured : check
`;

const AWKWARD = `---
title: "awkward & odd"
---
stateDiagram-v2
  [*] --> end_2
  state "end" as end_2
  state "a-b" as a_b
  state "a_b" as a_b_2
  end_2 --> a_b : x#58;y [a#lt;b]<br/>/ say #quot;hi#quot;#59; #35;1
  a_b --> a_b_2 : #42;
  a_b --> end_2 : back<br/>/ (inline)
  a_b_2 --> end_2 : always [(inline)]
`;

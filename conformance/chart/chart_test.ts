import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { and, createMachine, not, or, setup, stateIn } from "xstate";
import { awkward, copier } from "../testing/machines.ts";
import { chartOf, guardText, statesWithin } from "./chart.ts";
import { toMermaid } from "./mermaid.ts";

describe("chartOf", () => {
  it("keeps what the author says, and marks what needs no event", () => {
    const { root } = chartOf(copier);
    assertEquals(root.description, "Copies blocks, then checks what it wrote.");
    const eventless = statesWithin(root).flatMap(({ transitions }) => transitions).filter((
      { always },
    ) => always);
    assertEquals(eventless.map(({ source }) => source), ["copier.checking.space.measuring"]);
  });

  it("refuses what no picture would show", () => {
    const states = [
      { type: "history" },
      { on: { fork: { target: ["a", "b"] } } },
      { invoke: { src: "actor" } },
      { after: { 100: "a" } },
      { initial: { target: "c", actions: "open" }, states: { c: {} } },
    ];
    for (const b of states) {
      const machine = createMachine({ id: "m", initial: "a", states: { a: {}, b: b as never } });
      assertThrows(() => chartOf(machine), Error, "m.b cannot be drawn");
    }
  });
});

describe("guardText", () => {
  it("names a rule with its fixed parameters", () => {
    assertEquals(guardText("isNew"), "isNew");
    assertEquals(guardText({ type: "isAbove", params: { lsns: [7n] } }), "isAbove(lsns: [7])");
    assertEquals(guardText({ type: "isAbove", params: () => ({}) }), "isAbove");
  });
  it("joins conditions, with brackets where they are needed", () => {
    assertEquals(guardText(and(["a", not("b")])), "a and not b");
    assertEquals(guardText(and(["a", or(["b", "c"])])), "a and (b or c)");
    assertEquals(guardText(not(and(["a", "b"]))), "not (a and b)");
    assertEquals(guardText(or(["a"])), "a");
  });
  it("tells the state that a guard asks for", () => {
    assertEquals(guardText(stateIn("#m.open")), "in #m.open");
    assertEquals(guardText(stateIn({ open: "idle" })), "in {open: idle}");
  });
  it("has no name for an inline function", () => {
    assertEquals(guardText(() => true), "(inline)");
  });
});

describe("toMermaid", () => {
  it("nests states, marks starts and ends, and lists what stays inside", () => {
    assertEquals(toMermaid(chartOf(copier)), COPIER);
  });
  it("escapes what Mermaid would read as its own, and keeps names apart", () => {
    assertEquals(toMermaid(chartOf(awkward)), AWKWARD);
  });
  it("ends an arrow to a state around its source where that state starts", () => {
    const machine = setup({}).createMachine({
      id: "m",
      initial: "outer",
      states: {
        outer: {
          initial: "first",
          states: { first: {}, second: { on: { reset: "#m.outer" } } },
        },
      },
    });
    const arrows = toMermaid(chartOf(machine)).split("\n").filter((line) => line.includes("reset"));
    assertEquals(arrows, ["  outer_second --> outer_first : reset"]);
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
    copying_all : ask / tell(to#58; owner)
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
      checking_sums_added --> [*]
    }
    --
    state "space" as checking_space {
      [*] --> checking_space_measuring
      state "measuring" as checking_space_measuring
      state "measured" as checking_space_measured
      checking_space_measured --> [*]
    }
  }
  state "stopped" as stopped
  state "copied" as copied
  copied : entry / count
  copied --> [*]
  all --> stopped : stop<br/>/ close
  idle --> copying : start [hasRoom]<br/>/ open, count
  copying --> paused : pause
  copying_reading --> copying_writing : block [isLast and not isPaused]<br/>/ keep
  copying_writing --> checking : written
  paused --> copying : resume
  checking --> copied : done<br/>/ tell(to#58; owner)
  checking_sums_adding --> checking_sums_added : sum
  checking_space_measuring --> checking_space_measured : always [hasRoom]
  stopped --> checking_sums_adding : check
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
  a_b --> a_b_2 : *
  a_b --> end_2 : back<br/>/ (inline)
  a_b_2 --> end_2 : always [(inline)]
`;

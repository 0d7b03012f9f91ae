import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { and, assign, emit, log, not, or, raise, sendParent, sendTo, setup, stateIn } from "xstate";
import { awkward, copier, waiter } from "../testing/machines.ts";
import { chartOf, type ChartState, chartToJson, statesWithin } from "./chart.ts";
import { toMermaid } from "./mermaid.ts";
import { actionText, guardText } from "./rule_text.ts";
import { toScxml } from "./scxml.ts";

const chart = chartOf(copier);

function state(id: string): ChartState {
  return statesWithin(chart.root).find((state) => state.id === id)!;
}

describe("chartOf", () => {
  it("finds every state, outermost first, with its kind", () => {
    assertEquals(statesWithin(chart.root).map(({ key, kind }) => `${key} ${kind}`), [
      "copier compound",
      "idle atomic",
      "copying compound",
      "reading atomic",
      "writing atomic",
      "last history",
      "paused atomic",
      "checking parallel",
      "sums compound",
      "adding atomic",
      "added final",
      "space compound",
      "measuring atomic",
      "measured final",
      "stopped atomic",
      "copied final",
    ]);
  });

  it("tells where a state starts and what it does on the way in and out", () => {
    const { initial, entry, exit } = state("copier.copying");
    assertEquals({ initial, entry, exit }, {
      initial: ["copier.copying.reading"],
      entry: ["open"],
      exit: ["close"],
    });
    assertEquals(state("copier.checking").initial, undefined);
  });

  it("keeps what the author says", () => {
    assertEquals(chart.root.description, "Copies blocks, then checks what it wrote.");
  });

  it("puts guards and actions into words", () => {
    const [first, second] = state("copier.copying.reading").transitions;
    assertEquals(first, {
      source: "copier.copying.reading",
      event: "block",
      targets: ["copier.copying.writing"],
      guard: "isLast and not isPaused",
      actions: ["keep"],
      always: false,
      internal: false,
      ignored: false,
    });
    assertEquals([second!.internal, second!.guard, second!.actions], [true, undefined, [
      "keep",
      "count",
    ]]);
  });

  it("tells a transition that enters its own state again from one that stays", () => {
    const again = state("copier.copying.reading").transitions.find(({ event }) =>
      event === "again"
    )!;
    assertEquals([again.targets, again.internal], [["copier.copying.reading"], false]);
  });

  it("marks a forbidden event as ignored, and no other", () => {
    const ignored = statesWithin(chart.root).flatMap(({ transitions }) => transitions)
      .filter(({ ignored }) => ignored).map(({ source, event }) => `${source} ${event}`);
    assertEquals(ignored, ["copier hello", "copier.idle block", "copier.idle pause"]);
  });

  it("marks what needs no event", () => {
    const [always] = state("copier.checking.space.measuring").transitions;
    assertEquals([always!.event, always!.always], ["always", true]);
  });

  it("follows an arrow to several states, and a history state to its default", () => {
    assertEquals(state("copier.stopped").transitions[0]!.targets, [
      "copier.checking.sums.adding",
      "copier.checking.space.measured",
    ]);
    assertEquals(state("copier.copying.last").transitions[0]!.targets, ["copier.copying.reading"]);
    assertEquals(state("copier.copying.last").history, "shallow");
  });

  it("a chart names the end of an invoked actor after the actor, such as load.done", () => {
    const events = chartOf(waiter).root.states.slice(0, 3).map(({ transitions }) =>
      transitions[0]!.event
    );
    assertEquals(events, ["load.done", "again.error", "byState.done"]);
  });

  it("keeps two states with one id apart", () => {
    const states = { a: { id: "x", on: { go: "b" } }, b: { id: "x" } };
    const [a, b] = chartOf(setup({}).createMachine({ initial: "a", states })).root.states;
    assertEquals([a!.id, a!.transitions[0]!.targets, b!.id], ["x", ["x#2"], "x#2"]);
  });

  it("shows a delay as one transition, without the actions that keep its clock", () => {
    const timed = setup({ delays: { soon: 10 } }).createMachine({
      id: "timed",
      initial: "on",
      states: { on: { after: { 100: "off", soon: "off" } }, off: {} },
    });
    const [on] = chartOf(timed).root.states;
    assertEquals(on!.transitions.map(({ event }) => event), ["after(100)", "after(soon)"]);
    assertEquals([on!.entry, on!.exit], [[], []]);
  });
});

describe("chartToJson", () => {
  it("gives the whole chart back, with a bigint as text", () => {
    const machine = setup({}).createMachine({ id: "one", meta: { lsn: 2n ** 63n } });
    const { root, name } = JSON.parse(chartToJson(chartOf(machine)));
    assertEquals([name, root.kind, root.meta], ["one", "atomic", { lsn: "9223372036854775808" }]);
    assertEquals(JSON.parse(chartToJson(chart)), structuredClone(chart));
  });
});

describe("guardText", () => {
  it("names a rule with its fixed parameters", () => {
    assertEquals(guardText("isNew"), "isNew");
    assertEquals(guardText({ type: "isAbove", params: { lsn: 7n } }), "isAbove(lsn: 7)");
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
  it("shows the name of an inline function, else its one expression", () => {
    const isBig = (n: number) => n > 9;
    assertEquals(guardText(isBig), "isBig");
    assertEquals(guardText(not(({ context }) => context.n > 0)), "not (context.n > 0)");
    assertEquals(
      guardText(function (n: number) {
        return n > 1;
      }),
      "n > 1",
    );
    assertEquals(
      guardText((n: number) => {
        n++;
        return n > 1;
      }),
      "(inline)",
    );
  });
});

describe("actionText", () => {
  it("names a rule with its fixed parameters", () => {
    assertEquals(actionText("keep"), "keep");
    assertEquals(
      actionText({ type: "send", params: { to: ["a1", "a2"], what: { lsn: 3n } } }),
      "send(to: [a1, a2], what: {lsn: 3})",
    );
  });
  it("says what XState's own actions do", () => {
    assertEquals(actionText(raise({ type: "go" })), "raise go");
    assertEquals(actionText(emit({ type: "gone" })), "emit gone");
    assertEquals(actionText(sendTo("writer", { type: "ack" })), "send ack to writer");
    assertEquals(actionText(log("hello")), "log");
    assertEquals(actionText(assign({ a: 1, b: 2 })), "assign(a, b)");
    assertEquals(
      actionText(sendParent({ type: "up" }, { delay: 5 })),
      "send up to parent after(5)",
    );
  });
  it("shows what an inline function calls", () => {
    assertEquals(actionText(() => {}), "(inline)");
    assertEquals(actionText(() => console.log("a")), "console.log(…)");
  });
});

describe("toScxml", () => {
  const says = {
    "starts a timer for a delay":
      '<send id="bySrc_after_soon" event="bySrc_after_soon" delay="10ms"/>',
    "waits for the end of an actor": '<transition event="done.invoke.load" target="byId"/>',
    "takes no event for a longer one": `<transition event="key" cond="_event.name === 'key'"`,
    "tries a wildcard last": '<transition event="*" target="bySrc"/></state>',
    "raises events, with valid names": '<raise event="a_x20_b"/>',
    "ends with the machine": '<transition event="done.state.waiter" target="done"/>',
  };
  for (const [title, part] of Object.entries(says)) {
    it(title, () => {
      const text = toScxml(chartOf(waiter));
      assert(text.replace(/\n */g, "").includes(part), text);
    });
  }
});

describe("toMermaid", () => {
  it("nests states, marks starts and ends, splits arrows, and lists what stays inside", () => {
    assertEquals(toMermaid(chartOf(copier)), COPIER);
  });
  it("escapes what Mermaid would read as its own, and keeps names apart", () => {
    assertEquals(toMermaid(chartOf(awkward)), AWKWARD);
  });
  it("puts no dashes between regions with nested states, which Mermaid cannot lay out", () => {
    const a = { initial: "b", states: { b: { initial: "c", states: { c: {} } } } };
    const text = toMermaid(
      chartOf(setup({}).createMachine({ id: "m", type: "parallel", states: { a, z: {} } })),
    );
    assert(text.includes('"m (parallel)" as m {\n    [*] --> a\n    [*] --> z\n'), text);
    assert(!text.includes("--\n "), text);
  });
  it("draws the history of a parallel state as no region", () => {
    const states = { a: {}, z: {}, last: { type: "history" as const } };
    const text = toMermaid(chartOf(setup({}).createMachine({ id: "m", type: "parallel", states })));
    assert(text.includes('as m {\n    [*] --> a\n    [*] --> z\n    state "a"'), text);
    assert(!text.includes("--\n "), text);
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
    state "last (H)" as copying_last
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
  copying_last --> copying_reading
  paused --> copying_last : resume
  checking --> copied : done<br/>/ tell(to#58; owner)
  checking_sums_adding --> checking_sums_added : sum
  checking_space_measuring --> checking_space_measured : always [hasRoom]
  state split <<fork>>
  stopped --> split : check
  split --> checking_sums_adding
  split --> checking_space_measured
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
  a_b_2 --> end_2 : always [true]
`;

import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../search/breadth_first_search.ts";
import { counters } from "../examples/counters.ts";
import { lossyPingPong, pingPong } from "../examples/ping_pong.ts";
import { tokenRing } from "../examples/rings.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";
import { ModelError } from "../system/model_error.ts";
import type { StatePredicate } from "../system/properties.ts";
import type { Move, System } from "../system/system.ts";
import { machine, smallExamples, withoutSymmetry } from "../testing/systems.ts";
import { checkLiveness, livenessChecker, type LivenessOptions } from "./check_liveness.ts";
import type { LivenessProgress } from "./state_graph.ts";
import {
  alwaysEventually,
  eventually,
  eventuallyAlways,
  type Fairness,
  leadsTo,
  type LivenessProperty,
  strong,
  strongEach,
  weak,
  weakEach,
} from "./temporal_properties.ts";

const count = (counter: string): StatePredicate => (state) =>
  state.local(counter).context.count === 3;
const full = count("counter1");
const neverTrue: StatePredicate = () => false;

describe("the liveness checker searches for cycles only among states whose goal is still unmet", () => {
  const one = counters(1, 3);
  const is = (n: number): StatePredicate => (state) => state.local("counter1").context.count === n;
  // One counter to 3 has four states, the last of which is the goal.
  const cases: readonly (readonly [System, LivenessProperty, string, number, number])[] = [
    [one, eventually("eventually full", full), "holds", 3, 3],
    [one, leadsTo("two leads to full", is(2), full), "holds", 1, 1],
    // Three more counters run independently: 4 x 4 x 4 states, each a component.
    [counters(4, 3), leadsTo("two leads to full, with 4 counters", is(2), full), "holds", 64, 64],
    [one, eventuallyAlways("stays full", full), "holds", 3, 4],
    [one, eventuallyAlways("stays even", (at) => !is(1)(at) && !full(at)), "violated", 2, 4],
    [one, leadsTo("false leads to full", neverTrue, full), "unknown", 0, 0],
    [one, leadsTo("full leads to full", full, full), "unknown", 0, 0],
    [one, eventually("eventually true", () => true), "unknown", 0, 0],
  ];
  for (const [system, property, expected, states, parts] of cases) {
    it(`the liveness checker answers "${expected}" for "${property.name}" after searching ${states} states for cycles`, () => {
      const options = { properties: [property], fairness: [weakEach("*")] };
      const { verdict, pendingStates, components } = checkLiveness(system, options).verdicts[0]!;
      assertEquals([verdict, pendingStates, components], [expected, states, parts]);
    });
  }
});

it("the liveness checker can reuse one explored state graph under different fairness assumptions", () => {
  const ask = livenessChecker(counters(1, 3));
  const stays = { properties: [eventuallyAlways("full", full)], fairness: [weakEach("*")] };
  const assumed = stays;
  const bare = { properties: stays.properties };
  for (const question of [assumed, bare, assumed]) {
    assertEquals(ask(question), checkLiveness(counters(1, 3), question));
  }
  assertEquals(ask(assumed).verdicts[0]?.verdict, "holds");
  assertEquals(ask(bare).verdicts[0]?.verdict, "violated");
});

describe("a liveness counterexample satisfies every fairness assumption that applies to it", () => {
  it("a liveness counterexample explains why it satisfies each fairness assumption", () => {
    const ring = tokenRing(2);
    const property = leadsTo(
      "station 1 gets in",
      (state) => state.local("station1").matches({ work: "waiting" }),
      (state) => state.local("station1").matches({ work: "critical" }),
    );
    const fairness = [weak("station1.enters"), weakEach("station2.*")];
    const { assumptions, verdicts } = checkLiveness(ring, { properties: [property], fairness });
    assertEquals(assumptions, [
      "weak fairness of station1.enters",
      "weak fairness of station2.starts",
      "weak fairness of station2.wants",
      "weak fairness of station2.enters",
      "weak fairness of station2.leaves",
      "weak fairness of station2.passes",
    ]);
    assertEquals(verdicts[0]?.lasso, {
      stem: ["station1.wants", "station2.starts"],
      cycle: ["station2.wants", "station2.enters", "station2.leaves"],
      fair: [
        { assumption: assumptions[0]!, because: "never enabled" },
        { assumption: assumptions[1]!, because: "never enabled" },
        { assumption: assumptions[2]!, because: "taken" },
        { assumption: assumptions[3]!, because: "taken" },
        { assumption: assumptions[4]!, because: "taken" },
        { assumption: assumptions[5]!, because: "not always enabled" },
      ],
    });
  });

  it("a liveness counterexample counts as fair without delivering a message that its run never sends", () => {
    const { verdicts } = checkLiveness(twoPhaseCommit(1), {
      properties: [eventually("committed", (state) => state.local("rm1").matches("committed"))],
      fairness: [weak("rm1.commit"), weak("rm1.abort")],
    });
    assertEquals(verdicts[0]?.lasso, {
      stem: [],
      cycle: [],
      fair: [
        { assumption: "weak fairness of rm1.commit", because: "never enabled" },
        { assumption: "weak fairness of rm1.abort", because: "never enabled" },
      ],
    });
  });
});

describe("the liveness checker explores every state, and reports limits and faulty input clearly", () => {
  const properties = [eventually("full", full)];

  it("the liveness checker visits the same states and steps as a safety search without symmetry", () => {
    for (const system of smallExamples) {
      const { states, transitions, complete } = checkLiveness(system, {
        properties: [eventually("never", neverTrue)],
      });
      const all = explore(withoutSymmetry(system));
      assertEquals(
        { states, edges: transitions, complete },
        { states: all.states, edges: all.transitions, complete: true },
      );
    }
  });

  it('a liveness check that hits its state limit reports "violated" or "unknown", never "holds"', () => {
    const cut = { properties, maxStates: 20 };
    const { complete, states, verdicts } = checkLiveness(counters(3, 3), cut);
    assertEquals([complete, states < 30, verdicts[0]?.verdict], [false, true, "violated"]);
    const fairly = { ...cut, fairness: [weakEach("*")] };
    assertEquals(checkLiveness(counters(3, 3), fairly).verdicts[0]?.verdict, "unknown");
    assertEquals(checkLiveness(counters(3, 3), { ...fairly, maxStates: 64 }).complete, true);
  });

  it("the liveness checker reports its progress every 4,096 states", () => {
    const told: LivenessProgress[] = [];
    const onProgress = (progress: LivenessProgress) => told.push(progress);
    checkLiveness(counters(4, 9), { properties, onProgress });
    assertEquals(told.length, Math.ceil(10_000 / 4096));
    assertEquals(told[0], { states: 1, frontier: 1, transitions: 0 });
  });

  it("the liveness checker rejects an empty list of properties, and duplicate property names", () => {
    const check = (...properties: LivenessOptions["properties"]) => () =>
      checkLiveness(counters(1, 3), { properties });
    assertThrows(check(), ModelError, "There is no property to check");
    assertThrows(
      check(eventually("full", full), alwaysEventually("full", full)),
      ModelError,
      'Two properties are named "full"',
    );
  });

  it("if a state machine cannot handle an event, the liveness check fails and shows the steps to it", () => {
    const deaf = machine({ id: "deaf", initial: "a", states: { a: { on: { go: "b" } }, b: {} } });
    const moves = [{ name: "it.goes", plan: () => [{ to: "it", event: { type: "go" } }] }];
    const error = assertThrows(
      () => checkLiveness({ name: "deaf", actors: { it: deaf }, moves }, { properties }),
      ModelError,
      'Machine "deaf" in state "b" has no transition for event "go"',
    );
    assertEquals(error.path, ["it.goes", "it.goes"]);
  });

  it("a liveness property that throws causes an error that names the property", () => {
    const wrong = eventually("four", (state) => state.local("counter1").context.litres.big === 4);
    assertThrows(
      () => checkLiveness(counters(1, 3), { properties: [wrong] }),
      ModelError,
      'Property "four" fails in a state: Cannot read properties of undefined',
    );
  });
});

const never = eventually("never", () => false);

/** The descriptions of the fairness assumptions, as the checker reports them. */
function assumed(system: System, ...fairness: Fairness[]): readonly string[] {
  return checkLiveness(system, { properties: [never], fairness }).assumptions;
}

const three = counters(3, 1);

describe("a fairness assumption applies to exactly the model steps that its name pattern or rule selects", () => {
  const isNoFault = ({ fault }: Move) => !fault;
  const some = ["counter1.*", "counter3.increments"];
  const cases: readonly (readonly [System, Fairness, readonly string[]])[] = [
    [three, weak("counter2.increments"), ["weak fairness of counter2.increments"]],
    [three, strong("counter*"), ["strong fairness of counter*"]],
    [three, strongEach("*er2*"), ["strong fairness of counter2.increments"]],
    [three, weak(some), ["weak fairness of counter1.* or counter3.increments"]],
    [three, weakEach(some), [1, 3].map((n) => `weak fairness of counter${n}.increments`)],
    [lossyPingPong(1), weak(isNoFault), ["weak fairness of isNoFault"]],
    [
      lossyPingPong(1),
      strong((move) => move.name.length > 3),
      ["strong fairness of the moves that a rule picks"],
    ],
    // Deliveries of messages are moves, too.
    [twoPhaseCommit(2), weakEach("rm*.abort"), [1, 2].map((n) => `weak fairness of rm${n}.abort`)],
    [
      pingPong(1),
      weakEach("*"),
      ["ponger.ping.n.0", "pinger.pong.n.0", "ponger.ping.n.1"].map((n) => `weak fairness of ${n}`),
    ],
  ];
  for (const [system, fairness, assumptions] of cases) {
    it(`the liveness checker expands a pattern of step names into the fairness assumptions: ${assumptions.join(", ")}`, () =>
      assertEquals(assumed(system, fairness), assumptions));
  }

  it("a fairness assumption that matches no step of the model is an error that lists the known steps", () => {
    for (const name of ["counter1.increment", "counter.*", "Counter*"]) {
      assertThrows(
        () => assumed(three, weak("counter1.increments"), weakEach(name)),
        ModelError,
        `Fairness is assumed of ${name}, but there is no such move, there is ` +
          "counter1.increments, counter2.increments, counter3.increments",
      );
    }
    assertThrows(
      () => assumed(counters(22, 0), weak("no")),
      ModelError,
      "20.increments and 2 more",
    );
  });

  it("the liveness checker ignores a fairness assumption about a message that a cut-off search never sent", () => {
    const within = (maxStates: number) =>
      checkLiveness(twoPhaseCommit(1), {
        properties: [never],
        fairness: [weak("rm1.commit")],
        maxStates,
      }).assumptions;
    assertEquals([within(2), within(1000)], [[], ["weak fairness of rm1.commit"]]);
  });
});

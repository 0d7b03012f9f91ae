import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../search/breadth_first_search.ts";
import { stateProperties } from "../system/properties.ts";
import type { System } from "../system/system.ts";
import { withoutSymmetry } from "../testing/systems.ts";
import { allocator, schedulingAllocator } from "./allocator.ts";
import { numberedNames } from "./building_blocks.ts";
import { followers } from "./counters.ts";
import { dieHard } from "./die_hard.ts";
import { chandyMisra } from "./dining_philosophers.ts";
import { increment, isExact, isExclusive, lock, peterson, pnueliZuck } from "./mutual_exclusion.ts";
import { lossyPingPong, pingPong } from "./ping_pong.ts";
import { changRoberts } from "./rings.ts";
import { symmetricTwoPhaseCommit, twoPhaseCommit } from "./two_phase_commit.ts";

/** States, states generated, and depth, as TLC prints them. Depth may be omitted. */
type TlcCounts = readonly [distinct: number, generated: number, depth?: number];

/**
 * Counts of the TLA+ Examples: `manifest.json` beside each specification has them as
 * `distinctStates`, `totalStates` and `stateDepth`. Other sources stand beside the counts.
 */
const FROM_ONE_STATE: readonly (readonly [System, TlcCounts])[] = [
  [twoPhaseCommit(3), [288, 1146, 11]],
  [twoPhaseCommit(4), [1568, 8258, 14]],
  [twoPhaseCommit(5), [8832, 58_146, 17]],
  [twoPhaseCommit(6), [50_816, 402_306, 20]], // a comment in TwoPhase.tla
  [symmetricTwoPhaseCommit(3), [80, 318, 11]],
  [symmetricTwoPhaseCommit(4), [166, 869, 14]],
  [symmetricTwoPhaseCommit(5), [314, 2048, 17]],
  [symmetricTwoPhaseCommit(6), [553, 4328, 20]],
  [symmetricTwoPhaseCommit(7), [920, 8410, 23]],
  [dieHard, [16, 97, 8]],
  [peterson(), [42, 77, 11]],
  [allocator(3, 2), [400, 1633, 6]], // Merz, "The specification language TLA+", 2008
  [allocator(3, 3), [8000, 45_697]],
  [schedulingAllocator(3, 2), [1690, 5854, 7]],
  [lock(2), [8, 15]], // Wayne, "Learn TLA+"
  [chandyMisra(5), [67, 336, 29]],
];

/**
 * TLC's counts for specifications with many initial states, each reached here by one move.
 */
const FROM_MANY_STATES: readonly (readonly [System, TlcCounts])[] = [
  [changRoberts(3), [137, 227, 10]],
];

describe("the model checker reproduces the state counts of the TLA+ checker TLC on example protocols", () => {
  const all = [
    ...FROM_ONE_STATE.map((row) => [...row, 0] as const),
    ...FROM_MANY_STATES.map((row) => [...row, 1] as const),
  ];
  for (const [system, published, more] of all) {
    it(`the model checker counts as many states as the TLA+ checker TLC for ${system.name}${system.symmetry ? ", with symmetry" : ""}`, () => {
      const { states, transitions, depth } = explore(system);
      // TLC counts initial states as generated, and depth in states.
      const counts = [states - more, transitions + 1 - more, depth + 1 - more];
      assertEquals(counts.slice(0, published.length), [...published]);
    });
  }
});

describe("the model checker reproduces the state counts that other tools and authors publish", () => {
  const { symmetry: _, ...threads } = increment(2);
  const published: readonly (readonly [by: string, System, number])[] = [
    ["Stateright", pingPong(5), 11],
    ["Stateright", lossyPingPong(1), 14],
    ["Stateright", lossyPingPong(5), 4094],
    ["Stateright", threads, 13], // cbe747b, examples/increment.rs
    ["Stateright, up to symmetry,", increment(2), 8],
    // prismmodelchecker.org, case study "mutual".
    ["PRISM", withoutSymmetry(pnueliZuck(3)), 2368],
    ["PRISM", withoutSymmetry(pnueliZuck(4)), 27_600],
    // OEIS A126285: partial functions of a set to itself, up to the names of its members.
    ["the OEIS", followers(4), 45],
    ["the OEIS", followers(6), 338],
  ];
  for (const [by, system, states] of published) {
    it(`the model checker finds the ${states} states that ${by} publishes for ${system.name}`, () => {
      assertEquals(explore(system).states, states);
    });
  }
});

it("the model checker finds the published counterexample of two threads that increment a counter", () => {
  const properties = stateProperties({ holds: (state) => isExact(state, 2) });
  assertEquals(explore(increment(2), { properties }).violation?.path, [
    "thread1.reads",
    "thread2.reads",
    "thread1.writes",
    "thread2.writes",
  ]);
});

it("the model checker finds no violation in Pnueli and Zuck's mutual exclusion, and reaches the critical section", () => {
  const processes = numberedNames("process", 3);
  const properties = stateProperties(
    { holds: (state) => isExclusive(state, 3) },
    { inside: (state) => processes.some((name) => state.local(name).matches("at14")) },
  );
  const { violation, witnesses } = explore(pnueliZuck(3), { properties });
  assertEquals([violation, witnesses["inside"]?.length], [undefined, 8]);
});

import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../search/breadth_first_search.ts";
import { type StatePredicate, stateProperties } from "../system/properties.ts";
import type { LocalState, System } from "../system/system.ts";
import { withoutSymmetry } from "../testing/systems.ts";
import { abdRegister } from "./abd_register.ts";
import { allocator, schedulingAllocator } from "./allocator.ts";
import { numberedNames } from "./building_blocks.ts";
import { followers } from "./counters.ts";
import { dieHard } from "./die_hard.ts";
import { chandyMisra } from "./dining_philosophers.ts";
import { insiders, lamportMutex } from "./lamport_mutex.ts";
import { increment, isExact, isExclusive, lock, peterson, pnueliZuck } from "./mutual_exclusion.ts";
import { isAgreed, paxos, voting } from "./paxos.ts";
import { lossyPingPong, pingPong } from "./ping_pong.ts";
import { isLinearizable, isValueRead, singleCopyRegister } from "./register.ts";
import { changRoberts } from "./rings.ts";
import {
  ewd840,
  ewd998,
  isDetectedByEwd840,
  isDetectedByEwd998,
  isTerminated,
  terminationDetection,
} from "./termination_detection.ts";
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
  [voting(), [77, 451, 11]], // MCVoting.cfg, with symmetry
];

/**
 * TLC's counts for specifications with many initial states, each reached here by one move. A larger
 * case is in `exhaustive/published_counts.ts`.
 */
const FROM_MANY_STATES: readonly (readonly [System, TlcCounts])[] = [
  [ewd840(3), [302, 2001]], // the depth is published as 10, which is exact with one worker only
  [ewd840(4), [1566, 15_986, 12]],
  [terminationDetection(4), [4097, 53_271, 14]],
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

describe("the model checker gets the same results as the Stateright checker on replicated registers", () => {
  const registers = [
    [singleCopyRegister(1, 2), 1, 93, 3], // 4c38512, examples/single-copy-register.rs
    [abdRegister(2, 2), 2, 544, 11], // 70c7375, examples/linearizable-register.rs
    [paxos(3, 2), 3, 16_668, 8], // 585b1a9, examples/paxos.rs
  ] as const;
  for (const [system, servers, count, steps] of registers) {
    it(`the model checker matches Stateright's state count and finds ${system.name} linearizable`, () => {
      const properties = stateProperties({ linearizable: isLinearizable }, {
        read: (state) => isValueRead(state, servers),
      });
      const { states, violation, witnesses } = explore(system, { properties });
      assertEquals([states, violation, witnesses["read"]?.length], [count, undefined, steps]);
    });
  }
});

describe("the model checker finds the published counterexamples of faulty protocols", () => {
  const violations: readonly (readonly [System, StatePredicate, readonly string[]])[] = [
    [increment(2), (state) => isExact(state, 2), [
      "thread1.reads",
      "thread2.reads",
      "thread1.writes",
      "thread2.writes",
    ]],
    [singleCopyRegister(2, 2), isLinearizable, [
      "client2.put.to.server0",
      "server0.putOk.to.client2",
      "client2.get.to.server1",
      "server1.getOk.to.client2",
    ]],
  ];
  for (const [system, holds, path] of violations) {
    it(`the model checker finds the published counterexample of ${system.name}`, () => {
      const properties = stateProperties({ holds });
      assertEquals(explore(system, { properties }).violation?.path, path);
    });
  }
});

describe("the model checker finds no safety violation in correct example protocols", () => {
  const sound = (isDetected: StatePredicate, count: number): StatePredicate => (state) =>
    !isDetected(state) || isTerminated(state, count);
  const hasOne = (name: string, is: (state: LocalState) => boolean): StatePredicate => (state) =>
    numberedNames(name, 3).some((each) => is(state.local(each)));
  const cases: readonly (readonly [System, StatePredicate, StatePredicate, number])[] = [
    [ewd840(4), sound(isDetectedByEwd840, 4), isDetectedByEwd840, 5],
    [ewd998(2), sound(isDetectedByEwd998, 2), isDetectedByEwd998, 5],
    // A process needs four steps: request, delivery, acknowledgement, and entry.
    [lamportMutex(2, 6), (at) => insiders(at, 2) <= 1, (at) => insiders(at, 2) === 1, 4],
    [voting(), isAgreed, hasOne("acceptor", (it) => it.context.ballot === 1), 1],
    [pnueliZuck(3), (at) => isExclusive(at, 3), hasOne("process", (it) => it.matches("at14")), 8],
  ];
  for (const [system, holds, witness, steps] of cases) {
    it(`the model checker finds no violation in ${system.name}, and does reach the states that matter`, () => {
      const properties = stateProperties({ holds }, { witness });
      const { violation, witnesses } = explore(system, { properties });
      assertEquals([violation, witnesses["witness"]?.length], [undefined, steps]);
    });
  }
});

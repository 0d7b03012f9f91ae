import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { explore } from "../search/breadth_first_search.ts";
import { lamportMutex } from "../examples/lamport_mutex.ts";
import { ewd998 } from "../examples/termination_detection.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";

it("the model checker counts as many states as the TLA+ checker for two-phase commit with 7 participants", () => {
  const { states, transitions, depth } = explore(twoPhaseCommit(7));
  // TLC counts the first state as generated, and depth in states.
  assertEquals([states, transitions + 1, depth + 1], [296_448, 2_744_706, 23]);
});

it("the model checker counts as many states as the TLA+ checker for 3-node termination detection", () => {
  const { states, transitions, depth } = explore(ewd998(3));
  // TLC has many initial states. Here a move leads to each, adding one state and one level.
  assertEquals([states - 1, transitions, depth], [321_370, 2_808_396, 47]);
});

it("the model checker counts as many states as the TLA+ checker for Lamport's mutex with 3 processes", () => {
  // TLA+ Examples, lamport_mutex/MCLamportMutex.cfg.
  const { states, transitions, depth } = explore(lamportMutex(3, 6));
  assertEquals([states, transitions + 1, depth + 1], [724_274, 2_729_079, 61]);
});

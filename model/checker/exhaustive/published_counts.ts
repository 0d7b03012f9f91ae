import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { explore } from "../search/breadth_first_search.ts";
import { twoPhaseCommit } from "../examples/two_phase_commit.ts";

it("the model checker counts as many states as the TLA+ checker for two-phase commit with 7 participants", () => {
  const { states, transitions, depth } = explore(twoPhaseCommit(7));
  // TLC counts the first state as generated, and depth in states.
  assertEquals([states, transitions + 1, depth + 1], [296_448, 2_744_706, 23]);
});

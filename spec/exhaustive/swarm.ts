/**
 * Checks that swarm testing, starting from seed 1, finds the bugs that no hand-written scope found.
 */
import { assert } from "@std/assert";
import { it } from "@std/testing/bdd";
import { mutants } from "../mutants/catalogue.ts";
import { runSeed } from "../simulation/swarm.ts";

/** The default number of seeds of `simulate --swarm`, which takes less than a minute. */
const SEEDS = 600;

const BUGS = [
  "acks-outlive-membership",
  "recovery-ignores-membership",
  "only-last-range-kept",
  "ranges-of-all-answers-united",
  "new-members-fenced-on-read-quorum",
  "rewind-overlooks-clones-of-clones",
];

for (const name of BUGS) {
  it(`the swarm finds ${name}`, () => {
    const mutant = mutants.find((one) => one.name === name)!;
    let seed = 1;
    while (seed <= SEEDS && !runSeed(seed, { mutant })?.failure) seed++;
    assert(seed <= SEEDS);
    assert(!runSeed(seed)!.failure, `seed ${seed} fails without the mutant, too`);
  });
}

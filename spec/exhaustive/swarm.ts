/**
 * Checks that swarm testing, with its default seeds, finds the bugs that no hand-written scope found.
 */
import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { replayDraw, runSeed, shrinkSeed } from "../simulation/swarm.ts";
import { verdictOn } from "../testing/verdicts.ts";

/** The default number of seeds of `simulate --swarm`, which takes less than a minute. */
const SEEDS = 600;

/**
 * For each bug, a seed that is known to find it. A change of the model or of the simulation may
 * outdate a seed. The test then tries all other seeds, which takes up to a minute.
 */
const KNOWN_SEEDS = {
  "acks-outlive-membership": 235,
  "recovery-ignores-membership": 4,
  "only-last-range-kept": 2,
  "ranges-of-all-answers-united": 144,
  "new-members-fenced-on-read-quorum": 209,
  "rewind-overlooks-clones-of-clones": 12,
};

/** A seed up to `seeds` whose run fails with a mutant. The search starts at `first`. */
function failingSeed(mutant: Mutant, seeds: number, first = 1): number {
  for (let nth = 0; nth < seeds; nth++) {
    const seed = (first - 1 + nth) % seeds + 1;
    if (runSeed(seed, { mutant })?.failure) return seed;
  }
  throw new Error(`${seeds} seeds do not find ${mutant.name}`);
}

for (const [name, known] of Object.entries(KNOWN_SEEDS)) {
  it(`random simulation with varied fault mixes finds the planted bug ${name} within ${SEEDS} seeds`, () => {
    const seed = failingSeed(mutantNamed(name), SEEDS, known);
    assert(!runSeed(seed)!.failure, `seed ${seed} fails without the mutant, too`);
  });
}

it("a failing random simulation is shortened to under 20 steps that still show the same violation", () => {
  const options = { mutant: mutantNamed("recovery-from-one-copy") };
  const seed = failingSeed(options.mutant, 20);
  const found = runSeed(seed, options)!;
  const { draw, failure } = shrinkSeed(seed, found, options);
  assert(failure!.path.length < Math.min(20, found.failure!.path.length));
  const { lines } = replayDraw(draw, failure!.path, options);
  assertEquals(
    verdictOn(failure!.property, `${lines.map((line) => print(line)).join("\n")}\n`),
    "violated",
  );
});

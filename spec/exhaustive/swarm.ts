/**
 * Checks that swarm testing, starting from seed 1, finds the bugs that no hand-written scope found.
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

const BUGS = [
  "acks-outlive-membership",
  "recovery-ignores-membership",
  "only-last-range-kept",
  "ranges-of-all-answers-united",
  "new-members-fenced-on-read-quorum",
  "rewind-overlooks-clones-of-clones",
];

/** The first seed whose run fails with a mutant. */
function firstFailingSeed(mutant: Mutant, seeds = SEEDS): number {
  for (let seed = 1; seed <= seeds; seed++) {
    if (runSeed(seed, { mutant })?.failure) return seed;
  }
  throw new Error(`${seeds} seeds do not find ${mutant.name}`);
}

for (const name of BUGS) {
  it(`swarm testing finds the planted bug ${name} within ${SEEDS} seeds`, () => {
    const seed = firstFailingSeed(mutantNamed(name));
    assert(!runSeed(seed)!.failure, `seed ${seed} fails without the mutant, too`);
  });
}

it("swarm testing shrinks a failing run to under 20 steps whose trace shows the same violation", () => {
  const options = { mutant: mutantNamed("recovery-from-one-copy") };
  const seed = firstFailingSeed(options.mutant, 20);
  const found = runSeed(seed, options)!;
  const { draw, failure } = shrinkSeed(seed, found, options);
  assert(failure!.path.length < Math.min(20, found.failure!.path.length));
  const { lines } = replayDraw(draw, failure!.path, options);
  assertEquals(
    verdictOn(failure!.property, `${lines.map((line) => print(line)).join("\n")}\n`),
    "violated",
  );
});

/**
 * Checks that swarm testing, with its default seeds, finds the bugs that no hand-written scope found.
 */
import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { assign } from "xstate";
import type { MessageOf } from "../../model/basics.ts";
import { isCaughtUp, maxLsn, type MembershipContext } from "../../model/mod.ts";
import { print } from "../../traces/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import type { Mutant, Replacement, StorageMutant } from "../mutants/mutant.ts";
import { simulatedMutants } from "../mutants/simulated.ts";
import type { RunOptions } from "../simulation/run.ts";
import { replayDraw, runSeed, shrinkSeed } from "../simulation/swarm.ts";
import { verdictOn } from "../testing/verdicts.ts";

/** The seeds that a swarm runs in about six minutes of processor time. */
const SEEDS = 1500;

/** Bugs that have no mutant, because no scope was written for them. */
const UNLISTED: Readonly<Record<string, Pick<Mutant, "rule" | "replacement">>> = {
  "only-last-record-required": {
    rule: "membership.isCaughtUp",
    replacement: ({ context: { required }, event: { report } }: Reported) =>
      isCaughtUp(report, { ...required, requiredLsns: required.requiredLsns.slice(-1) }),
  },
  "only-first-held-record-applied": {
    rule: "replica.applyHeld",
    replacement: assign(({ context: { pages, applied, fetching }, event }) => {
      if (event.type !== "answer") return {};
      const { page } = event;
      const { held } = fetching[page]!;
      const block = [...pages[page]!, ...held.slice(0, 1)];
      return { pages: { ...pages, [page]: block }, applied: maxLsn(applied, ...held) };
    }) satisfies Replacement<StorageMutant, "replica.applyHeld">,
  },
};

/** The arguments of a guard on the report of a segment. */
interface Reported {
  readonly context: MembershipContext;
  readonly event: MessageOf<"reported">;
}

function bugNamed(name: string): Mutant {
  const unlisted = UNLISTED[name];
  return unlisted ? { name, summary: "", scope: "", caughtBy: "", ...unlisted } : mutantNamed(name);
}

/**
 * For each bug, a seed that is known to find it. A change of the model or of the simulation may
 * outdate a seed. The test then tries all other seeds.
 */
const KNOWN_SEEDS = {
  "handover-to-dead-members": 8,
  "clone-without-its-data": 58,
  "late-discard-obeyed": 29,
  "fork-taken-twice": 35,
  "collected-before-full-segments-have-it": 638,
  "forward-to-any-branch": 84,
  "acks-outlive-membership": 8,
  "recovery-ignores-membership": 27,
  "only-last-range-kept": 2,
  "ranges-of-all-answers-united": 3,
  "new-members-fenced-on-read-quorum": 30,
  "rewind-overlooks-clones-of-clones": 298,
  "no-truncation-for-collected-records": 27,
  "only-last-record-required": 27,
  "only-first-held-record-applied": 114,
  "empty-disk-counts": 8,
};

/** A seed up to `seeds` whose run fails with a mutant. The search starts at `first`. */
function failingSeed(options: RunOptions, seeds: number, first = 1): number {
  for (let nth = 0; nth < seeds; nth++) {
    const seed = (first - 1 + nth) % seeds + 1;
    if (runSeed(seed, options).failure) return seed;
  }
  throw new Error(`${seeds} seeds do not find ${options.mutant!.name}`);
}

for (const [name, known] of Object.entries(KNOWN_SEEDS)) {
  it(`the swarm finds the mutant ${name} within ${SEEDS} seeds`, () => {
    const seed = failingSeed({ mutant: bugNamed(name) }, SEEDS, known);
    assert(!runSeed(seed).failure, `seed ${seed} fails without the mutant, too`);
  });
}

/** The seeds of `simulate --swarm` without options. */
const DEFAULT_SEEDS = 600;

/** For each mutant that no scope has, a seed that is known to find it. */
const SEEDS_OF_SIMULATED: Readonly<Record<string, number>> = {
  "replaced-writer-reads": 249,
  "late-page-taken": 9,
  "backtrack-request-repeated": 39,
  "promoted-with-a-stale-cache": 23,
  "lease-never-ends": 444,
  "backtrack-leaves-replicas-open": 414,
  "mark-of-a-replaced-writer": 189,
  "cold-log-up-to-vcl": 7,
  "epoch-launched-twice": 10,
};

for (const mutant of simulatedMutants) {
  it(`the swarm finds the mutant ${mutant.name} with its default seeds, by ${mutant.caughtBy}`, () => {
    const seed = failingSeed({ mutant }, DEFAULT_SEEDS, SEEDS_OF_SIMULATED[mutant.name]);
    assertEquals(runSeed(seed, { mutant }).failure!.property, mutant.caughtBy);
  });
}

it("a failing run of the swarm is shrunk to under 40 steps that still show the same violation", () => {
  const options = { mutant: mutantNamed("recovery-from-one-copy"), rules: false };
  const seed = failingSeed(options, 20);
  const found = runSeed(seed, options);
  const { draw, failure } = shrinkSeed(seed, found, options);
  assert(failure!.path.length < Math.min(40, found.failure!.path.length));
  const { lines } = replayDraw(draw, failure!.path, options);
  assertEquals(
    verdictOn(failure!.property, `${lines.map((line) => print(line)).join("\n")}\n`),
    "violated",
  );
});

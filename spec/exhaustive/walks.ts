import { assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { mutants } from "../mutants/catalogue.ts";
import { scopes } from "../search/scopes.ts";
import { simulateScope } from "../search/verify.ts";

/**
 * The step budget for finding a mutant. Bugs in recoveries, replicas and membership changes need
 * more steps.
 */
const stepsIn = (scope: string) =>
  /^(hydration|recovery-background|failover-narrow)$/.test(scope)
    ? 1_000_000
    : /^(recovery|replica|replacement-of-six|reads-a|undo-reads|az-)/.test(scope)
    ? 100_000
    : 20_000;

/** Walks use symmetry only to count states, which is slow and not needed here. */
const symmetry = false;

describe("random walks", () => {
  for (const scope of Object.keys(scopes)) {
    it(`through ${scope} break no invariant`, () => {
      const { simulation } = simulateScope(scope, { steps: 2000, symmetry });
      assertEquals([simulation.violation, simulation.steps > 0], [undefined, true]);
    });
  }

  // Random walks do not reach these states: exactly two segments with different gaps answer; of
  // five segments three know the annulled range, one only the epoch, and one nothing; a new member
  // lacks only records that were garbage-collected; a commit survives until a third recovery; a
  // replica asks the one segment that lags; a record stays in memory, or in the update queue,
  // throughout a recovery; a newcomer and a member that missed one recovery answer the next;
  // PostgreSQL, which may crash at any step, lives until a page has changed during a checkpoint;
  // VDL reaches a record that the members of a hasty change do not have; three or four
  // recoveries follow each other with writes between them; a recovery follows a backtrack; three
  // commits are durable before a backtrack; a change follows two recoveries that disagree; a
  // commit on six segments precedes a recovery that only two of them answer.
  const missed = [
    "recovery-by-highest-scl",
    "gossip-before-the-ranges",
    "hydrated-without-a-baseline",
    "last-annulled-range-only",
    "one-group-for-each-mtr",
    "annulled-record-left-in-memory",
    "annulled-record-left-unsorted",
    "newcomer-read-before-truncation",
    "redo-point-after-the-scan",
    "newcomer-read-before-hydration",
    "hydrated-up-to-the-gc-point",
    "az-given-up-without-spreading",
    "az-back-without-hydration",
    "only-last-range-kept",
    "ranges-of-all-answers-united",
    "backtrack-repeated",
    "undone-lsns-given-again",
    "hydrated-by-an-old-truncation",
    "hydrated-before-the-truncation",
    "four-read-before-spreading",
  ];
  for (const mutant of mutants.filter(({ name }) => !missed.includes(name))) {
    it(`find the mutant ${mutant.name}`, () => {
      const steps = stepsIn(mutant.scope);
      const { simulation } = simulateScope(mutant.scope, { mutant, steps, symmetry });
      assertNotEquals(simulation.violation, undefined);
    });
  }
});

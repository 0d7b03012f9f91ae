import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { examples } from "../testing/runs.ts";
import { LEVELS } from "./mod.ts";
import { type Drawn, isExplained } from "./testing/definitions.ts";
import { resultOf } from "./testing/histories.ts";
import { RandomStore, type Traits } from "./testing/random_store.ts";

const SHAPES = {
  "one volume": { hasReplicas: false, hasBranches: false },
  replicas: { hasReplicas: true, hasBranches: false },
  "backtracks and clones": { hasReplicas: false, hasBranches: true },
  "replicas, backtracks and clones": { hasReplicas: true, hasBranches: true },
};

const seeds = () => Array.from({ length: examples(600, 60) }, (_, i) => i + 1);

/** Could two transactions have appended to a key in an order that no read shows? */
function hasUnreadConflict(operations: readonly Drawn[]): boolean {
  const steps = operations.flatMap((one) => one.steps.map((step) => ({ one, step })));
  const read = steps.flatMap(({ step }) => step[0] === "append" ? [] : step[2] ?? []);
  const unread = steps.filter(({ step }) => step[0] === "append" && !read.includes(step[2]));
  const appends = steps.filter(({ step }) => step[0] === "append");
  return unread.some((a) =>
    appends.some((b) =>
      a.one !== b.one && a.step[1] === b.step[1] &&
      (unread.includes(b) || b.one.branch < a.one.branch)
    )
  );
}

for (const level of LEVELS) {
  describe(`the transaction history checker is exact at the level ${level}`, () => {
    for (const [name, shape] of Object.entries(SHAPES)) {
      it(`at ${level}, the history checker agrees with a search of all orders, with ${name}`, () => {
        const outcomes = seeds().map((seed) => {
          const traits: Traits = { ...shape, level: LEVELS[seed % 4]!, errorShare: seed % 3 / 10 };
          const { events, operations } = new RandomStore(seed, traits);
          // The definitions know no final reads: they decide on a history that may go on.
          const passes = resultOf(events, level, true).verdicts.every(({ rule, anomaly }) =>
            anomaly === undefined || rule === "commit-is-never-lost"
          );
          const needsSnapshots = level === "snapshot-isolation" ||
            level === "serializable" && (shape.hasReplicas || shape.hasBranches);
          const mayMiss = passes && needsSnapshots && hasUnreadConflict(operations);
          if (!mayMiss) assertEquals(passes, isExplained(operations, level), `seed ${seed}`);
          return passes;
        });
        assert(outcomes.includes(true) && outcomes.includes(false));
      });
    }

    it(`at ${level}, a correct store passes, and one whose final reads lack a commit fails`, () => {
      const outcomes = seeds().map((seed) => {
        const errs = seed % 2 === 1;
        const traits = { level, errorShare: errs ? 0.2 : 0, hasReplicas: true, hasBranches: true };
        const store = new RandomStore(seed, traits);
        const isDurable = store.readEverything();
        const { verdicts, passesAt } = resultOf(store.events, level);
        const { verdict } = verdicts.find(({ rule }) => rule === "commit-is-never-lost")!;
        if (!isDurable) assertEquals([verdict, passesAt], ["violated", []], `seed ${seed}`);
        if (!errs) assertEquals(passesAt[0], level, `seed ${seed}`);
        return isDurable;
      });
      assert(outcomes.includes(false));
    });
  });
}

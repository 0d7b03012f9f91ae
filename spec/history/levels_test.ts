import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { examples } from "../testing/runs.ts";
import { LEVELS, listOf, valueOf } from "./mod.ts";
import { type Drawn, isChange, isExplained } from "./testing/definitions.ts";
import { resultOf } from "./testing/histories.ts";
import { RandomStore, type Traits } from "./testing/random_store.ts";

const SHAPES = {
  "one volume": { hasReplicas: false, hasBranches: false },
  replicas: { hasReplicas: true, hasBranches: false },
  "backtracks and clones": { hasReplicas: false, hasBranches: true },
  "replicas, backtracks and clones": { hasReplicas: true, hasBranches: true },
};

const seeds = () => Array.from({ length: examples(600, 60) }, (_, i) => i + 1);

/** The writes of a history, and those of which no read shows the place. */
function writesIn(operations: readonly Drawn[]) {
  const steps = operations.flatMap((one) => one.steps.map((step) => ({ one, step })));
  const read = steps.flatMap(({ step }) => listOf(step) ?? []);
  const all = steps.filter(({ step }) => isChange(step));
  return { all, unread: all.filter(({ step }) => !listOf(step) && !read.includes(valueOf(step)!)) };
}

/** Could two transactions have written to a key in an order that no read shows? */
function hasUnreadConflict(operations: readonly Drawn[]): boolean {
  const { all, unread } = writesIn(operations);
  return unread.some((a) =>
    all.some((b) =>
      a.one !== b.one && a.step[1] === b.step[1] &&
      (unread.includes(b) || b.one.branch < a.one.branch)
    )
  );
}

for (const level of LEVELS) {
  describe(`the history checker is exact at the level ${level}`, () => {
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

    for (const [name, shape] of Object.entries(SHAPES)) {
      it(`at ${level}, the history checker agrees with a search of all orders, with deletes, overwrites and ${name}`, () => {
        const verdicts = seeds().map((seed) => {
          const traits = { ...shape, level: LEVELS[seed % 4]!, errorShare: seed % 3 / 10 };
          const { events, operations } = new RandomStore(seed, { ...traits, hasDeletes: true });
          const { verdicts } = resultOf(events, level, true);
          const isViolated = verdicts.some(({ anomaly }) => anomaly);
          if (!isViolated && verdicts.some(({ doubt }) => doubt?.reason.includes("versions"))) {
            return "unknown";
          }
          // The definitions let a weak level put off a commit for ever, and the rule of loss does not.
          const mayBeLost = level !== "strict-serializable" &&
            writesIn(operations).unread.some(({ one }) => one.outcome === "ok");
          const mayMiss = ["serializable", "snapshot-isolation"].includes(level) &&
            hasUnreadConflict(operations);
          if (isViolated ? mayBeLost : mayMiss) return "not compared";
          assertEquals(!isViolated, isExplained(operations, level), `seed ${seed}`);
          return isViolated ? "violated" : "holds";
        });
        const unknown = verdicts.filter((verdict) => verdict === "unknown").length;
        assert(unknown <= verdicts.length * (level === "read-committed" ? 0.2 : 0.02));
        assert(verdicts.includes("holds"));
        assert(verdicts.includes("violated") || name !== "one volume");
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

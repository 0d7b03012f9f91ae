import { assert, assertEquals, fail } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { TraceError } from "../../traces/mod.ts";
import { examples } from "../testing/runs.ts";
import { type Plan, STORES, Trial } from "../testing/simulators/trials.ts";

/** The number of correct runs of each store, and of harmful runs of each fault. */
const RUNS = {
  order: { correct: examples(1000, 100), faulty: examples(50, 5) },
  wall: { correct: examples(300, 30), faulty: examples(15, 1) },
};

const CLOCKS = ["order", "wall"] as const;

/** Computes a value lazily and once, so that tests can share runs that are made only if needed. */
function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => made ??= make();
}

/**
 * The first `count` runs from seed 1. With a fault, only runs in which the fault does harm count.
 */
function trialsOf(plan: Omit<Plan, "seed">, count: number): Trial[] {
  const trials: Trial[] = [];
  for (let seed = 1; trials.length < count; seed++) {
    assert(seed <= 1000 * count, `${plan.fault} does harm too seldom`);
    const trial = new Trial({ ...plan, seed });
    if (plan.fault === undefined || trial.run.broken.size > 0) trials.push(trial);
  }
  return trials;
}

function assertNoFalseVerdict(trials: readonly Trial[]): void {
  const wrong = trials.filter(({ falseVerdicts }) => falseVerdicts.length > 0);
  if (wrong.length === 0) return;
  const nameOf = ({ plan }: Trial) => `seed ${plan.seed}, ${plan.fault ?? "no fault"}`;
  const shortest = wrong.reduce((a, b) => b.trace.length < a.trace.length ? b : a).shortened();
  fail([
    `${wrong.length} of ${trials.length} runs get a wrong verdict:`,
    ...wrong.map((trial) => `${nameOf(trial)}: ${trial.falseVerdicts[0]}`),
    `\nShortened to ${shortest.steps} steps, ${nameOf(shortest)}:`,
    ...shortest.falseVerdicts,
    shortest.trace,
  ].join("\n"));
}

function assertShare(trials: readonly Trial[], least: number, test: (trial: Trial) => boolean) {
  const count = trials.filter(test).length;
  assert(count >= least * trials.length, `only ${count} of ${trials.length}`);
}

for (const [name, store] of Object.entries(STORES)) {
  describe(`random runs of a store like ${name}`, () => {
    const correct = once(() =>
      CLOCKS.flatMap((clock) => trialsOf({ store, clock }, RUNS[clock].correct))
    );
    const faulty = once(() =>
      CLOCKS.flatMap((clock) =>
        store.faults.flatMap((fault) => trialsOf({ store, clock, fault }, RUNS[clock].faulty))
      )
    );

    it("break nothing without a fault, by the ground truth", () => {
      assertEquals(correct().flatMap(({ run }) => [...run.broken.values()]), []);
    });

    it("are never rejected without a fault", () => {
      const rejected = correct().find(({ outcome }) => outcome instanceof TraceError);
      if (rejected) fail(`seed ${rejected.plan.seed}: ${rejected.outcome}\n${rejected.trace}`);
    });

    it("violate no invariant without a fault", () => assertNoFalseVerdict(correct()));

    it("never hold an invariant that a fault broke", () => assertNoFalseVerdict(faulty()));

    it("are shown to lose no commit in 40% or more of the correct ones", () => {
      assertShare(correct(), 0.4, (trial) => trial.verdictsOn("D1a").includes("holds"));
    });

    it("are caught in 70% or more of those that a fault harms, and with each fault", () => {
      assertShare(faulty(), 0.7, ({ isCaught }) => isCaught);
      const caught = new Set(faulty().filter((it) => it.isCaught).map(({ plan }) => plan.fault));
      assertEquals(store.faults.filter((fault) => !caught.has(fault)), []);
    });
  });
}

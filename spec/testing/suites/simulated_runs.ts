/**
 * Tests of the monitor against simulated stores, whose ground truth is known.
 *
 * @module
 */
import { assert, assertEquals, fail } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { TraceError } from "../../../traces/mod.ts";
import { once } from "../runs.ts";
import type { LogFault } from "../simulators/replicated_log.ts";
import { type Plan, STORES, Trial } from "../simulators/trials.ts";

/** For each kind of clock, the number of correct runs, and of harmful runs of each fault. */
type Runs = Record<Plan["clock"], { readonly correct: number; readonly faulty: number }>;

const CLOCKS = ["order", "wall"] as const;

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

/** Defines the tests of every simulated store. */
export function testSimulatedRuns(runs: Runs): void {
  for (const [name, store] of Object.entries(STORES)) {
    describe(`the monitor accepts correct random runs of a store like ${name}, and catches faulty ones`, () => {
      const correct = once(() =>
        CLOCKS.flatMap((clock) => trialsOf({ store, clock }, runs[clock].correct))
      );
      const faulty = once(() =>
        CLOCKS.flatMap((clock) =>
          store.faults.flatMap((fault) => trialsOf({ store, clock, fault }, runs[clock].faulty))
        )
      );

      it(`the ${name} simulator breaks no invariant unless a fault is planted`, () => {
        assertEquals(correct().flatMap(({ run }) => [...run.broken.values()]), []);
      });

      it(`the monitor accepts the trace of every correct simulated ${name} run`, () => {
        const rejected = correct().find(({ outcome }) => outcome instanceof TraceError);
        if (rejected) fail(`seed ${rejected.plan.seed}: ${rejected.outcome}\n${rejected.trace}`);
      });

      it(`the monitor reports no violation in correct simulated ${name} runs`, () => {
        assertNoFalseVerdict(correct());
      });

      it(`the monitor never passes an invariant that a planted fault broke in simulated ${name}`, () => {
        assertNoFalseVerdict(faulty());
      });

      it(`the monitor confirms that acked commits survive in at least 40% of correct simulated ${name} runs`, () => {
        assertShare(correct(), 0.4, (trial) => trial.verdictsOn("D1a").includes("holds"));
      });

      it(`the monitor catches each kind of bug planted in simulated ${name}, and 70% or more of the bad runs`, () => {
        assertShare(faulty(), 0.7, ({ isCaught }) => isCaught);
        const caught = new Set(faulty().filter((it) => it.isCaught).map(({ plan }) => plan.fault));
        // Not every recording shows the harm, so a fault that a small sample missed gets five runs.
        const isMissed = (fault: LogFault) =>
          !caught.has(fault) &&
          !trialsOf({ store, clock: "order", fault }, 5).some((it) => it.isCaught);
        assertEquals(store.faults.filter(isMissed), []);
      });
    });
  }
}

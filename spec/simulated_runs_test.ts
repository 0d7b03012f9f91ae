import { assert, assertEquals, fail } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../traces/mod.ts";
import { THREE_COPIES } from "./example_traces.ts";
import { invariants } from "./invariants.ts";
import { AllowedOrders } from "./reordering/allowed_orders.ts";
import { mergedTrace } from "./testing/clock_verdicts.ts";
import { findsKindOrder } from "./testing/kind_orders.ts";
import { examples } from "./testing/runs.ts";
import { Dice } from "./testing/simulators/run.ts";
import { type Plan, STORES, Trial } from "./testing/simulators/trials.ts";

/** So many runs of each store, and of each fault. By wall clocks, many orders are tried for each. */
const RUNS = {
  order: { correct: examples(1000, 100), faulty: examples(50, 4) },
  wall: { correct: examples(15, 0), faulty: examples(1, 0) },
};

const CLOCKS = ["order", "wall"] as const;

/** Several tests share the runs, and none are made unless one of them is run. */
function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => made ??= make();
}

/** The first so many runs from seed 1 on; with a fault, the first in which it does harm. */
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
  const misjudged = trials.filter(({ falseVerdicts }) => falseVerdicts.length > 0);
  if (misjudged.length === 0) return;
  const nameOf = ({ plan }: Trial) => `seed ${plan.seed}, ${plan.fault ?? "no fault"}`;
  const shortest = misjudged.reduce((a, b) => b.trace.length < a.trace.length ? b : a).shortened();
  fail([
    `${misjudged.length} of ${trials.length} runs are misjudged:`,
    ...misjudged.map((trial) => `${nameOf(trial)}: ${trial.falseVerdicts[0]}`),
    `\nShortened to ${shortest.steps} steps, ${nameOf(shortest)}:`,
    ...shortest.falseVerdicts,
    shortest.trace,
  ].join("\n"));
}

function assertShare(trials: readonly Trial[], least: number, test: (trial: Trial) => boolean) {
  const count = trials.filter(test).length;
  assert(count >= least * trials.length, `only ${count} of ${trials.length}`);
}

const isCaught = (trial: Trial) =>
  [...trial.run.broken.keys()].some((code) => trial.verdictOn(code) === "violated");

/** The first line that the judge would not let stand where it does, if it had one log after the other. */
function firstForbidden(trace: string): string | undefined {
  const lines = locate(trace).filter(({ event }) => event.by !== undefined)
    .map(({ event, text }) => ({ event, text, node: event.by!, time: undefined }));
  const joined = lines.toSorted((one, other) => one.node.localeCompare(other.node));
  let at = 0;
  const choose = (next: readonly typeof lines[number][]) =>
    next.find((line) => line === lines[at]) ?? next[0]!;
  for (const line of new AllowedOrders(joined, Infinity).chosen(choose)) {
    if (line !== lines[at++]) return lines[at - 1]!.text;
  }
}

it("the search for an order finds the one that excuses an answer, if the clocks allow it", () => {
  const lines = [
    THREE_COPIES,
    "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w t=0",
    "commit-acked txn=t1 scn=1 by=w t=100",
    ...["a1", "b1"].map((seg) => `store seg=${seg} lsn=1 t=300`),
  ];
  const c2 = invariants.find(({ code }) => code === "C2")!;
  const finds = (error: number) => findsKindOrder(mergedTrace(lines, error), c2, new Dice(1));
  assertEquals([finds(250), finds(150)], [true, false]);
});

for (const [name, store] of Object.entries(STORES)) {
  describe(`random runs in the manner of ${name}`, () => {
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

    it("are not called violated without a fault", () => assertNoFalseVerdict(correct()));

    it("are not said to keep what a fault broke", () => assertNoFalseVerdict(faulty()));

    it("are called violated by wall clocks only where a search finds no order to excuse it", () => {
      const trials = store.faults.flatMap((fault) =>
        trialsOf({ store, clock: "wall", fault }, examples(4, 1))
      );
      const excused = trials.flatMap(({ trace, verdicts, plan }) =>
        invariants.filter((invariant, nth) =>
          verdicts[nth]!.verdict === "violated" && findsKindOrder(trace, invariant, new Dice(1))
        ).map(({ code }) => `${code} with seed ${plan.seed}, ${plan.fault}`)
      );
      assertEquals(excused, []);
    });

    it("may have happened as they did, though the logs of their nodes are joined without times", () => {
      for (const { trace, plan } of trialsOf({ store, clock: "order" }, examples(300, 20))) {
        assertEquals(firstForbidden(trace), undefined, `seed ${plan.seed}`);
      }
    });

    it("are said to lose no commit in 40% or more of the correct ones", () => {
      assertShare(correct(), 0.4, (trial) => trial.verdictOn("D1") === "holds");
    });

    it("are caught in 70% or more of those that a fault harms, and with each fault", () => {
      assertShare(faulty(), 0.7, isCaught);
      const caught = new Set(faulty().filter(isCaught).map(({ plan }) => plan.fault));
      assertEquals(store.faults.filter((fault) => !caught.has(fault)), []);
    });
  });
}

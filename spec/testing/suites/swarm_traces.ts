/**
 * Tests of the monitor against traces of the model's swarm, recorded in full and in part.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate, print, TraceError } from "../../../traces/mod.ts";
import { invariants } from "../../invariants/catalogue.ts";
import type { MonitorOptions, Verdict } from "../../monitor/mod.ts";
import { nameOf } from "../case_table.ts";
import { once } from "../runs.ts";
import { type Clock, RandomChoices } from "../simulators/run.ts";
import {
  CATCHES,
  correctTraces,
  faultyTrace,
  firstCorrectTrace,
  type SwarmTrace,
} from "../swarm_traces.ts";
import { verdictsOn } from "../verdicts.ts";
import { omissionsOf, skewedBy, type Weakening } from "../weakenings.ts";

/** The monitor's verdicts on a recording. */
interface Checked {
  /** The seed, and what the recording leaves out. */
  readonly name: string;
  readonly verdicts: readonly Verdict[];
}

/**
 * Checks `count` recordings of a run, each without a random share of the event kinds. A recording
 * that the monitor rejects as ambiguous has no verdicts.
 */
function checkPartial(
  trace: SwarmTrace,
  count: number,
  clock: Clock,
  options: MonitorOptions = {},
): Checked[] {
  const lines = locate(trace.text);
  const random = new RandomChoices(2 * trace.seed + Number(clock === "wall"));
  // A violation need not show without its line, or without the range that a recovery annulled.
  const keepsViolation = ({ loses, apply }: Weakening) =>
    loses !== "recovery" && apply(lines).some(({ line }) => line === trace.line);
  const omissions = omissionsOf(lines).filter((one) => !trace.violated || keepsViolation(one));
  return Array.from({ length: count }, () => {
    const share = random.pick([0.05, 0.15, 0.4]);
    const weakenings = [
      ...omissions.filter(() => random.chance(share)),
      ...clock === "wall" ? [skewedBy(random)] : [],
    ];
    const name = [`seed ${trace.seed}`, ...weakenings.map(({ name }) => name)].join(", ");
    const partial = weakenings.reduce((weaker, { apply }) => apply(weaker), lines)
      .map(({ event }) => `${print(event)}\n`).join("");
    try {
      return { name, verdicts: verdictsOn(partial, invariants, options) };
    } catch (error) {
      if (error instanceof TraceError) return { name, verdicts: [] };
      throw error;
    }
  });
}

function assertNoViolation(recordings: readonly Checked[]): void {
  const violations = recordings.flatMap(({ name, verdicts }) =>
    verdicts.flatMap(({ invariant, found }) =>
      found ? [`${name}: ${invariant.code} in line ${found.line}: ${found.violation.why}`] : []
    )
  );
  assertEquals(violations, []);
}

function verdictIn({ verdicts }: Checked, code: string): Verdict["verdict"] | undefined {
  return verdicts.find(({ invariant }) => invariant.code === code)?.verdict;
}

function assertShare<T>(all: readonly T[], least: number, test: (one: T) => boolean): void {
  const count = all.filter(test).length;
  assert(count > 0 && count >= least * all.length, `only ${count} of ${all.length}`);
}

/** Defines the tests for `runs` correct runs, one with reads, one with kills, and the first `mutants` mutants. */
export function testSwarmTraces(
  { runs, mutants = Infinity }: { runs: number; mutants?: number },
): void {
  describe("the monitor reports no violation in correct runs of the swarm", () => {
    const traces = once(
      () => [
        ...correctTraces(runs),
        firstCorrectTrace(({ reads }) => reads),
        firstCorrectTrace(({ rates }) => Boolean(rates.kill)),
      ],
    );
    const full = once(() =>
      traces().map(({ seed, text }) => ({ name: `seed ${seed}`, verdicts: verdictsOn(text) }))
    );
    const partial = once(() => traces().flatMap((trace) => checkPartial(trace, 1, "order")));
    const skewed = once(() => traces().flatMap((trace) => checkPartial(trace, 1, "wall")));

    it("the monitor accepts the full trace of a correct swarm run, and reports no violation", () => {
      assertNoViolation(full());
    });

    it("the swarm's traces trigger the invariants of commits, recovery and reads", () => {
      const isUntriggered = (code: string) =>
        !full().some((one) => verdictIn(one, code) === "holds");
      assertEquals(["D1a", "C2", "R2", "R4", "R7a", "R9", "P1a"].filter(isUntriggered), []);
    });

    it("the monitor reports no violation in a correct swarm run if event kinds are omitted", () => {
      assertNoViolation(partial());
    });

    it("the monitor reports no violation in a correct swarm run if skewed clocks reorder its lines", () => {
      assertNoViolation(skewed());
    });

    it("the monitor reports no violation in a correct swarm run if it prunes all but one record", () => {
      for (const trace of traces()) {
        const verdicts = verdictsOn(trace.text, invariants, { retain: 1 });
        assertNoViolation([{ name: `seed ${trace.seed}`, verdicts }]);
        assertNoViolation(checkPartial(trace, 1, "order", { retain: 1 }));
      }
    });

    it("the monitor accepts 80% of the partial traces of correct swarm runs", () => {
      assertShare([...partial(), ...skewed()], 0.8, ({ verdicts }) => verdicts.length > 0);
    });

    it("the monitor confirms that acked commits survive in 40% of the partial traces of correct swarm runs", () => {
      assertShare([...partial(), ...skewed()], 0.4, (one) => verdictIn(one, "D1a") === "holds");
    });
  });

  describe("the monitor catches mutants in runs of the swarm", () => {
    const cases = CATCHES.slice(0, mutants).map((entry) => {
      const trace = once(() => faultyTrace(entry));
      const partial = once(
        () => [...checkPartial(trace(), 4, "order"), ...checkPartial(trace(), 2, "wall")],
      );
      return { mutant: entry[0], code: entry[1], trace, partial };
    });

    for (const { mutant, code, trace, partial } of cases) {
      it(`${nameOf(code)} catches the mutant ${mutant} in a swarm trace, and holds in no partial trace`, () => {
        assertEquals(
          verdictIn({ name: mutant, verdicts: verdictsOn(trace().text) }, code),
          "violated",
        );
        const passing = partial().filter((one) => verdictIn(one, code) === "holds");
        assertEquals(passing.map(({ name }) => name), []);
      });
    }

    it("the monitor catches the mutant in half of the partial traces of swarm runs", () => {
      const verdicts = cases.flatMap(({ code, partial }) =>
        partial().map((one) => verdictIn(one, code))
      );
      assertShare(verdicts, 0.5, (verdict) => verdict === "violated");
    });
  });
}

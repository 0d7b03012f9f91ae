/**
 * Adds up the runs of one scenario, and compares their violations with the expected ones.
 *
 * @module
 */
import type { ExpectedFailure } from "./protocol/protocol.ts";
import type { Run } from "./run/run.ts";
import type { Hazard } from "./schedule/faults.ts";
import type { Mechanism } from "./schedule/scenario.ts";

/** The runs that count towards the verdict of a scenario: those that passed or violated a rule. */
export class Tally {
  readonly totals;
  /** The mechanisms that a run has exercised. */
  readonly exercised = new Set<Mechanism>();
  readonly #expected: readonly ExpectedFailure[];
  readonly #violated = new Set<string>();

  /** @param expected The expected failures of all scenarios. */
  constructor(name: string, store: string, expected: readonly ExpectedFailure[]) {
    const faults: Partial<Record<Hazard, number>> = {};
    this.totals = { name, store, runs: 0, commits: 0, faults };
    this.#expected = expected.filter(({ scenario }) => scenario === name);
  }

  add(run: Run): void {
    const { totals, totals: { faults } } = this;
    totals.runs++;
    totals.commits += run.commits;
    for (const [fault, count] of run.faults) faults[fault] = (faults[fault] ?? 0) + count;
    for (const mechanism of run.exercised) this.exercised.add(mechanism);
    for (const { id } of run.violated) this.#violated.add(id);
  }

  /** The names of the rules that a run has violated, and that are not expected. */
  unexpectedIn({ violated }: Run): string[] {
    const rules = violated.map(({ id }) => id);
    return rules.filter((id) => !this.#expected.some(({ rule }) => rule === id));
  }

  /** The field `expected` of the scenario's result, if any failure is expected. */
  get expectations(): { expected?: (ExpectedFailure & { happened: boolean })[] } {
    const expected = this.#expected.map((one) => ({
      ...one,
      happened: this.#violated.has(one.rule),
    }));
    return expected.length > 0 ? { expected } : {};
  }
}

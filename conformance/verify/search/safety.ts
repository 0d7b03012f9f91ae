/**
 * `verify`: checks the invariants in every state of a scope.
 *
 * @module
 */
import { mutants, systemOfScope, type VerifyOptions } from "../../../spec/verification.ts";
import { type Io, statusLine } from "../../cli/terminal.ts";
import {
  combinedChartsText,
  passedScopeRow,
  passedScopesText,
  type SafetyRun,
  safetyText,
  safetyToJson,
  safetyVerdict,
} from "../report/safety.ts";
import { type CounterexampleOptions, writeCounterexample } from "./counterexamples.ts";
import type { TimedRun } from "./ledger.ts";
import { selectBuiltIn, verifyWithOwn } from "./own_invariants.ts";
import { searchProgress } from "./progress.ts";
import type { ScopeSearch } from "./scope_search.ts";
import { type JobSubject, type ModelTask, threadsFor } from "./threads.ts";

/** How the invariants are checked and reported. */
export interface SafetyOptions
  extends CounterexampleOptions, Omit<JobSubject, "design">, Pick<VerifyOptions, "maxStates"> {
  /** The command that shows more detail, for the end of a report without violations. */
  readonly next?: string | undefined;
}

/** The search of one scope, in any thread. */
export const SCOPE_TASK: ModelTask<
  { scope: string; maxStates: number | undefined; all: boolean | undefined },
  Omit<SafetyRun & TimedRun, "counterexamples">
> = {
  name: "scope",
  run({ scope, maxStates, all }, { mutant, own, only }, show) {
    const start = performance.now();
    // A mutant has functions, which cannot pass between threads.
    const { mutant: _, ...found } = verifyWithOwn(scope, own.invariants, {
      mutant,
      invariants: selectBuiltIn(own.invariants, only),
      maxStates,
      allViolations: all,
      onProgress: searchProgress(scope, show),
    });
    return { ...found, seconds: (performance.now() - start) / 1000 };
  },
};

/** The search for violations of invariants. Each counterexample is written to files. */
export function safetySearch(
  scopes: readonly string[],
  options: SafetyOptions,
  io: Io,
): ScopeSearch<SafetyRun & TimedRun> {
  const { mutant, only, maxStates, all, next, own } = options;
  const ownInvariants = own.invariants;
  const passed = (run: SafetyRun) => safetyVerdict(run) === "holds";
  return {
    scopes,
    async *search(names) {
      const { show, done } = statusLine(io);
      const threads = threadsFor({ mutant, own, only }, show);
      const jobs = names.map((scope) => ({ scope, maxStates, all }));
      for (const scope of ownInvariants.length > 0 ? names : []) {
        if (!systemOfScope(scope, mutant).symmetry?.length) continue;
        io.err(`note: your invariants turn off symmetry reduction, so ${scope} takes longer\n`);
      }
      try {
        for await (const found of threads.run(SCOPE_TASK, jobs)) {
          done();
          const run = { ...found, own, ...mutant && { mutant } };
          const counterexamples = await Array.fromAsync(
            run.exploration.violations,
            (violation) => writeCounterexample(run, violation, options, io),
          );
          yield { ...run, counterexamples };
        }
      } finally {
        done();
        await threads.close();
      }
    },
    verdict: safetyVerdict,
    text(run, page) {
      if (scopes.length === 1) return safetyText(run, page, options);
      return passed(run) && !all
        ? passedScopeRow(run, page)
        : `${safetyText(run, page, options)}\n`;
    },
    json: safetyToJson,
    summary: (runs, page) =>
      (all ? combinedChartsText(runs, page.style) : "") +
      (runs.every(passed) ? passedScopesText(runs, next, page) : ""),
    nothingTriggered(runs) {
      // The text of each scope has already named the user's invariants that it does not trigger.
      if (ownInvariants.length > 0) return undefined;
      const codes = Object.keys(runs[0]!.exploration.checks);
      const catching = mutants.filter(({ caughtBy }) => codes.includes(caughtBy));
      const others = [...new Set(catching.map(({ scope }) => scope))];
      return `nothing in ${runs.map(({ scope }) => scope).join(", ")} triggers ${
        codes.join(", ")
      }` +
        (others.length > 0 ? `; these scopes do: ${others.join(", ")}` : "");
    },
  };
}

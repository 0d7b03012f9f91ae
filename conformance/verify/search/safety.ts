/**
 * `verify`: checks the invariants in every state of a scope.
 *
 * @module
 */
import { mutants, systemOfScope, type VerifyOptions } from "../../../spec/verification.ts";
import type { Io } from "../../cli/terminal.ts";
import type { OwnInvariants } from "../report/own_invariants.ts";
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
import { verifyWithOwn } from "./own_invariants.ts";
import { withProgress } from "./progress.ts";
import type { ScopeSearch } from "./scope_search.ts";

/** How the invariants are checked and reported. */
export interface SafetyOptions
  extends CounterexampleOptions, Pick<VerifyOptions, "mutant" | "invariants" | "maxStates"> {
  /** The user's own invariants, which are checked beside `invariants`. */
  readonly own?: OwnInvariants;
  /** The command that shows more detail, for the end of a report without violations. */
  readonly next?: string | undefined;
}

/** The search for violations of invariants. Each counterexample is written to files. */
export function safetySearch(
  scopes: readonly string[],
  options: SafetyOptions,
  io: Io,
): ScopeSearch<SafetyRun & TimedRun> {
  const { mutant, invariants, maxStates, all, next, own } = options;
  const ownInvariants = own?.invariants ?? [];
  const passed = (run: SafetyRun) => safetyVerdict(run) === "holds";
  return {
    scopes,
    async search(scope) {
      if (ownInvariants.length > 0 && systemOfScope(scope, mutant).symmetry?.length) {
        io.err(`note: your invariants turn off symmetry reduction, so ${scope} takes longer\n`);
      }
      const start = performance.now();
      const found = withProgress(
        scope,
        io,
        (onProgress) =>
          verifyWithOwn(scope, ownInvariants, {
            mutant,
            invariants,
            maxStates,
            allViolations: all,
            onProgress,
          }),
      );
      const run = { ...found, own };
      const seconds = (performance.now() - start) / 1000;
      const counterexamples = await Array.fromAsync(
        run.exploration.violations,
        (violation) => writeCounterexample(run, violation, options, io),
      );
      return { ...run, seconds, counterexamples };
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

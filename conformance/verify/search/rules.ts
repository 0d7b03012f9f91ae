/**
 * `verify --rules`: checks that every step of a scope obeys the rules of the proof.
 *
 * @module
 */
import { explore, replay, type Trail } from "../../../model/checker/mod.ts";
import { storageScopes } from "../../../model/mod.ts";
import { tieOfScope } from "../../../spec/proof/mod.ts";
import { scopes, smallScopes, type VerifyOptions } from "../../../spec/verification.ts";
import { UsageError } from "../../cli/command.ts";
import type { Io } from "../../cli/terminal.ts";
import {
  type RulesRun,
  rulesSummaryText,
  rulesText,
  rulesToJson,
  sumOfChecks,
} from "../report/rules.ts";
import type { ScopeVariant } from "../report/scopes.ts";
import type { TextOptions } from "../../check/report/text.ts";
import { impossibleStepError } from "./counterexamples.ts";
import { storageScopesNamed } from "../../cli/model_names.ts";
import { withProgress } from "./progress.ts";
import type { ScopeSearch } from "./scope_search.ts";

const goesForward = (scope: string) =>
  storageScopes[scope]!.bounds.recovery?.forwardTo !== undefined;

/**
 * The search for steps that violate a rule. Default scopes: the mutant's, or all of the storage that
 * the proof covers.
 *
 * @throws {UsageError} If the proof does not cover a scope.
 */
export function rulesSearch(
  names: readonly string[],
  { mutant, maxStates, all = false }: Pick<VerifyOptions, "mutant" | "maxStates"> & TextOptions,
  io: Io,
): ScopeSearch<RulesRun> {
  const chosen = names.length > 0 || mutant
    ? storageScopesNamed(names, mutant, "--rules")
    : smallScopes.filter((name) => scopes[name]!.kind === "storage" && !goesForward(name));
  const uncovered = chosen.find(goesForward);
  if (uncovered !== undefined) {
    throw new UsageError(`${uncovered} has a forward backtrack, which the proof does not cover`);
  }
  return {
    scopes: chosen,
    search: (scopes) =>
      scopes.values().map((scope) => {
        const { system, properties } = tieOfScope(scope, mutant);
        const { checks, complete, violation } = withProgress(
          scope,
          io,
          (onProgress) => explore(system, { properties, maxStates, onProgress }),
        );
        return { scope, mutant, checks, complete, violation };
      }),
    verdict({ violation, complete }) {
      if (violation) return "violated";
      return complete && !mutant ? "holds" : "unknown";
    },
    text: rulesText,
    json: rulesToJson,
    summary: (runs, page) => rulesSummaryText(runs, all, page),
  };
}

/** Checks one path instead of all. Throws a `UsageError` if a step is not enabled. */
export function rulesOnPath(
  { scope, mutant, path }: ScopeVariant & Pick<Trail, "path">,
  io: Io,
): ScopeSearch<RulesRun> {
  return {
    ...rulesSearch([scope], { mutant }, io),
    *search() {
      const { system, properties } = tieOfScope(scope, mutant);
      const { start, transitions, impossible, possible } = replay(system, path);
      if (impossible) throw impossibleStepError(impossible, possible());
      const results = [
        properties.onInitialState!(start, () => true),
        ...transitions.map((step) => properties.onTransition(step, () => false, () => true)),
      ];
      const counts = results.map(({ checks }) => ({
        checks: Object.fromEntries(properties.always.map((name, nth) => [name, checks[nth]!])),
      }));
      const steps = results.findIndex(({ violation }) => violation);
      const broken = results[steps]?.violation;
      const violation = broken && {
        property: properties.always[broken.property]!,
        why: broken.why,
        path: path.slice(0, steps),
        inTerminalState: false,
      };
      yield { scope, mutant, checks: sumOfChecks(counts), complete: true, violation };
    },
    verdict: ({ violation }) => violation ? "violated" : "holds",
  };
}

/**
 * `verify --rules`: checks that every step of a scope obeys the rules of the proof.
 *
 * @module
 */
import { explore } from "../../checker/mod.ts";
import { tieOfScope } from "../../spec/proof/mod.ts";
import { scopes, smallScopes, type VerifyOptions } from "../../spec/verification.ts";
import type { Io } from "../cli/terminal.ts";
import { type RulesRun, rulesSummaryText, rulesText, rulesToJson } from "../reports/rules.ts";
import type { TextOptions } from "../reports/text.ts";
import { storageScopesNamed } from "./names.ts";
import { withProgress } from "./progress.ts";
import type { ScopeSearch } from "./scope_search.ts";

/** The search for steps that violate a rule. Default scopes: the mutant's, or all of the storage. */
export function rulesSearch(
  names: readonly string[],
  { mutant, maxStates, all = false }: Pick<VerifyOptions, "mutant" | "maxStates"> & TextOptions,
  io: Io,
): ScopeSearch<RulesRun> {
  return {
    scopes: names.length > 0 || mutant
      ? storageScopesNamed(names, mutant, "--rules")
      : smallScopes.filter((name) => scopes[name]!.kind === "storage"),
    search(scope) {
      const { system, properties } = tieOfScope(scope, mutant);
      const { checks, complete, violation } = withProgress(
        scope,
        io,
        (onProgress) => explore(system, { properties, maxStates, onProgress }),
      );
      return { scope, mutant, checks, complete, violation };
    },
    verdict({ violation, complete }) {
      if (violation) return "violated";
      return complete && !mutant ? "holds" : "unknown";
    },
    text: rulesText,
    json: rulesToJson,
    summary: (runs, page) => rulesSummaryText(runs, all, page),
  };
}

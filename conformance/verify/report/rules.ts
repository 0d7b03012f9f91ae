/**
 * Formats the result of checking that the machines obey the rules of the proof.
 *
 * @module
 */
import type { Counterexample } from "../../../model/checker/mod.ts";
import type { InvariantStatement } from "../../../spec/mod.ts";
import { CHECKED, COVERED, RULES } from "../../../spec/proof/mod.ts";
import { formatCount, labelled, type Page, textOf, wrap } from "../../cli/terminal.ts";
import { pathText, replayCommand, scopeTitle, type ScopeVariant } from "./scopes.ts";
import { violationLines } from "../../check/report/violation.ts";

/** How often each rule was triggered, and how many steps the proof covers. */
type Checks = Readonly<Record<string, number>>;

/** The result of checking the rules on every step of one scope. */
export interface RulesRun extends ScopeVariant {
  readonly checks: Checks;
  /** False if the search stopped early. */
  readonly complete: boolean;
  readonly violation: Counterexample | undefined;
}

/** Formats the summary of all scopes. It is empty if a rule is violated. */
export function rulesSummaryText(runs: readonly RulesRun[], all: boolean, page: Page): string {
  if (runs.some(({ violation }) => violation)) return "";
  const conclusion = runs.some(({ complete }) => !complete)
    ? "Stopped early: not every state was reached."
    : `${
      runs[0]!.mutant ? "Not caught: every" : "Every"
    } checked step obeys the rules of the proof.`;
  const lines = obeyedLines(sumOfChecks(runs), all, page);
  return textOf([...lines, "", ...wrap(conclusion, page.width)]);
}

/** Adds up the check counts of several runs. */
export function sumOfChecks(runs: readonly { readonly checks: Checks }[]): Checks {
  const sums: Record<string, number> = {};
  for (const [name, count] of runs.flatMap(({ checks }) => Object.entries(checks))) {
    sums[name] = (sums[name] ?? 0) + count;
  }
  return sums;
}

/** Converts the result for one scope to the `--json` format. */
export function rulesToJson({ mutant, violation, ...run }: RulesRun): unknown {
  const replay = violation && `${replayCommand({ ...run, mutant }, violation.path)} --rules`;
  return { ...run, mutant: mutant?.name, violation: violation && { ...violation, replay } };
}

/** Formats the result for one scope: one row, or the violated rule. */
export function rulesText(run: RulesRun, page: Page): string {
  const { scope, checks, complete, violation } = run;
  if (violation === undefined) {
    const verdict = complete ? page.style.good("obeys  ") : page.style.unsure("stopped");
    const steps = formatCount(checks[COVERED]!).padStart(10);
    return `${verdict}  ${scope.padEnd(28)}${steps} steps\n`;
  }
  const { property, why, path } = violation;
  const lines = violationLines({
    invariant: ruleNamed(property)!,
    argument: [["Why", why]],
    steps: [["Path", pathText(path)]],
    replay: `${replayCommand(run, path)} --rules`,
  }, page);
  return textOf([...scopeTitle(run, page), "", ...lines]);
}

/** The statement of a rule that `--rules` checks, or undefined if no rule has this name. */
export function ruleNamed(name: string): InvariantStatement | undefined {
  const rule = CHECKED.find((rule) => rule.name === name);
  return rule && { id: name, code: name, statement: rule.says, source: "a rule of the proof" };
}

/** Says how many rules of the proof were triggered, and names the others. */
export function triggeredRules(checks: Checks): string {
  const idle = RULES.filter(({ name }) => !checks[name]).map(({ name }) => name);
  const triggered = `${RULES.length - idle.length} of ${RULES.length} applied to some step`;
  return triggered + (idle.length > 0 ? `; not ${idle.join(", ")}` : "");
}

/** Formats the summary when no rule is violated. With `all`, lists how often each was triggered. */
function obeyedLines(checks: Checks, all: boolean, page: Page): string[] {
  return [
    "",
    ...labelled("Checked", `${formatCount(checks[COVERED] ?? 0)} steps`, page),
    ...labelled("Rules", triggeredRules(checks), page),
    ...(all ? CHECKED : []).map(({ name }) =>
      `${" ".repeat(12)}${name.padEnd(32)}${formatCount(checks[name] ?? 0).padStart(12)}`
    ),
  ];
}

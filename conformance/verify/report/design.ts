/**
 * Formats the result of checking a user's design.
 *
 * @module
 */
import { allInvariants, isNamed } from "../../../spec/mod.ts";
import { titleOf, violationLines } from "../../check/report/violation.ts";
import type { DesignFile } from "../../cli/design_file.ts";
import { redoubt } from "../../cli/installation.ts";
import { allMutants } from "../../cli/model_names.ts";
import {
  countOf,
  formatCount,
  labelledRows,
  type Page,
  type Row,
  shellQuoted,
  textOf,
  wrap,
} from "../../cli/terminal.ts";
import { type DesignResult, type MechanismResult, STATES_FOR_THE_PROOF } from "../search/design.ts";
import { ruleNamed } from "./rules.ts";
import { type CheckedCounterexample, counterexampleOf } from "./safety.ts";
import { invariantWithCode, replayCommand, titleLines } from "./scopes.ts";

/** The rows that say what a design changes. */
export function designRows({ shape, replaces, givesUp = [], adds = [] }: DesignFile): Row[] {
  const givenUp = allInvariants.filter((one) => givesUp.some((name) => isNamed(one, name)));
  const losses = shape?.azloss === undefined
    ? []
    : `the loss of ${countOf(shape.azloss, "AZ")} and ${countOf(shape.nodeloss!, "other node")}`;
  return [
    ["Quorums", shape?.summary ?? []],
    ["Survives", losses],
    ["Replaces", replaces],
    ["Gives up", givenUp.map(titleOf)],
    ["Adds", adds.map(titleOf)],
  ];
}

/** Formats the heading of the report. */
export function designHeading(design: DesignFile, page: Page): string {
  const title = titleLines(design.name, design.summary, page);
  return textOf([...title, ...labelledRows(designRows(design), page), ""]);
}

const LOOKS = {
  holds: "good",
  violated: "bad",
  incomplete: "unsure",
  "not affected": "faint",
} as const;

/** Formats the line of one mechanism. */
export function mechanismText(result: MechanismResult, design: DesignFile, page: Page): string {
  const { mechanism, verdict } = result;
  const left = `  ${mechanism.padEnd(14)}  `;
  const margin = left.length + 14;
  const detail = wrap(detailOf(result, design), page.width - margin).join(
    `\n${" ".repeat(margin)}`,
  );
  return `${left}${page.style[LOOKS[verdict]](verdict.padEnd(12))}  ${detail}`.trimEnd() + "\n";
}

function detailOf({ verdict, states, reason, violations }: MechanismResult, design: DesignFile) {
  if (verdict === "holds") return countOf(states, "state");
  const [first, ...others] = violations.map(({ property }) => property);
  if (first === undefined) return reason ?? "";
  const title = titleOf(invariantWithCode(first, design.adds));
  return others.length > 0 ? `${title}; also ${others.join(", ")}` : title;
}

/** Formats what follows the lines of the mechanisms. */
export function designConclusion(
  design: DesignFile,
  result: DesignResult,
  counterexample: CheckedCounterexample | undefined,
  page: Page,
): string {
  const { verdict, violation, brokenAssumptions, unchecked } = result;
  const rows = labelledRows([
    ["Proof", proofLines(brokenAssumptions)],
    ["Unchecked", unchecked.map((name) => uncheckedText(name, design))],
  ], page);
  const file = shellQuoted(design.file);
  if (violation && counterexample) {
    const shown = counterexampleOf({ scope: violation.scope, design }, counterexample);
    const explore = labelledRows([["Explore", redoubt(`explore ${file}`)]], {
      ...page,
      width: Infinity,
    });
    return textOf(["", ...rows, "", ...violationLines(shown, page), ...explore]);
  }
  const sentence = verdict === "holds"
    ? "No invariant is violated in any state of these scopes."
    : "No violation was found, but the check is incomplete.";
  return textOf([
    "",
    ...rows,
    "",
    ...wrap(sentence, page.width).map(page.style[verdict === "holds" ? "good" : "unsure"]),
    `${page.style.strong("Next")}  ${redoubt(`simulate ${file} --swarm`)}`,
  ]);
}

function proofLines(broken: readonly string[] | undefined): string | string[] {
  if (broken === undefined) return "does not cover these scopes";
  if (broken.length === 0) {
    return `no assumption is broken in the first ${
      formatCount(STATES_FOR_THE_PROOF)
    } states of each scope`;
  }
  return [
    "does not apply, because the design breaks what it assumes:",
    ...broken.map((name) => `${name}: ${ruleNamed(name)!.statement}`),
  ];
}

/** Says what was not checked. The mutants of a rule show which other scopes run that rule. */
function uncheckedText(name: string, design: DesignFile): string {
  if (!design.replaces.includes(name)) return `${name} was never triggered`;
  const scope = allMutants.find(({ rule }) => rule === name)?.scope;
  if (scope === undefined || design.shape) return `${name} never ran in these scopes`;
  return `${name} never ran in these scopes; try ${
    redoubt(`verify ${shellQuoted(design.file)} ${scope}`)
  }`;
}

/** Converts the result to the `--json` format. */
export function designToJson(
  design: DesignFile,
  { violation: _, ...result }: DesignResult,
): unknown {
  const mechanisms = result.mechanisms.map((one) => ({
    ...one,
    violations: one.violations.map((violation) => ({
      ...violation,
      replay: replayCommand({ scope: violation.scope, design }, violation.path),
    })),
  }));
  return { design: design.name, ...result, mechanisms };
}

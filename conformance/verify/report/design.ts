/**
 * Formats the result of checking a user's design.
 *
 * @module
 */
import type { Counterexample } from "../../../checker/mod.ts";
import { allInvariants, isNamed } from "../../../spec/mod.ts";
import { titleOf, violationLines } from "../../check/report/violation.ts";
import type { DesignFile } from "../../check/design_file.ts";
import { redoubt } from "../../cli/installation.ts";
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
import { ruleNamed } from "./rules.ts";
import { type CheckedCounterexample, counterexampleOf } from "./safety.ts";
import { invariantWithCode, replayCommand, titleLines } from "./scopes.ts";

/** A shortest path of a scope to the violation of an invariant. */
export interface ScopeViolation extends Counterexample {
  readonly scope: string;
}

/** The result for one mechanism. */
export interface MechanismResult {
  readonly mechanism: string;
  readonly verdict: "holds" | "violated" | "incomplete" | "not affected";
  /** The states of all scopes that were searched. */
  readonly states: number;
  /** Why the verdict is `incomplete`. */
  readonly reason?: string;
  /** One counterexample of each violated invariant, those of durability first. */
  readonly violations: readonly ScopeViolation[];
}

/** The result for a whole design. */
export interface DesignResult {
  readonly verdict: "holds" | "violated" | "unknown";
  readonly mechanisms: readonly MechanismResult[];
  /** The rules of the proof that some step has broken. Undefined if it covers none of the scopes. */
  readonly brokenAssumptions: readonly string[] | undefined;
  /** The replaced rules that these scopes do not test, and the added invariants that were never triggered. */
  readonly unchecked: readonly string[];
  /** True if only some mechanisms were asked for. */
  readonly isPartial: boolean;
  /** The counterexample to show. */
  readonly violation?: ScopeViolation | undefined;
}

/** How many states of each scope are checked against the rules of the proof, which is slower. */
export const STATES_FOR_THE_PROOF = 3000;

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
  const { verdict, violation, brokenAssumptions, unchecked, isPartial } = result;
  // Beside a violation, what was not seen to fail is no news.
  const rows = labelledRows([
    ["Proof", violation && !brokenAssumptions?.length ? [] : proofLines(brokenAssumptions)],
    ["Unchecked", violation ? [] : unchecked.map((name) => uncheckedText(name, design))],
  ], page);
  const file = shellQuoted(design.file);
  if (violation && counterexample) {
    const shown = counterexampleOf({ scope: violation.scope, design }, counterexample);
    // The path may violate other invariants first.
    const replay = `${shown.replay} --only ${violation.property}`;
    const { mechanism } = result.mechanisms.find((one) => one.violations.includes(violation))!;
    const explore = `  ${page.style.strong("Explore")}   ${
      redoubt(`explore ${file} ${shellQuoted(mechanism)}`)
    }`;
    return textOf([
      ...rows.length > 0 ? ["", ...rows] : [],
      "",
      ...violationLines({ ...shown, replay }, page),
      explore,
    ]);
  }
  return textOf([
    "",
    ...rows,
    "",
    ...wrap(conclusionOf(result), page.width).map(
      page.style[verdict === "holds" ? "good" : "unsure"],
    ),
    `${page.style.strong("Next")}  ${
      redoubt(isPartial ? `verify ${file}` : `simulate ${file} --swarm`)
    }`,
  ]);
}

function conclusionOf({ verdict, mechanisms, isPartial }: DesignResult): string {
  const others = isPartial ? " The other mechanisms were not checked." : "";
  if (verdict === "holds") {
    return `No invariant is violated in any state of these scopes. Most of them have only one or two commits.${others}`;
  }
  return mechanisms.every((one) => one.verdict === "not affected")
    ? `The design changes nothing in these scopes.${others}`
    : `No violation was found, but the check is incomplete.${others}`;
}

function proofLines(broken: readonly string[] | undefined): string | string[] {
  if (broken === undefined) return "does not cover these scopes";
  if (broken.length === 0) {
    return `may apply: no assumption was seen to break in the first ${
      formatCount(STATES_FOR_THE_PROOF)
    } states of each scope`;
  }
  return [
    "does not apply, because the design breaks what it assumes:",
    ...broken.map((name) => `${name}: ${ruleNamed(name)!.statement}`),
  ];
}

function uncheckedText(name: string, { replaces }: DesignFile): string {
  return `${name} ${
    replaces.includes(name) ? "is not tested by these scopes" : "was never triggered"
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

/**
 * Formats a replayed path of the model, step by step.
 *
 * @module
 */
import type { FirstViolation, Invariant } from "../../../spec/mod.ts";
import type { PathStep, PathVerdict } from "../../../spec/verification.ts";
import { print, toJson } from "../../../traces/mod.ts";
import { countOf, type Page, textOf, wrap } from "../../cli/terminal.ts";
import { ownToJson, unsettledLines } from "./own_invariants.ts";
import { scopeTitle, type ScopeVariant } from "./scopes.ts";
import type { InvariantRow } from "../../check/report/text.ts";
import { titleOf, type Violation, violationLines } from "../../check/report/violation.ts";

/** A path to replay, and the invariants to check on it. */
export interface ReplayRequest extends ScopeVariant {
  readonly path: readonly string[];
  readonly invariants: readonly Invariant[];
}

/**
 * Formats each step with its events, and explains the first violation.
 *
 * @param own The verdicts on the user's own invariants.
 */
export function replayText(
  request: ReplayRequest,
  verdict: PathVerdict,
  page: Page,
  own: readonly InvariantRow[] = [],
): string {
  const { steps, violations, checks } = verdict;
  const longest = Math.max(0, ...steps.map(({ name }) => name.length));
  const passed =
    `No invariant is violated on this path of ${countOf(request.path.length, "step")}: ` +
    `${countOf(request.invariants.length, "invariant")}, ${countOf(checks, "check")} passed.`;
  return textOf([
    ...scopeTitle(request, page),
    "",
    ...steps.map((step, at) => stepText(step, at, longest, page)),
    ...steps.length > 0 ? [""] : [],
    ...violations.length > 0
      ? violationLines(firstViolationOf(violations), page)
      : wrap(passed, page.width).map(page.style.good),
    ...verdict.unknown.flatMap(({ invariant, undecided }) =>
      wrap(`${titleOf(invariant)} is unknown: ${undecided!.reason}`, page.width).map(
        page.style.unsure,
      )
    ),
    ...unsettledLines(own, page),
  ]);
}

function firstViolationOf([first, ...others]: readonly FirstViolation[]): Violation {
  const { why, given = [], so = [] } = first!.violation;
  const also = others.map(({ invariant }) => titleOf(invariant));
  return {
    invariant: first!.invariant,
    argument: [["Why", why], ["Given", given], ["Then", so], ["Also", also]],
  };
}

/** Formats a step with its events, followed by the invariants that it violates. */
function stepText(
  { name, events, broken }: PathStep,
  at: number,
  longest: number,
  { style, width }: Page,
): string {
  const margin = 8 + longest;
  const nextLine = `\n${" ".repeat(margin)}`;
  const hung = (text: string) => wrap(text, Math.max(40, width - margin) - 2).join(`${nextLine}  `);
  const right = [
    ...events.map((event) => hung(print(event))),
    ...broken.map(({ invariant }) => style.bad(hung(`^ violates ${titleOf(invariant)}`))),
  ];
  const left = `${`${at + 1}`.padStart(4)}  ${style.strong(name.padEnd(longest))}`;
  return `${left}  ${right.join(nextLine) || style.faint("no event")}`;
}

/** Converts a replayed path to the `--json` format. */
export function replayToJson(
  { scope, mutant, design, path, invariants }: ReplayRequest,
  verdict: PathVerdict,
  own: readonly InvariantRow[] = [],
): unknown {
  return {
    scope,
    ...mutant && { mutant: mutant.name },
    ...design && { design: design.name },
    path,
    invariants: invariants.map(({ code }) => code),
    checks: verdict.checks,
    own: ownToJson(own),
    steps: verdict.steps.map(({ name, events, broken }) => ({
      name,
      events: events.map(toJson),
      violations: broken.map(({ invariant, violation }) => ({
        invariant: invariant.code,
        why: violation.why,
      })),
    })),
  };
}

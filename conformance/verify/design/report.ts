/**
 * Formats the result of checking a user's design.
 *
 * @module
 */
import { encodeTrail } from "../../../model/checker/mod.ts";
import { allInvariants, isNamed } from "../../../spec/mod.ts";
import {
  type Addition,
  ADDITIONS,
  additionsOf,
  describeSize,
  nameOfGrown,
  parseGrown,
  scopeNamed,
  sizeOfGrown,
  STATES_FOR_THE_PROOF,
  whyNotIn,
} from "../../../spec/verification.ts";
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
import { ruleNamed } from "../report/rules.ts";
import { type CheckedCounterexample, counterexampleOf } from "../report/safety.ts";
import { invariantWithCode, replayCommand, titleLines } from "../report/scopes.ts";
import { violationOf } from "../report/simulated.ts";
import type { DesignResult, MechanismResult } from "./verdict.ts";

/** The rows that say what a design changes. */
export function designRows({ shape, replaces, givesUp = [], adds = [] }: DesignFile): Row[] {
  const givenUp = allInvariants.filter((one) => givesUp.some((name) => isNamed(one, name)));
  const losses = shape?.azloss === undefined
    ? []
    : `the loss of ${countOf(shape.azloss, "AZ")} and ${countOf(shape.nodeloss!, "other node")}`;
  return [
    ["Quorums", shape?.summary ?? "6 copies as 2+2+2, write 4, read 3"],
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

/** Formats the line of each mechanism. */
export function mechanismLines(
  { mechanisms }: DesignResult,
  design: DesignFile,
  page: Page,
): string[] {
  return mechanisms.flatMap((one) => mechanismLine(one, detailsOf(one, design), page));
}

/** Formats the line of a mechanism. Each detail begins a line of its own. */
export function mechanismLine(
  { mechanism, verdict }: MechanismResult,
  details: readonly string[],
  page: Page,
): string[] {
  const left = `  ${mechanism.padEnd(14)}  `;
  const margin = left.length + 14;
  const [first = "", ...more] = details.flatMap((detail) => wrap(detail, page.width - margin));
  return [
    `${left}${page.style[LOOKS[verdict]](verdict.padEnd(12))}  ${first}`,
    ...more.map((line) => " ".repeat(margin) + line),
  ];
}

function detailsOf(result: MechanismResult, design: DesignFile): string[] {
  const { verdict, states, runs, bounds, reason, violations } = result;
  const [first, ...others] = violations.map(({ property }) => property);
  if (first !== undefined) {
    const title = titleOf(invariantWithCode(first, design.adds));
    return [others.length > 0 ? `${title}; also ${others.join(", ")}` : title];
  }
  if (runs) return [reason ?? `${countOf(runs, "random run")}, ${countOf(states, "step")}`];
  if (verdict === "not affected" && bounds.length === 0) return ["it has no replaced rule"];
  return [reason ?? countOf(states, "state"), ...boundsLines(bounds, design)];
}

/** Describes the smallest size of some scopes, what each of the largest has more, and what none has. */
function boundsLines(scopes: readonly string[], design: DesignFile): string[] {
  const grown = scopes.flatMap((scope) => parseGrown(scope) ?? []);
  const list = (label: string, items: readonly string[]) =>
    items.length > 0 ? [`${label} ${items.join(", ")}`] : [];
  const smallest = grown.slice(0, 1).map(({ mechanism }) => ({ mechanism, added: [] }));
  const lacked = smallest.flatMap(({ mechanism }) =>
    additionsOf(mechanism).filter((name) =>
      !grown.some(({ added }) => added.includes(name)) &&
      !whyNotIn(nameOfGrown({ mechanism, added: [name] }), design)
    )
  );
  return [
    ...smallest.map((one) => describeSize(sizeOfGrown(one))),
    ...list(
      "and with each of",
      grown.flatMap(({ added }) => added.map((one) => `+${one}`).join("") || []),
    ),
    ...list("but not with", lacked.map((name) => `+${name}`)),
    ...list("fixed scopes:", scopes.filter((scope) => !parseGrown(scope))),
  ];
}

/** Formats the lines of the mechanisms, and what follows from them. */
export function designText(
  design: DesignFile,
  result: DesignResult,
  counterexample: CheckedCounterexample | undefined,
  page: Page,
): string {
  const { verdict, violation, failedRun, brokenAssumptions, unchecked } = result;
  const isViolated = verdict === "violated";
  // Beside a violation, what was not seen to fail is no news.
  const rows = labelledRows([
    ["Bounds", isViolated ? [] : boundsLegend(result)],
    ["Proof", isViolated && !brokenAssumptions?.length ? [] : proofLines(brokenAssumptions)],
    ["Unchecked", isViolated ? [] : unchecked.map((name) => uncheckedText(name, design))],
  ], page);
  const lines = [
    ...mechanismLines(result, design, page),
    ...rows.length > 0 ? ["", ...rows] : [],
    "",
  ];
  const file = shellQuoted(design.file);
  if (violation && counterexample) {
    const shown = counterexampleOf({ scope: violation.scope, design }, counterexample);
    // The path may violate other invariants first.
    const replay = `${shown.replay} --only ${violation.property}`;
    const trail = encodeTrail({ system: violation.scope, path: violation.path });
    const explore = redoubt(`explore ${file} ${trail}`);
    return textOf([
      ...lines,
      ...violationLines({ ...shown, replay }, page),
      `  ${page.style.strong("Explore")}   ${explore}`,
    ]);
  }
  const next = failedRun
    ? `simulate ${file} --swarm --seed ${failedRun.seed} --runs 1`
    : `verify ${file}${result.isPartial ? "" : " --time 10m"}`;
  const conclusion = isViolated
    ? violationLines(violationOf(failedRun!.outcome.failure!, design.adds), page)
    : wrap(conclusionOf(result), page.width).map(
      page.style[verdict === "holds" ? "good" : "unsure"],
    );
  // Neither more mechanisms nor more time would complete a required scope.
  const isStuck = !failedRun && result.mechanisms.some((one) => one.verdict === "incomplete");
  const advice = isStuck ? [] : [`${page.style.strong("Next")}  ${redoubt(next)}`];
  return textOf([...lines, ...conclusion, ...advice]);
}

/** Explains the words in the bounds of the lines. */
function boundsLegend({ mechanisms }: DesignResult): string[] {
  const scopes = mechanisms.flatMap(({ bounds }) => bounds);
  const sizes = scopes.flatMap((scope) => parseGrown(scope) ?? []).map(sizeOfGrown);
  const used = Object.entries(ADDITIONS)
    .filter(([name]) => sizes.some((size) => size[name as Addition] > 0));
  return [
    ...used.map(([name, { summary }]) => `${name}: ${summary}`),
    ...sizes.some(({ reach }) => !reach) ? [NARROW] : [],
    ...scopes.some((scope) => scopeNamed(scope)!.kind === "backups") ? [OF_BACKUPS] : [],
  ];
}

const NARROW = "Without +reach, the first writer and each recovery reach only a quorum, and miss " +
  "different AZs.";

const OF_BACKUPS =
  "In the scopes of backups, only the first write quorum gets records: with 4 of 6, " +
  "AZ C is silent.";

function conclusionOf({ verdict, mechanisms, isPartial }: DesignResult): string {
  const others = isPartial ? " The other mechanisms were not checked." : "";
  if (verdict === "holds") return `No invariant is violated within these bounds.${others}`;
  return mechanisms.every(({ verdict, runs }) => verdict === (runs ? "holds" : "not affected"))
    ? `The design changes nothing within these bounds, so nothing is known about it.${others}`
    : `No violation was found, but the check is incomplete.${others}`;
}

function proofLines(broken: readonly string[] | undefined): string | string[] {
  if (broken === undefined) return "does not cover these scopes";
  if (broken.length === 0) {
    return `may apply: no assumption was seen to break in the first ${
      formatCount(STATES_FOR_THE_PROOF)
    } states of each mechanism`;
  }
  return [
    "does not apply, because the design breaks what it assumes:",
    ...broken.map((name) => `${name}: ${ruleNamed(name)!.statement}`),
  ];
}

function uncheckedText(name: string, { replaces }: DesignFile): string {
  return `${name} ${
    replaces.includes(name) ? "made no difference in any complete scope" : "was never triggered"
  }`;
}

/** Converts the result to the `--json` format. */
export function designToJson(
  design: DesignFile,
  { violation: _, failedRun, ...result }: DesignResult,
): unknown {
  const mechanisms = result.mechanisms.map((one) => ({
    ...one,
    violations: one.violations.map((violation) => ({
      ...violation,
      replay: replayCommand({ scope: violation.scope, design }, violation.path),
    })),
  }));
  const swarmFailure = failedRun && { seed: failedRun.seed, ...failedRun.outcome.failure };
  return { design: design.name, ...result, mechanisms, swarmFailure };
}

/**
 * Formats the result of the proof: its obligations, theorems and assumptions.
 *
 * @module
 */
import {
  ASSUMPTIONS,
  NOT_PROVED,
  type Obligation,
  PRESUPPOSITIONS,
  RULES,
  type Statement,
  THEOREMS,
} from "../../../spec/proof/mod.ts";
import { redoubt } from "../../cli/installation.ts";
import { countOf, type Page, textOf, wrap } from "../../cli/terminal.ts";

/** What the solver found for one obligation. */
export interface ObligationResult extends Omit<Obligation, "script"> {
  readonly result: "proved" | "unknown" | "failed";
  readonly seconds: number;
}

const ASSUMED = [...ASSUMPTIONS, ...Object.values(PRESUPPOSITIONS)];

/** The worst result of the obligations. */
export function proofVerdict(results: readonly ObligationResult[]): ObligationResult["result"] {
  return (["failed", "unknown"] as const)
    .find((worst) => results.some(({ result }) => result === worst)) ?? "proved";
}

/** Converts the proof to JSON. Theorems are listed only if every obligation is proved. */
export function proofToJson(obligations: readonly ObligationResult[], solver: string) {
  const verdict = proofVerdict(obligations);
  const plain = ({ name, says, source, formula }: Partial<Statement>) => ({
    name,
    says,
    source,
    formula: formula?.trim().replace(/\s+/g, " "),
  });
  return {
    verdict,
    solver,
    obligations,
    theorems: verdict === "proved" ? THEOREMS.map(plain) : [],
    assumptions: ASSUMED.map(plain),
    rules: RULES.map(plain),
    notProved: NOT_PROVED,
  };
}

/** Formats the result of one obligation. */
export function obligationRow(
  { name, kind, result, seconds }: ObligationResult,
  { style }: Page,
): string {
  const look = { proved: style.good, failed: style.bad, unknown: style.unsure }[result];
  return `  ${look(result.padEnd(9))}${kind.padEnd(9)}${name.padEnd(36)}${seconds.toFixed(2)} s\n`;
}

function namedLines(all: readonly Pick<Statement, "name" | "says">[], { width }: Page): string[] {
  return all.flatMap(({ name, says }) => [
    `  ${name}`,
    ...wrap(says, width - 6).map((line) => `      ${line}`),
  ]);
}

function theoremLines(page: Page): string[] {
  const heading = (text: string) => ["", ...wrap(text, page.width).map(page.style.strong)];
  const rules = `Every step obeys the ${RULES.length} rules that \`${
    redoubt("prove --help")
  }\` lists.`;
  return [
    ...heading(
      "Theorems, for any number of segments, groups, records, recoveries, backtracks and changes of members",
    ),
    ...namedLines(THEOREMS, page),
    ...heading("Assumptions"),
    ...namedLines([{ name: "rules", says: rules }, ...ASSUMED], page),
    ...heading("Not proved"),
    ...namedLines(NOT_PROVED, page),
    "",
  ];
}

/** Formats the theorems and their assumptions if all is proved, and otherwise what is left open. */
export function proofText(
  results: readonly ObligationResult[],
  solver: string,
  page: Page,
): string {
  const { style, width } = page;
  const seconds = results.reduce((sum, one) => sum + one.seconds, 0).toFixed(1);
  const open = results.filter(({ result }) => result !== "proved");
  const all = countOf(results.length, "obligation");
  if (open.length === 0) {
    const proved = wrap(`${solver} proved all ${all} in ${seconds} s.`, width).map(style.good);
    return textOf([...theoremLines(page), ...proved]);
  }
  const advice = proofVerdict(results) === "failed"
    ? "A failed obligation does not follow from its premises."
    : "The solver gave up; try more --seconds.";
  const text = `Nothing is proved: ${open.length} of ${all} did not close. ${advice}`;
  return textOf(["", ...wrap(text, width).map(style.bad)]);
}

/**
 * Formats the verdicts on claims: as a list, or one claim with its evidence.
 *
 * @module
 */
import { decodeTrail, replay } from "../../../checker/mod.ts";
import {
  basisOf,
  type ClaimResult,
  type ClaimVerdict,
  EVIDENCE,
  type Finding,
  headingOf,
  isChoice,
} from "../../../spec/trial.ts";
import { systemOfScope } from "../../../spec/verification.ts";
import { print } from "../../../traces/mod.ts";
import { redoubt } from "../../cli/installation.ts";
import {
  countOf,
  indented,
  labelled,
  type Page,
  textOf,
  unwrappedRow,
  wrap,
} from "../../cli/terminal.ts";

const LOOKS: Readonly<Record<ClaimVerdict, keyof Page["style"]>> = {
  "true": "good",
  "settled": "good",
  "partly true": "unsure",
  "false": "bad",
  "open": "faint",
};

const isSourced = (one: ClaimResult) => basisOf(one) === "by source alone";

/** Formats how many claims, or design choices, have each verdict. */
function sumOf(noun: string, same: readonly ClaimResult[]): string {
  const groups = Object.groupBy(same, ({ verdict }) => verdict);
  const counts = (Object.keys(LOOKS) as ClaimVerdict[]).filter((word) => word in groups)
    .map((word) => `${groups[word]!.length} ${word}`);
  const sourced = same.filter(isSourced).length;
  return `${countOf(same.length, noun)}: ${counts.join(", ")}; ${sourced} by source alone.`;
}

/** Formats the list of claims: a block per document, a block of design choices, and the totals. */
export function claimListText(results: readonly ClaimResult[], { style, width }: Page): string {
  const row = (one: ClaimResult) => {
    const head = `  ${one.id.padEnd(6)}${style[LOOKS[one.verdict]](one.verdict.padEnd(13))}`;
    return wrap(`${one.says}${isSourced(one) ? " (by source alone)" : ""}`, width - 21)
      .map((line, at) => (at === 0 ? head : " ".repeat(21)) + line);
  };
  const blocks = [...Map.groupBy(results, headingOf)]
    .map(([title, same]) => [style.strong(title), ...same.flatMap(row)]);
  const sums = [...Map.groupBy(results, ({ id }) => isChoice(id) ? "design choice" : "claim")]
    .flatMap(([noun, same]) => wrap(sumOf(noun, same), width));
  const next = results.find(({ verdict }) => verdict === "false") ?? results[0]!;
  const summary = [...sums, `${style.strong("Next")}  ${redoubt("claims")} ${next.id}`];
  return [...blocks, summary].map(textOf).join("\n");
}

/** Formats one claim: each interpretation with its evidence, then the corrected statement. */
export function claimText(result: ClaimResult, page: Page): string {
  const { id, says, source, verdict, findings, instead } = result;
  const { style } = page;
  const labels = isChoice(id) ? ["Taken", "Other"] : [];
  return textOf([
    `${style[LOOKS[verdict]](verdict.toUpperCase())}  ${style.strong(id)}  ${basisOf(result)}`,
    ...indented(says, page),
    ...indented(`Source: ${source}`, page).map(style.faint),
    ...findings.flatMap((one, nth) => ["", ...findingLines(labels[nth] ?? "Reading", one, page)]),
    ...instead ? ["", ...labelled(verdict === "true" ? "Note" : "Instead", instead, page)] : [],
    ...findings.some(({ trail }) => trail)
      ? ["", unwrappedRow("See it", redoubt(`explore ${id}`), page)]
      : [],
  ]);
}

function findingLines(label: string, finding: Finding, page: Page): string[] {
  const { says, isTrue, evidence, found, trail, argument } = finding;
  const word = isTrue === null ? "open" : `${isTrue}` as const;
  const answer = word[0]!.toUpperCase() + word.slice(1);
  return [
    ...labelled(label, says, page),
    ...labelled(answer, `${EVIDENCE[evidence]}: ${found}`, page, LOOKS[word]),
    ...evidence === "counterexample" ? pathLines(trail!, argument === undefined, page) : [],
    ...argument === undefined ? [] : [
      ...labelled("There", argument.why, page),
      ...labelled("Given", argument.given, page),
      ...labelled("Then", argument.so, page),
    ],
    ...trail ? [unwrappedRow("Replay", redoubt(`verify --replay ${trail}`), page)] : [],
  ];
}

/** Formats the bounds and steps of a path and, if `showsEnd`, the events of its last step. */
function pathLines(trail: string, showsEnd: boolean, page: Page): string[] {
  const { system: scope, path } = decodeTrail(trail);
  const system = systemOfScope(scope);
  const last = showsEnd ? system.eventsOf(replay(system, path).transitions.at(-1)!) : [];
  return [
    ...labelled("Bounds", system.size, page),
    ...labelled("Steps", path.map((step, at) => `${at + 1}. ${step.replaceAll(".", " ")}`), page),
    ...labelled("There", last.map((event) => print(event)), page),
  ];
}

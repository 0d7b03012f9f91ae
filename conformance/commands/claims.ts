/**
 * `claims`: lists the claims with their verdicts, or argues those that are named.
 *
 * @module
 */
import { decodeTrail, replay } from "../../checker/mod.ts";
import type { ClaimVerdict, Finding, Judgement } from "../../spec/trial.ts";
import { allClaims, basisOf, EVIDENCE, headingOf, isChoice, trial } from "../../spec/trial.ts";
import { systemOfScope } from "../../spec/verification.ts";
import { print } from "../../traces/mod.ts";
import { EXIT, type Options, readArguments, resultsAsJson, UsageError } from "../cli/command.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../runtime/files.ts";
import { redoubt } from "../cli/installation.ts";
import {
  countOf,
  type Io,
  labelled,
  type Page,
  pageFor,
  statusLine,
  wrap,
} from "../cli/terminal.ts";

export const options = {
  ledger: { type: "string", value: "FILE", summary: "Records the verdicts of all claims" },
  json: { type: "boolean", summary: "Prints one JSON document" },
} as const satisfies Options;

/**
 * Holds the trial. A claim that is false is no violation: the exit code is 0. Throws a
 * {@link UsageError} for a claim that there is not.
 */
export async function run(args: string[], terminal: Io): Promise<number> {
  const { values: { json, ledger }, positionals: ids } = readArguments(args, options);
  const io = reportingBeside([ledger], terminal);
  const areIds = ids.length > 0 && ids.every((id) => /^\w-\d+$/.test(id));
  const claims = areIds ? claimsNamed(ids) : claimsAbout(ids);
  if (ledger !== undefined) {
    if (ids.length > 0) throw new UsageError(`--ledger records all claims, not only ${ids[0]}`);
    await tryOutput(ledger, "ledger of claims");
  }
  const status = statusLine(io);
  const judgements = trial(claims, (doing) => status.show(() => doing));
  status.done();
  const page = pageFor(io);
  const blocks = areIds ? judgements.map((one) => argued(one, page)) : listed(judgements, page);
  io.out(
    json ? resultsAsJson(judgements) : `${blocks.map((lines) => lines.join("\n")).join("\n\n")}\n`,
  );
  if (ledger !== undefined) {
    await writeOutput(ledger, "ledger of claims", resultsAsJson(judgements), io);
    reportWritten([ledger], io);
  }
  return EXIT.holds;
}

function claimsNamed(ids: readonly string[]) {
  return [...new Set(ids.map((id) => id.toLowerCase()))].map((id) => {
    const found = allClaims.find((claim) => claim.id === id);
    if (found !== undefined) return found;
    const ranges = [...Map.groupBy(allClaims, ({ id }) => id[0]).values()]
      .map((same) => `${same[0]!.id} to ${same.at(-1)!.id}`);
    throw new UsageError(`there is no claim ${id}; the claims are\n    ${ranges.join(", ")}`);
  });
}

/** The claims that have all of these words, in what they say or in a reading. */
function claimsAbout(words: readonly string[]) {
  const found = allClaims.filter(({ says, readings }) => {
    const text = [says, ...readings.map((reading) => reading.says)].join(" ").toLowerCase();
    return words.every((word) => text.includes(word.toLowerCase()));
  });
  if (found.length > 0) return found;
  throw new UsageError(`no claim speaks of ${words.join(" and ")}; give words, or ids such as 1-7`);
}

const LOOKS: Readonly<Record<ClaimVerdict, keyof Page["style"]>> = {
  "true": "good",
  "settled": "good",
  "partly true": "unsure",
  "false": "bad",
  "open": "faint",
};

const isSourced = (one: Judgement) => basisOf(one) === "by source alone";

/** How many claims, or design choices, have each verdict. */
function sumOf(noun: string, same: readonly Judgement[]): string {
  const groups = Object.groupBy(same, ({ verdict }) => verdict);
  const counts = (Object.keys(LOOKS) as ClaimVerdict[]).filter((word) => word in groups)
    .map((word) => `${groups[word]!.length} ${word}`);
  const sourced = same.filter(isSourced).length;
  return `${countOf(same.length, noun)}: ${counts.join(", ")}; ${sourced} by source alone.`;
}

/** A block for each document, one for the design choices, and the sum. */
function listed(judgements: readonly Judgement[], { style, width }: Page): string[][] {
  const row = (one: Judgement) => {
    const head = `  ${one.id.padEnd(6)}${style[LOOKS[one.verdict]](one.verdict.padEnd(13))}`;
    return wrap(`${one.says}${isSourced(one) ? " (by source alone)" : ""}`, width - 21)
      .map((line, at) => (at === 0 ? head : " ".repeat(21)) + line);
  };
  const blocks = [...Map.groupBy(judgements, headingOf)]
    .map(([title, same]) => [style.strong(title), ...same.flatMap(row)]);
  const sums = [...Map.groupBy(judgements, ({ id }) => isChoice(id) ? "design choice" : "claim")]
    .flatMap(([noun, same]) => wrap(sumOf(noun, same), width));
  const next = judgements.find(({ verdict }) => verdict === "false") ?? judgements[0]!;
  return [...blocks, [...sums, `${style.strong("Next")}  ${redoubt("claims")} ${next.id}`]];
}

/** A claim as an argument: each reading with its evidence, then what is true instead. */
function argued(judgement: Judgement, page: Page): string[] {
  const { id, says, source, verdict, findings, instead } = judgement;
  const { style, width } = page;
  const labels = isChoice(id) ? ["Taken", "Other"] : [];
  return [
    `${style[LOOKS[verdict]](verdict.toUpperCase())}  ${style.strong(id)}  ${basisOf(judgement)}`,
    ...wrap(says, width - 2).map((line) => `  ${line}`),
    ...wrap(`Source: ${source}`, width - 2).map((line) => `  ${style.faint(line)}`),
    ...findings.flatMap((one, nth) => ["", ...findingLines(labels[nth] ?? "Reading", one, page)]),
    ...instead ? ["", ...labelled(verdict === "true" ? "Note" : "Instead", instead, page)] : [],
    ...findings.some(({ trail }) => trail)
      ? ["", `  ${style.strong("See it")}    ${redoubt("explore")} ${id}`]
      : [],
  ];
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
    // Commands are never broken into lines: they are there to be copied.
    ...trail ? [`  ${page.style.strong("Again")}     ${redoubt("verify")} --replay ${trail}`] : [],
  ];
}

/** The bounds and the steps of a path and, where no argument follows, what its last step shows. */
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

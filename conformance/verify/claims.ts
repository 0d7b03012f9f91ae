/**
 * `claims`: lists the claims with their verdicts, or shows the evidence for the named claims.
 *
 * @module
 */
import {
  allClaims,
  basisOf,
  type ClaimResult,
  type ClaimVerdict,
  EVIDENCE,
  type Finding,
  headingOf,
  isChoice,
  trial,
} from "../../spec/trial.ts";
import {
  type CommandModule,
  EXIT,
  type Options,
  readArguments,
  resultsAsJson,
  UsageError,
} from "../cli/command.ts";
import {
  countOf,
  indented,
  type Io,
  labelled,
  type Page,
  pageFor,
  statusLine,
  textOf,
  unwrappedRow,
  wrap,
} from "../cli/terminal.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../cli/files.ts";
import { decodeTrail, replay } from "../../model/checker/mod.ts";
import { systemOfScope } from "../../spec/verification.ts";
import { print } from "../../traces/mod.ts";
import { redoubt } from "../cli/installation.ts";

const options = {
  ledger: { type: "string", value: "FILE", summary: "Writes the verdicts of all claims to FILE" },
  json: { type: "boolean", summary: "Prints the report as JSON" },
} as const satisfies Options;

/** The command `claims`. */
export const claimsCommand: CommandModule = { options, run };

/**
 * Evaluates the claims. A refuted claim is not a violation, so the exit code is 0. Throws a
 * {@link UsageError} for an unknown claim.
 */
async function run(args: string[], terminal: Io): Promise<number> {
  const { values: { json, ledger }, positionals: ids } = readArguments(args, options);
  const io = reportingBeside([ledger], terminal);
  const areIds = ids.length > 0 && ids.every((id) => /^\w-\d+$/.test(id));
  const claims = areIds ? claimsNamed(ids) : claimsAbout(ids);
  if (ledger !== undefined) {
    if (ids.length > 0) throw new UsageError(`--ledger records all claims, not only ${ids[0]}`);
    await tryOutput(ledger, "ledger of claims");
  }
  const status = statusLine(io);
  const results = trial(claims, (doing) => status.show(() => doing));
  status.done();
  const page = pageFor(io);
  if (json) io.out(resultsAsJson(results));
  else if (areIds) io.out(results.map((one) => claimText(one, page)).join("\n"));
  else io.out(claimListText(results, page));
  if (ledger !== undefined) {
    await writeOutput(ledger, "ledger of claims", resultsAsJson(results), io);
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

/** Finds the claims whose text, or interpretations of it (`readings`), contain all the words. */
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
function claimListText(results: readonly ClaimResult[], { style, width }: Page): string {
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
function claimText(result: ClaimResult, page: Page): string {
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
    ...evidence === "counterexample" ? pathLines(trail!, !argument?.given.length, page) : [],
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

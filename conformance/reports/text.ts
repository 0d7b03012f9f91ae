/**
 * A report for people: every violation as an argument, all else as a summary that fits a screen.
 *
 * @module
 */
import type { Invariant } from "../../spec/mod.ts";
import { KINDS } from "../../traces/mod.ts";
import type {
  FileReport,
  InvariantReport,
  Outcome,
  Report,
  ReportedViolation,
  Verdict,
} from "../report.ts";
import {
  countOf,
  formatCount,
  labelled,
  type Page,
  printable,
  type Style,
  wrap,
} from "../terminal.ts";
import { explain } from "./explain.ts";

/** How much is printed. */
export interface TextOptions {
  /** True: every invariant is listed, and every violation argued. */
  readonly all?: boolean | undefined;
  /** The word for what was not violated; `holds` if absent. */
  readonly held?: string;
}

/** What was found in one trace: the violations, then the verdicts. */
export function fileText(file: FileReport, page: Page, options: TextOptions = {}): string {
  const { style, width } = page;
  const heading = `${style.strong(printable(file.file))}  ${countOf(file.events, "event")}`;
  const system = file.system === undefined ? "" : `  ${style.faint(printable(file.system))}`;
  const isOne = `${file.file}  ${file.events} events,  ${file.system}`.length <= width;
  return violationsText(file, page, options) + joinLines(
    ...isOne ? [heading + system] : [heading, ...system === "" ? [] : [system]],
    ...verdictLines(file.invariants, page, options),
    ...unpromisedLines([file], page),
  );
}

/**
 * The violations of one trace. The first is argued: it is most likely the cause. The others are
 * named, for they may be no more than what follows from it.
 */
export function violationsText(file: FileReport, page: Page, { all }: TextOptions = {}): string {
  const violated = file.invariants.filter(({ verdict }) => verdict === "violated").sort(byCause);
  if (violated.length === 0) return "";
  const argued = violated.slice(0, all ? undefined : 1);
  const others = violated.slice(argued.length).map(({ code, id, violation }) =>
    `  ${code} ${id}, ${firstLineText(violation!)}`
  );
  return joinLines(
    ...argued.flatMap((invariant, i) => [...i > 0 ? [""] : [], ...explain(file, invariant, page)]),
    ...others.length === 0 ? [] : labelled("Also", ["perhaps because of this:", ...others], page),
    "",
  );
}

/** Only the first violation of each invariant is reported. */
function firstLineText({ line, origin }: ReportedViolation): string {
  return origin === undefined ? `first on line ${formatCount(line)}` : `first on ${origin}`;
}

/** Invariants about what clients see: commits, pages, replicas, endpoints. */
const SEEN_BY_CLIENTS = /^[CPVE]/;

/** What happened first comes first; of one event, what storage broke before what clients see of it. */
function byCause(one: InvariantReport, other: InvariantReport): number {
  const rank = ({ code }: InvariantReport) => SEEN_BY_CLIENTS.test(code) ? 1 : 0;
  return one.violation!.line - other.violation!.line || rank(one) - rank(other);
}

/** One trace of several, in two lines. */
export function fileRow({ file, events, verdict, invariants }: FileReport, { style }: Page) {
  const count = (wanted: Verdict) => invariants.filter(({ verdict }) => verdict === wanted).length;
  return joinLines(
    `${verdictWord(verdict, style)}  ${printable(file)}`,
    `          ${countOf(events, "event")}: ${count("holds")} hold, ` +
      `${count("violated")} violated, ${count("unjudged")} unjudged`,
  );
}

/** What was found in several traces together: an invariant holds if it does where it was judged. */
export function runText({ files, totals }: Report, page: Page, options: TextOptions = {}): string {
  const byCode = Map.groupBy(files.flatMap((file) => file.invariants), ({ code }) => code);
  const rows = [...byCode.values()].map((same): InvariantRow => {
    const of = (wanted: Verdict) => same.filter(({ verdict }) => verdict === wanted);
    const [worst = same[0]!] = [...of("violated"), ...of("holds")];
    const checks = same.reduce((sum, { checks }) => sum + checks, 0);
    const where = `violated in ${countOf(of("violated").length, "trace")}`;
    const { inDoubt: _, ...row } = worst; // doubts are told trace by trace
    return { ...row, checks, where, leansOn: assumptionsOf(of(worst.verdict)) };
  });
  const unread = `${countOf(totals.unreadable, "trace")} could not be read`;
  return joinLines(
    `${countOf(totals.files, "trace")}, ${countOf(totals.events, "event")}`,
    ...verdictLines(rows, page, options),
    ...doubtfulFiles(files).flatMap((text) => labelled("in doubt", text, page, "unsure")),
    ...unpromisedLines(files, page),
    ...totals.unreadable > 0 ? [`  ${page.style.bad(unread)}`] : [],
  );
}

/** The first traces with invariants in doubt, each with their codes. */
function doubtfulFiles(files: readonly FileReport[]): string[] {
  const all = files.flatMap(({ file, invariants }) => {
    const codes = invariants.filter(({ inDoubt }) => inDoubt).map(({ code }) => code);
    return codes.length === 0 ? [] : `${codes.join(", ")} in ${printable(file)}`;
  });
  return all.length > 3 ? [...all.slice(0, 2), `others in ${all.length - 2} more traces`] : all;
}

/** Commits that no invariant could judge: `1 commit without a known outcome, 2 that waited for nobody`. */
function unpromisedLines(files: readonly FileReport[], page: Page): string[] {
  let [unknown, async] = [0, 0];
  for (const { unpromised } of files) {
    unknown += unpromised?.unknown ?? 0;
    async += unpromised?.async ?? 0;
  }
  const parts = unknown > 0 ? [`${countOf(unknown, "commit")} without a known outcome`] : [];
  if (async > 0) {
    parts.push(
      `${unknown > 0 ? formatCount(async) : countOf(async, "commit")} that waited for nobody`,
    );
  }
  return parts.length === 0 ? [] : labelled("apart", parts.join(", "), page);
}

/** What is said of one invariant. */
export type InvariantRow =
  & Pick<InvariantReport, "code" | "id" | "verdict" | "checks" | "unjudged" | "lacks" | "violation">
  & Pick<InvariantReport, "inDoubt" | "leansOn" | "unread">
  & { readonly where?: string };

/** Up to this many invariants are always listed. */
const MAX_LISTED = 10;

/** Are these invariants summed up unless all are asked for? */
export function isSummedUp(invariants: readonly unknown[]): boolean {
  return invariants.length > MAX_LISTED;
}

/** Verdicts as a list, and their sum where it is long; without `all`, the sum alone. */
export function verdictLines(
  rows: readonly InvariantRow[],
  page: Page,
  { all, held = "holds" }: TextOptions = {},
): string[] {
  const bases = all
    ? basisLines(rows, page)
    : assumptionsOf(rows).flatMap((basis) => labelled("provided", basis, page));
  if (!isSummedUp(rows)) return [...listLines(rows, page, held), ...bases];
  const sum = sumLines(rows, page, held);
  return all ? [...listLines(rows, page, held), ...bases, "", ...sum] : [...sum, ...bases];
}

/** What any of these verdicts takes for granted. */
export function assumptionsOf(rows: readonly Pick<InvariantRow, "leansOn">[]): string[] {
  return [...new Set(rows.flatMap(({ leansOn = [] }) => leansOn))];
}

/** The assumptions of the verdicts, each with the invariants that rest on it. */
function basisLines(rows: readonly InvariantRow[], page: Page): string[] {
  const says = assumptionsOf(rows).map((basis) => {
    const leaning = rows.filter(({ leansOn }) => leansOn?.includes(basis));
    return `${basis} (${leaning.map(({ code }) => code).join(", ")})`;
  });
  return says.length === 0 ? [] : ["", ...labelled("Leans on", says, page)];
}

function listLines(
  rows: readonly InvariantRow[],
  { style, width }: Page,
  held: string,
): string[] {
  let [code, id, count] = [0, 0, 0];
  for (const row of rows) {
    code = Math.max(code, row.code.length);
    id = Math.max(id, row.id.length);
    count = Math.max(count, formatCount(row.checks).length);
  }
  const indent = " ".repeat(14 + code);
  return rows.flatMap((row) => {
    const { verdict, checks, unjudged = "", violation, where } = row;
    const name = row.code.padEnd(code);
    if (verdict === "holds") {
      const unit = style.faint(checks === 1 ? "check" : "checks");
      const found = `${row.id.padEnd(id)}  ${formatCount(checks).padStart(count)} ${unit}`;
      return [`  ${style.good(held.padEnd(8))}  ${name}  ${found}`];
    }
    const [note, look] = verdict === "unjudged"
      ? [unjudged, style.faint]
      : [where ?? firstLineText(violation!), style.bad];
    const below = wrap(note, width - indent.length).map((line) => indent + look(line));
    return [`  ${verdictWord(verdict, style)}  ${name}  ${row.id}`, ...below];
  });
}

function sumLines(rows: readonly InvariantRow[], page: Page, held: string): string[] {
  const by = Map.groupBy(rows, ({ verdict }) => verdict);
  const row = (verdict: Verdict, say: (same: readonly InvariantRow[]) => string) => {
    const same = by.get(verdict);
    if (same === undefined) return [];
    const text = `${countOf(same.length, "invariant")}${say(same)}`;
    const [word, look] = VERDICT_WORDS[verdict];
    return labelled(verdict === "holds" ? held : word, text, page, look);
  };
  return [
    ...row("holds", (same) => {
      return `, ${countOf(same.reduce((sum, { checks }) => sum + checks, 0), "check")}`;
    }),
    ...row("violated", (same) => `: ${violatedCodes(same)}`),
    ...row("unjudged", (same) => `: ${whyUnjudged(same)}`),
    ...doubtsOf(rows).flatMap((doubt) => labelled("in doubt", doubt, page, "unsure")),
    ...unreadLines(rows, page),
  ];
}

/** Kinds of lines that the trace has and no invariant judged, with what those nearest to it lack. */
function unreadLines(rows: readonly InvariantRow[], page: Page): string[] {
  const says = [...new Set(rows.flatMap(({ unread = [] }) => unread))].slice(0, 2).map((kind) => {
    const ways = rows.filter(({ unread }) => unread?.includes(kind))
      .sort((one, other) => one.lacks!.length - other.lacks!.length).slice(0, 3)
      .map(({ code, lacks }) =>
        `${[...new Set(lacks!.map(([first]) => first))].join(" and ")} for ${code}`
      );
    return `nothing judged the ${kind} lines: declare ${ways.join(", or ")}`;
  });
  return says.length === 0 ? [] : labelled("unread", says, page, "unsure");
}

/** The codes by the line of the first violation: `L4 first on line 23; C2, D1 first on line 25`. */
function violatedCodes(rows: readonly InvariantRow[]): string {
  const codes = (same: readonly InvariantRow[]) => same.map(({ code }) => code).join(", ");
  // Of several traces each has lines of its own.
  if (rows.some(({ where }) => where !== undefined)) return codes(rows);
  return [...Map.groupBy(rows, ({ violation }) => violation!.line)]
    .sort(([one], [other]) => one - other)
    .map(([, same]) => `${codes(same)} ${firstLineText(same[0]!.violation!)}`).join("; ");
}

/** A sentence for each reason to doubt, with its invariants. */
export function doubtsOf(rows: readonly InvariantRow[]): string[] {
  return [...Map.groupBy(rows.filter(({ inDoubt }) => inDoubt), ({ unjudged }) => unjudged)]
    .map(([why, same]) => `${same.map(({ code }) => code).join(", ")}: ${why}`);
}

/** Why so many could not be judged, with the kinds of events to record next. */
function whyUnjudged(rows: readonly InvariantRow[]): string {
  const blind = rows.flatMap(({ lacks }) => lacks === undefined ? [] : [lacks]);
  const unsure = rows.filter(({ inDoubt }) => inDoubt).length;
  const idle = rows.length - blind.length - unsure;
  const next = kindsToRecordNext(blind).join(", ");
  return [
    ...blind.length > 0 ? [`${blind.length} need events that are not shown, such as ${next}`] : [],
    ...idle > 0 ? [`nothing put ${idle < rows.length ? idle : "them"} to the test`] : [],
    ...unsure > 0 ? [`${unsure} in doubt`] : [],
  ].join("; ");
}

/** A kind that so many invariants need is worth recording. */
const NEEDED_BY_MANY = 3;

/**
 * Three kinds that unjudged invariants need first. Those that many of them need are named in the
 * order of the vocabulary: the log comes before recoveries, clones and the like.
 */
function kindsToRecordNext(blind: readonly NonNullable<InvariantRow["lacks"]>[]): string[] {
  const needed = (kind: string) =>
    Math.min(NEEDED_BY_MANY, blind.filter(([first]) => first!.includes(kind)).length);
  return KINDS.filter((kind) => needed(kind) > 0)
    .sort((one, other) => needed(other) - needed(one))
    .slice(0, 3);
}

const VERDICT_WORDS: Readonly<Record<Outcome, readonly [string, keyof Style]>> = {
  holds: ["holds", "good"],
  violated: ["VIOLATED", "bad"],
  unjudged: ["unjudged", "unsure"],
  unreadable: ["ERROR", "bad"],
};

/** A verdict as a word, all of the same width. */
export function verdictWord(outcome: Outcome, style: Style): string {
  const [word, look] = VERDICT_WORDS[outcome];
  return style[look](word.padEnd(8));
}

function joinLines(...lines: readonly string[]): string {
  return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

/** The invariants with their sources. */
export function invariantListText(
  invariants: readonly Invariant[],
  { style, width }: Page,
): string {
  const code = Math.max(...invariants.map(({ code }) => code.length));
  const indent = " ".repeat(code + 2);
  return invariants.map((invariant) =>
    joinLines(
      style.strong(`${invariant.code.padEnd(code)}  ${invariant.id}`),
      ...wrap(invariant.statement, width - indent.length).map((line) => indent + line),
      ...wrap(`Source: ${invariant.source}`, width - indent.length)
        .map((line) => style.faint(indent + line)),
    )
  ).join("\n");
}

// A trace in which nothing could be judged is an error: a green verdict would say nothing of it.

/** Limit on the codes that are named when only some invariants were selected. */
const MAX_CODES_NAMED = 5;

/** Limit on the suggestions of what to record. */
const MAX_WAYS = 6;

/** The error for a trace in which nothing can be judged, with the events that it would need. */
export function nothingJudgedText({ file, invariants }: FileReport, width = 80): string {
  const codes = invariants.map(({ code }) => code);
  const by = codes.length > MAX_CODES_NAMED ? "" : ` by ${codes.join(", ")}`;
  const idle = invariants.filter(({ lacks }) => lacks === undefined);
  const blind = invariants.filter(({ lacks }) => lacks !== undefined);
  const least = Math.min(...blind.map(({ lacks }) => lacks!.length));
  const ways = rowsByReason(
    blind.filter(({ lacks }) => lacks!.length === least),
    ({ lacks }) => lacks!.map((kinds) => kinds.join(" or ")).join(", and "),
    width,
  );
  return [
    `nothing in ${printable(file)} can be judged${by}`,
    ...rowsByReason(idle, ({ unjudged }) => unjudged!, width),
    ...ways.length === 0 ? [] : [
      "  A recorder would have to show, and name in its declares line, " +
      (ways.length > 1 ? "one of these:" : "this:"),
      ...ways.map((line) => `  ${line}`),
    ],
  ].join("\n");
}

/** One row for each reason, with the invariants that it holds for; the most common first. */
function rowsByReason(
  invariants: readonly InvariantReport[],
  reason: (invariant: InvariantReport) => string,
  width: number,
): string[] {
  return [...Map.groupBy(invariants, reason)]
    .sort(([, one], [, other]) => other.length - one.length)
    .slice(0, MAX_WAYS)
    .flatMap(([words, same]) =>
      wrap(`${words} (${same.map(({ code }) => code).join(", ")})`, width - 6)
        .map((line, i) => i === 0 ? `  ${line}` : `    ${line}`)
    );
}

/**
 * Formats the result of verifying a user's machine, or of checking a log against the machine.
 *
 * @module
 */
import type {
  ActorDescription,
  Ending,
  LogReport,
  MachineReport,
  MachineWalk,
  PropertyVerdict,
  Run,
} from "../../checker/mod.ts";
import { nearest } from "../../traces/mod.ts";
import type { LogLine } from "../machines/machine_log.ts";
import {
  countOf,
  formatCount,
  labelled,
  type Page,
  printable,
  type Style,
} from "../cli/terminal.ts";

/** The style and width of a report, and whether to print lists in full. */
export interface ListingPage extends Page {
  readonly all?: boolean | undefined;
  /** If true, advice names the options of the library function instead of command-line options. */
  readonly isTest?: boolean;
}

type State = readonly ActorDescription[];

/** How many items of a list are shown, unless all are asked for. */
const SHOWN = 8;

/** Did the search find a certain dead end or, if it is complete, an unused state or transition? */
export function hasFindings(
  { complete, deadEnds, charts }: MachineReport,
): boolean {
  const unused = complete ? charts.flatMap(({ unreached, never }) => [...unreached, ...never]) : [];
  return deadEnds.some(({ isGuessed }) => !isGuessed) || unused.length > 0;
}

/** The counts, the verdicts and the findings of one machine, then each counterexample. */
export function machineText(report: MachineReport, page: ListingPage): string {
  const { machine, states, transitions, depth, complete, properties, charts } = report;
  const named = ({ kind, name }: PropertyVerdict) => `${kind} "${name}"`;
  const having = (verdict: string) => properties.filter((one) => one.verdict === verdict);
  const unused = (parts: "unreached" | "never") =>
    charts.flatMap((chart) =>
      chart[parts].map((part) => charts.length > 1 ? `${chart.machine}: ${part}` : part)
    );
  const isAllUsed = unused("unreached").length + unused("never").length === 0;
  return [
    `${page.style.strong(printable(machine))}  ${countOf(states, "state")}, ${
      countOf(transitions, "transition")
    }, depth ${formatCount(depth)}`,
    ...listed("stopped", complete ? [] : [stoppedText(report, page)], page, "unsure"),
    ...listed(
      "holds",
      having("holds").map((one) => `${named(one)}${one.run ? `: ${runText(one.run, page)}` : ""}`),
      page,
      "good",
    ),
    ...listed(
      "unknown",
      having("unknown").map((one) => `${named(one)}: ${one.reason}`),
      page,
      "unsure",
    ),
    ...listed(
      "covered",
      isAllUsed ? ["every state is reached, and every transition taken"] : [],
      page,
      "good",
    ),
    ...listed(
      "dead end",
      report.deadEnds.map((one) => endingText(one, machine, page)),
      page,
      "unsure",
    ),
    ...complete
      ? [
        ...listed("unreached", unused("unreached"), page, "unsure"),
        ...listed("not taken", unused("never"), page, "unsure"),
      ]
      : listed("not yet", [...unused("unreached"), ...unused("never")], page, "unsure"),
    ...listed("assumes", report.assumptions, { ...page, all: true }, "faint"),
    ...having("violated").flatMap((
      one,
    ) => [
      "",
      `${page.style.bad("VIOLATED")}  ${printable(named(one))}`,
      ...counterexampleLines(one, page),
    ]),
    ...report.unhandledErrors.slice(0, page.all ? undefined : SHOWN).flatMap(({ error, run }) => [
      "",
      `${page.style.bad("VIOLATED")}  ${printable(error!)}`,
      ...explainedRun("The error ends the machine in this run:", run, page),
    ]),
    "",
  ].join("\n");
}

/** Explains why a search stopped early: what grows without bound, and how to bound it. */
function stoppedText({ growing, assumptions }: MachineReport, { isTest }: ListingPage): string {
  const bound = /^context.* of /.test(growing ?? "")
    ? "({ children }) => children.ID?.getSnapshot()..."
    : "({ context }) => ...";
  const ways = isTest
    ? `within: ${bound}, or raise maxStates`
    : `export const within = ${bound}, or raise --max-states`;
  const guess = assumptions.some((one) => one.startsWith("guards that read"))
    ? ". A guard on the unknown value may loop for ever: offer values"
    : "";
  return `before the end${
    growing ? `: ${growing} grows` : ""
  }. Bound the search, such as with ${ways}${guess}`;
}

function listed(
  label: string,
  items: readonly string[],
  page: ListingPage,
  look?: keyof Style,
): string[] {
  const shown = page.all || items.length <= SHOWN + 1
    ? items
    : [...items.slice(0, SHOWN), `and ${formatCount(items.length - SHOWN)} more: --all lists them`];
  return labelled(label, shown.map(printable), page, look);
}

function endingText(
  { states, run, isGuessed }: Ending,
  machine: string,
  page: ListingPage,
): string {
  const last = run.states.at(-1)!;
  const where = stateText(last.map((one) => one.state ? { ...one, context: {} } : one));
  return `${where || machine}${states > 1 ? ` (${countOf(states, "state")})` : ""}: ${
    runText(run, page)
  }${isGuessed ? "; only if the unknown value can give the answers in [brackets]" : ""}`;
}

function runText({ path, input }: Run, page: ListingPage): string {
  return `${pathText(path, page)}${input === undefined ? "" : ` with the input ${input}`}`;
}

function pathText(path: readonly string[], page: ListingPage): string {
  return path.length === 0 ? "from the start" : `after ${abridged(path, page, 4).join(", ")}`;
}

/** Abbreviates a long list of moves to its beginning and end. */
function abridged(
  moves: readonly string[],
  { all }: ListingPage,
  each: number,
  indent = "",
): readonly string[] {
  if (all || moves.length <= 2 * each + 1) return moves;
  return moves.toSpliced(
    each,
    moves.length - 2 * each,
    `${indent}(${formatCount(moves.length - 2 * each)} more)`,
  );
}

function counterexampleLines({ run }: PropertyVerdict, page: ListingPage): string[] {
  if (run === undefined) return ["  It is false in every reachable state."];
  const { path, cycleFrom } = run;
  const cycle = cycleFrom === path.length - 1
    ? `move ${path.length} repeats`
    : `moves ${cycleFrom! + 1} to ${path.length} repeat`;
  const ending = cycleFrom === undefined
    ? "It is false in the last state of this shortest run:"
    : `It is never true in this run, in which ${
      cycleFrom === path.length ? "nothing can follow" : `${cycle} for ever`
    }:`;
  return explainedRun(ending, run, page);
}

/** A heading, the rows of a run, and the assumptions on which the run depends. */
function explainedRun(heading: string, run: Run, page: ListingPage): string[] {
  const { path, cycleFrom, input } = run;
  const unless = [
    ...path.some((move) => move.endsWith("]"))
      ? ["no real value gives the answers in [brackets]: they are guessed"]
      : [],
    ...cycleFrom! < path.length
      ? ['a move that leaves the cycle is sure to come: list it in "fair"']
      : [],
  ];
  return [
    `  ${heading}`,
    ...runLines(run, page),
    ...listed("Input", input === undefined ? [] : [input], page),
    ...listed("Unless", unless, page),
  ];
}

/** Formats a run with one row per move, showing what the move changed. */
function runLines({ path, states }: Run, page: ListingPage): readonly string[] {
  const width = Math.min(32, path.reduce((most, { length }) => Math.max(most, length), 5));
  const rows = ["start", ...path].map((move, i) =>
    printable(
      `${`${i || ""}`.padStart(5)}  ${move.padEnd(width)}  ${stateText(states[i]!, states[i - 1])}`,
    ).trimEnd()
  );
  return abridged(rows, page, 15, " ".repeat(7));
}

/** Formats a state, or only its differences from `before`. */
export function stateText(state: State, before: State = []): string {
  return state.flatMap(({ actor, state, context }) => {
    const old = before.find((one) => one.actor === actor);
    const fields = Object.entries(context).filter(([name, text]) => old?.context[name] !== text)
      .map(([name, text]) => `${name}=${text.length > 80 ? `${text.slice(0, 79)}…` : text}`);
    const text = [old?.state === state ? "" : state, ...fields].filter(Boolean).join(" ");
    return text === "" ? [] : [actor === "" ? text : `${actor}: ${text}`];
  }).join("; ");
}

/** Formats a replayed path, the verdict of each property on it, and the moves that can follow. */
export function walkText({ run, properties, possible, error }: MachineWalk, page: Page): string {
  const whole = { ...page, all: true };
  const having = (verdict: string) =>
    properties.filter((one) => one.verdict === verdict).map(({ kind, name, run, reason }) =>
      `${kind} "${name}": ${reason ?? (run ? `at step ${run.path.length}` : "on this path")}`
    );
  return [
    ...runLines(run, whole),
    "",
    ...listed("holds", having("holds"), whole, "good"),
    ...listed("unknown", having("unknown"), whole, "unsure"),
    ...listed("VIOLATED", [...having("violated"), ...error ? [error] : []], whole, "bad"),
    ...listed("Possible", [possible.join(", ") || "nothing"], whole),
    "",
  ].join("\n");
}

/** Formats the verdict on a log, the inferred moves, and the rejected event. */
export function logText(
  report: LogReport,
  file: string,
  lines: readonly LogLine[],
  page: ListingPage,
): string {
  const { machine, verdict, hidden, state, refused } = report;
  const moves = hidden.map(({ move, before }) => `${move} before line ${lines[before]!.line}`);
  const { style } = page;
  if (refused === undefined) {
    return [
      `${style.strong(printable(file))}  ${countOf(lines.length, "event")}`,
      ...listed("holds", [`${machine} allows every event`], page, "good"),
      ...listed("filled in", moves, page),
      ...listed("ends in", [stateText(state)], page),
      "",
    ].join("\n");
  }
  const { index, states, moreStates, possible, obstacle, missing, missingFrom } = refused;
  const { line, event: { type } } = lines[index]!;
  const types = possible.map((move) => move.replace(/(\(\{| \[).*/, ""));
  const similar = obstacle || missing
    ? undefined
    : types.find((one) => one.toLowerCase() === type.toLowerCase()) ?? nearest(type, types);
  const origin = missingFrom && states.length > 1 ? `, from ${stateText(missingFrom)}` : "";
  const misses = [
    obstacle,
    missing && `it would be allowed ${pathText(missing, page)}${origin}`,
    similar && `did you mean ${similar}?`,
  ].filter((one) => one !== undefined);
  return [
    `${verdict === "violated" ? style.bad("VIOLATED") : style.unsure("UNKNOWN")}  ${
      printable(`${machine} does not allow ${type} here`)
    }`,
    "",
    `  ${printable(file)}:${line}`,
    ...lines.slice(Math.max(0, index - 2), index + 1).map((one) =>
      printable(
        `  ${one.line === line ? ">" : " "} ${
          `${one.line}`.padStart(`${line}`.length)
        } | ${one.text}`,
      ).slice(0, page.width)
    ),
    "",
    ...listed("State", [
      ...states.map((one, i) => `${i > 0 ? "or " : ""}${stateText(one)}`),
      ...moreStates > 0 ? [`or one of ${formatCount(moreStates)} more`] : [],
    ], page),
    ...listed("Filled in", moves, page),
    ...listed("Possible", [possible.join(", ") || "nothing"], page),
    ...listed("Nearest", misses.length > 0 ? misses : ["no state nearby allows it"], page),
    ...listed(
      "Unless",
      verdict === "unknown"
        ? ["more hidden moves explain it: they have no end, so not all were tried"]
        : [],
      page,
    ),
    "",
  ].join("\n");
}

/**
 * The report of a simulation of nodes, for a terminal or for the error of a test.
 *
 * @module
 */
import { violatedIn } from "../../check/report/report.ts";
import { verdictWord } from "../../check/report/text.ts";
import { type Violation, violationInTrace, violationLines } from "../../check/report/violation.ts";
import { redoubt } from "../../cli/installation.ts";
import {
  countOf,
  formatCount,
  labelledRows,
  type Page,
  printableLines,
  type Row,
  shellQuoted,
  unwrappedRow,
  wrap,
} from "../../cli/terminal.ts";
import type { SimulatedStore } from "../api/store.ts";
import { NODE_RULES, type RunFailure } from "../run/checks.ts";
import { whyNoFault } from "../run/faults.ts";
import { type NodeFault, SIMULATED_FAULTS } from "../run/plan.ts";
import { msText, type StoryMoment } from "../run/story.ts";
import type { ToldRun } from "../search/jobs.ts";
import { AZ_PLUS_ONE } from "../search/tally.ts";
import type { NodesResult } from "./result.ts";

/** Where a failed run is saved, and how to replay it. */
export interface SavedPlace {
  readonly folder: string;
  readonly replay: string;
}

/** How many moments a report shows: the last ones before the failure, and earlier landmarks. */
const SHOWN = { last: 12, landmarks: 14 };

function violationOf(failure: RunFailure, folder: string | undefined): Violation {
  if ("why" in failure) {
    const { rule, why } = failure;
    const invariant = { id: rule, code: rule, statement: NODE_RULES[rule], source: "" };
    return { invariant, argument: [["Error", printableLines(why).split("\n")]] };
  }
  const [first, ...others] = violatedIn(failure.report);
  const file = folder ? `${folder}/${failure.report.file}` : failure.report.file;
  // The history checker advises `recoverySeconds`, which nodes lack: theirs follows from `timeoutMs`.
  const so = first!.violation!.so.map((text) => text.replace("recoverySeconds", "timeoutMs"));
  return violationInTrace(
    { ...failure.report, file },
    { ...first!, violation: { ...first!.violation!, so } },
    others,
  );
}

/** The moments up to the failure. A history is checked at the end, so its run goes on after that. */
function momentsBefore({ failure, moments }: ToldRun): readonly StoryMoment[] {
  if (!("report" in failure!) || !failure.report.isHistory) return moments;
  const { line, before } = violatedIn(failure.report)[0]!.violation!;
  const last = Math.max(line, ...before.map((one) => one.line));
  return moments.filter(({ historyLength }) =>
    historyLength < last || failure.rule === "store-makes-progress"
  );
}

function momentLines(
  { at, who, text, weight }: StoryMoment,
  nameWidth: number,
  page: Page,
): string[] {
  const head = `  ${msText(at).padStart(9)}  ${
    (weight === "fault" ? "FAULT" : who).padEnd(nameWidth)
  }  `;
  const room = Math.max(20, page.width - head.length);
  if (weight !== "fault") {
    return [head + (text.length > room ? `${text.slice(0, room - 3)}...` : text)];
  }
  return wrap(text, room).map((part, i) =>
    page.style.bad((i === 0 ? head : " ".repeat(head.length)) + part)
  );
}

/** The faults and the last landmarks, and then all that happens just before the failure. */
function timelineOf(run: ToldRun, page: Page): string[] {
  const moments = momentsBefore(run);
  const earlier = moments.slice(0, -SHOWN.last);
  const landmarks = earlier.filter(({ weight }) => weight === "landmark").slice(-SHOWN.landmarks);
  const nameWidth = moments.reduce((most, { who }) => Math.max(most, who.length), "FAULT".length);
  const section = (title: string, shown: readonly StoryMoment[]) =>
    shown.length === 0 ? [] : [
      `  ${page.style.strong(title)}`,
      ...shown.flatMap((one) => momentLines(one, nameWidth, page)),
    ];
  return [
    ...section(
      "Earlier",
      earlier.filter((one) => one.weight === "fault" || landmarks.includes(one)),
    ),
    ...section("The last steps", moments.slice(-SHOWN.last)),
  ];
}

/** Explains a failed run: the rule, the argument, and what has happened. */
export function failedRunLines(
  run: ToldRun,
  seed: number,
  saved: SavedPlace | undefined,
  page: Page,
): string[] {
  const faults = run.moments.filter(({ weight }) => weight === "fault").length;
  const requests = run.plan.decisions.filter((one) => one.do === "request").length;
  const size = `seed ${seed}, shrunk to ${countOf(faults, "fault")} and ${
    countOf(requests, "request")
  }`;
  const violation = {
    ...violationOf(run.failure!, saved?.folder),
    picture: timelineOf(run, page),
    steps: [["Run", size]] as Row[],
    replay: saved?.replay,
  };
  const explore = saved &&
    unwrappedRow("Explore", redoubt(`explore ${shellQuoted(saved.folder)}`), page);
  return [...violationLines(violation, page), ...explore ? [explore] : []];
}

export function headingOfStore({ name, nodes, claims }: SimulatedStore, { style }: Page): string {
  const { down, wiped } = claims.tolerates;
  return `${style.strong(name)}  ${
    countOf(nodes.length, "node")
  }; tolerates down: ${down}, wiped: ${wiped}`;
}

function coverageRows(store: SimulatedStore, result: NodesResult): Row[] {
  const { runs, steps, reached, unreached, rules, invariants } = result;
  const faults = Object.keys(SIMULATED_FAULTS) as NodeFault[];
  const counted = (names: readonly string[]) =>
    names.filter((name) => reached[name]).map((name) => `${name} ${formatCount(reached[name]!)}`)
      .join(", ");
  const ruledOut = Map.groupBy(faults, (fault) => whyNoFault(store, fault));
  ruledOut.delete(undefined);
  const ofTrace = store.trace === undefined
    ? "no invariant of traces, since the store has no `trace`"
    : `${countOf(Object.keys(invariants).length, "invariant")} of traces`;
  const rows: Row[] = [
    ["Runs", `${formatCount(runs)}, with ${countOf(steps, "step")}`],
    ["Acked", counted(["commit", "read", "replica read", ...store.capabilities])],
    ["Faults", counted([...faults, AZ_PLUS_ONE])],
    [
      "Checked",
      `${countOf(Object.keys(rules).length, "rule")} of client histories, and ${ofTrace}`,
    ],
    ["Left out", [...ruledOut].map(([why, some]) => `${some.join(" and ")} (${why})`).join(", ")],
    ["Unreached", unreached.join(", ")],
  ];
  return rows.filter(([, says]) => says !== "");
}

/** The lines of the five mechanisms, and what the runs have reached. */
export function summaryLines(store: SimulatedStore, result: NodesResult, page: Page): string[] {
  const { failure, mechanisms, doubts } = result;
  const lines = mechanisms.map(({ mechanism, verdict, evidence }) =>
    `  ${mechanism.padEnd(16)}${verdictWord(verdict, page.style)}  ${evidence}`
  );
  const head = [headingOfStore(store, page), "", ...lines, ""];
  if (failure) return head;
  return [
    ...head,
    ...labelledRows(coverageRows(store, result), page),
    "",
    ...closingLines(doubts, "these runs", page),
  ];
}

/** The verdict on runs that violate nothing. */
export function closingLines(doubts: readonly string[], runs: string, page: Page): string[] {
  if (doubts.length === 0) return [page.style.good(`No rule is violated in ${runs}.`)];
  return [
    page.style.unsure(`No rule is violated in ${runs}, but the verdict is unknown.`),
    ...labelledRows([["Because", doubts.map(printableLines)]], page),
  ];
}

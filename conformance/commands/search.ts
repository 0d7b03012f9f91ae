/**
 * The exhaustive search of one scope: its progress, and its report.
 *
 * @module
 */
import {
  type ChartCoverage,
  estimateByLevels,
  mergeCoverage,
  type Progress,
} from "../../checker/mod.ts";
import { unexercised } from "../../model/basics.ts";
import { allInvariants, type Mutant } from "../../spec/mod.ts";
import {
  livenessMutants,
  type Verification,
  verify,
  type VerifyOptions,
} from "../../spec/verification.ts";
import { redoubt } from "../cli/installation.ts";
import {
  countOf,
  formatCount,
  type Io,
  labelled,
  type Page,
  shellQuoted,
  type StatusLine,
  statusLine,
  type Style,
  wrap,
} from "../cli/terminal.ts";
import { type InvariantRow, type TextOptions, verdictLines } from "../reports/text.ts";
import type { CheckedCounterexample } from "./replay.ts";
import { replayCommand, scopeTitle, titleOfCode } from "./scopes.ts";

/** The result of searching one scope, and the duration in seconds. */
export interface TimedVerification extends Verification {
  readonly seconds: number;
}

export function exploreScope(
  scope: string,
  options: Omit<VerifyOptions, "onProgress">,
  io: Io,
): TimedVerification {
  const { show, done } = searchProgress(io, scope);
  const start = performance.now();
  try {
    const found = verify(scope, { ...options, onProgress: show });
    return { ...found, seconds: (performance.now() - start) / 1000 };
  } finally {
    done();
  }
}

/** The status line of a search in a scope. */
export function searchProgress(
  io: Io,
  scope: string,
): { readonly show: (progress: Progress) => void; readonly done: StatusLine["done"] } {
  const start = performance.now();
  const { show, done } = statusLine(io);
  return {
    show: (progress) =>
      show(() => searchProgressText(scope, progress, (performance.now() - start) / 1000)),
    done,
  };
}

/**
 * Describes the progress of a search. Adds the time left if it can be estimated from the number of
 * states at each depth.
 *
 * @param seconds The elapsed time.
 */
export function searchProgressText(
  scope: string,
  { states, frontier, depth, levels, bytes }: Progress,
  seconds: number,
): string {
  const done = states - frontier;
  const rate = done / seconds;
  const likely = estimateByLevels(levels);
  const left = likely === undefined ? "" : `  about ${roughDuration((likely - done) / rate)} left`;
  return `${scope}  ${formatCount(states)} states  ${formatCount(frontier)} to go  ` +
    `depth ${depth}  ${formatCount(Math.round(rate))} states/s  ` +
    `${Math.ceil(bytes / 1e6)} MB${left}`;
}

/** Formats a duration in a suitable unit. */
function roughDuration(seconds: number): string {
  if (seconds < 100) return `${Math.max(1, Math.round(seconds))} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3600)} h`;
}

/**
 * Is the run free of mutants and violations, complete, with every witness reached and at least one
 * invariant triggered?
 */
export function isClean(run: TimedVerification): boolean {
  const { exploration: { complete, violation }, mutant, missing } = run;
  return complete && !violation && !mutant && missing.length === 0 && hasChecks(run);
}

/** Was any invariant triggered? */
export function hasChecks({ exploration }: Pick<Verification, "exploration">): boolean {
  return Object.values(exploration.checks).some((count) => count > 0);
}

/** Formats the one-line summary of a scope that passed. */
export function cleanScopeRow({ scope, exploration }: TimedVerification, { style }: Page): string {
  const [states, steps] = [exploration.states, exploration.transitions].map(formatCount) as [
    string,
    string,
  ];
  return `${style.good("holds")}  ${scope.padEnd(28)}${states.padStart(12)} states` +
    `${steps.padStart(12)} steps\n`;
}

/**
 * Formats the result for one scope. With `all`, adds chart coverage and every invariant and
 * witness.
 *
 * @param counterexamples The counterexamples that were written to files.
 */
export function verificationText(
  run: TimedVerification,
  page: Page,
  { all = false, speed = false, counterexamples = [] }: TextOptions & {
    speed?: boolean;
    counterexamples?: readonly CheckedCounterexample[];
  } = {},
): string {
  const { scope, mutant, size, exploration } = run;
  const row = (label: string, text: string) => labelled(label, text, page);
  const isWhole = !mutant && exploration.complete;
  return [
    ...scopeTitle(run, page),
    ...mutant ? row("Rule", replacedRule(mutant, scope)) : [],
    ...row("Bounds", size),
    ...row("States", searchSizes(run)),
    ...speed ? row("Speed", searchSpeed(run)) : [],
    ...all && isWhole ? chartRows(exploration.charts, page) : [],
    ...mutant || exploration.violation
      ? []
      : verdictLines(checkRows(exploration.checks), page, { all }),
    ...mutant ? [] : witnessRows(run, page.style, all),
    "",
    ...exploration.violations.length > 1
      ? violationLines(run, counterexamples, page.style)
      : conclusion(run, page),
    "",
  ].join("\n");
}

function replacedRule({ rule, scope: made }: Mutant, scope: string): string {
  return `${rule} is replaced${made === scope ? "" : `; the mutant is made for scope ${made}`}`;
}

function searchSizes({ exploration }: TimedVerification): string {
  const { states, statesWithoutSymmetry, symmetry, complete, transitions, depth, terminalStates } =
    exploration;
  const renamings = `up to ${formatCount(symmetry)} renamings of segments`;
  // The count without symmetry is known only after a complete search.
  const counted = symmetry === 1
    ? `${formatCount(states)},`
    : complete
    ? `${formatCount(states)} that stand for ${formatCount(statesWithoutSymmetry)}, ${renamings};`
    : `${formatCount(states)} ${renamings},`;
  return `${counted} ${countOf(transitions, "step")}, depth ${depth}, ${
    formatCount(terminalStates)
  } terminal`;
}

function searchSpeed({ exploration, seconds }: TimedVerification): string {
  const { states, statesWithoutSymmetry, complete, symmetry, checks, computedTransitions } =
    exploration;
  const rate = (count: number) => formatCount(Math.round(count / seconds));
  const all = symmetry > 1 && complete ? ` that stand for ${rate(statesWithoutSymmetry)},` : "";
  const checked = countOf(Object.keys(checks).length, "invariant");
  return `${seconds.toFixed(2)} s, ${rate(states)} states/s${all} with ${checked}; ` +
    `${countOf(computedTransitions, "distinct step")} computed by XState`;
}

/** The maximum number of invariants to list individually. Beyond it, only counts are shown. */
const MAX_LISTED = 10;

/** Are the invariants of a search counted rather than listed? */
export function isSummedUp(checks: Readonly<Record<string, number>>): boolean {
  return Object.keys(checks).length > MAX_LISTED;
}

/** The verdicts of a search without a violation, from the number of checks of each invariant. */
export function checkRows(checks: Readonly<Record<string, number>>): InvariantRow[] {
  const required = !isSummedUp(checks) && { required: true as const };
  return allInvariants.filter(({ code }) => code in checks).map(({ code, id }) => {
    const verdict = checks[code] === 0 ? "not-applicable" : "holds";
    return { code, id, verdict, checks: checks[code]!, ...required };
  });
}

function witnessRows(
  { exploration, missing }: TimedVerification,
  style: Style,
  all: boolean,
): string[] {
  const seen = Object.entries(exploration.witnesses).flatMap(([id, path]) =>
    all && path ? [`  ${style.good("seen")}      ${id}, after ${countOf(path.length, "step")}`] : []
  );
  const rows = [...seen, ...missing.map((id) => `  ${style.bad("NOT SEEN")}  ${id}`)];
  return rows.length > 0 ? ["", ...rows] : [];
}

/** Formats each violated invariant, with the commands that reproduce the violation. */
function violationLines(
  run: TimedVerification,
  counterexamples: readonly CheckedCounterexample[],
  style: Style,
): string[] {
  const { violations } = run.exploration;
  return [
    `${style.bad("VIOLATED")}  ${
      countOf(violations.length, "invariant")
    }, each by a shortest path:`,
    ...violations.flatMap((violation) => {
      const { property: code, path } = violation;
      const file = counterexamples.find((one) => one.violation === violation)?.files[0];
      return [
        `  ${style.strong(titleOfCode(code))}, after ${countOf(path.length, "step")}`,
        ...file === undefined
          ? []
          : [`      ${redoubt("check")} ${shellQuoted(file)} --only ${code}`],
        `      ${replayCommand(run, path)}`,
      ];
    }),
    "",
  ];
}

function conclusion(run: TimedVerification, page: Page): string[] {
  const { exploration: { violation, complete, checks }, missing, mutant } = run;
  const { style, width } = page;
  const asked = Object.keys(checks);
  const say = (text: string, look: keyof Style) => wrap(text, width).map(style[look]);
  if (violation) {
    const { property: code, path } = violation;
    const isMadeFor = mutant?.scope === run.scope && !livenessMutants.includes(mutant);
    const other = isMadeFor ? mutant.caughtBy : code;
    const also = `--only ${other} shows ${titleOfCode(other)}, which is violated too`;
    return [
      `${style.bad("VIOLATED")}  ${titleOfCode(code)}`,
      `  by a shortest path of ${countOf(path.length, "step")}:`,
      ...wrap(path.join(" "), width - 2).map((line) => `  ${line}`),
      "",
      `  ${style.strong("Replay")}    ${replayCommand(run, path)}`,
      ...labelled("Also", other === code ? [] : also, page),
      "",
    ];
  }
  if (missing.length > 0) return say("A required witness of this scope was not reached.", "bad");
  if (!complete) return say("Stopped early: not every state was reached.", "unsure");
  const reached = "very state within these bounds was reached";
  if (mutant) {
    const made = livenessMutants.includes(mutant)
      ? "; it is made for --liveness"
      : mutant.scope === run.scope
      ? ""
      : `; it is made for scope ${mutant.scope}`;
    const by = isSummedUp(checks) ? "" : ` by ${asked.map(titleOfCode).join(", ")}`;
    return say(
      `Not caught${by}: e${reached}, and the mutant violates no invariant there${made}.`,
      "unsure",
    );
  }
  return hasChecks(run)
    ? say(`E${reached}, and no invariant is violated.`, "good")
    : say(`E${reached}, but nothing there triggers ${asked.join(", ")}.`, "unsure");
}

/** Converts the result for one scope to the `--json` format. */
export function verificationToJson(run: TimedVerification, { speed = false }): unknown {
  const { scope, mutant, size, exploration, missing, seconds } = run;
  const { timesTaken: _, violations, ...counts } = exploration;
  return {
    scope,
    ...mutant && { mutant: mutant.name },
    bounds: size,
    ...speed && { seconds: Number(seconds.toFixed(3)) },
    ...counts,
    violations: violations.map((violation) => ({
      ...violation,
      replay: replayCommand(run, violation.path),
    })),
    missing,
  };
}

// Chart coverage, for one scope and for several scopes combined.

/**
 * Formats chart coverage with one row per machine, such as `segment 1/2 states, 10/11 transitions;
 * never crashed, crash`.
 */
export function chartRows(charts: readonly ChartCoverage[], page: Page): string[] {
  return charts.flatMap((chart, i) => {
    const events = chart.never.map((transition) =>
      /--(\S+)/.exec(transition)?.[1]?.replace(/-->$/, "") ?? transition
    );
    const left = [...new Set([...chart.unreached, ...events])].join(", ");
    const text = `${chartSize(chart)}${left === "" ? "" : `; never ${left}`}`;
    return labelled(i === 0 ? "Charts" : "", text, page);
  });
}

/**
 * Formats the combined chart coverage of several scopes, and what no scope covered, with any known
 * reason. Returns an empty string for a single scope, an incomplete search or a mutant.
 */
export function combinedChartsText(runs: readonly Verification[], style: Style): string {
  const isWhole = runs.every(({ exploration, mutant }) => exploration.complete && !mutant);
  if (runs.length < 2 || !isWhole) return "";
  const charts = mergeCoverage(runs.map(({ exploration }) => exploration.charts));
  const lines = charts.flatMap((chart) => [
    `  ${chartSize(chart)}`,
    ...[...chart.unreached, ...chart.never].flatMap((part) => {
      const why = unexercised.find((one) => one.machine === chart.machine && one.part === part)
        ?.why;
      const never = style[why === undefined ? "bad" : "unsure"]("never");
      return wrap(`${never}  ${part}${why === undefined ? "" : `: ${why}`}`, 76)
        .map((line) => `    ${line}`);
    }),
  ]);
  return [style.strong("Charts, these scopes together"), ...lines, ""].join("\n");
}

function chartSize({ machine, reached, unreached, taken, never }: ChartCoverage): string {
  const states = `${reached.length}/${reached.length + unreached.length} states`;
  return `${machine} ${states}, ${taken.length}/${taken.length + never.length} transitions`;
}

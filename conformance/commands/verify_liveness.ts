/**
 * `verify --liveness`: checks the liveness requirements on every fair behaviour of a scope.
 *
 * @module
 */
import type { Lasso, LivenessVerdict } from "../../checker/mod.ts";
import type { Mutant } from "../../spec/mod.ts";
import {
  type LivenessFinding,
  type LivenessRequirement,
  livenessRequirements,
  type LivenessVerification,
  verifyLiveness,
} from "../../spec/verification.ts";
import { namedIn } from "../check/selection.ts";
import {
  EXIT,
  type ExitCode,
  type OptionValues,
  resultsAsJson,
  type SHARD_OPTIONS,
  UsageError,
} from "../cli/command.ts";
import {
  countOf,
  formatCount,
  type Io,
  labelled,
  type Page,
  pageFor,
  PLAIN_PAGE,
  statusLine,
  type Style,
  wrap,
} from "../cli/terminal.ts";
import { verdictWord } from "../reports/text.ts";
import { type JobResult, openShard } from "../runtime/shards.ts";
import { replayCommand, scopeTitle } from "./scopes.ts";

export interface LivenessSearch extends OptionValues<typeof SHARD_OPTIONS> {
  /** The scopes to search. If empty, the default scopes of the requirements or of the mutant. */
  readonly scopes: readonly string[];
  readonly mutant?: Mutant | undefined;
  readonly limit?: number | undefined;
  /** Requirements by code or id; all if absent. */
  readonly only?: readonly string[];
  readonly speed?: boolean;
  readonly json?: boolean | undefined;
}

/** Checks the liveness requirements and returns the exit code. */
export async function runLiveness(
  search: LivenessSearch,
  args: readonly string[],
  io: Io,
): Promise<ExitCode> {
  const { mutant, json = false } = search;
  const requirements = livenessInvariantsNamed(search.only);
  const promised = [...new Set(requirements.flatMap(({ scopes }) => scopes))];
  const named = search.scopes.length > 0 ? search.scopes : mutant ? [mutant.scope] : promised;
  const check = (scope: string) => checkScope(scope, search.only && requirements, search, io);
  const shard = await openShard(["verify", ...args], search, named, String);
  const runs = (shard?.jobs ?? named).map((scope) => {
    const run = { ...check(scope), ...mutant && { mutant } };
    if (!json) io.out(livenessText(run, pageFor(io)));
    return run;
  });
  if (json) io.out(resultsAsJson(runs.map(livenessToJson)));
  await shard?.save(runs.map(jobResultOf), io);
  requireChecks(runs, requirements);
  return EXIT[verdictOf(runs)];
}

function jobResultOf(run: TimedLiveness): JobResult {
  const verdict = verdictOf([run]);
  return {
    job: run.scope,
    verdict: verdict === "holds" && !run.findings.some(hasChecks) ? "skipped" : verdict,
    text: livenessText(run, PLAIN_PAGE),
    report: livenessToJson(run),
  };
}

/** An incomplete search and a surviving mutant are each `unknown`. */
function verdictOf(runs: readonly TimedLiveness[]): "holds" | "violated" | "unknown" {
  const findings = runs.flatMap((run) => run.findings.map((finding) => ({ ...finding, run })));
  if (findings.some((finding) => livenessVerdict(finding) === "violated")) return "violated";
  const isConclusive = findings.every(({ liveness, run }) => liveness.complete && !run.mutant);
  return isConclusive ? "holds" : "unknown";
}

/** Rejects a search in which no goal was ever pending, because it proves nothing. */
function requireChecks(
  runs: readonly TimedLiveness[],
  requirements: readonly LivenessRequirement[],
): void {
  const findings = runs.flatMap(({ findings }) => findings);
  if (runs.some(({ mutant }) => mutant) || findings.some(hasChecks)) return;
  if (findings.some(({ liveness }) => !liveness.complete)) return;
  const others = [...new Set(requirements.flatMap(({ scopes }) => scopes))];
  throw new UsageError(
    `nothing in ${runs.map(({ scope }) => scope).join(", ")} triggers a goal that ` +
      `${requirements.map(({ code }) => code).join(", ")} could ask for; try ${others.join(", ")}`,
  );
}

function checkScope(
  scope: string,
  requirements: readonly LivenessRequirement[] | undefined,
  { mutant, limit, speed }: LivenessSearch,
  io: Io,
): TimedLiveness {
  const { show, done } = statusLine(io);
  const start = performance.now();
  try {
    const { size, findings } = verifyLiveness(scope, {
      ...mutant && { mutant },
      ...limit !== undefined && { maxStates: limit },
      ...requirements && { requirements },
      onProgress: ({ states, frontier }) =>
        show(() => `${scope}  ${formatCount(states)} states  ${formatCount(frontier)} to go`),
    });
    return { scope, size, findings, ...speed && { seconds: (performance.now() - start) / 1000 } };
  } finally {
    done();
  }
}

function livenessInvariantsNamed(
  only: readonly string[] | undefined,
): readonly LivenessRequirement[] {
  if (only === undefined) return livenessRequirements;
  const codes = livenessRequirements.map(({ code }) => code).join(", ");
  return namedIn(livenessRequirements, only, {
    what: "liveness requirement",
    hint: `; there are ${codes}`,
  });
}

// Reports of liveness checks, as text and as JSON. Every verdict lists its assumptions.

/** The liveness result for one scope and, with `--speed`, the duration in seconds. */
interface TimedLiveness extends LivenessVerification {
  readonly seconds?: number;
}

/**
 * The verdict on a requirement: violated if any goal is, holds if some goal holds and the search is
 * complete, and otherwise unknown.
 */
function livenessVerdict({ liveness }: LivenessFinding): "holds" | "violated" | "unknown" {
  const found = liveness.verdicts.map(({ verdict }) => verdict);
  if (found.includes("violated")) return "violated";
  return found.includes("holds") && liveness.complete ? "holds" : "unknown";
}

/** Was any goal of the requirement pending (due, but not yet reached) in some state? */
function hasChecks({ liveness }: LivenessFinding): boolean {
  return checksOf(liveness.verdicts) > 0;
}

/**
 * Formats one scope: bounds, sizes, each requirement with its assumptions, and any counterexamples.
 */
function livenessText(run: TimedLiveness, page: Page): string {
  const { size, findings, seconds } = run;
  const sizes = findings.slice(0, 1).map(({ liveness: { states, transitions } }) =>
    `${formatCount(states)}, ${countOf(transitions, "step")}; no symmetry reduction`
  );
  return [
    ...scopeTitle(run, page),
    ...labelled("Bounds", size, page),
    ...sizes.flatMap((text) => labelled("States", text, page)),
    ...seconds === undefined ? [] : labelled("Time", `${seconds.toFixed(2)} s`, page),
    "",
    ...findings.flatMap((finding) => livenessRows(finding, page)),
    ...findings.flatMap((finding) => lassoLines(run, finding, page)),
    ...livenessConclusion(run, page.style).flatMap((line) => ["", line]),
    "",
    "",
  ].join("\n");
}

function livenessRows(finding: LivenessFinding, page: Page): string[] {
  const { requirement: { code, id }, assumes, liveness } = finding;
  const word = verdictWord(livenessVerdict(finding), page.style);
  const detail = hasChecks(finding)
    ? countOf(checksOf(liveness.verdicts), "check")
    : "no goal is pending in this scope";
  return [
    `  ${word}  ${id} (${code})  ${page.style.faint(detail)}`,
    ...wrap(`if ${assumes}`, page.width - 12).map((line) => `${" ".repeat(12)}${line}`),
  ];
}

/**
 * Formats the counterexample of a requirement's first violated goal. The counterexample is a lasso:
 * a path (the stem) into a cycle that repeats forever.
 */
function lassoLines(
  run: TimedLiveness,
  { requirement, liveness }: LivenessFinding,
  page: Page,
): string[] {
  const missed = liveness.verdicts.filter(({ lasso }) => lasso !== undefined);
  const [first, ...others] = missed;
  if (first?.lasso === undefined) return [];
  const { stem, cycle, fair } = first.lasso;
  const also = others.length > 0 ? `, and ${others.length} more` : "";
  const { style } = page;
  return [
    "",
    `${style.bad("VIOLATED")}  ${style.strong(`${requirement.id} (${requirement.code})`)}`,
    ...wrap(requirement.statement, page.width - 2).map((line) => `  ${line}`),
    `  ${style.faint(`Source: ${requirement.source}`)}`,
    "",
    ...labelled("Goal", `${first.property} is missed${also}`, page),
    ...labelled("Stem", `${countOf(stem.length, "step")}: ${stem.join(" ")}`, page),
    ...labelled(
      "Cycle",
      cycle.length === 0
        ? "none: the state never changes again"
        : `${countOf(cycle.length, "step")}, again and again: ${cycle.join(" ")}`,
      page,
    ),
    ...fairnessReasons(fair).flatMap((text, i) => labelled(i === 0 ? "Fair" : "", text, page)),
    `  ${style.strong("Replay")}    ${replayCommand(run, [...stem, ...cycle])}`,
  ];
}

/** Lists the reasons why a lasso's cycle satisfies each fairness assumption. */
function fairnessReasons(fair: Lasso["fair"]): string[] {
  return (["taken", "not always enabled", "never enabled"] as const).flatMap((because) => {
    const names = fair.filter((each) => each.because === because).map((each) => each.assumption);
    if (names.length === 0) return [];
    const more = names.length > MAX_ASSUMPTIONS_SHOWN
      ? ` and ${names.length - MAX_ASSUMPTIONS_SHOWN} more`
      : "";
    return [`${because} on the cycle: ${names.slice(0, MAX_ASSUMPTIONS_SHOWN).join(", ")}${more}`];
  });
}

const MAX_ASSUMPTIONS_SHOWN = 4;

function livenessConclusion(
  { findings, mutant }: TimedLiveness,
  { good, unsure }: Style,
): string[] {
  if (findings.some((finding) => livenessVerdict(finding) === "violated")) return [];
  if (findings.some(({ liveness }) => !liveness.complete)) {
    return [unsure("Stopped at the limit: not every state was reached.")];
  }
  if (mutant) return [unsure("Not caught: every liveness requirement holds.")];
  if (!findings.some(hasChecks)) return [unsure("No goal is pending within these bounds.")];
  return [good("No liveness requirement is violated in any fair behaviour within these bounds.")];
}

function checksOf(verdicts: readonly LivenessVerdict[]): number {
  return verdicts.reduce((sum, { pendingStates }) => sum + pendingStates, 0);
}

/** Converts the liveness result for one scope to the `--json` format. */
function livenessToJson(run: TimedLiveness): unknown {
  const { scope, mutant, size, findings, seconds } = run;
  return {
    scope,
    ...mutant && { mutant: mutant.name },
    bounds: size,
    ...seconds !== undefined && { seconds: Number(seconds.toFixed(3)) },
    liveness: findings.map((finding) => {
      const { requirement: { code, id }, assumes, liveness: { verdicts, ...sizes } } = finding;
      return {
        code,
        id,
        verdict: livenessVerdict(finding),
        assumes,
        ...sizes,
        goals: verdicts.map(({ property: of, lasso, ...verdict }) => ({
          of,
          ...verdict,
          ...lasso && {
            lasso: { ...lasso, replay: replayCommand(run, [...lasso.stem, ...lasso.cycle]) },
          },
        })),
      };
    }),
  };
}

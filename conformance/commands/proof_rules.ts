/**
 * `verify --rules` and `simulate --rules`: check that the machines obey the rules of the proof.
 *
 * @module
 */
import { type Counterexample, explore, type Properties, type System } from "../../checker/mod.ts";
import { CHECKED, COVERED, RULES, tieOfScope, UNCOVERED } from "../../spec/proof/mod.ts";
import { scopes } from "../../spec/verification.ts";
import { EXIT, type ExitCode, resultsAsJson, UsageError } from "../cli/command.ts";
import {
  countOf,
  formatCount,
  type Io,
  labelled,
  type Page,
  pageFor,
  wrap,
} from "../cli/terminal.ts";
import {
  mutantNamed,
  replayCommand,
  scopesNamed,
  scopeTitle,
  type ScopeVariant,
} from "./scopes.ts";
import { searchProgress } from "./search.ts";

/** How often each rule was triggered, and how many steps the proof covers. */
type Checks = Readonly<Record<string, number>>;

/** What a search, or some walks, found in one scope. */
interface Found {
  readonly checks: Checks;
  /** False if the search stopped early. */
  readonly complete: boolean;
  readonly violation?: Counterexample;
}

interface RuleValues {
  readonly mutant?: string;
  readonly all?: boolean;
  readonly json?: boolean;
}

type Search = (system: System, properties: Properties) => Found;

/** Checks the proof's rules on every step of the named storage scopes, or of all. */
export function verifyRules(
  names: readonly string[],
  values: RuleValues & { readonly "max-states"?: number },
  io: Io,
): ExitCode {
  return checkScopes(names, values, io, (system, properties) => {
    const { show, done } = searchProgress(io, system.name);
    const found = explore(system, {
      properties,
      maxStates: values["max-states"],
      onProgress: show,
    });
    done();
    return found;
  });
}

function checkScopes(
  names: readonly string[],
  values: RuleValues,
  io: Io,
  search: Search,
): ExitCode {
  const mutant = values.mutant === undefined ? undefined : mutantNamed(values.mutant);
  const asked = scopesNamed(names, mutant);
  const storage = asked.filter((name) => scopes[name]!.kind === "storage");
  if (storage.length < asked.length && (names.length > 0 || mutant)) {
    const other = asked.find((name) => !storage.includes(name));
    throw new UsageError(`the rules are about the storage, and scope ${other} has none`);
  }
  const page = pageFor(io);
  const runs = storage.map((scope) => {
    const { system, properties } = tieOfScope(scope, mutant);
    const { checks, complete, violation } = search(system, properties);
    const run = { scope, mutant, checks, complete, ...violation && { violation } };
    if (!values.json) io.out(`${scopeLines(run, page).join("\n")}\n`);
    return run;
  });
  const isBroken = runs.some(({ violation }) => violation);
  const isConclusive = !mutant && runs.every(({ complete }) => complete);
  if (values.json) io.out(resultsAsJson(runs.map(runToJson)));
  else if (!isBroken) {
    const lines = obeyedLines(sumOfChecks(runs), "steps", values.all ?? false, page);
    io.out(`${[...lines, "", ...wrap(conclusion(runs), page.width)].join("\n")}\n`);
  }
  return isBroken ? EXIT.violated : isConclusive ? EXIT.holds : EXIT.unknown;
}

function conclusion(runs: readonly (ScopeVariant & Found)[]): string {
  if (runs.some(({ complete }) => !complete)) return "Stopped early: not every state was reached.";
  return `${
    runs[0]!.mutant ? "Not caught: every" : "Every"
  } checked step obeys the rules of the proof.`;
}

/** Adds up the check counts of several runs. */
export function sumOfChecks(runs: readonly { readonly checks: Checks }[]): Checks {
  const sums: Record<string, number> = {};
  for (const [name, count] of runs.flatMap(({ checks }) => Object.entries(checks))) {
    sums[name] = (sums[name] ?? 0) + count;
  }
  return sums;
}

function runToJson({ mutant, violation, ...run }: ScopeVariant & Found): unknown {
  const replay = violation && replayCommand({ ...run, mutant }, violation.path);
  return { ...run, mutant: mutant?.name, violation: violation && { ...violation, replay } };
}

function scopeLines(run: ScopeVariant & Found, page: Page): string[] {
  const { scope, checks, complete, violation } = run;
  if (violation === undefined) {
    const verdict = complete ? page.style.good("obeys  ") : page.style.unsure("stopped");
    const others = checks[UNCOVERED] ? ", until members change" : "";
    return [
      `${verdict}  ${scope.padEnd(28)}${formatCount(checks[COVERED]!).padStart(10)} steps${others}`,
    ];
  }
  const { path } = violation;
  return [
    ...scopeTitle(run, page),
    "",
    ...brokenRuleLines(violation, page),
    ...labelled("Path", `${countOf(path.length, "step")}: ${path.join(" ")}`, page),
    ...labelled(
      "Events",
      "This lists the events of each step; it checks invariants, not rules:",
      page,
    ),
    `${" ".repeat(12)}${replayCommand(run, path)}`,
  ];
}

/** Is this the name of a rule that `--rules` checks? */
export const isRule = (name: string): boolean => CHECKED.some((rule) => rule.name === name);

/** Formats a violated rule: its statement, and the step that violates it. */
export function brokenRuleLines(
  { property, why }: Pick<Counterexample, "property" | "why">,
  page: Page,
): string[] {
  return [
    `${page.style.bad("BROKEN")}  rule ${property}`,
    ...labelled("Rule", CHECKED.find(({ name }) => name === property)!.says, page),
    ...labelled("Step", why, page),
  ];
}

/** Formats the summary when no rule is violated. With `all`, lists how often each was triggered. */
export function obeyedLines(checks: Checks, noun: string, all: boolean, page: Page): string[] {
  const idle = RULES.filter(({ name }) => !checks[name]).map(({ name }) => name);
  const triggered = `${RULES.length - idle.length} of ${RULES.length} applied to some step`;
  const others = checks[UNCOVERED]
    ? "; paths end where a change of members begins, which the proof does not cover"
    : "";
  return [
    "",
    ...labelled("Checked", `${formatCount(checks[COVERED] ?? 0)} ${noun}` + others, page),
    ...labelled("Rules", triggered + (idle.length > 0 ? `; not ${idle.join(", ")}` : ""), page),
    ...(all ? CHECKED : []).map(({ name }) =>
      `${" ".repeat(12)}${name.padEnd(32)}${formatCount(checks[name] ?? 0).padStart(12)}`
    ),
  ];
}

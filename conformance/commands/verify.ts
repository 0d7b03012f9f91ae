/**
 * `verify`: explores the model, scope by scope, and checks every invariant on every step.
 *
 * @module
 */
import { encodeTrail } from "../../checker/mod.ts";
import { invariantsFor, type Mutant } from "../../spec/mod.ts";
import {
  largeScopes,
  mutants,
  type RecordedRun,
  recordedRuns,
  scopes,
  systemOfScope,
  type Verification,
  type VerifyOptions,
} from "../../spec/verification.ts";
import {
  EXIT,
  type ExitCode,
  type Options,
  type OptionValues,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
  SHARDING,
  UsageError,
} from "../cli/command.ts";
import { redoubt } from "../cli/installation.ts";
import { countOf, type Io, pageFor, PLAIN_PAGE, shellQuoted } from "../cli/terminal.ts";
import { tryExports } from "../reports/export_formats.ts";
import { violationsText } from "../reports/text.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../runtime/files.ts";
import { type JobResult, openShard } from "../runtime/shards.ts";
import { parseTrail, replayPath, writeCounterexamples } from "./replay.ts";
import { invariantsAsked, mutantNamed, scopeNames, scopesNamed } from "./scopes.ts";
import {
  cleanScopeRow,
  combinedChartsText,
  exploreScope,
  hasChecks,
  isClean,
  isSummedUp,
  type TimedVerification,
  verificationText,
  verificationToJson,
} from "./search.ts";
import { runLiveness } from "./verify_liveness.ts";

export const options = {
  mutant: {
    type: "string",
    value: "NAME",
    summary:
      "Explores a mutant: the model with one rule replaced. Exit code 2 if nothing catches it",
  },
  only: { type: "list", value: "NAME,...", summary: "Checks only these invariants" },
  "max-states": {
    type: "number",
    value: "N",
    summary: "Stops after N states, with exit code 2",
  },
  all: {
    type: "boolean",
    summary:
      "Lists every invariant, witness and chart, and continues after a violation to find a shortest " +
      "counterexample of every invariant that is violated",
  },
  "no-symmetry": {
    type: "boolean",
    summary: "Turns symmetry reduction off: more states, and the same verdicts",
  },
  liveness: {
    type: "boolean",
    summary: "Checks liveness under the listed fairness assumptions; a counterexample " +
      "is a path into a cycle",
    besides: ["json", "max-states", "mutant", "no-symmetry", "only", "speed", ...SHARDING],
  },
  rules: {
    type: "boolean",
    summary: "Checks every step against the rules that `prove` assumes, instead of the invariants",
    besides: ["all", "json", "max-states", "mutant"],
  },
  replay: {
    type: "string",
    value: "PATH",
    summary: "Replays one path instead, step by step: SCOPE/MOVE,... or SCOPE/MUTANT/MOVE,...",
    besides: ["json", "mutant", "only", "out"],
  },
  out: {
    type: "string",
    value: "FILE",
    multiple: true,
    summary: "Where a counterexample is written: .trace, .jsonl, or .mmd for a sequence diagram; " +
      "may be repeated",
  },
  html: {
    type: "string",
    value: "FILE",
    summary: "Writes the explorer, opened at the counterexample",
  },
  large: {
    type: "boolean",
    summary: "Explores the large scopes, which take minutes or hours and are skipped by default",
  },
  ledger: {
    type: "string",
    value: "FILE",
    summary: "Records the sizes of the explored scopes, and keeps the entries of other scopes",
    besides: ["all", "json", "large", "out", "speed"],
  },
  speed: {
    type: "boolean",
    summary: "Adds how long each search took, which differs from run to run",
  },
  json: { type: "boolean", summary: "Prints one JSON document" },
  ...SHARD_OPTIONS,
} as const satisfies Options;

/** The scopes that the help lists. */
export const names = scopeNames;

type VerifyValues = OptionValues<typeof options>;

/** Explores the named scopes, or all scopes, and returns the exit code. */
export async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  if (values.rules) return (await import("./proof_rules.ts")).verifyRules(positionals, values, io);
  if (values.replay === undefined) return await verifyScopes(args, values, positionals, io);
  return await replayArgument(values.replay, values, positionals, io);
}

async function verifyScopes(
  args: string[],
  values: VerifyValues,
  positionals: readonly string[],
  terminal: Io,
): Promise<ExitCode> {
  const io = reportingBeside([...values.out ?? [], values.ledger, values.html], terminal);
  await tryExports(values.out);
  const mutant = values.mutant === undefined ? undefined : mutantNamed(values.mutant);
  if (values.liveness) {
    const scopes = livenessScopes(positionals, mutant);
    return await runLiveness({ ...values, scopes, mutant, limit: values["max-states"] }, args, io);
  }
  const names = values.large
    ? allLargeScopes(positionals, mutant)
    : scopesNamed(positionals, mutant);
  const search: VerifyOptions = {
    mutant,
    invariants: invariantsAsked(values),
    allViolations: values.all,
    symmetry: !values["no-symmetry"],
    maxStates: values["max-states"],
  };
  const { ledger, html } = values;
  if (html !== undefined) await tryOutput(html, "page of the explorer");
  if (ledger !== undefined) await tryOutput(ledger, "ledger of scopes");
  const shard = await openShard(["verify", ...args], values, names, String);
  const runs: TimedVerification[] = [];
  const written: string[] = [];
  for (const scope of shard?.jobs ?? names) {
    const run = exploreScope(scope, search, io);
    runs.push(run);
    const counterexamples = await writeCounterexamples(run, values, io);
    written.push(...counterexamples.flatMap(({ files }) => files));
    if (values.json) continue;
    const page = pageFor(io);
    if (names.length > 1 && !values.all && !values.speed && isClean(run)) {
      io.out(cleanScopeRow(run, page));
      continue;
    }
    if (runs.length > 1) io.out("\n");
    io.out(verificationText(run, page, { ...values, counterexamples }));
    const report = counterexamples.length === 1 && counterexamples[0]!.report;
    if (report) io.out(violationsText(report, page));
  }
  if (values.json) io.out(resultsAsJson(runs.map((run) => verificationToJson(run, values))));
  else printSummary(runs, args, values, io);
  reportWritten(written, io);
  await shard?.save(runs.map((run) => jobResultOf(run, values)), io);
  requireChecks(runs);
  const code = EXIT[verdictOf(runs)];
  if (html !== undefined) await writeExplorer(html, runs, io);
  if (ledger && code === EXIT.holds) await writeLedger(ledger, runs, io);
  return code;
}

function jobResultOf(run: TimedVerification, values: VerifyValues): JobResult {
  const verdict = verdictOf([run]);
  return {
    job: run.scope,
    verdict: verdict === "holds" && !hasChecks(run) ? "skipped" : verdict,
    text: verificationText(run, PLAIN_PAGE, {}),
    report: verificationToJson(run, values),
  };
}

async function writeLedger(
  file: string,
  runs: readonly TimedVerification[],
  io: Io,
): Promise<void> {
  await writeOutput(file, "ledger of scopes", ledgerText(recordedRuns, await recordsOf(runs)), io);
  reportWritten([file], io);
}

/** Writes the explorer page, which opens at the first counterexample or else at the first scope. */
async function writeExplorer(
  file: string,
  runs: readonly TimedVerification[],
  io: Io,
): Promise<void> {
  const { scope, mutant, exploration: { violation } } =
    runs.find(({ exploration }) => exploration.violation) ?? runs[0]!;
  const start = encodeTrail({
    system: scope,
    ...mutant && { variant: mutant.name },
    path: violation?.path ?? [],
  });
  await (await import("../explorer/write.ts")).writePage(file, { start }, io);
}

/** Prints the summary of several scopes, and the command that shows more detail. */
function printSummary(
  runs: readonly TimedVerification[],
  args: readonly string[],
  { all }: VerifyValues,
  io: Io,
): void {
  const { style } = pageFor(io);
  if (all) io.out(combinedChartsText(runs, style));
  if (!runs.every(isClean)) return;
  if (runs.length > 1) {
    const text = `${countOf(runs.length, "scope")}: every state within their bounds was reached, ` +
      "and no invariant is violated.";
    io.out(`\n${style.good(text)}\n`);
  }
  if (all || !isSummedUp(runs[0]!.exploration.checks)) return;
  const next = [redoubt("verify"), ...args.map(shellQuoted), "--all"].join(" ");
  io.out(`${style.strong("Next")}  ${next}\n`);
}

function allLargeScopes(positionals: readonly string[], mutant: Mutant | undefined) {
  if (positionals.length === 0 && mutant === undefined) return largeScopes;
  throw new UsageError("--large is for all large scopes: name none, and no mutant");
}

/** An incomplete search, a missing witness and a surviving mutant are each `unknown`. */
function verdictOf(runs: readonly Verification[]): "holds" | "violated" | "unknown" {
  if (runs.some(({ exploration }) => exploration.violation)) return "violated";
  const isConclusive = ({ exploration, mutant, missing }: Verification) =>
    exploration.complete && !mutant && missing.length === 0;
  return runs.every(isConclusive) ? "holds" : "unknown";
}

/** Rejects a complete search that triggered no invariant, because it proves nothing. */
function requireChecks(runs: readonly TimedVerification[]): void {
  if (runs.some((run) => run.mutant || !run.exploration.complete || hasChecks(run))) return;
  const codes = Object.keys(runs[0]!.exploration.checks);
  const others = [
    ...new Set(mutants.flatMap(({ caughtBy, scope }) => codes.includes(caughtBy) ? scope : [])),
  ];
  throw new UsageError(
    `nothing in ${runs.map(({ scope }) => scope).join(", ")} triggers ${codes.join(", ")}` +
      (others.length > 0 ? `; these scopes do: ${others.join(", ")}` : ""),
  );
}

/**
 * Replays the path of `--replay`. The scope and mutant come from the trail or the other arguments.
 */
function replayArgument(
  text: string,
  values: VerifyValues,
  positionals: readonly string[],
  io: Io,
): Promise<ExitCode> {
  const { system, variant, path } = parseTrail(text);
  const scope = onlyName("scope", system, positionals);
  const name = onlyName("mutant", variant, values.mutant === undefined ? [] : [values.mutant]);
  const mutant = name === undefined ? undefined : mutantNamed(name);
  if (scope === undefined && mutant === undefined) {
    throw new UsageError("--replay needs a scope: SCOPE/PATH, or verify SCOPE --replay PATH");
  }
  const [known] = scopesNamed(scope === undefined ? [] : [scope], mutant);
  const invariants = invariantsAsked(values) ?? invariantsFor(systemOfScope(known!));
  return replayPath({ ...values, scope: known!, mutant, path, invariants }, io);
}

/** Returns the one name in `given` and `others`, if any. Throws if the names differ. */
function onlyName(what: string, given: string | undefined, others: readonly string[]) {
  const [name, other] = new Set([...given === undefined ? [] : [given], ...others]);
  if (other === undefined) return name;
  throw new UsageError(`--replay leads through one ${what}, not through ${name} and ${other}`);
}

/** Returns the scopes for `--liveness`, which must be storage scopes. Empty means the defaults. */
function livenessScopes(names: readonly string[], mutant: Mutant | undefined): readonly string[] {
  if (names.length === 0 && mutant === undefined) return [];
  const named = scopesNamed(names, mutant);
  const other = named.find((name) => scopes[name]!.kind !== "storage");
  if (other === undefined) return named;
  throw new UsageError(`liveness is checked on the storage, and scope ${other} has none`);
}

// The ledger: the size of every scope that was explored to the end, and the revision of the model.

/** Converts search results to ledger entries. */
async function recordsOf(runs: readonly TimedVerification[]): Promise<RecordedRun[]> {
  const revision = await (await import("../runtime/revision.ts")).modelRevision();
  return runs.map(({ scope, size, exploration, seconds }): RecordedRun => {
    const { states, transitions: steps, depth, symmetry } = exploration;
    return {
      scope,
      bounds: size,
      states,
      statesWithoutSymmetry: exploration.statesWithoutSymmetry,
      steps,
      depth,
      symmetry,
      seconds: Number(seconds.toFixed(1)),
      revision,
    };
  });
}

/** Formats the ledger as JSON, in scope order. An entry in `found` replaces one in `known`. */
export function ledgerText(known: readonly RecordedRun[], found: readonly RecordedRun[]): string {
  const entries = Object.keys(scopes).flatMap((name) =>
    [...found, ...known].find(({ scope }) => scope === name) ?? []
  );
  return `${JSON.stringify(entries, null, 2)}\n`;
}

/**
 * The `mutants` command for generated mutants: selects mutants, runs them, and compares their
 * outcomes with the recorded table.
 *
 * @module
 */
import { createHash, randomInt } from "node:crypto";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { EXIT, type ExitCode, resultsAsJson, suggestion, UsageError } from "../cli/command.ts";
import { redoubt, ROOT } from "../cli/installation.ts";
import { countOf, formatCount, type Io, styleFor } from "../cli/terminal.ts";
import { codeHashes, type GeneratedMutant, instrument, modelFiles } from "./instrument.ts";
import { currentJournal, outcomesOf, runnerIn } from "./journal.ts";
import type { Outcome } from "./outcome.ts";
import {
  allowanceOf,
  changeOf,
  countsBy,
  isUnexplained,
  type OutcomeTable,
  readTable,
  rowOf,
  rowsOf,
  unusedAllowances,
  writeTable,
} from "./outcome_table.ts";

/** The options of `mutants` that concern generated mutants. */
export interface MutationOptions {
  readonly sample?: number;
  readonly seed?: number;
  readonly changed?: boolean;
  readonly record?: boolean;
  readonly list?: boolean;
  readonly json?: boolean;
}

interface MutantResult extends GeneratedMutant {
  readonly outcome: Outcome;
  readonly recorded: Outcome["kind"] | undefined;
}

/** The maximum number of mutants printed per section without `--list`. */
const MAX_SHOWN = 10;

/**
 * Runs the mutants in the given folders, files, functions or mutant names. Default: all mutants.
 */
export async function runGenerated(
  given: readonly string[],
  options: MutationOptions,
  io: Io,
): Promise<ExitCode> {
  const paths = given.length > 0 ? given.map((path) => path.replace(/^\.\/|\/$/g, "")) : ["model"];
  const { sample = 0, changed, record } = options;
  const seed = seedOf(options, io);
  const table = readTable();
  const selected = within(paths.map((path) => path.split(":")[0]!), modelFiles());
  const hashes = await codeHashes(modelFiles());
  const isChanged = (file: string) => hashes.get(file) !== table.get(file)?.hash;
  const files = selected.filter((file) => !changed || sample > 0 || isChanged(file));

  const journal = await currentJournal();
  await using copy = await instrument(files);
  const all = copy.mutants;
  const names = all.map(({ name }) => name);
  const named = changed && !sample
    ? []
    : within(paths, [...files, ...names]).filter((name) => !hashes.has(name));
  const picked = new Set(sample ? sampleOf(named, sample, seed!) : named);
  // The table holds all mutants of one version of a file, so a changed file is recorded whole.
  const chosen = all.filter(({ name, file }) =>
    picked.has(name) || (changed || record) && isChanged(file)
  );

  const run = (some: readonly GeneratedMutant[]) =>
    outcomesOf(some, { runner: runnerIn(copy), journal }, io);
  const outcomes =
    await (io.distribute?.({ all: chosen, name: ({ name }) => name, run }) ?? run(chosen));
  const rows = new Map(rowsOf(table).map((row) => [row.name, row]));
  const results = chosen.map((mutant, i) => ({
    ...mutant,
    outcome: outcomes[i]!,
    recorded: rows.get(mutant.name)?.kind,
  }));
  if (record) {
    for (const result of results) rows.set(result.name, rowOf(result, result.outcome));
    for (const file of table.keys()) if (!hashes.has(file)) table.delete(file);
    for (const file of files) {
      const own = all.flatMap((mutant) => mutant.file === file && rows.get(mutant.name) || []);
      table.set(file, { hash: hashes.get(file)!, rows: own });
    }
    writeTable(table);
  }
  return report(results, table, { ...options, ...seed !== undefined && { seed } }, io);
}

/** Chooses the seed of a sample, and prints the seed at once in case the run is interrupted. */
function seedOf({ sample, seed }: MutationOptions, io: Io): number | undefined {
  if (sample === undefined) {
    if (seed !== undefined) throw new UsageError("--seed needs --sample N");
    return undefined;
  }
  if (seed === undefined && io.distribute) {
    throw new UsageError("all shards must draw the same sample: give them one --seed N");
  }
  seed ??= randomInt(1, 1_000_000);
  io.err(`A sample of ${formatCount(sample)} with --seed ${seed}\n`);
  return seed;
}

/**
 * Returns the names under any of the paths. Throws a {@link UsageError} if a path matches no name.
 */
export function within(paths: readonly string[], names: readonly string[]): string[] {
  const isIn = (path: string, name: string) =>
    name.startsWith(path) && /^($|[/:.])/.test(name.slice(path.length));
  const empty = paths.find((path) => !names.some((name) => isIn(path, name)));
  if (empty === undefined) return names.filter((name) => paths.some((path) => isIn(path, name)));
  const advice = existsSync(resolve(fileURLToPath(ROOT), empty))
    ? ": only the rules of model/ are mutated"
    : suggestion(empty, names) || "; conformance/mutation/model.tsv lists them";
  throw new UsageError(`there is no generated mutant in ${empty}${advice}`);
}

/**
 * Picks `size` names by a hash of seed and name, so that adding or removing mutants barely changes
 * the sample.
 */
export function sampleOf(names: readonly string[], size: number, seed: number): string[] {
  return names.map((name) => [createHash("sha256").update(`${seed} ${name}`).digest("hex"), name])
    .sort().slice(0, size).map(([, name]) => name!);
}

/**
 * Prints the results. Returns exit code 2 if an outcome differs from the table (unless `record` is
 * set), or if an entry of `allowed.ts` matches no survivor.
 */
export function report(
  results: readonly MutantResult[],
  table: OutcomeTable,
  { json, list, record, seed }: MutationOptions,
  io: Io,
): ExitCode {
  const differing = record
    ? []
    : results.filter(({ outcome, recorded }) => outcome.kind !== recorded);
  const unused = unusedAllowances(rowsOf(table));
  for (const { pattern } of unused) {
    io.err(`conformance/mutation/allowed.ts: no recorded survivor matches ${pattern}; remove it\n`);
  }
  const code = differing.length + unused.length > 0 ? EXIT.unknown : EXIT.holds;
  const rows = results.map((result) => rowOf(result, result.outcome));
  if (json) {
    const mutants = results.map(({ number: _, ...result }, i) => ({
      ...result,
      allowed: allowanceOf(rows[i]!)?.reason,
    }));
    io.out(resultsAsJson({ seed, mutants }));
    return code;
  }
  const { strong, good, bad } = styleFor(io.color);
  const section = (title: string, some: readonly MutantResult[]) => {
    const shown = list ? some : some.slice(0, MAX_SHOWN);
    const more = some.length > shown.length
      ? `  and ${formatCount(some.length - shown.length)} more, which --list shows\n`
      : "";
    if (some.length > 0) io.out(`${strong(title)}\n${shown.map(resultText).join("")}${more}\n`);
  };
  const unexplained = results.filter((_, i) => isUnexplained(rows[i]!));
  const others = (some: readonly MutantResult[], ...shown: MutantResult[]) =>
    some.filter((one) => !shown.includes(one));
  if (list || results.length === 1) {
    section("Mutants", others(results, ...unexplained, ...differing));
  }
  section("Unexplained survivors", others(unexplained, ...differing));
  section("Not as recorded", differing);
  const counts = countsBy(["model"], rows);
  for (const [path, ...cells] of rows.length > 0 ? counts : []) {
    io.out(
      `${path!.padEnd(5)}${
        cells.map((cell, i) => cell.padStart(counts[0]![i + 1]!.length + 2)).join("")
      }\n`,
    );
  }
  const verdict = differing.length > 0
    ? bad(`${formatCount(differing.length)} not as recorded`)
    : good(record ? "recorded" : "all as recorded");
  io.out(`${countOf(results.length, "mutant")}, ${verdict}\n`);
  if (record) io.out(`${strong("Next")}  ${redoubt("docs")}\n`);
  else if (differing.length > 0) {
    io.out(`${strong("Next")}  if that is right, the same with --record\n`);
  }
  return code;
}

function resultText(result: MutantResult): string {
  const { name, line, outcome, recorded } = result;
  const allowance = allowanceOf(rowOf(result, outcome));
  const how = outcome.kind === "killed"
    ? ` by ${outcome.by} in ${outcome.scope}${outcome.path?.length ? `: ${outcome.path}` : ""}`
    : outcome.kind === "survived"
    ? ` in ${outcome.scope}: ${allowance?.reason ?? outcome.difference}`
    : "";
  const before = recorded && recorded !== outcome.kind ? ` (recorded: ${recorded})` : "";
  return `  ${name}\n    line ${line}: ${changeOf(result)}\n    ${outcome.kind}${how}${before}\n`;
}

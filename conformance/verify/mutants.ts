/**
 * `mutants`: every known mutant, and the invariant that catches it.
 *
 * @module
 */
import { counterexampleLengths } from "../../spec/verification.ts";
import {
  type CommandModule,
  EXIT,
  type ExitCode,
  type NamedArguments,
  type Options,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
} from "../cli/command.ts";
import { type Io, pageFor } from "../cli/terminal.ts";
import { type MutantSearch, mutantTable, mutantToJson } from "./mutants/report.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../cli/files.ts";
import { type JobResult, openShard } from "../cli/shards.ts";
import { searchMutant } from "./mutants/search.ts";
import { allMutants, mutantNamed } from "../cli/model_names.ts";

const options = {
  ledger: { type: "string", value: "FILE", summary: "Records the counterexample lengths" },
  json: { type: "boolean", summary: "Prints one JSON document" },
  ...SHARD_OPTIONS,
} as const satisfies Options;

/** The mutants that the help lists. */
const names: NamedArguments = {
  title: "Mutants",
  rows: allMutants.map(({ name, summary }) => [name, summary]),
};

/** The command `mutants`. */
export const mutantsCommand: CommandModule = { options, names, run };

/**
 * Searches the named mutants, or all, each in its scope and with the invariant that must catch it.
 * Exits with 2 if one survives.
 */
async function run(args: string[], terminal: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { ledger, json } = values;
  const io = reportingBeside([ledger], terminal);
  if (ledger !== undefined) await tryOutput(ledger, "ledger of mutants");
  const chosen = positionals.length > 0 ? positionals.map(mutantNamed) : allMutants;
  const shard = await openShard(["mutants", ...args], values, chosen, ({ name }) => name);
  const mutants = shard?.jobs ?? chosen;
  const table = mutantTable(mutants, pageFor(io));
  if (!json) io.out(table.heading);
  const searches: MutantSearch[] = [];
  for (const mutant of mutants) {
    const search = searchMutant(mutant, io);
    searches.push(search);
    if (!json) io.out(table.row(search));
  }
  const missed = searches.filter(({ path }) => path === undefined).length;
  io.out(json ? resultsAsJson(searches.map(mutantToJson)) : table.summary(missed));
  await shard?.save(searches.map(jobResultOf), io);
  if (missed > 0) return EXIT.unknown;
  if (ledger !== undefined) await writeLengths(ledger, searches, io);
  return EXIT.holds;
}

/** Records the lengths of the counterexamples. Mutants that were not searched keep theirs. */
async function writeLengths(file: string, searches: readonly MutantSearch[], io: Io) {
  const found = new Map(searches.map(({ mutant, path }) => [mutant.name, path!.length]));
  const lengths = allMutants.map((
    { name },
  ) => [name, found.get(name) ?? counterexampleLengths[name]]);
  await writeOutput(file, "ledger of mutants", resultsAsJson(Object.fromEntries(lengths)), io);
  reportWritten([file], io);
}

function jobResultOf(search: MutantSearch): JobResult {
  const { mutant: { name, caughtBy, scope }, path } = search;
  const text = path ? "" : `${name} was not caught by ${caughtBy} in scope ${scope}`;
  return { job: name, verdict: path ? "holds" : "unknown", text, report: mutantToJson(search) };
}

/**
 * `mutants`: every known mutant, and the invariant that catches it.
 *
 * @module
 */
import type { Progress } from "../../checker/mod.ts";
import { allInvariants, type Mutant } from "../../spec/mod.ts";
import {
  counterexampleLengths,
  livenessMutants,
  livenessRequirements,
  verify,
  verifyLiveness,
} from "../../spec/verification.ts";
import {
  EXIT,
  type ExitCode,
  type NamedArguments,
  type Options,
  readArguments,
  SHARD_OPTIONS,
} from "../cli/command.ts";
import { redoubt } from "../cli/installation.ts";
import { countOf, type Io, styleFor } from "../cli/terminal.ts";
import { reportingBeside, reportWritten, tryOutput, writeOutput } from "../runtime/files.ts";
import { type JobResult, openShard } from "../runtime/shards.ts";
import { allMutants, mutantNamed } from "./scopes.ts";
import { searchProgress } from "./search.ts";

export const options = {
  list: { type: "boolean", summary: "Lists the mutants that are caught, too" },
  ledger: { type: "string", value: "FILE", summary: "Records the counterexample lengths" },
  json: { type: "boolean", summary: "Prints one JSON document" },
  ...SHARD_OPTIONS,
} as const satisfies Options;

/** The mutants that the help lists. */
export const names: NamedArguments = {
  title: "Mutants",
  rows: allMutants.map(({ name, summary }) => [name, summary]),
};

/** The result of searching a mutant with the invariant that must catch it. */
interface MutantSearch {
  readonly mutant: Mutant;
  readonly states: number;
  /**
   * A shortest path to the violation; for liveness, a path into a cycle and once around it.
   * Undefined if the mutant survived.
   */
  readonly path: readonly string[] | undefined;
}

/**
 * Searches the named mutants, or all, each in its scope and with the invariant that must catch it.
 * Exits with 2 if one survives.
 */
export async function run(args: string[], terminal: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { ledger } = values;
  const io = reportingBeside([ledger], terminal);
  if (ledger !== undefined) await tryOutput(ledger, "ledger of mutants");
  const chosen = positionals.length > 0 ? positionals.map(mutantNamed) : allMutants;
  const shard = await openShard(["mutants", ...args], values, chosen, ({ name }) => name);
  const isListed = !values.json && (values.list || positionals.length > 0);
  const { strong, good, bad } = styleFor(io.color);
  const heading = strong(`${cells(([title]) => title)}Steps`);
  if (isListed) io.out(`${heading}\n`);
  const searches: MutantSearch[] = [];
  for (const mutant of shard?.jobs ?? chosen) {
    const search = { mutant, ...searchMutant(mutant, io) };
    searches.push(search);
    if (values.json || !isListed && search.path) continue;
    const steps = search.path ? good(`${search.path.length}`.padStart(5)) : bad("MISSED");
    io.out(`${cells(([, of]) => of(mutant))}${steps}\n`);
  }
  const missed = searches.filter(({ path }) => path === undefined);
  if (values.json) io.out(`${JSON.stringify(searches.map(mutantToJson), null, 2)}\n`);
  else {
    io.out(`${isListed ? "\n" : ""}${countOf(searches.length, "mutant")}, `);
    io.out(`${missed.length === 0 ? good("all caught") : bad(`${missed.length} missed`)}\n`);
    if (!isListed) io.out(`${strong("Next")}  ${redoubt("mutants")} --list\n`);
  }
  await shard?.save(searches.map(jobResultOf), io);
  if (missed.length > 0) return EXIT.unknown;
  if (ledger) {
    // Mutants that were not named keep their recorded lengths.
    const found = new Map(searches.map(({ mutant, path }) => [mutant.name, path!.length]));
    const steps = allMutants.map((
      { name },
    ) => [name, found.get(name) ?? counterexampleLengths[name]]);
    const text = `${JSON.stringify(Object.fromEntries(steps), null, 2)}\n`;
    await writeOutput(ledger, "ledger of mutants", text, io);
    reportWritten([ledger], io);
  }
  return EXIT.holds;
}

function searchMutant(mutant: Mutant, io: Io): MutantFinding {
  const line = searchProgress(io, mutant.name);
  const found = livenessMutants.includes(mutant)
    ? searchLiveness(mutant)
    : searchSafety(mutant, line.show);
  line.done();
  return found;
}

type MutantFinding = Pick<MutantSearch, "states" | "path">;

function searchSafety(mutant: Mutant, onProgress: (progress: Progress) => void): MutantFinding {
  const asked = allInvariants.filter(({ code }) => code === mutant.caughtBy);
  const { states, violation } =
    verify(mutant.scope, { mutant, invariants: asked, onProgress }).exploration;
  return { states, path: violation?.path };
}

/** Searches a liveness mutant. The counterexample leads into a cycle and once around it. */
function searchLiveness(mutant: Mutant): MutantFinding {
  const asked = livenessRequirements.filter(({ code }) => code === mutant.caughtBy);
  const { states, verdicts } =
    verifyLiveness(mutant.scope, { mutant, requirements: asked }).findings[0]!
      .liveness;
  const lasso = verdicts.find(({ lasso }) => lasso !== undefined)?.lasso;
  return { states, path: lasso && [...lasso.stem, ...lasso.cycle] };
}

/** The columns of the mutant table: a heading, and a function that returns a mutant's cell. */
const COLUMNS = [
  ["Mutant", ({ name }: Mutant) => name],
  ["Rule replaced", ({ rule }: Mutant) => rule],
  ["Scope", ({ scope }: Mutant) => scope],
  ["By", ({ caughtBy }: Mutant) => caughtBy],
] as const;

/** Formats the padded cells of a table row, except for the last column. */
function cells(cell: (column: typeof COLUMNS[number]) => string): string {
  return COLUMNS.map((column) => {
    const [title, of] = column;
    const width = Math.max(title.length, ...allMutants.map((mutant) => of(mutant).length));
    return `${cell(column).padEnd(width)}  `;
  }).join("");
}

function jobResultOf(search: MutantSearch): JobResult {
  const { mutant: { name, caughtBy, scope }, path } = search;
  const text = path ? "" : `${name} was not caught by ${caughtBy} in scope ${scope}`;
  return { job: name, verdict: path ? "holds" : "unknown", text, report: mutantToJson(search) };
}

function mutantToJson({ mutant, states, path }: MutantSearch): unknown {
  const { name, number, summary, rule, scope, caughtBy } = mutant;
  const found = { caught: path !== undefined, path, states };
  return { name, number, summary, rule, scope, caughtBy, ...found };
}

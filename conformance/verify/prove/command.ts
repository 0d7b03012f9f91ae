/**
 * `prove`: asks a solver for every obligation of the proof, or shows what goes wrong without a rule.
 *
 * @module
 */
import { obligations, QUORUMS_MEET, RULES, type Statement } from "../../../spec/proof/mod.ts";
import {
  type CommandModule,
  EXIT,
  type ExitCode,
  type NamedArguments,
  type Options,
  readArguments,
  resultsAsJson,
  unknownName,
  UsageError,
} from "../../cli/command.ts";
import { shipped } from "../../cli/installation.ts";
import { countOf, type Io, pageFor, textOf } from "../../cli/terminal.ts";
import { runLines, runToJson, runWithout } from "./counterexample.ts";
import { Solver } from "./z3.ts";
import {
  type ObligationResult,
  obligationRow,
  proofText,
  proofToJson,
  proofVerdict,
} from "./report.ts";
import { tryFolder, writeOutput } from "../../cli/files.ts";

const options = {
  without: {
    type: "string",
    value: "RULE",
    summary:
      "Omits one rule, shows a run that then violates the invariant and a theorem, and exits with 1",
    besides: ["json", "seconds"],
  },
  out: {
    type: "string",
    value: "DIR",
    summary: "Also writes each obligation of the whole proof as an SMT-LIB file",
  },
  seconds: {
    type: "number",
    value: "N",
    fraction: true,
    from: 0.001,
    to: 86_400,
    summary: "Gives up on an obligation after N seconds, with exit code 2; default 60",
  },
  json: { type: "boolean", summary: "Prints the report as JSON" },
} as const satisfies Options;

const DROPPABLE: readonly Statement[] = [QUORUMS_MEET, ...RULES];

/** The rules that the help lists. */
const names: NamedArguments = {
  title: `The quorum axiom, and the ${RULES.length} rules`,
  rows: DROPPABLE.map(({ name, says }) => [name, says]),
  more: `${shipped("docs/proof.md")} explains the proof.`,
};

/** The command `prove`. */
export const proveCommand: CommandModule = { options, names, run };

/** Proves the theorems or, with `--without`, finds a counterexample. Returns the exit code. */
async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { without, out, seconds = 60, json = false } = values;
  if (positionals.length > 0) throw new UsageError(`prove takes no argument: ${positionals[0]}`);
  const dropped = DROPPABLE.find(({ name }) => name === without);
  if (without !== undefined && dropped === undefined) {
    throw unknownName("rule", without, DROPPABLE.map(({ name }) => name));
  }
  if (out !== undefined) await writeObligations(out, io);
  using solver = await Solver.start(seconds);
  return await (dropped ? refute(dropped, solver, json, io) : prove(solver, json, io));
}

async function writeObligations(folder: string, io: Io): Promise<void> {
  await tryFolder(folder);
  const all = obligations();
  for (const { name, kind, script } of all) {
    await writeOutput(`${folder}/${name}.${kind}.smt2`, "proof obligation", script, io);
  }
  const files = countOf(all.length, "SMT-LIB file");
  io.err(`Wrote ${files} to ${folder}. A solver proves one by answering unsat.\n`);
}

/** The result of a proof obligation for each answer of the solver. */
const RESULT_OF = { unsat: "proved", unknown: "unknown", sat: "failed" } as const;

async function prove(solver: Solver, json: boolean, io: Io): Promise<ExitCode> {
  const page = pageFor(io);
  const results: ObligationResult[] = [];
  if (!json) io.out(`${page.style.strong("Obligations")}\n`);
  for (const { script, ...obligation } of obligations()) {
    const start = performance.now();
    const result = RESULT_OF[await solver.check(script)];
    results.push({ ...obligation, result, seconds: Math.round(performance.now() - start) / 1000 });
    if (!json) io.out(obligationRow(results.at(-1)!, page));
  }
  if (json) io.out(resultsAsJson(proofToJson(results, solver.version)));
  else io.out(proofText(results, solver.version, page));
  return {
    proved: EXIT.holds,
    failed: EXIT.violated,
    unknown: EXIT.unknown,
  }[proofVerdict(results)];
}

async function refute(
  dropped: Statement,
  solver: Solver,
  json: boolean,
  io: Io,
): Promise<ExitCode> {
  const without = dropped.name;
  const run = await runWithout(without, solver);
  if (run === undefined) {
    const text = "The solver found no counterexample in time; try more --seconds.\n";
    io.out(json ? resultsAsJson({ verdict: "unknown", without }) : text);
    return EXIT.unknown;
  }
  const text = textOf(runLines(dropped, run, pageFor(io)));
  io.out(json ? resultsAsJson({ verdict: "failed", without, ...runToJson(run) }) : text);
  return EXIT.violated;
}

/**
 * `prove`: asks a solver for every obligation of the proof, or shows what goes wrong without a rule.
 *
 * @module
 */
import {
  ASSUMPTIONS,
  NOT_PROVED,
  type Obligation,
  obligations,
  PRESUPPOSITIONS,
  QUORUMS_MEET,
  RULES,
  type Statement,
  THEOREMS,
} from "../../spec/proof/mod.ts";
import {
  EXIT,
  type ExitCode,
  type NamedArguments,
  type Options,
  readArguments,
  resultsAsJson,
  unknownName,
  UsageError,
} from "../cli/command.ts";
import { tryFolder, writeOutput } from "../runtime/files.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { runLines, runToJson, runWithout } from "../proof/counterexample.ts";
import { type Answer, Solver } from "../proof/z3.ts";
import { countOf, type Io, type Page, pageFor, wrap } from "../cli/terminal.ts";

export const options = {
  without: {
    type: "string",
    value: "RULE",
    summary:
      "Drops one rule, and shows a run that then breaks the invariant and a theorem; exit code 1",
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
  json: { type: "boolean", summary: "Prints one JSON document" },
} as const satisfies Options;

const DROPPABLE: readonly Statement[] = [QUORUMS_MEET, ...RULES];

/** The rules that the help lists. */
export const names: NamedArguments = {
  title: `The quorum axiom, and the ${RULES.length} rules`,
  rows: DROPPABLE.map(({ name, says }) => [name, says]),
  more: `${shipped("docs/proof.md")} explains the proof.`,
};

/** Proves the theorems or, with `--without`, finds a counterexample. Returns the exit code. */
export async function run(args: string[], io: Io): Promise<ExitCode> {
  const { values: { without, out, seconds = 60, json = false }, positionals } = readArguments(
    args,
    options,
  );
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
  io.err(
    `Wrote ${
      countOf(all.length, "SMT-LIB file")
    } to ${folder}. A solver proves one by answering unsat.\n`,
  );
}

// The result of a proof obligation for each answer of the solver.

const RESULT_OF = { unsat: "proved", unknown: "unknown", sat: "failed" } as const;

interface Result extends Omit<Obligation, "script"> {
  readonly result: typeof RESULT_OF[Answer];
  readonly seconds: number;
}

const ASSUMED = [...ASSUMPTIONS, ...Object.values(PRESUPPOSITIONS)];

async function prove(solver: Solver, json: boolean, io: Io): Promise<ExitCode> {
  const page = pageFor(io);
  const results: Result[] = [];
  if (!json) io.out(`${page.style.strong("Obligations")}\n`);
  for (const { script, ...obligation } of obligations()) {
    const start = performance.now();
    const result = RESULT_OF[await solver.check(script)];
    results.push({ ...obligation, result, seconds: Math.round(performance.now() - start) / 1000 });
    if (!json) io.out(resultRow(results.at(-1)!, page));
  }
  const verdict = (["failed", "unknown"] as const)
    .find((worst) => results.some(({ result }) => result === worst)) ?? "proved";
  io.out(
    json
      ? resultsAsJson(proofToJson(verdict, results, solver.version))
      : (verdict === "proved" ? theoremLines(page) : []).join("\n") +
        conclusion(results, solver.version, page),
  );
  return { proved: EXIT.holds, failed: EXIT.violated, unknown: EXIT.unknown }[verdict];
}

/** Converts the proof to JSON. Theorems are listed only if every obligation is proved. */
function proofToJson(verdict: Result["result"], obligations: readonly Result[], solver: string) {
  const plain = ({ name, says, source, formula }: Partial<Statement>) => ({
    name,
    says,
    source,
    formula: formula?.trim().replace(/\s+/g, " "),
  });
  return {
    verdict,
    solver,
    obligations,
    theorems: verdict === "proved" ? THEOREMS.map(plain) : [],
    assumptions: ASSUMED.map(plain),
    rules: RULES.map(plain),
    notProved: NOT_PROVED,
  };
}

function resultRow({ name, kind, result, seconds }: Result, { style }: Page): string {
  const look = { proved: style.good, failed: style.bad, unknown: style.unsure }[result];
  return `  ${look(result.padEnd(9))}${kind.padEnd(9)}${name.padEnd(36)}${seconds.toFixed(2)} s\n`;
}

function namedLines(all: readonly Pick<Statement, "name" | "says">[], { width }: Page): string[] {
  return all.flatMap(({ name, says }) => [
    `  ${name}`,
    ...wrap(says, width - 6).map((line) => `      ${line}`),
  ]);
}

function theoremLines(page: Page): string[] {
  const heading = (text: string) => ["", ...wrap(text, page.width).map(page.style.strong)];
  const rules = `Every step obeys the ${RULES.length} rules that \`${
    redoubt("prove --help")
  }\` lists.`;
  return [
    ...heading("Theorems, for any number of segments, groups, records, recoveries and backtracks"),
    ...namedLines(THEOREMS, page),
    ...heading("Assumptions"),
    ...namedLines([{ name: "rules", says: rules }, ...ASSUMED], page),
    ...heading("Not proved"),
    ...namedLines(NOT_PROVED, page),
    "",
  ];
}

function conclusion(results: readonly Result[], solver: string, { style, width }: Page): string {
  const seconds = results.reduce((sum, one) => sum + one.seconds, 0).toFixed(1);
  const open = results.filter(({ result }) => result !== "proved");
  const all = countOf(results.length, "obligation");
  const advice = open.some(({ result }) => result === "failed")
    ? "A failed obligation does not follow from its premises."
    : "The solver gave up; try more --seconds.";
  const lines = open.length === 0
    ? wrap(`${solver} proved all ${all} in ${seconds} s.`, width).map(style.good)
    : wrap(`Nothing is proved: ${open.length} of ${all} did not close. ${advice}`, width).map(
      style.bad,
    );
  return `\n${lines.join("\n")}\n`;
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
  const text = `${runLines(dropped, run, pageFor(io)).join("\n")}\n`;
  io.out(json ? resultsAsJson({ verdict: "failed", without, ...runToJson(run) }) : text);
  return EXIT.violated;
}

/**
 * `compare`: runs one workload on every design and prints the results as tables.
 *
 * @module
 */
import { compare } from "../../spec/trial.ts";
import {
  type CommandModule,
  EXIT,
  type Options,
  readArguments,
  resultsAsJson,
  UsageError,
} from "../cli/command.ts";
import { type Io, pageFor, statusLine } from "../cli/terminal.ts";
import { comparisonText } from "./compare/report.ts";
import { comparisonSvg } from "../explorer/chart/comparison.ts";
import { reportingBeside, reportWritten, writeOutput } from "../cli/files.ts";

const options = {
  out: { type: "string", value: "FILE", summary: "Also writes the figures as an SVG chart" },
  json: { type: "boolean", summary: "Prints one JSON document" },
} as const satisfies Options;

/** The command `compare`. */
export const compareCommand: CommandModule = { options, run };

/** Compares the designs. Throws a {@link UsageError} for wrong arguments. */
async function run(args: string[], terminal: Io): Promise<number> {
  const { values, positionals: [stray] } = readArguments(args, options);
  const { json = false, out } = values;
  const io = reportingBeside([out], terminal);
  if (stray !== undefined) throw new UsageError(`compare takes all designs, and no ${stray}`);
  const status = statusLine(io);
  const comparison = compare((design) => status.show(() => `measuring ${design}`));
  status.done();
  io.out(json ? resultsAsJson(comparison) : comparisonText(comparison, pageFor(io)));
  if (out !== undefined) {
    await writeOutput(out, "chart of the comparison", comparisonSvg(comparison), io);
    reportWritten([out], io);
  }
  return EXIT.holds;
}

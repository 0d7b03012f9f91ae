/**
 * `compare`: runs one workload on every design and prints the results as tables.
 *
 * @module
 */
import { type Column, compare, type Comparison, publishedRows } from "../../spec/trial.ts";
import {
  type CommandModule,
  EXIT,
  type Options,
  readArguments,
  resultsAsJson,
  UsageError,
} from "../cli/command.ts";
import { type Io, labelled, type Page, pageFor, statusLine, wrap } from "../cli/terminal.ts";
import { comparisonSvg, tablesOf } from "../explorer/chart/comparison.ts";
import { reportingBeside, reportWritten, writeOutput } from "../cli/files.ts";
import { shipped } from "../cli/installation.ts";

const options = {
  out: { type: "string", value: "FILE", summary: "Also writes the figures as an SVG chart" },
  json: { type: "boolean", summary: "Prints the report as JSON" },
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

/** Formats the designs, the tables, and the published results that the models reproduce. */
function comparisonText(comparison: Comparison, page: Page): string {
  const { style, width } = page;
  return [
    ...wrap(`${comparison.workload} A dash: not in the model of that design.`, width),
    "",
    ...comparison.designs.flatMap(({ name, summary }) => hanging(`${name}: ${summary}`, page)),
    ...tablesOf(comparison).flatMap(({ title, columns, rows }) => [
      "",
      style.strong(title),
      ...tableLines(columns, rows, page),
    ]),
    "",
    style.strong("Is what was published reproduced, in direction or structure?"),
    ...publishedRows(comparison).flatMap(([answer, what, published, model]) => {
      const says = [`${what}.`, `Published: ${published}. The models: ${model}.`];
      return labelled(answer!, says, page, answer === "yes" ? "good" : "unsure");
    }),
    "",
    `${shipped("docs/reference/comparison.md")} explains each column.`,
    "",
  ].join("\n");
}

function hanging(text: string, { width }: Page): string[] {
  return wrap(text, width - 4).map((line, row) => `${row === 0 ? "  " : "    "}${line}`);
}

/** Formats a table, wrapping the column titles over several lines. */
function tableLines(columns: Column[], rows: string[][], { style, width }: Page): string[] {
  const room = Math.max(9, Math.min(13, Math.floor((width - 17) / columns.length)));
  const heads = columns.map(({ title }) =>
    title.split(/(?<=,) /).flatMap((part) => wrap(part, room - 1))
  );
  const height = Math.max(...heads.map(({ length }) => length));
  const headRow = (row: number) => ["", ...heads.map((head) => head.at(row - height) ?? "")];
  const line = ([name, ...cells]: string[]) =>
    `  ${name!.padEnd(15)}${cells.map((cell) => cell.padStart(room)).join("")}`.trimEnd();
  const head = Array.from({ length: height }, (_, row) => style.faint(line(headRow(row))));
  return [...head, ...rows.map(line)];
}

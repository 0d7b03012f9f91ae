/**
 * Formats the comparison of designs for the terminal.
 *
 * @module
 */
import { type Column, type Comparison, publishedRows } from "../../../spec/trial.ts";
import { shipped } from "../../cli/installation.ts";
import { labelled, type Page, wrap } from "../../cli/terminal.ts";
import { tablesOf } from "../../explorer/chart/comparison.ts";

/** Formats the designs, the tables, and the published results that the models reproduce. */
export function comparisonText(comparison: Comparison, page: Page): string {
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

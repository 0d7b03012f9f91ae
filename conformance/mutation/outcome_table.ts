/**
 * Reads and writes `model.tsv`, the recorded outcome of every generated mutant. Each source file
 * has one line with the hash of its code, followed by one line per mutant.
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { UsageError } from "../cli/command.ts";
import { formatCount } from "../cli/terminal.ts";
import { type Allowance, ALLOWED } from "./allowed.ts";
import type { GeneratedMutant } from "./instrument.ts";
import type { Outcome } from "./outcome.ts";

const KINDS = ["killed", "equivalent", "unreached", "survived"] as const;

/** One mutant's row. `detail` is the cause and scope of the kill, or else the code change. */
export interface OutcomeRow {
  readonly name: string;
  readonly kind: Outcome["kind"];
  readonly detail: string;
}

/** The code hash and the mutant rows of each source file. */
export type OutcomeTable = Map<string, { readonly hash: string; readonly rows: OutcomeRow[] }>;

export function rowOf(mutant: GeneratedMutant, outcome: Outcome): OutcomeRow {
  const detail = outcome.kind === "killed" ? `${outcome.by} in ${outcome.scope}` : changeOf(mutant);
  return { name: mutant.name, kind: outcome.kind, detail };
}

export const changeOf = ({ original, replacement }: GeneratedMutant): string =>
  `${original} → ${replacement}`;

export const rowsOf = (table: OutcomeTable): OutcomeRow[] =>
  [...table.values()].flatMap(({ rows }) => rows);

/** Parses the table. Throws a {@link UsageError} with `path` and the number of a malformed line. */
export function parseTable(path: string, text: string): OutcomeTable {
  const table: OutcomeTable = new Map();
  let file = "";
  for (const [i, line] of text.split("\n").entries()) {
    const [first, second, detail] = line.split("\t") as [string, string?, string?];
    const kind = KINDS.find((kind) => kind === second);
    if (first.endsWith(".ts") && second) table.set(file = first, { hash: second, rows: [] });
    else if (file && kind && detail) {
      table.get(file)!.rows.push({ name: `${file}:${first}`, kind, detail });
    } else if (line !== "") {
      throw new UsageError(
        `${path}:${i + 1}: expected FILE HASH or MUTANT OUTCOME DETAIL, with tabs`,
      );
    }
  }
  return table;
}

export function printTable(table: OutcomeTable): string {
  return [...table.keys()].sort().flatMap((file) => [
    `${file}\t${table.get(file)!.hash}\n`,
    ...table.get(file)!.rows.map(({ name, kind, detail }) =>
      `${name.slice(file.length + 1)}\t${kind}\t${detail}\n`
    ),
  ]).join("");
}

const TABLE = new URL("model.tsv", import.meta.url);

export function readTable(): OutcomeTable {
  return parseTable("conformance/mutation/model.tsv", readFileSync(TABLE, "utf8"));
}

export function writeTable(table: OutcomeTable): void {
  writeFileSync(TABLE, printTable(table));
}

/** Returns the first entry of `allowed` that accepts this row, if the mutant survived. */
export function allowanceOf(row: OutcomeRow, allowed = ALLOWED): Allowance | undefined {
  if (row.kind !== "survived") return undefined;
  return allowed.find(({ pattern }) => pattern.test(`${row.name} ${row.detail}`));
}

export const isUnexplained = (row: OutcomeRow): boolean =>
  row.kind === "survived" && allowanceOf(row) === undefined;

export function unusedAllowances(rows: readonly OutcomeRow[], allowed = ALLOWED): Allowance[] {
  const used = new Set(rows.map((row) => allowanceOf(row, allowed)));
  return allowed.filter((allowance) => !used.has(allowance));
}

/** Returns a header row, and a row of outcome counts for each file or folder. */
export function countsBy(paths: readonly string[], all: readonly OutcomeRow[]): string[][] {
  return [
    ["", "Mutants", "Killed", "Equivalent", "Unreached", "Survived", "Of those unexplained"],
    ...paths.map((path) => {
      const rows = all.filter(({ name }) => name.startsWith(path));
      const byKind = KINDS.map((kind) => rows.filter((row) => row.kind === kind));
      const columns = [rows, ...byKind, rows.filter(isUnexplained)];
      return [path, ...columns.map(({ length }) => formatCount(length))];
    }),
  ];
}

/**
 * Lists the columns of the table `log`, for a user who is about to write a mapping.
 *
 * @module
 */
import type { DuckDBConnection } from "@duckdb/node-api";
import { countOf, printable } from "../../cli/terminal.ts";
import { identifier, rowsOf } from "./logs.ts";

/** A column with at most this many distinct values is listed with all its values. */
const MAX_VALUES = 20;

/** The number of example values for any other column. */
const EXAMPLES = 3;

/** Longer values are truncated. Unit: characters. */
const VALUE_WIDTH = 50;

/** Returns the number of rows, then a line for each column with its name, type and values. */
export async function columnListing(connection: DuckDBConnection): Promise<string> {
  const { rows: [[count] = []] } = await rowsOf(connection, "SELECT count(*) FROM log");
  const { rows: columns } = await rowsOf(connection, "DESCRIBE log");
  const nameWidth = Math.max(...columns.map(([name]) => `${name}`.length));
  const typeWidth = Math.min(20, Math.max(...columns.map(([, type]) => `${type}`.length)));
  const lines = [`The table log has ${countOf(Number(count), "row")}.`];
  for (const [name, type] of columns as [string, string][]) {
    const { rows } = await rowsOf(
      connection,
      `SELECT left(${identifier(name)}::VARCHAR, ${VALUE_WIDTH}) FROM log
       GROUP BY 1 ORDER BY min(rowid) LIMIT ${MAX_VALUES + 2}`,
    );
    const values = rows.flat().filter((value) => value !== null);
    const shown = values.length > MAX_VALUES ? [...values.slice(0, EXAMPLES), "..."] : values;
    lines.push(`  ${name.padEnd(nameWidth)}  ${type.padEnd(typeWidth)}  ${shown.join(", ")}`);
  }
  return lines.map((line) => `${printable(line).trimEnd()}\n`).join("");
}

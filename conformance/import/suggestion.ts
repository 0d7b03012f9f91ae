/**
 * A first mapping for logs that nobody has mapped yet: it shows their columns, guesses by their names
 * which of them are fields, and runs as it is.
 *
 * @module
 */
import type { DuckDBConnection } from "@duckdb/node-api";
import { UsageError } from "../command.ts";
import { countOf, printable, printableLines } from "../terminal.ts";
import { identifier, quoted, rowsOf } from "./logs.ts";

/** What a column is likely to hold, by its name. */
const ROLES = {
  event: /^(event|msg|message|op|operation|type|kind|action)$/i,
  lsn:
    /^(lsn|zxid|(raft|log|applied|entry)?_?index|offset|pos(ition)?|seq(uence)?(_?n(o|umber))?)$/i,
  prev: /^prev/i,
  seg: /^(node|member|host|server|replica|peer|copy|seg(ment)?|instance)/i,
  txn: /^(tx|xid|cxid|transaction|req(uest)?_?id)/i,
} as const;

type Role = keyof typeof ROLES;

/** Words for what happened, by the kind of event that they are likely to be. */
const EVENT_WORDS = {
  write: /append|propos|writ|alloc/i,
  store: /stor|persist|flush|sync/i,
  "commit-acked": /commit|(?<![a-z])ack|appl/i,
} as const;

const WALL_CLOCKS = "'wall' AS clock, NULL AS error; -- by how many microseconds clocks differ";

interface Column {
  readonly name: string;
  readonly type: string;
  /** Some of its values. */
  readonly examples: readonly string[];
}

/** How many values of a column are shown, and how much of them. */
const [EXAMPLES, EXAMPLE_WIDTH] = [3, 50];

/** The text of a mapping for the table `log`, which was made of `files`. */
export async function suggestedMapping(
  connection: DuckDBConnection,
  files: readonly string[],
): Promise<string> {
  const columns = await columnsOf(connection);
  const { rows: [[count] = []] } = await rowsOf(connection, "SELECT count(*) FROM log");
  if (Number(count) === 0) throw new UsageError(`there is no row in ${files.join(", ")}`);
  const width = Math.max(...columns.map(({ name }) => name.length));
  const typeWidth = Math.min(20, Math.max(...columns.map(({ type }) => type.length)));
  const shown = columns.map(({ name, type, examples }) =>
    `  ${name.padEnd(width)}  ${type.padEnd(typeWidth)}  ${examples.join(", ")}`.trimEnd()
  );
  return [
    `-- The table log holds ${printable(files.join(", "))}: ${countOf(Number(count), "row")}.`,
    ...shown.map((text) => `-- ${printable(text)}`), // no name of a column may end the comment
    "-- Each query gives the events that the comment above it names; its columns are their fields.",
    "-- Which rows those are is guessed: set it right where a query ends.",
    "",
    printableLines(await queriesFor(connection, columns, files)),
  ].join("\n");
}

async function columnsOf(connection: DuckDBConnection): Promise<Column[]> {
  const { rows: described } = await rowsOf(connection, "DESCRIBE log");
  const names = described.map(([name]) => `${name}`);
  // The most frequent values of a column that has few, and the first ones of any other.
  const values = names.map((name) => {
    const column = identifier(name);
    const [top, first] = [
      `approx_top_k(${column}, ${EXAMPLES})`,
      `arg_min(${column}, row, ${EXAMPLES})`,
    ];
    return `CASE WHEN approx_count_distinct(${column}) > 50 THEN ${first} ELSE ${top} END::VARCHAR[]`;
  });
  const { rows: [found = []] } = await rowsOf(connection, `SELECT ${values.join()} FROM log`);
  return described.map(([, type], i) => ({
    name: names[i]!,
    type: `${type}`,
    examples: (found[i] as string[] | null ?? []).map((text) =>
      text.replace(/\s+/g, " ").slice(0, EXAMPLE_WIDTH)
    ),
  }));
}

/** Writes the name of a column, in quotes only where SQL needs them. */
async function nameWriter(connection: DuckDBConnection): Promise<(name: string) => string> {
  const sql = "SELECT keyword_name FROM duckdb_keywords() WHERE keyword_category = 'reserved'";
  const reserved = (await rowsOf(connection, sql)).rows.flat();
  return (name) =>
    /^[a-z_]\w*$/i.test(name) && !reserved.includes(name.toLowerCase()) ? name : identifier(name);
}

async function queriesFor(
  connection: DuckDBConnection,
  columns: readonly Column[],
  files: readonly string[],
): Promise<string> {
  const written = await nameWriter(connection);
  const columnFor = (role: Role) => {
    const found = columns.find(({ name }) => ROLES[role].test(name));
    return found && written(found.name);
  };
  const distinct = async (column: string) => {
    const sql =
      `SELECT DISTINCT ${column}::VARCHAR FROM log WHERE ${column} IS NOT NULL ORDER BY 1 LIMIT 100`;
    return (await rowsOf(connection, sql)).rows.flat().map(String);
  };
  const [event, lsn = "row", seg = "file"] = [
    columnFor("event"),
    columnFor("lsn"),
    columnFor("seg"),
  ];
  const events = event === undefined ? [] : await distinct(event);
  const members = await distinct(seg);
  const time = columns.find(({ type }) => type.startsWith("TIMESTAMP"));
  const wordFor = (kind: keyof typeof EVENT_WORDS) =>
    events.find((word) => EVENT_WORDS[kind].test(word));
  const query = (kind: keyof typeof EVENT_WORDS, fields: Readonly<Record<string, string>>) => {
    const all = {
      ...files.length > 1 && { file: "file" },
      row: "row",
      ...fields,
      ...files.length > 1 && { by: "file" },
      ...time && { t: written(time.name) },
    };
    const list = Object.entries(all).map(([name, value]) =>
      name === value ? name : `${value} AS ${name}`
    );
    // Commits without the rows that show their records would all look lost.
    const isShown = kind !== "commit-acked" || wordFor("write") && wordFor("store");
    const word = isShown ? wordFor(kind) : undefined;
    const rows = word === undefined ? "false" : `${event} = ${quoted(word)}`;
    return `-- ${kind}\nSELECT ${list.join(", ")}\nFROM log WHERE ${rows};\n`;
  };
  const txn = columnFor("txn") ?? lsn;
  const prev = columnFor("prev") ?? `lag(${lsn}, 1, 0) OVER (ORDER BY ${lsn})`;
  const majority = `'${Math.floor(members.length / 2) + 1}/all'`;
  return [
    `-- trace\nSELECT ${files.length > 1 ? WALL_CLOCKS : "'order' AS clock;"}\n`,
    `-- group\nSELECT 'p0' AS pg, ${quoted(members.join())} AS members,\n` +
    `  ${majority} AS write, ${majority} AS read;\n`,
    query("write", { lsn, pg: "'p0'", prev, txn, cpl: "true", commit: "true" }),
    query("store", { seg, lsn }),
    query("commit-acked", { txn, scn: lsn }),
  ].join("\n");
}

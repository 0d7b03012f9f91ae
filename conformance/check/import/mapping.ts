/**
 * Runs a mapping: an SQL file in which a comment above each query, such as `-- store`, names the kind
 * of event that the query produces. The columns of the query are the fields of the event, and `row` is
 * the log row that the event comes from. A query under `-- ignore` selects the rows that need no
 * event. The `declares` line of the trace lists the kinds of all queries; a query under `-- declares`
 * adds other fields to that line, such as `polled`.
 *
 * @module
 */
import type { DuckDBConnection, DuckDBPreparedStatement } from "@duckdb/node-api";
import {
  allFieldsOf,
  HEADER_KINDS,
  isKind,
  KINDS,
  MAX_MICROS,
  nearest,
  parseLine,
  TraceError,
  VENDOR_NAME,
  VERSION,
} from "../../../traces/mod.ts";
import { thrownMessage, UsageError } from "../../cli/command.ts";
import { countOf } from "../../cli/terminal.ts";
import { convertComputed } from "./column_types.ts";
import { planOf, type Sources, sourcesOf } from "./lineage.ts";
import { identifier, quoted, rowsOf } from "./sql.ts";
import { isAmbiguousZone, TIME_MACROS, timeAdvice, withZonesKept } from "./times.ts";

/** A mapping file. */
export interface Mapping {
  readonly file: string;
  readonly text: string;
}

/** One statement of a mapping. */
export interface MappingStatement {
  /** The text of the statement, without leading comments and the final semicolon. */
  readonly sql: string;
  /** The line on which the statement begins, counted from 1. */
  readonly line: number;
  /** The kind of event that the query produces. Absent for set-up statements, such as views. */
  readonly kind?: string;
  /** A one-word comment above the statement that is not an event kind, possibly a typo. */
  readonly label?: string;
}

/** The label of a query that selects the log rows that need no event. */
const IGNORE = "ignore";

/** Matches a whole SQL comment, string or quoted name (which may contain `;`), word, `::` or other character. */
const TOKENS =
  /--[^\n]*|\/\*[^]*?\*\/|\b[eE]'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"|\$(\w*)\$[^]*?\$\1\$|\w+|::|[^]/g;

/** The statements of a mapping, in order. */
export function statementsOf(text: string): MappingStatement[] {
  const statements: MappingStatement[] = [];
  let sql = "";
  let words: string[] = [];
  let line = 1;
  for (const [token] of `${text}\n;`.matchAll(TOKENS)) {
    if (token === ";") {
      const begins = line - sql.split("\n").length + 1;
      if (sql !== "") statements.push({ sql, line: begins, ...kindAmong(words) });
      sql = "";
      words = [];
    } else if (sql !== "" || !/^(\s|--|\/\*)/.test(token)) sql += token;
    else if (token.startsWith("--")) words.push(token.slice(2).trim());
    line += token.split("\n").length - 1;
  }
  return statements;
}

/** Finds the event kind in the comments above a statement. The kind must be a whole comment. */
function kindAmong(comments: readonly string[]): Pick<MappingStatement, "kind" | "label"> {
  const kind = comments.find((word) => isKind(word) || word === IGNORE || VENDOR_NAME.test(word));
  if (kind !== undefined) return { kind };
  const label = comments.findLast((word) => /^\S+$/.test(word));
  return label === undefined ? {} : { label };
}

/**
 * Runs a mapping on the table `log`, which was loaded from `files`, and yields the trace in chunks.
 *
 * @throws {UsageError} For an invalid query, and at the first row that produces no valid event.
 */
export async function* traceOf(
  connection: DuckDBConnection,
  mapping: Mapping,
  files: readonly string[],
): AsyncGenerator<string> {
  const queries = await runMapping(connection, mapping, files);
  const kinds = new Set(queries.map(({ kind }) => kind));
  const declared = [...kinds].filter((kind) => !isPlaceless(kind));
  if (!kinds.has("trace") || declared.length === 0) {
    const lacking = kinds.has("trace")
      ? "an event, such as `-- store`"
      : "the first line: `-- trace`";
    throw new UsageError(`${mapping.file}: expected a query for ${lacking}`);
  }
  const declares = await declaresLine(connection, declared, queries);
  let isFirst = true;
  let hasEvents = false;
  for await (const chunk of await connection.stream(linesInOrder(files))) {
    const lines: string[] = [];
    for (const [query, file, row, line] of chunk.getRows() as LineRow[]) {
      checkLine(line, queries[query]!, { file, row, isFirst });
      lines.push(line);
      if (isFirst) lines.push(declares);
      isFirst = false;
      hasEvents ||= !isPlaceless(queries[query]!.kind);
    }
    yield `${lines.join("\n")}\n`;
  }
  if (isFirst) throw new UsageError(`${mapping.file}: expected \`-- trace\` to return one row`);
  await rejectUnmappedRows(connection, mapping, files);
  if (hasEvents) return;
  // The header alone would trigger no invariant.
  const { place } = queries.find(({ kind }) => !isPlaceless(kind))!;
  throw new UsageError(`${place}: no query for ${declared.join(", ")} selects a row; expected one`);
}

/** Builds the `declares` line, and moves the fields from any `-- declares` query into that line. */
async function declaresLine(
  connection: DuckDBConnection,
  kinds: readonly string[],
  queries: readonly Query[],
): Promise<string> {
  const rows = await rowsOf(
    connection,
    "DELETE FROM trace_lines WHERE split_part(line, ' ', 1) = 'declares' RETURNING line",
  );
  const fields = rows.map(([line]) => `${line}`.slice("declares".length)).join("");
  const line = `declares kinds=${kinds.join()}${fields}`;
  const query = queries.find(({ kind }) => kind === "declares");
  if (query !== undefined) checkLine(line, query, { file: query.place, row: null, isFirst: false });
  const hasHoldings = kinds.includes("store") || kinds.includes("scl");
  return hasHoldings && !fields.includes(" except=")
    ? line + await exceptMissingLogs(connection)
    : line;
}

/**
 * Builds the `except` field of `declares`, or an empty string. It lists the segments that appear
 * only in acks, because their own logs are missing.
 */
async function exceptMissingLogs(connection: DuckDBConnection): Promise<string> {
  const rows = await rowsOf(
    connection,
    String.raw`SELECT regexp_extract(line, ' seg=("(\\.|[^"\\])*"|\S+)', 1) AS seg FROM trace_lines
     WHERE regexp_matches(line, '^(ack|store|scl|gossip|baseline) ')
     GROUP BY seg HAVING seg <> '' AND bool_and(starts_with(line, 'ack ')) ORDER BY seg`,
  );
  return rows.length === 0
    ? ""
    : ` except=${rows.join()}  # the logs have only acks of these segments`;
}

/** Rejects non-blank log rows that no query selects, because a dropped row could hide a violation. */
async function rejectUnmappedRows(
  connection: DuckDBConnection,
  mapping: Mapping,
  files: readonly string[],
): Promise<void> {
  const place = placeColumns(files).join(", ");
  const [first] = await rowsOf(
    connection,
    `WITH unmapped AS MATERIALIZED (
       FROM log ANTI JOIN trace_lines USING (${place}) ANTI JOIN ignored_rows USING (${place})
     )
     SELECT file, row, left(content, 90), count(*) OVER () FROM (
       SELECT file, row, concat_ws(' ', UNPACK(COLUMNS(* EXCLUDE (file, row))::VARCHAR)) AS content
       FROM unmapped
     ) WHERE trim(content) <> '' ORDER BY file, row LIMIT 1`,
  ).catch(() => {
    throw new UsageError(`${mapping.file}: expected the table log to keep its columns`);
  });
  if (first === undefined) return;
  const [file, row, content, count] = first;
  throw new UsageError([
    `${file}, row ${row}, is not selected by any query in ${mapping.file} (${
      countOf(Number(count), "such row")
    })`,
    `> ${row} | ${content}`,
    "Map the row to an event, or ignore it like this:",
    `    -- ${IGNORE}`,
    `    SELECT ${place} FROM log WHERE ...;`,
  ].join("\n"));
}

/** The columns that uniquely identify a row of the table `log`. */
const placeColumns = (files: readonly string[]) => files.length > 1 ? ["file", "row"] : ["row"];

/** A trace line, with the index of its query and the log row that it comes from. */
type LineRow = [query: number, file: string, row: bigint | null, line: string];

/** True for header events and `end`, which need not come from a log row. */
const isPlaceless = (kind: string) => HEADER_KINDS.has(kind) || kind === "end";

interface Query extends MappingStatement {
  readonly kind: string;
  /** The location of the query, as `mapping.sql:LINE`. */
  readonly place: string;
}

/** SQL that creates the result tables, and the macros that spell values for a trace line. */
const PREPARATION = `
  CREATE TABLE trace_lines (query INTEGER, file VARCHAR, row BIGINT, t BIGINT, line VARCHAR);
  CREATE TABLE ignored_rows (file VARCHAR, row BIGINT);
  CREATE MACRO trace_name(x) AS
    CASE WHEN regexp_full_match(x, '[A-Za-z0-9_.:/+-]+') THEN x ELSE to_json(x)::VARCHAR END;
  CREATE MACRO trace_number(x) AS CASE
    WHEN regexp_full_match(x, '[0-9]+') THEN x
    WHEN regexp_matches(x, '^ *0[xX]') THEN coalesce(try_cast(x AS UBIGINT)::VARCHAR, x)
    ELSE regexp_replace(trim(x), '^([0-9]+)[.]0+$', '\\1') END;
  CREATE MACRO trace_place(x) AS
    CASE WHEN contains(x, ':') THEN to_json(x)::VARCHAR ELSE trace_name(x) END;
  CREATE MACRO trace_member(x) AS
    CASE WHEN starts_with(x, '"') OR ends_with(x, ':tail') THEN x
    ELSE trace_place(split_part(x, '@', 1)) ||
      CASE WHEN contains(x, '@') THEN '@' || trace_place(split_part(x, '@', 2)) ELSE '' END END;`;

/** Runs a mapping, and collects the lines of its queries in a table. */
async function runMapping(
  connection: DuckDBConnection,
  mapping: Mapping,
  files: readonly string[],
): Promise<Query[]> {
  await connection.run(PREPARATION + TIME_MACROS);
  await rejectTitleAsHeader(connection, mapping);
  const statements = statementsOf(mapping.text)
    .map((statement) => ({ ...statement, sql: withZonesKept(statement.sql.match(TOKENS)!) }));
  const tables = new Map<unknown, Sources>();
  const respelled = await convertComputed(connection, statements.map(({ sql }) => sql));
  const queries: Query[] = [];
  for (const { sql, line, kind, label = "" } of statements) {
    const place = `${mapping.file}:${line}`;
    const run = (sql: string, before = 0) =>
      connection.run(sql).catch(async (error) => {
        const isOfValue = /^(Conversion|Invalid Input|Out of Range|Not implemented) Error/.test(
          thrownMessage(error),
        );
        const row = isOfValue
          ? await firstFailingRow(connection, sql).catch(() => undefined)
          : undefined;
        const { message } = sqlError(error, mapping.file, { line, before });
        throw new UsageError(row === undefined ? message : `${row}, fails at ${message}`);
      });
    const statement = await connection.prepare(sql).catch(async (error) => {
      const { message } = sqlError(error, mapping.file, { line, before: 0 });
      const isOfType = /^Binder Error: .*\b(JSON|VARCHAR)\b/.test(thrownMessage(error));
      const odd = isOfType ? await oddValue(connection, mapping).catch(() => undefined) : undefined;
      throw new UsageError(odd === undefined ? message : `${odd}\nThe query fails at ${message}`);
    });
    const isQuery = /^(SELECT|FROM|WITH|VALUES|TABLE|\()/i.test(sql);
    // Only a new column leaves the others where their sources were noted.
    if (respelled.size > 0 && /^ALTER\b(?!\s+TABLE\s+\S+\s+ADD\b)/i.test(sql)) {
      const [refusal] = respelled.values();
      throw new UsageError(`${place}: after this ALTER, a name may be one that ${refusal}`);
    }
    const [plan] = respelled.size > 0 && JSON.parse(await planOf(connection, sql)).plans || [];
    const sources = plan ? sourcesOf(plan, tables) : [];
    if (kind === undefined && !isQuery) await run(sql);
    else if (kind === undefined || !isQuery) {
      const wanted = isQuery
        ? "a comment above the query that names its event kind, such as `-- store`"
        : "a query";
      const near = isQuery ? nearest(label, KINDS) : undefined;
      const hint = near === undefined ? "" : `; ${label} is not a kind, did you mean ${near}?`;
      throw new UsageError(`${place}: expected ${wanted}${hint}`);
    } else if (kind === IGNORE) {
      const names = placeColumns(files);
      requireColumns({ kind, place }, columnsOf(statement), names);
      await run(`INSERT INTO ignored_rows BY NAME SELECT ${names} FROM (\n${sql}\n)`, 1);
    } else {
      const query = { sql, line, kind, place };
      const lines = linesOf(query, columnsOf(statement), files);
      rejectRespelledNames(query, columnsOf(statement), sources, respelled);
      const insert = `INSERT INTO trace_lines SELECT ${queries.length}, ${lines}`;
      await run(insert, 1);
      queries.push(query);
    }
    statement.destroySync();
    const [[zone] = []] = await rowsOf(connection, "SELECT current_setting('TimeZone')");
    if (isAmbiguousZone(`${zone}`)) {
      throw new UsageError(`${place}: ${zone} is ambiguous; name a place, such as 'Europe/London'`);
    }
  }
  return queries;
}

/** Rejects a name or text field that repeats a column of the log which is no longer as written. */
function rejectRespelledNames(
  { kind, place }: Query,
  columns: readonly Column[],
  sources: Sources,
  respelled: ReadonlyMap<string, string>,
): void {
  const isWithin = (a: string, b: string) =>
    `${a}.`.toLowerCase().startsWith(`${b}.`.toLowerCase());
  for (const [nth, { name }] of columns.entries()) {
    const type = allFieldsOf(kind).find((field) => field.name === name)?.type ?? "text";
    if (name === "row" || !/^(names?|text|members)$/.test(type)) continue;
    for (const [leaf, refusal] of respelled) {
      if (!sources[nth]?.some((path) => isWithin(leaf, path) || isWithin(path, leaf))) continue;
      throw new UsageError(`${place}: ${name} ${refusal}`);
    }
  }
}

/** Rejects a CSV log in which the mapping names no column, but a value in one of the first rows. */
async function rejectTitleAsHeader(connection: DuckDBConnection, mapping: Mapping): Promise<void> {
  const words = mapping.text.match(TOKENS)?.filter((token) => /^("|[a-z_]\w*$)/i.test(token)) ?? [];
  const names = `[${words.map((word) => quoted(word.replaceAll('"', "").toLowerCase()))}]`;
  const [[file, row, value] = []] = await rowsOf(
    connection,
    `SELECT file, row, value FROM (
       UNPIVOT (SELECT COLUMNS(*)::VARCHAR, NULL::VARCHAR AS " " FROM log WHERE row <= 10)
       ON COLUMNS(* EXCLUDE (file, row))
     ) WHERE file ILIKE '%._sv' OR file ILIKE '%._sv.gz'
     QUALIFY lower(value) IN ${names} AND NOT bool_or(lower(name) IN ${names}) OVER (PARTITION BY file)
     ORDER BY file, row::INT LIMIT 1`,
  );
  if (file === undefined) return;
  throw new UsageError(
    `${file}, row ${row}: ${value} is a column in ${mapping.file}, but a value here\n` +
      "A title seems to have been read as the header. Remove the lines above the header.",
  );
}

/** Bisects the log to find the first row on which `sql` fails. DuckDB reports only the value. */
async function firstFailingRow(
  connection: DuckDBConnection,
  sql: string,
): Promise<string | undefined> {
  const [[last] = []] = await rowsOf(connection, "SELECT max(rowid) FROM log");
  let low = -1;
  let high = Number(last);
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    await connection.run(`BEGIN; DELETE FROM log WHERE rowid > ${middle}`);
    await connection.run(sql).then(() => low = middle + 1, () => high = middle);
    await connection.run("ROLLBACK");
  }
  const rows = await rowsOf(connection, `SELECT file, row FROM log WHERE rowid = ${low}`);
  return rows[0]?.join(", row ");
}

/** Describes a stray text value in a mostly numeric column, a common cause of SQL type errors. */
async function oddValue(
  connection: DuckDBConnection,
  { text }: Mapping,
): Promise<string | undefined> {
  const words = new Set(text.toLowerCase().match(/\w+/g));
  const columns = await rowsOf(connection, "DESCRIBE log");
  for (const [name, type] of columns as [string, string][]) {
    if (!/^(JSON|VARCHAR)$/.test(type) || !words.has(name.toLowerCase())) continue;
    const value = valueOf({ name, type });
    const isOdd = `${value} IS NOT NULL AND try_cast(${value} AS DOUBLE) IS NULL`;
    const [[file, row, odd] = []] = await rowsOf(
      connection,
      `SELECT file, row, left(${value}, 40) FROM log
       WHERE ${isOdd} AND (SELECT 2 * count_if(${isOdd}) < count(${value}) FROM log)
       ORDER BY rowid LIMIT 1`,
    );
    if (odd === undefined) continue;
    return `${file}, row ${row}: expected a number in ${name}, as other rows have, not ${
      JSON.stringify(odd)
    }`;
  }
  return undefined;
}

/**
 * Converts a DuckDB error to an error located in the mapping. The statement begins on `line`, and
 * was run with `before` generated lines in front.
 */
function sqlError(
  error: unknown,
  file: string,
  { line, before }: { readonly line: number; readonly before: number },
): UsageError {
  const [says = "", excerpt = ""] = thrownMessage(error).split(/\n+(?=LINE \d+: )/);
  const [, at = before + 1, shown = ""] = /^LINE (\d+): ([^]*)/.exec(excerpt) ?? [];
  const lead = " ".repeat(`LINE ${at}: `.length);
  const lines = shown.split("\n").map((text) => `    ${text.replace(lead, "")}`);
  // Drop the indented lines of DuckDB's message, which list candidate functions and advice.
  const [what, ...more] = says.replace(/^\w+ Error: /, "").split(/\n(?:\s.*)?/);
  const place = `${file}:${line + Number(at) - 1 - before}`;
  const message = [`${place}: ${[what, ...more].join(" ").trimEnd()}`, ...lines].join("\n")
    .trimEnd();
  const lacking = /^Referenced column (".+?") (was )?not found/.exec(what!)?.[1];
  return new UsageError(lacking === undefined ? message : `${message}\n${columnAdvice(lacking)}`);
}

/** Advice for a missing column. For example, a follower's log lacks the fields that leaders log. */
function columnAdvice(column: string): string {
  return "If only the logs of other nodes have this column, import all the logs together.\n" +
    "If no log of this run has the column, declare it at the top of the mapping:\n" +
    `    ALTER TABLE log ADD COLUMN IF NOT EXISTS ${column} BIGINT;`;
}

interface Column {
  readonly name: string;
  /** The DuckDB type name, such as `VARCHAR`. */
  readonly type: string;
}

function columnsOf(statement: DuckDBPreparedStatement): Column[] {
  return Array.from({ length: statement.columnCount }, (_, i) => {
    const type = statement.columnType(i);
    // SQL names are case-insensitive.
    const name = statement.columnName(i);
    return {
      name: VENDOR_NAME.test(name) ? name : name.toLowerCase(),
      type: type.alias ?? `${type}`,
    };
  });
}

type Field = ReturnType<typeof allFieldsOf>[number];

/** The fields of the header that `import` fills in. */
const GENERATED = ["version", "kinds"];

/**
 * Builds the SQL after `SELECT` that turns each result row of `query` into a file, a row number, a
 * time and a trace line.
 */
function linesOf(query: Query, columns: readonly Column[], files: readonly string[]): string {
  const { kind, place, sql } = query;
  const fields = allFieldsOf(kind);
  const column = (name: string) => columns.find((column) => column.name === name);
  const hasPlace = kind !== "end" && (!isPlaceless(kind) || column("row") !== undefined);
  const places = hasPlace ? placeColumns(files) : [];
  const needed = fields.filter(({ name, optional }) => !optional && !GENERATED.includes(name));
  requireColumns(query, columns, [...places, ...needed.map(({ name }) => name)]);
  const parts = [quoted(kind)];
  if (kind === "trace" && !column("version")) parts.push(`' version=${VERSION}'`);
  for (const field of fields) {
    const held = column(field.name);
    if (held !== undefined) parts.push(fieldText(field, held, place));
  }
  for (const { name, type } of columns) {
    if (name === "file" || name === "row" || fields.some((field) => field.name === name)) continue;
    if (!VENDOR_NAME.test(name)) throw unknownColumn(query, name, fields);
    parts.push(fieldText({ name, type: "text" }, { name, type }, place));
  }
  const times = fields.flatMap(({ name, type }) => type === "micros" && column(name) || []);
  const converted = times.map((time) => `${microsOf(time)} AS ${identifier(time.name)}`);
  const replace = times.length > 0 ? ` REPLACE (${converted})` : "";
  return [
    column("file") ? "file::VARCHAR" : files.length > 1 ? "NULL" : quoted(files[0]!),
    column("row") && kind !== "trace" ? "row::BIGINT" : "NULL",
    column("t") ? "try_cast(t AS BIGINT)" : "NULL",
    `${parts.join(" || ")} FROM (SELECT *${replace} FROM (\n${sql}\n))`,
  ].join(", ");
}

function requireColumns(
  { kind, place }: Pick<Query, "kind" | "place">,
  columns: readonly Column[],
  names: readonly string[],
): void {
  const lacking = names.filter((name) => !columns.some((column) => column.name === name));
  if (lacking.length > 0) {
    throw new UsageError(`${place}: ${kind} needs a column ${lacking.join(", ")}`);
  }
}

function unknownColumn({ kind, place }: Query, name: string, fields: readonly Field[]): UsageError {
  const near = nearest(name, fields.map((field) => field.name));
  const hint = near === undefined ? "custom fields start with x-" : `did you mean ${near}?`;
  return new UsageError(`${place}: ${kind} has no field ${name}; ${hint}`);
}

/** SQL that formats a column as ` name=value`, or as an empty string if the value is NULL. */
function fieldText(
  { name, type }: Pick<Field, "name" | "type">,
  column: Column,
  place: string,
): string {
  const value = valueOf(column);
  const items = column.type.endsWith("[]")
    ? identifier(column.name)
    : `string_split(${value}, ',')`;
  const list = (macro: string) =>
    `array_to_string([${macro}(trim(x::VARCHAR)) for x in ${items}], ',')`;
  switch (type) {
    case "flag":
      if (/^(BOOLEAN|VARCHAR)$/.test(column.type)) {
        return `CASE WHEN ${value}::BOOLEAN THEN ' ${name}' ELSE '' END`;
      }
      throw new UsageError(`${place}: expected ${name} to be a BOOLEAN, not ${column.type}`);
    case "names":
      return field(name, list("trace_name"));
    case "members":
      return field(name, list("trace_member"));
    case "quorum":
      return field(name, `replace(${value}, ' ', '')`);
    case "micros":
      return field(name, `trace_name(${identifier(column.name)})`);
    case "lsn":
    case "number":
      return field(name, `trace_name(trace_number(${value}))`);
    default:
      return field(name, `trace_name(${value})`);
  }
}

const field = (name: string, value: string) => `coalesce(' ${name}=' || ${value}, '')`;

/** SQL that converts a column to text. A whole number such as 3.0 becomes `3`. */
function valueOf({ name, type }: Column): string {
  const value = identifier(name);
  if (type === "JSON") return `(${value}->>'$')`;
  const text = `${value}::VARCHAR`;
  return /^(DOUBLE|FLOAT|DECIMAL)/.test(type) ? `regexp_replace(${text}, '\\.0+$', '')` : text;
}

/**
 * SQL that converts a column of numbers, times or their text to the text of microseconds. A value
 * that cannot be converted stays as it is, so that {@link checkLine} reports it with its row.
 */
function microsOf(column: Column): string {
  const name = identifier(column.name);
  if (/^TIME(STAMP WITH TIME ZONE)?$/.test(column.type)) return `epoch_us(${name})::VARCHAR`;
  const value = valueOf(column);
  if (!/^(TIMESTAMP|DATE|VARCHAR|JSON)/.test(column.type)) return value;
  return `coalesce(trace_text_micros(trim(${value}))::VARCHAR, trace_number(${value}))`;
}

/** The event kinds that report the outcome of a commit to a client, as an SQL list. */
const ANSWERS = "('commit-acked', 'commit-failed', 'commit-unknown')";

/**
 * SQL that selects all trace lines in order. Each log keeps its own order, and several logs are merged
 * by the highest `t` so far in each log, which tolerates clocks that step back.
 *
 * A request log is sorted by `t` instead, because its rows are not in event order. A request log has
 * rows with both a start and an end time, or contains only client events. In a request log, a reply
 * without a time goes last, because the reply may have arrived at any time after the request.
 */
function linesInOrder(files: readonly string[]): string {
  return `
    WITH lines AS NOT MATERIALIZED (
      SELECT *, rowid AS id, split_part(line, ' ', 1) AS kind FROM trace_lines
    ), spans AS (
      SELECT file FROM lines GROUP BY file, row HAVING row > 0 AND min(t) < max(t)
      UNION SELECT file FROM lines WHERE row > 0 GROUP BY file
      HAVING bool_or(kind IN ${ANSWERS})
        AND bool_and(kind IN ${ANSWERS} OR kind IN ('begin', 'commit-requested', 'read'))
    )
    SELECT query, file, row, line FROM (
      SELECT *,
        coalesce(
          CASE WHEN file IN (FROM spans) THEN coalesce(
            t,
            CASE WHEN kind IN ${ANSWERS} THEN max(t) OVER (PARTITION BY file) END,
            min(t) OVER (PARTITION BY file, row)
          ) END,
          max(t) OVER (PARTITION BY file ORDER BY row)
        ) AS reached
      FROM lines
    ) ORDER BY kind <> 'trace', kind = 'end', row IS NOT NULL, reached NULLS FIRST,
      list_position([${files.map(quoted).join()}], file) NULLS FIRST, row,
      kind <> 'begin', kind <> 'commit-requested', id`;
}

const A_TIME = "a timestamp, or whole microseconds, in the column";

/** Throws a {@link UsageError} for a line that is malformed or out of place. */
function checkLine(
  line: string,
  { kind, place }: Query,
  { file, row, isFirst }: { file: string; row: bigint | null; isFirst: boolean },
): void {
  if (isFirst !== (kind === "trace")) {
    throw new UsageError(`${place}: expected \`-- trace\` to return one row`);
  }
  if (row === null && !isPlaceless(kind)) {
    throw new UsageError(`${place}: expected a number in the column row, not NULL`);
  }
  const where = () =>
    row === null ? place : `${file}, row ${row}, produces an invalid ${kind} event at ${place}`;
  try {
    const t = parseLine(line, file, Number(row))?.t ?? 0n;
    if (t < MAX_MICROS) return;
    throw new UsageError(`${where()}\nExpected ${A_TIME} t; ${t} seems to be nanoseconds`);
  } catch (error) {
    if (!(error instanceof TraceError)) throw error;
    const [, shown, caret] = error.message.split("\n");
    const lacking = /^"(.+)="$/.exec(error.expected)?.[1];
    const time = allFieldsOf(kind).find(({ name, type }) =>
      type === "micros" && line.endsWith(` ${name}=`, error.column - 1)
    );
    const [, inQuotes, bare = ""] = /^"(.*?)"|^(\S*)/.exec(line.slice(error.column - 1))!;
    const expected = lacking
      ? `a value in the column ${lacking}`
      : time
      ? `${A_TIME} ${time.name}\n${timeAdvice(inQuotes ?? bare)}`
      : error.expected;
    throw new UsageError([where(), shown, caret, `Expected ${expected}`].join("\n"));
  }
}

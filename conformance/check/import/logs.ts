/**
 * Loads logs into one DuckDB table, `log`. The table has the columns of the logs, plus `file` and
 * `row`, which give the origin of each row.
 *
 * @module
 */
import { stat } from "node:fs/promises";
import process from "node:process";
import type { DuckDBConnection, JS } from "@duckdb/node-api";
import { thrownMessage, UsageError } from "../../cli/command.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import { beginningOf, readable, STDIN_NAMES } from "../../cli/files.ts";
import { installing } from "../../cli/installation.ts";
import { wakeEventLoop } from "../../cli/processes.ts";
import { MAX_JSON_DEPTH, tooDeepLine, withLineFeeds } from "./screening.ts";
import { countOf, printable } from "../../cli/terminal.ts";

/** A temporary database that holds the logs. */
export interface LogDatabase extends AsyncDisposable {
  /** SQL on this connection can access only the database, not other files or the network. */
  readonly connection: DuckDBConnection;
  /** The temporary folder of the database, which is removed when the database is closed. */
  readonly folder: string;
}

/** DuckDB's memory limit. Beyond the limit, DuckDB spills to the temporary folder. */
const MEMORY = "256MB";

const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Loads `files` into a new database. SIGINT, SIGTERM and SIGHUP interrupt the running query, so that
 * the temporary folder is still removed.
 *
 * @param options `text` turns off the detection of JSON.
 * @throws {UsageError} If a file cannot be read.
 */
export async function openLogs(
  files: readonly string[],
  options: { readonly text?: boolean | undefined } = {},
): Promise<LogDatabase> {
  const temporary = await temporaryFolder();
  const folder = temporary.path;
  const waking = wakeEventLoop();
  let connection: DuckDBConnection | undefined;
  let isInterrupted = false;
  const interrupt = () => {
    isInterrupted = true;
    connection?.interrupt();
  };
  const close = async () => {
    await using _ = temporary;
    waking[Symbol.dispose]();
    for (const signal of ENDING_SIGNALS) process.off(signal, interrupt);
    connection?.closeSync();
  };
  for (const signal of ENDING_SIGNALS) process.on(signal, interrupt);
  try {
    connection = await connect(folder);
    const logs: Log[] = [];
    for (const file of files) {
      const format = await formatOf(file, options.text);
      logs.push(await screened(file, format, `${folder}/${logs.length}.log`));
      if (isInterrupted) throw new UsageError("interrupted");
    }
    await loadOrReject(connection, logs);
    await connection.run(
      `SET enable_external_access = false; SET allowed_configs = ['TimeZone'];
       SET lock_configuration = true`,
    );
    return { connection, folder, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function loadOrReject(connection: DuckDBConnection, logs: readonly Log[]): Promise<void> {
  try {
    for (const log of logs.filter(({ format }) => format === "csv")) {
      await rejectUnevenRows(connection, log);
      log.texts = await namesLikeNumbers(connection, log);
    }
    await load(connection, logs);
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError(unreadableLog(error, logs));
  }
}

async function connect(folder: string): Promise<DuckDBConnection> {
  // DuckDB is imported on demand because it is larger than all other dependencies together.
  const { DuckDBInstance } = await import("@duckdb/node-api").catch((error) => {
    if (/MODULE_NOT_FOUND/.test(error.code)) {
      throw new UsageError(
        "import needs DuckDB, which is large and must be installed separately:\n" +
          `  ${installing("@duckdb/node-api")}`,
      );
    }
    const advice = process.versions.deno ? " (run with --allow-ffi)" : "";
    throw new UsageError(`cannot load DuckDB${advice}: ${thrownMessage(error)}`);
  });
  const instance = await DuckDBInstance.create(`${folder}/logs.duckdb`, {
    memory_limit: MEMORY,
    temp_directory: `${folder}/spilled`,
  });
  const connection = await instance.connect();
  await connection.run("SET TimeZone = 'UTC'");
  return connection;
}

/** Quotes `text` as an SQL string literal. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

interface Log {
  readonly file: string;
  /** The path that DuckDB reads: the log itself, or a copy with normalized line endings. */
  readonly path: string;
  readonly format: "parquet" | "json" | "csv" | "text";
  /** The CSV columns that are read as text even though their values look like numbers. */
  texts?: readonly string[];
}

async function screened(file: string, format: Log["format"], copy: string): Promise<Log> {
  const line = format === "json" ? await readable(file, tooDeepLine(file)) : undefined;
  if (line !== undefined) {
    throw new UsageError(
      `${file}, line ${line}: expected JSON of at most ${MAX_JSON_DEPTH} levels`,
    );
  }
  const hasLines = format === "csv" || format === "text";
  return { file, format, path: hasLines ? await readable(file, withLineFeeds(file, copy)) : file };
}

/**
 * Creates the table `log` with the rows of all logs. DuckDB holds 32 MB for each CSV file that a statement
 * reads, so each log is first read into a table of its own.
 */
async function load(connection: DuckDBConnection, logs: readonly Log[]): Promise<void> {
  const tables = logs.map((_, nth) => `log_${nth}`);
  for (const [nth, log] of logs.entries()) await loadInto(connection, tables[nth]!, log);
  const parts = tables.map((table) => `FROM ${table}`);
  await connection.run(`CREATE TABLE log AS ${parts.join(" UNION ALL BY NAME ")}`);
  for (const table of tables) await connection.run(`DROP TABLE ${table}`);
}

async function loadInto(connection: DuckDBConnection, table: string, log: Log): Promise<void> {
  const place = `${quoted(log.file)} AS file, row_number() OVER () AS row`;
  // The outer SELECT renames a log's own `file` and `row` columns to `file_1` and `row_1`.
  const create = (sample?: number) =>
    connection.run(
      `CREATE TABLE ${table} AS SELECT * FROM (SELECT ${place}, * FROM ${reader(log, sample)})`,
    );
  try {
    await create();
  } catch (error) {
    // A CSV column that looked numeric has text after the sampled rows. Retry, sampling all rows.
    if (!/^Conversion Error: CSV/.test(thrownMessage(error))) throw error;
    await create(-1);
  }
}

/** Quotes `name` as an SQL identifier. */
export function identifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** The DuckDB table function that reads a log without skipping any row or field. */
function reader({ path, format, texts = [] }: Log, sample = 20_480): string {
  // By default DuckDB treats `a[1].csv` as a glob, and a folder `node=a` as a column `node`.
  const name = `${quoted(path.replace(/[*?[]/g, "[$&]"))}, hive_partitioning=false`;
  switch (format) {
    case "parquet":
      return `read_parquet(${name})`;
    case "json":
      // Values below 32 levels keep the type JSON: inferring very deep types exhausts memory.
      return `read_json(${name}, sample_size=-1, maximum_depth=32)`;
    case "csv": {
      const types = texts.map((column) => `${quoted(column)}: 'VARCHAR'`).join();
      return `read_csv(${name}, sample_size=${sample}, skip=0, comment=''${
        types && `, types={${types}}`
      })`;
    }
    case "text":
      return `read_csv(${name}, columns={'text': 'VARCHAR'}, auto_detect=false, header=false, ` +
        `delim='', quote='', escape='', strict_mode=false)`;
  }
}

/** Rejects CSV with varying column counts, which DuckDB would read as a single column. */
async function rejectUnevenRows(connection: DuckDBConnection, log: Log): Promise<void> {
  const { columns } = await rowsOf(connection, `FROM ${reader(log)} LIMIT 0`);
  const [header = ""] = columns;
  const separator = /[,;|\t]/.exec(header)?.[0];
  if (columns.length > 1 || separator === undefined) return;
  const count = header.split(separator).length;
  const { rows } = await rowsOf(
    connection,
    `SELECT row FROM (SELECT row_number() OVER () AS row, * FROM ${reader(log)}) AS log(row, line)
     WHERE len(string_split(line, ${quoted(separator)})) <> ${count} ORDER BY row LIMIT 1`,
  );
  const place = rows[0] === undefined ? log.file : `${log.file}, row ${rows[0][0]}`;
  throw new UsageError(`${place}: expected ${count} columns, as the first line has`);
}

/** Finds the CSV columns that would lose information as DOUBLE, such as IDs `1.1` and `1.10`. */
async function namesLikeNumbers(connection: DuckDBConnection, log: Log): Promise<string[]> {
  const { rows: described } = await rowsOf(connection, `DESCRIBE FROM ${reader(log)}`);
  const texts = described.flatMap(([name, type]) => type === "DOUBLE" ? `${name}` : []);
  if (texts.length === 0) return [];
  const tests = texts.map(identifier).map((column) =>
    `count(DISTINCT ${column}) > count(DISTINCT try_cast(${column} AS DOUBLE)) OR ` +
    `bool_or(regexp_full_match(${column}, '\\d{16,}'))`
  );
  const { rows } = await rowsOf(connection, `SELECT ${tests} FROM ${reader({ ...log, texts })}`);
  return texts.filter((_, i) => rows[0]![i]);
}

/** Runs a query and returns its column names and rows. */
export async function rowsOf(
  connection: DuckDBConnection,
  sql: string,
): Promise<{ readonly columns: readonly string[]; readonly rows: readonly JS[][] }> {
  const result = await connection.run(sql);
  return { columns: result.columnNames(), rows: await result.getRowsJS() };
}

/** Rewrites a DuckDB read error to start with its location. DuckDB numbers JSON rows from 2. */
function unreadableLog(error: unknown, logs: readonly Log[]): string {
  const message = logs.reduce(
    (text, { path, file }) => text.replaceAll(path, () => file),
    thrownMessage(error),
  );
  const json = /JSON in file "(.+)", at byte (\d+) in \S+ (\d+): (.+?)\.? *$/m.exec(message);
  if (json !== null) {
    const [, file, byte, row, why] = json;
    return `${file}, row ${Number(row) - 1}: expected JSON; ${why} at byte ${byte}\n` +
      "If the log is plain text, add --text.";
  }
  const csv = /CSV Error on Line: (\d+)\n(?:Original Line: .*\n)?(.+)[^]*^ *file = (.+)$/m.exec(
    message,
  );
  if (csv !== null) {
    const why = message.includes("Invalid unicode") ? "expected UTF-8" : csv[2];
    return `${csv[3]}, line ${csv[1]}: ${why}`;
  }
  return `cannot read the logs: ${message.split("\n")[0]}`;
}

/** Detects the format of a log: CSV by the file name, Parquet and JSON by the first bytes. */
async function formatOf(file: string, isText = false): Promise<Log["format"]> {
  const info = STDIN_NAMES.includes(file) ? undefined : await readable(file, stat(file));
  if (!info?.isFile()) {
    throw new UsageError(`${file} can be read only once: save it to a file first`);
  }
  const start = await readable(file, beginningOf(file));
  if (start.startsWith("PAR1")) return "parquet";
  if (/\.(csv|tsv)(\.gz)?$/i.test(file)) return "csv";
  return !isText && /^\s*(\{|\[\s*[{\]])/.test(start) ? "json" : "text";
}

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

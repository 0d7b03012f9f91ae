/**
 * Logs of any kind as one table of DuckDB: `log`, with the columns that the logs have, and `file` and
 * `row` to say where a row stands.
 *
 * @module
 */
import { stat } from "node:fs/promises";
import process from "node:process";
import type { DuckDBConnection, JS } from "@duckdb/node-api";
import { UsageError } from "../cli/command.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import { beginningOf, readable, STDIN_NAMES } from "../runtime/files.ts";
import { installing } from "../cli/installation.ts";
import { MAX_JSON_DEPTH, tooDeepLine, withLineFeeds } from "./screening.ts";

/** A database that holds the logs, in a folder of its own. */
export interface LogDatabase extends AsyncDisposable {
  /** Runs SQL. */
  readonly connection: DuckDBConnection;
  /** The folder, for whatever else is needed until the database is closed. */
  readonly folder: string;
}

/** How much DuckDB holds in memory before it writes to its folder. */
const MEMORY = "256MB";

const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Loads `files` into a new database. A signal to end stops what it does, so that its folder is removed.
 * Throws a {@link UsageError} for a file that it cannot read.
 */
export async function openLogs(files: readonly string[]): Promise<LogDatabase> {
  const temporary = await temporaryFolder();
  const folder = temporary.path;
  let connection: DuckDBConnection | undefined;
  let isInterrupted = false;
  const interrupt = () => {
    isInterrupted = true;
    connection?.interrupt();
  };
  const close = async () => {
    await using _ = temporary;
    for (const signal of ENDING_SIGNALS) process.off(signal, interrupt);
    connection?.closeSync();
  };
  for (const signal of ENDING_SIGNALS) process.on(signal, interrupt);
  try {
    connection = await connect(folder);
    const logs: Log[] = [];
    for (const file of files) {
      logs.push(await screened(file, `${folder}/${logs.length}.log`));
      if (isInterrupted) throw new UsageError("interrupted");
    }
    await loadOrReject(connection, logs);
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
  // Loaded here alone: it is larger than everything else together.
  const { DuckDBInstance } = await import("@duckdb/node-api").catch((error) => {
    if (/MODULE_NOT_FOUND/.test(error.code)) {
      throw new UsageError(
        "import needs DuckDB, which is large and so is installed apart:\n" +
          `  ${installing("@duckdb/node-api")}`,
      );
    }
    const advice = process.versions.deno ? " (run with --allow-ffi)" : "";
    throw new UsageError(`cannot load DuckDB${advice}: ${messageOf(error)}`);
  });
  const instance = await DuckDBInstance.create(`${folder}/logs.duckdb`, {
    memory_limit: MEMORY,
    temp_directory: `${folder}/spilled`,
  });
  const connection = await instance.connect();
  await connection.run("SET TimeZone = 'UTC'");
  return connection;
}

/** An SQL string literal. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

interface Log {
  readonly file: string;
  /** What DuckDB reads: the file, or a copy of it. */
  readonly path: string;
  readonly format: "parquet" | "json" | "csv" | "text";
  /** The columns of a CSV that are read as text, whatever they look like. */
  texts?: readonly string[];
}

async function screened(file: string, copy: string): Promise<Log> {
  const format = await formatOf(file);
  const line = format === "json" ? await readable(file, tooDeepLine(file)) : undefined;
  if (line !== undefined) {
    throw new UsageError(
      `${file}, line ${line}: expected JSON of at most ${MAX_JSON_DEPTH} levels`,
    );
  }
  const hasLines = format === "csv" || format === "text";
  return { file, format, path: hasLines ? await readable(file, withLineFeeds(file, copy)) : file };
}

async function load(connection: DuckDBConnection, logs: readonly Log[]): Promise<void> {
  const create = (sample?: number) => {
    const parts = logs.map((log) => {
      const place = `${quoted(log.file)} AS file, row_number() OVER () AS row`;
      // Twice, so that columns of the log with these names become file_1 and row_1.
      return `SELECT * FROM (SELECT ${place}, * FROM ${reader(log, sample)})`;
    });
    return connection.run(`CREATE TABLE log AS ${parts.join(" UNION ALL BY NAME ")}`);
  };
  try {
    await create();
  } catch (error) {
    // A column of numbers that has a word far below: every row is looked at to find its type.
    if (!/^Conversion Error: CSV/.test(messageOf(error))) throw error;
    await create(-1);
  }
}

/** A quoted SQL identifier. */
export function identifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** How DuckDB reads a log, so that no row and no field is left out. */
function reader({ path, format, texts = [] }: Log, sample = 20_480): string {
  // Else `a[1].csv` is a pattern for `a1.csv`, and a folder `node=a` sets the column `node`.
  const name = `${quoted(path.replace(/[*?[]/g, "[$&]"))}, hive_partitioning=false`;
  switch (format) {
    case "parquet":
      return `read_parquet(${name})`;
    case "json":
      // What lies deeper stays JSON: a type of a thousand levels takes all the memory there is.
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

/** DuckDB takes CSV whose rows differ in length for a single column, with the whole line in it. */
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

/** The columns that DuckDB takes for fractions, and in which two names would then become one. */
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

/** What a query gives. */
export async function rowsOf(
  connection: DuckDBConnection,
  sql: string,
): Promise<{ readonly columns: readonly string[]; readonly rows: readonly JS[][] }> {
  const result = await connection.run(sql);
  return { columns: result.columnNames(), rows: await result.getRowsJS() };
}

/** What DuckDB says. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : `${error}`;
}

/** DuckDB's message with the place first. It counts the rows of JSON from 2, those of CSV from 1. */
function unreadableLog(error: unknown, logs: readonly Log[]): string {
  const message = logs.reduce(
    (text, { path, file }) => text.replaceAll(path, () => file),
    messageOf(error),
  );
  const json = /JSON in file "(.+)", at byte (\d+) in \S+ (\d+): (.+?)\.? *$/m.exec(message);
  if (json !== null) {
    const [, file, byte, row, why] = json;
    return `${file}, row ${Number(row) - 1}: expected JSON; ${why} at byte ${byte}`;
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

/** The format of a file: by its name or, as logs have any name, by how it begins. */
async function formatOf(file: string): Promise<Log["format"]> {
  const info = STDIN_NAMES.includes(file) ? undefined : await readable(file, stat(file));
  if (!info?.isFile()) {
    throw new UsageError(`${file} can be read only once: save it to a file first`);
  }
  const start = await readable(file, beginningOf(file));
  if (start.startsWith("PAR1")) return "parquet";
  if (/\.(csv|tsv)(\.gz)?$/i.test(file)) return "csv";
  return /^\s*(\{|\[\s*[{\]])/.test(start) ? "json" : "text";
}

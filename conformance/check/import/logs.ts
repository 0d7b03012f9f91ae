/**
 * Loads logs into one DuckDB table, `log`. The table has the columns of the logs, plus `file` and
 * `row`, which give the origin of each row.
 *
 * @module
 */
import { stat } from "node:fs/promises";
import process from "node:process";
import type { DuckDBConnection } from "@duckdb/node-api";
import { thrownMessage, UsageError } from "../../cli/command.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import { beginningOf, readable, STDIN_NAMES, writeChunks } from "../../cli/files.ts";
import { missingPeer } from "../../cli/peers.ts";
import { wakeEventLoop } from "../../cli/processes.ts";
import { leavesOf, LOSSLESS, retyped, typesOf, typeThatFits } from "./column_types.ts";
import {
  cleanCsv,
  cleanJson,
  cleanText,
  csvLayoutOf,
  MAX_ROW,
  TEXT_ADVICE,
  withQuotedFractions,
} from "./screening.ts";
import { identifier, quoted, rowsOf } from "./sql.ts";
import { countOf, printable } from "../../cli/terminal.ts";

/** A temporary database that holds the logs. */
export interface LogDatabase extends AsyncDisposable {
  /** SQL on this connection can access only the database, not other files or the network. */
  readonly connection: DuckDBConnection;
  /** The temporary folder of the database, which is removed when the database is closed. */
  readonly folder: string;
  /** Doubts about the logs that do not prevent reading them. */
  readonly notes: readonly string[];
}

/** DuckDB spills to the temporary folder beyond this limit, but cannot spill a column's buffers. */
const memoryFor = (columns: number) => `${256 + 4 * columns}MB`;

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
    const notes: string[] = [];
    // DuckDB holds buffers for each file that a statement reads, so each log gets a table first.
    const tables = files.map((_, nth) => `log_${nth}`);
    for (const [nth, file] of files.entries()) {
      const log = {
        file,
        format: await formatOf(file, notes, options.text),
        copy: `${folder}/copy`,
        notes,
      };
      await load(connection, tables[nth]!, log).catch((error) => {
        throw unreadableLog(error, log);
      });
      if (isInterrupted) throw new UsageError("interrupted");
    }
    await unite(connection, tables).catch((error) => {
      throw new UsageError(`cannot combine the logs: ${thrownMessage(error).split("\n")[0]}`);
    });
    await connection.run(
      `SET enable_external_access = false; SET allowed_configs = ['TimeZone'];
       SET lock_configuration = true`,
    );
    return { connection, folder, notes, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function connect(folder: string): Promise<DuckDBConnection> {
  // DuckDB is imported on demand because it is larger than all other dependencies together.
  const { DuckDBInstance } = await import("@duckdb/node-api").catch((error) => {
    const advice = process.versions.deno ? " (run with --allow-ffi)" : "";
    throw missingPeer(error, "@duckdb/node-api", "import needs DuckDB") ??
      new UsageError(`cannot load DuckDB${advice}: ${thrownMessage(error)}`);
  });
  const instance = await DuckDBInstance.create(`${folder}/logs.duckdb`, {
    memory_limit: memoryFor(0),
    temp_directory: `${folder}/spilled`,
  });
  const connection = await instance.connect();
  await connection.run("SET TimeZone = 'UTC'");
  return connection;
}

interface Log {
  readonly file: string;
  readonly format: "parquet" | "json" | "csv" | "text";
  /** The path of the clean copy that DuckDB reads. */
  readonly copy: string;
  readonly notes: string[];
}

/** Creates `table` with the rows of a log that are not blank. */
async function load(connection: DuckDBConnection, table: string, log: Log): Promise<void> {
  const place = `${quoted(log.file)} AS file, row_number() OVER () AS row`;
  const reader = await readerOf(connection, log);
  const [[loaded] = []] = await rowsOf(
    connection,
    "SELECT count(DISTINCT column_name) FROM duckdb_columns() WHERE NOT internal",
  );
  const columns = Number(loaded) + (await typesOf(connection, reader)).length;
  await connection.run(`SET memory_limit = '${memoryFor(columns)}'`);
  // The outer SELECT renames a log's own `file` and `row` columns to `file_1` and `row_1`.
  await connection.run(
    `CREATE TABLE ${table} AS FROM (SELECT ${place}, * FROM ${reader});
     DELETE FROM ${table}
     WHERE row IN (SELECT row FROM ${table} WHERE COLUMNS(* EXCLUDE (file, row)) IS NULL)`,
  );
  const some = await rowsOf(connection, `SELECT 1 FROM ${table} LIMIT 1`);
  if (some.length === 0) log.notes.push(`${log.file} has no rows`);
  if (log.format !== "csv") return;
  for (const [name] of (await typesOf(connection, table)).slice(2)) {
    const type = await typeThatFits(connection, table, identifier(name), LOSSLESS);
    if (type) await connection.run(`ALTER TABLE ${table} ALTER ${identifier(name)} TYPE ${type}`);
  }
}

/** Creates the table `log` from `tables`. A column whose scalar types differ becomes text. */
async function unite(connection: DuckDBConnection, tables: readonly string[]): Promise<void> {
  const columns = await rowsOf(
    connection,
    `SELECT table_name, column_name,
       count(DISTINCT data_type) OVER named > 1 AND NOT bool_or(data_type ~ '(STRUCT|MAP).*|.*]') OVER named,
       data_type = 'JSON'
     FROM duckdb_columns() WHERE NOT internal WINDOW named AS (PARTITION BY lower(column_name))
     ORDER BY column_index`,
  );
  const parts = tables.map((table) => {
    const values = columns.filter(([owner]) => owner === table).map(([, name, isMixed, isJson]) => {
      const column = identifier(`${name}`);
      return isMixed ? `${column}${isJson ? "->>'$'" : "::VARCHAR"} AS ${column}` : column;
    });
    return `SELECT ${values} FROM ${table}`;
  });
  await connection.run(`CREATE TABLE log AS ${parts.join(" UNION ALL BY NAME ")}`);
  for (const table of tables) await connection.run(`DROP TABLE ${table}`);
}

/** The first arguments of a table function that reads `path`. */
function source(path: string): string {
  // By default DuckDB treats `a[1].csv` as a glob, and a folder `node=a` as a column `node`.
  return `${quoted(path.replace(/[*?[]/g, "[$&]"))}, hive_partitioning=false`;
}

/** The longest row in UTF-8, where a character takes up to three bytes. */
const MAX_ROW_BYTES = 3 * MAX_ROW + 2;

/** Writes the clean copy of a log, and returns the table function that reads all its text. */
async function readerOf(connection: DuckDBConnection, log: Log): Promise<string> {
  const { file, copy, notes } = log;
  const lines = `${source(copy)}, max_line_size=${MAX_ROW_BYTES}, buffer_size=${
    MAX_ROW_BYTES + 1
  }, parallel=false`;
  switch (log.format) {
    case "parquet":
      return `read_parquet(${source(file)})`;
    case "json":
      return await jsonReaderOf(connection, log);
    case "csv": {
      const layout = await csvLayoutOf(file);
      await writeText(copy, cleanCsv(file, layout, notes));
      return `read_csv(${lines}, all_varchar=true, delim='${layout.delimiter}', quote='"', ` +
        `escape='"', skip=0, comment=''${layout.isTitled ? ", header=true" : ""})`;
    }
    case "text":
      await writeText(copy, cleanText(file, notes));
      return `read_csv(${lines}, columns={'text': 'VARCHAR'}, auto_detect=false, header=false, ` +
        `delim='', quote='', escape='', strict_mode=false)`;
  }
}

/** Lets DuckDB find the structure of a JSON log, but reads its strings and fractions as text. */
async function jsonReaderOf(connection: DuckDBConnection, { file, copy }: Log): Promise<string> {
  await writeText(copy, cleanJson(file));
  const json = `${source(copy)}, maximum_object_size=${MAX_ROW_BYTES}`;
  // Values below 32 levels keep the type JSON: inferring very deep types exhausts memory.
  const detect = (more = "") =>
    typesOf(connection, `read_json(${json}, sample_size=-1, maximum_depth=32${more})`);
  let found = await detect();
  // DuckDB takes rows with many different fields for one column of maps.
  if (found.length === 1 && "keyType" in found[0]![1]) {
    found = await detect(", field_appearance_threshold=0, map_inference_threshold=-1");
  }
  let mayHaveFractions = false;
  const columns = found.map(([name, type]) => {
    const kept = retyped(type, (leaf) => {
      mayHaveFractions ||= /DOUBLE|JSON/.test(leaf.type);
      return /INT|BOOLEAN|JSON/.test(leaf.type) ? leaf.type : "VARCHAR";
    }, name);
    return { name, type: quoted(kept) };
  });
  if (mayHaveFractions) await writeText(copy, cleanJson(file), withQuotedFractions);
  // Beside a field `id`, DuckDB names the field `ID` ID_1, and needs a second reader for its values.
  const keys = `SELECT DISTINCT unnest(json_keys(json)) FROM read_json_objects(${json})`;
  const numbered = columns.filter(({ name }) => /_\d+$/.test(name));
  const written = numbered.length > 0 ? (await rowsOf(connection, keys)).flat() : [];
  const renamed = numbered.filter(({ name }) => !written.includes(name));
  const fields = columns.filter((column) => !renamed.includes(column))
    .map(({ name, type }) => `${quoted(name)}: ${type}`);
  const others = renamed.map((
    { name, type },
  ) => `read_json(${json}, columns={${quoted(name.replace(/_\d+$/, ""))}: ${type}})
     AS ${identifier(name)}(${identifier(name)})`);
  return [`read_json(${json}, columns={${fields}})`, ...others].join(" POSITIONAL JOIN ");
}

async function writeText(
  path: string,
  pieces: AsyncIterable<string>,
  rewrite: (piece: string) => string = (piece) => piece,
): Promise<void> {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for await (const piece of pieces) yield new TextEncoder().encode(rewrite(piece));
  }
  await writeChunks(path, bytes());
}

/** Rewrites a DuckDB read error to start with its location. DuckDB numbers JSON rows from 2. */
function unreadableLog(error: unknown, { file, copy }: Log): UsageError {
  if (error instanceof UsageError) return error;
  const message = thrownMessage(error).replaceAll(copy, () => file);
  const [, row, why] = /JSON in file ".+", at byte \d+ in \S+ (\d+): (.+?)\.? *$/m.exec(message) ??
    [];
  return new UsageError(
    row === undefined
      ? `cannot read ${file}: ${message.split("\n")[0]}`
      : `${file}, row ${Number(row) - 1}: expected JSON; ${why}\n${TEXT_ADVICE}`,
  );
}

/** Detects the format of a log: CSV by its name, Parquet by its first bytes, JSON by either. */
async function formatOf(file: string, notes: string[], isText = false): Promise<Log["format"]> {
  const info = STDIN_NAMES.includes(file) ? undefined : await readable(file, stat(file));
  if (!info?.isFile()) {
    throw new UsageError(`${file} can be read only once: save it to a file first`);
  }
  const start = await readable(file, beginningOf(file));
  if (start.startsWith("PAR1")) return "parquet";
  if (/\.(csv|tsv)(\.gz)?$/i.test(file)) return "csv";
  if (isText) return "text";
  const isJson = /\.(nd)?jsonl?(\.gz)?$/i.test(file) || /^\s*(\{|\[\s*[{\]])/.test(start);
  if (!isJson && /^\{"/m.test(start)) {
    notes.push(`${file} is read as plain text, because a title or other text precedes its JSON`);
  }
  return isJson ? "json" : "text";
}

/** A column with at most this many distinct values is listed with all its values. */
const MAX_VALUES = 20;

/** The number of example values for any other column. */
const EXAMPLES = 3;

/** Longer values are truncated. Unit: characters. */
const VALUE_WIDTH = 50;

/** Returns the number of rows, then a line for each column or nested field, with its name, type and values. */
export async function columnListing(connection: DuckDBConnection): Promise<string> {
  const [[count] = []] = await rowsOf(connection, "SELECT count(*) FROM log");
  const columns: [name: string, type: string, values: string][] = [];
  for (const { name, type, values } of await leavesOf(connection)) {
    const other = type === "VARCHAR" && await typeThatFits(connection, "log", values);
    const list = values.includes("unnest(") ? "[]" : "";
    columns.push([name + list, other ? `${type} or ${other}` : type, values]);
  }
  const nameWidth = Math.max(...columns.map(([name]) => name.length));
  const typeWidth = Math.min(22, Math.max(...columns.map(([, type]) => type.length)));
  const lines = [`The table log has ${countOf(Number(count), "row")}.`];
  for (const [name, type, leaf] of columns) {
    const rows = await rowsOf(
      connection,
      `SELECT left(x::VARCHAR, ${VALUE_WIDTH}) FROM (SELECT rowid AS nth, ${leaf} AS x FROM log)
       GROUP BY 1 ORDER BY min(nth), 1 LIMIT ${MAX_VALUES + 2}`,
    );
    const values = rows.flat().filter((value) => value !== null);
    const shown = values.length > MAX_VALUES ? [...values.slice(0, EXAMPLES), "..."] : values;
    lines.push(`  ${name.padEnd(nameWidth)}  ${type.padEnd(typeWidth)}  ${shown.join(", ")}`);
  }
  return lines.map((line) => `${printable(line).trimEnd()}\n`).join("");
}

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
  prev: /^prev(?!.*(term|epoch))/i,
  term: /^((raft|log|entry|leader)_?)?(term|epoch)$/i,
  prevTerm: /^prev.*(term|epoch)/i,
  outcome: /^(status|result|outcome)$/i,
  seg: /^(node|member|host|server|replica|peer|copy|seg(ment)?|instance)/i,
  txn: /^(tx|xid|cxid|transaction|req(uest)?(_?id|$))/i,
} as const;

type Role = keyof typeof ROLES;

/** Words for what happened, by the kind of event that they are likely to be. */
const EVENT_WORDS = {
  write: /append|propos|writ|alloc/i,
  store: /stor|persist|flush|sync/i,
  "commit-acked": /^(?!.*(peer|follower)).*(commit|(?<![a-z])ack|appl|repl(y|ied))/i,
} as const;

/** The same for the outcomes in the log of a client. */
const OUTCOME_WORDS = {
  "commit-acked": /^(ok|success|committed|acked|200)$/i,
  "commit-unknown": /time.*out|unknown|deadline|connection/i,
} as const;

const LSN_MACRO = "-- A record is named by its term and its index, both hexadecimal.\n" +
  "CREATE MACRO lsn_of(term, index) AS printf('%X/%X', term, index);\n";

const WALL_CLOCKS =
  "'wall' AS clock, NULL AS error; -- fill in: by how many microseconds clocks may differ";

const QUICK_COMMITS =
  "-- Clocks cannot order a commit that is quicker than their error. Then take it from the leader's\n" +
  "-- log, and add a query for the kind ack: each reply of a follower, as the leader got it.";

interface Column {
  readonly name: string;
  readonly type: string;
  /** Some of its values. */
  readonly examples: readonly string[];
}

/** How many values of a column are shown, and how much of them. */
const [EXAMPLES, EXAMPLE_WIDTH] = [3, 50];

/** So many texts are all shown if they recur: they are likely to say what happened. */
const MOST_WORDS = 20;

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
    printableLines(queriesFor(await guessColumns(connection, columns), files.length > 1)),
  ].join("\n");
}

async function columnsOf(connection: DuckDBConnection, table = "log"): Promise<Column[]> {
  const { rows: described } = await rowsOf(connection, `DESCRIBE FROM ${table}`);
  const names = described.map(([name]) => `${name}`);
  // The most frequent values of a column that has few, and the first ones of any other.
  const values = names.map((name) => {
    const column = identifier(name);
    const count = `approx_count_distinct(${column})`;
    return `CASE WHEN ${count} > 50 THEN arg_min(${column}, row, ${EXAMPLES})
      WHEN typeof(any_value(${column})) = 'VARCHAR' AND 2 * ${count} <= count(${column})
      THEN approx_top_k(${column}, ${MOST_WORDS})
      ELSE approx_top_k(${column}, ${EXAMPLES}) END::VARCHAR[]`;
  });
  const { rows: [found = []] } = await rowsOf(connection, `SELECT ${values.join()} FROM ${table}`);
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

/** SQL for the column of each role, and the values that three of them have. */
interface Guess extends Partial<Record<Role | "time", string | undefined>> {
  readonly events: readonly string[];
  readonly outcomes: readonly string[];
  readonly members: readonly string[];
}

async function guessColumns(
  connection: DuckDBConnection,
  columns: readonly Column[],
): Promise<Guess> {
  const fields = await fieldsOf(connection, columns);
  const roles: Partial<Record<Role, string>> = {};
  const integers = new Set<Role>();
  for (const role of Object.keys(ROLES) as Role[]) {
    const found = role === "event" && fields.find(namesEvents) ||
      fields.find(({ name }) => ROLES[role].test(name));
    if (found === undefined) continue;
    // One log may have at the top what another has within an object.
    const same = fields.filter(({ name, type }) => name === found.name && type === found.type);
    roles[role] = firstOf(same.map(({ sql }) => sql))!;
    if (/INT(EGER)?$/.test(found.type)) integers.add(role);
  }
  // An LSN or a zxid is unique without its term.
  if (!integers.has("term") || !integers.has("lsn") || /lsn|zxid/i.test(roles.lsn!)) {
    delete roles.term;
  }
  const distinct = async (column = "NULL", rows = "true") => {
    const sql =
      `SELECT DISTINCT ${column}::VARCHAR FROM log WHERE ${column} IS NOT NULL AND ${rows} ORDER BY 1 LIMIT 100`;
    return (await rowsOf(connection, sql)).rows.flat().map(String);
  };
  // Each log may have its own name for the time. A request is answered at its end, not its start.
  const isStart = ({ name }: Field) => Number(/start|begin|sent|invo/i.test(name));
  const times = fields.toSorted((a, b) => isStart(a) - isStart(b))
    .flatMap((field) => timestampOf(field) ?? []);
  // A log in which no row names an event is that of a client, and of no copy.
  const ofServers = roles.seg || !roles.event ? "true" : `${roles.event} IS NOT NULL`;
  return {
    ...roles,
    time: firstOf(times),
    events: await distinct(roles.event),
    outcomes: await distinct(roles.outcome, `${roles.event ?? "NULL"} IS NULL`),
    members: await distinct(roles.seg ?? "file", ofServers),
  };
}

/** Whatever a column is called: has it words for records that are written and stored? */
function namesEvents({ examples }: Column): boolean {
  const words = examples.filter((text) => /^[\w.-]+$/.test(text));
  return [EVENT_WORDS.write, EVENT_WORDS.store].every((kind) => words.some((it) => kind.test(it)));
}

/** SQL for the first of these values that is not NULL. */
function firstOf(values: readonly string[]): string | undefined {
  return values.length > 1 ? `coalesce(${values.join(", ")})` : values[0];
}

/** A column, or a field of the objects in one. */
interface Field extends Column {
  readonly sql: string;
}

async function fieldsOf(
  connection: DuckDBConnection,
  columns: readonly Column[],
): Promise<Field[]> {
  const written = await nameWriter(connection);
  const fields = columns.map((column) => ({ ...column, sql: written(column.name) }));
  // The last or the previous record is not the one that a row is about.
  const objects = fields.filter(({ name, type }) =>
    /^STRUCT\(.*\)$/s.test(type) && !/^(last|prev)/i.test(name)
  );
  for (const { sql } of objects) {
    const inner = await columnsOf(connection, `(SELECT row, unnest(${sql}) FROM log)`);
    fields.push(...inner.slice(1).map((one) => ({ ...one, sql: `${sql}.${written(one.name)}` })));
  }
  return fields;
}

const TIME_NAME = /^(t|ts|at|start|end)$|time|stamp|_(at|ts)$|^ts_/i;

/** SQL for the timestamp that a field holds, if it seems to hold one. */
function timestampOf({ name, type, sql, examples: [example = ""] }: Field): string | undefined {
  if (type.startsWith("TIMESTAMP")) return sql;
  if (type === "VARCHAR" && /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:[\d.]+(Z|[+-][\d:]+)?$/.test(example)) {
    return `${sql}::TIMESTAMPTZ`;
  }
  // The size of a time since 1970 tells its unit: these are the years 2001 to 2096.
  const zeros = [0, 3, 6, 9].find((zeros) => {
    const seconds = Number(example) / 10 ** zeros;
    return seconds >= 1e9 && seconds < 4e9;
  });
  if (zeros === undefined || !TIME_NAME.test(name)) return undefined;
  return `to_timestamp(${sql}::DOUBLE${zeros > 0 ? ` / 1e${zeros}` : ""})`;
}

/** SQL for the LSN of a record, and for that of the record before it. */
function positionsOf({ lsn = "row", term, prev, prevTerm }: Guess): { lsn: string; prev: string } {
  if (term === undefined) return { lsn, prev: prev ?? `lag(${lsn}, 1, 0) OVER (ORDER BY ${lsn})` };
  const latestTerm = "(SELECT coalesce(max(its_term), 0) FROM written " +
    `WHERE its_index = ${lsn} - 1 AND its_term <= ${term})`;
  return {
    lsn: `lsn_of(${term}, ${lsn})`,
    prev: `lsn_of(${prevTerm ?? latestTerm}, ${prev ?? `${lsn} - 1`})`,
  };
}

function queriesFor(guess: Guess, areSeveral: boolean): string {
  const { event, events, outcome, outcomes, members, time, term, seg = "file" } = guess;
  const selected = new Set<string>();
  const query = (kind: string, fields: Readonly<Record<string, string>>, rows = "false") => {
    selected.add(rows);
    const by = seg === "file" ? seg : `coalesce(${seg}::VARCHAR, file)`;
    const place = {
      ...areSeveral && { file: "file" },
      row: "row",
      ...areSeveral && { by },
      ...time && { t: time },
    };
    const lists = [place, fields].map((part) =>
      Object.entries(part).map(([name, value]) => name === value ? name : `${value} AS ${name}`)
        .join(", ")
    );
    return `-- ${kind}\nSELECT ${lists.join(",\n  ")}\nFROM log WHERE ${rows};\n`;
  };
  const [writes, stores, commits] = Object.values(EVENT_WORDS).map((words) => {
    const word = events.find((word) => words.test(word));
    return word && `${event} = ${quoted(word)}`;
  });
  const [answers, timeouts] = Object.values(OUTCOME_WORDS).map((words) => {
    const found = outcomes.filter((word) => words.test(word)).map(quoted).join(", ");
    // A row that names an event is one of a server.
    return found ? `${outcome} IN (${found})${event ? ` AND ${event} IS NULL` : ""}` : undefined;
  });
  const { lsn, prev } = positionsOf(guess);
  const txn = guess.txn === undefined ? lsn : `coalesce(${guess.txn}::VARCHAR, ${lsn}::VARCHAR)`;
  const majority = `'${Math.floor(members.length / 2) + 1}/all'`;
  return [
    term && LSN_MACRO,
    term && !guess.prevTerm &&
    `CREATE VIEW written AS SELECT ${term} AS its_term, ${guess.lsn} AS its_index\n` +
      `FROM log WHERE ${writes ?? "false"};\n`,
    `-- trace\nSELECT ${term ? "true AS terms, " : ""}${
      areSeveral ? WALL_CLOCKS : "'order' AS clock;"
    }\n`,
    `-- group\nSELECT 'p0' AS pg, ${quoted(members.join())} AS members,\n` +
    `  ${majority} AS write, ${majority} AS read;\n`,
    query("write", { lsn, pg: "'p0'", prev, txn, cpl: "true", commit: "true" }, writes),
    query("store", { seg, lsn }, stores),
    areSeveral && QUICK_COMMITS,
    // Commits without the rows that show their records would all look lost.
    query("commit-acked", { txn, scn: lsn }, writes && stores && (answers ?? commits)),
    timeouts && guess.txn && query("commit-unknown", { txn }, timeouts),
    "-- ignore\n-- All other rows. Narrow it to those that you know, so that a new kind is an error.\n" +
    `SELECT file, row FROM log\nWHERE (${[...selected].join("\n  OR ")}) IS NOT TRUE;\n`,
  ].filter(Boolean).join("\n");
}

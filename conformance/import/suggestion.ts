/**
 * A first mapping for logs that nobody has mapped yet: it shows their columns, guesses by their names
 * and values which of them are fields, and says what is left to fill in.
 *
 * @module
 */
import type { DuckDBConnection } from "@duckdb/node-api";
import { UsageError } from "../cli/command.ts";
import { countOf, printable, printableLines } from "../cli/terminal.ts";
import { identifier, quoted, rowsOf } from "./logs.ts";

/** What a column is likely to hold, by its name. */
const ROLES = {
  event: /^(event|msg|message|op|operation|type|kind|action)$/i,
  lsn:
    /^(lsn|zxid|(raft|log|applied|entry)?_?(index|idx|offset|slot|pos(ition)?)|seq(uence)?(_?n(o|umber))?)$/i,
  prev: /^prev(?!.*(term|epoch|view))/i,
  term: /^((raft|log|entry|leader|current)_?)?(term|epoch|view)$/i,
  entryTerm: /^(log|entry)_?(term|epoch|view)$/i,
  prevTerm: /^prev.*(term|epoch|view)/i,
  outcome: /^(status|result|outcome)$/i,
  seg: /^(node|member|host|server|replica|copy|seg(ment)?|instance)/i,
  peer: /^(peer|follower)/i,
  txn: /^(tx|xid|cxid|rid$|transaction|req(uest)?(_?id|$)|(op|cmd|command)_?id)/i,
} as const;

type Role = keyof typeof ROLES;

/** Words for what happened, by the kind of event that they are likely to be. The first kind counts. */
const EVENT_WORDS = {
  "commit-unknown": /unknown|time.*out|deadline/i,
  ack: /replicated|(peer|follower|append).*(ok|(?<!n)ack)/i,
  write: /append|propos|writ|alloc/i,
  store: /stor|persist|flush|sync|disk|durable/i,
  "commit-acked": /^(?!.*(peer|follower)).*(commit|(?<![a-z])ack|appl|repl(y|ied)|respon)/i,
} as const;

type Kind = keyof typeof EVENT_WORDS;

/** A word for what did not happen is none of these kinds. */
const FAILURE_WORDS = /fail|err|reject|abort|refus|denied|loss|lost/i;

/** Words for the outcomes in the log of a client. */
const OUTCOME_WORDS: Partial<Record<Kind, RegExp>> = {
  "commit-acked": /^(ok|success|committed|acked|200)$/i,
  "commit-unknown": /time.*out|unknown|deadline|connection/i,
};

const QUICK_COMMITS =
  "-- Clocks cannot order a commit that is quicker than their error. Then take it from the leader's\n" +
  "-- log, and add a query for the kind ack: each reply of a follower, as the leader got it.";

interface Column {
  readonly name: string;
  readonly type: string;
  /** Some of its values. */
  readonly examples: readonly string[];
  /** Has it a few texts that recur? */
  readonly hasWords: boolean;
  /** In how many rows it has a value. */
  readonly filled: number;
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
  const guess = await guessColumns(connection, columns);
  return [
    `-- The table log holds ${printable(files.join(", "))}: ${countOf(Number(count), "row")}.`,
    ...shown.map((text) => `-- ${printable(text)}`), // no name of a column may end the comment
    "-- Each query gives the events that the comment above it names; its columns are their fields.",
    "-- All of it is guessed: check the members, the quorums, and which rows each query takes.",
    ...gapsOf(guess, files.length > 1).map((gap) => `-- Fill in: ${printable(gap)}.`),
    "",
    printableLines(queriesFor(guess, files.length > 1)),
  ].join("\n");
}

async function columnsOf(connection: DuckDBConnection, table = "log"): Promise<Column[]> {
  const { rows: described } = await rowsOf(connection, `DESCRIBE FROM ${table}`);
  const names = described.map(([name]) => `${name}`);
  // The most frequent values of a column that has few, and the first ones of any other.
  const values = names.map((name) => {
    const column = identifier(name);
    const count = `approx_count_distinct(${column})`;
    const hasWords = `typeof(any_value(${column})) = 'VARCHAR' AND ${count} <= 50
      AND 2 * ${count} <= count(${column})`;
    return `CASE WHEN ${count} > 50 THEN arg_min(${column}, row, ${EXAMPLES})
      WHEN ${hasWords} THEN approx_top_k(${column}, ${MOST_WORDS})
      ELSE approx_top_k(${column}, ${EXAMPLES}) END::VARCHAR[], ${hasWords}, count(${column})`;
  });
  const { rows: [found = []] } = await rowsOf(connection, `SELECT ${values.join()} FROM ${table}`);
  return described.map(([, type], i) => {
    const [examples, hasWords, filled] = found.slice(3 * i) as [string[] | null, boolean, bigint];
    return {
      name: names[i]!,
      type: `${type}`,
      examples: (examples ?? []).map((text) => text.replace(/\s+/g, " ").slice(0, EXAMPLE_WIDTH)),
      hasWords,
      filled: Number(filled),
    };
  });
}

/** Writes the name of a column, in quotes only where SQL needs them. */
async function nameWriter(connection: DuckDBConnection): Promise<(name: string) => string> {
  const sql = "SELECT keyword_name FROM duckdb_keywords() WHERE keyword_category = 'reserved'";
  const reserved = (await rowsOf(connection, sql)).rows.flat();
  return (name) =>
    /^[a-z_]\w*$/i.test(name) && !reserved.includes(name.toLowerCase()) ? name : identifier(name);
}

/** SQL for the column of each role. */
type Roles = Partial<Record<Role | "time", string | undefined>>;

interface Guess extends Roles {
  /** For each kind that was found, the condition on its rows. */
  readonly rows: Partial<Record<Kind, string | undefined>>;
  readonly members: readonly string[];
}

async function guessColumns(
  connection: DuckDBConnection,
  columns: readonly Column[],
): Promise<Guess> {
  const roles = rolesOf(await fieldsOf(connection, columns));
  const { event, seg } = roles;
  // A log in which no row names an event is that of a client, and of no segment.
  const ofServers = seg || !event ? "true" : `${event} IS NOT NULL`;
  const members = await distinct(connection, seg ?? "file", ofServers);
  return { ...roles, members, rows: await guessRows(connection, roles) };
}

async function distinct(connection: DuckDBConnection, column = "NULL", rows = "true") {
  const sql =
    `SELECT DISTINCT ${column}::VARCHAR FROM log WHERE ${column} IS NOT NULL AND ${rows} ORDER BY 1 LIMIT 100`;
  return (await rowsOf(connection, sql)).rows.flat().map(String);
}

function rolesOf(fields: readonly Field[]): Roles {
  const roles: Roles = {};
  const integers = new Set<Role>();
  const unnamed = fields.filter(({ name }) =>
    name !== "file" && !Object.values(ROLES).some((names) => names.test(name))
  );
  for (const role of Object.keys(ROLES) as Role[]) {
    const named = fields.find(({ name }) => ROLES[role].test(name));
    const found = role === "event" ? fields.find(namesEvents) ?? named ?? wordiest(unnamed) : named;
    if (found === undefined) continue;
    // One log may have at the top what another has within an object.
    const same = fields.filter(({ name, type }) => name === found.name && type === found.type);
    roles[role] = firstOf(same.map(({ sql }) => sql))!;
    if (/INT(EGER)?$/.test(found.type)) integers.add(role);
  }
  // An LSN or a zxid is unique without its term.
  if (!integers.has("term") || !integers.has("lsn") || /lsn|zxid/i.test(roles.lsn!)) {
    delete roles.term;
  } else if (integers.has("entryTerm")) {
    // A node in a later term may store an entry of an earlier one.
    const own = fields.find(({ name }) => ROLES.term.test(name) && !ROLES.entryTerm.test(name));
    roles.term = firstOf([roles.entryTerm!, ...own ? [own.sql] : []]);
  }
  if (roles.seg === undefined) [roles.seg, roles.peer] = [roles.peer, undefined];
  // Each log may have its own name for the time. A request is answered at its end, not its start.
  const rank = ({ name }: Field) =>
    /start|begin|sent|invo/i.test(name) ? 2 : TIME_NAME.test(name) ? 0 : 1;
  const times = fields.filter((field) => TIME_NAME.test(field.name) || unnamed.includes(field))
    .sort((a, b) => rank(a) - rank(b)).flatMap((field) => timestampOf(field) ?? []);
  return { ...roles, time: firstOf(times) };
}

/** Which rows are of which kind: by their word, and by the fields that they have. */
async function guessRows(connection: DuckDBConnection, roles: Roles): Promise<Guess["rows"]> {
  const { event, outcome, lsn, peer, txn } = roles;
  const wordsWith = (column = "NULL") => distinct(connection, event, `${column} IS NOT NULL`);
  const [placed, asked] = [await wordsWith(lsn ?? event), await wordsWith(txn)];
  const candidates: Record<Kind, readonly string[]> = {
    write: placed,
    store: placed,
    ack: (await wordsWith(peer)).filter((word) => placed.includes(word)),
    // An answer names its request; a commit index that moves does not.
    "commit-acked": [...asked.filter((word) => placed.includes(word)), ...placed],
    "commit-unknown": asked,
  };
  // A row that names an event is one of a server.
  const outcomes = await distinct(connection, outcome, `${event ?? "NULL"} IS NULL`);
  const rows: Guess["rows"] = {};
  for (const kind of Object.keys(EVENT_WORDS) as Kind[]) {
    const told = outcomes.filter((word) => OUTCOME_WORDS[kind]?.test(word)).map(quoted).join(", ");
    const word = candidates[kind].find((word) => kindOf(word) === kind);
    rows[kind] = told
      ? `${outcome} IN (${told})${event ? ` AND ${event} IS NULL` : ""}`
      : word && `${event} = ${quoted(word)}`;
  }
  // Commits without the rows that show their records would all look lost.
  if (!rows.write || !rows.store) delete rows["commit-acked"];
  if (txn === undefined) delete rows["commit-unknown"];
  return rows;
}

function kindOf(word: string): string | undefined {
  if (FAILURE_WORDS.test(word)) return undefined;
  return Object.entries(EVENT_WORDS).find(([, words]) => words.test(word))?.[0];
}

/** Whatever a column is called: has it words for records that are written and stored? */
function namesEvents({ examples }: Column): boolean {
  const kinds = examples.filter((text) => /^[\w.-]+$/.test(text)).map(kindOf);
  return kinds.includes("write") && kinds.includes("store");
}

/** Of the columns with a few texts, the one that most rows have, and then the one with the most. */
function wordiest(fields: readonly Field[]): Field | undefined {
  return fields.filter(({ hasWords, examples }) => hasWords && examples.length > 1)
    .sort((a, b) => b.filled - a.filled || b.examples.length - a.examples.length)[0];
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

/** Numbers that are further apart, in seconds, are no times of one run: checksums, perhaps. */
const LONGEST_RUN = 30 * 24 * 3600;

/** SQL for the timestamp that a field holds, if it seems to hold one. */
function timestampOf({ name, type, sql, examples }: Field): string | undefined {
  const [example = ""] = examples;
  if (type.startsWith("TIMESTAMP")) return sql;
  if (type === "VARCHAR" && /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:[\d.]+(Z|[+-][\d:]+)?$/.test(example)) {
    return `${sql}::TIMESTAMPTZ`;
  }
  // The size of a time since 1970 tells its unit: these are the years 2001 to 2096.
  const zeros = [0, 3, 6, 9].find((zeros) => {
    const seconds = Number(example) / 10 ** zeros;
    return seconds >= 1e9 && seconds < 4e9;
  });
  if (zeros === undefined) return undefined;
  const span = (Math.max(...examples.map(Number)) - Math.min(...examples.map(Number))) /
    10 ** zeros;
  if (!TIME_NAME.test(name) && !(span > 0 && span < LONGEST_RUN)) return undefined;
  return `to_timestamp(${sql}::DOUBLE${zeros > 0 ? ` / 1e${zeros}` : ""})`;
}

/** SQL for the fields that name the record before a written one. */
function parentOf({ lsn, term, prev, prevTerm }: Guess): Record<string, string> {
  if (lsn === undefined) return { prev: "NULL" };
  if (term === undefined) return { prev: prev ?? `lag(${lsn}, 1, 0) OVER (ORDER BY ${lsn})` };
  const latestTerm = "(SELECT max(its_term) FROM written " +
    `WHERE its_index = ${lsn} - 1 AND its_term <= ${term})`;
  return { prev: prev ?? `${lsn} - 1`, pterm: prevTerm ?? latestTerm };
}

/** The kinds without which no commit can be checked, and what their rows say. */
const NEEDED_KINDS = {
  write: "a record is given its position",
  store: "a record is on the disk of a segment",
  "commit-acked": "a client is told of its commit",
} as const;

/** What could not be guessed. */
function gapsOf({ lsn, time, event = "...", rows }: Guess, areSeveral: boolean): string[] {
  const kinds = (Object.keys(NEEDED_KINDS) as (keyof typeof NEEDED_KINDS)[])
    .filter((kind) => !rows[kind])
    .map((kind) =>
      `under ${kind}, for false, the rows in which ${NEEDED_KINDS[kind]}: ${event} = '...'`
    );
  return [
    ...kinds,
    ...lsn ? [] : ["for NULL, the position of a record (lsn, scn) and of the one before (prev)"],
    ...areSeveral && !time
      ? ["a time, t, in each query: else the logs may interleave in any way"]
      : [],
    ...areSeveral ? ["under trace, as error, by how many microseconds clocks may differ"] : [],
  ];
}

function queriesFor(guess: Guess, areSeveral: boolean): string {
  const { rows, members, time, term, peer, seg = "file", lsn = "NULL" } = guess;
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
  const inTerm = term === undefined ? {} : { term };
  const record = term === undefined ? `${lsn}::VARCHAR` : `${term} || '/' || ${lsn}`;
  const txn = guess.txn === undefined ? record : `coalesce(${guess.txn}::VARCHAR, ${record})`;
  const write = {
    lsn,
    ...inTerm,
    pg: "'p0'",
    ...parentOf(guess),
    txn,
    cpl: "true",
    commit: "true",
  };
  const majority = `'${Math.floor(members.length / 2) + 1}/all'`;
  return [
    term && !guess.prevTerm &&
    `CREATE VIEW written AS SELECT ${term} AS its_term, ${lsn} AS its_index\n` +
      `FROM log WHERE ${rows.write ?? "false"};\n`,
    `-- trace\nSELECT ${term ? "true AS terms, " : ""}${
      areSeveral ? "'wall' AS clock, NULL AS error" : "'order' AS clock"
    };\n`,
    `-- group\nSELECT 'p0' AS pg, ${quoted(members.join())} AS members,\n` +
    `  ${majority} AS write, ${majority} AS read;\n`,
    query("write", write, rows.write),
    query("store", { seg, lsn, ...inTerm }, rows.store),
    rows.ack
      ? query("ack", { seg: peer!, lsn, scl: lsn, ...inTerm }, rows.ack)
      : areSeveral && QUICK_COMMITS,
    query("commit-acked", { txn, scn: lsn, ...inTerm }, rows["commit-acked"]),
    rows["commit-unknown"] && query("commit-unknown", { txn: guess.txn! }, rows["commit-unknown"]),
    "-- ignore\n-- All other rows. Narrow it to those that you know, so that a new kind is an error.\n" +
    `SELECT file, row FROM log\nWHERE (${[...selected].join("\n  OR ")}) IS NOT TRUE;\n`,
  ].filter(Boolean).join("\n");
}

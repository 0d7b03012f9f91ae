/**
 * The ways in which lists are stored in the table `lists`. All have the same columns: the primary key
 * `id`, the list's key `k`, the text `v`, and spare ones for changes of the schema. Two transactions
 * that append to one list write the same `id`, and so conflict at every level that forbids a lost update.
 *
 * The rows of undone work have negative keys. They are read with key 0, so that leftover rows show.
 *
 * @module
 */
import { wayFor } from "../define_store.ts";
import { attempt, columnOf, type SqlDialect, type SqlSession } from "./session.ts";

/** One way to store lists. A value is given as JSON. */
export interface Layout {
  /** The secondary indexes, each in the form `NAME ON lists (COLUMNS)`. */
  readonly indexes: readonly string[];
  /** The condition that selects the rows of some keys. */
  rowsOf(keys: readonly number[]): string;
  /** The condition that selects the rows of key 0, and those of undone work. */
  readonly firstRows: string;
  /** The statements that append a value to a list. It may read the list through the session. */
  append(session: SqlSession, append: Append, dialect: SqlDialect): Promise<string[]>;
}

/** An append. `text` is the value as JSON, with its padding. */
export interface Append {
  readonly key: number;
  readonly value: number;
  readonly text: string;
}

/** A row as an append leaves it. */
interface Row {
  readonly id: number;
  readonly text: string;
  readonly exists: boolean;
}

/** In the layouts with a row for each value, the first id of a key is the key times this stride. */
const STRIDE = 1000;

async function appendRow(this: Layout, session: SqlSession, append: Append, dialect: SqlDialect) {
  const { key, text } = append;
  const sql = `SELECT count(*) AS v FROM lists WHERE ${this.rowsOf([key])}`;
  const [length] = await columnOf(session, sql);
  return statementsFor({ id: key * STRIDE + Number(length), text, exists: false }, append, dialect);
}

/** The statements that write a row, in one of the store's ways. */
function statementsFor(
  row: Row,
  { key, value }: Append,
  { upsert, replace }: SqlDialect,
): string[] {
  const into = (v: string) => `INTO lists (id, k, v) VALUES (${row.id}, ${key}, '${v}')`;
  const update = `UPDATE lists SET v = '${row.text}' WHERE id = ${row.id}`;
  const plain = row.exists
    ? { name: "update", statements: [update] }
    : { name: "insert", statements: [`INSERT ${into(row.text)}`] };
  const inTwoSteps = [`INSERT ${into("unfinished")}`, update];
  return wayFor(value, [
    plain,
    row.exists ? plain : { name: "insert, then update", statements: inTwoSteps },
    upsert ? { name: "upsert", statements: [`INSERT ${into(row.text)} ${upsert}`] } : plain,
    replace ? { name: "replace", statements: [`${replace} ${into(row.text)}`] } : plain,
  ]).statements;
}

const among = (column: string, keys: readonly number[]) =>
  keys.length === 1 ? `${column} = ${keys[0]}` : `${column} IN (${keys.join(", ")})`;

/** The layouts by name. */
export const LAYOUTS = {
  /** A row for each value, found by a range of the primary key. */
  rows: {
    indexes: [],
    rowsOf: (keys) =>
      keys.map((key) => `id >= ${key * STRIDE} AND id < ${(key + 1) * STRIDE}`).join(" OR "),
    firstRows: `id < ${STRIDE}`,
    append: appendRow,
  },
  /** One row for each list, which an append overwrites. */
  value: {
    indexes: [],
    rowsOf: (keys) => among("id", keys),
    firstRows: "id <= 0",
    async append(session, append, dialect) {
      const old = await columnOf(session, `SELECT v FROM lists WHERE id = ${append.key}`);
      const row = { id: append.key, text: [...old, append.text].join(), exists: old.length > 0 };
      return statementsFor(row, append, dialect);
    },
  },
  /** A row for each value, found by a secondary index. */
  index: {
    indexes: ["lists_by_key ON lists (k)"],
    rowsOf: (keys) => among("k", keys),
    firstRows: "k <= 0",
    append: appendRow,
  },
} as const satisfies Readonly<Record<string, Layout>>;

/** The name of a layout. */
export type LayoutName = keyof typeof LAYOUTS;

/** The statement that creates the table, unless it exists. `text` is the SQL type of `v`. */
export function tableStatement(text = "TEXT"): string {
  const columns = "spare1 INTEGER DEFAULT 1, id INTEGER PRIMARY KEY, k INTEGER NOT NULL, " +
    `spare2 INTEGER DEFAULT 2, v ${text} NOT NULL`;
  return `CREATE TABLE IF NOT EXISTS lists (${columns})`;
}

/** Creates the table of a layout and its indexes, unless they exist. */
export async function createTable(
  session: SqlSession,
  layout: Layout,
  text?: string,
): Promise<void> {
  await session.query(tableStatement(text));
  for (const index of layout.indexes) {
    try {
      await session.query(`CREATE INDEX IF NOT EXISTS ${index}`);
    } catch (error) {
      // MySQL has no `IF NOT EXISTS` for an index.
      if (!await attempt(session, `CREATE INDEX ${index}`)) throw error;
    }
  }
}

/** The query for the rows of a list, in order. */
export function queryOfList(layout: Layout, key: number): string {
  return `SELECT v FROM lists WHERE ${
    key === 0 ? layout.firstRows : layout.rowsOf([key])
  } ORDER BY id`;
}

const isValue = (value: unknown): value is number | string =>
  Number.isInteger(value) || typeof value === "string" && !/^\d+$/.test(value);

/** The values in some rows. A row without a value, such as a `NULL`, is kept, and counts as corrupt. */
export function valuesIn(texts: readonly string[]): (number | string)[] {
  return texts.flatMap((text): (number | string)[] => {
    try {
      const values: unknown[] = JSON.parse(`[${text}]`);
      return values.length > 0 && values.every(isValue) ? values : [text];
    } catch {
      return [text];
    }
  });
}

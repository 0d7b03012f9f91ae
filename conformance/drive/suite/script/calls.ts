/**
 * Writes out a transaction, a read and a maintenance as lines of a script: as calls of a store's own
 * functions, or as SQL.
 *
 * @module
 */
import type { HistoryEvent, Scalar, Step } from "../../../../spec/history/mod.ts";
import { createTable, type Layout, queryOfList } from "../../api/sql/layouts.ts";
import { Lists, undoneWorkOf } from "../../api/sql/lists.ts";
import type { SqlSession } from "../../api/sql/session.ts";
import type { Values } from "../../run/workload/values.ts";

/** A connection of a script, and a volume. */
export interface Place {
  readonly connection: string;
  readonly volume: string;
}

/** A step of a transaction, with the values that its key may have before it. */
export type StepOnList = readonly [step: Step, before: readonly Scalar[]];

/** The lines for one sort of store. */
export interface Calls {
  transaction(place: Place, steps: readonly StepOnList[]): string[] | Promise<string[]>;
  /** An expression for the list of a key. */
  read(place: Place, key: Scalar): string;
  operation(place: Place, event: HistoryEvent): string[] | Promise<string[]>;
}

function callOf({ connection }: Place, { f, volume, mark, as, operation, kind }: HistoryEvent) {
  const name = operation ?? kind;
  const callee = `store.${f === "maintain" ? "maintenance" : f}${name ? `["${name}"]` : ""}`;
  const request = Object.entries({ volume, mark, as, operation, kind })
    .flatMap(([field, value]) => value === undefined ? [] : `${field}: "${value}"`);
  return [`await ${callee}(${connection}, { ${request.join(", ")} });`];
}

function paddedOf(value: Scalar, values: Values): string | undefined {
  const size = values.sizeOf(value);
  return size === undefined ? undefined : `padded(${value}, ${size})`;
}

/** The calls of a store of `defineStore`. */
export function plainCalls(values: Values): Calls {
  const operationOf = ([[kind, key, value], before]: StepOnList) => {
    const textOf = (one: Scalar) => paddedOf(one, values) ?? one;
    const fields = kind === "overwrite"
      ? [value, `JSON.stringify([${[...before, value].map(textOf).join(", ")}])`]
      : kind === "append"
      ? [value, paddedOf(value, values) ?? []].flat()
      : [];
    return `["${kind}", ${[key, ...fields].join(", ")}]`;
  };
  const transact = ({ connection, volume }: Place, operations: readonly string[]) =>
    `await store.transact(${connection}, [${operations.join(", ")}], { volume: "${volume}" })`;
  return {
    transaction: (place, steps) => [`${transact(place, steps.map(operationOf))};`],
    read: (place, key) => `(${transact(place, [`["read", ${key}]`])})[0]`,
    operation: callOf,
  };
}

/** Runs work on a session that only records its statements. `answer` gives the column of a query. */
async function statementsOf(
  work: (session: SqlSession) => Promise<unknown>,
  answer: (query: string) => readonly unknown[] = () => [],
): Promise<string[]> {
  const statements: string[] = [];
  const query = (sql: string) => {
    statements.push(sql);
    if (sql.includes("THEN NULL")) throw new Error("the column is NOT NULL");
    return answer(sql).map((v) => ({ v }));
  };
  await work({ query, close() {} });
  return statements;
}

/** The statements that create the table of a layout, as templates that use the variable `text`. */
export function schemaOf(layout: Layout): Promise<string[]> {
  return statementsOf((session) => createTable(session, layout, "${text}"));
}

/** The script's name for the statement that begins a write. */
const BEGIN = "${BEGIN}";

/** The calls of a store of `defineSqlStore`. */
export function sqlCalls(values: Values, layout: Layout): Calls {
  const textOf = (value: Scalar) => {
    const padded = paddedOf(value, values);
    return padded === undefined ? `${value}` : `"\${${padded}}"`;
  };
  const linesOf = (
    helper: string,
    { connection, volume }: Place,
    statements: readonly string[],
  ) => [
    `await ${helper}(${connection}, "${volume}", [`,
    ...statements.map((sql) => `  \`${sql}\`,`),
    "]);",
  ];
  const statementsOfStep = ([[kind, name, value], before]: StepOnList) => {
    const key = Number(name);
    if (kind === "delete") return [`DELETE FROM lists WHERE ${layout.rowsOf([key])}`];
    if (kind !== "append") return [queryOfList(layout, key)];
    const old = before.length > 0 ? [before.map(textOf).join()] : [];
    const answer = (query: string) => query.includes("count(*)") ? [before.length] : old;
    const append = { key, value: Number(value), text: textOf(value) };
    const work = async (session: SqlSession) => {
      for (const sql of await layout.append(session, append, {})) session.query(sql);
    };
    return statementsOf(work, answer);
  };
  return {
    async transaction(place, steps) {
      const statements = await Promise.all(steps.map(statementsOfStep));
      return linesOf("sql", place, [BEGIN, ...statements.flat(), "COMMIT"]);
    },
    read: ({ connection, volume }, key) =>
      `await list(${connection}, "${volume}", "${queryOfList(layout, Number(key))}")`,
    async operation(place, event) {
      const [, undone] =
        Object.entries(undoneWorkOf({})).find(([name]) => name === event.operation) ?? [];
      if (undone === undefined) return callOf(place, event);
      const work = (session: SqlSession) =>
        undone(new Lists(session, layout, { beginWrite: BEGIN }));
      return linesOf(
        "attempt",
        place,
        await statementsOf(work, () => ["(SELECT max(id) FROM lists)"]),
      );
    },
  };
}

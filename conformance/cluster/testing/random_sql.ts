/**
 * Random statements on three tables, which split pages, overflow them, free them and roll back.
 *
 * @module
 */

type Below = (limit: number) => number;

const textOf = (below: Below, length: number) =>
  Array.from({ length }, () => below(36).toString(36)).join("");

function randomChange(below: Below, table: string): string {
  const id = below(400);
  const row = () =>
    `(${below(400)}, ${below(50)}, '${textOf(below, below(5) > 0 ? below(200) : 6000)}')`;
  const changes = [
    `insert into ${table} values ${row()}`,
    `insert or replace into ${table} values ${row()}, ${row()}, ${row()}, ${row()}`,
    `insert or ignore into ${table} select id + 7, k, v from t${below(3)} where id < ${id}`,
    `update ${table} set v = substr(v || '${textOf(below, 30)}', ${below(40)}) where k < ${
      below(50)
    }`,
    `update ${table} set id = id + 1 where k = ${below(50)}`,
    `delete from ${table} where id between ${id} and ${id + below(60)}`,
  ];
  return changes[below(changes.length)]!;
}

/** One transaction. It may fail, as on a table that does not exist. */
export function randomStatement(below: Below): string {
  const table = `t${below(3)}`;
  const change = () => randomChange(below, table);
  const roll = below(100);
  if (roll < 2) return "vacuum";
  if (roll < 4) return `drop table ${table}`;
  if (roll < 20) return `create table ${table} (id integer primary key, k integer, v text)`;
  if (roll < 26) {
    return below(2) > 0 ? `create index i${table} on ${table} (k, v)` : `drop index i${table}`;
  }
  if (roll < 34) return `begin; ${change()}; ${change()}; ${below(2) > 0 ? "commit" : "rollback"}`;
  if (roll < 40) return `begin; ${change()}; savepoint s; ${change()}; rollback to s; commit`;
  return change();
}

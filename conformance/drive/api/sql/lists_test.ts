import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { DatabaseSync } from "node:sqlite";
import { Rejected } from "../define_store.ts";
import { type Layout, LAYOUTS } from "./layouts.ts";
import { Lists, undoneWorkOf } from "./lists.ts";

/** A table in SQLite's memory with three keys. `rewritten` changes each later statement. */
async function filled(layout: Layout, rewritten = (sql: string) => sql): Promise<Lists> {
  const database = new DatabaseSync(":memory:");
  const on = (change: typeof rewritten) =>
    new Lists({ query: (sql) => database.prepare(change(sql)).all(), close() {} }, layout, {});
  const lists = on((sql) => sql);
  await lists.create();
  await lists.transact([["append", 0, 1], ["append", 1, 11, "11:x"], ["append", 0, 12]]);
  await lists.transact([["append", 2, 13]]);
  return on(rewritten);
}

const CONTENTS = [[1, 12], ["11:x"], [13]];
const contentsOf = (lists: Lists) => lists.transact([["read", 0], ["read", 1], ["read", 2]]);

/** For each kind of undone work, a store that keeps some of that work. */
const KEEPING: Readonly<Record<string, (sql: string) => string>> = {
  rollback: (sql) => sql.replace(/^ROLLBACK$/, "COMMIT"),
  savepoint: (sql) => sql.replace("ROLLBACK TO", "RELEASE"),
  "failed-statement": (sql) => sql.replace("UPDATE", "UPDATE OR FAIL"),
  "schema-change": (sql) => sql.includes("DROP COLUMN") ? "DELETE FROM lists WHERE k = 2" : sql,
};

for (const [name, layout] of Object.entries(LAYOUTS)) {
  describe(`the SQL layout "${name}" stores lists`, () => {
    it(`in the layout "${name}", a delete removes only its keys, which can be written again`, async () => {
      const lists = await filled(layout);
      assertEquals(await contentsOf(lists), CONTENTS);
      await lists.transact([["delete", 0], ["delete", 2]]);
      await lists.transact([["append", 0, 14]]);
      assertEquals(await contentsOf(lists), [[14], ["11:x"], []]);
    });

    it(`in the layout "${name}", rows that an undone insert leaves behind are read with key 0`, async () => {
      const onlyInserting = (sql: string) =>
        /^(UPDATE|DELETE)/.test(sql) ? "SELECT 1" : KEEPING.rollback!(sql);
      const lists = await filled(layout, onlyInserting);
      await lists.rollBack();
      const [first] = await contentsOf(lists);
      assert(first!.length > CONTENTS[0]!.length, `${first}`);
    });

    for (const [work, run] of Object.entries(undoneWorkOf({}))) {
      it(`in the layout "${name}", the work "${work}" shows only in a store that keeps it`, async () => {
        const correct = await filled(layout);
        await run(correct);
        assertEquals(await contentsOf(correct), CONTENTS);
        const keeping = await filled(layout, KEEPING[work]);
        await run(keeping);
        assert(JSON.stringify(await contentsOf(keeping)) !== JSON.stringify(CONTENTS));
      });
    }
  });
}

Deno.test("a SQL transaction is rejected after a rollback, and unknown after an error of its commit", async () => {
  const errorAt = async (word: string) => {
    const lists = await filled(LAYOUTS.rows, (sql) => sql.replace(word, "WRONG"));
    return await assertRejects(() => lists.transact([["append", 0, 14]]));
  };
  assert(await errorAt("INSERT") instanceof Rejected);
  assert(!(await errorAt("COMMIT") instanceof Rejected));
});

Deno.test("a change of the schema drops a column that is not the last, and leaves its changes", async () => {
  const lists = await filled(LAYOUTS.rows);
  const namesIn = async (pragma: string) =>
    (await lists.session.query(`PRAGMA ${pragma}(lists)`) as { name: string }[]).map(({ name }) =>
      name
    );
  await lists.changeSchema();
  assertEquals(await namesIn("table_info"), ["id", "k", "spare1", "v", "spare2", "spare3"]);
  await lists.changeSchema();
  assertEquals(await namesIn("table_info"), ["id", "k", "v", "spare1", "spare2", "spare3"]);
  assertEquals(await namesIn("index_list"), ["lists_spare"]);
  assertEquals(await contentsOf(lists), CONTENTS);
});

Deno.test("the appends of a run mix insert, update, and the upsert and replace of a dialect", async () => {
  const database = new DatabaseSync(":memory:");
  const used = new Set<string | undefined>();
  const query = (sql: string) => {
    used.add(/ON CONFLICT|REPLACE|UPDATE lists/.exec(sql)?.[0]);
    return database.prepare(sql).all();
  };
  const dialect = { upsert: "ON CONFLICT (id) DO UPDATE SET v = excluded.v", replace: "REPLACE" };
  const lists = new Lists({ query, close() {} }, LAYOUTS.value, dialect);
  await lists.create();
  const values = Array.from({ length: 20 }, (_, nth) => 6 * nth + 6);
  for (const value of values) await lists.transact([["append", 1, value]]);
  assertEquals(await lists.transact([["read", 1]]), [values]);
  assertEquals(used, new Set([undefined, "ON CONFLICT", "REPLACE", "UPDATE lists"]));
});

Deno.test("a SQL session that returns its rows as arrays is refused before the first transaction", async () => {
  const lists = new Lists({ query: () => [[1]], close() {} }, LAYOUTS.rows, {});
  await assertRejects(() => lists.create(), TypeError, "an object for each row");
});

describe("the SQL layout with an index creates that index", () => {
  /** Creates the table in a store that rejects some statements, and returns its indexes. */
  async function indexesWithout(rejected: RegExp) {
    const database = new DatabaseSync(":memory:");
    const query = (sql: string) => database.prepare(sql.replace(rejected, "unsupported")).all();
    await new Lists({ query, close() {} }, LAYOUTS.index, {}).create();
    return query("PRAGMA index_list(lists)").map(({ name }) => name);
  }

  it("a store without CREATE INDEX IF NOT EXISTS gets the index", async () => {
    assertEquals(await indexesWithout(/INDEX IF NOT EXISTS/), ["lists_by_key"]);
  });

  it("a store without CREATE INDEX reports its error", async () => {
    await assertRejects(() => indexesWithout(/CREATE INDEX/), Error, "unsupported");
  });
});

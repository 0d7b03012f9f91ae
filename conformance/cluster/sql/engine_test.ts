import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { setTimeout as sleep } from "node:timers/promises";
import pWaitFor from "p-wait-for";
import { REAL_CLOCK } from "../platform/real.ts";
import { SqlEngine, warmUp } from "./engine.ts";
import { SqlError } from "./errors.ts";
import { InstancePool } from "./instance.ts";
import type { SqliteSession, StatementResult } from "./session.ts";
import { splitStatements } from "./statements.ts";
import type { SqliteValue } from "./values.ts";
import { MemoryStorage } from "./testing/memory_storage.ts";

const pool = new InstancePool(REAL_CLOCK);

const NUMBERS = "with recursive n(i) as (select 1 union all select i + 1 from n)";

/** Runs statements, and returns the answer to the last. */
async function run(
  session: SqliteSession,
  sql: string,
  ...parameters: SqliteValue[]
): Promise<StatementResult> {
  let answer: StatementResult | undefined;
  for (const statement of splitStatements(sql)) answer = await session.run(statement, parameters);
  return answer!;
}

async function keys(session: SqliteSession): Promise<number[]> {
  const { rows } = await run(session, "select k from t order by k");
  return rows.map(([k]) => Number(k));
}

async function failure(answer: Promise<unknown>): Promise<string> {
  return (await assertRejects(() => answer, SqlError)).code;
}

async function isPending(promise: Promise<unknown>): Promise<boolean> {
  return await Promise.race([promise.then(() => false, () => false), sleep(10, true)]);
}

/** Waits until storage has been given `count` writes. A busy machine can take long for a statement. */
async function untilWrites(storage: MemoryStorage, count: number): Promise<void> {
  await pWaitFor(() => storage.writes >= count, { interval: 10, timeout: 10_000 });
  assertEquals(storage.writes, count);
}

/** An engine with the empty table `t`, and three sessions. */
async function start() {
  const storage = new MemoryStorage();
  const engine = new SqlEngine(storage, pool);
  const [a, b, c] = await Promise.all([engine.connect(), engine.connect(), engine.connect()]);
  await run(a, "create table t (k integer primary key, v)");
  return { storage, engine, a, b, c };
}

describe("splitStatements", () => {
  it("ignores the semicolons in strings, comments and triggers", () => {
    const sql = `; select ';' -- ;\n; /* ; */ with x as (select 1) delete from t; end;
      create temp trigger g after insert on t begin select case 1 when 1 then 2 end; end;
      rollback to s`;
    const commands = splitStatements(sql).map(({ command }) => command);
    assertEquals(commands, ["SELECT", "DELETE", "COMMIT", "CREATE TRIGGER", "ROLLBACK TO"]);
  });
});

describe("a session", () => {
  it("binds parameters by number, and returns every value unchanged", async () => {
    await warmUp(pool);
    const { a } = await start();
    const values = [2n ** 63n - 1n, -(2n ** 53n) - 1n, 1.5, "é\0x", "", new Uint8Array(), null];
    const { rows } = await run(a, "select $7, $6, $5, $4, $3, $2, $1", ...values);
    assertEquals(rows, [values.toReversed()]);
  });

  it("gives SQLite's errors their SQLSTATEs, and refuses what would bypass storage", async () => {
    const { a } = await start();
    await run(a, "create table u (k not null unique check (k > 0), t references t)");
    const codes = {
      "insert into u (k) values (1), (1)": "23505",
      "insert into u (k) values (null)": "23502",
      "insert into u (k) values (0)": "23514",
      "insert into u values (1, 9)": "23503",
      "selec 1": "42601",
      "select * from missing": "42P01",
      "select missing from t": "42703",
      "select $1": "42P02",
      "attach '' as x": "0A000",
      "vacuum into 'copy'": "0A000",
      "pragma journal_mode = wal": "0A000",
      "pragma main.page_size(512)": "0A000",
      [`${NUMBERS} select zeroblob(1e7) from n`]: "54000",
    };
    for (const [sql, code] of Object.entries(codes)) {
      assertEquals(await failure(run(a, sql)), code, sql);
    }
  });

  it("survives a spilled rollback and a VACUUM when no page is cached", async () => {
    const { storage, a, b } = await start();
    storage.slowness = () => Promise.resolve();
    const fill = `${NUMBERS} insert into t select i, randomblob(3000) from n limit 200`;
    await run(a, `pragma cache_size = 10; begin; ${fill}; rollback`);
    assertEquals(storage.writes, 1);
    await run(a, `${fill}; delete from t where k > 2; vacuum; insert into t values (3, 0)`);
    assertEquals(await keys(b), [1, 2, 3]);
    assertEquals((await run(b, "pragma integrity_check")).rows, [["ok"]]);
    assertEquals((await run(b, "pragma page_count")).rows, [[4n]]);
    assertEquals(storage.openViews, 0);
  });

  it("leaves no effect of an INSERT OR FAIL that fails", async () => {
    const { a, b } = await start();
    assertEquals(await failure(run(a, "insert or fail into t (k) values (1), (1)")), "23505");
    await run(b, "insert into t (k) values (2)");
    assertEquals(await keys(a), [2]);
  });

  it("sees another session's change of the schema", async () => {
    const { a, b } = await start();
    await run(b, "alter table t add column w");
    assertEquals((await run(a, "insert into t values (1, 2, 3)")).changes, 1);
  });

  it("accepts only a rollback after an error in a transaction", async () => {
    const { a } = await start();
    await failure(run(a, "begin; insert into t (k) values (1); savepoint s; selec"));
    assertEquals(await failure(keys(a)), "25P02");
    await run(a, "rollback to s");
    assertEquals(await keys(a), [1]);
    await failure(run(a, "insert or rollback into t (k) values (1)"));
    assertEquals((await run(a, "commit")).command, "ROLLBACK");
    assertEquals(await keys(a), []);
  });

  it("ends a transaction whose COMMIT fails", async () => {
    const { a, b } = await start();
    await run(a, "create table u (k references t deferrable initially deferred)");
    assertEquals(await failure(run(a, "begin; insert into u values (1); commit")), "23503");
    assertEquals(a.status, "idle");
    await run(b, "insert into t (k) values (1)");
  });

  it("lets timers run during a long statement, and can cancel the statement", async () => {
    const { a } = await start();
    const endless = failure(run(a, `${NUMBERS} insert into t (k) select max(i) from n`));
    await sleep(50);
    a.cancel();
    assertEquals(await endless, "57014");
    assertEquals(await keys(a), []);
  });
});

describe("durability", () => {
  it("delays the answers to commits, but not the next commit", async () => {
    const { storage, a, b } = await start();
    storage.hold();
    const answers = [a, b].map((session) => run(session, "insert into t (v) values (0)"));
    await untilWrites(storage, 3);
    assert(await isPending(Promise.race(answers)));
    storage.release();
    await Promise.all(answers);
  });

  for (const sql of ["select * from t", "insert into t (k) values (1)", "begin; delete from t"]) {
    it(`delays the answer to "${sql}", which rests on another session's commit`, async () => {
      const { storage, a, b } = await start();
      storage.hold();
      const insert = run(a, "insert into t (k) values (1)");
      await untilWrites(storage, 2);
      assert(await isPending(run(b, sql)));
      storage.release();
      await insert;
    });
  }

  it("is unknown only for a commit that was in flight when storage closed", async () => {
    const { storage, engine, a, b, c } = await start();
    storage.hold();
    const answers = [failure(run(a, "insert into t (k) values (1)")), failure(keys(b))];
    await untilWrites(storage, 2);
    storage.close("a newer writer took over");
    assertEquals(await Promise.all(answers), ["40003", "57P01"]);
    assertStringIncludes(c.ended.reason.message, "a newer writer took over");
    assertEquals(await failure(engine.connect()), "57P01");
  });
});

describe("the write lock", () => {
  it("makes writers wait in order for a transaction, and lets readers pass", async () => {
    const { a, b, c } = await start();
    await run(a, "begin; insert into t (v) values ('a')");
    assertEquals(await keys(c), []);
    const second = run(b, "insert into t (v) values ('b')");
    assert(await isPending(second));
    const third = run(c, "begin immediate; insert into t (v) values ('c'); commit");
    await Promise.all([run(a, "commit"), second, third]);
    assertEquals((await run(a, "select v from t")).rows, [["a"], ["b"], ["c"]]);
  });

  it("times out, and is released with a rollback when its holder closes", async () => {
    const { storage, engine, a } = await start();
    const b = await engine.connect();
    b.timeouts.lock = 20;
    await run(a, "begin; insert into t (k) values (1)");
    assertEquals(await failure(run(b, "delete from t")), "55P03");
    await a.close();
    await run(b, "insert into t (k) values (2)");
    assertEquals(await keys(b), [2]);
    assertEquals(storage.openViews, 0);
  });
});

describe("a transaction that has only read", () => {
  it("blocks no writer, and keeps its snapshot", async () => {
    const { a, b } = await start();
    await run(a, "begin; select * from t");
    await run(b, "insert into t (k) values (1)");
    assertEquals(await keys(a), []);
    await run(a, "commit");
    assertEquals(await keys(a), [1]);
  });

  it("can write after a commit that has not changed what it has read", async () => {
    const { a, b } = await start();
    await run(a, "begin; savepoint s; create temp table own (k); select * from t where k = 2");
    await run(b, "insert into t (k) values (1)");
    await run(
      a,
      "insert into t (k) select max(k) + 1 from t; select * from own; release s; commit",
    );
    assertEquals(await keys(b), [1, 2]);
  });

  it("cannot write after a commit that has changed what it has read, and releases the lock", async () => {
    const { a, b, storage } = await start();
    await run(a, "begin; select count(*) from t");
    await run(b, "insert into t (k) values (1)");
    assertEquals(await failure(run(a, "insert into t (k) values (2)")), "40001");
    await run(b, "insert into t (k) values (3)");
    assertEquals((await run(a, "commit")).command, "ROLLBACK");
    assertEquals([await keys(a), storage.openViews], [[1, 3], 0]);
  });
});

describe("an engine", () => {
  it("serves other sessions while one waits for a page", async () => {
    const { storage, a, b } = await start();
    const page = Promise.withResolvers<void>();
    const request = Promise.withResolvers<void>();
    storage.slowness = () => {
      request.resolve();
      return page.promise;
    };
    const slow = keys(a);
    await request.promise;
    assert(await isPending(slow));
    storage.slowness = undefined;
    await run(b, "insert into t (k) values (1)");
    page.resolve();
    assertEquals(await slow, []);
  });

  it("on a replica keeps a read point for each transaction, and rejects writes", async () => {
    const { storage, a } = await start();
    const replica = new SqlEngine(new MemoryStorage(storage), pool);
    const [early, late] = await Promise.all([replica.connect(), replica.connect()]);
    await run(early, "begin; select * from sqlite_schema");
    await run(a, "insert into t (k) values (1)");
    assertEquals(await keys(early), []);
    assertEquals(await keys(late), [1]);
    assertEquals(await failure(run(late, "delete from t")), "25006");
    assertEquals(await failure(run(late, "begin immediate")), "25006");
    assertEquals(late.status, "idle");
  });

  it("ends only the session in which SQLite's stack has overflowed", async () => {
    const { engine, a, b } = await start();
    assertEquals(await failure(run(a, `select 1${"+k".repeat(100_000)} from t`)), "XX000");
    assert(a.ended.aborted);
    assertEquals(await keys(b), []);
    assertEquals(await keys(await engine.connect()), []);
  });
});

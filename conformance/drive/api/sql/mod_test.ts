import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { ListOperation } from "../adapter.ts";
import { type Cluster, type Node, Rejected, type ServerStore } from "../define_store.ts";
import { defineSqlStore, type ServerSqlStore } from "./mod.ts";

/** A SQL server of one node that answers every statement with no rows. A restart breaks its sessions. */
function server() {
  const state = { isUp: true, restarts: 0, sessions: 0, conflicts: 0, conflictAt: "UPDATE" };
  const store = defineSqlStore({
    name: "server",
    start: () => ["true"],
    connect() {
      if (!state.isUp) throw new Error("connection refused");
      const { restarts } = state;
      state.sessions++;
      const query = (sql: string) => {
        if (state.restarts !== restarts) throw new Error("broken pipe");
        if (state.conflicts === 0 || !sql.startsWith(state.conflictAt)) return [];
        state.conflicts--;
        throw new Error("could not serialize access");
      };
      return { query, close() {} };
    },
  }) as unknown as ServerStore;
  const node = { name: "n1" } as Node;
  const findSpare = () => Promise.resolve(undefined);
  const cluster = { nodes: [node], variant: { layout: "rows" }, findSpare } as unknown as Cluster;
  const request = { cluster, volume: "v1" } as never;
  const read = async () => await store.transact(node, [["read", 0]], request);
  const rollBack = async () => await store.maintenance!.rollback!(cluster, request);
  const savepoint = async () => await store.maintenance!.savepoint!(cluster, request);
  return { state, read, rollBack, savepoint };
}

describe("the sessions on a SQL server are used again until they break", () => {
  it("a transaction that gets no session is rejected, and not unknown", async () => {
    const { state, read } = server();
    state.isUp = false;
    await assertRejects(read, Rejected, "connection refused");
  });

  it("one broken session closes the other idle sessions", async () => {
    const { state, read } = server();
    await Promise.all([read(), read()]);
    await read();
    assertEquals(state.sessions, 2);
    state.restarts++;
    await assertRejects(read, Error, "broken pipe");
    assertEquals(await read(), [[]]);
  });

  it("maintenance after a restart gets a new session", async () => {
    const { state, read, rollBack } = server();
    await read();
    state.restarts++;
    await rollBack();
    assertEquals(state.sessions, 2);
  });
});

it("a new session rolls back the prepared transactions that have ended, and not the pending one", async () => {
  const statements: string[] = [];
  const query = (sql: string) => {
    statements.push(sql);
    return [];
  };
  const store = defineSqlStore({
    name: "server",
    start: () => ["true"],
    dialect: { twoPhase: "xa" },
    connect: () => ({ query, close() {} }),
  }) as unknown as ServerStore;
  const node = { name: "n1" } as Node;
  const cluster = {
    nodes: [node],
    variant: { layout: "rows" },
    findSpare() {},
  } as unknown as Cluster;
  const request = { cluster, volume: "v1", operations: [], commits: true } as never;
  await store.prepare!(cluster, request);
  await store.finish!(cluster, request);
  await store.prepare!(cluster, request);
  statements.length = 0;
  await store.transact(node, [["read", 0]], request);
  assertEquals(statements.filter((sql) => sql.startsWith("XA")), ["XA ROLLBACK 'held0'"]);
});

it("maintenance on a SQL server follows a failover, although nothing was committed since", async () => {
  const nodes = ["n1", "n2"].map((name) => ({ name } as Node));
  let writer = "n1";
  const connected: string[] = [];
  const store = defineSqlStore({
    name: "primary and standby",
    start: () => ["true"],
    writer: () => writer,
    connect({ name }) {
      connected.push(name);
      return { query: () => [], close() {} };
    },
  }) as unknown as ServerStore;
  const cluster = { nodes, variant: { layout: "rows" }, findSpare() {} } as unknown as Cluster;
  const request = { cluster, volume: "v1" } as never;
  await store.transact(nodes[0]!, [["delete", 0]], request);
  writer = "n2";
  await store.maintenance!.rollback!(cluster, request);
  assertEquals(connected, ["n1", "n2"]);
});

describe("a SQL server chooses the session and the statements of each transaction", () => {
  /** Two nodes that log each session and statement, and never answer a `DELETE` until closed. */
  function logging(fields: Partial<ServerSqlStore> = {}) {
    const log: string[] = [];
    const state = { isOpen: true };
    const store = defineSqlStore({
      name: "logging",
      start: () => ["true"],
      connect({ name }) {
        log.push(`connect ${name}`);
        const closed = Promise.withResolvers<never>();
        closed.promise.catch(() => {});
        return {
          query(sql) {
            log.push(sql);
            return /^(DELETE|ROLLBACK)/.test(sql) ? closed.promise : [];
          },
          close: () => closed.reject(new Error("closed")),
          isOpen: () => state.isOpen,
        };
      },
      ...fields,
    }) as unknown as ServerStore;
    const nodes = ["n1", "n2"].map((name) => ({ name } as Node));
    const cluster = { nodes, variant: { layout: "rows" } };
    const transact = async (options = {}, operations: ListOperation[] = [["read", 0]]) =>
      await store.transact(nodes[0]!, operations, { cluster, volume: "v1", ...options } as never);
    const connected = () => log.filter((line) => line.startsWith("connect"));
    return { log, state, transact, connected };
  }

  it("each named connection to a SQL server has sessions of its own", async () => {
    const { transact, connected } = logging();
    for (const connection of ["a", "b", "a"]) await transact({ connection });
    assertEquals(connected().length, 2);
  });

  it("a session that is known to be lost is not used again", async () => {
    const { state, transact, connected } = logging();
    await transact();
    state.isOpen = false;
    await transact();
    assertEquals(connected().length, 2);
  });

  it("a transaction that is given up closes its session", async () => {
    const { transact } = logging();
    const signal = AbortSignal.timeout(10);
    await assertRejects(() => transact({ signal }, [["delete", 0]]), Error, "closed");
  });

  it("`route` chooses the node of a transaction, but not of a replica read", async () => {
    const { transact, connected } = logging({ route: (_, __, { nodes }) => nodes[1]! });
    await transact();
    await transact({ replica: true });
    assertEquals(connected(), ["connect n2", "connect n1"]);
  });

  it("`readReplica` may reject a replica read after it has run", async () => {
    const { transact, log } = logging({
      readReplica: (_, read) => read().then(() => Promise.reject(new Rejected("not durable"))),
    });
    await transact();
    await assertRejects(() => transact({ replica: true }), Rejected, "not durable");
    assertEquals(log.filter((line) => line === "COMMIT").length, 2);
  });

  it("a dialect's `begin` gets each key of a transaction once, in ascending order", async () => {
    const { transact, log } = logging({ dialect: { begin: ({ keys }) => [`LOCK ${keys}`] } });
    await transact({}, [["read", 10], ["read", 9], ["read", 10]]);
    assertEquals(log[1], "LOCK 9,10");
  });
});

describe("undone work on a SQL server is repeated after a conflict", () => {
  it("a large rollback succeeds after five conflicts", async () => {
    const { state, rollBack } = server();
    state.conflicts = 5;
    await rollBack();
    assertEquals(state.conflicts, 0);
  });

  it("work with a savepoint succeeds after its commit has conflicted", async () => {
    const { state, savepoint } = server();
    Object.assign(state, { conflicts: 2, conflictAt: "COMMIT" });
    await savepoint();
    assertEquals(state.conflicts, 0);
  });

  it("a large rollback that always conflicts is rejected with the server's error", async () => {
    const { state, rollBack } = server();
    state.conflicts = Infinity;
    await assertRejects(rollBack, Rejected, "could not serialize");
  });
});

describe("a SQL store with wrong layouts is rejected", () => {
  const withLayout = (layout: unknown) => () =>
    defineSqlStore({ name: "", connect: () => Promise.reject(), variants: { layout } as never });

  it("a SQL store with an unknown layout is given the names of the layouts", () => {
    assertThrows(withLayout(["row"]), TypeError, "rows,value,index");
  });

  it("a SQL store with one layout in place of a list is told so", () => {
    assertThrows(withLayout("rows"), TypeError, "must be a list");
  });
});

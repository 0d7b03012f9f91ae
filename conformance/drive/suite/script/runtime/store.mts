// What the store's file imports in place of Redoubt. Each store gets the calls `open` and `close`.
import process from "node:process";
import { type Cluster, serve, type ServerNode, type ServerStore } from "./server.mts";
import { type Databases, databasesOf, type Session, sql } from "./sql.mts";

/** A store throws this for a call that certainly had no effect. */
export class Rejected extends Error {}

/** A store throws this for a call that it does not have. */
export class Unsupported extends Error {}

/** A change feed throws this for a position that it refuses. No script reads a feed. */
export class Gone extends Error {}

/** Chooses one of several ways to write a value, as in the run that has failed. */
export function wayFor<Way>(value: number, ways: readonly Way[]): Way {
  return ways[(Math.imul(value, 0x9e3779b1) >>> 16) % ways.length]!;
}

/** Imports a store's file, and finds a store among its exports. */
export async function storeIn(url: URL, name: string): Promise<unknown> {
  // A literal prefix tells `deno publish` that this import needs no import map.
  const file = await import(`file://${url.host}${url.pathname}`).catch((error) => {
    console.error("The store does not load. Are its packages installed?", error.message);
    process.exit(2);
  });
  const all = Object.values<Record<string, unknown> | undefined>(file);
  const group = all.find((one) => one?.[name]);
  return file[name] ?? group?.[name] ?? all.find((one) => one?.["open"]);
}

interface PlainServer extends ServerStore {
  transact(node: ServerNode, operations: unknown, context: object): unknown;
}

interface Library {
  readonly open: unknown;
  transact(...parameters: unknown[]): unknown;
}

/** The reads in the result of a transaction, which may also have a position. */
async function readsIn(result: unknown): Promise<unknown> {
  return Object(await result).reads ?? result;
}

/** Gives a server the calls of a library. The transactions of both return only their reads. */
export function defineStore(store: PlainServer | Library): object {
  if ("open" in store) {
    return { ...store, transact: (...all: unknown[]) => readsIn(store.transact(...all)) };
  }
  const transact = (cluster: Cluster, operations: unknown, { volume }: { volume: string }) => {
    const context = { volume, cluster, replica: false, signal: AbortSignal.timeout(10_000) };
    return readsIn(store.transact(cluster.nodes[0], operations, context));
  };
  const ask = (cluster: Cluster) => transact(cluster, [["read", 0]], { volume: "v1" });
  return {
    ...store,
    open: (dir: string, _: unknown, variant: unknown) => serve(store, dir, variant, ask),
    transact,
    close: (cluster: Cluster) => cluster.shutDown(),
  };
}

interface SqlLibrary {
  connect(path: string, variant: unknown): Session | Promise<Session>;
}

interface SqlServer extends ServerStore {
  connect(node: ServerNode, name: string, cluster: Cluster): Session | Promise<Session>;
}

/** Makes a store from a function that connects to a database. */
export function defineSqlStore(
  store: (SqlLibrary | SqlServer) & { readonly maintenance?: Record<string, unknown> },
): object {
  async function open(dir: string, _: unknown, variant: unknown) {
    const databases = "start" in store
      ? await openSqlServer(store, dir, variant)
      : { dir, variant, ...databasesOf((name) => store.connect(`${dir}/${name}`, variant)) };
    await databases.on("v1");
    return databases;
  }
  async function close(databases: Databases & Partial<Cluster>) {
    for (const name of databases.sessions.keys()) await databases.close(name);
    await databases.shutDown?.();
  }
  const callOf = (statement: string) => (databases: Databases, { volume }: { volume: string }) =>
    sql(databases, volume, [statement]);
  const maintenance = Object.entries(store.maintenance ?? {})
    .map(([name, work]) => [name, typeof work === "string" ? callOf(work) : work]);
  return { ...store, open, close, maintenance: Object.fromEntries(maintenance) };
}

async function openSqlServer(store: SqlServer, dir: string, variant: unknown) {
  const connect = (cluster: Cluster, name: string) =>
    store.connect(cluster.nodes[0], name, cluster);
  const cluster = await serve(store, dir, variant, async (cluster) => {
    const session = await connect(cluster, "v1");
    await session.query("SELECT 1");
    await session.close();
  });
  return { ...cluster, ...databasesOf((name) => connect(cluster, name)) };
}

/**
 * Defines a store that speaks SQL, from a function that connects to it. The module supplies the
 * transactions, deletes, three layouts as the variant `layout`, a small cache as the variant `cache`,
 * a bystander, held transactions, and *undone work*: maintenance such as a large transaction that is rolled back.
 *
 * @module
 */
import { BYSTANDER, FIRST_VOLUME } from "../../../../spec/history/event.ts";
import type { Requests, Variant } from "../adapter.ts";
import {
  type Cluster,
  defineStore,
  type EmbeddedStore,
  type Eventually,
  type Node,
  type Reads,
  Rejected,
  type ServerStore,
  type StoreDefinition,
  type TransactionOptions,
} from "../define_store.ts";
import { Coordinator, finishOpen, TWO_PHASE_NAMES } from "./held.ts";
import { type LayoutName, LAYOUTS } from "./layouts.ts";
import { Lists, undoneWorkOf } from "./lists.ts";
import { attempt, SMALL_CACHE, type SqlDialect, type SqlSession } from "./session.ts";

export type { SqlDialect, SqlSession };

/** Maintenance by name: a statement, or a function as in `defineStore`. */
export type SqlMaintenance<Target> = Readonly<
  Record<string, string | ((target: Target, request: Requests["maintain"]) => unknown)>
>;

/** A SQL library. Its other fields are those of `defineStore`. */
export interface EmbeddedSqlStore
  extends Omit<EmbeddedStore<SqlDatabases>, "open" | "close" | "transact" | "maintenance"> {
  /**
   * Opens a database, and creates it if it is missing.
   *
   * @param path A path in the store's folder, without an extension. It is named after a volume, or
   *   after any other name that is given to `SqlDatabases.on`.
   * @param version Which of the store's `versions` this connection is to use, or empty.
   */
  connect(path: string, variant: Variant, version: string): Eventually<SqlSession>;
  /** A library has no server. Without this field, a server's `connect` is typed as a library's. */
  readonly start?: never;
  /** Where the store's SQL differs from the common core. */
  readonly dialect?: SqlDialect;
  /** The store's own maintenance. The module adds the undone work. */
  readonly maintenance?: SqlMaintenance<SqlDatabases>;
}

/** A SQL server. Its other fields are those of `defineStore`. */
export interface ServerSqlStore<State = unknown>
  extends Omit<ServerStore<State>, "transact" | "maintenance"> {
  /** Connects to the database of a volume on a node. The session is used again until it fails. */
  connect(node: Node, volume: string, cluster: Cluster<NoInfer<State>>): Eventually<SqlSession>;
  /**
   * For a store whose volumes have different writers: returns the node for a volume's maintenance, and
   * for its transactions other than replica reads. If it throws, the request is rejected.
   *
   * @param node The node that would be used otherwise.
   */
  route?(node: Node, volume: string, cluster: Cluster<NoInfer<State>>): Eventually<Node>;
  /** Replaces a read on a replica, for a store that must confirm it. `read` runs the transaction. */
  readReplica?(
    node: Node,
    read: () => Promise<Reads>,
    options: TransactionOptions & { readonly cluster: Cluster<NoInfer<State>> },
  ): Promise<Reads>;
  /** Where the store's SQL differs from the common core. */
  readonly dialect?: SqlDialect;
  /** The store's own maintenance. The module adds the undone work. */
  readonly maintenance?: SqlMaintenance<Cluster<NoInfer<State>>>;
}

/** The databases of one connection to a SQL library: the target of marks, backtracks and clones. */
export interface SqlDatabases {
  /** The store's folder. */
  readonly dir: string;
  /** This run's value for each of the store's `variants`. */
  readonly variant: Variant;
  /** The session on a database, which stays open. The database and its table are created if missing. */
  on(name: string): Promise<SqlSession>;
  /** Closes the session on a database, if it is open. */
  close(name: string): Promise<void>;
}

/**
 * Defines a SQL store for `drive` and `scenarioSteps`. To test fewer layouts, list them in
 * `variants.layout`. Below snapshot isolation, leave out `value`, which would lose updates.
 *
 * @throws {TypeError} If a field is missing or unknown.
 */
export function defineSqlStore(store: EmbeddedSqlStore): StoreDefinition;
/** Defines a SQL store whose nodes are server programs. */
export function defineSqlStore<State>(store: ServerSqlStore<State>): StoreDefinition;
export function defineSqlStore(store: EmbeddedSqlStore | ServerSqlStore): StoreDefinition {
  if (typeof store?.connect !== "function") {
    throw new TypeError("defineSqlStore: `connect` is missing");
  }
  const { layout = Object.keys(LAYOUTS) } = store.variants ?? {};
  if (!Array.isArray(layout)) {
    throw new TypeError("defineSqlStore: `variants.layout` must be a list");
  }
  const wrong = layout.find((name) => !(name in LAYOUTS));
  if (wrong !== undefined) {
    throw new TypeError(
      `defineSqlStore: the layout ${wrong} is not one of ${Object.keys(LAYOUTS)}`,
    );
  }
  const { smallCache = store.start === undefined, twoPhase } = store.dialect ?? {};
  if (twoPhase !== undefined && !TWO_PHASE_NAMES.includes(twoPhase)) {
    throw new TypeError(`defineSqlStore: \`twoPhase\` is one of ${TWO_PHASE_NAMES.join(", ")}`);
  }
  const variants = { ...smallCache && { cache: ["default", "small"] }, ...store.variants, layout };
  const common = { deletes: true, bystander: true };
  return store.start !== undefined
    ? defineStore({ ...common, ...asServer(store), variants })
    : defineStore({ ...common, ...asEmbedded(store), variants });
}

/** Prepares a new session for a variant. If that fails, the session is closed. */
async function listsOn(session: SqlSession, variant: Variant, dialect: SqlDialect): Promise<Lists> {
  const { smallCache } = dialect;
  try {
    if (variant["cache"] === "small") {
      await (smallCache ? session.query(smallCache) : attempt(session, SMALL_CACHE));
    }
  } catch (error) {
    await session.close();
    throw error;
  }
  return new Lists(session, LAYOUTS[variant["layout"] as LayoutName], dialect);
}

/** A store's own maintenance and the undone work. `within` runs work on a volume's table. */
function maintenanceOf<Target>(
  own: SqlMaintenance<Target> = {},
  dialect: SqlDialect,
  within: (target: Target, volume: string, work: (lists: Lists) => unknown) => Promise<unknown>,
) {
  const onTable =
    (work: (lists: Lists) => unknown) => (target: Target, { volume }: Requests["maintain"]) =>
      within(target, volume, work);
  const statements = Object.entries(own).map(([name, one]) => [
    name,
    typeof one === "string" ? onTable(({ session }) => session.query(one)) : one,
  ]);
  const undone = Object.entries(undoneWorkOf(dialect)).map(([name, work]) => [name, onTable(work)]);
  return Object.fromEntries([...statements, ...undone]);
}

class Databases implements SqlDatabases {
  /** The session on which this connection has last held a transaction. */
  held: SqlSession | undefined;
  readonly #connect: (path: string) => Promise<Lists>;
  readonly #open = new Map<string, Lists>();

  constructor(
    readonly dir: string,
    readonly variant: Variant,
    connect: (path: string) => Promise<Lists>,
  ) {
    this.#connect = connect;
  }

  async listsOn(name: string): Promise<Lists> {
    const known = this.#open.get(name);
    if (known !== undefined) return known;
    const lists = await this.#connect(`${this.dir}/${name}`);
    try {
      await lists.create();
    } catch (error) {
      await lists.session.close();
      throw error;
    }
    this.#open.set(name, lists);
    return lists;
  }

  // These are properties, so that a store can destructure them as it does `dir`.
  readonly on = async (name: string) => (await this.listsOn(name)).session;

  readonly close = async (name: string) => {
    const lists = this.#open.get(name);
    this.#open.delete(name);
    await lists?.session.close();
  };

  async closeAll(): Promise<void> {
    for (const name of this.#open.keys()) await this.close(name);
  }
}

function asEmbedded(
  { connect, dialect = {}, maintenance, ...store }: EmbeddedSqlStore,
): EmbeddedStore<Databases> {
  return {
    ...store,
    // A session runs one transaction at a time.
    backgroundMaintenance: false,
    async open(dir, _, variant, version) {
      const databases = new Databases(
        dir,
        variant,
        async (path) => await listsOn(await connect(path, variant, version), variant, dialect),
      );
      // The first start creates the first volume. A later start recovers it, unless it was deleted.
      await databases.listsOn("v1");
      return databases;
    },
    close: (databases) => databases.closeAll(),
    // The held transaction has a connection of its own.
    ...store.connections && {
      async begin(databases, { volume, operations }) {
        const lists = await databases.listsOn(volume);
        await lists.hold(operations);
        databases.held = lists.session;
      },
      finish({ held }, { commits }) {
        if (held === undefined) throw new Rejected("the transaction has ended with its process");
        return finishOpen(held, commits);
      },
    },
    transact: async (databases, operations, { volume }) =>
      volume === BYSTANDER
        ? await (await databases.listsOn(FIRST_VOLUME)).transactOnBystander(operations)
        : await (await databases.listsOn(volume)).transact(operations),
    maintenance: maintenanceOf<Databases>(
      maintenance,
      dialect,
      async (databases, volume, work) => await work(await databases.listsOn(volume)),
    ),
  };
}

/** A transaction that could not get a session has had no effect. */
function asRejected({ message }: Error): never {
  throw new Rejected(message);
}

/** How often undone work is tried. It changes every row, so it often conflicts with a client. */
const ATTEMPTS = 20;

/** Repeats work that a server has rejected and rolled back. */
async function despiteConflicts(work: () => unknown): Promise<unknown> {
  for (let attempt = 1; attempt < ATTEMPTS; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
    }
  }
  return await work();
}

type SessionOptions =
  & Pick<TransactionOptions, "volume" | "connection">
  & { readonly signal?: AbortSignal };

/** The sessions of one run on a SQL server. */
class Sessions {
  /** The node that has last committed a write to each volume. */
  readonly writers = new Map<string, Node>();
  /** The session of the transaction that stays open, if one does. */
  held: SqlSession | undefined;
  readonly coordinator: Coordinator;
  readonly #open: (node: Node, volume: string) => Promise<Lists>;
  readonly #idle = new Map<string, Lists[]>();

  constructor(open: (node: Node, volume: string) => Promise<Lists>, dialect: SqlDialect) {
    this.#open = open;
    this.coordinator = new Coordinator(dialect);
  }

  /** Every restart and every restore needs a new session, so the coordinator recovers with each. */
  async #connect(node: Node, volume: string): Promise<Lists> {
    const lists = await this.#open(node, volume);
    await this.coordinator.recover(lists.session);
    return lists;
  }

  /**
   * Runs work on a session that nothing else uses. The signal closes that session. After an error,
   * the idle sessions of the same name are closed too.
   */
  async use<T>(node: Node, options: SessionOptions, work: (lists: Lists) => Eventually<T>) {
    const { volume, signal } = options;
    const lists = this.#idleOn(node, options).pop() ??
      await this.#connect(node, volume).catch(asRejected);
    const hangUp = () => discard(lists);
    signal?.addEventListener("abort", hangUp);
    try {
      signal?.throwIfAborted();
      const result = await work(lists);
      if (!signal?.aborted) this.#idleOn(node, options).push(lists);
      return result;
    } catch (error) {
      hangUp();
      this.closeIdle(node, options);
      throw error;
    } finally {
      signal?.removeEventListener("abort", hangUp);
    }
  }

  /** Runs work on a new session. The session is closed, unless the work has made it the `held` one. */
  async useOnce(node: Node, volume: string, work: (lists: Lists) => unknown): Promise<void> {
    const lists = await this.#connect(node, volume).catch(asRejected);
    try {
      await work(lists);
    } finally {
      if (lists.session !== this.held) discard(lists);
    }
  }

  /** Closes the idle sessions on a node's volume, so that the next work gets a new session. */
  closeIdle(node: Node, options: SessionOptions): void {
    this.#idleOn(node, options).splice(0).forEach(discard);
  }

  /** The idle sessions that are still open. Each named connection has its own. */
  #idleOn(node: Node, { volume, connection = "" }: SessionOptions): Lists[] {
    const pool = `${node.name} ${volume} ${connection}`;
    const open = this.#idle.get(pool)?.filter(({ session }) => session.isOpen?.() ?? true) ?? [];
    this.#idle.set(pool, open);
    return open;
  }
}

/** Closes a session that may be broken, and does not wait for that. */
function discard({ session }: Pick<Lists, "session">): void {
  Promise.resolve(session).then((one) => one.close()).catch(() => {});
}

/** Asks the last known writer who the writer is now. Without an answer, assumes no change. */
async function writerAfter(last: Node, store: Pick<ServerStore, "writer">, cluster: Cluster) {
  try {
    const name = await store.writer?.(last, cluster);
    return cluster.nodes.find((one) => one.name === name) ?? last;
  } catch {
    return last;
  }
}

/** The functions that hold a transaction on a server. Any session can end a prepared transaction. */
function holdingOn(
  sessionsOf: (cluster: Cluster) => Sessions,
  writerOf: (cluster: Cluster, volume: string) => Promise<Node>,
  dialect: SqlDialect,
): Pick<ServerStore, "begin" | "prepare" | "finish"> {
  const onWriter = async (cluster: Cluster, volume: string, work: (lists: Lists) => unknown) =>
    await sessionsOf(cluster).useOnce(await writerOf(cluster, volume), volume, work);
  return {
    begin: (cluster, { volume, operations }) =>
      onWriter(cluster, volume, async (lists) => {
        await lists.hold(operations);
        sessionsOf(cluster).held = lists.session;
      }),
    ...dialect.twoPhase && {
      prepare: (cluster, { volume, operations }) =>
        onWriter(
          cluster,
          volume,
          (lists) => sessionsOf(cluster).coordinator.prepare(lists, operations),
        ),
    },
    finish(cluster, { volume, commits }) {
      const { held: session, coordinator } = sessionsOf(cluster);
      sessionsOf(cluster).held = undefined;
      return session === undefined
        ? onWriter(cluster, volume, (lists) => coordinator.finish(lists.session, commits))
        : finishOpen(session, commits).finally(() => discard({ session }));
    },
  };
}

function asServer(
  { connect, route, readReplica, dialect = {}, maintenance, ...store }: ServerSqlStore,
): ServerStore {
  const routed = async (node: Node, volume: string, cluster: Cluster) =>
    await route?.(node, volume, cluster) ?? node;
  const runs = new WeakMap<Cluster, Sessions>();
  const sessionsOf = (cluster: Cluster) => {
    const open = async (node: Node, volume: string) =>
      await listsOn(await connect(node, volume, cluster), cluster.variant, dialect);
    if (!runs.has(cluster)) runs.set(cluster, new Sessions(open, dialect));
    return runs.get(cluster)!;
  };
  const writerOf = async (cluster: Cluster, volume: string) => {
    const last = sessionsOf(cluster).writers.get(volume) ?? cluster.nodes[0]!;
    const usual = await cluster.findSpare(volume) ?? await writerAfter(last, store, cluster);
    return await routed(usual, volume, cluster).catch(asRejected);
  };
  return {
    ...store,
    ...holdingOn(sessionsOf, writerOf, dialect),
    async create(node, cluster) {
      await store.create?.(node, cluster);
      const writer = await writerAfter(node, store, cluster);
      await sessionsOf(cluster).use(writer, { volume: "v1" }, (lists) => lists.create());
    },
    async transact(node, operations, given) {
      const isBystander = given.volume === BYSTANDER;
      const options = isBystander ? { ...given, volume: FIRST_VOLUME } : given;
      const { cluster, volume, replica } = options;
      const sessions = sessionsOf(cluster);
      const runOn = (one: Node) =>
        sessions.use(
          one,
          options,
          (lists) => lists[isBystander ? "transactOnBystander" : "transact"](operations, replica),
        );
      if (replica) return await (readReplica?.(node, () => runOn(node), options) ?? runOn(node));
      const writer = await routed(node, volume, cluster).catch(asRejected);
      const reads = await runOn(writer);
      if (reads.length < operations.length) sessions.writers.set(volume, writer);
      return reads;
    },
    maintenance: maintenanceOf<Cluster>(maintenance, dialect, async (cluster, volume, work) => {
      const sessions = sessionsOf(cluster);
      const node = await writerOf(cluster, volume);
      // A restart may have broken the idle sessions, and maintenance that throws is not repeated.
      sessions.closeIdle(node, { volume });
      return await sessions.use(node, { volume }, (lists) => despiteConflicts(() => work(lists)));
    }),
  };
}

/**
 * The adapter for PostgreSQL: a primary and five standbys in three availability zones, on private
 * unix sockets. `docs/drive_postgresql.md` explains it.
 *
 * @module
 */
import { chmod } from "node:fs/promises";
import { temporaryFolder } from "../../../runtime/file_system.ts";
import {
  type Binaries,
  findBinaries,
  makeServerFolder,
  PRIMARY,
  startCluster,
} from "../../../postgres/server.ts";
import { Timeouts } from "../../../runtime/processes.ts";
import { type Adapter, AdapterError, type Hello, type Reply } from "../../protocol/protocol.ts";
import { SCHEMA } from "./clients.ts";
import { type Node, SETTINGS } from "./node.ts";
import { type Configuration, NotNow, Volume } from "./volume.ts";

/** The unsafe configurations, by name. */
export const MISCONFIGURATIONS: Readonly<Record<string, string>> = {
  "three-copies": "A commit waits until three of six nodes hold it, instead of four.",
  "local-commit": "With synchronous_commit = local, a commit waits for no standby.",
  "promote-lagging": "A failover promotes the standby that lags most.",
  "latest-timeline": "Point-in-time recovery uses the default recovery_target_timeline = latest.",
};

const SAFE: Configuration = {
  copies: 4,
  commit: "on",
  promote: "most advanced",
  timeline: "of the mark",
};

const CHANGES: Readonly<Record<string, Partial<Configuration>>> = {
  "three-copies": { copies: 3 },
  "local-commit": { commit: "local" },
  "promote-lagging": { promote: "least advanced" },
  "latest-timeline": { timeline: "latest" },
};

const NODES = ["a1", "a2", "b1", "b2", "c1", "c2"];

const HELLO: Hello = {
  name: "PostgreSQL",
  nodes: NODES.map((name) => ({ name, az: name[0]! })),
  tolerates: { down: "az", wiped: "az+1" },
  replicas: true,
};

/** Prepares an empty database. The servers start with the first `reset`. */
export async function open({ misconfig }: { misconfig?: string }): Promise<Adapter> {
  const change = misconfig === undefined ? {} : CHANGES[misconfig];
  if (change === undefined) throw new AdapterError(`there is no misconfiguration ${misconfig}`);
  const binaries = await findBinaries().catch(rethrowAsAdapterError);
  const temporary = await temporaryFolder();
  try {
    await chmod(temporary.path, 0o711); // the user of PostgreSQL must reach its own folders
    const template = await createTemplate(binaries, temporary.path);
    return adapterFor(new Store(binaries, temporary, { ...SAFE, ...change }), template);
  } catch (error) {
    await temporary[Symbol.asyncDispose]();
    return rethrowAsAdapterError(error);
  }
}

/**
 * Creates the data folder that every scenario copies. Dropping the template databases makes it two
 * thirds smaller.
 */
async function createTemplate(binaries: Binaries, folder: string): Promise<string> {
  await using server = await startCluster({ binaries, folder, timeouts: new Timeouts() }, {
    ...SETTINGS,
    wal_keep_size: "0",
  });
  await server.admin.query(`${SCHEMA}; UPDATE pg_database SET datistemplate = false`);
  for (const name of ["template0", "template1"]) await server.admin.query(`DROP DATABASE ${name}`);
  await server.shutDown();
  return `${folder}/${PRIMARY}/data`;
}

function adapterFor(store: Store, template: string): Adapter {
  const onNode =
    (work: (node: Node, volume: Volume) => Promise<void>) => ({ node }: { node: string }) =>
      store.inTurn(() => {
        const volume = store.volume(store.first);
        return work(volume.nodes.find(({ name }) => name === node)!, volume);
      });
  const fault = (apply: (node: Node) => unknown) =>
    onNode((node, volume) => volume.inject(() => apply(node)));
  // The nodes are deleted with the first volume, and their faults with them.
  const remedy =
    (name: "restart" | "heal") => (request: { node: string }): Reply | Promise<Reply> =>
      store.has(store.first)
        ? onNode((node, volume) => volume[name](node))(request)
        : { outcome: "ok" };
  return {
    hello: () => HELLO,
    reset: ({ volume, logs }) => store.inTurn(() => store.reset(volume, logs, template)),
    transact: (request) => replyTo(() => store.volume(request.volume).transact(request)),
    writer: ({ volume }) =>
      replyTo(() => ({ outcome: "ok", node: store.volume(volume).writer.name })),
    crash: fault((node) => node.crash()),
    wipe: fault((node) => node.wipe()),
    pause: fault((node) => node.setPaused(true)),
    isolate: fault((node) => node.isIsolated = true),
    restart: remedy("restart"),
    heal: remedy("heal"),
    failover: ({ volume }) =>
      volume === store.first
        ? store.inTurn(() => store.volume(volume).failover())
        : { outcome: "unsupported", error: "a clone has no standby" },
    mark: ({ volume, mark }) => store.inTurn(() => store.volume(volume).mark(mark)),
    backtrack: ({ volume, mark }) => store.inTurn(() => store.volume(volume).backtrack(mark)),
    clone: ({ volume, as, mark }) => store.inTurn(() => store.clone(volume, as, mark)),
    delete: ({ volume }) => store.inTurn(() => store.delete(volume)),
    close: () => store.close(),
  };
}

type TemporaryFolder = Awaited<ReturnType<typeof temporaryFolder>>;

/** All volumes. The first has six nodes, and each clone is a single server. */
class Store {
  /** The name of the volume that `reset` made. */
  first = "";
  readonly #binaries: Binaries;
  readonly #temporary: TemporaryFolder;
  readonly #configuration: Configuration;
  readonly #volumes = new Map<string, Volume>();
  #logs = "";
  #created = 0;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(binaries: Binaries, temporary: TemporaryFolder, configuration: Configuration) {
    this.#binaries = binaries;
    this.#temporary = temporary;
    this.#configuration = configuration;
  }

  /** Runs the operator's requests one at a time, concurrently with transactions. */
  inTurn(work: () => Promise<void>): Promise<Reply> {
    const reply = this.#queue.then(() =>
      replyTo(async () => {
        if (this.#isClosed) throw new NotNow("the adapter is closed");
        await work();
        return { outcome: "ok" };
      })
    );
    this.#queue = reply.catch(() => {});
    return reply;
  }

  has(name: string): boolean {
    return this.#volumes.has(name);
  }

  volume(name: string): Volume {
    const volume = this.#volumes.get(name);
    if (volume === undefined) throw new NotNow(`there is no volume ${name}`);
    return volume;
  }

  async reset(name: string, logs: string, template: string): Promise<void> {
    await this.#deleteAll();
    this.first = name;
    this.#logs = logs;
    await this.#create(name, NODES, this.#configuration).install(template);
  }

  async clone(source: string, name: string, mark: string | undefined): Promise<void> {
    const data = await this.volume(source).snapshot(mark);
    await this.#create(name, ["clone"], { ...this.#configuration, copies: 1 }).install(data);
  }

  async delete(name: string): Promise<void> {
    const volume = this.volume(name);
    this.#volumes.delete(name);
    await volume.close();
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#queue;
    await this.#deleteAll();
    await this.#temporary[Symbol.asyncDispose]();
  }

  #create(name: string, nodes: readonly string[], configuration: Configuration): Volume {
    const binaries = this.#binaries;
    // Folders are never reused, so a late transaction cannot reach the server of a later volume.
    this.#created++;
    const folder = makeServerFolder({ binaries, folder: this.#temporary.path }, `${this.#created}`);
    const logPrefix = `${this.#logs}/${encodeURIComponent(name)}-`;
    const volume = new Volume(nodes, { binaries, folder, logPrefix }, configuration);
    this.#volumes.set(name, volume);
    return volume;
  }

  async #deleteAll(): Promise<void> {
    await Promise.all([...this.#volumes.keys()].map((name) => this.delete(name)));
  }
}

async function replyTo(work: () => Reply | Promise<Reply>): Promise<Reply> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof NotNow) return { outcome: "failed", error: error.message };
    return rethrowAsAdapterError(error);
  }
}

function rethrowAsAdapterError(cause: unknown): never {
  throw new AdapterError((cause as Error).message, { cause });
}

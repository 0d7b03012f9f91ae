/**
 * What a user writes to put a store on the testbed: how a node starts, and a client. The testbed
 * supplies each node's processes, address and disk, and answers the requests for faults.
 *
 * @module
 */
import type {
  Command,
  Hello,
  ListOperation,
  OnConnection,
  Requests,
  StorageNode,
} from "../protocol/protocol.ts";

export type { Command };

/** The list that each read of a transaction returned, in order. An absent key reads as `[]`. */
export type Reads = readonly (readonly (number | string)[])[];

/** A value, or a promise of it. */
export type Eventually<T> = T | Promise<T>;

/** One machine of the testbed, with its own processes, address and disk. */
export interface Node extends StorageNode {
  /** The address at which clients and the other nodes reach this node. */
  readonly host: string;
  /** The port for clients. The next nine ports are also free for this node. */
  readonly port: number;
  /** The data folder, on the node's disk. It is the working folder of the node's programs. */
  readonly dir: string;
  /** A folder for logs and traces. No fault touches it, and it is kept with a failed run. */
  readonly logs: string;
  /** True while the node's server runs, even if it is paused. */
  readonly isRunning: boolean;
  /** True if the server runs and the node has no fault and was not removed from the members. */
  readonly isHealthy: boolean;
  /**
   * Starts the server unless it is running, by default with the command of the store's `start`.
   * Returns when `port` accepts connections, or after two seconds. Throws if the server exits.
   */
  start(command?: Command): Promise<void>;
  /** Kills all processes of the node. Its disk keeps everything, synced or not. */
  stop(): Promise<void>;
  /** Runs a program on the node and returns its output. Throws unless it exits with 0. */
  run(command: Command): Promise<string>;
}

/** The nodes of one run. Each run has a new cluster. */
export interface Cluster {
  /** The nodes that the store declares. */
  readonly nodes: readonly Node[];
  /**
   * Returns the spare node of this name, which has an empty disk and no server at first. It is for
   * backups and clones: transactions on a volume go to the spare node of the same name, if there is
   * one. Spare nodes lose power when all declared nodes do, and have no other faults.
   */
  spare(name: string): Promise<Node>;
}

/** What a request says about a transaction, beyond its operations. */
export interface TransactionOptions extends OnConnection {
  /** The volume: `v1`, or the name of a clone. */
  readonly volume: string;
  /** True if the transaction only reads. The node may lag, but not go back. Needs `replicas`. */
  readonly replica: boolean;
  /** Aborted when the testbed stops waiting, and records the outcome as unknown. */
  readonly signal: AbortSignal;
}

/** What every store declares. `Target` is what its requests act on. */
export interface StoreBasics<Target> extends
  Pick<
    Hello,
    | "name"
    | "consistency"
    | "survivesPowerCuts"
    | "knownFailures"
    | "connections"
    | "inheritsMarks"
    | "reusesNames"
    | "transactionSize"
    | "clients"
    | "timeoutSeconds"
    | "recoverySeconds"
  > {
  /** Names the current state of a volume. Transactions go on meanwhile. */
  mark?(target: Target, request: Requests["mark"]): unknown;
  /** Takes a volume back to one of its marks. */
  backtrack?(target: Target, request: Requests["backtrack"]): unknown;
  /** Makes the volume `as` from the current state of a volume, or from one of its marks. */
  clone?(target: Target, request: Requests["clone"]): unknown;
  /** Deletes a volume. Its clones stay. */
  delete?(target: Target, request: Requests["delete"]): unknown;
  /**
   * The operations that must not change what clients read, nor what a mark restores, by name:
   * compaction, garbage collection, a checkpoint. Give each mode of an operation its own name.
   */
  readonly maintenance?: Readonly<
    Record<string, (target: Target, request: Requests["maintain"]) => unknown>
  >;
}

/** A store whose nodes are server programs. An exception means that the outcome is unknown. */
export interface ServerStore extends StoreBasics<Cluster>, Pick<Hello, "replicas"> {
  /** The nodes, or their number if each has its own availability zone. Default: 1. */
  readonly nodes?: number | readonly StorageNode[];
  /** The faults that the store claims to tolerate. Required if there are several nodes. */
  readonly tolerates?: Hello["tolerates"];
  /**
   * Prepares a node's empty disk, for example with a configuration file. Called once for each node,
   * in order. The result is synced, and every run starts from a copy of it.
   */
  install?(node: Node, cluster: Cluster): unknown;
  /** Returns the command of a node's server, which must stay in the foreground; or none. */
  start(node: Node, cluster: Cluster): Eventually<Command | undefined>;
  /** Creates the tables or streams of a run. Repeated until it does not throw. Nothing is synced. */
  create?(node: Node, cluster: Cluster): unknown;
  /** Runs the operations as one transaction on a node. */
  transact(
    node: Node,
    operations: readonly ListOperation[],
    options: TransactionOptions & { readonly cluster: Cluster },
  ): Eventually<Reads>;
  /** Asks a node for the name of the writer. Without this, transactions go to any healthy node. */
  writer?(node: Node, cluster: Cluster): Eventually<string | undefined>;
  /** Replaces the writer, which may be alive. Leave it out if the store does this by itself. */
  failover?(cluster: Cluster): unknown;
  /** Called when a node's fault has ended, for example to make a former primary a replica. */
  rejoin?(node: Node, cluster: Cluster): unknown;
  /**
   * Starts a wiped node, whose disk is as `install` left it, and waits until it holds all data
   * again. Repeated until it does not throw. Without this, no disk is wiped.
   */
  repair?(node: Node, cluster: Cluster): unknown;
  /**
   * Takes a node out of the members, unless it is out already. The node may have a fault, or be the
   * writer. Leave its server running. Needs `addMember` and `repair`.
   */
  removeMember?(node: Node, cluster: Cluster): unknown;
  /** Like `repair`, for a wiped node that was removed from the members, and must join them again. */
  addMember?(node: Node, cluster: Cluster): unknown;
}

/** A store that is a library. It runs in a process of its own, one request at a time. */
export interface EmbeddedStore<Database> extends StoreBasics<Database> {
  /**
   * Opens the store in a folder, and creates it if the folder is empty. With `connections`, it is
   * called once for each connection, and the results stay open side by side.
   */
  open(dir: string): Eventually<Database>;
  /** Runs the operations as one transaction. An exception means that the outcome is unknown. */
  transact(
    database: Database,
    operations: readonly ListOperation[],
    options: Pick<TransactionOptions, "volume">,
  ): Eventually<Reads>;
}

/** A store for the testbed, as {@link defineStore} returns it. */
export type StoreDefinition = (ServerStore | EmbeddedStore<unknown>) & {
  /** The file that was loading when the store was defined. The testbed imports it again. */
  readonly definedIn: string | undefined;
};

/** Marks the server that Redoubt makes of an embedded store. */
export const IS_EMBEDDED: unique symbol = Symbol("embedded");

/** Says that a request did not take effect and never will. Any other exception leaves that open. */
export class Rejected extends Error {
  /** The name of this class. */
  override readonly name = "Rejected";
}

const BASICS = "name consistency survivesPowerCuts knownFailures transactionSize clients " +
  "timeoutSeconds recoverySeconds connections inheritsMarks reusesNames " +
  "transact mark backtrack clone delete maintenance";
const OF_SERVERS = "nodes tolerates replicas install start create writer failover rejoin " +
  "repair removeMember addMember";

/**
 * Defines a store for `drive` and `scenarioSteps`. A file must export the result.
 *
 * @throws {TypeError} If a field is missing or unknown.
 */
export function defineStore<Database>(store: EmbeddedStore<Database>): StoreDefinition;
/** Defines a store whose nodes are server programs. */
export function defineStore(store: ServerStore): StoreDefinition;
export function defineStore(store: ServerStore | EmbeddedStore<unknown>): StoreDefinition {
  const mistake = mistakeIn(store);
  if (mistake !== undefined) throw new TypeError(`defineStore: ${mistake}`);
  return { ...store, definedIn: outermostCaller() };
}

/** Did {@link defineStore} return this value? */
export function isStoreDefinition(value: unknown): value is StoreDefinition {
  return typeof value === "object" && value !== null && "definedIn" in value;
}

function mistakeIn(store: ServerStore | EmbeddedStore<unknown>): string | undefined {
  if (typeof store?.name !== "string") return "`name` is missing";
  if (typeof store.transact !== "function") return "`transact` is missing";
  const isEmbedded = "open" in store;
  if (isEmbedded === "start" in store) {
    return "give either `start`, for a server, or `open`, for an embedded store";
  }
  const fields = `${BASICS} ${isEmbedded ? "open" : OF_SERVERS}`.split(" ");
  const stray = Object.keys(store).find((key) => !fields.includes(key));
  if (stray !== undefined) return `\`${stray}\` is unknown; the fields are ${fields.join(", ")}`;
  const wrong = Object.entries(store.maintenance ?? {}).find(([, run]) =>
    typeof run !== "function"
  );
  if (wrong) {
    return "`maintenance` maps names to functions, as in { compact: (db) => db.compact() }";
  }
  if (isEmbedded) return undefined;
  const { nodes = 1, tolerates } = store;
  const count = typeof nodes === "number" ? nodes : nodes.length;
  if (!Number.isInteger(count) || count < 1 || count > 50) return "a store has 1 to 50 nodes";
  if (count === 1 || tolerates !== undefined) return undefined;
  return 'several nodes need `tolerates`, such as { down: "node", wiped: "none" }';
}

/** The file at the bottom of the call stack, whose top level is running. */
function outermostCaller(): string | undefined {
  const frames = new Error().stack!.split("\n").filter((line) => !line.includes("/node_modules/"));
  const files = frames.flatMap((line) =>
    /[( ]((?:file:\/)?\/.*):\d+:\d+\)?$/.exec(line)?.[1] ?? []
  );
  return files.at(-1);
}

/**
 * The adapter protocol, version 1: what `drive` asks of a store, and what the store answers.
 * `docs/write_an_adapter.md` explains it, and `adapter.schema.json` is its JSON Schema.
 *
 * @module
 */
import { DEFAULT_LEVEL, type Level } from "../../../spec/history/levels.ts";

/** How many nodes fail together: none, any one, any availability zone (AZ), or an AZ and a node. */
export type Tolerance = "none" | "node" | "az" | "az+1";

/** A program and its arguments. No shell reads them. */
export type Command = readonly string[];

/** A machine that holds data. */
export interface StorageNode {
  /** The node's name in requests. */
  readonly name: string;
  /** The node's availability zone. */
  readonly az: string;
}

/** A rule that a scenario may violate without failing the suite. Any other rule still fails it. */
export interface ExpectedFailure {
  /** The name of the scenario, such as `sync-fails`. */
  readonly scenario: string;
  /** The name of the rule, such as `commit-is-never-lost`. */
  readonly rule: string;
  /** Why the store violates the rule. The report shows it. */
  readonly cause?: string;
}

/** What a store says about itself. */
export interface Hello {
  /** The name of the store, for reports. */
  readonly name: string;
  /** The nodes that hold data. Instances without data are not listed; `writer` names them. */
  readonly nodes: readonly StorageNode[];
  /**
   * Where writers hold no data: the instances that can be the writer, or their number if they have no
   * fixed names. The store must commit while one of them has no fault. Default: 1.
   */
  readonly instances?: number | readonly StorageNode[];
  /** The node that is always the writer. The store need not commit while that node has a fault. */
  readonly fixedLeader?: string;
  /** The optional requests that the adapter answers. Default for an object: its methods. */
  readonly capabilities?: readonly string[];
  /**
   * The store's claims: it commits with `down` nodes out of service, and loses no commit with
   * `wiped` disks.
   */
  readonly tolerates: {
    /** The store commits while these nodes are out of service. */
    readonly down: Tolerance;
    /** The store loses no commit if these nodes return with empty disks. */
    readonly wiped: Tolerance;
    /** The store loses no commit if these nodes return with older contents. Default: `none`. */
    readonly reverted?: Tolerance;
  };
  /** The consistency level of transactions on the writer. Default: `strict-serializable`. */
  readonly consistency?: Level;
  /** False if the store does not claim to keep its commits through a power cut. Default: true. */
  readonly survivesPowerCuts?: boolean;
  /** The failures that the store is known to have. They do not fail the suite. */
  readonly knownFailures?: readonly ExpectedFailure[];
  /** For requests that the adapter does not answer here, the reason, which the report shows. */
  readonly unavailable?: Readonly<Record<string, string>>;
  /** For `capabilities` that this machine cannot carry out, what the machine needs. */
  readonly untestable?: Readonly<Record<string, string>>;
  /** How many instances of the adapter run side by side, unless `--jobs` is given. Default: 1. */
  readonly jobs?: number;
  /** True if `transact` accepts `replica`. */
  readonly replicas?: boolean;
  /** True if `transact` accepts `replica` together with any of the `nodes`. */
  readonly readsOnEveryNode?: boolean;
  /** True if requests may name a client connection, which the adapter then keeps open. */
  readonly connections?: boolean;
  /** True if a clone can be restored to the marks that its source had set on the way to it. */
  readonly inheritsMarks?: boolean;
  /** True if a clone can take the name of a deleted volume. */
  readonly reusesNames?: boolean;
  /** The operations that `maintain` accepts, such as `compact`: small letters, digits, hyphens. */
  readonly maintenance?: readonly string[];
  /** The maximum number of operations in one transaction. Default: 4. */
  readonly transactionSize?: number;
  /** How many transactions run at once. Default: 4. */
  readonly clients?: number;
  /** How long a client waits before it begins another transaction. Unit: seconds. Default: 1. */
  readonly timeoutSeconds?: number;
  /** How long the store may take to commit again after a fault. Unit: seconds. Default: 20. */
  readonly recoverySeconds?: number;
}

/** The values of the fields that a {@link Hello} leaves out. */
export const HELLO_DEFAULTS = {
  instances: 1,
  consistency: DEFAULT_LEVEL,
  survivesPowerCuts: true,
  knownFailures: [],
  unavailable: {},
  untestable: {},
  jobs: 1,
  replicas: false,
  readsOnEveryNode: false,
  connections: false,
  inheritsMarks: false,
  reusesNames: false,
  maintenance: [],
  transactionSize: 4,
  clients: 4,
  timeoutSeconds: 1,
  recoverySeconds: 20,
};

/** What a store says about itself, with the defaults filled in. */
export type Store = Required<Omit<Hello, "fixedLeader">> & Pick<Hello, "fixedLeader">;

/** The reason in `untestable` for which the report shows how to run the command as root. */
export const NEEDS_ROOT = "needs root";

/**
 * One operation of a transaction: append a value to the list of a key, or read the whole list. With
 * `--value-size`, an append also has `padded`: ASCII text to store and return in place of the value.
 */
export type ListOperation =
  | readonly [kind: "append", key: number, value: number, padded?: string]
  | readonly [kind: "read", key: number];

/** The field of a request that a client makes. */
export interface OnConnection {
  /**
   * The client connection, if the hello has `connections`. Open it when it is first named, and keep
   * it open, with all that it has cached, until the process that holds it dies.
   */
  readonly connection?: string;
}

/** The requests by name, each with its fields. */
export interface Requests {
  /** Starts from nothing: all nodes run, and one empty volume exists. */
  readonly reset: {
    readonly volume: string;
    /** The source of all randomness in a store with virtual time. */
    readonly seed: number;
    /** A folder for the logs of the store. It is kept if the scenario fails. */
    readonly logs: string;
    /** True if `events` will be requested. */
    readonly events: boolean;
    /** The requests for faults that the run may make. */
    readonly faults: readonly string[];
    /**
     * Only for an adapter that answers `resume`: the number of this run in its batch, from 0. The
     * runs with a lower number are set aside, and not discarded. They have no faults.
     */
    readonly slot?: number;
  };
  /**
   * Returns to a run of the batch. A `crash` follows, which need not kill again if the processes that
   * served the run have been killed since it was set aside.
   */
  readonly resume: { readonly slot: number };
  /** Asks what has become of each node since `reset`. The reply has `nodes`. */
  readonly inspect: {
    /** A folder into which the contents of each disk are copied, under the name of its node. */
    readonly keep?: string;
  };
  /** Saves the contents of a node's disk. The node keeps running, and has no fault afterwards. */
  readonly "snapshot-disk": { readonly node: string };
  /** Kills a node, and puts its disk back to its last snapshot, or else to its state after `reset`. */
  readonly "revert-disk": { readonly node: string };
  /** Runs a transaction on the writer of a volume. The reply has `reads`. */
  readonly transact: OnConnection & {
    readonly volume: string;
    readonly operations: readonly ListOperation[];
    /** A former writer, to which this client is still connected; with `replica`, the node to read. */
    readonly node?: string;
    /** True to run on a replica, which may lag. Such a transaction only reads. */
    readonly replica?: true;
  };
  /** Asks which node is the writer. The reply has `node`, which may be an instance without data. */
  readonly writer: { readonly volume: string };
  /** Kills a node's processes without warning. What they wrote is kept, synced or not. */
  readonly crash: { readonly node: string };
  /** Kills a node, which may have another fault, and loses all that it has not synced. */
  readonly "cut-power": { readonly node: string };
  /** Kills a node, and flips a bit in one of its files or cuts off its tail, as `seed` decides. */
  readonly damage: { readonly node: string; readonly seed: number };
  /** Kills a node, and destroys its disk. */
  readonly wipe: { readonly node: string };
  /** Ends every fault of a killed node, and starts it. A wiped node is `ok` once the store has repaired it. */
  readonly restart: { readonly node: string };
  /** Freezes a node. */
  readonly pause: { readonly node: string };
  /** Cuts a node off from the other nodes. Clients may still reach it. */
  readonly isolate: { readonly node: string };
  /** Drops the packets that a node receives from its peers (`in`), sends to them (`out`), or both. */
  readonly partition: {
    readonly node: string;
    readonly peers: readonly string[];
    readonly direction: "in" | "out" | "both";
  };
  /** Takes all free space on a node's disk. */
  readonly "fill-disk": { readonly node: string };
  /** Makes the writes to a node's disk fail, so that a sync reports an error. */
  readonly "fail-sync": { readonly node: string };
  /** Ends the fault of a node that was not killed. Starts its server if the fault has stopped it. */
  readonly heal: { readonly node: string };
  /**
   * Takes a node out of the members, unless it is out already. The node may have a fault, or be the
   * writer. Its server is not stopped. Until it is added again, it counts as both down and wiped.
   */
  readonly "remove-member": { readonly node: string };
  /**
   * Like `restart`, for a node that was wiped after or during a removal that is `ok`. It is `ok` once
   * the node is a member with all data, and no earlier removal can still take effect.
   */
  readonly "add-member": { readonly node: string };
  /** Replaces the writer, which may be alive, by another one. */
  readonly failover: { readonly volume: string };
  /** Names the current state of a volume. Transactions go on meanwhile. */
  readonly mark: OnConnection & { readonly volume: string; readonly mark: string };
  /** Takes a volume back to one of its marks. No transaction runs on the volume meanwhile. */
  readonly backtrack: OnConnection & { readonly volume: string; readonly mark: string };
  /** Makes the volume `as` from the current state of a volume, or from one of its marks. */
  readonly clone: OnConnection & {
    readonly volume: string;
    readonly as: string;
    readonly mark?: string;
  };
  /** Deletes a volume. Its clones stay. */
  readonly delete: OnConnection & { readonly volume: string };
  /** Runs one of the hello's `maintenance` operations. No read and no mark may change by it. */
  readonly maintain: OnConnection & { readonly volume: string; readonly operation: string };
  /** Advances virtual time. An adapter that answers `tick` has no other clock. */
  readonly tick: { readonly ms: number };
  /** Asks for the trace of the run since `reset`. The reply has `events`. */
  readonly events: Record<never, never>;
}

/** A file that a power cut has changed. A size is absent if the file was. Unit: bytes. */
export interface ChangedFile {
  /** The path, relative to the node's data folder if it is inside that. */
  readonly path: string;
  /** The size before the cut. */
  readonly before?: number;
  /** The size after the cut. */
  readonly after?: number;
}

/** What has become of a node since `reset`. */
export interface NodeReport {
  /** The name of the node. */
  readonly name: string;
  /** True if the store has changed a file on the node's disk while it was serving. */
  readonly hasWritten: boolean;
  /** Some of the files that the store has changed in temporary folders, while it was serving. */
  readonly writtenElsewhere?: readonly string[];
  /** How a server ended, such as `exit code 1`, if it did so by itself and is still down. */
  readonly exit?: string;
  /** The last lines that the node's programs have printed. */
  readonly log?: readonly string[];
  /** For each power cut in order, the files that it has changed. */
  readonly cuts?: readonly (readonly ChangedFile[])[];
}

/** The answer to a request. */
export interface Reply {
  /**
   * The outcome of the request.
   *
   * - `ok`: the request took effect.
   * - `failed`: the request did not take effect, and never will. `drive` may retry.
   * - `unknown`: the request may take effect, now or later.
   * - `unsupported`: the store cannot do this, so the scenario is skipped.
   */
  readonly outcome: "ok" | "failed" | "unknown" | "unsupported";
  /** Why the outcome is not `ok`. */
  readonly error?: string;
  /** For `transact`: the list that each read returned, in order. An absent key reads as `[]`. */
  readonly reads?: readonly (readonly (number | string)[])[];
  /**
   * For `writer`: the node that is the writer. For `transact` on a replica, optionally: the node
   * that answered, which must then never go back to an earlier state while it has no fault.
   */
  readonly node?: string;
  /** For `inspect`: every node, with instances and spares. */
  readonly nodes?: readonly NodeReport[];
  /** For `inspect`: whose rights the store has, such as `a user of its own on each node`. */
  readonly runsAs?: string;
  /** For `events`: the lines of a trace, from its header on. */
  readonly events?: readonly string[];
}

/** Answers one kind of request. Calls overlap. An exception ends the run as an adapter error. */
export type Handler<Name extends keyof Requests> = (
  request: Requests[Name],
) => Reply | Promise<Reply>;

/** An adapter in TypeScript: `hello`, `reset`, `transact`, and any of the other requests. */
export type Adapter =
  & {
    hello(): Hello | Promise<Hello>;
    /** Stops the store. Always called last, even after an error or an interrupt. */
    close?(): void | Promise<void>;
  }
  & { readonly [Name in "reset" | "transact"]: Handler<Name> }
  & { readonly [Name in keyof Requests]?: Handler<Name> };

/** The adapter is at fault, not the store: it cannot start, hangs, dies or breaks the protocol. */
export class AdapterError extends Error {
  /** The name of this class. */
  override readonly name = "AdapterError";
}

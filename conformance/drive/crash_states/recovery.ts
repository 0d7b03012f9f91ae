/**
 * What an operator does with one crash state: starts the store on it, reads, commits, restarts the
 * store and reads again. A silent loss looks healthy at the first start.
 *
 * @module
 */
import type { HistoryEvent, Scalar } from "../../../spec/history/mod.ts";
import { sleep } from "../../cli/processes.ts";
import type { ListOperation, NodeReport, Reply, Requests, Variant } from "../api/adapter.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { kindsFor } from "../api/kinds.ts";
import { completionOf, detailsOf, invocationOf, type Values } from "../run/workload/values.ts";
import { operationText } from "./recording.ts";
import type { ExpectedState } from "./expected_state.ts";

/** How often a store that gives up is started. */
const STARTS = 3;
const RETRY_MS = 50;

/** What all recoveries from one run share. */
export interface RecoveryContext {
  /** The number of keys. The run has not written the last. */
  readonly keys: number;
  /** Supplies values that no other recovery has. */
  readonly values: Values;
  readonly variant: Variant | undefined;
}

/** How a recovery is carried out. */
export interface RecoveryOptions {
  readonly context: RecoveryContext;
  /** False to give up at the first error. The result is then not evidence of a stall. */
  readonly isPatient: boolean;
  /** Called before each event is added. */
  readonly onEvent?: () => void;
}

/** Makes the request `load` for a crash state. */
export type Loader = (create: boolean) => Promise<Reply>;

/** Each transaction has a process of its own, because an unknown outcome retires its process. */
let lastClient = 1_000_000;

/** Ends a recovery whose store has stalled. */
class Stall extends Error {}

type Awaited = Pick<HistoryEvent, "awaited" | "volume" | "mark" | "nodes" | "operation">;

type Backtrack = Requests["backtrack"];

/** One recovery. Its methods do nothing once the store has stalled. */
export class Recovery {
  /** What has happened since the crash. */
  readonly events: HistoryEvent[] = [];
  /** The path of the store's folder, as the store sees it. */
  dir = "";
  readonly #connection: AdapterConnection;
  readonly #expected: ExpectedState;
  readonly #options: RecoveryOptions;
  readonly #node: string;
  readonly #volumes: string[];
  /** What the last read of each key has returned on each volume, unless the key was written since. */
  readonly #lists = new Map<string, Map<number, readonly Scalar[]>>();
  #starts = 0;

  constructor(connection: AdapterConnection, expected: ExpectedState, options: RecoveryOptions) {
    this.#connection = connection;
    this.#expected = expected;
    this.#options = options;
    this.#node = connection.store.nodes[0]!.name;
    this.#volumes = Object.keys(expected.volumes);
  }

  get hasStalled(): boolean {
    return this.events.at(-1)?.type === "timeout";
  }

  /**
   * Starts the store, finishes an interrupted backtrack, and commits on every volume.
   *
   * @param load Puts the crash state on the node. Without it, the store starts on the disk that it has.
   * @param reads False to leave out the reads, which may show commits that were never synced.
   */
  async resume(load: Loader | undefined, reads = true): Promise<void> {
    const { interrupted } = this.#expected;
    const halfDone = interrupted?.f === "backtrack" ? backtrackOf(interrupted) : undefined;
    await this.#untilStall(async () => {
      await this.#start(load, halfDone);
      if (halfDone !== undefined) await this.#restore(halfDone);
      if (reads) await this.#readAll();
      for (const volume of this.#volumes) await this.#commit(volume);
      if (interrupted !== undefined) await this.#repeat(interrupted);
    });
  }

  /** Kills the store, starts it again, and reads every volume and every mark. */
  async restart(): Promise<void> {
    await this.#untilStall(async () => {
      await this.#kill();
      await this.#start();
      await this.#readAll();
      if (!this.#connection.can("backtrack")) return;
      for (const [volume, marks] of Object.entries(this.#expected.volumes)) {
        for (const mark of marks.toReversed()) {
          const [kind] = kindsFor("backtrack", this.#expected.kinds[mark], this.#connection.store);
          if (await this.#restore({ volume, mark, ...kind && { kind } })) await this.#read(volume);
        }
      }
    });
  }

  async #untilStall(work: () => Promise<void>): Promise<void> {
    try {
      if (!this.hasStalled) await work();
    } catch (error) {
      if (!(error instanceof Stall)) throw error;
    }
  }

  #record(event: HistoryEvent): void {
    this.#options.onEvent?.();
    this.events.push(event);
  }

  /** Makes a request, and records it. */
  async #send(f: keyof Requests, fields: object, details: object = {}): Promise<Reply> {
    const request = { process: "recovery", f, ...fields, ...details };
    this.#record({ type: "invoke", ...request });
    const reply = await this.#connection.call(f as never, fields as never);
    this.#record({ ...request, ...endOf(reply) });
    return reply;
  }

  /**
   * @param halfDone An interrupted backtrack, which is repeated after a failed start. A server that is
   * restored offline does not start before that.
   */
  async #start(load?: Loader, halfDone?: Backtrack): Promise<void> {
    const node = this.#node;
    this.#starts = 0;
    await this.#insist({ awaited: "return", nodes: [node] }, async () => {
      this.#starts++;
      if (halfDone !== undefined && this.#starts > 1) await this.#send("backtrack", halfDone);
      if (load === undefined || this.#starts > 1) return await this.#send("restart", { node });
      const request = { process: "recovery", f: "restart", node };
      this.#record({ type: "invoke", ...request });
      const reply = await load(!this.#expected.isCreated);
      this.dir = reply.dir ?? "";
      this.#record({ ...request, ...endOf(reply) });
      return reply;
    });
  }

  /**
   * Repeats a request until it succeeds or is unsupported. A store that has given up is started again.
   *
   * @throws {Stall} Once the store has had its time to recover, or all its starts.
   */
  async #insist(what: Awaited, attempt: () => Promise<Reply>): Promise<Reply> {
    const connection = this.#connection;
    const { recoverySeconds, timeoutSeconds, batches: isEmbedded } = connection.store;
    const hasPassed = (seconds: number, since: number) =>
      performance.now() - since > 1000 * seconds;
    const began = performance.now();
    let started = began;
    for (;;) {
      const sent = performance.now();
      const reply = await attempt();
      if (reply.outcome === "ok" || reply.outcome === "unsupported") return reply;
      if (!this.#options.isPatient) this.#giveUp({ ...what, error: reply.error! });
      const { exit, log } = await this.inspect();
      const error = exit && log?.at(-1) || reply.error!;
      // A server may reject requests while it recovers. A library that has opened must not.
      const keepsThrowing = isEmbedded && reply.outcome === "unknown" &&
        !hasPassed(timeoutSeconds, sent) && hasPassed(timeoutSeconds, started);
      if (exit === undefined && !keepsThrowing) {
        const isOverdue = hasPassed(recoverySeconds, began) &&
          hasPassed(recoverySeconds, connection.reserveMachine());
        if (isOverdue) this.#giveUp({ ...what, error });
        await sleep(RETRY_MS);
      } else if (this.#starts >= STARTS) {
        this.#giveUp({
          ...what,
          error,
          starts: this.#starts,
          ...exit && { exits: { [this.#node]: exit } },
        });
      } else if (what.awaited !== "return") {
        this.#starts++;
        await this.#kill();
        await this.#send("restart", { node: this.#node });
        started = performance.now();
      }
    }
  }

  #giveUp(timeout: Omit<HistoryEvent, "type">): never {
    this.#record({ type: "timeout", ...timeout });
    throw new Stall();
  }

  async #kill(): Promise<void> {
    await this.#send("crash", { node: this.#node }, { effect: "death" });
  }

  /** What has become of the node. */
  async inspect(): Promise<NodeReport> {
    return (await this.#connection.call("inspect", {})).nodes![0]!;
  }

  async #transact(volume: string, operations: readonly ListOperation[]): Promise<Reply> {
    const { values } = this.#options.context;
    const invoked = operations.map(invocationOf);
    const known = this.#listsOn(volume);
    lastClient++;
    const request = { process: lastClient, f: "txn", volume };
    this.#record({ type: "invoke", ...request, value: invoked });
    const reply = await this.#connection.call("transact", { volume, operations });
    const lists = reply.reads?.map((list) => list.map((one) => values.unpadded(one) ?? `${one}`));
    const value = reply.outcome === "ok" ? completionOf(operations, lists ?? [], known) : invoked;
    for (const [kind, key, list] of value) {
      if (kind === "read" && list) known.set(key as number, list);
      else known.delete(key as number);
    }
    this.#record({ ...request, type: endOf(reply).type, value, ...detailsOf(reply) });
    return reply;
  }

  /** Until a read says otherwise, only the key that the run has not written is known. */
  #listsOn(volume: string): Map<number, readonly Scalar[]> {
    const known = this.#lists.get(volume) ?? new Map([[this.#options.context.keys - 1, []]]);
    this.#lists.set(volume, known);
    return known;
  }

  async #read(volume: string): Promise<void> {
    const { keys } = this.#options.context;
    const reads = Array.from({ length: keys }, (_, key) => ["read", key] as const);
    while (reads.length > 0) {
      const operations = reads.splice(0, this.#connection.store.transactionSize);
      await this.#insist({ awaited: "read", volume }, () => this.#transact(volume, operations));
    }
  }

  async #readAll(): Promise<void> {
    for (const volume of this.#volumes) await this.#read(volume);
  }

  /**
   * Writes each key whose write may be torn, because a store may keep keys in different files. Each
   * write is its own transaction: the end of a larger transaction could be mistaken for the end of the
   * torn transaction.
   */
  async #commit(volume: string): Promise<void> {
    const { keys, values } = this.#options.context;
    const { overwrites } = this.#connection.store;
    const known = this.#listsOn(volume);
    const torn = this.#expected.openKeys.filter((key) => !overwrites || known.has(key));
    for (const key of torn.length > 0 ? torn : [keys - 1]) {
      await this.#insist({ awaited: "commit", volume }, async () => {
        // After a failed attempt, an overwrite must first learn what it replaces.
        const read = overwrites && !known.has(key) && await this.#transact(volume, [["read", key]]);
        if (read && read.outcome !== "ok") return read;
        return await this.#transact(volume, [
          values.write(key, 0, overwrites ? known.get(key) : undefined),
        ]);
      });
    }
  }

  /** Returns false if the store does not support that backtrack. */
  async #restore(backtrack: Backtrack): Promise<boolean> {
    const what = { awaited: "restore", mark: backtrack.mark } as const;
    return (await this.#insist(what, () => this.#send("backtrack", backtrack))).outcome === "ok";
  }

  /**
   * Repeats an interrupted request, which must succeed: a partial file must not block it forever. An
   * interrupted mark or clone may have taken its name, and gets a new name if the store rejects the
   * old.
   */
  async #repeat({ type: _type, process: _process, f, ...fields }: HistoryEvent): Promise<void> {
    if (f !== "mark" && f !== "clone" && f !== "maintain") return;
    const request = { ...fields };
    let { outcome } = await this.#send(f, request);
    if (outcome !== "ok") {
      if (f === "mark") request.mark += "0";
      if (f === "clone") request.as += "0";
      const operation = operationText({ type: "invoke", f, ...fields });
      ({ outcome } = await this.#insist(
        { awaited: "repeat", operation },
        () => this.#send(f, request),
      ));
    }
    if (f === "clone" && outcome === "ok") this.#volumes.push(request.as!);
  }
}

function backtrackOf({ volume, mark, kind }: HistoryEvent): Backtrack {
  return { volume: volume!, mark: mark!, ...kind && { kind } };
}

function endOf({ outcome, error }: Reply): Pick<HistoryEvent, "type" | "error"> {
  return { type: outcome === "unsupported" ? "failed" : outcome, ...error && { error } };
}

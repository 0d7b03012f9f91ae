/**
 * Draws the requests of the clients and of the operator.
 *
 * @module
 */
import type { AppendOrRead, RequestBody } from "../api/contract.ts";
import type { SimulatedStore } from "../api/store.ts";
import type { KnownVolume } from "../run/clients.ts";
import type { UntimedDecision } from "../run/plan.ts";
import type { NodeRun } from "../run/run.ts";
import type { Draws } from "./draws.ts";

/** The most volumes of a run. */
const MAX_VOLUMES = 3;

export class RequestDraws {
  readonly #operations: SimulatedStore["capabilities"];
  readonly #readShare: number;
  readonly #longest: number;
  #values = 0;
  #names = 0;

  constructor(readonly store: SimulatedStore, readonly draws: Draws, readonly keys: number) {
    this.#operations = draws.some(store.capabilities.filter((op) => op !== "repair"), 0.6);
    this.#readShare = draws.pick([0.1, 0.3, 0.5, 0.7]);
    this.#longest = draws.pick([1, store.transactionSize]);
  }

  /** A transaction, mostly on the writer. Other nodes get some too, since one may be an old writer. */
  transaction(run: NodeRun, node?: string): UntimedDecision {
    const { draws } = this;
    const volume = this.#volume(run);
    const isReplica = this.store.replicas && draws.chance(0.25);
    const readShare = isReplica || draws.chance(this.#readShare) ? 1 : 0.3;
    const length = 1 + draws.next() % this.#longest;
    const operations: AppendOrRead[] = [];
    for (let nth = 0; nth < length; nth++) {
      const key = 1 + draws.next() % this.keys;
      const reads = readShare === 1 || nth < length - 1 && draws.chance(readShare);
      operations.push(reads ? ["read", key] : ["append", key, ++this.#values]);
    }
    const request = { op: "transact", volume: volume.name, operations } as const;
    return {
      do: "request",
      node: node ?? this.#node(volume, isReplica ? 0 : 0.6),
      request: isReplica ? { ...request, replica: true } : request,
    };
  }

  /** One of the operations that this run uses. */
  operation(run: NodeRun): UntimedDecision | undefined {
    const volume = this.#volume(run);
    const request = this.#operationOn(volume, run);
    return request &&
      { do: "request", node: this.#node(volume, request.op === "failover" ? 0 : 0.8), request };
  }

  /** What an operator does for a volume that does not commit. */
  remedy(run: NodeRun): UntimedDecision | undefined {
    const volume = this.#volume(run);
    const { name, unfinished, committedAt } = volume;
    const isIdle = run.clock.now - committedAt > 2 * this.store.timeoutMs;
    const node = this.#node(volume, 0);
    if (unfinished !== undefined && this.draws.chance(0.7)) {
      return { do: "request", node, request: { op: "backtrack", volume: name, mark: unfinished } };
    }
    if (!isIdle || !this.draws.chance(0.5)) return undefined;
    return { do: "request", node, request: { op: "failover", volume: name } };
  }

  #operationOn(
    { name: volume, marks }: KnownVolume,
    { clients }: NodeRun,
  ): RequestBody | undefined {
    const { draws } = this;
    const op = draws.pick(this.#operations);
    const mark = draws.pick(marks);
    if (op === "failover") return { op, volume };
    if (op === "backtrack" && mark !== undefined) return { op, volume, mark };
    if (op === "mark" || op === "backtrack") {
      return { op: "mark", volume, mark: `m${++this.#names}` };
    }
    if (op === "clone" && clients.volumes.size < MAX_VOLUMES) {
      return { op, volume, as: `c${++this.#names}`, ...mark && draws.chance(0.3) && { mark } };
    }
    if (op !== "remove-member" && op !== "add-member") return undefined;
    const node = draws.pick(this.store.claims.nodes).name;
    return { op: clients.removed.has(node) ? "add-member" : "remove-member", node };
  }

  #volume({ clients }: NodeRun): KnownVolume {
    return this.draws.pick([...clients.volumes.values()]);
  }

  /** The volume's last writer with some probability, and otherwise any node that takes requests. */
  #node({ writer }: KnownVolume, loyalty: number): string {
    return writer && this.draws.chance(loyalty)
      ? writer.name
      : this.draws.pick(this.store.endpoints);
  }
}

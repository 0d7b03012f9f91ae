/**
 * Clients that put keys side by side, each through any running member. No key is put twice, so it
 * names its transaction.
 *
 * @module
 */
import type { RandomBelow } from "../random.ts";
import { sleep } from "../recording/processes.ts";
import type { Cluster, ClusterContext } from "./cluster.ts";

/** How long a client waits for an answer. */
export const TIMEOUT_SECONDS = 1;

const CLIENTS = ["c1", "c2", "c3", "c4"];
const IDLE_MS = 5;
const BACKOFF_MS = 100;

/** What clients need. */
export interface ClientsContext extends Pick<ClusterContext, "observer" | "timeouts"> {
  readonly cluster: Cluster;
  readonly choose: RandomBelow;
}

/** Four clients, which pause when they have written the requested number of keys. */
export class Clients implements AsyncDisposable {
  /** The keys that were acknowledged. */
  readonly acked: string[] = [];
  /** How many clients wait for an answer. */
  waiting = 0;
  readonly #context: ClientsContext;
  readonly #ended: Promise<unknown>;
  #requests = 0;
  #goal = 0;
  #isStopped = false;

  /** Starts them, paused. */
  constructor(context: ClientsContext) {
    this.#context = context;
    this.#ended = Promise.all(CLIENTS.map((name) => this.#run(name)))
      .catch((error) => context.timeouts.fail(error));
  }

  /** Lets them write until so many more keys are acknowledged. */
  allow(count: number): void {
    this.#goal = this.acked.length + count;
  }

  /** Waits for so many more acknowledgements. Other writes are in flight then, for a fault to hit. */
  async write(count: number): Promise<void> {
    const enough = this.acked.length + count;
    this.allow(count + CLIENTS.length);
    const isDone = () => this.acked.length >= enough;
    await this.#context.timeouts.until(`${count} writes`, isDone, 60 + count);
  }

  /** Back when each has its last answer, or has given up. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#ended;
  }

  async #run(name: string): Promise<void> {
    while (!this.#isStopped) {
      const { cluster: { running }, choose } = this.#context;
      if (this.acked.length >= this.#goal || running.length === 0) await sleep(IDLE_MS);
      else await this.#put(name, running[choose(running.length)]!);
    }
  }

  async #put(by: string, member: string): Promise<void> {
    const { cluster, observer } = this.#context;
    const txn = `k${++this.#requests}`;
    observer.note({ kind: "commit-requested", txn, by });
    this.waiting++;
    const error = await cluster.call(member, "kv/put", { key: btoa(txn) }, TIMEOUT_SECONDS)
      .then(() => undefined, (error: Error) => error);
    this.waiting--;
    if (error === undefined) {
      observer.noteAck(txn, by);
      this.acked.push(txn);
    } else {
      // An error does not mean failure: the entry may be in a log, and be committed later.
      observer.note({ kind: "commit-unknown", txn, why: error.message, by });
      await sleep(BACKOFF_MS);
    }
  }
}

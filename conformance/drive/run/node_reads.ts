/**
 * The reads that show what each node has kept of a volume. A node that has skipped a commit looks
 * like one that lags, until it shows a later value of the same key.
 *
 * @module
 */
import type { Scalar } from "../../../spec/history/mod.ts";
import type { Requests } from "../protocol/protocol.ts";
import type { Completion } from "./clients.ts";
import type { Health } from "./health.ts";
import { RETRY, type Session } from "./session.ts";

/** How often a node is read while it lags or does not answer. */
const ROUNDS = 6;

/** The reads of one volume on every node that is in service. No other transaction may run on it. */
export class NodeReads {
  readonly #session: Session;
  readonly #volume: string;
  /** For each key, its last value on the writer, and any value that was appended since. */
  readonly #ends = new Map<Scalar, Scalar[]>();

  constructor(session: Session, volume: string) {
    this.#session = session;
    this.#volume = volume;
  }

  /** Notes a read on the writer, which the nodes should catch up with. */
  expect({ steps }: Completion): void {
    for (const [, key, list] of steps) {
      const last = (list as readonly Scalar[]).at(-1);
      if (last !== undefined) this.#ends.set(key, [last]);
    }
  }

  /**
   * Reads every key on each node, and reads again where a node lags. If it still lags, a value is
   * appended to each key that it lacks, which it must not show without the values before it.
   */
  async run({ outOfService }: Health): Promise<void> {
    const session = this.#session;
    const { clients, connection: { store } } = session;
    if (!store.readsOnEveryNode) return;
    const nodes = store.nodes.map(({ name }) => name).filter((node) => !outOfService.has(node));
    let requests = clients.readsOfAll(this.#volume).flatMap((request) =>
      nodes.map((node): Requests["transact"] => ({ ...request, replica: true, node }))
    );
    for (let round = 1;; round++) {
      const { unsettled, lagging } = await this.#read(requests);
      requests = unsettled;
      if (requests.length === 0 || round === ROUNDS) return;
      if (round > 1) await this.#appendTo(lagging);
      await session.work(RETRY * session.timeout);
    }
  }

  /** Returns the requests that must be repeated, and the keys of which some node lacks the end. */
  async #read(requests: readonly Requests["transact"][]) {
    const { clients, connection } = this.#session;
    const unsettled: Requests["transact"][] = [];
    const lagging = new Set<number>();
    for (const [i, request] of requests.entries()) {
      clients.run(request, (read) => {
        const keys = read === undefined ? [] : this.#laggingIn(read);
        for (const key of keys) lagging.add(key);
        if (read === undefined || keys.length > 0) unsettled.push(request);
      });
      if ((i + 1) % connection.store.nodes.length === 0) await this.#session.drain(this.#volume);
    }
    await this.#session.drain(this.#volume);
    return { unsettled, lagging };
  }

  #laggingIn({ steps }: Completion): number[] {
    return steps.filter(([, key, list]) =>
      this.#ends.get(key)?.every((value) => !(list as readonly Scalar[]).includes(value))
    ).map(([, key]) => key as number);
  }

  async #appendTo(keys: Iterable<number>): Promise<void> {
    const { clients } = this.#session;
    for (const key of keys) {
      const request = clients.appendTo(this.#volume, key);
      this.#ends.get(key)!.push(request.operations[0]![2]!);
      clients.run(request, () => {});
      await this.#session.drain(this.#volume);
    }
  }
}

/**
 * The reads that show what each node has kept of a volume. A node that has skipped a commit looks like
 * a lagging node, until it shows a later commit. So a lagging node is sent *probes*: commits on a new
 * key.
 *
 * @module
 */
import type { Scalar } from "../../../spec/history/mod.ts";
import type { Requests } from "../api/adapter.ts";
import type { Completion } from "./recording_client.ts";
import { type OperatorSession, RETRY } from "./session.ts";

type Transaction = Requests["transact"];

/** The most probes in one wait, so that their list stays short. */
const MAX_PROBES = 12;

/** The reads of one volume on some nodes. No other transaction may run on the volume. */
export class NodeReads {
  readonly #session: OperatorSession;
  readonly #volume: string;
  /** For each key, its last value on the writer and any value since. No value stands for an empty list. */
  readonly #ends = new Map<Scalar, Scalar[]>();
  /** For each node that has not caught up, the reads that failed or lacked a key's last value. */
  readonly #behind = new Map<string, Transaction[]>();
  /** The keys whose last value a node lacked, although the node had already shown a later commit. */
  readonly #skipped = new Set<number>();
  /** The key that the probes append to, and the value of the last probe. */
  #probe: { readonly key: number; readonly value: number } | undefined;

  constructor(session: OperatorSession, volume: string) {
    this.#session = session;
    this.#volume = volume;
  }

  /** Notes a read on the writer, which the nodes should catch up with. */
  expect({ steps }: Completion): void {
    for (const [, key, list] of steps) {
      this.#ends.set(key, (list as readonly Scalar[]).slice(-1));
    }
  }

  /** Reads every key on each node once. The nodes should catch up with the longest list of each key. */
  async expectLongestOn(nodes: readonly string[]): Promise<void> {
    const lengths = new Map<Scalar, number>();
    for (const request of this.#session.clients.readsOfAll(this.#volume)) {
      for (const node of nodes) {
        const [read] = await this.#readOn(node, [request]);
        for (const [, key, values] of read?.steps ?? []) {
          const list = values as readonly Scalar[];
          if (list.length <= (lengths.get(key) ?? 0)) continue;
          lengths.set(key, list.length);
          this.#ends.set(key, [list.at(-1)!]);
        }
      }
    }
  }

  /**
   * Reads every key on each node, until the node has caught up. Returns the nodes that have not.
   *
   * @param patience How long a node may take. Unit: milliseconds.
   * @param readWriter Calls {@link expect} anew. A write of unknown outcome may take effect after the
   * read on the writer, or be missing from a stale read. A node that shows that write only seems to lag.
   */
  async run(
    nodes: readonly string[],
    patience: number,
    readWriter?: () => Promise<boolean>,
  ): Promise<string[]> {
    const session = this.#session;
    const reads = session.clients.readsOfAll(this.#volume);
    const since = session.recorder.lastCommitAt.get(this.#volume) ?? session.connection.now;
    for (const node of nodes) this.#behind.set(node, reads);
    // At a weaker level, a node may apply the commits of different keys in any order.
    await this.#awaitNodes(patience, () => this.#skipped.size > 0 && !session.mayReadStale);
    if (this.#behind.size > 0 && await readWriter?.()) {
      this.#skipped.clear();
      for (const node of this.#behind.keys()) await this.#readNode(node);
    }
    const behind = [...this.#behind.keys()];
    if (behind.length === 0) {
      await this.#awaitProbes(nodes, reads[0]!, Math.min(patience, session.connection.now - since));
      return behind;
    }
    if (this.#skipped.size === 0) return behind;
    // A later value of the same key shows the skip at every level. That write comes last, because it
    // repairs the node if the store replicates whole lists.
    for (const key of this.#skipped) {
      const { value } = await this.#writeTo(key);
      this.#ends.get(key)!.push(value);
    }
    await this.#awaitNodes(patience, () => false);
    return behind;
  }

  async #awaitNodes(patience: number, isDecided: () => boolean): Promise<void> {
    const session = this.#session;
    const began = session.connection.now;
    for (let round = 0;; round++) {
      // A round of reads takes time, so a node lags too long only if a round begun after the deadline shows it.
      const isLastRound = session.isOverdue(began, patience);
      for (const node of this.#behind.keys()) await this.#readNode(node);
      if (this.#behind.size === 0 || isDecided() || isLastRound) return;
      if (round > 0 && round <= MAX_PROBES) await this.#sendProbe();
      await session.work(RETRY * session.timeout);
    }
  }

  /**
   * Waits for the last probe, because a node may skip that too. If a node still lacks the probe after
   * `lag`, one more probe shows whether it was skipped. A node that always trails by a commit only
   * lags.
   *
   * @param like A read whose volume and connection are used.
   * @param lag How long the nodes took to show the last commit before the probes. Unit: milliseconds.
   */
  async #awaitProbes(nodes: readonly string[], like: Transaction, lag: number): Promise<void> {
    const isShown = async () => {
      for (const node of nodes) {
        if (!(await this.#probesOn(node, like)).includes(this.#probe!.value)) return false;
      }
      return true;
    };
    if (this.#probe === undefined || await this.#session.retry(() => lag, isShown)) return;
    await this.#sendProbe();
    await this.#session.retry(() => lag, isShown);
  }

  async #sendProbe(): Promise<void> {
    this.#probe = await this.#writeTo(this.#probe?.key);
  }

  /** Repeats the open reads of a node, until a read is not answered. */
  async #readNode(node: string): Promise<void> {
    const waiting = this.#behind.get(node)!.slice();
    const hasProbe = (await this.#probesOn(node, waiting[0]!)).length > 0;
    const again: Transaction[] = [];
    let isAnswering = true;
    while (isAnswering && waiting.length > 0) {
      const requests = waiting.splice(0, this.#session.clients.count);
      for (const [i, read] of (await this.#readOn(node, requests)).entries()) {
        const lacking = read === undefined ? [] : this.#lackingIn(read);
        if (hasProbe) { for (const key of lacking) this.#skipped.add(key); }
        if (read === undefined || lacking.length > 0) again.push(requests[i]!);
        isAnswering &&= read !== undefined;
      }
    }
    if (again.length === 0) this.#behind.delete(node);
    else this.#behind.set(node, again.concat(waiting));
  }

  /** @param like A read whose volume and connection are used. */
  async #probesOn(node: string, like: Transaction): Promise<readonly Scalar[]> {
    if (this.#probe === undefined) return [];
    const [read] = await this.#readOn(node, [{ ...like, operations: [["read", this.#probe.key]] }]);
    return read === undefined ? [] : read.steps[0]![2] as readonly Scalar[];
  }

  async #readOn(node: string, requests: readonly Transaction[]) {
    const reads: (Completion | undefined)[] = [];
    for (const [i, request] of requests.entries()) {
      this.#session.recorder.run({ ...request, replica: true, node }, (read) => reads[i] = read);
    }
    await this.#session.drain(this.#volume);
    return reads;
  }

  #lackingIn({ steps }: Completion): number[] {
    const lags = (list: readonly Scalar[], ends: readonly Scalar[] = list.slice(-1)) =>
      ends.length === 0 ? list.length > 0 : ends.every((value) => !list.includes(value));
    return steps.filter(([, key, list]) => lags(list as readonly Scalar[], this.#ends.get(key)))
      .map(([, key]) => key as number);
  }

  /** Writes a new value to a key if that is possible, and otherwise to a new key. */
  async #writeTo(key: number | undefined): Promise<{ key: number; value: number }> {
    const { clients, recorder } = this.#session;
    const write = clients.workload.writeTo(this.#volume, key);
    const request = { volume: this.#volume, operations: [write], ...clients.connections.fresh() };
    recorder.run(request, () => {});
    await this.#session.drain(this.#volume);
    return { key: write[1], value: write[2]! };
  }
}

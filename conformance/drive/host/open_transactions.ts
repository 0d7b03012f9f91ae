/**
 * Counts the transactions that each node has not answered, so that replica reads can avoid a node that
 * hangs. Otherwise all clients would soon wait for that node, and the writer would have no load.
 *
 * @module
 */

/** The open transactions of each node. */
export class OpenTransactions<Node extends object> {
  readonly #counts = new WeakMap<Node, number>();

  /** Runs a transaction, and counts it until it ends. */
  async run<T>(node: Node, transaction: () => Promise<T>): Promise<T> {
    this.#counts.set(node, this.#countOf(node) + 1);
    try {
      return await transaction();
    } finally {
      this.#counts.set(node, this.#countOf(node) - 1);
    }
  }

  /**
   * The nodes with at most one open transaction more than the least busy. Without that margin, a
   * node that rejects everything at once would get almost all reads.
   */
  leastBusy(nodes: readonly Node[]): Node[] {
    const least = Math.min(...nodes.map((node) => this.#countOf(node)));
    return nodes.filter((node) => this.#countOf(node) <= least + 1);
  }

  #countOf(node: Node): number {
    return this.#counts.get(node) ?? 0;
  }
}

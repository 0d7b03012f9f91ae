/**
 * When a history has faults, and on which nodes. Times are those of `operations.ts`.
 *
 * @module
 */
import { Column } from "./column.ts";
import { type HistoryEvent, type Outcome, REMEDIES } from "./event.ts";

/** The faults of a history so far. */
export class Faults {
  readonly #times = new Column();
  /** For each node, the end of its last fault. The key `undefined` stands for every node. */
  readonly #ends = new Map<string | undefined, number>();
  /** The faults and remedies that have been invoked and have not completed. */
  readonly #pending = new Set<Pick<HistoryEvent, "node">>();
  /** The nodes with a fault that lasts until a remedy. */
  readonly #faulty = new Set<string>();

  /** Begins a fault or a remedy, and returns the function that completes it. */
  begin(
    { f = "", node, effect }: HistoryEvent,
    began: number,
  ): (outcome: Outcome, time: number) => void {
    const pending = node === undefined ? {} : { node };
    this.#pending.add(pending);
    this.#times.push(began);
    return (outcome, time) => {
      this.#pending.delete(pending);
      this.#times.push(time);
      this.#ends.set(node, time);
      if (!REMEDIES.includes(f)) {
        const isLasting = f !== "failover" && effect !== "none" && outcome !== "failed";
        if (node !== undefined && isLasting) this.#faulty.add(node);
      } else if (outcome === "ok") {
        if (node === undefined) this.#faulty.clear();
        else this.#faulty.delete(node);
      }
    };
  }

  /** Adds an event of Jepsen's nemesis, which may have hit any node. */
  addNemesis(time: number): void {
    this.#times.push(time);
    this.#ends.set(undefined, time);
  }

  /** The time since which a node has had no fault; infinity during a fault. */
  healthySince(node: string): number {
    if (this.#faulty.has(node)) return Infinity;
    for (const one of this.#pending) if ((one.node ?? node) === node) return Infinity;
    return Math.max(this.#ends.get(node) ?? 0, this.#ends.get(undefined) ?? 0);
  }

  /** Did a fault begin or end after the time `from`, and no later than the time `to`? */
  isBetween(from: number, to: number): boolean {
    return this.#times.firstAtLeast(from + 1) < this.#times.firstAtLeast(to + 1);
  }
}

/**
 * What a history alone does not show: a store that stalls, or that commits without a quorum.
 *
 * @module
 */
import { type Anomaly, FIRST_VOLUME, type HistoryEvent } from "../../../spec/history/mod.ts";
import type { Store } from "../protocol/connection.ts";
import type { Transaction } from "./clients.ts";
import type { Health } from "./health.ts";

/** The rules that follow from what a store claims to tolerate. */
export const CLAIMED_RULES = {
  "commit-needs-quorum": {
    statement: "No commit is acknowledged while only nodes run that the store claims it can lose.",
    source: "Verbitski et al., SIGMOD 2017, section 2.1",
  },
  "store-makes-progress": {
    statement: "A store commits under the faults that it claims to tolerate, and after all faults.",
    source: "Verbitski et al., SIGMOD 2017, section 2.1",
  },
} as const;

/** A violation of one of the {@link CLAIMED_RULES}. */
export type BrokenClaim = Omit<Anomaly, "rule"> & { readonly rule: keyof typeof CLAIMED_RULES };

/** The claims that a store has broken in one run. Only the first violation of a rule is kept. */
export class Claims {
  readonly broken = new Map<BrokenClaim["rule"], BrokenClaim>();
  readonly #store: Store;
  readonly #health: Health;
  readonly #history: readonly HistoryEvent[];

  constructor(store: Store, health: Health, history: readonly HistoryEvent[]) {
    this.#store = store;
    this.#health = health;
    this.#history = history;
  }

  get hasStalled(): boolean {
    return this.broken.has("store-makes-progress");
  }

  #lastOperation(): Anomaly["operations"] {
    const history = this.#history;
    const index = history.findLastIndex(({ f, type }) => f !== "txn" && type === "ok");
    const { f = "", node = "", volume = "" } = history[index] ?? {};
    return [{ line: Math.max(1, index + 1), text: `${f} ${node}${volume}`.trim() || "the start" }];
  }

  /** Reports a stall. `what` completes "after this, ... in 20 s". */
  stall(what: string, error?: string): void {
    if (this.hasStalled) return;
    const { tolerates, recoverySeconds } = this.#store;
    const faults = [...this.#health.faulty].map(([node, fault]) => `${node} (${fault})`).join(", ");
    this.broken.set("store-makes-progress", {
      rule: "store-makes-progress",
      name: "stall",
      why: `after this, ${what} in ${recoverySeconds} s`,
      operations: this.#lastOperation(),
      given: [
        faults ? `out of service: ${faults}` : "every node is in service",
        ...faults ? [`the store claims to commit with "${tolerates.down}" down`] : [],
        ...error ? `the last error: ${error}`.split("\n").map((line) => line.trim()) : [],
      ],
      so: ["the store no longer opens, is stuck, or needs a higher recoverySeconds"],
    });
  }

  /** Checks that enough nodes ran while a transaction committed. Call it as the transaction ends. */
  checkQuorum({ line: began, request: { volume } }: Transaction): void {
    if (this.#health.dead.size === 0 || volume !== FIRST_VOLUME) return;
    const { all } = this.#health.layout;
    const { wiped } = this.#store.tolerates;
    const running = all.filter((node) => (this.#health.dead.get(node) ?? Infinity) >= began);
    if (running.length === all.length || !this.#health.layout.isWithin(running, wiped)) return;
    if (this.broken.has("commit-needs-quorum")) return;
    const line = this.#history.length;
    const dead = all.filter((node) => !running.includes(node)).join(", ");
    const since = Math.max(
      ...all.map((node) => running.includes(node) ? 0 : this.#health.dead.get(node)!),
    );
    this.broken.set("commit-needs-quorum", {
      rule: "commit-needs-quorum",
      name: "commit without a quorum",
      why: `acknowledged while ${
        running.length > 0 ? `only ${running.join(", ")}` : "no node"
      } ran`,
      operations: [{ line: since, text: `${dead} are down` }, { line, text: `T${line} ok` }],
      given: [
        `T${line} appended, and ${dead} were down from before it began until it ended`,
        `the store claims to survive the loss of "${wiped}"`,
      ],
      so: ["such a loss can destroy every copy of this commit, unless `crash` did not stop a node"],
    });
  }
}

/**
 * What a history alone does not show: a store that stalls, that commits without a quorum, or whose
 * reads stay stale.
 *
 * @module
 */
import { type Anomaly, FIRST_VOLUME, type HistoryEvent } from "../../../spec/history/mod.ts";
import type { Store } from "../store/connection.ts";
import type { Acknowledged } from "./acknowledged.ts";
import type { Completion, Transaction } from "./clients.ts";
import type { Health } from "./health.ts";
import type { Journal } from "./journal.ts";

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

/** A violation of one of the {@link CLAIMED_RULES}, or a commit that never becomes visible. */
export type BrokenClaim = Omit<Anomaly, "rule"> & {
  readonly rule: keyof typeof CLAIMED_RULES | "commit-is-never-lost";
};

/** The transactions on the writer that a store has stopped answering. */
interface Stalled {
  readonly volume: string;
  readonly kind: "append" | "read";
}

function isOfKind({ type, f, volume, replica, value }: HistoryEvent, stalled: Stalled): boolean {
  return type === "ok" && f === "txn" && volume === stalled.volume && !replica &&
    value!.some(([kind]) => kind === stalled.kind);
}

/** The claims that a store has broken in one run. Only the first violation of a rule is kept. */
export class Claims {
  readonly broken = new Map<BrokenClaim["rule"], BrokenClaim>();
  /** Why the run cannot pass, even if it breaks no claim. */
  doubt: string | undefined;
  readonly #store: Store;
  readonly #health: Health;
  readonly #history: Journal;

  constructor(store: Store, health: Health, history: Journal) {
    this.#store = store;
    this.#health = health;
    this.#history = history;
  }

  get hasStalled(): boolean {
    return this.broken.has("store-makes-progress");
  }

  /** The operator's last action, and then the last transaction of the stalled kind, if it is later. */
  #lastProgress(stalled: Stalled | undefined): Anomaly["operations"] {
    const history = this.#history;
    const action = history.actions.findLast(({ type }) => type === "ok");
    const { f, node = "", volume = "", line: acted = 0 } = action ?? {};
    const cited = f ? [{ line: acted, text: `${f} ${node}${volume}`.trim() }] : [];
    let line = 0;
    for (const [at, event] of history.entries()) if (stalled && isOfKind(event, stalled)) line = at;
    if (stalled && line > acted) {
      cited.push({ line, text: `T${line} ok: the last ${stalled.kind} on ${stalled.volume}` });
    }
    return cited.length > 0 ? cited : [{ line: 1, text: "the start" }];
  }

  /** Reports a stall. `what` completes "after this, ... in 20 s". */
  stall(what: string, error?: string, stalled?: Stalled): void {
    if (this.hasStalled) return;
    const { tolerates, recoverySeconds } = this.#store;
    const { outOfService, faulty } = this.#health;
    const faults = [...outOfService].map((node) => `${node} (${faulty.get(node) ?? "removed"})`)
      .join(", ");
    this.broken.set("store-makes-progress", {
      rule: "store-makes-progress",
      name: "stall",
      why: `after this, ${what} in ${recoverySeconds} s`,
      operations: this.#lastProgress(stalled),
      given: [
        faults ? `out of service: ${faults}` : "every node is in service",
        ...faults ? [`the store claims to commit with "${tolerates.down}" down`] : [],
        ...error ? `the last error: ${error}`.split("\n").map((line) => line.trim()) : [],
      ],
      so: ["the store no longer opens, is stuck, or needs a higher recoverySeconds"],
    });
  }

  /** Notes nodes that have not shown all commits of a volume, and may therefore have lost some. */
  doubtNodes(nodes: readonly string[], volume: string): void {
    if (nodes.length === 0) return;
    this.doubt ??= `reads on ${nodes.join(", ")} did not show all commits of ${volume} in ` +
      `${this.#store.recoverySeconds} s`;
  }

  /** Reports a value that a read still lacks after the store's time to recover. */
  lose({ key, value, line }: Acknowledged, read: Completion): void {
    if (this.broken.has("commit-is-never-lost")) return;
    this.broken.set("commit-is-never-lost", {
      rule: "commit-is-never-lost",
      name: "lost commit",
      why: `key ${key} of ${read.volume} still lacks ${value}`,
      operations: [
        { line, text: `T${line} ok: append ${value} to key ${key}` },
        { line: read.line, text: `T${read.line} ok: read key ${key}` },
      ],
      given: [
        `the read was repeated for ${this.#store.recoverySeconds} s, with no other transaction`,
      ],
      so: ["the commit is lost, or the store needs a higher recoverySeconds"],
    });
  }

  /** Checks that enough nodes ran while a transaction committed. Call it as the transaction ends. */
  checkQuorum({ line: began, request: { volume } }: Transaction): void {
    if (this.#health.dead.size === 0 || volume !== FIRST_VOLUME) return;
    const { all } = this.#health.layout;
    const { wiped } = this.#store.tolerates;
    // A removed node is lost already, so it takes its share of the tolerance as a running node does.
    const running = all.filter((node) =>
      this.#health.removed.has(node) || (this.#health.dead.get(node) ?? Infinity) >= began
    );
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

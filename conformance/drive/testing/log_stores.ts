/**
 * An in-memory replicated log with snapshots, backtracks and an archive, and with one bug for each
 * story of a member with a history.
 *
 * @module
 */
import type { Adapter, Hello, ListOperation, Reply } from "../api/adapter.ts";
import { applied, type ListsByKey } from "./stores.ts";

const OK: Reply = { outcome: "ok" };
const NO_QUORUM: Reply = { outcome: "failed", error: "no quorum" };

const NODES = ["a", "b", "c"];

/** How many entries a writer keeps for the members that lag. */
const KEPT = 20;

/**
 * - `snapshot-is-old`: a snapshot has the position of the writer, and the data of its last trim.
 * - `relays-no-snapshot`: a writer that has itself caught up by a snapshot sends only its log.
 * - `compares-positions`: a member whose log is not longer than the writer's only lags.
 * - `reuses-terms`: a backtrack also takes the term back, by which histories are told apart.
 * - `keeps-undone-archive`: a backtrack leaves the archived snapshot of the undone history.
 * - `waits-for-all`: a commit waits for the sync of every member that is up.
 */
export type LogBug =
  | "snapshot-is-old"
  | "relays-no-snapshot"
  | "compares-positions"
  | "reuses-terms"
  | "keeps-undone-archive"
  | "waits-for-all";

interface Entry {
  readonly term: number;
  readonly operations: readonly ListOperation[];
}

type Log = readonly Entry[];

/** A log in which some entries have left nothing but their positions. */
function withGap(log: Log, from: number, to: number): Log {
  return log.map((entry, i) => i >= from && i < to ? { ...entry, operations: [] } : entry);
}

/** One run of a {@link logStore}. */
class LogStore {
  writer = NODES[0]!;
  readonly down = new Set<string>();
  readonly slow = new Set<string>();
  readonly #bug: LogBug | undefined;
  readonly #logs = new Map<string, Log>(NODES.map((node) => [node, []]));
  readonly #marks = new Map<string, Log>();
  /** The nodes that have caught up by a snapshot. */
  readonly #restored = new Set<string>();
  #archive: Log = [];
  #term = 1;

  constructor(bug: LogBug | undefined) {
    this.#bug = bug;
  }

  get #up(): string[] {
    return NODES.filter((node) => !this.down.has(node));
  }

  get #log(): Log {
    return this.#logs.get(this.writer)!;
  }

  /** Elects a writer if necessary, and brings the other members up to date. False without a quorum. */
  replicate(): boolean {
    if (this.#up.length < 2) return false;
    if (this.down.has(this.writer)) {
      const lengthOn = (node: string) => this.#logs.get(node)!.length;
      this.writer = this.#up.reduce((a, b) => lengthOn(b) > lengthOn(a) ? b : a);
      this.#term++;
    }
    for (const node of this.#up) this.#logs.set(node, this.#caughtUp(node));
    return true;
  }

  #caughtUp(node: string): Log {
    const [own, log] = [this.#logs.get(node)!, this.#log];
    const hasSameTerm = own.at(-1)?.term === log[own.length - 1]?.term;
    const isPrefix = own.length <= log.length &&
      (hasSameTerm || this.#bug === "compares-positions");
    if (!isPrefix) return log;
    const trimmed = log.length - KEPT;
    const isKept = own.length >= trimmed || this.#marks.size > 0;
    if (isKept) return [...own, ...log.slice(own.length)];
    this.#restored.add(node);
    if (this.#bug === "snapshot-is-old") return withGap(log, trimmed, log.length);
    const lacksSnapshot = this.#bug === "relays-no-snapshot" && this.#restored.has(this.writer);
    return lacksSnapshot ? withGap(log, own.length, trimmed) : log;
  }

  transact(operations: readonly ListOperation[]): Reply {
    const isBlocked = this.slow.has(this.writer) ||
      this.#bug === "waits-for-all" && this.slow.size > 0;
    if (!this.replicate() || isBlocked) return NO_QUORUM;
    const lists: ListsByKey = new Map();
    for (const entry of this.#log) applied(entry.operations, lists);
    const isWrite = operations.some(([kind]) => kind !== "read");
    if (isWrite) this.#logs.set(this.writer, [...this.#log, { term: this.#term, operations }]);
    this.replicate();
    return { ...applied(operations, lists), node: this.writer };
  }

  failOver(to: string | undefined): Reply {
    if (!this.replicate()) return NO_QUORUM;
    if (to === undefined || this.down.has(to)) return OK;
    this.writer = to;
    this.#term++;
    return OK;
  }

  mark(mark: string): Reply {
    if (!this.replicate()) return NO_QUORUM;
    this.#marks.set(mark, this.#log);
    return OK;
  }

  backtrack(mark: string): Reply {
    if (!this.replicate()) return NO_QUORUM;
    const log = this.#marks.get(mark)!;
    for (const node of this.#up) this.#logs.set(node, log);
    this.#term = 1 + (this.#bug === "reuses-terms" ? log.at(-1)!.term : this.#term);
    if (this.#bug !== "keeps-undone-archive") this.#archive = [];
    return OK;
  }

  archive(): Reply {
    this.#archive = this.#log;
    return OK;
  }

  /** Makes a node's state anew, from the archived snapshot and the writer's log after that. */
  rebuild(node: string): Reply {
    if (!this.replicate()) return NO_QUORUM;
    const start = this.#archive.length <= this.#log.length ? this.#archive : [];
    const sameTerms = start.map((entry, i) => ({ ...entry, term: this.#log[i]!.term }));
    this.#logs.set(node, [...sameTerms, ...this.#log.slice(start.length)]);
    return OK;
  }
}

/** One volume on three nodes, in virtual time. It reads only on its writer, and trims no marked log. */
export function logStore(bug?: LogBug, hello: Partial<Hello> = {}): Adapter {
  let store: LogStore;
  const wiped = new Set<string>();
  const bringBack = ({ node }: { readonly node: string }) => {
    if (wiped.has(node) && store.rebuild(node) !== OK) return NO_QUORUM;
    for (const faulty of [wiped, store.down, store.slow]) faulty.delete(node);
    store.replicate();
    return OK;
  };
  const addTo = (...sets: (() => Set<string>)[]) => ({ node }: { readonly node: string }) => {
    for (const set of sets) set().add(node);
    return OK;
  };
  return {
    hello: () => ({
      name: "log",
      nodes: NODES.map((name) => ({ name, az: name })),
      tolerates: { down: "node", wiped: "node" },
      trimsLogAfter: { commits: KEPT + 1 },
      maintenance: ["archive", "rebuild"],
      clients: 1,
      timeoutSeconds: 0.2,
      recoverySeconds: 2,
      ...hello,
    }),
    reset() {
      store = new LogStore(bug);
      wiped.clear();
      return OK;
    },
    tick: () => OK,
    transact: ({ operations }) => store.transact(operations),
    writer: () => ({ outcome: "ok", node: store.writer }),
    failover: ({ to }) => store.failOver(to),
    mark: ({ mark }) => store.mark(mark),
    backtrack: ({ mark }) => store.backtrack(mark),
    maintain: ({ operation }) =>
      operation === "archive" ? store.archive() : store.rebuild(store.writer),
    crash: addTo(() => store.down),
    wipe: addTo(() => store.down, () => wiped),
    "slow-sync": addTo(() => store.slow),
    "remove-member": addTo(() => store.down),
    "add-member": bringBack,
    restart: bringBack,
    heal: bringBack,
  };
}

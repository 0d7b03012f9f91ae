/**
 * An in-memory store in virtual time with deletes, overwrites, kinds of backup and a clean close. It
 * can have one of the bugs that real stores have had under such work.
 *
 * @module
 */
import type { Adapter, Hello, Reply, Requests } from "../api/adapter.ts";
import type { ListsByKey } from "./stores.ts";

/**
 * - `deleted-keys-return`: a restart brings the deleted keys back.
 * - `rejected-write-destroys`: a write without a quorum removes its key's old value.
 * - `stale-upsert-doubles`: a connection that has not seen a key adds a second row for it.
 * - `increment-goes-by-size`: an incremental mark takes each list of unchanged length from the last mark.
 * - `expiry-takes-later-marks`: the expiry of a mark empties the next one.
 * - `close-drops-recovered`: a close directly after a recovery drops a key.
 * - `close-saves-failed-commit`: a close that directly follows a full disk loses the next append.
 */
export type Bug =
  | "deleted-keys-return"
  | "rejected-write-destroys"
  | "stale-upsert-doubles"
  | "increment-goes-by-size"
  | "expiry-takes-later-marks"
  | "close-drops-recovered"
  | "close-saves-failed-commit";

const OK: Reply = { outcome: "ok" };

/** One run of an {@link applicationStore}. */
class Application {
  readonly #bug: Bug | undefined;
  #lists: ListsByKey = new Map();
  readonly #deleted: ListsByKey = new Map();
  readonly #marks = new Map<string, ListsByKey>();
  /** The keys that each connection has seen. */
  readonly #seen = new Map<string | undefined, Set<number>>();
  readonly #down = new Set<string>();
  readonly #full = new Set<string>();
  #hasJustRecovered = false;
  #hasJustFoundNoSpace = false;
  #losesNextAppend = false;

  constructor(bug: Bug | undefined) {
    this.#bug = bug;
  }

  transact({ operations, connection }: Requests["transact"]): Reply {
    if (this.#down.size > 1) {
      const isDestructive = this.#bug === "rejected-write-destroys" && this.#down.size === 2;
      for (const [kind, key] of operations) {
        if (isDestructive && kind !== "read") this.#lists.delete(key);
      }
      return { outcome: "failed", error: "no quorum" };
    }
    this.#hasJustFoundNoSpace = this.#full.union(this.#down).size > 1;
    if (this.#hasJustFoundNoSpace) return { outcome: "failed", error: "no space" };
    this.#hasJustRecovered = false;
    const reads = [];
    for (const [kind, key, value, text] of operations) {
      const old = this.#lists.get(key) ?? [];
      const isUnseen = this.#seen.get(connection)?.has(key) === false;
      const kept = isUnseen && this.#bug === "stale-upsert-doubles" ? old : [];
      if (kind === "read") reads.push(old);
      if (kind === "append") {
        if (!this.#losesNextAppend) this.#lists.set(key, [...old, value]);
        this.#losesNextAppend = false;
      }
      if (kind === "overwrite") this.#lists.set(key, [...kept, ...JSON.parse(text)]);
      if (kind === "delete") {
        this.#deleted.set(key, old);
        this.#lists.delete(key);
      }
      this.#seen.set(connection, new Set(this.#lists.keys()));
    }
    return { outcome: "ok", reads };
  }

  crash(node: string): Reply {
    this.#down.add(node);
    this.#hasJustRecovered = true;
    if (this.#bug === "deleted-keys-return") {
      this.#lists = new Map([...this.#deleted, ...this.#lists]);
    }
    return OK;
  }

  close(node: string): Reply {
    this.#down.add(node);
    if (this.#bug === "close-drops-recovered" && this.#hasJustRecovered) this.#lists.delete(0);
    this.#losesNextAppend = this.#bug === "close-saves-failed-commit" && this.#hasJustFoundNoSpace;
    return OK;
  }

  fillDisk(node: string): Reply {
    this.#full.add(node);
    return OK;
  }

  heal(node: string): Reply {
    this.#full.delete(node);
    return OK;
  }

  restart(node: string): Reply {
    this.#down.delete(node);
    return this.heal(node);
  }

  mark({ mark, kind }: Requests["mark"]): Reply {
    const goesBySize = kind === "incremental" && this.#bug === "increment-goes-by-size";
    const base = goesBySize ? [...this.#marks.values()].at(-1) : undefined;
    const lists = [...this.#lists].map(([key, list]) =>
      [key, base?.get(key)?.length === list.length ? base.get(key)! : list] as const
    );
    this.#marks.set(mark, new Map(lists));
    return OK;
  }

  expire({ mark }: Requests["expire"]): Reply {
    const names = [...this.#marks.keys()];
    if (this.#bug === "expiry-takes-later-marks") {
      this.#marks.get(names[names.indexOf(mark) + 1]!)?.clear();
    }
    this.#marks.delete(mark);
    return OK;
  }

  backtrack({ mark }: Requests["backtrack"]): Reply {
    this.#lists = new Map(this.#marks.get(mark)!);
    this.#deleted.clear();
    return OK;
  }
}

/** A store of one volume on three nodes. It has its bug only in the variant `mode=fast`. */
export function applicationStore(bug?: Bug, hello: Partial<Hello> = {}): Adapter {
  let store: Application;
  return {
    hello: () => ({
      name: "application",
      nodes: ["a", "b", "c"].map((name) => ({ name, az: name })),
      tolerates: { down: "az", wiped: "none" },
      recoverySeconds: 2,
      deletes: true,
      connections: true,
      variants: { mode: ["careful", "fast"] },
      kinds: { mark: ["full", "incremental"] },
      ...hello,
    }),
    reset({ variant }) {
      store = new Application(variant!.mode === "fast" ? bug : undefined);
      return OK;
    },
    tick: () => OK,
    transact: (request) => store.transact(request),
    crash: ({ node }) => store.crash(node),
    "shut-down": ({ node }) => store.close(node),
    "fill-disk": ({ node }) => store.fillDisk(node),
    heal: ({ node }) => store.heal(node),
    restart: ({ node }) => store.restart(node),
    mark: (request) => store.mark(request),
    expire: (request) => store.expire(request),
    backtrack: (request) => store.backtrack(request),
  };
}

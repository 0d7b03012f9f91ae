/**
 * An in-memory store with a copy of its data on each node, for the tests of changes of members and
 * of older disks.
 *
 * @module
 */
import type { Adapter, Hello, Reply, Requests } from "../api/adapter.ts";
import { applied, type ListsByKey } from "./stores.ts";

const OK: Reply = { outcome: "ok" };
const NO_QUORUM: Reply = { outcome: "failed", error: "no quorum" };

const NODES = ["a", "b", "c"];

/**
 * How a {@link replicatedStore} changes its members.
 *
 * - `joins-without-data`: a bug. A new member counts as up to date, but has only later commits.
 * - `half-is-a-quorum`: a bug. Half of the members may commit, which is right only for an odd number.
 * - `removes-late`: no bug. A first removal is answered `unknown`, and happens with the next quorum.
 * - `removed-node-refuses`: no bug. A removed node does not start with its old data.
 */
export type MemberQuirk =
  | "joins-without-data"
  | "half-is-a-quorum"
  | "removes-late"
  | "removed-node-refuses";

/** The data of a node. The copy with the highest version has all commits. */
interface Copy {
  readonly lists: ListsByKey;
  version: number;
}

/** One run of a {@link replicatedStore}. */
class ReplicatedStore {
  writer = NODES[0]!;
  /** The request that took each node out of service. */
  readonly faults = new Map<string, keyof Requests>();
  readonly #quirk: MemberQuirk | undefined;
  readonly #copies = new Map<string, Copy>(
    NODES.map((node) => [node, { lists: new Map(), version: 0 }]),
  );
  readonly #snapshots = structuredClone(this.#copies);
  readonly #members = new Set(NODES);
  /** The nodes whose removal was answered `unknown`, and has not happened yet. */
  readonly #leaving = new Set<string>();

  constructor(quirk: MemberQuirk | undefined) {
    this.#quirk = quirk;
  }

  /** The members that a node reaches, if it is one of them and they are a quorum. */
  #quorumOf(node: string): string[] | undefined {
    const reached = this.faults.get(node) === "isolate"
      ? [node]
      : [...this.#members].filter((one) => !this.faults.has(one));
    const half = this.#members.size / 2;
    const isQuorum = reached.length > half ||
      this.#quirk === "half-is-a-quorum" && reached.length === half;
    return isQuorum && reached.includes(node) && this.#members.has(node) ? reached : undefined;
  }

  /** Elects a writer if necessary, and returns the up-to-date copies of a quorum of `node`. */
  #gather(node?: string): Copy[] | undefined {
    const candidates = [this.writer, ...NODES].filter((one) => !this.faults.has(one));
    this.writer = candidates.find((one) => this.#quorumOf(one)) ?? this.writer;
    const quorum = this.#quorumOf(node ?? this.writer);
    if (quorum === undefined) return undefined;
    const latest = quorum.map((one) => this.#copies.get(one)!)
      .reduce((a, b) => b.version > a.version ? b : a);
    for (const one of quorum) {
      if (this.#copies.get(one)!.version === latest.version) continue;
      this.#copies.set(one, structuredClone(latest));
    }
    return quorum.map((one) => this.#copies.get(one)!);
  }

  transact({ operations, node }: Requests["transact"]): Reply {
    const copies = this.#gather(node);
    if (copies === undefined) return NO_QUORUM;
    const replies = copies.map(({ lists }) => applied(operations, lists));
    for (const copy of copies) copy.version++;
    for (const one of this.#leaving) this.#members.delete(one);
    return replies[0]!;
  }

  remove(node: string): Reply {
    if (this.#quirk === "removes-late" && !this.#leaving.has(node)) {
      this.#leaving.add(node);
      return { outcome: "unknown" };
    }
    if (this.#members.has(node) && this.#gather() === undefined) return NO_QUORUM;
    this.#leaving.delete(node);
    this.#members.delete(node);
    return OK;
  }

  add(node: string): Reply {
    if (this.#members.has(node) || this.faults.get(node) !== "wipe") {
      throw new Error(`${node} is added without a removal or with its old data`);
    }
    const reply = this.#repair(node);
    if (reply !== OK) return reply;
    if (this.#quirk === "joins-without-data") this.#copies.get(node)!.lists.clear();
    this.#members.add(node);
    return OK;
  }

  #repair(node: string): Reply {
    const copies = this.#gather();
    if (copies === undefined) return NO_QUORUM;
    this.#copies.set(node, structuredClone(copies[0]!));
    this.faults.delete(node);
    return OK;
  }

  snapshot(node: string): Reply {
    this.#snapshots.set(node, structuredClone(this.#copies.get(node)!));
    return OK;
  }

  revert(node: string): Reply {
    this.#copies.set(node, structuredClone(this.#snapshots.get(node)!));
    this.faults.set(node, "revert-disk");
    return OK;
  }

  restart(node: string): Reply {
    if (this.faults.get(node) === "wipe") return this.#repair(node);
    if (this.#quirk === "removed-node-refuses" && !this.#members.has(node)) {
      return { outcome: "failed", error: "this node was removed" };
    }
    this.faults.delete(node);
    return OK;
  }
}

/** One volume on three nodes, in virtual time. It commits on a majority of its present members. */
export function replicatedStore(quirk?: MemberQuirk, hello: Partial<Hello> = {}): Adapter {
  let store: ReplicatedStore;
  const harm = (fault: keyof Requests) => ({ node }: { node: string }) => {
    store.faults.set(node, fault);
    return OK;
  };
  return {
    hello: () => ({
      name: "replicated",
      nodes: NODES.map((name) => ({ name, az: name })),
      tolerates: { down: "node", wiped: "node" },
      clients: 2,
      timeoutSeconds: 0.2,
      recoverySeconds: 2,
      ...hello,
    }),
    reset() {
      store = new ReplicatedStore(quirk);
      return OK;
    },
    tick: () => OK,
    transact: (request) => store.transact(request),
    writer: () => ({ outcome: "ok", node: store.writer }),
    crash: harm("crash"),
    "cut-power": harm("cut-power"),
    wipe: harm("wipe"),
    isolate: harm("isolate"),
    "snapshot-disk": ({ node }) => store.snapshot(node),
    "revert-disk": ({ node }) => store.revert(node),
    restart: ({ node }) => store.restart(node),
    heal: ({ node }) => store.restart(node),
    "remove-member": ({ node }) => store.remove(node),
    "add-member": ({ node }) => store.add(node),
  };
}

/**
 * In-memory stores in virtual time that promise less than strict serializability. Each puts its own
 * transactions on top of {@link diskStore}, and so has its faults, marks and clones.
 *
 * @module
 */
import type { Adapter, Hello, Reply, Requests } from "../api/adapter.ts";
import { applied, diskStore } from "./stores.ts";

type Transaction = Requests["transact"];

/** The current lists of a transaction's keys, or undefined if the store rejects reads. */
function listsOf(store: Adapter, { volume, operations }: Transaction) {
  const keys = operations.map(([, key]) => key);
  const { reads } = store.transact({
    volume,
    operations: keys.map((key) => ["read", key]),
  }) as Reply;
  return reads && new Map(keys.map((key, i) => [key, reads[i] as number[]]));
}

const UNAVAILABLE: Reply = { outcome: "failed", error: "unavailable" };

/**
 * A store with snapshot isolation. A transaction reads the state at its beginning, and commits at the
 * next tick unless another one has appended to one of its keys: the first committer wins.
 *
 * @param drops The number of the commit, counted from 1 in each run, that is acknowledged but not stored.
 */
export function snapshotStore(hello: Partial<Hello> = {}, drops?: number): Adapter {
  const store = diskStore({}, {
    name: "snapshots",
    consistency: "snapshot-isolation",
    clients: 6,
    ...hello,
  });
  const due: (() => void)[] = [];
  let commits = 0;
  const commit = (request: Transaction, snapshot: ReturnType<typeof listsOf>): Reply => {
    const appends = request.operations.filter(([kind]) => kind === "append");
    const current = listsOf(store, request);
    if (snapshot === undefined || current === undefined) return UNAVAILABLE;
    if (appends.some(([, key]) => current.get(key)!.length !== snapshot.get(key)!.length)) {
      return { outcome: "failed", error: "write conflict" };
    }
    if (appends.length > 0) {
      commits++;
      if (commits !== drops) store.transact({ ...request, operations: appends });
    }
    return applied(request.operations, snapshot);
  };
  const cutOff = ({ node }: { node: string }) =>
    store.partition!({ node, peers: [], direction: "both" });
  return {
    ...store,
    pause: cutOff,
    isolate: cutOff,
    reset(request) {
      commits = 0;
      return store.reset(request);
    },
    transact(request) {
      const snapshot = listsOf(store, request);
      return new Promise((resolve) => due.push(() => resolve(commit(request, snapshot))));
    },
    tick(request) {
      for (const end of due.splice(0)) end();
      return store.tick!(request);
    },
  };
}

/**
 * A serializable store whose read-only transactions see the state of some time ago.
 *
 * @param lag Unit: milliseconds. The store claims to recover in 4000.
 */
export function laggingStore(lag: number): Adapter {
  const store = diskStore({}, { name: "lagging", consistency: "serializable" });
  const appendedAt = new Map<number, number>();
  let now = 0;
  return {
    ...store,
    tick(request) {
      now += request.ms;
      return store.tick!(request);
    },
    transact(request) {
      const reply = store.transact(request) as Reply;
      const appends = request.operations.filter((one) => one[0] === "append");
      for (const [, , value] of appends) appendedAt.set(value, now);
      if (appends.length > 0 || reply.reads === undefined) return reply;
      const isVisible = (value: number) => appendedAt.get(value)! + lag <= now;
      return { ...reply, reads: reply.reads.map((list) => (list as number[]).filter(isVisible)) };
    },
  };
}

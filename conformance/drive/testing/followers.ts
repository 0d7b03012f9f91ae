/**
 * An in-memory store with a follower that may skip a commit, for the tests of reads on every node.
 *
 * @module
 */
import type { Adapter, Hello, ListOperation, Reply, Requests } from "../api/adapter.ts";
import { diskStore } from "./stores.ts";

/** The node that may skip a commit. Only the reads that name it reach it. */
const FOLLOWER = "c";

/** How the follower of a {@link followerStore} behaves. By default it is correct. */
export interface FollowerOptions {
  /** The number of the commit, counted from 1, whose values the follower never shows. */
  readonly skips?: number;
  /**
   * Called when the follower is in service while a volume has the commit that it skips. A follower
   * that is out of service until the commit is undone never receives it, and has skipped nothing.
   */
  readonly onSkip?: () => void;
  /** How many of the latest commits the follower has not applied yet. */
  readonly lags?: number;
  /** How long after a commit the follower applies it. Unit: milliseconds. */
  readonly delay?: number;
  /** True if a commit replaces whole lists, so that a later append to a key repairs a skip. */
  readonly copiesLists?: boolean;
  /** How many of its first reads the follower rejects. */
  readonly rejects?: number;
}

/** A {@link diskStore} for one run, which can be read on every node. */
export function followerStore(
  { skips, onSkip, lags = 0, delay = 0, copiesLists, rejects = 0 }: FollowerOptions,
  hello: Partial<Hello> = {},
): Adapter {
  const store = diskStore({}, { replicas: true, readsOnEveryNode: true, ...hello });
  /** For each value, the number of its commit. */
  const commitOf = new Map<unknown, number>();
  /** The time of each commit. Unit: milliseconds. */
  const times: number[] = [];
  const volumes = new Set<string>();
  /** An append of the skipped commit, once that is made. */
  let skipped: ListOperation | undefined;
  let now = 0;
  const replicate = () => {
    if (skipped === undefined || !isDue(skips!)) return;
    const [, key, value] = skipped;
    const read = { operations: [["read", key]], replica: true, node: FOLLOWER } as const;
    for (const volume of volumes) {
      const { reads } = store.transact({ volume, ...read }) as Reply;
      if (reads?.[0]?.includes(value!)) onSkip?.();
    }
  };
  const isDue = (commit: number) =>
    commit <= times.length - lags && times[commit - 1]! + delay <= now;
  const isApplied = (commit: number) => commit !== skips && isDue(commit);
  const tick = ({ ms }: Requests["tick"]): Reply => {
    now += ms;
    replicate();
    return { outcome: "ok" };
  };
  const transact = (request: Requests["transact"]): Reply => {
    const reply = store.transact(request) as Reply;
    if (reply.outcome !== "ok") return reply;
    const appends = request.operations.filter((one) => one[0] === "append");
    if (appends.length > 0) times.push(now);
    for (const [, , value] of appends) commitOf.set(value, times.length);
    if (times.length === skips) skipped ??= appends[0];
    volumes.add(request.volume);
    replicate();
    if (!request.replica || request.node !== FOLLOWER) return reply;
    rejects--;
    if (rejects >= 0) return { outcome: "failed", error: "not ready" };
    const has = (value: unknown) => isApplied(commitOf.get(value)!);
    const reads = reply.reads!.map((list) =>
      copiesLists ? list.slice(0, list.findLastIndex(has) + 1) : list.filter(has)
    );
    return { ...reply, reads, node: FOLLOWER };
  };
  return { ...store, transact, tick };
}

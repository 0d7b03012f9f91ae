/**
 * A client of etcd.
 *
 * An append puts the key `KEY/VALUE`, and a read fetches the range `KEY/`, so that a transaction of
 * the workload is one transaction of etcd. The revisions of the keys give the order of a list.
 *
 * @module
 */
import type { FeedChange, FeedWrite, ListOperation } from "../../api/adapter.ts";
import {
  type Cluster,
  type FeedOptions,
  Gone,
  type Node,
  type TransactionResult,
} from "../../api/define_store.ts";
import { answersTo, call } from "./grpc.ts";

/** A member of the cluster. */
export interface EtcdMember {
  readonly id: string;
  readonly peerUrls: readonly string[];
}

/** The messages of `api.proto` that the client reads. */
interface Status {
  readonly header: { readonly memberId: string; readonly revision: string };
  readonly leader: string;
}
interface Entry {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
  readonly version: number;
}
interface Events extends Pick<Status, "header"> {
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: string;
  readonly events: readonly { readonly isDelete: boolean; readonly entry: Entry }[];
}
interface Results extends Pick<Status, "header"> {
  readonly results: readonly { readonly read: { readonly entries: readonly Entry[] } | null }[];
}

const STATUS_MS = 300;
/** After minutes of full load, a compaction or a defragmentation takes seconds. */
const MAINTENANCE_MS = 15_000;

/** The member that was last seen to lead each cluster. */
const lastLeaders = new WeakMap<Cluster, Node>();

/** Returns a healthy member that reports being the leader. The last leader is asked first. */
export async function leaderOf(cluster: Cluster): Promise<Node> {
  const healthy = cluster.nodes.filter((node) => node.isHealthy);
  const last = lastLeaders.get(cluster);
  lastLeaders.delete(cluster);
  const leader = await leaderAmong(healthy.filter((node) => node === last))
    .catch(() => leaderAmong(healthy.filter((node) => node !== last)));
  lastLeaders.set(cluster, leader);
  return leader;
}

function leaderAmong(nodes: readonly Node[]): Promise<Node> {
  const answers = nodes.map(async (node) => {
    // A member that has restarted without a majority answers nothing.
    const signal = AbortSignal.timeout(STATUS_MS);
    const { leader, header } = await call<Status>(node, "Maintenance.Status", {}, signal);
    return leader === header.memberId ? node : Promise.reject();
  });
  return Promise.any(answers).catch(() => Promise.reject(new Error("there is no leader")));
}

/** Lists the members that a member knows. */
export async function membersOf(node: Node): Promise<readonly EtcdMember[]> {
  return (await call<{ members: EtcdMember[] }>(node, "Cluster.MemberList")).members;
}

/** Discards the history below the current revision, on all members. */
export async function compact(node: Node): Promise<void> {
  const { header } = await call<Status>(node, "KV.Range", { key: "any" });
  const request = { revision: header.revision, physical: true };
  await call(node, "KV.Compact", request, AbortSignal.timeout(MAINTENANCE_MS)).catch((error) => {
    // Nothing was committed since the last compaction.
    if (!error.message.includes("has been compacted")) throw error;
  });
}

/** Yields the commits after the revision `from`, by a watch of all lists on a member. */
export async function* watch(
  node: Node,
  { from, signal }: FeedOptions,
): AsyncGenerator<FeedChange> {
  const create = { key: "0", rangeEnd: ":", startRevision: from === undefined ? 0 : +from + 1 };
  for await (const answer of answersTo<Events>(node, "Watch.Watch", { create }, signal)) {
    const { header, created, canceled, compactRevision, events } = answer;
    if (compactRevision !== "0") throw new Gone(`revision ${compactRevision} is compacted`);
    if (canceled) throw new Error("the watch is canceled");
    if (created && from === undefined) yield { position: +header.revision };
    for (const [position, ofCommit] of Map.groupBy(events, ({ entry }) => entry.modRevision)) {
      yield { position, writes: ofCommit.map(writeOf) };
    }
  }
}

function writeOf({ isDelete, entry }: Events["events"][number]): FeedWrite {
  const [key, value] = entry.key.split("/").map(Number);
  return isDelete ? ["delete", key!] : ["append", key!, value!];
}

/** Rewrites the database file of a member without its free pages. */
export function defragment(node: Node): Promise<unknown> {
  return call(node, "Maintenance.Defragment", {}, AbortSignal.timeout(MAINTENANCE_MS));
}

/** Runs a transaction. With `serializable`, the member reads its own state, which may lag. */
export async function transactOnMember(
  node: Node,
  operations: readonly ListOperation[],
  serializable: boolean,
  signal: AbortSignal,
): Promise<TransactionResult> {
  // An append stores its index, which orders the appends of one revision, and then its padded value.
  const success = operations.map(([kind, key, value, padded = ""], index) => {
    const range = { key: `${key}/`, rangeEnd: `${key}/~` };
    if (kind === "read") return { read: { ...range, serializable } };
    if (kind === "delete") return { delete: range };
    return { put: { key: `${key}/${value}`, value: `${index} ${padded}` } };
  });
  const { header, results } = await call<Results>(node, "KV.Txn", { success }, signal);
  const reads = results.flatMap(({ read }) => read ?? []).map(({ entries }) => toList(entries));
  return { reads, position: +header.revision };
}

/** Converts a range to a list, in commit order. A key that was put twice appears twice. */
function toList(entries: readonly Entry[]): (number | string)[] {
  const appends = entries.map(({ key, value, modRevision, version }) => {
    const [index, padded] = value.split(" ");
    const values = Array(version).fill(padded || Number(key.split("/")[1]));
    return { revision: modRevision, index: +index!, values };
  });
  return appends.sort((a, b) => a.revision - b.revision || a.index - b.index)
    .flatMap(({ values }) => values);
}

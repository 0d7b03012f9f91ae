/**
 * A client of etcd's JSON gateway.
 *
 * An append puts the key `KEY/VALUE`, and a read fetches the range `KEY/`, so that a transaction of
 * the workload is one transaction of etcd. The revisions of the keys give the order of a list.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connect } from "node:net";
import type { ListOperation } from "../../api/adapter.ts";
import type { Cluster, Node, Reads } from "../../api/define_store.ts";

/** A member of the cluster. It has no name until it has started. */
export interface EtcdMember {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
}

/** The parts of etcd's answers that the client reads. Keys and values are in Base64. */
interface Status {
  readonly header: { readonly member_id: string; readonly revision: string };
  readonly leader?: string;
}
interface Range {
  readonly kvs?: readonly Readonly<Record<"key" | "value" | "mod_revision" | "version", string>>[];
}
interface Transaction {
  readonly responses: readonly { readonly response_range?: Range }[];
}

const CALL_MS = 1000;
const STATUS_MS = 300;
/** After minutes of full load, a compaction or a defragmentation takes seconds. */
const MAINTENANCE_MS = 15_000;

/** Asks a member. Rejects unless the call succeeds before the signal, by default in a second. */
export async function call<Answer>(
  { host, port }: Node,
  path: string,
  body = {},
  signal = AbortSignal.timeout(CALL_MS),
): Promise<Answer> {
  const text = JSON.stringify(body);
  const request = `POST /v3/${path} HTTP/1.0\r\nContent-Length: ${text.length}\r\n\r\n${text}`;
  const [head = "", answer] = (await exchange(host, port, request, signal)).split("\r\n\r\n");
  if (!answer) throw new Error(signal.aborted ? "time-out" : "no connection");
  if (!/^\S+ 200 /.test(head)) throw new Error(JSON.parse(answer).message);
  return JSON.parse(answer);
}

/**
 * Sends a request on a new connection, and returns all that arrives. Deno's HTTP clients may send a
 * request again when a connection breaks, and etcd would then put the key twice.
 */
function exchange(host: string, port: number, request: string, signal: AbortSignal) {
  return new Promise<string>((resolve) => {
    const chunks: Buffer[] = [];
    const socket = connect({ host, port })
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("error", () => resolve(""))
      .on("close", () => resolve(Buffer.concat(chunks).toString()));
    signal.addEventListener("abort", () => {
      resolve("");
      socket.destroy();
    });
    socket.write(request);
  });
}

/** Returns the first healthy member that reports being the leader. */
export function leaderOf({ nodes }: Cluster): Promise<Node> {
  const claims = nodes.filter((node) => node.isHealthy).map(async (node) => {
    // A member that has restarted without a majority answers nothing.
    const signal = AbortSignal.timeout(STATUS_MS);
    const { leader, header } = await call<Status>(node, "maintenance/status", {}, signal);
    return leader === header.member_id ? node : Promise.reject();
  });
  return Promise.any(claims).catch(() => Promise.reject(new Error("there is no leader")));
}

/** Lists the members that a member knows. */
export async function membersOf(node: Node): Promise<readonly EtcdMember[]> {
  return (await call<{ members: EtcdMember[] }>(node, "cluster/member/list")).members;
}

/** Discards the history below the current revision, on all members. */
export async function compact(node: Node): Promise<void> {
  // A put makes a new revision, because etcd rejects a second compaction of the same one.
  const { header } = await call<Status>(node, "kv/put", { key: btoa("compacted") });
  const request = { revision: header.revision, physical: true };
  await call(node, "kv/compaction", request, AbortSignal.timeout(MAINTENANCE_MS));
}

/** Rewrites the database file of a member without its free pages. */
export function defragment(node: Node): Promise<unknown> {
  return call(node, "maintenance/defragment", {}, AbortSignal.timeout(MAINTENANCE_MS));
}

/** Runs a transaction. With `serializable`, the member reads its own state, which may lag. */
export async function transactOnMember(
  node: Node,
  operations: readonly ListOperation[],
  serializable: boolean,
  signal: AbortSignal,
): Promise<Reads> {
  // An append stores its index, which orders the appends of one revision, and then its padded value.
  const success = operations.map(([kind, key, value, padded = ""], index) => {
    const range = { key: btoa(`${key}/`), range_end: btoa(`${key}/~`) };
    if (kind === "read") return { request_range: { ...range, serializable } };
    if (kind === "delete") return { request_delete_range: range };
    return { request_put: { key: btoa(`${key}/${value}`), value: btoa(`${index} ${padded}`) } };
  });
  const { responses } = await call<Transaction>(node, "kv/txn", { success }, signal);
  return responses.flatMap(({ response_range }) => response_range ?? []).map(toList);
}

/** Converts a range to a list, in commit order. A key that was put twice appears twice. */
function toList({ kvs = [] }: Range): (number | string)[] {
  const appends = kvs.map(({ key, value, mod_revision, version }) => {
    const [index, padded] = atob(value).split(" ");
    const values = Array(+version).fill(padded || Number(atob(key).split("/")[1]));
    return { revision: +mod_revision, index: +index!, values };
  });
  return appends.sort((a, b) => a.revision - b.revision || a.index - b.index)
    .flatMap(({ values }) => values);
}

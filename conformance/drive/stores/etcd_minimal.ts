import { defineStore, type Node } from "@redoubt/redoubt/drive";

type Entry = { value: string; mod_revision: string };

const clientUrl = ({ host, port }: Node) => `http://${host}:${port}`;
const peerUrl = ({ host, port }: Node) => `http://${host}:${port + 1}`;

/** Calls the JSON API of a member. Its keys and values are in base64. */
async function call(node: Node, path: string, body = {}, signal = AbortSignal.timeout(500)) {
  const request = { method: "POST", body: JSON.stringify(body), signal };
  const response = await fetch(`${clientUrl(node)}/v3/${path}`, request);
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
  return await response.json();
}

/** Orders the entries of a list by their commits, and then by their places in the transaction. */
function toList(entries: Entry[] = []): (number | string)[] {
  return entries.map((entry) => ({
    revision: entry.mod_revision,
    ...JSON.parse(atob(entry.value)),
  }))
    .sort((a, b) => a.revision - b.revision || a.index - b.index)
    .map(({ value }) => value);
}

export default defineStore({
  name: "etcd",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  start: (node, { nodes }) => [
    ...["etcd", "--name", node.name, "--data-dir", node.dir],
    ...["--listen-client-urls", clientUrl(node), "--advertise-client-urls", clientUrl(node)],
    ...["--listen-peer-urls", peerUrl(node), "--initial-advertise-peer-urls", peerUrl(node)],
    ...["--initial-cluster", nodes.map((peer) => `${peer.name}=${peerUrl(peer)}`).join()],
  ],
  async transact(node, operations, { signal }) {
    // An append puts the entry KEY/VALUE, and a read gets all entries that begin with KEY/.
    const success = operations.map(([kind, key, value, padded], index) => {
      if (kind === "read") {
        return { request_range: { key: btoa(`${key}/`), range_end: btoa(`${key}/~`) } };
      }
      const stored = JSON.stringify({ index, value: padded ?? value });
      return { request_put: { key: btoa(`${key}/${value}`), value: btoa(stored) } };
    });
    const { responses } = await call(node, "kv/txn", { success }, signal);
    return operations.flatMap(([kind], index) =>
      kind === "read" ? [toList(responses[index].response_range.kvs)] : []
    );
  },
  async writer(node) {
    const { leader } = await call(node, "maintenance/status");
    const { members } = await call(node, "cluster/member/list");
    return members.find((member: { ID: string }) => member.ID === leader)?.name;
  },
});

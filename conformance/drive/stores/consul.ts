// The keys of three Consul servers, whose program must be on the path. conda-forge has it as `consul`.
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { defineStore, type Node, Rejected } from "@redoubt/redoubt/drive";

const raftAddress = ({ host, port }: Node) => `${host}:${port + 1}`;

/** Calls the HTTP API of a server. Returns nothing for a key that does not exist. */
async function call({ host, port }: Node, path: string, request: RequestInit = {}) {
  const url = `http://${host}:${port}/v1/${path}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(1000), ...request });
  const body = await response.text();
  if (response.ok) return JSON.parse(body);
  if (response.status !== 404) throw new Error(`${response.status} ${body}`);
}

/** The log is trimmed early, so that a member catches up by a snapshot. */
const configurationOf = ({ name, host, port, dir }: Node, nodes: readonly Node[]) => ({
  node_name: name,
  data_dir: dir,
  bind_addr: host,
  client_addr: host,
  ports: { http: port, server: port + 1, serf_lan: port + 2, serf_wan: -1, dns: -1 },
  disable_update_check: true,
  server: true,
  bootstrap_expect: nodes.length,
  retry_join: nodes.map((peer) => `${peer.host}:${peer.port + 2}`),
  retry_interval: "1s",
  // The manual recommends this for production.
  performance: { raft_multiplier: 1 },
  raft_snapshot_threshold: 50,
  raft_snapshot_interval: "1s",
  raft_trailing_logs: 5,
});

export default defineStore({
  name: "Consul 1.7.3",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  transactionSize: 1,
  replicas: true,
  recoverySeconds: 40,
  trimsLogAfter: { commits: 70 },
  start(node, { nodes }) {
    writeFileSync(`${node.logs}/consul.json`, JSON.stringify(configurationOf(node, nodes)));
    return ["consul", "agent", `-config-file=${node.logs}/consul.json`];
  },
  // Consul does not sync the files of its first start, and the testbed syncs what `setUp` leaves.
  async setUp({ nodes }) {
    await Promise.all(nodes.map((node) => node.start()));
    while (!await call(nodes[0]!, "status/leader").catch(() => false)) await sleep(200);
    await sleep(2000);
  },
  // A key holds at most 512 KiB, so values have no padding.
  async transact(node, [operation], { signal, replica }) {
    const [kind, key, value] = operation!;
    const mode = replica ? "stale" : "consistent";
    const [present] = await call(node, `kv/k${key}?${mode}`, { signal }) ?? [];
    const list = present ? JSON.parse(atob(present.Value)) : [];
    if (kind === "read") return [list];
    const request = { method: "PUT", body: JSON.stringify([...list, value]), signal };
    const isWritten = await call(node, `kv/k${key}?cas=${present?.ModifyIndex ?? 0}`, request);
    if (!isWritten) throw new Rejected("the key has changed");
    return [];
  },
  async writer(node, { nodes }) {
    const leader = await call(node, "status/leader");
    return nodes.find((one) => raftAddress(one) === leader)?.name;
  },
  close: (node) => node.signal("SIGTERM"),
  // As the guide to outage recovery says, every server gets the same `peers.json`.
  forceRecovery({ nodes }) {
    const peers = nodes.map((node) => ({
      id: readFileSync(`${node.dir}/node-id`, "utf8").trim(),
      address: raftAddress(node),
    }));
    for (const { dir } of nodes) writeFileSync(`${dir}/raft/peers.json`, JSON.stringify(peers));
  },
});

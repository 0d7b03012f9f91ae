// The variables of three Nomad servers, whose program must be on the path. conda-forge has it as `nomad`.
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { defineStore, type Node, Rejected } from "@redoubt/redoubt/drive";

const raftAddress = ({ host, port }: Node) => `${host}:${port + 1}`;

/** Calls the HTTP API of a server. Returns nothing for a variable that does not exist. */
async function call({ host, port }: Node, path: string, request: RequestInit = {}) {
  const url = `http://${host}:${port}/v1/${path}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(1000), ...request });
  const body = await response.text();
  if (response.ok) return JSON.parse(body);
  if (response.status === 409) throw new Rejected("the variable has changed");
  if (response.status !== 404) throw new Error(`${response.status} ${body}`);
}

/** The log is trimmed early, so that a member catches up by a snapshot. */
const configurationOf = ({ name, host, port, dir }: Node, nodes: readonly Node[]) => ({
  name,
  data_dir: dir,
  bind_addr: host,
  ports: { http: port, rpc: port + 1, serf: port + 2 },
  disable_update_check: true,
  consul: { server_auto_join: false, auto_advertise: false },
  server: {
    enabled: true,
    bootstrap_expect: nodes.length,
    num_schedulers: 0,
    raft_snapshot_threshold: 50,
    raft_snapshot_interval: "1s",
    raft_trailing_logs: 5,
    server_join: {
      retry_join: nodes.map((peer) => `${peer.host}:${peer.port + 2}`),
      retry_interval: "1s",
    },
  },
});

export default defineStore({
  name: "Nomad 1.11.3",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  transactionSize: 1,
  replicas: true,
  recoverySeconds: 40,
  trimsLogAfter: { commits: 70 },
  start(node, { nodes }) {
    writeFileSync(`${node.logs}/nomad.json`, JSON.stringify(configurationOf(node, nodes)));
    return ["nomad", "agent", `-config=${node.logs}/nomad.json`];
  },
  // Nomad does not sync the files of its first start, and the testbed syncs what `setUp` leaves.
  async setUp({ nodes }) {
    await Promise.all(nodes.map((node) => node.start()));
    while (!await call(nodes[0]!, "status/leader").catch(() => false)) await sleep(200);
    await sleep(2000);
  },
  // A variable holds at most 64 KiB, so values have no padding.
  async transact(node, [operation], { signal, replica }) {
    const [kind, key, value] = operation!;
    const present = await call(node, `var/k${key}${replica ? "?stale" : ""}`, { signal });
    const list = JSON.parse(present?.Items.list ?? "[]");
    if (kind === "read") return [list];
    const body = JSON.stringify({ Items: { list: JSON.stringify([...list, value]) } });
    const path = `var/k${key}?cas=${present?.ModifyIndex ?? 0}`;
    await call(node, path, { method: "PUT", body, signal });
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
      id: readFileSync(`${node.dir}/server/node-id`, "utf8").trim(),
      address: raftAddress(node),
    }));
    for (const { dir } of nodes) {
      writeFileSync(`${dir}/server/raft/peers.json`, JSON.stringify(peers));
    }
  },
});

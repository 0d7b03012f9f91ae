// Three Vault servers with integrated storage, whose program must be on the path. conda-forge has it as `vault`.
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { defineStore, type Node, Rejected } from "@redoubt/redoubt/drive";

const apiUrl = ({ host, port }: Node) => `http://${host}:${port}`;
const raftAddress = ({ host, port }: Node) => `${host}:${port + 1}`;

/** The answer to `sys/init`, which `setUp` leaves on each node. */
const secretsOf = ({ dir }: Node): { root_token?: string; keys?: string[] } =>
  JSON.parse(readFileSync(`${dir}/secrets.json`, "utf8"));

/** Calls the HTTP API of a server. Returns nothing for a secret that does not exist. */
async function call(node: Node, path: string, data?: object, signal = AbortSignal.timeout(5000)) {
  const headers = { "X-Vault-Token": secretsOf(node).root_token ?? "" };
  const request = data ? { method: "POST", body: JSON.stringify(data) } : {};
  const response = await fetch(`${apiUrl(node)}/v1/${path}`, { ...request, headers, signal });
  const answer = JSON.parse(await response.text() || "{}");
  if (response.ok) return answer;
  const error = answer.errors?.join() ?? "";
  if (error.includes("check-and-set")) throw new Rejected(error);
  if (response.status !== 404 || error) throw new Error(`${response.status} ${error}`);
}

/** The log is trimmed early, so that a member catches up by a snapshot. */
const configurationOf = (node: Node, nodes: readonly Node[]) => ({
  api_addr: apiUrl(node),
  cluster_addr: `https://${raftAddress(node)}`,
  disable_mlock: true,
  listener: { tcp: { address: `${node.host}:${node.port}`, tls_disable: true } },
  storage: {
    raft: {
      path: node.dir,
      node_id: node.name,
      retry_join: [{ leader_api_addr: apiUrl(nodes[0]!) }],
      // The manual recommends this for production.
      performance_multiplier: 1,
      snapshot_threshold: 50,
      snapshot_interval: "1s",
      trailing_logs: 5,
    },
  },
});

/** A server starts sealed. */
async function unseal(node: Node) {
  const { sealed } = await call(node, "sys/unseal", { key: secretsOf(node).keys![0] });
  if (sealed) throw new Error(`${node.name} is sealed`);
  return true;
}

async function until(holds: () => Promise<unknown>) {
  while (!await holds().catch(() => false)) await sleep(300);
}

export default defineStore({
  name: "Vault 2.0.1",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  transactionSize: 1,
  recoverySeconds: 60,
  trimsLogAfter: { commits: 70 },
  start(node, { nodes }) {
    writeFileSync(`${node.logs}/vault.json`, JSON.stringify(configurationOf(node, nodes)));
    return ["vault", "server", `-config=${node.logs}/vault.json`];
  },
  async setUp({ nodes }) {
    const first = nodes[0]!;
    writeFileSync(`${first.dir}/secrets.json`, "{}");
    await Promise.all(nodes.map((node) => node.start()));
    await until(() => call(first, "sys/seal-status"));
    const oneKey = { secret_shares: 1, secret_threshold: 1 };
    const secrets = await call(first, "sys/init", oneKey, AbortSignal.timeout(30_000));
    for (const { dir } of nodes) writeFileSync(`${dir}/secrets.json`, JSON.stringify(secrets));
    for (const node of nodes) await until(() => unseal(node));
    await call(first, "sys/mounts/lists", { type: "kv-v2" });
    await until(async () => {
      const { config } = (await call(first, "sys/storage/raft/configuration")).data;
      return config.servers.filter(({ voter }: { voter: boolean }) => voter).length ===
        nodes.length;
    });
  },
  create: (_, { nodes }) => Promise.all(nodes.map(unseal)),
  rejoin: unseal,
  async transact(node, [operation], { signal }) {
    const [kind, key, value] = operation!;
    const present = (await call(node, `lists/data/k${key}`, undefined, signal))?.data;
    const list = present?.data.list ?? [];
    if (kind === "read") return [list];
    const options = { cas: present?.metadata.version ?? 0 };
    await call(node, `lists/data/k${key}`, { options, data: { list: [...list, value] } }, signal);
    return [];
  },
  writer: async (node) => (await call(node, "sys/leader")).is_self ? node.name : undefined,
  close: (node) => node.signal("SIGTERM"),
  // As the guide to a lost quorum says, every server gets the same `peers.json`.
  forceRecovery({ nodes }) {
    const peers = nodes.map((node) => ({ id: node.name, address: raftAddress(node) }));
    for (const { dir } of nodes) writeFileSync(`${dir}/raft/peers.json`, JSON.stringify(peers));
  },
});

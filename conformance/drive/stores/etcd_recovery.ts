// The etcd of `etcd_minimal.ts`, with a forced recovery: the last leader becomes a cluster of one, and
// the other nodes join it as new members.
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, defineStore, type Node, type ServerStore } from "@redoubt/redoubt/drive";
import minimal from "./etcd_minimal.ts";

const etcd = minimal as ServerStore;

const peerUrl = ({ host, port }: Node) => `http://${host}:${port + 1}`;

/** Repeats a call of a member's JSON API until it succeeds, for up to ten seconds. */
async function call({ name, host, port }: Node, path: string, body: object) {
  for (const end = performance.now() + 10_000; performance.now() < end; await sleep(100)) {
    const request = {
      method: "POST",
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(500),
    };
    const response = await fetch(`http://${host}:${port}/v3/${path}`, request).catch(() =>
      undefined
    );
    await response?.body?.cancel();
    if (response?.ok) return;
  }
  throw new Error(`${name} has not carried out ${path}`);
}

/** Starts a member with further flags, and waits until it answers a linearizable read. */
async function startWith(node: Node, cluster: Cluster, ...flags: string[]) {
  await node.start([...await etcd.start!(node, cluster) as string[], ...flags]);
  await call(node, "kv/range", { key: btoa("-") });
}

export default defineStore({
  ...etcd,
  name: "etcd with a forced recovery",
  async forceRecovery(cluster, last) {
    for (const node of cluster.nodes) await node.stop();
    // The strict check would delay each new member by five seconds.
    await startWith(last, cluster, "--force-new-cluster", "--strict-reconfig-check=false");
    const members = [last];
    for (const node of cluster.nodes.filter((one) => one !== last)) {
      rmSync(`${node.dir}/member`, { recursive: true, force: true });
      await call(last, "cluster/member/add", { peerURLs: [peerUrl(node)] });
      members.push(node);
      const peers = members.map((peer) => `${peer.name}=${peerUrl(peer)}`).join();
      await startWith(
        node,
        cluster,
        "--initial-cluster-state=existing",
        `--initial-cluster=${peers}`,
      );
    }
  },
  knownFailures: [{
    kind: "loss",
    after: ["force-recovery"],
    // The saved commit index lags by one batch, which has at most one write of each of the 4 clients.
    atMost: 4,
    cause: "The leader cuts its log before its last write, so the new members lack that write.",
  }],
});

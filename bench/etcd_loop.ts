/**
 * The baseline of `soak_bench.ts`: etcd on the testbed, with a bare client loop as its only
 * maintenance. The loop runs in the testbed's process, without faults, history or checks.
 *
 * @module
 */
import { Random } from "../checker/mod.ts";
import { leaderOf, transact } from "../conformance/drive/adapters/etcd/client.ts";
import { open } from "../conformance/drive/adapters/etcd/mod.ts";
import { READ_SHARE, REPLICA_SHARE } from "../conformance/drive/run/clients.ts";
import { Workload } from "../conformance/drive/run/workload.ts";
import type { Cluster } from "../conformance/drive/testbed/store.ts";

export const SECONDS = 40;
export const CLIENTS = 16;
export const KEYS = 256;

/** Sends the transactions of a soak for `SECONDS`, and prints the number of commits. */
async function loop(cluster: Cluster): Promise<void> {
  const leader = await leaderOf(cluster);
  const followers = cluster.nodes.filter((node) => node !== leader);
  const random = new Random(1);
  const workload = new Workload(random, 4, { keys: KEYS });
  const end = performance.now() + SECONDS * 1000;
  let commits = 0;
  await Promise.all(Array.from({ length: CLIENTS }, async (_, client) => {
    while (performance.now() < end) {
      const isOnReplica = random.fraction() < REPLICA_SHARE;
      const operations = workload.mixed(isOnReplica ? 1 : READ_SHARE);
      const node = isOnReplica ? followers[client % followers.length]! : leader;
      await transact(node, operations, isOnReplica, new AbortController().signal);
      if (operations.some(([kind]) => kind === "append")) commits++;
    }
  }));
  console.error(`${commits} commits`);
}

export default { ...await open({}), recoverySeconds: 2 * SECONDS, maintenance: { loop } };

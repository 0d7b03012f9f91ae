/**
 * The baseline of `soak_bench.ts`: etcd on the testbed, with bare client loops as its only
 * maintenance. A loop runs in the testbed's process, without faults, history or checks.
 *
 * @module
 */
import { Random } from "../checker/mod.ts";
import { leaderOf, transact } from "../conformance/drive/adapters/etcd/client.ts";
import { open } from "../conformance/drive/adapters/etcd/mod.ts";
import { READ_SHARE, REPLICA_SHARE } from "../conformance/drive/run/clients.ts";
import { Workload } from "../conformance/drive/workload/workload.ts";
import type { Cluster } from "../conformance/drive/store/define.ts";

/** The lengths of the runs. Unit: seconds. */
export const LENGTHS = { short: 40, long: 200 };
export const CLIENTS = 16;
export const KEYS = 256;

/** Sends the transactions of a soak for some seconds, and prints the number of commits. */
async function loop(cluster: Cluster, seconds: number): Promise<void> {
  const leader = await leaderOf(cluster);
  const followers = cluster.nodes.filter((node) => node !== leader);
  const random = new Random(1);
  const workload = new Workload(random, 4, { keys: KEYS });
  const end = performance.now() + seconds * 1000;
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

export default {
  ...await open({}),
  recoverySeconds: 2 * LENGTHS.long,
  maintenance: {
    short: (cluster: Cluster) => loop(cluster, LENGTHS.short),
    long: (cluster: Cluster) => loop(cluster, LENGTHS.long),
  },
};

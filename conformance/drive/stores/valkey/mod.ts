import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, defineStore } from "@redoubt/redoubt/drive";
import { connected, runInMulti } from "./client.ts";

/** Starts a job in the background, and waits until `INFO` says that `job` is over. */
const inBackground = (command: string, job: string) => ({ nodes }: Cluster) =>
  connected(nodes[0]!, async (client) => {
    await client.call(command);
    while ((await client.info("persistence")).includes(`${job}_in_progress:1`)) await sleep(20);
  });

export default defineStore({
  name: "Valkey 9.1.0",
  deletes: true,
  close: (node) => node.signal("SIGTERM"),
  start: ({ host, port, dir }) => [
    ...["valkey-server", "--bind", host, "--port", `${port}`, "--dir", dir],
    ...["--protected-mode", "no", "--appendonly", "yes", "--appendfsync", "always"],
  ],
  transact: (node, operations) => connected(node, (client) => runInMulti(client, operations, "")),
  maintenance: {
    "rewrite-log": inBackground("BGREWRITEAOF", "aof_rewrite"),
    snapshot: inBackground("BGSAVE", "rdb_bgsave"),
  },
});

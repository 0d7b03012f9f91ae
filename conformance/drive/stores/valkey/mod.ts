import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { type Cluster, defineStore, type Node } from "@redoubt/redoubt/drive";

async function connected<T>({ host, port }: Node, work: (client: Redis) => Promise<T>) {
  // A client that retries by itself could append a value twice.
  const client = new Redis({ host, port, retryStrategy: null }).on("error", () => {});
  return await work(client).finally(() => client.disconnect());
}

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
  transact: (node, operations) =>
    connected(node, async (client) => {
      const commands = operations.map(([kind, key, value, padded]) => {
        if (kind === "read") return ["lrange", key, 0, -1];
        return kind === "delete" ? ["del", key] : ["rpush", key, padded ?? value];
      });
      const replies = await client.multi(commands).exec() ?? [];
      for (const [error] of replies) if (error) throw error;
      const lists = replies.map(([, reply]) => reply).filter((reply) => Array.isArray(reply));
      return lists.map((list) => list.map((value) => Number(value) || value));
    }),
  maintenance: {
    "rewrite-log": inBackground("BGREWRITEAOF", "aof_rewrite"),
    snapshot: inBackground("BGSAVE", "rdb_bgsave"),
  },
});

// A client of Valkey. Each key is a list.
import { Redis } from "ioredis";
import type { ListOperation, Node, Reads } from "@redoubt/redoubt/drive";

/** Runs work on a connection of its own. */
export async function connected<T>({ host, port }: Node, work: (client: Redis) => Promise<T>) {
  // A client that retries by itself could append a value twice.
  const client = new Redis({ host, port, retryStrategy: null }).on("error", () => {});
  return await work(client).finally(() => client.disconnect());
}

/** Runs operations as one transaction, on keys that begin with a prefix. */
export async function runInMulti(
  client: Redis,
  operations: readonly ListOperation[],
  prefix: string,
): Promise<Reads> {
  const commands = operations.map(([kind, key, value, padded]) => {
    if (kind === "read") return ["lrange", prefix + key, 0, -1];
    return kind === "delete" ? ["del", prefix + key] : ["rpush", prefix + key, padded ?? value];
  });
  const replies = await client.multi(commands).exec() ?? [];
  for (const [error] of replies) if (error) throw error;
  const lists = replies.map(([, reply]) => reply).filter((reply) => Array.isArray(reply));
  return lists.map((list) => list.map((value) => Number(value) || value));
}

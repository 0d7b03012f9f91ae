import { Redis } from "ioredis";
import { defineStore } from "@redoubt/redoubt/drive";

export default defineStore({
  name: "Valkey",
  start: ({ host, port, dir }) => [
    ...["valkey-server", "--bind", host, "--port", `${port}`, "--dir", dir],
    ...["--protected-mode", "no", "--appendonly", "yes", "--appendfsync", "always"],
  ],
  async transact({ host, port }, operations) {
    // A client that retries by itself could append a value twice.
    const client = new Redis({ host, port, retryStrategy: null }).on("error", () => {});
    try {
      const commands = operations.map(([kind, key, value]) =>
        kind === "append" ? ["rpush", key, value] : ["lrange", key, 0, -1]
      );
      const replies = await client.multi(commands).exec() ?? [];
      for (const [error] of replies) if (error) throw error;
      return replies.flatMap(([, reply]) => Array.isArray(reply) ? [reply.map(Number)] : []);
    } finally {
      client.disconnect();
    }
  },
});

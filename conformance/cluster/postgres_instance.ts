/**
 * An instance of a real cluster, which speaks PostgreSQL's protocol.
 *
 * @module
 */
import { createServer } from "node:net";
import type { HostOptions } from "./host/host.ts";
import { startInstance } from "./instance/instance.ts";
import type { Endpoint } from "./net/network.ts";
import { listen } from "./platform/real.ts";
import { servePostgres } from "./postgres/server.ts";
import { warmUp } from "./sql/engine.ts";
import { InstancePool } from "./sql/instance.ts";

/** Starts an instance, which takes SQL connections at an endpoint. */
export async function startPostgresInstance(options: HostOptions, at: Endpoint): Promise<void> {
  await warmUp(new InstancePool(options.platform.clock));
  await startInstance(options, (open) => {
    const server = createServer((socket) =>
      servePostgres(socket, { password: options.secret, open })
    );
    return listen(server, at);
  });
}

/**
 * An endpoint of a volume: a port that leads to whichever instance has a role. Aurora does this with DNS.
 * Source: User Guide (Connection management).
 *
 * @module
 */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Endpoint } from "../platform/platform.ts";
import { listen } from "../platform/real.ts";
import { fatalMessage, readStartup, startupMessage } from "../postgres/startup.ts";
import { fatal } from "../sql/errors.ts";

/** How long a new connection waits for an instance, as during a failover. Unit: milliseconds. */
const WAIT_MS = 10_000;
const RETRY_MS = 20;

/** Returns the instances that the endpoint may lead to now. */
type Targets = () => Promise<readonly Endpoint[]>;

const isSame = (one: Endpoint, other: Endpoint) =>
  one.host === other.host && one.port === other.port;

/** One endpoint. It reads only a connection's first message, which must name its volume. */
export class SqlEndpoint {
  readonly #volume: string;
  readonly #targets: Targets;
  readonly #server = createServer((client) => this.#accept(client));
  /** Each client, with its instance once it has one. */
  readonly #clients = new Map<Socket, Endpoint | undefined>();
  #turn = 0;

  constructor(volume: string, targets: Targets) {
    this.#volume = volume;
    this.#targets = targets;
  }

  listen(at: Endpoint): Promise<Endpoint> {
    return listen(this.#server, at);
  }

  close(): void {
    this.#server.close();
    for (const client of this.#clients.keys()) client.destroy();
  }

  /** Ends the connections to all instances but some. A frozen instance would not end them itself. */
  keepOnly(instances: readonly Endpoint[]): void {
    for (const [client, target] of this.#clients) {
      if (target && !instances.some((one) => isSame(one, target))) client.destroy();
    }
  }

  async #accept(client: Socket): Promise<void> {
    this.#clients.set(client, undefined);
    client.setNoDelay(true).on("error", () => {}).on("close", () => this.#clients.delete(client));
    try {
      const startup = await readStartup(client);
      if ("cancel" in startup) return this.#cancel(client, startup.cancel);
      const { user, database = user } = startup.parameters;
      if (database !== this.#volume) {
        const message = `this endpoint serves the database ${this.#volume}, and not ${database}`;
        throw fatal("3D000", `${message}: each volume has ports of its own`);
      }
      const instance = await this.#connect(client);
      instance.write(startupMessage(startup.parameters));
      instance.on("close", () => client.end()).pipe(client);
      client.on("close", () => instance.destroy()).pipe(instance);
      if (client.destroyed) instance.destroy();
    } catch (error) {
      const { code = "57P03", message } = error as Error & { code?: string };
      client.end(fatalMessage(code, message), () => client.destroy());
    }
  }

  /** Only the instance that has given out the key of a cancel request obeys it. */
  #cancel(client: Socket, request: Uint8Array): void {
    const instances = new Map(this.#clients.values().map((target) => [target?.port, target]));
    for (const target of instances.values()) {
      if (target) connect(target.port, target.host).on("error", () => {}).end(request).resume();
    }
    client.destroy();
  }

  async #connect(client: Socket): Promise<Socket> {
    const end = performance.now() + WAIT_MS;
    while (performance.now() < end && !client.destroyed) {
      const targets = await this.#targets();
      this.#turn++;
      const target = targets[this.#turn % targets.length];
      const socket = target &&
        connect(target.port, target.host).setNoDelay(true).on("error", () => {});
      if (socket && await once(socket, "connect").then(() => true, () => false)) {
        if (!client.destroyed) this.#clients.set(client, target);
        return socket;
      }
      await sleep(RETRY_MS);
    }
    throw new Error(
      `no instance serves ${this.#volume}: it needs the control plane, an instance and four storage nodes`,
    );
  }
}

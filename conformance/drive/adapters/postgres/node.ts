/**
 * One machine of the `postgres` adapter: a server, its disk, and its link to the primary.
 *
 * @module
 */
import { appendFileSync, chmodSync, existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { dirname } from "node:path";
import { socketFile } from "../../../postgres/connections.ts";
import {
  type Binaries,
  makeServerFolder,
  type Server,
  type ServerContext,
  startServer,
} from "../../../postgres/server.ts";
import { runToEnd, Timeouts } from "../../../runtime/processes.ts";
import { AdapterError } from "../../protocol/protocol.ts";
import { Clients } from "./clients.ts";

/** Settings of a server, by name. */
export type Settings = Readonly<Record<string, string>>;

/** Where the nodes of a volume run. */
export interface Site {
  readonly binaries: Binaries;
  /** The parent folder, which has a subfolder for each node. */
  readonly folder: string;
  /** The path prefix of the nodes' log files. A node's name is appended. */
  readonly logPrefix: string;
}

/** Only processes are killed, never the machine, so the servers need not sync their files. */
export const SETTINGS: Settings = {
  fsync: "off",
  shared_buffers: "1MB",
  wal_recycle: "off",
  // Disable replication timeouts, so that a paused node stays connected.
  wal_sender_timeout: "0",
  wal_receiver_timeout: "0",
  wal_retrieve_retry_interval: "20ms",
  // A standby never follows a promotion. It is rebuilt from the new primary.
  recovery_target_timeline: "current",
};

/** Runs `cp` as the user of PostgreSQL, who must own the copies. */
export async function copy({ binaries }: Pick<Site, "binaries">, ...args: string[]): Promise<void> {
  const { success, stderr } = await runToEnd("cp", args, { cwd: "/", ...binaries.identity });
  if (!success) throw new AdapterError(`cp failed: ${stderr}`);
}

/** A node. A standby streams through a relay in this process, so that its link can be cut. */
export class Node {
  readonly name: string;
  /** The node's data folder. */
  readonly data: string;
  /**
   * The term of the node's data: 1 at first, and higher after each failover or backtrack. Zero
   * means no data.
   */
  term = 0;
  /** True if the node was started or promoted as a primary. */
  isPrimary = false;
  isPaused = false;
  isIsolated = false;
  /** True if the node took part in a failover, and so accepts no more WAL of its term. */
  isFenced = false;
  /** The running server and its connections; undefined while the node is crashed. */
  running: { readonly server: Server; readonly clients: Clients } | undefined;
  readonly #site: Site;
  readonly #relay: Relay;

  constructor(name: string, site: Site) {
    this.name = name;
    this.#site = site;
    this.data = `${makeServerFolder(site, name)}/data`;
    this.#relay = new Relay(makeServerFolder(site, `${name}/relay`));
  }

  /** True if the other nodes and the operator can reach this node. */
  get isReachable(): boolean {
    return this.running !== undefined && !this.isPaused && !this.isIsolated;
  }

  /** The node's server, which must be running. */
  get server(): Server {
    return this.running!.server;
  }

  /** Starts the server on its existing data, and waits until it accepts connections. */
  async start(role: "primary" | "standby" | "recovery", settings: Settings): Promise<void> {
    if (role !== "primary") await writeFile(`${this.data}/${role}.signal`, "");
    const context: ServerContext = {
      ...this.#site,
      timeouts: new Timeouts(),
      onLog: (text) => this.#log(text),
    };
    const server = await startServer(context, this.name, {
      ...SETTINGS,
      primary_conninfo: `host=${this.#relay.folder} user=postgres application_name=${this.name}`,
      ...settings,
    });
    this.isPrimary = role !== "standby";
    this.running = { server, clients: new Clients({ socket: server.socket, name: "client" }) };
  }

  /** Stops the server at once and without a checkpoint. */
  async crash(): Promise<void> {
    const { running, isPaused } = this;
    if (running === undefined) return;
    this.running = undefined;
    this.isPaused = false;
    if (isPaused) {
      // Send SIGQUIT first, so that paused processes do no more work when they resume.
      await running.server.signalAll("QUIT");
      await running.server.signalAll("CONT");
    }
    await running.server[Symbol.asyncDispose]();
  }

  /** Crashes the server and removes its data. */
  async wipe(): Promise<void> {
    await this.crash();
    this.term = 0;
    this.isFenced = false;
    await rm(this.data, { recursive: true, force: true });
  }

  /** Replaces the node's data with a copy of a data folder. The server is left stopped. */
  async load(source: string, term: number): Promise<void> {
    await this.wipe();
    await copy(this.#site, "-a", source, this.data);
    this.term = term;
  }

  /** Pauses or resumes all processes of the node. */
  async setPaused(isPaused: boolean): Promise<void> {
    if (this.running === undefined || this.isPaused === isPaused) return;
    this.isPaused = isPaused;
    await this.server.signalAll(isPaused ? "STOP" : "CONT");
  }

  /** Makes the node stream from `primary`, or stop streaming if that is undefined. */
  follow(primary: Node | undefined): void {
    this.#relay.leadTo(primary?.running?.server.socket);
  }

  /** Stops the node permanently. */
  async close(): Promise<void> {
    await this.crash();
    await this.#relay.close();
  }

  #log(text: string): void {
    const file = `${this.#site.logPrefix}${this.name}.log`;
    // The driver removes the logs of a scenario that has passed, while the servers still run.
    if (existsSync(dirname(file))) appendFileSync(file, text);
  }
}

/** A Unix socket that forwards to a server. While there is no target, new connections wait. */
class Relay {
  /** The folder of the relay's socket. */
  readonly folder: string;
  readonly #listener = createServer((socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  #target: string | undefined;

  constructor(folder: string) {
    this.folder = folder;
    this.#listener.listen(socketFile(folder), () => chmodSync(socketFile(folder), 0o777));
  }

  /** Sets the target, the folder of a server's socket. A change breaks all connections. */
  leadTo(target: string | undefined): void {
    if (target === this.#target) return;
    this.#target = target;
    for (const socket of this.#sockets) socket.destroy();
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((closed) => this.#listener.close(closed));
  }

  #accept(standby: Socket): void {
    const primary = this.#target === undefined ? undefined : connect(socketFile(this.#target));
    const ends = primary === undefined ? [standby] : [standby, primary];
    for (const socket of ends) {
      this.#sockets.add(socket);
      socket.on("error", () => {}); // "close" follows
      socket.on("close", () => {
        this.#sockets.delete(socket);
        for (const end of ends) end.destroy();
      });
    }
    primary?.pipe(standby).pipe(primary);
  }
}

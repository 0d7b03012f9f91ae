// Runs the server program of a store on loopback. A store that is a library needs none of this.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

type Command = readonly (string | number)[];
type Hook<Result = unknown> = (node: ServerNode, cluster: Cluster) => Result | Promise<Result>;

/** The part of a store's definition that runs its server. */
export interface ServerStore {
  readonly start: Hook<Command>;
  readonly install?: Hook;
  readonly create?: Hook;
  readonly rejoin?: Hook;
  readonly close?: Hook;
  readonly state?: (cluster: Cluster) => unknown;
  readonly setUp?: (cluster: Cluster) => unknown;
  readonly recoverySeconds?: number;
}

/** The server of this process, once it is started. */
let server: ChildProcess | undefined;
let started: Cluster | undefined;

const isRunning = () => server?.exitCode === null && server.signalCode === null;

/** Kills the server, if one runs. */
export async function killServer(): Promise<void> {
  if (!isRunning()) return;
  server!.kill("SIGKILL");
  await once(server!, "exit");
}

/** The machine that the store's file expects. */
export type ServerNode = ReturnType<typeof nodeOf>;

function nodeOf(dir: string, logs: string, defaultCommand: () => Command | Promise<Command>) {
  return {
    name: "n1",
    az: "az1",
    roles: ["server"],
    host: "127.0.0.1",
    // All processes of one script have the same parent, and so the same port.
    port: 20000 + process.ppid % 1000 * 10,
    dir,
    logs,
    get isRunning() {
      return isRunning();
    },
    get isHealthy() {
      return isRunning();
    },
    async start(command?: Command) {
      if (isRunning()) return;
      const [program, ...args] = (command ?? await defaultCommand()).map(String);
      const log = openSync(join(logs, "server.log"), "a");
      server = spawn(program!, args, { cwd: dir, stdio: ["ignore", log, log] });
      await once(server, "spawn");
    },
    stop: killServer,
    signal: (name: Parameters<ChildProcess["kill"]>[0]) => server!.kill(name),
    run(command: Command): Promise<string> {
      const [program, ...args] = command.map(String);
      const { status, stdout, stderr } = spawnSync(program!, args, { cwd: dir, encoding: "utf8" });
      if (status === 0) return Promise.resolve(stdout);
      return Promise.reject(new Error(`${program} has failed: ${stderr}`));
    },
  };
}

/** The cluster that the store's file expects. It has one node. */
export interface Cluster {
  readonly nodes: readonly [ServerNode];
  readonly variant: unknown;
  state?: unknown;
  inTurn(work: () => unknown): unknown;
  findSpare(): void;
  shutDown(): Promise<void>;
}

function clusterOf(store: ServerStore, dir: string, logs: string, variant: unknown): Cluster {
  const node: ServerNode = nodeOf(dir, logs, () => store.start(node, cluster));
  const cluster: Cluster = {
    nodes: [node],
    variant,
    inTurn: (work) => work(),
    findSpare() {},
    async shutDown() {
      await store.close!(node, cluster);
      if (isRunning()) await once(server!, "exit");
    },
  };
  cluster.state = store.state?.(cluster);
  return cluster;
}

/** Starts the server unless this process has started it, and waits until `ask` gets an answer. */
export async function serve(
  store: ServerStore,
  dir: string,
  variant: unknown,
  ask: (cluster: Cluster) => unknown,
): Promise<Cluster> {
  if (started !== undefined) return started;
  const logs = join(dir, "..", "logs");
  const isNew = !existsSync(logs) && !existsSync(join(dirname(process.argv[1]!), "files"));
  mkdirSync(logs, { recursive: true });
  const cluster = clusterOf(store, dir, logs, variant);
  const [node] = cluster.nodes;
  started = cluster;
  if (isNew) await store.install?.(node, cluster);
  if (isNew) await store.setUp?.(cluster);
  await node.start();
  const deadline = Date.now() + 1000 * (store.recoverySeconds ?? 20);
  for (;;) {
    try {
      await (isNew ? store.create?.(node, cluster) : store.rejoin?.(node, cluster));
      await ask(cluster);
      return cluster;
    } catch (error) {
      if (!isRunning()) {
        throw new Error(`the server has exited: ${readFileSync(join(logs, "server.log"))}`);
      }
      if (Date.now() > deadline) throw error;
    }
    await sleep(50);
  }
}

/**
 * The text of what a script needs to run a server on loopback, in place of a node of the testbed.
 *
 * @module
 */

/** The part of a script's support for a store whose node is a server program. */
export const SERVER_SUPPORT = `
import { spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

let server;
let cluster;
const isRunning = () => server?.exitCode === null && server.signalCode === null;

async function killServer() {
  if (!isRunning()) return;
  server.kill("SIGKILL");
  await once(server, "exit");
}

/** The machine that the store's file expects. All starts of one script get the same port. */
function nodeOf(store, dir, logs) {
  return {
    name: "n1", az: "az1", roles: ["server"], host: "127.0.0.1", port: 20000 + process.ppid % 1000 * 10, dir, logs,
    get isRunning() { return isRunning(); },
    get isHealthy() { return isRunning(); },
    async start(command) {
      if (isRunning()) return;
      const [program, ...args] = command ?? await store.start(this, cluster);
      const log = openSync(logs + "/server.log", "a");
      server = spawn(program, args.map(String), { cwd: dir, stdio: ["ignore", log, log] });
      await once(server, "spawn");
    },
    stop: killServer,
    signal: (name) => server.kill(name),
    async run([program, ...args]) {
      const { status, stdout, stderr } = spawnSync(program, args.map(String), { cwd: dir, encoding: "utf8" });
      if (status !== 0) throw new Error(program + " has failed: " + stderr);
      return stdout;
    },
  };
}

/** Starts the server unless it runs, and waits until "ask" gets an answer. */
async function serve(store, dir, variant, ask) {
  if (cluster !== undefined) return cluster;
  const logs = dir + "/../logs";
  const isNew = !existsSync(logs) && !existsSync(join(dirname(process.argv[1]), "files"));
  mkdirSync(logs, { recursive: true });
  const node = nodeOf(store, dir, logs);
  async function shutDown() {
    await store.close(node, cluster);
    if (isRunning()) await once(server, "exit");
  }
  cluster = { nodes: [node], variant, inTurn: (work) => work(), findSpare() {}, shutDown };
  cluster.state = store.state?.(cluster);
  if (isNew) await store.install?.(node, cluster);
  if (isNew) await store.setUp?.(cluster);
  await node.start();
  for (const end = Date.now() + 1000 * (store.recoverySeconds ?? 20); ; await sleep(50)) {
    try {
      await (isNew ? store.create : store.rejoin)?.call(store, node, cluster);
      await ask(node);
      return cluster;
    } catch (error) {
      if (!isRunning()) throw new Error("the server has exited: " + readFileSync(logs + "/server.log"));
      if (Date.now() > end) throw error;
    }
  }
}

/** Gives a server the calls of a library. */
function defineStore(store) {
  const transact = (_, operations, { volume }) =>
    store.transact(cluster.nodes[0], operations, { volume, cluster, replica: false, signal: AbortSignal.timeout(10_000) });
  const open = (dir, _, variant) => serve(store, dir, variant, () => transact(cluster, [["read", 0]], { volume: "v1" }));
  return { ...store, open, transact, close: () => cluster.shutDown() };
}

/** Opens the databases of a SQL server. */
const sqlOpener = (store) => async (dir, _, variant) => {
  const connect = (name) => store.connect(cluster.nodes[0], name, cluster);
  async function ask() {
    const session = await connect("v1");
    await session.query("SELECT 1");
    await session.close();
  }
  return { ...await serve(store, dir, variant, ask), connect };
};
`;

/**
 * Fake stores that report what a program on a node can see and do. A "read" of a key runs the probe of
 * that number.
 *
 * @module
 */
import { execFileSync, execSync } from "node:child_process";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { sleep } from "../../../cli/processes.ts";
import {
  type Cluster,
  defineStore,
  type Node,
  type StoreDefinition,
} from "../../api/define_store.ts";

/** The keys that select a probe. */
export const PROBES = { packets: 2, write: 3, files: 4, flood: 5, stop: 6, sync: 7 } as const;

/** Notes the digit in each UDP packet, and accepts TCP connections so that the start is quick. */
const SERVER = `
import socket, sys
address = (sys.argv[1], int(sys.argv[2]))
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(address)
tcp = socket.create_server(address)
for _ in range(1000):
    packet = udp.recv(9)
    with open("heard", "ab") as heard: heard.write(packet + b" ")`;

/** Sends a packet from each node to each other. Returns those that arrive: 12 is from 1 to 2. */
async function packets({ nodes }: Cluster): Promise<number[]> {
  for (const { dir } of nodes) writeFileSync(`${dir}/heard`, "");
  for (const [i, from] of nodes.entries()) {
    const sends = nodes.flatMap(({ host, port }, j) =>
      i === j ? [] : `printf ${i + 1}${j + 1} >/dev/udp/${host}/${port}`
    );
    await from.run(["bash", "-c", sends.join("; ")]);
  }
  await sleep(500);
  const heard = nodes.map(({ dir }) => readFileSync(`${dir}/heard`, "utf8")).join("");
  return heard.trim().split(" ").map(Number).sort();
}

/** Writes 4,096 bytes in three ways. Throws if a write or a sync fails. */
const WRITE = `dd if=/dev/urandom of=synced bs=4096 count=1 conv=fsync
  dd if=/dev/urandom of=cached bs=4096 count=1
  dd if=/dev/urandom of=direct bs=4096 count=1 oflag=direct`;

const FILES = "for name in synced cached direct; do cat $name 2>/dev/null | wc -c; done";

async function numbersFrom(node: Node, script: string): Promise<number[]> {
  return (await node.run(["sh", "-ec", script])).split("\n").filter(Boolean).map(Number);
}

/** Three nodes that answer the {@link PROBES}. */
export const probe: StoreDefinition = defineStore({
  name: "probe",
  nodes: 3,
  tolerates: { down: "none", wiped: "none" },
  timeoutSeconds: 10,
  start: ({ host, port }) => ["/usr/bin/python3", "-c", SERVER, host, `${port}`],
  async transact(node, operations, { cluster }) {
    const [, key] = operations[0]!;
    if (key === PROBES.packets) return [await packets(cluster)];
    // The folder above `dir` is the mount of the node's own disk, or else no mount at all.
    if (key === PROBES.stop) execFileSync("mount", ["-n", "-o", "remount,ro", dirname(node.dir)]);
    const scripts: Record<number, string> = {
      [PROBES.write]: WRITE,
      [PROBES.files]: FILES,
      [PROBES.flood]: "fallocate -l 2G flood",
      [PROBES.sync]: "sync -f .",
    };
    return [await numbersFrom(node, scripts[key] ?? ":")];
  },
});

/** Writes a file as it starts, and accepts connections. */
const STARTER = `import os, signal, socket, sys
open("pid", "w").write(str(os.getpid()))
print("ready", flush=True)
server = socket.create_server((sys.argv[1], int(sys.argv[2])))
signal.pause()`;

/**
 * Two nodes. A transaction runs the name of its volume as a shell script, and reads the numbers that
 * it prints. `LOGS` there stands for the node's folder for logs, and `PEER` for the other node's data.
 */
export const scripted: StoreDefinition = defineStore({
  name: "scripted",
  nodes: 2,
  tolerates: { down: "none", wiped: "node", reverted: "node" },
  timeoutSeconds: 10,
  install: ({ dir }) => writeFileSync(`${dir}/installed`, "", { mode: 0o600 }),
  start: ({ host, port }) => ["/usr/bin/python3", "-c", STARTER, host, `${port}`],
  repair: (node) => node.start(),
  async transact(node, _, { volume, cluster }) {
    const peer = cluster.nodes.find((one) => one !== node)!;
    const script = volume.replaceAll("LOGS", node.logs).replaceAll("PEER", peer.dir);
    return [volume === "v1" ? [] : await numbersFrom(node, script)];
  },
});

/** A store whose client keeps a file of the node open for a second after each transaction. */
export const lingering: StoreDefinition = defineStore({
  name: "lingering",
  start: () => ["sleep", "60"],
  transact({ dir }) {
    setTimeout(closeSync, 1000, openSync(dir, "r"));
    return [[]];
  },
});

/** A store whose server says why it gives up. */
export const unstartable: StoreDefinition = defineStore({
  name: "unstartable",
  start: () => ["sh", "-c", "echo no licence >&2; exit 7"],
  transact: () => [],
});

/** A store whose client blocks its process for a minute, and says so in the working folder. */
export const blocking: StoreDefinition = defineStore({
  name: "blocking",
  start: () => ["sleep", "60"],
  transact() {
    execSync("touch blocked; sleep 60");
    return [];
  },
});

let openCalls = 0;

/** An embedded store without data. A read returns the number of calls that are open in its process. */
export const counting: StoreDefinition = defineStore({
  name: "a counter of calls",
  connections: "one-process",
  open() {},
  async transact() {
    openCalls++;
    const seen = openCalls;
    await sleep(100);
    openCalls--;
    return [[seen]];
  },
});

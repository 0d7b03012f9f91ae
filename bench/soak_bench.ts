/**
 * Measures `drive etcd --soak`, with its faults, beside a bare loop of the same transactions on three
 * members on loopback, and its memory beside a soak of five times the length. Needs etcd and root.
 *
 *     deno run -A bench/soak_bench.ts [SECONDS]
 *
 * @module
 */
import { Random } from "../checker/mod.ts";
import { leaderOf, transact } from "../conformance/drive/adapters/etcd/client.ts";
import { open } from "../conformance/drive/adapters/etcd/mod.ts";
import { READ_SHARE, REPLICA_SHARE } from "../conformance/drive/run/clients.ts";
import { Workload } from "../conformance/drive/run/workload.ts";
import type { Cluster, Node, ServerStore } from "../conformance/drive/testbed/store.ts";
import { temporaryFolder } from "../conformance/runtime/file_system.ts";
import { sleep } from "../conformance/runtime/processes.ts";
import { HERE } from "./revisions.ts";

const SECONDS = Number(Deno.args[0] ?? 40);
const CLIENTS = 16;
const KEYS = 256;

/** Starts the members as the adapter does, with their files in memory as on the testbed. */
async function startEtcd(): Promise<Cluster & AsyncDisposable> {
  const folder = await Deno.makeTempDir({ dir: "/dev/shm" });
  const nodes = [1, 2, 3].map((n) => {
    const place = { host: "127.0.0.1", port: 23_790 + 10 * n, dir: `${folder}/${n}` };
    return { name: `n${n}`, isHealthy: true, ...place } as Node;
  });
  const cluster = { nodes } as unknown as Cluster;
  const store = await open({}) as ServerStore;
  const members = await Promise.all(nodes.map(async (node) => {
    const [program, ...args] = (await store.start(node, cluster))!;
    return new Deno.Command(program!, { args, stdout: "null", stderr: "null" }).spawn();
  }));
  const stop = async () => {
    for (const member of members) member.kill("SIGKILL");
    await Promise.all(members.map(({ status }) => status));
    await Deno.remove(folder, { recursive: true });
  };
  return { ...cluster, [Symbol.asyncDispose]: stop };
}

/** The commits per second without faults, history or checks. */
async function bareLoop(): Promise<number> {
  await using cluster = await startEtcd();
  await sleep(3000);
  const leader = await leaderOf(cluster);
  const followers = cluster.nodes.filter((node) => node !== leader);
  const random = new Random(1);
  const workload = new Workload(random, 4, { keys: KEYS });
  const end = performance.now() + SECONDS * 1000;
  let commits = 0;
  await Promise.all(Array.from({ length: CLIENTS }, async (_, client) => {
    while (performance.now() < end) {
      const isOnReplica = random.fraction() < REPLICA_SHARE;
      const operations = workload.mixed(isOnReplica ? 1 : READ_SHARE);
      const node = isOnReplica ? followers[client % followers.length]! : leader;
      await transact(node, operations, isOnReplica, new AbortController().signal);
      if (operations.some(([kind]) => kind === "append")) commits++;
    }
  }));
  return commits / SECONDS;
}

/** The resident memory of a process and of its descendants that run Deno. Unit: megabytes. */
function memoryOf(pid: number): number {
  const args = ["-e", "-o", "pid=,ppid=,rss=,comm="];
  const table = new TextDecoder().decode(new Deno.Command("ps", { args }).outputSync().stdout);
  const rows = table.trim().split("\n").map((line) => line.trim().split(/\s+/));
  const sumOf = ([id, , kibibytes, name]: string[]): number =>
    rows.filter(([, parent]) => parent === id)
      .reduce((sum, child) => sum + sumOf(child), name === "deno" ? Number(kibibytes) / 1024 : 0);
  return sumOf(rows.find(([id]) => id === `${pid}`)!);
}

/** Counts the commits of the first seconds of a history, because the last step may end later. */
function commitsWithin(seconds: number, file: string): number {
  const events = Deno.readTextFileSync(file).trim().split("\n").map((line) => JSON.parse(line));
  return events.filter(({ type, time, value = [] }) =>
    type === "ok" && time <= seconds * 1e9 && value.some(([kind]: string[]) => kind === "append")
  ).length;
}

async function soak(seconds: number) {
  await using out = await temporaryFolder();
  const workload = `--clients ${CLIENTS} --keys ${KEYS}`;
  const command = `drive etcd --soak ${seconds}s ${workload} --json --keep --out ${out.path}`;
  const args = ["run", "--no-check", "-A", "conformance/cli.ts", ...command.split(" ")];
  const began = performance.now();
  const child = new Deno.Command(Deno.execPath(), { args, cwd: HERE, stdout: "piped" }).spawn();
  let megabytes = 0;
  while (performance.now() < began + seconds * 1000) {
    await sleep(1000);
    megabytes = Math.max(megabytes, memoryOf(child.pid));
  }
  const { success, stdout } = await child.output();
  if (!success) throw new Error(`${command} fails:\n${new TextDecoder().decode(stdout)}`);
  const after = (performance.now() - began) / 1000 - seconds;
  const [{ folder, faults }] = JSON.parse(new TextDecoder().decode(stdout)).scenarios;
  const commits = commitsWithin(seconds, `${folder}/history.jsonl`);
  console.log(
    `${seconds} s: ${commits} commits, ${JSON.stringify(faults)}, ${megabytes.toFixed(0)} MB; ` +
      `start, last reads and check: ${after.toFixed(0)} s`,
  );
  return { rate: commits / seconds, megabytes };
}

const bare = await bareLoop();
const short = await soak(SECONDS);
const long = await soak(5 * SECONDS);
const shares = [short, long].map(({ rate }) => (rate / bare).toFixed(2)).join(" and ");
console.log(
  `the bare loop: ${bare.toFixed(0)} commits per second; the soaks: ${shares} x its rate`,
);
console.log(`five times the length: ${(long.megabytes / short.megabytes).toFixed(2)} x the memory`);

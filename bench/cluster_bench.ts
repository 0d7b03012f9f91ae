/**
 * The reference cluster, with its syncs and its traces. `speed` runs pgbench with one-row inserts beside
 * six PostgreSQL servers. `scale` compares a volume of 100,000 inserts with one of 1,000.
 *
 *     deno run -A bench/cluster_bench.ts [speed] [scale]
 *
 * Needs Linux, and Debian's postgresql. The data lies in `TMPDIR`, which should be on a disk.
 *
 * @module
 */
import { globSync } from "node:fs";
import process from "node:process";
import { DatabaseSync } from "node:sqlite";
import { FIRST_NODES } from "../conformance/cluster/directory.ts";
import {
  FIRST_VOLUME as volume,
  LocalCluster,
} from "../conformance/cluster/local/local_cluster.ts";
import { query } from "../conformance/cluster/local/query.ts";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { sleep } from "../conformance/cli/processes.ts";
import {
  binaries,
  CLIENTS,
  cpuOf,
  fieldOf,
  insertFor,
  median,
  pgbench,
  procFile,
  sum,
  tableWith,
} from "./cluster_load.ts";
import { startQuorum } from "./postgres_quorum.ts";

const SECONDS = 10;
const ROUNDS = 7;
const SMALL = 1000;
const LARGE = 100_000;
/** The inserts that warm a cluster's compiler up, on a clone that is then deleted. */
const WARM_UP = 20_000;

const insert = (url: string, count: number) => pgbench(url, "-c", "10", "-t", `${count / 10}`);

/** The bytes that a process and its children have sent to the disk. */
function writtenBy(pid: number): number {
  const children = procFile(`${pid}/task/${pid}/children`).split(" ").filter(Boolean);
  return sum([pid, ...children].map((one) => fieldOf(`${one}/io`, "write_bytes")));
}

async function measureSpeed(name: string, url: string, pids: readonly number[]): Promise<number> {
  // The processes of the clients' sessions must have ended, and so count for their parent.
  const counters = () =>
    sleep(1000).then(() => [fieldOf("net/dev", "lo"), sum(pids.map(writtenBy))]);
  await insertFor(url, SECONDS / 2);
  const before = await counters();
  const { commits, rate } = await insertFor(url, SECONDS);
  const [sent, written] = (await counters()).map((count, nth) =>
    Math.round((count - before[nth]!) / commits)
  );
  console.log(
    `  ${name}: ${Math.round(rate)} commits/s; for each, ${sent} bytes sent and ${written} written`,
  );
  return rate;
}

async function speed(): Promise<void> {
  console.log(`${CLIENTS} clients for ${SECONDS} s`);
  await using ours = await temporaryFolder();
  await using cluster = await LocalCluster.start(ours.path);
  const { volumes: [main], processes } = await cluster.ready();
  await query(main!.urls.writer, tableWith("integer"));
  const rate = await measureSpeed(
    "the cluster",
    main!.urls.writer,
    processes.map(({ pid }) => pid!),
  );
  await cluster.stop();
  await using theirs = await temporaryFolder();
  await using quorum = await startQuorum(binaries, theirs.path);
  await query(quorum.url, tableWith("bigserial"));
  const peer = await measureSpeed(`PostgreSQL ${binaries.major}`, quorum.url, quorum.pids);
  console.log(`  ${(rate / peer).toFixed(2)} x its commits per second`);
}

/** The median time of some work, until a first commit after it. Unit: milliseconds. */
async function timeOf(work: (round: number) => Promise<string>): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    await sleep(500);
    const began = performance.now();
    await query(await work(round), "insert into t (k) values (0)");
    times.push(performance.now() - began);
  }
  return median(times);
}

async function cloneOf(cluster: LocalCluster, name: string): Promise<string> {
  await cluster.ask({ verb: "clone", volume, as: name });
  return (await cluster.status()).volumes.at(-1)!.urls.writer;
}

/** The figures of a volume with some inserts, all inside its backtrack window. */
async function measureVolume(dir: string, inserts: number): Promise<Record<string, number>> {
  await using cluster = await LocalCluster.start(dir);
  const { volumes: [main], processes } = await cluster.ready();
  const url = main!.urls.writer;
  await query(url, tableWith("integer"));
  await insert(await cloneOf(cluster, "warm"), WARM_UP);
  await cluster.ask({ verb: "delete", volume: "warm" });
  await insert(url, inserts);
  await sleep(2000);
  const nodes = processes.filter(({ name }) => FIRST_NODES.includes(name));
  const memory = Math.max(...nodes.map(({ pid }) => fieldOf(`${pid}/status`, "VmRSS"))) / 1024;
  const cpu = () => sum(processes.map(({ pid }) => cpuOf(pid!)));
  const before = cpu();
  await insert(url, SMALL);
  return {
    "processor time of a commit, ms": (cpu() - before) / SMALL,
    "memory of a storage node, MiB": memory,
    "failover, ms": await timeOf(() => cluster.ask({ verb: "failOver", volume }).then(() => url)),
    "clone, ms": await timeOf((round) => cloneOf(cluster, `clone${round}`)),
  };
}

/** The bytes in use in the databases of a stopped cluster. */
function spaceOf(dir: string): number {
  return sum(
    globSync(`${dir}/*/disk/database`).map((path) => {
      const database = new DatabaseSync(path);
      const pragma = (name: string) => Number(database.prepare(`pragma ${name}`).get()![name]);
      const bytes = (pragma("page_count") - pragma("freelist_count")) * pragma("page_size");
      database.close();
      return bytes;
    }),
  );
}

async function scale(): Promise<void> {
  console.log(`${SMALL} inserts, and ${LARGE}`);
  await using smallFolder = await temporaryFolder();
  await using largeFolder = await temporaryFolder();
  const small = await measureVolume(smallFolder.path, SMALL);
  const large = await measureVolume(largeFolder.path, LARGE);
  for (const [name, value] of Object.entries(small)) {
    console.log(
      `  ${name}: ${value.toFixed(2)} and ${large[name]!.toFixed(2)}, ${
        (large[name]! / value).toFixed(2)
      } x`,
    );
  }
  const before = spaceOf(largeFolder.path);
  await using cluster = await LocalCluster.start(largeFolder.path);
  await cluster.ready();
  await query(await cloneOf(cluster, "last"), "select count(*) from t");
  await sleep(3000);
  await cluster.stop();
  const added = spaceOf(largeFolder.path) - before;
  console.log(`  a clone adds ${added} bytes to ${before}: ${(100 * added / before).toFixed(3)}%`);
}

const asked = process.argv.slice(2);
for (const part of [speed, scale]) {
  if (asked.length === 0 || asked.includes(part.name)) await part();
}

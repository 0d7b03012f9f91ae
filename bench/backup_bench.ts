/**
 * The backups of the reference cluster, in a folder. `lag` follows the latest restorable time
 * under 16 clients. `restore` restores 200 MB and 10 MB. `idle` counts the requests of an idle cluster,
 * in virtual time. Fails if a figure misses its bound.
 *
 *     deno run -A bench/backup_bench.ts [lag] [restore] [idle]
 *
 * Needs Linux, Debian's postgresql, and 5 GB in `TMPDIR`.
 *
 * @module
 */
import { rmSync } from "node:fs";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { FIRST_VOLUME as volume } from "../conformance/cluster/local/local_cluster.ts";
import { query } from "../conformance/cluster/local/query.ts";
import { restoreCluster } from "../conformance/cluster/local/restore.ts";
import { runOn, withCluster } from "../conformance/cluster/simulation/testing/operator.ts";
import { started } from "../conformance/cluster/testing/live.ts";
import {
  bound,
  cpuOf,
  fieldOf,
  insertFor,
  LARGE_TABLE,
  megabytes,
  procFile,
  sum,
  tableWith,
} from "./cluster_load.ts";
import { childSeconds } from "./processes.ts";

const asked = Deno.args;

/** The length of each run of the clients. Unit: seconds. */
const SECONDS = 10;
const MINUTE = 60_000;

/** Calls a function five times a second, until the result is disposed of. */
function sampling(sample: () => unknown): Disposable {
  const timer = setInterval(sample, 200);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

async function lag(): Promise<void> {
  console.log("16 clients");
  await using folder = await temporaryFolder();
  await using cluster = await started(folder.path);
  await query(cluster.writer, tableWith("integer"));
  await insertFor(cluster.writer, SECONDS);
  let longest = 0;
  using _ = sampling(async () => {
    const status = await cluster.status().catch(() => undefined);
    longest = Math.max(longest, (status?.volumes[0]?.backup?.lag ?? 0) / 1000);
  });
  const { rate } = await insertFor(cluster.writer, SECONDS);
  console.log(`  ${Math.round(rate)} commits a second`);
  bound("longest lag of the latest restorable time, s", longest, { most: 10 });
}

/** Notes the peak memory of each child process, by its name. Unit: MiB. */
function noteMemory(peaks: Map<string, number>): void {
  for (const pid of procFile(`self/task/${Deno.pid}/children`).split(" ").filter(Boolean)) {
    try {
      const [, name] = /"name":"(\w+)"/.exec(procFile(`${pid}/cmdline`))!;
      peaks.set(name!, fieldOf(`${pid}/status`, "VmHWM") / 1024);
    } catch {
      // The process has ended, or is no part of the cluster.
    }
  }
}

/** The processor time of inserting some megabytes and of restoring them, and the restore's memory. */
async function restoreOf(size: number) {
  await using folder = await temporaryFolder();
  const [dir, bucket] = [`${folder.path}/cluster`, `${folder.path}/bucket`];
  await using cluster = await started(dir, { bucket });
  const { processes } = await cluster.status();
  const used = () => sum(processes.map(({ pid }) => cpuOf(pid!))) / 1000;
  await query(cluster.writer, LARGE_TABLE);
  const before = used();
  for (let done = 0; done < size; done++) await query(cluster.writer, megabytes());
  const inserting = used() - before;
  await cluster.ask({ verb: "snapshot", volume, snapshot: "all" });
  await cluster.stop();
  rmSync(dir, { recursive: true });

  const memory = new Map<string, number>();
  const began = childSeconds();
  {
    using _ = sampling(() => noteMemory(memory));
    await restoreCluster(dir, { bucket, to: { snapshot: "all" } });
  }
  const restoring = childSeconds() - began;
  await using restored = await started(dir);
  const [[rows] = []] = await query(restored.writer, "select count(*) from large");
  if (Number(rows) !== 1000 * size) throw new Error(`the restore has ${rows} rows`);
  console.log(
    `  ${size} MB: ${inserting.toFixed(1)} s to insert, ${restoring.toFixed(1)} s to restore`,
  );
  return { inserting, restoring, memory };
}

async function restore(): Promise<void> {
  console.log("Processor time of all processes");
  const small = await restoreOf(10);
  const large = await restoreOf(200);
  bound("restoring 200 MB, times inserting them", large.restoring / large.inserting, { most: 0.5 });
  const growth = Array.from(large.memory, ([name, peak]) => peak / small.memory.get(name)!);
  bound("memory of a process, times that on 10 MB", Math.max(...growth), { most: 2 });
}

/** Manifests and audits are five minutes apart after ten idle minutes, so the next ten stand for the rest of a day. */
function idle(): Promise<void> {
  console.log("An idle cluster");
  return withCluster(async (cluster, writer) => {
    const requestsIn = async (ms: number) => {
      const { requests } = cluster.bucket;
      await cluster.outside.sleep(ms);
      return cluster.bucket.requests - requests;
    };
    await runOn(cluster, writer, "create table t (v)");
    const [first, next] = [await requestsIn(10 * MINUTE), await requestsIn(10 * MINUTE)];
    console.log(`  ${first} requests in ten minutes, and ${next} in the next ten`);
    bound("requests in a day at that rate", first + 143 * next, { most: 2000 });
  }, { retention: 86_400 });
}

for (const part of [lag, restore, idle]) {
  if (asked.length === 0 || asked.includes(part.name)) await part();
}

/**
 * What the benchmarks of the reference cluster share: clients that insert, and the counters of Linux.
 *
 * @module
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { runToEnd } from "../conformance/cli/processes.ts";
import { findBinaries } from "../conformance/drive/stores/postgres/binaries.ts";

export const CLIENTS = 16;

export const binaries = await findBinaries();

/** The table of the clients. `key` is the type of a key that counts. */
export const tableWith = (key: string) =>
  `create table t (id ${key} primary key, k integer, v text)`;

/** Adds a megabyte to the table `large`, or with another count, that many. */
export const megabytes = (count = 1) => `insert into large (b) with recursive r(i) as
    (select 1 union all select i + 1 from r where i < ${
      1000 * count
    }) select randomblob(1000) from r`;

export const LARGE_TABLE = "create table large (id integer primary key, b blob)";

/** Prints a figure. If it misses its bounds, the benchmark fails at its end. */
export function bound(name: string, value: number, { least = 0, most = Infinity }): void {
  const isMet = value >= least && value <= most;
  console.log(`  ${name}: ${value.toFixed(2)}${isMet ? "" : ", which misses its bound"}`);
  if (!isMet) Deno.exitCode = 1;
}

/** Runs pgbench with one-row inserts. Rejects if a client gets an error. */
export async function pgbench(url: string, ...limit: string[]) {
  await using folder = await temporaryFolder();
  const script = `${folder.path}/insert.sql`;
  const insert = `insert into t (k, v) values (:k, '${"v".repeat(100)}');`;
  writeFileSync(script, `\\set k random(1, 1000000)\n${insert}\n`);
  const args = ["-n", "-f", script, ...limit, url];
  const { success, stdout, stderr } = await runToEnd(binaries.path("pgbench"), args);
  if (!success) throw new Error(stderr);
  return {
    commits: Number(/processed: (\d+)/.exec(stdout)![1]),
    rate: Number(/tps = ([\d.]+)/.exec(stdout)![1]),
  };
}

/** Lets all clients insert for some seconds. */
export const insertFor = (url: string, seconds: number) =>
  pgbench(url, "-c", `${CLIENTS}`, "-T", `${seconds}`);

export const sum = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);

export const median = (values: readonly number[]) =>
  values.toSorted((a, b) => a - b)[values.length >> 1]!;

export const procFile = (path: string) => readFileSync(`/proc/${path}`, "utf8");

export const fieldOf = (path: string, name: string) =>
  Number(RegExp(`${name}:\\s*(\\d+)`).exec(procFile(path))![1]);

/** The processor time of a process. Unit: milliseconds. */
export function cpuOf(pid: number): number {
  const threads = globSync(`/proc/${pid}/task/*/schedstat`);
  return sum(threads.map((path) => parseInt(readFileSync(path, "utf8")))) / 1e6;
}

/**
 * Measures `drive etcd --soak`, with its faults, beside a bare loop of the same transactions and
 * length on the same testbed, and then both at five times the length. Needs etcd and root.
 *
 *     deno run -A bench/soak_bench.ts
 *
 * @module
 */
import { testbedCommand } from "../conformance/drive/suite/launch.ts";
import { AdapterConnection } from "../conformance/drive/protocol/connection.ts";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { sleep } from "../conformance/cli/processes.ts";
import { CLIENTS, KEYS, LENGTHS } from "./etcd_loop.ts";
import { HERE } from "./processes.ts";

/** The commits per second without faults, history or checks. */
async function bareLoop(length: keyof typeof LENGTHS): Promise<number> {
  await using logs = await temporaryFolder();
  const command = await testbedCommand({ url: import.meta.resolve("./etcd_loop.ts") });
  await using connection = await AdapterConnection.open(command);
  const volume = "v1";
  await connection.call("reset", { volume, seed: 1, logs: logs.path, events: false, faults: [] });
  const { error } = await connection.call("maintain", { volume, operation: length });
  if (error !== undefined) throw new Error(error);
  // Standard error is a pipe of its own, and may lag behind the reply.
  await sleep(100);
  return Number(/(\d+) commits/.exec(connection.stderr)![1]) / LENGTHS[length];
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

/** Prints the rates of a loop and a soak, and returns the soak's memory. Unit: megabytes. */
async function compare(length: keyof typeof LENGTHS): Promise<number> {
  const bare = await bareLoop(length);
  const { rate, megabytes } = await soak(LENGTHS[length]);
  console.log(
    `  commits per second: ${bare.toFixed(0)} in the bare loop, ${rate.toFixed(0)} in the soak: ` +
      `${(rate / bare).toFixed(2)} x`,
  );
  return megabytes;
}

const short = await compare("short");
const long = await compare("long");
console.log(`five times the length: ${(long / short).toFixed(2)} x the memory`);

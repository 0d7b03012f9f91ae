/**
 * Measures `drive` talking to a trivial adapter, against a bare request loop over the same pipe.
 *
 *     deno run -A --v8-flags=--expose-gc bench/drive_bench.ts
 *
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { AdapterConnection } from "../conformance/drive/protocol/connection.ts";
import { Run } from "../conformance/drive/run/run.ts";

const ROUNDS = 5;
const CLIENTS = 8;
const COMMITS = 40_000;

/**
 * Returns each job's best time in milliseconds. Jobs alternate, so that load affects all equally.
 */
async function best<const Jobs extends (() => unknown)[]>(...jobs: Jobs) {
  const times = jobs.map(() => Infinity);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, job] of jobs.entries()) {
      // A job must not pay for collecting the garbage of the job before it.
      (globalThis as { gc?: () => void }).gc?.();
      const began = performance.now();
      await job();
      times[i] = Math.min(times[i]!, performance.now() - began);
    }
  }
  return times as { [Index in keyof Jobs]: number };
}

const ADAPTER = [
  Deno.execPath(),
  "eval",
  `
  import { createInterface } from "node:readline";
  const lists = new Map();
  const hello = { name: "map", nodes: [], capabilities: [], clients: ${CLIENTS},
    tolerates: { down: "none", wiped: "none" } };
  createInterface({ input: process.stdin }).on("line", (line) => {
    const { id, op, operations = [] } = JSON.parse(line);
    if (op === "reset") lists.clear();
    const reads = [];
    for (const [kind, key, value] of operations) {
      if (kind === "read") reads.push(lists.get(key) ?? []);
      else lists.set(key, [...lists.get(key) ?? [], value]);
    }
    console.log(JSON.stringify(op === "hello" ? { id, ...hello } : { id, outcome: "ok", reads }));
  });`,
];

/**
 * The baseline: sends `requests` to the adapter, `CLIENTS` at once, and only parses the replies.
 */
async function bareLoop(requests: readonly object[]): Promise<void> {
  const child = spawn(ADAPTER[0]!, ADAPTER.slice(1));
  let sent = 0;
  let answered = 0;
  const send = () => {
    child.stdin.write(`${JSON.stringify({ id: sent, ...requests[sent] })}\n`);
    sent++;
  };
  await new Promise<void>((done) => {
    createInterface({ input: child.stdout }).on("line", (line) => {
      JSON.parse(line);
      if (sent < requests.length) send();
      answered++;
      if (answered === requests.length) done();
    });
    while (sent < CLIENTS) send();
  });
  child.stdin.end();
}

async function timeDrive(): Promise<void> {
  const drive = async () => {
    const run = new Run({ seed: 1, steps: [{ do: "commit", count: COMMITS }] }, "");
    await using connection = await AdapterConnection.open(ADAPTER);
    await run.execute(connection);
    if (run.violated.length > 0) throw new Error("a false alarm");
    return run;
  };
  const requests = [...(await drive()).history].filter(({ type }) => type === "invoke")
    .map(({ volume, value }) => ({ op: "transact", volume, operations: value }));
  const [driving, looping] = await best(drive, () => bareLoop(requests));
  const share = looping / driving;
  const rate = Math.round(1000 * requests.length / driving);
  console.log(`drive, with its check: ${share.toFixed(2)} of the rate of a bare loop, ${rate}/s`);
}

await timeDrive();

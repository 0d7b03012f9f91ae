/**
 * Measures checking a client history, against `JSON.parse` of its lines, and `drive` talking
 * to a trivial adapter, against a bare request loop over the same pipe.
 *
 *     deno run -A --v8-flags=--expose-gc bench/drive_bench.ts [TRANSACTIONS]
 *
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { Random } from "../checker/mod.ts";
import { Connection } from "../conformance/drive/protocol/connection.ts";
import { Run } from "../conformance/drive/run/run.ts";
import { checkHistory, History, readEvents } from "../spec/history/mod.ts";

const ROUNDS = 5;
const CLIENTS = 8;
const COMMITS = 40_000;

/**
 * Generates a client history in JSON Lines: transactions of one to four reads or appends on 16
 * lists, eight at once. A list that reaches 32 values is replaced by a new key.
 */
function historyText(transactions: number): string {
  const random = new Random(1);
  const below = (limit: number) => Math.floor(random.fraction() * limit);
  const slots = Array.from({ length: 16 }, (_, key) => ({ key, list: [] as number[] }));
  const lines: string[] = [];
  const open: string[] = [];
  let nextKey = slots.length;
  let values = 0;
  for (let i = 0; i < transactions; i++) {
    const value = Array.from({ length: 1 + below(4) }, () => {
      const slot = slots[below(slots.length)]!;
      const { key, list } = slot;
      if (below(2) === 0) return ["r", key, [...list]];
      values++;
      list.push(values);
      if (list.length === 32) {
        slot.key = nextKey;
        slot.list = [];
        nextKey++;
      }
      return ["append", key, values];
    });
    const process = i % CLIENTS;
    const invoked = value.map((one) => one[0] === "r" ? ["r", one[1], null] : one);
    lines.push(JSON.stringify({ type: "invoke", process, value: invoked }));
    open.push(JSON.stringify({ type: "ok", process, value }));
    if (open.length === CLIENTS) lines.push(open.shift()!);
  }
  return [...lines, ...open, ""].join("\n");
}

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

function check(text: string): void {
  const history = new History();
  readEvents(text, (event, line) => history.add(event, line));
  if (checkHistory(history).some(({ anomaly }) => anomaly)) throw new Error("a false alarm");
}

async function timeCheck(transactions: number): Promise<void> {
  const text = historyText(transactions);
  const longText = historyText(3 * transactions);
  const lines = text.trimEnd().split("\n");
  const [parsing, checking, checkingLong] = await best(
    () => lines.forEach((line) => JSON.parse(line)),
    () => check(text),
    () => check(longText),
  );
  const rate = Math.round(1000 * transactions / checking);
  console.log(
    `${transactions} transactions: ${(checking / parsing).toFixed(2)}x JSON.parse, ${rate}/s`,
  );
  console.log(`three times the length takes ${(checkingLong / checking).toFixed(2)} times as long`);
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
  const run = new Run({ seed: 1, steps: [`commit ${COMMITS}`] }, "");
  const drive = async () => {
    await using connection = await Connection.open(ADAPTER);
    await run.execute(connection, false);
    if (run.violated.length > 0) throw new Error("a false alarm");
  };
  await drive();
  const requests = run.history.filter(({ type }) => type === "invoke")
    .map(({ volume, value }) => ({ op: "transact", volume, operations: value }));
  const [driving, looping] = await best(drive, () => bareLoop(requests));
  const share = looping / driving;
  const rate = Math.round(1000 * requests.length / driving);
  console.log(`drive, with its check: ${share.toFixed(2)} of the rate of a bare loop, ${rate}/s`);
}

await timeCheck(Number(Deno.args[0] ?? 300_000));
await timeDrive();

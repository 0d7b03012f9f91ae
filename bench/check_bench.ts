/**
 * Measures `check` on a long trace against a bare `JSON.parse` loop over the same events. With
 * FOLDER, also compares `check` as a process with the revision that is checked out there.
 *
 * deno run -A bench/check_bench.ts [EVENTS] [FOLDER]
 *
 * @module
 */
import { checkPath } from "../conformance/check/command.ts";
import { capturedIo, formatCount } from "../conformance/cli/terminal.ts";
import { quorumLog } from "../conformance/check/testing/quorum_log.ts";
import { print, printJson, readTrace, type TraceEvent } from "../traces/mod.ts";
import { formatUsages, HERE, measureCheck } from "./revisions.ts";

const ROUNDS = 3;
const SEED = 20171014;

/** Writes the same events in both encodings and returns their number. */
async function write(folder: string, wanted: number): Promise<number> {
  let events = 0;
  const lines = function* (line: (event: TraceEvent) => string) {
    events = 0;
    for (const event of quorumLog({ seed: SEED, events: wanted })) {
      events++;
      yield `${line(event)}\n`;
    }
  };
  await Deno.writeTextFile(`${folder}/log.trace`, ReadableStream.from(chunks(lines(print))));
  await Deno.writeTextFile(`${folder}/log.jsonl`, ReadableStream.from(chunks(lines(printJson))));
  return events;
}

function* chunks(lines: Iterable<string>): Generator<string> {
  let chunk = "";
  for (const line of lines) {
    chunk += line;
    if (chunk.length < 1 << 20) continue;
    yield chunk;
    chunk = "";
  }
  yield chunk;
}

/** The best of several rounds. Unit: seconds. */
async function best(act: () => unknown): Promise<number> {
  let least = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    const start = performance.now();
    await act();
    least = Math.min(least, (performance.now() - start) / 1000);
  }
  return least;
}

async function checkFile(file: string): Promise<void> {
  const { io, written } = capturedIo();
  const { verdict } = await checkPath(file, io);
  if (verdict !== "holds") throw new Error(`the generated trace does not conform: ${written.out}`);
}

async function read(file: string): Promise<void> {
  for await (const _ of readTrace((await Deno.open(file)).readable, { file }));
}

async function parse(file: string): Promise<number> {
  let kinds = 0;
  for (const line of (await Deno.readTextFile(file)).split("\n")) {
    if (line !== "") kinds += JSON.parse(line).kind.length;
  }
  return kinds;
}

/** Runs all rounds and prints the rates. */
async function main(wanted: number, other?: string): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    const events = await write(folder, wanted);
    console.log(
      `${formatCount(events)} events, seed ${SEED}, best of ${ROUNDS} rounds, ${build()}`,
    );
    const rows: [string, number][] = [];
    for (const encoding of ["trace", "jsonl"]) {
      const file = `${folder}/log.${encoding}`;
      rows.push([`check, every invariant, .${encoding}`, await best(() => checkFile(file))]);
      rows.push([`only reading, .${encoding}`, await best(() => read(file))]);
    }
    // Measure memory before the baseline reads the whole file into a string.
    const { rss } = Deno.memoryUsage();
    const bare = await best(() => parse(`${folder}/log.jsonl`));
    for (const [what, seconds] of [["bare JSON.parse loop, .jsonl", bare] as const, ...rows]) {
      const rate = formatCount(Math.round(events / seconds)).padStart(11);
      console.log(
        `${what.padEnd(28)} ${rate} events/s  ${(seconds / bare).toFixed(2)} x JSON.parse`,
      );
    }
    console.log(`memory after check: ${formatCount(Math.round(rss / 2 ** 20))} MiB`);
    if (other === undefined) return;
    const [, ...lines] = (await Deno.readTextFile(`${folder}/log.trace`)).split("\n");
    const usages = await measureCheck([HERE, other], "clock=order profile=aurora", lines);
    console.log(`check as a process: ${formatUsages(usages)}`);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

function build(): string {
  return `Deno ${Deno.version.deno}, V8 ${Deno.version.v8}, ${Deno.build.target}`;
}

if (import.meta.main) await main(Number(Deno.args[0] ?? 1_000_000), Deno.args[1]);

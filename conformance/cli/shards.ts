/**
 * Runs one command on many machines. The command passes its jobs to `io.distribute`. In a shard,
 * `distribute` runs every n-th job, writes the results and ends the command. `merge` runs the same
 * command line again, and `distribute` then returns the results of all shards. The report is
 * therefore built by the same code as on one machine.
 *
 * @module
 */
import { readFile, stat } from "node:fs/promises";
import { dirname } from "node:path";
import {
  type Command,
  type CommandModule,
  EXIT,
  type Options,
  readArguments,
  type SHARD_OPTIONS,
  UsageError,
} from "./command.ts";
import { openStream } from "../runtime/file_system.ts";
import { filesIn, readable, STDIN, tryOutput, writeOutput } from "../runtime/files.ts";
import { redoubt } from "./installation.ts";
import { shellQuoted } from "../reports/explain.ts";
import { hashOf, programRevision } from "../runtime/revision.ts";
import { countOf, type Io, type Jobs, printable } from "./terminal.ts";

/** Identifies one shard of a run. `shard` counts from 1 to `of`. */
interface Part {
  readonly shard: number;
  readonly of: number;
}

/** A result file, without its checksum. */
interface Shard extends Part {
  /** The revision of the program that wrote the result file. */
  readonly redoubt: string;
  /** The command and its arguments, without `--shard` and `--results`. */
  readonly command: readonly string[];
  /** A hash of the names of the jobs of all shards. */
  readonly jobs: string;
  /** The results of this shard's jobs, each with a hash of the job's input file. */
  readonly results: readonly { job: string; input: string | undefined; result: unknown }[];
}

type ShardFile = Shard & { readonly path: string };

const DEFAULT_FOLDER = "shards";
const MAX_SHARDS = 100_000;

/** Thrown once a shard's results are written, to end the command before it prints a report. */
class ShardWritten extends Error {}

/**
 * Runs the jobs that `--shard` selects. Exit code 0 means only that the result file was written.
 */
export async function runShard(command: Command, line: string[], io: Io): Promise<number> {
  const { options, run } = await command.load();
  const { values } = readArguments(line, options as typeof SHARD_OPTIONS);
  const part = parsePart(values.shard);
  const { results: folder = DEFAULT_FOLDER } = values;
  if (!/^[^-]/.test(folder)) {
    throw new UsageError(`--results takes a folder, not ${folder || "nothing"}`);
  }
  const path = `${folder.replace(/\/$/, "")}/${command.name}-${part.shard}-of-${part.of}.json`;
  const endOfOptions = [...line, "--"].indexOf("--");
  const args = line.filter((arg, i) =>
    i >= endOfOptions ||
    !/^--(shard|results)(=|$)/.test(arg) && !/^--(shard|results)$/.test(line[i - 1] ?? "")
  );
  const head = { redoubt: await programRevision(), ...part, command: [command.name, ...args] };
  const distribute = async <Job>(jobs: Jobs<Job, unknown>): Promise<never> => {
    await tryOutput(path, "result of a shard");
    const own = jobsOf(part, jobs.all);
    const inputs = await Array.fromAsync(own, (job) => inputHash(jobs, job));
    const results = (await jobs.run(own))
      .map((result, i) => ({ job: jobs.name(own[i]!), input: inputs[i], result }));
    const shard: Shard = { ...head, jobs: await jsonHash(jobs.all.map(jobs.name)), results };
    const text = `${JSON.stringify({ ...shard, checksum: await jsonHash(shard) })}\n`;
    await writeOutput(path, "result of a shard", text, io);
    throw new ShardWritten(`${own.length} of ${countOf(jobs.all.length, "job")}`);
  };
  return await run(args, { ...io, distribute }).catch((error) => {
    if (!(error instanceof ShardWritten)) throw error;
    const merge = redoubt(`merge ${shellQuoted(folder)}`);
    io.err(`${printable(`Wrote ${path}, ${error.message}; for the verdict: ${merge}`)}\n`);
    return EXIT.holds;
  });
}

function parsePart(text: string | undefined): Part {
  if (text === undefined) throw new UsageError("--results needs --shard I/N");
  const [, shard = 0, of = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (shard >= 1 && shard <= of && of <= MAX_SHARDS) return { shard, of };
  const expected = of > MAX_SHARDS ? `N up to ${MAX_SHARDS}` : "I from 1 to N, such as 2/8";
  throw new UsageError(`--shard takes I/N with ${expected}, not ${text || "nothing"}`);
}

/** Selects a shard's jobs round-robin, because adjacent jobs tend to take equally long. */
function jobsOf<Job>({ shard, of }: Part, all: readonly Job[]): Job[] {
  return all.filter((_, i) => i % of === shard - 1);
}

const jsonHash = (value: unknown) => hashOf([JSON.stringify(value)]);

async function inputHash<Job>({ file }: Jobs<Job, unknown>, job: Job) {
  if (file === undefined) return undefined;
  const path = file(job);
  if (path === STDIN || !(await readable(path, stat(path))).isFile()) {
    throw new UsageError(`${path} can be read only once; --shard needs files`);
  }
  return await readable(path, openStream(path).then(hashOf));
}

const MERGE_OPTIONS = {
  json: { type: "boolean", summary: "Reports as if the shards had been given --json" },
} as const satisfies Options;

/** Creates the `merge` command, which accepts the shards of any of `commands`. */
export function mergeCommand(commands: readonly Command[]): CommandModule {
  const run = async (line: string[], io: Io) => {
    const { values, positionals } = readArguments(line, MERGE_OPTIONS);
    const shards = await readShards(positionals.length > 0 ? positionals : [DEFAULT_FOLDER]);
    const { path, command: [name, ...args] } = shards[0]!;
    const command = await commands.find((command) => command.name === name)?.load();
    if (!command?.options.shard) throw new UsageError(`${path}: ${name} has no shards`);
    if (values.json) args.unshift("--json");
    let hasJobs = false;
    const distribute: Io["distribute"] = (jobs) => {
      hasJobs = true;
      return mergedResults(jobs, shards);
    };
    return await command.run(args, { ...io, distribute }).catch((error) => {
      if (hasJobs || !(error instanceof UsageError)) throw error;
      // Show the original command line, because the error concerns its arguments.
      throw new UsageError(
        `${error.message}\n  merge uses the files and options of: ${commandLine(shards[0]!)}`,
      );
    });
  };
  return { options: MERGE_OPTIONS, run };
}

/**
 * Reads and sorts result files. Requires at least one shard, all from one run, without duplicates.
 */
async function readShards(paths: readonly string[]): Promise<ShardFile[]> {
  const shards: ShardFile[] = [];
  for (const path of paths) {
    const isFolder = (await readable(path, stat(path))).isDirectory();
    const files = isFolder ? await readable(path, filesIn(path, /^\w+-\d+-of-\d+\.json$/)) : [path];
    for (const file of files) shards.push(await readShard(file));
  }
  const [first] = shards.sort((a, b) => a.shard - b.shard);
  if (first === undefined) {
    throw new UsageError(
      `no shard result, such as check-1-of-4.json, is in ${paths.join(", ")}`,
    );
  }
  const revision = await programRevision();
  for (const [i, one] of shards.entries()) {
    if (one.of !== first.of || JSON.stringify(one.command) !== JSON.stringify(first.command)) {
      const rows = [first, one].map((shard) => `\n    ${shard.path}: ${commandLine(shard)}`);
      throw new UsageError(
        `these shards belong to different runs; give each run a folder${rows.join("")}`,
      );
    }
    if (one.redoubt !== revision) {
      throw outdated(
        one,
        `was written by revision ${one.redoubt} of Redoubt, and this is ${revision}`,
      );
    }
    const before = shards[i - 1];
    if (before?.shard === one.shard) {
      throw new UsageError(
        `shard ${one.shard}/${one.of} is given twice: ${before.path} and ${one.path}`,
      );
    }
  }
  return shards;
}

async function readShard(path: string): Promise<ShardFile> {
  const text = await readable(path, readFile(path, "utf8"));
  if (!'{"redoubt":'.startsWith(text.slice(0, 40).replace(/\s/g, "").slice(0, 11))) {
    throw new UsageError(
      `${path} is not a shard result; expected a file that --shard wrote\n` +
        `  the logs of several nodes are merged by ${redoubt("check --merge")}`,
    );
  }
  try {
    const { checksum, ...shard } = JSON.parse(text);
    if (checksum === await jsonHash(shard)) return { ...shard, path };
  } catch {
    // Invalid JSON is reported in the same way as a wrong checksum.
  }
  throw new UsageError(`${path} is cut off or damaged; delete it, and run its shard again`);
}

/**
 * Returns the result of every job. Throws a {@link UsageError} if a result is missing or its input
 * has changed.
 */
async function mergedResults<Job, Result>(
  jobs: Jobs<Job, Result>,
  shards: readonly ShardFile[],
): Promise<Result[]> {
  const names = jobs.all.map(jobs.name);
  const hash = await jsonHash(names);
  for (const shard of shards) {
    if (shard.jobs !== hash) {
      throw outdated(
        shard,
        `was run on a different list than the ${
          countOf(names.length, "job")
        } here: files were added, removed or renamed`,
      );
    }
    for (const [i, job] of jobsOf(shard, jobs.all).entries()) {
      if (shard.results[i]!.input === await inputHash(jobs, job)) continue;
      throw outdated(shard, `was run on a different version of ${jobs.name(job)}`);
    }
  }
  const { of } = shards[0]!;
  if (shards.length < of) throw new UsageError(missingText(shards, names));
  return names.map((_, i) => shards[i % of]!.results[Math.floor(i / of)]!.result as Result);
}

function missingText(shards: readonly ShardFile[], names: readonly string[]): string {
  const first = shards[0]!;
  const present = new Set(shards.map(({ shard }) => shard));
  const missing = Array.from({ length: first.of }, (_, i) => i + 1).filter((i) => !present.has(i));
  // Format the missing shards as `sbatch --array` expects: 2,5-8.
  const ranges = missing.map((shard, i) =>
    missing[i - 1] !== shard - 1 ? `,${shard}` : missing[i + 1] === shard + 1 ? "" : `-${shard}`
  ).join("").slice(1);
  const jobs = names.filter((_, i) => !present.has(i % first.of + 1));
  const more = jobs.length > 3 ? ` and ${jobs.length - 3} more` : "";
  const isOne = missing.length === 1;
  return `${isOne ? "shard" : "shards"} ${ranges} of ${first.of} ${isOne ? "is" : "are"} missing` +
    (jobs.length > 0 ? `\n  no result for: ${jobs.slice(0, 3).join(", ")}${more}` : "") +
    `\n  ${isOne ? "run it" : "run each like"}: ${commandLine({ ...first, shard: missing[0]! })}`;
}

function outdated(shard: ShardFile, why: string): UsageError {
  return new UsageError(`${shard.path} ${why}\n  run it again: ${commandLine(shard)}`);
}

/** Returns the command line that writes this shard's result file again. */
function commandLine({ command: [name, ...args], shard, of, path }: ShardFile): string {
  const folder = dirname(path) === DEFAULT_FOLDER ? [] : ["--results", dirname(path)];
  return redoubt(
    [name!, "--shard", `${shard}/${of}`, ...folder, ...args].map(shellQuoted).join(" "),
  );
}

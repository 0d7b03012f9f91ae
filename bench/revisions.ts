/**
 * Runs the command line of this revision, or of another one that is checked out in a folder, as a
 * process of its own.
 *
 * @module
 */
import { resolve } from "node:path";

/** The folder of this revision. */
export const HERE: string = resolve(import.meta.dirname!, "..");

/** The time and memory that one process used, including start-up. */
export interface Usage {
  readonly seconds: number;
  /** The peak resident set size. */
  readonly megabytes: number;
}

/**
 * A preload script that prints the peak resident set size in KiB on exit. It reads `/proc` (Linux
 * only), because `getrusage` would report the parent's peak if that is higher.
 */
const REPORT_PEAK = `data:text/javascript,addEventListener("unload", () =>
  console.error(Deno.readTextFileSync("/proc/self/status").match(/VmHWM:\\s*(\\d+)/)[1]))`;

/** Runs the command line once. Throws unless it exits with `exitCode`. */
async function runOnce(folder: string, command: readonly string[], exitCode = 0): Promise<Usage> {
  const flags = ["--no-check", "--allow-all", `--preload=${REPORT_PEAK}`];
  const args = ["run", ...flags, "conformance/cli.ts", ...command];
  const start = performance.now();
  const output = await new Deno.Command(Deno.execPath(), { args, cwd: folder }).output();
  const seconds = (performance.now() - start) / 1000;
  const [out, errors] = [output.stdout, output.stderr].map((it) => new TextDecoder().decode(it));
  if (output.code !== exitCode) {
    throw new Error(
      `${command.join(" ")} exits with ${output.code} in ${folder}:\n${out}${errors}`,
    );
  }
  return { seconds, megabytes: Number(errors!.trim().split("\n").at(-1)) / 1024 };
}

/** A revision's folder, the arguments of its command line, and its exit code if that is not 0. */
export type Job = readonly [folder: string, command: readonly string[], exitCode?: number];

/** The best of several runs of each job. Jobs alternate, so that load affects all equally. */
export async function measure(jobs: readonly Job[], rounds = 3): Promise<Usage[]> {
  const runs = jobs.map((): Usage[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [i, job] of jobs.entries()) runs[i]!.push(await runOnce(...job));
  }
  return runs.map((usages) => usages.reduce((a, b) => b.seconds < a.seconds ? b : a));
}

/** Measures `check` of each revision on the same lines, under a header with the given fields. */
export async function measureCheck(
  folders: readonly string[],
  fields: string,
  lines: readonly string[],
): Promise<Usage[]> {
  const directory = await Deno.makeTempDir();
  try {
    const file = `${directory}/run.trace`;
    await Deno.writeTextFile(file, `trace version=2 ${fields}\n${lines.join("\n")}\n`);
    return await measure(folders.map((folder) => [folder, ["check", file]]));
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** Formats this revision's usage and, if given, the other revision's usage and the ratios. */
export function formatUsages([here, other]: readonly Usage[]): string {
  const format = ({ seconds, megabytes }: Usage) =>
    `${seconds.toFixed(2).padStart(5)} s ${megabytes.toFixed(0).padStart(4)} MB`;
  if (other === undefined) return format(here!);
  const ratio = (key: keyof Usage) => (here![key] / other[key]).toFixed(2);
  return `${format(here!)}; other revision ${format(other)}; ` +
    `${ratio("seconds")} x its time, ${ratio("megabytes")} x its memory`;
}

/** The unit of the times in `/proc`, per second. */
const TICKS = 100;

/** The processor time of all processes that this one has waited for, and of theirs. Unit: seconds. */
export function childSeconds(): number {
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) / TICKS;
}

/**
 * Child processes, and waiting for them.
 *
 * @module
 */
import { execFile, type ExecFileOptions } from "node:child_process";
import { promisify } from "node:util";

/** Runs a program and returns its output. A program that cannot be started counts as failed. */
export async function runToEnd(
  program: string,
  args: readonly string[],
  options: ExecFileOptions = {},
): Promise<{ readonly success: boolean; readonly stdout: string; readonly stderr: string }> {
  try {
    const asText = { ...options, encoding: "utf8", maxBuffer: Infinity } as const;
    return { success: true, ...await promisify(execFile)(program, args, asText) };
  } catch (error) {
    const { name, message, stdout = "", stderr } = error as Error & Record<string, string>;
    if (name === "NotCapable") throw error;
    return { success: false, stdout, stderr: stderr || message };
  }
}

/**
 * Do these lines of `/proc/PID/task/TID/stat` list at least one thread, and only stopped threads?
 */
export function allStopped(stats: string): boolean {
  const lines = stats.split("\n").filter((line) => line !== "");
  return lines.length > 0 && lines.every((line) => threadState(line) === "T");
}

/** Extracts a thread's state, which follows the last `)` because program names may contain one. */
function threadState(line: string): string | undefined {
  return line.slice(line.lastIndexOf(")") + 1).trim()[0];
}

/** The user stopped the command. */
export class Interrupted extends Error {
  override readonly name = "Interrupted";
}

/** Waits for `ms` milliseconds. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

const WAKE_MS = 250;

/**
 * Wakes the event loop every 250 ms, until the result is disposed of. On Deno 2.9, a process that waited for
 * DuckDB was seen to sleep until a signal came. The likely cause is a missed wake-up from the native addon.
 */
export function wakeEventLoop(): Disposable {
  const timer = setInterval(() => {}, WAKE_MS);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

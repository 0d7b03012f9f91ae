/**
 * Child processes, and waiting for them.
 *
 * @module
 */
import {
  type ChildProcessByStdio,
  execFile,
  type ExecFileOptions,
  spawn,
} from "node:child_process";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import process from "node:process";

export interface ChildProcessOptions extends Pick<ExecFileOptions, "uid" | "gid"> {
  readonly args: readonly string[];
  /** The name of the process in messages. */
  readonly name: string;
  /** Notified if the process exits unexpectedly. */
  readonly timeouts: Timeouts;
}

/** How many characters of standard error to keep. A long stack trace may follow the cause. */
const STDERR_KEPT = 200_000;
/** How many characters of standard error an error message quotes. */
const STDERR_SHOWN = 2000;
const RESIGNAL_MS = 500;
const GENTLE_ATTEMPTS = 20;

/** A child process with a captured standard error. */
export class ChildProcess {
  readonly #name: string;
  readonly #process: ChildProcessByStdio<null, null, Readable>;
  /** Resolves when the process has exited. */
  readonly ended: Promise<void>;
  #asked = false;
  #isGone = false;
  #words = "";

  constructor(
    program: string,
    { name, timeouts, args, ...options }: ChildProcessOptions,
  ) {
    this.#name = name;
    this.#process = spawn(program, args, { ...options, stdio: ["ignore", "ignore", "pipe"] });
    this.#process.on("error", ({ message }) => {
      this.#words += message;
    });
    this.#process.stderr.setEncoding("utf8").on("data", (text) => {
      this.#words = (this.#words + text).slice(-STDERR_KEPT);
    });
    this.ended = this.#watch(timeouts);
  }

  get pid(): number {
    return this.#process.pid!;
  }

  /** The most recent output on the process's standard error. */
  get stderr(): string {
    return this.#words;
  }

  /** Sends a signal, unless the process has exited. */
  signal(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.#process;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    try {
      process.kill(pid, signal); // under Deno, the child's own `kill` sends only the first signal
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }

  /**
   * Ends the process and waits for its exit. The signal is repeated, because a new process may
   * still ignore it by inheritance; SIGKILL is the last resort, and the only way to end a frozen
   * process.
   */
  async end(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    this.#asked = true;
    for (let attempt = 1; !this.#isGone; attempt++) {
      this.signal(attempt > GENTLE_ATTEMPTS ? "SIGKILL" : signal);
      await Promise.race([this.ended, sleep(RESIGNAL_MS)]);
    }
  }

  async #watch(timeouts: Timeouts): Promise<void> {
    const [code, signal] = await new Promise<unknown[]>((resolve) =>
      this.#process.on("close", (...status) => resolve(status))
    );
    this.#isGone = true;
    if (this.#asked) return;
    const cause = this.#words.slice(-STDERR_SHOWN).trim();
    // A terminal sends Ctrl-C to the whole process group, so a child that ends with SIGINT or
    // SIGTERM counts as interrupted.
    timeouts.fail(
      signal === "SIGINT" || signal === "SIGTERM"
        ? new Interrupted(`${this.#name} was interrupted`)
        : new ProcessError(`${this.#name} ended with ${signal ?? code}: ${cause}`),
    );
  }
}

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

// Waits that always end: on success, on a timeout, when a child process fails, or on an interrupt.

/** The user stopped the command. */
export class Interrupted extends Error {
  override readonly name = "Interrupted";
}

/** A child process has failed or takes too long; the message says why. */
export class ProcessError extends Error {
  override readonly name = "ProcessError";
}

const POLL_MS = 5;
const FAILURE_REPORT_MS = 200;

/** Waits that are aborted by a timeout, an interrupt or the failure of a child process. */
export class Timeouts {
  readonly #signal: AbortSignal | undefined;
  #failure: Error | undefined;

  /** All waits fail as soon as `signal` is aborted. */
  constructor(signal?: AbortSignal) {
    this.#signal = signal;
  }

  /** Makes every wait fail with this error. Only the first reported error is kept. */
  fail(error: Error): void {
    this.#failure ??= error;
  }

  /** Throws {@link Interrupted} after an abort, or the error that was passed to {@link fail}. */
  check(): void {
    if (this.#signal?.aborted) throw new Interrupted("interrupted");
    if (this.#failure !== undefined) throw this.#failure;
  }

  /**
   * Throws the root cause of `error`: an interrupt or a process failure if there was one, else
   * `error` itself. Waits briefly first, because a failure may be noticed after its consequences.
   */
  async explain(error: unknown): Promise<never> {
    await sleep(FAILURE_REPORT_MS);
    this.check();
    throw error;
  }

  /** Waits until `holds`; `what` completes the sentence "waited 60 s for ...". */
  async until(
    what: string,
    holds: () => boolean | Promise<boolean>,
    seconds = 60,
  ): Promise<void> {
    const end = performance.now() + seconds * 1000;
    for (;;) {
      this.check();
      if (await holds()) return;
      if (performance.now() > end) throw new ProcessError(`waited ${seconds} s for ${what}`);
      await sleep(POLL_MS);
    }
  }
}

/** Waits for `ms` milliseconds. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

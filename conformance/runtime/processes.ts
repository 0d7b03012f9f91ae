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
import process from "node:process";
import type { Readable, Writable } from "node:stream";
import { promisify } from "node:util";

export interface ChildProcessOptions extends Pick<ExecFileOptions, "uid" | "gid"> {
  readonly args: readonly string[];
  /** What messages call it. */
  readonly name: string;
  /** Notified if it exits unexpectedly. */
  readonly timeouts: Timeouts;
  /** Finds in its standard error why it ended. Default, or if undefined: the last that it wrote. */
  readonly causeIn?: (stderr: string) => string | undefined;
  /** Receives its standard error as it is written. */
  readonly onStderr?: ((text: string) => void) | undefined;
}

/** Unit: characters. A long stack trace may follow the cause. */
const [STDERR_KEPT, STDERR_SHOWN] = [200_000, 2000];
const RESIGNAL_MS = 500;
const GENTLE_ATTEMPTS = 20;

/** A running process: its standard input is open, its standard error is kept. */
export class ChildProcess {
  readonly #name: string;
  readonly #process: ChildProcessByStdio<Writable, null, Readable>;
  /** Resolves when it has ended. */
  readonly ended: Promise<void>;
  #asked = false;
  #isGone = false;
  #words = "";

  constructor(
    program: string,
    { name, timeouts, args, causeIn, onStderr, ...options }: ChildProcessOptions,
  ) {
    this.#name = name;
    this.#process = spawn(program, args, { ...options, stdio: ["pipe", "ignore", "pipe"] });
    this.#process.on("error", ({ message }) => this.#words += message);
    this.#process.stdin.on("error", () => {}); // it has ended, and that is reported
    this.#process.stderr.setEncoding("utf8").on("data", (text) => {
      this.#words = (this.#words + text).slice(-STDERR_KEPT);
      onStderr?.(text);
    });
    this.ended = this.#watch(timeouts, causeIn);
  }

  get pid(): number {
    return this.#process.pid!;
  }

  /** The end of what it has written to its standard error. */
  get stderr(): string {
    return this.#words;
  }

  /** Sends a line to its standard input. */
  async tell(line: string): Promise<void> {
    await new Promise((written) => this.#process.stdin.write(`${line}\n`, written));
  }

  /** Sends a signal, unless it has ended. */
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

  async #watch(timeouts: Timeouts, causeIn: ChildProcessOptions["causeIn"]): Promise<void> {
    const [code, signal] = await new Promise<unknown[]>((resolve) =>
      this.#process.on("close", (...status) => resolve(status))
    );
    this.#isGone = true;
    this.#process.stdin.destroy();
    if (this.#asked) return;
    const cause = causeIn?.(this.#words) ?? this.#words.slice(-STDERR_SHOWN).trim();
    // A terminal sends Ctrl-C to the whole group of processes.
    timeouts.fail(
      signal === "SIGINT" || signal === "SIGTERM"
        ? new Interrupted(`${this.#name} was interrupted`)
        : new ProcessError(`${this.#name} ended with ${signal ?? code}: ${cause}`),
    );
  }
}

/** Runs a program and gives what it printed. One that cannot be started has no success. */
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

// Has a signal to stop taken effect?

/** Is every thread of the process stopped? */
export async function isStopped(pid: number): Promise<boolean> {
  // Deno lets no program with limited permissions read /proc itself.
  const { stdout } = await runToEnd("sh", ["-c", `cat /proc/${pid}/task/*/stat`]);
  return allStopped(stdout);
}

/** Do these lines of `/proc/PID/task/TID/stat` name at least one thread, and only stopped ones? */
export function allStopped(stats: string): boolean {
  const lines = stats.split("\n").filter((line) => line !== "");
  return lines.length > 0 && lines.every((line) => threadState(line) === "T");
}

/** The state follows the name of the program in parentheses, which may hold parentheses itself. */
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

/** Waits on behalf of some child processes. */
export class Timeouts {
  readonly #signal: AbortSignal | undefined;
  #failure: Error | undefined;

  /** Gives up as soon as `signal` is aborted. */
  constructor(signal?: AbortSignal) {
    this.#signal = signal;
  }

  /** Something went wrong elsewhere: every wait ends with this error. The first one counts. */
  fail(error: Error): void {
    this.#failure ??= error;
  }

  /** Throws an {@link Interrupted} or what went wrong elsewhere, if anything did. */
  check(): void {
    if (this.#signal?.aborted) throw new Interrupted("interrupted");
    if (this.#failure !== undefined) throw this.#failure;
  }

  /**
   * Throws the root cause of an error: as {@link check} does, or else the error itself. An exit or
   * an interrupt may be noticed a moment after its consequences.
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

  /** Waits for that long. */
  async pass(seconds: number): Promise<void> {
    const end = performance.now() + seconds * 1000;
    await this.until("time to pass", () => performance.now() >= end, seconds + 60);
  }
}

/** Unit: milliseconds. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * One process of a cluster on this machine. It is started again when it ends by itself.
 *
 * @module
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { commandOf, type Program } from "../../cli/programs.ts";
import type { ProcessTask } from "../process.ts";
import { runToEnd } from "../../cli/processes.ts";

/** The wait before a process that has ended is started again. Unit: milliseconds. */
const RESTART_MS = 1000;

/**
 * By default V8 optimizes SQLite's largest functions after a few statements, which takes an instance
 * more processor time than all the rest of its start. With this budget it waits for real work.
 */
const V8_FLAGS = ["--wasm-tiering-budget=1000000000"];

/** The program of a cluster's processes. Only that of a mutant loads the mutants. */
function programFor(mutant: string | undefined): Program {
  return mutant === undefined ? "node" : "mutated_node";
}

/** The command of a process. */
export function commandFor(task: ProcessTask): string[] {
  return [...commandOf(programFor(task.mutant), V8_FLAGS), JSON.stringify(task)];
}

/** The time that a program has to download and compile its modules. */
const LOAD_MS = 300_000;

/**
 * Runs the program once without a task, to fill Deno's caches. Otherwise each of nine processes would
 * download and compile the same modules, and write a copy of its own to the code cache. A failure is
 * left for the start of a process to report.
 */
export async function fillCaches(mutant: string | undefined): Promise<void> {
  if (!process.versions.deno) return;
  const [program, ...args] = commandOf(programFor(mutant), V8_FLAGS);
  await runToEnd(program!, args, { timeout: LOAD_MS });
}

/** A supervised process. */
export class Child {
  /** The last line that the process has printed, which says why it has ended. */
  lastWords: string | undefined;
  readonly #task: ProcessTask;
  readonly #say: (line: string) => void;
  #process: ChildProcess | undefined;
  #restart: ReturnType<typeof setTimeout> | undefined;
  #shouldRun = false;

  /** @param say Called with each line of the process that does not repeat the one before. */
  constructor(task: ProcessTask, say: (line: string) => void) {
    this.#task = task;
    this.#say = say;
  }

  /** The id of the process, while it runs. */
  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** True from `kill` until `start`. */
  get isKilled(): boolean {
    return !this.#shouldRun;
  }

  start(): void {
    this.#shouldRun = true;
    clearTimeout(this.#restart);
    if (this.#process !== undefined) return;
    const [program, ...args] = commandFor({ ...this.#task, followsParent: true });
    // The process is in a group of its own, so that Ctrl-C reaches only its parent.
    const child = spawn(program!, args, { stdio: ["pipe", "ignore", "pipe"], detached: true });
    this.#process = child;
    child.on("error", ({ message }) => this.#onLine(message));
    createInterface({ input: child.stderr }).on("line", (line) => this.#onLine(line));
    child.on("close", (_, signal) => {
      child.stdin.destroy();
      this.#process = undefined;
      if (!this.#shouldRun) return;
      if (signal) this.#say(`ended by ${signal}, and is started again`);
      this.#restart = setTimeout(() => this.start(), RESTART_MS);
    });
  }

  #onLine(line: string): void {
    if (line !== this.lastWords) this.#say(line);
    this.lastWords = line;
  }

  async kill(): Promise<void> {
    this.#shouldRun = false;
    clearTimeout(this.#restart);
    if (this.#process === undefined) return;
    const closed = once(this.#process, "close");
    this.#process.kill("SIGKILL");
    await closed;
  }
}

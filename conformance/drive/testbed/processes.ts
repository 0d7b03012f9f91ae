/**
 * The processes of one node: how they start, and how all are signalled.
 *
 * @module
 */
import { type ChildProcess, spawn, type StdioOptions } from "node:child_process";
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import process from "node:process";
import { allStopped } from "../../cli/processes.ts";
import type { Command } from "../api/adapter.ts";
import { shell, unlessThrows, until } from "./system.ts";

/** The surroundings in which a program starts. */
export interface SpawnOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly stdio: StdioOptions;
  readonly uid?: number;
  readonly gid?: number;
  /** What the program enters besides the node's network, as options of `nsenter`. */
  readonly enters?: readonly string[];
}

/** The processes of a node. */
export interface Processes {
  /** Starts a program. */
  spawn(command: Command, options: SpawnOptions): ChildProcess;
  /** The ids of all processes. */
  list(): Promise<number[]>;
  /** Stops the programs before it returns, and resolves once all have released their files. */
  kill(): Promise<void>;
  /** Freezes all processes. */
  pause(): Promise<void>;
  resume(): Promise<void>;
}

function signal(pids: Iterable<number>, name: NodeJS.Signals): void {
  for (const pid of pids) unlessThrows(() => process.kill(pid, name));
}

/** The processes in a node's network namespace, daemons included. */
export class NamespaceProcesses implements Processes {
  readonly #namespace: string;
  readonly #name: string;
  /** The programs that were started. A program may not have entered the namespace yet. */
  readonly #children = new Set<number>();

  /** @param namespace The file that keeps the network namespace. */
  constructor(namespace: string) {
    this.#namespace = namespace;
    this.#name = `net:[${statSync(namespace).ino}]`;
  }

  spawn(command: Command, { enters = [], ...options }: SpawnOptions): ChildProcess {
    const child = spawn("nsenter", [`--net=${this.#namespace}`, ...enters, ...command], options);
    this.#children.add(child.pid!);
    child.on("exit", () => this.#children.delete(child.pid!));
    return child;
  }

  list(): Promise<number[]> {
    return Promise.resolve(this.#list());
  }

  #list(): number[] {
    const inside = readdirSync("/proc").map(Number).filter((pid) =>
      pid > 0 && unlessThrows(() => readlinkSync(`/proc/${pid}/ns/net`)) === this.#name
    );
    return [...new Set([...this.#children, ...inside])];
  }

  async kill(): Promise<void> {
    const killed = new Set(this.#children);
    signal(killed, "SIGKILL");
    await until("killed processes to end", () => {
      const pids = this.#list();
      signal(pids, "SIGKILL");
      for (const pid of pids) killed.add(pid);
      // A dying process leaves its namespace before it has released its files.
      return killed.values().every((pid) => !existsSync(`/proc/${pid}`));
    });
  }

  async pause(): Promise<void> {
    await until("processes to pause", () => {
      const running = this.#list().filter((pid) => unlessThrows(() => isStopped(pid)) === false);
      signal(running, "SIGSTOP");
      return running.length === 0;
    });
  }

  resume(): Promise<void> {
    signal(this.#list(), "SIGCONT");
    return Promise.resolve();
  }
}

function isStopped(pid: number): boolean {
  const tasks = readdirSync(`/proc/${pid}/task`);
  return allStopped(
    tasks.map((id) => readFileSync(`/proc/${pid}/task/${id}/stat`, "utf8")).join(""),
  );
}

/** The programs that a node has started and their descendants, on a system without namespaces. */
export class PlainProcesses implements Processes {
  readonly #children = new Set<number>();

  spawn(command: Command, options: SpawnOptions): ChildProcess {
    // The shell reports a missing program in the node's log, as `nsenter` does.
    const child = spawn("sh", ["-c", 'exec "$0" "$@"', ...command], options);
    this.#children.add(child.pid!);
    child.on("exit", () => this.#children.delete(child.pid!));
    return child;
  }

  async list(): Promise<number[]> {
    const pids = new Set(this.#children);
    if (pids.size === 0) return [];
    const table = await shell("ps -A -o ppid= -o pid=");
    const rows = table.trim().split("\n").map((line) => line.trim().split(/\s+/).map(Number));
    for (const pid of pids) {
      for (const [parent, child] of rows) if (parent === pid) pids.add(child!);
    }
    return [...pids];
  }

  async kill(): Promise<void> {
    await this.pause();
    signal(await this.list(), "SIGKILL");
    await until("killed processes to end", () => this.#children.size === 0);
  }

  async pause(): Promise<void> {
    // A stopped parent starts no new process while its descendants are listed.
    signal(this.#children, "SIGSTOP");
    signal(await this.list(), "SIGSTOP");
  }

  async resume(): Promise<void> {
    signal(await this.list(), "SIGCONT");
  }
}

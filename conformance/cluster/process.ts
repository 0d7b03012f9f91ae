/**
 * One process of a cluster: a storage node, an instance or the control plane. An error ends it with one
 * line. A process keeps nothing but its disk, so to start it again is always safe.
 *
 * @module
 */
import { readFileSync } from "node:fs";
import process from "node:process";
import type { ControlSettings } from "./control/control_plane.ts";
import { CLUSTER_LIMITS } from "./directory.ts";
import { isDamage, isFull } from "./disk/database.ts";
import type { HostOptions, HostRules } from "./host/host.ts";
import type { Endpoint } from "./net/network.ts";
import { FileDisk, type JournalMode } from "./platform/file_disk.ts";
import { REAL_PLATFORM } from "./platform/real.ts";

/** The kind of a process, with the settings of that kind. */
export type ProcessRole =
  | { readonly role: "storage"; readonly journal?: JournalMode }
  | { readonly role: "instance"; readonly sql: Endpoint }
  | { readonly role: "control" } & ControlSettings;

/** The one argument of a process, as JSON. */
export type ProcessTask =
  & ProcessRole
  & Pick<HostOptions, "name" | "endpoint" | "control" | "dir" | "trace" | "traceBytes">
  & {
    /** The file with the cluster's secret. */
    readonly secretFile: string;
    /** The name of a mutant to run in place of the correct rules. */
    readonly mutant?: string;
    /** True if the process is to end when its standard input does, so that it never outlives its parent. */
    readonly followsParent?: boolean;
  };

/** How often a process with a full disk tries again. Unit: milliseconds. */
const RETRY_MS = 50;

/** A process loads only the modules of its own role, because it starts again after every crash. */
const LOAD_ROLE = {
  storage: async () => (await import("./storage_node.ts")).startStorageNode,
  instance: async () => (await import("./postgres_instance.ts")).startPostgresInstance,
  control: async () => (await import("./control/operator.ts")).startControlPlane,
};

/**
 * Runs the process that the program's argument describes. Without an argument, only loads the modules
 * of all roles, which fills the runtime's caches.
 */
export async function runProcess(
  rulesOf: (task: ProcessTask) => HostRules,
): Promise<void> {
  const [, , argument] = process.argv;
  if (argument === undefined) {
    for (const load of Object.values(LOAD_ROLE)) await load();
    return;
  }
  const task: ProcessTask = JSON.parse(argument);
  const warn = (line: string) => process.stderr.write(`${line}\n`);
  const fail = (error: unknown): never => {
    warn(reasonOf(error));
    return process.exit(1);
  };
  const parent = process.ppid;
  const waitForSpace = (attempts: number) => {
    if (attempts === 1) warn("the disk is full; the process waits for space");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    if (task.followsParent && process.ppid !== parent) process.exit(0);
  };
  process.on("uncaughtException", fail).on("unhandledRejection", fail);
  if (task.followsParent) process.stdin.on("end", () => process.exit(0)).resume();
  try {
    const options = {
      ...task,
      secret: readFileSync(task.secretFile, "utf8").trim(),
      platform: REAL_PLATFORM,
      limits: CLUSTER_LIMITS,
      ...rulesOf(task),
      fail,
      waitForSpace,
    };
    if (options.role === "storage") {
      const startStorageNode = await LOAD_ROLE.storage();
      const openDisk = (dir: string) => new FileDisk(dir, options.journal);
      await startStorageNode({ ...options, platform: { ...REAL_PLATFORM, openDisk } }, warn);
    } else if (options.role === "instance") {
      const startPostgresInstance = await LOAD_ROLE.instance();
      await startPostgresInstance(options, options.sql);
    } else {
      const startControlPlane = await LOAD_ROLE.control();
      await startControlPlane(options, options);
    }
  } catch (error) {
    fail(error);
  }
}

function reasonOf(error: unknown): string {
  const { message, stack, code, errcode } = error as Error & { code?: string; errcode?: number };
  if (isFull(error)) return "the disk is full";
  if (isDamage(error)) return `the disk is damaged: ${message}`;
  if (errcode !== undefined) return `the disk has failed: ${message}`;
  return code === undefined && error instanceof TypeError ? `${stack}` : message;
}

/**
 * One process of a cluster: a storage node, an instance or the control plane. An error ends it with one
 * line. A process keeps nothing but its disk, so to start it again is always safe.
 *
 * @module
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import process from "node:process";
import { type ControlSettings, startControlPlane } from "./control/operator.ts";
import { CLUSTER_LIMITS } from "./directory.ts";
import { isDamage, isFull } from "./disk/database.ts";
import type { HostOptions, HostRules } from "./host/host.ts";
import { startInstance } from "./instance/instance.ts";
import type { Endpoint } from "./net/network.ts";
import { listen, REAL_PLATFORM } from "./platform/real.ts";
import { servePostgres } from "./postgres/server.ts";
import { warmUp } from "./sql/engine.ts";
import { InstancePool } from "./sql/instance.ts";
import { startStorageNode } from "./storage_node.ts";

/** The kind of a process, with the settings of that kind. */
export type ProcessRole =
  | { readonly role: "storage" }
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

/** Runs the process that the program's argument describes. Without an argument, does nothing. */
export async function runProcess(
  rulesOf: (task: ProcessTask) => HostRules,
): Promise<void> {
  const [, , argument] = process.argv;
  if (argument === undefined) return;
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
    if (options.role === "storage") await startStorageNode(options, warn);
    if (options.role === "instance") await startPostgresInstance(options, options.sql);
    if (options.role === "control") await startControlPlane(options, options);
  } catch (error) {
    fail(error);
  }
}

/** Starts an instance that speaks PostgreSQL's protocol at an endpoint. */
async function startPostgresInstance(options: HostOptions, at: Endpoint): Promise<void> {
  await warmUp(new InstancePool(options.platform.clock));
  await startInstance(options, (open) => {
    const server = createServer((socket) =>
      servePostgres(socket, { password: options.secret, open })
    );
    return listen(server, at);
  });
}

function reasonOf(error: unknown): string {
  const { message, stack, code, errcode } = error as Error & { code?: string; errcode?: number };
  if (isFull(error)) return "the disk is full";
  if (isDamage(error)) return `the disk is damaged: ${message}`;
  if (errcode !== undefined) return `the disk has failed: ${message}`;
  return code === undefined && error instanceof TypeError ? `${stack}` : message;
}

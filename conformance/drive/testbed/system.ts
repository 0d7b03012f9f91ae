/**
 * What the machine offers the testbed: namespaces, root, and standard Linux programs.
 *
 * @module
 */
import { existsSync } from "node:fs";
import process from "node:process";
import { runToEnd, sleep } from "../../cli/processes.ts";
import { AdapterError } from "../api/adapter.ts";

/**
 * The namespaces in which the testbed runs. `root` has every fault; `user` has no loop devices, and
 * so no disk faults; `none` has no network of its own either.
 */
export type Isolation = "root" | "user" | "none";

/** The search path, with the folders of system programs that an ordinary user's path lacks. */
export const PATH = `${process.env.PATH}:/usr/sbin:/sbin`;

/** The environment of the programs that the testbed runs for itself. */
export const SYSTEM_ENV = { PATH };

/** The Debian package of each program that the testbed may need. */
const PACKAGES = {
  unshare: "util-linux",
  nsenter: "util-linux",
  setpriv: "util-linux",
  ipcrm: "util-linux",
  mount: "mount",
  losetup: "mount",
  ip: "iproute2",
  nft: "nftables",
  "mkfs.ext4": "e2fsprogs",
  "mkfs.xfs": "xfsprogs",
  xfs_io: "xfsprogs",
  strace: "strace",
  nbdkit: "nbdkit",
  nbdfuse: "libnbd-bin",
} as const;

/** A program that the testbed may need. */
export type Tool = keyof typeof PACKAGES;

/** The programs without which the testbed makes no namespaces. */
export const NAMESPACE_TOOLS: readonly Tool[] = ["unshare", "nsenter", "setpriv", "mount", "ip"];

/** Names the programs that are not installed, with their packages; undefined if all are. */
export function missingTools(tools: readonly Tool[], path = PATH): string | undefined {
  const folders = path.split(":");
  const missing = tools.filter((tool) => !folders.some((one) => existsSync(`${one}/${tool}`)));
  if (missing.length === 0) return undefined;
  const packages = new Set(missing.map((tool) => PACKAGES[tool]));
  return `needs ${missing.join(", ")} (on Debian: apt-get install ${[...packages].join(" ")})`;
}

/**
 * Runs a program of the system, and returns its output.
 *
 * @throws {AdapterError} If the program fails.
 */
export async function runTool(program: string, ...args: readonly string[]): Promise<string> {
  const { success, stdout, stderr } = await outputOf(program, args);
  if (!success) throw new AdapterError(`a command of the testbed failed: ${stderr.trim()}`);
  return stdout;
}

/** On Deno, the streams of `node:child_process` take longer than most tools do. */
async function outputOf(program: string, args: readonly string[]): ReturnType<typeof runToEnd> {
  if (!("Deno" in globalThis)) return await runToEnd(program, args, { env: SYSTEM_ENV });
  const options = { args: [...args], env: SYSTEM_ENV, clearEnv: true };
  try {
    const { success, stdout, stderr } = await new Deno.Command(program, options).output();
    const decoder = new TextDecoder();
    return { success, stdout: decoder.decode(stdout), stderr: decoder.decode(stderr) };
  } catch (error) {
    return { success: false, stdout: "", stderr: (error as Error).message };
  }
}

/** Like {@link runTool}, for a shell script that sees `args` as `$1`, `$2` and so on. */
export function shell(script: string, ...args: readonly string[]): Promise<string> {
  return runTool("sh", "-ec", script, "sh", ...args);
}

/** Returns undefined if `action` throws, as it does for a file or a process that is gone. */
export function unlessThrows<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/** The longest pause between two polls. */
const MAX_PAUSE_MS = 100;

/**
 * Pauses between two polls, for a third of the time since the first. Polls are costly, and on a busy
 * machine they would take the processor from what they wait for.
 *
 * @param began A value of `performance.now()`.
 */
export function backOff(began: number, leastMs: number): Promise<void> {
  return sleep(Math.max(leastMs, Math.min(MAX_PAUSE_MS, (performance.now() - began) / 3)));
}

const POLL_MS = 4;
const KERNEL_SECONDS = 30;

/** Waits for the kernel; `what` completes "the testbed waited for ...". */
export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const began = performance.now();
  while (performance.now() < began + KERNEL_SECONDS * 1000) {
    if (await holds()) return;
    await backOff(began, POLL_MS);
  }
  throw new AdapterError(`the testbed waited ${KERNEL_SECONDS} s for ${what}`);
}

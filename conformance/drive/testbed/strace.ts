/**
 * Records the system calls of a node's programs with `strace`, which needs no root. Each program has
 * an output file of its own in the folder of the recording.
 *
 * @module
 */
import { existsSync, fchownSync, openSync, statSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { runToEnd } from "../../cli/processes.ts";
import type { Command } from "../api/adapter.ts";
import { missingTools, SYSTEM_ENV, unlessThrows } from "./system.ts";

/** The folder in a recording that has the node's data as it was before the first program started. */
export const BEFORE = "before";

/** The size of the output of each program at one moment. Unit: bytes. */
export type Positions = readonly number[];

/** A `?` lets `strace` pass over a call that the machine's architecture lacks. */
const CALLS = `open openat openat2 creat read readv lseek write writev pwrite64 pwritev pwritev2
  truncate ftruncate fallocate copy_file_range sendfile fsync fdatasync syncfs sync mmap
  rename renameat renameat2 link linkat symlink symlinkat unlink unlinkat mkdir mkdirat rmdir
  dup dup2 dup3 fcntl chdir fchdir clone clone3 fork vfork io_uring_setup io_setup`
  .split(/\s+/).map((name) => `?${name}`);

const OPTIONS = [
  ...["-f", "-qq", "-e", "signal=none", "-e", `trace=${CALLS.join()}`],
  ...["-y", "-xx", "-s", `${2 ** 28}`, "-ttt", "-T", "-e", "raw=read,readv"],
  // No system call shows the I/O of a ring. Most stores can run without rings, as they must in a
  // container.
  ...["-e", "inject=io_uring_setup,io_setup:error=ENOSYS"],
  // A sync in memory is so fast that it would overtake an acknowledgement that has not waited for it.
  ...["-e", "inject=fsync,fdatasync:delay_enter=10ms:when=1..50"],
];

/** Lets only the recorded calls stop the program. */
const FAST = "--seccomp-bpf";

/**
 * Runs the command that follows it under `strace`. Its standard input must be the output file.
 *
 * @param isIntercepted True if the interceptor has the program too. The interceptor's filter would hide
 * calls from that of `strace`, and the interceptor needs the program to keep its process id.
 */
export function straceCommand(isIntercepted: boolean): Command {
  return [
    ...["sh", "-c", 'exec "$@" 3>&0 </dev/null', "sh"],
    ...["strace", isIntercepted ? "--daemonize" : FAST, ...OPTIONS, "-o", "/dev/fd/3", "--"],
  ];
}

/** What this machine needs for a recording, if it lacks anything. */
export async function whyNoStrace(): Promise<string | undefined> {
  if (process.platform !== "linux") return "needs Linux";
  const missing = missingTools(["strace"]);
  if (missing !== undefined) return missing;
  const args = [FAST, ...OPTIONS, "-o", "/dev/null", "true"];
  const { success, stderr } = await runToEnd("strace", args, { env: SYSTEM_ENV });
  return success ? undefined : `needs a strace that works: ${stderr.trim().split("\n").at(-1)}`;
}

/** The name of the output file of a program. Programs count from 0. */
export function outputOf(program: number): string {
  return `${program}.strace`;
}

/** The programs that have begun to be recorded into a folder. */
export function programsIn(folder: string): number[] {
  const programs = [];
  while (existsSync(join(folder, outputOf(programs.length)))) programs.push(programs.length);
  return programs;
}

/** How far a recording has come. `strace` prints the result of a call before the call returns. */
export function positionsIn(folder: string): Positions {
  return programsIn(folder).map((program) => statSync(join(folder, outputOf(program))).size);
}

/** Creates the output file for the next program, which runs as `user`. The caller closes it. */
export function openOutput(folder: string, user: number | undefined): number {
  const file = openSync(join(folder, outputOf(programsIn(folder).length)), "w");
  if (user !== undefined) unlessThrows(() => fchownSync(file, user, user));
  return file;
}

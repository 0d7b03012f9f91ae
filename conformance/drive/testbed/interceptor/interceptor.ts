/**
 * The testbed's end of the interceptor: it sees each call that a node's programs make on a file, and lets the
 * call pass unless a trap is set.
 *
 * @module
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readlinkSync } from "node:fs";
import process from "node:process";
import { text } from "node:stream/consumers";
import { setImmediate as yieldToEvents } from "node:timers/promises";
import type { Command } from "../../api/adapter.ts";
import { backOff, unlessThrows } from "../system.ts";
import { Libc, LONGEST_WAIT_MS, POLLIN } from "./libc.ts";
import { FILE_SYSCALLS, type FileSyscall, OWN } from "./system_calls.ts";
import type { Trap } from "./trap.ts";
import { borrow, WaitingCall } from "./waiting_call.ts";
import { INSTALLS_FILTER, IS_INTERCEPTED } from "./arguments.ts";

const RECEIVE = 0xc0502100;
const SET_FLAGS = 0x40082104;
/** Switches between caller and interceptor on one processor. Kernels before 6.6 ignore the request. */
const SYNC_WAKE_UP = 1;
const POLLHUP = 16;

/** The number of words in a `struct seccomp_notif`. */
const NOTIFICATION_WORDS = 10;

/** Calls come in bursts, so the interceptor waits briefly for the next call before it yields. */
const MOMENT = new BigInt64Array([0n, 200_000n]);
const BURST_MS = 2;

const ADOPTION_POLL_MS = 10;

/** The time in which the program of a probe must end. */
const PROBE_MS = 10_000;

/** The interceptor of one machine. */
export class Interceptor {
  /** Answers the intercepted calls. Without a trap, every call passes. */
  trap: Trap | undefined;
  /** How many syncs have been delayed. */
  slowSyncs = 0;
  readonly #libc: Libc;
  readonly #launcher: Command;
  readonly #kinds: ReadonlyMap<number | undefined, FileSyscall>;
  /** The syncs that are being delayed, each with its timer. */
  readonly #delayed = new Map<WaitingCall, ReturnType<typeof setTimeout>>();
  #syncDelayMs = 0;

  /** @param launcher The command of `main.ts`. */
  constructor(libc: Libc, launcher: Command) {
    this.#libc = libc;
    this.#launcher = launcher;
    this.#kinds = new Map(FILE_SYSCALLS.map((kind) => [kind.numbers[libc.architecture], kind]));
  }

  /** Delays every later sync, and releases the syncs that are being delayed. Unit: milliseconds. */
  delaySyncs(ms: number): void {
    this.#syncDelayMs = ms;
    for (const call of this.#delayed.keys()) this.#admit(call);
  }

  /** The command and the further variables that start a program with its calls intercepted. */
  around(program: Command): { command: Command; variables: Record<string, string> } {
    if (program.includes(INSTALLS_FILTER)) {
      return { command: program, variables: { [IS_INTERCEPTED]: "1" } };
    }
    return { command: [...this.#launcher, "--", ...program], variables: {} };
  }

  /** Answers the calls of a program and of its descendants, until all have ended. */
  async serve(child: ChildProcess): Promise<void> {
    const listener = await this.#listenerOf(child);
    if (listener === undefined) return;
    const libc = this.#libc;
    libc.syscall(OWN.ioctl, listener, SET_FLAGS, SYNC_WAKE_UP);
    const entry = new Int16Array([listener, 0, POLLIN, 0]);
    const has = (event: number) => (entry[3]! & event) !== 0;
    const isReady = () => libc.syscall(OWN.ppoll, entry, 1, MOMENT.slice()) > 0;
    let since = performance.now();
    while (!has(POLLHUP)) {
      if (has(POLLIN)) this.#receive(listener);
      const isLong = performance.now() > since + BURST_MS;
      if (isLong) await yieldToEvents();
      const hasNext = isReady();
      if (!hasNext) await libc.poll(entry, LONGEST_WAIT_MS);
      if (isLong || !hasNext) since = performance.now();
    }
    libc.syscall(OWN.close, listener);
  }

  async #listenerOf(child: ChildProcess): Promise<number | undefined> {
    const began = performance.now();
    while (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
      const descriptor = listenerIn(child.pid);
      const listener = descriptor === undefined ? -1 : borrow(this.#libc, child.pid, descriptor);
      if (listener >= 0) return listener;
      await backOff(began, ADOPTION_POLL_MS);
    }
    return undefined;
  }

  #receive(listener: number): void {
    const notification = new BigUint64Array(NOTIFICATION_WORDS);
    // The caller may have been killed meanwhile.
    if (this.#libc.syscall(OWN.ioctl, listener, RECEIVE, notification) < 0) return;
    const kind = this.#kinds.get(Number(BigInt.asUintN(32, notification[2]!)))!;
    const call = new WaitingCall(this.#libc, listener, notification, kind);
    if (this.#syncDelayMs === 0 || !call.isSync) return this.#admit(call);
    this.slowSyncs++;
    this.#delayed.set(call, setTimeout(() => this.#admit(call), this.#syncDelayMs));
  }

  #admit(call: WaitingCall): void {
    clearTimeout(this.#delayed.get(call));
    this.#delayed.delete(call);
    if (this.trap === undefined) call.pass();
    else this.trap.decide(call);
  }
}

/** The descriptor of a process's listener, once the process has installed its filter. */
function listenerIn(pid: number): number | undefined {
  const linkOf = (name: string) => unlessThrows(() => readlinkSync(`/proc/${pid}/fd/${name}`));
  const names = unlessThrows(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return names.map(Number).findLast((one) => linkOf(`${one}`) === "anon_inode:seccomp notify");
}

/** What this machine lacks for the interceptor, or undefined. A test program is started to find out. */
export async function whyNoInterceptor(launcher: Command): Promise<string | undefined> {
  const need = "needs Linux 5.19 with glibc, on x86-64 or arm64";
  if (process.platform !== "linux") return need;
  const libc = await Libc.load().catch(({ message }: Error) => `${need}: ${message}`);
  if (typeof libc === "string") return libc.split("\n")[0];
  // A container may refuse to let this process copy descriptors at all.
  const mayBorrow = libc.syscall(OWN.close, borrow(libc, process.pid, 1)) === 0;
  if (!mayBorrow) return "needs pidfd_getfd (in Docker: --cap-add=SYS_PTRACE)";
  const interceptor = new Interceptor(libc, launcher);
  const [program, ...args] = interceptor.around(["true"]).command;
  const options = { timeout: PROBE_MS, killSignal: "SIGKILL" } as const;
  const child = spawn(program!, args, { ...options, stdio: ["ignore", "ignore", "pipe"] });
  interceptor.serve(child);
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  if (code === 0) return undefined;
  return code === null ? "needs the right to trace its own children" : `${need}: ${errors.trim()}`;
}

/**
 * Starts programs under a seccomp filter, and passes each intercepted call to its handler. A process can
 * have only one filter with a listener, so the handlers of a machine share that filter.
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
import { type FilterOptions, INSTALLS_FILTER, IS_INTERCEPTED } from "./arguments.ts";
import { Interceptor } from "./interceptor.ts";
import { Libc, LONGEST_WAIT_MS, POLLIN } from "./libc.ts";
import { borrow, Notification } from "./notification.ts";
import { OWN } from "./system_calls.ts";

const SET_FLAGS = 0x40082104;
/** Switches between caller and interceptor on one processor. Kernels before 6.6 ignore the request. */
const SYNC_WAKE_UP = 1;
const POLLHUP = 16;

/** Calls come in bursts, so the listener waits briefly for the next call before it yields. */
const MOMENT = new BigInt64Array([0n, 200_000n]);
const BURST_MS = 2;

const ADOPTION_POLL_MS = 10;

/** The time in which the program of a probe must end. */
const PROBE_MS = 10_000;

/** Answers some kinds of system call. */
export interface CallHandler {
  /** The part of the filter that the handler needs. */
  readonly filter: FilterOptions;
  /** Returns false for a call of another kind. The handler answers any other call, now or later. */
  take(call: Notification): boolean;
}

/** Starts programs whose calls are intercepted. */
export class Launcher {
  readonly #libc: Libc;
  readonly #command: Command;

  /** @param command The command of `main.ts`. */
  constructor(libc: Libc, command: Command) {
    this.#libc = libc;
    this.#command = command;
  }

  /** The command and the further variables that start a program with the filter of some handlers. */
  around(program: Command, handlers: readonly CallHandler[]) {
    const options = Object.assign({}, ...handlers.map(({ filter }) => filter));
    const variables = { [IS_INTERCEPTED]: JSON.stringify(options) };
    const prefix = program.includes(INSTALLS_FILTER) ? [] : [...this.#command, "--"];
    return { command: [...prefix, ...program], variables };
  }

  /** Passes on the calls of a program and of its descendants, until all have ended. */
  async serve(child: ChildProcess, handlers: readonly CallHandler[]): Promise<void> {
    const listener = await this.#listenerOf(child);
    if (listener === undefined) return;
    const libc = this.#libc;
    libc.syscall(OWN.ioctl, listener, SET_FLAGS, SYNC_WAKE_UP);
    const entry = new Int16Array([listener, 0, POLLIN, 0]);
    const has = (event: number) => (entry[3]! & event) !== 0;
    const isReady = () => libc.syscall(OWN.ppoll, entry, 1, MOMENT.slice()) > 0;
    let since = performance.now();
    while (!has(POLLHUP)) {
      const call = has(POLLIN) && Notification.receive(libc, listener);
      if (call) handlers.some((handler) => handler.take(call));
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
}

/** The descriptor of a process's listener, once the process has installed its filter. */
function listenerIn(pid: number): number | undefined {
  const linkOf = (name: string) => unlessThrows(() => readlinkSync(`/proc/${pid}/fd/${name}`));
  const names = unlessThrows(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return names.map(Number).findLast((one) => linkOf(`${one}`) === "anon_inode:seccomp notify");
}

/** What this machine lacks to intercept calls, or undefined. A test program is started to find out. */
export async function whyNoInterceptor(command: Command): Promise<string | undefined> {
  const need = "needs Linux 5.19 with glibc, on x86-64 or arm64, and on Node.js the package koffi";
  if (process.platform !== "linux") return need;
  const libc = await Libc.load().catch(({ message }: Error) => `${need}: ${message}`);
  if (typeof libc === "string") return libc.split("\n")[0];
  // A container may refuse to let this process copy descriptors at all.
  const mayBorrow = libc.syscall(OWN.close, borrow(libc, process.pid, 1)) === 0;
  if (!mayBorrow) return "needs pidfd_getfd (in Docker: --cap-add=SYS_PTRACE)";
  const launcher = new Launcher(libc, command);
  const handlers = [new Interceptor(libc.architecture, false)];
  const { command: [program, ...args], variables } = launcher.around(["true"], handlers);
  const child = spawn(program!, args, {
    env: { ...process.env, ...variables },
    timeout: PROBE_MS,
    killSignal: "SIGKILL",
    stdio: ["ignore", "ignore", "pipe"],
  });
  launcher.serve(child, handlers);
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  if (code === 0) return undefined;
  return code === null ? "needs the right to trace its own children" : `${need}: ${errors.trim()}`;
}

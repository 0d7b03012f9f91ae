/**
 * How requests reach an adapter: as calls of an object, or as JSON Lines on the pipes of a program.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { reasonOf } from "../../cli/command.ts";
import { runToEnd } from "../../cli/processes.ts";
import type { Adapter, Reply } from "../api/adapter.ts";
import { OPTIONAL_REQUESTS } from "./schema/requests.ts";
import type { Request } from "./schema/validate.ts";
import { NOTICE } from "./errors.ts";
import { bufferWrites, splitLines } from "./json_lines.ts";

/** Receives the replies and failures of an adapter. */
export interface Listener {
  /** Called with an unvalidated reply and, for a program, its raw line. */
  onReply(id: unknown, reply: unknown, line?: string): void;
  /**
   * Called when the adapter cannot continue. The message completes the sentence "The adapter ...".
   */
  onFault(message: string, line?: string): void;
  /** Called with a line that a program wants the user to see at once. */
  onNotice?(text: string): void;
}

/** The channel to one adapter. */
export interface Transport {
  send(request: Request): void;
  /** The end of what the adapter has written to its standard error. */
  stderr(): string;
  /** Stops the adapter and all that it has started. */
  close(): Promise<void>;
}

/** Calls the methods of an object. */
export function objectTransport(adapter: Adapter, listener: Listener): Transport {
  const methods = adapter as unknown as Record<string, (fields: object) => Reply | Promise<Reply>>;
  const hello = async () => ({
    capabilities: Object.keys(OPTIONAL_REQUESTS).filter((name) => methods[name] !== undefined),
    ...await adapter.hello(),
  });
  const send = async ({ id, op, ...fields }: Request) => {
    try {
      listener.onReply(id, await (op === "hello" ? hello() : methods[op]!(fields)));
    } catch (error) {
      listener.onFault(`failed in ${op}: ${error instanceof Error ? error.message : error}`);
    }
  };
  return { send, stderr: () => "", close: async () => await adapter.close?.() };
}

/** The longest accepted reply line. Unit: characters. */
const MAX_LINE = 64 * 2 ** 20;
/** How much standard error is kept. Unit: characters. */
const STDERR_KEPT = 2 ** 20;

/** How long a program gets to stop its servers at the end of its input. */
const END_MS = 5000;
/** How long a program gets to exit after SIGTERM. */
const TERMINATE_MS = 2000;

/** Starts a program in its own process group, so that Ctrl-C reaches it only through `drive`. */
export function programTransport(command: readonly string[], listener: Listener): Transport {
  const marker = randomUUID();
  const env = { ...process.env, REDOUBT_RUN: marker };
  const child = spawn(command[0]!, command.slice(1), { detached: true, env });
  let stderr = "";
  const exited = new Promise<string>((resolve) => {
    child.on("error", (error) => resolve(`cannot be started: ${command[0]}: ${startError(error)}`));
    child.on("exit", (code, signal) => resolve(`ended with ${signal ?? `exit code ${code}`}`));
  });
  // Wait briefly after the exit: output may still arrive, and servers may keep the pipes open.
  const isReported = exited.then(async (how) => listener.onFault(await sleep(50, how)));
  child.stdin?.on("error", () => {}); // The exit is reported.
  child.stderr?.setEncoding("utf8").on("data", (text) => {
    stderr += text;
    for (const line of text.includes(NOTICE) ? text.split("\n") : []) {
      if (line.startsWith(NOTICE)) listener.onNotice?.(line.slice(NOTICE.length));
    }
    if (stderr.length > 2 * STDERR_KEPT) stderr = stderr.slice(-STDERR_KEPT);
  });
  const take = splitLines((line) => takeLine(line, listener));
  child.stdout?.on("data", (bytes: Uint8Array) => {
    const rest = take(bytes);
    if (rest.length <= MAX_LINE) return;
    listener.onFault(`floods its output: a line has more than ${MAX_LINE} characters`, rest);
    child.stdout.destroy();
  });
  const write = bufferWrites((text) => child.stdin?.write(text));
  return {
    send: (request) => write(`${JSON.stringify(request)}\n`),
    stderr: () => stderr,
    async close() {
      child.stdin?.end();
      if (!await endsWithin(exited, END_MS)) signalGroup(child.pid, "SIGTERM");
      await endsWithin(exited, TERMINATE_MS);
      signalGroup(child.pid, "SIGKILL");
      await killMarked(marker);
      await isReported;
      for (const stream of [child.stdin, child.stdout, child.stderr]) stream?.destroy();
    },
  };
}

function startError(error: NodeJS.ErrnoException): string {
  return { ENOENT: "no such program", EACCES: "not executable" }[error.code!] ?? reasonOf(error);
}

/** Parses a line of an adapter's output, and passes the reply or the mistake to the listener. */
export function takeLine(line: string, listener: Listener): void {
  let reply: { id?: unknown } | null;
  try {
    reply = JSON.parse(line);
  } catch {
    return listener.onFault("wrote a line that is not JSON; logs belong on standard error", line);
  }
  listener.onReply(reply?.id, reply, line);
}

async function endsWithin(exited: Promise<unknown>, ms: number): Promise<boolean> {
  const timer = new AbortController();
  const late = sleep(ms, false, { signal: timer.signal }).catch(() => false);
  return await Promise.race([exited.then(() => true), late]).finally(() => timer.abort());
}

function signalGroup(leader: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (leader !== undefined) process.kill(-leader, signal);
  } catch {
    // No process of the group is left.
  }
}

/**
 * Kills processes whose environment has `marker`: daemons that left the process group. Linux only.
 */
async function killMarked(marker: string): Promise<void> {
  const pids = `grep -ls "$1" /proc/[0-9]*/environ | cut -d/ -f3`;
  await runToEnd("sh", ["-c", `kill -9 $(${pids})`, "sh", marker]);
}

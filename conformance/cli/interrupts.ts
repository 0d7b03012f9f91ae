/**
 * Lets a command that runs live servers clean up when it is interrupted.
 *
 * @module
 */
import process from "node:process";

import { Interrupted } from "./processes.ts";
import type { Io } from "./terminal.ts";

/** The conventional exit code after Ctrl-C. */
const INTERRUPTED_EXIT_CODE = 130;
const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs work on live servers and returns its exit code. SIGINT, SIGTERM and SIGHUP abort the work's
 * signal so that it can clean up. `loss` tells the user what the interruption left undone.
 */
export async function untilInterrupted(
  io: Io,
  loss: string,
  work: (signal: AbortSignal) => Promise<number>,
): Promise<number> {
  const stop = new AbortController();
  const abort = () => stop.abort();
  for (const signal of ENDING_SIGNALS) process.on(signal, abort);
  try {
    return await work(stop.signal);
  } catch (error) {
    if (!(error instanceof Interrupted)) throw error;
    io.err(`${error.message}: ${loss}\n`);
    return INTERRUPTED_EXIT_CODE;
  } finally {
    for (const signal of ENDING_SIGNALS) process.off(signal, abort);
  }
}

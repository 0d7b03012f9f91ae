/**
 * Lets a command that runs live servers clean up when it is interrupted.
 *
 * @module
 */
import process from "node:process";
import { EXIT } from "../cli/command.ts";
import { AdapterError } from "../drive/protocol/protocol.ts";
import { Interrupted, ProcessError } from "./processes.ts";
import { type Io, printableLines } from "../cli/terminal.ts";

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
    return reportFailure(error, loss, io);
  } finally {
    for (const signal of ENDING_SIGNALS) process.off(signal, abort);
  }
}

function reportFailure(error: unknown, loss: string, io: Io): number {
  if (error instanceof Interrupted) {
    io.err(`${error.message}: ${loss}\n`);
    return INTERRUPTED_EXIT_CODE;
  }
  if (!(error instanceof ProcessError || error instanceof AdapterError)) throw error;
  io.err(`error: ${printableLines(error.message)}\n`);
  return EXIT.unreadable;
}

/**
 * Shared by the `record:*` commands: writes the trace to a file, reports progress, and cleans up
 * when interrupted.
 *
 * @module
 */
import process from "node:process";
import type { PrintOptions, TraceEvent } from "../../traces/mod.ts";
import { EXIT } from "../command.ts";
import { reportingBeside, tryOutput, writeOutput } from "../files.ts";
import { redoubt } from "../installation.ts";
import { countPhases, type PhaseCounts, type PhaseEnd, textChunks } from "../recording/phases.ts";
import { Interrupted, RecordingError } from "../recording/processes.ts";
import { countOf, type Io } from "../terminal.ts";

/** The conventional exit code after Ctrl-C. */
const INTERRUPTED_EXIT_CODE = 130;
const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** What every recorder is given. */
export interface RecorderControls {
  /** Ends the recording early: it rejects, and everything is cleaned up. */
  readonly signal: AbortSignal;
  /** Called when a phase has ended. */
  readonly ended: (phase: PhaseEnd) => void;
}

/** Where and how a recording is written. */
export interface Output extends PrintOptions {
  /** The file of the trace. */
  readonly out: string;
  /** Whether the summary is printed as JSON. */
  readonly json?: boolean | undefined;
}

/**
 * Records a trace into the file `out` and returns the exit code. Stops on SIGINT, SIGTERM or
 * SIGHUP.
 */
export async function recordToFile(
  { out, json = false, ...format }: Output,
  io: Io,
  record: (controls: RecorderControls) => Promise<TraceEvent[]>,
): Promise<number> {
  await tryOutput(out, "trace");
  return await untilInterrupted(io, "no trace was written", async (signal) => {
    const began = performance.now();
    const events = await record({ signal, ended: (phase) => io.err(phaseLine(phase)) });
    await writeOutput(out, "trace", textChunks(events, format), io);
    const summary = summarizeRecording(events, {
      file: out,
      seconds: (performance.now() - began) / 1000,
    });
    reportingBeside([out], io).out(
      json ? `${JSON.stringify(summary, undefined, 2)}\n` : recordingSummaryText(summary),
    );
    return EXIT.holds;
  });
}

/**
 * Runs work on live servers and returns its exit code. SIGINT, SIGTERM and SIGHUP abort its signal,
 * so that it can clean up; `loss` then tells the user what is missing.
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
  if (!(error instanceof RecordingError)) throw error;
  io.err(`error: ${error.message}\n`);
  return EXIT.unreadable;
}

// What a recorder says while it runs and when it is done.

/** The line for a phase that has ended. */
export function phaseLine({ name, acked, waiting }: PhaseEnd): string {
  const stall = acked === 0 ? ", none acknowledged" : "";
  return `${name.padEnd(18)} ${
    countOf(acked, "commit").padStart(14)
  }, ${waiting} waiting${stall}\n`;
}

/** What a recording came to. */
export interface RecordingSummary {
  /** Where the trace is. */
  readonly file: string;
  /** What was recorded. */
  readonly system: string;
  /** How many events the trace has, header included. */
  readonly events: number;
  /** How many of them are WAL records. */
  readonly records: number;
  /** How many are `scl` or `store` events. */
  readonly reports: number;
  /** How many commits were acknowledged. */
  readonly commits: number;
  /** Start to end. Unit: seconds. */
  readonly seconds: number;
  readonly phases: readonly (Omit<PhaseCounts, "unanswered"> & { readonly unanswered: number })[];
}

/** Sums up a trace that went to `file`. */
export function summarizeRecording(
  events: readonly TraceEvent[],
  { file, seconds }: { readonly file: string; readonly seconds: number },
): RecordingSummary {
  const count = (...kinds: TraceEvent["kind"][]) =>
    events.filter(({ kind }) => kinds.includes(kind)).length;
  const [header] = events;
  return {
    file,
    system: header?.kind === "trace" ? header.system ?? "" : "",
    events: events.length,
    records: count("write"),
    reports: count("scl", "store"),
    commits: count("commit-acked"),
    seconds: Math.round(seconds * 10) / 10,
    phases: countPhases(events).map((phase) => ({ ...phase, unanswered: phase.unanswered.length })),
  };
}

/** The summary for a reader, with what to do next. */
export function recordingSummaryText(summary: RecordingSummary): string {
  const { file, system, events, records, reports, commits, seconds, phases } = summary;
  const stalled = phases.some(({ acked }) => acked > 0) // else no commit waits for storage
    ? phases.find(({ requested, acked }) => requested > 0 && acked === 0)
    : undefined;
  return [
    `${system}: ${countOf(events, "event")} in ${seconds} s`,
    `  ${countOf(records, "WAL record")}, ${countOf(reports, "report")}, ` +
    `${countOf(commits, "commit")} acknowledged`,
    ...stalled === undefined ? [] : [
      `  ${stalled.name}: none acknowledged, ${countOf(stalled.unanswered, "commit")} stalled`,
    ],
    `  ${file}`,
    "",
    `Next: ${redoubt("check")} ${file}`,
    "",
  ].join("\n");
}

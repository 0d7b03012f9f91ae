/**
 * What `drive` prints while it runs: progress, and a line for each verdict.
 *
 * @module
 */
import { type Io, pageFor, printable, statusLine } from "../../../cli/terminal.ts";
import type { JobOptions } from "../jobs.ts";
import type { ScenarioResult } from "../result.ts";
import { isSummedUp, scenarioLine } from "./text.ts";

/** The least time between two lines of progress in a pipe. Unit: milliseconds. */
const PIPE_MS = 5000;

/** How long a pipe may stay silent before it gets a line of progress. Unit: milliseconds. */
const SILENCE_MS = 10_000;

/** The callbacks that print a suite's progress, and `done`, which clears the progress line. */
export type Progress =
  & Required<Pick<JobOptions, "onStart" | "onProgress" | "onShrinking" | "onFailure" | "onResult">>
  & { readonly onNotice: (text: string) => void }
  & { readonly done: () => void };

/**
 * @param isJson True if standard output is reserved, so that failures go to standard error.
 * @param now The clock. Unit: milliseconds.
 */
export function printedProgress(
  io: Io,
  isJson: boolean,
  now = () => performance.now(),
): Progress {
  const status = statusLine(io);
  const page = pageFor(io);
  const announced = new Set<string>();
  let hasNoticed = false;
  let total = 1;
  let finished = 0;
  let lastLine = -Infinity;
  let silentSince = now();
  const announce = (result: ScenarioResult) => {
    // A scenario that has failed does not run again with a new seed.
    if (announced.has(result.name) || isSummedUp(result)) return;
    if (result.verdict === "failed") announced.add(result.name);
    if (isJson && result.verdict !== "failed") return;
    silentSince = now();
    status.done();
    if (isJson) io.err(scenarioLine(result, page));
    else io.out(scenarioLine(result, page));
  };
  return {
    done: status.done,
    onStart(_, applicable) {
      total = applicable;
    },
    onProgress(text) {
      const line = `${finished % total + 1}/${total}  ${text}`;
      status.show(() => line);
      if (io.terminal || now() - silentSince < SILENCE_MS) return;
      silentSince = now();
      io.err(`${line}\n`);
    },
    onShrinking(text) {
      status.show(() => text);
      if (io.terminal || now() - lastLine < PIPE_MS) return;
      lastLine = now();
      io.err(`${text}\n`);
    },
    onNotice(text) {
      // Every instance of the adapter meets the same error.
      if (hasNoticed) return;
      hasNoticed = true;
      status.done();
      io.err(`waiting: ${printable(text)}\n`);
    },
    onFailure: announce,
    onResult(result) {
      if (!isSummedUp(result)) finished++;
      announce(result);
    },
  };
}

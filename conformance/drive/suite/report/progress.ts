/**
 * What `drive` prints while it runs: progress, a line for each scenario, and its failures.
 *
 * @module
 */
import { type Io, pageFor, statusLine, textOf } from "../../../cli/terminal.ts";
import type { JobOptions } from "../jobs.ts";
import type { ScenarioResult } from "../result.ts";
import { failureLines } from "./failure.ts";
import { isSummedUp, scenarioLine } from "./text.ts";

/** The number of failures that are explained in any case. A later one must violate another rule. */
const FAILURES_EXPLAINED = 5;

/** The least time between two lines of progress in a pipe. Unit: milliseconds. */
const PIPE_MS = 5000;

/** How long a pipe may stay silent before it gets a line of progress. Unit: milliseconds. */
const SILENCE_MS = 10_000;

/** The callbacks that print a suite's progress, and `done`, which clears the progress line. */
export type Progress =
  & Required<Pick<JobOptions, "onProgress" | "onShrinking" | "onFailure" | "onResult">>
  & { readonly done: () => void };

/**
 * @param isJson True if standard output is reserved, so that failures go to standard error.
 * @param now The clock. Unit: milliseconds.
 */
export function printedProgress(
  io: Io,
  total: number,
  isJson: boolean,
  replayOf: (folder: string) => string,
  now = () => performance.now(),
): Progress {
  const status = statusLine(io);
  const page = pageFor(io);
  const announced = new Set<string>();
  const explained = new Set<string>();
  let finished = 0;
  let failures = 0;
  let lastLine = -Infinity;
  let silentSince = now();
  const announce = (result: ScenarioResult) => {
    if (announced.has(result.name) || isSummedUp(result)) return;
    announced.add(result.name);
    if (isJson && result.verdict !== "failed") return;
    silentSince = now();
    status.done();
    if (isJson) io.err(scenarioLine(result, page));
    else io.out(scenarioLine(result, page));
  };
  return {
    done: status.done,
    onProgress(text) {
      const line = `${finished + 1}/${total}  ${text}`;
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
    onFailure: announce,
    onResult(result) {
      finished++;
      announce(result);
      if (isJson || result.verdict !== "failed") return;
      const { rules, crash } = result.failure!;
      // The scenarios with crash states mostly find the same cause.
      const rule = crash?.fix ?? rules[0]!;
      if (crash !== undefined && explained.has(rule)) return;
      failures++;
      if (failures > FAILURES_EXPLAINED && explained.has(rule) && !result.failure!.shrunk) return;
      explained.add(rule);
      status.done();
      io.out(textOf(["", ...failureLines(result, page, replayOf), ""]));
    },
  };
}

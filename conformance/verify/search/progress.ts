/**
 * The progress line of an exhaustive search.
 *
 * @module
 */
import { estimateByLevels, type Progress } from "../../../model/checker/mod.ts";
import { formatCount, type Io, type StatusLine, statusLine } from "../../cli/terminal.ts";

/** Runs a search, and shows its progress under `name` until it ends. */
export function withProgress<Result>(
  name: string,
  io: Io,
  search: (onProgress: (progress: Progress) => void) => Result,
): Result {
  const { show, done } = statusLine(io);
  try {
    return search(searchProgress(name, show));
  } finally {
    done();
  }
}

/** The `onProgress` of a search that begins now. */
export function searchProgress(name: string, show: StatusLine["show"]): (at: Progress) => void {
  const start = performance.now();
  return (at) => show(() => searchProgressText(name, at, (performance.now() - start) / 1000));
}

/**
 * Describes the progress of a search. Adds the time left if it can be estimated from the number of
 * states at each depth.
 *
 * @param seconds The elapsed time.
 */
export function searchProgressText(
  scope: string,
  { states, frontier, depth, levels, bytes }: Progress,
  seconds: number,
): string {
  const done = states - frontier;
  const rate = done / seconds;
  const likely = estimateByLevels(levels);
  const left = likely === undefined ? "" : `  about ${roughDuration((likely - done) / rate)} left`;
  return `${scope}  ${formatCount(states)} states  ${formatCount(frontier)} to go  ` +
    `depth ${depth}  ${formatCount(Math.round(rate))} states/s  ` +
    `${Math.ceil(bytes / 1e6)} MB${left}`;
}

/** Formats a duration in a suitable unit. */
function roughDuration(seconds: number): string {
  if (seconds < 100) return `${Math.max(1, Math.round(seconds))} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3600)} h`;
}

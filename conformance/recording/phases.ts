/**
 * The phases of a recording, each begun by an `x-phase` line, and its trace as text.
 *
 * @module
 */
import type { TxnId } from "../../model/basics.ts";
import { print, type PrintOptions, type TraceEvent } from "../../traces/mod.ts";

/** How a phase ended. */
export interface PhaseEnd {
  readonly name: string;
  /** Commits that were acknowledged in it. */
  readonly acked: number;
  /** Commits that were asked for and not answered when it ended. */
  readonly waiting: number;
}

/** The commits of one phase. */
export interface PhaseCounts {
  readonly name: string;
  /** Commits that clients asked for in it. */
  readonly requested: number;
  /** Commits that were acknowledged in it, of those that wait for storage. */
  readonly acked: number;
  /** Commits that were rejected in it. */
  readonly failed: number;
  /** Transactions whose commit was asked for and not answered when the phase ended. */
  readonly unanswered: readonly TxnId[];
}

type CommitCounts = { -readonly [K in "requested" | "acked" | "failed"]: PhaseCounts[K] };

/** The phases of a trace, in their order, by its `x-phase` lines. */
export function countPhases(events: readonly TraceEvent[]): PhaseCounts[] {
  const waiting = new Set<TxnId>();
  const phases: PhaseCounts[] = [];
  let name: string | undefined;
  let counts: CommitCounts = { requested: 0, acked: 0, failed: 0 };
  const close = () => {
    if (name !== undefined) phases.push({ name, ...counts, unanswered: [...waiting] });
    counts = { requested: 0, acked: 0, failed: 0 };
  };
  for (const event of events) {
    if (event.kind === "x-phase") {
      close();
      name = event.x?.["x-name"] ?? "";
    }
    countCommit(event, counts, waiting);
  }
  close();
  return phases;
}

function countCommit(event: TraceEvent, counts: CommitCounts, waiting: Set<TxnId>): void {
  switch (event.kind) {
    case "commit-requested":
      counts.requested++;
      waiting.add(event.txn);
      break;
    case "commit-acked":
      if (!event.async) counts.acked++;
      waiting.delete(event.txn);
      break;
    case "commit-failed":
      counts.failed++;
      waiting.delete(event.txn);
      break;
    case "commit-unknown":
      waiting.delete(event.txn);
      break;
  }
}

// A trace as a file.

const LINES_AT_ONCE = 1000;

/** The lines of the events. */
export function traceText(events: readonly TraceEvent[], options: PrintOptions = {}): string {
  return events.map((event) => `${print(event, options)}\n`).join("");
}

/** The text of a trace, in parts. */
export function* textChunks(
  events: readonly TraceEvent[],
  options: PrintOptions,
): Generator<string> {
  for (let i = 0; i < events.length; i += LINES_AT_ONCE) {
    yield traceText(events.slice(i, i + LINES_AT_ONCE), options);
  }
}

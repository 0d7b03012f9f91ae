/**
 * Measures in a history what a slow node has done to the latency of commits.
 *
 * @module
 */
import { isWrite, REMEDIES, type Scalar } from "../../../spec/history/mod.ts";
import { countOf, printable } from "../../cli/terminal.ts";
import type { NodeReport } from "../api/adapter.ts";
import { slowSync } from "../faults/of_nodes.ts";
import type { Journal } from "./journal.ts";

/** The commits that were acknowledged in a part of a run. */
export interface CommitTimes {
  readonly commits: number;
  /** Absent without a commit. Unit: milliseconds. */
  readonly median?: number;
  /** The number of writes that have failed, or have got no answer. Absent if there is none. */
  readonly unacknowledged?: number;
}

/** The commits before a run's first slow node, and while that node was slow. */
export interface Slowdown {
  readonly node: string;
  /** False if the node is known not to have been the writer. */
  readonly mayBeWriter: boolean;
  /** True if another node was slow at the same time. */
  readonly isOneOfSeveral: boolean;
  readonly before: CommitTimes;
  readonly during: CommitTimes;
}

/** Do the nodes of the testbed report that no sync was delayed? */
export function hasMetNoSync(nodes: readonly NodeReport[]): boolean {
  return nodes.length > 0 && nodes.every(({ slowSyncs }) => slowSyncs === 0);
}

const NANOSECONDS_PER_MS = 1e6;

/** The commits that have begun and ended between two lines. */
function latenciesIn(history: Journal, from: number, to: number): CommitTimes {
  const began = new Map<Scalar | undefined, number>();
  const all: number[] = [];
  let unacknowledged = 0;
  for (const [line, { type, f, process, value = [], time }] of history.entries()) {
    if (line < from || line > to || f !== "txn" || !value.some(isWrite)) continue;
    if (type === "invoke") began.set(process, time!);
    else if (type !== "ok") unacknowledged++;
    else if (began.has(process)) all.push(time! - began.get(process)!);
  }
  const median = all.sort((a, b) => a - b)[Math.floor(all.length / 2)];
  return {
    commits: all.length,
    ...median !== undefined && { median: median / NANOSECONDS_PER_MS },
    ...unacknowledged > 0 && { unacknowledged },
  };
}

/** Measures the first slow node of a history. Returns undefined if no node was slow, or that node was killed. */
export function slowdownIn(history: Journal): Slowdown | undefined {
  const faults = history.actions.filter(({ type, f }) => type === "ok" && f === slowSync.name);
  const [start] = faults;
  if (start === undefined) return undefined;
  const end = history.actions.find(({ line, f, node }) =>
    line > start.line && node === start.node && REMEDIES.includes(f!)
  );
  if (end?.f === "restart") return undefined;
  return {
    node: start.node!,
    mayBeWriter: faults.some(({ node, effect }) =>
      node === start.node && effect === slowSync.effectOnWriter
    ),
    isOneOfSeveral: faults.some(({ node, line }) =>
      node !== start.node && line < (end?.line ?? Infinity)
    ),
    before: latenciesIn(history, 0, start.line),
    during: latenciesIn(history, start.line, end?.line ?? Infinity),
  };
}

function latenciesText({ commits, median, unacknowledged }: CommitTimes): string {
  if (median === undefined) return "no commit was acknowledged";
  const others = unacknowledged
    ? `, and ${countOf(unacknowledged, "write")} failed or timed out`
    : "";
  return `the median of ${countOf(commits, "commit")} took ${median.toFixed(1)} ms${others}`;
}

/** A slowdown as a note of the report. */
export function slowdownText(
  { node, mayBeWriter, isOneOfSeveral, before, during }: Slowdown,
): string {
  const role = mayBeWriter ? "which may be the writer" : "which is not the writer";
  const where = isOneOfSeveral ? "several nodes" : `${printable(node)}, ${role}`;
  return `with slow syncs on ${where}, ${latenciesText(during)}; before, ${latenciesText(before)}`;
}

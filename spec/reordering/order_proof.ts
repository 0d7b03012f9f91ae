/**
 * Shows that every order breaks an invariant where no single line is to blame in all of them: a commit
 * is lost at its answer in one order, at the recovery in another, and at either of two lost disks.
 *
 * @module
 */
import { type EventKind, HEADER_KINDS } from "../../traces/mod.ts";
import type { Invariant } from "../invariant.ts";
import { TraceChecker } from "../trace_checker.ts";
import type { AllowedOrders } from "./allowed_orders.ts";
import type { MovableLine } from "./order_judge.ts";

/** Budget of lines for one search. */
const LINES_FOR_PROOF = 30_000;

/** What writers do with the log, and what clients are told of it. */
const OF_THE_LOG: ReadonlySet<string> = new Set<EventKind>([
  ...["write", "recovery", "open", "promote", "backtrack"] as const,
  ...["commit-acked", "read", "rolled-back"] as const,
]);

/** Kinds that only add to what is known: the order of two such lines leaves no mark once both passed. */
const STEADY: ReadonlySet<string> = new Set<EventKind>([
  ...["write", "ship", "receive", "store", "gossip", "scl", "ack", "pgcl", "vcl", "vdl"] as const,
  ...["begin", "commit-requested", "commit-acked", "commit-unknown"] as const,
]);

/**
 * The trace of a recorder that sees no copy. It has far fewer orders, and a loss that it shows is one
 * whatever the copies did.
 */
export function withoutCopies(lines: readonly MovableLine[]): MovableLine[] {
  return lines.flatMap((line) => {
    const { event } = line;
    if (event.kind !== "declares") {
      return OF_THE_LOG.has(event.kind) || HEADER_KINDS.has(event.kind) ? line : [];
    }
    const kinds = event.kinds.filter((kind) => OF_THE_LOG.has(kind));
    return { ...line, event: { ...event, kinds } };
  });
}

/**
 * Does every order break the invariant? False also if there are too many to tell. The search is
 * depth-first, and goes on from no beginning that breaks it already, nor twice from one state.
 */
export function isBrokenInEveryOrder(
  invariant: Invariant,
  parts: readonly AllowedOrders<MovableLine>[],
): boolean {
  let budget = LINES_FOR_PROOF;
  const seen = new Set<string>();
  const open: MovableLine[][] = [[]];
  for (let beginning = open.pop(); beginning !== undefined; beginning = open.pop()) {
    if (seen.has(stateAfter(beginning))) continue;
    const { order, choices } = completed(beginning, parts);
    const wrong = firstWrong(invariant, order);
    budget -= order.length;
    if (budget < 0 || wrong === undefined) return false;
    for (let at = beginning.length; at <= wrong; at++) {
      const before = order.slice(0, at);
      const state = stateAfter(before);
      if (seen.has(state)) break;
      seen.add(state);
      for (const other of choices[at]!.slice(1)) open.push([...before, other]);
    }
  }
  return true;
}

/** The order that goes on from a beginning as the file does, and what may stand at each of its places. */
function completed(
  beginning: readonly MovableLine[],
  parts: readonly AllowedOrders<MovableLine>[],
) {
  const choices: (readonly MovableLine[])[] = [];
  const order = parts.flatMap((part) => [
    ...part.chosen((next) => beginning[choices.push(next) - 1] ?? next[0]!),
  ]);
  return { order, choices };
}

/**
 * The place of the first line that breaks the invariant. Undefined also where the order has several
 * readings: each of them remembers what it has broken, so that no two beginnings are alike.
 */
function firstWrong(invariant: Invariant, order: readonly MovableLine[]): number | undefined {
  const checker = new TraceChecker([invariant]);
  for (const [at, { event }] of order.entries()) checker.take(event, at);
  return checker.view.reading === undefined ? checker.violations[0]?.line : undefined;
}

/**
 * Names a beginning but for the order of steady lines that follow each other. A record is not
 * steady where it may begin a term: that of another writer, or with no higher LSN than the last.
 */
function stateAfter(beginning: readonly MovableLine[]): string {
  const runs: number[][] = [[]];
  let last: { node: string; lsn: bigint } | undefined;
  for (const { event, node, of: { line } } of beginning) {
    let isSteady = STEADY.has(event.kind);
    if (event.kind === "write") {
      isSteady = last === undefined || node === last.node && event.lsn > last.lsn;
      last = { node, lsn: event.lsn };
    }
    if (isSteady) runs.at(-1)!.push(line);
    else runs.push([line], []);
  }
  return runs.map((run) => run.sort()).join(";");
}

/**
 * What a history shows of a node whose syncs are slow.
 *
 * @module
 */
import { isWrite, REMEDIES, type Scalar } from "../../../spec/history/mod.ts";
import { slowSync } from "../faults/of_nodes.ts";
import type { Journal } from "./journal.ts";

/**
 * Counts the commits that began and ended while the first slow node of a history was slow. Returns
 * undefined if no node was slow, or that node was killed.
 */
export function commitsBesideSlowNodeIn(history: Journal): number | undefined {
  const start = history.actions.find(({ type, f }) => type === "ok" && f === slowSync.name);
  if (start === undefined) return undefined;
  const end = history.actions.find(({ line, f, node }) =>
    line > start.line && node === start.node && REMEDIES.includes(f!)
  );
  if (end?.f === "restart") return undefined;
  const begun = new Set<Scalar | undefined>();
  let commits = 0;
  for (const [line, { type, f, process, value = [] }] of history.entries().drop(start.line)) {
    if (line === end?.line) break;
    if (f !== "txn" || !value.some(isWrite)) continue;
    if (type === "invoke") begun.add(process);
    else if (type === "ok" && begun.has(process)) commits++;
  }
  return commits;
}

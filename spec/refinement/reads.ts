/**
 * The refinement mapping of the model's readers: read views, page reads and cache evictions.
 *
 * @module
 */
import type { GlobalState } from "../../model/checker/mod.ts";
import { type Block, type PageId, pageLsn } from "../../model/basics.ts";
import { readerIn, readingWriter } from "../../model/mod.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { type StorageStep } from "./observable_system.ts";

// The events of a reader's steps: read views, page reads and evictions.

/** The name of a reader's only read view. */
const READ_VIEW = "v";

/** The events of opening or closing a read view. */
export function readViewEvents(step: StorageStep): TraceEvent[] {
  const old = readerIn(step.before).view;
  const now = readerIn(step.after).view;
  const instance = readerInstance(step);
  if (now !== null) return [{ kind: "read-view", instance, view: READ_VIEW, at: now.at }];
  return [{ kind: "read-view", instance, view: READ_VIEW, at: old!.at, closed: true }];
}

/** The page that the reader has taken from a segment's answer, as fields of a `read` line. */
export function receivedPage({ before, after }: StorageStep, page: PageId) {
  const { later } = readerIn(before).request!;
  const cached = readerIn(after).cache[page]!;
  // Strip the records that the instance wrote after its request, to get the segment's answer.
  return blockFields(cached.slice(0, cached.length - later.length));
}

/** The events of reading a cached page through the read view. */
export function cacheReadEvents(step: StorageStep, page: PageId): TraceEvent[] {
  const { at, block } = readerIn(step.after).view!.seen[page]!;
  const instance = readerInstance(step);
  return [{ kind: "read", page, at, instance, view: READ_VIEW, ...blockFields(block) }];
}

/** The events of evicting a page from the cache. */
export function evictionEvents(step: StorageStep, page: PageId): TraceEvent[] {
  const lsn = pageLsn(readerIn(step.before).cache[page]!);
  return [{ kind: "cache", instance: readerInstance(step), page, lsn, result: "dropped" }];
}

/**
 * The events for the cache after a recovery: which pages were cached, and which remain. If another
 * instance takes over, only its initial pages are recorded.
 */
export function cacheAfterRecoveryEvents(
  { system, before, after }: StorageStep,
  instance: string,
): TraceEvent[] {
  if (system.bounds.reads === undefined) return [];
  const kept = readerIn(after).cache;
  const had = isEngineDown(before) ? readerIn(before).cache : kept;
  return Object.entries(had).map(([page, block]) => ({
    kind: "cache",
    instance,
    page,
    lsn: pageLsn(block),
    result: kept[page] === undefined ? "dropped" : "kept",
  }));
}

/** Whether the engine has crashed, and the cache is waiting for a new engine. */
function isEngineDown(state: GlobalState): boolean {
  return state.local("reader").matches("closed");
}

function blockFields(block: Block): Pick<EventOf<"read">, "lsn" | "value"> {
  return { lsn: pageLsn(block), value: valueOfBlock(block) };
}

/** The value of a page in a trace: the records that it is made of. */
export const valueOfBlock = (block: Block): string => block.join("+");

function readerInstance({ system, before }: StorageStep): string {
  return readingWriter(before, system.bounds);
}

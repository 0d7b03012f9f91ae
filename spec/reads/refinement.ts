/**
 * Readers of the model as an observer sees them: read views, page reads, and what a cache drops.
 *
 * @module
 */
import type { GlobalState } from "../../checker/mod.ts";
import { type Block, type Lsn, type PageId, pageLsn, type SegmentId } from "../../model/basics.ts";
import {
  type ReaderContext,
  readerIn,
  readingWriter,
  type ReadView,
  type ReplicaContext,
  type StorageSystem,
} from "../../model/mod.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { requestEpochs, type StorageStep } from "../search/observable_system.ts";
import { attachedReplicas } from "../replica/refinement.ts";

const readerViewPart = ({ context }: { readonly context: ReaderContext }): ReadView | null =>
  context.view;

const replicaViewsPart = ({ context }: { readonly context: ReplicaContext }) => context.views;

/** The events that open the read views of a state. */
export function viewsSummary(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const { bounds } = system;
  const own = bounds.reads ? state.part("reader", readerViewPart) : null;
  const opened = (instance: string, view: string, at: Lsn) =>
    ({ kind: "read-view", instance, view, at }) as const;
  return [
    ...own ? [opened(readingWriter(state, bounds), READ_VIEW, own.at)] : [],
    ...attachedReplicas(system, state).flatMap((id) =>
      Object.entries(state.part(id, replicaViewsPart)).map(([view, at]) => opened(id, view, at))
    ),
  ];
}

// What a step of a reader shows: its read view, what it reads and from whom, what it drops.

/** The only read view of a reader has always this name. */
const READ_VIEW = "v";

/** A read view is opened or closed. */
export function readViewEvents(step: StorageStep): TraceEvent[] {
  const [old, now] = [readerIn(step.before).view, readerIn(step.after).view];
  const instance = readerInstance(step);
  if (now !== null) return [{ kind: "read-view", instance, view: READ_VIEW, at: now.at }];
  return [{ kind: "read-view", instance, view: READ_VIEW, at: old!.at, closed: true }];
}

/** A segment answers with a page. */
export function storageReadEvents(
  step: StorageStep,
  { segment: seg, page }: { readonly segment: SegmentId; readonly page: PageId },
): TraceEvent[] {
  const { at, later } = readerIn(step.before).request!;
  const cached = readerIn(step.after).cache[page]!;
  // What the instance wrote since it asked comes behind the answer.
  const block = cached.slice(0, cached.length - later.length);
  const instance = readerInstance(step);
  const read: EventOf<"read"> = { kind: "read", page, at, seg, instance };
  return [{ ...read, ...blockFields(block), ...requestEpochs(step) }];
}

/** A page is read from the cache, through the read view. */
export function cacheReadEvents(step: StorageStep, page: PageId): TraceEvent[] {
  const { at, block } = readerIn(step.after).view!.seen[page]!;
  const instance = readerInstance(step);
  return [{ kind: "read", page, at, instance, view: READ_VIEW, ...blockFields(block) }];
}

/** A page is dropped from the cache. */
export function evictionEvents(step: StorageStep, page: PageId): TraceEvent[] {
  const lsn = pageLsn(readerIn(step.before).cache[page]!);
  return [{ kind: "cache", instance: readerInstance(step), page, lsn, result: "dropped" }];
}

/**
 * After a recovery: the pages that were in the cache, and which of them are there still. Of another
 * instance, only those that it starts with.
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

/** Did the engine crash, so that the cache waits for another? */
function isEngineDown(state: GlobalState): boolean {
  return state.local("reader").matches("closed");
}

function blockFields(block: Block): Pick<EventOf<"read">, "lsn" | "value"> {
  return { lsn: pageLsn(block), value: block.join("+") };
}

function readerInstance({ system, before }: StorageStep): string {
  return readingWriter(before, system.bounds);
}

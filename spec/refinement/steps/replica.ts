/**
 * The lines of a replica's steps: its VDL, its cache, its read views and its reads.
 *
 * @module
 */
import { isBlockReply, pageLsn } from "../../../model/basics.ts";
import type { ReplicaContext } from "../../../model/mod.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import type { Step } from "./step.ts";

type ReplicaStep = Step<ReplicaContext>;

export function replicaLines(step: ReplicaStep): TraceEvent[] {
  const { actor: instance, event, old, now, sent } = step;
  switch (event.type) {
    case "crash":
    case "close":
    case "lease":
      return [];
    case "attach":
      return [
        ...viewLines(step),
        { kind: "open", instance, role: "replica", vepoch: now.epoch },
        { kind: "replica-vdl", instance, lsn: now.vdl },
        ...cacheLines(step),
      ];
    case "promote":
      return cacheLines(step);
    case "evict":
      return cacheLines(step).filter(({ result }) => result === "dropped");
    case "read": {
      // The line names no view, because a read through a view may record a page whose later changes
      // are not yet undone.
      const { page, view } = event;
      const { lsn } = sent.find((message) => message.type === "page")!;
      return [{ kind: "read", page, at: old.views[view]!, instance, lsn: lsn! }];
    }
    default:
      return [
        ...viewLines(step),
        ...now.vdl === old.vdl ? [] : [{ kind: "replica-vdl", instance, lsn: now.vdl } as const],
        ...applyLines(step),
      ];
  }
}

/** The lines for the read views that a step closes or opens. */
function viewLines({ actor: instance, old, now }: ReplicaStep): TraceEvent[] {
  const onlyIn = (one: ReplicaContext, other: ReplicaContext) =>
    Object.entries(one.views).filter(([view]) => !(view in other.views))
      .map(([view, at]) => ({ kind: "read-view", instance, view, at }) as const);
  return [...onlyIn(old, now).map((line) => ({ ...line, closed: true })), ...onlyIn(now, old)];
}

/** For each page that was cached before the step, whether the page still is. */
function cacheLines({ actor: instance, old, now }: ReplicaStep) {
  return Object.entries(old.pages).map(([page, block]) => {
    const result = page in now.pages ? "kept" : "dropped";
    return {
      kind: "cache",
      instance,
      page,
      lsn: pageLsn(now.pages[page] ?? block),
      result,
    } as const;
  });
}

/** The lines for the records that a step applies to cached or arriving pages, in log order. */
function applyLines({ actor: instance, event, old, now }: ReplicaStep): TraceEvent[] {
  const had = isBlockReply(event) ? { ...old.pages, [event.page]: event.block } : old.pages;
  return Object.entries(now.pages).flatMap(([page, block]) => block.slice(had[page]?.length))
    .sort((a, b) => Number(a - b)).map((lsn) => ({ kind: "apply", instance, lsn }));
}

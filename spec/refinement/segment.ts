/**
 * The refinement mapping of the model's segments: the events of their states.
 *
 * @module
 */
import { type GlobalState, memoizeByName } from "../../checker/mod.ts";
import { FIRST_EPOCH, NO_LSN, type SegmentContext, type SegmentId } from "../../model/basics.ts";
import { lsnsInSpans, type StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { RecordedDisks } from "./steps/mod.ts";

type SegmentState = { readonly context: SegmentContext };

/** The disks of a scope with cold logs, which reads no pages. */
export const SCOPE_DISKS = { lsnsIn: (_, spans) => lsnsInSpans(spans) } as RecordedDisks;

/** The events that describe the incoming queue, the blocks and the GC point of a segment. */
export function blocksSummary(
  system: StorageSystem,
  state: GlobalState,
  seg: SegmentId,
): readonly TraceEvent[] {
  return seg in system.actors ? state.part(seg, blockEventsOf(seg)) : [];
}

/** The events for the queue, the blocks and the GC point of a segment, by its name. */
export const blockEventsOf = memoizeByName((seg) => ({ context }: SegmentState): TraceEvent[] => {
  const { incoming, applied, staged, collected, damaged } = context;
  return [
    ...incoming.map(({ lsn }) => ({ kind: "receive", seg, lsn }) as const),
    ...applied.map((lsn) => ({ kind: "coalesce", seg, lsn }) as const),
    ...staged > NO_LSN ? [{ kind: "stage", seg, upto: staged } as const] : [],
    // Only a baseline takes the GC point past the staged log.
    ...collected > staged ? [{ kind: "baseline", seg, from: seg, upto: collected } as const] : [],
    ...collected > NO_LSN ? [{ kind: "collect", seg, upto: collected } as const] : [],
    ...damaged.map((page) => ({ kind: "damage", seg, page }) as const),
  ];
});

/**
 * The events for the volume epoch of segment `seg`, or of the metadata service if `seg` is empty.
 */
export function epochsSummary(
  system: StorageSystem,
  state: GlobalState,
  seg: SegmentId,
): readonly TraceEvent[] {
  if (system.bounds.recovery === undefined) return [];
  if (seg !== "") return seg in system.actors ? state.part(seg, epochEventsOf(seg)) : [];
  const vepoch = state.part("volume", epochOf);
  return vepoch > FIRST_EPOCH ? [{ kind: "volume-epoch", vepoch }] : [];
}

/** The events for a segment's volume epoch, unless it is the first, and its annulled ranges. */
export const epochEventsOf = memoizeByName((seg) => ({ context }: SegmentState): TraceEvent[] => {
  const { epoch, truncationEpoch: vepoch, annulled } = context;
  return [
    ...epoch > FIRST_EPOCH ? [{ kind: "volume-epoch", vepoch: epoch, seg } as const] : [],
    ...annulled.map(({ from, to }) => ({ kind: "truncate", seg, vepoch, from, to }) as const),
  ];
});

const epochOf = ({ context }: SegmentState) => context.epoch;

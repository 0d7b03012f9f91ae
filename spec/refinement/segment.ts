/**
 * The refinement mapping of the model's segments: the events of their states and steps.
 *
 * @module
 */
import { type GlobalState, memoizeByName } from "../../checker/mod.ts";
import {
  type ActionLabel,
  type BlockActionLabel,
  durableRecords,
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  NO_LSN,
  type RedoRecord,
  type SegmentContext,
  type SegmentId,
  withoutAnnulled,
} from "../../model/basics.ts";
import { segmentIn, type StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { epochEntryEvents } from "./membership.ts";
import { requestEpochs, type StorageStep } from "./observable_system.ts";
import { lastRecovery, withoutAnnulledRecords } from "./finished_recoveries.ts";

type SegmentState = { readonly context: SegmentContext };

const isDurableOn = memoizeByName((lsn) => (context: SegmentContext): boolean =>
  BigInt(lsn) <= context.scl || BigInt(lsn) <= context.collected ||
  durableRecords(context).some((record) => record.lsn === BigInt(lsn))
);

/** The events that describe the incoming queue, the blocks and the GC point of a segment. */
export function blocksSummary(
  system: StorageSystem,
  state: GlobalState,
  seg: SegmentId,
): readonly TraceEvent[] {
  return seg in system.actors ? state.part(seg, blockEventsOf(seg)) : [];
}

const blockEventsOf = memoizeByName((seg) => ({ context }: SegmentState): TraceEvent[] => {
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
const epochEventsOf = memoizeByName((seg) => ({ context }: SegmentState): TraceEvent[] => {
  const { epoch, truncationEpoch: vepoch, annulled } = context;
  return [
    ...epoch > FIRST_EPOCH ? [{ kind: "volume-epoch", vepoch: epoch, seg } as const] : [],
    ...annulled.map(({ from, to }) => ({ kind: "truncate", seg, vepoch, from, to }) as const),
  ];
});

// Events of the steps of a segment.

type GossipAction = Extract<ActionLabel, { readonly action: "gossip" }>;

/** The event for a record that a segment fetched from a peer, if the segment kept the record. */
export function gossipEvents(
  step: StorageStep,
  { segment: seg, from, lsn }: GossipAction,
): TraceEvent[] {
  if (!isDurableOn(`${lsn}`)(segmentIn(step.after, seg))) return [];
  return [{ kind: "gossip", seg, from, lsn, ...peerEpoch(step, from) }];
}

/** The events for a baseline: blocks that a segment copied from a peer instead of log records. */
export function baselineEvents(step: StorageStep, seg: SegmentId, from: SegmentId): TraceEvent[] {
  const { collected: upto } = segmentIn(step.after, seg);
  return [{ kind: "baseline", seg, from, upto, ...peerEpoch(step, from) }, ...sclEvents(step, seg)];
}

/** The membership epoch that a peer puts on its messages, in scopes with membership changes. */
function peerEpoch({ system, before }: StorageStep, from: SegmentId): { readonly mepoch?: Epoch } {
  return system.bounds.membership ? { mepoch: segmentIn(before, from).membership } : {};
}

/** The events of a pipeline step, found by comparing the segment before and after. */
export function pipelineEvents(step: StorageStep, seg: SegmentId): TraceEvent[] {
  const old = segmentIn(step.before, seg);
  const now = segmentIn(step.after, seg);
  const epoch = requestEpochs(step);
  const events: TraceEvent[] = [];
  for (const lsn of newLsns(old.incoming, now.incoming)) {
    events.push({ kind: "receive", seg, lsn, ...epoch });
  }
  for (const lsn of newLsns(durableRecords(old), durableRecords(now))) {
    events.push({ kind: "store", seg, lsn, ...epoch });
  }
  events.push(...sclEvents(step, seg));
  for (const lsn of now.applied.slice(old.applied.length)) {
    events.push({ kind: "coalesce", seg, lsn });
  }
  if (now.staged !== old.staged) events.push({ kind: "stage", seg, upto: now.staged });
  if (now.collected !== old.collected) events.push({ kind: "collect", seg, upto: now.collected });
  return events;
}

/** The LSNs of the records that are in `now` but not in `old`. */
function newLsns(old: readonly RedoRecord[], now: readonly RedoRecord[]): Lsn[] {
  return now.flatMap(({ lsn }) => old.some((record) => record.lsn === lsn) ? [] : [lsn]);
}

/** The event of a segment installing a volume epoch. */
export function volumeEpochEvent({ after }: StorageStep, seg: SegmentId): TraceEvent {
  return { kind: "volume-epoch", vepoch: segmentIn(after, seg).epoch, seg };
}

/**
 * The events for epochs that segments lose in a crash. Empty except in mutants that keep epochs
 * only in memory.
 */
export function epochsLostInCrash(step: StorageStep): TraceEvent[] {
  const { system: { bounds, locations }, before, after } = step;
  return locations.flatMap(({ segment }) => [
    ...epochEntryEvents(step, segment),
    ...bounds.recovery && before.part(segment, epochOf) !== after.part(segment, epochOf)
      ? [volumeEpochEvent(step, segment)]
      : [],
  ]);
}

const epochOf = ({ context }: SegmentState) => context.epoch;

/**
 * The events of a segment learning the annulled ranges, and installing the recovery's epoch if that
 * is new. An `scl` event is included only if dropping annulled records does not explain the new
 * SCL.
 */
export function truncationEvents(step: StorageStep, seg: SegmentId): TraceEvent[] {
  const old = segmentIn(step.before, seg);
  const now = segmentIn(step.after, seg);
  const left = withoutAnnulled(old, { ranges: now.annulled });
  return [
    ...now.epoch === old.epoch ? [] : [volumeEpochEvent(step, seg)],
    ...now.annulled.map((range) =>
      ({ kind: "truncate", seg, vepoch: now.truncationEpoch, ...range }) as const
    ),
    ...now.scl === left.scl ? [] : [{ kind: "scl", seg, lsn: now.scl } as const],
  ];
}

/**
 * The `scl` event of a segment, if the step changed the SCL. Until the segment learns the last
 * annulled range, its SCL is computed without the annulled records.
 */
export function sclEvents({ system, before, after }: StorageStep, seg: SegmentId): TraceEvent[] {
  const sclIn = (state: GlobalState) => {
    const copy = segmentIn(state, seg);
    const recovery = lastRecovery(system, state);
    if (recovery === undefined || copy.truncationEpoch === recovery.epoch) return copy.scl;
    return withoutAnnulledRecords(copy, recovery).scl;
  };
  const lsn = sclIn(after);
  return lsn === sclIn(before) ? [] : [{ kind: "scl", seg, lsn }];
}

// The events of blocks on disk.

/** The event of a block being damaged, checked or repaired. */
export function blockEvent({ after }: StorageStep, label: BlockActionLabel): TraceEvent {
  const { segment: seg, page } = label;
  if (label.action === "damage") return { kind: "damage", seg, page };
  const { damaged, suspected } = segmentIn(after, seg);
  if (suspected.includes(page)) return { kind: "scrub", seg, page, result: "bad" };
  if (label.action === "repair" && !damaged.includes(page)) {
    return { kind: "scrub", seg, page, result: "repaired", from: label.from };
  }
  return { kind: "scrub", seg, page, result: "ok" };
}

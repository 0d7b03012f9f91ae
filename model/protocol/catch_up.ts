/**
 * How a segment with a cold log catches up, when it is new or has been away. It copies from one peer
 * at a time, and asks for the next part only when it has stored the last. A peer that has collected the
 * log sends a baseline in chunks, and holds its garbage collection (GC) until the segment has the log
 * above that baseline too. Either side goes on without the other once that is silent for long.
 * Derived from S17 §2.2 and S18 §4.1.
 *
 * @module
 */
import {
  type BaselineProgress,
  type HydrateEvent,
  lastRecordOf,
  type SegmentContext,
  type Source,
} from "./segment_state.ts";
import { type Lsn, NO_LSN, omit, type SegmentId } from "./terms.ts";

/** The ticks of `poll` for which a segment waits for a peer that holds its GC. */
const PATIENCE = 8;

/** The orders to collect that a segment passes over for a peer that has fallen silent. */
const HOLD = 12;

/** The peer that holds its GC for a segment. To turn to another could mean to start again. */
export function boundSource({ source, scl }: SegmentContext): Source | undefined {
  return source !== undefined && scl < source.goal ? source : undefined;
}

/** The peer that a tick of `poll` asks again, unless it is time for the next peer. */
export function peerToAskAgain(copy: SegmentContext): SegmentId | undefined {
  const source = boundSource(copy);
  return source !== undefined && source.silentPolls < PATIENCE ? source.peer : undefined;
}

/** The state of a segment that asks a peer. Another peer than its source ends the copy from that. */
export function withPeerAsked(copy: SegmentContext, peer: SegmentId): Partial<SegmentContext> {
  const { source } = copy;
  if (source === undefined) return { polled: peer };
  const asked = { ...source, askedAt: lastRecordOf(copy) };
  return { polled: peer, source: peer === source.peer ? asked : undefined };
}

/**
 * The source after a peer has sent something useful. If records of the writer have arrived meanwhile,
 * the next request waits for one more.
 */
export function withAnswerOf(copy: SegmentContext, peer: SegmentId, goal?: Lsn): Source {
  const { source } = copy;
  const bound = boundSource(copy);
  if (bound !== undefined && bound.peer !== peer) return bound;
  const last = lastRecordOf(copy);
  const isBusy = source?.peer === peer && source.askedAt !== undefined && last > source.askedAt;
  return {
    peer,
    goal: goal ?? bound?.goal ?? NO_LSN,
    silentPolls: 0,
    askedAt: isBusy ? undefined : last,
  };
}

/** The first page that a segment still lacks of the baseline as of an LSN. */
export function firstLacked(progress: BaselineProgress | undefined, upto: Lsn): number {
  return progress?.upto === upto ? progress.next : 0;
}

/** Does a chunk continue what a segment has stored? Any peer has the same pages as of one LSN. */
export function isNextChunk({ copied }: SegmentContext, { chunk, upto }: HydrateEvent): boolean {
  return chunk === undefined || chunk.first === firstLacked(copied, upto);
}

/** The holds of a segment that has heard from a peer, which has an SCL and needs the log up to a goal. */
export function withHold(
  { gcHolds = {} }: SegmentContext,
  peer: SegmentId,
  { scl, goal = gcHolds[peer]?.goal }: { readonly scl: Lsn; readonly goal?: Lsn | undefined },
): Partial<SegmentContext> {
  if (goal === undefined) return {};
  return {
    gcHolds: scl < goal ? { ...gcHolds, [peer]: { goal, left: HOLD } } : omit(gcHolds, peer),
  };
}

/** The holds after an order to collect was passed over. */
export function withHoldsAged({ gcHolds = {} }: SegmentContext): Partial<SegmentContext> {
  const lasting = Object.entries(gcHolds).filter(([, { left }]) => left > 1);
  return {
    gcHolds: Object.fromEntries(
      lasting.map(([peer, { goal, left }]) => [peer, { goal, left: left - 1 }]),
    ),
  };
}

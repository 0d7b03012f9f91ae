/**
 * The steps of a recovery: its requests reach segments, which answer in the same step. Requests of
 * a recovery that crashed may still arrive.
 *
 * @module
 */
import {
  type Delivery,
  type GlobalState,
  type LocalState,
  memoizeByName,
} from "../../checker/mod.ts";
import type { StorageMove } from "../actions.ts";
import type { Bounds, RecoveryBounds } from "../bounds.ts";
import { newMembersIn, onlyToMembers, quorumConfigIn } from "../membership/membership_moves.ts";
import type { SegmentLocation } from "../segment/segment_locations.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  membershipStamp,
  type PgId,
  type Truncation,
} from "../terms.ts";
import { newWriterLsns } from "../writer/writer_moves.ts";
import type { RecoveryContext } from "./recovery_state.ts";

export function recoveryIn(state: GlobalState): RecoveryContext {
  return state.local("recovery").context;
}

/** Every step from the start of a recovery until the next writer is open. */
export function recoveryMoves(
  locations: readonly SegmentLocation[],
  bounds: Bounds,
  recovery: RecoveryBounds,
): StorageMove[] {
  const { workload } = bounds;
  const lsns = (pg: PgId) => [
    ...workload.flat().flatMap((draft, index) => draft.pg === pg ? [BigInt(index + 1)] : []),
    ...recovery.attempts > 1 ? newWriterLsns(bounds, (draft) => draft.pg === pg) : [],
  ];
  const epochs = Array.from({ length: recovery.attempts }, (_, nth) => FIRST_EPOCH + 1 + nth);
  return [
    {
      name: "recovery.starts",
      label: { action: "recover", step: "start" },
      plan(state) {
        const { epoch } = state.local("volume").context as { readonly epoch: Epoch };
        if (!epochs.includes(epoch + 1)) return undefined;
        return [{ to: "volume", event: { type: "raiseEpoch" } }, {
          to: "recovery",
          event: { type: "start", epoch: epoch + 1, ...quorumConfigIn(state, bounds) },
        }, ...recovery.writer === "dead" ? deposeWriter(state) : []];
      },
    },
    ...locations.filter(({ segment }) => !recovery.absent?.includes(segment)).flatMap((location) =>
      [
        ...epochs.map((epoch) => fence(location, epoch)),
        answer(location),
        ...lsns(location.pg).map((lsn) => writeBack(location, lsn)),
        ...epochs.map((epoch) => truncate(location, epoch)),
      ].map(onlyToMembers(location.segment, bounds))
    ),
    {
      name: "recovery.computes",
      label: { action: "recover", step: "compute" },
      plan: (state) => [{
        to: "recovery",
        event: { type: "compute", ...newMembersIn(state, bounds) },
      }],
    },
    {
      name: "recovery.opens",
      label: { action: "recover", step: "open" },
      plan: (state) => [
        { to: "recovery", event: { type: "open" }, replyTo: "newWriter" },
        ...deposeWriter(state),
      ],
    },
    {
      name: "recovery.crashes",
      label: { action: "recover", step: "crash" },
      fault: true,
      // The last recovery does not crash, so that some recovery ends.
      plan: (state) =>
        recoveryIn(state).epoch === epochs.at(-1)
          ? undefined
          : [{ to: "recovery", event: { type: "crash" } }],
    },
  ];
}

/** The old writer stops, if it has not yet. */
function deposeWriter(state: GlobalState): Delivery[] {
  return state.part("writer", isDeposed) ? [] : [{ to: "writer", event: { type: "depose" } }];
}

/** A segment enters an epoch, and refuses older writers from then on. */
function fence({ segment }: SegmentLocation, epoch: Epoch): StorageMove {
  return {
    name: `${segment}.enters.epoch.${epoch}`,
    label: { action: "fence", segment, epoch },
    plan(state) {
      const asks = isIn(state, "fencing", epoch);
      const isAsked = epoch <= state.part("recovery", lastAsked);
      // A segment that is asked again answers again, as long as the recovery waits.
      if (!isAsked || !asks && state.part(segment, epochOf) >= epoch) return undefined;
      return [{ to: segment, event: { type: "fence", epoch }, replyTo: "recovery" }];
    },
  };
}

/** A fenced segment answers what it has: no older writer can change that any more. */
function answer({ segment, pg }: SegmentLocation): StorageMove {
  return {
    name: `${segment}.answers`,
    label: { action: "recover", step: "answer" },
    plan(state) {
      const epoch = state.part("recovery", epochIn("collecting"));
      return epoch === undefined
        ? undefined
        : [{ to: segment, event: { type: "report", epoch, pg }, replyTo: "recovery" }];
    },
  };
}

/** A segment takes back a record that it is not known to hold. */
function writeBack({ segment }: SegmentLocation, lsn: Lsn): StorageMove {
  const stamp = ({ context }: { readonly context: RecoveryContext }) =>
    membershipStamp(context.quorumConfig?.membership ?? FIRST_EPOCH);
  const wanted = (
    { context: { recovered, recordsBySegment } }: { readonly context: RecoveryContext },
  ) =>
    recordsBySegment[segment]?.includes(lsn)
      ? undefined
      : recovered.records.find((one) => one.lsn === lsn);
  return {
    name: `${segment}.takes.back.${lsn}`,
    label: { action: "writeBack", segment, lsn },
    plan(state) {
      const epoch = state.part("recovery", epochIn("repairing"));
      const record = epoch && state.part("recovery", wanted);
      if (!record) return undefined;
      const event = { type: "writeBack", record, epoch, ...state.part("recovery", stamp) };
      return [{ to: segment, event, replyTo: "recovery" }];
    },
  };
}

/** A segment learns what is annulled. */
function truncate({ segment }: SegmentLocation, epoch: Epoch): StorageMove {
  const sentAt = ({ context }: { readonly context: RecoveryContext }): Truncation | undefined =>
    context.sentTruncations.find((truncation) => truncation.epoch === epoch);
  return {
    name: `${segment}.truncates.at.epoch.${epoch}`,
    label: { action: "truncate", segment, epoch },
    plan(state) {
      const truncation = state.part("recovery", sentAt);
      const asks = isIn(state, "truncating", epoch);
      if (truncation === undefined || !asks && state.part(segment, truncationEpochOf) >= epoch) {
        return undefined;
      }
      return [{ to: segment, event: { type: "truncate", ...truncation }, replyTo: "recovery" }];
    },
  };
}

const lastAsked = ({ context }: LocalState): Epoch => context.lastEpochAsked;
const epochOf = ({ context }: LocalState): Epoch => context.epoch;
const truncationEpochOf = ({ context }: LocalState): Epoch => context.truncationEpoch;

const isDeposed = (writer: LocalState): boolean => writer.matches("deposed");

/** The epoch of the recovery, if it is at this step. */
const epochIn = memoizeByName((step) => (recovery: LocalState): Epoch | undefined =>
  recovery.matches(step) ? recovery.context.epoch : undefined
);

/** Is the recovery at this step, in this epoch? */
function isIn(state: GlobalState, step: string, epoch: Epoch): boolean {
  return state.part("recovery", epochIn(step)) === epoch;
}

/**
 * The moves of a recovery. Segments reply in the same step as the request. Requests from a crashed
 * recovery may still arrive. A request to a segment is repeated only while the recovery is waiting.
 *
 * @module
 */
import {
  type Delivery,
  type GlobalState,
  type LocalState,
  memoizeByName,
} from "../../checker/mod.ts";
import { fault, lossy, move, to } from "./bounded_system.ts";
import type { RecoveryContext } from "../protocol/recovery_state.ts";
import { type Epoch, FIRST_EPOCH, type Lsn, type PgId } from "../protocol/terms.ts";
import type { Bounds, RecoveryBounds } from "./bounds.ts";
import { hasLostDisks } from "./fault_moves.ts";
import type { StorageMove } from "./labels.ts";
import { onlyToKnownMember, truncationEpochOf, truncationFromPeers } from "./member_network.ts";
import { tellMembers } from "./membership_moves.ts";
import type { SegmentLocation } from "./segment_locations.ts";
import { newWriterLsns } from "./writer_moves.ts";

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
  const epochsReaching = ({ segment }: SegmentLocation) =>
    epochs.filter((_, nth) => !recovery.missedBy?.[nth]?.includes(segment));
  const present = locations.filter(({ segment }) => !recovery.absent?.includes(segment));
  return [
    ...startMoves(bounds, recovery),
    ...(recovery.windowStarts ?? []).map(narrowWindow),
    ...present.flatMap((location) =>
      [
        ...epochsReaching(location).map((epoch) => fence(location, epoch)),
        answer(location),
        ...lsns(location.pg).map((lsn) => writeBack(location, lsn)),
        ...epochsReaching(location).map((epoch) => truncate(location, epoch)),
      ].map((one) => bounds.membership ? onlyToKnownMember(one, location, "recovery") : one)
    ),
    ...bounds.membership ? present.flatMap(truncationFromPeers) : [],
    move("recovery.computes", { action: "recover", step: "compute" }, () => [
      to("recovery", "compute"),
    ]),
    move("recovery.opens", { action: "recover", step: "open" }, (state) => [
      to("recovery", "open", {}, {
        open: "newWriter",
        ...state.part("volume", isRewinding) && { opened: "volume" },
      }),
      ...deposeWriter(state),
    ]),
    // The last recovery attempt never crashes, so some recovery always completes.
    fault(
      "recovery.crashes",
      { action: "recover", step: "crash" },
      (state) => recoveryIn(state).epoch === epochs.at(-1) ? undefined : [to("recovery", "crash")],
    ),
  ];
}

/**
 * The metadata service starts a recovery. The first recovery may be a backtrack instead, and the
 * next one may then go forward.
 */
function startMoves(
  bounds: Bounds,
  { attempts, writer, backtrackTo, forwardTo }: RecoveryBounds,
): StorageMove[] {
  const label = { action: "recover", step: "start" } as const;
  const start = (state: GlobalState, type: string, data = {}) =>
    state.part("volume", epochOf) < FIRST_EPOCH + attempts && hasLostDisks(state, bounds)
      ? [
        to("volume", type, data, { start: "recovery" }),
        ...bounds.membership ? [tellMembers("recovery")] : [],
        ...writer === "dead" ? deposeWriter(state) : [],
      ]
      : undefined;
  // The first writer's marks reach the metadata service just before the first backtrack.
  const marks = (state: GlobalState) =>
    [backtrackTo, forwardTo]
      .filter((at) => at !== undefined && at <= state.part("writer", vdlOf))
      .map((at) => to("writer", "tellMark", { at }, { mark: "volume" }));
  const backtrack = (verb: string, target: Lsn, isDue: (volume: LocalState) => boolean) =>
    move(`volume.${verb}.to.${target}`, label, (state) => {
      const request = state.part("volume", isDue) && start(state, "backtrack", { target });
      if (!request) return undefined;
      return state.part("volume", isInFirstEpoch) ? [...marks(state), ...request] : request;
    });
  return [
    move("recovery.starts", label, (state) => start(state, "raiseEpoch")),
    ...backtrackTo === undefined ? [] : [backtrack("backtracks", backtrackTo, isInFirstEpoch)],
    ...forwardTo === undefined ? [] : [backtrack("goes.forward", forwardTo, hasJustGoneBack)],
  ];
}

const isInFirstEpoch = (volume: LocalState): boolean => epochOf(volume) === FIRST_EPOCH;

const isRewinding = (volume: LocalState): boolean => volume.matches({ available: "rewinding" });

const hasJustGoneBack = ({ context }: LocalState): boolean =>
  context.epoch === FIRST_EPOCH + 1 && context.rewind !== undefined;

/** The first writer asks the metadata service to let the backtrack window start at an LSN. */
function narrowWindow(vdl: Lsn): StorageMove {
  return move(`writer.starts.the.window.at.${vdl}`, { action: "narrowWindow" }, () => [
    to("writer", "tellWindow", { vdl }, { narrowWindow: "volume", keep: "writer" }),
  ]);
}

/** Stops the old writer if the writer is still running. */
function deposeWriter(state: GlobalState): Delivery[] {
  return state.part("writer", isDeposed) ? [] : [to("writer", "depose")];
}

/** A segment enters an epoch, and rejects older writers from then on. */
function fence({ segment, pg }: SegmentLocation, epoch: Epoch): StorageMove {
  const request = to("recovery", "tellFence", { epoch, pg }, {
    fence: segment,
    fenced: "recovery",
  });
  return move(
    `${segment}.enters.epoch.${epoch}`,
    { action: "fence", segment, epoch },
    (state) => {
      const entered = state.part(segment, epochOf);
      // The fence of an older recovery arrives late, and the segment must reject the fence.
      if (entered > epoch) return [{ ...request, routes: { fence: segment } }];
      const isAwaited = state.part("recovery", epochIn("fencing")) === epoch;
      return isAwaited || entered < epoch ? [lossy(request)] : undefined;
    },
  );
}

/** A fenced segment reports its log, which older writers can no longer change. */
function answer({ segment, pg }: SegmentLocation): StorageMove {
  return move(`${segment}.answers`, { action: "recover", step: "answer" }, () => [
    to("recovery", "askForLog", { pg }, { report: segment, answer: "recovery" }),
  ]);
}

/** The recovery writes a record back to a segment that is not known to hold the record. */
function writeBack({ segment }: SegmentLocation, lsn: Lsn): StorageMove {
  return move(`${segment}.takes.back.${lsn}`, { action: "writeBack", segment, lsn }, () => [
    to("recovery", "tellRecord", { lsn, segment }, { writeBack: segment, writtenBack: "recovery" }),
  ]);
}

/** A segment learns what is annulled. */
function truncate({ segment, pg }: SegmentLocation, epoch: Epoch): StorageMove {
  const routes = { truncate: segment, truncated: "recovery" };
  return move(
    `${segment}.truncates.at.epoch.${epoch}`,
    { action: "truncate", segment, epoch },
    (state) =>
      state.part("recovery", epochIn("truncating")) === epoch ||
        state.part(segment, truncationEpochOf) < epoch
        ? [lossy(to("recovery", "tellTruncation", { epoch, pg }, routes))]
        : undefined,
  );
}

const epochOf = ({ context }: LocalState): Epoch => context.epoch;
const vdlOf = ({ context }: LocalState): Lsn => context.vdl;

const isDeposed = (writer: LocalState): boolean => writer.matches("deposed");

/** The epoch of the recovery, if the recovery is at the given step. */
const epochIn = memoizeByName((step) => (recovery: LocalState): Epoch | undefined =>
  recovery.matches(step) ? recovery.context.epoch : undefined
);

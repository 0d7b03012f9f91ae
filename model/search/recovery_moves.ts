/**
 * The moves of a recovery. Segments reply in the same step as the request. Requests from a crashed
 * recovery may still arrive. A request to a segment is repeated only while the recovery is waiting.
 *
 * @module
 */
import { type Delivery, type GlobalState, type LocalState, memoizeByName } from "../checker/mod.ts";
import type { MessageOf } from "../protocol/messages.ts";
import { fault, lossy, move } from "./bounded_system.ts";
import type { RecoveryContext } from "../protocol/recovery_state.ts";
import { type Epoch, FIRST_EPOCH, type Lsn, type PgId } from "../protocol/terms.ts";
import type { Bounds, RecoveryBounds } from "./bounds.ts";
import { give, type Routes } from "./deliveries.ts";
import { hasLostDisks } from "./fault_moves.ts";
import type { StorageMove } from "./labels.ts";
import { onlyToKnownMember, truncationEpochOf, truncationFromPeers } from "./member_network.ts";
import { tellMembers } from "./membership_moves.ts";
import type { WriterRole } from "./network.ts";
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
  const lastEpoch = FIRST_EPOCH + recovery.attempts;
  return [
    ...startMoves(bounds, recovery),
    ...(recovery.windowStarts ?? []).map(narrowWindow),
    ...requestMoves(locations, bounds, recovery),
    move("recovery.computes", { action: "recover", step: "compute" }, () => [
      give("recovery", { type: "compute" }),
    ]),
    move("recovery.opens", { action: "recover", step: "open" }, (state) => [
      give(
        "recovery",
        { type: "open" },
        { open: "newWriter", ...state.part("volume", isRewinding) && { opened: "volume" } },
      ),
      ...deposeWriter(state),
    ]),
    // The last recovery attempt never crashes, so some recovery always completes.
    fault(
      "recovery.crashes",
      { action: "recover", step: "crash" },
      (state) =>
        recoveryIn(state).epoch === lastEpoch ? undefined : [give("recovery", { type: "crash" })],
    ),
  ];
}

/** The requests of a recovery reach the segments. */
export function requestMoves(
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
    ...present.flatMap((location) =>
      [
        ...epochsReaching(location).map((epoch) => fence(location, epoch)),
        answer(location),
        ...lsns(location.pg).map((lsn) => writeBack(location, lsn)),
        ...epochsReaching(location).map((epoch) => truncate(location, epoch)),
      ].map((one) => bounds.membership ? onlyToKnownMember(one, location, "recovery") : one)
    ),
    ...bounds.membership ? present.flatMap(truncationFromPeers) : [],
  ];
}

/**
 * The metadata service starts a recovery. The first recovery may be a backtrack instead, and the
 * next ones may then go forward.
 */
function startMoves(
  bounds: Bounds,
  { attempts, writer, backtrackTo, forwardTo }: RecoveryBounds,
): StorageMove[] {
  const label = { action: "recover", step: "start" } as const;
  const start = (
    state: GlobalState,
    request: MessageOf<"raiseEpoch" | "backtrack">,
    routes?: Routes,
  ) =>
    state.part("volume", epochOf) < FIRST_EPOCH + attempts && hasLostDisks(state, bounds)
      ? [
        give("volume", request, { ...routes, start: "recovery" }),
        ...bounds.membership ? [tellMembers("recovery")] : [],
        ...writer === "dead" ? deposeWriter(state) : [],
      ]
      : undefined;
  const targets = backtrackTo === undefined ? [] : [backtrackTo, ...forwardTo ?? []];
  // The marks of a writer reach the metadata service just before the backtrack that replaces it.
  const marks = (state: GlobalState, by: WriterRole) =>
    targets.map((at) => give(by, { type: "tellMark", at }, { mark: "volume" }))
      .filter(({ event }) => state.local(by).can(event));
  const backtracks = targets.map((target, nth) =>
    move(`volume.${nth === 0 ? "backtracks" : "goes.forward"}.to.${target}`, label, (state) => {
      const isDue = state.part("volume", backtracksOnly) === nth;
      const seenEpoch = FIRST_EPOCH + nth;
      const replaced = nth === 0 ? "writer" : "newWriter";
      const request = isDue &&
        start(
          state,
          { type: "backtrack", target, seenEpoch },
          { seal: replaced, sealed: "volume" },
        );
      return request ? [...marks(state, replaced), ...request] : undefined;
    })
  );
  return [
    move("recovery.starts", label, (state) => start(state, { type: "raiseEpoch" })),
    ...backtracks,
  ];
}

/** The number of epochs that a volume has started, unless the last was that of a crash recovery. */
function backtracksOnly({ context: { epoch, rewind } }: LocalState): number | undefined {
  return epoch === (rewind?.epoch ?? FIRST_EPOCH) ? epoch - FIRST_EPOCH : undefined;
}

const isRewinding = (volume: LocalState): boolean => volume.matches({ available: "rewinding" });

/** The first writer asks the metadata service to let the backtrack window start at an LSN. */
function narrowWindow(vdl: Lsn): StorageMove {
  return move(`writer.starts.the.window.at.${vdl}`, { action: "narrowWindow" }, () => [
    give("writer", { type: "tellWindow", vdl }, { narrowWindow: "volume", keep: "writer" }),
  ]);
}

/** Stops the old writer if the writer is still running. */
function deposeWriter(state: GlobalState): Delivery[] {
  return state.part("writer", isDeposed) ? [] : [give("writer", { type: "depose" })];
}

/** A segment enters an epoch, and rejects older writers from then on. */
function fence({ segment, pg }: SegmentLocation, epoch: Epoch): StorageMove {
  const request = give(
    "recovery",
    { type: "tellFence", epoch, pg },
    { fence: segment, fenced: "recovery" },
  );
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
    give("recovery", { type: "askForLog", pg }, { report: segment, answer: "recovery" }),
  ]);
}

/** The recovery writes a record back to a segment that is not known to hold the record. */
function writeBack({ segment }: SegmentLocation, lsn: Lsn): StorageMove {
  return move(`${segment}.takes.back.${lsn}`, { action: "writeBack", segment, lsn }, () => [
    give(
      "recovery",
      { type: "tellRecord", lsn, segment },
      { writeBack: segment, writtenBack: "recovery" },
    ),
  ]);
}

/** A segment learns what is annulled. */
function truncate({ segment, pg }: SegmentLocation, epoch: Epoch): StorageMove {
  const routes: Routes = { truncate: segment, truncated: "recovery" };
  return move(
    `${segment}.truncates.at.epoch.${epoch}`,
    { action: "truncate", segment, epoch },
    (state) =>
      state.part("recovery", epochIn("truncating")) === epoch ||
        state.part(segment, truncationEpochOf) < epoch
        ? [lossy(give("recovery", { type: "tellTruncation", epoch, pg }, routes))]
        : undefined,
  );
}

const epochOf = ({ context }: LocalState): Epoch => context.epoch;

const isDeposed = (writer: LocalState): boolean => writer.matches("deposed");

/** The epoch of the recovery, if the recovery is at the given step. */
const epochIn = memoizeByName((step) => (recovery: LocalState): Epoch | undefined =>
  recovery.matches(step) ? recovery.context.epoch : undefined
);

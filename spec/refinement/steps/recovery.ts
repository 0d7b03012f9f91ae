/**
 * The lines of a recovery or a backtrack, which the metadata service starts.
 *
 * @module
 */
import type { LocalState } from "../../../model/checker/mod.ts";
import { FIRST_EPOCH, hasField, type RecoveryContext } from "../../../model/basics.ts";
import type { VolumeContext } from "../../../model/mod.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import type { RecordedVolume, Step } from "./step.ts";

export function metadataLines(
  { event: { type }, old, now }: Step<VolumeContext>,
  volume: RecordedVolume,
): TraceEvent[] {
  if (type === "narrowWindow" && now !== old) return [{ kind: "rewindable", at: now.keepFrom! }];
  // A replica whose lease has ended may be frozen, and write its own line only later.
  if (type === "lease") {
    return Object.keys(old.sessions).filter((one) => !now.sessions[one])
      .map((instance) => ({ kind: "close", instance }));
  }
  if (type !== "raiseEpoch" && type !== "sealed" || now.epoch === old.epoch) return [];
  return [
    type === "sealed"
      ? { kind: "start", op: "backtrack", keeps: now.rewind!.target }
      : { kind: "start", op: "recovery" },
    { kind: "volume-epoch", vepoch: now.epoch, instance: volume.instanceIn(now.epoch) },
  ];
}

export function recoveryLines(
  { actor, event, old, now }: Step<RecoveryContext>,
  volume: RecordedVolume,
): TraceEvent[] {
  switch (event.type) {
    case "learn": {
      if (!hasField(event, "pg")) return [];
      const { pg, membership: mepoch } = event;
      return [{ kind: "membership-epoch", pg, mepoch, instance: volume.instanceOf(actor) }];
    }
    case "open":
      return [recoveryLine(old, volume.instanceOf(actor)), ...backtrackLines(now, volume)];
    case "undone":
      return old.inFlight.filter(({ txn }) => now.inFlight.every((left) => left.txn !== txn))
        .map(({ txn }) => ({ kind: "rolled-back", txn }));
    default:
      return [];
  }
}

function recoveryLine(
  { epoch: vepoch, recovered, sentTruncations }: RecoveryContext,
  by: string,
): TraceEvent {
  const { vcl, vdl } = recovered;
  const { from, to } = sentTruncations.at(-1)!.ranges.at(-1)!;
  const responders = Object.keys(recovered.responders).sort();
  return { kind: "recovery", vepoch, responders, vcl, vdl, from, to, by };
}

/** A backtrack ends with the first recovery that opens after it, unless a later one has begun. */
function backtrackLines(
  { order: { rewind }, recovered }: RecoveryContext,
  volume: RecordedVolume,
): TraceEvent[] {
  if (rewind === undefined || rewind.epoch !== volume.latestBacktrack()) return [];
  const hasEnded = rewind.epoch <= (volume.lastRecovery()?.epoch ?? FIRST_EPOCH);
  const { target, furthest } = rewind;
  return hasEnded ? [] : [{ kind: "backtrack", target, actual: recovered.vdl, furthest }];
}

/** The epoch of the latest backtrack, from the state of the metadata service. */
export const rewindEpoch = ({ context }: LocalState): number | undefined => context.rewind?.epoch;

/**
 * The lines of an archiver's steps, and the line of a restore.
 *
 * @module
 */
import {
  type ArchiverContext,
  type Part,
  restorableTimes,
  type RestoreContext,
  type Time,
  timeOf,
  type VolumeId,
} from "../../../model/protocol/mod.ts";
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import type { Step } from "./step.ts";

/** A time of the machines, in the microseconds of a trace. */
export const microsOf = (time: Time): bigint => 1000n * BigInt(time);

/** The name of a snapshot in a trace, where it must not be that of a volume. */
const nameOf = (snapshot: string) => `snapshot.${snapshot}`;

/** The line of a part that is stored. A base counts with its last chunk. */
export function archiveLines(part: Part): TraceEvent[] {
  const { pg } = part;
  if ("run" in part) return [{ kind: "archive", pg, upto: part.run.last }];
  return part.chunk.end === undefined ? [{ kind: "archive", pg, upto: part.upto }] : [];
}

/** A trace has one window, so the line names the times since the last gap, if there are any. */
export function restorableLines({ published }: ArchiverContext): TraceEvent[] {
  if (published === undefined) return [];
  const latest = timeOf(published.clock, published.latest.uptime);
  return restorableTimes({ ...published, lost: [] }, Infinity)
    .filter(({ from, to }) => from <= latest && latest <= to)
    .map(({ from }) => ({
      kind: "restorable",
      earliest: microsOf(from),
      latest: microsOf(latest),
    }));
}

/** The lines of the snapshots that an archiver has. */
export function snapshotLines({ snapshots }: ArchiverContext): EventOf<"snapshot">[] {
  return Object.entries(snapshots)
    .map(([name, { lsn }]) => ({ kind: "snapshot", name: nameOf(name), at: lsn }));
}

export function archiverLines({ event, old, now }: Step<ArchiverContext>): TraceEvent[] {
  const lacking = (one: ArchiverContext, other: ArchiverContext) =>
    snapshotLines(one).filter(({ name }) => !snapshotLines(other).some((it) => it.name === name));
  return [
    ...event.type === "stored" && "part" in event && now.batch?.parts !== old.batch?.parts
      ? archiveLines(event.part)
      : [],
    ...now.published !== old.published ? restorableLines(now) : [],
    ...lacking(now, old),
    ...lacking(old, now).map(({ name }) => ({ kind: "delete-volume", name }) as const),
  ];
}

/** The line of a restore that has found its mark. Its time is the one that it has reached. */
export function restoreLine(
  { order: { to }, mark, time }: RestoreContext,
  names: { readonly of: VolumeId; readonly as: VolumeId },
): TraceEvent {
  const target = to.snapshot === undefined
    ? { time: microsOf(Math.min(to.time ?? Infinity, time!)) }
    : { snapshot: nameOf(to.snapshot) };
  return { kind: "restore", ...names, at: mark!.lsn, ...target };
}

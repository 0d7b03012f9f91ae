/**
 * The backlog of a volume with backups: its states, each with its uptime, until the archiver has them.
 * The backtrack window stays below the backlog, and so no segment collects a log that the bucket lacks. A
 * pin would hold the log too, but it would also block backtracks. Derived from S18 §2.1.
 *
 * @module
 */
import { marksSince, type TimedMark } from "./archive.ts";
import { type MessageOf, senderOf } from "./messages.ts";
import { NO_LSN } from "./terms.ts";
import { send, update, type VolumeStep } from "./volume_state.ts";
import { type ClockRecord, uptimeOf, withMarkAt } from "./wall_clock.ts";

/** The rule behind each guard of the backlog. */
export const BACKLOG_GUARDS = {
  isArchived: "Only a log that is in the backup may be garbage-collected (S18 §2.1).",
};

/** The guards of the backlog. */
export const backlogGuards = {
  // Before a backtrack's target, the backlog is on another branch, which a lower LSN does not keep.
  isArchived: ({ context: { backlog = [] }, event }: VolumeStep) =>
    backlog.every(({ lsn, isTarget }, nth) =>
      (event as MessageOf<"narrowWindow">).point <= lsn && (nth === 0 || !isTarget)
    ),
};

/** Has neither a later mark nor the window overtaken a mark? Its time would look like a clock step. */
function isFreshMark({ context: { lastReading, keepFrom = NO_LSN }, event }: VolumeStep) {
  const { point, epoch, reading } = event as MessageOf<"mark">;
  return reading !== undefined && point >= keepFrom &&
    (epoch !== lastReading?.epoch || reading.serial > lastReading.serial);
}

/** The actions of the backlog. */
export const backlogActions = {
  // A mark that finds the volume unchanged only extends the record of the clock.
  stampMark: update((step) => {
    if (!isFreshMark(step)) return {};
    const { backlog = [], clock: earlier = [] } = step.context;
    const { point: lsn, groupEnds, epoch, reading } = step.event as MessageOf<"mark">;
    const isIdle = lsn === backlog.at(-1)?.lsn;
    const clock = withMarkAt(earlier, reading!.time, isIdle);
    const mark = { uptime: uptimeOf(clock), lsn, groupEnds: groupEnds! };
    const lastReading = { epoch, serial: reading!.serial };
    return { clock, lastReading, backlog: isIdle ? backlog : [...backlog, mark] };
  }),
  // No uptime lies between the last mark of a branch and the target, so each uptime has a mark.
  stampTarget: update(({ context: { backlog, clock, rewind } }) => {
    if (backlog === undefined) return {};
    const { target: lsn, groupEnds } = rewind!;
    const uptime = uptimeOf(clock!) + 1;
    const target = { uptime, lsn, groupEnds: groupEnds!, isTarget: true } as const;
    return {
      clock: clock!.with(-1, { ...clock!.at(-1)!, to: uptime }),
      backlog: [...untilNow(backlog, clock!), target],
    };
  }),
  dropArchived: update(({ context: { backlog }, event }) => {
    const { since } = event as MessageOf<"tellBacklog">;
    return backlog && backlog[0]!.uptime < since ? { backlog: marksSince(backlog, since) } : {};
  }),
  sendBacklog: send(({ context: { backlog = [], clock = [] }, event }) => [
    { type: "backlog", marks: untilNow(backlog, clock), clock, address: senderOf(event) },
  ]),
};

/** A backlog that repeats its last state with the present uptime, up to which that state has lasted. */
function untilNow(backlog: readonly TimedMark[], clock: ClockRecord): readonly TimedMark[] {
  const [last, uptime] = [backlog.at(-1), uptimeOf(clock)];
  if (last === undefined || last.uptime === uptime) return backlog;
  return [...backlog, { uptime, lsn: last.lsn, groupEnds: last.groupEnds }];
}

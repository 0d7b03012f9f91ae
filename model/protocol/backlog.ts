/**
 * The backlog of a volume with backups: its marks, each with a time, until the archiver has them. The
 * backtrack window stays below the backlog, and so no segment collects a log that the bucket lacks. A pin
 * would hold the log too, but it would also block backtracks. Derived from S18 §2.1.
 *
 * @module
 */
import { type MessageOf, senderOf } from "./messages.ts";
import { NO_LSN } from "./terms.ts";
import { send, update, type VolumeStep } from "./volume_state.ts";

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

/** The actions of the backlog. */
export const backlogActions = {
  // A clock may be set back, and a mark may be overtaken by a later one, or by the window.
  stampMark: update(({ context: { backlog = [], keepFrom = NO_LSN }, event }) => {
    const { point: lsn, groupEnds, time } = event as MessageOf<"mark">;
    const last = backlog.at(-1);
    if (time === undefined || lsn < keepFrom || lsn < (last?.lsn ?? NO_LSN)) return {};
    if (lsn === last?.lsn && time <= last.time) return {};
    const mark = { time: Math.max(time, (last?.time ?? 0) + 1), lsn, groupEnds: groupEnds! };
    return { backlog: [...backlog, mark] };
  }),
  // No time lies between the last mark of a branch and the target, so each time has a mark.
  stampTarget: update(({ context: { backlog, rewind } }) => {
    if (backlog === undefined) return {};
    const { target: lsn, groupEnds } = rewind!;
    const time = backlog.at(-1)!.time + 1;
    return { backlog: [...backlog, { time, lsn, groupEnds: groupEnds!, isTarget: true }] };
  }),
  dropArchived: update(({ context: { backlog }, event }) => {
    const { since } = event as MessageOf<"tellBacklog">;
    return backlog && backlog[0]!.time < since
      ? { backlog: backlog.filter(({ time }) => time >= since) }
      : {};
  }),
  sendBacklog: send(({ context: { backlog = [] }, event }) => [
    { type: "backlog", marks: backlog, address: senderOf(event) },
  ]),
};

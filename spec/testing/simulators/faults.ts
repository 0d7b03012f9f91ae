/**
 * The faults that can be planted in the simulators: each breaks one rule of the protocol.
 *
 * @module
 */

export type LogFault =
  | "early-ack" // A commit does not wait for the whole write quorum.
  | "lagging-leader" // Any voter wins, whatever its log.
  | "no-fence" // The voters keep following the old leader.
  | "failed-in-doubt" // A commit with an unknown outcome is reported as failed.
  | "empty-voter" // A server votes though it has lost its disk.
  | "members-jump" // The membership changes arbitrarily in one step.
  | "unclean-election" // A replica that is not in sync is elected.
  | "cut-to-watermark" // A follower of a new leader truncates to its high watermark.
  | "cold-join"; // A replica counts as in sync before it has caught up.

export const AURORA_FAULTS = [
  "early-ack", // The writer waits for one segment less than a write quorum.
  "own-record-only", // A commit waits for its own record, and not for VDL.
  "low-cut", // A recovery annuls the last complete record, too.
  "few-responders", // A recovery asks one segment of each group.
  "no-fence", // A recovery does not tell the segments its epoch.
  "many-lost-disks", // Disks are lost at any time, and a recovery trusts the empty segments.
  "counts-lost-disks", // The writer still counts the acks of a segment that has lost its disk.
  "undo-forwards", // Undo begins with the oldest change.
  "undo-skips", // Undo leaves out the oldest change.
  "undo-committed", // Committed transactions are rolled back, too.
  "stale-page", // A read misses the last change of its page.
  "high-read-point", // The replica reports a minimum read point above its read views.
] as const;

export type AuroraFault = typeof AURORA_FAULTS[number];

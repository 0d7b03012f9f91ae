/**
 * What a simulated run checks beside the invariants and the rules of the proof. No trace shows these.
 *
 * @module
 */

/** The statement of each property of the simulator, by its name. */
export const SIMULATED_PROPERTIES = {
  "progress": "Once all faults have ended, every volume finishes its changes, commits again, " +
    "serves every page, and can be cloned, backtracked, restored and garbage-collected.",
  "whole-pages": "A page that is read has exactly the records of the log up to its read point.",
  "whole-baselines": "A segment takes a baseline only once it has every page of it.",
  "cold-log-is-durable": "A record enters a cold log only once the VDL of a writer has reached it.",
  "changes-invalidate": "A replica tells its client of each record that its read point passes.",
  "lease-counts-from-request": "A replica serves for one lease after it has sent a request that " +
    "was answered, however late the answer arrives.",
  "members-get-hidden-records": "A member counts as caught up only once it has the hidden " +
    "records that a forward backtrack needs, and no truncation leaves a read quorum without one.",
  "whole-marks": "A mark has every commit that was acknowledged before the mark was asked for.",
  "marks-of-one-branch": "The marks that a volume offers lie on one branch of its log.",
  "right-writer": "A failover promotes one replica of the highest priority in a new epoch, and " +
    "the endpoints follow.",
  "time-is-evidence": "A restorable time has the state of that true time, unless no record can " +
    "reveal that the clock was wrong.",
  "evident-times-restore": "Each time within the retention is restorable if marks with a right " +
    "clock show its state. A wrong clock spoils no later time, and expires nothing.",
  "gc-waits-for-backup": "A segment collects only a log that the archiver has stored or given up.",
  "backlog-is-bounded": "No more marks hold back garbage collection than the limit allows.",
  "key-written-once": "An archiver writes no key twice.",
  "announced-is-whole": "Each time and each snapshot that a bucket offers has all its objects.",
  "losses-are-noticed":
    "After an audit, an archiver offers nothing that lacks an object. Only an " +
    "audit confirms a snapshot, and only if no object of it is damaged.",
  "confirmed-snapshots-stay":
    "A bucket lists a confirmed snapshot until the operator deletes it, " +
    "whatever a copy of the archiver does.",
  "opens-with-its-last-mark": "A volume whose disks are older than its metadata opens only if " +
    "they have its last mark.",
  "backup-is-kept": "An archiver leaves its backup, or reports a loss, only for a cause.",
  "harm-stays-local": "A lost or damaged object refuses only the restores that need it.",
  "exact-restore": "A restore goes to the mark that was asked for, and stays within the window.",
  "expiry-spares-restores": "Expiry deletes no object of a restore that is within its grace.",
} as const;

/** The name of a property of the simulator. */
export type SimulatedProperty = keyof typeof SIMULATED_PROPERTIES;

/** A property that does not hold, and what is wrong, in one sentence. */
export interface BrokenProperty {
  readonly property: SimulatedProperty;
  readonly why: string;
}

/**
 * What must be seen of backups.
 *
 * @module
 */
import { NO_LSN } from "../../model/basics.ts";
import type { RefutedClaim, WitnessDefinition } from "../witness.ts";

export const backupWitnesses: readonly WitnessDefinition[] = [
  {
    id: "restored-without-later-commits",
    summary: "A volume is restored to a time, and leaves out what its source committed since.",
    scopes: ["backup", "backup-retention"],
    on: "restore",
    seen: ({ backups }, event) =>
      event.time !== undefined &&
      backups.commitsAround(event.time).next !== undefined,
  },
  {
    id: "staging-behind-and-the-past-restorable",
    summary: "A latest restorable time is announced while a later commit is not staged yet.",
    scopes: ["backup", "backup-retention"],
    on: "restorable",
    seen: ({ backups, points }) => {
      const first = backups.firstUnstaged;
      return first !== undefined && first.lsn <= points.vdl;
    },
  },
  {
    id: "group-waits-for-another-to-be-staged",
    summary: "One group is fully staged while a lower record of another is not.",
    scopes: ["backup"],
    on: "restorable",
    seen: (view) => {
      const first = view.backups.firstUnstaged;
      return first !== undefined && view.config.groups.some(({ pg, members }) => {
        const end = view.log.chain(pg)?.end ?? NO_LSN;
        return end > first.lsn &&
          members.some(({ segment }) => view.segment(segment).staged >= end);
      });
    },
  },
  {
    id: "source-written-to-after-a-restore",
    summary: "The source goes on after a volume was restored from it.",
    scopes: ["backup", "backup-retention"],
    on: "write",
    seen: ({ volumes }) => volumes.restored("r1") !== undefined,
  },
  {
    id: "snapshot-outlives-the-retention",
    summary:
      "A volume is restored from a snapshot that is older than the earliest restorable time.",
    scopes: ["backup-retention"],
    on: "restore",
    seen: ({ backups }, event) =>
      event.snapshot !== undefined && event.at > NO_LSN &&
      event.at < (backups.commitsAround(backups.earliest ?? 0n).last?.lsn ?? NO_LSN),
  },
  {
    id: "restored-to-the-only-restorable-time",
    summary: "A volume is restored as soon as the log of its first moment is staged.",
    scopes: ["backup"],
    on: "restore",
    seen: ({ backups: { window } }, { time }) => time === 0n && window?.latest === time,
  },
  {
    id: "restored-to-the-end-of-a-longer-window",
    summary: "Several times are restorable, and a volume is restored to the latest of them.",
    scopes: ["backup"],
    on: "restore",
    seen: ({ backups: { window } }, { time }) =>
      time !== undefined && time === window?.latest && time > window.earliest!,
  },
  {
    id: "restored-over-a-whole-mini-transaction",
    summary: "A restore ends with the mini-transaction of several records that was written last.",
    scopes: ["backup"],
    on: "restore",
    seen: ({ backups, points }, { at }) => at === points.vdl && backups.isCpl(at - 1n) === false,
  },
  {
    id: "staged-log-collected-again",
    summary: "A segment collects its log, stages more, and collects that, too.",
    scopes: ["backup", "backup-retention"],
    on: "collect",
    seen: (view, { seg, upto }) => {
      const { collected } = view.segment(seg);
      return collected > NO_LSN && upto > collected;
    },
  },
];

export const refutedAboutBackups: readonly RefutedClaim[] = [
  {
    id: "what-was-acknowledged-can-be-restored",
    summary: "Backups are continuous, so a restore has every commit that was acknowledged.",
    claimedBy: "a first reading of what is said of continuous backup",
    instead: "Copies stage in the background: the latest restorable time lags behind, by minutes " +
      "(S17 §3.3, User Guide, LatestRestorableTime).",
    scope: "backup",
    path: ["db.creates", "db.writes"],
    holds: ({ backups, points }) => (backups.firstUnstaged?.lsn ?? points.vdl + 1n) > points.vdl,
  },
];

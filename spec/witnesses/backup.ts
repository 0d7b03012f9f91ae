/**
 * Witnesses of backups.
 *
 * @module
 */
import { NO_LSN } from "../../model/basics.ts";
import { RESTORED } from "../../model/mod.ts";
import { and, type Facts, given, not, some, type Truth } from "../monitor/mod.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

/** Whether the whole log is in the backup store. */
function isAllStaged({ log, past }: Facts): Truth {
  return given(log.tip(), (tip) => past.isBackedUp(tip));
}

export const backupWitnesses: readonly WitnessDefinition[] = [
  {
    id: "restored-without-later-commits",
    summary: "A volume is restored to a time, and leaves out what its source committed since.",
    scopes: ["backup", "backup-retention"],
    on: "restore",
    seen: ({ log, times }, { time }) =>
      time !== undefined &&
      given(
        log.tip(),
        (tip) => given(times.latestCommit(tip), (last) => !!last && last.write.time! > time),
      ),
  },
  {
    id: "staging-behind-and-the-past-restorable",
    summary: "A latest restorable time is announced while a later commit is not staged yet.",
    scopes: ["backup", "backup-retention"],
    on: "restorable",
    seen: (facts) => not(isAllStaged(facts)),
  },
  {
    id: "group-waits-for-another-to-be-staged",
    summary: "One group is fully staged while a lower record of another is not.",
    scopes: ["backup"],
    on: "archive",
    seen: ({ groups, log, past }) =>
      given(
        log.tip(),
        (tip) =>
          some(
            groups.names(),
            (pg) =>
              given(
                log.lastOfGroup(pg, tip),
                (last) => !!last && and(past.isStaged(pg, last), not(past.isBackedUp(last))),
              ),
          ),
      ),
  },
  {
    id: "source-written-to-after-a-restore",
    summary: "The source goes on after a volume was restored from it.",
    scopes: ["backup", "backup-retention"],
    on: "write",
    seen: ({ catalog }) => given(catalog.volumeNamed(RESTORED), Boolean),
  },
  {
    id: "snapshot-outlives-the-retention",
    summary:
      "A volume is restored from a snapshot that is older than the earliest restorable time.",
    scopes: ["backup-retention"],
    on: "restore",
    seen: ({ past }, { snapshot, at }) =>
      snapshot !== undefined && at > NO_LSN &&
      given(past.restorable(), (window) => given(window?.from, (from) => !!from && at < from.lsn)),
  },
  {
    id: "restored-to-the-only-restorable-time",
    summary: "A volume is restored as soon as the log of its first moment is staged.",
    scopes: ["backup"],
    on: "restore",
    seen: ({ past }, { time }) =>
      time !== undefined &&
      given(past.restorable(), (window) => window?.earliest === time && window.latest === time),
  },
  {
    id: "restored-to-the-end-of-a-longer-window",
    summary: "Several times are restorable, and a volume is restored to the latest of them.",
    scopes: ["backup"],
    on: "restore",
    seen: ({ past }, { time }) =>
      time !== undefined &&
      given(past.restorable(), (window) => time === window?.latest && time > window.earliest!),
  },
  {
    id: "restored-over-a-whole-mini-transaction",
    summary: "A restore ends with the mini-transaction of several records that was written last.",
    scopes: ["backup"],
    on: "restore",
    seen: ({ log, promises }, { at }) =>
      at > NO_LSN && at === promises.lastVdl?.lsn && not(log.isCpl(log.position(at - 1n))),
  },
  {
    id: "staged-log-collected-again",
    summary: "A segment collects its log, stages more, and collects that, too.",
    scopes: ["backup", "backup-retention"],
    on: "collect",
    seen: (facts, { seg, upto }) =>
      given(facts.blocks(seg).collected(), (point) => !!point && upto > point.lsn),
  },
];

export const refutedAboutBackups: readonly RefutedClaim[] = [
  {
    id: "what-was-acknowledged-can-be-restored",
    summary: "Backups are continuous, so a restore has every commit that was acknowledged.",
    claimedBy: "a first reading of what is said of continuous backup",
    instead:
      "The log is staged in the background: the latest restorable time lags behind, by minutes " +
      "(S17 §3.3, User Guide, LatestRestorableTime).",
    scope: "backup",
    path: ["source.creates", "writer.allocates", "p1.stores.1"],
    holds: ({ past, promises: { lastVdl } }) => lastVdl === undefined || past.isBackedUp(lastVdl),
  },
];

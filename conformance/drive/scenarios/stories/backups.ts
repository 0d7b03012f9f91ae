/**
 * The stories of backups, and of work that must change nothing. Each story tries every kind of backup
 * with every variant. Every run ends by restoring all marks, so the schedules omit that.
 *
 * @module
 */
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Scenario, story } from "../scenario.ts";
import { parseSchedule } from "../../steps/mod.ts";

const [, ORDER, , BACKTRACK, CLONES] = MECHANISMS;

const EACH = { triesEachVariant: true };

/** The number of bulk transactions whose data, about 11 MB, outgrows the default cache of most stores. */
const OUTGROWING = 64;

/** Work that is undone reaches the disk only if it does not fit into memory. */
const MAINTENANCE_OF_MUCH_DATA = story(
  "maintenance-of-much-data",
  [ORDER],
  "Maintenance and rolled-back work change nothing, even if the data exceeds the store's cache.",
  "maintain v1 all; commit 2",
  EACH,
);

export const OF_BACKUPS: readonly Scenario[] = [
  story(
    "marks-across-a-backtrack",
    [BACKTRACK],
    "Marks are set on two histories that differ only by their values, and each mark restores its own history.",
    "clients 0; bulk-insert 48; commit 5; mark v1 m1; commit 8; bulk-insert 16; mark v1 m2; " +
      "backtrack v1 m1; commit 8; bulk-insert 16; mark v1 m3; commit 3",
    EACH,
  ),
  // A backup that finds all changes still in the log copies that log, and compares no pages or files.
  // Both histories begin with a backtrack, so that a store gives their files the same numbers.
  story(
    "flushed-marks-across-a-backtrack",
    [BACKTRACK],
    "Marks keep their own history, even after clean restarts have moved the data out of the log.",
    "clients 0; bulk-insert 48; commit 5; close all; heal all; mark v1 m1; backtrack v1 m1; " +
      "commit 8; bulk-insert 16; close all; heal all; mark v1 m2; backtrack v1 m1; " +
      "commit 8; bulk-insert 16; close all; heal all; mark v1 m3; commit 3",
    EACH,
  ),
  story(
    "marks-across-a-bulk-delete",
    [BACKTRACK],
    "Keys are deleted in bulk between two marks. The first mark keeps them, and the second does not.",
    "clients 0; bulk-insert 64; mark v1 m1; bulk-delete; mark v1 m2; bulk-insert 16; mark v1 m3",
    EACH,
  ),
  story(
    "marks-outlive-expiry",
    [BACKTRACK],
    "The expiry of an older or a newer mark leaves the other marks intact.",
    "clients 0; bulk-insert 32; mark v1 m1; commit 5; mark v1 m2; bulk-insert 16; mark v1 m3; " +
      "expire v1 m1; expire v1 m3; commit 5; mark v1 m4",
    EACH,
  ),
  story(
    "marks-of-a-detached-clone",
    [BACKTRACK, CLONES],
    "A mark of a clone keeps the source's data through maintenance, and the deletion of the source.",
    "clients 0; bulk-insert 32; clone v1 v2; mark v2 m1; commit 5; maintain v2 all; delete v1; " +
      "commit 2",
    EACH,
  ),
  story(
    "commits-after-a-backtrack-crash",
    [BACKTRACK],
    "The commits after a backtrack survive a crash, with no clean restart before it.",
    "clients 0; bulk-insert 32; mark v1 m1; commit 5; backtrack v1 m1; commit 5; crash all",
    EACH,
  ),
  story(
    "bulk-delete-then-crash",
    [ORDER],
    "Keys that are deleted in bulk stay deleted through a crash, and can be written again.",
    "bulk-insert 64; commit 5; bulk-delete; crash all; heal all; commit 20",
    EACH,
  ),
  story(
    "close-after-recovery",
    [ORDER],
    "A store that has recovered from a crash is closed before anything reads or writes it.",
    "clients 0; commit 8; close all; heal all; commit 8; crash all; heal all; close all; heal all",
    EACH,
  ),
  story(
    "close-then-power-cut",
    [ORDER],
    "All nodes lose power as soon as the store has closed under load, and nothing is lost.",
    "commit 10; close all; cut-power all",
    EACH,
  ),
  {
    ...MAINTENANCE_OF_MUCH_DATA,
    plans(store, budget) {
      const plans = MAINTENANCE_OF_MUCH_DATA.plans(store, budget);
      if (typeof plans === "string") return plans;
      const start = parseSchedule(`clients 0; bulk-insert ${OUTGROWING * store.transactionSize}`);
      return plans.map((plan) => ({ ...plan, steps: [...start, ...plan.steps] }));
    },
  },
];

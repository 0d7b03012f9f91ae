/**
 * The table of the steps of `drive`. A subject is one file of this folder.
 *
 * @module
 */
import { LOAD } from "./load.ts";
import { SLOW_DISKS } from "./slow_disks.ts";
import { FEEDS } from "./feeds.ts";
import { CLONES_AND_DELETIONS } from "./clones.ts";
import { LATE_MESSAGES } from "./messages.ts";
import { MAINTENANCE } from "./maintenance.ts";
import { MEMBERS } from "./members.ts";
import { CONNECTIONS } from "./connections.ts";
import { HELD_TRANSACTIONS } from "./held.ts";
import { TRIMMED_LOGS } from "./trimmed_logs.ts";
import { FAILOVERS } from "./failovers.ts";
import { INTERRUPTIONS } from "./during.ts";
import { POWER_CUTS } from "./power_cuts.ts";
import { DISK_FAULTS } from "./disk_faults.ts";
import { BACKTRACKS } from "./backtracks.ts";
import { NODE_FAULTS } from "./node_faults.ts";
import { ARCHIVES } from "./archives.ts";
import { StepTable } from "./table.ts";
import { CLOCKS } from "./clocks.ts";
import { VERSIONS } from "./versions.ts";
import { FORCED_RECOVERIES } from "./forced_recoveries.ts";
import { PARTITIONS } from "./partitions.ts";

/** The subjects, in the order of reports. A story is in the group of its last action in this order. */
export const STEPS: StepTable = new StepTable([
  LOAD,
  MAINTENANCE,
  NODE_FAULTS,
  PARTITIONS,
  LATE_MESSAGES,
  POWER_CUTS,
  DISK_FAULTS,
  SLOW_DISKS,
  FAILOVERS,
  BACKTRACKS,
  CLONES_AND_DELETIONS,
  CONNECTIONS,
  MEMBERS,
  INTERRUPTIONS,
  TRIMMED_LOGS,
  FEEDS,
  ARCHIVES,
  HELD_TRANSACTIONS,
  CLOCKS,
  VERSIONS,
  FORCED_RECOVERIES,
]);

export const {
  actionOf,
  actionsIn,
  parseSchedule,
  parseStep,
  supportedSteps,
  whyUnavailable,
  whyUnsupported,
} = STEPS;

/**
 * A disk that is slow, and does not fail. A quorum exists to hide such a node. Source: Verbitski et
 * al., SIGMOD 2017, section 2.3.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

/** The delay of each sync. No client waits that long. Unit: timeouts of a client. */
export const SYNC_DELAY = 3;

export const slowSync: Fault = {
  name: "slow-sync",
  title: "slow disk",
  summary: "Each sync takes three times a client's timeout, and succeeds.",
  group: "slow-disks",
  effect: "absence",
  // No store claims to hide a slow writer.
  effectOnWriter: "disk",
  isOnDisk: true,
  needs: "gate",
  inject: ({ machine, timeout }) => machine.gate!.delaySyncs(SYNC_DELAY * timeout),
  heal: ({ machine }) => machine.gate!.delaySyncs(0),
};

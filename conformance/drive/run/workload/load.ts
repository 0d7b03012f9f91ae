/**
 * The load of a run: how many clients work, how fast, and what they send.
 *
 * @module
 */
import type { Store } from "../../api/adapter.ts";

/** The most transactions on a volume in one timeout period, so that a fast store's history stays small. */
const ALLOWANCE = 100;

/** The first pace of roaming clients, which is fast enough to time a takeover. Unit: timeouts. */
const FIRST_PACE = 0.04;

/** What the clients do at present. A step of the schedule replaces this value with another. */
export interface Load {
  /** The number of clients that work on each volume. */
  readonly clients: number;
  /** The most transactions that may begin on a volume in one timeout period. */
  readonly allowance: number;
  /** The mean time between the transactions of a client, once the clients roam. Unit: milliseconds. */
  readonly pace: number;
  /** The usual transaction. One of `crossReads` writes one key, and reads the other keys. */
  readonly transactions: "mixed" | "crossReads";
  /** True if the client that stays with a node only reads. */
  readonly isPinnedReadOnly: boolean;
  /** True if the clients of the volumes send only small writes, to fill the store's log. */
  readonly isFilling: boolean;
}

/** The load with which a run begins. */
export function firstLoad(clients: number, { timeoutSeconds }: Store): Load {
  return {
    clients,
    allowance: ALLOWANCE,
    pace: FIRST_PACE * timeoutSeconds * 1000,
    transactions: "mixed",
    isPinnedReadOnly: false,
    isFilling: false,
  };
}

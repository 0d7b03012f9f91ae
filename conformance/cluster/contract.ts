/**
 * The rules that no machine can keep, and that a host therefore must. `README.md` lists the whole
 * contract. The rules here are values, so that a mutant can replace one, as it does a machine's.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import {
  type ClockReading,
  type Lsn,
  NEW_SEGMENT,
  type SegmentContext,
} from "../../model/protocol/mod.ts";

/** The rules of a host. */
export interface HostContract {
  /** Ends a turn. No message leaves before the steps that caused it are on the disk. */
  endTurn(turn: { sync(): void; send(): void }): void;
  /** By the id of a machine, the fields that need not be saved, as they are after a restart. */
  readonly volatile: Readonly<Record<string, object>>;
  /** The sum that a row is stored with, and checked by. `label` says where the row belongs. */
  checksumOf(label: string, bytes: Uint8Array): number;
  /** The last record that a run of gossip claims, if its message has bytes only up to `packed`. */
  endOfRun(ends: { readonly wanted: Lsn; readonly packed: Lsn }): Lsn;
  /** Ends a baseline, which has no empty pages. So the segment's other pages are outdated. */
  endBaseline(pages: { emptyOthers(): void }): void;
  /**
   * The time of a writer's last mark before a backtrack. That annuls the commits in flight, so the log has
   * ended at VDL until now, and not only until the first of them.
   */
  dateSeal(readings: { atVdl(): ClockReading; now(): ClockReading }): ClockReading;
}

/** The correct rules. */
export const HOST_CONTRACT: HostContract = {
  endTurn({ sync, send }) {
    sync();
    send();
  },
  volatile: {
    // A segment's messages in flight, whom it polls, and how far it has built.
    segment: {
      sentAcks: [],
      sentRecords: [],
      polled: NEW_SEGMENT.polled,
      source: undefined,
      applied: [],
      staged: NEW_SEGMENT.staged,
    } satisfies Partial<SegmentContext>,
    // Who has answered a failure detector in the present round.
    controlPlane: { silent: {} },
    failover: { isHeard: true },
  },
  // For some empty arrays, Node.js returns 0 in place of the sum so far.
  checksumOf: (label, bytes) => bytes.length === 0 ? crc32(label) : crc32(bytes, crc32(label)),
  endOfRun: ({ packed }) => packed,
  endBaseline: ({ emptyOthers }) => emptyOthers(),
  dateSeal: ({ now }) => now(),
};

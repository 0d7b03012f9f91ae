/**
 * The picture of a cluster at one moment, as plain data.
 *
 * @module
 */

/** The ids of the two nodes that every cluster has. Disks and instances have ids of their own. */
export const [CLIENTS, METADATA] = ["clients", "metadata"];

/** A cluster at one moment. */
export interface Stage {
  /** The latest commits, oldest first. */
  readonly commits: readonly Commit[];
  readonly instances: readonly Instance[];
  readonly disks: readonly Disk[];
  /** The latest records, parents first. They form a tree. */
  readonly log: readonly LogEntry[];
  /** The messages that are sent and have not arrived. */
  readonly waiting: readonly Message[];
  /** What a client has just read, in words. */
  readonly read?: string | undefined;
}

/** A record, wherever it is drawn. */
export interface Tile {
  /** Its transaction, or else its LSN. */
  readonly label: string;
  /** Records of one transaction have the same number, and so the same colour. */
  readonly hue: number;
}

export interface Commit extends Tile {
  /** The volume that it was sent to; empty where there is only one. */
  readonly volume: string;
  readonly state: "waits" | "committed" | "failed" | "no answer" | "lost" | "undone";
  /** While it waits: the acknowledgements that its writer has, and those that a quorum needs. */
  readonly acks?: readonly [have: number, needed: number] | undefined;
}

/** A database server. */
export interface Instance {
  readonly id: string;
  readonly name: string;
  readonly role: "writer" | "recovery" | "replica" | "stopped";
  /** What else is to be said of it, such as its epoch. */
  readonly note: string;
}

/** A storage node, with its segment of each volume. */
export interface Disk {
  readonly id: string;
  /** Its availability zone; empty where none is known. */
  readonly zone: string;
  readonly group: string;
  readonly state: "up" | "down" | "destroyed";
  readonly note: string;
  readonly strips: readonly { readonly volume: string; readonly cells: readonly Cell[] }[];
}

/** What a segment has of one record. A hole lies below a stored record; a stale one is annulled. */
export interface Cell extends Tile {
  readonly state: "stored" | "missing" | "hole" | "stale";
  /** True up to the segment's complete LSN (SCL), as the segment itself reckons it. */
  readonly isComplete: boolean;
  /** True where a clone points at the record of its source, and has no copy of its own. */
  readonly isShared?: boolean;
}

export interface LogEntry extends Tile {
  readonly lsn: string;
  /** The index of the record before it; -1 if that is not shown. */
  readonly parent: number;
  readonly state: "pending" | "durable" | "annulled" | "undone" | "lost";
  /** The volumes whose logs end here, where there are several. */
  readonly tips: readonly string[];
}

export interface Message {
  /** The same from its sending to its arrival. */
  readonly id: string;
  /** The ids of its sender and of its receiver. */
  readonly from: string;
  readonly to: string;
  readonly label: string;
  /** The colour of the record that it carries. */
  readonly hue?: number | undefined;
  /** True for housekeeping, which is drawn without its label. */
  readonly isRoutine?: boolean;
  /** Absent if its receiver takes it, or if it still waits. */
  readonly fate?: "refused" | "lost" | undefined;
  /** The move by which a waiting message arrives. */
  readonly move?: string;
}

/** Some messages travel at the same time, and then the picture changes. */
export interface Beat {
  readonly messages: readonly Message[];
  readonly stage: Stage;
}

/** A cluster of which nothing is known yet. */
export const EMPTY_STAGE: Stage = { commits: [], instances: [], disks: [], log: [], waiting: [] };

/** How many of each are drawn: the latest. */
export const SHOWN = { commits: 4, cells: 4, records: 10 };

/** The cells of one segment, given for each record whether it is held and whether it is in the log. */
export function cellsOf(
  records: readonly (Omit<Cell, "state"> & { isHeld: boolean; isLive: boolean })[],
): Cell[] {
  const lastHeld = records.findLastIndex(({ isHeld, isLive }) => isHeld && isLive);
  return records.flatMap(({ isHeld, isLive, ...cell }, nth): Cell[] => {
    if (!isLive) return isHeld ? [{ ...cell, state: "stale", isComplete: false }] : [];
    return [{ ...cell, state: isHeld ? "stored" : nth < lastHeld ? "hole" : "missing" }];
  }).slice(-SHOWN.cells);
}

/** The commits to draw: the latest, and before them the first that is lost. */
export function latestOf(commits: readonly Commit[]): Commit[] {
  const lost = commits.slice(0, -SHOWN.commits).find(({ state }) => state === "lost");
  return [...lost ? [lost] : [], ...commits.slice(-SHOWN.commits)];
}

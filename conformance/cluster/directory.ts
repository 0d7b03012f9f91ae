/**
 * What the processes of a cluster tell each other besides the messages of the machines. The control
 * plane publishes a directory of where each actor runs, and every other process reports what it runs.
 *
 * @module
 */
import {
  type Epoch,
  type Group,
  type Lsn,
  type PgId,
  type Placement,
  type Restorable,
  type SegmentId,
  sixCopies,
  type VolumeId,
  type VolumeLayout,
  type WriterConfig,
} from "../../model/protocol/mod.ts";
import type { Endpoint } from "./net/network.ts";

/** The protection groups of a volume. */
export const LAYOUT: VolumeLayout = { groups: { p1: sixCopies, p2: sixCopies } };

/** The names of the groups. */
export const GROUPS: readonly PgId[] = Object.keys(LAYOUT.groups);

/** The storage nodes of a new cluster. A node's name begins with the letter of its AZ. */
export const FIRST_NODES: readonly string[] = ["a1", "a2", "b1", "b2", "c1", "c2"];

/** The name of the control plane's process. */
export const CONTROL = "control";

/** The sizes with which a cluster runs. A simulation draws small ones, so that little data reaches them. */
export interface ClusterLimits {
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  /** About the most pages in one record, in one message, and in one step of a disk's own work. */
  readonly stepPages: number;
  /** The most pages in one cache of an instance. */
  readonly cachePages: number;
}

/** The limits of a real cluster. A step has 512 KiB, and a cache 32 MiB. */
export const CLUSTER_LIMITS: ClusterLimits = { lal: 1024n, stepPages: 128, cachePages: 8192 };

/** How long a replica serves without an answer from the control plane. Unit: milliseconds. */
export const LEASE_MS = 2000;

/** The AZ of a node or of a segment. */
export const azOf = (name: string): string => name[0]!.toUpperCase();

/** The group that stores a page. */
export const groupOfPage = (page: number): PgId => GROUPS[page % GROUPS.length]!;

/** The placement of every segment that there may ever be. It follows from the segment's name. */
export const PLACEMENT: Placement = new Proxy(
  {},
  { get: (_, segment: string) => ({ segment, az: azOf(segment), kind: "full", shape: sixCopies }) },
);

/** The configuration of the writers and recoveries of a volume that was created with some groups. */
export function configOf(groups: Readonly<Record<PgId, Group>>, lal: Lsn): WriterConfig {
  return { groups, lal, placement: PLACEMENT, hasColdLog: true, workload: [] };
}

/** A process that has reported. */
export interface KnownProcess {
  readonly endpoint: Endpoint;
  /** Where an instance takes SQL. Absent for a storage node. */
  readonly sql?: Endpoint;
  /** Names the disk of a storage node, or this start of an instance. No name is used twice. */
  readonly life: string;
}

/** Where an actor runs. */
export interface ActorPlace {
  readonly process: string;
  readonly life: string;
}

/** Where a segment runs. */
export interface SegmentPlace extends ActorPlace {
  readonly pg: PgId;
  /** For a newcomer, the highest SCL that its group had before it. Only the status uses that. */
  readonly fillsTo?: Lsn;
  /** The membership epoch of the `discard` that was sent to the segment, whose node may be down. */
  discardedIn?: Epoch;
}

/** Where a writer and its recovery, or a replica, run. */
export interface InstancePlace extends ActorPlace {
  /** The version of the directory that has first listed the actor. */
  readonly since: number;
  /** The volume epoch of a writer. Absent for a replica. */
  readonly epoch?: Epoch;
}

/** Where the backups of a volume are. */
export interface BackupPlace {
  /** A folder, or `s3://BUCKET/PREFIX`. */
  readonly bucket: string;
  /** The folder of the volume's backups in that bucket. */
  readonly name: string;
  /** What a backup of version 1 offers. A survey takes longer than a restore waits for an answer. */
  readonly surveyed?: Restorable;
}

/** The actors of a volume that run outside the control plane. */
export interface VolumeEntry {
  /** The name that clients use. It may be used again, unlike the volume's id. */
  readonly name: string;
  /** The groups with which the volume was created. Empty for a clone without a fork point. */
  groups: Readonly<Record<PgId, Group>>;
  readonly segments: Record<SegmentId, SegmentPlace>;
  readonly instances: Record<string, InstancePlace>;
  /** True until the control plane has heard that a backtrack is done. The volume takes no SQL. */
  isBacktracking?: boolean;
  /** The backups from which the volume is made, if it is restored. */
  readonly restoredFrom?: BackupPlace;
}

/** All processes and volumes. Only the control plane changes it. */
export interface Directory {
  version: number;
  readonly members: Record<string, KnownProcess>;
  readonly volumes: Record<VolumeId, VolumeEntry>;
}

/** What a process says of one of its actors. */
export interface ActorReport {
  readonly volume: VolumeId;
  readonly actor: string;
  /** True if the actor serves: a segment that is not retired, or an instance that takes SQL. */
  readonly isReady: boolean;
  /** The SCL of a segment, or the VDL of an instance. */
  readonly lsn: Lsn;
  /** The GC point of a segment. */
  readonly collected?: Lsn;
  /** The pages below this one are copied, from a segment that takes a baseline. */
  readonly copied?: number;
  /** The size of the volume, from a writer. Unit: pages. */
  readonly pages?: number;
  /** The PGCL of each group, from a writer. */
  readonly pgcl?: Readonly<Record<PgId, Lsn>>;
  /** The mark that a writer's recovery has not found on the disks. The volume then stays closed. */
  readonly missingMark?: Lsn;
}

/** The sign of life of a process. */
export interface Heartbeat extends KnownProcess {
  readonly name: string;
  /** The version of the directory that the process has followed. */
  readonly version: number;
  readonly actors: readonly ActorReport[];
}

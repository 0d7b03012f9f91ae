/**
 * The bounds that make a system finite: its components, its workload, its faults, and which steps
 * are merged.
 *
 * @module
 */
import type { ClusterConfig, CustomEndpoint } from "../protocol/failover_candidates.ts";
import type { FaultBudget } from "./faults.ts";
import type { Replacement } from "../protocol/quorum.ts";
import { threeCopies, type VolumeLayout } from "../protocol/layout.ts";
import type { AzId, Epoch, InstanceId, Lsn, PageId, PgId, SegmentId } from "../protocol/terms.ts";
import type { WorkloadRecord } from "../protocol/writer_state.ts";

export interface Bounds {
  /** The groups of the volume. */
  readonly volume: VolumeLayout;
  /** The writer's workload: mini-transactions, each a list of records. */
  readonly workload: readonly (readonly WorkloadRecord[])[];
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: Lsn;
  /** The maximum number of AZs and segments that may be down at once. */
  readonly faults: FaultBudget;
  /**
   * Lists of segments whose disks are permanently destroyed, each list at once and at any moment.
   * Changes of members and recoveries begin only after the first list. Default: no disk is lost.
   */
  readonly destroyed?: readonly (readonly SegmentId[])[];
  /**
   * If set, changes of members wait for no loss, and disks are destroyed only before they enter this
   * membership epoch. A later loss is one for the members of that epoch to tolerate.
   */
  readonly destroyedBefore?: Epoch;
  /** Whether the nodes of destroyed disks may return with empty disks. Default: no. */
  readonly emptyDisks?: true;
  /** Segments that never respond, and so add no states. Default: none. */
  readonly silent?: readonly SegmentId[];
  /**
   * For each record of the first writer, the segments that do not get it, unless a recovery writes it
   * back. They take part in all else. Default: none.
   */
  readonly unreached?: readonly (readonly SegmentId[])[];
  /**
   * Moves to exclude, each given by a prefix of its name: `b1.stores` covers `b1.stores.1` and
   * `b1.stores.2`. Results do not cover behaviours that contain an excluded move.
   */
  readonly leftOut?: readonly string[];
  /**
   * `merged`: a segment receives, persists and sorts a record in one step. `apart`: the segment
   * takes three steps, and may crash between them.
   */
  readonly steps: "merged" | "apart";
  /**
   * Whether records are coalesced into blocks, staged and garbage-collected. `paired`: a segment
   * coalesces and stages all its records in one step. `merged`: a segment does all three in one
   * step, as soon as garbage collection is allowed.
   */
  readonly background: boolean | "paired" | "merged";
  /** Whether segments have cold logs, and the writer trims its log. Default: no. */
  readonly hasColdLog?: true;
  /**
   * Enables recovery of the volume, possibly while the old writer is alive. Default: no recovery.
   */
  readonly recovery?: RecoveryBounds;
  /** The instances that share the volume, for exploring failover. Default: one unnamed instance. */
  readonly cluster?: ClusterBounds;
  /** Replicas that follow the writer and read. Default: none. */
  readonly replicas?: ReplicaBounds;
  /** Enables reads on the writer instance. Default: the writer does not read. */
  readonly reads?: ReadBounds;
  /** The maximum number of segments with a damaged block at once. Default: none. */
  readonly damage?: number;
  /** Enables membership changes in the first group. Default: members never change. */
  readonly membership?: MembershipBounds;
}

/** How many replicas there are, and what they read. */
export interface ReplicaBounds {
  readonly count: number;
  /** The pages that the replicas read. */
  readonly pages: readonly PageId[];
  /** The number of read views that each replica may open. */
  readonly views: number;
  /** Whether replicas may crash and restart. */
  readonly crash: boolean;
}

/** Limits on the reads of the writer instance. */
export interface ReadBounds {
  /** The pages, each with its group. */
  readonly pages: Readonly<Record<PageId, PgId>>;
}

/** How the members of a group may change. */
export interface MembershipBounds {
  /** The segments that may be suspected of failure, each with its replacement. */
  readonly replacements: readonly Replacement[];
  /** The repairs that may be tried. Each repair replaces all segments outside one read quorum. */
  readonly repairs?: readonly (readonly Replacement[])[];
  /** The AZ that may be removed from the group after a long outage. */
  readonly az?: AzId;
  /** The maximum number of transitions. Each transition starts a membership epoch. */
  readonly transitions: number;
  /**
   * `apart`: a transition reaches the segments one by one, and reaches the writer when a write is
   * rejected. `merged`: a transition reaches the writer and all running segments at once, with no
   * older reply in flight.
   */
  readonly steps: "merged" | "apart";
  /** Whether a membership change may be reversed before completion. */
  readonly reversals: boolean;
  /** Whether a reversal may also replace a proposal that is not yet adopted. Default: no. */
  readonly revisions?: true;
  /**
   * Whether a segment that is not a member may be discarded. `late`: the request may reach the
   * segment at any later moment.
   */
  readonly discards: boolean | "late";
}

/** Limits on recoveries. */
export interface RecoveryBounds {
  /** The maximum number of recovery attempts. Every attempt except the last may crash. */
  readonly attempts: number;
  /**
   * Whether the old writer runs until the new writer opens. The old writer's messages may arrive in
   * either case.
   */
  readonly writer: "alive" | "dead";
  /** The workload of the writer that opens after the recovery. */
  readonly workload: readonly (readonly WorkloadRecord[])[];
  /** Segments that no request of a recovery reaches. */
  readonly absent?: readonly SegmentId[];
  /** For each recovery attempt, the segments that the attempt's requests do not reach. */
  readonly missedBy?: readonly (readonly SegmentId[])[];
  /** If set, the first recovery may be a backtrack to this LSN, once VDL has reached the LSN. */
  readonly backtrackTo?: Lsn;
  /** The targets of the forward backtracks that may follow, in order, if VDL had reached them. */
  readonly forwardTo?: readonly Lsn[];
  /** The LSNs at which the first writer may let the backtrack window start. Default: none. */
  readonly windowStarts?: readonly Lsn[];
}

/** The instances of a cluster, and the faults and changes that may affect them. */
export interface ClusterBounds extends ClusterConfig {
  /** How many readers may be unreachable at once before the failover. */
  readonly readersLost: number;
  /** The promotion tier changes that may be requested. */
  readonly retiers: readonly { readonly instance: InstanceId; readonly tier: number }[];
  /**
   * If true, one replica's cache mirrors the writer's cache, and all other replica caches are
   * empty.
   */
  readonly managesCaches?: true;
  /**
   * If set, every instance but that of the last recovery reaches only these segments, and is lost only
   * when its watchdog reports it.
   */
  readonly cutOffBut?: readonly SegmentId[];
}

/** Two commits on three segments, without faults. Most scopes are variations of these bounds. */
export const tiny: Bounds = {
  volume: { groups: { p1: threeCopies } },
  workload: [[{ pg: "p1", commits: "T1" }], [{ pg: "p1", commits: "T2" }]],
  lal: 10n,
  faults: { azs: 0, copies: 0 },
  steps: "merged",
  background: false,
};

/** A workload of one transaction that consists only of its commit record. */
export const ONE_COMMIT: Bounds["workload"] = [[{ pg: "p1", commits: "T1" }]];

/** A single recovery after the writer has died, with no writes afterwards. */
export const ONCE: RecoveryBounds = { attempts: 1, writer: "dead", workload: [] };

/** Every replacement of a segment that the bounds allow, alone or in a repair. */
export function replacementsIn({ membership }: Bounds): Replacement[] {
  return [...membership?.replacements ?? [], ...membership?.repairs?.flat() ?? []];
}

/** Do the bounds exclude the move with a name? */
export function isLeftOut({ leftOut = [] }: Bounds, name: string): boolean {
  return leftOut.some((words) => `${name}.`.startsWith(`${words}.`));
}

/** Describes the bounds in one line, for printing with results. */
export function describeBounds(bounds: Bounds): string {
  const { volume, workload, lal, faults, steps, background, recovery, cluster } = bounds;
  const { replicas, reads, damage, membership, silent, destroyed, leftOut } = bounds;
  const groups = Object.entries(volume.groups).map(([pg, shape]) => `${pg} (${shape.summary})`);
  const records = workload.flat().length;
  return [
    `group ${groups.join(", ")}`,
    `${records} record${records === 1 ? "" : "s"} in ${workload.length} MTR`,
    `LAL ${lal}`,
    faults.azs + faults.copies === 0
      ? "no faults"
      : `down at once: ${faults.azs} AZ and ${faults.copies} copy besides`,
    ...(destroyed ?? []).map((disks) => `the disks of ${disks.join(", ")} are destroyed`),
    ...bounds.destroyedBefore ? [`only before they enter epoch ${bounds.destroyedBefore}`] : [],
    ...bounds.emptyDisks ? ["their nodes may return with empty disks"] : [],
    ...silent ? [`nothing is heard of ${silent.join(" and ")}`] : [],
    ...bounds.unreached ? [`the records miss ${describeEach(bounds.unreached)}`] : [],
    steps === "merged"
      ? "receive, persist and sort in one step"
      : "receive, persist and sort step by step",
    ...background ? [`with ${BACKGROUND_TEXT[background === true ? "true" : background]}`] : [],
    ...bounds.hasColdLog ? ["with cold logs"] : [],
    ...recovery ? [describeRecovery(recovery)] : [],
    ...cluster ? [describeCluster(cluster)] : [],
    ...replicas ? [describeReplicas(replicas)] : [],
    ...reads ? [`reads of ${Object.keys(reads.pages).join(", ") || "no page"}`] : [],
    ...damage ? [`${damage} damaged block${damage === 1 ? "" : "s"} at once`] : [],
    ...membership ? [describeMembership(membership)] : [],
    ...leftOut ? [`without the moves ${leftOut.join(", ")}`] : [],
  ].join("; ");
}

const describeEach = (lists: readonly (readonly SegmentId[])[]) =>
  lists.map((each) => each.join(" and ")).join(", then ");

function describeRecovery(bounds: RecoveryBounds): string {
  const { attempts, writer, workload, absent, missedBy } = bounds;
  const recoveries = attempts === 1 ? "a recovery" : `${attempts} recoveries`;
  const records = workload.flat().length || "nothing";
  const away = (absent ? `, ${absent.join(" and ")} away` : "") +
    (missedBy ? `, missed by ${describeEach(missedBy)}` : "");
  const back = describeBacktracks(bounds);
  return `${recoveries}${back}${away}, the old writer ${writer}, ${records} written after it`;
}

function describeBacktracks({ backtrackTo, forwardTo, windowStarts }: RecoveryBounds): string {
  return [
    backtrackTo === undefined ? "" : `, the first may go back to LSN ${backtrackTo}`,
    forwardTo === undefined
      ? ""
      : `, the second forward to LSN ${forwardTo.join(", the next to ")}`,
    windowStarts ? `, the window may start at LSN ${windowStarts.join(" or ")}` : "",
  ].join("");
}

function describeCluster(bounds: ClusterBounds): string {
  const { instances, writer, readersLost, retiers, managesCaches, cutOffBut, custom = {} } = bounds;
  const shapes = Object.entries(instances).map(([name, { tier, size }]) =>
    `${name} (tier ${tier}, size ${size})`
  );
  return [
    `instances ${shapes.join(", ")}, ${writer} writes`,
    ...readersLost > 0 ? [`${readersLost} more may be lost`] : [],
    ...retiers.map(({ instance, tier }) => `${instance} may get tier ${tier}`),
    ...managesCaches ? ["one cache follows that of the writer"] : [],
    ...cutOffBut ? [`all but the last to write reach only ${cutOffBut.join(" and ")}`] : [],
    ...Object.entries(custom).map(([name, endpoint]) => describeEndpoint(name, endpoint)),
  ].join(", ");
}

function describeEndpoint(name: string, { type, members, excluded }: CustomEndpoint): string {
  const who = type === "reader" ? "readers" : "any";
  if (members !== undefined) return `endpoint ${name} for ${who} of ${members.join(" and ")}`;
  return `endpoint ${name} for ${who}${excluded ? ` but ${excluded.join(" and ")}` : ""}`;
}

function describeReplicas({ count, pages, views, crash }: ReplicaBounds): string {
  const replicas = (count === 1 ? "a replica" : `${count} replicas`) +
    (crash ? ", down now and then" : "");
  if (pages.length === 0) return `${replicas}, which read nothing`;
  const opened = views === 1 ? "one read view" : `${views} read views`;
  return `${replicas}, ${opened} of page${pages.length === 1 ? "" : "s"} ${pages.join(" and ")}`;
}

function describeMembership(bounds: MembershipBounds): string {
  const { replacements, repairs = [], az, transitions, steps } = bounds;
  const { reversals, revisions, discards } = bounds;
  return [
    ...replacements.map(({ suspect, newcomer }) => `${newcomer} may replace ${suspect}`),
    ...repairs.map((all) => `a repair may replace ${all.map((one) => one.suspect).join(" and ")}`),
    ...az ? [`AZ ${az} may be given up`] : [],
    `${transitions} transitions, each to ${steps === "merged" ? "all at once" : "one by one"}`,
    ...reversals ? ["each change may be taken back"] : [],
    ...revisions ? ["even before it is adopted"] : [],
    ...discards ? ["replaced copies are discarded"] : [],
    ...discards === "late" ? ["which they may learn late"] : [],
  ].join(", ");
}

const BACKGROUND_TEXT = {
  true: "coalesce, stage and collect",
  paired: "coalesce and stage in one step, and collect",
  merged: "coalesce, stage and collect in one step",
} as const;

/**
 * The plan of a simulated run: the cluster's size and features, and the rate of each fault.
 *
 * @module
 */
import { plural } from "../search/bounded_system.ts";
import type { BackupLimits } from "../protocol/archiver_state.ts";
import type { Message, Timer } from "../protocol/messages.ts";
import type { AzId, PageId, PgId } from "../protocol/terms.ts";
import type { ClusterOptions } from "./cluster.ts";
import type { Unevenness } from "./pace.ts";
import { AZS, type GroupShape, sixCopies, sixWithTails, threeCopies } from "../protocol/layout.ts";

/**
 * The kinds of injected faults and operations: message loss and duplication, node crash, AZ outage,
 * link or node partition, destruction of disks (while a read quorum is left), whose nodes may
 * return empty, failover while the old instance is alive, instance crash, replacement of a possibly
 * healthy member (also during another change, which may instead be reversed or completed in part),
 * giving up an AZ or taking it back, backtrack, cloning and deletion of volumes, and, with backups,
 * restores and snapshots, an outage of the bucket or harm to its objects, a wrong wall clock, and an
 * archiver that starts again, or starts from an old copy of its disk.
 */
// deno-fmt-ignore
export const FAULTS = [
  "loss", "duplicate", "crash", "az", "partition", "disk", "failover", "kill", "replacement",
  "resize", "backtrack", "clone", "restore", "bucket", "clock", "twin",
] as const;

/** One of the {@link FAULTS}. */
export type Fault = typeof FAULTS[number];

/** What happens when a message of one type is about to arrive. */
export interface Ambush {
  readonly at: Message["type"];
  /** The share of those messages that spring the ambush. Unit: percent. */
  readonly percent: number;
  /**
   * The fate of the message. `last`: it arrives, and the others of its type are lost. `first`: it
   * arrives, and the others are late. `twice`: it arrives, and again much later. `held`: it waits
   * until the fault has struck.
   */
  readonly fate: "last" | "first" | "twice" | "late" | "held";
  /** The fault that follows. If it has a victim, that is the sender or the receiver. */
  readonly fault?: Fault | undefined;
}

/** The plan of a run, as plain JSON. */
export interface Plan {
  /** The number of protection groups. */
  readonly groups: 1 | 2;
  /** The number of segments in each group. */
  readonly copies: 3 | 6;
  /** Whether three of six segments are tail segments. */
  readonly tails?: boolean;
  /** The shape of a user's design, which replaces `copies` and `tails`. */
  readonly shape?: GroupShape;
  /** Whether segments queue, persist and sort a record in three steps instead of one. */
  readonly queues?: boolean;
  /** Whether durable records leave the machines for the disks, as in the real cluster. No tails. */
  readonly coldLog?: boolean;
  /** With cold logs: the limits of backups, if volumes have backups. Marks are a second apart. */
  readonly backup?: BackupLimits | undefined;
  /** The number of pages that clients use in each group. Default: 4. */
  readonly pages?: number;
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: number;
  /** How many steps a run of a swarm takes before its faults end. Default: 2,000. */
  readonly steps?: number;
  /** How much faster timers, readers and the operator are than by default. Default: 1. */
  readonly tempo?: number;
  /** The share of steps in which clients or the operator act without waiting for a tick. Default: 0. */
  readonly haste?: number;
  /** The maximum number of records that clients write. Default: no limit. */
  readonly records?: number | undefined;
  /** The maximum number of recoveries that faults cause. Default: no limit. */
  readonly recoveries?: number;
  /** Whether segments coalesce, stage and collect. */
  readonly gc: boolean;
  /** The number of marks that the backtrack window keeps. Default: 6. */
  readonly window?: number;
  /** Whether clients read. */
  readonly reads: boolean;
  /** The number of replicas of each volume. */
  readonly replicas: number;
  /**
   * The length of each fault period, which a quiet period follows. Default: no quiet periods.
   * Unit: steps.
   */
  readonly storm?: number | undefined;
  /** The length of each quiet period, in which the log can grow. Default: 80. Unit: steps. */
  readonly lull?: number;
  /** How many transactions clients submit, on average. Default: 0.5. Unit: transactions per tick. */
  readonly load?: number;
  /** Whether an operator replaces a dead writer or disk at once, before the machines notice. */
  readonly watched?: boolean;
  /** The timers that fire ten times less often, such as `poll`. */
  readonly slow?: readonly Timer[];
  /** How long a crash or a partition lasts, on average. Unit: steps. */
  readonly outage: number;
  /** The rate at which each fault is attempted. Default: never. Unit: attempts per 10,000 steps. */
  readonly rates: Readonly<Partial<Record<Fault, number>>>;
  /** Additional loss rates by message type, such as `truncate`. Unit: percent. */
  readonly lossy?: Readonly<Partial<Record<Message["type"], number>>>;
  /**
   * The chance that a message is delayed for hundreds of steps, unless another of its type already is.
   * So the messages of rare operations are late most often. Unit: percent.
   */
  readonly late?: number;
  /** The faults that are aimed at the messages of one phase. */
  readonly ambushes?: readonly Ambush[];
  /** How uneven the speeds of actors, links and kinds of steps are. Default: all are equal. */
  readonly pace?: Unevenness | undefined;
}

/** The number of steps before the faults end, unless a plan says otherwise. */
export const DEFAULT_STEPS = 2000;

/** The full system: every mechanism and every fault, on two groups of six. */
export const FULL: Plan = {
  groups: 2,
  copies: 6,
  lal: 12,
  gc: true,
  reads: true,
  replicas: 1,
  outage: 150,
  late: 2,
  rates: {
    loss: 100,
    duplicate: 50,
    crash: 10,
    az: 4,
    partition: 10,
    disk: 3,
    failover: 2,
    kill: 1,
    replacement: 2,
    resize: 1,
    backtrack: 2,
    clone: 2,
  },
};

const isObject = (value: unknown) => value instanceof Object;

const isAbsentOr = (isValid: (value: unknown) => boolean) => (value: unknown) =>
  value === undefined || isValid(value);

const isCount = (least: number) => (value: unknown) =>
  Number.isInteger(value) && value as number >= least;

/** The fields that decide what a run checks, each with its test and what the test expects. */
const FIELDS: Readonly<Record<string, readonly [(value: unknown) => boolean, string]>> = {
  groups: [(value) => value === 1 || value === 2, "1 or 2"],
  copies: [(value) => value === 3 || value === 6, "3 or 6"],
  pages: [isAbsentOr(isCount(1)), "a whole number from 1"],
  steps: [isAbsentOr(isCount(1)), "a whole number from 1"],
  tempo: [isAbsentOr(isCount(1)), "a whole number from 1"],
  haste: [isAbsentOr((value) => Number(value) >= 0 && Number(value) < 1), "a share below 1"],
  slow: [isAbsentOr(Array.isArray), "a list of timers"],
  lossy: [isAbsentOr(isObject), "an object"],
  backup: [isAbsentOr(isObject), "an object"],
  ambushes: [
    isAbsentOr((value) => Array.isArray(value) && value.every(isObject)),
    "a list of objects",
  ],
  lal: [isCount(1), "a whole number from 1"],
  replicas: [isCount(0), "a whole number"],
  rates: [isObject, "an object"],
};

/** Throws a `RangeError` if a plan from outside lacks a field, or has one that is out of range. */
export function assertIsPlan(plan: Plan): void {
  for (const [field, [isValid, expected]] of Object.entries(FIELDS)) {
    if (isValid(Object(plan)[field])) continue;
    throw new RangeError(`"${field}" of the plan must be ${expected}`);
  }
}

/** The pages of a group that the clients of a plan use. */
export function pagesOf({ pages = 4 }: Plan, pg: PgId): PageId[] {
  return Array.from({ length: pages }, (_, nth) => `${pg}.${nth}`);
}

/** The limits of a plan's backups. Undefined if it has none, or has no cold logs. */
export const backupOf = ({ coldLog, backup }: Plan): BackupLimits | undefined =>
  coldLog ? backup : undefined;

/** Do the volumes of a plan have marks, and so a backtrack window? */
export const hasMarks = (plan: Plan): boolean => Boolean(plan.rates.backtrack || backupOf(plan));

/** The shape of a plan's groups. */
export function shapeOf({ shape, copies, tails, coldLog }: Plan): GroupShape {
  if (shape !== undefined) return shape;
  if (copies === 3) return threeCopies;
  return tails && !coldLog ? sixWithTails : sixCopies;
}

/** The AZs of a plan's groups. */
export const azsOf = (plan: Plan): AzId[] => AZS.slice(0, shapeOf(plan).copies.length);

/** The cluster that a plan runs on. */
export function clusterOptionsOf(plan: Plan): ClusterOptions {
  const { groups, queues = false, coldLog = false, lal } = plan;
  const shape = shapeOf(plan);
  return {
    volume: { groups: groups === 1 ? { p1: shape } : { p1: shape, p2: shape } },
    lal: BigInt(lal),
    hasWindow: hasMarks(plan),
    backup: backupOf(plan),
    hasQueues: queues,
    hasColdLog: coldLog,
  };
}

/** Describes a plan in one line, for printing with results. */
export function describePlan(plan: Plan): string {
  const {
    groups,
    copies,
    lal,
    records,
    gc,
    reads,
    replicas,
    rates,
    lossy = {},
    ambushes = [],
    slow = [],
  } = plan;
  const faults = FAULTS.filter((fault) => rates[fault]).map((fault) => `${fault} ${rates[fault]}`);
  return [
    `${plural(groups, "group")} of ${plan.shape?.summary ?? copies}`,
    ...shapeOf(plan).hasTails ? ["3 of them tails"] : [],
    ...plan.queues ? ["queues"] : [],
    ...plan.coldLog ? ["cold logs"] : [],
    ...backupOf(plan) ? ["backups"] : [],
    `LAL ${lal}`,
    ...records === undefined ? [] : [plural(records, "record")],
    ...gc ? ["GC"] : [],
    ...reads ? ["reads"] : [],
    ...replicas > 0 ? [plural(replicas, "replica")] : [],
    faults.length === 0 ? "no faults" : `faults in 10,000 steps: ${faults.join(", ")}`,
    ...Object.entries(lossy).map(([type, percent]) => `${percent}% of ${type} lost`),
    ...plan.late ? [`${plan.late}% of rare messages late`] : [],
    ...slow.length > 0 ? [`rarely ${slow.join(", ")}`] : [],
    ...plan.watched ? ["a watchful operator"] : [],
    ...ambushes.length > 0 ? [`ambushes at ${ambushes.map(describeAmbush).join(", ")}`] : [],
    ...plan.pace ? ["uneven speeds"] : [],
  ].join("; ");
}

/** Describes an ambush in a few words. */
function describeAmbush({ at, fate, fault }: Ambush): string {
  return `${at} (${fate}${fault ? `, then ${fault}` : ""})`;
}

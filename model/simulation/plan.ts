/**
 * The plan of a simulated run: the size of the cluster, its features, and how often each fault comes.
 *
 * @module
 */
import { plural } from "../bounded_system.ts";
import type { ClusterOptions } from "./cluster.ts";

/**
 * What is done to a cluster: a message is lost or duplicated, a node crashes, an AZ goes down, a link
 * or a node is cut off, disks are destroyed (up to AZ+1), a new instance takes over while the old one
 * lives, an instance dies, a member that may be healthy is replaced, and volumes are rewound, cloned
 * and deleted.
 */
export const FAULTS = [
  ...["loss", "duplicate", "crash", "az", "partition", "disk", "failover", "kill"] as const,
  ...["replacement", "backtrack", "clone"] as const,
];

/** One of the {@link FAULTS}. */
export type Fault = typeof FAULTS[number];

/** The plan of a run. It is plain JSON. */
export interface Plan {
  /** The number of protection groups. */
  readonly groups: 1 | 2;
  /** The segments of each group. */
  readonly copies: 3 | 6;
  /** LSN Allocation Limit. Unit: records. */
  readonly lal: number;
  /** The most records that clients write; absent: no limit. */
  readonly records?: number | undefined;
  /** The most recoveries that faults cause; absent: no limit. */
  readonly recoveries?: number;
  /** Whether segments coalesce, stage and collect. */
  readonly gc: boolean;
  /** Whether clients read. */
  readonly reads: boolean;
  /** The replicas of each volume. */
  readonly replicas: number;
  /** How long faults come before each short lull; absent: there are no lulls. Unit: steps. */
  readonly storm?: number | undefined;
  /** The verbs of steps that are taken ten times less often, such as `gossip`. */
  readonly slow?: readonly string[];
  /** How long a crash or a partition lasts, on average. Unit: steps. */
  readonly outage: number;
  /** How often each fault is tried; absent: never. Unit: times in 10,000 steps. */
  readonly rates: Readonly<Partial<Record<Fault, number>>>;
  /** For some types of messages, such as `truncate`: how many are lost besides. Unit: percent. */
  readonly lossy?: Readonly<Record<string, number>>;
  /** A type of message whose arrival is often followed by a fault, in the middle of an operation. */
  readonly trigger?: string | undefined;
}

/** The full system: every mechanism and every fault, on two groups of six. */
export const FULL: Plan = {
  groups: 2,
  copies: 6,
  lal: 12,
  gc: true,
  reads: true,
  replicas: 1,
  outage: 150,
  rates: {
    ...{ loss: 100, duplicate: 50, crash: 10, az: 4, partition: 10, disk: 3 },
    ...{ failover: 2, kill: 1, replacement: 2, backtrack: 2, clone: 2 },
  },
};

/** The cluster that a plan runs on. */
export function clusterOptionsOf({ groups, copies, lal, rates }: Plan): ClusterOptions {
  const shape = copies === 6 ? "sixCopies" : "threeCopies";
  const volume = { groups: groups === 1 ? { p1: shape } : { p1: shape, p2: shape } } as const;
  return { volume, lal: BigInt(lal), hasWindow: Boolean(rates.backtrack) } as ClusterOptions;
}

/** A plan in one line, as every result states it. */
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
    trigger,
    slow = [],
  } = plan;
  const faults = FAULTS.filter((fault) => rates[fault]).map((fault) => `${fault} ${rates[fault]}`);
  return [
    `${plural(groups, "group")} of ${copies}`,
    `LAL ${lal}`,
    ...records === undefined ? [] : [plural(records, "record")],
    ...gc ? ["GC"] : [],
    ...reads ? ["reads"] : [],
    ...replicas > 0 ? [plural(replicas, "replica")] : [],
    faults.length === 0 ? "no faults" : `faults in 10,000 steps: ${faults.join(", ")}`,
    ...Object.entries(lossy).map(([type, percent]) => `${percent}% of ${type} lost`),
    ...slow.length > 0 ? [`rarely ${slow.join(", ")}`] : [],
    ...trigger ? [`faults after ${trigger}`] : [],
  ].join("; ");
}

/**
 * The instances of a cluster: which of them takes over next, and where endpoints lead. Source: User Guide (High
 * availability).
 *
 * @module
 */
import type { AzId, Epoch, InstanceId, NameSet } from "../terms.ts";

export interface InstanceShape {
  /** The AZ in which it runs. */
  readonly az: AzId;
  /** Its promotion tier, 0 to 15: the lowest is promoted first. */
  readonly tier: number;
  /** Its size, in any unit: of one tier the largest is promoted first. */
  readonly size: number;
}

/** A custom endpoint: for a list of instances, for all but some, or for all. */
export interface CustomEndpoint {
  /** Does it lead to readers only, or to any instance? */
  readonly type: "reader" | "any";
  /** Its static list of instances. */
  readonly members?: readonly InstanceId[];
  /** The instances that it leaves out, where it has no static list. */
  readonly excluded?: readonly InstanceId[];
}

/** The instances of a cluster. */
export interface ClusterConfig {
  /** Each instance by its name. */
  readonly instances: Readonly<Record<InstanceId, InstanceShape>>;
  /** The first writer. */
  readonly writer: InstanceId;
  /** Custom endpoints. Absent: neither they nor the endpoints of instances are modelled. */
  readonly custom?: Readonly<Record<string, CustomEndpoint>>;
}

/** What a cluster knows of its instances. */
export interface ClusterContext {
  /** The current tier of each. */
  readonly tiers: Readonly<Record<InstanceId, number>>;
  /** The writer; during a failover, the one that is gone. */
  readonly writer: InstanceId;
  /** The volume epoch with which it opened the volume. */
  readonly epoch: Epoch;
  readonly readers: NameSet;
  /** The instances that are out of reach. */
  readonly missing: NameSet;
  /** The instance that is to take over, if one is chosen. */
  readonly targets: readonly InstanceId[];
  /** The target of the cluster endpoint. */
  readonly writerEndpoint: readonly InstanceId[];
  /** The targets of the reader endpoint. */
  readonly readerEndpoint: readonly InstanceId[];
  /** The targets of each custom endpoint. */
  readonly customEndpoints: Readonly<Record<string, readonly InstanceId[]>>;
  /** The target of the endpoint of each instance. */
  readonly instanceEndpoints: Readonly<Record<InstanceId, readonly InstanceId[]>>;
}

/** The instances that may be promoted. */
export function candidates({ readers }: Pick<ClusterContext, "readers">): InstanceId[] {
  return Object.keys(readers).sort();
}

/** Where the reader endpoint should lead: to the writer if there is no reader. */
export function readerEndpointTargets(cluster: ClusterContext): InstanceId[] {
  const readers = candidates(cluster);
  return readers.length > 0 ? readers : [cluster.writer];
}

/** Is an instance on the list of a custom endpoint, whatever its role is now? */
export function mayServe(
  { members, excluded = [] }: CustomEndpoint,
  instance: InstanceId,
): boolean {
  return members === undefined ? !excluded.includes(instance) : members.includes(instance);
}

/** Where a custom endpoint should lead: to the instances on its list that are there in its role. */
export function customEndpointTargets(
  cluster: ClusterContext,
  endpoint: CustomEndpoint,
): InstanceId[] {
  const { writer, missing } = cluster;
  const mayWrite = endpoint.type === "any" && !(writer in missing);
  return [...candidates(cluster), ...mayWrite ? [writer] : []]
    .filter((name) => mayServe(endpoint, name)).sort();
}

/** Where the endpoint of each instance leads: to that instance, whatever its role. */
export function instanceEndpointsOf(
  { instances, custom }: ClusterConfig,
): ClusterContext["instanceEndpoints"] {
  const names = custom === undefined ? [] : Object.keys(instances);
  return Object.fromEntries(names.map((name) => [name, [name]]));
}

/** Does no candidate have a lower tier? */
export function isFirstByTier(cluster: ClusterContext, instance: InstanceId): boolean {
  const { tiers } = cluster;
  return candidates(cluster).every((other) => tiers[instance]! <= tiers[other]!);
}

/** Is no candidate of the same tier larger? */
export function isFirstBySize(
  cluster: ClusterContext,
  { instances }: ClusterConfig,
  instance: InstanceId,
): boolean {
  const { tiers } = cluster;
  return candidates(cluster).every((other) =>
    tiers[other] !== tiers[instance] || instances[other]!.size <= instances[instance]!.size
  );
}

/**
 * The reader whose cache follows that of the writer: the only one of tier 0, if the writer is of tier
 * 0 as well, and both are of one size. Source: User Guide (Cluster cache management).
 */
export function readerWithManagedCache(
  cluster: ClusterContext,
  { instances }: ClusterConfig,
): InstanceId | undefined {
  const { tiers, writer } = cluster;
  const [first, ...others] = candidates(cluster).filter((name) => tiers[name] === 0);
  if (first === undefined || others.length > 0 || tiers[writer] !== 0) return undefined;
  return instances[first]!.size === instances[writer]!.size ? first : undefined;
}

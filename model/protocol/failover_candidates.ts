/**
 * Selects the instance that takes over in a failover, and the targets of each endpoint. Source:
 * User Guide (High availability).
 *
 * @module
 */
import { type AzId, type Epoch, type InstanceId, type NameSet, withoutNames } from "./terms.ts";

/** How much an instance is preferred in a failover. */
export interface Priority {
  /** The promotion tier, 0 to 15. The lowest tier is promoted first. */
  readonly tier: number;
  /** The instance size, in any unit. Within a tier, the largest instance is promoted first. */
  readonly size: number;
}

/** An instance that a cluster is created with. */
export interface InstanceShape extends Priority {
  /** The AZ in which the instance runs. */
  readonly az: AzId;
}

/**
 * A custom endpoint, which serves listed instances, all except listed instances, or all instances.
 */
export interface CustomEndpoint {
  /** Whether the endpoint points at readers only, or at any instance. */
  readonly type: "reader" | "any";
  /** The endpoint's static list of instances. */
  readonly members?: readonly InstanceId[];
  /** The instances to exclude, if the endpoint has no static list. */
  readonly excluded?: readonly InstanceId[];
}

/** The instances of a cluster. */
export interface ClusterConfig {
  /** Each first instance by its name. Replicas that start later announce themselves. */
  readonly instances: Readonly<Record<InstanceId, InstanceShape>>;
  /** The first writer. */
  readonly writer: InstanceId;
  /**
   * The custom endpoints. If absent, neither custom endpoints nor instance endpoints are modelled.
   */
  readonly custom?: Readonly<Record<string, CustomEndpoint>>;
}

/** The state of a cluster. */
export interface ClusterContext {
  /** The current promotion tier of each instance. */
  readonly tiers: Readonly<Record<InstanceId, number>>;
  /** The size of each instance. */
  readonly sizes: Readonly<Record<InstanceId, number>>;
  /** The writer. During a failover, this is the failed writer. */
  readonly writer: InstanceId;
  /** The volume epoch in which the writer opened the volume. */
  readonly epoch: Epoch;
  /** The latest volume epoch that is known to have begun. */
  readonly latestEpoch: Epoch;
  /** The volume epoch whose instance was given up last. */
  readonly givenUp: Epoch;
  /** Whether the instance of the latest epoch has been heard since the last timeout. */
  readonly isHeard: boolean;
  /** How many instances in a row were given up before they took over. */
  readonly failures: number;
  /** The timeouts that must pass before the next is given up. */
  readonly grace: number;
  readonly readers: NameSet;
  /** The readers that have not announced themselves since the last timeout. */
  readonly silentReaders: NameSet;
  /** The unreachable instances. */
  readonly missing: NameSet;
  /** The instance selected to take over, if any. */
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

/** The correct targets of the reader endpoint: the readers, or the writer if there is no reader. */
export function readerEndpointTargets(cluster: ClusterContext): InstanceId[] {
  const readers = candidates(cluster);
  return readers.length > 0 ? readers : [cluster.writer];
}

/**
 * Checks whether a custom endpoint's list admits an instance, regardless of the instance's role.
 */
export function mayServe(
  { members, excluded = [] }: CustomEndpoint,
  instance: InstanceId,
): boolean {
  return members === undefined ? !excluded.includes(instance) : members.includes(instance);
}

/**
 * The correct targets of a custom endpoint: the available listed instances with a matching role.
 */
export function customEndpointTargets(
  cluster: ClusterContext,
  endpoint: CustomEndpoint,
): InstanceId[] {
  const { writer, missing } = cluster;
  const mayWrite = endpoint.type === "any" && !(writer in missing);
  return [...candidates(cluster), ...mayWrite ? [writer] : []]
    .filter((name) => mayServe(endpoint, name)).sort();
}

/** The target of each instance endpoint: the instance itself, regardless of its role. */
export function instanceEndpointsOf(
  { instances, custom }: ClusterConfig,
): ClusterContext["instanceEndpoints"] {
  const names = custom === undefined ? [] : Object.keys(instances);
  return Object.fromEntries(names.map((name) => [name, [name]]));
}

/** Checks that no failover candidate has a lower tier than the given instance. */
export function isFirstByTier(cluster: ClusterContext, instance: InstanceId): boolean {
  const { tiers } = cluster;
  return candidates(cluster).every((other) => tiers[instance]! <= tiers[other]!);
}

/** Checks that no failover candidate in the same tier is larger than the given instance. */
export function isFirstBySize(cluster: ClusterContext, instance: InstanceId): boolean {
  const { tiers, sizes } = cluster;
  return candidates(cluster).every((other) =>
    tiers[other] !== tiers[instance] || sizes[other]! <= sizes[instance]!
  );
}

/** Drops the silent readers, and all that is known of instances that are gone. */
export function withoutSilentReaders(cluster: ClusterContext): Partial<ClusterContext> {
  const { writer, tiers, sizes, missing, silentReaders } = cluster;
  const readers = withoutNames(cluster.readers, ...Object.keys(silentReaders));
  const ofPresent = <T>(known: Readonly<Record<InstanceId, T>>) =>
    Object.fromEntries(Object.entries(known).filter(([one]) => one === writer || readers[one]));
  return {
    readers,
    silentReaders: readers,
    tiers: ofPresent(tiers),
    sizes: ofPresent(sizes),
    missing: ofPresent(missing),
  };
}

/**
 * The reader whose cache mirrors the writer's cache. The reader must be the only reader in tier 0,
 * and the writer must have the same tier and size. Source: User Guide (Cluster cache management).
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

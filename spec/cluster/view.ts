/**
 * What an observer knows of the instances of a cluster: their roles, their failover priorities, and
 * the targets of endpoints.
 *
 * @module
 */
import type { AzId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import type { VolumeConfig } from "../quorum/view.ts";

/** The known attributes by which a failover ranks an instance. */
export interface FailoverAttributes {
  readonly az?: AzId;
  /** Its promotion tier. */
  readonly tier?: number;
  readonly size?: number;
}

/** The cluster at the time when a failover chose an instance. */
export interface FailoverChoice {
  /** Was the chosen instance out of reach? */
  readonly isDown: boolean;
  /** The other replicas that had been ready since the failover began. */
  readonly ready: readonly string[];
}

export interface EndpointFacts {
  /** The role of its targets. */
  readonly role: EventOf<"endpoint">["role"];
  /** The instances that it leads to now. */
  readonly instances: readonly string[];
}

/** The instances that a custom endpoint may lead to. */
export type CustomEndpointFacts = Pick<EventOf<"custom-endpoint">, "type" | "members" | "excluded">;

/** The instances of a cluster and its endpoints. */
export interface ClusterFacts {
  /** Failover priorities, by instance. */
  readonly attributes: Readonly<Record<string, FailoverAttributes>>;
  /** The instances that opened the volume to read, and are not known to be gone. */
  readonly replicas: readonly string[];
  /** Where each endpoint leads. */
  readonly endpoints: Readonly<Record<string, EndpointFacts>>;
  /** Instances that came back while a failover was under way: they may be chosen, or be too late. */
  readonly lateCandidates: readonly string[];
  /** The definition of each custom endpoint. */
  readonly custom: Readonly<Record<string, CustomEndpointFacts>>;
  /** The instance that owns each instance endpoint. */
  readonly owners: Readonly<Record<string, string>>;
}

export const NO_CLUSTER: ClusterFacts = {
  attributes: {},
  replicas: [],
  endpoints: {},
  lateCandidates: [],
  custom: {},
  owners: {},
};

/** The instances of a volume and its endpoints; see {@link ClusterFacts} for the fields. */
export class Cluster {
  readonly attributes: Map<string, FailoverAttributes>;
  readonly replicas: Set<string>;
  readonly endpoints: Map<string, EndpointFacts>;
  /** The crashed instances to which each endpoint was pointed. Known from traces only. */
  readonly crashedTargets = new Map<string, ReadonlySet<string>>();
  /** The choice as it stood when a writer opened the volume, until its `promote`. From traces only. */
  readonly choices = new Map<string, FailoverChoice>();
  readonly lateCandidates: Set<string>;
  readonly custom: Map<string, CustomEndpointFacts>;
  readonly owners: Map<string, string>;

  constructor(
    { attributes, replicas, endpoints, lateCandidates, custom, owners }: ClusterFacts = NO_CLUSTER,
  ) {
    this.attributes = new Map(Object.entries(attributes));
    this.replicas = new Set(replicas);
    this.endpoints = new Map(Object.entries(endpoints));
    this.lateCandidates = new Set(lateCandidates);
    this.custom = new Map(Object.entries(custom));
    this.owners = new Map(Object.entries(owners));
  }

  /** Updates the attributes of an instance; those left out keep their values. */
  tell({ name, az, tier, size }: Omit<EventOf<"instance">, "kind">): void {
    this.attributes.set(name, {
      ...this.attributes.get(name),
      ...az !== undefined && { az },
      ...tier !== undefined && { tier },
      ...size !== undefined && { size },
    });
  }

  /** Points an endpoint at these instances. An instance endpoint belongs to its first target. */
  point({ name, role, instances = [] }: Omit<EventOf<"endpoint">, "kind">): void {
    this.endpoints.set(name, { role, instances });
    const [owner] = instances;
    if (role === "instance" && owner !== undefined && !this.owners.has(name)) {
      this.owners.set(name, owner);
    }
  }

  /** An instance is the writer. */
  takeOver(instance: string): void {
    this.replicas.delete(instance);
    this.lateCandidates.clear();
  }

  /** The node if it is a replica, which announces read points for itself alone. */
  asReplica(node: string | undefined): string | undefined {
    return node !== undefined && this.replicas.has(node) ? node : undefined;
  }

  /** The instances of an AZ. */
  namesIn(az: AzId): string[] {
    return [...this.attributes].filter(([, shape]) => shape.az === az).map(([name]) => name);
  }

  facts(): ClusterFacts {
    return {
      attributes: Object.fromEntries(this.attributes),
      replicas: [...this.replicas].sort(),
      endpoints: Object.fromEntries(this.endpoints),
      lateCandidates: [...this.lateCandidates].sort(),
      custom: Object.fromEntries(this.custom),
      owners: Object.fromEntries(this.owners),
    };
  }
}

/** The current writer and its predecessors. */
export interface InstanceFacts {
  /** The instance that opened the volume last to write. */
  readonly writer?: string;
  /** The instances that did before it, and may not know that they are no writers any more. */
  readonly former: readonly string[];
  /** The volume epoch with which a writer opened the volume last; 0 where none was recorded. */
  readonly vepoch: number;
  /** The instances that are known to recover the volume, be it in vain. */
  readonly candidates?: readonly string[];
}

export const NO_INSTANCE: InstanceFacts = { former: [], vepoch: 0 };

/** The instances of a volume. */
export class Instances {
  #writer: string | undefined;
  /** The volume epoch with which a writer opened the volume last; 0 where none was recorded. */
  vepoch: number;
  readonly #former: Set<string>;
  readonly #replicas = new Set<string>();
  /** The instances that raised a volume epoch whose recovery has not finished. */
  readonly #raised = new Map<number, string>();
  /** The instances that ever raised one. */
  readonly candidates: Set<string>;

  constructor({ writer, former, vepoch, candidates }: InstanceFacts = NO_INSTANCE) {
    this.candidates = new Set(candidates);
    this.#writer = writer;
    this.vepoch = vepoch;
    this.#former = new Set(former);
  }

  /**
   * An instance opened the volume. True if it takes the place of a writer.
   *
   * @param recovered The volume epoch of the last recovery.
   */
  open(opening: Omit<EventOf<"open">, "kind">, recovered = 0): boolean {
    const { instance, role, vepoch = Infinity } = opening;
    if (role === "replica") {
      this.#replicas.add(instance);
      return false;
    }
    if (vepoch < this.vepoch || vepoch < recovered) {
      // Another instance was faster: this one is fenced already.
      if (instance !== this.#writer) this.#former.add(instance);
      return false;
    }
    if (vepoch !== Infinity) this.vepoch = vepoch;
    return this.#displace(instance);
  }

  /** An instance raised the volume epoch, so as to open the volume. */
  raise(instance: string, vepoch: number): void {
    this.#raised.set(vepoch, instance);
    this.candidates.add(instance);
  }

  /**
   * A recovery finished: the instance that raised its epoch is the writer. If that instance is
   * unknown, there is no writer until one opens the volume.
   */
  recover(vepoch: number): void {
    const instance = this.#raised.get(vepoch);
    if (instance !== undefined) this.#displace(instance);
    else if (this.#writer !== undefined) this.#former.add(this.#writer);
    for (const raised of this.#raised.keys()) if (raised <= vepoch) this.#raised.delete(raised);
  }

  /** The instance that opened the volume last to write, or whose recovery came to its end. */
  get writer(): string | undefined {
    return this.#writer;
  }

  /** Has another raised the volume epoch, so as to take the place of the writer? */
  get isBeingReplaced(): boolean {
    return [...this.#raised.values()].some((instance) => instance !== this.#writer);
  }

  /** Was a node the writer, and is another now? It may not know, and go on for a while. */
  isFormer(node: string): boolean {
    return this.#former.has(node);
  }

  /**
   * May a node be the writer? Where no line says who is, any may that is neither a segment nor a
   * replica.
   */
  mayWrite(node: string, config: VolumeConfig): boolean {
    if (this.#writer !== undefined) return node === this.#writer;
    return !config.wasSegment(node) && !this.#replicas.has(node);
  }

  facts(): InstanceFacts {
    const writer = this.#writer;
    const former = [...this.#former].sort();
    return { ...writer !== undefined && { writer }, former, vepoch: this.vepoch };
  }

  #displace(instance: string): boolean {
    const before = this.#writer;
    if (before !== undefined && before !== instance) this.#former.add(before);
    this.#replicas.delete(instance);
    this.#former.delete(instance);
    this.#writer = instance;
    return before !== undefined;
  }
}

/**
 * Sets of nodes, as a schedule names them for any store.
 *
 * @module
 */
import {
  type Claims,
  covers,
  type Health,
  nodesWithoutData,
  type Placement,
  type Tolerance,
} from "../../../spec/history/mod.ts";
import { faultNamed } from "../faults/of_nodes.ts";

/** A set of nodes whose members follow from the store's declarations and its first writer. */
export interface NumberedSet {
  /** `losable` and `revertible` are the largest sets that `tolerates` lets be wiped or reverted. */
  readonly kind: "node" | "az" | "losable" | "revertible";
  /** Counts from 1, and wraps around. */
  readonly number: number;
  /** For an availability zone (AZ): one more node, counted from the first node of the next AZ. */
  readonly plus?: number;
  /** True to select all other nodes instead. */
  readonly isInverted?: boolean;
}

/** The set that a schedule calls `node2`, for the number 2. */
export function nthNode(number: number): NumberedSet {
  return { kind: "node", number };
}

/** The target of a step. */
export type NodeSet = NumberedSet | { readonly kind: "all" } | RoleSet;

/** One node, by the role that it has when a step runs. */
export interface NodeRole {
  /**
   * A `follower` is in service and is not the writer. `faulty` counts from the node whose fault is the
   * oldest. `caller` and `callee` are the ends of the last intercepted exchange of messages.
   */
  readonly kind: "writer" | "former-writer" | "follower" | "faulty" | "caller" | "callee";
  /** For `follower` and `faulty`: counts from 1, and wraps around. */
  readonly number?: number;
}

/** A set of nodes whose members are known only when its step runs. */
export interface RoleSet {
  readonly kind: "roles";
  readonly roles: readonly NodeRole[];
  /** True to select all other nodes instead. */
  readonly isInverted?: boolean;
}

/** The nodes that have the roles at one moment. A role may have no node. */
export type RoleHolders = { readonly [Kind in NodeRole["kind"]]?: readonly string[] };

/** The set of the nodes that have some roles. */
export function nodesIn(...roles: readonly NodeRole[]): RoleSet {
  return { kind: "roles", roles };
}

export const ALL: NodeSet = { kind: "all" };
export const WRITER: RoleSet = nodesIn({ kind: "writer" });

/** The nodes that are not in a set. */
export function allBut<Set extends NumberedSet | RoleSet>(set: Set): Set {
  return { ...set, isInverted: true };
}

/** Are the members of a set known only in the run? */
export function isRole(set: NodeSet): set is RoleSet {
  return set.kind === "roles";
}

/** Does a set name a role? */
export function hasRole(set: NodeSet | undefined, kind: NodeRole["kind"]): boolean {
  return set !== undefined && isRole(set) && set.roles.some((role) => role.kind === kind);
}

/** The text of a set, such as `all-but-az2+1` or `writer+follower2`. */
export function nodeSetText(set: NodeSet): string {
  if (set.kind === "all") return set.kind;
  const names = isRole(set)
    ? set.roles.map(({ kind, number = "" }) => `${kind}${number}`)
    : [`${set.kind}${set.number}`, ...set.plus ? [set.plus] : []];
  return `${set.isInverted ? "all-but-" : ""}${names.join("+")}`;
}

/** The nodes that have a fault which takes them out of their role, the oldest fault first. */
export function faultyNodes({ faulty }: Health): string[] {
  return [...faulty].filter(([, { name }]) => !faultNamed(name)?.isMild).map(([node]) => node);
}

function nth<T>(items: readonly T[], number: number): T[] {
  return items.length === 0 ? [] : [items[(number - 1) % items.length]!];
}

const namesOf = (nodes: readonly Placement[]) => nodes.map(({ name }) => name);

/** The nodes of a store, numbered starting with the first writer and its availability zone (AZ). */
export class NodeLayout {
  /** The names of the storage nodes. */
  readonly storage: readonly string[];
  /** The names of the storage nodes, and then of the named instances and the arbiters. */
  readonly all: readonly string[];
  readonly #declared: Claims;
  /** The storage nodes of each AZ. */
  readonly #zones: readonly (readonly Placement[])[];

  constructor(declared: Claims, writer?: string) {
    const { nodes } = declared;
    const instances = nodesWithoutData(declared);
    const home = [...nodes, ...instances].find(({ name }) => name === writer)?.az;
    const ordered = new Set([
      ...nodes.filter(({ name }) => name === writer),
      ...nodes.filter(({ az }) => az === home),
      ...nodes,
    ]);
    this.#declared = declared;
    this.#zones = [...Map.groupBy(ordered, ({ az }) => az).values()];
    this.storage = namesOf(this.#zones.flat());
    this.all = [...this.storage, ...namesOf(instances)];
  }

  /** Every largest set of storage nodes that a tolerance covers. */
  setsOf(tolerance: Tolerance): NumberedSet[] {
    if (tolerance === "none") return [];
    if (tolerance === "node") return this.storage.map((_, i) => ({ kind: "node", number: i + 1 }));
    const zones = this.#zones.map((_, i) => ({ kind: "az", number: i + 1 } as const));
    if (tolerance === "az" || zones.length === 1) return zones;
    return this.storage.flatMap((_, outside) =>
      zones.filter((_, i) => outside < this.storage.length - this.#zones[i]!.length)
        .map((zone) => ({ ...zone, plus: outside + 1 }))
    );
  }

  /** Does the store declare that it commits while any set of nodes of a tolerance is down? */
  toleratesDown(tolerance: Tolerance): boolean {
    const { nodes, tolerates: { down } } = this.#declared;
    if (down === "none") return tolerance === "none";
    return this.setsOf(tolerance).every((set) => covers(down, nodes, this.select(set)));
  }

  /** The nodes of a set. An AZ includes its instances, and a set to be wiped or reverted has none. */
  select(set: Exclude<NodeSet, RoleSet>): readonly string[] {
    if (set.kind === "all") return this.all;
    const named = this.#named(set);
    const pool = set.kind === "az" ? this.all : this.storage;
    return pool.filter((name) => named.includes(name) !== (set.isInverted ?? false));
  }

  /** The nodes that have the roles which follow from the writer and the faults. */
  holdersOf(health: Health, writer: string | undefined): RoleHolders {
    const faulty = faultyNodes(health);
    const isFollower = (node: string) =>
      node !== writer && !faulty.includes(node) && !health.removed.has(node);
    return { writer: writer ? [writer] : [], follower: this.all.filter(isFollower), faulty };
  }

  /** The nodes of a set of roles. `all-but-writer` has only storage nodes, so an instance can take over. */
  selectByRole(set: RoleSet, holders: RoleHolders): readonly string[] {
    const named = set.roles.flatMap(({ kind, number = 1 }) => nth(holders[kind] ?? [], number));
    if (!set.isInverted) return [...new Set(named)];
    return (hasRole(set, "writer") ? this.storage : this.all).filter((one) => !named.includes(one));
  }

  /** The given nodes that can take transactions: the named instances, if there are any. */
  frontendsAmong(nodes: readonly string[]): string[] {
    const { instances, arbiters = [] } = this.#declared;
    const hasInstances = instances !== 1;
    return nodes.filter((node) =>
      this.storage.includes(node) !== hasInstances && !namesOf(arbiters).includes(node)
    );
  }

  #named({ kind, number, plus }: NumberedSet): readonly string[] {
    if (kind === "node") return nth(this.storage, number);
    if (kind !== "az") {
      const { wiped, reverted = "none" } = this.#declared.tolerates;
      const sets = this.setsOf(kind === "losable" ? wiped : reverted);
      return nth(sets, number).flatMap((set) => this.#named(set));
    }
    const index = (number - 1) % this.#zones.length;
    const [zone = [], ...others] = [...this.#zones.slice(index), ...this.#zones.slice(0, index)];
    const instances = nodesWithoutData(this.#declared).filter(({ az }) => az === zone[0]?.az);
    return namesOf([...zone, ...instances, ...plus ? nth(others.flat(), plus) : []]);
  }
}

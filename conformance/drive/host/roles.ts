/**
 * The roles of a store, and the nodes on which they run. A node has a server for each of its roles.
 *
 * @module
 */
import type { StorageNode, Tolerance, Tolerances } from "../api/adapter.ts";
import type { Role, ServerStore } from "../api/define_store.ts";

/** The role that a store's own `nodes`, `start` and `tolerates` describe. Spare nodes have it too. */
export const MAIN_ROLE = "server";

/** A node that a store declares. */
export interface Placement extends StorageNode {
  readonly roles: readonly string[];
  /** False for an instance and for an arbiter. */
  readonly holdsData: boolean;
  /** True if no role of the node holds data or takes transactions. */
  readonly isArbiter: boolean;
}

/** The roles of a store by name, the main role first. */
export function rolesOf(store: ServerStore): Readonly<Record<string, Role>> {
  return { [MAIN_ROLE]: store, ...store.roles };
}

function nodesOfRole(name: string, { nodes = 1 }: Role): readonly StorageNode[] {
  if (typeof nodes !== "number") return nodes;
  const prefix = name === MAIN_ROLE ? "n" : name;
  return Array.from({ length: nodes }, (_, i) => ({ name: `${prefix}${i + 1}`, az: `az${i + 1}` }));
}

/**
 * The nodes of all roles.
 *
 * @throws {TypeError} If a role has a node twice, or two roles put a node in different AZs.
 */
export function nodesOf(store: ServerStore): readonly Placement[] {
  const placements = new Map<string, Placement>();
  for (const [roleName, role] of Object.entries(rolesOf(store))) {
    for (const { name, az } of nodesOfRole(roleName, role)) {
      const known = placements.get(name) ??
        { name, az, roles: [], holdsData: false, isArbiter: true };
      if (known.roles.includes(roleName)) throw new TypeError(`two nodes have the name ${name}`);
      if (known.az !== az) throw new TypeError(`the node ${name} is in ${known.az} and in ${az}`);
      const holdsData = known.holdsData || role.holdsData !== false;
      const isArbiter = known.isArbiter && role.takesTransactions === false;
      placements.set(name, { name, az, roles: [...known.roles, roleName], holdsData, isArbiter });
    }
  }
  return [...placements.values()];
}

/** The nodes that take transactions: the instances if there are any, or else the nodes of the main role. */
export function frontendsAmong<Node extends Placement>(nodes: readonly Node[]): readonly Node[] {
  const instances = nodes.filter(({ holdsData, isArbiter }) => !holdsData && !isArbiter);
  return instances.length > 0 ? instances : nodes.filter(({ roles }) => roles.includes(MAIN_ROLE));
}

/** Each tolerance covers the sets of nodes that the tolerances before it cover. */
const TOLERANCES: readonly Tolerance[] = ["none", "node", "az", "az+1"];

/** What all roles of a store tolerate. */
export function tolerancesOf(store: ServerStore): Tolerances {
  const weaker = (one: Tolerance = "none", other: Tolerance = "none") =>
    TOLERANCES.indexOf(other) < TOLERANCES.indexOf(one) ? other : one;
  const others = Object.values(store.roles ?? {}).flatMap(({ tolerates }) => tolerates ?? []);
  return others.reduce((all, role) => ({
    ...all,
    down: weaker(all.down, role.down),
    wiped: weaker(all.wiped, role.wiped),
    reverted: weaker(all.reverted, role.reverted),
  }), store.tolerates ?? { down: "none", wiped: "none" });
}

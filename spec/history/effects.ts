/**
 * What a fault does to a node. A history states the effect of each fault, so that the checker needs
 * no list of faults.
 *
 * @module
 */

/**
 * - `none`: leaves the node in service.
 * - `absence`: leaves the node running, but out of service for the other nodes.
 * - `network`: leaves the node partly reachable. No store claims to commit meanwhile.
 * - `disk`: makes the node's writes fail. The store may reject commits, or stop.
 * - `death`: kills the node.
 * - `erasure`: kills the node and empties its disk. Counts against `tolerates.wiped`.
 * - `damage`: kills the node and damages its data. Counts against `tolerates.wiped`.
 * - `rollback`: kills the node and leaves it older data. Counts against `tolerates.reverted`.
 */
export type Effect = typeof EFFECTS[number];

/** Every {@link Effect}. */
export const EFFECTS = [
  "none",
  "absence",
  "network",
  "disk",
  "death",
  "erasure",
  "damage",
  "rollback",
] as const;

/** Does a node with this effect lose data that it had synced? */
export function losesData(effect: Effect): boolean {
  return effect === "erasure" || effect === "damage" || effect === "rollback";
}

/** Does this effect kill its node, so that `restart` ends it, and not `heal`? */
export function kills(effect: Effect): boolean {
  return effect === "death" || losesData(effect);
}

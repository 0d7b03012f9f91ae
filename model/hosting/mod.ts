/**
 * What the simulator and the real cluster share besides the protocol: where segments are placed.
 *
 * @module
 */
export { placement, placementFor } from "./nodes.ts";
export { placedGroups } from "./placed_groups.ts";

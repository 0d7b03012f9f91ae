/**
 * What the simulator and the real cluster share besides the protocol: where segments are placed, and a
 * bucket without bytes.
 *
 * @module
 */
export { type BucketObjects, findManifest, nameOfKey } from "./bucket.ts";
export { placementFor } from "./nodes.ts";
export { placedGroups } from "./placed_groups.ts";

/**
 * The simulator for your own code: runs a store's nodes under seeded faults, and checks what they
 * answer and record. See `docs/simulate_your_nodes.md`.
 *
 * @module
 */
export type { Placement, Tolerance } from "../spec/history/mod.ts";
export type {
  AppendOrRead,
  DiskFiles,
  NodeMessage,
  NodeRequest,
  NodeRequests,
  PlacedNode,
  ReplyOutcome,
  RequestBody,
} from "../conformance/nodes/api/contract.ts";
export {
  type DefinedNodes,
  defineNodes,
  type NodeCode,
  type NodesDefinition,
  type RoleOfNodes,
} from "../conformance/nodes/api/define_nodes.ts";
export { applyOperations } from "../conformance/nodes/api/lists.ts";
export type {
  NodeDisk,
  NodeEvent,
  NodeHandlers,
  SimulatedNode,
} from "../conformance/nodes/api/node.ts";
export type {
  MechanismVerdict,
  NodesFailure,
  NodesResult,
} from "../conformance/nodes/report/result.ts";
export {
  NodesError,
  simulateNodes,
  type SimulateNodesOptions,
} from "../conformance/nodes/simulate_nodes.ts";

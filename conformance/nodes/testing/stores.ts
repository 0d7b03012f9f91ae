/**
 * A small store for the tests of the simulator, with bugs that can be switched on.
 *
 * @module
 */
import type { AppendOrRead, NodeRequest } from "../api/contract.ts";
import { type DefinedNodes, defineNodes, type NodesDefinition } from "../api/define_nodes.ts";
import { applyOperations } from "../api/lists.ts";
import type { NodeHandlers, SimulatedNode } from "../api/node.ts";

/** Changes how a node of {@link oneLog} makes a transaction durable. */
export interface LogHabits {
  save?(node: SimulatedNode, request: NodeRequest<"transact">): unknown;
  load?(record: unknown): readonly AppendOrRead[];
  onStart?(node: SimulatedNode): void;
}

export function logHandlers(node: SimulatedNode, habits: LogHabits = {}): NodeHandlers {
  const lists = new Map<number, number[]>();
  const { load = (record) => record as AppendOrRead[], save, onStart } = habits;
  for (const record of node.files["log"] ?? []) applyOperations(lists, load(record));
  node.disk.syncNow("log");
  onStart?.(node);
  return {
    async transact(request) {
      const reads = applyOperations(lists, request.operations);
      if (save) await save(node, request);
      else {
        node.disk.append("log", request.operations);
        node.disk.syncNow("log");
      }
      node.reply(request.id, "ok", reads);
    },
  };
}

/** One node with a log. It is correct, unless its habits or its fields make it wrong. */
export function oneLog(
  habits: LogHabits = {},
  fields: Partial<NodesDefinition> = {},
): DefinedNodes {
  return defineNodes({ name: "one-log", start: (node) => logHandlers(node, habits), ...fields });
}

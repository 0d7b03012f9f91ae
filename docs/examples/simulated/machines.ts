/**
 * A primary and two standbys as XState machines. The primary syncs each transaction, ships it, and
 * acknowledges it once one standby has it too. Draw a role with `chart machines.ts server`.
 */
import { assign, setup } from "xstate";
import {
  applyOperations,
  defineNodes,
  type NodeEvent,
  type NodeRequest,
  type SimulatedNode,
} from "@redoubt/redoubt/nodes";

type Transaction = NodeRequest<"transact">;
type Message = { type: "ship"; after: number; log: Transaction[] } | {
  type: "ack";
  length: number;
};
type Node = SimulatedNode<Message>;

const STANDBYS = ["standby1", "standby2"];

/** After a crash without a power cut, a file may have unsynced records. */
function durableLog(node: Node): Transaction[] {
  node.disk.syncNow("log");
  return (node.files["log"] ?? []) as Transaction[];
}

function withSynced(node: Node, log: Transaction[], added: Transaction[]): Transaction[] {
  node.disk.append("log", ...added);
  node.disk.syncNow("log");
  return [...log, ...added];
}

/** The lists that the last transaction of a log reads. */
function readsOfLast(log: Transaction[]): number[][] {
  const lists = new Map<number, number[]>();
  return log.map(({ operations }) => applyOperations(lists, operations)).at(-1)!;
}

const primary = setup({
  types: {} as {
    input: Node;
    events: NodeEvent<Message>;
    context: { node: Node; log: Transaction[]; acked: Record<string, number>; committed: number };
  },
  guards: {
    isAllCommitted: ({ context }) => context.committed === context.log.length,
  },
  actions: {
    append: assign(({ context: { node, log }, event }) => ({
      log: withSynced(node, log, [event as Transaction]),
    })),
    ship({ context: { node, log, acked } }) {
      for (const standby of STANDBYS) {
        const after = acked[standby] ?? 0;
        node.send(standby, { type: "ship", after, log: log.slice(after) });
      }
    },
    commit: assign(({ context: { node, log, acked, committed }, event }) => {
      const { from, length } = event as NodeEvent<Message> & { type: "ack" };
      for (let end = committed + 1; end <= length; end++) {
        node.reply(log[end - 1]!.id, "ok", readsOfLast(log.slice(0, end)));
      }
      return { acked: { ...acked, [from]: length }, committed: Math.max(committed, length) };
    }),
  },
}).createMachine({
  id: "primary",
  context: ({ input: node }) => ({ node, log: durableLog(node), acked: {}, committed: 0 }),
  initial: "shipping",
  on: {
    transact: { target: ".shipping", actions: "append" },
    ack: { actions: "commit" },
  },
  states: {
    idle: {},
    shipping: {
      entry: "ship",
      always: { guard: "isAllCommitted", target: "idle" },
      after: { 50: { target: "shipping", reenter: true } },
    },
  },
});

const standby = setup({
  types: {} as {
    input: Node;
    events: NodeEvent<Message>;
    context: { node: Node; log: Transaction[] };
  },
  guards: {
    leavesNoGap: ({ context, event }) => event.type === "ship" && event.after <= context.log.length,
  },
  actions: {
    store: assign(({ context: { node, log }, event }) => {
      const shipped = event as Message & { type: "ship" };
      return { log: withSynced(node, log, shipped.log.slice(log.length - shipped.after)) };
    }),
    ack: ({ context: { node, log } }) => node.send("primary", { type: "ack", length: log.length }),
    reject: ({ context, event }) => context.node.reply((event as Transaction).id, "failed"),
  },
}).createMachine({
  id: "standby",
  context: ({ input: node }) => ({ node, log: durableLog(node) }),
  initial: "following",
  states: {
    following: {
      on: {
        ship: [{ guard: "leavesNoGap", actions: ["store", "ack"] }, { actions: "ack" }],
        transact: { actions: "reject" },
      },
    },
  },
});

export default defineNodes<Message>({
  name: "machines",
  nodes: [{ name: "primary", az: "home" }],
  start: primary,
  roles: { standby: { nodes: 2, start: standby } },
  fixedLeader: "primary",
  tolerates: { down: "node", wiped: "none" },
});

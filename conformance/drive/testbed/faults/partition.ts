/**
 * Partitions of the network: complete, partial, and in one direction. Clients reach every node.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

/** The packets that a node loses: those from its peers (`in`), to them (`out`), or both. */
interface Cut {
  readonly peers: readonly string[];
  readonly direction: "in" | "out" | "both";
}

/** What all partitions share. They differ in the fields of their request. */
const DROPS_PACKETS: Pick<Fault<Cut>, "request" | "needs" | "inject" | "heal"> = {
  request: "partition",
  needs: "network",
  inject({ machine: { network, host }, peers: hosts }, { peers, direction }) {
    return network!.partition(host, peers.flatMap((name) => hosts.get(name) ?? []), direction);
  },
  heal: ({ machine: { network, host } }) => network!.heal(host),
};

export const partition: Fault<Cut> = {
  ...DROPS_PACKETS,
  name: "partition",
  title: "complete partition",
  summary: "It reaches only the other nodes of the set.",
  group: "partitions",
  effect: "absence",
  spares: 1,
  fields: (z) => ({
    peers: z.array(z.string()).describe("The nodes whose packets are dropped."),
    direction: z.enum(["in", "out", "both"]).describe(
      "The packets to drop: those from the peers (`in`), to them (`out`), or `both`.",
    ),
  }),
  fieldsFor: ({ others }) => ({ peers: others, direction: "both" }),
};

export const bridge: Fault<Cut> = {
  ...DROPS_PACKETS,
  name: "bridge",
  title: "partial partition",
  summary: "It reaches the set and one more node, which sees both sides.",
  group: "partitions",
  effect: "network",
  spares: 2,
  fieldsFor: ({ others }) => ({ peers: others.slice(1), direction: "both" }),
};

export const blockIn: Fault<Cut> = {
  ...DROPS_PACKETS,
  name: "block-in",
  title: "one-way partition",
  summary: "Its packets from the other nodes are dropped.",
  group: "partitions",
  effect: "network",
  spares: 1,
  fieldsFor: ({ others }) => ({ peers: others, direction: "in" }),
};

export const blockOut: Fault<Cut> = {
  ...DROPS_PACKETS,
  name: "block-out",
  title: "one-way partition",
  summary: "Its packets to the other nodes are dropped.",
  group: "partitions",
  effect: "network",
  spares: 1,
  fieldsFor: ({ others }) => ({ peers: others, direction: "out" }),
};

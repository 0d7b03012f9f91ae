/**
 * A node that is cut off from the network.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const isolate: Fault = {
  name: "isolate",
  title: "isolation",
  summary: "It reaches no other node. Clients may still reach it.",
  group: "partitions",
  effect: "absence",
  needs: "network",
  inject: ({ machine: { network, host }, peers }) =>
    network!.partition(host, [...peers.values()], "both"),
  heal: ({ machine: { network, host } }) => network!.heal(host),
};

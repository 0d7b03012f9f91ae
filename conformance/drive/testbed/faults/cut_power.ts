/**
 * A power cut.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const cutPower: Fault = {
  name: "cut-power",
  title: "power cut",
  summary: "It is killed, and all that it has not synced is lost.",
  group: "power-cuts",
  effect: "death",
  follows: ["death", "absence", "network", "disk"],
  isOnDisk: true,
  whyUnclaimed: ({ survivesPowerCuts }) =>
    survivesPowerCuts ? undefined : "the store does not claim to survive power cuts",
  needs: "loop",
  reachesSpares: true,
  inject: ({ machine }) => machine.cutPower(),
};

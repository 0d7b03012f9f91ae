/**
 * One long run under full load, with one fault after another, so that logs roll over and nodes fall
 * behind snapshots.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { Store } from "../store/connection.ts";
import type { Scenario } from "./scenario.ts";
import { type Schedule, whyUnsupported } from "./schedule.ts";

/** The name of the scenario. */
export const SOAK = "soak";

/** With this many keys, few transactions conflict. */
const KEYS = 256;

/** The node sets that may be out of service, by the tolerance that the store claims. */
const TOLERATED = {
  none: [],
  node: ["writer", "node1", "node2", "node3"],
  az: ["writer", "az1", "az2", "az3"],
  "az+1": ["writer", "az1", "az2+1", "az3+1"],
};

/** How long a fault may last. Unit: percent of a client's timeout. */
const DURATIONS = [200, 400, 800];

/**
 * The kinds of fault that a store supports, each with its forms. The store must go on committing
 * after each. A power cut of all nodes shows the most, so even the shortest soak begins with one.
 */
function faultsOf(store: Store): Schedule[][] {
  const sets = TOLERATED[store.tolerates.down];
  const on = (verb: string, some = sets) => some.map((set) => `${verb} ${set}`);
  const losable = sets.length > 0 ? ["node1", "node2", "node3"] : [];
  const kinds = [
    ["cut-power all; heal all"],
    on("crash"),
    on("isolate"),
    ["failover"],
    on("cut-power"),
    on("wipe", losable),
    ["crash all; heal all"],
    on("pause"),
    on("remove-member", losable),
  ];
  const isSupported = (steps: Schedule) => steps.every((step) => !whyUnsupported(step, store));
  return kinds.map((forms) => forms.map((one) => one.split("; ")).filter(isSupported))
    .filter((forms) => forms.length > 0);
}

/** Draws rounds that last at least `seconds` together. The kinds of fault take turns. */
function soakSchedule(store: Store, seed: number, seconds: number): Schedule {
  const random = new Random(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random.fraction() * items.length)]!;
  const faults = faultsOf(store);
  const steps = ["full-load", "use any"];
  let planned = 0;
  for (let round = 0; planned < seconds; round++) {
    const duration = pick(DURATIONS);
    const fault = faults.length > 0 ? pick(faults[round % faults.length]!) : [];
    const during = [...fault, "commit 1", `wait ${duration}`];
    const after = ["heal all", "add-member all"];
    pick([during, after]).push("maintain v1 next");
    steps.push("commit 1", "wait 100", ...during, ...after);
    planned += (duration + 100) / 100 * store.timeoutSeconds;
  }
  return steps.filter((step) => !whyUnsupported(step, store));
}

/** The scenario of one run that lasts `seconds`, before its last reads. */
export function soak(seconds: number): Scenario {
  return {
    name: SOAK,
    summary: "One long run under full load, with one fault after another.",
    mechanisms: ["ordered commit", "quorum writes", "failover"],
    plans: (store, seed) => [
      { seed, steps: soakSchedule(store, seed, seconds), workload: { keys: KEYS }, seconds },
    ],
  };
}

/**
 * One long run under full load, with one fault after another, so that logs roll over and nodes fall
 * behind snapshots.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { Store } from "../protocol/connection.ts";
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

/** The faults of a round. The store must go on committing after each. */
function faultsOf({ tolerates }: Store): string[] {
  const verbs = ["crash", "cut-power", "pause", "isolate"];
  return [
    ...verbs.flatMap((verb) => TOLERATED[tolerates.down].map((set) => `${verb} ${set}`)),
    ...tolerates.down === "none" ? [] : ["wipe node2", "remove-member node3"],
    ...["failover", "crash all; heal all", "cut-power all; heal all"],
  ];
}

/** Draws rounds that last at least `seconds` together. */
function soakSchedule(store: Store, seed: number, seconds: number): Schedule {
  const random = new Random(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random.fraction() * items.length)];
  const isSupported = (step: string) => !whyUnsupported(step, store);
  const faults = faultsOf(store).map((one) => one.split("; ")).filter((one) =>
    one.every(isSupported)
  );
  const steps = ["full-load", "use any", "commit 1"];
  let planned = 0;
  while (planned < seconds) {
    const duration = pick(DURATIONS)!;
    steps.push(...pick(faults) ?? [], "commit 1", `wait ${duration}`);
    steps.push("maintain v1 next", "heal all", "add-member all", "commit 1", "wait 100");
    planned += (duration + 100) / 100 * store.timeoutSeconds;
  }
  return steps.filter(isSupported);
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

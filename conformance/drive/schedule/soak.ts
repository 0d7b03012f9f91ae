/**
 * One long run under full load, with one fault after another, so that logs roll over and nodes fall
 * behind snapshots.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { Store } from "../protocol/protocol.ts";
import { Layout, nodeSetText } from "./node_sets.ts";
import { pick } from "./phrases.ts";
import type { Scenario } from "./scenario.ts";
import type { Schedule } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { supportedSteps, whyUnsupported } from "./support.ts";

/** The name of the scenario. */
export const SOAK = "soak";

/** With this many keys, few transactions conflict. */
const KEYS = 256;

/** How long a fault may last. Unit: percent of a client's timeout. */
const DURATIONS = [200, 400, 800];

/**
 * The kinds of fault that a store supports, each with its forms. The store must go on committing
 * after each. A power cut of all nodes shows the most, so even the shortest soak begins with one.
 */
function faultsOf(store: Store): Schedule[][] {
  const layout = new Layout(store);
  const tolerated = layout.setsOf(store.tolerates.down).map(nodeSetText);
  const sets = tolerated.length > 0 ? ["writer", ...tolerated] : [];
  const on = (verb: string, some = sets) => some.map((set) => `${verb} ${set}`);
  const losable = sets.length > 0 ? layout.setsOf("node").map(nodeSetText) : [];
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
  const isSupported = (steps: Schedule) => whyUnsupported(steps, store) === undefined;
  return kinds.map((forms) => forms.map(parseSchedule).filter(isSupported))
    .filter((forms) => forms.length > 0);
}

/** Draws rounds that last at least `seconds` together. The kinds of fault take turns. */
function soakSchedule(store: Store, seed: number, seconds: number): Schedule {
  const random = new Random(seed);
  const faults = faultsOf(store);
  const steps = [...parseSchedule("full-load; use any")];
  let planned = 0;
  for (let round = 0; planned < seconds; round++) {
    const duration = pick(random, DURATIONS)!;
    const fault = pick(random, faults[round % faults.length] ?? []) ?? [];
    const during = [...fault, ...parseSchedule(`commit 1; wait ${duration}`)];
    const after = [...parseSchedule("heal all; add-member all")];
    pick(random, [during, after])!.push(...parseSchedule("maintain v1 next"));
    steps.push(...parseSchedule("commit 1; wait 100"), ...during, ...after);
    planned += (duration + 100) / 100 * store.timeoutSeconds;
  }
  return supportedSteps(steps, store);
}

/** The scenario of one run that lasts `seconds`, before its last reads. */
export function soak(seconds: number): Scenario {
  return {
    name: SOAK,
    summary: "One long run under full load, with one fault after another.",
    mechanisms: ["ordered commit", "quorum writes", "failover"],
    about: [],
    plans: (store, { seed }) => [
      { seed, steps: soakSchedule(store, seed, seconds), workload: { keys: KEYS }, seconds },
    ],
  };
}

/**
 * A chain: the plans of several stories as one run on a cluster, each on fresh keys. They share the
 * start of the cluster and its closing restart, which cost as much as a story does.
 *
 * @module
 */
import type { Store } from "../api/adapter.ts";
import { hasChain } from "./known_failures.ts";
import type { Plan } from "./plan.ts";
import { hasVirtualTime } from "./scenario.ts";
import { faultsIn, isCompound, partsOf, type Step } from "./step.ts";

/** The most plans in a chain. Each ends by reading the keys of all plans before it too. */
export const LONGEST_CHAIN = 8;

/** More keys would be read and rewritten by each later story, and could fill the disks. */
const MOST_KEYS = 128;

/** Marks, clones and the bystander stay, and a later story could not use their names. */
function leavesVolumesAsTheyAre(step: Step): boolean {
  if (isCompound(step) || step.do === "fill-bystander" || step.do === "outgrow-log") return false;
  if (step.do === "bulk-insert") return step.count <= MOST_KEYS;
  return !("volume" in step) || step.do === "maintain";
}

/**
 * Can a plan be part of a chain? Its faults must end with it, and must not need the slow disks that
 * can fail a sync, nor the gate. It must not begin a known failure, which would excuse the later stories.
 */
export function fitsInChain(plan: Plan, store: Store): boolean {
  const { steps, seconds, isRecorded } = plan;
  const lasts = faultsIn(steps).some(({ effect, needs }) =>
    effect === "damage" || effect === "rollback" || needs === "strict" || needs === "gate"
  );
  const beginsKnown = store.knownFailures.some((known) =>
    hasChain(plan, { ...known, after: known.after.slice(0, 1) })
  );
  return store.nodes.length > 1 && !hasVirtualTime(store) && seconds === undefined && !isRecorded &&
    !lasts && !beginsKnown && steps.flatMap(partsOf).every(leavesVolumesAsTheyAre);
}

/** The first of some plans, and those of the others that can follow it in a chain. */
export function chainFrom(plans: readonly Plan[], store: Store): Plan[] {
  const settingsOf = ({ variant, workload }: Plan) => JSON.stringify([variant, workload]);
  if (!fitsInChain(plans[0]!, store)) return [];
  return plans.values()
    .filter((plan) => settingsOf(plan) === settingsOf(plans[0]!) && fitsInChain(plan, store))
    .take(LONGEST_CHAIN).toArray();
}

/** The plan that takes some plans one after another. */
export function chained([first, ...others]: readonly Plan[]): Plan {
  const later = others.flatMap(({ steps }): Step[] => [{ do: "next-story" }, ...steps]);
  return { ...first!, steps: [...first!.steps, ...later] };
}

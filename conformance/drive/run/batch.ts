/**
 * A batch: runs of an embedded store that share its processes, each in a folder of its own. All runs
 * take one part of their schedules before any run takes the next, so that one kill and one start serve
 * them all.
 *
 * @module
 */
import type { AdapterConnection } from "../protocol/connection.ts";
import type { Plan } from "../schedule/plan.ts";
import {
  beginsPart,
  faultsIn,
  isCompound,
  needsBucket,
  needsInterceptor,
  type Schedule,
} from "../schedule/step.ts";
import { crash } from "../faults/of_nodes.ts";
import type { Run, RunOptions } from "./run.ts";
import { withSlowStart } from "./slow_start.ts";

/** The most runs in a batch. */
const LARGEST = 256;

/** No run begins after this time, because a slow store is often large, and all its runs stay open. */
const BATCH_MS = 15_000;

/**
 * A run in a batch has no calls that must overlap by chance, and no fault of a node. It may have kills
 * only around a failed call, where their timing does not matter.
 */
export function fitsInBatch({ steps, isRecorded }: Plan): boolean {
  const overlaps = steps.some((step) =>
    needsBucket(step) || step.do === "use" && step.connection === "any"
  );
  const hasFault = faultsIn(steps).some((fault) =>
    fault !== crash || !steps.some(needsInterceptor)
  );
  return !hasFault && !overlaps && !isRecorded;
}

/** The plans that fit in a batch with the first: they have the same parts, and all or none are intercepted. */
export function batchFrom(plans: readonly Plan[]): Plan[] {
  if (!fitsInBatch(plans[0]!)) return [];
  const sortOf = ({ steps }: Plan) => `${steps.some(needsInterceptor)} ${partsAlone(steps)}`;
  const sort = sortOf(plans[0]!);
  return plans.slice(0, LARGEST).filter((plan) => fitsInBatch(plan) && sortOf(plan) === sort);
}

/**
 * For each part of a schedule, whether the runs take it one at a time. A failed call may end the
 * process, and a held call must not overlap a request of another run.
 */
function partsAlone(steps: Schedule): boolean[] {
  const alone = [false];
  for (const [i, step] of steps.entries()) {
    if (beginsPart(steps, i)) alone.push(false);
    if (isCompound(step)) alone[alone.length - 1] = true;
  }
  return alone;
}

/**
 * Carries out the first of some plans together, and returns their checked runs.
 *
 * @param optionsFor Gives the options of the run in a slot.
 */
export async function runTogether(
  plans: readonly Plan[],
  connection: AdapterConnection,
  newRun: (plan: Plan) => Run,
  optionsFor: (slot: number) => RunOptions,
): Promise<Run[]> {
  const deadline = performance.now() + BATCH_MS;
  const { timeoutSeconds } = connection.store;
  const alone = partsAlone(plans[0]!.steps);
  const limitsIn = (part: number) => ({ timeoutSeconds, most: alone[part] ? 1 : Infinity });
  const runs: Run[] = [];
  const paused = new Map<Run, AsyncGenerator<void>>();
  // One cause stalls many trials, each for the whole recovery time, so later trials are abandoned.
  const isWanted = (run: Run) =>
    !alone.includes(true) || !runs.slice(0, runs.indexOf(run)).some(({ hasStalled }) => hasStalled);
  const goOn = async (run: Run) => {
    if (!isWanted(run) || (await paused.get(run)!.next()).done) paused.delete(run);
  };
  const isOver = () => performance.now() > deadline || !isWanted(runs.at(-1)!);
  await withSlowStart(plans, { ...limitsIn(0), isOver }, (plan, slot) => {
    const run = newRun(plan);
    runs[slot] = run;
    paused.set(run, run.recordInParts(connection.inSlot(slot), optionsFor(slot)));
    return goOn(run);
  });
  for (let part = 1; paused.size > 0; part++) {
    await withSlowStart([...paused.keys()], limitsIn(part), goOn);
  }
  await withSlowStart(runs, { timeoutSeconds }, async (run) => {
    if (isWanted(run)) await run.recover();
  });
  const finished = runs.filter(isWanted);
  for (const run of finished) run.check();
  return finished;
}

/**
 * Runs one operation inside another, and tells whether requests have really overlapped. A store's only
 * thread or one of its locks may keep the second waiting until the first has ended.
 *
 * @module
 */
import type { Overlap } from "../schedule/step.ts";
import { HOLD } from "../faults/of_calls.ts";
import { type Miss, unsupported } from "./miss.ts";
import type { SingleAttempts } from "./single_attempts.ts";

/** The longest time for which a call is held. */
const HOLD_MS = 200;

/** Why a run has tested no overlap. */
export const NO_OVERLAP = "nothing has overlapped: the store's calls have taken turns";

/**
 * Takes a step with an overlap. No transaction may be open.
 *
 * @param delayOf The time from the start of the first operation to a moment in it. Unit: milliseconds.
 */
export async function overlap(
  { operation, at, concurrent }: Overlap,
  attempts: SingleAttempts,
  delayOf: (percent: number) => number,
): Promise<Miss | undefined> {
  const { session } = attempts;
  const isHeld = typeof at === "object";
  let hasCome = false;
  let hasFirstEnded = false;
  let hasSecondEnded = false;
  let hasOverlapped = false;
  if (isHeld) {
    const trap = { call: at, fault: HOLD };
    session.connection.send("intercept-call", trap, ({ outcome }) => hasCome = outcome === "ok");
  }
  const first = attempts.perform(operation, attempts.on("c1")).finally(() => hasFirstEnded = true);
  const performSecond = async () => {
    const where = attempts.on("c2");
    // A read may run inside a maintenance even if a commit must wait for its lock.
    if (isHeld && operation.do === "maintain" && concurrent.do === "commit") {
      await attempts.readAll(where);
    }
    if (!await attempts.perform(concurrent, { ...where, overlaps: true })) return;
    // Two answers that arrive together may be seen in either order.
    await session.pause(1);
    hasOverlapped = !hasFirstEnded;
  };
  const meanwhile = async () => {
    // Without a pause, the second request could overtake the first on its way to the store.
    if (!isHeld) await session.pause(Math.max(1, delayOf(at)));
    else await session.work(Infinity, () => hasCome || hasFirstEnded);
    const second = performSecond().finally(() => hasSecondEnded = true);
    if (isHeld) {
      await session.work(HOLD_MS, () => hasSecondEnded || hasFirstEnded);
      await session.ask("release", {});
    }
    await second;
  };
  await Promise.all([first, meanwhile()]);
  for (const step of [operation, concurrent]) {
    // The clients cannot know on which side of a backtrack a clone was made, so they only read it.
    if (step.do === "clone" && session.clients.hasVolume(step.as)) {
      session.clients.leaveIdle(step.as);
    }
  }
  if (!hasOverlapped) return unsupported(NO_OVERLAP);
  session.count("overlap");
  return undefined;
}

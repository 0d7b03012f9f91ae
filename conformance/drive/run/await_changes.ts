/**
 * The operator's waits for the readers of a change feed.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { FeedReader } from "./readers.ts";
import { type OperatorSession, TIMEOUTS_BEFORE_REVIVAL } from "./session.ts";

/** What a run counts besides its actions: that a resumed reader has got a commit. */
export const DELIVERY_AFTER_RESUME = "delivery after a resume";

/** Waits until the readers have every commit that they are owed. No client may be at work. */
export async function awaitChanges(session: OperatorSession): Promise<void> {
  const { clients, clients: { readers }, health } = session;
  if (!readers || readers.hasEnded || session.hasStalled) return;
  readers.areStopped = false;
  const lacking = ({ arrears }: FeedReader) => arrears?.awaited(!session.mayReadStale) ?? 0;
  const behind = await awaitReaders(session, lacking);
  if (readers.all.some(({ hasResumed }) => hasResumed)) session.count(DELIVERY_AFTER_RESUME);
  // During a fault, a store does not promise that a reader gets its changes.
  if (health.outOfService.size > 0 || !clients.volumes.includes(FIRST_VOLUME)) return;
  for (const { name: reader, error } of behind) {
    await session.giveUp({ awaited: "changes", volume: FIRST_VOLUME, reader, error });
  }
}

/**
 * Waits while the readers get closer to a goal, and returns those that have not reached it. A reader
 * that gets nothing is moved to the next node, because its own may have left the store.
 *
 * @param distanceOf Is 0 for a reader that has reached the goal.
 */
export async function awaitReaders(
  session: OperatorSession,
  distanceOf: (reader: FeedReader) => number,
): Promise<FeedReader[]> {
  const { connection, clients: { readers } } = session;
  const behind = () => readers!.all.filter((reader) => distanceOf(reader) > 0);
  const total = () => readers!.all.reduce((sum, reader) => sum + distanceOf(reader), 0);
  let since = connection.now;
  while (behind().length > 0 && !session.isOverdue(since, session.patience)) {
    const old = total();
    const silence = TIMEOUTS_BEFORE_REVIVAL * session.timeout;
    if (await session.work(Math.min(silence, session.patience / 4), () => total() < old)) {
      since = connection.now;
    } else {
      for (const reader of behind()) reader.resume();
    }
  }
  return behind();
}

/**
 * Bulk work: many keys are inserted or deleted, in transactions as large as the store takes.
 *
 * @module
 */
import type { ListOperation, Requests } from "../protocol/protocol.ts";
import { awaitCommits } from "./commits.ts";
import type { Miss } from "./miss.ts";
import type { Nodes } from "./nodes.ts";
import type { Session } from "./session.ts";

/** Returns the transactions that a volume still needs, once `done` operations have committed. */
type Draw = (volume: string, done: number) => ListOperation[][];

/**
 * Sends transactions to each volume that is not idle, as many at once as there are clients. After a
 * failure, the rest is drawn again and sent alone on a new connection, because transactions may conflict,
 * and a store may reject a stale connection. During a fault, the rest is left out.
 */
export async function sendInBulk(
  session: Session,
  nodes: Nodes,
  draw: Draw,
): Promise<Miss | undefined> {
  const { clients, health } = session;
  for (const volume of clients.busyVolumes) {
    const together = draw(volume, 0).map((operations) => ({
      volume,
      operations,
      ...clients.connections.next(),
    }));
    const first = await sendUntilFailure(session, together, Math.max(1, clients.active));
    if (!first.hasFailed || health.faulty.size > 0) continue;
    await awaitCommits(session, nodes, 1);
    if (session.hasStalled) return undefined;
    using _ = clients.resting();
    await session.drain();
    const connection = clients.connections.fresh();
    const alone = draw(volume, first.done).map((operations) => ({
      volume,
      operations,
      ...connection,
    }));
    if ((await sendUntilFailure(session, alone, 1)).hasFailed) {
      const error = clients.answers.errorOf("write") ?? "no error is given";
      const reason = `a large transaction fails even alone (${error}); declare a smaller ` +
        "`transactionSize`";
      return { kind: "failed", reason };
    }
  }
}

/** Sends `width` transactions at once. Returns the number of operations that have committed. */
async function sendUntilFailure(
  session: Session,
  waiting: Requests["transact"][],
  width: number,
): Promise<{ readonly done: number; readonly hasFailed: boolean }> {
  const { clients } = session;
  // An ordinary transaction could write a key between the draw of its delete and the delete.
  using _ = clients.resting();
  let open = 0;
  let done = 0;
  let hasFailed = false;
  const sendMore = () => {
    while (waiting.length > 0 && open < width && !hasFailed) {
      open++;
      clients.run(waiting.shift()!, (completion) => {
        open--;
        if (completion === undefined) hasFailed = true;
        else done += completion.steps.length;
      });
    }
    return open === 0;
  };
  await session.work(Infinity, sendMore);
  return { done, hasFailed };
}

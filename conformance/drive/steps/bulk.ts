/**
 * Bulk work: many keys are inserted or deleted, in transactions as large as the store takes.
 *
 * @module
 */
import { BYSTANDER } from "../../../spec/history/mod.ts";
import type { ListOperation, Requests } from "../api/adapter.ts";
import { awaitCommits } from "../run/commits.ts";
import type { Miss } from "../schedule/miss.ts";
import type { Nodes } from "../run/nodes.ts";
import type { OperatorSession } from "../run/session.ts";

/** Returns the transactions that a volume still needs, once `done` operations have committed. */
type Draw = (volume: string, done: number) => ListOperation[][];

/** Bulk work ends after this many failures in a row. A node that has just returned may cause a few. */
const MAX_FAILURES = 8;

/**
 * Sends transactions to each volume that is not idle, as many at once as there are clients. After a
 * failure, the rest is drawn again and sent alone on a new connection, because transactions may conflict,
 * and a store may reject a stale connection. During a fault, the rest is left out.
 */
export async function sendInBulk(
  session: OperatorSession,
  nodes: Nodes,
  draw: Draw,
): Promise<Miss | undefined> {
  const { clients, recorder, health } = session;
  for (const volume of clients.busyVolumes) {
    const together = draw(volume, 0).map((operations) => ({
      volume,
      operations,
      ...clients.connections.next(),
    }));
    const first = await sendUntilFailure(session, together, Math.max(1, clients.load.clients));
    if (!first.hasFailed || health.faulty.size > 0) continue;
    await awaitCommits(session, nodes, 1);
    if (session.hasStalled) return undefined;
    using _ = clients.resting();
    await session.drain();
    if (await sendAlone(session, volume, (done) => draw(volume, first.done + done))) continue;
    const error = recorder.answers.errorOf("write") ?? "no error is given";
    const reason = session.connection.store.transactionSize > 1
      ? `a large transaction fails even alone (${error}); declare a smaller \`transactionSize\``
      : `a write fails even alone (${error})`;
    return { kind: "failed", reason };
  }
}

/** Writes the bystander's values, which nothing changes afterwards. */
export async function fillBystander(session: OperatorSession): Promise<Miss | undefined> {
  const { clients, recorder } = session;
  const requests = clients.workload.fillBystander()
    .map((operations) => ({ volume: BYSTANDER, operations, ...clients.connections.next() }));
  if (!(await sendUntilFailure(session, requests, 1)).hasFailed) return undefined;
  return { kind: "failed", reason: recorder.answers.errorOf("write") ?? "no error is given" };
}

/**
 * Sends transactions one at a time on a new connection, and draws new transactions to replace the
 * failed ones. Returns false after `MAX_FAILURES` failures in a row, or if all have failed.
 */
async function sendAlone(
  session: OperatorSession,
  volume: string,
  draw: (done: number) => ListOperation[][],
): Promise<boolean> {
  const connection = session.clients.connections.fresh();
  let done = 0;
  let failures = 0;
  let isComplete = false;
  while (!isComplete) {
    isComplete = true;
    for (const operations of draw(done)) {
      const sent = await sendUntilFailure(session, [{ volume, operations, ...connection }], 1);
      done += sent.done;
      failures = sent.hasFailed ? failures + 1 : 0;
      if (failures === MAX_FAILURES) return false;
      if (sent.hasFailed) isComplete = false;
    }
  }
  // A key is not drawn again after a delete of unknown outcome, so the keys can run out early.
  return failures === 0 || done > 0;
}

/** Sends `width` transactions at once. Returns the number of operations that have committed. */
async function sendUntilFailure(
  session: OperatorSession,
  waiting: Requests["transact"][],
  width: number,
): Promise<{ readonly done: number; readonly hasFailed: boolean }> {
  const { clients, recorder } = session;
  // An ordinary transaction could write a key between the draw of its delete and the delete.
  using _ = clients.resting();
  let open = 0;
  let done = 0;
  let hasFailed = false;
  const sendMore = () => {
    while (waiting.length > 0 && open < width && !hasFailed) {
      open++;
      recorder.run(waiting.shift()!, (completion) => {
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

/**
 * The reads that show what a volume has kept, at the end of a run or before its state is discarded.
 *
 * @module
 */
import type { Scalar } from "../../../spec/history/mod.ts";
import { acknowledgedOn } from "./acknowledged.ts";
import type { Claims } from "./claims.ts";
import type { Completion } from "./clients.ts";
import type { Health } from "./health.ts";
import { NodeReads } from "./node_reads.ts";
import { RETRY, type Session } from "./session.ts";

/**
 * Reads every key of a volume on which no transaction is open: on the writer, and then on each node.
 *
 * @param patience How long to wait for the next successful read. Unit: milliseconds.
 * @returns False if that time has passed.
 */
export async function readAll(
  session: Session,
  claims: Claims,
  health: Health,
  volume: string,
  patience: number,
): Promise<boolean> {
  const { clients: { commits }, connection: { store } } = session;
  const nodeReads = new NodeReads(session, volume);
  const readWriter = () =>
    readOnWriter(session, claims, volume, patience, (read) => nodeReads.expect(read));
  if (!await readWriter()) return false;
  if (!store.readsOnEveryNode) return true;
  const before = commits.get(volume);
  const isLive = health.hasQuorum && !claims.hasStalled;
  const behind = await nodeReads.run(health.inService, isLive ? session.recovery : session.timeout);
  // During a fault, a store does not claim that the other nodes catch up.
  if (isLive && health.outOfService.size === 0) claims.doubtNodes(behind, volume);
  // Only a read after the last commit can show that a value is lost.
  return commits.get(volume) === before || await readWriter();
}

/**
 * Reads every key of a volume on each node, but not on the writer, where a stale read would count as
 * a final read and show a lost commit. No transaction may be open on the volume.
 */
export async function compareNodes(
  session: Session,
  health: Health,
  volume: string,
): Promise<void> {
  if (!session.connection.store.readsOnEveryNode) return;
  const nodeReads = new NodeReads(session, volume);
  await nodeReads.expectLongestOn(health.inService);
  await nodeReads.run(health.inService, session.timeout);
}

/**
 * Reads every key on the writer. Below strict serializability a read may be stale, so one that lacks
 * an acknowledged value is repeated, until the store's time to recover has passed. The value then
 * counts as lost.
 */
async function readOnWriter(
  session: Session,
  claims: Claims,
  volume: string,
  patience: number,
  onRead: (read: Completion) => void,
): Promise<boolean> {
  const { clients, connection } = session;
  const waiting = clients.readsOfAll(volume);
  const began = connection.now;
  let open = 0;
  let due = -Infinity;
  let answers = 0;
  const awaited = session.mayReadStale ? acknowledgedOn(volume, clients.history) : undefined;
  const isSettled = (read: Completion, isLastTry: boolean) => {
    const [missing] = read.steps.flatMap(([, key, list]) =>
      awaited?.get(key)?.filter(({ value }) => !(list as Scalar[]).includes(value)) ?? []
    );
    if (missing !== undefined && isLastTry) claims.lose(missing, read);
    return missing === undefined || isLastTry;
  };
  const offer = () => {
    while (waiting.length > 0 && open < clients.count && connection.now >= due) {
      const request = waiting.shift()!;
      const isLastTry = session.mayReadStale && session.isOverdue(began, session.recovery);
      open++;
      clients.run(request, (read) => {
        open--;
        if (read !== undefined) {
          answers++;
          onRead(read);
          if (isSettled(read, isLastTry)) return;
        }
        waiting.push(request);
        due = connection.now + RETRY * session.timeout;
      });
    }
  };
  while (waiting.length + open > 0) {
    const old = answers;
    const since = connection.now;
    await session.work(Infinity, () => {
      offer();
      return answers > old || session.isOverdue(since, patience);
    });
    if (answers === old) return false;
  }
  return true;
}

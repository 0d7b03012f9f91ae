/**
 * The steps for a member that catches up: commits that outgrow the log, and the wait for the member.
 *
 * @module
 */
import { sendInBulk } from "./bulk.ts";
import { awaitCommits } from "./commits.ts";
import { impossible, type Miss, unsupported } from "../schedule/miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/**
 * How long a restarted member is given to catch up, which no request reports: until both the timeouts
 * and the commits have passed. On a busy machine the member is slow, and so are the commits.
 */
const CATCH_UP = { timeouts: 2, commits: 30 };

/** The number of keys in each bulk insert, until enough bytes are written. */
const BULK_KEYS = 64;

/** Commits as much as the store's `trimsLogAfter` says. */
export async function outgrowLog(
  session: OperatorSession,
  nodes: Nodes,
): Promise<Miss | undefined> {
  const { clients, connection: { store: { trimsLogAfter: { commits = 1, bytes = 0 } } } } = session;
  if (bytes > 0 && !clients.workload.values.isPadded) {
    return unsupported("the store does not keep padding, so declare `trimsLogAfter` in commits");
  }
  const goal = { commits: clients.totalCommits + commits, bytes: clients.writtenBytes + bytes };
  while (clients.writtenBytes < goal.bytes) {
    const before = clients.writtenBytes;
    await awaitCommits(session, nodes, 1);
    await sendInBulk(session, nodes, (volume) => clients.workload.bulkInsert(volume, BULK_KEYS));
    if (session.hasStalled || clients.writtenBytes === before) break;
  }
  using _ = clients.fillingLog();
  if (!session.hasStalled) await awaitCommits(session, nodes, goal.commits - clients.totalCommits);
  if (clients.totalCommits < goal.commits || clients.writtenBytes < goal.bytes) {
    return impossible("the store has stopped committing");
  }
  session.count("outgrow-log");
  return undefined;
}

/** Waits for the time in which a member catches up, or until `isDone`. The commits are spread over it. */
export async function awaitCatchUp(session: OperatorSession, isDone = () => false) {
  const { clients, connection } = session;
  const began = connection.now;
  const length = CATCH_UP.timeouts * session.timeout;
  const end = began + length + session.patience;
  const first = clients.totalCommits;
  const commitUpTo = async (goal: number) => {
    using _ = clients.atLeastOne();
    await session.work(end - connection.now, () => isDone() || clients.totalCommits >= goal);
  };
  for (let nth = 1; nth <= CATCH_UP.commits && !isDone() && connection.now < end; nth++) {
    await commitUpTo(first + nth);
    const due = began + nth / CATCH_UP.commits * length;
    if (connection.now < due) await session.work(due - connection.now, isDone);
  }
}

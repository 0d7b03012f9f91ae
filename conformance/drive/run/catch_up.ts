/**
 * The wait for a member that catches up.
 *
 * @module
 */
import type { OperatorSession } from "./session.ts";

/**
 * How long a restarted member is given to catch up, which no request reports: until both the timeouts
 * and the commits have passed. On a busy machine the member is slow, and so are the commits.
 */
const CATCH_UP = { timeouts: 2, commits: 30 };

/** Waits for the time in which a member catches up, or until `isDone`. The commits are spread over it. */
export async function awaitCatchUp(session: OperatorSession, isDone = () => false) {
  const { clients, recorder, connection } = session;
  const began = connection.now;
  const length = CATCH_UP.timeouts * session.timeout;
  const end = began + length + session.patience;
  const first = recorder.totalCommits;
  const commitUpTo = async (goal: number) => {
    using _ = clients.atLeastOne();
    await session.work(end - connection.now, () => isDone() || recorder.totalCommits >= goal);
  };
  for (let nth = 1; nth <= CATCH_UP.commits && !isDone() && connection.now < end; nth++) {
    await commitUpTo(first + nth);
    const due = began + nth / CATCH_UP.commits * length;
    if (connection.now < due) await session.work(due - connection.now, isDone);
  }
}

/**
 * The steps for a member that catches up: commits that outgrow the log, and a watch or a fault at the
 * system calls of one node.
 *
 * @module
 */
import type { CallPoint } from "../api/adapter.ts";
import type { Injection } from "../schedule/step.ts";
import { HOLD } from "../faults/of_calls.ts";
import { sendInBulk } from "./bulk.ts";
import { awaitCommits } from "./commits.ts";
import { impossible, type Miss, unsupported } from "./miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/**
 * How long a restarted member is given to catch up, because no request reports that: until both
 * have passed. On a busy machine the member is slow, and so are the commits.
 */
const CATCH_UP = { timeouts: 2, commits: 30 };

/** The number of keys that are written at once, until enough bytes are. */
const BULK_KEYS = 64;

/** Commits as much as the store's `trimsLogAfter` says. */
export async function outgrowLog(
  session: OperatorSession,
  nodes: Nodes,
): Promise<Miss | undefined> {
  const { clients, connection: { store: { trimsLogAfter: { commits = 1, bytes = 0 } } } } = session;
  if (bytes > 0 && !clients.workload.values.isPadded) {
    return unsupported("the store takes no padding, so declare `trimsLogAfter` in commits");
  }
  const goal = { commits: clients.totalCommits + commits, bytes: clients.writtenBytes + bytes };
  while (clients.writtenBytes < goal.bytes) {
    const before = clients.writtenBytes;
    await awaitCommits(session, nodes, 1);
    await sendInBulk(session, nodes, (volume) => clients.workload.bulkInsert(volume, BULK_KEYS));
    if (session.hasStalled || clients.writtenBytes === before) break;
  }
  if (!session.hasStalled) await awaitCommits(session, nodes, goal.commits - clients.totalCommits);
  if (clients.totalCommits < goal.commits || clients.writtenBytes < goal.bytes) {
    return impossible("the store has stopped committing");
  }
  session.count("outgrow-log");
  return undefined;
}

/** Lets one client work for the time in which a member catches up, or until `isDone`. */
export async function awaitCatchUp(session: OperatorSession, isDone = () => false) {
  const { clients } = session;
  using _ = clients.atLeastOne();
  const goal = clients.totalCommits + CATCH_UP.commits;
  await session.work(CATCH_UP.timeouts * session.timeout, isDone);
  await session.work(session.patience, () => isDone() || clients.totalCommits >= goal);
}

/**
 * Performs an operation, holds one call of a node, injects a fault into that node, and heals it. Returns
 * why the operation, and why the fault, did not happen.
 */
export async function interruptAtCall(
  call: CallPoint,
  { fault, on }: Injection,
  perform: () => Promise<Miss | undefined>,
  { session, nodes }: { readonly session: OperatorSession; readonly nodes: Nodes },
) {
  const targets = await nodes.select(on);
  let hasCome = false;
  let hasEnded = false;
  const trap = { node: targets[0]!, call, fault: HOLD };
  session.connection.send("intercept-call", trap, ({ outcome }) => hasCome = outcome === "ok");
  const operating = perform().finally(() => hasEnded = true);
  const disturb = async () => {
    await session.work(Infinity, () => hasCome || hasEnded);
    await awaitCatchUp(session, () => hasCome);
    const harming = hasCome ? nodes.harm(fault, targets, trap.node) : undefined;
    // A store cannot close while its call is held.
    if (hasCome && !fault.isClean) await harming;
    if (hasCome && fault.effect === "absence") await session.work(session.timeout);
    await session.ask("release", {});
    if (harming === undefined) return unsupported("the store has not made that call again");
    const miss = await harming;
    if (miss === undefined) session.count("interrupt");
    await session.work(Math.min(session.patience, session.timeout), () => hasEnded);
    return await nodes.heal(targets) ?? miss;
  };
  const [ofOperation, ofFault] = await Promise.all([operating, disturb()]);
  return { ofOperation, ofFault };
}

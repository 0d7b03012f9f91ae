/**
 * A takeover: the store replaces a faulty writer, and commits again. Its duration is the unit of time in
 * storms, so that a schedule means the same for a store that elects in 0.2 s as for one that takes 5 s.
 *
 * @module
 */
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** The least unit of time, for a store that takes over at once. Unit: timeouts of a client. */
const LEAST_UNIT = 0.1;

/** The number of takeovers that are timed. A split vote or a busy machine only adds, so the least counts. */
const TIMED_TAKEOVERS = 2;

/** How long a takeover is awaited once its duration is known. Unit: takeovers. */
const PATIENCE = 5;

/** How often a roaming client begins a transaction. Unit: takeovers. */
const PACE = 0.25;

/**
 * Waits for a commit that begins from now on, and replaces a faulty writer if the store does not do that
 * itself. A further fault ends the wait. Nothing is promised, so a wait in vain is no stall.
 */
export async function awaitTakeover(session: OperatorSession, nodes: Nodes): Promise<void> {
  const { clients, connection, timeout, measuredTakeover } = session;
  const { faultCount, isWriterAway } = nodes;
  const line = clients.history.length;
  const began = connection.now;
  const end = began + Math.min(PATIENCE * (measuredTakeover ?? Infinity), session.recovery);
  const isOver = () => clients.hasCommittedAfter(line) || nodes.faultCount > faultCount;
  using _ = clients.atLeastOne();
  while (!isOver() && connection.now < end) {
    await nodes.replaceFaultyWriter();
    await session.work(Math.min(timeout / 2, end - connection.now), isOver);
  }
  if (!clients.hasCommittedAfter(line) || nodes.faultCount > faultCount) return;
  if (session.takeovers.length < TIMED_TAKEOVERS && isWriterAway) {
    session.takeovers.push(Math.max(LEAST_UNIT * timeout, connection.now - began));
    clients.pace = PACE * session.takeover;
  }
  await nodes.writer();
}

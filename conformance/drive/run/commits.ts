/**
 * The operator's waits for commits. Meanwhile it replaces a faulty writer, and helps a store that is
 * stuck.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { type Miss, unsupported } from "../schedule/miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** The reason why a store need not commit or have a writer. */
export const NO_INSTANCE =
  "no instance took over, and the store declares no other instance in `instances`";

/**
 * Waits for `count` commits on each volume that is not idle, or only on the first volume during
 * faults. Without a quorum, it gives up after one timeout.
 */
export async function awaitCommits(
  session: OperatorSession,
  nodes: Nodes,
  count: number,
): Promise<Miss | undefined> {
  const { clients, recorder, recorder: { commits }, health } = session;
  const volumes = clients.busyVolumes.filter((one) =>
    health.outOfService.size === 0 || one === FIRST_VOLUME
  );
  const before = new Map(commits);
  const made = (volume: string) => (commits.get(volume) ?? 0) - (before.get(volume) ?? 0);
  const total = () => volumes.reduce((sum, one) => sum + Math.min(count, made(one)), 0);
  using _ = clients.atLeastOne();
  await nodes.replaceFaultyWriter();
  let isLive = true;
  while (isLive && total() < count * volumes.length) {
    const old = total();
    isLive = await awaitProgress(session, nodes, () => total() > old);
  }
  if (isLive) return undefined;
  await nodes.reassessFaults();
  if (!health.hasQuorum) return undefined;
  const volume = volumes.find((one) => made(one) < count)!;
  await session.giveUp({ awaited: "commit", volume, error: recorder.answers.errorOf("write") });
  return health.hasWriterLeft ? undefined : unsupported(NO_INSTANCE);
}

/** Waits for `hasProgressed`. Returns false if it gives up. */
async function awaitProgress(session: OperatorSession, nodes: Nodes, hasProgressed: () => boolean) {
  const { clients, connection, health } = session;
  let since = connection.now;
  clients.renewAllowance();
  while (!await session.work(Math.min(session.timeout / 2, session.patience), hasProgressed)) {
    if (await nodes.revive(since)) since = connection.now;
    else if (session.isOverdue(since, session.patience)) return false;
    await nodes.replaceFaultyWriter();
    if (health.faulty.size === 0) clients.connections.renew();
  }
  return true;
}

/**
 * Waits for a new commit for the store's whole recovery time, whether or not it has a quorum. An
 * unsafe store may commit only after it has timed out on its peers.
 */
export async function outlast(session: OperatorSession, nodes: Nodes): Promise<void> {
  const { clients, recorder, connection } = session;
  const line = recorder.history.length;
  const end = connection.now + session.recovery;
  using _ = clients.atLeastOne();
  while (connection.now < end) {
    await nodes.replaceFaultyWriter();
    if (await session.work(session.timeout, () => recorder.hasCommittedAfter(line))) return;
  }
}

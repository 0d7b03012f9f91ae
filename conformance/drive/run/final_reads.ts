/**
 * The reads that show what a volume has kept, at the end of a run or before its state is discarded.
 *
 * @module
 */
import type { Scalar } from "../../../spec/history/mod.ts";
import { faultOf, isCompound, type Schedule, type Step } from "../schedule/step.ts";
import { acknowledgedOn, isBehind } from "./acknowledged.ts";
import type { Completion } from "./recording_client.ts";
import { NodeReads } from "./node_reads.ts";
import { type OperatorSession, RETRY } from "./session.ts";

/**
 * Reads every key of a volume on which no transaction is open: on the writer, and then on each node.
 *
 * @param patience How long to wait for the next successful read. Unit: milliseconds.
 * @param revive If a node lags, restarts the nodes that may have given up. Returns true if it did.
 * @returns False if `patience` has run out.
 */
export async function readAll(
  session: OperatorSession,
  volume: string,
  patience: number,
  revive?: () => Promise<boolean>,
): Promise<boolean> {
  const { recorder: { commits }, health, connection: { store } } = session;
  const nodeReads = new NodeReads(session, volume);
  const readWriter = () =>
    readOnWriter(session, volume, patience, (read) => nodeReads.expect(read));
  if (!await readWriter()) return false;
  if (!store.readsOnEveryNode) return true;
  const before = commits.get(volume);
  const isLive = health.hasQuorum && !session.hasStalled;
  const timeToCatchUp = isLive ? session.recovery : session.timeout;
  const behind = await nodeReads.run(health.inService, timeToCatchUp, readWriter);
  // During a fault, a store does not promise that the other nodes catch up.
  if (behind.length > 0 && isLive && health.outOfService.size === 0) {
    if (await revive?.()) return await readAll(session, volume, patience);
    const error = session.recorder.answers.errorOf("replica read");
    // A server may open its port and then exit, so its restart has only seemed to succeed.
    const exits = await session.exits();
    const mayHaveGivenUp = (node: string) => health.shaken.has(node) || health.impaired.has(node);
    const ended = behind.filter((node) => exits.has(node) && !mayHaveGivenUp(node));
    if (ended.length > 0) await session.giveUp({ awaited: "return", nodes: ended, error });
    else await session.giveUp({ awaited: "catch-up", volume, nodes: behind, error });
  }
  // Only a read after the last commit can show that a value is lost.
  return commits.get(volume) === before || await readWriter();
}

/**
 * Reads every key of a volume on each node, but not on the writer, where a stale read would count as
 * a final read and show a lost commit. No transaction may be open on the volume.
 */
export async function compareNodes(
  session: OperatorSession,
  volume: string,
): Promise<void> {
  const { health } = session;
  if (!session.connection.store.readsOnEveryNode) return;
  const nodeReads = new NodeReads(session, volume);
  await nodeReads.expectLongestOn(health.inService);
  await nodeReads.run(health.inService, session.timeout);
}

/**
 * Reads every key on the writer. Below strict serializability a read may be stale, so a read that
 * lacks an acknowledged write is repeated, until the store's recovery time has passed.
 */
async function readOnWriter(
  session: OperatorSession,
  volume: string,
  patience: number,
  onRead: (read: Completion) => void,
): Promise<boolean> {
  const { clients, recorder, connection } = session;
  const waiting = clients.readsOfAll(volume);
  const began = connection.now;
  let open = 0;
  let due = -Infinity;
  let answers = 0;
  let hasGivenUp = false;
  const awaited = session.mayReadStale ? acknowledgedOn(volume, recorder.history) : undefined;
  const isSettled = (read: Completion, isLastTry: boolean) => {
    const isStale = read.steps.some(([, key, list]) => {
      const writes = awaited?.get(key);
      return writes !== undefined && isBehind(list as Scalar[], writes);
    });
    hasGivenUp ||= isStale && isLastTry;
    return !isStale || isLastTry;
  };
  const offer = () => {
    while (waiting.length > 0 && open < clients.count && connection.now >= due) {
      const request = waiting.shift()!;
      const isLastTry = session.mayReadStale && session.isOverdue(began, session.recovery);
      open++;
      recorder.run(request, (read) => {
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
  if (hasGivenUp) await session.giveUp({ awaited: "values", volume });
  return true;
}

/**
 * The volumes that the `later` steps may backtrack or delete while a node is still out of service
 * because of `first`. Only `heal all` and `add-member all` certainly bring a node back.
 */
export function discardedDuring(first: Step, later: Schedule): string[] {
  const volumes: string[] = [];
  const remedies = new Set<string>();
  for (const step of [first, ...later]) {
    if ((faultOf(step)?.effect ?? "none") !== "none") remedies.add("heal");
    // A node that has a fault can also be removed, and then stays out when the fault ends.
    if (step.do === "remove-member") remedies.add("add-member");
    if ((step.do === "heal" || step.do === "add-member") && step.on!.kind === "all") {
      remedies.delete(step.do);
    }
    if (remedies.size === 0) break;
    const operation = isCompound(step) ? step.outer : step;
    if (operation.do === "backtrack" || operation.do === "delete") volumes.push(operation.volume!);
  }
  return volumes;
}

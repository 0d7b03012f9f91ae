/**
 * Sanity checks of a store. A store that fails a check has a mistake in its adapter, and its runs
 * could pass or fail for no good reason.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { BucketReport, ListOperation, NodeReport } from "../api/adapter.ts";
import { invocationOf } from "./workload/values.ts";
import type { RightAnswers } from "../protocol/right_answers.ts";
import { type MalformedAnswer, malformedText } from "../protocol/schema/validate.ts";
import type { BrokenShape } from "./answers.ts";
import type { Completion } from "./recording_client.ts";
import { awaitCommits } from "./commits.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** The number of keys that must be empty after a reset. Every run writes to some of them. */
const FIRST_KEYS = 4;

/** How often a shape of transaction must fail alone to count as broken. */
const TRIES_ALONE = 3;

/** How many operations of a broken shape the advice shows. */
const SHOWN = 4;

async function runAlone(
  session: OperatorSession,
  operations: readonly ListOperation[],
  volume: string,
) {
  const { clients, recorder } = session;
  let result: Completion | undefined;
  recorder.run({ volume, operations, ...clients.connections.next() }, (end) => result = end);
  await session.drain(volume);
  return result;
}

/** @throws {AdapterError} If the store has values before the run has appended any. */
export async function assertEmpty(session: OperatorSession): Promise<void> {
  const { connection } = session;
  const reads = Array.from({ length: FIRST_KEYS }, (_, key) => ["read", key] as const);
  while (reads.length > 0) {
    const batch = reads.splice(0, connection.store.transactionSize);
    const read = await runAlone(session, batch, FIRST_VOLUME);
    if (read === undefined) return;
    const [, key, list] = read.steps.find(([, , list]) => (list as unknown[]).length > 0) ?? [];
    if (list === undefined) continue;
    throw connection.error(
      `is not empty after a reset: key ${key} has ${JSON.stringify(list).slice(0, 60)}\n` +
        "  keep all data in the folder that each run is given, and none in a fixed place",
    );
  }
}

/**
 * Finds a shape of transaction that has failed throughout the run, and that still fails alone on a
 * store that commits. The clients must be at rest.
 */
export async function findBrokenShape(
  session: OperatorSession,
  nodes: Nodes,
): Promise<BrokenShape | undefined> {
  const { clients, clients: { workload }, recorder: { answers } } = session;
  const [volume] = clients.busyVolumes;
  const worksAlone = async (example: readonly ListOperation[]) =>
    await runAlone(session, workload.like(volume!, example), volume!) !== undefined;
  const failsAlone = async (example: readonly ListOperation[]) => {
    for (let tries = 0; tries < TRIES_ALONE; tries++) {
      if (session.hasStalled || await worksAlone(example)) return false;
      await awaitCommits(session, nodes, 1);
      await session.drain();
    }
    // The commits may have used old connections, while the store gives a new connection no writer.
    const control = answers.lastWorking;
    if (session.hasStalled || control === undefined) return false;
    return await worksAlone(control) && !await worksAlone(example);
  };
  for (const shape of volume === undefined ? [] : answers.failingShapes) {
    if (await failsAlone(shape.operations)) return shape;
  }
  return undefined;
}

/**
 * The advice for an adapter that has returned the wrong number of lists only for shapes of transaction
 * that it has never answered correctly. It completes "the adapter ...".
 */
export function miscountText(
  malformed: readonly MalformedAnswer[],
  right: RightAnswers,
): string | undefined {
  const isOfAdapter = ({ isMiscounted, operations }: MalformedAnswer) =>
    isMiscounted && !right.hasShapeOf(operations);
  return malformed[0] && malformed.every(isOfAdapter) ? malformedText(malformed[0]) : undefined;
}

/** The advice for a shape of transaction that always fails. It completes "the adapter ...". */
export function brokenShapeText({ operations, error }: BrokenShape): string {
  const example = JSON.stringify(operations.slice(0, SHOWN).map(invocationOf));
  const size = operations.length > SHOWN ? ` of ${operations.length} operations` : "";
  return `fails every transaction${size} like ${example}, even alone: ${error}\n` +
    "  make `transact` accept it, or declare a smaller `transactionSize`";
}

/**
 * The advice for a store that has acknowledged commits without a write to any disk, if that makes
 * its verdict worthless. It completes "the adapter ...".
 *
 * @param hasPassedDiskFault True if the run had a fault of a disk, and shows no violation.
 */
export function unusedDisksText(
  nodes: readonly NodeReport[],
  hasPassedDiskFault: boolean,
  bucket: BucketReport | undefined,
): string | undefined {
  if (nodes.length === 0 || nodes.some(({ hasWritten }) => hasWritten)) return undefined;
  const [elsewhere] = nodes.flatMap(({ writtenElsewhere = [] }) => writtenElsewhere);
  if (elsewhere === undefined && !hasPassedDiskFault) return undefined;
  const where = elsewhere === undefined ? "" : `; it wrote to ${elsewhere}`;
  const advice = bucket?.hasWritten
    ? 'if all its data is in its bucket, declare `commitsTo: "bucket"`'
    : "faults reach only `dir`, the folder that each node is given: keep the store's data there";
  return `acknowledged commits, but wrote nothing to any node's disk${where}\n  ${advice}`;
}

/** The advice for a store that does not commit to its bucket. It completes "the adapter ...". */
export const UNUSED_BUCKET = "acknowledged commits, but wrote nothing to its bucket\n" +
  "  faults reach only the bucket and the endpoint that each connection is given: use both\n" +
  '  if the bucket is an archive, declare `commitsTo: "disks"`';

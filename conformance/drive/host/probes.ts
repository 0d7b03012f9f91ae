/**
 * Reads that distinguish a mistake in a store's file from a bug of the store. They are not in the
 * history.
 *
 * @module
 */
import { AdapterError, type ListOperation } from "../api/adapter.ts";
import { type Cluster, type Node, partsOfResult, type ServerStore } from "../api/define_store.ts";
import { withTimeout } from "./timeout.ts";

/** How long a read on a dead store is waited for. A client may go on trying to connect. */
const SILENCE_MS = 500;

/** Where a probe reads. */
export interface ProbeSite {
  readonly cluster: Cluster;
  readonly node: Node;
  readonly volume: string;
}

function transact(store: ServerStore, site: ProbeSite, operation: ListOperation, ms: number) {
  const { cluster, node, volume } = site;
  const options = { volume, replica: false, cluster };
  return withTimeout(ms, (signal) => store.transact(node, [operation], { ...options, signal }));
}

function answers(store: ServerStore, site: ProbeSite, ms: number): Promise<boolean> {
  return transact(store, site, ["read", 0], ms).then(() => true, () => false);
}

/**
 * Checks that the store's file answers no read by itself. It outlives every fault, and would hide
 * losses.
 *
 * @throws {AdapterError} If a read is answered, although every node is dead.
 */
export async function assertSilent(store: ServerStore, site: ProbeSite): Promise<void> {
  if (!await answers(store, site, SILENCE_MS)) return;
  throw new AdapterError(
    "`transact` answers a read while every node is dead\n" +
      "  let it throw the client's errors, and keep no data in the memory of the store's file",
  );
}

/**
 * No fault reaches the folder for logs, so a store that keeps its data there would pass every power cut.
 * This check commits a value, and spoils the run.
 *
 * @param emptyDisk Kills the node, gives it an empty disk, and starts it again with the same logs.
 * @param ms The time for each transaction.
 * @throws {AdapterError} If the value is read after that.
 */
export async function assertForgets(
  store: ServerStore,
  site: ProbeSite,
  emptyDisk: () => Promise<unknown>,
  ms: number,
): Promise<void> {
  const write: ListOperation = store.overwrites ? ["overwrite", 0, 1, "[1]"] : ["append", 0, 1];
  const readAfterLoss = async () => {
    await transact(store, site, write, ms);
    await emptyDisk();
    return partsOfResult(await transact(store, site, ["read", 0], ms)).reads![0];
  };
  if (!(await readAfterLoss().catch(() => []))?.length) return;
  throw new AdapterError(
    "the store still has its data after the node's disk was emptied\n" +
      "  faults reach only `dir`: keep the store's data there, and not in `logs`",
  );
}

/**
 * Checks that the client reconnects after a restart. Otherwise the store would seem to stall.
 *
 * @param loadAgain Loads a new copy of the store's file, which has no client yet.
 * @param ms The time for each read.
 * @throws {AdapterError} If the store fails its reads, and the copy reads in between.
 */
export async function assertReconnects(
  store: ServerStore,
  loadAgain: () => Promise<ServerStore>,
  site: ProbeSite,
  ms: number,
): Promise<void> {
  if (await answers(store, site, ms)) return;
  const copy = await loadAgain();
  const { nodes, inTurn, variant } = site.cluster;
  const spare = (name: string) => site.cluster.spare(name);
  const findSpare = (name: string) => site.cluster.findSpare(name);
  const cluster = { nodes, inTurn, variant, spare, findSpare, state: copy.state?.(site.cluster) };
  if (!await answers(copy, { ...site, cluster }, ms) || await answers(store, site, ms)) return;
  throw new AdapterError(
    `\`transact\` cannot read ${site.node.name}, but a new copy of the store's file can\n` +
      "  a client that is kept between transactions must connect again after a node has restarted",
  );
}

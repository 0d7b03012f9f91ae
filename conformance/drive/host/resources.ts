/**
 * How many testbeds run side by side, and how much memory each may use.
 *
 * @module
 */
import { availableParallelism, totalmem } from "node:os";
import process from "node:process";
import { AdapterError } from "../api/adapter.ts";

/** Runs wait most of the time, so each core can serve this many nodes, in at most two runs. */
const NODES_PER_CORE = 9;
const RUNS_PER_CORE = 2;
/** More runs than this gain little, and each holds the images of its disks in memory. */
const MAX_RUNS = 16;

/** The least memory that a run gets for the files of each node. */
const MIB_PER_NODE = 256;

/** Half of the memory of the machine, or of its container. */
function budgetMib(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 / 2 ** 20;
}

/** The number of runs side by side, for a store with a number of nodes. */
export function jobsFor(nodes: number): number {
  const byCores = Math.min(RUNS_PER_CORE, NODES_PER_CORE / nodes) * availableParallelism();
  const byMemory = Math.max(1, Math.floor(budgetMib() / (MIB_PER_NODE * nodes)));
  return Math.min(MAX_RUNS, Math.ceil(byCores), byMemory);
}

/**
 * The memory for the files of one run. Unit: MiB.
 *
 * @throws {AdapterError} If `REDOUBT_MEMORY_MIB` is no number.
 */
export function memoryFor(nodes: number): number {
  const given = process.env.REDOUBT_MEMORY_MIB;
  if (given === undefined) return Math.floor(budgetMib() / jobsFor(nodes));
  if (/^[1-9]\d*$/.test(given)) return Number(given);
  throw new AdapterError(`REDOUBT_MEMORY_MIB must be a whole number above 0, not "${given}"`);
}

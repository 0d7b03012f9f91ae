/**
 * A thread of a swarm: runs seeds, and sends each result to the main thread.
 *
 * @module
 */
import { parentPort, workerData } from "node:worker_threads";
import { mutantNamed } from "./names.ts";
import { runsOf, type SwarmTask } from "./swarm_threads.ts";

const task: SwarmTask = workerData;
const mutant = task.mutant === undefined ? undefined : mutantNamed(task.mutant);
for (const run of runsOf(task, { mutant, rules: task.rules })) parentPort!.postMessage(run);

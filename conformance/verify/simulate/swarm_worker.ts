/**
 * A thread of a swarm: runs seeds, and sends each result to the main thread.
 *
 * @module
 */
import { parentPort, workerData } from "node:worker_threads";
import { UsageError } from "../../cli/command.ts";
import { mutantToSimulate } from "../../cli/model_names.ts";
import { loadOwnInvariants } from "../search/own_invariants.ts";
import { runSeeds, type SwarmMessage, type SwarmTask } from "./swarm_threads.ts";
import { designAmong } from "../../check/design_file.ts";

const task: SwarmTask = workerData;
const send = (message: SwarmMessage) => parentPort!.postMessage(message);
// Once a user's file is loaded, an uncaught error is only a warning, so errors are sent as messages.
try {
  const mutant = task.mutant === undefined ? undefined : mutantToSimulate(task.mutant);
  const { files, only } = task;
  const { design } = await designAmong(task.design ? [task.design] : []);
  const own = await loadOwnInvariants(files, only, design);
  for (const run of runSeeds(task, { mutant, design, own, only })) send(run);
} catch (error) {
  send({ error, isUsageError: error instanceof UsageError });
}

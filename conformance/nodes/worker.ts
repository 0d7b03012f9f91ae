/**
 * A thread of `simulate` on a file of nodes.
 *
 * @module
 */
import { workerData } from "node:worker_threads";
import { serveJobs } from "../cli/threads.ts";
import { storeInFile } from "./nodes_file.ts";
import { hostedStore, REPLAY_TASK, SEEDS_TASK, SHRINK_TASK } from "./search/jobs.ts";

const { file, beat } = workerData;

serveJobs(
  [SEEDS_TASK, SHRINK_TASK, REPLAY_TASK],
  storeInFile(file).then((store) => hostedStore(store, beat)),
);

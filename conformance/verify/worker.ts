/**
 * A thread of `verify` or `simulate`: takes jobs, and sends each result to the main thread.
 *
 * @module
 */
import { parentPort, workerData } from "node:worker_threads";
import { designAmong } from "../check/design_file.ts";
import { mutantToSimulate } from "../cli/model_names.ts";
import { DESIGN_TASK } from "./design/jobs.ts";
import { loadOwnInvariants } from "./search/own_invariants.ts";
import { SCOPE_TASK } from "./search/safety.ts";
import { invariantsAmong, SEED_TASK } from "./search/seeds.ts";
import {
  type JobBatch,
  type JobKind,
  type JobSubject,
  type JobSubjectNames,
  takeJobs,
} from "./search/threads.ts";

const TASKS: readonly JobKind<never, unknown>[] = [DESIGN_TASK, SCOPE_TASK, SEED_TASK];

async function load({ mutant, design: file, files, only }: JobSubjectNames): Promise<JobSubject> {
  const { design } = await designAmong(file ? [file] : []);
  const own = await loadOwnInvariants(files, invariantsAmong(only), design);
  return { mutant: mutant === undefined ? undefined : mutantToSimulate(mutant), design, own, only };
}

// Deno drops a message that arrives before there is a listener, so nothing is awaited up to there.
const loading = load(workerData);

let shown = performance.now();

/** Sends the progress of a job, which the main thread shows while it has none of its own. */
function show(text: () => string): void {
  if (performance.now() - shown < 1000) return;
  shown = performance.now();
  parentPort!.postMessage(text());
}

parentPort!.on("message", async (batch: JobBatch) => {
  const subject = await loading;
  const task = TASKS.find(({ name }) => name === batch.task)!;
  for (const [nth, end] of takeJobs(batch, (job) => task.run(job as never, subject, show))) {
    parentPort!.postMessage([batch.id, nth, end]);
  }
});

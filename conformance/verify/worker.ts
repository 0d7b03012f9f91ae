/**
 * A thread of `verify` or `simulate`: takes jobs, and sends each result to the main thread.
 *
 * @module
 */
import { workerData } from "node:worker_threads";
import { designAmong } from "../check/design_file.ts";
import { mutantToSimulate } from "../cli/model_names.ts";
import { serveJobs } from "../cli/threads.ts";
import { DESIGN_TASK } from "./design/jobs.ts";
import { loadOwnInvariants } from "./search/own_invariants.ts";
import { SCOPE_TASK } from "./search/safety.ts";
import { invariantsAmong, SEED_TASK } from "./search/seeds.ts";
import type { JobSubject, JobSubjectNames } from "./search/threads.ts";

async function load({ mutant, design: file, files, only }: JobSubjectNames): Promise<JobSubject> {
  const { design } = await designAmong(file ? [file] : []);
  const own = await loadOwnInvariants(files, invariantsAmong(only), design);
  return { mutant: mutant === undefined ? undefined : mutantToSimulate(mutant), design, own, only };
}

serveJobs([DESIGN_TASK, SCOPE_TASK, SEED_TASK], load(workerData));

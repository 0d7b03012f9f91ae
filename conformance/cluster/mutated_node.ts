/**
 * The program of a cluster's processes, with a mutant. It is apart from `node.ts`, because Deno reads
 * every module that a program could import, and the mutants need the whole model.
 *
 * @module
 */
import { mutating } from "../../spec/hosting.ts";
import { CLUSTER_LIMITS, LAYOUT } from "./directory.ts";
import { MUTANTS } from "./mutants.ts";
import { runProcess } from "./process.ts";

await runProcess(({ mutant }) =>
  mutating(MUTANTS.find(({ name }) => name === mutant)!, {
    volume: LAYOUT,
    lal: CLUSTER_LIMITS.lal,
  })
);

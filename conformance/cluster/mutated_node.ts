/**
 * The program of a cluster's processes, with a mutant. It is apart from `node.ts`, because Deno reads
 * every module that a program could import, and the mutants need the whole model.
 *
 * @module
 */
import { CLUSTER_LIMITS } from "./directory.ts";
import { rulesWith } from "./mutants.ts";
import { runProcess } from "./process.ts";

await runProcess(({ mutant }) => rulesWith(mutant!, CLUSTER_LIMITS.lal));

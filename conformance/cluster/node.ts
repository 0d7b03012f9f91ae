/**
 * The program of a cluster's processes.
 *
 * @module
 */
import { CORRECT_RULES } from "./host/host.ts";
import { runProcess } from "./process.ts";

await runProcess(() => CORRECT_RULES);

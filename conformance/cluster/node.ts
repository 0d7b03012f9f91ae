/**
 * The program of a cluster's processes.
 *
 * @module
 */
import { runProcess } from "./process.ts";

await runProcess(() => (machine) => machine);

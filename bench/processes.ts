/**
 * What benchmarks need to run Redoubt as a process: its folder, and processor time.
 *
 * @module
 */
import { resolve } from "node:path";

/** The folder of this clone. */
export const HERE: string = resolve(import.meta.dirname!, "..");

/** The unit of the times in `/proc`, per second. */
const TICKS = 100;

/** The processor time of all processes that this one has waited for, and of theirs. Unit: seconds. */
export function childSeconds(): number {
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) / TICKS;
}

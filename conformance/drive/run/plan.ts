/**
 * The plan of a run.
 *
 * @module
 */
import type { Schedule } from "../scenarios/schedule.ts";
import type { WorkloadSettings } from "./workload.ts";

/** The inputs that fully determine a run in virtual time. */
export interface Plan {
  readonly seed: number;
  readonly steps: Schedule;
  readonly workload?: WorkloadSettings;
  /** The time after which the remaining steps are left out, on the store's clock. */
  readonly seconds?: number;
  /** For a plan of an enumeration, which one it is: `7 of 12 of length 2`. */
  readonly position?: string;
}

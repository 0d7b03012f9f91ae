/**
 * The plan of a run: its seed, its schedule and its workload.
 *
 * @module
 */
import type { Variant } from "../api/adapter.ts";
import type { Schedule } from "./step.ts";

/** The inputs that fully determine a run in virtual time. */
export interface Plan {
  readonly seed: number;
  readonly steps: Schedule;
  /** For a drawn schedule: the subjects that it was drawn from. */
  readonly subjects?: readonly string[];
  readonly workload?: WorkloadSettings;
  /** Present if the store has `variants`. */
  readonly variant?: Variant;
  /** True to end the run without its restart of all nodes, to see whether a failure needs a crash. */
  readonly lacksRestart?: boolean;
  /** True to leave out the readers of the store's change feed. */
  readonly lacksReaders?: boolean;
  /** True to record the store's system calls, and to try the states that a crash can leave. */
  readonly isRecorded?: boolean;
  /** True to open only a small sample of the crash states. */
  readonly isSample?: boolean;
  /** The time on the store's clock after which the remaining steps are left out. So are those after a violation. */
  readonly seconds?: number;
  /** True for a run so long that it is never repeated. */
  readonly isSoak?: boolean;
  /** For a plan of an enumeration, what is covered once it has run: `7 of 12 of length 1`. */
  readonly position?: string;
}

/** The settings of a workload. */
export interface WorkloadSettings {
  /** The number of hot keys, which get most operations. Default: 4, so that transactions conflict often. */
  readonly keys?: number;
  /** How many transactions run at once on each volume. Default: the `clients` of the hello. */
  readonly clients?: number;
  /** The size to which each value is padded. Unit: bytes. Default: mixed sizes. */
  readonly valueSize?: number;
  /** Without `valueSize`: pads values to mixed sizes up to this. A store may return them unpadded. */
  readonly maxValueSize?: number;
}

/** The default of `maxValueSize` in real time: five pages. Unit: bytes. */
export const MAX_VALUE_SIZE = 20_000;

/** The workload of a sweep. Its largest values span three pages, so that a write can tear or be short. */
export const THREE_PAGES: WorkloadSettings = { maxValueSize: 9000 };

/** The range of each of the {@link WorkloadSettings}. */
export const WORKLOAD_LIMITS = {
  keys: { from: 1, to: 1_000_000 },
  clients: { from: 1, to: 1024 },
  valueSize: { from: 16, to: 1_000_000 },
  maxValueSize: { from: 16, to: 1_000_000 },
} as const;

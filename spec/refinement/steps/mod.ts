/**
 * The recorder: the trace lines that an actor would write about one of its steps. The search and
 * the simulator both use it, and each adds the lines of its own environment, such as faults.
 *
 * @module
 */
import type { LocalState } from "../../../model/checker/mod.ts";
import type { ProtocolStep } from "../../../model/basics.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import { archiverLines } from "./backup.ts";
import { membershipLines } from "./membership.ts";
import { metadataLines, recoveryLines } from "./recovery.ts";
import { replicaLines } from "./replica.ts";
import { readLines, segmentLines } from "./segment.ts";
import type { RecordedDisks, RecordedVolume, Step } from "./step.ts";
import { writerLines } from "./writer.ts";

export { microsOf, restoreLine } from "./backup.ts";
export { cloneRequestLine, layersLines, pageLines, type PagesIn } from "./layers.ts";
export { rewindEpoch } from "./recovery.ts";
export type { RecordedDisks, RecordedVolume };

type LinesOf = (step: Step<LocalState["context"]>, volume: RecordedVolume) => TraceEvent[];

const BY_MACHINE: Readonly<Record<string, LinesOf>> = {
  segment: segmentLines,
  writer: writerLines,
  membership: membershipLines,
  volume: metadataLines,
  recovery: recoveryLines,
  replica: replicaLines,
  archiver: archiverLines,
};

/** The lines of an actor's step, in the order in which they become true. */
export function linesOf(step: ProtocolStep, volume: RecordedVolume): TraceEvent[] {
  const { actor, machine, event, sent } = step;
  const answers = readLines(step, volume);
  if (step.isQuery) return answers;
  const change = { actor, event, old: step.before.context, now: step.after.context, sent };
  return [...BY_MACHINE[machine]?.(change, volume) ?? [], ...answers];
}

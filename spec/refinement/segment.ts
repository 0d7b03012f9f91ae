/**
 * The refinement mapping of the model's segments: the events of their states.
 *
 * @module
 */
import { lsnsInSpans } from "../../model/mod.ts";
import type { RecordedDisks } from "./steps/mod.ts";

/** The disks of a scope with cold logs, which reads no pages. */
export const SCOPE_DISKS = { lsnsIn: (_, spans) => lsnsInSpans(spans) } as RecordedDisks;

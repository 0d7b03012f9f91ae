/**
 * Helpers for the witnesses of segments and recoveries. In the model, no fact is unknown.
 *
 * @module
 */
import type { Lsn, SegmentId } from "../../model/basics.ts";
import { type Facts, type Known, type LogRecord, Unknown } from "../monitor/mod.ts";

/** Unwraps a fact that must be known. */
export function known<T>(value: Known<T>): T {
  if (value instanceof Unknown) throw new Error(`a fact of the model is unknown: ${value.unknown}`);
  return value;
}

/** The records of the newest branch and its ancestors, oldest first. */
export function recordsOf({ log }: Facts): LogRecord[] {
  const records: LogRecord[] = [];
  log.each(0n, known(log.tip()), (record) => void records.push(record));
  return records;
}

/** The members of all groups. */
export function segmentsOf({ groups }: Facts): SegmentId[] {
  return groups.names().flatMap((pg) => known(groups.get(pg)).segments);
}

/** The LSN up to which a segment has collected its log. */
export function gcLsn(facts: Facts, segment: SegmentId): Lsn {
  return known(facts.blocks(segment).collected())?.lsn ?? 0n;
}

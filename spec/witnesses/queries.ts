/**
 * Queries of the facts that witnesses share. In the model, no fact is unknown.
 *
 * @module
 */
import type { Lsn, SegmentId } from "../../model/basics.ts";
import { type Facts, type Known, type LogRecord, type Position, Unknown } from "../monitor/mod.ts";

/** Unwraps a fact that must be known. */
export function known<T>(value: Known<T>): T {
  if (value instanceof Unknown) throw new Error(`a fact of the model is unknown: ${value.unknown}`);
  return value;
}

/** The records up to a position, by default the tip of the log, oldest first. */
export function recordsOf({ log }: Facts, upto: Position = known(log.tip())): LogRecord[] {
  const records: LogRecord[] = [];
  log.each(0n, upto, (record) => {
    records.push(record);
    return true;
  });
  return records;
}

/** The last VDL that was announced. */
export function vdlOf({ promises }: Facts): Lsn {
  return promises.lastVdl?.lsn ?? 0n;
}

/** The members of all groups. */
export function segmentsOf({ groups }: Facts): SegmentId[] {
  return groups.names().flatMap((pg) => known(groups.get(pg)).segments);
}

/** The LSN up to which a segment has collected its log. */
export function gcLsn(facts: Facts, segment: SegmentId): Lsn {
  return known(facts.blocks(segment).collected())?.lsn ?? 0n;
}

/**
 * Computes log points from records: the SCL of a segment, the PGCL of a group, and the VCL and VDL
 * of a volume. Callers must exclude records that a recovery annulled.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PgId, type RedoRecord } from "./terms.ts";

/** The LSN and the back-link of a record. */
export type Link = Pick<RedoRecord, "lsn" | "prev">;

/**
 * Computes SCL: the last record in the unbroken chain of back-links after `from`. The segment is
 * complete up to `from`, and holds the given records in any order. Only back-links reveal a missing
 * record, because the LSNs of a group are not consecutive. Source: S17 §4.2.1, S18 §2.3.
 */
export function completeUpto(from: Lsn, held: readonly Link[]): Lsn {
  const next = new Map(held.map(({ lsn, prev }) => [prev, lsn]));
  let end = from;
  // Ignore a back-link that does not point to a lower LSN, because such a link could form a cycle.
  let lsn = next.get(end);
  while (lsn !== undefined && lsn > end) {
    end = lsn;
    lsn = next.get(end);
  }
  return end;
}

// The PGCL, VCL and VDL functions take a log in LSN order. The log may start at any LSN: records at
// or below `from` count as durable.

/**
 * Computes PGCL: the highest LSN up to which every record of the group is on a write quorum,
 * possibly a different quorum for each record. This follows Figure 3 of S18. The text of S18 §2.3
 * instead uses the SCL that a write quorum has reached, which is lower for that figure's data.
 *
 * @param records The records of one group.
 * @param isDurable Is this record known to be on a write quorum?
 */
export function pgclByRecord<R extends Pick<RedoRecord, "lsn">>(
  records: readonly R[],
  isDurable: (record: R) => boolean,
  from: Lsn = NO_LSN,
): Lsn {
  let end = from;
  for (const record of records) {
    if (record.lsn <= from) continue;
    if (!isDurable(record)) break;
    end = record.lsn;
  }
  return end;
}

/**
 * Computes VCL: the highest LSN up to which every record is at or below the PGCL of its group. In
 * general, VCL is neither the lowest nor the highest PGCL. Source: S18 §2.3; the formula is derived
 * from the definition in S17 §4.1.
 *
 * @param log The records of the whole volume.
 * @param pgcl The PGCL of a group.
 */
export function vclOf(
  log: readonly Pick<RedoRecord, "lsn" | "pg">[],
  pgcl: (pg: PgId) => Lsn,
  from: Lsn = NO_LSN,
): Lsn {
  let end = from;
  for (const { lsn, pg } of log) {
    if (lsn <= from) continue;
    if (lsn > pgcl(pg)) break;
    end = lsn;
  }
  return end;
}

/** VDL: the highest CPL at or below VCL; `from` when there is none. Source: S17 §4.1. */
export function vdlOf(
  log: readonly Pick<RedoRecord, "lsn" | "cpl">[],
  vcl: Lsn,
  from: Lsn = NO_LSN,
): Lsn {
  return log.findLast(({ lsn, cpl }) => cpl && lsn > from && lsn <= vcl)?.lsn ?? from;
}

/**
 * A lost commit that needs no order of lines to be found: two are acknowledged that no log can hold
 * both. Each order blames another line for that, so trying orders does not tell it from a race.
 *
 * @module
 */
import type { Lsn, TxnId } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";

/** The invariant that such commits violate. */
export const COMMITS_SURVIVE = "D1";

/**
 * The answers to two commits of a group that are at one position, or on two branches of its log; none
 * if there are no such commits.
 */
export function rivalCommits(events: readonly TraceEvent[]): TraceEvent[] {
  // A backtrack gives commits up on purpose.
  if (events.some(({ kind }) => kind === "backtrack")) return [];
  const answers = new Map(
    events.flatMap((one) => one.kind === "commit-acked" && !one.async ? [[keyOf(one), one]] : []),
  );
  const writes = events.filter((event) => event.kind === "write");
  for (const log of Map.groupBy(writes, ({ volume = "", pg }) => `${volume} ${pg}`).values()) {
    const rivals = rivalsIn(log, log.filter((one) => one.commit && answers.has(keyOf(one))));
    if (rivals.length > 0) return rivals.map((one) => answers.get(keyOf(one))!);
  }
  return [];
}

type Write = EventOf<"write">;

const keyOf = ({ volume = "", txn }: { volume?: string; txn?: TxnId }) => `${volume} ${txn}`;

function rivalsIn(log: readonly Write[], acked: readonly Write[]): Write[] {
  // Of a transaction that was tried twice, it is not known which record was acknowledged.
  const commits = [...Map.groupBy(acked, keyOf).values()].filter((same) => same.length === 1).flat()
    .sort((one, other) => Number(one.lsn - other.lsn));
  const records = Map.groupBy(log, ({ lsn }) => lsn);
  /** Do the links from a record pass by an LSN? Not where a record is unknown, or one of two. */
  const passesBy = (from: Write, lsn: Lsn) => {
    for (let at = from; at.prev >= lsn;) {
      const [before, another] = records.get(at.prev) ?? [];
      if (at.prev === lsn || at.prev >= at.lsn || !before || another) return false;
      at = before;
    }
    return true;
  };
  const later = commits.findIndex((one, i) => i > 0 && passesBy(one, commits[i - 1]!.lsn));
  return later < 0 ? [] : commits.slice(later - 1, later + 1);
}

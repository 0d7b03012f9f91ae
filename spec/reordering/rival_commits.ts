/**
 * A lost commit that needs no order of lines to be found: clients rely on two that no log can hold
 * both. Each order blames another line for that, and in a long trace they are too many to try.
 *
 * @module
 */
import type { Lsn, TxnId } from "../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";

/** A line after which a client relies on a commit. */
type Reliance = EventOf<"commit-acked" | "read">;

/** The invariants that such commits violate, and the lines by which each promises one. */
export const PROMISES: Readonly<Record<string, Reliance["kind"]>> = {
  D1: "commit-acked",
  R7: "read",
};

/**
 * Two lines that rely on commits of a group at one position, or on two branches of its log; none if
 * there are no such lines. The lower commit is promised by a line of this kind, the other one by that
 * or by an answer.
 */
export function rivalCommits(events: readonly TraceEvent[], kind: Reliance["kind"]): TraceEvent[] {
  // A backtrack gives commits up on purpose.
  if (events.some(({ kind }) => kind === "backtrack")) return [];
  const answers = new Map(
    events.flatMap((one) => one.kind === "commit-acked" ? [[keyOf(one), one]] : []),
  );
  const reads = Map.groupBy(
    events.filter((event) => event.kind === "read").filter((read) => read.kind === kind),
    versionOf,
  );
  const writes = events.filter((event) => event.kind === "write");
  const [attempts, versions] = [
    Map.groupBy(writes.filter(({ commit }) => commit), keyOf),
    Map.groupBy(writes, versionOf),
  ];
  // Where a line fits two records, it is not known which of them is meant.
  const relianceOn = (write: Write) => {
    const answer = answers.get(keyOf(write));
    if (!write.commit || answer?.async) return undefined;
    const seen = versions.get(versionOf(write))!.length > 1 ? [] : reads.get(versionOf(write));
    return seen?.find(({ txn, at }) => txn !== write.txn && at >= write.lsn) ??
      (attempts.get(keyOf(write))!.length === 1 ? answer : undefined);
  };
  for (const log of Map.groupBy(writes, ({ volume = "", pg }) => `${volume} ${pg}`).values()) {
    const rivals = rivalsIn(log, log.filter(relianceOn), (one) => relianceOn(one)!.kind === kind);
    if (rivals.length > 0) return rivals.map((one) => relianceOn(one)!);
  }
  return [];
}

type Write = EventOf<"write">;

const keyOf = ({ volume = "", txn }: { volume?: string; txn?: TxnId }) => `${volume} ${txn}`;

const versionOf = ({ volume = "", page, lsn }: Write | EventOf<"read">) =>
  `${volume} ${page} ${lsn}`;

function rivalsIn(
  log: readonly Write[],
  relied: readonly Write[],
  isPromised: (commit: Write) => boolean,
): Write[] {
  const commits = relied.toSorted((one, other) => Number(one.lsn - other.lsn));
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
  let promised: Write | undefined;
  for (const [at, one] of commits.entries()) {
    // The links to the commit before are asked first: they are few.
    if (promised && passesBy(one, commits[at - 1]!.lsn) && passesBy(one, promised.lsn)) {
      return [promised, one];
    }
    if (isPromised(one)) promised = one;
  }
  return [];
}

/**
 * Facts about commit times, which restores and backtracks use as targets. A commit counts as no
 * earlier than the commits before it in the log, because a state is a prefix of the log.
 *
 * @module
 */
import type { EventOf } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import { undeclared } from "../recording.ts";
import type { LogRecord, Position } from "../tree.ts";
import { derive, type Known, Unknown } from "../truth.ts";
import type { Line } from "../volumes.ts";

const NO_TIMES = undeclared("`time` on each commit record");

/** The commit times of all volumes. */
export class Times extends Part {
  static readonly kinds = ["write"] as const;
  static readonly isShared = true;
  /** For each commit whose time is out of order, the ancestor with the latest time. */
  private readonly overtakenBy = this.weakMap<LogRecord, LogRecord>();

  apply({ commit, time }: EventOf<"write">, { written }: Line): void {
    if (!commit || time === undefined) return;
    const latest = this.latestCommit(written!.parent);
    if (latest === undefined || latest instanceof Unknown || latest.write.time! <= time) return;
    this.overtakenBy.set(written!.record, latest);
  }

  /** The commit record with the latest time, among a position and its ancestors. */
  latestCommit({ branch, lsn }: Position): Known<LogRecord | undefined> {
    const last = branch.last("commit", "", lsn);
    if (last === undefined || last instanceof Unknown) return last;
    return last.write.time === undefined ? NO_TIMES : this.overtakenBy.get(last) ?? last;
  }

  /** The first commit record above an LSN, in the log that ends at `end`. */
  nextCommit(after: bigint, { branch, lsn }: Position): Known<LogRecord | undefined> {
    const next = branch.find(after, lsn, ({ write }) => write.commit === true);
    const gap = branch.gap(after, next?.lsn ?? lsn);
    if (gap !== undefined || next === undefined) return gap;
    if (this.context.clock.isFuture(next.at)) return undefined;
    return next.write.time === undefined ? NO_TIMES : next;
  }

  /** The last commit up to a time in the log that ends at `end`, or else the empty log. */
  positionAt(time: bigint, end: Position): Known<Position> {
    const { branch } = end;
    let low = 0n;
    let high = end.lsn;
    while (low < high) {
      const middle = (low + high + 1n) / 2n;
      const latest = this.latestCommit({ branch, lsn: middle });
      // Unlisted records are the oldest, so the search continues above them.
      if (latest instanceof Unknown || !latest || latest.write.time! <= time) low = middle;
      else high = middle - 1n;
    }
    return derive(
      this.latestCommit(branch.at(low)),
      () => derive(branch.last("commit", "", low), (last) => last ?? branch.at(0n)),
    );
  }
}

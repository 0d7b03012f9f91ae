/**
 * Facts about backtracks: the last target, and the targets that are still possible.
 *
 * @module
 */
import type { TxnId } from "../../../model/basics.ts";
import type { EventOf } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import { contains, type LogRecord, type Position } from "../tree.ts";
import { derive, type Known, type Truth } from "../truth.ts";
import type { Line } from "../volumes.ts";
import { Log } from "./log.ts";

/** The last backtrack, and the furthest position that a forward backtrack could return to. */
type Backtrack = Readonly<{ line?: Line; furthest: Position }>;

/** The backtracks of a volume. Source: User Guide (Backtracking an Aurora DB cluster). */
export class Backtracks extends Part {
  static readonly kinds = ["write", "rolled-back", "start", "backtrack"] as const;
  readonly #isDeclared = this.context.recording.declares("backtrack");
  readonly #last = this.timeline<Backtrack | undefined>(undefined);
  /** The transactions that have written a record and have not ended. */
  readonly #open = new Set<TxnId>();
  /** The commit records that were written while another transaction was open. */
  readonly #busy = new WeakSet<LogRecord>();

  apply(event: EventOf<typeof Backtracks.kinds[number]>, line: Line): void {
    if (event.kind === "rolled-back") {
      this.#open.delete(event.txn);
      return;
    }
    if (event.kind === "start" && event.op === "backtrack") {
      const furthest = this.#furthest(this.context.volume.newest.latest.end, this.#last.latest);
      return this.#last.set({ ...this.#last.latest, furthest });
    }
    if (event.kind === "backtrack") {
      const before = this.#furthest(this.context.volume.newest.preceding.end, this.#last.latest);
      const furthest = contains(before, line.position!) === true ? before : line.position!;
      this.#open.clear();
      return this.#last.set({ line, furthest });
    }
    if (!this.#isDeclared || event.kind === "start") return;
    if (event.txn !== undefined) {
      if (event.commit) this.#open.delete(event.txn);
      else this.#open.add(event.txn);
    }
    if (event.commit && this.#open.size > 0) this.#busy.add(line.written!.record);
  }

  #furthest(tip: Position, last: Backtrack | undefined): Position {
    return last !== undefined && contains(last.furthest, tip) === true ? last.furthest : tip;
  }

  /** The line of the last backtrack, if there was one. */
  last(): Known<Line | undefined> {
    return derive(this.#last.get(), (last) => last?.line);
  }

  /** The end of the log, including undone records that a forward backtrack would bring back. */
  furthest(): Known<Position> {
    const tip = this.part(Log).tip();
    return derive(tip, (tip) => derive(this.#last.get(), (last) => this.#furthest(tip, last)));
  }

  /** Was no other transaction open when a commit record was written? */
  isQuiet(commit: LogRecord): Truth {
    const { source, origin } = this.context.volume;
    const isInherited = source && contains(origin!, commit) === true;
    if (isInherited) return this.partsOf(source).get(Backtracks).isQuiet(commit);
    return this.#busy.has(commit) ? this.gap("rolled-back") ?? false : this.unknownStart ?? true;
  }
}

/**
 * Facts about the commits since the last backtrack, which the next backtrack may undo.
 *
 * @module
 */
import type { EventOf } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import { contains } from "../tree.ts";
import type { Known } from "../truth.ts";
import type { Line } from "../volumes.ts";
import type { Promised } from "./promises.ts";

/** The acknowledged commits since the last backtrack. A `start` line does not take these back. */
export class BranchCommits extends Part {
  static readonly kinds = ["commit-acked", "backtrack"] as const;
  private readonly highest = this.timeline<Promised | undefined>(undefined);
  /** The rank of the branch that the last backtrack has begun. */
  private firstRank = 0;

  apply(event: EventOf<typeof BranchCommits.kinds[number]>, { position, writer }: Line): void {
    if (event.kind === "backtrack") {
      this.firstRank = writer.rank;
      return this.highest.set(undefined);
    }
    if (position === undefined || event.async || position.branch.rank < this.firstRank) return;
    const last = this.highest.latest;
    if (!last || contains(last.position, position) !== true) this.highest.set({ position, event });
  }

  /** The highest commit that is known to be acknowledged, if there is one. */
  last(): Known<Promised | undefined> {
    return this.highest.get();
  }
}

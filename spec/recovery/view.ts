/**
 * What recoveries did: the LSNs that they annulled, and the VDL that the log goes on from.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { countWhile } from "../sorted.ts";

/** LSNs that a recovery annulled. */
export interface AnnulledRange {
  /** Exclusive. */
  readonly from: Lsn;
  /** Inclusive. */
  readonly to: Lsn;
  /** The volume epoch of the recovery. */
  readonly vepoch: number;
}

/** What the `by` of the last recovery tells of writers, where no `open` need name them. */
export interface Takeover {
  /** The node that recorded it, and those that have gone on above the annulled LSNs since. */
  readonly writers: Set<string>;
  /** The LSNs that the writer before it had given: above `from`, up to `to`. */
  readonly given: Pick<AnnulledRange, "from" | "to">;
}

/** What recoveries did. */
export interface RecoveryFacts {
  /** The LSNs that they annulled, lowest first; no LSN is in two ranges. */
  readonly annulled: readonly AnnulledRange[];
  /** Volume epoch of the last one; 0 where none was seen. */
  readonly vepoch: number;
  /** The VDL that it computed, or what a backtrack left of it; `NO_LSN` where none was seen. */
  readonly vdl: Lsn;
  /** Did a writer open the volume since? True where no recovery was seen. */
  readonly isOpen: boolean;
  /** The highest VDL that was announced, or implied by an acknowledged commit, before it. */
  readonly exposed: Lsn;
}

export const NO_RECOVERY: RecoveryFacts = {
  annulled: [],
  vepoch: 0,
  vdl: NO_LSN,
  isOpen: true,
  exposed: NO_LSN,
};

/** The recoveries of a volume. An LSN that one of them annulled is dead for ever. */
export class Recoveries {
  /** The annulled LSNs, lowest first; no LSN is in two of them. */
  readonly #annulled: AnnulledRange[];
  vepoch: number;
  /** What the last recovery left, of what is still in force; `NO_LSN` where none was seen. */
  vdl: Lsn;
  isOpen: boolean;
  /** The highest VDL that somebody relied on before the last recovery. */
  exposed: Lsn;

  constructor({ annulled, vepoch, vdl, isOpen, exposed }: RecoveryFacts) {
    this.#annulled = [...annulled];
    this.vepoch = vepoch;
    this.vdl = vdl;
    this.isOpen = isOpen;
    this.exposed = exposed;
  }

  /** The annulled range that contains the LSN, if any. */
  annulling(lsn: Lsn): AnnulledRange | undefined {
    if (lsn > this.end) return undefined;
    const found = this.#annulled[countWhile(this.#annulled, ({ to }) => to < lsn)];
    return found !== undefined && lsn > found.from ? found : undefined;
  }

  /** The last LSN that was annulled; `NO_LSN` where none was. */
  get end(): Lsn {
    return this.#annulled.at(-1)?.to ?? NO_LSN;
  }

  /** Was there a recovery of this volume epoch? */
  has(vepoch: number): boolean {
    return vepoch === this.vepoch ||
      vepoch < this.vepoch && this.#annulled.some((range) => range.vepoch === vepoch);
  }

  /** A recovery came to its end; `exposed` is the highest VDL that somebody relied on before. */
  take(
    { vepoch, vdl, from, to }: Omit<EventOf<"recovery">, "kind" | "responders" | "vcl">,
    exposed: Lsn,
  ): void {
    this.vepoch = vepoch;
    this.vdl = vdl;
    this.isOpen = false;
    this.exposed = exposed;
    this.#annul({ from, to, vepoch });
  }

  /** Revokes the annulments: in a log with terms, another leader may have those records. */
  annulNothing(): void {
    this.#annulled.length = 0;
    this.isOpen = true;
  }

  /** A backtrack went back to a point: nobody may rely on what was above it. */
  rewind(to: Lsn): void {
    if (this.vdl > to) this.vdl = to;
    if (this.exposed > to) this.exposed = to;
  }

  facts(): RecoveryFacts {
    const { vepoch, vdl, isOpen, exposed } = this;
    return { annulled: [...this.#annulled], vepoch, vdl, isOpen, exposed };
  }

  /** What was annulled before stays with the recovery that did it. */
  #annul({ from, to, vepoch }: AnnulledRange): void {
    const first = countWhile(this.#annulled, (range) => range.to <= from);
    const ranges: AnnulledRange[] = [];
    let [at, known] = [from, 0];
    for (let next = this.#annulled[first]; next !== undefined && next.from < to;) {
      if (next.from > at) ranges.push({ from: at, to: next.from, vepoch });
      ranges.push(next);
      at = next.to;
      next = this.#annulled[first + ++known];
    }
    if (at < to) ranges.push({ from: at, to, vepoch });
    this.#annulled.splice(first, known, ...ranges);
  }
}

// Names of epochs: a view keeps the highest one of each.

/** The key of an epoch: its kind, and the node that installed it if known. */
export function epochName(
  event: EventOf<"volume-epoch"> | EventOf<"membership-epoch"> | EventOf<"geometry-epoch">,
): string {
  if (event.kind === "geometry-epoch") {
    return event.instance === undefined ? "geometry" : `geometry on ${event.instance}`;
  }
  const of = event.kind === "volume-epoch" ? "volume" : `membership of ${event.pg}`;
  const where = event.seg ?? (event.kind === "membership-epoch" ? event.instance : undefined);
  return where === undefined ? of : `${of} on ${where}`;
}

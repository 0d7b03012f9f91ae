/**
 * The branches of a volume's history. A backtrack undoes the records above a point; another one may
 * bring them back, until the first new record begins a branch. That undone records are lost then is
 * assumed: the sources do not say.
 *
 * @module
 */
import type { Lsn, TxnId } from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import { countWhile } from "../sorted.ts";

/** A range of LSNs that are not on the current branch. */
export interface LsnRange {
  /** Exclusive. */
  readonly from: Lsn;
  /** Inclusive. */
  readonly to: Lsn;
}

/** Records that a backtrack undid: a backtrack forward may bring them back. */
export interface UndoneRecords extends LsnRange {
  /** Does the log still have them all? */
  readonly isWhole: boolean;
}

/** How far a volume can be rewound. */
export interface RewindWindow {
  /** The earliest time. Unit: microseconds. */
  readonly earliest?: bigint;
  /** The LSN of the earliest state. */
  readonly at?: Lsn;
}

/** Where a backtrack led. */
export interface BacktrackOutcome {
  /** `away`: to a point at which the state of the volume is unknown. */
  readonly direction: "back" | "forward" | "away";
  /** The LSN at which the backtrack ended. */
  readonly to: Lsn;
  /** The highest LSN that was allocated before it. */
  readonly highest: Lsn;
}

/** The branches of history. */
export interface BranchFacts {
  /** Where the last backtrack led; absent where none was seen. */
  readonly lastBacktrack?: BacktrackOutcome;
  /** The records that a backtrack forward can restore; absent if there are none. */
  readonly undone?: UndoneRecords;
  /** What was undone before a branch began, lowest first: it cannot be reached any more. */
  readonly discarded: readonly LsnRange[];
  /** The LSNs of the current branch, and undone ones, at which no transaction was open, in order. */
  readonly settled: readonly Lsn[];
  /** The transactions that have changed something and did not end. */
  readonly open: readonly TxnId[];
  /** The transactions that began and did not end. */
  readonly begun: readonly TxnId[];
  /** Those of them that a backtrack cut off. */
  readonly cutOff: readonly TxnId[];
  /** For how long changes are kept at most. Unit: microseconds. */
  readonly keeps?: bigint;
  /** What was announced last. */
  readonly window?: RewindWindow;
}

export const NO_BRANCHES: BranchFacts = {
  discarded: [],
  settled: [],
  open: [],
  begun: [],
  cutOff: [],
};

/** Most LSNs without an open transaction that are remembered: older ones are not judged. */
const MAX_QUIET_POINTS: number = 2 ** 20;

/** The branches of the history of a volume; see {@link BranchFacts} for the fields. */
export class Branches {
  lastBacktrack: BacktrackOutcome | undefined;
  undone: UndoneRecords | undefined;
  keeps: bigint | undefined;
  window: RewindWindow | undefined;
  readonly #discarded: LsnRange[];
  readonly #settled: Lsn[];
  readonly #open: Set<TxnId>;
  readonly #begun: Set<TxnId>;
  readonly #cutOff: Set<TxnId>;

  constructor(facts: BranchFacts = NO_BRANCHES) {
    this.lastBacktrack = facts.lastBacktrack;
    this.undone = facts.undone;
    this.keeps = facts.keeps;
    this.window = facts.window;
    this.#discarded = [...facts.discarded];
    this.#settled = [...facts.settled];
    this.#open = new Set(facts.open);
    this.#begun = new Set(facts.begun);
    this.#cutOff = new Set(facts.cutOff);
  }

  /** The undone or discarded range that holds this LSN. */
  unreachableAt(lsn: Lsn): LsnRange | undefined {
    const { undone } = this;
    if (undone !== undefined && isInRange(lsn, undone)) return undone;
    return this.discardedAt(lsn);
  }

  /** The discarded range that holds this LSN. */
  discardedAt(lsn: Lsn): LsnRange | undefined {
    if (lsn > (this.#discarded.at(-1)?.to ?? 0n)) return undefined;
    const nth = countWhile(this.#discarded, ({ to }) => to < lsn);
    const span = this.#discarded[nth];
    return span !== undefined && isInRange(lsn, span) ? span : undefined;
  }

  /** The LSNs in a range at which no transaction was open, undone ones included. */
  settledIn(from: Lsn, to: Lsn): readonly Lsn[] {
    return this.#settled.slice(this.#countSettled(from - 1n), this.#countSettled(to));
  }

  /** Was a transaction cut off by a backtrack, and did it not begin again? */
  isCutOff(txn: TxnId): boolean {
    return this.#cutOff.has(txn);
  }

  /** A transaction began: it may have the name of one that is gone. */
  begin(txn: TxnId): void {
    this.#begun.add(txn);
    this.#cutOff.delete(txn);
  }

  end(txn: TxnId): void {
    this.#begun.delete(txn);
    this.#open.delete(txn);
  }

  /** Notes a write, which discards the undone records. True if there were any. */
  write({ lsn, txn, commit }: Pick<EventOf<"write">, "lsn" | "txn" | "commit">): boolean {
    const hadUndone = this.discard();
    if (txn !== undefined && commit) this.#open.delete(txn);
    else if (txn !== undefined) this.#open.add(txn);
    if (commit && this.#open.size === 0) {
      this.#settled.push(lsn);
      if (this.#settled.length > MAX_QUIET_POINTS) this.#settled.splice(0, MAX_QUIET_POINTS / 2);
    }
    return hadUndone;
  }

  /** Discards the undone records for good. True if there were any. */
  discard(): boolean {
    const { undone } = this;
    if (undone === undefined) return false;
    this.undone = undefined;
    const { from, to } = undone;
    while (this.#discarded.length > 0 && this.#discarded.at(-1)!.to > from) this.#discarded.pop();
    this.#discarded.push({ from, to });
    this.dropSettled(from);
    return true;
  }

  /** Notes a backtrack, which cuts off all open transactions. */
  leadTo(outcome: BacktrackOutcome, undone: UndoneRecords | undefined): void {
    this.lastBacktrack = outcome;
    this.undone = undone !== undefined && undone.from < undone.to ? undone : undefined;
    this.#open.clear();
    for (const txn of this.#begun) this.#cutOff.add(txn);
    this.#begun.clear();
  }

  /** Forgets the earlier history, including which LSNs are off the branch. */
  forget(): void {
    this.#settled.length = this.#discarded.length = 0;
  }

  /** No backtrack can lead above this point any more. */
  dropSettled(above: Lsn): void {
    this.#settled.length = this.#countSettled(above);
  }

  #countSettled(upto: Lsn): number {
    return countWhile(this.#settled, (point) => point <= upto);
  }

  facts(): BranchFacts {
    const { lastBacktrack, undone, keeps, window } = this;
    return {
      ...lastBacktrack && { lastBacktrack: lastBacktrack },
      ...undone && { undone },
      discarded: this.#discarded,
      settled: this.#settled,
      open: [...this.#open].sort(),
      begun: [...this.#begun].sort(),
      cutOff: [...this.#cutOff].sort(),
      ...keeps !== undefined && { keeps },
      ...window && { window },
    };
  }
}

function isInRange(lsn: Lsn, { from, to }: LsnRange): boolean {
  return lsn > from && lsn <= to;
}

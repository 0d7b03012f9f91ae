/**
 * Checks that acknowledged commits survive, at every consistency level.
 *
 * A read that lacks a commit may be merely stale. The commit is lost only if the list has gone on
 * without it, or if a *final read* lacks it: the last read of the key on the writer, in a read-only
 * transaction that began after the last commit of its volume. Even a final read may be stale, so
 * `Durability.#fateOf` asks for more evidence; docs/client_histories.md has the rules.
 *
 * @module
 */
import * as anomalies from "./anomalies.ts";
import type { Finding, Sighting } from "./citation.ts";
import type { Scalar } from "./event.ts";
import type { Faults } from "./faults.ts";
import type { History } from "./history.ts";
import { allowsStaleReads, type Level } from "./levels.ts";
import type { Append, List, Read } from "./list.ts";
import { type Branch, isTombstone, type Operation } from "./operations.ts";
import type { Doubt } from "./verdict.ts";

/** What a history shows of the survival of one value, or of all values of a list. */
export type Fate = "kept" | { readonly lost: Finding; readonly commit: Operation } | {
  readonly doubt: Doubt;
  readonly commit?: Operation;
};

/** The lists of one key. */
type Lists = ReadonlyMap<Branch, List>;

const isFinal = (reader: Operation) =>
  reader.kind === "transaction" && reader.began >= reader.branch.lastCommit && reader.isReadOnly;

/** What the reads of a list say about the values that its last read on the writer lacks. */
interface Evidence {
  readonly list: List;
  readonly last: Read;
  /** The values in the order of the list. */
  readonly order: ReadonlySet<Scalar>;
  /** The values that some transaction other than their writer has read. */
  readonly shown: ReadonlySet<Scalar>;
  /** The last append of the branch that is in `order`. */
  readonly newest: Append | undefined;
  /** For each value that the writer has had, the last time at which that is certain. */
  readonly sightings: ReadonlyMap<Scalar, number>;
  /** The values of the reads that ended after the last read began. */
  readonly shownMeanwhile: ReadonlySet<Scalar>;
  /** True if the last read repeats a final read. */
  readonly isRepeated: boolean;
}

/** The length of a read without the reader's own appends, which do not show that it has committed. */
function foreignLength({ length, own }: Read): number {
  let owned = 0;
  for (let append = own; append !== undefined; append = append.previous) owned++;
  return Math.max(0, length - owned);
}

function evidenceOf(list: List, last: Read, lists: Lists): Evidence {
  const order = new Set(last.diverging ?? list.longest);
  const shownLength = list.reads.reduce(
    (most, read) => read.diverging ? most : Math.max(most, foreignLength(read)),
    0,
  );
  const meanwhile = list.reads.reduce(
    (longest, read) => read.length > longest.length && !read.by.precedes(last.by) ? read : longest,
    last,
  );
  return {
    list,
    last,
    order,
    shown: new Set(list.longest.slice(0, shownLength)),
    newest: list.appends.findLast(({ value }) => order.has(value)),
    sightings: lastSightings(list, lists),
    shownMeanwhile: new Set(list.valuesOf(meanwhile)),
    isRepeated: list.reads.some(({ by }) => isFinal(by) && by.precedes(last.by)),
  };
}

/** For each value, the time of the last read on the writer, or fork point, that has the value. */
function lastSightings({ reads, longest, branch }: List, lists: Lists): Map<Scalar, number> {
  const times = new Map<Scalar, number>();
  const note = (values: readonly Scalar[], { id }: Operation) => {
    for (const value of values) times.set(value, Math.max(id, times.get(value) ?? id));
  };
  let covered = 0;
  for (const read of reads.toReversed()) {
    const { by, diverging } = read;
    if (by.kind !== "transaction") continue;
    const length = foreignLength(read);
    note(diverging?.slice(0, length) ?? longest.slice(covered, length), by);
    if (!diverging) covered = Math.max(covered, length);
  }
  for (const other of lists.values()) {
    const fork = other.branch.departureFrom(branch)?.fork;
    if (fork !== undefined) note(other.longest, fork);
  }
  return times;
}

/** The appends that a list must inherit: those acknowledged before the way to it left their branch. */
function* inheritance({ branch }: List, lists: Lists): Iterable<Append> {
  for (let { origin } = branch; origin !== undefined; origin = origin.fork.branch.origin) {
    for (const append of lists.get(origin.fork.branch)!.appends) {
      if (append.by.precedes(origin.fork)) yield append;
    }
  }
}

/** The survival of the commits of a history. */
export class Durability {
  readonly #faults: Faults;
  readonly #level: Level;
  readonly #awaitedValues: ReadonlyMap<Branch, number>;
  /** For each transaction, 1 if a read has returned one of its values. */
  readonly #isShown: Uint8Array;
  /** For each transaction of unknown outcome that a read has shown, by its id: the first such read. */
  readonly #witnesses = new Map<number, Sighting>();

  constructor({ operations, faults, awaitedValues }: History, level: Level) {
    this.#level = level;
    this.#faults = faults;
    this.#awaitedValues = awaitedValues;
    this.#isShown = new Uint8Array(operations.now);
  }

  /** Notes the commits that the reads of a list show. */
  note(list: List): void {
    for (const [index, value] of list.longest.entries()) {
      const by = list.writers.get(value)?.by;
      if (by === undefined) continue;
      this.#isShown[by.id] = 1;
      if (by.outcome === "unknown" && !isTombstone(value)) this.#noteWitness(by, list, index);
    }
  }

  #noteWitness({ id }: Operation, list: List, index: number): void {
    for (const read of list.reads) {
      const isEarlier = read.by.ended < (this.#witnesses.get(id)?.[1].by.ended ?? Infinity);
      const shows = read.length > index && !read.diverging && !read.by.isFork;
      if (shows && isEarlier) this.#witnesses.set(id, [list, read, list.longest[index]!]);
    }
  }

  /** The keys that the shown transactions of unknown outcome have used. */
  get keysOfWitnessed(): Set<Scalar> {
    const writers = this.#witnesses.values().map(([list, , value]) => list.writers.get(value)!.by);
    return new Set(writers.flatMap(({ steps }) => steps.map(([, key]) => key)));
  }

  /**
   * The values of shown transactions that a list has gone on without, each with the key that shows its
   * transaction. A read that shows a transaction counts as its acknowledgement.
   */
  *halvesIn(list: List): Iterable<readonly [finding: Finding, shownIn: Scalar]> {
    const order = new Set(list.longest);
    const newest = list.appends.findLast(({ value }) => order.has(value));
    const last = list.reads.find(({ length, diverging }) => !diverging && length === order.size);
    if (newest === undefined || last === undefined) return;
    for (const { by, value } of list.appends) {
      const witness = this.#witnesses.get(by.id);
      if (witness === undefined || order.has(value) || isTombstone(value)) continue;
      if (!witness[1].by.precedes(newest.by)) continue;
      yield [
        anomalies.halfATransaction([list, last, value], witness, newest.value),
        witness[0].key,
      ];
    }
  }

  /** Has a read returned a value of this transaction? */
  isShown({ id }: Operation): boolean {
    return this.#isShown[id] === 1;
  }

  /**
   * The fate of each acknowledged value that a later read of a key should show. An inherited value gets
   * a fate only if the last read of a branch lacks it. Unless all are kept, the result is valid only
   * once the lists of all keys have been passed to `note`.
   */
  fatesIn(lists: Lists): Fate[] {
    const fates: Fate[] = [];
    for (const list of lists.values()) {
      const last = list.reads.findLast(({ by }) => by.kind === "transaction");
      const doubt = this.#failedLastRead(list, last);
      if (doubt !== undefined) fates.push({ doubt });
      if (last !== undefined) this.#checkLastRead(list, last, lists, fates);
    }
    return fates;
  }

  #checkLastRead(list: List, last: Read, lists: Lists, fates: Fate[]): void {
    const present = new Set(list.valuesOf(last));
    const missing = [];
    for (const append of list.appends) {
      if (!append.by.precedes(last.by)) continue;
      if (present.has(append.value)) fates.push("kept");
      else missing.push(append);
    }
    for (const append of inheritance(list, lists)) {
      if (!present.has(append.value)) missing.push(append);
    }
    if (missing.length === 0) return;
    const evidence = evidenceOf(list, last, lists);
    for (const append of missing) fates.push(this.#fateOf(append, evidence));
  }

  /**
   * The doubt that remains if a list has an acknowledged value, and its final reads have failed, or
   * a read of it has failed and the writer has answered no read since.
   */
  #failedLastRead(list: List, last: Read | undefined): Doubt | undefined {
    const { unanswered, appends, branch, key, writers } = list;
    if (!branch.isCurrent) return undefined;
    const isMadeUpFor = (failed: Operation) => {
      if (last === undefined || this.#faults.isBetween(last.by.id, failed.id)) return false;
      if (isFinal(failed)) return last.by.began >= branch.lastCommit;
      return appends.every(({ by }) =>
        by.outcome !== "ok" || by.precedes(last.by) || this.isShown(by)
      );
    };
    // A write that aborts while the writer commits others has met a conflict, and shows no outage.
    const isConflict = ({ id, outcome, isReadOnly }: Operation) =>
      outcome === "failed" && !isReadOnly && id < branch.lastCommit &&
      !this.#faults.isBetween(last?.by.id ?? -1, Infinity);
    const failed = [
      unanswered.findLast(isFinal),
      unanswered.findLast((one) => one.id > branch.lastRead && !isConflict(one)),
    ]
      .find((one) => one !== undefined && !isMadeUpFor(one));
    if (!failed || !writers.values().some(({ by }) => by.outcome === "ok")) return undefined;
    const found = `the last reads of key ${key} on ${branch.volume} have no result`;
    return { line: failed.line, reason: `${found}; read every key once the store is back` };
  }

  /** The fate of an acknowledged append that the last read of a list lacks. */
  #fateOf(append: Append, evidence: Evidence): Fate {
    const { by, value } = append;
    const { list, last, order, shown, newest, sightings, shownMeanwhile, isRepeated } = evidence;
    const isInherited = by.branch !== list.branch;
    if (!order.has(value) && newest !== undefined && by.precedes(newest.by)) {
      return { lost: anomalies.lost([list, last, value], { successor: newest.value }), commit: by };
    }
    const isSeen = shown.has(value) || sightings.has(value);
    const wasAtRisk = this.#wasAtRisk(append, evidence);
    const wasAwaited = by.id < (this.#awaitedValues.get(list.branch) ?? -Infinity);
    // A final read that lacks a value leaves it open whether any read would show the value again.
    const isShownAgain = shownMeanwhile.has(value) || (sightings.get(value) ?? -1) > last.by.id;
    const isMerelyStale = !isFinal(last.by) || isShownAgain;
    if (isSeen && !wasAtRisk && isMerelyStale) return "kept";
    const isFresh = !allowsStaleReads(this.#level) && (isInherited || !this.isShown(by));
    // A branch that was left may have had no final reads.
    const neverArrived = isInherited && list.branch.isCurrent;
    const isConclusive = wasAtRisk || wasAwaited ||
      !isSeen && (isRepeated || isFresh || neverArrived);
    if (isFinal(last.by) && isConclusive && !shownMeanwhile.has(value)) {
      return { lost: anomalies.lost([list, last, value], { wasAwaited }), commit: by };
    }
    const found =
      `the last read of key ${list.key} lacks ${value}: it is stale, or the value is lost`;
    const advice = "at the end, read every key on the writer, and again until it has caught up";
    return { doubt: { line: last.by.line, reason: `${found}; ${advice}` }, commit: by };
  }

  /** Did a fault, or the end of a value's source, come between its last sighting and the last read? */
  #wasAtRisk({ by, value }: Append, { list: { branch }, last, sightings }: Evidence): boolean {
    const seen = sightings.get(value);
    const fork = by.branch === branch ? undefined : branch.origin!.fork;
    if (this.#faults.isBetween(seen ?? (fork ?? by).id, last.by.id)) return true;
    const { retired } = by.branch;
    return fork !== undefined && seen !== undefined && seen < retired && retired <= last.by.id;
  }
}

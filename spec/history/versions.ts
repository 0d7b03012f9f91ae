/**
 * Reads a history with deletes as one without. A delete appends a tombstone, and a read returns what
 * follows the last tombstone. Each read is given back the part of its list that deletes have removed,
 * so that all reads of a key are again prefixes of one list.
 *
 * A history does not say which delete an empty read, or the first value of a list, has followed. Nor
 * does it say what a delete of unknown outcome has removed. Each such gap is a {@link Choice}. Whatever
 * is chosen, a result without an anomaly is a true explanation of the history.
 *
 * @module
 */
import type { Scalar } from "./event.ts";
import type { History } from "./history.ts";
import { type Append, type List, listsOf } from "./list.ts";
import {
  type Branch,
  isTombstone,
  type Operation,
  type Operations,
  type StoredList,
} from "./operations.ts";

/** A step whose place among the writes to its key is open. */
export interface Choice {
  /** The number of the step. */
  readonly step: number;
  /** How many places are possible. The first is the likeliest by real time. */
  readonly options: number;
  /** For an empty read whose place matters to no other operation: the id of its transaction. */
  readonly reader?: number;
}

/** The option that is taken for some choices, by their steps. Any other choice takes its first. */
export type Decisions = ReadonlyMap<number, number>;

/** The lists of a history, with one order of the versions of each key. */
export class Versions {
  readonly #logs = new Map<Scalar, KeyLog>();

  readonly #mayReplaceUnread = new Map<Scalar, boolean>();
  #inherited: Map<number, Inheritance> | undefined;
  #missed: Map<number, Operation> | undefined;

  /** @param isInRealTime True if only the orders that real time allows are of interest. */
  constructor(
    readonly history: History,
    readonly decisions: Decisions,
    readonly isInRealTime: boolean,
  ) {}

  /** The lists of a key on all branches, as `listsOf` returns them, with their tombstones. */
  listsOf(key: Scalar): Map<Branch, List> {
    const { operations } = this.history;
    if (!operations.steps.deleted.has(key)) return listsOf(operations, key);
    const log = this.#logs.get(key) ?? new KeyLog(this, key);
    this.#logs.set(key, log);
    return listsOf(operations, key, (_, stored, list) => log.fill(stored, list));
  }

  /** May an overwrite or a delete of a key have replaced a write that it has not read? */
  mayReplaceUnread(key: Scalar): boolean {
    const { deleted, overwritten } = this.history.operations.steps;
    if (!deleted.has(key) && !overwritten.has(key)) return false;
    if (!this.#mayReplaceUnread.has(key)) {
      this.#mayReplaceUnread.set(key, this.listsOf(key).values().some(hasBlindReplacement));
    }
    return this.#mayReplaceUnread.get(key)!;
  }

  /**
   * Is a write probably absent from the backup that a reader's branch began with? A slow backup
   * overlaps many writes. It probably has only those that are read from it, and those that precede
   * them. The answer only orders the search, and rules out no order of versions.
   */
  seemsAfterFork(write: Operation, reader: Operation): boolean {
    const fork = reader.branch.departureFrom(write.branch)?.fork;
    if (fork === undefined || write.precedes(fork)) return false;
    this.#inherited ??= inheritanceIn(this.history.operations);
    const inherited = this.#inherited.get(fork.id);
    return inherited === undefined ||
      !inherited.ids.has(write.id) && !write.precedes(inherited.last);
  }

  /**
   * Is a write probably beyond the state that a stale read has seen? It is if the reader lacks an
   * earlier one. The answer only orders the search, and rules out no order of versions.
   */
  seemsBeyondReader(write: Operation, reader: Operation): boolean {
    const mayBeStale = ({ kind }: Operation) => kind === "replica read" || !this.isInRealTime;
    if (!mayBeStale(reader)) return false;
    this.#missed ??= missedByReaders(this.history, mayBeStale);
    return this.#missed.get(reader.id)?.precedes(write) ?? false;
  }

  /** The choices on which an anomaly may depend that some operations show on some keys. */
  choicesBehind(keys: readonly Scalar[], readers: readonly Operation[]): Choice[] {
    // Any read on a later branch may be what reveals the state of a fork point.
    const matters = ({ reader }: Choice) =>
      reader === undefined || readers.some(({ id, isFork }) => id === reader || isFork);
    const all = [...new Set(keys)].flatMap((
      key,
    ) => [...this.#logs.get(key)?.choices.values() ?? []]);
    return all.filter(matters);
  }
}

/** A stored step: an append or a tombstone with its value, or a read. */
interface Entry {
  readonly step: number;
  readonly by: Operation;
  readonly value: Scalar | undefined;
  /** What a read has returned, or a delete has removed, if that is known. */
  readonly found: readonly Scalar[] | undefined;
}

/** The writes to one key in their order, as far as a list on some branch has them. */
type Log = readonly Scalar[];

/** May a write be in the list of an operation's branch? */
function reaches({ by }: Entry | Append, { branch }: Operation): boolean {
  if (by.outcome === "failed") return false;
  return by.branch === branch || branch.departureFrom(by.branch)?.fork.precedes(by) === false;
}

/** Is a write certainly in the list of an operation's branch, if it has taken effect? */
function isInLineage({ by }: Entry, { branch }: Operation): boolean {
  const fork = branch.departureFrom(by.branch)?.fork;
  return by.branch === branch || fork !== undefined && by.precedes(fork);
}

/** Does a list have an overwrite or a delete whose read lacks a write that may have come before it? */
function hasBlindReplacement(list: List): boolean {
  const replaces = ({ steps }: Operation) =>
    steps.some(([kind, key]) => key === list.key && (kind === "overwrite" || kind === "delete"));
  // What an overwrite of unknown outcome has read shows only in the reads that return its value.
  const unanswered = list.appends.filter(({ by }) => by.outcome === "unknown" && replaces(by));
  return list.reads.some((read) => {
    const seen = new Set(list.valuesOf(read));
    const shown = unanswered.filter(({ value }) => seen.has(value)).map(({ by }) => by);
    return [read.by, ...shown].filter(replaces).some((by) =>
      list.writers.values().some((write) =>
        !seen.has(write.value) && write.by.id !== by.id && reaches(write, by) &&
        !by.precedes(write.by)
      )
    );
  });
}

/** Restores the lists of one key. */
class KeyLog {
  /** The choices that the lists depend on, by their steps. */
  readonly choices = new Map<number, Choice>();
  readonly #versions: Versions;
  readonly #entries = new Map<StoredList, Entry[]>();
  /** The appends and the deletes, the latest first. A delete that has found nothing is only a read. */
  readonly #writes: Entry[];
  readonly #writers: ReadonlyMap<Scalar | undefined, Entry>;
  /** For each value that a read has returned, the values of that read. */
  readonly #sightings = new Map<Scalar | undefined, readonly Scalar[]>();
  /** For each value, the writes that some read shows directly after it. */
  readonly #followers = new Map<Scalar | undefined, Set<Entry>>();
  /** The log up to and including each write. */
  readonly #logs = new Map<Entry, Log>();

  constructor(versions: Versions, key: Scalar) {
    const { operations } = versions.history;
    this.#versions = versions;
    for (const stored of operations.steps.keys.get(key)!) {
      this.#entries.set(stored, entriesOf(operations, stored));
    }
    const all = [...this.#entries.values()].flat();
    this.#writes = all.filter(({ value }) => value !== undefined).sort((a, b) => b.step - a.step);
    this.#writers = new Map(this.#writes.map((write) => [write.value, write]));
    for (const entry of all) this.#noteOrder(entry);
  }

  #noteOrder({ value: tombstone, found = [] }: Entry): void {
    for (const [i, value] of found.entries()) {
      if (!this.#sightings.has(value)) this.#sightings.set(value, found);
      const next = this.#writers.get(found[i + 1] ?? tombstone);
      if (next) this.#followers.set(value, (this.#followers.get(value) ?? new Set()).add(next));
    }
  }

  /** Adds the steps of one branch to its list. */
  fill(stored: StoredList, list: List): void {
    for (const entry of this.#entries.get(stored)!) {
      const { by, value, found } = entry;
      if (value === undefined) {
        if (found === undefined) list.unanswered.push(by);
        else list.observe(by, this.#restored(entry));
      } else if (!isTombstone(value) || by.outcome === "failed") list.append(by, value);
      else {
        const log = this.#logOf(entry);
        const hasRemoved = log.at(-1) === value;
        if (hasRemoved) list.append(by, value);
        if (found !== undefined || !hasRemoved) list.observe(by, log);
      }
    }
  }

  /** What a read has returned, after what earlier deletes have removed. */
  #restored(read: Entry): Log {
    if (read.found!.length > 0) return this.#withPast(read.found!);
    const deletion = this.#choose(read, this.#deletesBefore(read));
    // A read that follows a delete of unknown outcome shows that this delete has taken effect.
    const choice = this.choices.get(read.step);
    if (choice !== undefined && (deletion === undefined || deletion.found !== undefined)) {
      this.choices.set(read.step, { ...choice, reader: read.by.id });
    }
    return this.#logOf(deletion);
  }

  #withPast(values: readonly Scalar[]): Log {
    const first = this.#writers.get(values[0]);
    if (first === undefined) return values;
    return [...this.#logOf(this.#choose(first, this.#deletesBefore(first))), ...values];
  }

  #logOf(write: Entry | undefined): Log {
    if (write === undefined) return [];
    if (!this.#logs.has(write)) {
      // Choices that lead in a circle explain nothing, and any log will do for them.
      this.#logs.set(write, []);
      this.#logs.set(write, this.#findLog(write));
    }
    return this.#logs.get(write)!;
  }

  #findLog(write: Entry): Log {
    const { value, found } = write;
    if (found !== undefined) return [...this.#withPast(found), value!];
    const read = this.#sightings.get(value);
    if (read !== undefined) return this.#withPast(read.slice(0, read.indexOf(value!) + 1));
    const before = this.#logOf(this.#choose(write, this.#writesBefore(write)));
    const findsNothing = isTombstone(value) && (before.length === 0 || isTombstone(before.at(-1)));
    return findsNothing ? before : [...before, value!];
  }

  #choose({ step }: Entry, options: readonly (Entry | undefined)[]): Entry | undefined {
    if (options.length > 1) this.choices.set(step, { step, options: options.length });
    return options[this.#versions.decisions.get(step) ?? 0];
  }

  /**
   * The deletes that an empty read or the first value of a list can follow, the likeliest first.
   * `undefined` stands for none.
   */
  #deletesBefore({ step, by, value }: Entry): (Entry | undefined)[] {
    const deletes = this.#writes.filter((one) =>
      isTombstone(one.value) && reaches(one, by) && !one.found?.includes(value!)
    );
    const overtakes = ({ by: { id, outcome } }: Entry) =>
      outcome === "ok" && by.outcome === "ok" && id > by.id && id < by.ended;
    // If a backup has the first value of a deleted list, an empty read of it must follow that delete.
    const isOfLaterList = (one: Entry) =>
      this.#versions.seemsAfterFork((this.#writers.get(one.found?.[0]) ?? one).by, by);
    const isEarlier = (one: Entry) =>
      (one.step < step || overtakes(one)) && !isOfLaterList(one) &&
      !this.#versions.seemsBeyondReader(one.by, by);
    const all = [
      ...deletes.filter(isEarlier),
      undefined,
      ...deletes.filter((one) => !isEarlier(one)),
    ];
    if (!this.#versions.isInRealTime) return all;
    // A replica may lag behind any delete.
    const last = by.kind === "replica read"
      ? undefined
      : deletes.find((one) => one.by.precedes(by) && isInLineage(one, by));
    return all.filter((one) =>
      one === undefined
        ? last === undefined
        : !by.precedes(one.by) && !(last && one.by.precedes(last.by))
    );
  }

  /** The writes that a write which no read shows can follow, the likeliest first. */
  #writesBefore(subject: Entry): (Entry | undefined)[] {
    const { step, by } = subject;
    const isTaken = ({ value }: Entry) =>
      this.#followers.get(value)?.values().some((one) => isInLineage(one, by));
    const free = this.#writes.filter((one) => one !== subject && reaches(one, by) && !isTaken(one));
    const { unread = [], shown = [], unlikely = [] } = Object.groupBy(free, (one) => {
      if (one.step > step) return "unlikely";
      if (one.found !== undefined || this.#sightings.has(one.value)) return "shown";
      return one.by.outcome === "ok" ? "unread" : "unlikely";
    });
    return [...unread, ...shown, undefined, ...unlikely];
  }
}

/** The transactions whose values are read beyond a fork point, and the last of them to begin. */
interface Inheritance {
  readonly ids: Set<number>;
  last: Operation;
}

/** The inheritance of each fork point that has one, by the id of the fork point. */
function inheritanceIn(operations: Operations): Map<number, Inheritance> {
  const byFork = new Map<number, Inheritance>();
  for (const lists of operations.steps.keys.values()) {
    const entries = lists.flatMap((stored) => entriesOf(operations, stored));
    const writers = new Map(entries.map(({ value, by }) => [value, by]));
    for (const { by: { branch }, found = [] } of entries) {
      for (const writer of found.flatMap((value) => writers.get(value) ?? [])) {
        const fork = branch.departureFrom(writer.branch)?.fork;
        if (fork === undefined) continue;
        const inherited = byFork.get(fork.id) ?? { ids: new Set(), last: writer };
        inherited.ids.add(writer.id);
        if (writer.id > inherited.last.id) inherited.last = writer;
        byFork.set(fork.id, inherited);
      }
    }
  }
  return byFork;
}

/** For each read that may be stale, by its id: the earliest write that it, or a later read of its session, lacks. */
function missedByReaders(
  { operations, sessions }: History,
  mayBeStale: (reader: Operation) => boolean,
): Map<number, Operation> {
  const missed = new Map<number, Operation>();
  const note = (read: number, write: Operation | undefined) => {
    if (write && write.ended < (missed.get(read)?.ended ?? Infinity)) missed.set(read, write);
  };
  for (const [key, lists] of operations.steps.keys) {
    for (const entries of lists.map((stored) => entriesOf(operations, stored))) {
      const next = nextWritesIn(entries);
      // An empty read of a key with deletes may follow any of them.
      if (operations.steps.deleted.has(key)) next.delete(undefined);
      for (const { by, found } of entries) {
        if (mayBeStale(by) && found) note(by.id, next.get(found.at(-1)));
      }
    }
  }
  for (const { reads } of sessions.values()) {
    for (let i = reads.length - 1; i > 0; i--) note(reads[i - 1]!, missed.get(reads[i]!));
  }
  return missed;
}

/** For each value, the write that some read shows directly after it. `undefined` precedes the first. */
function nextWritesIn(entries: readonly Entry[]): Map<Scalar | undefined, Operation> {
  const writers = new Map(entries.map(({ value, by }) => [value, by]));
  const next = new Map<Scalar | undefined, Operation>();
  for (const { value: tombstone, by, found = [] } of entries) {
    for (const [i, value] of found.entries()) {
      if (writers.has(value)) next.set(found[i - 1], writers.get(value)!);
    }
    if (tombstone !== undefined && found.length > 0) next.set(found.at(-1), by);
  }
  return next;
}

/** The steps on a list. A tombstone and the read that is stored after it become one entry. */
function entriesOf(operations: Operations, stored: StoredList): Entry[] {
  const { steps } = operations;
  const numbers = steps.on(stored);
  return numbers.flatMap((step, i) => {
    if (i > 0 && isTombstone(steps.appended(numbers[i - 1]!))) return [];
    const by = operations.get(steps.operation(step));
    const value = steps.appended(step);
    if (value !== undefined && !isTombstone(value)) return { step, by, value, found: undefined };
    const found = steps.values(value === undefined ? step : step + 1);
    return { step, by, value: found?.length === 0 ? undefined : value, found };
  });
}

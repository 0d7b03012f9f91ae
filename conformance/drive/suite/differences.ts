/**
 * Compares what the members of a cluster have shown in the last reads of a run.
 *
 * @module
 */
import { FIRST_VOLUME, type HistoryEvent, type Scalar } from "../../../spec/history/mod.ts";

/** A place at which the lists of two members have different values. */
export interface Conflict {
  readonly volume: string;
  readonly key: Scalar;
  /** The index in the key's list, from 0. */
  readonly index: number;
  /** The value of each of the two members. */
  readonly values: Readonly<Record<string, Scalar>>;
}

/** Members whose data differs. A member that only lags does not differ. */
export interface Difference {
  /** The members that agree with each other, the smallest group first. */
  readonly groups: readonly (readonly string[])[];
  /** A conflict between the first two groups. */
  readonly example: Conflict;
}

/** The last list that each member has shown of one key. */
interface Shown {
  readonly volume: string;
  readonly key: Scalar;
  readonly lists: Map<string, readonly Scalar[]>;
}

function lastReadsIn(events: Iterable<HistoryEvent>): Shown[] {
  const all = new Map<string, Shown>();
  for (const { type, f, node, volume = FIRST_VOLUME, value = [] } of events) {
    // Lists from before a backtrack or a delete cannot be compared with later lists.
    if (f === "backtrack") all.clear();
    for (const [kind, key, list] of f === "txn" ? value : []) {
      const name = `${volume} ${key}`;
      if (kind === "delete" || kind === "overwrite") all.delete(name);
      if (kind !== "read" || type !== "ok" || node === undefined) continue;
      if (!all.has(name)) all.set(name, { volume, key, lists: new Map() });
      all.get(name)!.lists.set(node, list as readonly Scalar[]);
    }
  }
  return [...all.values()];
}

function conflictOf(one: string, other: string, reads: readonly Shown[]): Conflict | undefined {
  for (const { volume, key, lists } of reads) {
    const [own = [], others = []] = [lists.get(one), lists.get(other)];
    const index = own.findIndex((value, i) => i < others.length && value !== others[i]);
    if (index < 0) continue;
    return { volume, key, index, values: { [one]: own[index]!, [other]: others[index]! } };
  }
  return undefined;
}

/** How the members differ in the last events of a history, if they do. */
export function differenceIn(events: Iterable<HistoryEvent>): Difference | undefined {
  const reads = lastReadsIn(events);
  const conflictWith = (group: readonly string[], node: string) =>
    group.values().map((member) => conflictOf(member, node, reads)).find(Boolean);
  const groups: string[][] = [];
  for (const node of new Set(reads.flatMap(({ lists }) => [...lists.keys()]).sort())) {
    const own = groups.find((group) => conflictWith(group, node) === undefined);
    if (own === undefined) groups.push([node]);
    else own.push(node);
  }
  const [first = [], second = []] = groups.sort((a, b) => a.length - b.length);
  const example = second.values().map((node) => conflictWith(first, node)).find(Boolean);
  return example && { groups, example };
}

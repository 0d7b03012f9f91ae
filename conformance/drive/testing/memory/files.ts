/**
 * What a node of the store in memory keeps. All of it is immutable, so nodes and marks share it.
 *
 * @module
 */
import type { ListOperation, Reply } from "../../api/adapter.ts";

/** The list of each key. A list is replaced, and never changed. */
export type ListsByKey = Map<number, readonly (number | string)[]>;

/** A commit in the log of a volume. */
export interface CommitEntry {
  /** Rises with each new writer and each backtrack, so that histories can be told apart. */
  readonly term: number;
  /** The number of the commit in its run, from 1. */
  readonly number: number;
  /** Unit: milliseconds. */
  readonly time: number;
  readonly writes: readonly ListOperation[];
}

/** The state of a volume, or of a mark. */
export interface VolumeState {
  readonly log: readonly CommitEntry[];
  readonly lists: ListsByKey;
}

/** The files of a node. Of the nodes of a quorum, one with the highest version has all commits. */
export interface NodeFiles {
  readonly version: number;
  readonly volumes: ReadonlyMap<string, VolumeState>;
  readonly marks: ReadonlyMap<string, VolumeState>;
}

export const EMPTY_VOLUME: VolumeState = { log: [], lists: new Map() };
export const NO_FILES: NodeFiles = { version: 0, volumes: new Map(), marks: new Map() };

/** Runs operations on some lists. */
export function applied(operations: readonly ListOperation[], lists: ListsByKey): Reply {
  const reads = [];
  for (const [kind, key, value, text] of operations) {
    if (kind === "append") lists.set(key, [...lists.get(key) ?? [], text ?? value]);
    if (kind === "overwrite") lists.set(key, JSON.parse(text));
    if (kind === "delete") lists.delete(key);
    if (kind === "read") reads.push(lists.get(key) ?? []);
  }
  return { outcome: "ok", reads };
}

/** A volume with further commits. */
export function extended(volume: VolumeState, entries: readonly CommitEntry[]): VolumeState {
  const lists = new Map(volume.lists);
  for (const { writes } of entries) applied(writes, lists);
  return { log: volume.log.concat(entries), lists };
}

/** A volume whose log has lost the writes that `isLost` selects, but none of its positions. */
export function withoutWrites(
  { log }: VolumeState,
  isLost: (write: ListOperation, position: number) => boolean,
): VolumeState {
  const kept = (entry: CommitEntry, i: number) => entry.writes.filter((write) => !isLost(write, i));
  return extended(EMPTY_VOLUME, log.map((entry, i) => ({ ...entry, writes: kept(entry, i) })));
}

/** Files in which a volume or a mark has another state, or is removed. */
export function withState(
  files: NodeFiles,
  kind: "volumes" | "marks",
  name: string,
  state: VolumeState | undefined,
): NodeFiles {
  const states = new Map(files[kind]);
  if (state === undefined) states.delete(name);
  else states.set(name, state);
  return { ...files, [kind]: states };
}

/** Files in which every volume, or every mark, is changed. */
export function withEach(
  files: NodeFiles,
  kind: "volumes" | "marks",
  change: (state: VolumeState, name: string) => VolumeState,
): NodeFiles {
  const states = [...files[kind]].map(([name, state]) => [name, change(state, name)] as const);
  return { ...files, [kind]: new Map(states) };
}

/** Files whose volumes have lost the writes that `isLost` selects. */
export function losing(files: NodeFiles, isLost: (write: ListOperation) => boolean): NodeFiles {
  return withEach(files, "volumes", (volume) => withoutWrites(volume, isLost));
}

/**
 * Runs the monitor's own classes on stored facts. A line loads only the variables that it uses, and
 * objects that it leaves unchanged serve the next line too.
 *
 * @module
 */
import { ModelError, type ReadHistory } from "../../../model/checker/mod.ts";
import { print, type TraceEvent } from "../../../traces/mod.ts";
import { FactStore } from "../../monitor/fact_store.ts";
import { PARTS } from "../../monitor/facts.ts";
import { Ambiguity, Naming } from "../../monitor/naming.ts";
import type { Detail, Part, PartContext, PartType } from "../../monitor/part.ts";
import { Branch, isRecord, type Position } from "../../monitor/tree.ts";
import type { Line } from "../../monitor/volumes.ts";
import { copyGraph, graphCopier, watchGraph } from "./object_graph.ts";
import { countLine, type PastMoment } from "./path_clock.ts";
import {
  CONTEXT,
  type FactVariables,
  keyOfPart,
  type StoredParts,
  TREE,
  type Tree,
  TreeReference,
} from "./stored_facts.ts";

const TYPES: readonly PartType[] = Object.values(PARTS);

/** The number of loaded values above which all are dropped, to limit memory. */
const MAX_LOADED = 20_000;

/** Loads the facts of states, one at a time. */
export class FactLoader {
  /** The details that are kept. */
  readonly kept: Set<Detail> = new Set();
  /** The details that a line has asked for in vain. */
  readonly recalled: Set<Detail> = new Set();
  /** The number of values that were loaded since the last time that all were dropped. */
  loaded = 0;
  readonly #byTree = new Map<number, LoadedFacts>();
  #last: LoadedFacts | undefined;

  constructor(readonly variables: FactVariables) {}

  /** The facts of a state. They are valid until the next call. */
  load(read: ReadHistory): LoadedFacts {
    if (this.#last?.reset() === false) this.#byTree.delete(this.#last.treeId);
    if (this.loaded > MAX_LOADED) {
      this.#byTree.clear();
      this.loaded = 0;
    }
    this.variables.clock.tick();
    this.#last = this.#byTree.getOrInsertComputed(read(TREE), (id) => new LoadedFacts(this, id));
    this.#last.read = read;
    return this.#last;
  }

  /** Keeps the details that were asked for in vain. False if there are none. */
  keepRecalled(): boolean {
    const { size } = this.kept;
    for (const detail of this.recalled) this.kept.add(detail);
    return this.kept.size > size;
  }
}

/** A part that a line has loaded or created. */
interface LoadedPart {
  readonly type: PartType;
  readonly volume: Naming;
  readonly key: string;
  readonly part: Part;
  readonly isUnchanged: () => boolean;
}

/** The facts of the states that have one tree. */
export class LoadedFacts extends FactStore {
  /** Reads the state of the current line. */
  read!: ReadHistory;
  readonly treeId: number;
  readonly #loader: FactLoader;
  readonly #tree: Tree;
  #isTreeUnchanged: () => boolean;
  /** The parts of each value that was loaded, by variable and id. */
  readonly #loaded: Map<number, LoadedPart[]>[] = [];
  /** The id of each variable that the current line has used. */
  readonly #used = new Map<number, number>();
  /** The keys of new parts, by class, volume and key. */
  readonly #keysOfNew = new Map<string, string>();
  #isSaved = false;
  #past!: PastMoment;

  constructor(loader: FactLoader, treeId: number) {
    const { trees, clock } = loader.variables;
    const tree = copyGraph(trees.at(treeId), clock, () => undefined);
    super(tree.volumes);
    this.treeId = treeId;
    this.#loader = loader;
    this.#tree = tree;
    this.#isTreeUnchanged = watchGraph(tree, () => false);
  }

  /**
   * Places and applies the line.
   *
   * @throws {ModelError} if the line does not identify its record, so that `check` would reject it.
   */
  take(event: TraceEvent): Line {
    const line = this.#place(event);
    this.#past = countLine(this.#tree.counts, line);
    this.apply(line);
    return line;
  }

  #place(event: TraceEvent): Line {
    try {
      return this.volumes.place(event);
    } catch (cause) {
      if (!(cause instanceof Ambiguity)) throw cause;
      throw new ModelError(`The event "${print(event)}" is ambiguous: ${cause.message}`, { cause });
    }
  }

  override weakMap<K extends object, V>(): WeakMap<K, V> {
    return new Map<K, V>();
  }

  override forgets(detail: Detail): boolean {
    return !this.#loader.kept.has(detail);
  }

  override recall(detail: Detail): void {
    if (!this.forgets(detail)) return;
    this.#loader.recalled.add(detail);
    throw new Error(`the search has forgotten the ${detail}`);
  }

  protected override build(type: PartType, volume: Naming, key: string): Part {
    const parts = this.#partsIn(this.#loader.variables.of(type, volume.name, key));
    const known = parts.find((one) =>
      one.type === type && one.volume === volume && one.key === key
    );
    if (known !== undefined) return known.part;
    const part = super.build(type, volume, key);
    parts.push({ type, volume, key, part, isUnchanged: watchGraph(part, isOutsidePart) });
    return part;
  }

  #partsIn(variable: number): LoadedPart[] {
    const id = this.#used.getOrInsertComputed(variable, this.read);
    this.#loaded[variable] ??= new Map();
    return this.#loaded[variable].getOrInsertComputed(id, () => this.#load(variable, id));
  }

  #load(variable: number, id: number): LoadedPart[] {
    const { known } = this.#tree;
    let context: PartContext;
    const copy = graphCopier(this.volumes.clock, (value) => {
      if (value === CONTEXT) return context;
      if (!(value instanceof TreeReference)) return undefined;
      const target = known[value.index]!;
      return value.lsn === undefined ? target : (target as Branch).at(value.lsn);
    });
    this.#loader.loaded++;
    return [...this.#loader.variables.tableOf(variable).at(id)].map(([address, stored]) => {
      const volume = known[address.volume] as Naming;
      const key = address.key || (this.#ownKey(variable) ?? "");
      context = this.contextOf(volume, key);
      const part = copy(stored);
      const isUnchanged = watchGraph(part, isOutsidePart);
      return { type: TYPES[address.type]!, volume, key, part, isUnchanged };
    });
  }

  #ownKey(variable: number): string | undefined {
    return this.#loader.variables.all[variable]!.actor?.split("/").at(-1);
  }

  /** Stores the facts after the line, and returns the variables that have changed. */
  save(): [variable: number, value: number][] {
    if (this.#loader.recalled.difference(this.#loader.kept).size > 0) {
      throw new Error("a check has ignored that the search has forgotten a fact");
    }
    const forgetful = this.#forgetful();
    const isTreeSame = this.#isTreeUnchanged();
    const { length } = this.#tree.known;
    if (!isTreeSame) this.#listTree();
    const changes: [number, number][] = [];
    for (const [variable, id] of this.#used) {
      const parts = this.#partsIn(variable);
      if (parts.every(({ part, isUnchanged }) => !forgetful.includes(part) && isUnchanged())) {
        continue;
      }
      const value = this.#loader.variables.tableOf(variable).idOf(this.#stored(variable, parts));
      this.#loaded[variable]!.delete(id);
      if (value !== id) changes.push([variable, value]);
    }
    if (!isTreeSame || this.#tree.known.length > length) {
      const value = this.#storeTree();
      if (value !== this.treeId) return [...changes, [TREE, value]];
      this.#isTreeUnchanged = watchGraph(this.#tree, () => false);
    }
    this.#isSaved = true;
    return changes;
  }

  /** The parts that may forget more because of the line. */
  #forgetful(): Part[] {
    const { event } = this.line;
    return TYPES.filter(({ forgetsAt }) => forgetsAt?.(this.line))
      .flatMap((type) =>
        this.volumesOf(this.line).map((one) => this.partsOf(one).get(type, type.keyOf?.(event)))
      );
  }

  /** Drops what the last line has changed. False if that is the tree. */
  reset(): boolean {
    const isSaved = this.#isSaved;
    for (const [variable, id] of isSaved ? [] : this.#used) {
      const values = this.#loaded[variable]!;
      if (values.get(id)?.some(({ isUnchanged }) => !isUnchanged())) values.delete(id);
    }
    this.#used.clear();
    this.#isSaved = false;
    this.clear();
    return isSaved || this.#isTreeUnchanged();
  }

  /** Numbers new volumes and branches at once, so that no later line changes the tree for that. */
  #listTree(): void {
    for (const volume of this.volumes.all()) {
      for (const one of [volume, ...volume.branches]) this.#indexOf(one);
    }
    this.#indexOf(this.line.writer);
  }

  #storeTree(): number {
    const { clock, trees } = this.#loader.variables;
    const tree = copyGraph(this.#tree, clock, (one) => one === clock.now ? this.#past : undefined);
    for (const one of tree.known) if (one instanceof Branch) one.forget();
    return trees.idOf(tree);
  }

  #stored(variable: number, parts: readonly LoadedPart[]): StoredParts {
    const copy = graphCopier(this.volumes.clock, (value) => this.#standIn(value));
    for (const { part } of parts) part.forget();
    const stored: StoredParts = new Map();
    for (const { type, volume, key, part } of parts) {
      const own = key === this.#ownKey(variable) ? "" : key;
      const address = { type: type.number, volume: this.#indexOf(volume), key: own };
      const keyOfNew = this.#keysOfNew.getOrInsertComputed(
        `${address.type} ${address.volume} ${key}`,
        () => keyOfPart(copy(super.build(type, volume, key))),
      );
      if (keyOfPart(copy(part)) !== keyOfNew) stored.set(Object.freeze(address), copy(part));
    }
    return stored;
  }

  /** What a stored part has in place of an object outside the part. */
  #standIn(value: object | string): unknown {
    if (value === this.volumes.clock.now) return this.#past;
    if (typeof value === "string" || !isOutsidePart(value)) return undefined;
    if ("parts" in value) return CONTEXT;
    if (value instanceof Naming || value instanceof Branch) {
      return new TreeReference(this.#indexOf(value));
    }
    const { branch, lsn } = value as Position;
    // A record whose LSN conflicts is not in the tree.
    return branch.at(lsn) === value ? new TreeReference(this.#indexOf(branch), lsn) : undefined;
  }

  #indexOf(object: Naming | Branch): number {
    const { known } = this.#tree;
    if (!known.includes(object)) known.push(object);
    return known.indexOf(object);
  }
}

/** Whether an object is the context of a part, or belongs to the tree. */
function isOutsidePart(value: object): boolean {
  return value instanceof Naming || value instanceof Branch || "parts" in value ||
    "groupParent" in value && isRecord(value as unknown as Position);
}

/**
 * The monitor's facts between two lines of a path, as the values of variables: one for the tree, and
 * one for each class of parts. A line loads only the variables that it uses.
 *
 * @module
 */
import type { HistoryVariable, RenamableValues, System } from "../../../checker/mod.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import { FactStore } from "../../monitor/fact_store.ts";
import { PART_NAMES, PARTS } from "../../monitor/facts.ts";
import { GroupConfig } from "../../monitor/group_config.ts";
import { Naming } from "../../monitor/naming.ts";
import type { Part, PartContext, PartType } from "../../monitor/part.ts";
import type { Recording } from "../../monitor/recording.ts";
import { Branch, isRecord, type Position } from "../../monitor/tree.ts";
import { type Line, Volumes } from "../../monitor/volumes.ts";
import { copyGraph, graphCopier, keyOfGraph } from "./object_graph.ts";
import { countLine, type LineCounts, type PastMoment, PathClock } from "./path_clock.ts";

/** The value of the first variable. */
interface Tree {
  readonly counts: LineCounts;
  readonly volumes: Volumes;
  /** The volumes and branches that stored parts refer to by index. */
  readonly known: (Naming | Branch)[];
}

/** The value of every other variable: the parts that differ from new ones. */
type StoredParts = Map<PartAddress, Part>;

/** A class number, the index of a volume, and a key, which is empty for the variable's own actor. */
type PartAddress = Readonly<{ type: number; volume: number; key: string }>;

/** Stands for an object of the tree in a stored part: a volume, a branch, or a branch's record. */
class TreeReference {
  constructor(readonly index: number, readonly lsn?: bigint) {
    Object.freeze(this);
  }
}

/** Stands for the context of a stored part. */
const CONTEXT = Object.freeze({ isContext: true });

/** Interns graphs of objects by their content. */
class GraphTable<T> implements RenamableValues {
  readonly #ids = new Map<string, number>();
  readonly #values: { readonly graph: T; readonly key: string }[] = [];

  constructor(private readonly clock: PathClock, first: T) {
    this.idOf(first);
  }

  /** The id of a graph, which must not change afterwards. */
  idOf(graph: T): number {
    const key = keyOfGraph(graph);
    const id = this.#ids.getOrInsert(key, this.#values.length);
    this.#values[id] ??= { graph, key };
    return id;
  }

  at(id: number): T {
    return this.#values[id]!.graph;
  }

  keyOf(id: number): string {
    return this.#values[id]!.key;
  }

  renamed(id: number, rename: (value: unknown) => unknown): number {
    return this.idOf(copyGraph(this.at(id), this.clock, (value) => {
      if (typeof value === "string") return rename(value);
      if (value instanceof GroupConfig) {
        return GroupConfig.of(Object.freeze(rename(value.line) as typeof value.line));
      }
      const isEvent = Object.isFrozen(value) && Object.getPrototypeOf(value) === Object.prototype;
      return isEvent ? Object.freeze(rename(value)) : undefined;
    }));
  }
}

/** Classes whose parts refer to each other's objects, and so must be copied together. */
const STORED_WITH = new Map<PartType, PartType>([
  [PARTS.physical, PARTS.catalog],
  [PARTS.seen, PARTS.pages],
]);

const TREE = 0;

/** The variables of one system, and the tables of their values. */
export class FactVariables {
  readonly clock: PathClock = new PathClock();
  readonly trees: GraphTable<Tree>;
  readonly all: Omit<HistoryVariable, "initial">[];
  /** The variable of a class, and those that actors have to themselves, by class number. */
  readonly #ofClass: { readonly common: number; readonly own: ReadonlyMap<string, number> }[] = [];

  constructor({ actors }: System, recording: Recording) {
    const volumes = new Volumes(recording, this.clock);
    this.trees = new GraphTable<Tree>(this.clock, {
      volumes,
      known: [],
      counts: {}
    });
    this.all = [{ values: this.trees }];
    for (const name of PART_NAMES) {
      const type: PartType = PARTS[name];
      if (STORED_WITH.has(type)) continue;
      const values = new GraphTable<StoredParts>(this.clock, new Map());
      const machine = type.keyOf && (name === "replica" ? "replica" : "segment");
      const own = Object.keys(actors).filter((actor) => actors[actor]!.id === machine);
      const common = this.all.length;
      this.all.push({ values }, ...own.map((actor) => ({ values, actor })));
      const variables = new Map(own.map((actor, nth) => [actor, common + 1 + nth]));
      this.#ofClass[type.number] = { common, own: variables };
    }
    for (const [type, { number }] of STORED_WITH) {
      this.#ofClass[type.number] = this.#ofClass[number]!;
    }
  }

  /** The variable that stores a part. */
  of({ number }: PartType, volume: string, key: string): number {
    const { common, own } = this.#ofClass[number]!;
    return own.get(`${volume}/${key}`) ?? own.get(key) ?? common;
  }

  tableOf(variable: number): GraphTable<StoredParts> {
    return this.all[variable]!.values as GraphTable<StoredParts>;
  }
}

/** A part that a line has loaded or created. */
interface LoadedPart {
  readonly type: PartType;
  readonly volume: Naming;
  readonly key: string;
  readonly part: Part;
}

/** The facts of one state, loaded for one line. */
export class LoadedFacts extends FactStore {
  readonly #variables: FactVariables;
  readonly #read: (variable: number) => number;
  readonly #tree: Tree;
  readonly #loaded = new Map<number, LoadedPart[]>();
  #past!: PastMoment;

  /** @param read Gives the id of a variable's value in the state. */
  constructor(variables: FactVariables, read: (variable: number) => number) {
    variables.clock.tick();
    const tree = copyGraph(variables.trees.at(read(TREE)), variables.clock, () => undefined);
    super(tree.volumes);
    this.#variables = variables;
    this.#read = read;
    this.#tree = tree;
  }

  /** Places and applies the line. */
  take(event: TraceEvent): Line {
    const line = this.volumes.place(event);
    this.#past = countLine(this.#tree.counts, line);
    this.apply(line);
    return line;
  }

  override weakMap<K extends object, V>(): WeakMap<K, V> {
    return new Map<K, V>();
  }

  protected override build(type: PartType, volume: Naming, key: string): Part {
    const variable = this.#variables.of(type, volume.name, key);
    const parts = this.#loaded.getOrInsertComputed(variable, () => this.#load(variable));
    const known = parts.find((one) =>
      one.type === type && one.volume === volume && one.key === key
    );
    if (known !== undefined) return known.part;
    const part = super.build(type, volume, key);
    parts.push({ type, volume, key, part });
    return part;
  }

  #load(variable: number): LoadedPart[] {
    const { known } = this.#tree;
    const stored = this.#variables.tableOf(variable).at(this.#read(variable));
    let context: PartContext;
    const copy = graphCopier(this.volumes.clock, (value) => {
      if (value === CONTEXT) return context;
      if (!(value instanceof TreeReference)) return undefined;
      const target = known[value.index]!;
      return value.lsn === undefined ? target : (target as Branch).at(value.lsn);
    });
    return [...stored].map(([address, part]) => {
      const volume = known[address.volume] as Naming;
      const key = address.key || (this.#ownKey(variable) ?? "");
      context = this.contextOf(volume, key);
      return { type: PARTS[PART_NAMES[address.type]!], volume, key, part: copy(part) };
    });
  }

  #ownKey(variable: number): string | undefined {
    return this.#variables.all[variable]!.actor?.split("/").at(-1);
  }

  /** Stores the facts after the line, and returns the variables that have changed. */
  save(): [variable: number, value: number][] {
    const { clock, trees } = this.#variables;
    for (const volume of this.volumes.all()) {
      for (const one of [volume, ...volume.branches]) this.#indexOf(one);
    }
    this.#indexOf(this.line.writer);
    const values: [number, number][] = [];
    for (const [variable, parts] of this.#loaded) {
      values.push([
        variable,
        this.#variables.tableOf(variable).idOf(this.#stored(variable, parts)),
      ]);
    }
    for (const one of this.#tree.known) if (one instanceof Branch) one.forget();
    const tree = copyGraph(
      this.#tree,
      clock,
      (value) => value === clock.now ? this.#past : undefined,
    );
    values.push([TREE, trees.idOf(tree)]);
    return values.filter(([variable, value]) => value !== this.#read(variable));
  }

  #stored(variable: number, parts: readonly LoadedPart[]): StoredParts {
    const { clock } = this.volumes;
    const copy = graphCopier(clock, (value) => {
      if (typeof value === "string") return undefined;
      if (value === clock.now) return this.#past;
      if ("parts" in value && "recording" in value) return CONTEXT;
      if (value instanceof Naming || value instanceof Branch) {
        return new TreeReference(this.#indexOf(value));
      }
      const position = value as Position;
      if (!isRecord(position) || position.branch?.at(position.lsn) !== position) return undefined;
      return new TreeReference(this.#indexOf(position.branch), position.lsn);
    });
    const stored: StoredParts = new Map();
    for (const { type, volume, key, part } of parts) {
      part.forget();
      const fresh = super.build(type, volume, key);
      if (keyOfGraph(copy(part)) === keyOfGraph(copy(fresh))) continue;
      const own = key === this.#ownKey(variable) ? "" : key;
      const address = { type: type.number, volume: this.#indexOf(volume), key: own };
      stored.set(Object.freeze(address), copy(part));
    }
    return stored;
  }

  #indexOf(object: Naming | Branch): number {
    const { known } = this.#tree;
    if (!known.includes(object)) known.push(object);
    return known.indexOf(object);
  }
}

/**
 * The monitor's facts between two lines of a path, as the values of variables: one for the tree, and
 * one for each class of parts. A line loads only the variables that it uses.
 *
 * @module
 */
import type { RenamableValues, System } from "../../../model/checker/mod.ts";
import { PART_NAMES, type PartName, PARTS } from "../../monitor/facts.ts";
import { GroupConfig } from "../../monitor/group_config.ts";
import type { Naming } from "../../monitor/naming.ts";
import type { Part, PartType } from "../../monitor/part.ts";
import type { Recording } from "../../monitor/recording.ts";
import type { Branch } from "../../monitor/tree.ts";
import { Volumes } from "../../monitor/volumes.ts";
import type { FactVariable } from "./bundles.ts";
import { copyGraph, keyOfGraph } from "./object_graph.ts";
import { type LineCounts, PathClock } from "./path_clock.ts";

/** The value of the first variable. */
export interface Tree {
  readonly counts: LineCounts;
  readonly volumes: Volumes;
  /** The volumes and branches that stored parts refer to by index. */
  readonly known: (Naming | Branch)[];
}

/** The value of every other variable: the parts that differ from new ones. */
export type StoredParts = Map<PartAddress, Part>;

/** A class number, the index of a volume, and a key, which is empty for the variable's own actor. */
type PartAddress = Readonly<{ type: number; volume: number; key: string }>;

/** Stands for an object of the tree in a stored part: a volume, a branch, or a branch's record. */
export class TreeReference {
  constructor(readonly index: number, readonly lsn?: bigint) {
    Object.freeze(this);
  }
}

/** Stands for the context of a stored part. */
export const CONTEXT = Object.freeze({ isContext: true });

/** Interns graphs of objects by their content. */
class GraphTable<T> implements RenamableValues {
  readonly #ids = new Map<string, number>();
  readonly #renamed = new WeakMap<object, number[]>();
  readonly #values: { readonly graph: T; readonly key: string }[] = [];

  constructor(
    private readonly clock: PathClock,
    private readonly keyOfValue: (graph: T) => string,
    first: T,
  ) {
    this.idOf(first);
  }

  /** The id of a graph, which must not change afterwards. */
  idOf(graph: T): number {
    const key = this.keyOfValue(graph);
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
    const known = this.#renamed.getOrInsert(rename, []);
    known[id] ??= this.#rename(id, rename);
    return known[id];
  }

  #rename(id: number, rename: (value: unknown) => unknown): number {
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

const keysOfParts = new WeakMap<Part, string>();

/** The key of a stored part. */
export function keyOfPart(part: Part): string {
  return keysOfParts.getOrInsertComputed(part, keyOfGraph);
}

function keyOfParts(parts: StoredParts): string {
  return [...parts].map(([{ type, volume, key }, part]) =>
    `${type} ${volume} ${key} ${keyOfPart(part)}`
  )
    .sort().join("\n");
}

/** Classes whose parts refer to each other's objects, and so must be copied together. */
const STORED_WITH = new Map<PartType, PartType>([
  [PARTS.physical, PARTS.catalog],
  [PARTS.seen, PARTS.pages],
]);

/**
 * The bundles of the classes whose parts change often. The others change with the log, or seldom, and
 * share a bundle with the tree. This affects only the speed of a search.
 */
const BUNDLES: readonly (readonly PartName[])[] = [
  [
    ...["promises", "points", "durability", "transactions"] as const,
    ...["readPoints", "readers", "branchCommits", "backtracks"] as const,
  ],
  ["availability", "instances"],
  ...(["acks", "faults", "holders", "layout", "pages", "views"] as const).map((name) => [name]),
];

/** The variable that holds the tree. */
export const TREE = 0;

/** The variables of one system, and the tables of their values. */
export class FactVariables {
  readonly clock: PathClock = new PathClock();
  readonly trees: GraphTable<Tree>;
  readonly all: FactVariable[];
  /** The variable of a class, and those that actors have to themselves, by class number. */
  readonly #ofClass: { readonly common: number; readonly own: ReadonlyMap<string, number> }[] = [];

  constructor({ actors }: System, recording: Recording) {
    const volumes = new Volumes(recording, this.clock);
    this.trees = new GraphTable<Tree>(this.clock, keyOfGraph, {
      volumes,
      known: [],
      counts: {},
    });
    this.all = [{ values: this.trees, bundle: "log" }];
    for (const name of PART_NAMES) {
      const type: PartType = PARTS[name];
      if (STORED_WITH.has(type)) continue;
      const values = new GraphTable<StoredParts>(this.clock, keyOfParts, new Map());
      // A renaming of AZs moves segments, and leaves instances where the scope has put them.
      if (name === "instances") values.renamed = (id) => id;
      const machine = type.keyOf && (name === "replica" ? "replica" : "segment");
      const own = Object.keys(actors).filter((actor) => actors[actor]!.id === machine);
      const common = this.all.length;
      this.all.push({
        values,
        bundle: BUNDLES.find((names) => names.includes(name))?.[0] ?? "log",
      });
      this.all.push(...own.map((actor) => ({ values, actor, bundle: `${name} ${actor}` })));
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

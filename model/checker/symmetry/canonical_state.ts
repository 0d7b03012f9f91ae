/**
 * Symmetry reduction: of all states that differ by a renaming of interchangeable actors, one is
 * explored, the canonical state. Source: Ip and Dill, "Better verification through symmetry", 1996.
 *
 * @module
 */
import type { RenamableValues } from "../system/history.ts";
import { ModelError } from "../system/model_error.ts";
import { keyOf } from "../system/plain_values.ts";
import { doubled, type StateCompression } from "../system/state_compression.ts";
import type { Renaming } from "../system/system.ts";
import type { TransitionSystem } from "../system/transition_system.ts";

/** The canonical form of the interchangeable actors of a state. */
interface CanonicalActors {
  readonly least: number;
  /** A renaming that yields the canonical form, and the number of such renamings. */
  readonly by: VectorRenaming;
  readonly ways: number;
}

/**
 * The renamings that make the non-interchangeable part of a state canonical, with a cache of their
 * results on the interchangeable actors.
 */
interface BestRenamings {
  readonly renamings: readonly VectorRenaming[];
  readonly known: Map<number, CanonicalActors>;
}

/**
 * Finds the canonical form of a state: the least of all its renamings (its orbit). The
 * non-interchangeable part (the rest) is minimized first. The interchangeable actors are then
 * minimized by the renamings that keep the rest minimal. States are compared by content, not by
 * discovery order.
 */
export class CanonicalStates {
  readonly order: number;
  readonly #model: TransitionSystem;
  readonly #group: RenamingGroup;
  readonly #rest: StateCompression;
  readonly #symmetric: StateCompression;
  readonly #vector: Int32Array<ArrayBuffer>;
  readonly #least: Int32Array<ArrayBuffer>;
  /** For each id in `#rest`, 1 plus its canonical id; 0 if not computed yet. */
  #leastRests = new Int32Array(64);
  /** For each id in `#rest`, the renamings that make it canonical. Equal lists share an object. */
  readonly #best: BestRenamings[] = [];
  readonly #known = new Map<string, BestRenamings>();
  /** For each renaming, a cache of the renamed change numbers. */
  readonly #changes = new Map<VectorRenaming, number[]>();

  constructor(model: TransitionSystem, rest: StateCompression, symmetric: StateCompression) {
    this.#model = model;
    this.#group = new RenamingGroup(model);
    this.order = this.#group.all.length;
    this.#rest = rest;
    this.#symmetric = symmetric;
    this.#vector = new Int32Array(model.width);
    this.#least = new Int32Array(model.width);
  }

  /** The canonical id of the non-interchangeable part of a state. */
  canonicalRest(rest: number): number {
    const known = rest < this.#leastRests.length ? this.#leastRests[rest]! : 0;
    return known === 0 ? this.#learnRest(rest) : known - 1;
  }

  /** The canonical id of the interchangeable actors. Call `canonicalRest(rest)` first. */
  canonicalSymmetric(rest: number, symmetric: number): number {
    return this.#canonicalActors(rest, symmetric).least;
  }

  /** The size of a state's orbit: the number of its distinct renamings. */
  orbitSize(rest: number, symmetric: number): number {
    this.canonicalRest(rest);
    return this.order / this.#canonicalActors(rest, symmetric).ways;
  }

  /**
   * Renames a `VectorTransition.change` by the renaming that makes a state canonical. Returns -1
   * for a change that sends messages.
   */
  renamedChange(rest: number, symmetric: number, change: number): number {
    const { by } = this.#canonicalActors(rest, symmetric);
    let known = this.#changes.get(by);
    if (known === undefined) {
      known = [];
      this.#changes.set(by, known);
    }
    known[change] ??= this.#renamedChange(change, by);
    return known[change];
  }

  #canonicalActors(rest: number, symmetric: number): CanonicalActors {
    const best = this.#best[rest]!;
    return best.known.get(symmetric) ?? this.#learnSymmetric(best, symmetric);
  }

  #renamedChange(change: number, by: VectorRenaming): number {
    const { variables, values, sends } = this.#model.transitions.change(change);
    if (sends.length > 0) return -1;
    const image = variables.map((variable, i): [number, number] => [
      by.to[variable]!,
      by.renamed(this.#group.values[variable]!, values[i]!),
    ]).sort(([one], [other]) => one - other);
    return this.#model.transitions.changeOf(
      image.map(([variable]) => variable),
      image.map(([, value]) => value),
    );
  }

  #learnRest(rest: number): number {
    this.#rest.read(rest, this.#vector);
    const { all } = this.#group;
    const by = this.#leastBy(all, this.#rest.variables);
    const key = by.join();
    let best = this.#known.get(key);
    if (best === undefined) {
      best = { renamings: by.map((n) => all[n]!), known: new Map() };
      this.#known.set(key, best);
    }
    this.#best[rest] = best;
    const least = this.#rest.intern(this.#least);
    while (rest >= this.#leastRests.length) this.#leastRests = doubled(this.#leastRests);
    this.#leastRests[rest] = least + 1;
    return least;
  }

  #learnSymmetric({ renamings, known }: BestRenamings, symmetric: number): CanonicalActors {
    this.#symmetric.read(symmetric, this.#vector);
    const by = this.#leastBy(renamings, this.#symmetric.variables);
    const least = this.#symmetric.intern(this.#least);
    const found = { least, by: renamings[by[0]!]!, ways: by.length };
    known.set(symmetric, found);
    return found;
  }

  /**
   * Writes the least renaming of `variables` in `#vector` to `#least`. Returns the indices of the
   * renamings that yield it.
   */
  #leastBy(renamings: readonly VectorRenaming[], variables: readonly number[]): number[] {
    const { values } = this.#group;
    const vector = this.#vector;
    const least = this.#least;
    const image = new Int32Array(variables.length);
    let by: number[] = [];
    for (let n = 0; n < renamings.length; n++) {
      const renaming = renamings[n]!;
      let order = n === 0 ? -1 : 0;
      for (let i = 0; i < variables.length && order <= 0; i++) {
        const variable = variables[i]!;
        const content = values[variable]!;
        const value = renaming.renamed(content, vector[renaming.from[variable]!]!);
        image[i] = value;
        const other = least[variable]!;
        if (order === 0 && value !== other) {
          order = content.keyOf(value) < content.keyOf(other) ? -1 : 1;
        }
      }
      if (order > 0) continue;
      if (order < 0) {
        by = [];
        variables.forEach((variable, i) => least[variable] = image[i]!);
      }
      by.push(n);
    }
    return by;
  }
}

// The group generated by a system's declared renamings, applied to state vectors. A renaming
// permutes the actors, and replaces their names in all states and messages.

/** Maps each index to its new index. State variables come first, then names that are not actors. */
type Permutation = readonly number[];

/** The limit on a system's renamings, since each is tried on states. 7 actors have 5,040. */
const MAX_RENAMINGS = 10_000;

/** One renaming of state vectors, with a cache of the renamed values. */
export class VectorRenaming {
  /** The target position of each variable. */
  readonly to: Permutation;
  /** The source position of each variable: the inverse of `to`. */
  readonly from: Permutation;
  readonly #learn: (values: RenamableValues, id: number) => number;
  /** For each value table, 1 plus the renamed id of each id; 0 if not computed yet. */
  readonly #known = new Map<RenamableValues, Int32Array<ArrayBuffer>>();

  constructor(to: Permutation, learn: (values: RenamableValues, id: number) => number) {
    this.to = to;
    this.from = to.map((_, point) => to.indexOf(point));
    this.#learn = learn;
  }

  /** The number of the renamed value. */
  renamed(values: RenamableValues, id: number): number {
    let known = this.#known.get(values) ?? new Int32Array(64);
    if (id < known.length && known[id]! > 0) return known[id]! - 1;
    const other = this.#learn(values, id);
    while (id >= known.length) known = doubled(known);
    known[id] = other + 1;
    this.#known.set(values, known);
    return other;
  }
}

/** All renamings of a system, the identity first. */
export class RenamingGroup {
  readonly all: readonly VectorRenaming[];
  /** The value table of each variable. */
  readonly values: readonly RenamableValues[];
  readonly #names: readonly string[];

  /**
   * @throws {ModelError} if a renaming is not a permutation or exchanges actors that are not
   * interchangeable, or if there are too many renamings.
   */
  constructor({ actors, history, machines, messageSets, system }: TransitionSystem) {
    const { symmetry = [], sets = [] } = system;
    const fixed = new Set(sets.map(keyOf));
    for (const renaming of symmetry) assertPermutation(renaming);
    const remembered = history?.variables ?? [];
    this.values = [...machines, ...remembered.map(({ values }) => values), messageSets];
    const others = new Set(symmetry.flatMap(Object.keys)).difference(new Set(actors));
    const names = [...actors, ...remembered.map(() => UNNAMED), UNNAMED, ...others];
    this.#names = names;
    const points = new Map(names.map((name, point) => [name, point]));
    const imageOf = (point: number, renaming: Renaming): number => {
      const { actor = names[point]!, values } = remembered[point - actors.length] ?? {};
      const image = renaming[actor];
      if (image === undefined) return point;
      if (values === undefined) return points.get(image)!;
      return actors.length +
        remembered.findIndex((other) => other.actor === image && other.values === values);
    };
    const generators = symmetry.map((renaming) =>
      names.map((_, point) => imageOf(point, renaming))
    );
    for (const to of generators) {
      const other = actors.findIndex((_, point) => machines[point] !== machines[to[point]!]);
      if (other < 0) continue;
      throw new ModelError(
        `"${names[other]}" and "${names[to[other]!]}" are not interchangeable`,
      );
    }
    this.all = generated(names.map((_, point) => point), generators, (to) => {
      const rename = nameReplacer(new Map(Object.entries(this.changedNames({ to }))), fixed);
      return (values, id) => values.renamed(id, rename);
    });
  }

  /** Applies a renaming to a state vector. */
  renamed(vector: Int32Array, by: VectorRenaming): Int32Array {
    return vector.map((_, variable) =>
      by.renamed(this.values[variable]!, vector[by.from[variable]!]!)
    );
  }

  /** The names that a renaming changes, mapped to their new names. */
  changedNames({ to }: Pick<VectorRenaming, "to">): Renaming {
    const names = this.#names;
    return Object.fromEntries(
      names.map((name, point) => [name, names[to[point]!]!]).filter(([from, to]) => from !== to),
    );
  }
}

/** The name of the state variables that are no actors: the history and the message set. */
const UNNAMED = "\0";

function assertPermutation(renaming: Renaming): void {
  const before = Object.keys(renaming);
  const after = Object.values(renaming);
  if (new Set([...before, ...after]).size > new Set(after).size) {
    throw new ModelError("A renaming gives two actors the same name");
  }
}

/**
 * The group that some permutations generate. Only generators rename values themselves: every other
 * element is the composition of two known ones.
 */
function generated(
  identity: Permutation,
  generators: readonly Permutation[],
  learn: (to: Permutation) => (values: RenamableValues, id: number) => number,
): VectorRenaming[] {
  const all = new Map([[identity.join(), new VectorRenaming(identity, (_, id) => id)]]);
  const next = generators.map((to) => new VectorRenaming(to, learn(to)));
  for (const one of all.values()) {
    for (const other of next) {
      const to = one.to.map((point) => other.to[point]!);
      const key = to.join();
      if (all.has(key)) continue;
      if (all.size === MAX_RENAMINGS) {
        throw new ModelError(
          `The symmetry has more than ${MAX_RENAMINGS} renamings: declare fewer actors interchangeable`,
        );
      }
      const both = (values: RenamableValues, id: number) =>
        other.renamed(values, one.renamed(values, id));
      all.set(key, new VectorRenaming(to, both));
    }
  }
  return [...all.values()];
}

/**
 * Replaces names in plain values; a value without any of them stays the same object. States share
 * their parts, which are frozen, so each part is renamed once.
 */
function nameReplacer(
  names: ReadonlyMap<string, string>,
  fixed: ReadonlySet<string>,
): (value: unknown) => unknown {
  const known = new Map<object, unknown>();
  const renamedPart = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return renamed(part);
    if (!known.has(part)) known.set(part, renamed(part));
    return known.get(part);
  };
  const renamed = (value: unknown): unknown => {
    if (typeof value === "string") return names.get(value) ?? value;
    if (typeof value !== "object" || value === null) return value;
    const parts = Object.values(value);
    const others = parts.map(renamedPart);
    const isSame = parts.every((part, at) => Object.is(part, others[at]));
    if (Array.isArray(value)) {
      return isSame || fixed.size > 0 && fixed.has(keyOf(value)) ? value : others;
    }
    const fields = Object.keys(value);
    if (isSame && !fields.some((field) => names.has(field))) return value;
    const entries = fields.map((field, at) => [names.get(field) ?? field, others[at]] as const);
    // A machine that keeps its keys sorted never holds them in another order.
    const isSorted = fields.every((field, at) => at === 0 || fields[at - 1]! < field);
    if (isSorted) entries.sort(([one], [other]) => one < other ? -1 : 1);
    return Object.fromEntries(entries);
  };
  return renamed;
}

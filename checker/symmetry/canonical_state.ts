/**
 * Symmetry reduction: of all states that differ by a renaming of interchangeable actors, one is
 * explored, the canonical state. Source: Ip and Dill, "Better verification through symmetry", 1996.
 *
 * @module
 */
import { doubled, type StateCompression } from "../state_compression.ts";
import type { TransitionSystem } from "../transition_system.ts";
import { RenamingGroup, type VectorRenaming } from "./renaming.ts";

/** The canonical form of the interchangeable actors of a state. */
interface CanonicalActors {
  readonly least: number;
  /** One of the renamings that make it, and how many do. */
  readonly by: VectorRenaming;
  readonly ways: number;
}

/**
 * The renamings that make the rest of a state canonical, and their results on the interchangeable
 * actors.
 */
interface BestRenamings {
  readonly renamings: readonly VectorRenaming[];
  readonly known: Map<number, CanonicalActors>;
}

/**
 * Finds the canonical state of each orbit: the least under all renamings. First the rest of the
 * state is made least, then the interchangeable actors, by the renamings that keep the rest least.
 * States are compared by their content, not by the order in which they were found.
 */
export class CanonicalStates {
  readonly order: number;
  readonly #model: TransitionSystem;
  readonly #group: RenamingGroup;
  readonly #rest: StateCompression;
  readonly #symmetric: StateCompression;
  readonly #vector: Int32Array<ArrayBuffer>;
  readonly #least: Int32Array<ArrayBuffer>;
  /** The canonical rest, by number, plus one. 0: not asked yet. */
  #leastRests = new Int32Array(64);
  /** What makes a rest canonical, by its number: the same object for the same renamings. */
  readonly #best: BestRenamings[] = [];
  readonly #known = new Map<string, BestRenamings>();
  /** By renaming, the numbers of changes under other names. */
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

  /** The canonical form of the rest of a state. */
  canonicalRest(rest: number): number {
    const known = rest < this.#leastRests.length ? this.#leastRests[rest]! : 0;
    return known === 0 ? this.#learnRest(rest) : known - 1;
  }

  /**
   * The canonical form of the interchangeable actors, by renamings that make the rest canonical.
   */
  canonicalSymmetric(rest: number, symmetric: number): number {
    return this.#canonicalActors(rest, symmetric).least;
  }

  /** How many states differ from a state by a renaming only, itself included: its orbit. */
  orbitSize(rest: number, symmetric: number): number {
    this.canonicalRest(rest);
    return this.order / this.#canonicalActors(rest, symmetric).ways;
  }

  /**
   * The number of a change under the renaming that makes a state canonical: -1 for one that sends
   * messages.
   */
  renamedChange(rest: number, symmetric: number, change: number): number {
    const { by } = this.#canonicalActors(rest, symmetric);
    let known = this.#changes.get(by);
    if (known === undefined) this.#changes.set(by, known = []);
    return known[change] ??= this.#renamedChange(change, by);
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
   * Finds the least image of some variables under the renamings, and the renamings that yield it.
   */
  #leastBy(renamings: readonly VectorRenaming[], variables: readonly number[]): number[] {
    const { values } = this.#group;
    const [vector, least] = [this.#vector, this.#least];
    const image = new Int32Array(variables.length);
    let by: number[] = [];
    for (let n = 0; n < renamings.length; n++) {
      const renaming = renamings[n]!;
      let order = n === 0 ? -1 : 0;
      for (let i = 0; i < variables.length && order <= 0; i++) {
        const variable = variables[i]!;
        const content = values[variable]!;
        const value = image[i] = renaming.renamed(content, vector[renaming.from[variable]!]!);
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

/**
 * The states that a breadth-first search has found, compressed and exact, with the path that leads
 * to each.
 *
 * @module
 */
import { ModelError } from "../system/model_error.ts";
import {
  compressionOf,
  doubled,
  PairTable,
  type StateCompression,
} from "../system/state_compression.ts";
import { CanonicalStates } from "../symmetry/canonical_state.ts";
import type { Machine } from "../system/system.ts";
import type { TransitionSystem, VectorTransition } from "../system/transition_system.ts";

/** `ParentLinks` keeps a mark (the number of the first child) for one in this many states. */
const STATES_PER_MARK = 256;
const CHUNK_BITS = 16;
/** `ParentLinks` allocates its child counts in chunks of this many states. */
const CHUNK = 1 << CHUNK_BITS;

/**
 * The state from which each state was found. A breadth-first search numbers states in the order of
 * discovery and expands them in the same order, so that the number of children of each state
 * determines all links, at one byte per state.
 */
export class ParentLinks {
  /** How many children each state has, modulo 256. */
  readonly #counts: Uint8Array<ArrayBuffer>[] = [];
  /** The overflow of child counts that do not fit in one byte. */
  readonly #more = new Map<number, number>();
  /** For every 256th state, the number of its first child. */
  readonly #marks: number[] = [];
  #children = 1;

  get bytes(): number {
    return this.#counts.length * CHUNK + this.#marks.length * 8 + this.#more.size * 32;
  }

  /** Records the parent of the next state. Successive parents must not decrease. */
  add(parent: number): void {
    this.#markUpTo(parent);
    const counts = this.#counts[parent >>> CHUNK_BITS]!;
    const count = counts[parent % CHUNK]! + 1;
    counts[parent % CHUNK] = count;
    if (count === 256) this.#more.set(parent, (this.#more.get(parent) ?? 0) + 256);
    this.#children++;
  }

  /** The parent of a state, or -1 for the initial state. */
  of(at: number): number {
    if (at === 0) return -1;
    const mark = this.#lastMarkUpTo(at);
    let parent = mark * STATES_PER_MARK;
    for (let next = this.#marks[mark]!;; parent++) {
      next += this.#countOf(parent);
      if (next > at) return parent;
    }
  }

  #countOf(parent: number): number {
    const counts = this.#counts[parent >>> CHUNK_BITS]!;
    return counts[parent % CHUNK]! + (this.#more.get(parent) ?? 0);
  }

  #markUpTo(parent: number): void {
    while (this.#counts.length * CHUNK <= parent) this.#counts.push(new Uint8Array(CHUNK));
    while (this.#marks.length * STATES_PER_MARK <= parent) this.#marks.push(this.#children);
  }

  /** The last index mark whose first child is at most state `at`. */
  #lastMarkUpTo(at: number): number {
    let low = 0;
    let high = this.#marks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.#marks[middle]! <= at) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/**
 * The states found, numbered in the order of discovery. Each is stored as a pair: the local states
 * of interchangeable actors, and the rest.
 */
export class StateStore {
  readonly #model: TransitionSystem;
  /** Encodes state vectors as pairs. */
  readonly encoder: StateEncoder;
  readonly #states = new PairTable();
  #known = 0;
  /** The state that was looked up last, and its pair. */
  #at = -1;
  #left = 0;
  #right = 0;
  readonly #parents = new ParentLinks();
  /** Number of the first state of each depth. */
  readonly #levels: number[] = [0];

  constructor(model: TransitionSystem) {
    this.#model = model;
    this.encoder = new StateEncoder(model);
    this.add(model.initial);
  }

  get size(): number {
    return this.#states.size;
  }

  /** Bytes that the states take, and the paths back to them. */
  get bytes(): number {
    return this.#states.bytes + this.#parents.bytes + this.encoder.bytes;
  }

  /** The number of renamings in the symmetry group: 1 without symmetry. */
  get order(): number {
    return this.encoder.order;
  }

  /** Size of the orbit of a state: how many states differ from it by a renaming only. */
  orbitSize(at: number): number {
    this.#hold(at);
    return this.encoder.renamings(this.#left, this.#right);
  }

  /** Copies a state into `vector`. */
  read(at: number, vector: Int32Array): void {
    this.#hold(at);
    this.encoder.read(this.#left, this.#right, vector);
  }

  /** The state from which the search found state `at`, or -1 for the initial state. */
  parentOf(at: number): number {
    return this.#parents.of(at);
  }

  /** Returns the number of a state, up to renaming, and stores the state if it is new. */
  add(vector: Int32Array): number {
    this.encoder.make(vector);
    return this.#put(-1);
  }

  /**
   * Stores the state that a transition leads to, unless it is known.
   *
   * @param at Number of the state before.
   * @param vector The state before.
   * @return False if the transition changes nothing.
   */
  take(at: number, vector: Int32Array, transition: VectorTransition): boolean {
    this.#hold(at);
    const made = this.encoder.after(at, this.#left, this.#right, vector, transition);
    if (made === ENCODED) this.#put(at);
    return made !== UNCHANGED;
  }

  /** The distance of a state from the initial state. */
  depth(at: number): number {
    let depth = this.#levels.length - 1;
    while (this.#levels[depth]! > at) depth--;
    return depth;
  }

  /** The number of states at each depth, up to the depth of state `at`. */
  levels(at: number): number[] {
    const known = this.#levels.slice(0, this.depth(at) + 1);
    return known.map((first, depth) => (this.#levels[depth + 1] ?? this.size) - first);
  }

  /**
   * A shortest path to a state, as move names, and the state vector at its end. Moves are not
   * stored, so they are found again along the parent links. Under symmetry the vector may be a
   * renaming of the stored state.
   */
  pathTo(at: number): { readonly path: string[]; readonly vector: Int32Array } {
    const orbits = [];
    for (let state = at; state > 0; state = this.#parents.of(state)) orbits.unshift(state);
    const path: string[] = [];
    let vector = Int32Array.from(this.#model.initial);
    for (const orbit of orbits) {
      const [move, next] = this.#stepTo(orbit, vector);
      path.push(this.#model.move(move).name);
      vector = next;
    }
    return { path, vector };
  }

  /** The number of the state that a state vector is a renaming of, or -1. */
  indexOf(vector: Int32Array): number {
    this.encoder.make(vector);
    return this.#states.find(this.encoder.left, this.encoder.right);
  }

  /** Caches the pair of a state for the calls that follow. */
  #hold(at: number): void {
    if (at === this.#at) return;
    this.#at = at;
    this.#left = this.#states.left(at);
    this.#right = this.#states.right(at);
  }

  /** Stores the pair encoded last, if it is new, and returns its state number. */
  #put(parent: number): number {
    const at = this.#states.intern(this.encoder.left, this.encoder.right);
    if (at < this.#known) return at;
    this.#known++;
    if (parent >= 0) this.#parents.add(parent);
    if (parent >= this.#levels.at(-1)!) this.#levels.push(at);
    return at;
  }

  #stepTo(orbit: number, vector: Int32Array): [number, Int32Array<ArrayBuffer>] {
    const next = new Int32Array(vector.length);
    for (const move of [...this.#model.order.moves]) {
      if (!this.#model.step(vector, move, next)) continue;
      if (this.indexOf(next) === orbit) return [move, next];
    }
    throw new ModelError(
      `No path leads to state ${orbit}: the declared symmetry does not hold`,
    );
  }
}

// Results of `StateEncoder.after`: the target state was encoded, the same change was already
// applied to this source state, or the transition changes nothing.
const ENCODED = 0;
const REPEATED = 1;
const UNCHANGED = 2;

/** Encodes state vectors as pairs of numbers: renamings of one state have the same pair. */
export class StateEncoder {
  /** Compresses the local states of non-interchangeable actors, and the messages sent. */
  readonly rest: StateCompression;
  /** Compresses the local states of interchangeable actors: see `splitVariables`. */
  readonly symmetric: StateCompression;
  /** The most recently encoded pair. */
  left = 0;
  right = 0;
  /** The most recently encoded pair, before it was made canonical. */
  #rest = 0;
  #symmetric = 0;
  readonly #model: TransitionSystem;
  readonly #symmetry: CanonicalStates | undefined;
  /** For each variable, whether it belongs to `rest`. */
  readonly #isRest: readonly boolean[];
  /** The variable that holds the set of messages sent. */
  readonly #messages: number;
  /** For each `VectorTransition.change`, 1 plus the last state to which it was applied. */
  #taken = new Int32Array(64);

  constructor(model: TransitionSystem) {
    this.#model = model;
    this.#messages = model.width - 1;
    const { rest, symmetric } = splitVariables(model);
    this.#isRest = Array.from({ length: model.width }, (_, variable) => rest.includes(variable));
    const isSymmetric = (model.system.symmetry ?? []).length > 0;
    // Use dense ids under symmetry, because canonical forms are cached in arrays by id.
    this.rest = isSymmetric ? compressionOf(rest, 0) : compressionOf(rest);
    this.symmetric = compressionOf(symmetric);
    if (isSymmetric) this.#symmetry = new CanonicalStates(model, this.rest, this.symmetric);
  }

  get bytes(): number {
    return this.rest.bytes + this.symmetric.bytes;
  }

  get order(): number {
    return this.#symmetry?.order ?? 1;
  }

  /** Copies the state of a pair into `vector`. */
  read(left: number, right: number, vector: Int32Array): void {
    this.rest.read(left, vector);
    this.symmetric.read(right, vector);
  }

  /** Encodes a state vector into `left` and `right`. */
  make(vector: Int32Array): void {
    this.#put(this.rest.intern(vector), this.symmetric.intern(vector));
  }

  /**
   * Encodes the target state of a transition into `left` and `right`.
   *
   * @param at The number of the source state.
   * @param rest The left half of the source state's pair; `symmetric` is the right half.
   * @param vector The source state.
   */
  after(
    at: number,
    rest: number,
    symmetric: number,
    vector: Int32Array,
    { change, variables, values, sends }: VectorTransition,
  ): typeof ENCODED | typeof REPEATED | typeof UNCHANGED {
    if (this.#taken[change] === at + 1) return REPEATED;
    let left = rest;
    let right = symmetric;
    for (let i = 0; i < variables.length; i++) {
      const variable = variables[i]!;
      if (this.#isRest[variable]) left = this.rest.with(left, variable, values[i]!);
      else right = this.symmetric.with(right, variable, values[i]!);
    }
    if (sends.length > 0) {
      const sent = this.#model.messageSets.withAll(vector[this.#messages]!, sends);
      left = this.rest.with(left, this.#messages, sent);
    }
    if (left === rest && right === symmetric) return UNCHANGED;
    while (change >= this.#taken.length) this.#taken = doubled(this.#taken);
    this.#taken[change] = at + 1;
    this.#put(left, right);
    return ENCODED;
  }

  /** The number of distinct renamings of an encoded state. */
  renamings(rest: number, symmetric: number): number {
    return this.#symmetry?.orbitSize(rest, symmetric) ?? 1;
  }

  /**
   * Renames a `VectorTransition.change` by the renaming that made the last pair canonical. Under
   * symmetry, returns -1 for a change that sends messages.
   */
  renamedChange(change: number): number {
    if (this.#symmetry === undefined) return change;
    return this.#symmetry.renamedChange(this.#rest, this.#symmetric, change);
  }

  #put(rest: number, symmetric: number): void {
    this.#rest = rest;
    this.#symmetric = symmetric;
    this.left = this.#symmetry === undefined ? rest : this.#symmetry.canonicalRest(rest);
    this.right = this.#symmetry === undefined
      ? symmetric
      : this.#symmetry.canonicalSymmetric(rest, symmetric);
  }
}

/**
 * Splits a state vector in two. Interchangeable actors share one half, because few combinations of
 * their states occur. If no symmetry is declared, actors that share a machine count as
 * interchangeable.
 */
function splitVariables(
  { system, actors, history, width }: TransitionSystem,
): { rest: number[]; symmetric: number[] } {
  const exchanged = new Set((system.symmetry ?? []).flatMap(Object.keys));
  const machines = Object.values(system.actors);
  const isShared = (machine: Machine) => machines.indexOf(machine) < machines.lastIndexOf(machine);
  const owners = [...actors, ...history?.variables.map(({ actor }) => actor) ?? []];
  const variables = Array.from({ length: width }, (_, variable) => variable);
  const isAlike = (variable: number) => {
    const actor = owners[variable];
    if (actor === undefined) return false;
    return exchanged.size > 0 ? exchanged.has(actor) : isShared(system.actors[actor]!);
  };
  // The history of an actor stands next to the actor, because few combinations of the two occur.
  const placeOf = (variable: number) => actors.indexOf(owners[variable]!);
  const symmetric = variables.filter(isAlike).sort((one, other) => placeOf(one) - placeOf(other));
  const rest = variables.filter((variable) => !isAlike(variable));
  if (rest.length > 1 || exchanged.size > 0) return { rest, symmetric };
  // Every actor shares its machine, so `rest` holds only the messages. Balance the halves.
  return { rest: [...symmetric.splice(symmetric.length >> 1), ...rest], symmetric };
}

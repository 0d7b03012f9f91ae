/**
 * Sleep sets: steps that need not be taken from a state, since what they lead to is in store. From
 * one state, two steps that do not disturb each other lead to the same in both orders. A search in
 * the order of discovery has followed one order before it comes to the other.
 *
 * Source: Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems", 1996, ch. 5.
 * Here each state has the sleep set of the step that found it. Nothing is ever left out by that: if
 * step b sleeps in state t that was found by step a from s, then b was taken from s before a, or
 * sleeps in s. So b leads from s to a state t' with a lower number than t. As b does not disturb a,
 * a is a step of t', and it leads to where b leads from t. That is in store, since all steps of t'
 * were taken, or slept themselves, before t is looked at. What undoes a sleeps in t, too: s is in
 * store.
 *
 * @module
 */
import type { ReadSets } from "./memoized_rule.ts";
import { doubled } from "./state_compression.ts";
import type { StateStore } from "./state_store.ts";
import type { TransitionSystem, TransitionTable } from "./transition_system.ts";

/** Memory limit in words, 256 MB: states that are found beyond it get no sleep set. */
const MAX_WORDS = 1 << 26;

/** Sleep sets of the states that were found and not yet expanded, in the order of their numbers. */
export class SleepSets {
  /** Number of the first state whose sleep set is known. */
  #first = -1;
  /** Sleep sets in a ring: how many changes sleep, and which. */
  #words = new Int32Array(1 << 10);
  #start = 0;
  #end = 0;
  /** How many states were found before the step at hand. */
  #size = 0;
  /** By change, the last state in which it sleeps. Nothing sleeps in state 0. */
  #sleepsIn = new Int32Array(64);
  /** By transition, the change that undoes it: -1 if there is none. */
  readonly #undoing: number[] = [];
  readonly #store: StateStore;
  readonly #model: TransitionSystem;
  readonly #dependence: Dependence;
  readonly #most: number;

  /** @param most Approximate limit on memory, in words. */
  constructor(store: StateStore, model: TransitionSystem, most = MAX_WORDS) {
    this.#most = most;
    this.#store = store;
    this.#model = model;
    this.#dependence = new Dependence(model);
  }

  /**
   * Moves the transitions that sleep in a state to the front, and gives their number. States must
   * come in their order.
   */
  partition(at: number, ids: Int32Array, size: number): number {
    this.#size = this.#store.size;
    if (this.#first < 0) this.#first = this.#size;
    if (at < this.#first) return 0;
    this.#first++;
    const { changes, changeCount } = this.#model.transitions;
    while (changeCount > this.#sleepsIn.length) this.#sleepsIn = doubled(this.#sleepsIn);
    const words = this.#words, mask = words.length - 1, sleepsIn = this.#sleepsIn;
    const start = this.#start, end = this.#start = start + 1 + words[start & mask]!;
    for (let word = start + 1; word < end; word++) sleepsIn[words[word & mask]!] = at;
    let asleep = 0;
    for (let i = 0; i < size; i++) {
      const id = ids[i]!;
      if (sleepsIn[changes[id]!] !== at) continue;
      ids[i] = ids[asleep]!;
      ids[asleep++] = id;
    }
    return asleep;
  }

  /**
   * Computes the sleep set of the state that a transition has just found: its inverse, and the
   * transitions independent of it that sleep in the current state or were taken earlier.
   *
   * @param ids The transitions from the state at hand: first those that sleep, then the others.
   * @param nth Which of them was taken.
   */
  took(ids: Int32Array, nth: number): void {
    if (this.#store.size === this.#size) return;
    this.#size = this.#store.size;
    while (this.#end - this.#start + nth + 2 > this.#words.length) this.#grow();
    const words = this.#words, mask = words.length - 1, head = this.#end;
    let end = head + 1;
    if (head - this.#start < this.#most) {
      const taken = ids[nth]!, dependence = this.#dependence;
      const undoing = this.#undoing[taken] ??= this.#undo(taken);
      const { changes } = this.#model.transitions, { encoder } = this.#store;
      dependence.select(taken);
      for (let i = 0; i <= nth; i++) {
        if (i === nth ? undoing < 0 : dependence.disturbs(ids[i]!)) continue;
        // It sleeps by the name that it has in the new state.
        const renamed = encoder.renamedChange(i === nth ? undoing : changes[ids[i]!]!);
        if (renamed >= 0) words[end++ & mask] = renamed;
      }
    }
    words[head & mask] = end - head - 1;
    this.#end = end;
  }

  /** The change that undoes a transition, or -1: what was sent stays sent. */
  #undo(transition: number): number {
    const { variables, sends, known } = this.#model.transitions.get(transition);
    if (sends.length > 0) return -1;
    return this.#model.transitions.changeOf(
      variables,
      variables.map((variable) => known.get(variable)!),
    );
  }

  #grow(): void {
    const old = this.#words;
    this.#words = new Int32Array(old.length * 2);
    for (let at = this.#start; at < this.#end; at++) {
      this.#words[at & (this.#words.length - 1)] = old[at & (old.length - 1)]!;
    }
  }
}

/** Words of bits by transition: for what is read, and as many for what is changed. */
const WORDS_PER_SET = 4;

/**
 * Dependence of transitions: one disturbs another if it writes what the other reads (a write counts
 * as a read). Read sets are hashed to 128 bits, so that a collision errs towards dependence.
 */
export class Dependence {
  #bits = new Int32Array(64 * 2 * WORDS_PER_SET);
  /** How many readings there were when the bits of a transition were set. */
  #learned = new Int32Array(64);
  /** What the transition at hand reads. */
  #reads0 = 0;
  #reads1 = 0;
  #reads2 = 0;
  #reads3 = 0;
  readonly #known: TransitionTable;
  readonly #readings: ReadSets;

  constructor({ transitions, readSets }: Pick<TransitionSystem, "transitions" | "readSets">) {
    this.#known = transitions;
    this.#readings = readSets;
  }

  /** Selects the transition that `disturbs` compares with. */
  select(transition: number): void {
    if (this.#learned[transition] !== this.#readings.size) this.#learn(transition);
    const bits = this.#bits;
    const reads = 2 * transition * WORDS_PER_SET;
    this.#reads0 = bits[reads]!;
    this.#reads1 = bits[reads + 1]!;
    this.#reads2 = bits[reads + 2]!;
    this.#reads3 = bits[reads + 3]!;
  }

  /** Does a transition disturb the selected one? One that only sends is taken to disturb all. */
  disturbs(transition: number): boolean {
    if (this.#learned[transition] !== this.#readings.size) this.#learn(transition);
    const bits = this.#bits;
    const changes = (2 * transition + 1) * WORDS_PER_SET;
    return (bits[changes]! & this.#reads0 | bits[changes + 1]! & this.#reads1 |
      bits[changes + 2]! & this.#reads2 | bits[changes + 3]! & this.#reads3) !== 0;
  }

  /** Sets the bits of a transition: with each new reading it may be seen to change more. */
  #learn(transition: number): void {
    const known = this.#readings;
    while (transition >= this.#learned.length) {
      this.#learned = doubled(this.#learned);
      this.#bits = doubled(this.#bits);
    }
    this.#learned[transition] = known.size;
    const { known: before, variables, values, readings } = this.#known.get(transition);
    const at = 2 * transition * WORDS_PER_SET;
    for (const reading of readings) this.#set(at, reading);
    if (variables.length === 0) this.#bits.fill(-1, at + WORDS_PER_SET, at + 2 * WORDS_PER_SET);
    variables.forEach((variable, i) => {
      const changed = known.changed(variable, before.get(variable)!, values[i]!);
      for (const reading of changed) this.#set(at + WORDS_PER_SET, reading);
    });
  }

  #set(at: number, bit: number): void {
    this.#bits[at + (bit >> 5) % WORDS_PER_SET]! |= 1 << (bit & 31);
  }
}

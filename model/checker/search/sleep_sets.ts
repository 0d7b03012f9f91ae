/**
 * A state's sleep set holds the steps that can be skipped there ("sleep") because their target is
 * already stored. Two independent steps reach the same state in either order, and a breadth-first
 * search follows one order before the other.
 *
 * Source: Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems", 1996, ch.
 * 5.
 *
 * Each state gets the sleep set of the step that found it. No state is missed. Suppose step b
 * sleeps in state t, which step a found from s. Then b was taken from s before a, or sleeps in s,
 * so b leads from s to a state t' with a lower number than t. Because b writes nothing that a
 * reads, a is enabled in t' and leads to the same state as b from t. That state is stored, because
 * t' is expanded before t. The inverse of a also sleeps in t, because s is stored.
 */
import type { ReadSets } from "../system/memoized_rule.ts";
import { doubled } from "../system/state_compression.ts";
import type { StateStore } from "./state_store.ts";
import type { TransitionSystem, TransitionTable } from "../system/transition_system.ts";

/** Memory limit in words, 256 MB: states that are found beyond it get no sleep set. */
const MAX_WORDS = 1 << 26;

/** Sleep sets of the states that were found and not yet expanded, in the order of their numbers. */
export class SleepSets {
  /** Number of the state whose sleep set is at the front of the buffer; -1 before the first use. */
  #first = -1;
  /**
   * A ring buffer of sleep sets. Each is a count followed by that many `VectorTransition.change`
   * numbers.
   */
  #words = new Int32Array(1 << 10);
  #start = 0;
  #end = 0;
  /** The number of states stored before the current step. */
  #size = 0;
  /**
   * For each change number, the last state in which the change sleeps. Nothing sleeps in state 0.
   */
  #sleepsIn = new Int32Array(64);
  /** For each transition, the change that undoes it, or -1 if there is none. */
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
   * Moves a state's sleeping transitions to the front of `ids`, and returns their count. Call this
   * for each state in order.
   */
  partition(at: number, ids: Int32Array, size: number): number {
    this.#size = this.#store.size;
    if (this.#first < 0) this.#first = this.#size;
    if (at < this.#first) return 0;
    this.#first++;
    const { changes, changeCount } = this.#model.transitions;
    while (changeCount > this.#sleepsIn.length) this.#sleepsIn = doubled(this.#sleepsIn);
    const words = this.#words;
    const mask = words.length - 1;
    const sleepsIn = this.#sleepsIn;
    const start = this.#start;
    const end = start + 1 + words[start & mask]!;
    this.#start = end;
    for (let word = start + 1; word < end; word++) sleepsIn[words[word & mask]!] = at;
    let asleep = 0;
    for (let i = 0; i < size; i++) {
      const id = ids[i]!;
      if (sleepsIn[changes[id]!] !== at) continue;
      ids[i] = ids[asleep]!;
      ids[asleep] = id;
      asleep++;
    }
    return asleep;
  }

  /**
   * Call this after taking a transition. If its target state is new, computes the target's sleep
   * set: the inverse of the transition, and the independent transitions that sleep in the current
   * state or were taken earlier.
   *
   * @param ids The transitions of the current state, sleeping transitions first.
   * @param nth The index in `ids` of the transition taken.
   */
  took(ids: Int32Array, nth: number): void {
    if (this.#store.size === this.#size) return;
    this.#size = this.#store.size;
    while (this.#end - this.#start + nth + 2 > this.#words.length) this.#grow();
    const words = this.#words;
    const mask = words.length - 1;
    const head = this.#end;
    let end = head + 1;
    if (head - this.#start < this.#most) {
      const taken = ids[nth]!;
      const dependence = this.#dependence;
      this.#undoing[taken] ??= this.#undo(taken);
      const undoing = this.#undoing[taken];
      const { changes } = this.#model.transitions;
      const { encoder } = this.#store;
      dependence.select(taken);
      for (let i = 0; i <= nth; i++) {
        if (i === nth ? undoing < 0 : dependence.disturbs(ids[i]!)) continue;
        // Rename the change to match the canonical form of the new state.
        const renamed = encoder.renamedChange(i === nth ? undoing : changes[ids[i]!]!);
        if (renamed < 0) continue;
        words[end & mask] = renamed;
        end++;
      }
    }
    words[head & mask] = end - head - 1;
    this.#end = end;
  }

  /** The change that undoes a transition, or -1 if it sends messages, which cannot be undone. */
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

/** The size in words of a transition's read set, and of its write set. */
const WORDS_PER_SET = 4;

/**
 * One transition disturbs another if it writes what the other reads (a write counts as a read).
 * Read sets are hashed to 128 bits, so that a collision errs towards dependence.
 */
export class Dependence {
  #bits = new Int32Array(64 * 2 * WORDS_PER_SET);
  /** For each transition, the value of `ReadSets.size` when its bits were computed. */
  #learned = new Int32Array(64);
  /** The read set of the selected transition, as four words. */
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

  /** Whether a transition disturbs the selected transition. A send-only transition disturbs all. */
  disturbs(transition: number): boolean {
    if (this.#learned[transition] !== this.#readings.size) this.#learn(transition);
    const bits = this.#bits;
    const changes = (2 * transition + 1) * WORDS_PER_SET;
    return (bits[changes]! & this.#reads0 | bits[changes + 1]! & this.#reads1 |
      bits[changes + 2]! & this.#reads2 | bits[changes + 3]! & this.#reads3) !== 0;
  }

  /**
   * Computes a transition's read and write bits. The write set holds the entries of `ReadSets` that
   * the transition changes, so it can grow when `ReadSets` does.
   */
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

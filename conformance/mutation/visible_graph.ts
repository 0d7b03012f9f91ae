/**
 * The observable graph of a scope: states are opaque, and each step is labelled with its trace
 * events.
 *
 * @module
 */
import type { System } from "../../checker/mod.ts";
import { PairTable } from "../../checker/tables.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";

/**
 * A graph in which state `n` has the steps from `offsets[n]` to `offsets[n + 1]`. State 0 is
 * initial.
 */
export interface VisibleGraph {
  readonly offsets: number[];
  readonly labels: number[];
  readonly targets: number[];
}

/** The label of a step without events. */
const SILENT = 0;

/**
 * Assigns numbers to step labels. Names of interchangeable segments and AZs become `_`, because
 * symmetry reduction renames them.
 */
export class Labels {
  readonly #numbers = new Map([["", SILENT]]);
  readonly #renamed: ReadonlySet<string>;

  constructor({ symmetry = [] }: Pick<System, "symmetry">) {
    this.#renamed = new Set(symmetry.flatMap(Object.keys));
  }

  of(events: readonly TraceEvent[]): number {
    const text = events.map((event) => print(event)).join("; ")
      .replace(/\w+/g, (word) => this.#renamed.has(word) ? "_" : word);
    return this.#numbers.get(text) ?? this.#numbers.set(text, this.#numbers.size).size - 1;
  }

  /**
   * Describes how a mutant's graph differs from the correct graph. Undefined if the two are
   * equivalent.
   */
  difference(correct: VisibleGraph, mutated: VisibleGraph): string | undefined {
    const [old, now] = [new Set(correct.labels).add(SILENT), new Set(mutated.labels).add(SILENT)];
    const [[added], [lost]] = [now.difference(old), old.difference(now)];
    const texts = [...this.#numbers.keys()];
    if (added !== undefined) return `shows ${texts[added]}`;
    if (lost !== undefined) return `never shows ${texts[lost]}`;
    if (areBisimilar(correct, mutated)) return undefined;
    return `${mutated.labels.length} steps for ${correct.labels.length}, of the same events`;
  }
}

/**
 * Checks whether each graph can always match every step of the other. Silent steps between
 * equivalent states are ignored. Source: Blom and Orzan, signature refinement, PDMC 2003.
 */
function areBisimilar(one: VisibleGraph, other: VisibleGraph): boolean {
  const isEqual = (field: keyof VisibleGraph) =>
    one[field].length === other[field].length && one[field].every((n, i) => n === other[field][i]);
  if (isEqual("offsets") && isEqual("labels") && isEqual("targets")) return true;
  let blocks = [one, other].map(({ offsets }) => new Int32Array(offsets.length - 1));
  for (let count = 1; blocks[0]![0] === blocks[1]![0];) {
    const [steps, signatures, numbers] = [new PairTable(), new PairTable(), new PairTable()];
    blocks = [one, other].map(({ offsets, labels, targets }, nth) =>
      blocks[nth]!.map((block, at, blockOf) => {
        const seen: number[] = [];
        for (let step = offsets[at]!; step < offsets[at + 1]!; step++) {
          const to = blockOf[targets[step]!]!;
          if (labels[step] === SILENT && to === block) continue;
          const pair = steps.intern(labels[step]!, to);
          if (!seen.includes(pair)) seen.push(pair);
        }
        seen.sort((a, b) => a - b);
        return numbers.intern(block, seen.reduce((all, pair) => signatures.intern(all, pair), -1));
      })
    );
    if (numbers.size === count) return true;
    count = numbers.size;
  }
  return false;
}

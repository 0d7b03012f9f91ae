/**
 * Memoized functions of state vectors. A result is cached under the variables that were read to
 * compute it, so it applies to all states that agree on those variables.
 *
 * @module
 */
import { ModelError } from "./model_error.ts";

/** A projection of a variable's value, such as one field. Equal projections have equal numbers. */
export interface VariablePart {
  /** Maps the id of a value to the number of its part. */
  of(id: number): number;
}

/** Reads one number of a state vector, or the number of a part of it. */
export type ReadVariable = (variable: number, part?: VariablePart) => number;

/** The results of a rule as a tree: inner nodes read a variable, leaves hold a result. */
export type AnswerTree<T> = AnswerBranch<T> | AnswerLeaf<T>;

/** Reads a variable; each value leads to another node. */
export interface AnswerBranch<T> {
  /** Which variable is read. */
  readonly variable: number;
  /** The part of the variable that is read; undefined for the whole value. */
  readonly part: VariablePart | undefined;
  readonly next: (AnswerTree<T> | undefined)[];
}

export interface AnswerLeaf<T> {
  readonly variable: -1;
  readonly answer: T;
}

interface RecordedRead {
  readonly variable: number;
  readonly part: VariablePart | undefined;
  readonly value: number;
}

/**
 * Caches a function's results under the values that it read, in reading order. This is sound only
 * if the state is the function's sole input. A function that reads a different variable after the
 * same values must have another input, and causes a ModelError.
 */
export class MemoizedRule<T> {
  #root: AnswerTree<T> | undefined;
  readonly #compute: (read: ReadVariable) => T;

  constructor(compute: (read: ReadVariable) => T) {
    this.#compute = compute;
  }

  /** The tree of cached results; undefined before the first call. */
  get root(): AnswerTree<T> | undefined {
    return this.#root;
  }

  /**
   * The answer for a state vector.
   *
   * @param from A node on the path of this vector through the tree, to resume from.
   */
  ask(vector: Int32Array, from?: AnswerTree<T>): T {
    let node = from ?? this.#root;
    while (node !== undefined) {
      if (node.variable < 0) return (node as AnswerLeaf<T>).answer;
      node = nextAnswerTree(node as AnswerBranch<T>, vector);
    }
    return this.#learn((variable, part) =>
      part === undefined ? vector[variable]! : part.of(vector[variable]!)
    );
  }

  /** Evaluates this rule inside another rule, recording its reads through `read`. */
  askThrough(read: ReadVariable): T {
    let node = this.#root;
    while (node !== undefined) {
      if (node.variable < 0) return (node as AnswerLeaf<T>).answer;
      const { variable, part, next } = node as AnswerBranch<T>;
      node = next[read(variable, part)];
    }
    return this.#learn(read);
  }

  #learn(vector: ReadVariable): T {
    const readings: RecordedRead[] = [];
    const byVariable: RecordedRead[][] = [];
    const answer = this.#compute((variable, part) => {
      byVariable[variable] ??= [];
      const earlier = byVariable[variable];
      let isCovered = false;
      for (const one of earlier) {
        if (one.part === part) return one.value;
        // A value that was read whole includes its parts.
        isCovered ||= one.part === undefined;
      }
      const reading = { variable, part, value: vector(variable, part) };
      earlier.push(reading);
      if (!isCovered) readings.push(reading);
      return reading.value;
    });
    this.#file(readings, { variable: -1, answer });
    return answer;
  }

  #file(readings: readonly RecordedRead[], leaf: AnswerLeaf<T>): void {
    if (readings.length === 0) {
      if (this.#root !== undefined) throw impureRuleError();
      this.#root = leaf;
      return;
    }
    let branch = branchAt(this.#root, readings[0]!);
    this.#root = branch;
    for (let i = 1; i < readings.length; i++) {
      const { value } = readings[i - 1]!;
      const next = branchAt(branch.next[value], readings[i]!);
      branch.next[value] = next;
      branch = next;
    }
    const { value } = readings.at(-1)!;
    if (branch.next[value] !== undefined) throw impureRuleError();
    branch.next[value] = leaf;
  }
}

/** The next node for a state vector. */
export function nextAnswerTree<T>(
  { variable, part, next }: AnswerBranch<T>,
  vector: Int32Array,
): AnswerTree<T> | undefined {
  return next[part === undefined ? vector[variable]! : part.of(vector[variable]!)];
}

function branchAt<T>(
  node: AnswerTree<T> | undefined,
  { variable, part }: RecordedRead,
): AnswerBranch<T> {
  if (node === undefined) return { variable, part, next: [] };
  if (node.variable !== variable || (node as AnswerBranch<T>).part !== part) {
    throw impureRuleError();
  }
  return node as AnswerBranch<T>;
}

function impureRuleError(): ModelError {
  return new ModelError(
    "A rule reads a state in different ways: it must have no input but that state",
  );
}

/** Numbers the readings: the variables, and parts of variables, that rules read. */
export class ReadSets {
  readonly #parts: (VariablePart | undefined)[] = [];
  readonly #byVariable: number[][] = [];

  get size(): number {
    return this.#parts.length;
  }

  /** The number of a variable or part, assigned on first use. */
  number(variable: number, part: VariablePart | undefined): number {
    this.#byVariable[variable] ??= [];
    const known = this.#byVariable[variable];
    const found = known.find((reading) => this.#parts[reading] === part);
    if (found !== undefined) return found;
    this.#parts.push(part);
    known.push(this.size - 1);
    return this.size - 1;
  }

  /** The numbers of the readings that differ when `variable` changes from `before` to `after`. */
  changed(variable: number, before: number, after: number): number[] {
    return (this.#byVariable[variable] ?? []).filter((reading) => {
      const part = this.#parts[reading];
      return part === undefined || distinguishes(part, before, after);
    });
  }
}

/** Whether a part differs between two values. A part that throws counts as different. */
function distinguishes(part: VariablePart, before: number, after: number): boolean {
  try {
    return part.of(before) !== part.of(after);
  } catch {
    return true;
  }
}

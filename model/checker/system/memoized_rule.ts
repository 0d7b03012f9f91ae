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

/**
 * Reads a variable; each value leads to another node. Most branches only ever see one value, so the
 * first needs no table.
 */
export interface AnswerBranch<T> {
  /** Which variable is read. */
  readonly variable: number;
  /** The part of the variable that is read; undefined for the whole value. */
  readonly part: VariablePart | undefined;
  readonly firstValue: number;
  readonly first: AnswerTree<T>;
  /** The nodes of all other values. */
  others: (AnswerTree<T> | undefined)[] | undefined;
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
  /** The state vectors for which `ask` computed a result, concatenated. */
  readonly #examples: number[] = [];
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
    for (let i = 0; i < vector.length; i++) this.#examples.push(vector[i]!);
    return this.#learn(readerOf(vector));
  }

  /** One state vector for each result that `ask` computed. */
  *examples(width: number): Generator<Int32Array> {
    for (let at = 0; at < this.#examples.length; at += width) {
      yield new Int32Array(this.#examples.slice(at, at + width));
    }
  }

  /** Evaluates this rule inside another rule, recording its reads through `read`. */
  askThrough(read: ReadVariable): T {
    let node = this.#root;
    while (node !== undefined) {
      if (node.variable < 0) return (node as AnswerLeaf<T>).answer;
      const branch = node as AnswerBranch<T>;
      node = childOf(branch, read(branch.variable, branch.part));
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
    if (this.#root === undefined) {
      this.#root = pathTo(leaf, readings);
      return;
    }
    let node = this.#root;
    for (const [i, { variable, part, value }] of readings.entries()) {
      const branch = node as AnswerBranch<T>;
      if (branch.variable !== variable || branch.part !== part) break;
      const child = childOf(branch, value);
      if (child === undefined) {
        branch.others ??= [];
        branch.others[value] = pathTo(leaf, readings.slice(i + 1));
        return;
      }
      node = child;
    }
    throw impureRuleError();
  }
}

/** Reads the variables of a state vector. */
export function readerOf(vector: Int32Array): ReadVariable {
  return (variable, part) => part === undefined ? vector[variable]! : part.of(vector[variable]!);
}

/** The next node for a state vector. */
export function nextAnswerTree<T>(
  branch: AnswerBranch<T>,
  vector: Int32Array,
): AnswerTree<T> | undefined {
  const { variable, part } = branch;
  return childOf(branch, part === undefined ? vector[variable]! : part.of(vector[variable]!));
}

function childOf<T>(branch: AnswerBranch<T>, value: number): AnswerTree<T> | undefined {
  return value === branch.firstValue ? branch.first : branch.others?.[value];
}

/** A tree with one path, on which the readings lead to the leaf. */
function pathTo<T>(leaf: AnswerLeaf<T>, readings: readonly RecordedRead[]): AnswerTree<T> {
  return readings.reduceRight<AnswerTree<T>>(
    (first, { variable, part, value }) => ({
      variable,
      part,
      firstValue: value,
      first,
      others: undefined,
    }),
    leaf,
  );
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

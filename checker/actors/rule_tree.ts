/**
 * Caches XState's handling of a move by the results of its guards.
 *
 * XState never inspects a context. If a step's only functions are guards and assignments, the guard
 * results so far determine the next rule and the final state. Once XState has shown that sequence,
 * the same rules can be called on any other context without XState. An `enqueueActions` counts as a
 * guard whose result is the list of actions that it enqueues.
 *
 * @module
 */
import { listening } from "./impurity.ts";
import type { Region } from "./regions.ts";
import { type Impurity, noActors, type RuleCall, type StepRecord } from "./step_record.ts";
import type { Context, TrackedContext } from "./tracked_context.ts";
import { holdsUnknown } from "./unknown.ts";

/** A read of a region's state. `variable` is the region's position in the state vector. */
interface RegionRead {
  readonly rule: Region;
  readonly variable: number;
  /** The number of the region's state. */
  readonly answer: number;
}

/** A rule call or a region read that a step depends on, with its result. */
export type Question = RuleCall | RegionRead;

/** An inner node has a `question` and a child for each answer seen. A leaf has the step's `end`. */
interface Node<End> {
  question: Question | undefined;
  end: End | undefined;
  readonly next: Node<End>[];
}

/** The sequences of rule calls seen for one move, from states that differ only in variables. */
export class RuleTree<End> {
  readonly #root = emptyNode<End>();

  get isEmpty(): boolean {
    return this.#root.question === undefined && this.#root.end === undefined;
  }

  /** Adds a sequence of questions and its end, unless it contradicts an earlier sequence. */
  add(questions: readonly Question[], end: End): this {
    let node = this.#root;
    for (const question of questions) {
      if (node.end !== undefined || (node.question ??= question).rule !== question.rule) {
        return this;
      }
      node = node.next[question.answer] ??= emptyNode();
    }
    if (node.question === undefined) node.end ??= end;
    return this;
  }

  /** The end that a run's answers lead to; undefined if XState must compute the step. */
  follow(run: RuleRun): End | undefined {
    const { uses } = noActors;
    let node: Node<End> | undefined = this.#root;
    try {
      while (node?.question) node = node.next[run.answer(node.question)];
    } catch {
      return undefined; // Let XState handle a rule that throws.
    }
    return noActors.uses > uses ? undefined : node?.end;
  }
}

function emptyNode<End>(): Node<End> {
  return { question: undefined, end: undefined, next: [] };
}

/** The questions of a step that XState has just taken, in their order. */
export function questionsOf(
  { calls, tracked }: StepRecord,
  variables: readonly (string | Region)[],
  vector: Int32Array,
): Question[] {
  const reads = [...tracked!.reads];
  const regionReads = (start = 0, end?: number) =>
    reads.slice(start, end).flatMap((rule) => {
      const variable = typeof rule === "string" ? -1 : variables.indexOf(rule as Region);
      return variable < 0 ? [] : [{ rule: rule as Region, variable, answer: vector[variable]! }];
    });
  return [
    ...calls!.flatMap((call, i) => [...regionReads(calls![i - 1]?.reads, call.reads), call]),
    ...regionReads(calls!.at(-1)?.reads),
  ];
}

/** Calls the rules of one step directly, without XState, and holds the resulting context. */
export class RuleRun {
  /** The first impure call. */
  impurity: Impurity | undefined;
  #call: RuleCall | undefined;

  /** @param tracked Records the step's reads. Absent if the reads are not needed. */
  constructor(
    public context: Context,
    readonly vector: Int32Array,
    readonly tracked: TrackedContext | undefined,
  ) {}

  /** Follows a tree, and notes impure calls. */
  through<End>(tree: RuleTree<End>): End | undefined {
    return listening((sentence, real) => {
      this.impurity ??= { sentence, place: this.#call!.place };
      return real();
    }, () => tree.follow(this));
  }

  answer(question: Question): number {
    const { context, tracked } = this;
    if ("variable" in question) {
      tracked?.reads.add(question.rule);
      return this.vector[question.variable]!;
    }
    const result = (this.#call = question).again(context);
    if (typeof result === "number") return result;
    if (tracked === undefined) {
      this.context = Object.assign({}, context, result);
      return 0;
    }
    // // Called for its side effect: as in `ObservedMachine`, the scan marks the fields of a
    // context nested in the result as read.
    holdsUnknown(result);
    tracked.isCopying = true;
    this.context = Object.assign({}, context, result);
    tracked.isCopying = false;
    tracked.carryOver(context, result, this.context);
    return 0;
  }
}

/**
 * A decision tree over state vectors: it finds the enabled transitions of a state, and what
 * properties say of them, without trying every move. Rules that read the same variable wait for its
 * value together, so that it is tested once for all of them.
 *
 * @module
 */
import {
  type AnswerBranch,
  type AnswerLeaf,
  type AnswerTree,
  type MemoizedRule,
  nextAnswerTree,
  type VariablePart,
} from "./memoized_rule.ts";
import type { CountedResults, PropertyChecker } from "./property_checker.ts";
import { doubled, PairTable } from "./state_compression.ts";
import type { TransitionSystem, VectorTransition } from "./transition_system.ts";

/** A rule that is not evaluated to the end: of a move, or of the properties on a transition. */
interface PendingRule {
  readonly rule: MemoizedRule<unknown>;
  /** Where its evaluation stands: at a test or at the result. Undefined at its start. */
  readonly position: AnswerTree<unknown> | undefined;
  /** The transition on which properties are checked. */
  readonly judges?: VectorTransition;
}

/** What a test reads: a variable, or a part of its value. */
interface Reading {
  readonly variable: number;
  readonly part: VariablePart | undefined;
}

/** A test of a state vector that rules wait for. */
interface VariableTest extends Reading {
  readonly rules: PendingRule[];
  /** The test whose value led to this one. */
  readonly above: VariableTest | undefined;
  /** How many tests stand above it. */
  readonly depth: number;
}

/** What follows from the values tested so far. */
interface DecisionNode {
  /** The enabled transitions. */
  readonly transitions: VectorTransition[];
  /** The results of properties on them. */
  readonly results: CountedResults[];
  readonly tests: VariableTest[];
}

/** The first test, which has the same value for every state. */
const ROOT_TEST: Reading = { variable: 0, part: { of: () => 0 } };

/** A variable with at most this many values is tested whole, not part by part. */
const MAX_VALUES_AT_ONCE = 16;

/** Below this depth parts are tested: whole values would multiply the nodes. */
const MAX_DEPTH_OF_WHOLE_TESTS = 4;

/** Finds the enabled transitions of each state, and has properties checked on them. */
export class Successors {
  /** How often each move was taken, up to the last call of `settle`. */
  readonly taken: number[] = [];
  readonly #model: TransitionSystem;
  readonly #checker: PropertyChecker;
  /** The variable that holds the set of messages sent. */
  readonly #messages: number;
  #tree!: DecisionTree;
  /** The tests and the nodes of the tree, by number. */
  #tests: VariableTest[] = [];
  #nodes: DecisionNode[] = [];
  /** The edition of the property checker whose results the nodes hold. */
  #edition = 0;
  /** The number of the current state. */
  #at = 0;
  #settledSteps = 0;

  constructor(model: TransitionSystem, checker: PropertyChecker) {
    this.#model = model;
    this.#checker = checker;
    this.#messages = model.width - 1;
    this.#begin();
  }

  /** The numbers of the enabled transitions that may change the state: the first `size` count. */
  get found(): Int32Array {
    return this.#tree.found;
  }

  get size(): number {
    return this.#tree.size;
  }

  get steps(): number {
    const { times } = this.#tree;
    return this.#nodes.reduce(
      (sum, { transitions }, node) => sum + times[node]! * transitions.length,
      this.#settledSteps,
    );
  }

  /** Finds the enabled transitions of a state, and has properties checked on them. */
  find(at: number, vector: Int32Array): void {
    this.#at = at;
    this.#checker.refresh();
    if (this.#edition !== this.#checker.edition) this.#begin();
    this.#tree.follow(vector);
  }

  /** Adds up the passes through each node since the last call. */
  settle(): void {
    const { times } = this.#tree;
    this.#nodes.forEach(({ transitions, results }, node) => {
      for (const { move } of transitions) this.#count(move, times[node]!);
      for (const result of results) result.times += times[node]!;
    });
    times.fill(0);
  }

  /** Builds a new tree: at first, and when fewer properties are checked. */
  #begin(): void {
    if (this.#nodes.length > 0) this.settle();
    this.#edition = this.#checker.edition;
    const rules = this.#model.system.moves.map((_, move) => ({
      rule: this.#model.ruleOf(move),
      position: undefined,
    }));
    this.#tests = [{ ...ROOT_TEST, rules, above: undefined, depth: -1 }];
    this.#nodes = [];
    this.#tree = new DecisionTree([ROOT_TEST], (number, value, isNew, vector) => {
      const test = this.#tests[number]!;
      const rules = test.variable === this.#messages ? this.#deliveries(value) : test.rules;
      if (!isNew) return this.#learn(rules, test, vector);
      // A value may never come again: the first time, rules are evaluated without a node.
      this.#evaluateAll(rules, vector);
      if (test.depth < 0) this.#evaluateAll(this.#deliveries(vector[this.#messages]!), vector);
      return NO_NODE;
    });
  }

  #evaluateAll(rules: readonly PendingRule[], vector: Int32Array): void {
    for (const { rule, position, judges } of rules) {
      if (judges) this.#judge(judges, vector, position).times++;
      else {
        const transition = rule.ask(vector, position) as VectorTransition | undefined;
        if (transition === undefined) continue;
        this.#judge(transition, vector).times++;
        this.#count(transition.move, 1);
        this.#tree.find(transition.id);
      }
    }
  }

  #deliveries(sent: number): PendingRule[] {
    return Array.from(this.#model.messageSets.messages(sent), (message) => {
      const rule = this.#model.ruleOf(this.#model.deliveryOf(message));
      return { rule, position: rule.root };
    });
  }

  #judge(
    transition: VectorTransition,
    vector: Int32Array,
    position?: AnswerTree<unknown>,
  ): CountedResults {
    const from = position as AnswerTree<CountedResults> | undefined;
    return this.#checker.judge(transition, this.#at, vector, from);
  }

  #count(move: number, times: number): void {
    this.#settledSteps += times;
    this.taken[move] = (this.taken[move] ?? 0) + times;
  }

  /** Makes a node: rules are evaluated up to their next test or to their result. */
  #learn(rules: readonly PendingRule[], above: VariableTest, vector: Int32Array): number {
    const node: DecisionNode = { transitions: [], results: [], tests: [] };
    for (const rule of rules) this.#evaluate(rule, above, node, vector);
    // The messages sent are tested for every state: the value says which deliveries are possible.
    if (above.depth < 0) {
      node.tests.push({ variable: this.#messages, part: undefined, rules: [], above, depth: 0 });
    }
    this.#nodes.push(node);
    this.#tests.push(...node.tests);
    return this.#tree.node(this.#changesOf(node.transitions), node.tests);
  }

  #evaluate(
    pending: PendingRule,
    above: VariableTest,
    node: DecisionNode,
    vector: Int32Array,
  ): void {
    const { rule, judges } = pending;
    let { position } = pending;
    if (judges) this.#judge(judges, vector, position);
    else rule.ask(vector, position);
    position ??= rule.root!;
    while (position.variable >= 0 && isTested(position as AnswerBranch<unknown>, above)) {
      position = nextAnswerTree(position as AnswerBranch<unknown>, vector)!;
    }
    if (position.variable >= 0) {
      const { variable, part } = position as AnswerBranch<unknown>;
      const wanted = this.#isTestedWhole(variable, above) ? undefined : part;
      let test = node.tests.find((test) => test.variable === variable && test.part === wanted);
      if (test === undefined) {
        test = { variable, part: wanted, rules: [], above, depth: above.depth + 1 };
        node.tests.push(test);
      }
      test.rules.push({ ...pending, position });
      return;
    }
    const { answer } = position as AnswerLeaf<unknown>;
    if (judges) node.results.push(answer as CountedResults);
    else if (answer !== undefined) {
      const transition = answer as VectorTransition;
      node.transitions.push(transition);
      this.#judge(transition, vector);
      const judgement = this.#checker.judgement(transition);
      const judge = { rule: judgement, position: judgement.root!, judges: transition };
      this.#evaluate(judge, above, node, vector);
    }
  }

  /** The first test of a rule reads whole values, so that many rules share it. */
  #isTestedWhole(variable: number, above: VariableTest): boolean {
    if (above.depth < 0) return true;
    const machine = this.#model.machines[variable];
    return above.depth + 1 < MAX_DEPTH_OF_WHOLE_TESTS && machine !== undefined &&
      machine.states <= MAX_VALUES_AT_ONCE;
  }

  /** The transitions that can change something, each change once, and once more as a fault. */
  #changesOf(transitions: readonly VectorTransition[]): number[] {
    const { ranks } = this.#model.order;
    const kinds = new Set<string>();
    const inOrder = transitions.toSorted((one, other) => ranks[one.move]! - ranks[other.move]!);
    return inOrder.filter(({ change, move, variables, sends }) => {
      if (variables.length + sends.length === 0) return false;
      const kind = `${change} ${this.#model.move(move).fault ?? false}`;
      return kinds.size < kinds.add(kind).size;
    }).map(({ id }) => id);
  }
}

/** Is a test decided by those above a node? A known value decides all its parts. */
function isTested(
  { variable, part }: Reading,
  above: VariableTest,
): boolean {
  for (let test: VariableTest | undefined = above; test; test = test.above) {
    if (test.variable === variable && (test.part === undefined || test.part === part)) return true;
  }
  return false;
}

// The tree in flat arrays: to follow a state vector touches no object.

/** The value of a test that leads to no node. */
export const NO_NODE = -1;

/** Most nodes of a tree. Each takes some hundred bytes. */
const MAX_NODES = 1 << 20;

/**
 * Called for a value that has no node. Returns the number of a new node, or `NO_NODE`.
 *
 * @param isNew Was the test never answered so before?
 */
type OnUnknownValue = (
  test: number,
  answer: number,
  isNew: boolean,
  vector: Int32Array,
) => number;

/** The tests and nodes of a decision tree. */
export class DecisionTree {
  /** The transitions of the vector followed last: the first `size` count. */
  found: Int32Array<ArrayBuffer> = new Int32Array(64);
  size = 0;
  /** How often each node was passed since that was last set to 0. */
  times: Int32Array<ArrayBuffer> = new Int32Array(64);
  nodes = 0;
  readonly #onUnknown: OnUnknownValue;
  #tests = 0;
  /** By test: which variable is read, and which part of it. */
  #variables = new Int32Array(64);
  readonly #parts: (VariablePart | undefined)[] = [];
  /** By test: the offset and the capacity of its slice of `#answers`. */
  #starts = new Int32Array(64);
  #rooms = new Int32Array(64);
  /** By test: how many entries of its slice are in use. */
  #filed = new Int32Array(64);
  /** By test and value: the node plus two; 1 if the value was seen once, 0 if never. */
  #answers = new Int32Array(1024);
  #answersEnd = 0;
  /** The same for values too sparse for that array, by the number of the pair (test, value). */
  readonly #sparse: number[] = [];
  readonly #sparsePairs = new PairTable();
  /** By node, where its tests end: those of the next one begin there. */
  #testEnds = new Int32Array(64);
  /** By node, its enabled transitions. */
  readonly #yields = new NumberLists();
  #open = new Int32Array(64);
  readonly #roots: number;
  readonly #most: number;

  /**
   * @param first Tests that are asked of every state vector: test 0 and on.
   * @param onUnknown Called for values without a node. It may add a node.
   * @param most Approximate limit on the number of nodes.
   */
  constructor(first: readonly Reading[], onUnknown: OnUnknownValue, most = MAX_NODES) {
    this.#most = most;
    this.#roots = first.length;
    this.#onUnknown = onUnknown;
    for (const { variable, part } of first) this.#ask(variable, part);
    this.#testEnds[0] = first.length;
  }

  /** Adds a node with its enabled transitions and its further tests, which get the next numbers. */
  node(yields: readonly number[], tests: readonly Reading[]): number {
    const node = this.nodes++;
    if (node + 2 > this.times.length) {
      this.times = doubled(this.times);
      this.#testEnds = doubled(this.#testEnds);
    }
    for (const { variable, part } of tests) this.#ask(variable, part);
    this.#testEnds[node + 1] = this.#tests;
    this.#yields.add(yields);
    return node;
  }

  /** Passes all nodes that the values of a state vector lead to, and collects their transitions. */
  follow(vector: Int32Array): void {
    let { times } = this;
    let variables = this.#variables;
    const parts = this.#parts;
    let starts = this.#starts;
    let rooms = this.#rooms;
    let answers = this.#answers;
    let testEnds = this.#testEnds;
    let { begins, numbers } = this.#yields;
    let open = this.#open;
    let top = 0;
    this.size = 0;
    for (let test = this.#roots - 1; test >= 0; test--) open[top++] = test;
    while (top > 0) {
      const test = open[--top]!;
      const part = parts[test];
      let answer = vector[variables[test]!]!;
      if (part !== undefined) answer = part.of(answer);
      let node = -2;
      if (answer < rooms[test]!) node = answers[starts[test]! + answer]! - 2;
      if (node < 0) {
        node = this.#lead(test, answer, vector);
        if (node < 0) continue;
        times = this.times;
        variables = this.#variables;
        starts = this.#starts;
        rooms = this.#rooms;
        answers = this.#answers;
        testEnds = this.#testEnds;
        ({ begins, numbers } = this.#yields);
        open = this.#open;
      }
      times[node]!++;
      const end = begins[node + 1]!;
      for (let i = begins[node]!; i < end; i++) this.find(numbers[i]!);
      const first = testEnds[node]!;
      for (let next = testEnds[node + 1]! - 1; next >= first; next--) open[top++] = next;
    }
  }

  /** Adds a transition of the current vector. */
  find(what: number): void {
    if (this.size === this.found.length) this.found = doubled(this.found);
    this.found[this.size++] = what;
  }

  /** The node for a value that the fast path did not find. */
  #lead(test: number, answer: number, vector: Int32Array): number {
    const isNear = answer < this.#rooms[test]!;
    let known = isNear ? this.#answers[this.#starts[test]! + answer]! : 0;
    const pair = known === 0 ? this.#sparsePairs.find(test, answer) : -1;
    if (pair >= 0) known = this.#sparse[pair]!;
    if (known > 1) {
      if (isNear) this.#file(test, answer, known);
      return known - 2;
    }
    // A full tree gets no more nodes.
    const isFull = this.nodes >= this.#most;
    if (known === 0 && !isFull) this.#file(test, answer, 1);
    const node = this.#onUnknown(test, answer, known === 0 || isFull, vector);
    if (node !== NO_NODE) this.#file(test, answer, node + 2);
    return node;
  }

  /** Values are an index into an array as long as at least a quarter of it is used. */
  #file(test: number, answer: number, value: number): void {
    const room = this.#rooms[test]!;
    if (answer >= room) {
      const more = Math.max(4, 2 ** Math.ceil(Math.log2(answer + 1)));
      if (4 * (this.#filed[test]! + 4) < more) {
        this.#sparse[this.#sparsePairs.intern(test, answer)] = value;
        return;
      }
      this.#extend(test, more);
    }
    const at = this.#starts[test]! + answer;
    if (this.#answers[at] === 0) this.#filed[test]!++;
    this.#answers[at] = value;
  }

  #extend(test: number, room: number): void {
    const [start, end] = [this.#answersEnd, this.#answersEnd + room];
    while (end > this.#answers.length) this.#answers = doubled(this.#answers);
    const old = this.#starts[test]!;
    this.#answers.copyWithin(start, old, old + this.#rooms[test]!);
    this.#answersEnd = end;
    this.#starts[test] = start;
    this.#rooms[test] = room;
  }

  #ask(variable: number, part: VariablePart | undefined): void {
    const test = this.#tests++;
    if (test === this.#variables.length) {
      this.#variables = doubled(this.#variables);
      this.#starts = doubled(this.#starts);
      this.#rooms = doubled(this.#rooms);
      this.#filed = doubled(this.#filed);
      this.#open = doubled(this.#open);
    }
    this.#variables[test] = variable;
    this.#parts.push(part);
  }
}

/** Short lists of numbers in one piece of memory, numbered in the order in which they are added. */
class NumberLists {
  size = 0;
  /** Where each list begins, by its number: it ends where the next one begins. */
  begins: Int32Array<ArrayBuffer> = new Int32Array(64);
  numbers: Int32Array<ArrayBuffer> = new Int32Array(64);

  add(list: readonly number[]): void {
    let end = this.begins[this.size]!;
    while (end + list.length > this.numbers.length) this.numbers = doubled(this.numbers);
    for (const each of list) this.numbers[end++] = each;
    if (++this.size === this.begins.length) this.begins = doubled(this.begins);
    this.begins[this.size] = end;
  }
}

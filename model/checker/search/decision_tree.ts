/**
 * A decision tree over state vectors. The tree finds the enabled transitions of a state, and their
 * property results, without trying every move. Rules that read the same variable share one test of
 * that variable.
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
} from "../system/memoized_rule.ts";
import type { CountedResults, PropertyChecker } from "../system/property_checker.ts";
import { doubled, PairTable } from "../system/state_compression.ts";
import type { TransitionSystem, VectorTransition } from "../system/transition_system.ts";

/** A partly evaluated rule: either a move's plan, or the properties of a transition. */
interface PendingRule {
  readonly rule: MemoizedRule<unknown>;
  /** The node that the evaluation has reached: a test or the result. Undefined at the start. */
  readonly position: AnswerTree<unknown> | undefined;
  /** The transition on which properties are checked. Absent if the rule is a move's plan. */
  readonly checked?: VectorTransition;
}

/** The input of a test: a variable, or a part of its value. */
interface Reading {
  readonly variable: number;
  readonly part: VariablePart | undefined;
}

/** A test of a state vector, with the rules that need its result. */
interface VariableTest extends Reading {
  readonly rules: PendingRule[];
  /** The parent test in the tree. */
  readonly above: VariableTest | undefined;
  /** The number of ancestor tests. */
  readonly depth: number;
}

/** The transitions, results and further tests implied by the values tested so far. */
interface DecisionNode {
  /** The enabled transitions. */
  readonly transitions: VectorTransition[];
  /** The property results of the enabled transitions. */
  readonly results: CountedResults[];
  readonly tests: VariableTest[];
}

/** An actor with at most this many known local states is tested whole, not part by part. */
const MAX_VALUES_AT_ONCE = 16;

/** From this depth on, a test reads only the part that its rules need, to limit the node count. */
const MAX_DEPTH_OF_WHOLE_TESTS = 4;

/** Finds the enabled transitions of each state, and checks the properties on them. */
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
  /** The rules of the system's own moves, by the variable that they read first. */
  #moves: PendingRule[][] | undefined;
  /** For each message set, the offsets of the root tests: at most one for each variable. */
  #starts: (readonly number[])[] = [];
  /** Root tests by variable and the messages sent to its actor, shared between message sets. */
  #sharedStarts = new Map<string, number>();
  /** The value of `PropertyChecker.edition` when the tree was built. A change forces a rebuild. */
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

  /** Ids of the enabled transitions that may change the state. The first `size` are valid. */
  get found(): Int32Array {
    return this.#tree.found;
  }

  get size(): number {
    return this.#tree.size;
  }

  get steps(): number {
    return this.#nodes.reduce(
      (sum, { transitions }, node) => sum + this.#tree.passes(node) * transitions.length,
      this.#settledSteps,
    );
  }

  /** Finds the enabled transitions of a state, and checks the properties on them. */
  find(at: number, vector: Int32Array): void {
    this.#at = at;
    this.#checker.refresh();
    if (this.#edition !== this.#checker.edition) this.#begin();
    const sent = vector[this.#messages]!;
    this.#starts[sent] ??= this.#startsOf(sent, vector);
    this.#tree.follow(vector, this.#starts[sent]);
  }

  /** Adds the node visits since the last call to the move and property counts. */
  settle(): void {
    this.#nodes.forEach(({ transitions, results }, node) => {
      const passes = this.#tree.passes(node);
      for (const { move } of transitions) this.#count(move, passes);
      for (const result of results) result.times += passes;
    });
    this.#tree.resetPasses();
  }

  /** Starts an empty tree: initially, and whenever fewer properties or witnesses are evaluated. */
  #begin(): void {
    if (this.#nodes.length > 0) this.settle();
    this.#edition = this.#checker.edition;
    this.#tests = [];
    this.#nodes = [];
    this.#starts = [];
    this.#sharedStarts = new Map();
    this.#tree = new DecisionTree((number, _value, isNew, vector) => {
      const test = this.#tests[number]!;
      if (!isNew) return this.#learn(test, vector);
      // A value may never recur, so its first occurrence is evaluated without adding a node.
      this.#evaluateAll(test.rules, vector);
      return NO_NODE;
    });
  }

  /** The root tests for message set `sent`. Each reads a whole value, so many rules share it. */
  #startsOf(sent: number, vector: Int32Array): number[] {
    const model = this.#model;
    this.#moves ??= this.#movesByVariable(vector);
    const inboxes = model.messageSets.byReceiver(sent);
    // A placeholder parent test marks the message set as already tested, because it is `sent`.
    const above = {
      variable: this.#messages,
      part: undefined,
      rules: [],
      above: undefined,
      depth: -1,
    };
    return this.#moves.flatMap((moves, variable) => {
      const messages = inboxes.get(model.actors[variable]!) ?? [];
      const key = `${variable} ${messages}`;
      if (moves.length + messages.length === 0) return [];
      if (!this.#sharedStarts.has(key)) {
        const deliveries = messages.map((one) => ({
          rule: model.ruleOf(model.deliveryOf(one)),
          position: undefined,
        }));
        const rules = [...moves, ...deliveries];
        const test = { variable, part: undefined, rules, above, depth: 0 };
        this.#tests.push(test);
        this.#sharedStarts.set(key, this.#tree.start(test));
      }
      return this.#sharedStarts.get(key)!;
    });
  }

  /** Groups move rules by the first variable read. Rules that read nothing go to variable 0. */
  #movesByVariable(vector: Int32Array): PendingRule[][] {
    const byVariable = Array.from(vector, (): PendingRule[] => []);
    for (const move of this.#model.system.moves.keys()) {
      const rule = this.#model.ruleOf(move);
      rule.ask(vector);
      byVariable[Math.max(rule.root!.variable, 0)]!.push({ rule, position: undefined });
    }
    return byVariable;
  }

  #evaluateAll(rules: readonly PendingRule[], vector: Int32Array): void {
    for (const { rule, position, checked } of rules) {
      if (checked) this.#check(checked, vector, position).times++;
      else {
        const transition = rule.ask(vector, position) as VectorTransition | undefined;
        if (transition === undefined) continue;
        this.#check(transition, vector).times++;
        this.#count(transition.move, 1);
        this.#tree.find(transition.id);
      }
    }
  }

  #check(
    transition: VectorTransition,
    vector: Int32Array,
    position?: AnswerTree<unknown>,
  ): CountedResults {
    const from = position as AnswerTree<CountedResults> | undefined;
    return this.#checker.check(transition, this.#at, vector, from);
  }

  #count(move: number, times: number): void {
    this.#settledSteps += times;
    this.taken[move] = (this.taken[move] ?? 0) + times;
  }

  /** Creates a node by evaluating each rule up to its next test or its result. */
  #learn(above: VariableTest, vector: Int32Array): number {
    const node: DecisionNode = { transitions: [], results: [], tests: [] };
    for (const rule of above.rules) this.#evaluate(rule, above, node, vector);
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
    const { rule, checked } = pending;
    let { position } = pending;
    if (checked) this.#check(checked, vector, position);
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
    if (checked) node.results.push(answer as CountedResults);
    else if (answer !== undefined) {
      const transition = answer as VectorTransition;
      node.transitions.push(transition);
      this.#check(transition, vector);
      const checkRule = this.#checker.ruleFor(transition);
      const check = { rule: checkRule, position: checkRule.root!, checked: transition };
      this.#evaluate(check, above, node, vector);
    }
  }

  #isTestedWhole(variable: number, above: VariableTest): boolean {
    const machine = this.#model.machines[variable];
    return above.depth + 1 < MAX_DEPTH_OF_WHOLE_TESTS && machine !== undefined &&
      machine.states <= MAX_VALUES_AT_ONCE;
  }

  /** Ids of the transitions that change the state: one per distinct change and fault flag. */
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

/** Whether `above` or one of its ancestors already tests this part, or the whole variable. */
function isTested(
  { variable, part }: Reading,
  above: VariableTest,
): boolean {
  for (let test: VariableTest | undefined = above; test; test = test.above) {
    if (test.variable === variable && (test.part === undefined || test.part === part)) return true;
  }
  return false;
}

// The tree is stored in one typed array, so that a traversal touches no objects.

/** Returned when a tested value has no node. */
export const NO_NODE = -1;

/** The maximum number of nodes in a tree. Each node takes a few hundred bytes. */
const MAX_NODES = 1 << 20;

/**
 * Called for a value that has no node. Returns the number of a new node, or `NO_NODE`.
 *
 * @param isNew True if no node should be added: the test has never seen this value (`answer`), or
 * the tree is full.
 */
type OnUnknownValue = (
  test: number,
  answer: number,
  isNew: boolean,
  vector: Int32Array,
) => number;

// Layout of a node: its visit count, its first test (if any), the number of enabled transitions,
// and then their ids.
const PASSES = 0;
const NEXT = 1;
const COUNT = 2;
const NODE_WORDS = 3;

// Layout of a test: its variable (complemented if a part is read); the next test after its subtree;
// the offset and capacity of its answer array, which is indexed by value; its number; the count of
// values seen.
const VARIABLE = 0;
const ANSWERS = 2;
const CAPACITY = 3;
const NUMBER = 4;
const SEEN = 5;
const TEST_WORDS = 6;

// A test's answer for a value is NEVER_SEEN, SEEN_ONCE, or the offset of a node.
const NEVER_SEEN = 0;
const SEEN_ONCE = 1;

/** The offset of the first test. */
const FIRST_TEST = 2;

/** The marker that ends a chain of tests. */
const END = 0;

/** The tests and nodes of a decision tree. Each test links to the next, so no stack is needed. */
export class DecisionTree {
  /** The enabled transitions of the last vector followed. The first `size` entries are valid. */
  found: Int32Array<ArrayBuffer> = new Int32Array(64);
  size = 0;
  #words = new Int32Array(1024);
  #end = FIRST_TEST;
  /** The offset of each node. */
  readonly #nodes: number[] = [];
  /** The part that each test reads. */
  readonly #parts: (VariablePart | undefined)[] = [];
  /** The answers to values too sparse for an array, by the number of the pair (test, value). */
  readonly #sparse: number[] = [];
  readonly #sparsePairs = new PairTable();
  /** The number of root tests already run for the current vector. */
  #started = 0;
  /** The test that follows the subtree of the node under construction. */
  #following = END;
  readonly #onUnknown: OnUnknownValue;
  readonly #most: number;

  /**
   * @param onUnknown Called for values without a node. It may add a node.
   * @param most Approximate limit on the number of nodes.
   */
  constructor(onUnknown: OnUnknownValue, most = MAX_NODES) {
    this.#most = most;
    this.#onUnknown = onUnknown;
  }

  get nodes(): number {
    return this.#nodes.length;
  }

  /** How often a node was visited since the last reset. */
  passes(node: number): number {
    return this.#words[this.#nodes[node]! + PASSES]!;
  }

  resetPasses(): void {
    for (const node of this.#nodes) this.#words[node + PASSES] = 0;
  }

  /** Adds a root test with the next test number, and returns its offset. */
  start(test: Reading): number {
    const start = this.#end;
    this.#following = END;
    this.#addTests([test]);
    return start;
  }

  /** Adds a node and returns its number. Its `tests` get the next unused test numbers. */
  node(transitions: readonly number[], tests: readonly Reading[]): number {
    const node = this.#allocate(NODE_WORDS + transitions.length);
    this.#words[node + NEXT] = tests.length > 0 ? this.#end : END;
    this.#words[node + COUNT] = transitions.length;
    this.#words.set(transitions, node + NODE_WORDS);
    this.#addTests(tests);
    this.#nodes.push(node);
    return this.#nodes.length - 1;
  }

  /** Visits all nodes that match a state vector, and collects their transitions. */
  follow(vector: Int32Array, starts: readonly number[]): void {
    this.size = 0;
    this.#started = 0;
    let test = this.#run(END, vector, starts);
    while (test !== END) {
      const node = this.#lead(test, this.#valueOf(test, vector), vector);
      const inner = node === NO_NODE ? END : this.#pass(node);
      test = this.#run(inner === END ? this.#words[test + NEXT]! : inner, vector, starts);
    }
  }

  /** Appends a transition id to `found`. */
  find(transition: number): void {
    if (this.size === this.found.length) this.found = doubled(this.found);
    this.found[this.size] = transition;
    this.size++;
  }

  /**
   * The fast path: runs tests until one has no node for its value in its answer array, or `found`
   * is nearly full. Returns that test, or `END` if all tests have run.
   */
  #run(test: number, vector: Int32Array, starts: readonly number[]): number {
    const words = this.#words;
    const { found } = this;
    let { size } = this;
    let started = this.#started;
    while (test !== END || started < starts.length) {
      if (test === END) {
        test = starts[started]!;
        started++;
      }
      const variable = words[test + VARIABLE]!;
      const value = variable >= 0 ? vector[variable]! : this.#valueOf(test, vector);
      if (value >= words[test + CAPACITY]!) break;
      const node = words[words[test + ANSWERS]! + value]!;
      if (node <= SEEN_ONCE) break;
      // Inlined `#pass`. Always copy two words, because a branch on the count predicts badly.
      const count = words[node + COUNT]!;
      if (size + count + 2 > found.length) break;
      found[size] = words[node + NODE_WORDS]!;
      found[size + 1] = words[node + NODE_WORDS + 1]!;
      for (let i = 2; i < count; i++) found[size + i] = words[node + NODE_WORDS + i]!;
      size += count;
      words[node + PASSES]!++;
      test = words[node + NEXT] || words[test + NEXT]!;
    }
    this.size = size;
    this.#started = started;
    return test;
  }

  #valueOf(test: number, vector: Int32Array): number {
    const variable = this.#words[test + VARIABLE]!;
    if (variable >= 0) return vector[variable]!;
    return this.#parts[this.#words[test + NUMBER]!]!.of(vector[~variable]!);
  }

  /** Visits a node, and returns its first test or `END`. */
  #pass(node: number): number {
    const words = this.#words;
    words[node + PASSES]!++;
    const end = node + NODE_WORDS + words[node + COUNT]!;
    for (let at = node + NODE_WORDS; at < end; at++) this.find(words[at]!);
    return words[node + NEXT]!;
  }

  /** The offset of the node for a value that the fast path did not find, or `NO_NODE`. */
  #lead(test: number, value: number, vector: Int32Array): number {
    const words = this.#words;
    let known = value < words[test + CAPACITY]!
      ? words[words[test + ANSWERS]! + value]!
      : NEVER_SEEN;
    const pair = known === NEVER_SEEN ? this.#sparsePairs.find(test, value) : -1;
    if (pair >= 0) known = this.#sparse[pair]!;
    if (known > SEEN_ONCE) {
      if (this.#isDense(test, value)) this.#file(test, value, known);
      return known;
    }
    // A full tree gets no more nodes.
    const isFull = this.nodes >= this.#most;
    if (known === NEVER_SEEN && !isFull) {
      words[test + SEEN]!++;
      this.#file(test, value, SEEN_ONCE);
    }
    this.#following = words[test + NEXT]!;
    const node = this.#onUnknown(
      words[test + NUMBER]!,
      value,
      known === NEVER_SEEN || isFull,
      vector,
    );
    if (node === NO_NODE) return NO_NODE;
    this.#file(test, value, this.#nodes[node]!);
    return this.#nodes[node]!;
  }

  /** Whether a value belongs in the answer array, which should stay at least 1/16 full. */
  #isDense(test: number, value: number): boolean {
    return value < Math.max(this.#words[test + CAPACITY]!, 16 * (this.#words[test + SEEN]! + 1));
  }

  #file(test: number, value: number, answer: number): void {
    if (!this.#isDense(test, value)) {
      this.#sparse[this.#sparsePairs.intern(test, value)] = answer;
      return;
    }
    const old = this.#words[test + ANSWERS]!;
    const capacity = this.#words[test + CAPACITY]!;
    if (value >= capacity) {
      const more = 1 << 32 - Math.clz32(value | 3);
      const answers = this.#allocate(more);
      this.#words.copyWithin(answers, old, old + capacity);
      this.#words[test + ANSWERS] = answers;
      this.#words[test + CAPACITY] = more;
    }
    this.#words[this.#words[test + ANSWERS]! + value] = answer;
  }

  #addTests(tests: readonly Reading[]): void {
    tests.forEach(({ variable, part }, nth) => {
      const test = this.#allocate(TEST_WORDS);
      this.#words[test + VARIABLE] = part ? ~variable : variable;
      this.#words[test + NEXT] = nth + 1 < tests.length ? this.#end : this.#following;
      this.#words[test + NUMBER] = this.#parts.length;
      this.#parts.push(part);
    });
  }

  #allocate(words: number): number {
    this.#end += words;
    // `#run` reads two words beyond a node.
    while (this.#end + 2 > this.#words.length) this.#words = doubled(this.#words);
    return this.#end - words;
  }
}

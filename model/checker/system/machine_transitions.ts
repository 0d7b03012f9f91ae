/**
 * The transitions of one XState machine, as numbers. XState computes each distinct pair of local
 * state and event once, and the result is cached.
 *
 * @module
 */
import {
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  type AnyStateNode,
  createEmptyActor,
  getNextTransitions,
  initialTransition,
  StateMachine,
} from "xstate";
import type { StateNames } from "./state_names.ts";
import { type CoverageMark, matchesEventType, visitChart } from "./chart_parts.ts";
import type { RenamableValues } from "./history.ts";
import { assertSameInEveryOrder } from "./field_order.ts";
import type { VariablePart } from "./memoized_rule.ts";
import { asModelError, ModelError } from "./model_error.ts";
import { deepFreeze, keyOf, ValueTable } from "./plain_values.ts";
import { PairTable } from "./state_compression.ts";

/**
 * One machine with its interned local states. Actors with the same machine share its transitions.
 */
export class MachineTransitions {
  /** The outputs of entering the initial state. */
  readonly initialOutputs: readonly Output[];
  /** The id of the initial state. */
  readonly initial: number;
  /** The coverage marks of entering the initial state. */
  readonly #initialMarks: readonly CoverageMark[];
  /** The number of steps computed by XState. All other steps came from the cache. */
  computed = 0;
  /** Called after XState has computed a step for the first time. */
  onComputed: ((state: number, event: number) => void) | undefined;
  /** The events, by id. */
  readonly events: RenamableValues = {
    renamed: (id, rename) => this.eventId(rename(this.event(id)) as AnyEventObject),
    keyOf: (id) => keyOf(this.event(id)),
  };
  readonly #values: ValueTable;
  readonly #states: LocalStateTable;
  readonly #pure: PureMachine;
  readonly #events: AnyEventObject[] = [];
  /** The number of each event in the value table. */
  readonly #eventValues: number[] = [];
  readonly #eventIds = new Map<number, number>();
  readonly #answers: MachineTransition[][] = [];
  readonly #parts = new Map<unknown, LocalStatePart>();
  readonly #replies: ReplyPart[] = [];
  readonly #keys: (string | undefined)[] = [];

  /**
   * @param values Interns contexts and events. The machines of one system may share a table.
   * @param names The state names and tags that may be queried. Default: any.
   */
  constructor(
    machine: AnyStateMachine,
    values: ValueTable = new ValueTable(),
    names?: StateNames,
  ) {
    this.#values = values;
    this.#states = new LocalStateTable(values, names);
    this.#pure = new PureMachine(machine);
    const { next, outputs, marks } = asModelError(
      () => `Machine "${this.id}" fails on entering its first state`,
      () => this.#transition(this.#pure.enter()),
    );
    this.initial = next;
    this.initialOutputs = outputs;
    this.#initialMarks = marks;
  }

  /** The machine, instrumented with coverage marks. */
  get machine(): AnyStateMachine {
    return this.#pure.machine;
  }

  /** The number of local states found so far. */
  get states(): number {
    return this.#states.size;
  }

  get id(): string {
    return this.machine.id;
  }

  /** Looks up a local state by id. */
  snapshot(id: number): AnyMachineSnapshot {
    return this.#states.at(id);
  }

  /** A projection of the local states, cached by the identity of its function. */
  part(of: (state: never) => unknown): LocalStatePart {
    let part = this.#parts.get(of);
    if (part === undefined) {
      part = new LocalStatePart(this.#states, of, this.#values);
      this.#parts.set(of, part);
    }
    return part;
  }

  /** Groups local states by their response to the event with this id: see `ReplyPart`. */
  reply(event: number): ReplyPart {
    this.#replies[event] ??= new ReplyPart((state) => this.#answer(state, event), this.#values);
    return this.#replies[event];
  }

  /** Looks up an event by id. */
  event(id: number): AnyEventObject {
    return this.#events[id]!;
  }

  /** The id of an event: equal events have equal ids. */
  eventId(event: AnyEventObject): number {
    const number = asModelError(
      () => `Machine "${this.id}" cannot be sent event "${event.type}"`,
      () => {
        assertModelEvent(event);
        return this.#values.record(event);
      },
    );
    const known = this.#eventIds.get(number);
    if (known !== undefined) return known;
    this.#eventIds.set(number, this.#events.length);
    this.#eventValues.push(number);
    // `deepFreeze` caches the event's key, which properties use to look up their results.
    this.#events.push(deepFreeze(this.#values.at(number) as AnyEventObject));
    return this.#events.length - 1;
  }

  /** The id of a local state after renaming its context and output. State names do not change. */
  renamed(state: number, rename: (value: unknown) => unknown): number {
    const { context, ...others } = this.snapshot(state);
    const rest = { ...others, output: rename(others.output) };
    return this.#states.intern(
      rest,
      this.#values.whole(rename(context)),
      (kept) => ({ ...rest, context: kept }) as AnyMachineSnapshot,
    );
  }

  /** A string that is equal for two local states exactly when the states are equal. */
  keyOf(id: number): string {
    const state = this.snapshot(id);
    // `deepFreeze` caches the keys of all parts, most of which are shared with other states.
    this.#keys[id] ??= `${keyOf(deepFreeze(state.context))},${keyWithoutContext(state)}`;
    return this.#keys[id];
  }

  /**
   * The state after an event, or `REFUSED`.
   *
   * An event that is taken may change nothing; an event that is rejected by a guard, or ignored
   * explicitly (`on: { event: {} }`), is not taken. A machine that is done takes no event.
   *
   * @throws {ModelError} when a rule throws, or when no active state mentions the event.
   */
  next(state: number, event: number): number {
    return this.#answer(state, event).next;
  }

  outputs(state: number, event: number): readonly Output[] {
    return this.#answer(state, event).outputs;
  }

  /** The emitted events among the outputs of a transition. */
  emitted(state: number, event: number): readonly AnyEventObject[] {
    const known = this.#answer(state, event);
    known.emitted ??= known.outputs.filter(({ type }) => type === EMIT)
      .map(({ params }) => params as AnyEventObject);
    return known.emitted;
  }

  /** Computes a step again. Does it have the cached result? */
  isRepeated(state: number, event: number): boolean {
    const known = this.#answer(state, event);
    const again = this.#compute(this.snapshot(state), this.event(event));
    return again.next === known.next && keyOf(again.outputs) === keyOf(known.outputs);
  }

  /** Records that a transition was taken as part of a move that every actor accepted. */
  took(state: number, event: number): void {
    this.#answer(state, event).isTaken = true;
  }

  /** The coverage marks of the initial state and of all transitions taken. */
  marks(): ReadonlySet<CoverageMark> {
    // Most steps share their array of marks, so deduplicate the arrays first.
    const happened = new Set([this.#initialMarks]);
    for (const answers of this.#answers) {
      // The array has holes, which `forEach` skips.
      answers?.forEach(({ isTaken, marks }) => {
        if (isTaken) happened.add(marks);
      });
    }
    return new Set([...happened].flat());
  }

  /** A local state in each order of fields that its context has had. */
  variants(id: number): readonly AnyMachineSnapshot[] {
    return this.#states.variants(id);
  }

  /** Whether a local state, or a projection of it that a rule has read, has several variants. */
  hasVariants(id: number): boolean {
    return this.variants(id).length > 1 ||
      this.#parts.values().some((part) => part.hasVariants(id));
  }

  /**
   * Repeats the cached transitions and projections on all variants of their states and events.
   * The results may be new variants.
   *
   * @throws {ModelError} if a result depends on the order of fields.
   */
  checkFieldOrder(): void {
    this.#answers.forEach((answers, state) => {
      const states = this.variants(state);
      answers.forEach((answer, event) => {
        const events = this.#values.variants(this.#eventValues[event]!) as AnyEventObject[];
        if (answer.variants === states.length * events.length) return;
        answer.variants = states.length * events.length;
        const what = () => `${this.#where(states[0]!)}, on event "${events[0]!.type}",`;
        assertSameInEveryOrder(what, (pick) => {
          const [before, given] = [pick(states), pick(events)];
          const isCached = before === states[0] && given === events[0];
          const { next, outputs } = isCached ? answer : this.#compute(before, given);
          return `${next},${keyOf(outputs)}`;
        });
      });
    });
    for (const part of this.#parts.values()) part.checkFieldOrder(this.id);
  }

  #where({ value }: AnyMachineSnapshot): string {
    return `Machine "${this.id}" in state ${JSON.stringify(value)}`;
  }

  #answer(state: number, event: number): MachineTransition {
    this.#answers[state] ??= [];
    const known = this.#answers[state];
    if (known[event] !== undefined) return known[event];
    known[event] = this.#compute(this.snapshot(state), this.event(event));
    this.onComputed?.(state, event);
    return known[event];
  }

  /**
   * Computes a transition with XState. Interns the next state but does not cache the transition.
   */
  #compute(before: AnyMachineSnapshot, event: AnyEventObject): MachineTransition {
    if (before.status !== "active") return { ...REFUSED_TRANSITION };
    this.computed++;
    return asModelError(() => `${this.#where(before)} fails on event "${event.type}"`, () => {
      const step = this.#pure.step(before, event);
      return step.isTaken ? this.#transition(step) : { ...REFUSED_TRANSITION };
    });
  }

  #transition({ after, outputs, marks }: XStateStep): MachineTransition {
    const next = this.#intern(after);
    for (const { params } of outputs) this.#values.record(params);
    const frozen = outputs.length > 0 ? deepFreeze(outputs) : NO_OUTPUTS;
    return { next, outputs: frozen, emitted: undefined, marks, isTaken: false, variants: 1 };
  }

  #intern(snapshot: AnyMachineSnapshot): number {
    const { context } = snapshot;
    return this.#states.intern(
      snapshot,
      this.#values.record(context, this.#values.whole(context)),
      (kept) => kept === context ? snapshot : Object.assign(snapshot, { context: kept }),
    );
  }
}

/** What a machine does with an event in a local state. */
interface MachineTransition {
  /** The id of the next state, or `REFUSED`. */
  readonly next: number;
  readonly outputs: readonly Output[];
  /** The emitted events among the outputs, found on first use. */
  emitted: readonly AnyEventObject[] | undefined;
  readonly marks: readonly CoverageMark[];
  /** True once this transition was part of a transition of the whole system. */
  isTaken: boolean;
  /** How many pairs of a variant of the state and a variant of the event give this result. */
  variants: number;
}

/** Stands for the next state when a machine does not accept an event. */
export const REFUSED = -1;

const NO_OUTPUTS: readonly Output[] = [];

const REFUSED_TRANSITION: MachineTransition = {
  next: REFUSED,
  outputs: NO_OUTPUTS,
  emitted: undefined,
  marks: [],
  isTaken: false,
  variants: 1,
};

// XState without side effects: a machine computes its next state, and nothing else happens.

/** A custom action returned by a step. Machines use outputs to communicate with the system. */
export interface Output {
  /** Name of the action, such as `send`. */
  readonly type: string;
  /** The parameters of the action, as plain data. */
  readonly params: unknown;
}

/** An action as returned by XState. */
interface XStateAction {
  readonly type: string;
  readonly params: unknown;
}

/** The output type of an event emitted with XState's `emit`. */
export const EMIT = "xstate.emit";

/**
 * Converts an XState action to outputs. Only custom actions and emitted events are outputs.
 *
 * @throws {Error} for an action whose effect the search would miss, such as a delay or `sendTo`.
 */
function outputsOf({ type, params }: XStateAction): Output[] {
  if (!type.startsWith("xstate.")) return [{ type, params }];
  if (type === EMIT) return [{ type, params: (params as { readonly event: unknown }).event }];
  if (type === "xstate.raise" && (params as { delay?: unknown }).delay !== undefined) {
    throw new Error(
      "it starts a delay, but time is not modelled: make the end of it a move",
    );
  }
  if (ACTIONS_WITHOUT_OUTPUT.has(type)) return [];
  throw new Error(
    type === "xstate.spawnChild"
      ? "it starts another actor: compose actors in a system instead"
      : `the action ${type} is not modelled: use raise, emit or an action named "send"`,
  );
}

const COVERAGE_MARK = "xstate.mark";

/** Actions that have no effect after their step. Without delays, `cancel` has nothing to cancel. */
const ACTIONS_WITHOUT_OUTPUT: ReadonlySet<string> = new Set([
  "xstate.raise",
  "xstate.log",
  "xstate.cancel",
  COVERAGE_MARK,
]);

/** A step with more microsteps than this is treated as an infinite loop. */
const MAX_MICROSTEPS = 1000;

/**
 * A copy of a machine that records coverage marks, and throws if `always` transitions or raised
 * events loop for ever. The machine's own `options.maxIterations` overrides the default limit.
 */
function instrumented({ config, implementations }: AnyStateMachine): AnyStateMachine {
  const options = { maxIterations: MAX_MICROSTEPS, ...config.options };
  const copy = new StateMachine({ ...config, options }, implementations as never);
  visitChart(copy, {
    state(state, node) {
      node.entry = [coverageMark({ state }), ...node.entry];
    },
    transition(transition, definition) {
      Object.assign(definition, { actions: [coverageMark({ transition }), ...definition.actions] });
    },
  });
  return copy;
}

/** A no-op action that carries a coverage mark. XState returns it among the machine's actions. */
function coverageMark(params: CoverageMark): XStateAction {
  return { type: COVERAGE_MARK, params };
}

/** The coverage mark that an action carries, if any. */
function coverageMarksOf({ type, params }: XStateAction): CoverageMark[] {
  return type === COVERAGE_MARK ? [params as CoverageMark] : [];
}

/** The result of one XState step. */
interface XStateStep {
  readonly after: AnyMachineSnapshot;
  /** False if a guard rejected the event, or the machine explicitly ignores it. */
  readonly isTaken: boolean;
  readonly outputs: readonly Output[];
  readonly marks: readonly CoverageMark[];
}

/** Runs a machine through XState, and collects its outputs and coverage marks. */
class PureMachine {
  /** The machine, instrumented with coverage marks. */
  readonly machine: AnyStateMachine;
  /** XState's original `matches`, used by `stateIn`. It returns false for unknown state names. */
  #matches!: AnyMachineSnapshot["matches"];
  #outputs: Output[] = [];
  #marks: CoverageMark[] = [];
  readonly #scope = actorScope((action) => {
    this.#outputs.push(...outputsOf(action));
    this.#marks.push(...coverageMarksOf(action));
  });

  constructor(machine: AnyStateMachine) {
    this.machine = instrumented(machine);
  }

  /** Enters the initial state. */
  enter(): XStateStep {
    const [after, actions] = initialTransition(this.machine);
    if (after.status === "error") throw after.error;
    this.#assertNoActors(after);
    this.#matches = after.matches;
    const outputs = actions.flatMap(outputsOf);
    const marks = actions.flatMap(coverageMarksOf);
    return { after, isTaken: true, outputs, marks };
  }

  /**
   * Computes the macrostep for an event.
   *
   * @throws Any error thrown by a guard or an action.
   * @throws {ModelError} for an event that no active state mentions.
   */
  step(state: AnyMachineSnapshot, event: AnyEventObject): XStateStep {
    const before = { ...state, matches: this.#matches };
    this.#outputs = [];
    this.#marks = [];
    const after = this.machine.transition(before, event, this.#scope);
    this.#assertNoActors(after);
    // XState returns the same snapshot for a step without effect and for no step at all.
    const isTaken = after !== before || before.can(event);
    if (!isTaken) this.#assertMentioned(before, event);
    return { after, isTaken, outputs: this.#outputs, marks: this.#marks };
  }

  #assertNoActors({ children }: AnyMachineSnapshot): void {
    if (Object.keys(children).length === 0) return;
    throw new ModelError(
      `Machine "${this.machine.id}" starts another actor: compose actors in a system instead`,
    );
  }

  #assertMentioned(snapshot: AnyMachineSnapshot, event: AnyEventObject): void {
    if (getNextTransitions(snapshot).some(({ eventType }) => matchesEventType(eventType, event))) {
      return;
    }
    throw new ModelError(
      `Machine "${this.machine.id}" in state ${
        JSON.stringify(snapshot.value)
      } has no transition for ` +
        `event "${event.type}": handle it, or ignore it explicitly with on: { "${event.type}": {} }`,
    );
  }
}

/** What XState needs to know of the actor that runs a machine. */
type ActorScope = Parameters<AnyStateMachine["transition"]>[2];

/**
 * An actor scope that collects actions and runs none. Reused: making one costs more than a step.
 */
function actorScope(tell: (action: XStateAction) => void): ActorScope {
  const reject = (): never => {
    throw new Error("a rule uses `self`, but no actor runs in a search");
  };
  const self = Object.assign(createEmptyActor(), { send: reject, getSnapshot: reject });
  return {
    self,
    system: self.system,
    id: "",
    sessionId: "",
    logger: () => {},
    defer: () => {},
    stopChild: () => {},
    emit: () => {},
    actionExecutor: tell,
  } as unknown as ActorScope;
}

/**
 * Checks that a system may send an event.
 *
 * @throws {TypeError} for XState's built-in events, such as the stop event, and for the wildcard.
 */
function assertModelEvent({ type }: AnyEventObject): void {
  if (type.startsWith("xstate.")) {
    throw new TypeError('names that begin with "xstate." are XState\'s own');
  }
  if (type === "*") throw new TypeError("it is a pattern, not an event");
}

// The local states of one machine, numbered.

/**
 * Interns local states. A state is a pair: its context, and everything else (the control state).
 */
class LocalStateTable {
  readonly #values: ValueTable;
  readonly #names: StateNames | undefined;
  readonly #controlStates = new Map<string, number>();
  /** XState reuses its list of active states until a state or the history changes. */
  readonly #byNodes = new Map<readonly AnyStateNode[], number>();
  readonly #pairs = new PairTable();
  readonly #states: AnyMachineSnapshot[] = [];

  /** @param values Interns the contexts. */
  constructor(values: ValueTable, names?: StateNames) {
    this.#values = values;
    this.#names = names;
  }

  get size(): number {
    return this.#states.length;
  }

  /** Looks up a local state by id. */
  at(id: number): AnyMachineSnapshot {
    return this.#states[id]!;
  }

  /** A local state with each variant of its context, beginning with `at(id)`. */
  variants(id: number): readonly AnyMachineSnapshot[] {
    const state = this.at(id);
    return this.#values.variants(this.#pairs.right(id))
      .map((context) => context === state.context ? state : { ...state, context });
  }

  /**
   * Returns the id of a local state, adding the state if it is new.
   *
   * @param number The number of the context in the value table.
   * @param make Builds a new state from the interned context.
   */
  intern(
    rest: StateWithoutContext,
    number: number,
    make: (context: object) => AnyMachineSnapshot,
  ): number {
    const control = this.#controlStateOf(rest);
    const id = this.#pairs.intern(control, number);
    if (id < this.#states.length) return id;
    if (rest.status === "active") this.#byNodes.set(rest._nodes, control);
    const state = make(this.#values.at(number) as object);
    this.#states.push(this.#names?.check(state) ?? state);
    return id;
  }

  #controlStateOf(rest: StateWithoutContext): number {
    const known = rest.status === "active" ? this.#byNodes.get(rest._nodes) : undefined;
    if (known !== undefined) return known;
    const key = keyWithoutContext(rest);
    const number = this.#controlStates.get(key) ?? this.#controlStates.size;
    this.#controlStates.set(key, number);
    return number;
  }
}

/** A local state without its context. */
type StateWithoutContext = Pick<
  AnyMachineSnapshot,
  "value" | "status" | "historyValue" | "output" | "error" | "_nodes"
>;

function keyWithoutContext(
  { value, status, historyValue, output, error, _nodes }: StateWithoutContext,
): string {
  // Sort the history: XState orders it by exit time, which no guard or action can observe.
  const history = Object.fromEntries(
    Object.entries(historyValue).map(([id, nodes]) => [id, nodes.map((node) => node.id).sort()]),
  );
  // XState offers an event to regions in the order of `value`, and tries `always` transitions in
  // the order in which the innermost states were entered. Both orders decide between conflicts.
  const eventless = _nodes.filter((node) =>
    Object.keys(node.states).length === 0 && hasAlways(node)
  );
  const orders = [JSON.stringify(value), eventless.map((node) => node.id)];
  // After some transitions to history states, XState's list of states lacks one that is in `value`.
  const active = _nodes.map((node) => node.id).sort();
  return [orders, active, status, history, output, error].map(keyOf).join();
}

/** Whether a state or one of its ancestors has an `always` transition. */
function hasAlways({ always, parent }: AnyStateNode): boolean {
  return always !== undefined || parent !== undefined && hasAlways(parent);
}

// Projections of a machine's local states by a pure function, as numbers.

/** Numbers the projections of local states, so that a rule depends only on the part it reads. */
class LocalStatePart implements VariablePart {
  readonly #states: LocalStateTable;
  readonly #of: (state: never) => unknown;
  readonly #all: ValueTable;
  readonly #numbers: number[] = [];
  /** The number in the value table of each part. */
  readonly #values: number[] = [];
  /** The number of each part, by its number in the value table. */
  readonly #known = new Map<number, number>();

  /** @param all Interns the projected values. */
  constructor(states: LocalStateTable, of: (state: never) => unknown, all: ValueTable) {
    this.#states = states;
    this.#of = of;
    this.#all = all;
  }

  of(id: number): number {
    const known = this.#numbers[id];
    return known === undefined ? this.#learn(id) : known;
  }

  /** Looks up a projected value by number. */
  value(number: number): unknown {
    return this.#all.at(this.#values[number]!);
  }

  /** The variants of the projection of a local state. */
  variants(id: number): readonly unknown[] {
    return this.#all.variants(this.#values[this.of(id)]!);
  }

  /** Whether a local state was projected, and its projection has several variants. */
  hasVariants(id: number): boolean {
    return this.#numbers[id] !== undefined && this.variants(id).length > 1;
  }

  /** Repeats each projection on all variants of its state. */
  checkFieldOrder(machine: string): void {
    this.#numbers.forEach((number, id) => {
      const states = number === undefined ? [] : this.#states.variants(id);
      if (states.length < 2) return;
      assertSameInEveryOrder(
        () => `A part of machine "${machine}"`,
        (pick) => this.#all.record(this.#of(pick(states) as never)),
      );
    });
  }

  #learn(id: number): number {
    const value = this.#all.record(this.#of(this.#states.at(id) as never));
    let number = this.#known.get(value);
    if (number === undefined) {
      number = this.#values.length;
      this.#values.push(value);
      this.#known.set(value, number);
    }
    while (this.#numbers.length < id) this.#numbers.push(undefined as never);
    this.#numbers[id] = number;
    return number;
  }
}

/**
 * Numbers local states by their reply to one event: whether they reject it, and their outputs and
 * coverage marks. All states that the event changes get 0. A move that needs only the reply is
 * computed once for all states with the same reply.
 */
export class ReplyPart implements VariablePart {
  readonly #answer: (state: number) => MachineTransition;
  readonly #all: ValueTable;
  readonly #numbers: number[] = [];
  /** The number of each reply, from 1, by its number in the value table. */
  readonly #known = new Map<number, number>();
  /** For each reply number, the first state that gave that reply. */
  readonly #states: (number | undefined)[] = [undefined];

  /** @param all Interns the replies. */
  constructor(answer: (state: number) => MachineTransition, all: ValueTable) {
    this.#answer = answer;
    this.#all = all;
  }

  of(id: number): number {
    const known = this.#numbers[id];
    return known === undefined ? this.#learn(id) : known;
  }

  /** A state that gives this reply without changing; undefined if the event changes the state. */
  stateWith(number: number): number | undefined {
    return this.#states[number];
  }

  #learn(id: number): number {
    const { next, outputs, marks } = this.#answer(id);
    let number: number | undefined = 0;
    if (next === id || next === REFUSED) {
      const said = this.#all.of([next === REFUSED, outputs, marks]);
      number = this.#known.get(said);
      if (number === undefined) {
        number = this.#states.length;
        this.#states.push(id);
        this.#known.set(said, number);
      }
    }
    while (this.#numbers.length < id) this.#numbers.push(undefined as never);
    this.#numbers[id] = number;
    return number;
  }
}

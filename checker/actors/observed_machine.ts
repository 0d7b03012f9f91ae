/**
 * An instrumented copy of a user's machine, which reports the states entered, the transitions
 * taken, and the rule being run. XState still executes the machine.
 *
 * @module
 */
import { and, type AnyStateMachine, type AnyStateNode } from "xstate";
import { type CoverageMark, stateName, visitChart } from "../chart_parts.ts";
import { type Assignment, Choices } from "./enqueued_actions.ts";
import { awaitClockTick, clockTime, underOtherLuck, watchedFunction } from "./impurity.ts";
import type { Environment } from "./specification.ts";
import { inPlaceText, noActors, type Place, StepRecord, unstableText } from "./step_record.ts";
import type { Context } from "./tracked_context.ts";
import {
  bringsUnknown,
  holdsUnknown,
  isComputedFromUnknown,
  UNKNOWN,
  unknownUses,
  watched,
  watchedIfUnknown,
} from "./unknown.ts";
import { displayed, isScalar } from "./value_text.ts";

/** A guard or an action in any of its forms, or a part of XState that has no public type. */
// deno-lint-ignore no-explicit-any
export type Untyped = any;

/** This many initial calls of each rule are checked for mutation and for unstable results. */
const REPEATED_CALLS = 16;

/** The first call of a rule is repeated this many times to detect hidden randomness. */
const FIRST_CALLS = 64;

const ENQUEUE = "xstate.enqueueActions";

/** The receiver of an instrumented machine's reports. */
export interface Observer {
  readonly environment: Environment;
  /** The current step; undefined while a property calls `can`. */
  readonly record: StepRecord | undefined;
  /** The custom actions that were not run, by name. */
  readonly skippedActions: Set<string | undefined>;
  /** The rules that branch on the unknown value, and for which only one branch was followed. */
  readonly blindRules: Set<string>;
  /** True once any context has held the unknown value. */
  keepsUnknown: boolean;
  /** Tracks the regions that `stateIn` reads from a snapshot. */
  readonly regions?: { watched(snapshot: unknown): unknown };
}

/** A user's machine and its instrumented copy. */
export class ObservedMachine {
  readonly copy: AnyStateMachine;
  /** The states entered and the transitions taken so far. */
  readonly marks = new Set<CoverageMark>();
  /** True once a rule has read the machine's input and found it undefined. */
  missesInput = false;
  readonly #observer: Observer;
  /**
   * The assignments already repeated `FIRST_CALLS` times. Keyed by location and fields, because
   * `enqueue.assign` creates a new object on each call.
   */
  readonly #assigning = new Set<string>();

  constructor(readonly original: AnyStateMachine, readonly name: string, observer: Observer) {
    this.#observer = observer;
    const { actions, guards, delays } = original.implementations;
    // Copy with `provide`, so that the user's own version of XState runs the copy.
    this.copy = original.provide({
      actions: mapValues(actions, (action) => this.#builtIn(action)),
      guards: mapValues(guards, (guard, name) => this.#guard(guard, name)),
      delays: mapValues(delays, knownDelay),
    });
    const { config, root } = this.copy;
    if (typeof config.context === "function") {
      const context = (args: Untyped) => config.context(this.#watchInput({ ...args }));
      this.copy.config = { ...config, context: this.#assigner(context) };
    }
    if (Object.keys(root.states).length > 0) this.#observeState(stateName(root), root);
    visitChart(this.copy, {
      state: (state, node) => this.#observeState(state, node, { state }),
      transition: (transition, definition) => this.#observeTransition(transition, definition),
      ignoring: (transition, definition) => this.#observeGuard(transition, definition),
    });
    // The actions and guards of the first step can read the input from the initial event.
    root.entry.unshift(changed({}, {
      resolve: (_: unknown, snapshot: unknown, { event }: Untyped) => {
        if (event.type === "xstate.init") this.#watchInput(event);
        return [snapshot];
      },
    }));
  }

  /** Sets `missesInput` when an undefined `input` is read from the holder. */
  #watchInput(holder: { input?: unknown }): object {
    if (holder.input !== undefined) return holder;
    const get = () => void (this.missesInput = true);
    return Object.defineProperty(holder, "input", { get, enumerable: false });
  }

  get #record(): StepRecord {
    return this.#observer.record!;
  }

  #place(state: string, rule: string): Place {
    return { machine: this.name, rule, ...state !== this.copy.id && { state } };
  }

  #observeState(state: string, node: AnyStateNode, mark?: CoverageMark): void {
    const place = this.#place(
      state,
      node.type === "final" ? "its output" : node.invoke.length > 0 ? "its invoke" : "its entry",
    );
    const missing = [node.config.invoke ?? []].flat()
      .find(({ src }) => this.#isMissing(src));
    for (const one of node.invoke) one.input = this.#blurring(one.input);
    node.output = this.#blurring(node.output);
    const isSeen = (then: () => void) => builtIn(() => void then());
    node.entry = [
      ...this.#actions(node.entry, state, "on entry"),
      isSeen(() => {
        if (mark) this.marks.add(mark);
        this.#record.enter(place);
        if (missing) this.#record.refuse(needs(`${missing.src}`));
      }),
    ];
    node.exit = this.#actions(node.exit, state, "on exit");
    Object.assign(node.initial, {
      actions: this.#actions(node.initial.actions, state, "on entry"),
    });
  }

  #observeTransition(transition: string, definition: Untyped): void {
    const { source, actions } = definition;
    const [state, mark] = [stateName(source), { transition }];
    definition.actions = [
      builtIn(() => {
        this.#record.isNew ||= !this.marks.has(mark);
        return void this.marks.add(mark);
      }),
      ...this.#actions(actions, state, `of ${transition}`),
    ];
    this.#observeGuard(transition, definition);
  }

  #observeGuard(transition: string, definition: Untyped): void {
    const { source, guard, target } = definition;
    if (guard === undefined) return;
    const state = stateName(source);
    const place = this.#place(state, `the guard of ${transition}`);
    const name = target ? `guard to ${target.map(stateName).join(", ")}` : `guard in ${state}`;
    const enter = () => (this.#observer.record?.enter(place), true);
    definition.guard = and([enter, this.#guard(guard, name)]);
  }

  /** Instruments a list of actions so that each records its location before it runs. */
  #actions(actions: readonly Untyped[], state: string, where: string): Untyped[] {
    return actions.map((action) => {
      const name = nameOf(action);
      const isAfter = action.event?.type?.startsWith("xstate.after");
      const kind = isAfter
        ? "delay"
        : action.resolve
        ? action.type.replace("xstate.", "")
        : "action";
      const place = this.#place(state, `${name ? `action "${name}"` : `the ${kind}`} ${where}`);
      const prepared = this.#builtIn(action);
      const check = builtIn(() => void this.#record.assertUnchanged(place));
      const isPlain = this.#isPlain(action) || codeOf(this.original, action)?.type === ENQUEUE;
      let calls = 0;
      return builtIn(() => {
        this.#record.enter(place);
        if (!this.#isRun(action)) return undefined;
        const isChecked = calls++ < REPEATED_CALLS;
        if (isChecked) this.#record.calls = undefined;
        if (!isPlain) this.#record.noteOtherRule();
        return isChecked ? [prepared, check] : [prepared];
      });
    });
  }

  /** Whether an action is an `assign`, or a `raise` or `cancel` with constant arguments. */
  #isPlain(action: Untyped): boolean {
    const { delays } = this.original.implementations;
    const { type, event, id, sendId, delay } = codeOf(this.original, action) ?? action;
    const parts = [event, id, sendId, delay, delays[delay]];
    return /^xstate\.(assign|raise|cancel)$/.test(type) &&
      parts.every((part) => typeof part !== "function");
  }

  /** Whether to run an action. Custom actions have side effects, so they run only on request. */
  #isRun(action: Untyped): boolean {
    const [name, code] = [nameOf(action), codeOf(this.original, action)];
    if (code?.resolve && this.#isMissing(code.src)) this.#record.refuse(needs(code.src));
    if (code?.resolve) return code.type !== "xstate.log";
    const { environment: { runActions }, skippedActions } = this.#observer;
    if (code && (runActions === true || runActions && runActions.includes(name!))) return true;
    skippedActions.add(name);
    return false;
  }

  #builtIn(action: Untyped): Untyped {
    if (!action?.resolve) return this.#withParams(action);
    if (action.type === "xstate.assign") return this.#assign(action);
    if (action.type === ENQUEUE) return this.#enqueueActions(action);
    return changed(action, {
      delay: knownDelay(action.delay),
      input: this.#blurring(action.input),
      event: this.#blurring(action.event, (event) => {
        if (action.type !== "xstate.emit") this.#noteBlind(this.#record.place);
        return event;
      }),
    });
  }

  #enqueueActions(action: Untyped): Untyped {
    const choices = new Choices();
    const collect = (args: Untyped, ...rest: unknown[]) => {
      // `check` reads the snapshot, so the rule tree cannot repeat this step without XState.
      const check = (guard: unknown) => (this.#record.noteOtherRule(), args.check(guard));
      return action.collect({ ...args, check }, ...rest);
    };
    const resolve = (scope: unknown, snapshot: unknown, args: Untyped, params: unknown) => {
      const record = this.#record;
      const [seen, place] = [unknownUses.seen, record.place];
      const watched = this.#observer.regions?.watched(snapshot) ?? snapshot;
      const run = (...both: unknown[]) => action.resolve(scope, watched, ...both, { collect })[2];
      const actions: Untyped[] = this.#runAndWatch(run, args, params);
      if (unknownUses.seen > seen) this.#noteBlind(place);
      const { answer, assignments } = choices.of(actions);
      record.hasOtherRules = true;
      if (this.#mayReadUnknown(args, params)) record.calls = undefined;
      record.noteCall(action, answer, (context) => {
        return choices.of(enqueuedWithoutActors(action, context, args.event, params)).answer;
      });
      const prepared = actions.flatMap((one, i) => {
        if (assignments[i]) return this.#assign(one, assignments[i]);
        // A choice identifies actions by name, so a step with an unnamed action cannot be cached.
        if (typeof one !== "string") record.calls = undefined;
        if (!this.#isRun(one)) return [];
        if (!this.#isPlain(one)) record.calls = undefined;
        return this.#builtIn(one);
      });
      return [snapshot, undefined, prepared];
    };
    return changed(action, { resolve });
  }

  #isMissing(src: unknown): boolean {
    return typeof src === "string" && !this.original.implementations.actors[src];
  }

  #withParams(rule: Untyped): Untyped {
    return rule?.params ? { ...rule, params: this.#blurring(rule.params) } : rule;
  }

  /**
   * Wraps a function that computes params, input, output or an event. A result derived from the
   * unknown value is passed through `blur`, which by default makes it unknown too.
   */
  #blurring(rule: Untyped, blur = blurred): Untyped {
    if (typeof rule !== "function") return rule;
    return (args: Untyped, params: unknown) => {
      const before = { ...unknownUses };
      this.#observer.record?.noteOtherRule();
      const value = this.#runAndWatch(rule, args, params);
      return isComputedFromUnknown(value, before) ? blur(value) : value;
    };
  }

  /** Runs a rule, and counts its reads of the unknown value even if the rule throws. */
  #runAndWatch(rule: Untyped, args: Untyped, params: unknown): Untyped {
    try {
      return rule(args, params);
    } finally {
      this.#watchedRun(rule, args, params);
    }
  }

  /**
   * Reruns a rule on proxies to detect reads of the unknown value, which `===` and `if` do not
   * reveal.
   */
  #watchedRun(rule: Untyped, args: Untyped, params: unknown): Untyped {
    if (!this.#mayReadUnknown(args, params)) return undefined;
    try {
      return rule(watchedArguments(args), watchedIfUnknown(params));
    } catch {
      return undefined; // Such as `structuredClone`, which rejects proxies.
    }
  }

  #noteBlind({ machine, state = machine, rule }: Place): void {
    this.#observer.blindRules.add(rule.includes("-->") ? rule : `${rule} of ${state}`);
  }

  #mayReadUnknown({ event }: Untyped, params?: unknown): boolean {
    return this.#observer.keepsUnknown || bringsUnknown(event) || bringsUnknown(params);
  }

  #assign(action: Untyped, known?: Assignment): Untyped {
    const assigner = this.#assigner(action.assignment, known);
    const resolve = (scope: unknown, before: Untyped, args: unknown, params: unknown) => {
      const { tracked } = this.#record;
      let assigned: Context = {};
      const assignment = (...args: unknown[]) => {
        assigned = assigner(...args);
        if (tracked) tracked.isCopying = true;
        return assigned;
      };
      const result = action.resolve(scope, before, args, params, { assignment });
      if (tracked) tracked.isCopying = false;
      tracked?.carryOver(before.context, assigned, result[0].context);
      return result;
    };
    return changed(action, { resolve });
  }

  /**
   * Wraps an assignment in a function that rejects it unless it is a pure function of its
   * arguments.
   */
  #assigner(
    assignment: Untyped,
    known: Assignment = { rule: assignment, calls: 0 },
  ): (...args: Untyped[]) => Context {
    return (...args) => {
      const record = this.#record;
      const effects = () => record.spawned + record.delivered.length;
      const [before, place, seen] = [effects(), record.place, unknownUses.seen];
      const run = () => assignedBy(assignment, args);
      const wasImpure = record.impurity !== undefined;
      let assigned: Context;
      try {
        assigned = run();
      } catch (error) {
        // The error may come from a comparison with the unknown value.
        this.#watchedRun((...both: unknown[]) => assignedBy(assignment, both), args[0], args[1]);
        throw error;
      }
      record.place = place;
      for (const field in assigned) record.writers.set(field, place);
      // // An earlier rule was impure, and may be spawning this actor. The error must name that
      // rule.
      if (wasImpure) return assigned;
      const isRepeatable = effects() === before;
      if (record.impurity) {
        const fields = isRepeatable ? fieldsThatDependOnLuck(run) : [];
        record.assertPure(fields.length > 0 ? fields : Object.keys(assigned));
      }
      const isChecked = isRepeatable && known.calls++ < REPEATED_CALLS;
      if (isChecked || !isRepeatable || this.#mayReadUnknown(args[0], args[1])) {
        record.calls = undefined;
      } else record.noteCall(known, 0, withoutActors(known, args));
      if (isChecked) {
        const where = `${place.state} ${place.rule} ${Object.keys(assigned)}`;
        this.#assertStable(run, assigned, args[0].context, !this.#assigning.has(where));
        this.#assigning.add(where);
      }
      const readsUnknown = unknownUses.seen > seen;
      if (isRepeatable) this.#blurDecided(assignment, args, assigned);
      if (isRepeatable && this.#mayHaveBranched(assignment, args, assigned)) this.#noteBlind(place);
      if (holdsUnknown(assigned)) record.assignsUnknown = this.#observer.keepsUnknown = true;
      else if (readsUnknown && isRepeatable) this.#noteBlind(place);
      return assigned;
    };
  }

  /** Sets to unknown each assigned field that depends on the unknown value. */
  #blurDecided(assignment: Untyped, [args, params]: Untyped[], assigned: Context): void {
    const { context = {} } = args;
    const run = (first: object, second: unknown) => {
      const isCopy = typeof assignment === "function" && hasAllFields(assigned, context);
      return assignedBy(assignment, [isCopy ? { ...first, context } : first, second]);
    };
    const again = this.#watchedRun(run, args, params);
    for (const field in again) if (again[field] === UNKNOWN) assigned[field] = UNKNOWN;
  }

  /**
   * Whether an assignment read the unknown value and still produced a known field. Such a field may
   * come from one branch of an `if`, which cannot be observed.
   */
  #mayHaveBranched(assignment: Untyped, [args, params]: Untyped[], assigned: Context): boolean {
    if (!this.#mayReadUnknown(args, params)) return false;
    const rules = Object.keys(assigned).filter((field) => assigned[field] !== UNKNOWN)
      .map((field) => typeof assignment === "function" ? assignment : assignment[field]);
    const { seen } = unknownUses;
    for (const rule of new Set(rules)) {
      if (typeof rule === "function") this.#watchedRun(rule, args, params);
    }
    return unknownUses.seen > seen;
  }

  /** Reruns an assignment, and checks that it returns the same result and mutates nothing. */
  #assertStable(
    run: () => Context,
    assigned: Context,
    context: Context = {},
    isFirst: boolean,
  ): void {
    const texts = () => mapValues(storedValues(context), displayed);
    const before = texts();
    const start = clockTime();
    let unstable = differing(assigned, run());
    for (let calls = 1; isFirst && calls < FIRST_CALLS && unstable.length === 0; calls++) {
      if (calls === FIRST_CALLS - 1) awaitClockTick(start);
      unstable = differing(assigned, run());
    }
    const [changed] = differing(before, texts());
    if (changed) this.#record.refuse(inPlaceText(`context.${changed}`));
    this.#record.assertPure();
    if (unstable.length > 0) this.#record.refuse(unstableText(unstable, this.#record.place));
  }

  readonly #guardNames = new Map<string, unknown[]>();

  /** Instruments a guard. If it reads the unknown value, true and false become separate moves. */
  #guard(guard: Untyped, label: string): Untyped {
    if (typeof guard !== "function") {
      if (nameOf(guard)! in this.original.implementations.guards) return this.#withParams(guard);
      return () => this.#record.refuse(needs(nameOf(guard)!));
    }
    if (guard.check) {
      return changed(guard, {
        guards: guard.guards?.map((one: Untyped) => this.#guard(one, label)),
      });
    }
    const namesakes = [...this.#guardNames.get(label) ?? [], guard];
    this.#guardNames.set(label, namesakes);
    const name = namesakes.length === 1 ? label : `${label} (${namesakes.length})`;
    let calls = 0;
    return ({ context, event }: Untyped, params: unknown) => {
      const { record } = this.#observer;
      const seen = unknownUses.seen;
      const plain = { context, event };
      const args = this.#mayReadUnknown(plain) ? watchedArguments(plain) : plain;
      const ask = () => Boolean(watchedFunction(guard)(args, watchedIfUnknown(params)));
      const before = calls < REPEATED_CALLS ? storedValues(context) : {};
      const answer = ask();
      if (record === undefined || record.impurity) return answer;
      if (unknownUses.seen > seen) {
        return record.guess(
          params === undefined ? name : `${name}(${displayed(params)})`,
          event.type,
        );
      }
      record.noteCall(guard, Number(answer), (context) => {
        return watchedFunction(guard)({ context, event }, params) ? 1 : 0;
      });
      if (calls < REPEATED_CALLS || args !== plain) record.calls = undefined;
      if (calls++ < REPEATED_CALLS) {
        record.assertUnchanged(record.place);
        const [changed] = differing(before, storedValues(context));
        if (changed) record.refuse(inPlaceText(`context.${changed}`));
        const again = Array.from({ length: calls === 1 ? FIRST_CALLS : 1 }, ask);
        if (again.includes(!answer)) record.refuse(unstableText([]));
      }
      if (!answer) record.refusedBy.push(name);
      return answer;
    };
  }
}

/**
 * Takes an impure step again, with an observed copy of its machine.
 *
 * @throws {ModelError} that names the rule and its context fields, if the step is impure again.
 */
export function rejectImpureRule(
  machine: AnyStateMachine,
  step: (copy: AnyStateMachine) => unknown,
): void {
  const record = new StepRecord(machine.id);
  const { copy } = new ObservedMachine(machine, machine.id, {
    record,
    environment: { runActions: false },
    skippedActions: new Set(),
    blindRules: new Set(),
    keepsUnknown: false,
  });
  record.listen(() => step(copy));
  record.assertPure();
}

/** Whether an action is custom (not built into XState) and has no `params` function. */
export function isSideEffect(machine: AnyStateMachine, action: Untyped): boolean {
  return !codeOf(machine, action)?.resolve && typeof action.params !== "function";
}

/** The implementation of an inline or named action, if there is one. */
function codeOf({ implementations }: AnyStateMachine, action: Untyped): Untyped {
  return typeof action === "function" ? action : implementations.actions[nameOf(action)!];
}

function needs(name: string): string {
  return `needs "${name}", which has no implementation: add one with machine.provide()`;
}

function watchedArguments(args: Untyped): Untyped {
  return { ...args, context: watched(args.context), event: watched(args.event) };
}

/** Binds an assignment to its event and params, so that it can run on any context. */
function withoutActors(
  assignment: Assignment,
  [{ event }, params]: Untyped[],
): (context: Context) => Context {
  const { standIn } = noActors;
  return (context) =>
    assignedBy(assignment.rule, [
      { context, event, spawn: standIn, self: standIn, system: standIn },
      params,
    ]);
}

/** The actions that an `enqueueActions` enqueues for a given context, computed without actors. */
function enqueuedWithoutActors(
  action: Untyped,
  context: Context,
  event: unknown,
  params: unknown,
): unknown[] {
  const { standIn } = noActors;
  const scope = { self: standIn, system: standIn };
  return action.resolve(scope, standIn, { context, event }, params, action)[2];
}

/** The fields that an assignment sets. A field computed from the unknown value is unknown. */
function assignedBy(assignment: Untyped, args: Untyped[]): Context {
  const call = (rule: Untyped) => {
    if (rule.length > 1 && args[1] === UNKNOWN) unknownUses.seen++;
    return watchedFunction(rule)(...args);
  };
  if (typeof assignment !== "function") {
    return mapValues(assignment, (rule) => {
      if (typeof rule !== "function") return rule;
      const { seen, converted } = unknownUses;
      const value = call(rule);
      const isDecided = unknownUses.seen > seen && isScalar(value);
      return isDecided || unknownUses.converted > converted ? blurred(value) : value;
    });
  }
  const { seen, converted } = unknownUses;
  const assigned = { ...call(assignment) };
  const isConverted = unknownUses.converted > converted;
  if (!isConverted && (unknownUses.seen === seen || holdsUnknown(assigned))) return assigned;
  const { context = {} } = args[0];
  const isCopy = hasAllFields(assigned, context);
  return mapValues(assigned, (value, field) => {
    if (isCopy && value === context[field]) return value;
    return isConverted || isScalar(value) ? blurred(value) : value;
  });
}

/** Whether `assigned` has every context field, which suggests a copy made with `...context`. */
function hasAllFields(assigned: Context, context: Context): boolean {
  return Object.keys(context).every((field) => field in assigned);
}

/** Replaces a value with the unknown value, unless it holds an actor, which keeps running. */
function blurred(value: unknown): unknown {
  return displayed(value).includes("Actor") ? value : UNKNOWN;
}

function fieldsThatDependOnLuck(run: () => Context): string[] {
  return differing(underOtherLuck("low", run), underOtherLuck("high", run));
}

/** The values of a context, read through descriptors so that tracking records no read. */
function storedValues(context: Context): Context {
  return mapValues(Object.getOwnPropertyDescriptors(context), ({ value }) => value);
}

function differing(one: Context, other: Context): string[] {
  return Object.keys({ ...one, ...other }).filter((field) =>
    one[field] !== other[field] && displayed(one[field]) !== displayed(other[field])
  );
}

/**
 * Maps an unknown delay to NaN, which has no order. XState would treat a non-number as no delay.
 */
function knownDelay(delay: Untyped): Untyped {
  if (typeof delay !== "function") return delay;
  return (...args: unknown[]) => {
    const length = delay(...args);
    return holdsUnknown(length) ? NaN : length;
  };
}

/** Creates an action that XState resolves immediately. The actions that `run` returns follow it. */
export function builtIn(run: () => Untyped[] | undefined): Untyped {
  return changed({}, { resolve: (_: unknown, snapshot: unknown) => [snapshot, undefined, run()] });
}

/** Copies a built-in XState action or guard (a function with fields), overriding some fields. */
export function changed(rule: object, fields: object): Untyped {
  return Object.assign(() => {}, rule, fields);
}

/** The name of an action or a guard; undefined if it is an inline function. */
export function nameOf(rule: Untyped): string | undefined {
  return typeof rule === "function" ? undefined : rule.type ?? rule;
}

function mapValues(record: object, map: (value: Untyped, name: string) => unknown): Untyped {
  const mapped: Untyped = { ...record };
  for (const name of Object.keys(mapped)) mapped[name] = map(mapped[name], name);
  return mapped;
}

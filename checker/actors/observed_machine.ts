/**
 * A copy of a user's machine that reports what it does: the states it enters, the transitions it
 * takes, and the rule at work. XState still decides all of that.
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

/** The first calls of each rule are made twice: one that counts in a variable outside shows it. */
const REPEATED_CALLS = 16;

/** The very first call is made so often: a coin that cannot be watched shows both sides. */
const FIRST_CALLS = 64;

const ENQUEUE = "xstate.enqueueActions";

/** What an observed machine reports to. */
export interface Observer {
  readonly environment: Environment;
  /** The step at hand; none while a property asks `can`. */
  readonly record: StepRecord | undefined;
  /** The custom actions that were not run, by name. */
  readonly skippedActions: Set<string | undefined>;
  /** The rules that choose by the unknown value, and of which only one choice was followed. */
  readonly blindRules: Set<string>;
  /** True once any context has held the unknown value. */
  keepsUnknown: boolean;
  /** Notes what `stateIn` reads of a snapshot. */
  readonly regions?: { watched(snapshot: unknown): unknown };
}

/** Source text by which a custom action shows that it is more than a side effect. */
const AFFECTS_ACTORS =
  /\.send\(|\bcontext(\.\w+|\[.*?\])+(\s*([-+*/]?=(?!=)|\+\+|--)|\.(push|add|set|delete|splice|pop|shift)\()/;

/** Source text by which a rule shows that it has several branches. */
const BRANCHES = /\b(if|switch)\s*\(|(?<!\?)\?(?![.?])|&&|[=!]==/;

/** One machine of the user's, and its copy. */
export class ObservedMachine {
  readonly copy: AnyStateMachine;
  /** What was entered and taken so far. */
  readonly marks = new Set<CoverageMark>();
  readonly #observer: Observer;
  /** The assignments so far, by place and fields: `enqueue.assign` makes a new one each time. */
  readonly #assigning = new Set<string>();

  constructor(readonly original: AnyStateMachine, readonly name: string, observer: Observer) {
    this.#observer = observer;
    const { actions, guards, delays } = original.implementations;
    // By `provide`, so that the copy is run by the user's own version of XState.
    this.copy = original.provide({
      actions: mapValues(actions, (action) => this.#builtIn(action)),
      guards: mapValues(guards, (guard, name) => this.#guard(guard, name)),
      delays: mapValues(delays, knownDelay),
    });
    const { config, root } = this.copy;
    if (typeof config.context === "function") {
      this.copy.config = { ...config, context: this.#assigner(config.context) };
    }
    if (Object.keys(root.states).length > 0) this.#observeState(stateName(root), root);
    visitChart(this.copy, {
      state: (state, node) => this.#observeState(state, node, { state }),
      transition: (transition, definition) => this.#observeTransition(transition, definition),
      ignoring: (transition, definition) => this.#observeGuard(transition, definition),
    });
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

  /** Each action behind one that says where it stands. */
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

  /** Whether an action is an assignment, or does the same whatever the context is. */
  #isPlain(action: Untyped): boolean {
    const { delays } = this.original.implementations;
    const { type, event, id, sendId, delay } = codeOf(this.original, action) ?? action;
    const parts = [event, id, sendId, delay, delays[delay]];
    return /^xstate\.(assign|raise|cancel)$/.test(type) &&
      parts.every((part) => typeof part !== "function");
  }

  /** Custom actions are side effects, such as a mail that is sent: they run only if asked to. */
  #isRun(action: Untyped): boolean {
    const [name, code] = [nameOf(action), codeOf(this.original, action)];
    if (code?.resolve && this.#isMissing(code.src)) this.#record.refuse(needs(code.src));
    if (code?.resolve) return code.type !== "xstate.log";
    const { environment: { runActions }, skippedActions } = this.#observer;
    if (code && (runActions === true || runActions && runActions.includes(name!))) return true;
    if (runActions === undefined && AFFECTS_ACTORS.test(`${code}`)) {
      this.#record.refuse(
        "seems to send an event or to change the context, and custom actions are not run. " +
          `Say whether to run it: runActions = ${name ? `["${name}"]` : "true"}, or false`,
      );
    }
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
      // It reads the snapshot, which only XState has.
      const check = (guard: unknown) => (this.#record.noteOtherRule(), args.check(guard));
      return action.collect({ ...args, check }, ...rest);
    };
    const resolve = (scope: unknown, snapshot: unknown, args: Untyped, params: unknown) => {
      const record = this.#record;
      const [seen, place] = [unknownUses.seen, record.place];
      const watched = this.#observer.regions?.watched(snapshot) ?? snapshot;
      const run = (...both: unknown[]) => action.resolve(scope, watched, ...both, { collect })[2];
      const actions: Untyped[] = run(args, params);
      this.#watchedRun(run, args, params);
      if (unknownUses.seen > seen) this.#noteBlind(place);
      const { answer, assignments } = choices.of(actions);
      record.hasOtherRules = true;
      if (this.#mayReadUnknown(args, params)) record.calls = undefined;
      record.noteCall(action, answer, (context) => {
        return choices.of(enqueuedWithoutActors(action, context, args.event, params)).answer;
      });
      const prepared = actions.flatMap((one, i) => {
        if (assignments[i]) return this.#assign(one, assignments[i]);
        // A choice tells actions apart by their names only.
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

  /** A function for params, an input or the like: what it computes from the unknown value is unknown. */
  #blurring(rule: Untyped, blur = blurred): Untyped {
    if (typeof rule !== "function") return rule;
    return (args: Untyped, params: unknown) => {
      const before = { ...unknownUses };
      this.#observer.record?.noteOtherRule();
      const value = rule(args, params);
      this.#watchedRun(rule, args, params);
      return isComputedFromUnknown(value, before) ? blur(value) : value;
    };
  }

  /** `===` and `if` do not ask the unknown value: only a run on watched data shows that it is read. */
  #watchedRun(rule: Untyped, args: Untyped, params: unknown): Untyped {
    if (!this.#mayReadUnknown(args, params)) return undefined;
    try {
      return rule(watchedArguments(args), watchedIfUnknown(params));
    } catch {
      return undefined; // Such as `structuredClone`, which takes no proxy.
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

  /** An assignment as one function, which refuses what is not a function of its arguments. */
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
      const assigned = run();
      record.place = place;
      for (const field in assigned) record.writers.set(field, place);
      // The fields are then those of the rule that was impure, which may be spawning this actor.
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

  /** Makes unknown the fields that an assignment has decided by the unknown value. */
  #blurDecided(assignment: Untyped, [args, params]: Untyped[], assigned: Context): void {
    const { context = {} } = args;
    const run = (first: object, second: unknown) => {
      const isCopy = typeof assignment === "function" && hasAllFields(assigned, context);
      return assignedBy(assignment, [isCopy ? { ...first, context } : first, second]);
    };
    const again = this.#watchedRun(run, args, params);
    for (const field in again) if (again[field] === UNKNOWN) assigned[field] = UNKNOWN;
  }

  /** Whether a rule with branches read the unknown value, and gave something that counts as known. */
  #mayHaveBranched(assignment: Untyped, [args, params]: Untyped[], assigned: Context): boolean {
    if (!this.#mayReadUnknown(args, params)) return false;
    const rules = Object.keys(assigned).filter((field) => assigned[field] !== UNKNOWN)
      .map((field) => typeof assignment === "function" ? assignment : assignment[field]);
    const { seen } = unknownUses;
    for (const rule of new Set(rules)) {
      if (typeof rule === "function" && BRANCHES.test(`${rule}`)) {
        this.#watchedRun(rule, args, params);
      }
    }
    return unknownUses.seen > seen;
  }

  /** Runs an assignment again, which must give the same and change nothing. */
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

  /** A guard that reads the unknown value has both answers: each is a move of its own. */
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
export function refuseImpureRule(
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

/** Whether an action is a custom one of which nothing is run, not even a function for `params`. */
export function isSideEffect(machine: AnyStateMachine, action: Untyped): boolean {
  const code = codeOf(machine, action);
  return !code?.resolve && typeof action.params !== "function" && !AFFECTS_ACTORS.test(`${code}`);
}

/** What a name stands for, if anything. */
function codeOf({ implementations }: AnyStateMachine, action: Untyped): Untyped {
  return typeof action === "function" ? action : implementations.actions[nameOf(action)!];
}

function needs(name: string): string {
  return `needs "${name}", which has no implementation: add one with machine.provide()`;
}

function watchedArguments(args: Untyped): Untyped {
  return { ...args, context: watched(args.context), event: watched(args.event) };
}

/** An assignment with its event and params, for any context. */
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

/** What an `enqueueActions` gives, for any context. */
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

/** The fields that an assignment sets. What is computed from the unknown value is unknown. */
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

/** A rule that returns `...context` reads each field only to copy it. */
function hasAllFields(assigned: Context, context: Context): boolean {
  return Object.keys(context).every((field) => field in assigned);
}

/** Actors are never forgotten: they go on running. */
function blurred(value: unknown): unknown {
  return displayed(value).includes("Actor") ? value : UNKNOWN;
}

function fieldsThatDependOnLuck(run: () => Context): string[] {
  return differing(underOtherLuck("low", run), underOtherLuck("high", run));
}

/** By descriptors, so that a tracked field does not count as read. */
function storedValues(context: Context): Context {
  return mapValues(Object.getOwnPropertyDescriptors(context), ({ value }) => value);
}

function differing(one: Context, other: Context): string[] {
  return Object.keys({ ...one, ...other }).filter((field) =>
    one[field] !== other[field] && displayed(one[field]) !== displayed(other[field])
  );
}

/** XState takes a delay that is no number for none at all. NaN is ordered with no other delay. */
function knownDelay(delay: Untyped): Untyped {
  if (typeof delay !== "function") return delay;
  return (...args: unknown[]) => {
    const length = delay(...args);
    return holdsUnknown(length) ? NaN : length;
  };
}

/** An action that XState runs at once, in its turn; the actions that it gives follow. */
export function builtIn(run: () => Untyped[] | undefined): Untyped {
  return changed({}, { resolve: (_: unknown, snapshot: unknown) => [snapshot, undefined, run()] });
}

/** XState's own actions and guards are functions with fields. */
export function changed(rule: object, fields: object): Untyped {
  return Object.assign(() => {}, rule, fields);
}

/** Undefined for a rule that is written inline. */
export function nameOf(rule: Untyped): string | undefined {
  return typeof rule === "function" ? undefined : rule.type ?? rule;
}

function mapValues(record: object, map: (value: Untyped, name: string) => unknown): Untyped {
  const mapped: Untyped = { ...record };
  for (const name of Object.keys(mapped)) mapped[name] = map(mapped[name], name);
  return mapped;
}

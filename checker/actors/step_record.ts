/**
 * The record of one step of a user's machine, and the error messages for rejected rules.
 *
 * @module
 */
import { ModelError } from "../model_error.ts";
import { listening } from "./impurity.ts";
import type { Context, TrackedContext } from "./tracked_context.ts";
import { unknownUses } from "./unknown.ts";

/** The location of a rule (a guard or an action) in a machine. */
export interface Place {
  readonly machine: string;
  readonly state?: string;
  /** A description of the rule, such as `action "add" of idle --go--> busy`. */
  readonly rule: string;
}

/** An impure call. */
export interface Impurity {
  /** A description of the call, such as `reads the clock (Date.now)`. */
  readonly sentence: string;
  readonly place: Place;
}

/** One call of a guard, an assignment, or the function of an `enqueueActions`. */
export interface RuleCall {
  /** The identity of the rule, shared by all its calls. */
  readonly rule: unknown;
  readonly place: Place;
  /** 1 for a true guard, the choice number for an `enqueueActions`, and otherwise 0. */
  readonly answer: number;
  /** How many variables the step had read at the time of the call. */
  readonly reads: number;
  /** Repeats the call with another context. Returns the answer, or the assigned fields. */
  again(context: Context): number | Context;
}

/** A throwing stand-in for `self`, `system` and `spawn` when a rule is called without XState. */
export const noActors: { uses: number; readonly standIn: unknown } = {
  uses: 0,
  standIn: new Proxy(() => {}, new Proxy({}, { get: rejectActors })),
};

function rejectActors(): never {
  noActors.uses++;
  throw new Error("it uses an actor of another step");
}

/** A step that runs more rules than this is treated as an infinite loop. */
const MAX_RULES = 10_000;

/** The observations made during one step of a machine. */
export class StepRecord {
  /** The location of the rule that is running. */
  place: Place;
  /** Why the machine cannot be explored. Kept here, because XState catches what a rule throws. */
  refusal: ModelError | undefined;
  /** The first impure call. */
  impurity: Impurity | undefined;
  /** Whether any actor had a transition for its event. */
  isTaken = false;
  /** The types of the events that actors were sent. */
  readonly delivered: string[] = [];
  /** How many actors were created. */
  spawned = 0;
  /** The guessed result of each guard that read the unknown value. */
  readonly guesses = new Map<string, boolean>();
  /** The guards that were false. */
  readonly refusedBy: string[] = [];
  /** The rule that last assigned each field. */
  readonly writers = new Map<string, Place>();
  /** Finds a field of the state before the step that has been changed in place. */
  changedField: (() => string | undefined) | undefined;
  /** Whether a transition was taken for the first time. */
  isNew = false;
  /** Whether the unknown value was assigned. */
  assignsUnknown = false;
  /** How many rules were run. */
  rules = 0;
  /** The rule calls so far, for a `RuleTree`. Undefined if the step must not be added to a tree. */
  calls: RuleCall[] | undefined = [];
  /** Whether the step ran a function that, unlike guards and assignments, is not rerun alone. */
  hasOtherRules = false;
  /** True for an endless step with guessed guards. The search assumes that no value causes it. */
  isDropped = false;
  #unknownUsesBefore = unknownUses.seen;
  readonly #firstTypes = new Map<string, string>();

  /** @param answers The results to use for the first guessed guards. Later guesses are true. */
  constructor(
    machine: string,
    readonly answers: readonly boolean[] = [],
    readonly tracked?: TrackedContext,
  ) {
    this.place = { machine, rule: "its context" };
  }

  /** Whether the running rule has read the unknown value. */
  get readsUnknown(): boolean {
    return unknownUses.seen > this.#unknownUsesBefore;
  }

  enter(place: Place): void {
    if (this.refusal) throw this.refusal;
    this.place = place;
    this.#unknownUsesBefore = unknownUses.seen;
    if (++this.rules <= MAX_RULES) return;
    this.assertPure();
    this.isDropped = this.guesses.size > 0;
    this.refuse(`is part of a step that never ends, or not within ${MAX_RULES} rules`);
  }

  /** Records a call of the rule that is running. */
  noteCall(rule: unknown, answer: number, again: RuleCall["again"]): void {
    const reads = this.tracked?.reads.size ?? 0;
    this.calls?.push({ rule, place: this.place, answer, reads, again });
  }

  /** Records a function that only XState can call, such as a `params` function. */
  noteOtherRule(): void {
    this.hasOtherRules = true;
    this.calls = undefined;
  }

  refuse(what: string, { machine, state, rule }: Place = this.place): never {
    const where = state === undefined || state === machine ? "" : `, state "${state}"`;
    throw this.refusal ??= new ModelError(`Machine "${machine}"${where}: ${rule} ${what}`);
  }

  /** Runs a step, and notes its first impure call. */
  listen(step: () => unknown): void {
    listening((sentence, real) => {
      this.impurity ??= { sentence, place: this.place };
      return real();
    }, step);
  }

  /**
   * Rejects the machine if an impure function was called. The error names the context `fields`, by
   * default those that the impure rule assigned.
   */
  assertPure(fields?: readonly string[]): void {
    const { impurity, writers } = this;
    if (!impurity) return;
    fields ??= [...writers.keys()].filter((field) => writers.get(field) === impurity.place);
    this.rejectImpurity(impurity, fields);
  }

  rejectImpurity({ sentence, place }: Impurity, fields: readonly string[] = []): never {
    this.refuse(`${sentence}${forFields(fields)}. ${purityAdvice(place)}`, place);
  }

  /** Rejects the machine if the step mutated its source state. */
  assertUnchanged(place: Place): void {
    const field = this.changedField?.();
    if (field) this.refuse(inPlaceText(field), place);
  }

  /** Guesses a guard's result. The guess is fixed within a step for each event type. */
  guess(name: string, type: string): boolean {
    if (!this.#firstTypes.has(name)) this.#firstTypes.set(name, type);
    const guard = this.#firstTypes.get(name) === type ? name : `${name} on ${type}`;
    if (!this.guesses.has(guard)) this.guesses.set(guard, this.answers[this.guesses.size] ?? true);
    return this.guesses.get(guard)!;
  }
}

/** Advice for fixing an impure rule, or an initial context, which `provide` cannot replace. */
function purityAdvice(place?: Place): string {
  return place?.rule === "its context"
    ? 'Let "input" bring the value, or explore a copy with a fixed context: ' +
      "createMachine({ ...machine.config, context }, machine.implementations)"
    : "Let an event bring the value, or replace the rule by its name with machine.provide()";
}

/** The error text for a rule that mutates the state. */
export function inPlaceText(field: string): string {
  return `changes ${field} in place: assign a changed copy instead`;
}

function forFields(fields: readonly string[]): string {
  return fields.length === 0 ? "" : ` for ${fields.map((field) => `context.${field}`).join(", ")}`;
}

/** The error text for a rule whose result is not a function of its arguments. */
export function unstableText(fields: readonly string[], place?: Place): string {
  return `gives two results${
    forFields(fields)
  } when asked twice: it reads the clock, draws at random, counts in a ` +
    `variable outside, or changes its arguments in place. ${purityAdvice(place)}`;
}

/**
 * What is seen of one step of a user's machine, and the words in which a rule is refused.
 *
 * @module
 */
import { ModelError } from "../model_error.ts";
import { listening } from "./impurity.ts";
import type { Context, TrackedContext } from "./tracked_context.ts";

/** Where a rule stands. */
export interface Place {
  readonly machine: string;
  readonly state?: string;
  /** Such as `action "add" of idle --go--> busy`. */
  readonly rule: string;
}

/** An impure call. */
export interface Impurity {
  /** Such as `reads the clock (Date.now)`. */
  readonly sentence: string;
  readonly place: Place;
}

/** One call of a guard, an assignment, or the function of an `enqueueActions`. */
export interface RuleCall {
  /** The same for all calls of one rule. */
  readonly rule: unknown;
  readonly place: Place;
  /** 1 for a guard that was true; the number of what was enqueued; else 0. */
  readonly answer: number;
  /** How many variables the step had read by then. */
  readonly reads: number;
  /** Makes the same call with another context: gives the answer, or the fields that are assigned. */
  again(context: Context): number | Context;
}

/** In such a call, stands for `self`, `system` and `spawn`, which only XState can give. */
export const noActors: { uses: number; readonly standIn: unknown } = {
  uses: 0,
  standIn: new Proxy(() => {}, new Proxy({}, { get: refuseActors })),
};

function refuseActors(): never {
  noActors.uses++;
  throw new Error("it uses an actor of another step");
}

/** Rules in one step beyond which it is taken to go round in circles. */
const MAX_RULES = 10_000;

/** What is seen of one step. */
export class StepRecord {
  /** The rule at work. */
  place: Place;
  /** Why the machine cannot be explored. Kept here, because XState catches what a rule throws. */
  refusal: ModelError | undefined;
  /** The first impure call. */
  impurity: Impurity | undefined;
  /** Whether any actor had a transition for its event. */
  isTaken = false;
  /** The types of the events that actors were sent. */
  readonly delivered: string[] = [];
  /** How many actors were made. */
  spawned = 0;
  /** The answer that was assumed of each guard that read the unknown value. */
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
  /** The calls so far. Absent once there is more to the step than their results. */
  calls: RuleCall[] | undefined = [];
  /** Whether a function has run that is not asked twice by itself, as guards and assignments are. */
  hasOtherRules = false;
  readonly #firstTypes = new Map<string, string>();

  /** @param answers The first guesses; later ones are true. */
  constructor(
    machine: string,
    readonly answers: readonly boolean[] = [],
    readonly tracked?: TrackedContext,
  ) {
    this.place = { machine, rule: "its context" };
  }

  enter(place: Place): void {
    if (this.refusal) throw this.refusal;
    this.place = place;
    if (++this.rules <= MAX_RULES) return;
    this.assertPure();
    const advice = this.guesses.size > 0 ? ", with a guard on an unknown value: offer values" : "";
    this.refuse(`is part of a step that never ends, or not within ${MAX_RULES} rules${advice}`);
  }

  /** Notes a call of the rule at work. */
  noteCall(rule: unknown, answer: number, again: RuleCall["again"]): void {
    const reads = this.tracked?.reads.size ?? 0;
    this.calls?.push({ rule, place: this.place, answer, reads, again });
  }

  /** Notes a function that only XState can call, such as one for `params`. */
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

  /** Refuses the machine if an impure function was called. Default: all fields of that action. */
  assertPure(fields?: readonly string[]): void {
    const { impurity, writers } = this;
    if (!impurity) return;
    fields ??= [...writers.keys()].filter((field) => writers.get(field) === impurity.place);
    this.refuseImpurity(impurity, fields);
  }

  refuseImpurity({ sentence, place }: Impurity, fields: readonly string[] = []): never {
    this.refuse(`${sentence}${forFields(fields)}. ${purityAdvice(place)}`, place);
  }

  /** Refuses the machine if the state before the step is not what it was. */
  assertUnchanged(place: Place): void {
    const field = this.changedField?.();
    if (field) this.refuse(inPlaceText(field), place);
  }

  /** A guard keeps its answer within a step, unless it is asked about another event. */
  guess(name: string, type: string): boolean {
    if (!this.#firstTypes.has(name)) this.#firstTypes.set(name, type);
    const guard = this.#firstTypes.get(name) === type ? name : `${name} on ${type}`;
    if (!this.guesses.has(guard)) this.guesses.set(guard, this.answers[this.guesses.size] ?? true);
    return this.guesses.get(guard)!;
  }
}

/** `provide` replaces only rules that have a name, and never the first context. */
function purityAdvice(place?: Place): string {
  return place?.rule === "its context"
    ? 'Let "input" bring the value, or explore a copy with a fixed context: ' +
      "createMachine({ ...machine.config, context }, machine.implementations)"
    : "Let an event bring the value, or replace the rule by its name with machine.provide()";
}

/** Why a rule is refused that changes the state which it was given. */
export function inPlaceText(field: string): string {
  return `changes ${field} in place: assign a changed copy instead`;
}

function forFields(fields: readonly string[]): string {
  return fields.length === 0 ? "" : ` for ${fields.map((field) => `context.${field}`).join(", ")}`;
}

/** Why a rule is refused whose result is not a function of its arguments. */
export function unstableText(fields: readonly string[], place?: Place): string {
  return `gives two results${
    forFields(fields)
  } when asked twice: it reads the clock, draws at random, counts in a ` +
    `variable outside, or changes its arguments in place. ${purityAdvice(place)}`;
}

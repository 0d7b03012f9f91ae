/**
 * Temporal properties, which say that a goal is eventually reached, and fairness assumptions.
 *
 * @module
 */
import { ModelError } from "../system/model_error.ts";
import type { StatePredicate } from "../system/properties.ts";
import type { Move } from "../system/system.ts";

/** A goal that every fair behaviour must reach once the goal is triggered. */
export interface LivenessProperty {
  /** The name of the property. */
  readonly name: string;
  /** What triggers the goal: the initial state only, or any state that meets this predicate. */
  readonly from: "start" | StatePredicate;
  /** The condition that must hold when the property is triggered, or later. */
  readonly goal: StatePredicate;
  /** True if the goal must eventually hold for ever. By default, holding once is enough. */
  readonly stays?: boolean;
}

/** Whenever `from` is true, `goal` is true then or later. In TLA+: `from ~> goal`. */
export function leadsTo(
  name: string,
  from: StatePredicate,
  goal: StatePredicate,
): LivenessProperty {
  return { name, from, goal };
}

/** At some time `goal` is true. In TLA+: `<>goal`. */
export function eventually(name: string, goal: StatePredicate): LivenessProperty {
  return { name, from: "start", goal };
}

/** From some time on `goal` is true for ever. In TLA+: `<>[]goal`. */
export function eventuallyAlways(name: string, goal: StatePredicate): LivenessProperty {
  return { name, from: "start", goal, stays: true };
}

/** `goal` is true infinitely often. In TLA+: `[]<>goal`. */
export function alwaysEventually(name: string, goal: StatePredicate): LivenessProperty {
  return { name, from: () => true, goal };
}

// Fairness: assumptions that certain actions are not postponed for ever.

/**
 * A set of moves that count as one action for fairness. Given as a move name, a pattern in which
 * `*` matches any characters, a list of names and patterns, or a predicate on moves.
 *
 * Message deliveries and faults are moves too. A pattern that matches a fault assumes that the
 * fault happens; use `({ fault }) => !fault` to exclude faults.
 */
export type FairAction = string | readonly string[] | ((move: Move) => boolean);

/** The assumption that an action is taken when it could be. */
export interface Fairness {
  /** Weak: taken if it is continuously enabled. Strong: taken if it is enabled infinitely often. */
  readonly strength: "weak" | "strong";
  /** The moves that the assumption applies to. */
  readonly action: FairAction;
  /** True if each matching move is fair separately, false if they form one action. */
  readonly each: boolean;
}

/**
 * Weak fairness, `WF_v(A)` in TLA+: an action that stays enabled is taken infinitely often. Only
 * steps that change the state enable or take an action.
 */
export function weak(action: FairAction): Fairness {
  return { strength: "weak", action, each: false };
}

/** Weak fairness of each matching move separately. */
export function weakEach(action: FairAction): Fairness {
  return { strength: "weak", action, each: true };
}

/**
 * Strong fairness, `SF_v(A)` in TLA+: an action enabled infinitely often is taken infinitely often.
 */
export function strong(action: FairAction): Fairness {
  return { strength: "strong", action, each: false };
}

/** Strong fairness of each matching move separately. */
export function strongEach(action: FairAction): Fairness {
  return { strength: "strong", action, each: true };
}

/** A fairness assumption over the numbers of moves. */
export interface FairnessConstraint {
  readonly strength: Fairness["strength"];
  /** The assumption in words. */
  readonly name: string;
  readonly moves: ReadonlySet<number>;
}

/** Resolves a fairness assumption to constraints on known moves; none if no move matches. */
export function constraintsOf(
  { strength, action, each }: Fairness,
  moves: Move[],
): FairnessConstraint[] {
  const fits = moveMatcher(action);
  const numbers = moves.flatMap((move, number) => fits(move) ? [number] : []);
  const constraint = (name: string, moves: number[]) => ({
    strength,
    name: `${strength} fairness of ${name}`,
    moves: new Set(moves),
  });
  if (each) return numbers.map((number) => constraint(moves[number]!.name, [number]));
  return numbers.length > 0 ? [constraint(actionText(action), numbers)] : [];
}

/** @throws {ModelError} for an action without a move: a misspelt name would assume nothing. */
export function assertHasMoves({ action }: Fairness, moves: Move[]): void {
  const fits = moveMatcher(action);
  if (moves.some(fits)) return;
  const names = moves.map(({ name }) => name);
  const more = names.length > MAX_NAMES_SHOWN ? ` and ${names.length - MAX_NAMES_SHOWN} more` : "";
  throw new ModelError(
    `Fairness is assumed of ${actionText(action)}, but there is no such move, there is ` +
      names.slice(0, MAX_NAMES_SHOWN).join(", ") + more,
  );
}

const MAX_NAMES_SHOWN = 20;

function moveMatcher(action: FairAction): (move: Move) => boolean {
  if (typeof action === "function") return action;
  const patterns = [action].flat().map(patternOf);
  return ({ name }) => patterns.some((pattern) => pattern.test(name));
}

/** The regular expression for a name in which `*` matches any characters. */
export function patternOf(name: string): RegExp {
  const parts = name.split("*").map(RegExp.escape);
  return new RegExp(`^${parts.join(".*")}$`, "s");
}

function actionText(action: FairAction): string {
  if (typeof action === "function") return action.name || "the moves that a rule picks";
  return [action].flat().join(" or ");
}

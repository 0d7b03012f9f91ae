/**
 * Temporal properties, which say that a goal is eventually reached, and fairness assumptions.
 *
 * @module
 */
import { ModelError } from "../model_error.ts";
import type { StatePredicate } from "../properties.ts";
import type { Move } from "../system.ts";

/** A property that something happens in every behaviour that is fair. */
export interface LivenessProperty {
  /** The property. */
  readonly name: string;
  /** What triggers the goal: the initial state only, or any state that meets this predicate. */
  readonly from: "start" | StatePredicate;
  /** What must be reached then, at once or later. */
  readonly goal: StatePredicate;
  /** Must the goal be true for ever from some time on? Default: to be true once is enough. */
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

/** Again and again, without end, `goal` is true. In TLA+: `[]<>goal`. */
export function alwaysEventually(name: string, goal: StatePredicate): LivenessProperty {
  return { name, from: () => true, goal };
}

// Fairness: which actions are not put off for ever.

/**
 * An action: one or more moves, any of which is a step of it. The name of a move, or a pattern in
 * which `*` stands for any characters, or several of these, or a rule over moves.
 *
 * Deliveries of messages are moves too. So are faults: a pattern that takes them in assumes that
 * they happen, where `({ fault }) => !fault` leaves them out.
 */
export type FairAction = string | readonly string[] | ((move: Move) => boolean);

/** The assumption that an action is taken when it could be. */
export interface Fairness {
  /** Weak: taken if it is continuously enabled. Strong: taken if it is enabled infinitely often. */
  readonly strength: "weak" | "strong";
  /** The moves it is about. */
  readonly action: FairAction;
  /** True if it is assumed of each of these moves, false if of all of them as one action. */
  readonly each: boolean;
}

/**
 * An action that from some time on is always enabled is taken again and again: `WF_v(A)` in TLA+.
 * Enabled means that a step of it would change the state, and only such a step takes it.
 */
export function weak(action: FairAction): Fairness {
  return { strength: "weak", action, each: false };
}

/** `weak` of each single move that fits. */
export function weakEach(action: FairAction): Fairness {
  return { strength: "weak", action, each: true };
}

/** An action that is enabled again and again is taken again and again: `SF_v(A)` in TLA+. */
export function strong(action: FairAction): Fairness {
  return { strength: "strong", action, each: false };
}

/** `strong` of each single move that fits. */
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

/** What is assumed, over the moves that are known. An action without a move gives none. */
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

/** A name in which `*` stands for any characters. */
export function patternOf(name: string): RegExp {
  const parts = name.split("*").map((part) => part.replace(/[\\^$.|?+()[\]{}]/g, "\\$&"));
  return new RegExp(`^${parts.join(".*")}$`, "s");
}

function actionText(action: FairAction): string {
  if (typeof action === "function") return action.name || "the moves that a rule picks";
  return [action].flat().join(" or ");
}

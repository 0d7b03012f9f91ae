/**
 * Invariants and witnesses as properties that the model checker checks on every step.
 *
 * @module
 */
import {
  type GlobalState,
  type IsPropertyChecked,
  type IsWitnessSought,
  type Properties,
  type PropertyResults,
  type ReadHistory,
} from "../../model/checker/mod.ts";
import type { ObservableSystem } from "../refinement/observable_system.ts";
import type { Witness } from "../witnesses/witness.ts";
import {
  type CheckedInvariant,
  FactHistory,
  follow,
  type LineResult,
  type MemoizedLine,
} from "./facts/fact_history.ts";

/** The properties of one search of the model. */
export interface ModelProperties extends Properties {
  readonly history: FactHistory;
  /** The first reason why an invariant was unknown on a step without a violation, by its code. */
  readonly undecided: ReadonlyMap<string, string>;
}

/** The invariants and witnesses of a system of the model, as properties for the model checker. */
export function modelProperties(
  system: ObservableSystem,
  checked: readonly CheckedInvariant[],
  witnesses: readonly Witness[] = [],
): ModelProperties {
  const history = new FactHistory(system, checked);
  const undecided = new Map<string, string>();
  const none = tallyOf(checked.map(() => 0));
  const searches = new Map<MemoizedLine, readonly WitnessSearch[]>();
  const searchesAt = ({ event }: MemoizedLine) =>
    witnesses.flatMap(({ on, seen }, witness): WitnessSearch[] => {
      if (on !== event.kind) return [];
      const isSeen = history.memoize((read) =>
        history.factsAt(event, read).some((facts) => seen(facts, event) === true)
      );
      return [{ witness, isSeen }];
    });
  const evaluate = (
    lines: readonly MemoizedLine[],
    before: GlobalState,
    isSought: IsWitnessSought,
    isChecked: IsPropertyChecked,
  ): PropertyResults => {
    const witnessed: number[] = [];
    const { results } = follow(lines, history.readerOf(before), (line, read) => {
      for (const { witness, isSeen } of searches.getOrInsertComputed(line, searchesAt)) {
        if (isSought(witness) && isSeen(read)) witnessed.push(witness);
      }
    });
    const verdict = verdictOn(results, isChecked, none);
    for (const { unknowns } of verdict.violation ? [] : results) {
      for (const { property, why } of unknowns) undecided.getOrInsert(checked[property]!.code, why);
    }
    return { ...verdict, witnessed };
  };
  const end = system.isNeverAtRest ? [] : [history.lineOf({ kind: "end" })];
  return {
    always: checked.map(({ code }) => code),
    sometimes: witnesses.map(({ id }) => id),
    history,
    undecided,
    onInitialState: (_, isChecked) => ({
      ...verdictOn(history.ofHeader, isChecked, none),
      witnessed: [],
    }),
    onTransition: (step, isSought, isChecked) =>
      evaluate(history.linesOf(step), step.before, isSought, isChecked),
    onTerminalState: (state, isChecked) => evaluate(end, state, () => true, isChecked),
  };
}

/** Whether a witness, given by its index, occurs at one event. */
interface WitnessSearch {
  readonly witness: number;
  readonly isSeen: (read: ReadHistory) => boolean;
}

/**
 * A node in a trie of check counts. `next` maps an invariant's index to the node in which that
 * invariant has one more passed check.
 */
interface Tally {
  readonly checks: readonly number[];
  readonly next: Map<number, Tally>;
}

const tallyOf = (checks: readonly number[]): Tally => ({ checks, next: new Map() });

/** Counts the checks up to the first violation. Equal counts share one array, to save memory. */
function verdictOn(
  results: readonly LineResult[],
  isChecked: IsPropertyChecked,
  none: Tally,
): Pick<PropertyResults, "checks" | "violation"> {
  let tally = none;
  for (const { passed, violations } of results) {
    const violation = violations.find(({ property }) => isChecked(property));
    if (violation !== undefined) return { checks: tally.checks, violation };
    for (const property of passed) {
      if (!isChecked(property)) continue;
      const { checks, next } = tally;
      if (!next.has(property)) {
        next.set(property, tallyOf(checks.with(property, checks[property]! + 1)));
      }
      tally = next.get(property)!;
    }
  }
  return { checks: tally.checks };
}

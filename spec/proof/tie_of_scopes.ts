/**
 * Model checker properties that check every step of a scope against the rules of the proof.
 *
 * @module
 */
import {
  actorStepsOf,
  type GlobalState,
  type Properties,
  type PropertyResults,
  type System,
} from "../../checker/mod.ts";
import type { StorageSystem } from "../../model/mod.ts";
import type { Mutant } from "../mutants/mutant.ts";
import type { ObservableStorage } from "../refinement/storage.ts";
import { systemOfScope } from "../search/scopes.ts";
import { checkStart, checkStep, COUNTED, COVERED, type StepResult, UNCOVERED } from "./tie.ts";
import { DECISIONS_OF, VolumeHistory } from "./volume_history.ts";

/** Combines the results of the actor steps that make up one step of a scope. */
function resultsOf(steps: readonly StepResult[]): PropertyResults {
  const names = new Set(steps.flatMap(({ triggered }) => triggered));
  if (names.has(UNCOVERED)) names.delete(COVERED);
  const { property, why } = steps.find(({ broken }) => broken)?.broken ?? {};
  return {
    checks: COUNTED.map((name) => Number(names.has(name))),
    witnessed: [],
    ...property && { violation: { property: COUNTED.indexOf(property), why: why! } },
  };
}

/** One property for each rule. A property's check count is the number of steps that trigger it. */
function ruleProperties({ actors, bounds }: StorageSystem): Properties {
  const machines = Object.entries(actors).map(([actor, { id }]) => ({ actor, machine: id }));
  // The history can be rebuilt from one state, because the machines keep all past decisions.
  const historyIn = (state: GlobalState) => {
    const history = new VolumeHistory(bounds.lal);
    for (const machine of ["volume", "recovery", "writer"]) {
      for (const { actor } of machines.filter((one) => one.machine === machine)) {
        history.note(state.part(actor, DECISIONS_OF[machine]!), history.facts);
      }
    }
    return history;
  };
  return {
    always: COUNTED,
    sometimes: [],
    onInitialState(state) {
      const first = machines.map((one) => ({ ...one, state: state.local(one.actor) }));
      return resultsOf([checkStart(new VolumeHistory(bounds.lal), first)]);
    },
    onTransition(transition) {
      const history = historyIn(transition.before);
      return resultsOf(actorStepsOf(transition).map((step) => checkStep(history, step)));
    },
  };
}

/**
 * The system of a storage scope, with one property for each rule of the proof. Paths end where a
 * membership change begins, because the proof does not cover membership changes.
 */
export function tieOfScope(
  scope: string,
  mutant?: Mutant,
): { system: System; properties: Properties } {
  const storage = systemOfScope(scope, mutant) as ObservableStorage;
  const isCovered = (state: GlobalState) =>
    !storage.bounds.membership ||
    !state.part("membership", DECISIONS_OF["membership"]!).haveMembersChanged;
  const moves = storage.moves.map((move) => ({
    ...move,
    plan: (state: GlobalState) => isCovered(state) ? move.plan(state) : undefined,
  }));
  return { system: { ...storage, moves }, properties: ruleProperties(storage) };
}

/**
 * The tie as properties for the model checker: every step of a scope obeys the rules.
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
import type { Mutant } from "../catalogue/mutant.ts";
import type { ObservableStorage } from "../search/refinement.ts";
import { systemOfScope } from "../search/scopes.ts";
import { checkStart, checkStep, COUNTED, COVERED, type StepResult, UNCOVERED } from "./tie.ts";
import { DECISIONS_OF, VolumeHistory } from "./volume_history.ts";

/** The results of the steps of actors that make up one step of the scope. */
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

/** One property for each rule, with the number of steps that trigger it as its checks. */
function ruleProperties({ actors, bounds }: StorageSystem): Properties {
  const machines = Object.entries(actors).map(([actor, { id }]) => ({ actor, machine: id }));
  // The machines of a scope keep all that they have decided, because its messages may still arrive.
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

/** A storage scope as far as the proof covers it: a path ends where a change of members begins. */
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

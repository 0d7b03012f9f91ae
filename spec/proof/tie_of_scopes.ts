/**
 * Model checker properties that check every step of a scope against the rules of the proof.
 *
 * @module
 */
import {
  keyOf,
  type LocalState,
  memoizeByName,
  type Properties,
  type PropertyResults,
  type System,
} from "../../model/checker/mod.ts";
import {
  FIRST_EPOCH,
  groupOf,
  type ProtocolStep,
  protocolStepsOf,
  type StorageSystem,
  type VolumeContext,
  writerConfig,
} from "../../model/mod.ts";
import type { Design } from "../designs/design.ts";
import type { ObservableStorage } from "../refinement/storage.ts";
import { systemOfScope } from "../search/scopes.ts";
import { checkStart, checkStep, COUNTED, type StepResult } from "./tie.ts";
import {
  type Decisions,
  DECISIONS_OF,
  VolumeHistory,
  type VolumeSetting,
} from "./volume_history.ts";

/** The index of each rule among the properties, by the name of the rule. */
const PROPERTY_NUMBERS = new Map(COUNTED.map((name, number) => [name, number]));

/** Combines the results of the actor steps that make up one step of a scope. */
function resultsOf(steps: readonly StepResult[]): PropertyResults {
  const checks = new Array<number>(COUNTED.length).fill(0);
  for (const { triggered } of steps) {
    for (const name of triggered) checks[PROPERTY_NUMBERS.get(name)!] = 1;
  }
  const { property, why } = steps.find(({ broken }) => broken)?.broken ?? {};
  return {
    checks,
    witnessed: [],
    ...property && { violation: { property: COUNTED.indexOf(property), why: why! } },
  };
}

const layoutIn = (volume: LocalState): string => JSON.stringify(volume.context.groups);

const groupsOf = memoizeByName((layout) => {
  const groups = Object.entries(JSON.parse(layout) as VolumeContext["groups"]);
  return Object.fromEntries(groups.map(([pg, one]) => [pg, groupOf(one)]));
});

/** The decisions of an actor. Equal decisions are the same object, with the same number. */
type Numbered = Decisions & { readonly number: number; readonly hasBacktracked: boolean };

/** Returns a function that reads the decisions in a state of a machine. */
function numbering(machine: string): (state: LocalState) => Numbered {
  const byValue = new Map<string, Numbered>();
  const byState = new WeakMap<LocalState, Numbered>();
  return (state) =>
    byState.getOrInsertComputed(state, () => {
      const hasBacktracked = machine === "volume" && state.context.rewind !== undefined;
      const decisions = { ...DECISIONS_OF[machine]!(state), hasBacktracked };
      return byValue.getOrInsertComputed(
        keyOf(decisions),
        () => ({ ...decisions, number: byValue.size }),
      );
    });
}

/** Rebuilds the history from one state, which works because the machines keep all past decisions. */
function historyOf(
  { bounds }: StorageSystem,
  setting: VolumeSetting,
  decided: ReadonlyMap<string, Numbered>,
): VolumeHistory {
  const history = new VolumeHistory(setting);
  // The bounds say what the operator asks for, and the volume only whether that has happened:
  // `backtrack-only-on-request` has checked every step that led here.
  if (decided.get("volume")!.hasBacktracked) {
    history.noteBacktrack(FIRST_EPOCH + 1, bounds.recovery!.backtrackTo!);
  }
  for (const [actor, decisions] of decided) history.note(decisions, history.facts, actor);
  return history;
}

/** The results of actors' steps under one set of decisions, by actor, state and event. */
class ResultsOfSteps {
  readonly #known = new Map<string, Map<LocalState, Map<string, StepResult>>>();

  /** The result of a step. Calls `check` if the step is new. */
  of({ actor, before, event }: ProtocolStep, check: () => StepResult): StepResult {
    const byState = this.#known.getOrInsertComputed(actor, () => new Map());
    return byState.getOrInsertComputed(before, () => new Map()).getOrInsertComputed(
      keyOf(event),
      check,
    );
  }
}

/** One property for each rule. A property's check count is the number of steps that trigger it. */
function ruleProperties(system: StorageSystem): Properties {
  const machines = Object.entries(system.actors).map(([actor, { id }]) => ({ actor, machine: id }));
  const readers = new Map(
    Object.keys(DECISIONS_OF).flatMap((id) =>
      machines.filter(({ machine }) => machine === id).map(({ actor }) => [actor, numbering(id)])
    ),
  );
  const setting = writerConfig(system.bounds);
  // A step of one actor recurs in many states, and is checked once for each set of decisions.
  const results = new Map<string, ResultsOfSteps>();
  return {
    always: COUNTED,
    sometimes: [],
    onInitialState(state) {
      const first = machines.map((one) => ({ ...one, state: state.local(one.actor) }));
      return resultsOf([checkStart(new VolumeHistory(setting), first)]);
    },
    onTransition(transition) {
      const { before, after } = transition;
      const layout = after.part("volume", layoutIn);
      const groups = layout === "{}" ? setting.groups : groupsOf(layout);
      const decided = new Map<string, Numbered>();
      for (const [actor, read] of readers) decided.set(actor, before.part(actor, read));
      const resultsSoFar = () => {
        let key = `${layout === "{}"}`;
        for (const { number } of decided.values()) key += ` ${number}`;
        return results.getOrInsertComputed(key, () => new ResultsOfSteps());
      };
      let known = resultsSoFar();
      return resultsOf(
        protocolStepsOf(transition).map((step) => {
          const check = () => checkStep(historyOf(system, { ...setting, groups }, decided), step);
          const result = known.of(step, check);
          const decisions = readers.get(step.actor)?.(step.after);
          if (decisions !== undefined && decisions !== decided.get(step.actor)) {
            decided.set(step.actor, decisions);
            known = resultsSoFar();
          }
          return result;
        }),
      );
    },
  };
}

/**
 * The system of a storage scope, with one property for each rule of the proof. The proof does not
 * cover forward backtracks, so the system lacks that move.
 */
export function tieOfScope(
  scope: string,
  design?: Design,
): { system: System; properties: Properties } {
  const system = systemOfScope(scope, design) as ObservableStorage;
  const moves = system.moves.filter(({ name }) => !name.startsWith("volume.goes.forward."));
  return { system: { ...system, moves }, properties: ruleProperties(system) };
}

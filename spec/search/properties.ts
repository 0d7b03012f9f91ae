/**
 * Invariants and witnesses as properties that the model checker checks on every step.
 *
 * @module
 */
import {
  type GlobalState,
  type IsPropertyChecked,
  type IsWitnessSought,
  memoizeRule,
  memoizeTransitionRule,
  type Properties,
  type PropertyResults,
  ValueTable,
} from "../../checker/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { Check } from "../monitor/invariant.ts";
import { each, type Finding, type Invariant, isFalse, Unknown } from "../monitor/mod.ts";
import { StateFacts } from "../monitor/state_facts.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";
import type { Witness } from "../witnesses/witness.ts";

/** The part of an invariant that a search needs. */
export type CheckedInvariant = Pick<Invariant, "code" | "statement" | "checks">;

/**
 * A check of one invariant, given by its index, on one event of a step. The check reads the state
 * before the step.
 */
interface InvariantCheck {
  readonly invariant: number;
  /** Returns true if the check passes, false if it does not apply, or else the violation's text. */
  readonly ask: (before: GlobalState) => boolean | string;
}

/** A check of one witness, given by its index, on one event of a step. */
interface WitnessCheck {
  readonly witness: number;
  readonly ask: (before: GlobalState) => boolean;
}

/** The checks for the events of one transition, in event order. */
interface StepChecks {
  readonly checked: readonly InvariantCheck[];
  readonly witnesses: readonly WitnessCheck[];
}

type InvariantResults = Pick<PropertyResults, "checks" | "violation">;

/** The invariants and witnesses of a system of the model, as properties for the model checker. */
export function modelProperties(
  system: ObservableSystem,
  checked: readonly CheckedInvariant[],
  witnesses: readonly Witness[] = [],
): Properties {
  const none = tallyOf(checked.map(() => 0));
  const questionsAbout = stepChecksFor(system, checked, witnesses);
  const questionsOf = memoizeTransitionRule((transition) =>
    questionsAbout(system.eventsOf(transition))
  );
  const atEnd = questionsAbout([{ kind: "end" }]);
  const evaluate = (
    questions: StepChecks,
    before: GlobalState,
    isSought: IsWitnessSought,
    isAsked: IsPropertyChecked,
  ): PropertyResults => {
    const seen = questions.witnesses
      .filter(({ witness, ask }) => isSought(witness) && ask(before))
      .map(({ witness }) => witness);
    const verdict = runInvariantChecks(questions.checked, isAsked, none, before);
    return { ...verdict, witnessed: [...new Set(seen)] };
  };
  return {
    always: checked.map(({ code }) => code),
    sometimes: witnesses.map(({ id }) => id),
    onTransition: (transition, isSought, isAsked) =>
      evaluate(questionsOf(transition), transition.before, isSought, isAsked),
    onTerminalState: (state, isAsked) => evaluate(atEnd, state, () => true, isAsked),
  };
}

/**
 * A node in a trie of check counts. `next` maps an invariant's index to the node in which that
 * invariant has one more passed check.
 */
interface Tally {
  readonly results: InvariantResults;
  readonly next: Map<number, Tally>;
}

const tallyOf = (checks: readonly number[]): Tally => ({ results: { checks }, next: new Map() });

/** Runs checks up to the first violation. Equal results share one object, to save memory. */
function runInvariantChecks(
  questions: readonly InvariantCheck[],
  isAsked: IsPropertyChecked,
  none: Tally,
  before: GlobalState,
): InvariantResults {
  let tally = none;
  for (const { invariant: property, ask } of questions) {
    const finding = isAsked(property) && ask(before);
    if (finding === false) continue;
    const { next, results: { checks } } = tally;
    if (finding !== true) return { checks, violation: { property, why: finding } };
    if (!next.has(property)) {
      next.set(property, tallyOf(checks.with(property, checks[property]! + 1)));
    }
    tally = next.get(property)!;
  }
  return tally.results;
}

/**
 * Builds the checks for the events of a step. Each check is memoized on the state that it reads, so
 * an invariant about one segment is not evaluated again when another segment changes.
 */
function stepChecksFor(
  system: ObservableSystem,
  checked: readonly CheckedInvariant[],
  witnesses: readonly Witness[],
): (events: readonly TraceEvent[]) => StepChecks {
  const facts = new StateFacts(headerOf(system));
  const values = new ValueTable();
  const known: StepChecks[] = [];
  const questionsAbout = (events: readonly TraceEvent[]): StepChecks => {
    const asked: InvariantCheck[] = [];
    const sought: WitnessCheck[] = [];
    events.forEach((event, i) => {
      const upToEvent = events.slice(0, i + 1);
      const factsIn = (before: GlobalState) => facts.at(system.summary(before), upToEvent);
      checked.forEach((one, invariant) => {
        const check = (one.checks as Record<string, Check | undefined>)[event.kind];
        if (check === undefined) return;
        const findingIn = (before: GlobalState) => each(factsIn(before), (at) => check(at, event));
        asked.push({ invariant, ask: memoizeRule((before) => outcomeOf(one, findingIn(before))) });
      });
      witnesses.forEach(({ on, seen }, witness) => {
        const isSeen = (before: GlobalState) =>
          factsIn(before).some((at) => seen(at, event) === true);
        if (on === event.kind) sought.push({ witness, ask: memoizeRule(isSeen) });
      });
    });
    return { checked: asked, witnesses: sought };
  };
  return (events) => {
    const number = values.whole(events);
    known[number] ??= questionsAbout(events);
    return known[number];
  };
}

/**
 * Converts a finding to a check result. An unknown finding is an error, because a model state
 * determines every fact whose events the system declares.
 */
function outcomeOf({ code, statement }: CheckedInvariant, finding: Finding): boolean | string {
  if (isFalse(finding)) return finding ? finding.printed(false).why : statement;
  if (finding instanceof Unknown && !finding.isUndeclared) {
    throw new Error(`${code} is unknown on a step of the model: ${finding.unknown}`);
  }
  return finding === true;
}

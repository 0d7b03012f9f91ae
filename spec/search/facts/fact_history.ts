/**
 * The trace monitor as a part of a search. Its facts are the history variables of a state, and a step
 * is checked by giving the monitor the step's lines. The result of each line is memoized by the
 * facts that the line reads.
 *
 * @module
 */
import {
  type GlobalState,
  type History,
  type HistoryVariable,
  MemoizedRule,
  memoizeTransitionRule,
  type PropertyViolation,
  type Transition,
  ValueTable,
} from "../../../checker/mod.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import type { Check } from "../../monitor/invariant.ts";
import { type Facts, type Invariant, isFalse, Unknown } from "../../monitor/mod.ts";
import { Recording } from "../../monitor/recording.ts";
import { headerOf, type ObservableSystem } from "../../refinement/observable_system.ts";
import { FactLoader } from "./loaded_facts.ts";
import { FactVariables } from "./stored_facts.ts";

/** The part of an invariant that a search needs. */
export type CheckedInvariant = Pick<Invariant, "code" | "statement" | "checks">;

/** Gives the value of a history variable. */
export type ReadFacts = (variable: number) => number;

/** What the monitor makes of one line. Invariants are given by their index. */
export interface LineResult {
  readonly passed: readonly number[];
  readonly violations: readonly PropertyViolation[];
  readonly changes: readonly (readonly [variable: number, value: number])[];
}

/** An event, and its results in all states so far. */
export interface MemoizedLine {
  readonly event: TraceEvent;
  results: MemoizedRule<LineResult>;
}

/** The facts of the paths of one system. */
export class FactHistory implements History {
  variables: readonly HistoryVariable[] = [];
  /** The results of the header's lines. */
  ofHeader: readonly LineResult[] = [];
  /** The lines of a step. */
  readonly linesOf: (step: Transition) => readonly MemoizedLine[];
  readonly #facts: FactLoader;
  readonly #header: readonly MemoizedLine[];
  readonly #invariants: readonly CheckedInvariant[];
  readonly #events = new ValueTable();
  readonly #lines: MemoizedLine[] = [];

  /** @param invariants They belong to the history, because facts remember what was checked. */
  constructor(system: ObservableSystem, invariants: readonly CheckedInvariant[] = []) {
    const header = headerOf(system);
    const recording = new Recording();
    for (const event of header) recording.take(event);
    this.#invariants = invariants;
    this.#facts = new FactLoader(new FactVariables(system, recording));
    this.linesOf = memoizeTransitionRule((step) =>
      system.eventsOf(step).map((event) => this.lineOf(event))
    );
    this.#header = header.map((event) => this.lineOf(event));
    this.#start();
  }

  #start(): void {
    const { results, changes } = follow(this.#header, () => 0);
    this.ofHeader = results;
    this.variables = this.#facts.variables.all
      .map((one, nth) => ({ ...one, initial: changes.get(nth) ?? 0 }));
  }

  refine(): boolean {
    if (!this.#facts.keepRecalled()) return false;
    for (const line of this.#lines.filter(Boolean)) line.results = this.#ruleOf(line.event);
    this.#start();
    return true;
  }

  #ruleOf(event: TraceEvent): MemoizedRule<LineResult> {
    return new MemoizedRule((read) => this.#check(event, read));
  }

  changesOf(step: Transition): ReadonlyMap<number, number> {
    return follow(this.linesOf(step), readerOf(step.before)).changes;
  }

  /** The line of an event. Equal events share one line. */
  lineOf(given: TraceEvent): MemoizedLine {
    const number = this.#events.whole(given);
    const event = this.#events.at(number) as TraceEvent;
    this.#lines[number] ??= {
      event,
      results: this.#ruleOf(event),
    };
    return this.#lines[number];
  }

  /** The facts that checks of an event would get, for each volume that the event concerns. */
  factsAt(event: TraceEvent, read: ReadFacts): Facts[] {
    const store = this.#facts.load(read);
    return store.volumesOf(store.take(event)).map((volume) => store.factsOf(volume));
  }

  /** The facts of a state, between two steps. They are valid until the next call. */
  factsIn(state: GlobalState): Facts {
    return this.factsAt({ kind: "x-state" }, readerOf(state))[0]!;
  }

  #check(event: TraceEvent, read: ReadFacts): LineResult {
    const store = this.#facts.load(read);
    const passed: number[] = [];
    const violations: PropertyViolation[] = [];
    for (const volume of store.volumesOf(store.take(event))) {
      const facts = store.factsOf(volume);
      this.#invariants.forEach(({ code, statement, checks }, property) => {
        const finding = (checks as Record<string, Check | undefined>)[event.kind]?.(facts, event);
        if (finding === true) passed.push(property);
        else if (isFalse(finding)) {
          violations.push({ property, why: finding ? finding.printed(false).why : statement });
        } else if (finding instanceof Unknown && !finding.isUndeclared) {
          // The model records every event of the kinds that it declares.
          throw new Error(`${code} is unknown on a step of the model: ${finding.unknown}`);
        }
      });
    }
    return { passed, violations, changes: store.save() };
  }
}

/** Reads the facts of a state of a search that has a {@link FactHistory}. */
export function readerOf(state: GlobalState): ReadFacts {
  return (variable) => state.history!(variable);
}

/**
 * Gives some lines to the monitor, one after the other.
 *
 * @param onLine Called before each line, with the facts up to that line.
 */
export function follow(
  lines: readonly MemoizedLine[],
  before: ReadFacts,
  onLine?: (line: MemoizedLine, read: ReadFacts) => void,
): { readonly results: LineResult[]; readonly changes: Map<number, number> } {
  const changes = new Map<number, number>();
  const read = (variable: number) => changes.get(variable) ?? before(variable);
  const results = lines.map((line) => {
    onLine?.(line, read);
    const result = line.results.askThrough(read);
    for (const [variable, value] of result.changes) changes.set(variable, value);
    return result;
  });
  return { results, changes };
}

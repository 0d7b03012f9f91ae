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
  memoizeByHistory,
  memoizeTransitionRule,
  ModelError,
  type PropertyViolation,
  type ReadHistory,
  type Transition,
  ValueTable,
} from "../../../model/checker/mod.ts";
import { print, type TraceEvent } from "../../../traces/mod.ts";
import type { Check } from "../../monitor/invariant.ts";
import { type Facts, type Invariant, isFalse, Unknown } from "../../monitor/mod.ts";
import { Recording } from "../../monitor/recording.ts";
import { headerOf, type ObservableSystem } from "../../refinement/observable_system.ts";
import { Bundles } from "./bundles.ts";
import { FactLoader } from "./loaded_facts.ts";
import { FactVariables } from "./stored_facts.ts";

/** The part of an invariant that a search needs. */
export type CheckedInvariant = Pick<Invariant, "code" | "statement" | "checks" | "pending">;

/** A line that changes nothing, at which the facts of a state are asked. */
export const BETWEEN_STEPS: TraceEvent = { kind: "x-state" };

/** What the monitor makes of one line. Invariants are given by their index. */
export interface LineResult {
  readonly passed: readonly number[];
  readonly violations: readonly PropertyViolation[];
  /** The unknown findings, apart from those about events that the system does not declare. */
  readonly unknowns: readonly PropertyViolation[];
  readonly changes: readonly (readonly [variable: number, value: number])[];
}

/** An event, and its results in all states so far. */
export interface MemoizedLine {
  readonly event: TraceEvent;
  readonly resultIn: (read: ReadHistory) => LineResult;
}

/** The facts of the paths of one system. */
export class FactHistory implements History {
  /** The bundles of the facts. Their initial values depend on the details that are kept. */
  variables: readonly HistoryVariable[] = [];
  /** The results of the header's lines. */
  ofHeader: readonly LineResult[] = [];
  /** The lines of a step. */
  readonly linesOf: (step: Transition) => readonly MemoizedLine[];
  readonly #facts: FactLoader;
  readonly #bundles: Bundles;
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
    this.#bundles = new Bundles(this.#facts.variables.all);
    this.linesOf = memoizeTransitionRule((step) =>
      system.eventsOf(step).map((event) => this.lineOf(event))
    );
    this.#header = header.map((event) => this.lineOf(event));
    this.#start();
  }

  #start(): void {
    const { results, changes } = follow(this.#header, () => 0);
    this.ofHeader = results;
    const initial = this.#bundles.packed(changes, () => 0);
    this.variables = this.#bundles.all.map((one, nth) => ({
      ...one,
      initial: initial.get(nth) ?? 0,
    }));
  }

  refine(): boolean {
    if (!this.#facts.keepRecalled()) return false;
    this.#start();
    return true;
  }

  /** Memoizes a function of the facts. It starts afresh whenever the search keeps another detail. */
  memoize<T>(compute: (read: ReadHistory) => T): (read: ReadHistory) => T {
    const byDetails: ((read: ReadHistory) => T)[] = [];
    return (read) => {
      const { size } = this.#facts.kept;
      byDetails[size] ??= memoizeByHistory(compute);
      return byDetails[size](read);
    };
  }

  changesOf(step: Transition): ReadonlyMap<number, number> {
    const { before } = step;
    const { changes } = follow(this.linesOf(step), this.readerOf(before));
    return this.#bundles.packed(changes, (bundle) => before.history!(bundle));
  }

  /** Reads the variables of the facts in a state. */
  readerOf(state: GlobalState): ReadHistory {
    return this.#bundles.unpacked((bundle) => state.history!(bundle));
  }

  /** The line of an event. Equal events share one line. */
  lineOf(given: TraceEvent): MemoizedLine {
    const number = this.#events.whole(given);
    const event = this.#events.at(number) as TraceEvent;
    if (this.#lines[number] === undefined) {
      assertPrintable(event);
      this.#lines[number] = { event, resultIn: this.memoize((read) => this.#check(event, read)) };
    }
    return this.#lines[number];
  }

  /** The facts that checks of an event would get, for each volume that the event concerns. */
  factsAt(event: TraceEvent, read: ReadHistory): Facts[] {
    const store = this.#facts.load(read);
    return store.volumesOf(store.take(event)).map((volume) => store.factsOf(volume));
  }

  /** Memoizes a question about the facts of a state. The answer must be plain data. */
  question<T>(ask: (facts: Facts) => T): (state: GlobalState) => T {
    const rule = this.memoize((read) => ask(this.factsAt(BETWEEN_STEPS, read)[0]!));
    return (state) => rule(this.readerOf(state));
  }

  #check(event: TraceEvent, read: ReadHistory): LineResult {
    const store = this.#facts.load(read);
    const passed: number[] = [];
    const violations: PropertyViolation[] = [];
    const unknowns: PropertyViolation[] = [];
    for (const volume of store.volumesOf(store.take(event))) {
      const facts = store.factsOf(volume);
      this.#invariants.forEach(({ statement, checks, pending }, property) => {
        const doubt = event.kind === "end" && pending && store.after(() => pending(facts));
        if (doubt) unknowns.push({ property, why: doubt.unknown });
        const finding = (checks as Record<string, Check | undefined>)[event.kind]?.(facts, event);
        if (finding === true) passed.push(property);
        else if (isFalse(finding)) {
          violations.push({ property, why: finding ? finding.printed(false).why : statement });
        } else if (finding instanceof Unknown && !finding.isUndeclared) {
          unknowns.push({ property, why: finding.unknown });
        }
      });
    }
    return { passed, violations, unknowns, changes: store.save() };
  }
}

/** A path without a trace has no verdict. */
function assertPrintable(event: TraceEvent): void {
  try {
    print(event);
  } catch (cause) {
    const { message } = cause as Error;
    throw new ModelError(`A \`${event.kind}\` event has no line in a trace: ${message}`, { cause });
  }
}

/**
 * Gives some lines to the monitor, one after the other.
 *
 * @param onLine Called before each line, with the facts up to that line.
 */
export function follow(
  lines: readonly MemoizedLine[],
  before: ReadHistory,
  onLine?: (line: MemoizedLine, read: ReadHistory) => void,
): { readonly results: LineResult[]; readonly changes: Map<number, number> } {
  const changes = new Map<number, number>();
  const read = (variable: number) => changes.get(variable) ?? before(variable);
  const results = lines.map((line) => {
    onLine?.(line, read);
    const result = line.resultIn(read);
    for (const [variable, value] of result.changes) changes.set(variable, value);
    return result;
  });
  return { results, changes };
}

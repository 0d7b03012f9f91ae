/**
 * Explores a user's machine, and tells what is wrong with it: violated properties, dead ends,
 * errors that nothing handles, and the parts of its charts that are never used.
 *
 * @module
 */
import type { ChartCoverage } from "../coverage.ts";
import { fairLasso } from "../liveness/check_liveness.ts";
import {
  GraphBuilder,
  type LivenessProgress,
  type ShortestPaths,
  shortestPaths,
} from "../liveness/state_graph.ts";
import {
  assertHasMoves,
  constraintsOf,
  type FairnessConstraint,
  strong,
} from "../liveness/temporal_properties.ts";
import { asModelError, ModelError } from "../model_error.ts";
import type { Machine, System } from "../system.ts";
import { listening, unwatched } from "./impurity.ts";
import { plainChart } from "./plain_chart.ts";
import type { Environment, Specification } from "./specification.ts";
import { about, type ActorDescription, chartStates, type SearchSpace } from "./state_space.ts";
import { type StateOf, withStateSpace } from "./subject.ts";
import { isPlain, unknownUses } from "./unknown.ts";

/** A {@link Specification}, and how the search is run. */
export interface VerifyMachineOptions<State> extends Specification<State> {
  /** The name of a machine that has no `id`. */
  readonly name?: string | undefined;
  /** Stops after this many states. Default: once the states seem to have no end. */
  readonly maxStates?: number | undefined;
  /** Called periodically during the search. */
  readonly onProgress?: (progress: LivenessProgress) => void;
}

/** A run from the first state. */
export interface Run {
  /** The names of its moves. */
  readonly path: readonly string[];
  /** Its states: the first one, and one after each move. */
  readonly states: readonly (readonly ActorDescription[])[];
  /** For a run without end: the moves from this index on repeat for ever. None: it stays there. */
  readonly cycleFrom?: number;
}

/** What was found of one property. */
export interface PropertyVerdict {
  /** How it was meant. */
  readonly kind: "always" | "sometimes" | "eventually";
  /** Its name. */
  readonly name: string;
  /** Unjudged: nothing speaks against it, but not all was seen. */
  readonly verdict: "holds" | "violated" | "unjudged";
  /** Why it is unjudged. */
  readonly reason?: string;
  /** A shortest counterexample; for `sometimes` a shortest example. */
  readonly run?: Run;
}

/** States in which nothing can change any more, and whose charts are in the same states. */
export interface Ending {
  /** How many there are. */
  readonly states: number;
  /** A shortest run to one of them. */
  readonly run: Run;
}

/** What {@link verifyMachine} found. */
export interface MachineReport {
  /** The name of the machine. */
  readonly machine: string;
  /** The worst of the properties; unjudged also where the search did not end. */
  readonly verdict: "holds" | "violated" | "unjudged";
  /** True if every reachable state within the bounds was explored. */
  readonly complete: boolean;
  /** What has the most values, where the search did not end. */
  readonly growing?: string;
  /** How many states were found within the bounds. */
  readonly states: number;
  /** How many transitions, those that change nothing included. */
  readonly transitions: number;
  /** The number of moves to the furthest state. */
  readonly depth: number;
  /** Each property, in the order `always`, `sometimes`, `eventually`. */
  readonly properties: readonly PropertyVerdict[];
  /** Where the machine is stuck without being done. */
  readonly deadEnds: readonly Ending[];
  /** Where the error of an actor ends the machine, because no `onError` takes it. */
  readonly unhandledErrors: readonly Ending[];
  /** The states and transitions that were used and those that were not, chart by chart. */
  readonly charts: readonly ChartCoverage[];
  /** What all this leans on, a sentence each. */
  readonly assumptions: readonly string[];
}

/**
 * Explores every state that a machine and its actors can reach, and checks its properties.
 *
 * Promises, callbacks, observables and custom actions are not run: their outcomes are moves.
 *
 * @throws {ModelError} for a machine that cannot be explored honestly, with the place and a path.
 */
export function verifyMachine<Subject extends Machine | System>(
  machine: Subject,
  options: VerifyMachineOptions<StateOf<Subject>> = {},
): MachineReport {
  const { name, maxStates, onProgress, ...specification } = options;
  const search = (more: Environment, share: number) =>
    withStateSpace(machine, { ...specification, ...more }, name, (space: SearchSpace<unknown>) => {
      const search = new Search(space, specification as Specification<unknown>);
      search.run(share < 1 ? undefined : maxStates, share, onProgress);
      return { report: search.report(), ignoredOrder: space.ignoredOrder };
    }, plainChart);
  const { report, ignoredOrder } = search({}, 1);
  if (!ignoredOrder) return report;
  // A set may be a queue. Most are not, and have too many orders for more than a short search.
  if (specification.ordered === undefined && report.complete) {
    const ordered = search({ ordered: true }, SHORT_SEARCH).report;
    const known = new Set(witnessesOf(report));
    if (witnessesOf(ordered).some((one) => !known.has(one))) {
      return ordered.complete ? ordered : search({ ordered: true }, 1).report;
    }
    if (ordered.complete) return report;
  }
  const assumption =
    'the order within a Map, a Set or an object does not matter (else set "ordered")';
  return { ...report, assumptions: [...report.assumptions, assumption] };
}

/** A part of what a search may use. */
const SHORT_SEARCH = 0.1;

/** What a report shows to be possible. */
function witnessesOf({ properties, deadEnds, unhandledErrors, charts }: MachineReport): string[] {
  return [
    ...properties.filter(({ run }) => run).map(({ kind, name }) => `${kind} ${name}`),
    ...[...deadEnds, ...unhandledErrors].map(({ run }) => chartStates(run.states.at(-1)!)),
    ...charts.flatMap(({ machine, taken }) => taken.map((one) => `${machine} ${one}`)),
  ];
}

type Step = { readonly move: number; readonly to: number };

type Condition = (state: unknown) => boolean;

/** What a condition is in a state. It is undecided where it reads the unknown value. */
const [FALSE, TRUE, UNDECIDED] = [0, 1, 2];

/** How often properties can be asked in the time of a search. */
const MAX_ANSWERS = 3_000_000;

/** In so many states a property is checked for changing them, as by `sort()`. */
const GUARDED_STATES = 1000;

const PROGRESS_EVERY = 1024;

class Search {
  readonly #graph = new GraphBuilder();
  /** The states that `within` leaves out: they have no transitions. */
  readonly #outside = new Set<number>();
  #transitions = 0;
  #paths!: ShortestPaths;

  constructor(
    readonly space: SearchSpace<unknown>,
    readonly specification: Specification<unknown>,
  ) {}

  get #isComplete(): boolean {
    return this.#graph.expanded === this.#graph.size;
  }

  /** @param share The part of the budget that a search without `maxStates` may use. */
  run(
    maxStates: number | undefined,
    share: number,
    onProgress?: (progress: LivenessProgress) => void,
  ): void {
    const { space, specification: { within, always, sometimes, eventually } } = this;
    const steps: Step[] = [];
    const graph = this.#graph;
    const visit = (move: number, to: number) => {
      this.#transitions++;
      graph.add(move, to);
      if (eventually) steps.push({ move, to });
    };
    const conditions =
      [always, sometimes, eventually].flatMap((all) => Object.keys(all ?? {})).length;
    const isOverBudget = () => {
      const { time, memory } = space.used;
      return time + space.size * conditions / MAX_ANSWERS > share || memory > share;
    };
    let bounded = 0;
    for (let at = 0; at < space.size; at++) {
      for (; within && bounded < space.size; bounded++) {
        if (this.#ask("within", within, bounded) === FALSE) this.#outside.add(bounded);
      }
      if (this.#outside.has(0)) throw new ModelError('"within" is false in the first state');
      const states = space.size - this.#outside.size;
      if (maxStates === undefined ? isOverBudget() : states > maxStates) break;
      if (at % PROGRESS_EVERY === 0) {
        const progress = { states, frontier: space.size - at, transitions: this.#transitions };
        unwatched(onProgress)?.(progress);
      }
      try {
        if (!this.#outside.has(at)) space.expand(at, visit);
      } catch (error) {
        throw this.#withPath(error, at);
      }
      if (eventually) this.#addLoops(at, steps.splice(0));
      graph.endState();
    }
    this.#paths = shortestPaths(graph.close());
  }

  /** A move that changes nothing is fair to its other outcomes: a retry may fail for ever. */
  #addLoops(at: number, steps: readonly Step[]): void {
    for (const { move } of steps.filter(({ to }) => to === at)) {
      const action = this.space.actionOf(move);
      if (steps.some((other) => other.to !== at && this.space.actionOf(other.move) === action)) {
        this.#graph.add(move, at, true);
      }
    }
  }

  report(): MachineReport {
    const { space, specification } = this;
    const properties = (["always", "sometimes", "eventually"] as const).flatMap((kind) =>
      Object.entries(specification[kind] ?? {}).map(([name, condition]) => ({
        kind,
        name,
        ...this.#judge(kind, `${kind} "${name}"`, condition),
      }))
    );
    const has = (verdict: string) => properties.some((one) => one.verdict === verdict);
    const growing = this.#isComplete ? undefined : space.growth?.();
    return {
      machine: space.name,
      verdict: has("violated")
        ? "violated"
        : has("unjudged") || !this.#isComplete
        ? "unjudged"
        : "holds",
      complete: this.#isComplete,
      ...growing && { growing },
      states: space.size - this.#outside.size,
      transitions: this.#transitions,
      depth: this.#paths.distance.findLast((_, at) => !this.#outside.has(at))!,
      properties,
      deadEnds: this.#endings("active"),
      unhandledErrors: this.#endings("error"),
      charts: space.charts(),
      assumptions: [
        ...this.#outside.size > 0 ? ['no run goes on beyond "within"'] : [],
        ...properties.some(({ kind, verdict }) => kind === "eventually" && verdict === "holds") &&
            !space.moves.some((_, move) => space.isOptional?.(move))
          ? ["no move that stays possible is put off for ever, not even an event from outside"]
          : [],
        ...about(
          this.#absentFields(),
          "these fields of the context are spelled right, though no state has them: %",
        ),
        ...space.assumptions(),
      ],
    };
  }

  /** As in TLC, the first state beyond the bounds is judged, too: it can be reached. */
  #judge(
    kind: PropertyVerdict["kind"],
    what: string,
    condition: Condition,
  ): Omit<PropertyVerdict, "kind" | "name"> {
    const answers = new Uint8Array(this.space.size);
    const decisive = { always: FALSE, sometimes: TRUE, eventually: undefined }[kind];
    for (let at = 0; at < answers.length; at++) {
      answers[at] = this.#ask(what, condition, at);
      if (answers[at] !== decisive) continue;
      const run = this.#runOf(this.#paths.to(at));
      this.#confirm(run, (state) => Number(Boolean(condition(state))) === decisive);
      return { verdict: kind === "always" ? "violated" : "holds", run };
    }
    let doubts = Array.from(answers.keys());
    if (kind === "eventually") {
      const goal = answers.map((answer, at) => Number(answer !== FALSE || this.#outside.has(at)));
      const { lasso, pending } = fairLasso(this.#graph, this.#paths, { goal }, this.#fairness());
      if (lasso) {
        const run = {
          ...this.#runOf([...lasso.stem, ...lasso.cycle]),
          cycleFrom: lasso.stem.length,
        };
        this.#confirm(run, (state) => !condition(state));
        return { verdict: "violated", run };
      }
      const { offsets, targets } = this.#graph;
      const next = [...pending].flatMap((
        at,
      ) => [...targets.subarray(offsets[at], offsets[at + 1])]);
      doubts = [0, ...next].filter((at) => answers[at] !== TRUE);
    }
    const reason = doubts.some((at) => at >= this.#graph.expanded)
      ? "the search did not end"
      : doubts.some((at) => answers[at] === UNDECIDED)
      ? 'it reads an unknown value: offer values in "events" or "outcomes"'
      : kind !== "always" && doubts.some((at) => this.#outside.has(at))
      ? 'it may become true beyond "within"'
      : this.space.doubt;
    return reason
      ? { verdict: "unjudged", reason }
      : { verdict: kind === "sometimes" ? "violated" : "holds" };
  }

  #ask(what: string, condition: Condition, at: number): number {
    const state = this.space.view(at);
    const seen = unknownUses.seen;
    try {
      const answer: unknown = asModelError(() => `${what} fails`, () =>
        listening((sentence) => {
          throw new Error(`it ${sentence}`);
        }, () => condition(state)));
      const isUndecided = unknownUses.seen > seen;
      const changed = at < GUARDED_STATES && this.space.changedField?.(at);
      if (changed) throw new ModelError(`${what} changes ${changed} in place: work on a copy`);
      if (isUndecided) return UNDECIDED;
      if (typeof answer === "boolean") return Number(answer);
      const type = answer instanceof Promise ? "a promise" : typeof answer;
      throw new ModelError(
        `${what} must return true or false, not ${answer === null ? answer : type}`,
      );
    } catch (error) {
      throw this.#withPath(error, at);
    }
  }

  /** The fields that conditions read in the first states, and that no state has. */
  #absentFields(): string[] {
    const { space, specification: { always, sometimes, eventually } } = this;
    const conditions = [always, sometimes, eventually].flatMap((all) => Object.values(all ?? {}));
    const viewOf = (at: number) => space.view(at) as { context?: unknown };
    const absent = new Set<string>();
    const get = (context: object, field: string | symbol) => {
      if (typeof field === "string" && !(field in context)) absent.add(field);
      return Reflect.get(context, field);
    };
    for (let at = 0; conditions.length > 0 && at < Math.min(space.size, GUARDED_STATES); at++) {
      const state = viewOf(at);
      if (!isPlain(state.context)) return [];
      const watched = { ...state, context: new Proxy(state.context, { get }) };
      for (const condition of conditions) {
        try {
          condition(watched);
        } catch {
          // A verdict may have been found before this state, and it stands.
        }
      }
    }
    for (let at = 0; absent.size > 0 && at < space.size; at++) {
      for (const field of Object.keys(Object(viewOf(at).context))) absent.delete(field);
    }
    return [...absent];
  }

  /** Nothing is assumed of the values that a move brings, nor of guesses: only that it happens. */
  #fairness(): FairnessConstraint[] {
    const moves = this.space.moves.map((name) => ({ name, plan: () => undefined }));
    const strongly = (this.specification.fair ?? []).map((name) =>
      strong([name, `${name}(*`, `${name} [*`])
    );
    if (this.#isComplete) strongly.forEach((one) => assertHasMoves(one, moves));
    const actions = Map.groupBy(
      [...moves.keys()].filter((move) => !this.space.isOptional?.(move)),
      (move) => this.space.actionOf(move),
    );
    return [
      ...[...actions].map(([name, moves]) => ({
        strength: "weak" as const,
        name,
        moves: new Set(moves),
      })),
      ...strongly.flatMap((one) => constraintsOf(one, moves)),
    ];
  }

  #endings(status: "active" | "error"): Ending[] {
    const { offsets, moves, expanded } = this.#graph;
    const groups = new Map<string, { states: number; run: Run }>();
    for (let at = 0; at < expanded; at++) {
      let step = offsets[at]!;
      while (step < offsets[at + 1]! && this.space.isOptional?.(moves[step]!)) step++;
      if (step < offsets[at + 1]! || this.#outside.has(at) || this.space.status(at) !== status) {
        continue;
      }
      const key = this.space.chartStates(at);
      if (!groups.has(key)) groups.set(key, { states: 0, run: this.#runOf(this.#paths.to(at)) });
      groups.get(key)!.states++;
    }
    return [...groups.values()];
  }

  #runOf(steps: readonly Step[]): Run {
    return {
      path: steps.map(({ move }) => this.space.moves[move]!),
      states: [0, ...steps.map(({ to }) => to)].map((at) => this.space.describe(at)),
    };
  }

  /** Plays a run again from the start, so that it does not rest on states that were merged. */
  #confirm({ path }: Run, isAsFound: Condition): void {
    const state = this.space.play(path);
    if (state !== undefined && isAsFound(state)) return;
    throw new ModelError(
      `Machine "${this.space.name}" behaves otherwise when it is run again (${
        path.join(", ")
      }): a ` +
        "rule reads a variable outside, the identity of an object, or the order within a Map, a " +
        'Set or an object (then set "ordered")',
      { path },
    );
  }

  #withPath(error: unknown, at: number): unknown {
    if (!(error instanceof ModelError)) return error;
    const steps = shortestPaths(this.#graph.close()).to(at);
    const path = [...steps.map(({ move }) => this.space.moves[move]!), ...error.path ?? []];
    const more = path.length - 20;
    const shown = more > 1 ? path.toSpliced(10, more, `${more} more`) : path;
    const where = path.length === 0 ? "in the first state" : `on the path ${shown.join(", ")}`;
    return new ModelError(`${error.message} (${where})`, { cause: error.cause, path });
  }
}

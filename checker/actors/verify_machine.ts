/**
 * Explores a user's machine, and reports what is wrong with it: violated properties, dead ends,
 * errors that nothing handles, and the parts of its charts that are never used.
 *
 * @module
 */
import { type ChartCoverage, mergeCoverage } from "../coverage.ts";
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
import { assertSpecification, type Environment, type Specification } from "./specification.ts";
import {
  about,
  type ActorDescription,
  chartStates,
  errorIn,
  type SearchSpace,
} from "./state_space.ts";
import { type StateOf, withStateSpace } from "./subject.ts";
import { isPlain, unknownUses } from "./unknown.ts";
import { displayed } from "./value_text.ts";

/** A {@link Specification}, and how the search is run. */
export interface VerifyMachineOptions<State> extends Specification<State> {
  /** The name of a machine that has no `id`. */
  readonly name?: string | undefined;
  /** Stop after this many states. Default: stop when the search budget is used up. */
  readonly maxStates?: number | undefined;
  /** Called periodically during the search. */
  readonly onProgress?: (progress: LivenessProgress) => void;
}

/** A run from the initial state. */
export interface Run {
  /** The names of the run's moves. */
  readonly path: readonly string[];
  /** The initial state, and the state after each move. */
  readonly states: readonly (readonly ActorDescription[])[];
  /**
   * For an infinite run, the index from which the moves repeat. An empty cycle means stuttering.
   */
  readonly cycleFrom?: number;
  /** The input that the run starts with, as text, if `inputs` offers it. */
  readonly input?: string;
}

/** The verdict of one property. */
export interface PropertyVerdict {
  /** The kind of property. */
  readonly kind: "always" | "sometimes" | "eventually";
  /** The name of the property. */
  readonly name: string;
  /** "unknown": no violation was found, but the check was incomplete. */
  readonly verdict: "holds" | "violated" | "unknown";
  /** Why the verdict is "unknown". */
  readonly reason?: string;
  /** A shortest counterexample; for `sometimes` a shortest example. */
  readonly run?: Run;
}

/** A group of terminal states that have the same active chart states. */
export interface Ending {
  /** The number of states in the group. */
  readonly states: number;
  /** A shortest run to a state in the group. */
  readonly run: Run;
  /** True if every run to these states guesses a guard's result, so real data may not get there. */
  readonly isGuessed: boolean;
  /** For an unhandled error: what failed, as a sentence. */
  readonly error?: string;
}

/** What {@link verifyMachine} found. */
export interface MachineReport {
  /** The name of the machine. */
  readonly machine: string;
  /** "violated" by a property or an unhandled error; else "unknown" if any check is incomplete. */
  readonly verdict: "holds" | "violated" | "unknown";
  /** True if every reachable state within the bounds was explored. */
  readonly complete: boolean;
  /** The part of the state with the most distinct values, if the search did not finish. */
  readonly growing?: string;
  /** How many states were found within the bounds. */
  readonly states: number;
  /** The number of transitions, including transitions that change nothing. */
  readonly transitions: number;
  /** The number of moves to the furthest state. */
  readonly depth: number;
  /** Each property, in the order `always`, `sometimes`, `eventually`. */
  readonly properties: readonly PropertyVerdict[];
  /** The states in which the machine is stuck without being done. */
  readonly deadEnds: readonly Ending[];
  /** Where a rule that throws, or an actor's error without an `onError`, ends the machine. */
  readonly unhandledErrors: readonly Ending[];
  /** The states and transitions that were used and those that were not, chart by chart. */
  readonly charts: readonly ChartCoverage[];
  /** The assumptions behind these results, one sentence each. */
  readonly assumptions: readonly string[];
}

/**
 * Explores every state that a machine and its actors can reach, and checks its properties.
 *
 * Promises, callbacks, observables and custom actions are not run: their outcomes are moves.
 *
 * @throws {ModelError} for a machine that cannot be explored soundly, with the place and a path.
 */
export function verifyMachine<Subject extends Machine | System>(
  machine: Subject,
  options: VerifyMachineOptions<StateOf<Subject>> = {},
): MachineReport {
  const { name, maxStates, onProgress, ...specification } = options;
  assertSpecification(specification);
  if (specification.inputs && specification.input === undefined) {
    return specification.inputs.map((input) =>
      withInput(verifyMachine(machine, { ...options, input, inputs: undefined }), displayed(input))
    ).reduce(combined);
  }
  const search = (more: Environment, share: number) =>
    withStateSpace(machine, { ...specification, ...more }, name, (space: SearchSpace<unknown>) => {
      const search = new Search(space, specification as Specification<unknown>);
      search.run(share < 1 ? undefined : maxStates, share, onProgress);
      return { report: search.report(), ignoredOrder: space.ignoredOrder };
    }, plainChart);
  const { report, ignoredOrder } = search({}, 1);
  if (!ignoredOrder) return report;
  // A set's order may matter, as in a queue. Orders multiply the states, so only search briefly.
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

/** Copies a report, naming the input in each run. */
function withInput(report: MachineReport, input: string): MachineReport {
  const named = <T extends { run?: Run }>(one: T): T =>
    one.run ? { ...one, run: { ...one.run, input } } : one;
  return {
    ...report,
    properties: report.properties.map(named),
    deadEnds: report.deadEnds.map(named),
    unhandledErrors: report.unhandledErrors.map(named),
  };
}

/** Merges two inputs' reports. A `sometimes` must hold for either; other properties for both. */
function combined(one: MachineReport, other: MachineReport): MachineReport {
  const properties = one.properties.map((first, i) => {
    const both = [first, other.properties[i]!];
    const decisive = first.kind === "sometimes" ? "holds" : "violated";
    return both.find(({ verdict }) => verdict === decisive) ??
      both.find(({ verdict }) => verdict === "unknown") ?? first;
  });
  const findings = {
    complete: one.complete && other.complete,
    properties,
    unhandledErrors: [...one.unhandledErrors, ...other.unhandledErrors],
  };
  return {
    ...other,
    ...one,
    ...findings,
    verdict: verdictOf(findings),
    states: one.states + other.states,
    transitions: one.transitions + other.transitions,
    depth: Math.max(one.depth, other.depth),
    deadEnds: [...one.deadEnds, ...other.deadEnds],
    charts: mergeCoverage([one.charts, other.charts]),
    assumptions: [...new Set([...one.assumptions, ...other.assumptions])],
  };
}

function verdictOf(
  report: Pick<MachineReport, "complete" | "properties" | "unhandledErrors">,
): MachineReport["verdict"] {
  const has = (verdict: string) => report.properties.some((one) => one.verdict === verdict);
  if (has("violated") || report.unhandledErrors.length > 0) return "violated";
  return has("unknown") || !report.complete ? "unknown" : "holds";
}

/** The fraction of the full search budget that a short search may use. */
const SHORT_SEARCH = 0.1;

/**
 * Texts for comparing two reports: the properties that have an example or a counterexample, the
 * dead ends, the unhandled errors, and the transitions taken.
 */
function witnessesOf({ properties, deadEnds, unhandledErrors, charts }: MachineReport): string[] {
  return [
    ...properties.filter(({ run }) => run).map(({ kind, name }) => `${kind} ${name}`),
    ...[...deadEnds, ...unhandledErrors].map(({ run }) => chartStates(run.states.at(-1)!)),
    ...charts.flatMap(({ machine, taken }) => taken.map((one) => `${machine} ${one}`)),
  ];
}

type Step = { readonly move: number; readonly to: number };

type Condition = (state: unknown) => boolean;

/** The value of a condition in a state: undecided if the condition reads the unknown value. */
const [FALSE, TRUE, UNDECIDED] = [0, 1, 2];

/** The number of property evaluations that fit in the time budget of a search. */
const MAX_ANSWERS = 3_000_000;

/**
 * The number of states in which properties are checked for mutating the state, as `sort()` does.
 */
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

  /**
   * Adds the self-loops whose action can also leave the state, so that a retry that fails for ever
   * counts as a fair run.
   */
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
        ...this.#check(kind, `${kind} "${name}"`, condition),
      }))
    );
    const unhandledErrors = this.#endings("error");
    const growing = this.#isComplete ? undefined : space.growth?.();
    return {
      machine: space.name,
      verdict: verdictOf({ complete: this.#isComplete, properties, unhandledErrors }),
      complete: this.#isComplete,
      ...growing && { growing },
      states: space.size - this.#outside.size,
      transitions: this.#transitions,
      depth: this.#paths.distance.findLast((_, at) => !this.#outside.has(at))!,
      properties,
      deadEnds: this.#endings("active"),
      unhandledErrors,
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

  /** Checks a property. As in TLC, the first states beyond the bounds are checked too. */
  #check(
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
      ? { verdict: "unknown", reason }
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
          // A verdict found before this state remains valid.
        }
      }
    }
    for (let at = 0; absent.size > 0 && at < space.size; at++) {
      for (const field of Object.keys(Object(viewOf(at).context))) absent.delete(field);
    }
    return [...absent];
  }

  /**
   * Weak fairness for each action (a move regardless of its values and guesses) that is not
   * optional, and strong fairness for the moves listed in `fair`.
   */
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
    const { space } = this;
    const { offsets, moves, expanded } = this.#graph;
    const groups = new Map<string, number[]>();
    for (let at = 0; at < space.size; at++) {
      // An error counts even in a state that was not expanded, or that is outside the bounds.
      if (status === "active") {
        if (at >= expanded || this.#outside.has(at)) continue;
        let step = offsets[at]!;
        while (step < offsets[at + 1]! && space.isOptional?.(moves[step]!)) step++;
        if (step < offsets[at + 1]!) continue;
      }
      if (space.status(at) !== status) continue;
      const key = `${space.chartStates(at)} ${errorIn(space, at)}`;
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)!.push(at);
    }
    const hasGuesses = groups.size > 0 && space.moves.some((_, move) => space.isGuessed?.(move));
    const certain = hasGuesses ? this.#stepsWithoutGuesses() : undefined;
    return [...groups.values()].map((states) => {
      const at = states.find((at) => certain?.has(at)) ?? states[0]!;
      const steps: Step[] = certain?.has(at) ? [] : [...this.#paths.to(at)];
      for (let step = certain?.get(at); step; step = certain!.get(step.from)) steps.unshift(step);
      const error = errorIn(space, at);
      return {
        states: states.length,
        run: this.#runOf(steps),
        isGuessed: certain?.has(at) === false,
        ...error && { error },
      };
    });
  }

  /** For each state that is reachable without a guessed guard: the last step of a shortest path. */
  #stepsWithoutGuesses(): Map<number, Step & { from: number } | undefined> {
    const { offsets, moves, targets, expanded } = this.#graph;
    const found = new Map<number, Step & { from: number } | undefined>([[0, undefined]]);
    for (const from of found.keys()) {
      for (let step = offsets[from]!; from < expanded && step < offsets[from + 1]!; step++) {
        const [move, to] = [moves[step]!, targets[step]!];
        if (!found.has(to) && !this.space.isGuessed?.(move)) found.set(to, { from, move, to });
      }
    }
    return found;
  }

  #runOf(steps: readonly Step[]): Run {
    return {
      path: steps.map(({ move }) => this.space.moves[move]!),
      states: [0, ...steps.map(({ to }) => to)].map((at) => this.space.describe(at)),
    };
  }

  /** Replays a run from the start, to confirm that it does not depend on merged states. */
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

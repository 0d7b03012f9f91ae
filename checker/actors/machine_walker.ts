/**
 * Explores a user's machine one path or a few states at a time, for replays and interactive use.
 *
 * @module
 */
import type { Search } from "../breadth_first_search.ts";
import { asModelError, ModelError } from "../model_error.ts";
import type { LocalState, Machine, System } from "../system.ts";
import { rejectingImpurity } from "./impurity.ts";
import type { LogReport } from "./replay_log.ts";
import type { Specification } from "./specification.ts";
import {
  anonymous,
  errorIn,
  type LoggedEvent,
  type LoggedStep,
  type StateSpace,
} from "./state_space.ts";
import { withStateSpace } from "./subject.ts";
import { unknownUses } from "./unknown.ts";
import { displayed } from "./value_text.ts";
import type { PropertyVerdict, Run } from "./verify_machine.ts";

/** The snapshot of each machine, by the name of its actor; the root has the empty name. */
export type Snapshots = Readonly<Record<string, LocalState>>;

/** The result of following one path. */
export interface MachineWalk {
  /** The moves and states of the path. */
  readonly run: Run;
  /** The moves that can follow. */
  readonly possible: readonly string[];
  /** The state after the given number of moves. */
  snapshots(moves: number): Snapshots;
  /** The verdicts on this path alone; `run` ends where a property is decided. */
  readonly properties: readonly PropertyVerdict[];
  /** The unhandled error with which the path ends, if there is one. */
  readonly error: string | undefined;
}

/** Follows paths through a machine, and runs a breadth-first search in increments. */
export class MachineWalker {
  /** How many states the search has found at each distance from the initial state. */
  readonly levels: number[] = [1];
  /** How many transitions the search has tried. */
  transitions = 0;
  readonly #space: StateSpace<unknown>;
  readonly #specification: Specification<unknown>;
  /**
   * The states found, in search order. `at` is the state's number in the space, which may differ.
   */
  readonly #found = [{ at: 0, parent: -1, move: "", depth: 0 }];
  readonly #numbers = new Map([[0, 0]]);
  #expanded = 0;

  /** Starts the machine. The constructor and all methods may throw a {@link ModelError}. */
  constructor(machine: Machine | System, specification: Specification<unknown>, name: string) {
    this.#specification = specification;
    this.#space = withStateSpace(machine, specification, name, (space) => space);
  }

  /** How many states the search has found. */
  get states(): number {
    return this.#found.length;
  }

  /** Follows a path. Throws a {@link ModelError} for a move that is not enabled. */
  walk(path: readonly string[]): MachineWalk {
    const states = [0];
    const stepsFromLast = () => rejectingImpurity(() => this.#stepsFrom(states.at(-1)!));
    for (const move of path) {
      const steps = stepsFromLast();
      if (!steps.has(move)) {
        throw new ModelError(
          `Step ${states.length}, ${move}, cannot happen there; possible: ${
            [...steps.keys()].join(", ") || "nothing"
          }`,
        );
      }
      states.push(steps.get(move)!);
    }
    return { ...this.#walkThrough(path, states), possible: [...stepsFromLast().keys()] };
  }

  /**
   * The run that `replayLog` found for a log. It has a step for each inferred move and for each
   * explained event, including events that actors sent each other within the previous step.
   */
  walkLog(log: readonly LoggedEvent[], report: LogReport): Omit<MachineWalk, "possible"> {
    const space = this.#space;
    const hidden = Map.groupBy(report.hidden, ({ before }) => before);
    // An event may have several outcomes, and only later lines show which one occurred.
    let ends: LinkedStep[] = [{ move: "", to: 0, echoes: space.firstEchoes }];
    const extend = (stepsAfter: (end: LoggedStep) => LoggedStep[]) => {
      const all = rejectingImpurity(() =>
        ends.flatMap((earlier) => stepsAfter(earlier).map((step) => ({ ...step, earlier })))
      );
      ends = [...new Map(all.map((one) => [`${one.to} ${one.echoes}`, one])).values()];
    };
    log.slice(0, report.events).forEach((line, index) => {
      for (const { move } of hidden.get(index) ?? []) {
        extend(({ to }) => space.hidden(to).filter((one) => one.move === move));
      }
      extend((end) => stepsFor(space, end, line));
    });
    const steps = [
      ends.find(({ to }) => displayed(space.describe(to)) === displayed(report.state))!,
    ];
    for (const { earlier } of steps) if (earlier) steps.push(earlier);
    steps.reverse();
    return this.#walkThrough(steps.slice(1).map(({ move }) => move), steps.map(({ to }) => to));
  }

  #walkThrough(path: readonly string[], states: readonly number[]): Omit<MachineWalk, "possible"> {
    const run = { path, states: states.map((at) => this.#space.describe(at)) };
    return {
      run,
      error: errorIn(this.#space, states.at(-1)!),
      snapshots: (moves) => this.#space.snapshots(states[moves]!),
      properties: (["always", "sometimes", "eventually"] as const).flatMap((kind) =>
        Object.entries(this.#specification[kind] ?? {}).map(([name, condition]) =>
          verdictOn(run, kind, name, states.map((at) => this.#answer(name, condition, at)))
        )
      ),
    };
  }

  /** Expands at most `states` more states. Returns false once the search has ended. */
  advance(states: number): boolean {
    const { within } = this.#specification;
    return rejectingImpurity(() => {
      for (let i = 0; i < states && this.#expanded < this.states; i++) {
        const parent = this.#expanded++;
        const depth = this.#found[parent]!.depth + 1;
        for (const [move, at] of this.#stepsFrom(this.#found[parent]!.at)) {
          this.transitions++;
          if (this.#numbers.has(at) || within && this.#answer("within", within, at) === false) {
            continue;
          }
          this.#numbers.set(at, this.#found.push({ at, parent, move, depth }) - 1);
          this.levels[depth] = (this.levels[depth] ?? 0) + 1;
        }
      }
      return this.#expanded < this.states;
    });
  }

  /** The snapshots of a state that the search has found. */
  snapshots(state: number): Snapshots {
    return this.#space.snapshots(this.#found[state]!.at);
  }

  /** A shortest path to a state that the search has found. */
  pathTo(state: number): string[] {
    const path = [];
    for (let one = this.#found[state]!; one.parent >= 0; one = this.#found[one.parent]!) {
      path.push(one.move);
    }
    return path.reverse();
  }

  /** The parent and the successors of a state, as in a {@link Search}. */
  neighbours(state: number): ReturnType<Search["neighbours"]> {
    const { at, parent } = this.#found[state]!;
    const steps = rejectingImpurity(() => this.#stepsFrom(at));
    return {
      parent,
      next: [...steps].map(([move, to]) => ({ move, to: this.#numbers.get(to) ?? -1 })),
    };
  }

  #stepsFrom(at: number): Map<string, number> {
    const steps = new Map<string, number>();
    this.#space.expand(at, (move, to) => steps.set(this.#space.moves[move]!, to));
    return steps;
  }

  /** Evaluates a condition in a state; undefined if it reads `UNKNOWN` or returns no boolean. */
  #answer(name: string, condition: (state: unknown) => boolean, at: number): boolean | undefined {
    const state = this.#space.view(at);
    const seen = unknownUses.seen;
    const answer = asModelError(() => `"${name}" fails`, () => condition(state));
    return unknownUses.seen > seen || typeof answer !== "boolean" ? undefined : answer;
  }
}

interface LinkedStep extends LoggedStep {
  readonly earlier?: LinkedStep;
}

function stepsFor(
  space: StateSpace<unknown>,
  { to, echoes }: LoggedStep,
  line: LoggedEvent,
): LoggedStep[] {
  const { type } = line.event;
  if (/^xstate\.(init|stop|promise\.|observable\.)/.test(type)) return [{ move: "", to, echoes }];
  const echo = echoes.map(anonymous).indexOf(anonymous(type));
  return [
    ...space.follow(to, line),
    ...echo < 0 ? [] : [{ move: "", to, echoes: echoes.toSpliced(echo, 1) }],
  ].filter(({ to }) => line.state === undefined || space.isIn(to, line));
}

function verdictOn(
  { path, states }: Run,
  kind: PropertyVerdict["kind"],
  name: string,
  answers: readonly (boolean | undefined)[],
): PropertyVerdict {
  const isAlways = kind === "always";
  const at = answers.indexOf(!isAlways);
  if (at >= 0) {
    return {
      kind,
      name,
      verdict: isAlways ? "violated" : "holds",
      run: { path: path.slice(0, at), states: states.slice(0, at + 1) },
    };
  }
  if (isAlways && !answers.includes(undefined)) return { kind, name, verdict: "holds" };
  return {
    kind,
    name,
    verdict: "unknown",
    reason: answers.includes(undefined) ? "its answer is unknown" : "not true yet on this path",
  };
}

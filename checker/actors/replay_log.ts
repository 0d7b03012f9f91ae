/**
 * Checks whether a machine has a run that produces a log's events in the same order.
 *
 * @module
 */
import { ModelError } from "../model_error.ts";
import type { Event, Machine, System } from "../system.ts";
import type { Environment } from "./specification.ts";
import {
  type ActorDescription,
  anonymous,
  type LoggedEvent,
  type LoggedStep,
  type StateSpace,
} from "./state_space.ts";
import { isSystem, withStateSpace } from "./subject.ts";
import { isPlain } from "./unknown.ts";
import { displayed } from "./value_text.ts";

/** A move that the log does not show, and that must have happened. */
export interface HiddenMove {
  /** The name of the move. */
  readonly move: string;
  /** The index of the logged event that the move precedes. */
  readonly before: number;
}

/** The first logged event that none of the machine's possible states allows. */
export interface RefusedEvent {
  /** The index of the event in the log. */
  readonly index: number;
  /**
   * The first few states that the machine may be in before the event, fewest hidden moves first.
   */
  readonly states: readonly (readonly ActorDescription[])[];
  /** The number of possible states not listed in `states`. */
  readonly moreStates: number;
  /** The moves that are enabled in any of the possible states. */
  readonly possible: readonly string[];
  /** What blocks the event, such as a guard. */
  readonly obstacle?: string;
  /** The fewest moves after which the event would be allowed, if a short search finds any. */
  readonly missing?: readonly string[];
  /** The state from which the `missing` moves begin. */
  readonly missingFrom?: readonly ActorDescription[];
}

/** What {@link replayLog} found. */
export interface LogReport {
  /** The name of the machine. */
  readonly machine: string;
  /** "unknown": an event is rejected, but not all hidden moves could be tried. */
  readonly verdict: "holds" | "violated" | "unknown";
  /** How many events are explained. */
  readonly events: number;
  /** The moves that were inferred to explain the events. */
  readonly hidden: readonly HiddenMove[];
  /** The state after the last explained event. */
  readonly state: readonly ActorDescription[];
  /** The first event that could not be explained, if any. */
  readonly refused?: RefusedEvent;
}

/**
 * Replays a log on a machine. Infers the promise outcomes and delays that the log leaves out.
 *
 * An event is allowed where an active state has a transition for it whose guard is true.
 *
 * @throws {ModelError} for an empty log, and for a machine that cannot be explored soundly.
 */
export function replayLog(
  machine: Machine | System,
  entries: readonly (Event | LoggedEvent)[],
  { name, ...environment }: Environment & { readonly name?: string } = {},
): LogReport {
  if (environment.inputs?.length && environment.input === undefined) {
    // The machine allows a log if it does so with any of its inputs.
    const reports = environment.inputs.map((input) =>
      replayLog(machine, entries, { ...environment, ...name && { name }, input, inputs: undefined })
    );
    return reports.find(({ verdict }) => verdict === "holds") ?? reports.find(({ verdict }) =>
      verdict === "unknown"
    ) ??
      reports.reduce((best, one) => one.events > best.events ? one : best);
  }
  const log = entries.map((one) => "type" in Object(one) ? { event: one } : one) as LoggedEvent[];
  const wrong = log.findIndex((line) =>
    typeof line?.event?.type !== "string" || !isStateValue(line.state ?? "")
  );
  if (wrong >= 0) {
    throw new ModelError(
      `Entry ${wrong} of the log must look like { type: "go" } or { event: { type: "go" }, state: "busy" }`,
    );
  }
  if (!log.some(isMove)) throw new ModelError("The log has no events");
  const { type, input } = log[0]!.event;
  const defaults = isSystem(machine)
    ? {}
    : { ordered: true, ...type === "xstate.init" && { input } };
  return withStateSpace(machine, { ...defaults, ...environment }, name, (space) => {
    // A counting timer allows unbounded hidden moves, so start with a narrow search.
    let reached = replayWithin(space, log, 8, Infinity);
    const time = 2 * space.used.time + 1;
    for (let width = 64; reached.events < log.length && reached.isCut; width *= 8) {
      if (width > MAX_WIDTH) break;
      const wider = replayWithin(space, log, width, time);
      if (wider.isOverBudget) break;
      reached = wider;
    }
    if (reached.isOverBudget) {
      throw new ModelError(
        `Machine "${space.name}" allows the first ${reached.events} events, but the states of more ` +
          `do not fit in memory: ${space.growth?.()} grows`,
      );
    }
    const { events, candidates, isCut } = reached;
    const hidden: HiddenMove[] = [];
    for (let list = candidates[0]!.hidden; list; list = list.earlier) hidden.push(list.last);
    const report = {
      machine: space.name,
      events,
      hidden: hidden.reverse(),
      state: space.describe(candidates[0]!.at),
    };
    if (events === log.length) return { ...report, verdict: "holds" };
    const states = [...new Set(candidates.map(({ at }) => at))];
    return {
      ...report,
      verdict: isCut ? "unknown" : "violated",
      refused: { index: events, ...refusalOf(space, states, log[events]!) },
    };
  });
}

function isStateValue(value: unknown): boolean {
  return typeof value === "string" || isPlain(value) && Object.values(value).every(isStateValue);
}

/** False for inspection events that are not moves: actor start and stop, and promise internals. */
function isMove({ event }: LoggedEvent): boolean {
  return !/^xstate\.(init|stop|promise\.|observable\.)/.test(event.type);
}

/**
 * The limits of one pass over a log. `memory` is a multiple of the default search budget. `states`
 * limits the candidates visited, and grows by ten with each line.
 */
const BUDGET = { memory: 4, states: 1_000_000 };

/** The maximum number of candidate states kept between two events. */
const MAX_WIDTH = 4096;

/** One way to explain the log so far. */
interface Candidate {
  readonly at: number;
  /**
   * The types of the events that actors exchanged in the last step. The log may still list them.
   */
  readonly echoes: readonly string[];
  readonly hidden: HiddenMoves | undefined;
}

interface HiddenMoves {
  readonly last: HiddenMove;
  readonly earlier: HiddenMoves | undefined;
  readonly length: number;
}

const costOf = ({ hidden }: Candidate) => hidden?.length ?? 0;

function replayWithin(
  space: StateSpace<unknown>,
  log: readonly LoggedEvent[],
  width: number,
  time: number,
) {
  const steps = remembering(space);
  let candidates: Candidate[] = [{ at: 0, echoes: space.firstEchoes, hidden: undefined }];
  let [isCut, states] = [false, 0];
  for (const [index, line] of log.entries()) {
    if (!isMove(line)) continue;
    const { used } = space;
    if (used.time > time || used.memory > BUDGET.memory || states > BUDGET.states + 10 * index) {
      return { events: index, candidates, isCut, isOverBudget: true };
    }
    try {
      const all = withHiddenMoves(steps, candidates, index, width + 1);
      isCut ||= all.length > width;
      states += all.length;
      candidates = all.flatMap((one) => followed(steps, one, line));
      if (candidates.length === 0) return { events: index, candidates: all, isCut };
    } catch (error) {
      if (!(error instanceof ModelError)) throw error;
      throw new ModelError(`${error.message} (at event ${index + 1} of the log)`);
    }
  }
  return { events: log.length, candidates, isCut };
}

type Steps = Pick<StateSpace<unknown>, "hidden" | "follow" | "isIn">;

/** Caches steps, because a long log often repeats the same event in the same state. */
function remembering(space: Steps): Steps {
  const known = new Map<string, LoggedStep[]>();
  const once = (key: string, find: () => LoggedStep[]) => {
    if (known.size > 100_000) known.clear();
    return known.get(key) ?? known.set(key, find()).get(key)!;
  };
  return {
    hidden: (at) => once(`${at}`, () => space.hidden(at)),
    follow: (at, line) =>
      once(`${at} ${line.actor} ${displayed(line.event)}`, () => space.follow(at, line)),
    isIn: (at, line) => space.isIn(at, line),
  };
}

function followed(space: Steps, one: Candidate, line: LoggedEvent): Candidate[] {
  const echo = line.state === undefined || space.isIn(one.at, line)
    ? one.echoes.map(anonymous).indexOf(anonymous(line.event.type))
    : -1;
  const steps = space.follow(one.at, line).filter(({ to }) =>
    line.state === undefined || space.isIn(to, line)
  );
  return [
    ...echo < 0 ? [] : [{ ...one, echoes: one.echoes.toSpliced(echo, 1) }],
    ...steps.map(({ to, echoes }) => ({ at: to, echoes, hidden: one.hidden })),
  ];
}

/**
 * The candidates plus those reachable by hidden moves, without duplicates, fewest hidden moves
 * first. Returns at most `most`. `before` is the index of the next logged event.
 */
function withHiddenMoves(
  space: Steps,
  candidates: readonly Candidate[],
  before: number,
  most: number,
): Candidate[] {
  const found = new Map<string, Candidate>();
  const further: Candidate[] = [];
  for (let [i, j] = [0, 0]; found.size < most && (candidates[i] || further[j]);) {
    const isFurther = !candidates[i] || further[j] && costOf(further[j]!) < costOf(candidates[i]!);
    const one = isFurther ? further[j++]! : candidates[i++]!;
    const key = `${one.at} ${one.echoes}`;
    if (found.has(key)) continue;
    found.set(key, one);
    further.push(
      ...space.hidden(one.at).map(({ move, to, echoes }: LoggedStep) => ({
        at: to,
        echoes,
        hidden: { last: { move, before }, earlier: one.hidden, length: costOf(one) + 1 },
      })),
    );
  }
  return [...found.values()];
}

const MAX_STATES_SHOWN = 5;

/** The number of states searched to find a state that allows a rejected event. */
const NEAR_STATES = 2000;

/** The fraction of a full search budget available for explaining a rejected event. */
const NEAR_BUDGET = 0.2;

function refusalOf(
  space: StateSpace<unknown>,
  states: readonly number[],
  line: LoggedEvent,
): Omit<RefusedEvent, "index"> {
  const possible = new Set<string>();
  const paths = new Map(states.map((at) => [at, { from: at, path: [] as readonly string[] }]));
  const obstacle = states.values().map((at) => space.obstacle(at, line)).find(Boolean);
  let nearest: Pick<RefusedEvent, "missing" | "missingFrom"> = {};
  const { time, memory } = space.used;
  for (const [at, { from, path }] of paths) {
    if (path.length > 0 && space.used.time + space.used.memory > time + memory + NEAR_BUDGET) break;
    try {
      if (
        path.length > 0 && followed(space, { at, echoes: [], hidden: undefined }, line).length > 0
      ) {
        nearest = { missing: path, missingFrom: space.describe(from) };
        break;
      }
      space.expand(at, (move, to) => {
        const name = space.moves[move]!;
        if (path.length === 0) possible.add(name);
        if (!paths.has(to) && paths.size < NEAR_STATES) {
          paths.set(to, { from, path: [...path, name] });
        }
      });
    } catch (error) {
      // An error in a rule that the log never reached must not hide the rejected event.
      if (!(error instanceof ModelError)) throw error;
    }
  }
  // Deduplicate, because states that differ only in timers have the same description.
  const described = states.slice(0, MAX_STATES_SHOWN).map((at) => space.describe(at));
  const shown = new Map(described.map((one) => [displayed(one), one]));
  return {
    states: [...shown.values()],
    moreStates: states.length - described.length,
    possible: [...possible],
    ...obstacle && { obstacle },
    ...nearest,
  };
}

/**
 * A log against a machine: is there a run of the machine that shows these events in this order?
 *
 * @module
 */
import { ModelError } from "../model_error.ts";
import type { Machine, System } from "../system.ts";
import type { Environment } from "./specification.ts";
import type { ActorDescription, LoggedEvent, LoggedStep, StateSpace } from "./state_space.ts";
import { withStateSpace } from "./subject.ts";

/** A move that the log does not show, and that must have happened. */
export interface HiddenMove {
  /** Its name. */
  readonly move: string;
  /** The index of the event that it comes before. */
  readonly before: number;
}

/** The first event that no state allows. */
export interface RefusedEvent {
  /** Its index in the log. */
  readonly index: number;
  /** The states that the machine can be in by then, the one with the fewest hidden moves first. */
  readonly states: readonly (readonly ActorDescription[])[];
  /** The moves that are possible in any of them. */
  readonly possible: readonly string[];
  /** What stands in its way, such as a guard. */
  readonly obstacle?: string;
  /** The fewest moves after which it would be allowed, if a short search finds any. */
  readonly missing?: readonly string[];
}

/** What {@link replayLog} found. */
export interface LogReport {
  /** The name of the machine. */
  readonly machine: string;
  /** Unjudged: an event is refused, but not all hidden moves could be tried. */
  readonly verdict: "holds" | "violated" | "unjudged";
  /** How many events are explained. */
  readonly events: number;
  /** The moves that were filled in to explain them. */
  readonly hidden: readonly HiddenMove[];
  /** The state after them. */
  readonly state: readonly ActorDescription[];
  /** The event after them, if there is one. */
  readonly refused?: RefusedEvent;
}

/**
 * Replays a log on a machine. Outcomes of promises and delays that the log leaves out are filled in.
 *
 * An event is allowed where an active state has a transition for it whose guard is true.
 *
 * @throws {ModelError} for an empty log, and for a machine that cannot be explored honestly.
 */
export function replayLog(
  machine: Machine | System,
  log: readonly LoggedEvent[],
  { name, ...environment }: Environment & { readonly name?: string } = {},
): LogReport {
  if (log.length === 0) throw new ModelError("The log has no events");
  const wrong = log.findIndex((line) => typeof line?.event?.type !== "string");
  if (wrong >= 0) {
    throw new ModelError(`Entry ${wrong} of the log must look like { event: { type: "go" } }`);
  }
  return withStateSpace(machine, environment, name, (space) => {
    // A timer that counts has no end of hidden moves: few are tried first.
    let reached = replayWithin(space, log, 8);
    for (let width = 64; reached.events < log.length && reached.isCut; width *= 8) {
      if (width > MAX_WIDTH || space.isOverBudget) break;
      reached = replayWithin(space, log, width);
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
      verdict: isCut ? "unjudged" : "violated",
      refused: { index: events, ...refusalOf(space, states, log[events]!) },
    };
  });
}

/** How many states are kept between two events at most. */
const MAX_WIDTH = 4096;

/** One way to explain the log so far. */
interface Candidate {
  readonly at: number;
  /** Events of the last step that the log may still show. */
  readonly echoes: readonly string[];
  readonly hidden: HiddenMoves | undefined;
}

interface HiddenMoves {
  readonly last: HiddenMove;
  readonly earlier: HiddenMoves | undefined;
  readonly length: number;
}

const costOf = ({ hidden }: Candidate) => hidden?.length ?? 0;

function replayWithin(space: StateSpace<unknown>, log: readonly LoggedEvent[], width: number) {
  let candidates: Candidate[] = [{ at: 0, echoes: space.firstEchoes, hidden: undefined }];
  let isCut = false;
  for (const [index, line] of log.entries()) {
    try {
      const all = withHiddenMoves(space, candidates, index, width + 1);
      isCut ||= all.length > width;
      candidates = all.flatMap((one) => followed(space, one, line));
      if (candidates.length === 0) return { events: index, candidates: all, isCut };
    } catch (error) {
      if (!(error instanceof ModelError)) throw error;
      throw new ModelError(`${error.message} (at event ${index + 1} of the log)`);
    }
  }
  return { events: log.length, candidates, isCut };
}

function followed(space: StateSpace<unknown>, one: Candidate, line: LoggedEvent): Candidate[] {
  const echo = line.state === undefined || space.isIn(one.at, line)
    ? one.echoes.indexOf(line.event.type)
    : -1;
  const steps = space.follow(one.at, line).filter(({ to }) =>
    line.state === undefined || space.isIn(to, line)
  );
  return [
    ...echo < 0 ? [] : [{ ...one, echoes: one.echoes.toSpliced(echo, 1) }],
    ...steps.map(({ to, echoes }) => ({ at: to, echoes, hidden: one.hidden })),
  ];
}

/** The candidates, and where hidden moves lead from them: each state once, the cheapest first. */
function withHiddenMoves(
  space: StateSpace<unknown>,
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

/** How many states are searched for one that allows a refused event. */
const NEAR_STATES = 2000;

function refusalOf(
  space: StateSpace<unknown>,
  states: readonly number[],
  line: LoggedEvent,
): Omit<RefusedEvent, "index"> {
  const possible = new Set<string>();
  const paths = new Map<number, readonly string[]>(states.map((at) => [at, []]));
  const obstacle = states.values().map((at) => space.obstacle(at, line)).find(Boolean);
  let missing: readonly string[] | undefined;
  for (const [at, path] of paths) {
    try {
      if (
        path.length > 0 && followed(space, { at, echoes: [], hidden: undefined }, line).length > 0
      ) {
        missing = path;
        break;
      }
      space.expand(at, (move, to) => {
        const name = space.moves[move]!;
        if (path.length === 0) possible.add(name);
        if (!paths.has(to) && paths.size < NEAR_STATES) paths.set(to, [...path, name]);
      });
    } catch (error) {
      // A rule that the log never came to must not hide the finding.
      if (!(error instanceof ModelError)) throw error;
    }
  }
  return {
    states: states.slice(0, MAX_STATES_SHOWN).map((at) => space.describe(at)),
    possible: [...possible],
    ...obstacle && { obstacle },
    ...missing && { missing },
  };
}

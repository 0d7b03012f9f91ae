/**
 * A scope of the model in the explorer. Each path is played by XState alone, as `verify --replay`
 * plays it, and checked like any trace.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyTransitionDefinition } from "xstate";
import {
  displayed,
  explore,
  memoizedReplay,
  type Refusal,
  type Replay,
  type ReplayedTransition,
  startSearch,
  stateProperties,
} from "../../../checker/mod.ts";
import {
  invariantsFor,
  type Monitor,
  type Mutant,
  type ObservableSystem,
  type Verdict,
} from "../../../spec/mod.ts";
import {
  headerOf,
  modelProperties,
  mutants,
  OBSERVER,
  recordedRuns,
  scopes,
  systemOfScope,
  witnessesOf,
} from "../../../spec/verification.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import { type Chart, chartOf } from "../../chart/chart.ts";
import type { ActorFrame, Choice, Frame, Lamp, Scene } from "../frame.ts";
import { refusingGuards } from "./guards.ts";
import { Places } from "./places.ts";
import { type Insight, SceneFollower } from "./scene.ts";
import {
  activeIn,
  exampleOf,
  MAX_STATES,
  type Subject,
  type SubjectSearch,
  type Term,
} from "./subject.ts";
import { changeIn, changesBy, sentenceOf, wordsOf } from "./words.ts";

/** A monitor that has followed a path, and the events of each step. */
interface Followed {
  readonly moves: string[];
  readonly events: TraceEvent[][];
  readonly follower: SceneFollower;
}

export class ModelSubject implements Subject {
  readonly #system: ObservableSystem;
  readonly #replay: (path: readonly string[]) => Replay;
  #places: Places | undefined;
  #followed: Followed | undefined;

  constructor(scope: string, mutant?: Mutant) {
    this.#system = systemOfScope(scope, mutant);
    this.#replay = memoizedReplay(this.#system);
  }

  frame(path: readonly string[]): Frame {
    const system = this.#system;
    const places = this.#places ??= new Places(system, () => this.#firstScene());
    const played = this.#replay(path);
    const { impossible, transitions, start } = played;
    if (impossible) {
      throw new Error(
        `Step ${impossible.step}, ${impossible.name}, cannot happen there: ${impossible.why}`,
      );
    }
    const { follower, events } = this.#follow(transitions);
    const { steps, stutters, refusals } = played.outlook();
    // A read changes nothing, and is still worth trying.
    const reads = stutters.filter((step) =>
      system.eventsOf(step).some(({ kind }) => kind === "read")
    );
    if (steps.every(({ move }) => move.fault)) {
      follower.take({ kind: "end" }, path.length);
      // A fault or a read may still follow, and a monitor takes no line after the end.
      this.#followed = undefined;
    }
    const delivered = transitions.flatMap(({ deliveries }) => deliveries);
    const { segments } = follower;
    const deleted = events.flat().flatMap((one) => one.kind === "delete-volume" ? [one.name] : []);
    const actors = actorsOf(system, played, refusals);
    return {
      // A design that has an observer has no volume to picture.
      ...OBSERVER in system.actors
        ? { featured: ownInvariantOf(system.name) }
        : { scene: places.filled(follower.scene(insightOf(delivered, refusals)), deleted) },
      movers: places.movers,
      steps: path.map(sentenceOf),
      changes: transitions.slice(-1).flatMap((step) => changesOf(step, events.at(-1)!, actors)),
      choices: [...steps, ...reads].map((step) => choiceOf(step, system.eventsOf(step), segments)),
      actors,
      lamps: lampsOf(system.name, follower.monitor),
      example: exampleOf(shownActors(system).map(([name]) => [name, start.local(name)])),
    };
  }

  /** A monitor cannot go back: it continues the last path, or else starts again. */
  #follow(transitions: readonly ReplayedTransition[]): Followed {
    if (!this.#followed?.moves.every((name, i) => transitions[i]?.move.name === name)) {
      this.#followed = {
        moves: [],
        events: [],
        follower: new SceneFollower(invariantsFor(this.#system)),
      };
      for (const event of headerOf(this.#system)) this.#followed.follower.take(event);
    }
    const { moves, events, follower } = this.#followed;
    for (const step of transitions.slice(moves.length)) {
      moves.push(step.move.name);
      events.push(this.#system.eventsOf(step));
      for (const event of events.at(-1)!) follower.take(event, moves.length);
    }
    return this.#followed;
  }

  /** The picture after the first move that makes a volume. */
  #firstScene(): Scene | undefined {
    return this.#replay([]).outlook().steps.values()
      .map((step) => this.#follow([step]).follower.scene())
      .find(({ volumes }) => volumes.length > 0);
  }

  chart(key: string): Chart {
    return chartOf(Object.values(this.#system.actors).find(({ id }) => id === key)!);
  }

  startSearch(): SubjectSearch {
    const system = this.#system;
    const witnesses = witnessesOf(system.name);
    const search = startSearch(system, {
      properties: modelProperties(system, invariantsFor(system), witnesses),
    });
    return {
      advance: () => ({ isOver: !search.advance(1024), ...search.progress }),
      pathTo: (at) => search.pathTo(at),
      neighbours(at) {
        const { parent, next } = search.neighbours(at);
        return { parent, next: next.map(({ move, to }) => ({ move: sentenceOf(move), to })) };
      },
      findings() {
        const { violations, witnesses: seen } = search.result();
        return [
          ...violations.map(({ property, why, path }) => ({
            text: `${property}: ${why}`,
            isViolation: true,
            path,
          })),
          ...witnesses.flatMap(({ id, summary }) =>
            seen[id] ? [{ text: summary, isViolation: false, path: seen[id] }] : []
          ),
        ];
      },
    };
  }

  /** Without symmetry, because a term names one actor. */
  pathWhere(terms: readonly Term[]): readonly string[] | undefined {
    const properties = stateProperties({
      never: (state) =>
        terms.map(({ actor, isTrue }) => state.part(actor, isTrue as never)).includes(false),
    });
    const { violation, complete } = explore({ ...this.#system, symmetry: [] }, {
      properties,
      maxStates: MAX_STATES,
    });
    if (violation || complete) return violation?.path;
    throw new Error("No such state is among the first million; there may be one further on");
  }
}

/** The invariants that a search of the scope triggers, and any other that fails on this path. */
function lampsOf(scope: string, monitor: Monitor): Lamp[] {
  const expected = recordedRuns.find((run) => run.scope === scope)?.checks ?? {};
  return monitor.finish()
    .filter(({ invariant, verdict }) =>
      invariant.code in expected || verdict === "violated" || verdict === "unknown"
    )
    .map((verdict) => lampOf(verdict, monitor));
}

/** The first lamp of another design is one that it shares with Aurora: its mutants break its own. */
function ownInvariantOf(scope: string): string | undefined {
  const related = mutants.filter((one) => scopes[one.scope]!.kind === scopes[scope]!.kind);
  return (related.find((one) => one.scope === scope) ?? related[0])?.caughtBy;
}

/** More than the name of the move has said already. */
function changesOf(
  { move, before }: ReplayedTransition,
  events: readonly TraceEvent[],
  actors: readonly ActorFrame[],
): string[] {
  const told = changesBy(events).filter((phrase) => phrase !== sentenceOf(move.name));
  if (told.length > 0) return told;
  return actors.flatMap((one) => changeIn(one, contextOf(before.local(one.name).context)));
}

/** The observer is a history variable, and no part of a design. */
function shownActors({ actors }: ObservableSystem) {
  return Object.entries(actors).filter(([name]) => name !== OBSERVER);
}

function actorsOf(
  system: ObservableSystem,
  { start, transitions }: Replay,
  refusals: readonly Refusal[],
): ActorFrame[] {
  const { before = start, after = start, deliveries = [], receivers = [] } = transitions.at(-1) ??
    {};
  const delivered = transitions.flatMap(({ deliveries }) => deliveries);
  return shownActors(system).map(([name, { id }]) => ({
    name,
    chart: id,
    active: activeIn(after.local(name)),
    before: activeIn(before.local(name)),
    events: deliveries.filter(({ to }) => to === name).map(({ event }) => event.type),
    allEvents: delivered.filter(({ to }) => to === name).map(({ event }) => event.type),
    taken: deliveries.flatMap(({ to, event }, i) =>
      to === name ? takenBy(receivers[i] as AnyMachineSnapshot, event) : []
    ),
    refusing: refusingGuards(
      after.local(name) as AnyMachineSnapshot,
      refusals.filter(({ to }) => to === name).map(({ state, event, move }) => ({
        state: state as AnyMachineSnapshot,
        event,
        move: sentenceOf(move),
      })),
    ),
    context: contextOf(after.local(name).context),
  }));
}

/** A step leaves most actors as they are. */
const contexts = new WeakMap<object, ActorFrame["context"]>();

function contextOf(context: object): ActorFrame["context"] {
  if (!contexts.has(context)) {
    const fields = Object.entries(context).map((
      [field, value],
    ) => [field, displayed(value).replace(/\b(\d+)n\b/g, "$1")]);
    contexts.set(context, Object.fromEntries(fields));
  }
  return contexts.get(context)!;
}

function takenBy(
  state: AnyMachineSnapshot,
  event: Refusal["event"],
): Required<ActorFrame>["taken"] {
  return state.machine.getTransitionData(state, event).map((one: AnyTransitionDefinition) => ({
    state: one.source.id,
    event: event.type,
    nth: one.source.transitions.get(one.eventType)!.filter(({ target }) => !target).indexOf(one),
  }));
}

/** What no event of a trace tells of a copy. */
function insightOf(
  delivered: ReplayedTransition["deliveries"],
  refusals: readonly Refusal[],
): Insight {
  const heard = delivered.filter(({ to }) => to === "recovery").map(({ event }) => event);
  const current = heard.slice(
    heard.findLastIndex(({ type }) => type === "open" || type === "crash") + 1,
  );
  return {
    hasAnswered: (copy) => current.some(({ type, from }) => type === "answer" && from === copy),
    fencesOff: (copy, lsn) =>
      refusals.some(({ to, event, state }) =>
        to === copy && Object(event.record).lsn === lsn && Number(event.epoch) < state.context.epoch
      ),
  };
}

function lampOf({ invariant, verdict, checks, found, undecided }: Verdict, monitor: Monitor): Lamp {
  const { code, statement, source } = invariant;
  const violation = found &&
    { ...found.violation, at: found.line, rank: monitor.violations.indexOf(found) };
  return {
    ...{ code, statement, source, verdict, checks, note: undecided?.reason },
    ...violation && { violation },
  };
}

function choiceOf(
  step: ReplayedTransition,
  events: readonly TraceEvent[],
  copies: ReadonlySet<string>,
): Choice {
  const message = messageOf(step, events, copies);
  const { name: move, fault: isFault = false } = step.move;
  return { move, ...wordsOf(move), isFault, ...message && { message } };
}

/** The requests whose events have a name that says too little. */
const REQUESTS: Readonly<Record<string, string>> = {
  report: "ask",
  enter: "members",
  serve: "read",
};

/** What travels to or from a copy in a step. */
function messageOf(
  { deliveries }: ReplayedTransition,
  [first]: readonly TraceEvent[],
  copies: ReadonlySet<string>,
): Choice["message"] {
  if (first?.kind === "ack") return { copy: first.seg, isReply: true, label: `${first.lsn}` };
  if (first?.kind === "gossip" && first.from) {
    return { copy: first.seg, isReply: false, label: `${first.lsn}`, peer: first.from };
  }
  const [request, another] = deliveries.filter(({ to, event: { from } }) =>
    copies.has(to) && typeof from === "string" && !copies.has(from)
  );
  if (request === undefined || another && another.to !== request.to) return undefined;
  const isRecord = first?.kind === "store" || first?.kind === "receive";
  return {
    copy: request.to,
    isReply: false,
    label: isRecord ? `${first.lsn}` : REQUESTS[request.event.type] ?? request.event.type,
  };
}

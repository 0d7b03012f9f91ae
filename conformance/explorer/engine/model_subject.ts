/**
 * A scope of the model in the explorer. Each path is played by XState alone, as `verify --replay`
 * plays it, and judged as any trace.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyTransitionDefinition } from "xstate";
import {
  displayed,
  explore,
  type Refusal,
  replay,
  type ReplayedTransition,
  startSearch,
  stateProperties,
} from "../../../checker/mod.ts";
import type { Mutant, ObservableSystem, Verdict } from "../../../spec/mod.ts";
import {
  checkableInvariants,
  headerOf,
  modelProperties,
  systemOfScope,
  witnessesOf,
} from "../../../spec/verification.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import { type Chart, chartOf } from "../../chart/chart.ts";
import type { ActorFrame, Choice, Frame, Lamp } from "../frame.ts";
import { refusingGuards } from "./guards.ts";
import { type Insight, SceneFollower } from "./scene.ts";
import {
  activeIn,
  exampleOf,
  MAX_STATES,
  type Subject,
  type SubjectSearch,
  type Term,
} from "./subject.ts";
import { changesBy, sentenceOf, wordsOf } from "./words.ts";

export class ModelSubject implements Subject {
  readonly #system: ObservableSystem;

  constructor(scope: string, mutant?: Mutant) {
    this.#system = systemOfScope(scope, mutant);
  }

  frame(path: readonly string[]): Frame {
    const system = this.#system;
    const played = replay(system, path);
    const { impossible, transitions, start } = played;
    if (impossible) {
      throw new Error(
        `Step ${impossible.step}, ${impossible.name}, cannot happen there: ${impossible.why}`,
      );
    }
    const follower = new SceneFollower(checkableInvariants);
    for (const event of headerOf(system)) follower.take(event);
    const events = transitions.map((step) => system.eventsOf(step));
    events.forEach((ofStep, i) => ofStep.forEach((event) => follower.take(event, i + 1)));
    const { steps, stutters, refusals } = played.outlook();
    // A read changes nothing, and is still worth trying.
    const reads = stutters.filter((step) =>
      system.eventsOf(step).some(({ kind }) => kind === "read")
    );
    if (steps.every(({ move }) => move.fault)) follower.take({ kind: "end" }, path.length);
    const { before = start, after = start, deliveries = [], receivers = [] } = transitions.at(-1) ??
      {};
    const delivered = transitions.flatMap(({ deliveries }) => deliveries);
    const { segments } = follower.checker.view.config;
    return {
      scene: follower.scene(insightOf(delivered, refusals)),
      steps: path.map(sentenceOf),
      changes: path.slice(-1).flatMap((move) => changesBy(move, events.at(-1)!)),
      choices: [...steps, ...reads].map((step) => choiceOf(step, system.eventsOf(step), segments)),
      actors: Object.entries(system.actors).map(([name, { id }]) => ({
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
        context: Object.fromEntries(
          Object.entries(after.local(name).context).map((
            [field, value],
          ) => [field, displayed(value).replace(/\b(\d+)n\b/g, "$1")]),
        ),
      })),
      // Every walk can come to an end: a lamp that waits only for that has its place from the start.
      lamps: follower.checker.finish().filter(({ lacks = [] }) =>
        lacks.every((kinds) => kinds.includes("end"))
      ).map(lampOf),
      example: exampleOf(Object.keys(system.actors).map((name) => [name, start.local(name)])),
    };
  }

  chart(key: string): Chart {
    return chartOf(Object.values(this.#system.actors).find(({ id }) => id === key)!);
  }

  startSearch(): SubjectSearch {
    const system = this.#system;
    const witnesses = witnessesOf(system.name);
    const search = startSearch(system, {
      properties: modelProperties(system, checkableInvariants, witnesses),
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

function lampOf({ invariant: { code, statement, source }, verdict, checks, found }: Verdict): Lamp {
  return {
    code,
    statement,
    source,
    verdict,
    checks,
    ...found && { violation: { ...found.violation, at: found.line } },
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

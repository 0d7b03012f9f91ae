/**
 * A scope of the model in the explorer. Each path is played by XState alone, as `verify --replay`
 * plays it, and judged as any trace.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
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
  witnesses,
} from "../../../spec/verification.ts";
import type { TraceEvent } from "../../../traces/mod.ts";
import { type Chart, chartOf } from "../../chart/chart.ts";
import { changedFacts, factsAbout } from "../../violation_context.ts";
import type { Choice, Frame, Lamp, RefusingGuard } from "../frame.ts";
import { SceneFollower } from "./scene.ts";
import { activeIn, MAX_STATES, type Subject, type SubjectSearch, type Term } from "./subject.ts";

export class ModelSubject implements Subject {
  readonly #system: ObservableSystem;

  constructor(scope: string, readonly mutant?: Mutant) {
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
    const changes = transitions.map((step, i) =>
      system.eventsOf(step).flatMap((event) => changesBy(event, follower, i + 1))
    );
    const { steps, refusals } = played.outlook();
    if (steps.every(({ move }) => move.fault)) follower.take({ kind: "end" }, path.length);
    const { before = start, after = start, deliveries = [] } = transitions.at(-1) ?? {};
    const { segments } = follower.checker.view.config;
    return {
      scene: follower.scene(),
      steps: path.map(sentenceOf),
      changes: [...new Set(changes.at(-1))],
      choices: steps.map((step) => choiceOf(step, system.eventsOf(step), segments)),
      actors: Object.entries(system.actors).map(([name, { id }]) => ({
        name,
        chart: id,
        active: activeIn(after.local(name)),
        before: activeIn(before.local(name)),
        events: deliveries.filter(({ to }) => to === name).map(({ event }) => event.type),
        refusing: refusingGuards(refusals.filter(({ to }) => to === name)),
        context: Object.fromEntries(
          Object.entries(after.local(name).context).map((
            [field, value],
          ) => [field, displayed(value).replace(/\b(\d+)n\b/g, "$1")]),
        ),
      })),
      lamps: follower.checker.finish().filter(({ lacks }) => !lacks).map(lampOf),
    };
  }

  chart(key: string): Chart {
    return chartOf(Object.values(this.#system.actors).find(({ id }) => id === key)!);
  }

  startSearch(): SubjectSearch {
    const system = this.#system;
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

function changesBy(event: TraceEvent, follower: SceneFollower, step: number): string[] {
  const view = follower.viewOf(event.volume);
  const before = factsAbout(view, event);
  follower.take(event, step);
  return changedFacts(before, factsAbout(view, event)).map(({ of, fact, from, to }) =>
    `${of}: ${fact} ${from} → ${to}`
  );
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

/** The names of moves are sentences with dots; a few need more words. */
const WORDINGS: readonly (readonly [RegExp, string])[] = [
  [/^(stores|receives|learns|acks|takes back|goes back to|is to be as of) (\d)/, "$1 LSN $2"],
  [/^acks/, "acknowledges"],
  [/^learns LSN/, "fetches LSN"],
  [/^takes back LSN (\d+)/, "gets LSN $1 from the recovery"],
  [/^allocates$/, "writes its next change"],
  [/^creates$/, "is created"],
  [/^answers$/, "reports what it has"],
  [/^computes$/, "decides where the log ends"],
  [/^opens$/, "opens the volume"],
];

function wordsOf(move: string): Pick<Choice, "who" | "what"> {
  const [who, ...words] = move.split(".");
  return {
    who: who!.replace(/^[A-Z]$/, "AZ $&"),
    what: WORDINGS.reduce((text, [from, to]) => text.replace(from, to), words.join(" ")),
  };
}

function sentenceOf(move: string): string {
  const { who, what } = wordsOf(move);
  return `${who} ${what}`;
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

/** What travels between a copy and an instance in a step. */
function messageOf(
  { deliveries }: ReplayedTransition,
  [first]: readonly TraceEvent[],
  copies: ReadonlySet<string>,
): Choice["message"] {
  if (first?.kind === "ack") return { copy: first.seg, isReply: true, label: `${first.lsn}` };
  const [request, another] = deliveries.filter(({ to, event: { from } }) =>
    copies.has(to) && typeof from === "string" && !copies.has(from)
  );
  if (request === undefined || another && another.to !== request.to) return undefined;
  const isRecord = first?.kind === "store" || first?.kind === "receive";
  return {
    copy: request.to,
    isReply: false,
    label: isRecord ? `${first.lsn}` : request.event.type,
  };
}

function refusingGuards(refusals: readonly Refusal[]): RefusingGuard[] {
  const pairs = refusals.flatMap((refusal) =>
    falseGuards(refusal).map((guard) => ({ guard, ...refusal }))
  );
  return [...Map.groupBy(pairs, ({ guard }) => guard)].map(([guard, all]) => {
    const rule = (all[0]!.state as AnyMachineSnapshot).machine.root.meta?.guards?.[guard];
    return { guard, rule, moves: [...new Set(all.map(({ move }) => sentenceOf(move)))] };
  });
}

/** Of each transition for an event, the first named guard that is false. */
function falseGuards({ state, event }: Refusal): string[] {
  const { _nodes: nodes, machine, context } = state as AnyMachineSnapshot;
  const namesIn = (guard: unknown): string[] => {
    const { guards = [] } = Object(guard);
    return typeof guard === "string" ? [guard] : guards.length > 1 ? guards.flatMap(namesIn) : [];
  };
  return nodes.flatMap(({ transitions }) => transitions.get(event.type) ?? []).flatMap((
    { guard },
  ) =>
    namesIn(guard).find((name) =>
      !machine.implementations.guards[name]!({ context, event }, undefined)
    ) ?? []
  );
}

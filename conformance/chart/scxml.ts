/**
 * Renders a chart as an executable SCXML 1.0 document.
 *
 * JavaScript functions cannot be exported. A guard becomes an entry of the table `guards`, an
 * action becomes a `<log>`, and a computed delay becomes an external event.
 *
 * @module
 */
import {
  type Chart,
  type ChartState,
  type ChartTransition,
  type Identifiers,
  identifiers,
  isInside,
  statesWithin,
} from "./chart.ts";
import { raisedEvent } from "./rule_text.ts";
import { xmlEscaped } from "./svg.ts";

/** The chart as SCXML text: guards and actions are named in it, and not implemented. */
export function toScxml(chart: Chart): string {
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    "<!-- A state chart by Redoubt. Guards are false until they are set; actions are only logged. -->",
    ...new ScxmlWriter(chart).document(),
    "",
  ].join("\n");
}

class ScxmlWriter {
  readonly #root: ChartState;
  readonly #names: Identifiers;
  readonly #transitions: readonly ChartTransition[];
  /** The ids of timers and actors, by state and name. They must differ from all state ids. */
  readonly #ids = new Map<string, string>();

  constructor(chart: Chart) {
    this.#root = chart.root;
    this.#names = identifiers(chart, /^guards$/);
    this.#transitions = statesWithin(chart.root).flatMap(({ transitions }) => transitions);
  }

  // Renders the document. The root gets its own state, as <scxml> has no transitions or actions.
  document(): string[] {
    const name = this.#names.of(this.#root.id);
    const guards = new Set(this.#transitions.flatMap(({ guard }) => guard ?? []));
    const expr = `({ ${[...guards].map((guard) => `${quoted(guard)}: false`).join(", ")} })`;
    const end = canEnd(this.#root) && this.#root.kind !== "final" && this.#names.fresh("done");
    const ending = end ? element("transition", { event: `done.state.${name}`, target: end }) : [];
    const xmlns = "http://www.w3.org/2005/07/scxml";
    return element(
      "scxml",
      { xmlns, version: "1.0", datamodel: "ecmascript", name, initial: name },
      [
        ...wrapped("datamodel", guards.size > 0 ? element("data", { id: "guards", expr }) : []),
        ...this.#state(this.#root, undefined, ending),
        ...end ? element("final", { id: end }) : [],
      ],
    );
  }

  #state(state: ChartState, parent?: ChartState, first: readonly string[] = []): string[] {
    const { kind, states, initial, initialActions } = state;
    const id = this.#names.of(state.id);
    if (kind === "history") return this.#history(state, parent!);
    if (kind === "final" && parent?.kind !== "parallel") {
      return element("final", { id }, this.#entryAndExit(state));
    }
    const target = this.#targets(initial ?? []);
    // A <final> cannot have transitions, so its parent holds them, guarded by `In(...)`.
    const finals = states.filter((child) => child.kind === "final" && kind !== "parallel");
    return element(
      kind === "parallel" ? kind : "state",
      { id, initial: !initialActions && target },
      [
        ...wrapped(
          "initial",
          initialActions ? element("transition", { target }, content(initialActions)) : [],
        ),
        ...this.#entryAndExit(state),
        ...state.invokes.flatMap(({ name, src = name }) =>
          element("invoke", { id: this.#id(state.id, name), type: "xstate", srcexpr: quoted(src) })
        ),
        ...first,
        ...[...finals, state].flatMap((source) =>
          source.transitions.toSorted((a, b) => generality(a) - generality(b))
            .flatMap((transition) => this.#transition(transition, source, state))
        ),
        ...states.flatMap((child) => this.#state(child, state)),
        ...kind === "final" ? element("final", { id: this.#names.fresh(id) }) : [],
      ],
    );
  }

  #history({ id, history, transitions }: ChartState, parent: ChartState): string[] {
    const regions = parent.states.filter((one) => !one.history).map((one) => one.id);
    const target = this.#targets(transitions[0]?.targets ?? parent.initial ?? regions);
    return element(
      "history",
      { id: this.#names.of(id), type: history },
      element("transition", { target }),
    );
  }

  #entryAndExit({ entry, exit, transitions }: ChartState): string[] {
    const delayed = transitions.filter(({ delay }) => delay !== undefined);
    const timers = [...new Map(delayed.map((one) => [this.#event(one), `${one.delay}ms`]))];
    return [
      ...wrapped("onentry", [
        ...content(entry),
        ...timers.flatMap(([id, delay]) => element("send", { id, event: id, delay })),
      ]),
      ...wrapped("onexit", [
        ...content(exit),
        ...timers.flatMap(([sendid]) => element("cancel", { sendid })),
      ]),
    ];
  }

  /**
   * Renders a transition of `source` inside the element of `holder`. `holder` is `source` itself,
   * or its parent if `source` is a final state.
   */
  #transition(transition: ChartTransition, source: ChartState, holder: ChartState): string[] {
    const { always, guard, internal, reenter, actions } = transition;
    const event = !always && this.#event(transition);
    // In SCXML "a" matches the event "a.b", too; and the interpreter sends "done.*" and "error.*".
    const isPrefix = event && (/^(done|error)$/.test(event) ||
      this.#transitions.some((other) => eventToken(other.event).startsWith(`${event}.`)));
    const cond = [
      source !== holder && `In('${this.#names.of(source.id)}')`,
      isPrefix && `_event.name === '${event}'`,
      guard !== undefined && `guards[${quoted(guard)}]`,
    ].filter(Boolean).join(" && ");
    const targets = internal
      ? []
      : transition.targets.flatMap((id) =>
        id === source.id && !reenter ? source.initial ?? id : id
      );
    const staysInside = !reenter && targets.length > 0 &&
      targets.every((id) => isInside(holder, id));
    const target = this.#targets(targets);
    return element(
      "transition",
      { event, cond: cond || !event && !target && "true", target, type: staysInside && "internal" },
      content(actions),
    );
  }

  #event({ source, event, cause }: ChartTransition): string {
    if (cause === undefined) return eventToken(event);
    if (cause === "final") return `done.state.${this.#names.of(source)}`;
    if (cause === "delay") {
      return this.#id(source, `${this.#names.of(source)}.${event.slice(0, -1)}`);
    }
    const [, actor, outcome] = /^(.*)\.(\w+)$/s.exec(event)!;
    const invokers = statesWithin(this.#root).filter(({ invokes }) =>
      invokes.some(({ name }) => name === actor)
    ).map(({ id }) => id);
    const invoker = invokers.includes(source) ? source : invokers[0] ?? this.#root.id;
    return `${outcome}.${outcome === "error" ? "platform" : "invoke"}.${this.#id(invoker, actor!)}`;
  }

  #id(state: string, name: string): string {
    const key = JSON.stringify([state, name]);
    if (!this.#ids.has(key)) this.#ids.set(key, this.#names.fresh(name));
    return this.#ids.get(key)!;
  }

  #targets(ids: readonly string[]): string {
    return ids.map(this.#names.of).join(" ");
  }
}

function canEnd({ kind, states }: ChartState): boolean {
  if (kind === "parallel") return states.every((region) => region.history || canEnd(region));
  return kind === "final" || states.some((child) => child.kind === "final");
}

/**
 * The sort key of a transition. XState tries the exact event and then the longest wildcard, whereas
 * SCXML uses document order.
 */
function generality({ event }: ChartTransition): number {
  return event.endsWith("*") ? 1 / event.length : 0;
}

/** Escapes the characters that SCXML forbids in an event name, as XML tools do: `a_x20_b`. */
function eventToken(event: string): string {
  const [, name, wildcard] = /^(.*?)(^\*|\.\*|)$/s.exec(event)!;
  const forbidden = /^[^a-zA-Z_]|[^\w.-]|\.(?!\w)/gu;
  return name!.replace(forbidden, (char) => `_x${char.codePointAt(0)!.toString(16)}_`) + wildcard;
}

function content(actions: readonly string[]): string[] {
  return actions.flatMap((label) => {
    const event = raisedEvent(label);
    return event ? element("raise", { event: eventToken(event) }) : element("log", { label });
  });
}

/** Quotes text as an ECMAScript string literal. */
function quoted(text: string): string {
  return `'${JSON.stringify(text).slice(1, -1).replaceAll("'", "\\'")}'`;
}

/** An element as lines, without the attributes that have no value. */
function element(
  name: string,
  attributes: Readonly<Record<string, string | false | undefined>>,
  inside: readonly string[] = [],
): string[] {
  const tag = name +
    Object.entries(attributes).map(([key, value]) => value ? ` ${key}="${xmlEscaped(value)}"` : "")
      .join("");
  if (inside.length === 0) return [`<${tag}/>`];
  return [`<${tag}>`, ...inside.map((line) => `  ${line}`), `</${name}>`];
}

function wrapped(name: string, inside: readonly string[]): string[] {
  return inside.length > 0 ? element(name, {}, inside) : [];
}

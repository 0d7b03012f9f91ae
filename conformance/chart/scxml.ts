/**
 * Renders a chart as an executable SCXML 1.0 document.
 *
 * JavaScript functions cannot be exported. A guard becomes an entry of the table `guards`, and an
 * action becomes a `<log>`.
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
    const xmlns = "http://www.w3.org/2005/07/scxml";
    return element(
      "scxml",
      { xmlns, version: "1.0", datamodel: "ecmascript", name, initial: name },
      [
        ...wrapped("datamodel", guards.size > 0 ? element("data", { id: "guards", expr }) : []),
        ...this.#state(this.#root),
      ],
    );
  }

  #state(state: ChartState): string[] {
    const { id, kind, initial = [], entry, exit, transitions, states } = state;
    const attributes = { id: this.#names.of(id), initial: this.#targets(initial) };
    return element(kind === "parallel" ? kind : "state", attributes, [
      ...wrapped("onentry", content(entry)),
      ...wrapped("onexit", content(exit)),
      ...transitions.toSorted((a, b) => generality(a) - generality(b))
        .flatMap((transition) => this.#transition(transition, state)),
      ...states.flatMap((child) => this.#state(child)),
    ]);
  }

  #transition(transition: ChartTransition, source: ChartState): string[] {
    const { always, guard, internal, reenter, actions } = transition;
    const event = !always && eventToken(transition.event);
    // In SCXML "a" matches the event "a.b", too; and the interpreter sends "done.*" and "error.*".
    const isPrefix = event && (/^(done|error)$/.test(event) ||
      this.#transitions.some((other) => eventToken(other.event).startsWith(`${event}.`)));
    const cond = [
      isPrefix && `_event.name === '${event}'`,
      guard !== undefined && `guards[${quoted(guard)}]`,
    ].filter(Boolean).join(" && ");
    const targets = internal
      ? []
      : transition.targets.flatMap((id) =>
        id === source.id && !reenter ? source.initial ?? id : id
      );
    const staysInside = !reenter && targets.length > 0 &&
      targets.every((id) => isInside(source, id));
    const target = this.#targets(targets);
    return element(
      "transition",
      { event, cond: cond || !event && !target && "true", target, type: staysInside && "internal" },
      content(actions),
    );
  }

  #targets(ids: readonly string[]): string {
    return ids.map(this.#names.of).join(" ");
  }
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
  return actions.flatMap((label) => element("log", { label }));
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

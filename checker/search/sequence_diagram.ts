/**
 * A path as a Mermaid sequence diagram.
 *
 * @module
 */
import { keyOf } from "../system/plain_values.ts";
import type { Counterexample } from "../system/properties.ts";
import type { ReplayedTransition } from "./replay.ts";
import type { Event, LocalState, System } from "../system/system.ts";

/** One column of a diagram. */
export interface Participant {
  /** The participant's unique name. */
  readonly name: string;
  /** The title of the box drawn around adjacent participants of the same group. */
  readonly group?: string;
}

/** A message from one participant to another. */
export interface Arrow {
  /** The name of the sender. */
  readonly from: string;
  /** The name of the receiver. */
  readonly to: string;
  /** The label of the arrow. */
  readonly text: string;
  /** An answer is dashed, a fault has a cross. Default: neither. */
  readonly kind?: "answer" | "fault";
}

/** A note placed over one or more participants. */
export interface Note {
  /** The names of the first and last participant that the note spans. */
  readonly over: readonly [string, string?];
  /** The text of the note. */
  readonly text: string;
  /** True to highlight the note. */
  readonly alarm?: boolean;
}

/** One line of a diagram. */
export type DiagramRow = Arrow | Note;

/** A sequence diagram, independent of its output format. */
export interface SequenceDiagram {
  /** The title of the diagram. */
  readonly title: string;
  /** The participants, from left to right. */
  readonly participants: readonly Participant[];
  /** The rows, from top to bottom. */
  readonly rows: readonly DiagramRow[];
}

/** The participants that some row mentions. */
function participantsIn(
  participants: readonly Participant[],
  rows: readonly DiagramRow[],
): Participant[] {
  const named = new Set(rows.flatMap((row) => "over" in row ? row.over : [row.from, row.to]));
  return participants.filter(({ name }) => named.has(name));
}

/**
 * The diagram as Mermaid text that ends with a newline. Participants that no row mentions are left
 * out.
 */
export function toMermaid({ title, participants, rows }: SequenceDiagram): string {
  const shown = participantsIn(participants, rows);
  const ids = new Map(shown.map(({ name }, at) => [name, idOf(name, at)]));
  const of = (name: string) => ids.get(name)!;
  return [
    "---",
    `title: ${JSON.stringify(title)}`,
    "---",
    "sequenceDiagram",
    ...participantLines(shown, of),
    ...rows.flatMap((row) => "over" in row ? noteLines(row, of) : [arrowLine(row, of)])
      .map((line) => `  ${line}`),
    "",
  ].join("\n");
}

type IdOf = (name: string) => string;

function participantLines(participants: readonly Participant[], of: IdOf): string[] {
  const lines: string[] = [];
  participants.forEach(({ name, group }, at) => {
    const before = participants[at - 1]?.group;
    const after = participants[at + 1]?.group;
    const line = of(name) === name ? of(name) : `${of(name)} as ${escaped(name)}`;
    if (group === undefined) return lines.push(`  participant ${line}`);
    if (group !== before) lines.push(`  box transparent ${escaped(group)}`);
    lines.push(`    participant ${line}`);
    if (group !== after) lines.push("  end");
  });
  return lines;
}

const ARROW_HEADS = { call: "->>", answer: "-->>", fault: "-x" } as const;

function arrowLine({ from, to, text, kind }: Arrow, of: IdOf): string {
  return `${of(from)}${ARROW_HEADS[kind ?? "call"]}${of(to)}: ${wrapped(text, WIDTHS.arrow)}`;
}

function noteLines({ over: [first, last], text, alarm }: Note, of: IdOf): string[] {
  const isWide = last !== undefined && last !== first;
  const places = isWide ? `${of(first)},${of(last)}` : of(first);
  const line = `Note over ${places}: ${wrapped(text, isWide ? WIDTHS.wide : WIDTHS.note)}`;
  return alarm ? ["rect rgba(255, 0, 0, 0.2)", `  ${line}`, "end"] : [line];
}

/** Mermaid's reserved words, which are case-insensitive. */
const RESERVED_WORDS: ReadonlySet<string> = new Set([
  ..."accdescr acctitle activate actor alt and as autonumber box break create critical".split(" "),
  ..."deactivate destroy details else end left link links loop note off opt option over".split(" "),
  ..."par par_over participant properties rect right sequencediagram title".split(" "),
]);

/** The Mermaid id of a participant: its name if that is a valid id, otherwise a generated id. */
function idOf(name: string, at: number): string {
  const isWord = /^[A-Za-z]\w*$/.test(name) && !RESERVED_WORDS.has(name.toLowerCase());
  return isWord && !/^participant\d+$/.test(name) ? name : `participant${at + 1}`;
}

/** The maximum line width for each kind of label, in characters. */
const WIDTHS = { arrow: 36, note: 32, wide: 64 } as const;

/** Wraps text to `width`. A number stays on the line of the preceding word. */
function wrapped(text: string, width: number): string {
  const lines: string[] = [];
  for (const word of text.split(/\s+(?!\d)/)) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines.map(escaped).join("<br/>");
}

/** Escapes the characters that are special in Mermaid, HTML or formulas. */
function escaped(text: string): string {
  return text.replace(/[<>&#;%$\\`]|(?<=^(no)?wrap):/gi, (char) => `#${char.charCodeAt(0)};`);
}

// Any path of any system as a sequence diagram.

/** The violation that ends a diagram. */
export type DiagramEnding = Pick<Counterexample, "property" | "why">;

/**
 * Draws a path as a sequence diagram. Each event is an arrow from its sender or the environment,
 * and each state change is a note. Rows carry the step numbers.
 *
 * @param transitions The steps of a replay.
 * @param ending The violation in the last step, if any.
 */
export function sequenceDiagramOf(
  system: System,
  transitions: readonly ReplayedTransition[],
  ending?: DiagramEnding,
): SequenceDiagram {
  const actors = Object.keys(system.actors);
  const environment = actors.includes("environment") ? "the environment" : "environment";
  const participants = [environment, ...actors].map((name) => ({ name }));
  const rows = transitions.flatMap((transition, at) =>
    numbered(at + 1, rowsOf(transition, environment))
  );
  return {
    title: system.name,
    participants,
    rows: [...rows, ...violationNote(participants, rows, ending)],
  };
}

/** Prefixes the first row of a step with the step number. */
export function numbered(step: number, [first, ...others]: readonly DiagramRow[]): DiagramRow[] {
  return first === undefined ? [] : [{ ...first, text: `${step} ${first.text}` }, ...others];
}

/**
 * A note with the violation, across all participants that `rows` mention; none without `ending`.
 */
export function violationNote(
  participants: readonly Participant[],
  rows: readonly DiagramRow[],
  ending: DiagramEnding | undefined,
): Note[] {
  if (ending === undefined) return [];
  const shown = participantsIn(participants, rows);
  const [first = participants[0]!, last = first] = [shown[0], shown.at(-1)];
  const text = `${ending.property} is violated: ${ending.why}`;
  return [{ over: [first.name, last.name], text, alarm: true }];
}

/** The rows of a step: an arrow for each event, and each actor's changes after its last event. */
function rowsOf(transition: ReplayedTransition, environment: string): DiagramRow[] {
  const { move, deliveries } = transition;
  if (deliveries.length === 0) return [{ over: [environment], text: words(move.name) }];
  return deliveries.flatMap(({ to }, at) => {
    const isLast = deliveries.findLastIndex((other) => other.to === to) === at;
    return [arrowOf(transition, at, environment), ...isLast ? changes(transition, to) : []];
  });
}

function arrowOf(
  { move, deliveries, from }: ReplayedTransition,
  at: number,
  environment: string,
): Arrow {
  const { to, event } = deliveries[at]!;
  // A routed message names the actor that emitted it earlier in the step.
  const { from: sender, ...message } = event;
  const emitter = deliveries.slice(0, at).find((one) =>
    one.to === sender && one.routes?.[event.type]
  );
  if (emitter) return { from: emitter.to, to, text: eventText(message) };
  const name = from === undefined && at === 0 ? [words(withoutActor(to, move.name))] : [];
  const isNamed = from === undefined && deliveries.length === 1;
  return {
    from: from ?? environment,
    to,
    text: [...name, ...isNamed ? [] : [eventText(event)]].join(": "),
    ...move.fault && { kind: "fault" },
  };
}

function withoutActor(actor: string, name: string): string {
  return name.startsWith(`${actor}.`) ? name.slice(actor.length + 1) : name;
}

function words(name: string): string {
  return name.replaceAll(".", " ");
}

function eventText({ type, ...rest }: Event): string {
  return [type, ...Object.values(rest).map(shortText)].join(" ");
}

function changes({ before, after }: ReplayedTransition, actor: string): Note[] {
  const old = before.local(actor);
  const now = after.local(actor);
  if (old === now) return [];
  const facts = [...valueChange(old, now), ...contextChanges(old.context ?? {}, now.context ?? {})];
  return facts.length > 0 ? [{ over: [actor], text: facts.join(", ") }] : [];
}

function valueChange(old: LocalState, now: LocalState): string[] {
  return keyOf(old.value) === keyOf(now.value) ? [] : [valueText(now.value)];
}

/** `a`, or `a.b` for a state within a state, or `x: a, y: b` for regions. */
function valueText(value: string | object): string {
  if (typeof value === "string") return value;
  const regions = Object.entries(value);
  const sep = regions.length === 1 ? "." : ": ";
  return regions.map(([name, inner]) => `${name}${sep}${valueText(inner)}`).join(", ");
}

type Fields = Readonly<Record<string, unknown>>;

function contextChanges(old: Fields, now: Fields): string[] {
  return Object.keys({ ...old, ...now }).filter((field) => keyOf(old[field]) !== keyOf(now[field]))
    .map((field) => `${field} ${shortText(now[field])}`);
}

/** The longest value that is shown in full, in characters. */
const MAX_VALUE_LENGTH = 30;

function shortText(value: unknown): string {
  const text = valueInWords(value);
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH - 1)}…` : text;
}

/**
 * A value without quotes and braces, such as `(a 1, b 2)`; a field that is true shows as its name.
 */
function valueInWords(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `(${value.map(valueInWords).join(", ")})`;
  const fields = Object.entries(value);
  return `(${
    fields.map(([key, field]) => field === true ? key : `${key} ${valueInWords(field)}`).join(", ")
  })`;
}

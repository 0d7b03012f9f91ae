/**
 * Sequence diagrams of counterexamples, as Mermaid text.
 *
 * @module
 */
import type { Counterexample } from "../system/properties.ts";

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

/** The violation that ends a diagram. */
export type DiagramEnding = Pick<Counterexample, "property" | "why">;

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
  const first = shown[0] ?? participants[0]!;
  const last = shown.at(-1) ?? first;
  const text = `${ending.property} is violated: ${ending.why}`;
  return [{ over: [first.name, last.name], text, alarm: true }];
}

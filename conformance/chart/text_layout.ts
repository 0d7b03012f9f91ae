/**
 * Text of a chart set in lines: what each word is, and how much room it takes.
 *
 * @module
 */
import type { BoxRow, ChartState, ChartTransition } from "./chart.ts";

/** What a word is; each role has a colour and a weight of its own. */
export type TextRole = "name" | "event" | "guard" | "action" | "note" | "quiet";

/** Words of one role. */
export interface TextSpan {
  readonly role: TextRole;
  /** Without spaces at the ends. */
  readonly text: string;
}

/** One line of text. Unit of all sizes: pixels. */
export interface TextLine {
  /** What it says, with a space between two spans. */
  readonly spans: readonly TextSpan[];
  /** How far it starts from the left edge of its block. */
  readonly indent: number;
  /** Up to the end of its last word, `indent` included. */
  readonly width: number;
  /** Room for it, the space between lines included. */
  readonly height: number;
}

/** The font size of a role, in pixels. */
function fontSize(role: TextRole): number {
  return role === "name" ? 14 : 12;
}

/** Is the role set in bold? */
export function isBold(role: TextRole): boolean {
  return role === "name" || role === "event";
}

const ROW_LIMIT = 330;
const LABEL_LIMIT = 180;
const INDENT = 14;

/** What stands in a state's box: its name, what its author says about it, and its rows. */
export function boxLines(state: ChartState, rows: readonly BoxRow[]): TextLine[] {
  const note = wordSpans("note", state.description ?? "");
  return [
    ...breakLines([{ role: "name", text: state.key }], Infinity),
    ...breakLines(note, ROW_LIMIT),
    ...rows.flatMap((row) => breakLines(rowSpans(row), ROW_LIMIT, INDENT)),
  ];
}

/** What stands beside an arrow: for each transition its event, its guard and its actions. */
export function arrowLines(transitions: readonly ChartTransition[]): TextLine[] {
  return transitions.flatMap(({ event, guard, actions }) => [
    ...breakLines([{ role: "event", text: event }], LABEL_LIMIT),
    ...breakLines(guardSpans(guard), LABEL_LIMIT),
    ...breakLines(actionSpans(actions), LABEL_LIMIT),
  ]);
}

/** The room that lines take together. */
export function textSize(lines: readonly TextLine[]): { width: number; height: number } {
  return {
    width: Math.ceil(Math.max(0, ...lines.map(({ width }) => width))),
    height: lines.reduce((sum, { height }) => sum + height, 0),
  };
}

/** The spans, with neighbours of one role joined. */
export function runsOf(spans: readonly TextSpan[]): TextSpan[] {
  const runs: { role: TextRole; text: string }[] = [];
  for (const { role, text } of spans) {
    const last = runs.at(-1);
    if (last?.role === role) last.text += ` ${text}`;
    else runs.push({ role, text });
  }
  return runs;
}

function rowSpans({ event, guard, actions, manner }: BoxRow): TextSpan[] {
  if (manner === "quiet") return wordSpans("quiet", `${event} ${actions.join(", ")}`);
  const again: TextSpan[] = manner === "again" ? [{ role: "quiet", text: "↻" }] : [];
  return [...again, { role: "event", text: event }, ...guardSpans(guard), ...actionSpans(actions)];
}

function guardSpans(guard: string | undefined): TextSpan[] {
  return guard === undefined ? [] : wordSpans("guard", `[${guard}]`);
}

/** `/ first, second`: one span for each action, so that a line breaks between two actions. */
export function actionSpans(actions: readonly string[]): TextSpan[] {
  return actions.map((action, n) => ({
    role: "action",
    text: `${n === 0 ? "/ " : ""}${action}${n < actions.length - 1 ? "," : ""}`,
  }));
}

function wordSpans(role: TextRole, text: string): TextSpan[] {
  // The slash before the actions never stands alone.
  return text.split(/(?<!^\/)\s+/).filter(Boolean).map((text) => ({ role, text }));
}

/** Sets spans in as few lines as the limit allows; only a span that fits no line is broken. */
export function breakLines(spans: readonly TextSpan[], limit: number, indent = 0): TextLine[] {
  const lines: TextLine[] = [];
  const parts = spans.flatMap((span) =>
    textLine([span], 0).width > limit ? wordSpans(span.role, span.text) : [span]
  );
  for (const span of parts) {
    const last = lines.at(-1);
    const longer = last && textLine([...last.spans, span], last.indent);
    if (longer && longer.width <= limit) lines[lines.length - 1] = longer;
    else lines.push(textLine([span], last ? indent : 0));
  }
  return lines;
}

function textLine(spans: readonly TextSpan[], indent: number): TextLine {
  const space = textWidth(" ", fontSize("note"));
  const widths = spans.map(({ role, text }) => textWidth(text, fontSize(role), isBold(role)));
  const width = widths.reduce((sum, width) => sum + width + space, indent - space);
  return { spans, indent, width, height: spans[0]!.role === "name" ? 24 : 16 };
}

// How wide a text is, without a screen. Charts ask for Helvetica or a font with its widths; where
// there is none, Linux shows DejaVu Sans. Each character gets room for the wider of the two.

// Thousandths of the font size, rounded up, and the printable ASCII characters that are that wide.
const REGULAR_WIDTHS: readonly (readonly [number, string])[] = [
  [280, "'ijl"],
  [320, " ,.I"],
  [360, "/:;\\f|"],
  [400, "()-[]t"],
  [440, "!r"],
  [480, '"'],
  [520, "*J`"],
  [560, "?L_csz"],
  [600, "kvxy"],
  [640, "$0123456789FTabdeghnopqu{}"],
  [680, "EKPSY"],
  [720, "ABVXZ"],
  [760, "CHNRU"],
  [800, "&DGOQ"],
  [840, "#+<=>^w~"],
  [880, "M"],
  [960, "%"],
  [1000, "Wm"],
  [1040, "@"],
];
const BOLD_WIDTHS: readonly (readonly [number, string])[] = [
  [320, "'"],
  [360, " ijl"],
  [400, ",./:;I\\|"],
  [440, "-f"],
  [480, "!()[]t"],
  [520, "`r"],
  [560, '"*J_'],
  [600, "csz"],
  [640, "?L"],
  [680, "aekvxy"],
  [720, "$0123456789EFTbdghnopqu{}"],
  [760, "CPSYZ"],
  [800, "ABKRVX"],
  [840, "#+<=>DGHNU^~"],
  [880, "&OQ"],
  [960, "w"],
  [1000, "@M"],
  [1040, "%"],
  [1080, "m"],
  [1120, "W"],
];
/** For all that is not ASCII. */
const WIDE_CHARACTER = 1000;

const regular = widthByCharacter(REGULAR_WIDTHS);
const bold = widthByCharacter(BOLD_WIDTHS);

function widthByCharacter(table: readonly (readonly [number, string])[]): Map<string, number> {
  return new Map(table.flatMap(([width, chars]) => [...chars].map((char) => [char, width])));
}

/** The width of the text at this font size. Unit of both: pixels. */
export function textWidth(text: string, size: number, isBold = false): number {
  const table = isBold ? bold : regular;
  const sum = [...text].reduce((sum, char) => sum + (table.get(char) ?? WIDE_CHARACTER), 0);
  return sum * size / 1000;
}

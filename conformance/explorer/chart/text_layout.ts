/**
 * Breaks the text of a chart into lines, and measures the lines.
 *
 * @module
 */
import type { ChartState, Label } from "./chart.ts";

/** The role of a piece of text, which determines its colour and font weight. */
export type TextRole = "name" | "event" | "guard" | "action" | "prose" | "main" | "note" | "quiet";

/** Words of one role. */
export interface TextSpan {
  readonly role: TextRole;
  /** The text, without leading or trailing spaces. */
  readonly text: string;
}

/** One line of text. Unit of all sizes: pixels. */
export interface TextLine {
  /** The spans of the line, which are drawn with a space between them. */
  readonly spans: readonly TextSpan[];
  /** The id of the transition that the line describes, if any. */
  readonly transition?: string | undefined;
  /** The offset from the left edge of the text block. */
  readonly indent: number;
  /** The width of the line, including `indent`. */
  readonly width: number;
  /** The height of the line, including line spacing. */
  readonly height: number;
}

/** The font size of a role, in pixels. */
function fontSize(role: TextRole): number {
  if (role === "main") return 20;
  return role === "name" ? 14 : 12;
}

/** Is the role set in bold? */
export function isBold(role: TextRole): boolean {
  return role === "name" || role === "event" || role === "main";
}

const INDENT = 14;

/** The room between two labels of one arrow. Unit: pixels. */
const LABEL_GAP = 4;

/** Lays out the text of a state's box: its name, its description and its rows. */
export function boxLines(state: ChartState, rows: readonly Label[], limit: number): TextLine[] {
  return [
    ...breakLines([{ role: "name", text: state.key }], Infinity),
    ...breakLines(wordSpans("note", state.description ?? ""), limit),
    ...rows.flatMap((row) => linesFor(row, breakLines(rowSpans(row), limit, INDENT))),
  ];
}

/** Lays out the text on an arrow, which may stand for several transitions. */
export function arrowLines(labels: readonly Label[], limit: number): TextLine[] {
  return labels.flatMap((label, nth) => {
    const lines = linesFor(label, paragraphsOf(label).flatMap((spans) => breakLines(spans, limit)));
    const last = lines.at(-1);
    if (last === undefined || nth === labels.length - 1) return lines;
    return lines.with(-1, { ...last, height: last.height + LABEL_GAP });
  });
}

/** The parts of an arrow's label that each start on a new line. */
function paragraphsOf(label: Label): TextSpan[][] {
  const { event, guard, actions, description, isMain } = label;
  if (description === undefined) {
    return [eventSpans(event), guardSpans(guard), actionSpans(actions)];
  }
  if (isMain) return [wordSpans("main", description), eventSpans(event), guardSpans(guard)];
  return [rowSpans(label)];
}

function linesFor({ transition }: Label, lines: readonly TextLine[]): TextLine[] {
  return lines.map((line) => ({ ...line, transition }));
}

/** Measures the bounding box of a block of lines. */
export function textSize(lines: readonly TextLine[]): { width: number; height: number } {
  return {
    width: Math.ceil(Math.max(0, ...lines.map(({ width }) => width))),
    height: lines.reduce((sum, { height }) => sum + height, 0),
  };
}

/** Merges adjacent spans that have the same role. */
export function runsOf(spans: readonly TextSpan[]): TextSpan[] {
  const runs: { role: TextRole; text: string }[] = [];
  for (const { role, text } of spans) {
    const last = runs.at(-1);
    if (last?.role === role) last.text += ` ${text}`;
    else runs.push({ role, text });
  }
  return runs;
}

function rowSpans({ event, guard, actions, description = "", manner }: Label): TextSpan[] {
  if (manner === "quiet") return wordSpans("quiet", `${event} ${actions.join(", ")}`);
  const again: TextSpan[] = manner === "again" ? [{ role: "quiet", text: "↻" }] : [];
  return [
    ...again,
    ...eventSpans(description === "" || event === "" ? event : `${event}:`),
    ...guardSpans(guard),
    ...actionSpans(actions),
    ...wordSpans("prose", description),
  ];
}

function eventSpans(event: string): TextSpan[] {
  return event === "" ? [] : [{ role: "event", text: event }];
}

function guardSpans(guard: string | undefined): TextSpan[] {
  return guard === undefined ? [] : wordSpans("guard", `[${guard}]`);
}

/** Formats actions as `/ first, second`, one span each, so that lines break between actions. */
function actionSpans(actions: readonly string[]): TextSpan[] {
  return actions.map((action, n) => ({
    role: "action",
    text: `${n === 0 ? "/ " : ""}${action}${n < actions.length - 1 ? "," : ""}`,
  }));
}

function wordSpans(role: TextRole, text: string): TextSpan[] {
  // Split into words, but keep the leading slash with the first action.
  return text.split(/(?<!^\/)\s+/).filter(Boolean).map((text) => ({ role, text }));
}

/** Wraps spans to the width `limit`. A span is split only if it is wider than a whole line. */
function breakLines(spans: readonly TextSpan[], limit: number, indent = 0): TextLine[] {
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
  const size = fontSize(spans[0]!.role);
  const space = textWidth(" ", size);
  const widths = spans.map(({ role, text }) => textWidth(text, fontSize(role), isBold(role)));
  const width = widths.reduce((sum, width) => sum + width + space, indent - space);
  return { spans, indent, width, height: size > fontSize("note") ? 24 : 16 };
}

// Text measurement without a browser. Charts use Helvetica or a font with the same metrics, and
// Linux falls back to DejaVu Sans. Each character is given the larger of the two widths.

// Printable ASCII characters by width. Unit: thousandths of the font size, rounded up.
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
/** The width of any non-ASCII character. Unit: thousandths of the font size. */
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

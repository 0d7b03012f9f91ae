/**
 * The comparison of the designs as tables, and as an SVG image with a bar chart for each metric.
 *
 * @module
 */
import { type Column, COLUMNS, type Comparison } from "../../../spec/trial.ts";
import { xmlEscaped } from "./svg.ts";
import { formatCount, wrap } from "../../cli/terminal.ts";

/** The widths of one bar chart, of its labels and of its longest bar. Unit: pixels. */
const PANEL = { width: 216, names: 98, bar: 72 };
const MARGIN = 16;
const LINE = 14;
const ROW = 17;
/** An upper bound on the average letter width of a note in a sans-serif font. Unit: pixels. */
const LETTER = 5.4;

const TITLE = "One workload in each design";
const LEGEND = "Less is better. Each chart has its own scale, and leaves out the designs whose " +
  "model does not have its figure.";

const colours = (paper: string, ink: string, quiet: string, bar: string, aurora: string) =>
  `text{fill:${ink}}.paper{fill:${paper}}.note{fill:${quiet}}.bar{fill:${bar}}` +
  `path{stroke:${bar}}.aurora *{fill:${aurora}}`;

const STYLE = [
  "svg{font:12px 'Helvetica Neue',Helvetica,Arial,'Liberation Sans',sans-serif}",
  ".title{font-size:16px}.group{font-size:13px}.note{font-size:11px}.name{text-anchor:end}",
  ".title,.group,.figure,.aurora{font-weight:700}",
  colours("#fff", "#16202c", "#55637a", "#8793a5", "#0a58b0"),
  `@media (prefers-color-scheme:dark){${
    colours("#0d1117", "#eef3f9", "#9fb0c4", "#66768c", "#82bdff")
  }}`,
].join("\n");

/** Formats a figure for a table or a bar. A figure that the design's model lacks becomes a dash. */
export function figureText(figure: number | undefined): string {
  if (figure === undefined) return "-";
  return Number.isInteger(figure) ? formatCount(figure) : figure.toFixed(2);
}

/** Builds one table per column group, with a row for each design that has a figure in the group. */
export function tablesOf({ designs }: Comparison) {
  return [...Map.groupBy(COLUMNS, ({ group }) => group)].map(([title, columns]) => {
    const rows = designs.filter((design) => columns.some(({ of }) => of(design) !== undefined))
      .map((design) => [design.name, ...columns.map(({ of }) => figureText(of(design)))]);
    return { title, columns, rows };
  });
}

/**
 * Renders the comparison with `abreast` charts per row. The SVG's description lists every figure.
 */
export function comparisonSvg(comparison: Comparison, abreast = 5): string {
  const inner = abreast * PANEL.width;
  const intro = wrap(`${comparison.workload} ${LEGEND}`, inner / LETTER);
  const shapes = [text("title", 0, 16, TITLE), ...notes(intro, 36)];
  let y = 24 + intro.length * LINE;
  for (const { title, columns } of tablesOf(comparison)) {
    y += 30;
    shapes.push(text("group", 0, y, title), `<path d="M0 ${y + 6.5}h${inner}"/>`);
    for (let first = 0; first < columns.length; first += abreast) {
      const row = columns.slice(first, first + abreast);
      // Align the bars of a row below its longest note.
      const top = 34 + LINE * Math.max(...row.map((column) => meaningOf(column).length));
      for (const [nth, column] of row.entries()) {
        const place = `translate(${nth * PANEL.width} ${y})`;
        shapes.push(`<g transform="${place}">${panel(comparison, column, top)}</g>`);
      }
      y += top + ROW * Math.max(...row.map((column) => barsOf(comparison, column).length));
    }
  }
  const width = inner + 2 * MARGIN;
  const height = y + 2 * MARGIN;
  const inWords = COLUMNS.map((column) => {
    const bars = barsOf(comparison, column).map(({ name, value }) =>
      `${name} ${figureText(value)}`
    );
    return `${column.title}: ${bars.join("; ")}.`;
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" class="comparison" role="img" width="${width}" ` +
    `height="${height}" viewBox="${-MARGIN} ${-MARGIN} ${width} ${height}">`,
    `<title>${TITLE}</title>`,
    `<desc>${xmlEscaped(inWords.join("\n"))}</desc>`,
    `<style>${STYLE}</style>`,
    `<rect class="paper" x="${-MARGIN}" y="${-MARGIN}" width="${width}" height="${height}"/>`,
    ...shapes,
    "</svg>\n",
  ].join("\n");
}

function barsOf({ designs }: Comparison, { of }: Column): { name: string; value: number }[] {
  return designs.flatMap((design) =>
    of(design) === undefined ? [] : { name: design.name, value: of(design)! }
  );
}

function meaningOf({ meaning }: Column): string[] {
  return wrap(meaning, (PANEL.width - MARGIN) / LETTER);
}

function panel(comparison: Comparison, column: Column, top: number): string {
  const bars = barsOf(comparison, column);
  const most = Math.max(...bars.map(({ value }) => value)) || 1;
  const rows = bars.map(({ name, value }, nth) => {
    const y = top + nth * ROW;
    const length = Math.round(PANEL.bar * value / most);
    const isAurora = name === "Aurora";
    return `<g${isAurora ? ' class="aurora"' : ""}>` +
      text("name", PANEL.names - 6, y + 12, isAurora ? `► ${name}` : name) +
      `<rect class="bar" x="${PANEL.names}" y="${y + 2}" width="${length}" height="12"/>` +
      `${text("value", PANEL.names + length + 4, y + 12, figureText(value))}</g>`;
  });
  return [
    text("figure", 0, 26, column.title),
    ...notes(meaningOf(column), 26 + LINE),
    `<path d="M${PANEL.names - 0.5} ${top}v${bars.length * ROW}"/>`,
    ...rows,
  ].join("\n");
}

function notes(lines: readonly string[], y: number): string[] {
  return lines.map((line, nth) => text("note", 0, y + nth * LINE, line));
}

function text(look: string, x: number, y: number, words: string): string {
  return `<text class="${look}" x="${x}" y="${y}">${xmlEscaped(words)}</text>`;
}

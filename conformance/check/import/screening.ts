/**
 * Rewrites a log as clean UTF-8 for DuckDB, and rejects what DuckDB would misread or drop. Every line
 * keeps its number: a blank row becomes a row without values.
 *
 * @module
 */
import { decodeStream, DecodingError, LIMITS } from "../../../traces/mod.ts";
import { UsageError } from "../../cli/command.ts";
import { openStream } from "../../cli/file_system.ts";

/** The longest row of a log. Unit: characters. */
export const MAX_ROW: number = LIMITS.historyEvent;

const A_SHORT_ROW = `a row of at most ${MAX_ROW.toLocaleString("en")} characters`;

/** Advice for a log that may have been mistaken for JSON. */
export const TEXT_ADVICE = "If the log is plain text, add --text.";

const rejection = (file: string, line: number, expected: string) =>
  new UsageError(`${file}, line ${line}: expected ${expected}`);

/** The text of a file in pieces. `line` gives the current line for a message. */
async function* textOf(file: string, line: () => number): AsyncGenerator<string> {
  try {
    yield* decodeStream(await openStream(file));
  } catch (error) {
    throw error instanceof DecodingError ? rejection(file, line(), error.expected) : error;
  }
}

/** The lines of a file in batches. Calls `onOpenEnd` if the last line has text but no line break. */
async function* linesOf(
  file: string,
  onOpenEnd?: (line: number) => void,
): AsyncGenerator<string[]> {
  let line = 1;
  let rest = "";
  let isAfterCr = false;
  for await (const piece of textOf(file, () => line)) {
    const lines: string[] = piece.slice(isAfterCr && piece[0] === "\n" ? 1 : 0).split(/\r\n?|\n/);
    isAfterCr = piece.endsWith("\r");
    lines[0] = rest + lines[0];
    if (lines[0].length > MAX_ROW) throw rejection(file, line, A_SHORT_ROW);
    rest = lines.pop()!;
    line += lines.length;
    if (lines.length > 0) yield lines;
  }
  if (rest.trim() === "") return;
  yield [rest];
  onOpenEnd?.(line);
}

const cutOffNote = (file: string, line: number) =>
  `${file}, line ${line}: the last row has no line break, and may be cut off`;

/** The clean text of a plain text log. Adds to `notes` if the last line may be cut off. */
export async function* cleanText(file: string, notes: string[]): AsyncGenerator<string> {
  for await (const lines of linesOf(file, (line) => notes.push(cutOffNote(file, line)))) {
    yield `${lines.map((line) => line.trim() === "" ? "" : line).join("\n")}\n`;
  }
}

/** The shape of a CSV file. */
export interface CsvLayout {
  readonly delimiter: string;
  /** The number of columns. */
  readonly width: number;
  /** The number of lines above the table, such as a title. */
  readonly skip: number;
  /** True if a title is among those lines, so that the first row is a header. */
  readonly isTitled: boolean;
}

/** The number of lines that decide the layout of a CSV file. */
const SAMPLE = 100;

/** Matches a line that is blank whatever the delimiter is. */
const BLANK_ROW = /^(?:[\s,;|]|"")*$/;

/** Matches a cell with a number, a date or a time. */
const NUMBER = /^[\s"-]*\d[\d\s"TZ.:/+-]*$/;

/** Splits a CSV row, and masks delimiters in quotes. Returns undefined if a quote is still open. */
function cellsOf(row: string, delimiter: string): string[] | undefined {
  if (!row.includes('"')) return row.split(delimiter);
  const cell = new RegExp(`(?<=^|${RegExp.escape(delimiter)}) ?"[^"]*(?:""[^"]*)*("?)`, "g");
  let isOpen = false;
  const plain = row.replace(cell, (text, closing) => {
    isOpen = closing === "";
    return text === '""' ? "" : text.replaceAll(delimiter[0]!, "_");
  });
  return isOpen ? undefined : plain.split(delimiter);
}

/** Finds the delimiter that most of the first lines share, and the header among them. */
export async function csvLayoutOf(file: string): Promise<CsvLayout> {
  let lines: string[] = [];
  for await (const batch of linesOf(file)) {
    lines = lines.concat(batch);
    if (lines.filter((line) => !BLANK_ROW.test(line)).length >= SAMPLE) break;
  }
  const shapes = [", ", ",", "\t", "; ", ";", "|"].flatMap((delimiter) => {
    const rows = lines.map((line, index) => ({ index, cells: cellsOf(line, delimiter) ?? [] }))
      .filter(({ index, cells }) => cells.length > 1 && !BLANK_ROW.test(lines[index]!));
    return [...Map.groupBy(rows, ({ cells }) => cells.length)]
      .map(([width, rows]) => ({ delimiter, width, rows }));
  });
  const [best] = shapes.sort((a, b) => b.rows.length - a.rows.length || b.width - a.width);
  const delimiter = best?.delimiter ?? ",";
  const rows = lines.map((text, index) => ({ text, index, cells: cellsOf(text, delimiter) }))
    .filter(({ text }) => !BLANK_ROW.test(text));
  // A title fills only the first column. Its commas are those of prose, as in "Node 1, 8 January".
  const isTitle = (text: string) => {
    const isProse = delimiter === "," && /^[^,]+(, [^,]+)+,*$/.test(text) && /[^\s,] \S/.test(text);
    return isProse || cellsOf(text, delimiter)?.slice(1).every((cell) => cell.trim() === "");
  };
  const first = rows[0]?.cells?.[0] ?? "";
  const titles = NUMBER.test(first) ? 0 : Math.max(0, rows.findIndex(({ text }) => !isTitle(text)));
  const [top, ...below] = rows.slice(titles);
  // A header has no numbers, and no value that other rows repeat.
  const isValue = (cell: string, nth: number) =>
    NUMBER.test(cell) ||
    cell.trim() !== "" &&
      below.some(({ text, cells }) => text !== top!.text && cells?.[nth] === cell);
  // One word in lower case may as well be a column or a value.
  if (titles > 0 && (/^"?[a-z]\w*"?$/.test(first) || top!.cells?.some(isValue))) {
    const expected = `a header here or in line ${top!.index + 1}; this line may be a title or data`;
    const advice = "Remove the title, or begin the file with a header that names every column.";
    throw rejection(file, rows[0]!.index + 1, `${expected}\n${advice}`);
  }
  const width = top?.cells?.length ?? best?.width ?? 1;
  return { delimiter, width, skip: top?.index ?? 0, isTitled: titles > 0 };
}

/** The clean text of a CSV log, without its title. Adds to `notes` if the last row may be cut off. */
export async function* cleanCsv(
  file: string,
  { delimiter, width, skip }: CsvLayout,
  notes: string[],
): AsyncGenerator<string> {
  const blankRow = new RegExp(`^(?:[\\s${delimiter}]|"")*$`);
  let line = 0;
  let start = 1;
  let row = "";
  let header: string | undefined;
  let last = "";
  let shortest = Infinity;
  let shortestBefore = Infinity;
  const onOpenEnd = () => {
    // A number that is shorter than all above it has probably lost digits.
    const isCut = /^\d/.test(last) && last.length < shortestBefore && shortestBefore < Infinity;
    if (!isCut) return notes.push(cutOffNote(file, line));
    const advice = "Remove the row, or end it with a line break if it is complete.";
    throw rejection(file, line, `a complete row, but ${last} seems to be cut off\n${advice}`);
  };
  for await (const lines of linesOf(file, onOpenEnd)) {
    let clean = "";
    for (const text of lines) {
      line++;
      if (line <= skip) continue;
      if (row === "") start = line;
      const isQuoted = row !== "" && !text.includes('"');
      row += text;
      if (row.length > MAX_ROW) throw rejection(file, start, `a closing quote, or ${A_SHORT_ROW}`);
      if (!isQuoted && blankRow.test(row)) row = delimiter.repeat(width - 1);
      const cells = isQuoted ? undefined : cellsOf(row, delimiter);
      if (cells === undefined) {
        row += "\n";
        continue;
      }
      if (cells.length !== width) {
        const expected = `${width} columns, as line ${skip + 1} has, not ${cells.length}`;
        throw rejection(file, start, `${expected}\nGive all rows one width, and remove any title.`);
      }
      if (row === header) {
        throw rejection(file, start, "data, not the header again\nName joined files one by one.");
      }
      if (start === skip + 1 && !cells.some((cell) => NUMBER.test(cell))) header = row;
      last = cells.at(-1)!;
      shortestBefore = shortest;
      if (/^\d/.test(last)) shortest = Math.min(shortest, last.length);
      clean += `${row}\n`;
      row = "";
    }
    yield clean;
  }
  if (row !== "") throw rejection(file, start, "a closing quote; the row may be cut off");
}

/** A JSON string, or a number that a DOUBLE may respell. */
const STRING_OR_FRACTION = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+[.eE][\d.eE+-]+/g;

/** Puts the fractions in a piece of JSON in quotes, because DuckDB reads 1.10 as 1.1. */
export function withQuotedFractions(json: string): string {
  return json.replace(STRING_OR_FRACTION, (token) => token[0] === '"' ? token : `"${token}"`);
}

/** The clean text of a JSON log, in pieces that end between rows. */
export async function* cleanJson(file: string): AsyncGenerator<string> {
  let line = 1;
  let depth = 0;
  // The depth between rows is 1 if the log is one array, which may be on a single line.
  let between: number | undefined;
  let isInString = false;
  let isEscaped = false;
  let row = "";
  let start = 1;
  const incomplete = () =>
    rejection(file, start, `JSON; the row is incomplete, and may be cut off\n${TEXT_ADVICE}`);
  for await (const piece of textOf(file, () => line)) {
    let clean = "";
    let from = 0;
    for (let i = 0; i < piece.length; i++) {
      const char = piece[i];
      if (char === "\n") line++;
      if (isInString) {
        if (char === "\n") throw incomplete();
        isInString = isEscaped || char !== '"';
        isEscaped = !isEscaped && char === "\\";
      } else if (char === '"') isInString = true;
      else if (char === "]" || char === "}") depth--;
      else if (char === "[" || char === "{") {
        if (between === undefined && char === "{") clean += "{}\n".repeat(line - 1);
        between ??= char === "[" ? 1 : 0;
        depth++;
        if (depth > LIMITS.nesting) {
          throw rejection(file, start, `complete JSON of at most ${LIMITS.nesting} levels`);
        }
      } else if ((char === "\n" || char === ",") && depth <= (between ?? 0)) {
        row += piece.slice(from, i + 1);
        if (row.trim() === "") clean += between === 0 ? "{}\n" : "";
        else if (between === 1 || /^\s*\{/.test(row)) clean += row;
        else {
          throw rejection(
            file,
            start,
            `a JSON object, not a title or other text\n${TEXT_ADVICE}`,
          );
        }
        from = i + 1;
        row = "";
        start = line;
      }
    }
    row += piece.slice(from);
    if (row.length > MAX_ROW) throw rejection(file, start, A_SHORT_ROW);
    yield clean;
  }
  if (depth > 0) throw incomplete();
  yield row;
}

/**
 * Pages and tables in Markdown.
 *
 * @module
 */

/** The cells of one row of a table. */
export type Row = readonly string[];

/** A page with a title, an opening paragraph, and further blocks. */
export function page(title: string, says: string, ...parts: readonly string[]): string {
  return [`# ${title}`, says, ...parts].join("\n\n");
}

/** A table with a row of headings. */
export function table(head: Row, rows: readonly Row[]): string {
  const line = (cells: Row) =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}

/** The anchor that GitHub gives to a heading. */
export function anchorOf(heading: string): string {
  return heading.toLowerCase().replace(/[^\w -]/g, "").replaceAll(" ", "-");
}

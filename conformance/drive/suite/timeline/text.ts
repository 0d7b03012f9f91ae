/**
 * A timeline as text, with a column for each node and a line for each entry.
 *
 * @module
 */
import { type Page, printable, wrap } from "../../../cli/terminal.ts";
import type { Entry, RunTimeline, Span } from "./timeline.ts";

/** How many characters of an entry are shown. */
const LONGEST_ENTRY = 200;

/** The least room for the text of an entry. With many nodes, lines are wider than the page. */
const LEAST_ROOM = 36;

/** The text of an entry, with its node. */
export function entryText({ kind, node, text }: Entry): string {
  if (node === undefined) return text;
  if (kind === "citation") return `${text} on ${node}`;
  return kind === "log" ? `${node}: ${text}` : `${node} ${text}`;
}

/** What a node is at the time of an entry: `W` for the writer, `#` with a fault, and else `|`. */
function cellOf(
  node: string,
  { time, kind }: Entry,
  { writers, faults, end }: RunTimeline,
): string {
  // A log line was printed before its time, so it does not yet follow an action with the same time.
  const covers = ({ from, to }: Span) =>
    kind === "log" ? from < time && time <= to : from <= time && (time < to || to === end);
  const isIn = (spans: readonly Span[]) => spans.some((one) => one.node === node && covers(one));
  return `${isIn(writers) ? "W" : ""}${isIn(faults) ? "#" : ""}` || "|";
}

/** Formats a timeline. The first line is the legend. */
export function timelineLines(timeline: RunTimeline, { style, width }: Page): string[] {
  const { nodes, writers, entries } = timeline;
  const columnsOf = (time: string, cellFor: (node: string) => string) =>
    [time.padStart(9), ...nodes.map((node) => cellFor(node).padEnd(Math.max(2, node.length)))]
      .join(" ");
  const head = columnsOf("seconds", printable);
  const room = Math.max(LEAST_ROOM, width - head.length - 3);
  const looks = {
    log: style.faint,
    writer: style.good,
    action: style.unsure,
    citation: style.strong,
    violation: style.bad,
  };
  const lines = entries.flatMap((entry) => {
    const text = printable(entryText(entry).slice(0, LONGEST_ENTRY));
    return wrap(text, room).map((part, i) => {
      const time = i === 0 ? entry.time.toFixed(3) : "";
      const columns = columnsOf(time, (node) => cellOf(node, entry, timeline));
      return `${columns} ${i === 0 ? "" : "  "}${looks[entry.kind](part)}`;
    });
  });
  const hasLogs = entries.some(({ kind }) => kind === "log");
  const legend = [
    ...writers.length > 0 ? ["W is the writer"] : [],
    "# is a fault",
    ...hasLogs ? ["log lines are the new and the rare ones"] : [],
  ];
  return [legend.join("; "), style.faint(head.trimEnd()), ...lines];
}

/**
 * The part of a timeline that a report shows: the stretch around the cited transactions, and of each log
 * the lines that are new or rare.
 *
 * @module
 */
import { formatCount } from "../../../cli/terminal.ts";
import { isErrorLine } from "../../protocol/node_logs.ts";
import { type Entry, inOrder, type RunTimeline } from "./timeline.ts";

/** The most actions and changes of writer from the start of the stretch, and from its end. */
const ACTIONS = { first: 10, last: 14 };

/** The most log lines of one node, and of all nodes together. */
const LOG_LINES = { ofNode: 10, inAll: 30 };

/** A kind of line is shown each time if it occurs at most this often, and otherwise once with a count. */
const SHOWN_SINGLY = 3;

/** The stretch begins at least this many actions before the first citation. */
const EARLIER_ACTIONS = 4;

const TIMESTAMP =
  /\[?(\d{4}[-/]\d\d[-/]\d\d[T ])?\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d| UTC)?\]?/;

/** A log line without its own timestamp, which the time of its entry replaces. */
function withoutTimestamp({ text }: Entry): string {
  return text.replace(TIMESTAMP, "").replace(/^[\s|]+/, "");
}

/** Lines of one kind differ only in their numbers and identifiers. */
function kindOfLine(line: Entry): string {
  return withoutTimestamp(line).replace(/\b[\da-f]*\d[\da-f]*\b|\d+/gi, "#");
}

/** The stretch of time that explains a violation. */
export function stretchOf({ entries }: RunTimeline): { from: number; to: number } {
  const { time: to } = entries.find(({ kind }) => kind === "violation")!;
  const start = entries.find(({ kind }) => kind === "citation")?.time ?? to;
  const earlier = entries.filter(({ kind, time }) => kind === "action" && time <= start);
  return { from: earlier.at(-EARLIER_ACTIONS)?.time ?? earlier[0]?.time ?? start, to };
}

/**
 * The notable lines of each log, in one group for each kind of line and each node. New errors come first,
 * even from before the stretch, then the other new lines, and then the rarest. A line is new if no node
 * had printed its kind before.
 */
export function notableLines(timeline: RunTimeline): Entry[][] {
  const { from, to } = stretchOf(timeline);
  const firstAction = timeline.entries.find(({ kind }) => kind === "action")?.time ?? from;
  const lines = timeline.entries.filter(({ kind, time }) => kind === "log" && time <= to);
  const groups = Map.groupBy(lines, kindOfLine).values().flatMap((all) => {
    const [first] = all as [Entry];
    const isNewError = first.time > firstAction && isErrorLine(first.text);
    const rank = isNewError ? 0 : first.time > from ? 1 : 1 + all.length;
    const recent = all.filter(({ time }) => time > from);
    const shown = recent.length === 0 && isNewError ? all : recent;
    return Map.groupBy(shown, ({ node }) => node).values().map((group) => ({ group, rank }));
  }).toArray().sort((a, b) => a.rank - b.rank).map(({ group }) => group);
  const byNode = Map.groupBy(groups, ([line]) => line!.node);
  const most = Math.min(LOG_LINES.ofNode, Math.ceil(LOG_LINES.inAll / byNode.size));
  return [...byNode.values()].flatMap((ofNode) => {
    let count = 0;
    return ofNode.filter(({ length }) => {
      count += length > SHOWN_SINGLY ? 1 : length;
      return count <= most;
    });
  });
}

/** The notable lines in their order. Of a frequent kind, only the first line is shown, with a count. */
function shownLines(timeline: RunTimeline): Entry[] {
  const groups = notableLines(timeline);
  const groupOf = new Map(groups.flatMap((group) => group.map((line) => [line, group])));
  return timeline.entries.flatMap((line) => {
    const group = groupOf.get(line);
    if (group === undefined) return [];
    const text = withoutTimestamp(line);
    if (group.length <= SHOWN_SINGLY) return { ...line, text };
    const count = `${formatCount(group.length)} times until ${group.at(-1)!.time.toFixed(2)} s`;
    return line === group[0] ? { ...line, text: `(${count}) ${text}` } : [];
  });
}

/** Some actions, or their first and last, with the number of the others between them. */
function abridged(actions: readonly Entry[]): Entry[] {
  const omitted = actions.slice(ACTIONS.first, -ACTIONS.last);
  if (omitted.length <= 1) return [...actions];
  const text = `(${omitted.length} actions and changes of writer are left out)`;
  const gap: Entry = { time: omitted[0]!.time, kind: "action", text };
  return [...actions.slice(0, ACTIONS.first), gap, ...actions.slice(-ACTIONS.last)];
}

/** The excerpt of a timeline. */
export function excerptOfTimeline(timeline: RunTimeline): RunTimeline {
  const { from, to } = stretchOf(timeline);
  const { citation = [], violation = [], action = [], writer = [] } = Object.groupBy(
    timeline.entries,
    ({ kind }) => kind,
  );
  const actions = inOrder([...action, ...writer]).filter(({ time }) => time >= from && time <= to);
  const logs = shownLines(timeline);
  const entries = inOrder([...abridged(actions), ...citation, ...violation, ...logs]);
  const isShown = (span: { from: number; to: number }) =>
    entries.some(({ time }) => time >= span.from && time <= span.to);
  return {
    ...timeline,
    faults: timeline.faults.filter(isShown),
    writers: timeline.writers.filter(isShown),
    entries,
  };
}

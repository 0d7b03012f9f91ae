/**
 * Checks a client history as `check` does, and selects the operations that the explorer shows.
 *
 * @module
 */
import {
  type Anomaly,
  checkHistory,
  History,
  HistoryError,
  type HistoryEvent,
  readEvents,
  RULES,
  verbOf,
} from "../../../spec/history/mod.ts";
import { beginsHistory } from "../../check/sniff.ts";
import type { HistoryBar, HistoryOverview, HistoryView, TextFile } from "../frame.ts";

/** The number of events to show on each side of an event that an anomaly cites. */
const AROUND = 3;

/** The number of operations to show for a history without an anomaly or a fault. */
const WITHOUT_FAULTS = 40;

/** The number of most recent operator actions to show before an anomaly. */
const MAX_FAULTS = 8;

/** An operation, with the indices of its first and its last event. */
interface Span {
  readonly first: number;
  last: number;
  line: number;
  event: HistoryEvent;
}

export const isHistory = ({ text }: TextFile): boolean => beginsHistory(text.slice(0, 4096));

const isFault = ({ event }: Span) => verbOf(event) !== "txn";

/** The words between the nodes of a partition and their peers, by direction. */
const PARTITIONS: Readonly<Record<string, string>> = {
  in: "cannot receive from",
  out: "cannot send to",
};

function textOf(event: HistoryEvent): string {
  const { value, node, mark, as, operation, connection, peers, direction = "" } = event;
  const f = verbOf(event);
  const cut = Array.isArray(peers) && `${PARTITIONS[direction] ?? "from"} ${peers.join(", ")}`;
  const on = connection === undefined ? "" : ` on ${connection}`;
  if (f !== "txn") return [f, node, cut, mark, as, operation].filter(Boolean).join(" ") + on;
  return (value ?? []).map(([kind, key, operand]) =>
    kind === "append"
      ? `append(${key}, ${operand})`
      : `read(${key})${Array.isArray(operand) ? ` = [${operand.slice(-8).join(", ")}]` : ""}`
  ).join(" ") + on;
}

const OUTCOMES: Readonly<Record<string, HistoryBar["outcome"]>> = {
  ok: "ok",
  failed: "failed",
  fail: "failed",
};

/**
 * Joins the concurrent requests of one fault, such as a power cut on all nodes, into one span. They
 * would otherwise cover each other, and crowd out the earlier faults.
 */
function withJoinedFaults(spans: readonly Span[]): Span[] {
  const kindOf = ({ event }: Span) => `${event.type} ${textOf({ ...event, node: "" })}`;
  const joined: Span[] = [];
  for (const span of spans) {
    const previous = joined.at(-1);
    const isJoined = previous?.event.node && span.event.node && isFault(span) &&
      span.first < previous.last && kindOf(span) === kindOf(previous);
    if (!isJoined) {
      joined.push({ ...span });
      continue;
    }
    previous.last = Math.max(previous.last, span.last);
    previous.line = Math.max(previous.line, span.line);
    previous.event = { ...span.event, node: `${previous.event.node}, ${span.event.node}` };
  }
  return joined;
}

/**
 * The operations that an anomaly cites, their neighbours, and the faults before them. Without an
 * anomaly, the first faults take the place of the cited operations.
 */
function spansAround(anomaly: Anomaly | undefined, spans: readonly Span[]): Span[] {
  const cited = anomaly
    ? spans.filter(({ line }) => anomaly.operations.some((one) => one.line === line))
    : spans.filter(isFault).slice(0, MAX_FAULTS);
  if (cited.length === 0) return spans.slice(0, WITHOUT_FAULTS);
  const ends = cited.flatMap(({ first, last }) => [first, last]);
  const isNear = (at: number) => ends.some((end) => Math.abs(end - at) <= AROUND);
  const faults = spans.filter((one) => isFault(one) && one.first <= Math.max(...ends));
  return spans.filter((one) =>
    isNear(one.first) || isNear(one.last) || faults.slice(-MAX_FAULTS).includes(one)
  );
}

function viewOf(anomaly: Anomaly | undefined, all: readonly Span[]): HistoryView {
  const spans = spansAround(anomaly, withJoinedFaults(all));
  const events = [...new Set(spans.flatMap(({ first, last }) => [first, last]))].sort((a, b) =>
    a - b
  );
  /** For each client lane, the index of the event at which the lane becomes free. */
  const busy: number[] = [];
  const bars = spans.map((span): HistoryBar => {
    const { first, last, line, event } = span;
    const free = [...busy, -1].findIndex((until) => until < first);
    if (!isFault(span)) busy[free] = last;
    return {
      line,
      from: events.indexOf(first),
      to: events.indexOf(last),
      isFault: isFault(span),
      lane: isFault(span) ? 0 : free + 1,
      text: textOf(event),
      outcome: OUTCOMES[event.type] ?? "unknown",
    };
  });
  const gaps = events.map((at, column) => ({
    column,
    events: at - (events[column - 1] ?? -1) - 1,
  }));
  return { anomaly, columns: events.length, bars, gaps: gaps.filter(({ events }) => events > 0) };
}

/** Checks a history for display. Throws an error with the location if it cannot be parsed. */
export function historyOverview(file: TextFile): HistoryOverview {
  try {
    return overviewOf(file);
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    throw new Error(`${file.name}:${error.line}: ${error.message}`);
  }
}

function overviewOf({ text, consistency }: TextFile): HistoryOverview {
  const history = new History();
  const spans = [] as Span[];
  const open = new Map<unknown, Span>();
  let index = 0;
  readEvents(text, (event, line) => {
    history.add(event, line);
    if (event.type === "claims" || event.type === "timeout") return;
    const span = event.type === "invoke" ? undefined : open.get(event.process);
    if (span) Object.assign(span, { last: index, line, event });
    else spans.push({ first: index, last: index, line, event });
    if (event.type === "invoke") open.set(event.process, spans.at(-1)!);
    else open.delete(event.process);
    index++;
  });
  const { verdicts } = checkHistory(history, consistency);
  const anomalies = verdicts.flatMap(({ anomaly }) => anomaly ?? []);
  return {
    operations: spans.length,
    lamps: verdicts.map(({ rule, verdict, checks }) => ({
      code: rule,
      ...RULES[rule],
      verdict,
      checks,
    })),
    views: (anomalies.length > 0 ? anomalies : [undefined]).map((one) => viewOf(one, spans)),
  };
}

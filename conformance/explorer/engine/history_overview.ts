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
  isOfOperation,
  readEvents,
  RULES,
  stepText,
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

const STALL = "store-makes-progress";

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

function readerText({ type, reader, position, writes = [] }: HistoryEvent): string {
  const what = type === "change" ? writes.map((step) => stepText(step)).join(" ") : type;
  return `${reader}${position === undefined ? "" : ` at ${position}`}${what && `: ${what}`}`;
}

function textOf(event: HistoryEvent): string {
  const { value, node, mark, as, operation, connection, peers, direction = "" } = event;
  if (event.reader !== undefined) return readerText(event);
  const f = verbOf(event);
  const cut = Array.isArray(peers) && `${PARTITIONS[direction] ?? "from"} ${peers.join(", ")}`;
  const on = connection === undefined ? "" : ` on ${connection}`;
  if (f !== "txn") return [f, node, cut, mark, as, operation].filter(Boolean).join(" ") + on;
  return (value ?? []).map((step) => stepText(step)).join(" ") + on;
}

const OUTCOMES: Readonly<Record<string, HistoryBar["outcome"]>> = {
  ok: "ok",
  change: "ok",
  resume: "ok",
  gone: "failed",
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
function spansAround(anomaly: Anomaly | undefined, spans: readonly Span[], timeout?: Span): Span[] {
  const cited = anomaly
    ? spans.filter(({ line }) => anomaly.operations.some((one) => one.line === line))
    : spans.filter(isFault).slice(0, MAX_FAULTS);
  if (cited.length === 0) return spans.slice(0, WITHOUT_FAULTS);
  const ends = cited.flatMap(({ first, last }) => [first, last]);
  const isNear = (at: number) =>
    [...ends, ...timeout ? [timeout.last] : []].some((end) => Math.abs(end - at) <= AROUND);
  const faults = spans.filter((one) => isFault(one) && one.first <= Math.max(...ends));
  return spans.filter((one) =>
    isNear(one.first) || isNear(one.last) || faults.slice(-MAX_FAULTS).includes(one)
  );
}

/** Puts each span into the first lane that is free, and returns the lanes. */
function lanesOf(spans: readonly Span[]): number[] {
  /** For each lane, the index of the event at which the lane becomes free. */
  const busy: number[] = [];
  return spans.map(({ first, last }) => {
    const free = [...busy, -1].findIndex((until) => until < first);
    busy[free] = last;
    return free;
  });
}

/** The bar of a stall, which begins after the last operation that the stall cites. */
function stallBar(
  { operations, why }: Anomaly,
  bars: readonly HistoryBar[],
  place: Pick<HistoryBar, "line" | "to" | "lane">,
): HistoryBar {
  const lastProgress = bars.find(({ line }) => line === operations.at(-1)!.line);
  const text = why.replace("after this, ", "");
  return { ...place, from: (lastProgress?.to ?? -1) + 1, isFault: false, text, outcome: "stall" };
}

/** @param timeout The event with which a stall has ended, if `anomaly` is that stall. */
function viewOf(anomaly: Anomaly | undefined, all: readonly Span[], timeout?: Span): HistoryView {
  const spans = spansAround(anomaly, withJoinedFaults(all), timeout);
  const ends = [...spans, ...timeout ? [timeout] : []].flatMap(({ first, last }) => [first, last]);
  const events = [...new Set(ends)].sort((a, b) => a - b);
  const faults = spans.filter(isFault);
  const transactions = spans.filter((one) => !isFault(one));
  const faultLanes = lanesOf(faults);
  const clientLanes = lanesOf(transactions);
  const firstClientLane = Math.max(0, ...faultLanes) + (timeout ? 2 : 1);
  const bars = spans.map((span): HistoryBar => ({
    line: span.line,
    from: events.indexOf(span.first),
    to: events.indexOf(span.last),
    isFault: isFault(span),
    lane: faultLanes[faults.indexOf(span)] ??
      firstClientLane + clientLanes[transactions.indexOf(span)]!,
    text: textOf(span.event),
    outcome: OUTCOMES[span.event.type] ?? "unknown",
  }));
  if (timeout) {
    const place = {
      line: timeout.line,
      to: events.indexOf(timeout.last),
      lane: firstClientLane - 1,
    };
    bars.push(stallBar(anomaly!, bars, place));
  }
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
  const ofReaders: Span[] = [];
  const open = new Map<unknown, Span>();
  let index = 0;
  let timeout: Span | undefined;
  readEvents(text, (event, line) => {
    history.add(event, line);
    if (timeout === undefined && history.claimCheck?.anomalies.has(STALL)) {
      timeout = { first: index, last: index, line, event };
      index++;
    }
    if (event.reader !== undefined) {
      ofReaders.push({ first: index, last: index, line, event });
      index++;
    }
    if (!isOfOperation(event)) return;
    const span = event.type === "invoke" ? undefined : open.get(event.process);
    if (span) Object.assign(span, { last: index, line, event });
    else spans.push({ first: index, last: index, line, event });
    if (event.type === "invoke") open.set(event.process, spans.at(-1)!);
    else open.delete(event.process);
    index++;
  });
  const { verdicts } = checkHistory(history, consistency);
  const anomalies = verdicts.flatMap(({ anomaly }) => anomaly ?? []);
  // Readers repeat every commit, so only the events that an anomaly cites are shown.
  const spansFor = (anomaly: Anomaly | undefined) =>
    [
      ...spans,
      ...ofReaders.filter(({ line }) => anomaly?.operations.some((one) => one.line === line)),
    ]
      .sort((a, b) => a.first - b.first);
  return {
    operations: spans.length,
    lamps: verdicts.map(({ rule, verdict, checks }) => ({
      code: rule,
      ...RULES[rule],
      verdict,
      checks,
    })),
    views: (anomalies.length > 0 ? anomalies : [undefined]).map((one) =>
      viewOf(one, spansFor(one), one?.rule === STALL ? timeout : undefined)
    ),
  };
}

/**
 * The timeline of a failing run: for each node its faults, its time as the writer, its part in the
 * violation, and its log. All times are seconds since the run began.
 *
 * @module
 */
import {
  Health,
  type HistoryEvent,
  isWrite,
  nodesWithoutData,
} from "../../../../spec/history/mod.ts";
import type { Outcome } from "../../../../spec/history/event.ts";
import type { Run } from "../../run/run.ts";
import { splitAt } from "../../schedule/episodes.ts";
import { kindOf } from "../../scenarios/known_failures.ts";

/** A time in which a node had a fault, or was the writer. */
export interface Span {
  readonly node: string;
  readonly from: number;
  readonly to: number;
}

/** Something that has happened at one time. */
export interface Entry {
  readonly time: number;
  /** An `action` is a request of the operator. A `citation` begins or ends a cited transaction. */
  readonly kind: "log" | "writer" | "action" | "citation" | "violation";
  /** The node that has printed the line, become the writer, or answered the transaction, if known. */
  readonly node?: string;
  readonly text: string;
}

/** What has happened in a run, or in a part of it. */
export interface RunTimeline {
  readonly nodes: readonly string[];
  readonly faults: readonly (Span & { readonly name: string })[];
  /** Each span lasts from the time when the store named a writer until it named another. */
  readonly writers: readonly Span[];
  /** In the order of their times. */
  readonly entries: readonly Entry[];
  readonly end: number;
}

/** The order of entries with the same time. A log line was printed before it was seen. */
const ORDER: readonly Entry["kind"][] = ["log", "writer", "action", "citation", "violation"];

/** The time of an event. */
export const timeOf = ({ time = 0 }: HistoryEvent) => time / 1e9;

/** Sorts entries by their time. */
export function inOrder(entries: readonly Entry[]): Entry[] {
  return entries.toSorted((a, b) =>
    a.time - b.time || ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind)
  );
}

/** A request of the operator, with its completion if it has one. */
interface Request {
  readonly begun: HistoryEvent;
  /** The requests of one step to several nodes overlap, and all have the time of the first. */
  readonly time: number;
  ended?: HistoryEvent;
}

/** The operator's requests, and the spans of the faults that they have caused. */
function requestsIn(run: Run, end: number) {
  const health = new Health(run.facts.store);
  const requests: Request[] = [];
  const faults: (Span & { name: string; to: number })[] = [];
  const open = new Map<unknown, { request: Request; complete: ReturnType<Health["begin"]> }>();
  for (const event of run.history.actions) {
    if (event.type === "invoke") {
      const last = requests.at(-1);
      const isOfSameStep = last && last.begun.f === event.f && !last.ended && event.node;
      requests.push({ begun: event, time: isOfSameStep ? last.time : timeOf(event) });
      open.set(event.process, { request: requests.at(-1)!, complete: health.begin(event) });
      continue;
    }
    const { request, complete } = open.get(event.process)!;
    const { node = "" } = event;
    request.ended = event;
    complete(event.type as Outcome, event.line);
    const name = health.faulty.get(node)?.name ?? (health.removed.has(node) ? "removed" : "");
    const present = faults.findLast((one) => one.node === node && one.to === end);
    if (name === (present?.name ?? "")) continue;
    const { time } = request;
    if (present) present.to = time;
    if (name !== "") faults.push({ node, name, from: time, to: end });
  }
  return { requests, faults };
}

/** What a request says besides its verb and its node. */
function detailsOf({ begun, ended }: Request): string {
  const { peers, direction, volume, mark, as, operation, call, offset, version } = begun;
  const links = direction === "in" ? "cut off from" : direction === "out" ? "cannot reach" : "from";
  const clock = offset !== undefined && `to ${offset < 0 ? "" : "+"}${offset} s`;
  const change = version && [begun.connection, "to", version].filter(Boolean).join(" ");
  const partition = peers && `${links} ${peers.join("+")}`;
  const words = [partition, volume, mark, as, operation, call, clock, change];
  const outcome = ended?.type === "failed" ? "rejected" : "outcome unknown";
  const error = ended?.error ? `: ${ended.error.split("\n")[0]}` : "";
  return [...words, ended?.type !== "ok" && `(${outcome}${error})`].filter(Boolean).join(" ");
}

/** One entry for each request. The requests of one step to several nodes share an entry. */
function actionsOf(requests: readonly Request[]): Entry[] {
  const beginsEntry = (one: Request, previous: Request) =>
    one.time !== previous.time || one.begun.f !== previous.begun.f || !one.begun.node ||
    detailsOf(one) !== detailsOf(previous);
  return splitAt(requests, beginsEntry).map((group) => {
    const [first] = group as [Request];
    const nodes = [...new Set(group.map(({ begun }) => begun.node))].sort().join("+");
    const text = [first.begun.f, nodes, detailsOf(first)].filter(Boolean).join(" ");
    return { time: first.time, kind: "action", text };
  });
}

const OUTCOMES: Readonly<Record<string, string>> = {
  failed: "is rejected",
  unknown: "ends with an unknown outcome",
};

/** The beginning and the end of the cited transaction that ends on a line. */
function citationsOf(line: number, begun: HistoryEvent, ended: HistoryEvent): Entry[] {
  const { node } = ended;
  const entry = { kind: "citation", ...node && { node } } as const;
  const success = ended.value!.some(isWrite) ? "is acknowledged" : "is answered";
  return [
    { ...entry, time: timeOf(begun), text: `T${line} begins` },
    { ...entry, time: timeOf(ended), text: `T${line} ${OUTCOMES[ended.type] ?? success}` },
  ];
}

/** The timeline of a run that has violated a rule. */
export function timelineOf(run: Run, rule: string): RunTimeline {
  const { violation } = run.values!.invariants.find(({ id }) => id === rule) ?? {};
  const cited = new Set(violation && [...violation.before, violation].map(({ line }) => line));
  const times = [0];
  const entries: Entry[] = [];
  const invocations = new Map<unknown, HistoryEvent>();
  let stallTime: number | undefined;
  for (const [line, event] of run.history.entries()) {
    times.push(timeOf(event));
    if (event.type === "timeout" && line >= (violation?.line ?? 0)) stallTime ??= timeOf(event);
    if (event.f !== "txn") continue;
    if (event.type === "invoke") invocations.set(event.process, event);
    else if (cited.has(line)) {
      entries.push(...citationsOf(line, invocations.get(event.process)!, event));
    }
  }
  const end = times.at(-1)!;
  // A stall cites the last progress, and shows when the operator gives up.
  const time = kindOf(rule) === "stall" ? stallTime ?? end : times[violation?.line ?? -1] ?? end;
  entries.push({ time, kind: "violation", text: `${rule} is violated` });
  const { requests, faults } = requestsIn(run, end);
  const { store } = run.facts;
  const named = [...store.nodes, ...nodesWithoutData(store)].map(({ name }) => name);
  const writers = (named.length > 1 ? run.writers : []).map(({ node, line }, i, all) => (
    { node, from: times[line]!, to: times[all[i + 1]?.line ?? -1] ?? end }
  ));
  const logs = run.history.logs?.linesAround(time) ?? [];
  return {
    nodes: [...new Set([...named, ...[...faults, ...writers].map(({ node }) => node)])],
    faults,
    writers,
    entries: inOrder([
      ...entries,
      ...actionsOf(requests),
      ...writers.map(({ node, from }): Entry => (
        { time: from, kind: "writer", node, text: "is seen to be the writer" }
      )),
      ...logs.map((line): Entry => ({ ...line, kind: "log" })),
    ]),
    end,
  };
}

/**
 * What a store must have after a crash, according to the history.
 *
 * @module
 */
import { FIRST_VOLUME, type HistoryEvent, isWrite } from "../../../spec/history/mod.ts";

/** What a store should have after a crash. */
export interface ExpectedState {
  /** False if the crash came before the end of the store's `create`. */
  readonly isCreated: boolean;
  /** False if the store had acknowledged no commit, so that it had nothing to lose. */
  readonly hasCommitted: boolean;
  /** Each volume, with the marks on the way to its state. */
  readonly volumes: Readonly<Record<string, readonly string[]>>;
  /** The kind of each mark that has one. */
  readonly kinds: Readonly<Record<string, string>>;
  /** The invocation of the operation on a volume that the crash has interrupted. */
  readonly interrupted?: HistoryEvent;
  /** The keys to which the interrupted transactions were writing. */
  readonly openKeys: readonly number[];
}

/** The invocations that have no completion. */
function openIn(events: readonly HistoryEvent[]): HistoryEvent[] {
  const open = new Map<unknown, HistoryEvent>();
  for (const event of events) {
    if (event.type === "invoke") open.set(event.process, event);
    else open.delete(event.process);
  }
  return [...open.values()];
}

/** The expected state after some events. */
export function expectedAfter(events: readonly HistoryEvent[]): ExpectedState {
  const volumes: Record<string, readonly string[]> = { [FIRST_VOLUME]: [] };
  const kinds: Record<string, string> = {};
  let hasCommitted = false;
  let interrupted: HistoryEvent | undefined;
  for (const { time: _time, connection: _connection, ...event } of events) {
    const { type, f, value, volume, mark = "", as = "", kind } = event;
    hasCommitted ||= type === "ok" && (value ?? []).some(isWrite);
    if (value !== undefined || volume === undefined) continue;
    if (type !== "unknown") interrupted = type === "invoke" ? event : undefined;
    // Nothing is promised of a volume once its deletion has begun.
    if (f === "delete") delete volumes[volume];
    if (f === "expire") volumes[volume] = volumes[volume]!.filter((one) => one !== mark);
    if (f === "mark" && kind) kinds[mark] = kind;
    if (f === "backtrack") volumes[volume] = upTo(volumes[volume]!, mark);
    if (f === "mark" && type === "ok") volumes[volume] = [...volumes[volume]!, mark];
    if (f === "clone" && type === "ok") volumes[as] = [];
  }
  // A run sends its first request once the store is created.
  const isCreated = events.some(({ volume }) => volume !== undefined);
  const writes = openIn(events).flatMap(({ value = [] }) => value).filter(isWrite);
  const openKeys = [...new Set(writes.map(([, key]) => Number(key)))];
  return { isCreated, hasCommitted, openKeys, volumes, kinds, ...interrupted && { interrupted } };
}

function upTo(marks: readonly string[], mark: string): readonly string[] {
  return marks.slice(0, marks.indexOf(mark) + 1);
}

/** Some events, followed by a fault that kills the node and leaves all open operations unknown. */
export function endingInCrash(
  events: readonly HistoryEvent[],
  node: string,
  fault: "crash" | "cut-power",
): HistoryEvent[] {
  const request = { process: "fault", f: fault, node, effect: "death" } as const;
  return [
    ...events,
    { type: "invoke", ...request },
    ...openIn(events).map(({ time: _, ...event }) => ({ ...event, type: "unknown" } as const)),
    { type: "ok", ...request },
  ];
}

/**
 * Builds the header of merged logs. Each log's header describes only that log, so the merged header
 * declares only what all logs declare.
 *
 * @module
 */
import {
  type EventKind,
  type EventOf,
  HEADER_KINDS,
  type Located,
  TraceError,
  type TraceEvent,
} from "../../traces/mod.ts";
import { UsageError } from "../cli/command.ts";
import { printable } from "../cli/terminal.ts";

/** The lines of a log, in batches. */
export type Batches = AsyncGenerator<readonly Located[]>;

/**
 * The event kinds that a segment records about itself. Only the segment's log can have them all.
 */
const OWN_KINDS: readonly EventKind[] = [
  ...["receive", "store", "gossip", "baseline", "inherit", "scl", "truncate", "discard"] as const,
  ...["coalesce", "stage", "collect", "scrub", "volume-epoch", "membership-epoch"] as const,
];

/** What the merge needs to know about a whole log in advance. */
export interface Survey {
  /** The name of the log in reports. */
  readonly shownAs: string;
  /** The node for lines without `by`, derived from the file name. */
  readonly node: string;
  header?: EventOf<"trace">;
  declares?: EventOf<"declares">;
  hasEvents: boolean;
  /** The time of the last event. */
  lastTime?: bigint;
  /** The first event that has no time. */
  untimed?: Located;
  /** The members and learners of the groups in the log. */
  readonly members: Set<string>;
  /**
   * The nodes that the log belongs to, from its file name, its `by` fields and its segment events.
   */
  readonly owners: Set<string>;
}

/** Reads a log to its end. `name` is its path below the folder that holds all logs. */
export async function surveyOf(name: string, batches: Batches): Promise<Survey> {
  const node = name.replace(/(\.(trace|jsonl))?(\.gz)?$/, "");
  const members = new Set<string>();
  const owners = new Set([node, name.split(/[/.]/)[0]!]);
  const log: Survey = { shownAs: printable(name), node, hasEvents: false, members, owners };
  for await (const batch of untilUnreadable(batches, () => log.hasEvents)) {
    for (const located of batch) {
      const { event } = located;
      if (event.kind === "trace") log.header = event;
      if (event.kind === "declares") log.declares = event;
      if (event.kind === "group") {
        for (const { segment } of event.members) members.add(segment);
        for (const segment of event.learners ?? []) members.add(segment);
      }
      if (event.kind === "store" || event.kind === "scl") owners.add(event.seg);
      if (event.by !== undefined) owners.add(event.by);
      if (event.t !== undefined) log.lastTime = event.t;
      if (event.kind === "end" || HEADER_KINDS.has(event.kind)) continue;
      log.hasEvents = true;
      if (event.t === undefined) log.untimed ??= located;
    }
  }
  return log;
}

/** Ends at an unreadable line if events precede it. The merge reports that line in its turn. */
async function* untilUnreadable(batches: Batches, hasEvents: () => boolean): Batches {
  try {
    yield* batches;
  } catch (error) {
    if (!(error instanceof TraceError && hasEvents())) throw error;
  }
}

/**
 * The log whose missing beginning ends last, and when that is. Only after that time do the logs have
 * the events of all nodes.
 */
export function lastGapIn(logs: readonly Survey[]): { log: Survey; end: bigint } | undefined {
  const isPrecededBy = (log: Survey, other: Survey) =>
    other !== log && other.lastTime === log.header?.after &&
    !other.owners.isDisjointFrom(log.owners);
  return logs.filter((log) => !logs.some((other) => isPrecededBy(log, other)))
    .flatMap((log) => log.header?.after === undefined ? [] : [{ log, end: log.header.after }])
    .sort((one, other) => Number(other.end - one.end))[0];
}

/**
 * The `trace` and `declares` lines of the merged trace, and notes on what not all logs record.
 *
 * @throws {UsageError} If the times of the logs cannot be compared.
 */
export function commonHeader(
  logs: readonly Survey[],
): { header: [EventOf<"trace">, TraceEvent]; notes: string[] } {
  const headers = logs.flatMap(({ header }) => header ?? []);
  const { system } = headers.find(({ system }) => system !== undefined) ?? {};
  const { profile } = headers.find(({ profile }) => profile !== undefined) ?? {};
  const trace: EventOf<"trace"> = {
    kind: "trace",
    version: Math.max(...headers.map(({ version }) => version)),
    clock: "wall",
    error: clockError(logs.filter(({ hasEvents }) => hasEvents)),
    terms: headers.some(({ terms }) => terms),
    ...system !== undefined && { system },
    ...profile !== undefined && { profile },
  };
  const { declares, notes } = commonDeclaration(logs);
  return { header: [trace, declares], notes };
}

/**
 * Returns the largest clock error of the logs, or 0 if all use logical clocks. Throws a {@link
 * UsageError} if an event has no time or the clocks cannot be compared.
 */
function clockError(logs: readonly Survey[]): bigint {
  const isLogical = logs.every(({ header }) => header?.clock === "logical");
  let largest = 0n;
  for (const { shownAs, header, untimed } of logs) {
    const error = isLogical ? 0n : header?.clock === "wall" ? header.error : undefined;
    if (untimed !== undefined || error === undefined) {
      const lacks = untimed ? `:${untimed.line} has no \`t=\`` : " has no `clock=wall error=N`";
      throw new UsageError(
        `cannot merge the logs of one run: ${shownAs}${lacks}\n` +
          "  every event needs a time, and every log `clock=wall error=N`, or else `clock=logical`\n" +
          "  --separate checks each log on its own",
      );
    }
    if (error > largest) largest = error;
  }
  return largest;
}

/**
 * Combines the `declares` lines of the logs. A segment whose logs declare none of the `OWN_KINDS`
 * in use is listed in `except`. If they lack only some, the missing kinds are marked as polled.
 */
function commonDeclaration(logs: readonly Survey[]) {
  const listed = (field: "kinds" | "polled" | "except", some = logs) =>
    new Set<string>(some.flatMap(({ declares }) => declares?.[field] ?? []));
  const kinds = listed("kinds");
  const polled = listed("polled");
  const except = listed("except");
  const own = OWN_KINDS.filter((kind) => kinds.has(kind));
  const notes: string[] = [];
  for (const member of new Set(logs.flatMap(({ members }) => [...members]))) {
    const itsLogs = logs.filter(({ owners }) => owners.has(member));
    const lacking = own.filter((kind) => !listed("kinds", itsLogs).has(kind));
    if (lacking.length === 0) continue;
    if (lacking.length === own.length) except.add(member);
    else for (const kind of lacking) polled.add(kind);
    notes.push(`no log of ${printable(member)} declares ${lacking.join(", ")}`);
  }
  const declares: EventOf<"declares"> = {
    kind: "declares",
    kinds: [...kinds.difference(polled)],
    ...except.size > 0 && { except: [...except] },
    ...polled.size > 0 && { polled: [...polled] },
  };
  return { declares, notes };
}

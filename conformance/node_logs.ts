/**
 * Tells from their beginnings whether several traces are runs of their own, or the logs of the nodes of
 * one run: judged alone, such a log lacks what the other nodes did.
 *
 * @module
 */
import { HEADER_KINDS, readTrace, recorderOf, TraceError, type TraceEvent } from "../traces/mod.ts";
import { isSystemError, UsageError } from "./command.ts";
import type { InputTrace } from "./files.ts";

/** What the beginning of a trace shows. */
interface Beginning {
  /** Does it say `clock=wall`? */
  readonly isWall: boolean;
  /** The nodes that recorded it. */
  readonly nodes: Set<string>;
  /** The copies of which it shows what they hold. */
  readonly copies: Set<string>;
  /** Keys of facts that only one log of a run can record: a stored record, a write, an answer. */
  readonly shows: Set<string>;
  /** Keys of the facts that it refers to. */
  readonly mentions: Set<string>;
}

/**
 * Are these the logs of one run?
 *
 * @throws {UsageError} if they are not, and yet those of one folder are, or many are of a single copy.
 */
export async function areLogsOfOneRun(traces: readonly InputTrace[]): Promise<boolean> {
  const all: Beginning[] = [];
  for (const trace of traces) all.push(beginningOf(await firstEvents(trace)));
  if (fitTogether(all)) return true;
  const folders = Map.groupBy(all, (_, at) => traces[at]!.name.replace(/[^/]*$/, ""));
  const alone = all.flatMap(({ copies, shows }) => shows.size === 1 ? [...copies] : []);
  const areMany = new Set(alone).size > 1 &&
    alone.length > all.filter(({ copies }) => copies.size > 1).length;
  if (!areMany && !folders.values().some(fitTogether)) return false;
  throw new UsageError(
    "some of these traces look like logs of single nodes, but not all like those of one run\n" +
      "  --merge judges them as one run, --separate each on its own",
  );
}

/**
 * No two logs record the same fact, and they refer to each other's or use the clocks of different
 * nodes.
 */
function fitTogether(all: readonly Beginning[]): boolean {
  if (all.length < 2 || !areDistinct(all.flatMap(({ shows }) => [...shows]))) return false;
  // Lines without `by` do not tell one writer from the next.
  const nodes = all.flatMap(({ nodes }) => [...nodes]).filter((node) => node !== "writer");
  if (all.every(({ isWall }) => isWall) && nodes.length > 0 && areDistinct(nodes)) return true;
  const logs = all.filter(({ shows }) => shows.size > 0);
  const refers = (one: Beginning, other: Beginning) =>
    one !== other && !one.mentions.isDisjointFrom(other.shows);
  return logs.length > 1 &&
    logs.every((one) => logs.some((other) => refers(one, other) || refers(other, one)));
}

const areDistinct = (names: readonly string[]) => new Set(names).size === names.length;

/** Empty for a pipe, which can be read only once, and for an unreadable trace. */
async function firstEvents({ name, size, open }: InputTrace): Promise<TraceEvent[]> {
  if (!size) return [];
  try {
    for await (const batch of readTrace(await open(), { file: name })) {
      return batch.map(({ event }) => event);
    }
  } catch (error) {
    if (!(error instanceof TraceError || isSystemError(error))) throw error;
  }
  return [];
}

function beginningOf(events: readonly TraceEvent[]): Beginning {
  const [copies, shows, mentions] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const event of events) {
    if (event.kind === "group") {
      for (const { segment } of event.members) mentions.add(`copy ${segment}`);
    } else if (event.kind === "write") {
      shows.add(`record ${event.lsn}`);
      if (event.txn !== undefined) mentions.add(`answer ${event.txn}`);
    } else if (event.kind === "commit-acked") {
      shows.add(`answer ${event.txn}`);
      mentions.add(`record ${event.scn}`);
    } else if (event.kind === "store" || event.kind === "scl" || event.kind === "gossip") {
      copies.add(event.seg);
      shows.add(`copy ${event.seg}`);
      mentions.add(`record ${event.lsn}`);
    }
  }
  const isWall = events[0]?.kind === "trace" && events[0].clock === "wall";
  const nodes = new Set(
    events.filter(({ kind }) => kind !== "end" && !HEADER_KINDS.has(kind)).map(recorderOf),
  );
  return { isWall, nodes, copies, shows, mentions };
}

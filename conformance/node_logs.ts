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
  /** What one log of a run shows, and no other: what a copy holds, the write of a record, an answer. */
  readonly shows: Set<string>;
  /** What it speaks of, by the same names. */
  readonly mentions: Set<string>;
}

/**
 * Are these the logs of one run? They are if no two show the same, and either they speak of what
 * the others show, or all go by wall clocks and no two by that of the same node.
 *
 * @throws {UsageError} if they are not, and yet several look like the log of a single copy.
 */
export async function areLogsOfOneRun(traces: readonly InputTrace[]): Promise<boolean> {
  const all: Beginning[] = [];
  for (const trace of traces) all.push(beginningOf(await firstEvents(trace)));
  const nodes = all.flatMap(({ nodes }) => [...nodes]);
  const logs = all.filter(({ shows }) => shows.size > 0);
  const shown = logs.flatMap(({ shows }) => [...shows]);
  const refers = (one: Beginning, other: Beginning) =>
    one !== other && !one.mentions.isDisjointFrom(other.shows);
  const isLinked = (one: Beginning) =>
    logs.some((other) => refers(one, other) || refers(other, one));
  const areApart = all.every(({ isWall }) => isWall) && areDistinct(nodes);
  if (areDistinct(shown) && (areApart || logs.length > 1 && logs.every(isLinked))) return true;
  const ofOneCopy = logs.filter(({ copies, shows }) => copies.size === 1 && shows.size === 1);
  if (new Set(ofOneCopy.flatMap(({ copies }) => [...copies])).size < 2) return false;
  if (logs.filter(({ copies }) => copies.size > 1).length >= ofOneCopy.length) return false;
  throw new UsageError(
    "these traces look like logs of single nodes, but not clearly of one run\n" +
      "  --merge judges them as one run, --separate each on its own",
  );
}

const areDistinct = (names: readonly string[]) => new Set(names).size === names.length;

/** None of a pipe, which can be read only once, nor of a trace that its judge will call unreadable. */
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

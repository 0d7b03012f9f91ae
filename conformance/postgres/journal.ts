/**
 * The one file in which every process of a recording notes what it saw. Each line is one append of
 * one system call, so lines never mix, and their order is the order in which they were written: a
 * process that notes a fact before it tells anyone stands before everything that followed from it.
 *
 * @module
 */
import { openSync, writeSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { Lsn, PgId, TxnId } from "../../model/basics.ts";
import { type EventOf, parseLine, print, type TraceEvent } from "../../traces/mod.ts";
import type { ServerContext } from "./server.ts";
import type { Timeline, WalLayout, WalRecord } from "./wal.ts";

/** Notes an event, with who noted it and when. Returns only when the line is in the file. */
export type LogEvent = (event: TraceEvent, by?: string) => void;

/** What every part of one recording shares. */
export interface RecordingContext extends ServerContext {
  /** Path of the journal. */
  readonly journal: string;
  /** The LSN at which recording began. */
  readonly base: Lsn;
  /** How the cluster lays out its WAL. */
  readonly layout: WalLayout;
  /** Notes in the journal what the recorder and its clients do. */
  readonly note: LogEvent;
}

const encoder = new TextEncoder();

/** Opens the journal at `path` for a process whose events are `by` that name unless told. */
export function openJournal(path: string, by: string): LogEvent {
  const file = openSync(path, "a");
  return (event, who = by) => {
    const line = encoder.encode(
      `${print({ ...event, by: who, t: microsecondsNow() }, { lsn: "hex" })}\n`,
    );
    if (writeSync(file, line) !== line.length) throw new Error(`${path}: a line was cut`);
  };
}

/** All that was noted so far. */
export async function readJournal(path: string): Promise<TraceEvent[]> {
  const lines = (await readFile(path, "utf8")).split("\n");
  return lines.flatMap((line, i) => parseLine(line, path, i + 1) ?? []);
}

/** The name of a transaction: its id, and after a promotion its timeline, since ids are given again. */
export function txnName(id: string, timeline: number): TxnId {
  return timeline === 1 ? id : `${timeline}:${id}`;
}

/** Now. Unit: microseconds since 1970. */
export function microsecondsNow(): bigint {
  return BigInt(Math.round((performance.timeOrigin + performance.now()) * 1000));
}

// The journal and the WAL, merged into one trace.

/** Where a timeline of a recording starts, and the group that it belongs to. */
export interface LogStart {
  /** The only protection group. */
  readonly pg: PgId;
  /** Its start is the back-link of the first record. */
  readonly timeline: Timeline;
  /** Who allocates the LSNs, for `by`. */
  readonly writer: string;
}

/**
 * The trace of a timeline: the `journal` in its order, each acknowledgement with the LSN of its commit
 * record, and each WAL record as a `write` just before the first event that shows it durable or
 * acknowledged. Records that no event shows are left out. Every LSN gets the timeline as its term.
 *
 * @throws {RangeError} If a transaction was acknowledged without a commit record, unless
 * asynchronously: then a crash may come before the record is written.
 */
export function mergeTrace(
  journal: readonly TraceEvent[],
  records: readonly WalRecord[],
  start: LogStart,
): TraceEvent[] {
  const writes = writeEvents(records, start);
  const scns = new Map(
    writes.filter(({ commit }) => commit).map(({ txn, lsn }) => [txn ?? "", lsn]),
  );
  const term = start.timeline.id;
  const merged: TraceEvent[] = [];
  let written = 0;
  for (const event of journal.map((event) => withCommitLsn(event, scns))) {
    const lsn = lsnIn(event);
    while (written < writes.length && writes[written]!.lsn <= (lsn ?? 0n)) {
      merged.push({ ...writes[written++]!, term });
    }
    merged.push(lsn === undefined ? event : { ...event, term });
  }
  return merged;
}

/** WAL is one chain and every record is applied whole: each is a CPL. */
function writeEvents(
  records: readonly WalRecord[],
  { pg, timeline, writer }: LogStart,
): EventOf<"write">[] {
  return records.map(({ end, txn, commit }, i) => ({
    kind: "write",
    lsn: end,
    pg,
    prev: records[i - 1]?.end ?? timeline.start,
    ...txn === undefined ? {} : { txn: txnName(txn, timeline.id) },
    cpl: true,
    ...commit ? { commit } : {},
    by: writer,
  }));
}

function withCommitLsn(event: TraceEvent, scns: ReadonlyMap<TxnId, Lsn>): TraceEvent {
  if (event.kind !== "commit-acked") return event;
  const scn = scns.get(event.txn);
  if (scn === undefined) {
    if (event.async) return event;
    throw new RangeError(
      `transaction ${event.txn} was acknowledged, but the WAL has no commit of it`,
    );
  }
  return { ...event, scn };
}

/** The LSN that a line of the journal refers to, if any. */
function lsnIn(event: TraceEvent): Lsn | undefined {
  if (event.kind === "scl") return event.lsn;
  if (event.kind === "recovery") return event.from;
  return event.kind === "commit-acked" ? event.scn : undefined;
}

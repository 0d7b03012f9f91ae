/**
 * The lines of a writer's steps: its records, the acks that it receives, its points and commits.
 *
 * @module
 */
import {
  FIRST_EPOCH,
  hasField,
  maxLsn,
  type Message,
  NO_LSN,
  pageLsn,
  pageOfRecord,
  type RedoRecord,
  type TxnId,
  type WriterContext,
} from "../../../model/basics.ts";
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import type { RecordedVolume, Step } from "./step.ts";

export function writerLines(
  { actor, event, old, now, sent }: Step<WriterContext>,
  volume: RecordedVolume,
): TraceEvent[] {
  if (now === old && event.type !== "open" && event.type !== "ack") return [];
  const by = volume.instanceOf(actor);
  const vepoch = now.start.epoch;
  if (event.type === "open") return [{ kind: "open", instance: by, role: "writer", vepoch }];
  const reader = readerBegunBy(event);
  const lines: TraceEvent[] = reader ? [{ kind: "begin", txn: reader }] : [];
  if (event.type === "learn" && hasField(event, "pg")) {
    lines.push({ kind: "membership-epoch", pg: event.pg, mepoch: event.membership, instance: by });
  }
  if (event.type === "ack") {
    const { segment: seg, lsn, scl, epoch: vepoch, membership: mepoch = FIRST_EPOCH } = event;
    lines.push({ kind: "ack", seg, lsn, scl, vepoch, mepoch, by });
  }
  // A writer allocates one mini-transaction at a time, named by its first LSN.
  const mtr = now.log.slice(old.log.length);
  for (const [nth, record] of mtr.entries()) {
    lines.push(...beginLines(record, now.log.slice(0, old.log.length + nth)));
    if (record.commits) lines.push({ kind: "commit-requested", txn: record.commits });
    const stamp = record.commits && volume.timeOf && { time: volume.timeOf(record.commits) };
    const before = now.log[old.log.length + nth - 1]?.lsn ?? NO_LSN;
    const link = volume.needsVprev && { vprev: maxLsn(before, old.start.vdl) };
    lines.push({ ...writeLine(record, `m${mtr[0]!.lsn}`), ...link, ...stamp, vepoch, by });
  }
  for (const [pg, lsn] of Object.entries(now.pgcl)) {
    if (lsn !== old.pgcl[pg]) lines.push({ kind: "pgcl", pg, lsn, by });
  }
  if (now.vcl !== old.vcl) lines.push({ kind: "vcl", lsn: now.vcl, by });
  if (now.vdl !== old.vdl) lines.push({ kind: "vdl", lsn: now.vdl, by });
  for (const message of sent) {
    if (message.type === "committed") lines.push({ kind: "commit-acked", txn: message.txn, by });
    lines.push(...currentReadLines(message, now, by));
  }
  return lines;
}

/** The transaction that only reads, and that begins with an event. */
function readerBegunBy(event: Message): TxnId | undefined {
  if (event.type === "tellRead") return hasField(event, "txn") ? event.txn : undefined;
  return event.type === "confirm" && event.read === undefined ? event.txn : undefined;
}

/** The reads that a writer gives to a client as current. One without a page has read every group. */
function currentReadLines(message: Message, writer: WriterContext, instance: string): TraceEvent[] {
  if (message.type !== "page" && message.type !== "confirmed") return [];
  const { at, txn } = message;
  const read = { kind: "read", at, instance, txn: txn!, vepoch: writer.start.epoch } as const;
  const versions = message.type === "page"
    ? [{ page: message.page, lsn: pageLsn(message.block) }]
    : Object.keys(writer.pgcl).map((pg) => ({
      page: pageOfRecord({ pg }),
      lsn: message.groupEnds[pg] ?? NO_LSN,
    }));
  return versions.map((version) => ({ ...read, ...version, current: true }));
}

/** A transaction begins with its first record in the writer's log. */
function beginLines({ commits, txn = commits }: RedoRecord, log: readonly RedoRecord[]) {
  const hasBegun = txn === undefined || log.some((earlier) => earlier.txn === txn);
  return hasBegun ? [] : [{ kind: "begin", txn } as const];
}

/** The `write` line of a record. */
export function writeLine(record: RedoRecord, mtr: string): EventOf<"write"> {
  const { lsn, pg, prev, cpl, commits, txn = commits, undoes } = record;
  const names = { ...txn && { txn }, ...undoes !== undefined && { undoes } };
  const flags = { ...cpl && { cpl }, ...commits && { commit: true } };
  return { kind: "write", lsn, pg, prev, page: pageOfRecord(record), mtr, ...names, ...flags };
}

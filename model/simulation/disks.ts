/**
 * The disks of a simulated volume with cold logs. They are ideal: each has every record that its
 * segment names. Whether a segment may name a record is checked on the trace.
 *
 * @module
 */
import { isBlockReply, type Message } from "../protocol/messages.ts";
import { isInRuns, type Span } from "../protocol/runs.ts";
import type { Block } from "../protocol/segment_state.ts";
import type { Lsn, PageId, RedoRecord } from "../protocol/terms.ts";

/** The records that the writers of one volume have written. */
export class Disks {
  #records: RedoRecord[] = [];

  /** Takes the records that a clone shares with its source. */
  share(source: Disks, upto: Lsn): void {
    this.#records = source.#records.filter(({ lsn }) => lsn <= upto);
  }

  /** Notes the records of a message, and builds the block that an answer describes. */
  fill(message: Message): Message {
    if (message.type === "allocated") this.#records.push(...message.records);
    if (!isBlockReply(message) || message.spans === undefined) return message;
    return { ...message, block: this.blockOf(message.page, message.spans) };
  }

  /** The records of all groups in some spans, in order. */
  recordsIn(spans: readonly Span[]): RedoRecord[] {
    return this.#records.filter(({ lsn }) => isInRuns(spans, lsn))
      .sort((a, b) => Number(a.lsn - b.lsn));
  }

  blockOf(page: PageId, spans: readonly Span[]): Block {
    return this.recordsIn(spans).filter((record) => record.page === page).map(({ lsn }) => lsn);
  }
}

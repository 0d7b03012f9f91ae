/**
 * The disks of the simulated nodes, and the layers machines that they obey. A disk has every record
 * that its segment names, until its layers machine frees the record. Whether a segment may name a
 * record is checked on the trace.
 *
 * @module
 */
import type { Machine } from "../checker/mod.ts";
import type { Part } from "../protocol/archive.ts";
import type { Arrangement, StoredVersion } from "../protocol/layers_state.ts";
import {
  type Address,
  inVolume,
  isBlockReply,
  layersAddress,
  type Message,
  type ProtocolStep,
} from "../protocol/messages.ts";
import { clipped, isInRuns, type Span } from "../protocol/runs.ts";
import { type Block, pageOfRecord } from "../protocol/segment_state.ts";
import {
  type Lsn,
  NO_LSN,
  type PageId,
  type PgId,
  type RedoRecord,
  type VolumeId,
} from "../protocol/terms.ts";
import { type Actors, newActors } from "./actors.ts";

/** The records of one page that a segment has stored in its own layer. */
export type PageRows = (segment: Address) => readonly Lsn[];

/** One page in a stored version. */
export function blockIn({ layers, spans }: Omit<StoredVersion, "at">, rowsOf: PageRows): Block {
  return layers.flatMap(({ of, upto }) => rowsOf(of).filter((lsn) => lsn <= upto))
    .filter((lsn) => isInRuns(spans, lsn)).sort((a, b) => Number(a - b));
}

/** The page that an obedient disk serves: the segment's version, and the kept records above that. */
export function blockServed(
  { segments, versions, log }: Omit<Arrangement, "type">,
  { segment, spans }: { readonly segment: Address; readonly spans: readonly Span[] },
  rowsOf: PageRows,
): Block {
  const { layers, version } = segments[segment]!;
  const base = versions[version] ?? { at: NO_LSN, layers: [], spans: [] };
  const keptRowsOf = (of: Address) =>
    rowsOf(of).filter((lsn) => lsn > base.at && isInRuns(log[of] ?? [], lsn));
  return [...blockIn(base, rowsOf), ...blockIn({ layers, spans }, keptRowsOf)];
}

const partsOf = (segment: Address) => segment.split("/") as [volume: string, name: string];

/** The disks of all nodes. A segment is named `VOLUME/SEGMENT`. */
export class Disks {
  /** The layers machines, by their addresses. */
  readonly actors: Actors;
  readonly #machine: Machine;
  /** The records that each volume has written or inherited, by page. */
  readonly #records = new Map<VolumeId, Map<PageId, RedoRecord[]>>();
  /** For each segment of a clone, the last record that is in the layers of its source. */
  readonly #sharedUpTo = new Map<Address, Lsn>();
  /** The latest order of each layers machine. */
  readonly #orders = new Map<Address, Arrangement>();

  constructor(machine: Machine, onStep: (step: ProtocolStep) => void) {
    this.#machine = machine;
    this.actors = newActors(onStep);
  }

  /** Gives the event of a segment to the layers of its node, and obeys them. */
  tell(segment: Address, event: Message): void {
    const actor = layersAddress(partsOf(segment)[1]);
    if (!this.actors.has(actor)) this.actors.spawn(actor, this.#machine);
    if (event.type === "share") this.#sharedUpTo.set(segment, event.upto);
    for (const sent of this.actors.give(actor, { ...event, from: segment }) ?? []) {
      if (sent.type === "arrange") this.#orders.set(actor, sent);
    }
  }

  /** Loses all that a node stores. */
  destroy(node: string): void {
    this.actors.remove(layersAddress(node));
  }

  /** Notes the records that a clone inherits from its source. */
  fork(source: VolumeId, clone: VolumeId, upto: Lsn): void {
    this.#note(clone, this.recordsIn(source, [{ first: NO_LSN, last: upto }]));
  }

  /** Notes the records that a restored volume gets with a part of its source's backup, up to its mark. */
  restore(source: VolumeId, volume: VolumeId, part: Part, upto: Lsn): void {
    const spans = clipped("run" in part ? [part.run] : part.spans, upto);
    const known = this.recordsIn(volume, spans);
    const isNew = (record: RedoRecord) => record.pg === part.pg && !known.includes(record);
    this.#note(volume, this.recordsIn(source, spans).filter(isNew));
  }

  #note(volume: VolumeId, records: readonly RedoRecord[]): void {
    const pages = this.#records.get(volume) ?? new Map<PageId, RedoRecord[]>();
    this.#records.set(volume, pages);
    for (const record of records) {
      const page = pageOfRecord(record);
      if (!pages.has(page)) pages.set(page, []);
      pages.get(page)!.push(record);
    }
  }

  /**
   * Notes the records of an actor's message, and builds the block that an answer describes. A baseline
   * takes two chunks, and so does the base of a backup.
   */
  fill(volume: VolumeId, actor: string, message: Message): Message {
    if (message.type === "allocated") this.#note(volume, message.records);
    if (message.type === "hydrate" && message.chunk?.first === 0) {
      return { ...message, chunk: { first: 0, end: 1 } };
    }
    if (message.type === "part" && "chunk" in message.part && message.part.chunk.first === 0) {
      return { ...message, part: { ...message.part, chunk: { first: 0, end: 1 } } };
    }
    if (!isBlockReply(message) || message.spans === undefined) return message;
    return {
      ...message,
      block: this.blockOf(inVolume(volume, actor), message.page, message.spans),
    };
  }

  /** The records of all groups of a volume in some spans, in order. */
  recordsIn(volume: VolumeId, spans: readonly Span[]): RedoRecord[] {
    return [...this.#records.get(volume)?.values() ?? []].flat()
      .filter(({ lsn }) => isInRuns(spans, lsn)).sort((a, b) => Number(a.lsn - b.lsn));
  }

  /** The pages of a group that a volume has written or inherited. */
  pagesOf(volume: VolumeId, pg: PgId): PageId[] {
    return [...this.#records.get(volume) ?? []].filter(([, [first]]) => first!.pg === pg)
      .map(([page]) => page);
  }

  /** The page that a segment serves from the records in some spans. */
  blockOf(segment: Address, page: PageId, spans: readonly Span[]): Block {
    const order = this.#orders.get(layersAddress(partsOf(segment)[1]))!;
    return blockServed(order, { segment, spans }, this.rowsOf(page));
  }

  rowsOf(page: PageId): PageRows {
    return (segment) => {
      const shared = this.#sharedUpTo.get(segment) ?? NO_LSN;
      const records = this.#records.get(partsOf(segment)[0])?.get(page) ?? [];
      return records.map(({ lsn }) => lsn).filter((lsn) => lsn > shared);
    };
  }
}

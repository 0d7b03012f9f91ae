/**
 * The contents of the records that each actor of a simulated volume has. As in the real cluster, a value
 * travels with its record, and a machine names only LSNs. A block is resolved where it is kept.
 *
 * @module
 */
import {
  type Block,
  isBlockReply,
  keptRecords,
  type Lsn,
  type Message,
  type ProtocolStep,
  type RedoRecord,
} from "../../../../model/basics.ts";
import { hasField } from "../../../../model/protocol/mod.ts";

/** An appended value, with the SCN of its commit once the commit record has an LSN. */
export interface AppendedValue {
  readonly value: number;
  scn: Lsn;
}

/** A record of the engine. A commit record and a compensation record have no value. */
export type EngineRecord = RedoRecord & { readonly redo?: AppendedValue };

/** What segments have on their disks, and instances in their memory. */
export class RecordContents {
  readonly #kept = new Map<string, Map<Lsn, EngineRecord>>();
  readonly #source: RecordContents | undefined;

  /** @param source The contents of the volume that this volume is a clone of. */
  constructor(source?: RecordContents) {
    this.#source = source;
  }

  #of(actor: string): Map<Lsn, EngineRecord> {
    const kept = this.#kept.get(actor) ?? new Map<Lsn, EngineRecord>();
    this.#kept.set(actor, kept);
    return kept;
  }

  /** The records of a block, as far as an actor has them. */
  entriesOf(actor: string, block: Block): EngineRecord[] {
    return block.flatMap((lsn) => this.#of(actor).get(lsn) ?? []);
  }

  /** Gives an actor the records that it has taken in a step: singly, or inside a peer's blocks. */
  follow({ actor, machine, event, before, after, sent }: ProtocolStep): void {
    const keep = (entries: readonly EngineRecord[]) =>
      entries.forEach((entry) => this.#of(actor).set(entry.lsn, entry));
    if (machine === "segment" && after.context === before.context) return;
    const blocks = blocksIn(event).flat();
    if (event.type === "inherit") keep(this.#source!.entriesOf(actor, blocks));
    else if (blocks.length > 0) keep(this.entriesOf(event.from!, blocks));
    if (machine === "segment") return keep(keptRecords(after.context));
    for (const message of [event, ...sent]) keep(recordsIn(message));
  }
}

/** The blocks that a message carries: an answer, a baseline, or the contents of a clone's segment. */
function blocksIn(message: Message): Block[] {
  if (isBlockReply(message) || message.type === "repair") return [message.block];
  if (message.type === "hydrate") return Object.values(message.blocks);
  return message.type === "inherit" ? Object.values(message.contents.blocks) : [];
}

/** The records that a message of an instance carries. */
function recordsIn(message: Message): readonly EngineRecord[] {
  switch (message.type) {
    case "allocated":
    case "stream":
      return message.records;
    case "attach":
    case "promote":
      return hasField(message, "records") ? message.records : [];
    default:
      return [];
  }
}

/**
 * The contents of the records that each actor of a simulated volume has. As in the real cluster, a value
 * travels with its record, and a machine names only LSNs. A block is resolved where it is kept.
 *
 * @module
 */
import type { ActorStep, Event } from "../../../../checker/mod.ts";
import { type Block, keptRecords, type Lsn, type RedoRecord } from "../../../../model/basics.ts";

/** An appended value, with the SCN of its commit once the commit record has an LSN. */
export interface Value {
  readonly value: number;
  scn: Lsn;
}

/** A record of the engine. A commit record and a compensation record have no value. */
export type Entry = RedoRecord & { readonly redo?: Value };

/** What segments have on their disks, and instances in their memory. */
export class Contents {
  readonly #kept = new Map<string, Map<Lsn, Entry>>();
  readonly #source: Contents | undefined;

  /** @param source The contents of the volume that this volume is a clone of. */
  constructor(source?: Contents) {
    this.#source = source;
  }

  #of(actor: string): Map<Lsn, Entry> {
    const kept = this.#kept.get(actor) ?? new Map<Lsn, Entry>();
    this.#kept.set(actor, kept);
    return kept;
  }

  /** The records of a block, as far as an actor has them. */
  entriesOf(actor: string, block: Block): Entry[] {
    return block.flatMap((lsn) => this.#of(actor).get(lsn) ?? []);
  }

  /** Gives an actor the records that it has taken in a step: singly, or inside a peer's blocks. */
  follow({ actor, machine, event, before, after, sent }: ActorStep): void {
    const keep = (entries: readonly Entry[]) =>
      entries.forEach((entry) => this.#of(actor).set(entry.lsn, entry));
    if (machine === "segment" && after.context === before.context) return;
    const from = event["from"] as string;
    const blocks = blocksIn(event).flat();
    if (event.type !== "inherit") keep(blocks.length > 0 ? this.entriesOf(from, blocks) : []);
    else keep(this.#source!.entriesOf(actor, blocks));
    if (machine === "segment") return keep(keptRecords(after.context));
    for (const message of [event, ...sent]) keep(message["records"] as Entry[] | undefined ?? []);
  }
}

/** The blocks that a message carries: an answer, a baseline, or the contents of a clone's segment. */
function blocksIn(event: Event): Block[] {
  const { block, blocks } = (event["contents"] ?? event) as {
    block?: Block;
    blocks?: Record<string, Block>;
  };
  return block ? [block] : Object.values(blocks ?? {});
}

/**
 * The copy-on-write page table of the model, under the volumes of the simulated cluster.
 *
 * @module
 */
import { ActorNetwork, type Machine } from "../../../../checker/mod.ts";
import type { Block, Lsn, PageId, VolumeId } from "../../../../model/basics.ts";
import {
  pages,
  type PagesContext,
  type PagesEvent,
} from "../../../../model/service/clones/pages.ts";
import type { EngineRecord } from "./contents.ts";

/** Aurora's limit of clones that share pages. */
const SHARING = 15;

/** Holds the durable records of every volume, applied to pages. */
export class PageTable {
  /** True once a volume was cloned. Before that, the table only duplicates the segments. */
  hasShared = false;
  readonly #actors = new ActorNetwork(() => {});
  /** The last record that is applied to each volume. */
  readonly #applied = new Map<VolumeId, Lsn>();
  /** The records that each volume has applied or inherited, by `PAGE LSN`. */
  readonly #entries = new Map<VolumeId, Map<string, EngineRecord>>();

  constructor(first: VolumeId, mutate: (machine: Machine) => Machine) {
    this.#actors.spawn("pages", mutate(pages(SHARING)));
    this.#send({ type: "create", from: first });
    this.#applied.set(first, 0n);
    this.#entries.set(first, new Map());
  }

  #send(event: PagesEvent): void {
    this.#actors.give("pages", event);
  }

  get #context(): PagesContext {
    return this.#actors.local("pages")!.context;
  }

  /** Applies the records of a log up to a durable point. */
  apply(from: VolumeId, log: readonly EngineRecord[], vdl: Lsn): void {
    for (const entry of log) {
      const { lsn, page } = entry;
      if (lsn <= this.#applied.get(from)! || lsn > vdl) continue;
      this.#send({ type: "apply", from, page: page!, lsn });
      this.#applied.set(from, lsn);
      this.#entries.get(from)!.set(`${page} ${lsn}`, entry);
    }
  }

  /** Returns a page's block with its records, and the LSN as of which the block is current. */
  read(volume: VolumeId, page: PageId): { block: Block; at: Lsn; entries: EngineRecord[] } {
    const { pointers, contents } = this.#context;
    const block = contents[pointers[volume]?.[page] ?? ""] ?? [];
    const entries = block.flatMap((lsn) => this.#entries.get(volume)!.get(`${page} ${lsn}`) ?? []);
    return { block, at: this.#applied.get(volume)!, entries };
  }

  rewind(from: VolumeId, to: Lsn): void {
    if (to >= this.#applied.get(from)!) return;
    this.#send({ type: "rewind", from, to });
    this.#applied.set(from, to);
  }

  clone(of: VolumeId, from: VolumeId, at: Lsn): void {
    this.hasShared = true;
    this.#send({ type: "clone", of, from });
    this.#applied.set(from, this.#applied.get(of)!);
    this.#entries.set(from, new Map(this.#entries.get(of)));
    this.rewind(from, at);
  }

  delete(from: VolumeId): void {
    this.#send({ type: "delete", from });
  }

  /** Offers every physical page for freeing. The machine's guard decides which are freed. */
  free(): void {
    for (const physical of Object.keys(this.#context.contents)) {
      this.#send({ type: "free", physical });
    }
  }
}

/**
 * A small database engine on one volume of the simulated cluster. A key is a page, and an append is
 * a redo record that carries its value.
 *
 * @module
 */
import type { Block, Lsn, PageId, RedoRecord, WriterContext } from "../../../../model/basics.ts";
import {
  type ProtocolStep,
  type ReplicaContext,
  type VolumeContext,
  writerAddress,
} from "../../../../model/mod.ts";
import {
  groupOfPage,
  inspect,
  type SimulatedCluster,
  type SimulatedVolume,
  type VolumeState,
} from "../../../../model/simulation/mod.ts";
import type { ListOperation, Reply } from "../../api/adapter.ts";
import { type AppendedValue, type EngineRecord, RecordContents } from "./contents.ts";
import type { PageTable } from "./page_table.ts";

/** A coroutine that runs over several ticks, and yields whenever it has to wait. */
export type Task<Result = Reply> = Generator<void, Result>;

/** A fetched block and its read point. */
interface Fetched {
  readonly block: Block;
  readonly at: Lsn;
  /** The records of a block that has come from the page table. */
  readonly entries?: readonly EngineRecord[];
}

/** What all engines of a run share. */
export interface EngineEnvironment {
  readonly cluster: SimulatedCluster;
  readonly hasUndo: boolean;
  readonly pageTable: PageTable | undefined;
  /** Picks a random item. */
  readonly pick: <T>(items: readonly T[]) => T;
}

/** The number of ticks after which a page request is sent again. */
const RETRY_TICKS = 3;

/** Runs transactions on the instances of a volume. */
export class ModelEngine {
  readonly volume: SimulatedVolume;
  readonly state: VolumeState;
  readonly #site: EngineEnvironment;
  readonly #contents: RecordContents;
  /** The LSNs that each writer has written to each page, by `WRITER PAGE`. */
  readonly #written = new Map<string, Lsn[]>();
  /** The last block that each instance has received of each page, by `INSTANCE PAGE`. */
  readonly #fetched = new Map<string, Fetched>();
  /** The VDL at which each writer finished its undo. Writers that have not finished are absent. */
  readonly #undone = new Map<string, Lsn>();
  /** The transactions whose commit a writer has acknowledged, until their client has heard. */
  readonly #committed = new Set<string>();
  /** The writers that have begun a transaction and not committed it yet. */
  readonly #holders = new Set<string>();

  constructor(volume: SimulatedVolume, site: EngineEnvironment, source?: ModelEngine) {
    this.volume = volume;
    this.state = inspect(volume);
    this.#site = site;
    this.#contents = new RecordContents(source ? source.#contents : undefined);
  }

  /** The name of the latest volume epoch's writer, whether or not it is open. */
  get writer(): string {
    return this.state.latestWriter;
  }

  /** The state of the latest writer, once it is open and its undo is durable. */
  get ready(): WriterContext | undefined {
    // A clone has no volume machine until its fork point is pinned.
    if (this.volume.groups.length === 0) return undefined;
    return this.isReady(this.writer) ? this.state.writer(this.writer) : undefined;
  }

  isReady(writer: string): boolean {
    return this.#isUndone(writer, this.state.writer(writer)?.vdl);
  }

  /** Has a writer rolled back all unfinished transactions at or below an LSN? */
  #isUndone(writer: string, lsn = -1n): boolean {
    return lsn >= (this.#undone.get(writer) ?? Infinity);
  }

  /** Notes the pages and commits that writers return, and applies durable records to the page table. */
  onStep(step: ProtocolStep): void {
    const { actor, machine, after, sent } = step;
    this.#contents.follow(step);
    if (machine !== "writer") return;
    for (const message of sent) {
      if (message.type === "committed") this.#committed.add(message.txn);
      if (message.type === "page") this.#fetched.set(`${actor} ${message.page}`, message);
    }
    const { log, vdl, start }: WriterContext = after.context;
    const { rewind } = this.state.context<VolumeContext>("volume");
    if (rewind !== undefined && start.epoch < rewind.epoch) return;
    this.#site.pageTable?.apply(this.volume.name, log, vdl);
  }

  /**
   * Rolls back the transactions that recovery found unfinished, before the writer serves clients.
   */
  undo(): void {
    for (const writer of this.volume.instances.map(writerAddress)) {
      if (this.#undone.has(writer) || !this.state.writer(writer)) continue;
      const { cluster } = this.#site;
      while (true) {
        const records = cluster.undo(this.volume, writer);
        if (records.length === 0) break;
        for (const record of records) this.#note(writer, record);
      }
      const { log, vdl } = this.state.writer(writer)!;
      // The LSN allocation limit can interrupt undo, so undo is done only if all records are
      // durable.
      if ((log.at(-1)?.lsn ?? vdl) <= vdl) this.#undone.set(writer, vdl);
    }
  }

  #note(writer: string, { page, lsn }: RedoRecord): void {
    const name = `${writer} ${page}`;
    this.#written.set(name, [...this.#written.get(name) ?? [], lsn]);
  }

  #pageOf(key: number): PageId {
    const { groups } = this.volume;
    return `${groups[key % groups.length]}.${key + 1}`;
  }

  /** Returns a page's values: those in the block, then those that `writer` added later. */
  #valuesOnWriter(writer: string, page: PageId, { block, at, entries }: Fetched): AppendedValue[] {
    const later = this.#written.get(`${writer} ${page}`)?.filter((lsn) => lsn > at) ?? [];
    const stored = entries ?? this.#contents.entriesOf(writer, block);
    return valuesOf(page, [...stored, ...this.#contents.entriesOf(writer, later)]);
  }

  /** Requests pages from random members until all pages have arrived. */
  *#fetch(
    instance: string,
    pages: readonly PageId[],
    isThere: (page: PageId) => boolean,
  ): Task<void> {
    const { cluster, pick } = this.#site;
    for (let ticks = 0; !pages.every(isThere); ticks++) {
      for (const page of ticks % RETRY_TICKS === 0 ? pages.filter((one) => !isThere(one)) : []) {
        cluster.read(this.volume, instance, page, pick(this.state.membersOf(groupOfPage(page))));
      }
      yield;
    }
  }

  /**
   * Runs a transaction on a writer. It always writes a commit record, so that a replaced writer
   * answers no read. `onWrite` is called before its first record is written.
   */
  *transact(
    writer: string,
    operations: readonly ListOperation[],
    onWrite = () => {},
  ): Task<Reply & { scn: Lsn }> {
    const { pageTable } = this.#site;
    while (!this.isReady(writer)) yield;
    const pages = operations.flatMap(([kind, key]) => kind === "read" ? this.#pageOf(key) : []);
    for (const page of pages) this.#fetched.delete(`${writer} ${page}`);
    const fetchedOf = (page: PageId) =>
      pageTable?.hasShared && writer === this.writer
        ? pageTable.read(this.volume.name, page)
        : this.#fetched.get(`${writer} ${page}`);
    const blocks = new Map<PageId, Fetched>();
    yield* this.#fetch(writer, pages, (page) => {
      const fetched = blocks.get(page) ?? fetchedOf(page);
      if (fetched !== undefined) blocks.set(page, fetched);
      return fetched !== undefined;
    });
    while (this.#holders.has(writer)) yield;
    const own = new Map<PageId, number[]>();
    const reads = operations.flatMap(([kind, key, value]) => {
      const page = this.#pageOf(key);
      if (kind === "append") own.set(page, [...own.get(page) ?? [], value]);
      if (kind === "append") return [];
      const values = this.#valuesOnWriter(writer, page, blocks.get(page)!).map(({ value }) =>
        value
      );
      return [[...values, ...own.get(page) ?? []]];
    });
    const { txn, scn } = yield* this.#write(writer, operations, onWrite);
    while (!this.#committed.delete(txn)) yield;
    return { outcome: "ok", reads, scn };
  }

  /** Writes the records of a transaction, without interleaving other transactions of the writer. */
  *#write(writer: string, operations: readonly ListOperation[], onWrite: () => void) {
    const { cluster, hasUndo } = this.#site;
    const appends = operations.flatMap((one) => one[0] === "append" ? [one] : []);
    const txn = `T${cluster.records}.${writer}`;
    const draft = (page: PageId) => ({ pg: groupOfPage(page), page });
    const changes = appends.map(([, key, value]) => ({
      ...draft(this.#pageOf(key)),
      redo: { value, scn: 2n ** 64n },
      ...hasUndo && { txn },
    }));
    const commit = { ...draft(`${this.#site.pick(this.volume.groups)}.0`), commits: txn };
    // Any record of a mini-transaction may be its commit record.
    const committing = this.#site.pick(changes);
    const mtrs = hasUndo || changes.length === 0
      ? [...changes.map((change) => [change]), [commit]]
      : [changes.map((change) => change === committing ? { ...commit, ...change } : change)];
    const records: RedoRecord[] = [];
    this.#holders.add(writer);
    onWrite();
    for (const mtr of mtrs) {
      let written = cluster.write(this.volume, writer, mtr);
      while (written.length === 0) {
        yield;
        written = cluster.write(this.volume, writer, mtr);
      }
      for (const record of written) {
        this.#note(writer, record);
        records.push(record);
      }
    }
    this.#holders.delete(writer);
    const scn = records.at(-1)!.lsn;
    for (const { redo } of changes) redo.scn = scn;
    return { txn, scn };
  }

  /** Reads pages from the cache of a replica, all as of its VDL. */
  *readOnReplica(operations: readonly ListOperation[]): Task {
    const replica = this.volume.replicas.find((name) => this.state.is(name, "attached"));
    if (replica === undefined) return { outcome: "failed", error: "no replica is attached" };
    const state = () => this.state.local(replica)?.context as ReplicaContext | undefined;
    const pages = operations.map(([, key]) => this.#pageOf(key));
    // A read view has no list of active transactions, so it must not begin before undo has ended.
    const isReadable = (page: PageId, { epoch, vdl, pages }: ReplicaContext) =>
      page in pages && this.#isUndone(writerAddress(epoch), vdl);
    yield* this.#fetch(replica, pages, (page) => !state() || isReadable(page, state()!));
    if (!state()) return { outcome: "failed", error: "the replica has stopped" };
    const { vdl, pages: cache } = state()!;
    const reads = pages.map((page) =>
      valuesOf(page, this.#contents.entriesOf(replica, cache[page]!))
        .filter(({ scn }) => scn <= vdl).map(({ value }) => value)
    );
    return { outcome: "ok", reads, node: replica };
  }
}

/** The values that some records leave on a page. */
function valuesOf(page: PageId, entries: readonly EngineRecord[]): AppendedValue[] {
  let left: EngineRecord[] = [];
  for (const entry of entries.filter((one) => one.page === page)) {
    left = entry.undoes === undefined
      ? [...left, entry]
      : left.filter(({ lsn }) => lsn !== entry.undoes);
  }
  return left.flatMap(({ redo }) => redo ?? []);
}

/**
 * Compares every page that an instance returns with the log. A trace has only the LSN of a page's
 * last record, so only this check sees a page that lacks an earlier record.
 *
 * @module
 */
import {
  blockAsOf,
  type Lsn,
  maxLsn,
  type MessageOf,
  NO_LSN,
  type PageId,
  type PageVersion,
  type ProtocolStep,
  type RedoRecord,
  type SegmentContext,
  type WriterContext,
} from "../../model/basics.ts";
import type { ClusterEvent, ClusterObserver, SimulatedVolume } from "../../model/simulation/mod.ts";
import type { BrokenProperty } from "./properties.ts";

/** A record in the tree of a volume's log. */
interface Node {
  readonly record: RedoRecord;
  readonly parent: Node | undefined;
  /** Whether the VDL of a writer has reached the record. */
  isDurable: boolean;
}

/** A page that an instance has returned. */
interface PageRead {
  readonly volume: SimulatedVolume;
  /** The segment that has served the page to a writer, or the replica that had the page cached. */
  readonly source: string;
  readonly page: PageId;
  readonly at: Lsn;
}

/** Keeps the tree of each volume's log, and checks pages and cold logs against it. */
export class PageCheck implements ClusterObserver {
  /** The first wrong page. */
  wrong: BrokenProperty | undefined;
  /** How many pages were checked. */
  count = 0;
  /** Called for each page that an instance returns. */
  onRead: (read: PageRead) => void = () => {};
  readonly #trees = new WeakMap<SimulatedVolume, Map<Lsn, Node>>();

  onEvent(event: ClusterEvent): void {
    if (event.type !== "create") return;
    const { volume, volume: { origin } } = event;
    const shared = origin ? this.#ancestors(origin.source, origin.point.at) : [];
    this.#trees.set(volume, new Map(shared.map((node) => [node.record.lsn, node])));
  }

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    if (step.machine === "writer") this.#noteDurable(volume, step.after.context.vdl);
    if (step.machine === "segment") this.#checkColdLog(volume, step);
    if (step.machine === "replica") this.#checkInvalidation(volume, step);
    for (const message of step.sent) {
      if (message.type === "allocated") this.#append(volume, step.before.context, message);
      if (message.type === "page" || message.type === "fetched") this.#check(volume, step, message);
      if (message.type === "promoted") this.#checkCache(volume, step, message);
    }
  }

  #append(
    volume: SimulatedVolume,
    { log, start }: WriterContext,
    { records }: MessageOf<"allocated">,
  ): void {
    const tree = this.#trees.get(volume)!;
    let parent = tree.get(maxLsn(log.at(-1)?.lsn ?? NO_LSN, start.vdl));
    for (const record of records) {
      parent = { record, parent, isDurable: false };
      tree.set(record.lsn, parent);
    }
  }

  #noteDurable(volume: SimulatedVolume, vdl: Lsn): void {
    let node = this.#trees.get(volume)!.get(vdl);
    for (; node && !node.isDurable; node = node.parent) node.isDurable = true;
  }

  /** A recovery keeps a cold log whole, so a record above VDL there could be half a transaction. */
  #checkColdLog(volume: SimulatedVolume, { actor, before, after }: ProtocolStep): void {
    const { coldLog }: SegmentContext = after.context;
    if (coldLog === before.context.coldLog) return;
    const early = coldLog.find(({ last }) => !this.#trees.get(volume)!.get(last)?.isDurable);
    if (early === undefined) return;
    const why = `in ${volume.name}, ${actor} has LSN ${early.last} in its cold log, above VDL`;
    this.wrong ??= { property: "cold-log-is-durable", why };
  }

  /** A client that keeps pages must hear of every record between two read points of its replica. */
  #checkInvalidation(volume: SimulatedVolume, { actor, before, after, sent }: ProtocolStep): void {
    const [from, to]: Lsn[] = [before.context.vdl, after.context.vdl];
    if (from === to || !before.matches("attached") || !after.matches("attached")) return;
    const notices = sent.filter((message) => message.type === "invalidate");
    const isTold = (lsn: Lsn) =>
      notices.some(({ records }) => records?.some((record) => record.lsn === lsn) ?? true);
    const missed = this.#ancestors(volume, to!).map(({ record }) => record.lsn)
      .find((lsn) => lsn > from! && !isTold(lsn));
    if (missed === undefined) return;
    const why =
      `in ${volume.name}, ${actor} passes LSN ${missed}, and lets its client keep the page`;
    this.wrong ??= { property: "changes-invalidate", why };
  }

  /** The record at an LSN and all records before it, oldest first. */
  #ancestors(volume: SimulatedVolume, lsn: Lsn): Node[] {
    const nodes: Node[] = [];
    for (let node = this.#trees.get(volume)!.get(lsn); node; node = node.parent) nodes.push(node);
    return nodes.reverse();
  }

  /** The records of the branch that leads to an LSN, oldest first. */
  recordsUpTo(volume: SimulatedVolume, lsn: Lsn): RedoRecord[] {
    return this.#ancestors(volume, lsn).map(({ record }) => record);
  }

  /** Is an LSN the start of the log, or on the branch that leads to `tip`? */
  isAncestor(volume: SimulatedVolume, lsn: Lsn, tip: Lsn): boolean {
    return lsn === NO_LSN || this.#ancestors(volume, tip).some(({ record }) => record.lsn === lsn);
  }

  /** The cache that a promoted replica hands over must be current at least up to the recovered VDL. */
  #checkCache(volume: SimulatedVolume, step: ProtocolStep, { at, pages }: MessageOf<"promoted">) {
    for (const [page, block] of Object.entries(pages)) {
      this.#check(volume, step, { page, at, block: blockAsOf(block, at) });
    }
  }

  #check(
    volume: SimulatedVolume,
    { actor, event }: ProtocolStep,
    { page, at, block }: PageVersion,
  ): void {
    const source = event.type === "answer" ? event.from! : actor;
    const expected = this.#ancestors(volume, at).filter(({ record }) => record.page === page)
      .map(({ record }) => record.lsn);
    this.count++;
    this.onRead({ volume, source, page, at });
    if (block.join() === expected.join()) return;
    const why = `in ${volume.name}, ${source} returns page ${page} as of LSN ${at} with the ` +
      `records [${block.join(", ")}], but the log has [${expected.join(", ")}]`;
    this.wrong ??= { property: "whole-pages", why };
  }
}

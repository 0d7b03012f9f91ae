/**
 * A storage node: the host of segments and of their layers. Its disk stores the bytes that a segment
 * takes, adds the bytes to a segment's messages, and frees what the layers say.
 *
 * A node that finds any damage sets its disk aside, and starts with an empty one. The control plane
 * then replaces its segments from their peers, as after the loss of a disk.
 *
 * @module
 */
import {
  holds,
  inVolume,
  isBlockReply,
  layers,
  type Lsn,
  maxLsn,
  type Message,
  NODE,
  pageOfRecord,
  type ProtocolStep,
  type Run,
  segment,
  type SegmentContext,
  type Span,
  type VolumeId,
} from "../../model/protocol/mod.ts";
import { layersLines, type PagesIn, type RecordedVolume } from "../../spec/refinement/steps/mod.ts";
import type { ActorReport } from "./directory.ts";
import { Database, isDamage } from "./disk/database.ts";
import { PageStore } from "./disk/page_store.ts";
import type { ActorId } from "./host/actors.ts";
import type { HostOptions } from "./host/host.ts";
import type { Envelope, PackedMessage } from "./host/packet.ts";
import { type Lines, Trace } from "./host/trace.ts";
import { Worker } from "./host/worker.ts";
import { extentNamed, pagesOfGroupIn } from "./page_request.ts";
import { RecordFetcher, type RecordQuery } from "./record_fetcher.ts";
import type { Piece } from "./redo.ts";

/**
 * Commits go first: a disk rests between two steps of its own work, for a multiple of a step's time.
 * The nodes may share one machine, so together they take about a quarter of a core while records arrive.
 */
const SWEEP_REST = { idle: 5, busy: 24 };

const nameOf = ({ volume, actor }: ActorId) => inVolume(volume, actor);

function idOf(name: string): ActorId {
  const [volume, actor] = name.split("/") as [string, string];
  return { volume, actor };
}

/** Starts a storage node, on an empty disk if its own is damaged. */
export async function startStorageNode(
  options: HostOptions,
  warn: (line: string) => void,
): Promise<void> {
  const open = () => new StorageNode(options, new Database(options));
  // SQLite reports a failed read as corruption too, so damage counts only if it shows twice.
  const first = nodeOrDamage(open);
  let node = first instanceof Error ? nodeOrDamage(open) : first;
  if (node instanceof Error) {
    const aside = `${options.dir}.damaged`;
    options.platform.setAside(options.dir, aside);
    warn(
      `the disk is damaged (${node.message}). It is kept as ${aside}, and the node is repaired from its peers`,
    );
    node = open();
  }
  await node.start();
}

function nodeOrDamage(open: () => StorageNode): StorageNode | Error {
  try {
    return open();
  } catch (error) {
    if (isDamage(error)) return error as Error;
    throw error;
  }
}

class StorageNode extends Worker {
  readonly #database: Database;
  readonly #pages: PageStore;
  readonly #life: string;
  /** The actors that have taken a step in this turn. */
  readonly #changed = new Set<string>();
  /** The bytes of the message that is being delivered. */
  #arriving: readonly Piece[] | undefined;
  readonly #fetcher = new RecordFetcher(
    this,
    this.options.control.port,
    (one) => this.deliver(one),
  );
  #isSweepDue = false;
  #hasStoredSinceSweep = false;

  constructor(options: HostOptions, database: Database) {
    super(options, new Trace(options, database.load("lines")));
    this.#database = database;
    this.#pages = new PageStore(database);
    this.#life = database.load<string>("life") ?? options.platform.randomBytes(16).toString("hex");
    database.save("life", this.#life);
    // The segments must not be removed by an older directory than the one that has listed them.
    this.directory = database.load("directory") ?? this.directory;
  }

  async start(): Promise<void> {
    for (const name of this.#database.names.filter((name) => name.includes("/"))) {
      const id = idOf(name);
      this.actors.start(id, id.volume === NODE ? layers : segment, this.#database.load(name));
    }
    for (const id of this.#segments) {
      // An empty segment ignores a crash. Its predecessor on a lost disk has not come back.
      if (!this.actors.give(id, { type: "crash" })) continue;
      this.trace.add({ kind: "restart", node: id.actor, volume: id.volume });
      this.actors.give(id, { type: "restart" });
    }
    this.#sweep();
    const hasRecord = (query: RecordQuery) =>
      query.cluster === this.options.control.port && this.#hasRecord(query, query.lsn);
    await this.join(
      { life: this.#life },
      {
        hasRecord,
        redoOf: (query: RecordQuery) => hasRecord(query) ? this.#redoOf(query, query.lsn) : [],
      },
    );
  }

  get #segments(): ActorId[] {
    return this.actors.all.filter(({ volume }) => volume !== NODE);
  }

  #contextOf(id: ActorId): SegmentContext {
    return this.actors.stateOf(id)!.context;
  }

  protected followDirectory(): void {
    const listed = Object.entries(this.directory.volumes).flatMap(([volume, { segments }]) =>
      Object.entries(segments).filter(([, { process }]) => process === this.name)
        .map(([actor, { discardedIn }]) => ({ volume, actor, discardedIn }))
    );
    const names = listed.map(nameOf);
    for (const id of this.#segments.filter((one) => !names.includes(nameOf(one)))) {
      const shared = { volume: NODE, actor: id.actor };
      this.#remove(id);
      this.actors.give(shared, { type: "vacate", from: nameOf(id) });
      if (!this.#segments.some(({ actor }) => actor === id.actor)) this.#remove(shared);
    }
    for (const { discardedIn, ...id } of listed) {
      const shared = { volume: NODE, actor: id.actor };
      if (this.actors.stateOf(shared) === undefined) {
        this.actors.start(shared, layers);
        // A restart must find this actor, even if it has not taken a step yet.
        this.#changed.add(nameOf(shared));
      }
      if (this.actors.stateOf(id) === undefined) {
        this.actors.start(id, segment);
        this.actors.give(id, { type: "mount", disk: this.#life });
      }
      if (discardedIn !== undefined) {
        this.actors.give(id, { type: "discard", membership: discardedIn });
      }
    }
    this.#database.save("directory", this.directory);
  }

  #remove(id: ActorId): void {
    this.actors.stop(id);
    this.#database.remove(nameOf(id));
    this.#changed.delete(nameOf(id));
  }

  protected reportActors(): ActorReport[] {
    return this.#segments.map((id) => {
      const { scl, collected, copied } = this.#contextOf(id);
      const isReady = this.actors.stateOf(id)!.matches("online");
      const progress = copied !== undefined && scl < copied.upto && { copied: copied.next };
      return { ...id, isReady, lsn: scl, collected, ...progress };
    });
  }

  /** Does the disk have all redo of a record? Below the GC point it may have a part. */
  #hasRecord(id: ActorId, lsn: Lsn): boolean {
    if (this.actors.stateOf(id) === undefined) return false;
    return lsn > this.#contextOf(id).collected && this.#pages.hasRecord(nameOf(id), lsn);
  }

  #redoOf(id: ActorId, lsn: Lsn): Piece[] {
    return this.#pages.redoIn(nameOf(id), { first: lsn, last: lsn });
  }

  protected override deliver(envelope: Envelope): void {
    const { event, pieces } = envelope;
    if (event.type === "writeBack" && pieces === undefined && this.actors.stateOf(envelope)) {
      const { lsn } = event.record;
      if (!holds(this.#contextOf(envelope), lsn)) {
        return this.options.platform.detach(this.#fetcher.complete(envelope, lsn));
      }
    }
    this.#arriving = envelope.pieces;
    super.deliver(envelope);
    this.#arriving = undefined;
  }

  protected follow(volume: VolumeId, step: ProtocolStep): void {
    const { actor, event, before, after } = step;
    const pieces = this.#arriving;
    this.#arriving = undefined;
    if (after.context === before.context && after.value === before.value) return;
    const name = inVolume(volume, actor);
    this.#changed.add(name);
    if (volume === NODE) {
      for (const line of layersLines(step, this.#pagesIn)) this.trace.add({ ...line, by: actor });
    } else if (event.type === "hydrate") {
      this.#pages.addBaseline(name, event.upto, pieces!);
      if (after.context.collected !== event.upto) return;
      const emptyOthers = () => this.#pages.endBaseline(name, event.upto);
      this.options.contract.endBaseline({ emptyOthers });
    } else if (pieces !== undefined) {
      // A late repetition of a collected record must not return to a page that is freed.
      this.#pages.addRedo(name, pieces.filter(({ lsn }) => lsn > after.context.collected));
      this.#hasStoredSinceSweep = true;
    }
  }

  /** A retired segment stays until the directory has dropped it, so `exit` needs nothing. */
  protected serve(from: ActorId, message: Message): void {
    if (message.type === "arrange") {
      this.#pages.arrange(from.actor, message);
      this.#sweep();
    } else if (message.type === "build") {
      this.#pages.build(nameOf(from), message.spans);
      this.actors.give(from, message);
    }
  }

  /** Frees what the layers have ordered, one step now and the others in later turns. */
  #sweep(): void {
    if (this.#isSweepDue) return;
    const began = this.clock.now();
    this.#isSweepDue = this.#pages.sweep(this.options.limits.stepPages);
    this.endTurn();
    if (!this.#isSweepDue) return;
    const rest = this.#hasStoredSinceSweep ? SWEEP_REST.busy : SWEEP_REST.idle;
    this.#hasStoredSinceSweep = false;
    this.clock.after(rest * (this.clock.now() - began), () => {
      this.#isSweepDue = false;
      this.#sweep();
    });
  }

  protected override pack(from: ActorId, event: Message): PackedMessage | undefined {
    const name = nameOf(from);
    switch (event.type) {
      case "gossip":
      case "hide": {
        const { lsn } = event.record;
        return this.#hasRecord(from, lsn) ? { event, pieces: this.#redoOf(from, lsn) } : undefined;
      }
      case "gossipRun": {
        const { pieces, run } = this.#packRun(name, event.run);
        return { event: { ...event, run }, pieces };
      }
      case "hydrate": {
        const { pieces, chunk } = this.#packChunk(name, event.chunk!.first, event.spans!);
        return { event: { ...event, chunk }, pieces };
      }
      case "part": {
        const { part } = event;
        const { pieces, ...packed } = "run" in part
          ? this.#packRun(name, part.run)
          : this.#packChunk(name, part.chunk.first, part.spans);
        return { event: { ...event, part: { ...part, ...packed } }, pieces };
      }
      default: {
        if (!isBlockReply(event)) return { event };
        const numbers = pagesOfGroupIn(extentNamed(event.page));
        return { event, pieces: numbers.map((page) => this.#pages.page(name, page, event.spans!)) };
      }
    }
  }

  /** The start of a run that fits one message. */
  #packRun(name: string, run: Run) {
    const { limits: { stepPages }, contract } = this.options;
    const pieces = this.#pages.redoIn(name, this.#pages.startOf(name, run, stepPages));
    const last = contract.endOfRun({ wanted: run.last, packed: pieces.at(-1)!.lsn });
    return { run: { ...run, last }, pieces };
  }

  /** The pages from a first one on that fit one message. */
  #packChunk(name: string, first: number, spans: readonly Span[]) {
    const { stepPages } = this.options.limits;
    const numbers = this.#pages.pagesFrom(name, first, stepPages);
    const chunk = { first, ...numbers.length === stepPages && { end: numbers.at(-1)! + 1 } };
    return { chunk, pieces: numbers.map((page) => this.#pages.page(name, page, spans)) };
  }

  /** A record changes all pages of a transaction in its group, so a trace counts a group as one page. */
  protected override recorded(volume: VolumeId): RecordedVolume {
    const groupOf = (actor: string) => this.#contextOf({ volume, actor }).home.pg;
    return {
      ...super.recorded(volume),
      groupOf,
      disks: {
        lsnsIn: (actor, spans) => this.#pages.lsnsIn(inVolume(volume, actor), spans),
        versionOf: (actor, _, spans) => ({
          page: pageOfRecord({ pg: groupOf(actor) }),
          lsn: maxLsn(
            this.#contextOf({ volume, actor }).collected,
            this.#pages.lastLsnIn(inVolume(volume, actor), spans),
          ),
        }),
      },
    };
  }

  /** A GC point is a record of its group, and so the last record of the group's one page. */
  readonly #pagesIn: PagesIn = (name, { at }) => [
    { page: pageOfRecord({ pg: this.#contextOf(idOf(name)).home.pg }), lsn: at },
  ];

  protected override sync(lines: Lines): void {
    for (const name of this.#changed) this.#database.save(name, this.savedStateOf(idOf(name)));
    this.#changed.clear();
    if (this.#database.hasChanges) this.#database.save("lines", lines);
    this.#database.commit();
  }
}

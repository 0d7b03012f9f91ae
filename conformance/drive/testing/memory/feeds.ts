/**
 * The change feed of the store in memory. It takes every liberty that the store declares.
 *
 * @module
 */
import type {
  FeedChange,
  FeedWrite,
  Hello,
  ListOperation,
  Reply,
  Requests,
} from "../../api/adapter.ts";
import { KEPT_ENTRIES, type MemoryCluster, NO_QUORUM, OK_REPLY, rejection } from "./cluster.ts";
import type { CommitEntry } from "./files.ts";
import type { MemoryVolumes } from "./volumes.ts";

/** A reader's open stream. */
interface Stream {
  readonly number: number;
  /** The index in the log at which the stream began. */
  readonly start: number;
  wasCutOff: boolean;
}

const GONE: Reply = { ...rejection("the position is gone"), isGone: true };

function feedWriteOf([kind, key, value, text]: ListOperation): FeedWrite {
  if (kind === "append") return [kind, key, text ?? value];
  return kind === "overwrite" ? [kind, key, JSON.parse(text)] : ["delete", key];
}

/** A position is a length of the log, with the number of its last commit. */
const positionIn = (log: readonly CommitEntry[], length: number) =>
  `${length}:${log[length - 1]?.number ?? 0}`;

/** The feeds of one run. */
export class MemoryFeeds {
  readonly #cluster: MemoryCluster;
  readonly #volumes: MemoryVolumes;
  readonly #liberties: NonNullable<Hello["feed"]>;
  readonly #streams = new Map<string, Stream>();

  constructor(cluster: MemoryCluster, volumes: MemoryVolumes, { feed = {} }: Hello) {
    this.#cluster = cluster;
    this.#volumes = volumes;
    this.#liberties = feed;
  }

  changes({ volume, reader, stream: number, node, from }: Requests["changes"]): Reply {
    const cluster = this.#cluster;
    const stream = this.#streams.get(reader);
    const isNew = stream?.number !== number;
    const quorum = cluster.quorum(node === undefined ? undefined : cluster.node(node));
    if (quorum === undefined) return isNew ? NO_QUORUM : this.#whileCutOff(stream, from);
    const log = quorum[0].files.volumes.get(volume)?.log;
    if (log === undefined) return rejection("no such volume");
    const start = from === undefined ? log.length : Number.parseInt(`${from}`);
    if (isNew) this.#streams.set(reader, { number, start, wasCutOff: false });
    if (from === undefined) return { ...OK_REPLY, changes: [{ position: positionIn(log, start) }] };
    const goesByNumber = this.#liberties.hidesBacktracks || cluster.has("feed-reuses-positions");
    if (from !== positionIn(log, start) && !goesByNumber) return GONE;
    if (this.#liberties.expires && start < log.length - 10 * KEPT_ENTRIES) return GONE;
    const changes = this.#changesFrom(
      log,
      isNew ? this.#resumedAt(start) : this.#goneOnAt(stream, start),
      isNew,
    );
    if (cluster.has("feed-merges-commits")) return { ...OK_REPLY, changes: merged(changes) };
    return {
      ...OK_REPLY,
      changes: cluster.has("feed-reverses-changes") ? reversed(changes) : changes,
    };
  }

  /** A stream stays open and silent while its node has no quorum. */
  #whileCutOff(stream: Stream, position: FeedChange["position"] | undefined): Reply {
    const writes = this.#volumes.rejected.map(feedWriteOf);
    const shows = this.#cluster.has("feed-shows-rejected-writes") && position !== undefined;
    stream.wasCutOff = true;
    return { ...OK_REPLY, changes: shows ? [{ position, writes }] : [] };
  }

  #resumedAt(start: number): number {
    return this.#liberties.repeats ? Math.max(0, start - 2) : start;
  }

  #goneOnAt(stream: Stream, start: number): number {
    const restarts = stream.wasCutOff && this.#cluster.has("feed-restarts-after-a-fault");
    stream.wasCutOff = false;
    return restarts ? stream.start : start;
  }

  #changesFrom(log: readonly CommitEntry[], start: number, isResumed: boolean): FeedChange[] {
    const losesDeletes = isResumed && this.#cluster.has("feed-loses-collected-deletes");
    return log.slice(start).map(({ number, writes }, i) => {
      const isLost = ([kind]: ListOperation) =>
        kind === "delete" && losesDeletes && number <= this.#volumes.collectedUpTo;
      const kept = writes.filter((write) => !isLost(write));
      return { position: positionIn(log, start + i + 1), writes: kept.map(feedWriteOf) };
    });
  }
}

/** The writes of some changes in reverse order, under the same positions. */
function reversed(changes: readonly FeedChange[]): FeedChange[] {
  return changes.map(({ position }, i) => ({ ...changes.at(-1 - i)!, position }));
}

/** One change with the writes of several. If all writes are appends, the newest comes first. */
function merged(changes: readonly FeedChange[]): FeedChange[] {
  const writes = changes.flatMap(({ writes = [] }) => writes);
  if (writes.every(([kind]) => kind === "append")) writes.reverse();
  return changes.slice(-1).map(({ position }) => ({ position, writes }));
}

/**
 * What clients ask of the store in memory: transactions, and the operations on volumes.
 *
 * @module
 */
import type { Hello, ListOperation, OnConnection, Reply, Requests } from "../../api/adapter.ts";
import type { Behaviour, Syncing } from "./behaviour.ts";
import {
  type MemoryCluster,
  type MemoryQuorum,
  NO_QUORUM,
  OK_REPLY,
  rejection,
} from "./cluster.ts";
import {
  applied,
  type CommitEntry,
  EMPTY_VOLUME,
  extended,
  type ListsByKey,
  losing,
  type NodeFiles,
  type VolumeState,
  withState,
} from "./files.ts";

type Transaction = Requests["transact"];

/** What a request works on. */
interface Served {
  readonly quorum: MemoryQuorum;
  readonly latest: VolumeState;
  /** The state that the request's connection last saw. */
  readonly cached: VolumeState;
}

const isRead = ([kind]: ListOperation) => kind === "read";

/** The volumes of one run. */
export class MemoryVolumes {
  /** Unit: milliseconds. */
  now = 0;
  /** The number of the last commit before the maintenance `gc`. */
  collectedUpTo = 0;
  /** The writes of the last transaction that found no quorum. */
  rejected: readonly ListOperation[] = [];
  readonly #cluster: MemoryCluster;
  readonly #hello: Hello;
  readonly #behaviour: Behaviour;
  /** For each connection and volume, the state that the connection last saw. */
  readonly #caches = new Map<string, VolumeState>();
  #commits = 0;
  #readsOfFollower = 0;
  #nextCommit: Syncing = "first-commit";
  #dropped: number | undefined;
  #room: number;

  constructor(cluster: MemoryCluster, hello: Hello, behaviour: Behaviour) {
    this.#cluster = cluster;
    this.#hello = hello;
    this.#behaviour = behaviour;
    this.#dropped = behaviour.drops;
    this.#room = behaviour.roomInLastBlock ?? 0;
  }

  /** Runs a request on a volume, unless the store must reject it. */
  #serve(
    { volume, connection, node }: OnConnection & Pick<Transaction, "volume" | "node">,
    run: (served: Served) => Reply,
  ): Reply {
    const cluster = this.#cluster;
    if (!this.#canWrite()) return rejection("cannot write");
    const quorum = cluster.quorum(node === undefined ? undefined : cluster.node(node));
    if (quorum === undefined) return NO_QUORUM;
    const latest = quorum[0].files.volumes.get(volume);
    if (latest === undefined) return rejection("no such volume");
    const cache = `${connection} ${volume}`;
    const cached = this.#caches.get(cache) ?? latest;
    if (cached !== latest && cluster.has("rejects-when-stale")) return rejection("stale");
    const reply = run({ quorum, latest, cached });
    this.#caches.set(cache, quorum[0].files.volumes.get(volume) ?? EMPTY_VOLUME);
    return reply;
  }

  #canWrite(): boolean {
    const faulty = this.#cluster.nodes.filter((node) => node.hasDiskFault);
    if (faulty.length === 0) return true;
    this.#room--;
    if (this.#room >= 0 && faulty.every(({ fault }) => fault === "fill-disk")) return true;
    for (const node of faulty) if (node.tail === "whole") node.tail = "torn";
    return false;
  }

  // Transactions.

  /** The lists that a transaction finds if it begins now. */
  snapshotFor({ volume }: Transaction): ListsByKey | undefined {
    return this.#cluster.quorum()?.[0].files.volumes.get(volume)?.lists;
  }

  /** @param snapshot The lists at the transaction's beginning, if that was earlier. */
  transact(request: Transaction, snapshot?: ListsByKey): Reply {
    const cluster = this.#cluster;
    const operations = request.operations.map((one): ListOperation =>
      one[0] === "append" && !this.#hello.padding ? [one[0], one[1], one[2]] : one
    );
    const reply = this.#serve(request, (served) => {
      if (request.replica) return this.#readReplica(request, served);
      const reply = this.#run({ ...request, operations }, served, snapshot ?? served.latest.lists);
      return cluster.has("names-its-node") ? { ...reply, node: cluster.writer!.name } : reply;
    });
    if (reply === NO_QUORUM) this.rejected = operations.filter((one) => !isRead(one));
    if (reply === NO_QUORUM && cluster.has("rejected-write-destroys")) {
      const keys = operations.filter((one) => !isRead(one)).map(([, key]) => key);
      const running = cluster.nodes.filter((node) => node.isInService);
      cluster.commit(running, "commit", (files) => losing(files, ([, key]) => keys.includes(key)));
    }
    for (const node of reply.outcome === "ok" ? cluster.nodes : []) {
      if (node.membership === "leaving") node.membership = "removed";
    }
    this.noteSkip();
    return reply;
  }

  #run({ volume, operations }: Transaction, served: Served, snapshot: ListsByKey): Reply {
    const cluster = this.#cluster;
    const { quorum, latest, cached } = served;
    const { staleness = 0 } = this.#behaviour;
    if (operations.every(isRead) && staleness > 0) {
      return readOf(operations, latest, ({ time }) => time + staleness <= this.now);
    }
    const base = cluster.has("writes-from-its-cache") ? cached : undefined;
    const writes = operations.filter((one) => !isRead(one)).map((one) => this.#stored(one, served));
    const isSnapshot = cluster.has("reads-from-snapshot");
    if (isSnapshot && writes.some(([, key]) => latest.lists.get(key) !== snapshot.get(key))) {
      return rejection("write conflict");
    }
    const firstWrite = operations.findIndex((one) => !isRead(one));
    const early = cluster.has("reads-early") ? Math.max(0, firstWrite) : 0;
    const reads = [
      ...readsOf(operations.slice(0, early), snapshot),
      ...readsOf(operations.slice(early), isSnapshot ? snapshot : (base ?? latest).lists),
    ];
    if (writes.length > 0) this.#commit(quorum, volume, writes, base);
    return { outcome: "ok", reads, ...this.#positionOf(quorum[0].files.volumes.get(volume)!) };
  }

  #positionOf({ log }: VolumeState): Pick<Reply, "position"> {
    const cluster = this.#cluster;
    if (cluster.has("positions-restart-with-a-term")) {
      return { position: log.filter(({ term }) => term === cluster.term).length };
    }
    return cluster.has("gives-positions") ? { position: log.length } : {};
  }

  /** A write as the log gets it. */
  #stored(write: ListOperation, { latest, cached }: Served): ListOperation {
    const [kind, key, value, list] = write;
    const isUnseen = kind === "overwrite" && !cached.lists.has(key);
    if (!isUnseen || !this.#cluster.has("stale-upsert-doubles")) return write;
    return [
      kind,
      key,
      value,
      JSON.stringify([...latest.lists.get(key) ?? [], ...JSON.parse(list)]),
    ];
  }

  #commit(quorum: MemoryQuorum, volume: string, writes: ListOperation[], base?: VolumeState): void {
    this.#commits++;
    if (this.#commits === this.#dropped) return;
    const entry = { term: this.#cluster.term, number: this.#commits, time: this.now, writes };
    this.#cluster.commit(quorum, this.#nextCommit, (files) => {
      const state = extended(base ?? files.volumes.get(volume)!, [entry]);
      return withState(files, "volumes", volume, state);
    });
    this.#nextCommit = "commit";
  }

  // Replicas.

  get #follower(): string | undefined {
    return this.#hello.nodes.at(-1)?.name;
  }

  #readReplica({ volume, operations, node }: Transaction, { quorum }: Served): Reply {
    const { replicaLag = 0, follower } = this.#behaviour;
    const replica = quorum.find(({ name }) => name === node) ?? quorum.at(-1)!;
    const state = replica.files.volumes.get(volume)!;
    if (node !== this.#follower || follower === undefined) {
      const reply = readOf(operations, state, ({ time }) => time + replicaLag <= this.now);
      return this.#cluster.has("names-its-node") ? { ...reply, node: replica.name } : reply;
    }
    this.#readsOfFollower++;
    if (this.#readsOfFollower <= (follower.rejects ?? 0)) return rejection("not ready");
    const due = state.log.filter((entry) => this.#isDue(entry));
    const skipped = due.find(({ number }) => number === follower.skips);
    const reads = operations.flatMap((read) => {
      const last = due.findLast(({ writes }) => writes.some(([, key]) => key === read[1]));
      const isRepaired = follower.copiesLists && last !== skipped;
      return readOf([read], state, (one) => this.#isDue(one) && (isRepaired || one !== skipped))
        .reads!;
    });
    return { outcome: "ok", reads, node: replica.name };
  }

  /** Has the follower come to an entry? */
  #isDue({ number, time }: CommitEntry): boolean {
    const { lags = 0, delay = 0 } = this.#behaviour.follower!;
    return number <= this.#commits - lags && time + delay <= this.now;
  }

  /** Calls `onSkip` if the follower is in service, and has come to the commit that it skips. */
  noteSkip(): void {
    const { skips, onSkip } = this.#behaviour.follower ?? {};
    if (onSkip === undefined) return;
    const { isInService, files } = this.#cluster.node(this.#follower!);
    const entries = [...files.volumes.values()].flatMap(({ log }) => log);
    if (isInService && entries.some((one) => one.number === skips && this.#isDue(one))) onSkip();
  }

  // Stops and starts.

  noteRestart(): void {
    this.#nextCommit = "restart";
  }

  /** What a node does when it closes cleanly. */
  close(name: string): void {
    const cluster = this.#cluster;
    const node = cluster.node(name);
    if (this.#nextCommit === "restart" && cluster.has("close-drops-recovered")) {
      node.files = losing(node.files, ([, key]) => key === 0);
    }
    if (node.tail === "torn" && cluster.has("close-saves-failed-commit")) {
      this.#dropped = this.#commits + 1;
    }
  }

  // Operations on volumes.

  mark(request: Requests["mark"]): Reply {
    return this.#serve(request, ({ quorum, latest }) => {
      const last = [...quorum[0].files.marks.values()].at(-1) ?? EMPTY_VOLUME;
      const lists = new Map(latest.lists);
      if (request.kind === "incremental" && this.#cluster.has("increment-goes-by-size")) {
        for (const [key, list] of last.lists) {
          if (list.length === lists.get(key)?.length) lists.set(key, list);
        }
      }
      return this.#put(quorum, "mark", "marks", request.mark, { ...latest, lists });
    });
  }

  expire(request: Requests["expire"]): Reply {
    return this.#serve(request, ({ quorum }) => {
      const names = [...quorum[0].files.marks.keys()];
      const next = names[names.indexOf(request.mark) + 1];
      if (next !== undefined && this.#cluster.has("expiry-takes-later-marks")) {
        this.#put(quorum, "mark", "marks", next, EMPTY_VOLUME);
      }
      return this.#put(quorum, "mark", "marks", request.mark, undefined);
    });
  }

  backtrack(request: Requests["backtrack"]): Reply {
    const cluster = this.#cluster;
    return this.#serve(request, ({ quorum }) => {
      const state = quorum[0].files.marks.get(request.mark);
      if (state === undefined) return rejection(`no ${request.mark}`);
      if (cluster.has("reuses-terms")) cluster.term = state.log.at(-1)!.term;
      cluster.term++;
      if (!cluster.has("keeps-undone-archive")) cluster.archive.delete(request.volume);
      return this.#put(quorum, "backtrack", "volumes", request.volume, state);
    });
  }

  clone(request: Requests["clone"]): Reply {
    const { mark, as } = request;
    return this.#serve(request, ({ quorum, latest }) => {
      const state = mark === undefined ? latest : quorum[0].files.marks.get(mark);
      if (state === undefined) return rejection(`no ${mark}`);
      this.#cluster.term++;
      this.#cluster.archive.delete(as);
      return this.#put(quorum, mark === undefined ? "clone" : "restore", "volumes", as, state);
    });
  }

  /** Deletes a volume. The other volumes share its files, so they are moved out and back. */
  delete(request: Requests["delete"]): Reply {
    return this.#serve(request, ({ quorum }) => {
      const left = withState(quorum[0].files, "volumes", request.volume, undefined);
      this.#cluster.commit(quorum, "commit", (files) => ({ ...files, volumes: new Map() }));
      return this.#cluster.commit(quorum, "delete", () => left);
    });
  }

  /** Only `archive`, `rebuild` and `gc` change anything, and `nothing` needs no quorum. */
  maintain(request: Requests["maintain"]): Reply {
    const cluster = this.#cluster;
    const { operation, volume } = request;
    if (operation === "nothing") return OK_REPLY;
    return this.#serve(request, ({ quorum, latest, cached }) => {
      if (operation === "gc") this.collectedUpTo = this.#commits;
      if (operation === "archive") cluster.archive.set(volume, latest);
      if (operation === "rebuild") cluster.rebuild(quorum[0], quorum[0]);
      if (operation === "gc" && cluster.has("collects-marks")) {
        cluster.commit(quorum, "commit", (files): NodeFiles => ({ ...files, marks: new Map() }));
      }
      if (operation === "gc" && cluster.has("collects-from-its-cache")) {
        this.#put(quorum, "commit", "volumes", volume, cached);
      }
      return OK_REPLY;
    });
  }

  #put(
    quorum: MemoryQuorum,
    operation: Syncing,
    kind: "volumes" | "marks",
    name: string,
    state: VolumeState | undefined,
  ): Reply {
    return this.#cluster.commit(quorum, operation, (files) => withState(files, kind, name, state));
  }
}

/** What the reads among some operations return. The lists stay as they are. */
function readsOf(operations: readonly ListOperation[], lists: ListsByKey) {
  const own: ListsByKey = new Map(operations.map(([, key]) => [key, lists.get(key) ?? []]));
  return applied(operations, own).reads!;
}

/** Reads a volume as if its log had only the entries that are visible. */
function readOf(
  reads: readonly ListOperation[],
  { log, lists }: VolumeState,
  isVisible: (entry: CommitEntry) => boolean,
): Reply {
  if (log.every(isVisible)) return { outcome: "ok", reads: readsOf(reads, lists) };
  const keys = new Set(reads.map(([, key]) => key));
  const seen: ListsByKey = new Map();
  for (const { writes } of log.filter(isVisible)) {
    for (const write of writes) if (keys.has(write[1])) applied([write], seen);
  }
  return applied(reads, seen);
}

/**
 * The nodes of the store in memory. They replicate their files to a majority of the members.
 *
 * @module
 */
import type { Hello, Reply, Requests } from "../../api/adapter.ts";
import type { Behaviour, Quirk, Syncing } from "./behaviour.ts";
import {
  EMPTY_VOLUME,
  extended,
  losing,
  NO_FILES,
  type NodeFiles,
  type VolumeState,
  withEach,
  withoutWrites,
} from "./files.ts";

export const OK_REPLY: Reply = { outcome: "ok" };
export const rejection = (error: string): Reply => ({ outcome: "failed", error });
export const NO_QUORUM = rejection("no quorum");

/** How many entries a node keeps for the members that lag. It trims no log while it has a mark. */
export const KEPT_ENTRIES = 20;

/** A storage node, or an instance, which holds no data. */
export class MemoryNode {
  /** What the node sees, and what a crash keeps. */
  files = NO_FILES;
  /** What a power cut keeps. */
  synced = NO_FILES;
  /** What `revert-disk` brings back. */
  snapshot = NO_FILES;
  /** The request that has taken the node out of service. */
  fault: keyof Requests | undefined;
  membership: "member" | "leaving" | "removed" = "member";
  /** After a failed write, the log is `torn` until its next sync. Nothing after a `hole` is durable. */
  tail: "whole" | "torn" | "hole" = "whole";
  needsRepair = false;
  isSlow = false;
  /** True if the node runs, but makes the store reject all requests. */
  isStuck = false;
  /** True if the node runs, but takes no part in a quorum. */
  isDeaf = false;
  hasCaughtUpBySnapshot = false;
  hasSentSnapshot = false;
  /** How far the node's wall clock is ahead. Unit: seconds. */
  clockOffset = 0;
  /** In a run with changes of version: does the node start the newer version, and has it ever? */
  isNewer = false;
  wasNewer = false;
  /** For the last writer before a forced recovery: how often it has started since. */
  startsSinceRecovery: number | undefined;

  constructor(readonly name: string) {}

  /** A node with a full disk serves, because some commits may fit into the last block of its log. */
  get isInService(): boolean {
    const isUp = this.fault === undefined || this.fault === "fill-disk";
    return isUp && this.membership !== "removed";
  }

  get hasDiskFault(): boolean {
    return this.fault === "fill-disk" || this.fault === "fail-sync";
  }

  /** Gives the node a disk with some files, and an empty cache. */
  load(files: NodeFiles): void {
    this.files = files;
    this.synced = files;
    this.tail = "whole";
  }

  /** Makes all earlier changes durable too, which is how a later sync hides a missing one. */
  sync(): void {
    if (this.tail === "hole") {
      this.synced = { ...this.synced, version: this.files.version };
      return;
    }
    this.synced = this.files;
    this.tail = "whole";
  }
}

/** The nodes that take a request: first the node that leads, and then the others, all up to date. */
export type MemoryQuorum = readonly [leader: MemoryNode, ...MemoryNode[]];

function instancesOf({ instances = [] }: Hello): string[] {
  if (typeof instances !== "number") return instances.map(({ name }) => name);
  return Array.from({ length: instances }, (_, i) => `i${i + 1}`);
}

/** The nodes of one run. */
export class MemoryCluster {
  term = 1;
  /** The snapshots of volumes, from which a node is rebuilt. */
  readonly archive = new Map<string, VolumeState>();
  /** The storage nodes, in the order in which they lead. */
  readonly nodes: MemoryNode[];
  /** The instances, in the order in which they become the writer. */
  readonly #instances: MemoryNode[];
  readonly #hello: Hello;
  readonly #behaviour: Behaviour;
  #lastLeader: MemoryNode | undefined;

  constructor(hello: Hello, behaviour: Behaviour, files: NodeFiles) {
    this.#hello = hello;
    this.#behaviour = behaviour;
    const names = hello.nodes.length > 0 ? hello.nodes.map(({ name }) => name) : ["a"];
    this.nodes = names.map((name) => new MemoryNode(name));
    this.#instances = instancesOf(hello).map((name) => new MemoryNode(name));
    if (hello.fixedLeader !== undefined) this.failOver(hello.fixedLeader);
    this.commit(this.nodes, "creation", () => files);
  }

  has(quirk: Quirk): boolean {
    return this.#behaviour.quirks?.includes(quirk) ?? false;
  }

  /** The node of a name. A fault of any other name changes nothing. */
  node(name: string): MemoryNode {
    const all = [...this.nodes, ...this.#instances];
    return all.find((node) => node.name === name) ?? new MemoryNode(name);
  }

  get #frontends(): MemoryNode[] {
    return this.#instances.length > 0 ? this.#instances : this.nodes;
  }

  get writer(): MemoryNode | undefined {
    const { fixedLeader } = this.#hello;
    const candidates = fixedLeader === undefined ? this.#frontends : [this.node(fixedLeader)];
    return candidates.find((node) => node.isInService);
  }

  /** Moves `to` to the front of the succession if it is in service, or else the writer to the end. */
  failOver(to: string | undefined): Reply {
    const { writer } = this;
    const next = this.#frontends.find((node) => node.name === to && node.isInService);
    const rankOf = (node: MemoryNode) => node === next ? -1 : Number(!next && node === writer);
    this.#frontends.sort((a, b) => rankOf(a) - rankOf(b));
    return OK_REPLY;
  }

  // Replication.

  get #members(): MemoryNode[] {
    return this.nodes.filter(({ membership }) => membership !== "removed");
  }

  /** The quorum of the writer, or of the node to which a client is connected, if there is one. */
  quorum(via = this.writer): MemoryQuorum | undefined {
    return this.writer === undefined ? undefined : this.#gather(via);
  }

  /** Brings the members that a node reaches up to date, and returns them if they are a quorum. */
  #gather(via: MemoryNode | undefined): MemoryQuorum | undefined {
    if (via === undefined) return undefined;
    if (!via.isInService && via.fault !== "isolate") return undefined;
    // A node that the others cannot reach cannot hold them up.
    if (this.nodes.some((node) => node.isStuck && node.isInService)) return undefined;
    if (this.has("rejects-wrong-clocks") && this.nodes.some((node) => node.clockOffset !== 0)) {
      return undefined;
    }
    const members = this.#members;
    const reached = via.fault === "isolate"
      ? members.filter((node) => node === via)
      : members.filter((node) => node.isInService && !node.isDeaf);
    const isHalf = reached.length === members.length / 2 && this.has("half-is-a-quorum");
    if (reached.length <= members.length / 2 && !isHalf) return undefined;
    const [leader, ...others] = reached as [MemoryNode, ...MemoryNode[]];
    if (leader.isSlow) return undefined;
    if (others.some((node) => node.isSlow) && this.has("waits-for-all")) return undefined;
    if (this.#lastLeader !== leader) this.term++;
    this.#lastLeader = leader;
    const source = latestOf(reached);
    for (const node of reached) this.#catchUp(node, source);
    return [leader, ...others];
  }

  /** Changes the files of some nodes, and syncs them. */
  commit(
    nodes: readonly MemoryNode[],
    operation: Syncing,
    change: (files: NodeFiles) => NodeFiles,
  ): Reply {
    const mayDrop = operation === "commit" && this.has("last-stamp-wins");
    if (mayDrop && nodes[0]!.clockOffset < 0) return OK_REPLY;
    for (const [files, sharing] of Map.groupBy(nodes, (node) => node.files)) {
      const changed = { ...change(files), version: files.version + 1 };
      for (const node of sharing) node.files = changed;
    }
    if (!this.#behaviour.unsynced?.includes(operation)) nodes.forEach((node) => node.sync());
    return OK_REPLY;
  }

  #catchUp(node: MemoryNode, source: MemoryNode): void {
    if (node.files.version === source.files.version) return;
    this.#install(node, source, (volume, name) => {
      const own = node.files.volumes.get(name) ?? EMPTY_VOLUME;
      const position = own.log.length;
      const hasSameTerm = own.log.at(-1)?.term === volume.log[position - 1]?.term;
      const isPrefix = position <= volume.log.length &&
        (hasSameTerm || this.has("compares-positions"));
      if (!isPrefix) return volume;
      const trimmed = source.files.marks.size > 0 ? 0 : volume.log.length - KEPT_ENTRIES;
      if (position >= trimmed) return continued(own, volume);
      node.hasCaughtUpBySnapshot = true;
      if (this.has("snapshot-is-old")) return withoutWrites(volume, (_, i) => i >= trimmed);
      const lacksSnapshot = this.has("relays-no-snapshot") && source.hasCaughtUpBySnapshot ||
        this.has("sends-snapshot-once") && source.hasSentSnapshot;
      source.hasSentSnapshot = true;
      return lacksSnapshot ? withoutWrites(volume, (_, i) => i >= position && i < trimmed) : volume;
    });
  }

  /** Makes a node's volumes anew, from their archived snapshots and the source's log after those. */
  rebuild(node: MemoryNode, source: MemoryNode): void {
    this.#install(node, source, (volume, name) => {
      const archived = this.archive.get(name) ?? EMPTY_VOLUME;
      return archived.log.length <= volume.log.length ? continued(archived, volume) : volume;
    });
  }

  /** Gives a node the files of a source, with each volume as `receive` makes it. */
  #install(
    node: MemoryNode,
    { files, synced }: MemoryNode,
    receive: (volume: VolumeState, name: string) => VolumeState,
  ): void {
    const received = withEach(files, "volumes", receive);
    const isSame = [...files.volumes].every(([name, one]) => received.volumes.get(name) === one);
    node.files = isSame ? files : received;
    if (synced === files) node.sync();
  }

  // Faults.

  harm(node: MemoryNode, fault: keyof Requests): Reply {
    if (node === this.writer && this.has("keeps-its-new-writer")) this.failOver(undefined);
    node.fault = fault;
    if (fault === "crash" && this.has("deleted-keys-return")) {
      node.files = losing(node.files, ([kind]) => kind === "delete");
    }
    // All nodes lose their caches, so that a missing sync shows without a lucky election.
    if (fault === "cut-power") this.nodes.forEach((one) => one.load(one.synced));
    if (fault === "wipe") {
      node.load(NO_FILES);
      node.needsRepair = true;
      node.wasNewer = false;
    }
    if (fault === "revert-disk") {
      node.load(node.snapshot);
      node.needsRepair ||= !this.has("trusts-older-disk");
    }
    return OK_REPLY;
  }

  heal(node: MemoryNode): Reply {
    if (node.hasDiskFault && this.has("gives-up-after-disk-fault")) node.isStuck = true;
    node.fault = undefined;
    node.isSlow = false;
    this.quorum();
    return OK_REPLY;
  }

  restart(node: MemoryNode): Reply {
    node.isStuck = false;
    node.isDeaf = false;
    if (node.needsRepair && !this.#repair(node)) return rejection("nothing to repair from");
    if (node.membership === "removed" && this.has("removed-node-refuses")) {
      return rejection("this node was removed");
    }
    if (node.wasNewer && !node.isNewer) {
      if (this.has("older-version-refuses")) return rejection("unknown format");
      if (this.has("older-version-drops-a-key")) this.#dropKey();
    }
    node.wasNewer ||= node.isNewer;
    if (node.startsSinceRecovery !== undefined) node.startsSinceRecovery++;
    if (node.startsSinceRecovery === 2 && this.has("recovered-writer-diverges")) this.#dropKey();
    if (node.fault === "damage") {
      if (this.has("damaged-node-refuses")) return rejection("wrong checksum");
      if (this.has("damaged-node-blocks")) node.isStuck = true;
      if (this.has("trusts-old-data")) {
        const withoutOld = (volume: VolumeState) =>
          withoutWrites(volume, (_, i) => i < volume.log.length - KEPT_ENTRIES);
        node.files = withEach(node.files, "volumes", withoutOld);
      }
      if (this.has("spreads-damage")) this.#dropKey();
    }
    if (node.tail === "torn" && this.has("builds-on-failed-write")) node.tail = "hole";
    return this.heal(node);
  }

  #dropKey(): void {
    this.commit(this.nodes, "commit", (files) => losing(files, ([, key]) => key === 0));
  }

  /** Repairs a node from half of the members, because any half intersects every majority. */
  #repair(node: MemoryNode): boolean {
    const members = this.#members;
    const sources = members.filter((one) => one.isInService && !one.needsRepair);
    if (sources.length < members.length / 2) return false;
    // After a removal, half of the members may all lack the latest commits.
    const latest = latestOf([...sources, ...members.filter((one) => !one.needsRepair)]);
    const isHalf = sources.length === members.length / 2;
    if (isHalf && latest.files.version > latestOf(sources).files.version) return false;
    this.rebuild(node, latestOf(sources));
    node.needsRepair = false;
    return true;
  }

  // Members.

  remove(node: MemoryNode): Reply {
    if (node.membership === "member" && this.has("removes-late")) {
      node.membership = "leaving";
      return { outcome: "unknown" };
    }
    // A removal needs no writer, because the node may be a fixed leader that is wiped already.
    const via = this.nodes.find((one) => one.isInService);
    if (node.membership !== "removed" && this.#gather(via) === undefined) return NO_QUORUM;
    node.membership = "removed";
    return OK_REPLY;
  }

  add(node: MemoryNode): Reply {
    if (node.membership !== "removed" || !node.needsRepair) {
      throw new Error(`${node.name} is added without a removal, or with its old data`);
    }
    if (!this.#repair(node)) return NO_QUORUM;
    if (this.has("joins-without-data")) node.files = losing(node.files, () => true);
    node.membership = "member";
    return this.restart(node);
  }
}

function latestOf(nodes: readonly MemoryNode[]): MemoryNode {
  return nodes.reduce((a, b) => b.files.version > a.files.version ? b : a);
}

/** A volume with the entries of the source that follow its own. */
function continued(own: VolumeState, source: VolumeState): VolumeState {
  const isPrefix = own.log.every((entry, i) => entry === source.log[i]);
  return isPrefix ? source : extended(own, source.log.slice(own.log.length));
}

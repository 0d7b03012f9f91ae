/**
 * Raftling as nodes: a small Raft with snapshots and reads by heartbeat, and 16 bugs that can be
 * switched on. The list of bugs is model-written, and older than the simulator.
 *
 * @module
 */
import {
  type AppendOrRead,
  type DefinedNodes,
  defineNodes,
  type NodeRequest,
  type SimulatedNode,
} from "@redoubt/redoubt/nodes";

export const RAFTLING_BUGS = {
  vote_not_saved: "The vote is kept in memory only.",
  term_not_saved: "A term from a leader's message is not saved before the reply.",
  commit_old_term: "An entry of an older term is committed by counting its copies.",
  ack_before_sync: "A follower answers an append before its sync.",
  leader_counts_unsynced: "The leader counts its own copy before its sync has ended.",
  stale_append_truncates: "An append cuts the log after its last entry, also without a conflict.",
  old_reply_moves_match: "A late reply of an older term moves the match index.",
  read_no_quorum: "The leader reads without a round of heartbeats.",
  read_before_commit: "A new leader reads before an entry of its own term is committed.",
  snap_rename_before_sync: "The snapshot is put in place without a sync of its data.",
  trim_before_snap: "The log is trimmed before the snapshot is durable.",
  old_snapshot_overwrites: "A snapshot is installed although the follower is past it.",
  duplicate_votes: "Votes are counted without a check of their term.",
  waiter_by_index: "A client is answered by index, without a check of the term.",
  vote_by_length: "A vote compares only the lengths of the logs.",
  commit_past_match: "A follower commits up to its last index, and not the last one verified.",
} as const;

export type RaftlingBug = keyof typeof RAFTLING_BUGS;

const HEARTBEAT_MS = 40;
const ELECTION_MS = 150;
/** The most entries of an append, the entries between snapshots, and those that a snapshot leaves. */
const ENTRIES = { batch: 4, snapshot: 40, kept: 10 };

type Lists = Record<number, number[]>;
type Entry = { term: number; operations?: readonly AppendOrRead[] };
type Snapshot = { index: number; term: number; lists: Lists; source: string };
type Stored =
  | { kind: "state"; term: number; vote: string | undefined }
  | { kind: "base"; index: number; term: number }
  | { kind: "entry"; index: number; entry: Entry }
  | { kind: "cut"; index: number };
type Question =
  | { type: "vote"; term: number; index: number; last: number }
  | { type: "ping"; term: number; id: number }
  | { type: "append"; term: number; index: number; last: number; commit: number; entries: Entry[] }
  | { type: "snapshot"; term: number; snapshot: Snapshot };
/** `value` is the id of a ping, the end of an accepted append, or where to retry a rejected one. */
type Answer = {
  type: `${Question["type"]}-reply`;
  term: number;
  asked: number;
  ok: boolean;
  value: number;
};
type Message = Question | Answer;

class Raftling {
  term = 0;
  vote: string | undefined;
  role: "follower" | "candidate" | "leader" = "follower";
  votes = new Set<string>();
  /** `entries[0]` stands for the index `base`. */
  base = 0;
  entries: Entry[] = [{ term: 0 }];
  commit = 0;
  applied = 0;
  lists: Lists = {};
  snapshot: Snapshot = { index: 0, term: 0, lists: {}, source: "" };
  synced = 0;
  /** Counts the cuts of the log, which spoil a sync that is under way. */
  cuts = 0;
  isSyncing = false;
  peers = new Map<string, { next: number; match: number; isWaiting: boolean; sentAt: number }>();
  waiters = new Map<number, { term: number; id: number }>();
  reads = new Map<
    number,
    { request: NodeRequest<"transact">; isPinged: boolean; acks: Set<string> }
  >();
  cancelElection = () => {};
  cancelHeartbeat = () => {};
  readonly majority: number;
  readonly node: SimulatedNode<Message>;
  readonly bug: string | undefined;
  readonly records: boolean;

  constructor(node: SimulatedNode<Message>, bug: string | undefined, records: boolean) {
    this.node = node;
    this.bug = bug;
    this.records = records;
    this.majority = (node.nodes.length >> 1) + 1;
    for (const stored of (node.files["wal"] ?? []) as Stored[]) {
      if (stored.kind === "state") [this.term, this.vote] = [stored.term, stored.vote];
      else if (stored.kind === "base") {
        [this.base, this.entries] = [stored.index, [{ term: stored.term }]];
      } else this.entries.length = stored.index - this.base;
      if (stored.kind === "entry") this.entries.push(stored.entry);
    }
    const start = this.base;
    const snapshots = node.files["snapshot"] as Snapshot[] | undefined;
    if (snapshots?.length === 0 && start > 0) throw new Error("the snapshot is damaged");
    if (snapshots?.[0]) {
      this.restore(snapshots[0], true);
      node.disk.syncNow("snapshot");
    }
    if (start > this.snapshot.index) throw new Error("the log starts after the snapshot");
    this.rewriteLog();
    this.recordTerm();
    this.resetElection();
  }

  get last(): number {
    return this.base + this.entries.length - 1;
  }

  termAt(index: number): number {
    return this.entries[index - this.base]!.term;
  }

  record(line: string): void {
    if (this.records) this.node.record(line);
  }

  recordTerm(): void {
    if (this.term > 0) this.record(`volume-epoch vepoch=${this.term} seg=${this.node.name}`);
  }

  /** Recorded before the disk changes, because a crash may keep that change and end the handler. */
  noteDropped(above: number): void {
    if (this.synced <= above) return;
    const { name } = this.node;
    this.record(`truncate seg=${name} vepoch=${this.term} from=${above} to=${this.synced}`);
    this.synced = above;
  }

  noteSynced(upTo: number): void {
    const { name } = this.node;
    if (this.synced < this.base && this.snapshot.source !== name) {
      this.record(
        `baseline seg=${name} from=${this.snapshot.source} upto=${this.base} term=${
          this.termAt(this.base)
        }`,
      );
    }
    for (let index = Math.max(this.synced, this.base) + 1; index <= upTo; index++) {
      this.record(`store seg=${name} lsn=${index} term=${this.termAt(index)}`);
    }
    this.synced = Math.max(this.synced, upTo);
  }

  syncLog(): void {
    this.node.disk.syncNow("wal");
    this.noteSynced(this.last);
  }

  async syncLater(): Promise<void> {
    if (this.isSyncing) return;
    const { last, cuts } = this;
    this.isSyncing = true;
    await this.node.disk.sync("wal");
    this.isSyncing = false;
    if (cuts === this.cuts) this.noteSynced(last);
    this.advance();
    this.serveReads();
    if (this.synced < this.last) await this.syncLater();
  }

  get state(): Stored {
    return {
      kind: "state",
      term: this.term,
      vote: this.bug === "vote_not_saved" ? undefined : this.vote,
    };
  }

  saveState(): void {
    this.node.disk.append("wal", this.state);
    this.syncLog();
    this.recordTerm();
  }

  cut(from: number): void {
    this.entries.length = from - this.base;
    this.noteDropped(this.last);
    this.cuts++;
  }

  rewriteLog(): void {
    const { base } = this;
    const entries = this.entries.slice(1).map((entry, nth) => ({
      kind: "entry",
      index: base + 1 + nth,
      entry,
    }));
    this.node.disk.replace("wal", [this.state, {
      kind: "base",
      index: base,
      term: this.termAt(base),
    }, ...entries]);
    this.cuts++;
    this.syncLog();
  }

  saveSnapshot(): void {
    const { disk } = this.node;
    if (this.bug === "trim_before_snap") this.rewriteLog();
    if (this.bug === "snap_rename_before_sync") {
      disk.replace("snapshot", []);
      disk.syncNow("snapshot");
      disk.append("snapshot", this.snapshot);
    } else {
      disk.replace("snapshot", [this.snapshot]);
      disk.syncNow("snapshot");
    }
    if (this.bug !== "trim_before_snap") this.rewriteLog();
  }

  restore(snapshot: Snapshot, keepsLog: boolean): void {
    const { index, term } = snapshot;
    if (!keepsLog || index < this.base || index > this.last || this.termAt(index) !== term) {
      this.noteDropped(Math.min(this.commit, index));
      [this.base, this.entries] = [index, [{ term }]];
    }
    this.snapshot = snapshot;
    this.lists = { ...snapshot.lists };
    this.commit = this.applied = index;
  }

  execute(operations: readonly AppendOrRead[]): number[][] {
    const reads = [];
    for (const [kind, key, value] of operations) {
      if (kind === "read") reads.push(this.lists[key] ?? []);
      else this.lists[key] = [...this.lists[key] ?? [], value];
    }
    return reads;
  }

  apply(): void {
    while (this.applied < Math.min(this.commit, this.last)) {
      const index = ++this.applied;
      const { term, operations = [] } = this.entries[index - this.base]!;
      const reads = this.execute(operations);
      const waiter = this.waiters.get(index);
      this.waiters.delete(index);
      if (waiter === undefined || waiter.term !== term && this.bug !== "waiter_by_index") continue;
      this.record(`commit-acked txn=t${waiter.id} scn=${index} term=${waiter.term}`);
      this.node.reply(waiter.id, "ok", reads);
    }
    const { applied } = this;
    if (applied - this.snapshot.index < ENTRIES.snapshot || applied > this.last) return;
    this.snapshot = {
      index: applied,
      term: this.termAt(applied),
      lists: { ...this.lists },
      source: this.node.name,
    };
    this.syncLog();
    this.entries = this.entries.slice(applied - ENTRIES.kept - this.base);
    this.base = applied - ENTRIES.kept;
    this.saveSnapshot();
  }

  resetElection(): void {
    this.cancelElection();
    this.cancelElection = this.node.after(
      ELECTION_MS * (1 + this.node.random()),
      () => this.campaign(),
    );
  }

  campaign(): void {
    if (this.role === "leader") return;
    const { node, last } = this;
    const term = ++this.term;
    this.vote = node.name;
    this.role = "candidate";
    this.votes = new Set([node.name]);
    this.saveState();
    this.resetElection();
    for (const peer of node.peers) {
      node.send(peer, { type: "vote", term, index: last, last: this.termAt(last) });
    }
  }

  lead(): void {
    const { node, last } = this;
    this.role = "leader";
    this.peers = new Map(
      node.peers.map((name) => [name, { next: last + 1, match: 0, isWaiting: false, sentAt: 0 }]),
    );
    this.record(
      `recovery vepoch=${this.term} from=${last}${last > 0 ? ` term=${this.termAt(last)}` : ""}`,
    );
    this.propose();
    this.heartbeat();
  }

  heartbeat(): void {
    if (this.role !== "leader") return;
    for (const [name, { sentAt }] of this.peers) {
      if (this.node.uptime() - sentAt >= HEARTBEAT_MS - 1) this.replicate(name);
    }
    this.cancelHeartbeat();
    this.cancelHeartbeat = this.node.after(HEARTBEAT_MS, () => this.heartbeat());
  }

  propose(request?: NodeRequest<"transact">): void {
    const { term } = this;
    const entry = request ? { term, operations: request.operations } : { term };
    const index = this.base + this.entries.push(entry) - 1;
    if (request) this.waiters.set(index, { term, id: request.id });
    const commit = request ? ` txn=t${request.id} commit` : "";
    this.record(`write lsn=${index} pg=log prev=${index - 1} cpl term=${term}${commit}`);
    this.node.disk.append("wal", { kind: "entry", index, entry });
    this.syncLater();
    for (const [name, { isWaiting }] of this.peers) if (!isWaiting) this.replicate(name);
  }

  replicate(name: string): void {
    const { node, term, base, commit, snapshot } = this;
    const peer = this.peers.get(name)!;
    const index = Math.min(peer.next - 1, this.last);
    peer.isWaiting = true;
    peer.sentAt = node.uptime();
    if (index < base) return node.send(name, { type: "snapshot", term, snapshot });
    const entries = this.entries.slice(index + 1 - base, index + 1 + ENTRIES.batch - base);
    node.send(name, { type: "append", term, index, last: this.termAt(index), commit, entries });
  }

  advance(): void {
    if (this.role !== "leader") return;
    const matches = [this.bug === "leader_counts_unsynced" ? this.last : this.synced];
    for (const { match } of this.peers.values()) matches.push(match);
    const index = Math.min(matches.sort((a, b) => b - a)[this.majority - 1]!, this.last);
    if (
      index <= this.commit || this.termAt(index) !== this.term && this.bug !== "commit_old_term"
    ) return;
    this.commit = index;
    this.record(`vdl lsn=${index} term=${this.term}`);
    this.apply();
  }

  serveReads(): void {
    if (this.reads.size === 0) return;
    if (this.role !== "leader") return this.reads.clear();
    const { node, term, commit, bug } = this;
    const isCurrent = bug === "read_before_commit" ||
      commit <= this.last && this.termAt(commit) === term;
    for (const [id, read] of isCurrent ? this.reads : []) {
      if (read.acks.size >= this.majority || bug === "read_no_quorum") {
        node.reply(id, "ok", this.execute(read.request.operations));
        this.reads.delete(id);
      } else if (!read.isPinged) {
        read.isPinged = true;
        for (const peer of node.peers) node.send(peer, { type: "ping", term, id });
      }
    }
  }

  transact(request: NodeRequest<"transact">): void {
    if (this.role !== "leader") this.node.reply(request.id, "failed");
    else if (request.operations.some(([kind]) => kind === "append")) this.propose(request);
    else this.reads.set(request.id, { request, isPinged: false, acks: new Set([this.node.name]) });
    this.serveReads();
  }

  message(from: string, message: Message): void {
    const isNew = message.term > this.term;
    if (isNew) {
      if (this.role === "leader") this.resetElection();
      [this.term, this.vote, this.role] = [message.term, undefined, "follower"];
    }
    if ("asked" in message) {
      if (isNew) this.saveState();
      this.onAnswer(from, message);
    } else {
      const [ok, value] = message.term < this.term
        ? [false, 0]
        : this.onQuestion(from, message, isNew);
      this.node.send(from, {
        type: `${message.type}-reply`,
        term: this.term,
        asked: message.term,
        ok,
        value,
      });
    }
    this.serveReads();
  }

  onAnswer(from: string, { type, asked, ok, value }: Answer): void {
    const isCurrent = asked === this.term;
    if (type === "vote-reply") {
      if (!ok || this.role !== "candidate" || !isCurrent && this.bug !== "duplicate_votes") return;
      if (this.votes.add(`${from} ${asked}`).size >= this.majority) this.lead();
    } else if (type === "ping-reply") {
      if (ok && isCurrent) this.reads.get(value)?.acks.add(from);
    } else if (
      this.role === "leader" && (isCurrent || ok && this.bug === "old_reply_moves_match")
    ) {
      const peer = this.peers.get(from)!;
      const { next } = peer;
      peer.isWaiting = false;
      if (ok) peer.match = Math.max(peer.match, value);
      peer.next = Math.max(peer.match + 1, ok ? next : Math.min(next, value));
      this.advance();
      if (peer.next <= this.last && peer.next !== next) this.replicate(from);
    }
  }

  onQuestion(from: string, question: Question, isNew: boolean): [ok: boolean, value: number] {
    if (question.type === "vote") return [this.onVote(from, question, isNew), 0];
    if (isNew && this.bug === "term_not_saved") this.recordTerm();
    else if (isNew) this.saveState();
    this.role = "follower";
    this.resetElection();
    if (question.type === "ping") return [true, question.id];
    if (question.type === "append") return this.onAppend(question);
    const overwrites = this.bug === "old_snapshot_overwrites";
    if (question.snapshot.index > this.commit || overwrites) {
      this.restore(question.snapshot, !overwrites);
      this.saveSnapshot();
    }
    if (this.synced < this.last) this.syncLog();
    return [true, question.snapshot.index];
  }

  onVote(from: string, { index, last }: Question & { type: "vote" }, isNew: boolean): boolean {
    const own = this.termAt(this.last);
    const isLonger = index >= this.last;
    const isFresh = this.bug === "vote_by_length"
      ? isLonger
      : last > own || last === own && isLonger;
    const ok = isFresh && (this.vote ?? from) === from;
    if (ok) {
      this.vote = from;
      this.resetElection();
    }
    if (ok || isNew) this.saveState();
    return ok;
  }

  onAppend(
    { index: previous, last, commit, entries }: Question & { type: "append" },
  ): [boolean, number] {
    const { base, bug, node: { disk } } = this;
    if (previous > this.last) return [false, this.last + 1];
    if (previous >= base && this.termAt(previous) !== last) {
      let hint = previous;
      while (hint > base + 1 && this.termAt(hint - 1) === this.termAt(previous)) hint--;
      return [false, hint];
    }
    for (const [nth, entry] of entries.entries()) {
      const index = previous + 1 + nth;
      if (index <= base || index <= this.last && this.termAt(index) === entry.term) continue;
      if (index <= this.last) this.cut(index);
      this.entries.push(entry);
      disk.append("wal", { kind: "entry", index, entry });
    }
    const end = previous + entries.length;
    if (bug === "stale_append_truncates" && end >= base && end < this.last) {
      this.cut(end + 1);
      disk.append("wal", { kind: "cut", index: end + 1 });
    }
    if (this.synced < this.last && bug === "ack_before_sync") this.syncLater();
    else if (this.synced < this.last) this.syncLog();
    this.commit = Math.max(
      this.commit,
      Math.min(commit, bug === "commit_past_match" ? this.last : end),
    );
    this.apply();
    return [true, end];
  }
}

const TRACE = `trace version=2 clock=order terms
  declares kinds=write,store,truncate,vdl,commit-acked,baseline,recovery,volume-epoch
  group pg=log members=n1@az1,n2@az2,n3@az3 write=2/all read=2/all
  initial lsn=0`;

/** Raftling with one bug, or with none. Without `records`, only its clients can find a bug. */
export function raftling(bug?: RaftlingBug, records = true): DefinedNodes {
  return defineNodes<Message>({
    name: "raftling",
    nodes: 3,
    tolerates: { down: "node", wiped: "none" },
    timeoutMs: ELECTION_MS,
    ...records && { trace: TRACE },
    start: (node) => new Raftling(node, bug, records),
  });
}

export default raftling();

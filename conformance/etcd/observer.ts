/**
 * Builds a trace from the WALs of the members and from the events of clients and the operator. What
 * a member holds is never inferred from an answer to a client.
 *
 * @module
 */
import type { TraceEvent } from "../../traces/mod.ts";
import type { Entry, WalReader } from "./wal.ts";

/** The name of the one protection group: the cluster. */
export const GROUP = "etcd";

/** The name of a Raft entry. */
type EntryId = Pick<Entry, "term" | "index">;

const EMPTY_LOG: EntryId = { term: 0, index: 0 };

/** What was read of one member. */
interface MemberLog {
  readonly name: string;
  readonly wal: Pick<WalReader, "read">;
  id?: bigint;
  /** The candidate that it voted for, by term. */
  readonly votes: Map<number, bigint>;
  /** The entries of its log that have a `store` line. */
  readonly stored: Entry[];
  /** Entries that were read and are not in the trace yet. */
  readonly pending: Entry[];
}

/** The trace of a cluster, as it grows. The LSN of an entry is its Raft index. */
export class Observer {
  readonly events: TraceEvent[] = [];
  readonly #members: MemberLog[] = [];
  /** Entries by name and key: `--force-new-cluster` uses a term and an index a second time. */
  readonly #written = new Set<string>();
  readonly #puts = new Map<string, EntryId>();
  /** The last entry of the latest term. Term 1 has no leader: each member writes its own entries. */
  #end: EntryId = { term: 1, index: 0 };

  /** Reads the WAL of a member from now on. */
  watch(name: string, wal: MemberLog["wal"]): void {
    this.#members.push({ name, wal, votes: new Map(), stored: [], pending: [] });
  }

  /** Adds an event that has just happened, after all that the WALs contain by now. */
  note(event: TraceEvent): void {
    this.#readWals();
    this.events.push(event);
  }

  /** Adds the acknowledgement of a put, with the entry that has its key. */
  noteAck(txn: string, by: string): void {
    this.#readWals();
    // A put that is in no WAL gets the next index: without an SCN it would count as read-only.
    const { term, index } = this.#puts.get(txn) ?? { ...this.#end, index: this.#end.index + 1 };
    this.events.push({ kind: "commit-acked", txn, scn: BigInt(index), term, by });
  }

  /** Does the WAL of a member end with the last entry of the latest leader? */
  hasCaughtUp(name: string): boolean {
    this.#readWals();
    const last = this.#members.find((member) => member.name === name)!.stored.at(-1);
    return last !== undefined && compare(last, this.#end) === 0;
  }

  /**
   * Reads until no WAL has grown for a whole round. That is a consistent snapshot: no entry is read
   * without the votes for its leader. New entries are emitted by term and index, preserving the
   * order of each WAL.
   */
  #readWals(): void {
    while (this.#members.map(readMore).includes(true));
    for (;;) {
      const [next] = this.#members.filter(({ pending }) => pending.length > 0)
        .sort((one, other) => compare(one.pending[0]!, other.pending[0]!));
      if (next === undefined) return;
      this.#append(next, next.pending.shift()!);
    }
  }

  #append({ name: seg, stored }: MemberLog, entry: Entry): void {
    const { term, index } = entry;
    const parent = stored[index - 2] ?? EMPTY_LOG;
    if (term > this.#end.term) this.#elect(term, parent);
    this.#write(entry, parent);
    const dropped = stored.splice(index - 1, Infinity, entry).at(-1);
    if (dropped !== undefined) {
      const range = { from: BigInt(parent.index), to: BigInt(dropped.index), term: dropped.term };
      this.events.push({ kind: "truncate", seg, vepoch: this.#end.term, ...range });
    }
    this.events.push({ kind: "store", seg, lsn: BigInt(index), term });
  }

  #write(entry: Entry, parent: EntryId): void {
    const { term, index, put } = entry;
    const name = `${term} ${index} ${put?.key}`;
    if (this.#written.has(name)) return;
    this.#written.add(name);
    if (put !== undefined) this.#puts.set(put.key, entry);
    if (term >= this.#end.term) this.#end = entry;
    this.events.push({
      kind: "write",
      lsn: BigInt(index),
      pg: GROUP,
      prev: BigInt(parent.index),
      cpl: true,
      ...put && { page: put.key, value: put.value, txn: put.key, commit: true },
      ...parent.index > 0 && parent.term !== term && { pterm: parent.term },
      term,
    });
  }

  /** The first entry of a term shows where the log of its leader ended; the votes name the leader. */
  #elect(vepoch: number, { term, index }: EntryId): void {
    const [winner] = this.#members.map(({ name, id }) => ({
      by: name,
      responders: this.#members.filter(({ votes }) => votes.has(vepoch) && votes.get(vepoch) === id)
        .map((voter) => voter.name),
    })).sort((one, other) => other.responders.length - one.responders.length);
    this.events.push({ kind: "recovery", vepoch, from: BigInt(index), term, ...winner! });
  }
}

/** False if the WAL has not grown. */
function readMore(member: MemberLog): boolean {
  const records = member.wal.read();
  for (const record of records) {
    if (record.type === "member") member.id = record.id;
    else if (record.type === "vote") member.votes.set(record.term, record.candidate);
    else member.pending.push(record);
  }
  return records.length > 0;
}

function compare(one: EntryId, other: EntryId): number {
  return one.term - other.term || one.index - other.index;
}

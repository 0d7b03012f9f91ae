/**
 * Builds a trace from the WALs of the members and from the events of clients and the operator. What
 * a member holds is never inferred from an answer to a client.
 *
 * @module
 */
import { type Lsn, NO_LSN } from "../../model/basics.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import type { Entry, WalReader } from "./wal.ts";

/** The name of the one protection group: the cluster. */
export const GROUP = "etcd";

const INDEX_OF_NO_ENTRY = 0xffffffff;

/** What was read of one member. */
interface MemberLog {
  readonly name: string;
  readonly wal: Pick<WalReader, "read">;
  id?: bigint;
  /** The candidate that it voted for, by term. */
  readonly votes: Map<number, bigint>;
  /** Its log as far as the trace tells it. */
  readonly lsns: Lsn[];
  /** Entries that were read and are not in the trace yet. */
  readonly untold: Entry[];
}

/** The trace of a cluster, as it grows. An LSN is the term and the index of an entry: `3/1F`. */
export class Observer {
  readonly events: TraceEvent[] = [];
  readonly #members: MemberLog[] = [];
  /** Entries by LSN and key: `--force-new-cluster` gives a term and an index a second time. */
  readonly #written = new Set<string>();
  readonly #puts = new Map<string, Lsn>();
  /** The latest term with an entry. Term 1 has no leader: each member writes its entries itself. */
  #term = 1;
  #end = NO_LSN;

  /** Reads the WAL of a member from now on. */
  watch(name: string, wal: MemberLog["wal"]): void {
    this.#members.push({ name, wal, votes: new Map(), lsns: [], untold: [] });
  }

  /** Adds an event that has just happened, behind all that the WALs show by now. */
  note(event: TraceEvent): void {
    this.#readWals();
    this.events.push(event);
  }

  /** A client was told that its key is written. */
  noteAck(txn: string, by: string): void {
    this.#readWals();
    // Without an SCN it would pass for a transaction that changed nothing.
    const scn = this.#puts.get(txn) ?? lsnOf({ term: this.#term, index: INDEX_OF_NO_ENTRY });
    this.events.push({ kind: "commit-acked", txn, scn, by });
  }

  /** A client looked for a key that was acknowledged before. */
  noteRead(page: string, isFound: boolean): void {
    this.#readWals();
    const lsn = isFound && this.#puts.get(page) || NO_LSN;
    this.events.push({ kind: "read", page, at: this.#end, lsn });
  }

  /** Does the WAL of a member end with the last entry of the latest leader? */
  hasCaughtUp(name: string): boolean {
    this.#readWals();
    return this.#members.find((member) => member.name === name)!.lsns.at(-1) === this.#end;
  }

  /**
   * Reads until no WAL has grown for a whole round. That is a consistent snapshot: no entry is seen
   * without the votes for its leader. New entries are emitted by term and index, preserving the
   * order of each WAL.
   */
  #readWals(): void {
    while (this.#members.map(readMore).includes(true));
    for (;;) {
      const [next] = this.#members.filter(({ untold }) => untold.length > 0)
        .sort((one, other) => Number(lsnOf(one.untold[0]!) - lsnOf(other.untold[0]!)));
      if (next === undefined) return;
      this.#append(next, next.untold.shift()!);
    }
  }

  #append({ name: seg, lsns }: MemberLog, entry: Entry): void {
    const lsn = lsnOf(entry);
    const prev = lsns[entry.index - 2] ?? NO_LSN;
    if (entry.term > this.#term) this.#elect(entry.term, prev);
    this.#write(entry, prev);
    const to = lsns.splice(entry.index - 1, Infinity, lsn).at(-1);
    if (to !== undefined) {
      this.events.push({ kind: "truncate", seg, vepoch: this.#term, from: prev, to });
    }
    this.events.push({ kind: "store", seg, lsn });
  }

  #write(entry: Entry, prev: Lsn): void {
    const { key, term } = entry;
    const lsn = lsnOf(entry);
    if (this.#written.has(`${lsn} ${key}`)) return;
    this.#written.add(`${lsn} ${key}`);
    if (key !== undefined) this.#puts.set(key, lsn);
    if (term === this.#term) this.#end = lsn;
    const put = key !== undefined && { page: key, txn: key, commit: true } as const;
    this.events.push({ kind: "write", lsn, pg: GROUP, prev, cpl: true, ...put });
  }

  /** The first entry of a term shows where the log of its leader ended, the votes who that is. */
  #elect(term: number, end: Lsn): void {
    this.#term = term;
    const [winner] = this.#members.map(({ name, id }) => ({
      by: name,
      responders: this.#members.filter(({ votes }) => votes.has(term) && votes.get(term) === id)
        .map((voter) => voter.name),
    })).sort((one, other) => other.responders.length - one.responders.length);
    const points = { vcl: end, vdl: end, from: end, to: lsnOf({ term, index: 0 }) };
    this.events.push({ kind: "recovery", vepoch: term, ...points, ...winner! });
  }
}

/** False if the WAL has not grown. */
function readMore(member: MemberLog): boolean {
  const records = member.wal.read();
  for (const record of records) {
    if (record.type === "member") member.id = record.id;
    else if (record.type === "vote") member.votes.set(record.term, record.candidate);
    else member.untold.push(record);
  }
  return records.length > 0;
}

function lsnOf({ term, index }: Pick<Entry, "term" | "index">): Lsn {
  return BigInt(term) << 32n | BigInt(index);
}

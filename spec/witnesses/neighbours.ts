/**
 * Witnesses of the neighbouring designs.
 *
 * @module
 */
import type { EventKind, EventOf } from "../../traces/mod.ts";
import type { Witness } from "./witness.ts";
import {
  commitOf,
  copyName,
  disksWith,
  lagOf,
  type Neighbours,
} from "../monitor/facts/neighbour_state.ts";

function witness<Kind extends EventKind>(
  id: string,
  on: Kind,
  scopes: readonly string[],
  { summary, seen }: {
    summary: string;
    seen(neighbours: Neighbours, event: EventOf<Kind>): boolean;
  },
): Witness {
  return {
    id,
    on,
    scopes,
    summary,
    seen: ({ neighbours }, event) => seen(neighbours.recorded, event as EventOf<Kind>),
  };
}

const SEVERAL_WRITERS = ["dsql", "writers-locks", "writers-two-phase", "writers-order"];

export const neighbourWitnesses: readonly Witness[] = [
  witness("one-flush-for-two-commits", "disk-write", ["postgres", "mysql-mirrored"], {
    summary: "One flush of the log serves two commits that waited for it.",
    seen({ commits, written }, { node, what, lsn }) {
      const flushed = written.redo[node] ?? 0n;
      return what === "redo" && commits.filter(({ scn }) => flushed < scn && scn <= lsn).length > 1;
    },
  }),
  witness("last-flushed-commit-acknowledged", "commit-acked", ["postgres"], {
    summary: "A commit is acknowledged whose record is the last that was flushed.",
    seen: (neighbours, { scn }) => neighbours.written.redo["disk"] === scn,
  }),
  witness("second-change-without-an-image", "log-append", ["postgres"], {
    summary: "A page changes again after a commit, before the next checkpoint: no image is logged.",
    seen: (neighbours, { page, image }) =>
      page !== undefined && !image && neighbours.commits.length > 0,
  }),
  witness("uncommitted-change-written", "disk-write", ["postgres-async"], {
    summary: "A page is written with a change that has not committed.",
    seen: (neighbours, { what }) => what === "page" && neighbours.commits.length === 0,
  }),
  witness("page-written-after-a-later-commit", "disk-write", ["mysql-mirrored"], {
    summary:
      "A page is written with the LSN of its own last change, after another page has changed.",
    seen: ({ changes }, { page, lsn }) =>
      page === "x" && changes["x"]?.[0] === lsn && changes["y"]?.[0]! > lsn,
  }),
  witness("page-torn", "page-torn", ["postgres"], {
    summary: "A crash comes between the two halves of a page.",
    seen: () => true,
  }),
  witness("checkpoint-at-the-end-of-the-log", "checkpoint", ["postgres-async"], {
    summary: "A checkpoint leaves nothing of the flushed log to redo.",
    seen: (neighbours, { redo }) => neighbours.written.redo["disk"] === redo,
  }),
  witness("redo-from-a-checkpoint", "crash-redo", ["postgres", "mysql-mirrored"], {
    summary: "Redo leaves out the records up to a checkpoint, and replays those above it.",
    seen: (_, { from, to }) => from > 0n && to > from,
  }),
  witness("acknowledged-before-its-flush", "commit-acked", ["postgres-async"], {
    summary: "A client is told of a commit whose record is on no disk.",
    seen: (neighbours, { scn }) => disksWith(neighbours, "redo", scn!).length === 0,
  }),
  witness("asynchronous-commit-lost", "crash-redo", ["postgres-async"], {
    summary: "A crash loses a commit of which its client was told.",
    seen: ({ commits }, { to }) => commits.some(({ scn }) => scn > to),
  }),
  witness("unacknowledged-commit-lost", "crash-redo", ["postgres", "mysql-mirrored"], {
    summary: "A crash loses a commit record whose client still waited for the flush.",
    seen: ({ commits }, { to }) => commits.some(({ scn }) => scn > to),
  }),
  witness("old-version-read", "row-read", ["postgres-vacuum", "dsql"], {
    summary: "A snapshot reads the first version of a row, which a later commit has replaced.",
    seen: (neighbours, { page, lsn }) => lsn === 0n && page in neighbours.versions,
  }),
  witness("last-commit-read", "row-read", ["dsql"], {
    summary: "A snapshot reads the version that the last commit has made.",
    seen: (neighbours, { lsn }) => lsn! > 0n && neighbours.commits.at(-1)?.scn === lsn,
  }),
  witness("dead-version-removed", "vacuum", ["postgres-vacuum"], {
    summary: "Vacuum removes a version that a commit has made.",
    seen: (_, { lsn }) => lsn > 0n,
  }),
  witness("five-kinds-of-write", "disk-write", ["mysql-mirrored"], {
    summary: "Redo log, binlog, double-write, page and metadata all reach the last of four disks.",
    // The logs are written before the double-write buffer, and the page before the metadata.
    seen: (neighbours, { node, what }) =>
      neighbours.disks!.nodes.length === 4 && node === "mirror2" && what === "metadata" &&
      copyName(node, "x") in neighbours.written["double-write"],
  }),
  witness("replica-writes-its-own-pages", "disk-write", ["mysql-binlog"], {
    summary: "A binlog replica writes a page to a disk of its own, beside the one of its primary.",
    seen: (neighbours, { node, what }) =>
      node === "replica" && what === "page" && neighbours.disks!.nodes.length === 1,
  }),
  witness("failover-loses-a-commit", "takeover", ["mysql-binlog", "global"], {
    summary: "A follower takes over with the first commit, and without a later one.",
    seen: (neighbours, { node }) => neighbours.replayed[node]! > 0 && lagOf(neighbours, node) > 0,
  }),
  witness("failover-loses-nothing", "takeover", ["mysql-binlog"], {
    summary: "A replica takes over with both commits.",
    seen: (neighbours, { node }) => neighbours.replayed[node] === 2,
  }),
  witness("first-commit-applied", "txn-replay", ["logical"], {
    summary: "A subscriber applies the earliest commit that a log can have.",
    seen: (neighbours, { txn }) => commitOf(neighbours, txn)?.scn === 2n,
  }),
  witness("later-transaction-sent-first", "txn-replay", ["logical"], {
    summary: "A subscriber applies a transaction before one that began earlier.",
    seen: ({ commits, changes }, { txn }) =>
      txn === "T1" && commits[0]?.txn === "T2" && changes["x"]![0] === 1n,
  }),
  witness("switchover-after-commits", "takeover", ["global"], {
    summary: "A secondary takes over in a switchover, after the primary has committed.",
    seen: (neighbours, { planned }) => planned === true && neighbours.commits.length > 0,
  }),
  witness("old-primary-follows-after-a-switchover", "txn-replay", ["global"], {
    summary: "The Region that has handed over replays a commit of the new primary.",
    seen: (neighbours, { node }) => node === "us" && neighbours.commits.length > 2,
  }),
  witness("region-ahead-rebuilt", "rebuild", ["global"], {
    summary: "A secondary has more than the one that took over, and is built again.",
    seen: () => true,
  }),
  witness("commit-held-by-the-lag-limit", "commit-held", ["global-lag"], {
    summary: "A commit is held back because all secondaries lag.",
    seen: () => true,
  }),
  witness("own-write-not-seen", "query-answered", ["global-forwarding"], {
    summary: "A query of eventual consistency misses the write that its session has forwarded.",
    seen: ({ placesOf, replayed }, { node, session }) =>
      placesOf.session[session]?.at(-1)! >= (replayed[node] ?? 0),
  }),
  witness("query-waits-no-longer-than-it-must", "query-answered", ["global-forwarding"], {
    summary: "A query is answered by a Region that has just the commits that it must see.",
    seen: ({ queries, replayed }, { node, session }) => queries[session] === replayed[node],
  }),
  witness("reader-grows-with-the-writer", "capacity", ["serverless", "serverless-awake"], {
    summary: "The writer reaches the top of the range, and the reader of tier 1 with it.",
    seen: ({ range, instances }, { instance, halves }) =>
      instance === "r1" && halves === range!.max && instances["writer"]!.halves === halves,
  }),
  witness("writer-shrinks", "capacity", ["serverless-awake"], {
    summary: "The writer gives capacity back.",
    seen: ({ instances }, { instance, halves }) =>
      instance === "writer" && halves < instances[instance]?.halves!,
  }),
  witness("tied-reader-shrinks", "capacity", ["serverless-awake"], {
    summary: "A reader of tier 1 that is larger than the writer gives capacity back.",
    seen: ({ instances }, { instance, halves }) =>
      instance === "r1" && halves < instances[instance]?.halves!,
  }),
  witness("reader-pauses-alone", "capacity", ["serverless"], {
    summary: "A reader of tier 2 pauses while the writer has a connection.",
    seen: (neighbours, { halves }) => halves === 0 && neighbours.connections["writer"]! > 0,
  }),
  witness("writer-resumes", "capacity", ["serverless"], {
    summary: "A writer that was paused has capacity again.",
    seen: (neighbours, { writer, halves }) =>
      writer === true && halves > 0 && neighbours.instances["writer"]?.halves === 0,
  }),
  witness("clear-snapshot-restored-with-a-key", "encrypt", ["keys"], {
    summary: "A snapshot without a key is restored to a cluster that has one.",
    seen: (neighbours, { key, of = "" }) =>
      key !== undefined && neighbours.resources[of]?.key === null,
  }),
  witness("replica-encrypted", "encrypt", ["keys"], {
    summary: "An encrypted cluster gets a replica.",
    seen: (_, { key, replica }) => replica === true && key === "k1",
  }),
  witness("modified-with-its-own-key", "encrypt", ["keys"], {
    summary: "A modification that names the key which a cluster has is accepted.",
    seen: (neighbours, { name }) => name in neighbours.resources,
  }),
  witness("decrypted-with-its-key", "decrypt", ["keys"], {
    summary: "A cluster gets the key of its data.",
    seen: (neighbours, { key }) => neighbours.resources["cluster"]?.key === key,
  }),
  witness("commit-on-two-of-three-disks", "commit-acked", ["dsql-journal"], {
    summary: "A journal acknowledges a commit that just a majority of its copies has.",
    seen: (neighbours) =>
      neighbours.disks!.quorum === 2 && disksWith(neighbours, "redo", 1n).length === 2,
  }),
  witness("conflict-aborts", "commit-failed", ["dsql", "writers-two-phase"], {
    summary: "A transaction fails after another has committed.",
    seen: ({ commits, answered }) =>
      commits.length + Object.keys(answered["commit-acked"]).length > 0,
  }),
  witness("two-commits-from-one-snapshot", "log-append", ["dsql"], {
    summary: "Two transactions with one snapshot change different rows, and both commit.",
    seen: ({ open, commits }, { txn }) => commits.some(({ at }) => at === open[txn]!.at),
  }),
  witness("lock-passed-on-before-an-earlier-commit-ends", "txn-snapshot", ["writers-locks"], {
    summary: "A lock passes on while an earlier commit of another row is not yet acknowledged.",
    seen: ({ commits, answered }, { at }) =>
      at === 2n && commits[0]!.txn === "T3" && !answered["commit-acked"]["T3"],
  }),
  witness("second-commit-of-one-row", "commit-acked", SEVERAL_WRITERS, {
    summary: "A transaction is acknowledged after another that changed the same row.",
    seen: ({ answered }, { txn }) => txn === "T2" && "T1" in answered["commit-acked"],
  }),
];

/**
 * The state of the neighbouring designs: the log of one primary with its commits,
 * the disks and followers that have it, serverless instances, and keys. It is plain data.
 *
 * @module
 */
import { type Lsn, NO_LSN, type PageId, type TxnId } from "../../model/basics.ts";
import type { EventKind, EventOf, TraceEvent } from "../../traces/mod.ts";

type Table<Value> = Record<string, Value>;

/** A transaction that has not ended. */
interface Transaction {
  readonly pages: Table<true>;
  changes: number;
  /** Its snapshot. */
  at?: Lsn;
}

interface Commit extends Readonly<Transaction> {
  readonly txn: TxnId;
  /** The LSN of its commit record. */
  readonly scn: Lsn;
  readonly session?: string;
}

/** Two-phase commit of one transaction. */
interface Ballot {
  /** Whether each shard has voted. */
  readonly shards: Table<boolean>;
  /** The first decision that anybody took. */
  decision?: "commits" | "aborts";
  /** Its client was told that it has failed. */
  hasFailed?: true;
}

export interface Neighbours {
  disks?: EventOf<"disks">;
  /** The end of each log on each disk, and the page LSN of each {@link copyName}. */
  readonly written: Record<"redo" | "binlog" | "double-write", Table<Lsn>>;
  primary?: string;
  /** The LSN of the first record in the trace. */
  first?: Lsn;
  /** A node other than the primary that has committed a transaction of its own. */
  rival?: string;
  readonly open: Table<Transaction>;
  /** In the order of their commit records. */
  readonly commits: Commit[];
  /** The places in `commits` of each transaction, whose name may come again, and of each session. */
  readonly placesOf: Record<"txn" | "session", Table<number[]>>;
  /** The page of each change, in the order of the log. */
  readonly changed: PageId[];
  /** For each page, the LSNs of its changes, and of the commits of those. */
  readonly changes: Table<Lsn[]>;
  readonly versions: Table<Lsn[]>;
  /** The last commit record that was acknowledged as durable. */
  acked: Lsn;
  /** The transactions whose clients were told that they are durable, and that they failed. */
  readonly answered: Record<"commit-acked" | "commit-failed", Table<true>>;
  /** Where the last redo found the log to end, if it was a redo of the primary. */
  redone?: Lsn;
  readonly ballots: Table<Ballot>;
  /** How many of the commits each follower has; absent until it has applied one. */
  readonly replayed: Table<number>;
  /** The followers that have a commit which the log has lost, with the LSN of the first. */
  readonly diverged: Table<Lsn>;
  lagLimit?: EventOf<"lag-limit">;
  /** How many commits the open query of each session must see. */
  readonly queries: Table<number>;
  range?: EventOf<"capacity-range">;
  /** The instance that said last that it writes. */
  writer?: string;
  readonly instances: Table<EventOf<"capacity">>;
  readonly connections: Table<number>;
  readonly keys: Table<EventOf<"key">["state"]>;
  /** The Region of each key. */
  readonly homes: Table<string>;
  readonly resources: Table<{ readonly region: string; readonly key: string | null }>;
}

/** It inherits nothing, for a trace may name a page `constructor`. */
const table = () => Object.create(null);

/** Nothing is known yet. */
export function noNeighbours(): Neighbours {
  return {
    written: { redo: table(), binlog: table(), "double-write": table() },
    open: table(),
    commits: [],
    placesOf: { txn: table(), session: table() },
    changed: [],
    changes: table(),
    versions: table(),
    acked: NO_LSN,
    answered: { "commit-acked": table(), "commit-failed": table() },
    ballots: table(),
    replayed: table(),
    diverged: table(),
    queries: table(),
    instances: table(),
    connections: table(),
    keys: table(),
    homes: table(),
    resources: table(),
  };
}

/** A deep copy of plain data. */
export function copyOf<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf) as T;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, copyOf(part)])) as T;
}

/** The copy of a page in the double-write buffer of a disk. */
export function copyName(node: string, page?: PageId): string {
  return JSON.stringify([node, page]);
}

/** The disks that have a log up to an LSN: of those that a `disks` line names, or else of all. */
export function disksWith(
  { disks, written }: Neighbours,
  what: "redo" | "binlog",
  lsn: Lsn,
): string[] {
  return (disks?.nodes ?? Object.keys(written[what])).filter((node) => written[what][node]! >= lsn);
}

/** Is this the node whose log is checked? The first to append a record is, until a takeover. */
export function isPrimary({ primary }: Neighbours, node: string): boolean {
  return (primary ?? node) === node;
}

/** Does the trace have the log from its first record? If not, any transaction may be older. */
export function isWhole({ first }: Neighbours): boolean {
  return first === 1n;
}

/** The last commit with this name. */
export function commitOf({ commits, placesOf }: Neighbours, txn: TxnId): Commit | undefined {
  return commits[placesOf.txn[txn]?.at(-1) ?? -1];
}

/** Does a node other than the primary commit a transaction that the primary has not? */
export function isRivalCommit(
  known: Neighbours,
  { node, txn, commit }: EventOf<"log-append">,
): boolean {
  return commit === true && !isPrimary(known, node) && commitOf(known, txn) === undefined;
}

/** The place of the commit that a follower must apply next. Its first one may be any. */
export function nextPlace(known: Neighbours, node: string, txn: TxnId): number | undefined {
  return known.replayed[node] ?? known.placesOf.txn[txn]?.[0];
}

/** How many commits a node lacks. */
export function lagOf({ commits, replayed, primary }: Neighbours, node: string): number {
  return node === primary ? 0 : commits.length - (replayed[node] ?? 0);
}

/** Does an instance scale and pause with the writer? Source: User Guide (How Serverless v2 works). */
export function isTied({ tier, writer = false }: EventOf<"capacity">): boolean {
  return writer || tier <= 1;
}

function transaction({ open }: Neighbours, txn: TxnId): Transaction {
  return open[txn] ??= { pages: table(), changes: 0 };
}

function append(known: Neighbours, event: EventOf<"log-append">): void {
  const { node, lsn, txn, page, session, commit } = event;
  if (isRivalCommit(known, event)) known.rival ??= node;
  if (!isPrimary(known, node)) return;
  known.primary = node;
  known.first ??= lsn;
  const own = transaction(known, txn);
  if (page !== undefined) {
    own.pages[page] = true;
    own.changes++;
    known.changed.push(page);
    (known.changes[page] ??= []).push(lsn);
  }
  if (!commit) return;
  delete known.open[txn];
  addCommit(known, { ...own, txn, scn: lsn, ...session !== undefined && { session } });
}

function addCommit({ commits, placesOf, versions }: Neighbours, commit: Commit): void {
  const place = commits.push(commit) - 1;
  (placesOf.txn[commit.txn] ??= []).push(place);
  if (commit.session !== undefined) (placesOf.session[commit.session] ??= []).push(place);
  for (const page in commit.pages) (versions[page] ??= []).push(commit.scn);
}

/** Takes away the commits from an LSN on. A follower that has one of them has diverged. */
function dropCommits(known: Neighbours, from: Lsn): Commit[] {
  const { commits, placesOf, versions, replayed, queries } = known;
  const lost = commits.splice(commits.findLastIndex(({ scn }) => scn < from) + 1);
  for (const { txn, session, pages } of lost) {
    placesOf.txn[txn]!.pop();
    if (session !== undefined) placesOf.session[session]!.pop();
    for (const page in pages) versions[page]!.pop();
  }
  for (const node in replayed) {
    if (replayed[node]! > commits.length) known.diverged[node] ??= lost[0]!.scn;
  }
  for (const session in queries) queries[session] = Math.min(queries[session]!, commits.length);
  return lost;
}

/** The log loses its records above an LSN, on its disks, too: those LSNs may be used again. */
function cut(known: Neighbours, above: Lsn): void {
  const { changed, changes, written } = known;
  dropCommits(known, above + 1n);
  while (changed.length > 0 && changes[changed.at(-1)!]!.at(-1)! > above) {
    changes[changed.pop()!]!.pop();
  }
  for (const what of ["redo", "binlog"] as const) {
    for (const node of disksWith(known, what, above)) written[what][node] = above;
  }
  if (known.acked > above) known.acked = above;
}

/** Open transactions end with their primary, except those that are prepared. */
function abandon({ open, ballots }: Neighbours): void {
  for (const txn in open) if (!(txn in ballots)) delete open[txn];
}

function dropFollower({ replayed, diverged }: Neighbours, node: string): void {
  delete replayed[node];
  delete diverged[node];
}

function dropInstance({ instances, connections }: Neighbours, instance: string): void {
  delete instances[instance];
  delete connections[instance];
}

type Effects = { readonly [K in EventKind]?: (known: Neighbours, event: EventOf<K>) => void };

const EFFECTS: Effects = {
  disks: (known, event) => known.disks = event,
  "log-append": append,
  "disk-write"({ written }, { what, node, page, lsn }) {
    if (what === "double-write") written[what][copyName(node, page)] = lsn;
    else if (what === "redo" || what === "binlog") written[what][node] = lsn;
  },
  "crash-redo"(known, { node, to }) {
    if (isPrimary(known, node)) {
      cut(known, known.redone = to);
      return abandon(known);
    }
    delete known.redone;
    if (to < known.diverged[node]!) dropFollower(known, node);
  },
  "txn-snapshot": (known, { txn, at }) => transaction(known, txn).at = at,
  vote({ ballots }, { node, txn, of }) {
    const ballot = ballots[txn] ??= { shards: table() };
    // After a failure it is late, or for a retry on any shards. To tell which would multiply the
    // states of two-phase commit, so the earlier votes count, and the earlier decision does not.
    if (ballot.hasFailed) {
      delete ballot.decision;
      for (const shard in ballot.shards) if (!of.includes(shard)) delete ballot.shards[shard];
    }
    for (const shard of of) ballot.shards[shard] ??= false;
    ballot.shards[node] = true;
  },
  decide: ({ ballots }, { txn, abort }) =>
    (ballots[txn] ??= { shards: table() }).decision ??= abort ? "aborts" : "commits",
  "txn-replay"(known, { node, txn }) {
    const place = nextPlace(known, node, txn) ?? -1;
    if (known.commits[place]?.txn === txn) known.replayed[node] = place + 1;
  },
  takeover(known, { node }) {
    const { commits, replayed, primary } = known;
    const lost = commits[commits.length - lagOf(known, node)];
    if (primary !== undefined) replayed[primary] = commits.length;
    if (lost !== undefined) cut(known, lost.scn - 1n);
    dropFollower(known, known.primary = node);
    abandon(known);
    delete known.lagLimit;
  },
  rebuild: (known, { node }) => dropFollower(known, node),
  "lag-limit": (known, event) => known.lagLimit = event,
  query({ queries, placesOf, commits }, { session, consistency }) {
    const own = (placesOf.session[session]?.at(-1) ?? -1) + 1;
    queries[session] = { eventual: 0, session: own, global: commits.length }[consistency];
  },
  "query-answered": ({ queries }, { session }) => delete queries[session],
  "capacity-range": (known, event) => known.range = event,
  capacity(known, event) {
    const { instances, writer = "" } = known;
    // A writer that was replaced has not said yet what it is now.
    if (event.writer && writer !== event.instance && instances[writer]?.writer) {
      delete instances[writer];
    }
    if (event.writer) known.writer = event.instance;
    instances[event.instance] = event;
  },
  connection: ({ connections }, { instance, closed }) =>
    connections[instance] = Math.max(0, (connections[instance] ?? 0) + (closed ? -1 : 1)),
  key({ keys, homes }, { name, region, state }) {
    keys[name] = state;
    homes[name] = region;
  },
  encrypt({ resources, homes }, { name, region, key = null }) {
    resources[name] = { region, key };
    if (key !== null) homes[key] ??= region;
  },

  // Kinds that a trace of quorum storage has, too.
  "commit-acked"(known, { txn, async }) {
    const { scn = NO_LSN } = commitOf(known, txn) ?? {};
    if (async) return;
    known.answered["commit-acked"][txn] = true;
    if (scn > known.acked) known.acked = scn;
  },
  "commit-failed"(known, { txn }) {
    known.answered["commit-failed"][txn] = true;
    delete known.open[txn];
    if (txn in known.ballots) known.ballots[txn]!.hasFailed = true;
  },
  "rolled-back"(known, { txn }) {
    const { scn } = commitOf(known, txn) ?? {};
    if (txn in known.open) delete known.open[txn];
    // After redo, MySQL rolls back a commit that is in its redo log and not in its binlog.
    else if (scn! <= known.redone!) {
      for (const later of dropCommits(known, scn!).slice(1)) addCommit(known, later);
    }
  },
  crash(known, { node }) {
    if (node === known.primary) abandon(known);
    dropInstance(known, node);
  },
  restart: (known, { node }) => dropInstance(known, node),
  "instance-status"(known, { instance, status }) {
    if (status !== "available") dropInstance(known, instance);
  },
  "delete-volume": ({ resources }, { name }) => delete resources[name],
};

/** The kinds of events that change the state. */
export const CHANGING_KINDS = Object.keys(EFFECTS) as EventKind[];

/** Changes what is known as the event says. */
export function applyToNeighbours(known: Neighbours, event: TraceEvent): void {
  (EFFECTS[event.kind as EventKind] as Effect | undefined)?.(known, event);
}

type Effect = (known: Neighbours, event: TraceEvent) => void;

/**
 * The log, points, commits and transactions of the model's writers as an observer sees them, and the
 * events that their steps show.
 *
 * @module
 */
import { type GlobalState, type LocalState, memoizeByName } from "../../checker/mod.ts";
import {
  type Epoch,
  type FinishedRecovery,
  FIRST_EPOCH,
  isAnnulled,
  lastLsnOf,
  type Lsn,
  minLsn,
  NO_LSN,
  pageOfRecord,
  type PendingCommit,
  type PgId,
  pgmrplOf,
  type RedoRecord,
  type SegmentId,
  sortedByLsn,
  type TxnId,
  type WriterContext,
} from "../../model/basics.ts";
import { lowestReadPoint, type StorageSystem } from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { membershipEpochs } from "../membership/refinement.ts";
import { type RecordAction, requestEpochs, type StorageStep } from "../observable_system.ts";
import { currentWriter, lastRecovery, writerLog } from "../recovery/refinement.ts";
import { replicaReadPoints } from "../replica/refinement.ts";
import type { RecordSetFacts } from "../segment/record_set.ts";
import type { TransactionFacts } from "./transactions.ts";
import type { OpenCommit } from "./open_commits.ts";
import type { CommitFacts, PointFacts } from "./view.ts";

/** A writer, for functions that read one part of its state. */
type WriterPart = { readonly context: WriterContext };

/** Every record that a writer ever wrote or started from. */
const everWritten = (
  { context: { previousIncarnations, log } }: WriterPart,
): readonly RedoRecord[] =>
  previousIncarnations.length === 0 ? log : sortedByLsn(
    uniqueRecords([...previousIncarnations.flatMap(({ records }) => records), ...log]),
  );

/**
 * The log of whoever writes. One that takes over knows nothing of records that were collected
 * before, but somebody wrote them.
 */
export function currentLog(system: StorageSystem, state: GlobalState): readonly RedoRecord[] {
  const after = lastRecovery(system, state);
  if (after === undefined || !system.bounds.background) {
    return state.part(currentWriter(system, state), writerLog);
  }
  const all = [...state.part("writer", writerLog), ...state.part("newWriter", everWritten)];
  return sortedByLsn(uniqueRecords(all.filter(({ lsn }) => !isAnnulled(after.ranges, lsn))));
}

function uniqueRecords(records: readonly RedoRecord[]): RedoRecord[] {
  return [...new Map(records.map((record) => [record.lsn, record])).values()];
}

/** What a writer announced of its own: what it started from is known already. */
const announcedPoints = ({ context }: WriterPart) => {
  const { vcl, vdl, start } = context;
  const pgcl: Record<PgId, Lsn> = {};
  const pgmrpl: Record<PgId, Lsn> = {};
  for (const [pg, complete] of Object.entries(context.pgcl)) {
    const inherited = lastLsnOf(start.records, pg, start.collected);
    const readPoint = pgmrplOf(context, pg);
    pgcl[pg] = complete > inherited ? complete : NO_LSN;
    pgmrpl[pg] = readPoint > inherited ? readPoint : readPointBeforeCrash(context, pg);
  }
  return { pgcl, vcl, vdl, pgmrpl };
};

/** The last read point of a group that the same instance announced before it crashed. */
function readPointBeforeCrash({ previousIncarnations }: WriterContext, pg: PgId): Lsn {
  return previousIncarnations
    .map(({ records, vdl }) => lastLsnOf(records, pg, {}, vdl))
    .findLast((lsn) => lsn > NO_LSN) ?? NO_LSN;
}

const pgmrplPart = memoizeByName((pg) => ({ context }: WriterPart): Lsn => pgmrplOf(context, pg));

/** The points of the current writer, and the epochs that were raised. */
export function pointFacts(system: StorageSystem, state: GlobalState): PointFacts {
  return { ...currentPoints(system, state), epochs: epochFacts(system, state) };
}

/** The points of the current writer. PGMRPL never falls below that of the writer before it. */
function currentPoints(system: StorageSystem, state: GlobalState): Omit<PointFacts, "epochs"> {
  const writer = currentWriter(system, state);
  const { pgmrpl, ...others } = state.part(writer, announcedPoints);
  const before = writer === "writer" ? {} : state.part("writer", announcedPoints).pgmrpl;
  const { reads, background, replicas } = system.bounds;
  const lowest: Record<PgId, Record<string, Lsn>> = {};
  for (const pg of Object.keys(pgmrpl)) {
    const own = reads
      ? lowestReadPoint(state, system.bounds, pg)
      // Where segments collect garbage, a new writer announces its PGMRPL at once.
      : background
      ? state.part(writer, pgmrplPart(pg))
      : pgmrpl[pg]! || before[pg]!;
    // What the writer announces holds for its replicas, too.
    const ofAll = reads && replicas ? minLsn(own, state.part(writer, pgmrplPart(pg))) : own;
    lowest[pg] = { "": ofAll, ...replicas && replicaReadPoints(system, state, pg) };
  }
  return { ...others, pgmrpl: lowest };
}

/** The epochs that were raised: no event shows the first one. */
function epochFacts(system: StorageSystem, state: GlobalState): PointFacts["epochs"] {
  const { bounds } = system;
  const memberships = Object.fromEntries(membershipEpochs(system, state));
  if (bounds.recovery === undefined) return memberships;
  const epochs: [string, Epoch][] = [
    ["volume", state.part("volume", epochPart)],
    ...system.locations.map(({ segment }): [string, Epoch] => [
      `volume on ${segment}`,
      state.part(segment, epochPart),
    ]),
  ];
  const raised = epochs.filter(([, epoch]) => epoch > FIRST_EPOCH);
  return { ...memberships, ...Object.fromEntries(raised) };
}

/** The commits that a writer knows. */
const commitsPart = (writer: WriterState) => {
  const { commitQueue, acknowledged, previousIncarnations } = writer.context;
  const waiting = (queue: readonly PendingCommit[], isAbandoned: boolean) =>
    queue.filter(({ txn }) => !acknowledged.includes(txn)).map(({ txn, scn }) => [
      txn,
      { scn, requested: true, ...isAbandoned && { abandoned: true } },
    ]);
  return {
    open: Object.fromEntries([
      ...previousIncarnations.flatMap(({ commitQueue }) => waiting(commitQueue, true)),
      ...waiting(commitQueue, writer.matches("deposed")),
    ]) as CommitFacts["open"],
    last: everWritten(writer).flatMap(({ lsn, commits: txn }) =>
      txn !== undefined && acknowledged.includes(txn) ? [{ txn, scn: lsn }] : []
    ).at(-1),
  };
};

const ackedPart = ({ context }: WriterPart): readonly TxnId[] => context.acknowledged;

/** The transactions that any writer has acknowledged. */
function ackedTransactions({ bounds }: StorageSystem, state: GlobalState): readonly TxnId[] {
  const acked = state.part("writer", ackedPart);
  return bounds.recovery ? [...acked, ...state.part("newWriter", ackedPart)] : acked;
}

/** The commits of all writers. */
export function commitFacts(system: StorageSystem, state: GlobalState): CommitFacts {
  const after = lastRecovery(system, state);
  const known = [state.part("writer", commitsPart)];
  if (system.bounds.recovery) {
    const next = state.part("newWriter", commitsPart);
    const isOpen = state.part("recovery", isRecoveryOpen);
    known.push(isOpen ? next : { ...next, open: markAbandoned(next.open) });
  }
  const lastAcked = known.map(({ last }) => last)
    .findLast((last) => last && !(after && isAnnulled(after.ranges, last.scn)));
  const acked = ackedTransactions(system, state);
  // What one writer left without an answer the next may do again.
  const open = Object.entries<OpenCommit>(Object.assign({}, ...known.map(({ open }) => open)))
    .filter(([txn]) => !acked.includes(txn));
  return {
    ...lastAcked && { lastAcked },
    open: withoutAnnulledScns(after, Object.fromEntries(open)),
    acked,
    failed: [],
  };
}

/** The instance that was asked for them has crashed. */
function markAbandoned(open: CommitFacts["open"]): CommitFacts["open"] {
  return Object.fromEntries(
    Object.entries(open).map(([txn, commit]) => [txn, { ...commit, abandoned: true }]),
  );
}

const isRecoveryOpen = (recovery: LocalState): boolean => recovery.matches("open");

/** The SCN of a commit record that is annulled is none. */
function withoutAnnulledScns(
  after: FinishedRecovery | undefined,
  open: CommitFacts["open"],
): CommitFacts["open"] {
  if (after === undefined) return open;
  return Object.fromEntries(
    Object.entries(open).map(([txn, { scn = NO_LSN, ...commit }]) => [
      txn,
      isAnnulled(after.ranges, scn) ? commit : { ...commit, scn },
    ]),
  );
}

const acksFromSegment = memoizeByName(
  (id) => ({ context: { acks, log } }: WriterPart): RecordSetFacts => {
    const singles = acks[id] ?? [];
    // For records collected before this writer opened, acks give only an upper end.
    const upto = singles.find((lsn) => log.every((record) => record.lsn !== lsn)) ?? NO_LSN;
    return { upto, singles };
  },
);

/** The acks that the current writer received from a segment. */
export function ackFacts(system: StorageSystem, state: GlobalState, id: SegmentId): RecordSetFacts {
  return state.part(currentWriter(system, state), acksFromSegment(id));
}

const epochPart = ({ context }: { readonly context: { readonly epoch: Epoch } }) => context.epoch;

/** The highest VDL that somebody may have relied on. */
export const exposedVdlOfWriter = ({ context: { vdl, log, acknowledged } }: WriterPart): Lsn =>
  log.filter(({ commits }) => commits !== undefined && acknowledged.includes(commits))
    .map(({ lsn }) => lsn).reduce((a, b) => a > b ? a : b, vdl);

/** The same of what an instance was before it crashed. */
export const exposedVdlBeforeCrash = ({ context: { previousIncarnations } }: WriterPart): Lsn =>
  previousIncarnations.map(({ vdl }) => vdl).reduce((a, b) => a > b ? a : b, NO_LSN);

/** Has it not opened the volume yet? */
export const isClosed = (writer: WriterState) => writer.matches("closed");

/** Has another taken its place? */
export const isDeposed = (writer: WriterState) => writer.matches("deposed");

type WriterState = WriterPart & Pick<LocalState, "matches">;

// What the log of a writer shows of transactions: what they changed, and how they ended.

const NO_TRANSACTIONS: Readonly<Record<TxnId, TransactionFacts>> = {};

/** The transactions that changed something. */
export function transactionFacts(
  system: StorageSystem,
  state: GlobalState,
): Readonly<Record<TxnId, TransactionFacts>> {
  const { recovery, background } = system.bounds;
  const facts = recovery && background
    ? transactionsInLog(currentLog(system, state))
    : state.part(currentWriter(system, state), transactionsPart);
  const after = lastRecovery(system, state);
  // A recovery that crashed before it opened the volume has nothing to roll back.
  if (facts === NO_TRANSACTIONS || after === undefined || !state.part("recovery", isRecoveryOpen)) {
    return facts;
  }
  return Object.fromEntries(
    Object.entries(facts).map(([txn, one]) => [
      txn,
      mustRollBack(one, after.vdl) ? { ...one, needsRollback: true as const } : one,
    ]),
  );
}

/** Did a recovery leave it without an end, and is it not rolled back yet? */
function mustRollBack({ changes, commit, over }: TransactionFacts, vdl: Lsn): boolean {
  return over === undefined && (commit === undefined || commit > vdl) &&
    changes.some(({ lsn }) => lsn <= vdl);
}

const transactionsPart = (writer: Parameters<typeof writerLog>[0]) =>
  transactionsInLog(writerLog(writer));

const transactionsInLog = (records: readonly RedoRecord[]) => {
  const names = new Set(records.flatMap(({ txn }) => txn ?? []));
  if (names.size === 0) return NO_TRANSACTIONS;
  return Object.fromEntries([...names].map((txn) => [txn, transactionFactsOf(txn, records)]));
};

function transactionFactsOf(txn: TxnId, records: readonly RedoRecord[]): TransactionFacts {
  const own = records.filter((record) => record.txn === txn);
  const undoing = (lsn: bigint) => own.find(({ undoes }) => undoes === lsn)?.lsn;
  const changes = own.filter(({ undoes }) => undoes === undefined).map((record) => {
    const undone = undoing(record.lsn);
    const { lsn } = record;
    return { lsn, page: pageOfRecord(record), ...undone !== undefined && { undone } };
  });
  const commit = records.find(({ commits }) => commits === txn)?.lsn;
  const isOver = changes.every(({ undone }) => undone !== undefined);
  return {
    changes,
    ...commit !== undefined && { commit },
    ...isOver && { over: own.at(-1)!.lsn },
  };
}

// What a step of a writer shows: its records, what it learns, its points.

/**
 * A writer allocates one mini-transaction at a time; it is named by its first LSN. A client asks
 * for its commit before the commit record is written.
 */
export function writeEvents({ system, before, after }: StorageStep): TraceEvent[] {
  const writer = currentWriter(system, before);
  const fresh = after.part(writer, writerLog).slice(before.part(writer, writerLog).length);
  const mtr = `m${fresh[0]?.lsn}`;
  return fresh.flatMap((record) => {
    const { lsn, pg, prev, cpl, commits, txn = commits, undoes } = record;
    const names = { ...txn && { txn }, ...undoes !== undefined && { undoes } };
    const flags = { ...cpl && { cpl }, ...commits && { commit: true } };
    const place = { lsn, pg, prev, page: pageOfRecord(record), mtr };
    const write: TraceEvent = { kind: "write", ...place, ...names, ...flags };
    return commits ? [{ kind: "commit-requested", txn: commits }, write] : [write];
  });
}

/** The writer receives an ack. */
export function ackEvent(step: StorageStep, { segment: seg, lsn }: RecordAction): TraceEvent {
  const scl = step.move.plan(step.before)![0]!.event["scl"] as Lsn;
  return { kind: "ack", seg, lsn, scl, ...requestEpochs(step) };
}

/** The points that a step moves, and the commits that they let be acknowledged. */
export function pointEvents({ system, before, after }: StorageStep): TraceEvent[] {
  const [old, now] = [currentPoints(system, before), currentPoints(system, after)];
  const events: TraceEvent[] = [];
  for (const [pg, lsn] of Object.entries(now.pgcl)) {
    if (lsn !== old.pgcl[pg]) events.push({ kind: "pgcl", pg, lsn });
  }
  if (now.vcl !== old.vcl) events.push({ kind: "vcl", lsn: now.vcl });
  if (now.vdl !== old.vdl) events.push({ kind: "vdl", lsn: now.vdl });
  for (const [pg, { "": lsn }] of Object.entries(now.pgmrpl)) {
    if (lsn !== old.pgmrpl[pg]![""]) events.push({ kind: "pgmrpl", pg, lsn: lsn! });
  }
  const writer = currentWriter(system, after);
  for (const txn of after.part(writer, ackedPart).slice(before.part(writer, ackedPart).length)) {
    events.push({ kind: "commit-acked", txn });
  }
  return events;
}

/** The same events, and behind them the points that move once a writer was told of the members. */
export function withPoints(step: StorageStep, events: readonly TraceEvent[]): TraceEvent[] {
  const hasLearnedMembers = events.some((event) =>
    event.kind === "membership-epoch" && event.instance !== undefined
  );
  return hasLearnedMembers ? [...events, ...pointEvents(step)] : [...events];
}

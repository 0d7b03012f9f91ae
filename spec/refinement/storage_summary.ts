/**
 * A state of the storage model, described by the events that would lead to it: one list for each
 * part of the facts.
 *
 * @module
 */
import { type GlobalState, type LocalState, memoizeByName } from "../../checker/mod.ts";
import {
  type Bounds,
  durableRecords,
  faultsIn,
  type FinishedRecovery,
  FIRST_EPOCH,
  groupFor,
  isHidden,
  type MembershipContext,
  NO_LSN,
  type RedoRecord,
  type SegmentContext,
  type WriterContext,
} from "../../model/basics.ts";
import {
  destroyedIn,
  groupOf,
  lsnsInSpans,
  placementOf,
  sentRecords,
  type StorageSystem,
  type VolumeContext,
  type WriterRole,
} from "../../model/mod.ts";
import type { EventOf, TraceEvent } from "../../traces/mod.ts";
import { memoizeByIdentity } from "../monitor/collections.ts";
import {
  clusterInstanceEvents,
  endpointEvents,
  failoverEvents,
  instanceNameOf,
  unreachableInstances,
} from "./cluster.ts";
import { changingGroup, countedAckEvents, layoutEvents } from "./membership.ts";
import type { Summary } from "../monitor/state_facts.ts";
import { finishedRecoveries, isNewWriterDown, lastRecovery } from "./finished_recoveries.ts";
import { viewsSummary } from "./reads.ts";
import { attachedReplicas, crashedReplicas, replicaSummary } from "./replica.ts";
import { blocksSummary, epochsSummary } from "./segment.ts";
import { writeLine } from "./steps/writer.ts";
import {
  acknowledgedBy,
  availabilitySummary,
  isClosed,
  isDeposed,
  pointsSummary,
  readPointsSummary,
  sclSummary,
  transactionsSummary,
} from "./writer.ts";

type WriterState = { readonly context: WriterContext };

/**
 * Event kinds whose checks do not depend on later records. Omitting those records from the summary
 * lets more states share a memoized check.
 */
const ABOUT_A_PREFIX: ReadonlySet<string> = new Set(["pgcl", "vcl", "vdl", "commit-acked"]);

/** The events that describe a state of the storage model. */
export function storageSummary(system: StorageSystem, state: GlobalState): Summary {
  return {
    history: () => historyOf(system, state),
    groups: () => groupEvents(system, state),
    layout: () => layoutEvents(system, state),
    acks: (_key, _volume, { event }) => countedAckEvents(system, state, event),
    faults: () => faultEvents(system, state),
    instances: () => instanceEvents(system, state),
    disk: (segment, _volume, { event, position }) => {
      const upto = position && ABOUT_A_PREFIX.has(event.kind) ? position.lsn : "";
      return segment in system.actors ? state.part(segment, diskEvents(`${segment} ${upto}`)) : [];
    },
    // A state does not say when a segment lost a record, so a lost copy counts as it did before.
    holders: () => [],
    endpoints: () => endpointEvents(system, state),
    lifecycle: () => [],
    blocks: (segment) => blocksSummary(system, state, segment),
    epochs: (segment) => epochsSummary(system, state, segment),
    recoveries: () => recoveriesSummary(system, state),
    views: () => viewsSummary(system, state),
    replica: (instance) => replicaSummary(system, state, instance),
    pages: () => [],
    readers: () => [],
    seen: () => [],
    promises: () => promiseEvents(system, state),
    points: () => pointsSummary(system, state),
    scl: (segment) => sclSummary(system, state, segment),
    readPoints: () => readPointsSummary(system, state),
    transactions: () => transactionsSummary(system, state),
    failures: () => [],
    // The model's traces record no `start` of a recovery, so the summary must not excuse a falling
    // SCL with a recovery in progress.
    availability: (_key, _volume, { event }) =>
      event.kind === "scl" ? [] : availabilitySummary(system, state),
  };
}

const NO_RECORDS: readonly RedoRecord[] = [];

/** Every record that a writer has written or started from, in any of its incarnations. */
const recordsOf = (
  { context: { previousIncarnations, log } }: WriterState,
): readonly RedoRecord[] => [...previousIncarnations.flatMap(({ records }) => records), ...log];

function historyOf(system: StorageSystem, state: GlobalState): readonly TraceEvent[] {
  const recoveries = finishedRecoveries(system, state);
  const writtenBy = (role: WriterRole) =>
    system.bounds.hasColdLog ? sentRecords(state, role) : state.part(role, recordsOf);
  const later = recoveries.length === 0 ? NO_RECORDS : writtenBy("newWriter");
  return history(recoveries)(writtenBy("writer"))(later);
}

/**
 * The records of all writers and the recoveries, in order. Each record precedes the first recovery
 * whose annulled range ends above that record.
 */
const history = memoizeByIdentity((recoveries: readonly FinishedRecovery[]) =>
  memoizeByIdentity((first: readonly RedoRecord[]) =>
    memoizeByIdentity((later: readonly RedoRecord[]) => {
      const records = [...new Map([...first, ...later].map((one) => [one.lsn, one])).values()]
        .sort((a, b) => Number(a.lsn - b.lsn));
      const writesUpTo = (last: bigint) =>
        writeEventsOf(records.splice(0, records.filter(({ lsn }) => lsn <= last).length));
      return [
        ...recoveries.map(recoveryEvent).flatMap((event) => [...writesUpTo(event.to!), event]),
        ...writeEventsOf(records),
      ];
    })
  )
);

/** The `write` events of consecutive records. A mini-transaction is named by its first LSN. */
export function writeEventsOf(records: readonly RedoRecord[]): TraceEvent[] {
  let mtr = "";
  return records.map((record, i) => {
    if (i === 0 || records[i - 1]!.cpl) mtr = `m${record.lsn}`;
    return writeLine(record, mtr);
  });
}

/** The `recovery` event of a finished recovery. */
export function recoveryEvent(
  { epoch: vepoch, vdl, ranges }: FinishedRecovery,
): EventOf<"recovery"> {
  return { kind: "recovery", vepoch, vdl, ...ranges.at(-1)! };
}

/** The events of the finished recoveries, each of which has also opened the volume. */
function recoveriesSummary(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const { recovery, lal } = system.bounds;
  if (recovery === undefined || state.part("writer", isClosed)) {
    return [{ kind: "lal", records: lal }];
  }
  const open = (role: "writer" | "newWriter", vepoch: number) =>
    ({
      kind: "open",
      instance: instanceNameOf(system, state, role),
      role: "writer",
      vepoch,
    }) as const;
  return [
    { kind: "lal", records: lal },
    open("writer", FIRST_EPOCH),
    ...finishedRecoveries(system, state).flatMap((
      one,
    ) => [recoveryEvent(one), open("newWriter", one.epoch)]),
  ];
}

const placedGroups = ({ context }: { readonly context: VolumeContext }): TraceEvent[] =>
  Object.entries(context.groups).map(([pg, group]) => ({ kind: "group", pg, ...groupOf(group) }));

/** Every membership that the changing group has had, oldest first. */
const membershipsOf = memoizeByIdentity(
  (system: StorageSystem) =>
  ({ context: { past, configuration } }: { readonly context: MembershipContext }): TraceEvent[] =>
    [...past, configuration].map((one) => ({
      kind: "group",
      pg: changingGroup(system)!,
      ...groupFor(one, placementOf(system.locations)),
    })),
);

function groupEvents(system: StorageSystem, state: GlobalState): readonly TraceEvent[] {
  const placed = state.part("volume", placedGroups);
  if (changingGroup(system) === undefined || placed.length === 0) return placed;
  return [...state.part("membership", membershipsOf(system)), ...placed.slice(1)];
}

function faultEvents(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const { bounds } = system;
  const { azs, copies } = "faults" in system.actors ? faultsIn(state) : { azs: {}, copies: {} };
  const { crashed, cut } = unreachableInstances(system, state);
  const isWriterDead = !bounds.cluster && bounds.recovery?.writer === "dead" &&
    state.part("writer", isDeposed);
  const nodes = [
    ...Object.keys(copies),
    ...destroyedIn(state, bounds),
    ...crashed,
    ...isWriterDead ? ["writer"] : [],
    ...crashedReplicas(system, state),
    ...isNewWriterDown(system, state) ? ["newWriter"] : [],
  ];
  return [
    ...nodes.map((node) => ({ kind: "crash", node }) as const),
    ...Object.keys(azs).map((az) => ({ kind: "az-down", az }) as const),
    ...cut.length > 0 ? [{ kind: "partition", nodes: cut } as const] : [],
  ];
}

function instanceEvents(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const open = (role: "writer" | "newWriter", vepoch: number): TraceEvent => ({
    kind: "open",
    instance: instanceNameOf(system, state, role),
    role: "writer",
    vepoch,
  });
  const recovery = lastRecovery(system, state);
  if (system.bounds.cluster) {
    const opens = clusterInstanceEvents(system, state, recovery !== undefined);
    return [...opens, ...faultEvents(system, state), ...failoverEvents(system, state)];
  }
  return [
    ...(system.bounds.recovery ?? system.bounds.replicas) && !state.part("writer", isClosed)
      ? [open("writer", FIRST_EPOCH)]
      : [],
    ...recovery ? [open("newWriter", recovery.epoch)] : [],
    ...(system.bounds.replicas ? attachedReplicas(system, state) : [])
      .map((instance) => ({ kind: "open", instance, role: "replica" }) as const),
    ...faultEvents(system, state),
  ];
}

/**
 * The events for the records that a segment has dropped, then for those that it hides or has in its
 * log. The memoization key is `SEGMENT [LAST_LSN]`.
 */
export const diskEvents = memoizeByName((name) => ({ context }: LocalState): TraceEvent[] => {
  const [seg, upto] = name.split(" ") as [string, string];
  const { annulledRecords: dropped, collected, hidden, coldLog, annulled } =
    context as SegmentContext;
  const cold = lsnsInSpans(coldLog);
  const undone = [
    ...cold.filter((lsn) => isHidden(annulled, lsn)),
    ...hidden.map(({ lsn }) => lsn),
  ];
  const stores = (lsns: readonly bigint[]) =>
    lsns.filter((lsn) => upto === "" || lsn <= BigInt(upto)).sort((a, b) => Number(a - b)).map((
      lsn,
    ) => ({ kind: "store", seg, lsn }) as const);
  return [
    ...dropped.length > 0 ? [...stores(dropped), { kind: "disk-loss", node: seg } as const] : [],
    ...collected > NO_LSN ? [{ kind: "baseline", seg, from: seg, upto: collected } as const] : [],
    ...undone.flatMap((lsn): TraceEvent[] => [
      ...stores([lsn]),
      { kind: "truncate", seg, vepoch: FIRST_EPOCH, from: lsn - 1n, to: lsn, hidden: true },
    ]),
    ...stores([
      ...cold.filter((lsn) => !undone.includes(lsn)),
      ...durableRecords(context).map(({ lsn }) => lsn),
    ]),
  ];
});

/** The last VDL of each incarnation of a writer, and the last commit that it acknowledged. */
export const promisesOf = (writer: WriterState): TraceEvent[] => {
  const { previousIncarnations, vdl, acknowledged } = writer.context;
  const commit = recordsOf(writer).findLast(({ commits }) => acknowledged.includes(commits!));
  return [
    ...[...previousIncarnations, { vdl }].flatMap(({ vdl: lsn }) =>
      lsn > NO_LSN ? [{ kind: "vdl", lsn } as const] : []
    ),
    ...commit ? [{ kind: "commit-acked", txn: commit.commits!, scn: commit.lsn } as const] : [],
  ];
};

/** The promises of a writer. One with cold logs forgets its commits, which its outbox keeps. */
export function promisesBy(role: WriterRole, bounds: Bounds, state: GlobalState): TraceEvent[] {
  const own = state.part(role, promisesOf);
  if (!bounds.hasColdLog) return own;
  const txn = acknowledgedBy(role, bounds, state).at(-1);
  const scn = sentRecords(state, role).find(({ commits }) => commits === txn)?.lsn;
  const points = own.filter(({ kind }) => kind === "vdl");
  return txn ? [...points, { kind: "commit-acked", txn, scn: scn! }] : points;
}

function promiseEvents(system: StorageSystem, state: GlobalState): TraceEvent[] {
  const recoveries = finishedRecoveries(system, state);
  return [
    ...recoveries.flatMap((recovery): TraceEvent[] => [
      recoveryEvent(recovery),
      { kind: "open", instance: "newWriter", role: "writer", vepoch: recovery.epoch },
    ]),
    ...promisesBy("writer", system.bounds, state),
    ...recoveries.length > 0 ? promisesBy("newWriter", system.bounds, state) : [],
  ];
}

/**
 * The refinement mapping of a volume with backups on the storage machines.
 *
 * @module
 */
import { type GlobalState, type LocalState } from "../../model/checker/mod.ts";
import {
  describeBounds,
  FIRST_EPOCH,
  NO_LSN,
  pageOfRecord,
  type ProtocolStep,
  type RedoRecord,
} from "../../model/basics.ts";
import {
  BACKUP_SOURCE,
  type BackupBounds,
  type BackupMachines,
  backupMachines,
  backupSystem,
  protocolStepsOf,
  restoredSegment,
  timeOfCommit,
  writerConfig,
  writersOf,
  writtenSegments,
} from "../../model/mod.ts";
import { isInRuns, type RestoreContext } from "../../model/protocol/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { groupEvents, type ObservableSystem, type SystemKind } from "./observable_system.ts";
import { microsOf, restoreLine } from "./steps/backup.ts";
import { linesOf, type RecordedVolume } from "./steps/mod.ts";

/** The event kinds that the scopes of backups can produce. */
export const BACKUP_EVENT_KINDS: readonly EventKind[] = [
  ...["group", "write", "vdl", "commit-acked", "collect"] as const,
  ...["archive", "restorable", "snapshot", "restore", "read"] as const,
  ...["start", "recovery", "backtrack"] as const,
];

/** Builds the systems of the backup scopes. */
export const backupKind: SystemKind<BackupBounds, BackupMachines> = {
  kind: "backups",
  machinesFor: backupMachines,
  system: observableBackup,
};

const RECORDED: RecordedVolume = {
  placement: {},
  groupOf: () => "",
  instanceOf: () => "writer",
  instanceIn: () => "writer",
  lastRecovery: () => undefined,
  latestBacktrack: () => FIRST_EPOCH + 1,
};

function observableBackup(
  name: string,
  bounds: BackupBounds,
  machines: BackupMachines,
): ObservableSystem {
  const timed = (event: TraceEvent): TraceEvent =>
    event.kind === "write" && event.commit
      ? { ...event, time: microsOf(timeOfCommit(bounds, event.txn!)) }
      : event;
  const linesOfStep = (step: ProtocolStep, after: GlobalState): TraceEvent[] => {
    if (step.sent.some(({ type }) => type === "provision")) {
      return restoreEvents(bounds, step.after.context);
    }
    if (step.sent.some(({ type }) => type === "forked")) {
      return readEvents(bounds, step.before.context, after);
    }
    return linesOf(step, RECORDED);
  };
  const { retention, mostManifests } = bounds.backup;
  return {
    ...backupSystem(name, bounds, machines),
    size: `${describeBounds(bounds)}; cold logs; commits 1000 apart, kept for ${retention}; ` +
      `${mostManifests} manifests in a generation; ${
        bounds.hasSnapshot ? 1 : "no"
      } snapshot; 1 restore${
        bounds.hasBackupFaults ? "; 1 fault of the bucket; 1 restart of the archiver" : ""
      }`,
    eventKinds: BACKUP_EVENT_KINDS,
    header: [{ kind: "initial", lsn: NO_LSN }, ...groupEvents(writerConfig(bounds).groups)],
    eventsOf: (transition) =>
      protocolStepsOf(transition).flatMap((step) => linesOfStep(step, transition.after))
        .filter(({ kind }) => BACKUP_EVENT_KINDS.includes(kind as EventKind)).map(timed),
  };
}

const ownRecords = ({ context: { log, start } }: LocalState): readonly RedoRecord[] =>
  log.slice(start.records.length);

/** With regular marks a restore must reach exactly the time that it was asked for. */
function restoreEvents({ marks }: BackupBounds, context: RestoreContext): TraceEvent[] {
  const { mark, order: { name, to: { time } } } = context;
  const exact = marks === "regular" && time !== undefined && { time };
  return mark ? [restoreLine({ ...context, ...exact }, { of: BACKUP_SOURCE, as: name })] : [];
}

/**
 * A filled segment builds each page from its base and its log. The source's last record is read too.
 */
function readEvents(
  bounds: BackupBounds,
  { mark, order, parts }: RestoreContext,
  state: GlobalState,
): TraceEvent[] {
  const writers = writersOf(bounds).filter((role) => !state.local(role).matches("closed"));
  const records = writers.flatMap((role) => state.part(role, ownRecords));
  const { vdl, pgcl } = state.local(writers.at(-1)!).context;
  return writtenSegments(bounds).flatMap(({ segment, pg }): TraceEvent[] => {
    const { collected, coldLog } = state.local(restoredSegment(segment)).context;
    const base = parts
      .flatMap((part) =>
        "spans" in part && part.pg === pg && part.upto <= collected ? part.spans : []
      );
    const own = records.filter((record) => record.pg === pg);
    const held = own.filter(({ lsn }) => isInRuns([...base, ...coldLog], lsn));
    const restored = [...new Set([{ pg }, ...own].map(pageOfRecord))].map((page): TraceEvent => {
      const lsn = held.findLast((record) => pageOfRecord(record) === page)?.lsn ?? NO_LSN;
      return { kind: "read", page, at: mark!.lsn, lsn, volume: order.name };
    });
    const page = pageOfRecord(own.find(({ lsn }) => lsn === pgcl[pg]) ?? { pg });
    return pgcl[pg] > vdl
      ? restored
      : [...restored, { kind: "read", page, at: vdl, lsn: pgcl[pg] }];
  });
}

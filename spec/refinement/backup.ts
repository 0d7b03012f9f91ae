/**
 * The refinement mapping of a volume with backups on the storage machines.
 *
 * @module
 */
import { type GlobalState, type LocalState, memoizeRule } from "../../checker/mod.ts";
import { describeBounds, NO_LSN, pageOfRecord, type ProtocolStep } from "../../model/basics.ts";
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
  writtenSegments,
} from "../../model/mod.ts";
import type { BucketObjects } from "../../model/hosting/mod.ts";
import { ARCHIVER, BUCKET, CLONER, type RestoreContext } from "../../model/protocol/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { groupEvents, type ObservableSystem, type SystemKind } from "./observable_system.ts";
import {
  archiveLines,
  microsOf,
  restorableLines,
  restoreLine,
  snapshotLines,
} from "./steps/backup.ts";
import { linesOf, type RecordedVolume } from "./steps/mod.ts";
import { promisesOf, writeEventsOf } from "./storage_summary.ts";

/** The event kinds that the scopes of backups can produce. */
export const BACKUP_EVENT_KINDS: readonly EventKind[] = [
  ...["group", "write", "vdl", "commit-acked", "collect"] as const,
  ...["archive", "restorable", "snapshot", "restore", "read"] as const,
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
  latestBacktrack: () => undefined,
};

function observableBackup(
  name: string,
  bounds: BackupBounds,
  machines: BackupMachines,
): ObservableSystem {
  const timed = (event: TraceEvent): TraceEvent =>
    event.kind === "write" && event.commit
      ? { ...event, time: microsOf(timeOfCommit(bounds, event.lsn)!) }
      : event;
  const history = memoizeRule((state) => historyOf(state).map(timed));
  const linesOfStep = (step: ProtocolStep, after: GlobalState): TraceEvent[] => {
    if (step.sent.some(({ type }) => type === "provision")) return restoreEvents(step.after);
    if (step.sent.some(({ type }) => type === "forked")) return readEvents(bounds, after);
    return linesOf(step, RECORDED);
  };
  const { retention, mostManifests } = bounds.backup;
  return {
    ...backupSystem(name, bounds, machines),
    size: `${describeBounds(bounds)}; cold logs; commits 1000 apart, kept for ${retention}; ` +
      `${mostManifests} manifests in a generation; ${
        bounds.hasSnapshot ? 1 : "no"
      } snapshot; 1 restore`,
    eventKinds: BACKUP_EVENT_KINDS,
    header: [{ kind: "initial", lsn: NO_LSN }, ...groupEvents(writerConfig(bounds).groups)],
    eventsOf: (transition) =>
      protocolStepsOf(transition).flatMap((step) => linesOfStep(step, transition.after))
        .filter(({ kind }) => BACKUP_EVENT_KINDS.includes(kind as EventKind)).map(timed),
    summary: (state) => ({
      history: () => history(state),
      blocks: (seg, volume) => seg === "" || volume !== "" ? [] : collectEvents(state, seg),
      past: (_, volume) =>
        volume === ""
          ? [...state.part(BUCKET, archiveEvents), ...state.part(ARCHIVER, windowEvents)]
          : [],
    }),
  };
}

/** The events that lead to a state. A restored volume is never written to. */
function historyOf(state: GlobalState): TraceEvent[] {
  return [
    ...state.part("writer", writerEvents),
    ...state.part(ARCHIVER, snapshotEvents),
    ...state.part(CLONER, restoreEvents),
  ];
}

const writerEvents = (writer: LocalState): TraceEvent[] =>
  writer.matches("closed") ? [] : [...writeEventsOf(writer.context.log), ...promisesOf(writer)];

const snapshotEvents = ({ context }: LocalState): TraceEvent[] => snapshotLines(context);

function restoreEvents({ context }: LocalState): TraceEvent[] {
  const { mark, order }: RestoreContext = context;
  return mark ? [restoreLine(context, { of: BACKUP_SOURCE, as: order.name })] : [];
}

function collectEvents(state: GlobalState, seg: string): TraceEvent[] {
  const { collected: upto } = state.local(seg).context;
  return upto > NO_LSN ? [{ kind: "collect", seg, upto }] : [];
}

const archiveEvents = ({ context }: LocalState): TraceEvent[] =>
  Object.values(context.objects as BucketObjects)
    .flatMap((object) => "part" in object ? archiveLines(object.part) : []);

/** A state does not show how far earlier windows have reached back, so it allows for the widest. */
function windowEvents({ context }: LocalState): TraceEvent[] {
  return context.published
    ? [{ kind: "restorable", earliest: 0n }, ...restorableLines(context)]
    : [];
}

/** A group has one page, which a filled segment has up to its SCL. The source's pages are read too. */
function readEvents(bounds: BackupBounds, state: GlobalState): TraceEvent[] {
  const { mark, order }: RestoreContext = state.local(CLONER).context;
  const { vdl, pgcl } = state.local("writer").context;
  return writtenSegments(bounds).flatMap(({ segment, pg }): TraceEvent[] => {
    const read = { kind: "read", page: pageOfRecord({ pg }) } as const;
    const { scl: lsn } = state.local(restoredSegment(segment)).context;
    const ofSource = pgcl[pg] <= vdl ? [{ ...read, at: vdl, lsn: pgcl[pg] }] : [];
    return [{ ...read, at: mark!.lsn, lsn, volume: order.name }, ...ofSource];
  });
}

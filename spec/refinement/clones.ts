/**
 * The refinement mapping of a family of volumes. A read has the page that the node's disk would
 * serve, if it obeys its layers.
 *
 * @module
 */
import { type GlobalState, type Transition } from "../../model/checker/mod.ts";
import {
  isBlockReply,
  NO_LSN,
  type PageId,
  pageLsn,
  type ProtocolStep,
  type RedoRecord,
  type StoredLayers,
  type VolumeId,
  type WriterContext,
} from "../../model/basics.ts";
import {
  actorsOfVolume,
  type CloneBounds,
  type CloneContext,
  type CloneMachines,
  cloneMachines,
  cloneSystem,
  describeCloneBounds,
  FAMILY_LAYERS,
  neededLog,
  protocolStepsOf,
} from "../../model/mod.ts";
import { blockIn, blockServed, type PageRows } from "../../model/simulation/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import type { ObservableSystem, SystemKind } from "./observable_system.ts";
import { layersLines, type PagesIn } from "./steps/mod.ts";
import { writeLine } from "./steps/writer.ts";

/** Builds the systems of a family of volumes. */
export const cloneKind: SystemKind<CloneBounds, CloneMachines> = {
  kind: "clones",
  machinesFor: cloneMachines,
  system: observableFamily,
};

const EVENT_KINDS = "clone-limit write vdl read clone page free usage delete-volume backtrack end"
  .split(" ") as EventKind[];

function observableFamily(
  name: string,
  bounds: CloneBounds,
  machines: CloneMachines,
): ObservableSystem {
  return {
    ...cloneSystem(name, bounds, machines),
    size: describeCloneBounds(bounds),
    eventKinds: EVENT_KINDS,
    header: [
      { kind: "clone-limit", clones: bounds.limit },
      { kind: "initial", lsn: NO_LSN, volume: Object.keys(bounds.volumes)[0]! },
    ],
    eventsOf: (transition) =>
      protocolStepsOf(transition).flatMap((step) => stepEvents(bounds, step, transition)),
  };
}

const volumeOf = (actor: string): VolumeId => actor.split("/")[0]!;

const ownRecords = ({ log, start }: WriterContext): RedoRecord[] => log.slice(start.records.length);

/** Only the first writer of a volume writes, and its segment has each record that it names. */
function rowsIn(state: GlobalState, page: PageId): PageRows {
  return (segment) =>
    ownRecords(state.local(actorsOfVolume(volumeOf(segment)).writers[0]).context)
      .filter((record) => record.page === page).map(({ lsn }) => lsn);
}

function pagesIn({ volumes }: CloneBounds, state: GlobalState): PagesIn {
  const pages = [...new Set(Object.values(volumes).flatMap(({ workload }) => workload.flat()))];
  return (_, version) =>
    pages.map((page) => ({ page, lsn: pageLsn(blockIn(version, rowsIn(state, page))) }));
}

function cloneEvents({ order, point }: CloneContext): TraceEvent[] {
  return point ? [{ kind: "clone", of: order.source, as: order.name, at: point.at }] : [];
}

/** What a writer writes and announces in a step. A mini-transaction is named by its first LSN. */
function writerEvents(volume: VolumeId, now: WriterContext, old: WriterContext): TraceEvent[] {
  const written = now.log.slice(old.log.length);
  const events: TraceEvent[] = [
    ...written.map((record) => writeLine(record, `m${written[0]!.lsn}`)),
    ...now.vdl > old.vdl ? [{ kind: "vdl", lsn: now.vdl } as const] : [],
  ];
  return events.map((event) => ({ ...event, volume }));
}

function stepEvents(bounds: CloneBounds, step: ProtocolStep, { after }: Transition): TraceEvent[] {
  const { machine, event, sent: [reply] } = step;
  const volume = volumeOf(step.actor);
  if (machine === "layers") return layersLines(step, pagesIn(bounds, after));
  if (event.type === "pinned") return cloneEvents(step.after.context);
  if (event.type === "backtrack") return [{ kind: "backtrack", actual: event.target, volume }];
  if (event.type === "delete") return [{ kind: "delete-volume", name: volume }];
  if (event.type === "allocate" || event.type === "ack") {
    return writerEvents(volume, step.after.context, step.before.context);
  }
  if (event.type !== "serve" || reply === undefined || !isBlockReply(reply)) return [];
  const { page, at, spans } = reply;
  const stored: StoredLayers = after.local(FAMILY_LAYERS).context;
  const order = { ...stored, log: neededLog(stored) };
  const block = blockServed(order, { segment: step.actor, spans: spans! }, rowsIn(after, page));
  return [{ kind: "read", page, at, lsn: pageLsn(block), volume }];
}

/**
 * The events of a step of the storage model: the recorder's lines for the steps of its actors, and
 * the lines of a scope's environment, which has faults and may have a cluster of instances.
 *
 * @module
 */
import { type LocalState, memoizeByName } from "../../model/checker/mod.ts";
import {
  type Bounds,
  FIRST_EPOCH,
  NO_LSN,
  pageOfRecord,
  type ProtocolStep,
  type WriterContext,
} from "../../model/basics.ts";
import {
  membershipEpochOf,
  membershipIn,
  placementOf,
  protocolStepsOf,
  readingWriter,
  recoveryIn,
} from "../../model/mod.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { clusterEvents, firstReaderEvents, instanceNameOf, takeoverEvents } from "./cluster.ts";
import { lastRecovery } from "./finished_recoveries.ts";
import { SCOPE_DISKS, type StorageStep } from "./observable_system.ts";
import {
  cacheAfterRecoveryEvents,
  cacheReadEvents,
  evictionEvents,
  readViewEvents,
  receivedPage,
  valueOfBlock,
} from "./reads.ts";
import { replicaEvents } from "./replica.ts";
import { hasBeenMember } from "./steps/membership.ts";
import { survivingScl } from "./steps/segment.ts";
import { linesOf, type RecordedVolume, rewindEpoch } from "./steps/mod.ts";
import { changingGroup, creationEvents } from "./volume.ts";
import { readPointEvents } from "./writer.ts";

/** The events of a step, in the order in which they become true. */
export function storageEvents(step: StorageStep): TraceEvent[] {
  const volume = recordedVolume(step);
  const steps = protocolStepsOf(step);
  const lines = steps.flatMap((one) => [
    ...linesOf(one, volume).map((line) => step.system.bounds.reads ? withValue(line, one) : line),
    ...one.machine === "replica" && !one.isQuery ? replicaEvents(step, one) : [],
  ]);
  const mayMoveReadPoint = step.move.label.action === "announce" ||
    steps.some(({ machine, isQuery }) => machine === "writer" && !isQuery);
  const events = withEnvironment(step, lines);
  // The writer's points advance before it acknowledges commits.
  return [
    ...events.filter(({ kind }) => kind !== "commit-acked"),
    ...mayMoveReadPoint ? readPointEvents(step, lines) : [],
    ...events.filter(({ kind }) => kind === "commit-acked"),
  ].map((line) => withoutConstants(line, step.system.bounds));
}

function recordedVolume({ system, before, after }: StorageStep): RecordedVolume {
  const successor = () => instanceNameOf(system, before, "newWriter");
  return {
    get placement() {
      return placementOf(system.locations);
    },
    disks: SCOPE_DISKS,
    groupOf: () => changingGroup(system)!,
    instanceOf(actor) {
      if (actor === "reader") return readingWriter(before, system.bounds);
      if (actor === "writer") return instanceNameOf(system, before, actor);
      return actor === "recovery" || actor === "newWriter" ? successor() : actor;
    },
    instanceIn: successor,
    lastRecovery: () => lastRecovery(system, before),
    latestBacktrack: () => after.part("volume", rewindEpoch),
  };
}

/** Adds to a `write` line what a read of its version must find, if the writer has the whole log. */
function withValue(line: TraceEvent, step: ProtocolStep): TraceEvent {
  if (line.kind !== "write") return line;
  const { log }: WriterContext = step.after.context;
  const group = log.filter(({ pg, lsn }) => pg === line.pg && lsn <= line.lsn);
  if (!group.every(({ prev }, nth) => prev === (group[nth - 1]?.lsn ?? NO_LSN))) return line;
  const block = group.filter((record) => pageOfRecord(record) === line.page).map(({ lsn }) => lsn);
  return { ...line, value: valueOfBlock(block) };
}

const hasJoined = memoizeByName((segment) => ({ context }: LocalState) =>
  hasBeenMember(segment, context)
);

/**
 * Leaves out the fields that say nothing in a scope: an epoch that never changes, and the author of
 * a line, because a writer is deposed in the step in which its successor opens.
 */
function withoutConstants(line: TraceEvent, { recovery, membership }: Bounds): TraceEvent {
  const shown: Record<string, unknown> = {};
  // The grammar requires the epoch of a `truncate` line.
  const needsVepoch = recovery !== undefined || line.kind === "truncate";
  for (const field in line) {
    if (field === "by" || field === "vepoch" && !needsVepoch || field === "mepoch" && !membership) {
      continue;
    }
    shown[field] = line[field as keyof TraceEvent];
  }
  return shown as unknown as TraceEvent;
}

/** Adds the lines that no machine of the volume writes. */
function withEnvironment(step: StorageStep, lines: readonly TraceEvent[]): readonly TraceEvent[] {
  const { label } = step.move;
  switch (label.action) {
    case "create":
      return [...creationEvents(step), ...lines, ...firstReaderEvents(step)];
    case "loseAz":
    case "regainAz":
      return [{ kind: label.action === "loseAz" ? "az-down" : "az-up", az: label.az }, ...lines];
    case "crash":
      return [{ kind: "crash", node: label.segment }, ...lines];
    case "restart":
      return [
        { kind: "restart", node: label.segment },
        ...lines,
        ...sclAtRestart(step, label.segment),
      ];
    case "destroy":
      return label.segments.flatMap((node) => [
        { kind: "crash", node },
        ...isSpare(step, node) ? [] : [{ kind: "disk-loss", node } as const],
      ]);
    case "discard":
      return isSpare(step, label.segment) ? [] : lines;
    case "recover":
      return withInstances(step, label.step, lines);
    case "cluster":
      return clusterEvents(step, label);
    case "view":
      return readViewEvents(step);
    case "serve":
      return lines.map((line) =>
        line.kind === "read" ? { ...line, ...receivedPage(step, label.page) } : line
      );
    case "look":
      return cacheReadEvents(step, label.page);
    case "evict":
      return evictionEvents(step, label.page);
    case "replica":
      return label.step === "crash" ? [{ kind: "crash", node: label.replica }] : lines;
    default:
      return lines;
  }
}

/** A spare that has never joined the group is no segment of the trace. */
function isSpare({ system, before }: StorageStep, segment: string): boolean {
  return system.bounds.membership !== undefined && !before.part("membership", hasJoined(segment));
}

/** A segment that is back states its SCL, so that the crash leaves no doubt about the SCL. */
function sclAtRestart({ system, after }: StorageStep, seg: string): TraceEvent[] {
  const lsn = survivingScl(after.local(seg).context, lastRecovery(system, after));
  return lsn > NO_LSN ? [{ kind: "scl", seg, lsn }] : [];
}

/** Adds the crashes, restarts and promotions of instances to the lines of a recovery. */
function withInstances(
  step: StorageStep,
  did: string,
  lines: readonly TraceEvent[],
): readonly TraceEvent[] {
  const { system, before } = step;
  if (did !== "crash" && did !== "open" && did !== "start") return lines;
  const node = instanceNameOf(system, before, "newWriter");
  if (did === "crash") return [{ kind: "crash", node }];
  if (did === "open") return withTakeover(step, node, lines);
  // In a cluster, earlier events show the loss of the writer and the return of an instance.
  if (system.bounds.cluster) return lines;
  if (recoveryIn(before).lastEpochAsked > FIRST_EPOCH) return [{ kind: "restart", node }, ...lines];
  const dies = system.bounds.recovery!.writer === "dead";
  return dies ? [{ kind: "crash", node: "writer" }, ...lines] : lines;
}

/**
 * Puts the caches and the promotion before the new writer's `open` line. The monitor compares the
 * responders of a recovery with the current members, so they are left out if the members have changed
 * since the recovery's last request.
 */
function withTakeover(
  step: StorageStep,
  instance: string,
  lines: readonly TraceEvent[],
): TraceEvent[] {
  const { system: { bounds }, after } = step;
  const isOutdated = bounds.membership &&
    after.part("recovery", membershipEpochOf) < membershipIn(after).epoch;
  const caches = [
    ...cacheAfterRecoveryEvents(step, instance),
    ...lines.filter(({ kind }) => kind === "cache"),
  ];
  return lines.flatMap((line): TraceEvent[] => {
    if (line.kind === "open") return [...caches, ...takeoverEvents(step, line)];
    if (line.kind !== "recovery" || !isOutdated) return line.kind === "cache" ? [] : [line];
    const { responders: _, ...others } = line;
    return [others];
  });
}

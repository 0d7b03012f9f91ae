/**
 * Records a simulated cluster as a trace: the lines that each actor would write about its own
 * steps.
 *
 * @module
 */
import type { ActorStep } from "../../checker/mod.ts";
import {
  type Block,
  durableRecords,
  FIRST_EPOCH,
  groupFor,
  type Lsn,
  type MembershipContext,
  NO_LSN,
  pageLsn,
  type RecoveryContext,
  type RedoRecord,
  type SegmentContext,
  type WriterContext,
} from "../../model/basics.ts";
import type { ReplicaContext, VolumeContext } from "../../model/mod.ts";
import {
  type ClusterEvent,
  type ClusterObserver,
  instanceOf,
  placement,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import { type EventKind, type TraceEvent, VERSION } from "../../traces/mod.ts";
import { writeEvent } from "../refinement/storage_summary.ts";

const KINDS = `write store gossip baseline ack scl pgcl vcl vdl coalesce stage collect
  commit-requested commit-acked volume-epoch membership-epoch truncate start recovery open discard
  backtrack clone delete-volume read replica-vdl crash restart az-down az-up disk-loss`;

/** The lines that the trace of a simulated cluster begins with. */
export const HEADER: readonly TraceEvent[] = [
  {
    kind: "trace",
    version: VERSION,
    clock: "order",
    system: "the simulated cluster",
    profile: "aurora",
  },
  { kind: "declares", kinds: KINDS.split(/\s+/) as EventKind[] },
];

/** The fields of inter-actor messages that are copied into trace lines. */
interface Message {
  readonly type: string;
  readonly from: string;
  readonly epoch?: number;
  readonly membership?: number;
  readonly record: RedoRecord;
  readonly segment: string;
  readonly pg: string;
  readonly page: string;
  readonly at: Lsn;
  readonly lsn: Lsn;
  readonly scl: Lsn;
  readonly block: Block;
}

/** A step of an actor, with the actor's context before (`old`) and after (`now`) the step. */
interface Step<Context> {
  readonly actor: string;
  readonly event: Message;
  readonly old: Context;
  readonly now: Context;
  readonly sent: readonly Message[];
}

/** Turns what happens in a cluster into trace events. */
export class Recorder implements ClusterObserver {
  readonly #write: (event: TraceEvent) => void;
  /** For each volume, the epoch of the last backtrack that was recorded. */
  readonly #rewound = new WeakMap<SimulatedVolume, number>();
  /**
   * The read point and page LSN of each page that a replica fetched. The replica keeps only the
   * point.
   */
  readonly #fetched = new Map<string, Map<string, { at: Lsn; lsn: Lsn }>>();

  constructor(write: (event: TraceEvent) => void) {
    this.#write = write;
    HEADER.forEach(write);
  }

  onEvent(event: ClusterEvent): void {
    if (event.type === "kill") this.#fetched.delete(event.instance);
    linesOf(event).forEach(this.#write);
  }

  onStep(volume: SimulatedVolume, { actor, machine, event, before, after, sent }: ActorStep): void {
    const step = { actor, event, old: before.context, now: after.context, sent } as unknown as Step<
      never
    >;
    for (const line of this.#linesOf(machine, step, volume)) {
      this.#write({ ...line, volume: volume.name });
    }
  }

  #linesOf(machine: string, step: Step<never>, volume: SimulatedVolume): Iterable<TraceEvent> {
    switch (machine) {
      case "segment":
        return segmentLines(step, volume);
      case "writer":
        return writerLines(step);
      case "membership":
        return membershipLines(step, volume);
      case "recovery":
        return this.#recoveryLines(step, volume);
      case "replica":
        return this.#replicaLines(step);
      default:
        return metadataLines(step);
    }
  }

  *#recoveryLines(
    { actor, event, now }: Step<RecoveryContext>,
    volume: SimulatedVolume,
  ): Iterable<TraceEvent> {
    if (event.type !== "open") return;
    const { epoch: vepoch, recovered: { responders, vcl, vdl }, order: { rewind } } = now;
    const range = now.sentTruncations.at(-1)!.ranges.at(-1)!;
    const by = instanceOf(actor);
    for (const pg of volume.groups) {
      const mepoch = now.members[pg]?.membership ?? FIRST_EPOCH;
      yield { kind: "membership-epoch", pg, mepoch, instance: by };
    }
    yield { kind: "recovery", vepoch, responders: Object.keys(responders), vcl, vdl, ...range, by };
    // A backtrack ends with the first recovery that opens after it, unless a later one has begun.
    const latest = volume.context<VolumeContext>("volume").rewind?.epoch;
    if (!rewind || rewind.epoch !== latest || this.#rewound.get(volume) === latest) return;
    this.#rewound.set(volume, latest);
    yield { kind: "backtrack", target: rewind.target, actual: vdl };
  }

  *#replicaLines(
    { actor: instance, event, now, sent }: Step<ReplicaContext>,
  ): Iterable<TraceEvent> {
    const { type, page } = event;
    if (type === "attach") {
      this.#fetched.set(instance, new Map());
      yield { kind: "open", instance, role: "replica", vepoch: now.epoch };
    }
    if (type === "attach" || type === "learn") {
      yield { kind: "replica-vdl", instance, lsn: now.vdl };
    }
    const fetched = this.#fetched.get(instance);
    if (type === "answer") fetched!.set(page, { at: event.at, lsn: pageLsn(event.block) });
    if (type !== "read") return;
    const { lsn: noted } = sent[0]!;
    const { at, lsn } = fetched!.get(page)!;
    yield { kind: "read", page, instance, at: now.vdl, lsn: noted === at ? lsn : noted };
  }
}

function linesOf(event: ClusterEvent): TraceEvent[] {
  switch (event.type) {
    case "crash":
    case "restart":
      return [{ kind: event.type, node: event.node }];
    case "destroy":
      return [{ kind: "crash", node: event.node }, { kind: "disk-loss", node: event.node }];
    case "loseAz":
    case "regainAz":
      return [{ kind: event.type === "loseAz" ? "az-down" : "az-up", az: event.az }];
    case "kill":
      return [{ kind: "crash", node: event.instance, volume: event.volume.name }];
    case "delete":
      return [{ kind: "delete-volume", name: event.volume.name }];
    case "create":
      return creationLines(event.volume);
  }
}

function creationLines({ name: volume, origin, options }: SimulatedVolume): TraceEvent[] {
  return [
    origin === undefined
      ? { kind: "initial", lsn: NO_LSN, volume }
      : { kind: "clone", of: origin.source.name, as: volume, at: origin.request["at"] as Lsn },
    { kind: "lal", records: options.lal, volume },
    ...Object.entries(options.groups).flatMap(([pg, group]): TraceEvent[] => [
      { kind: "membership-epoch", pg, mepoch: FIRST_EPOCH, volume },
      { kind: "group", pg, ...group, volume },
    ]),
  ];
}

function* metadataLines({ event: { type }, now }: Step<VolumeContext>): Iterable<TraceEvent> {
  if (type !== "raiseEpoch" && type !== "backtrack") return;
  yield { kind: "start", op: type === "backtrack" ? type : "recovery" };
  yield { kind: "volume-epoch", vepoch: now.epoch, instance: `w${now.epoch}` };
}

/**
 * The lines of a membership step. A new segment's epoch is recorded after the `group` line, because
 * a trace may not name a segment earlier.
 */
function* membershipLines(
  { actor: pg, old, now }: Step<MembershipContext>,
  volume: SimulatedVolume,
): Iterable<TraceEvent> {
  if (now.configuration === old.configuration) return;
  if (now.epoch !== old.epoch) yield { kind: "membership-epoch", pg, mepoch: now.epoch };
  const group = groupFor(now.configuration, placement);
  yield { kind: "group", pg, ...group };
  for (const { segment: seg } of group.members) {
    if (old.configuration.memberships.some((members) => members[seg])) continue;
    const { membership: mepoch } = volume.context<SegmentContext>(seg);
    yield { kind: "membership-epoch", pg, mepoch, seg };
  }
}

function* writerLines({ actor: by, event, old, now }: Step<WriterContext>): Iterable<TraceEvent> {
  const vepoch = now.start.epoch;
  if (event.type === "learn") {
    yield { kind: "membership-epoch", pg: event.pg, mepoch: event.membership!, instance: by };
  }
  if (event.type === "open") return yield { kind: "open", instance: by, role: "writer", vepoch };
  const mtr = event.type === "allocate" || event.type === "undo"
    ? now.log.slice(old.log.length)
    : [];
  for (const record of mtr) {
    if (record.commits) yield { kind: "commit-requested", txn: record.commits };
    yield { ...writeEvent(record, `m${mtr[0]!.lsn}`), vepoch, by } as TraceEvent;
  }
  if (event.type === "ack") {
    const { segment: seg, lsn, scl, membership: mepoch = FIRST_EPOCH } = event;
    yield { kind: "ack", seg, lsn, scl, vepoch, mepoch, by };
  }
  for (const [pg, lsn] of Object.entries(now.pgcl)) {
    if (lsn !== old.pgcl[pg]) yield { kind: "pgcl", pg, lsn, by };
  }
  if (now.vcl !== old.vcl) yield { kind: "vcl", lsn: now.vcl, by };
  if (now.vdl !== old.vdl) yield { kind: "vdl", lsn: now.vdl, by };
  for (const txn of now.acknowledged.slice(old.acknowledged.length)) {
    yield { kind: "commit-acked", txn, by };
  }
}

function* segmentLines(step: Step<SegmentContext>, volume: SimulatedVolume): Iterable<TraceEvent> {
  const { actor: seg, event, old, now, sent } = step;
  const { type, from } = event;
  if (type === "destroy") return;
  if (type === "discard") return yield { kind: "discard", seg };
  if (now.epoch !== old.epoch) yield { kind: "volume-epoch", vepoch: now.epoch, seg };
  const pg = volume.segments.get(seg)!;
  if (now.membership !== old.membership && hasBeenMember(seg, volume.context(pg))) {
    yield { kind: "membership-epoch", pg, mepoch: now.membership, seg };
  }
  if (type === "inherit") return;
  if (type === "serve") {
    const { page, at, epoch: vepoch } = event;
    yield {
      kind: "read",
      page,
      at,
      lsn: pageLsn(sent[0]!.block),
      seg,
      instance: from,
      vepoch: vepoch!,
    };
  }
  for (const { lsn } of type === "persist" ? old.incoming : []) {
    yield { kind: "store", seg, lsn, vepoch: old.sender!, mepoch: now.membership };
  }
  if (type === "truncate") yield* truncationLines(step);
  else if (now.hotLog !== old.hotLog || now.collected !== old.collected) yield* logLines(step);
  // A segment does not report its SCL until it knows the annulled ranges of its epoch.
  if (now.scl !== old.scl && now.epoch === now.truncationEpoch) {
    yield { kind: "scl", seg, lsn: now.scl };
  }
  if (type === "coalesce") yield { kind: "coalesce", seg, lsn: now.applied.at(-1)! };
  if (type === "stage") yield { kind: "stage", seg, upto: now.staged };
}

function hasBeenMember(segment: string, { past, configuration }: MembershipContext): boolean {
  return [configuration, ...past].some(({ memberships }) =>
    memberships.some((one) => one[segment])
  );
}

/** The lines for a segment storing a record, fetching a baseline, or collecting garbage. */
function* logLines({ actor: seg, event, old, now }: Step<SegmentContext>): Iterable<TraceEvent> {
  const { type, from, record, epoch: vepoch, membership: mepoch = FIRST_EPOCH } = event;
  if (type === "hydrate") yield { kind: "baseline", seg, from, upto: now.collected, mepoch };
  else if (now.collected !== old.collected) yield { kind: "collect", seg, upto: now.collected };
  if (record === undefined || !durableRecords(now).some(({ lsn }) => lsn === record.lsn)) return;
  const { lsn } = record;
  yield type === "gossip"
    ? { kind: "gossip", seg, from, lsn, mepoch }
    : { kind: "store", seg, lsn, vepoch: vepoch!, mepoch };
}

/** The `truncate` lines for the annulled ranges that a segment has just learned. */
function* truncationLines({ actor: seg, old, now }: Step<SegmentContext>): Iterable<TraceEvent> {
  const known = new Set(old.annulled.map(({ from, to }) => `${from} ${to}`));
  for (const range of now.annulled) {
    const isLast = range === now.annulled.at(-1) && now.truncationEpoch !== old.truncationEpoch;
    if (!isLast && known.has(`${range.from} ${range.to}`)) continue;
    yield { kind: "truncate", seg, vepoch: now.truncationEpoch, ...range };
  }
}

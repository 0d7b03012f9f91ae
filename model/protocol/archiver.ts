/**
 * The archiver of a volume: its continuous backup. It takes the marks of the volume in batches, pulls
 * the log between them from any segment that has it, and writes that to a bucket. A mark is durable and
 * ends a mini-transaction, so no backup has a record that a recovery could annul.
 *
 * In Aurora every segment stages its own log (S17 §3.3, step 6). One archiver for each volume is a choice
 * of the model, and so is that it needs cold logs. `archive.ts` describes the objects.
 *
 * @module
 */
import { assign, not, setup } from "xstate";
import {
  endOf,
  isIn,
  type Manifest,
  type ObjectKey,
  type Part,
  type Period,
  periodOf,
  type Restorable,
  type StoredPart,
  type Time,
  type TimedMark,
  withPeriod,
} from "./archive.ts";
import { BACKUP as meta, emit, emitAll, guardsSay, ignoring } from "./chart.ts";
import { knownEpoch, knownGroup, type KnownMembers, type VolumeGroups } from "./configuration.ts";
import {
  type ArchiverEvent,
  BUCKET,
  CLIENT,
  type Emitted,
  type MembersReply,
  membersRequests,
  type MessageOf,
  type PartRequest,
  VOLUME,
} from "./messages.ts";
import { NO_LSN, omit } from "./terms.ts";

/** The limits of a volume's backups. Unit of times: that of the marks. */
export interface BackupLimits {
  /** How far the restorable times reach back from the latest. */
  readonly retention: number;
  /** How long objects outlast their restorable times, for the restores that have begun. */
  readonly grace: number;
  /** The most marks that wait for the bucket, and so hold back garbage collection. */
  readonly mostMarks: number;
  /** The most manifests in a generation, all of which a restore may have to read. */
  readonly mostManifests: number;
}

/** The archiver machine of a volume. */
export const archiver = (config: VolumeGroups & BackupLimits) =>
  rules(config).createMachine({
    id: "archiver",
    initial: "idle",
    context: {
      life: "",
      attempt: 0,
      members: {},
      turn: 0,
      heldSince: 0,
      batch: [],
      parts: [],
      closed: [],
      snapshots: {},
    },
    tags: "poll",
    on: {
      ...ignoring("part stored probe timeout"),
      mount: { actions: "takeLife" },
      poll: { actions: ["requestBacklog", "sendRestorable"] },
      learn: { guard: "isNewMembership", actions: "learnMembership" },
      backlog: {
        description: "too many wait: record a gap",
        guard: "isTooLong",
        target: ".idle",
        actions: ["giveUpMarks", "requestBacklog"],
        meta,
      },
      snapshot: { guard: "canName", actions: "addSnapshot" },
      deleteSnapshot: { actions: "dropSnapshot" },
      removed: { actions: "forgetGeneration" },
    },
    states: {
      idle: {
        description: "Waits for marks.",
        on: {
          backlog: [
            {
              description: "no history to continue",
              guard: "needsBase",
              target: "copying",
              actions: "beginBase",
              meta,
            },
            {
              description: "new marks",
              guard: "hasNewMarks",
              target: "copying",
              actions: "beginBatch",
              meta,
            },
          ],
        },
      },
      copying: {
        description: "Copies a base, or the log up to the last mark.",
        initial: "choosing",
        on: {
          stored: { guard: "isNextPart", target: ".choosing", actions: "notePart" },
        },
        always: {
          description: "all parts are stored",
          guard: "hasAllParts",
          target: "publishing",
          actions: ["countAttempt", "putManifest"],
          meta,
        },
        states: {
          choosing: {
            always: { guard: not("hasAllParts"), target: "fetching", actions: "requestPart" },
          },
          fetching: {
            tags: "probe",
            on: {
              part: {
                guard: "isNextPart",
                target: "storing",
                actions: ["countAttempt", "putPart"],
              },
              probe: { actions: ["turnToNextMember", "requestPart", "requestMembers"] },
            },
          },
          storing: { tags: "timeout", on: { timeout: "choosing" } },
        },
      },
      publishing: {
        description: "Writes the manifest.",
        tags: "timeout",
        on: {
          timeout: { actions: ["countAttempt", "putManifest"] },
          stored: {
            description: "the marks can be restored; delete what has expired",
            guard: "isManifestOfBatch",
            target: "idle",
            actions: ["noteGeneration", "notePublished", "sendRestorable", "removeExpired"],
            meta,
          },
        },
      },
    },
    meta: guardsSay({
      isNewMembership: "Only a newer membership replaces the known one (a choice of the model).",
      isTooLong:
        "A bucket that is down must not fill the disks, so its backlog is given up (a choice of the model).",
      canName:
        "A snapshot names a state that is in the bucket (User Guide: Overview of backing up).",
      needsBase:
        "The log continues a generation only if its first mark descends from the last that was archived (a choice of the model).",
      hasNewMarks: "A batch has a mark that is not archived yet (a choice of the model).",
      isNextPart: "The parts of a batch leave out no page and no record (derived from S17 §3.3).",
      hasAllParts:
        "A time is restorable only once every group's log up to it is in the bucket (User Guide: LatestRestorableTime).",
      isManifestOfBatch:
        "A late answer of the bucket says nothing of this batch (a choice of the model).",
    }),
  });

/** The state of an archiver. */
export interface ArchiverContext {
  /** The parts of the next key. */
  readonly life: string;
  readonly attempt: number;
  /** The group members that the archiver has learned, and whose turn it is to be asked. */
  readonly members: KnownMembers;
  readonly turn: number;
  /** The volume must hold the log of its marks from this time on. */
  readonly heldSince: Time;
  /** The marks that are being archived, as in their manifest, and the parts that are stored so far. */
  readonly batch: readonly TimedMark[];
  readonly parts: readonly StoredPart[];
  /** The last manifest that the bucket has confirmed. */
  readonly published?: Restorable & { readonly key: ObjectKey; readonly latest: TimedMark };
  /** The generation of that manifest: the times of its keys begin at `from`. */
  readonly generation?: {
    readonly from: Time;
    readonly base: TimedMark;
    readonly manifests: number;
  };
  /** The times of the keys of each earlier generation that is not deleted yet. */
  readonly closed: readonly Period[];
  /** The snapshots that the next manifest lists. */
  readonly snapshots: Restorable["snapshots"];
}

type Step = { readonly context: ArchiverContext; readonly event: ArchiverEvent };

/** The marks of a backlog that the archiver has not let go. A late message has older ones too. */
function heldMarks({ context, event }: Step): TimedMark[] {
  return (event as MessageOf<"backlog">).marks.filter(({ time }) => time >= context.heldSince);
}

/** The request for the next part of the batch. Undefined if the batch is complete. */
export function nextRequest({ batch, parts }: ArchiverContext, groups: readonly string[]) {
  return groups.flatMap((pg): PartRequest[] => {
    const upto = endOf(batch.at(-1)!, pg);
    const last = parts.findLast((part) => part.pg === pg);
    if (batch.length > 1) {
      const after = last && "run" in last ? last.run.last : endOf(batch[0]!, pg);
      return after === upto ? [] : [{ type: "tellRun", pg, after, upto }];
    }
    const first = last && "chunk" in last ? last.chunk.end : 0;
    return upto === NO_LSN || first === undefined ? [] : [{ type: "tellChunk", pg, upto, first }];
  })[0];
}

function answers(part: Part, request: PartRequest | undefined): boolean {
  if (part.pg !== request?.pg) return false;
  return request.type === "tellRun"
    ? "run" in part && part.run.prev === request.after && part.run.last <= request.upto
    : "chunk" in part && part.upto === request.upto && part.chunk.first === request.first;
}

const keyOf = (kind: ObjectKey["kind"], { batch, attempt, life }: ArchiverContext): ObjectKey => (
  { kind, time: batch[0]!.time, attempt, life }
);

function rules(config: VolumeGroups & BackupLimits) {
  const groups = Object.keys(config.groups);
  const isFull = ({ generation }: ArchiverContext, latest: TimedMark) =>
    generation!.manifests >= config.mostManifests ||
    latest.lsn !== generation!.base.lsn && latest.time - generation!.base.time >= config.retention;
  /** The mark at which a new generation must begin, if one must. */
  const markOfBase = (step: Step) => {
    const [first, next] = heldMarks(step);
    if (first === undefined || first.time !== step.context.published?.latest.time) return first;
    if (next?.isTarget) return next;
    return isFull(step.context, first) ? first : undefined;
  };
  return setup({
    types: { context: {} as ArchiverContext, events: {} as ArchiverEvent, emitted: {} as Emitted },
    guards: {
      isNewMembership: ({ context, event }) =>
        event.type === "learn" && event.membership > knownEpoch(context.members, event.pg),
      isTooLong: (step) => heldMarks(step).length > config.mostMarks,
      canName: ({ context: { published, snapshots }, event }) =>
        event.type === "snapshot" && published !== undefined &&
        !Object.hasOwn(snapshots, event.name),
      needsBase: (step) => markOfBase(step) !== undefined,
      hasNewMarks: (step) => heldMarks(step).length > 1,
      // A part of an abandoned batch has the key of another generation, which may be deleted earlier.
      isNextPart: ({ context, event }) =>
        "part" in event && answers(event.part, nextRequest(context, groups)) &&
        (event.type === "part" || event.key.time === context.batch[0]!.time),
      hasAllParts: ({ context }) => nextRequest(context, groups) === undefined,
      isManifestOfBatch: ({ context: { batch }, event }) =>
        "manifest" in event && event.key.time === batch[0]!.time &&
        event.manifest.marks.at(-1)!.time === batch.at(-1)!.time,
    },
    actions: {
      takeLife: assign(({ event }) => event.type === "mount" ? { life: event.disk } : {}),
      learnMembership: assign(({ context: { members }, event }) => {
        const { pg, membership, configuration } = event as MembersReply;
        return { members: { ...members, [pg]: { membership, configuration } } };
      }),
      requestMembers: emitAll(() => membersRequests(config.groups)),
      requestBacklog: emit(({ context }) => (
        { type: "tellBacklog", since: context.heldSince, address: [VOLUME] }
      )),
      giveUpMarks: assign((step) => ({ heldSince: heldMarks(step).at(-1)!.time })),
      beginBase: assign((step) => ({ batch: [markOfBase(step)!], parts: [] })),
      beginBatch: assign((step) => {
        const marks = heldMarks(step);
        const end = marks.findIndex(({ isTarget }, nth) => isTarget && nth > 0);
        return { batch: end < 0 ? marks : marks.slice(0, end), parts: [] };
      }),
      turnToNextMember: assign(({ context }) => ({ turn: context.turn + 1 })),
      requestPart: emit(({ context }) => {
        const request = nextRequest(context, groups)!;
        const { members } = knownGroup(config, context.members, request.pg);
        return { ...request, address: [members[context.turn % members.length]!.segment] };
      }),
      countAttempt: assign(({ context }) => ({ attempt: context.attempt + 1 })),
      putPart: emit(({ context, event }) => {
        const { part } = event as MessageOf<"part">;
        return { type: "put", key: keyOf("part", context), part, address: [BUCKET] };
      }),
      notePart: assign(({ context: { parts }, event }) =>
        event.type === "stored" && "part" in event
          ? { parts: [...parts, { ...event.part, key: event.key }] }
          : {}
      ),
      putManifest: emit(({ context, context: { batch, parts, published, snapshots } }) => {
        const periods = withPeriod(published?.periods ?? [], periodOf(batch), config.retention);
        const link = batch.length > 1 && { previous: published!.key };
        const manifest: Manifest = { marks: batch, parts, ...link, periods, snapshots };
        return { type: "put", key: keyOf("manifest", context), manifest, address: [BUCKET] };
      }),
      noteGeneration: assign(({ context: { batch, generation, closed } }) => {
        if (batch.length > 1) {
          return { generation: { ...generation!, manifests: generation!.manifests + 1 } };
        }
        const base = batch[0]!;
        const ended = { from: generation?.from ?? 0, to: base.time - 1 };
        return { generation: { from: base.time, base, manifests: 1 }, closed: [...closed, ended] };
      }),
      notePublished: assign(({ event }) => {
        if (!("manifest" in event)) return {};
        const { key, manifest: { marks, periods, snapshots } } = event;
        const latest = marks.at(-1)!;
        return {
          published: { key, latest, periods, snapshots },
          heldSince: latest.time,
          parts: [],
        };
      }),
      sendRestorable: emitAll(({ context: { published } }) => {
        if (published === undefined) return [];
        const { periods, snapshots } = published;
        return [{ type: "restorable", periods, snapshots, address: [CLIENT] }];
      }),
      // Only what the bucket has confirmed counts, because a restore goes by the last manifest there.
      removeExpired: emitAll(({ context: { closed, published, snapshots } }) => {
        const kept = [...Object.values(snapshots), ...Object.values(published!.snapshots)];
        return closed.filter(({ to }) => to < published!.periods[0]!.from - config.grace)
          .filter((period) => !kept.some(({ time }) => isIn(period, time)))
          .map((period) => ({ type: "remove", period, address: [BUCKET] }));
      }),
      forgetGeneration: assign(({ context: { closed }, event }) =>
        event.type === "removed"
          ? { closed: closed.filter(({ from }) => from !== event.period.from) }
          : {}
      ),
      addSnapshot: assign(({ context: { snapshots, published }, event }) =>
        event.type === "snapshot"
          ? { snapshots: { ...snapshots, [event.name]: published!.latest } }
          : {}
      ),
      dropSnapshot: assign(({ context: { snapshots }, event }) =>
        event.type === "deleteSnapshot" ? { snapshots: omit(snapshots, event.name) } : {}
      ),
    },
  });
}

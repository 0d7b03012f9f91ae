/**
 * The archiver of a volume: its continuous backup. It takes the marks of the volume in batches, pulls
 * the log between them from any segment that has it, and writes that to a bucket. A mark is durable and
 * ends a mini-transaction, so no backup has a record that a recovery could annul.
 *
 * An *audit* lists the bucket. It shows which objects are lost, and whether a copy of the archiver writes
 * there too. An archiver that starts writes a *claim* between two audits, so of two archivers at least
 * one sees the other, and leaves. That needs no conditional writes, which object stores have got wrong.
 *
 * In Aurora every segment stages its own log (S17 §3.3, step 6). One archiver for each volume is a choice
 * of the model, and so is that it needs cold logs. `archive.ts` describes the objects.
 *
 * @module
 */
import { and, not, or, setup } from "xstate";
import {
  answers,
  type ArchiverContext,
  type ArchiverStep,
  areSameSnapshots,
  attemptsToRead,
  auditedGenerations,
  type BackupLimits,
  batchOf,
  expiredIn,
  generationsWith,
  heldMarks,
  keyOf,
  lostIn,
  manifestOf,
  nextRequest,
  runWith,
  send,
  update,
  withLosses,
} from "./archiver_state.ts";
import { BACKUP as meta, guardsSay, ignoring } from "./chart.ts";
import { knownEpoch, knownGroup, type VolumeGroups } from "./configuration.ts";
import {
  type ArchiverEvent,
  BUCKET,
  CLIENT,
  type Emitted,
  HOST,
  type MembersReply,
  membersRequests,
  type MessageOf,
  VOLUME,
} from "./messages.ts";
import { omit } from "./terms.ts";
import { PRECISION, timeOf } from "./wall_clock.ts";

const LEAVING = [
  { guard: and(["isThisListing", "hasRival"]), target: "left", actions: "leaveToRival" },
  { guard: and(["isThisListing", "isGone"]), target: "left", actions: "leaveAsGone" },
] as const;

/** The marks that wait are given up, and the backup has a gap. */
const GIVING_UP = {
  guard: or(["isTooLong", "isOvertaken"]),
  target: "idle",
  actions: ["giveUpMarks", "requestBacklog"],
} as const;

const PUBLISHED = ["noteGeneration", "notePublished", "sendRestorable"] as const;

/** The archiver machine of a volume. */
export const archiver = (config: VolumeGroups & BackupLimits) =>
  rules(config).createMachine({
    id: "archiver",
    initial: "unmounted",
    context: {
      term: 0,
      life: "",
      attempt: 0,
      lives: {},
      members: {},
      turn: 0,
      heldSince: 0,
      generations: [],
      snapshots: {},
      audited: { upto: 0, snapshots: {} },
      isAuditDue: false,
    },
    tags: "poll",
    on: {
      ...ignoring("part stored listed probe timeout"),
      mount: { target: ".surveying", actions: ["takeLife", "beginTerm"] },
      retire: { target: ".surveying", actions: ["noteDeletion", "beginTerm"] },
      poll: { actions: ["requestBacklog", "sendRestorable"] },
      audit: { actions: "wantAudit" },
      learn: { guard: "isNewMembership", actions: "learnMembership" },
      backlog: { guard: "isTooLong", actions: ["giveUpMarks", "requestBacklog"] },
      snapshot: { guard: "canName", actions: "addSnapshot" },
      deleteSnapshot: { actions: "dropSnapshot" },
      removed: { actions: "forgetGeneration" },
    },
    states: {
      unmounted: {},
      surveying: {
        description: "Has started, and audits the bucket before it writes.",
        tags: "timeout",
        entry: ["forgetBatch", "requestListing"],
        on: {
          timeout: { actions: "requestListing" },
          listed: [...LEAVING, { guard: "isThisListing", target: "claiming" }],
        },
      },
      claiming: {
        description: "Writes its claim to the backup.",
        tags: "timeout",
        entry: ["countAttempt", "putClaim"],
        on: {
          timeout: { target: "claiming", reenter: true },
          stored: { guard: "isThisClaim", target: "auditing" },
        },
      },
      auditing: {
        description: "Lists the bucket.",
        tags: "timeout",
        entry: ["forgetBatch", "beginAudit", "requestListing"],
        on: {
          timeout: { actions: "requestListing" },
          listed: [...LEAVING, {
            description: "note losses; expire",
            guard: "isThisListing",
            target: "idle",
            actions: [
              "confirmClaim",
              "noteLosses",
              "confirmSnapshots",
              "sendRestorable",
              "removeExpired",
            ],
            meta,
          }],
        },
      },
      idle: {
        description: "Waits for marks.",
        entry: "forgetBatch",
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
              guard: and(["hasNewMarks", or(["isAuditDue", "isBatchDue"])]),
              target: "copying",
              actions: "beginBatch",
              meta,
            },
            { guard: "isAuditDue", target: "auditing" },
          ],
        },
        always: [
          { guard: "isObsolete", target: "left", actions: "removeAll" },
          {
            guard: or(["hasOtherSnapshots", and(["isDeleted", "isAuditDue", "hasTimes"])]),
            target: "copying",
            actions: "beginEmptyBatch",
          },
          { guard: and(["isDeleted", "isAuditDue"]), target: "auditing" },
        ],
      },
      copying: {
        description: "Copies a base or a log.",
        initial: "choosing",
        on: {
          backlog: GIVING_UP,
          stored: {
            guard: and(["isOfBatch", "isNextPart"]),
            target: ".choosing",
            actions: "notePart",
          },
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
          backlog: GIVING_UP,
          timeout: { actions: ["countAttempt", "putManifest"] },
          stored: [
            {
              description: "an audit is due",
              guard: and(["isOfBatch", "isManifest", or(["isAuditDue", "changesSnapshots"])]),
              target: "auditing",
              actions: PUBLISHED,
              meta,
            },
            {
              description: "the marks can be restored",
              guard: and(["isOfBatch", "isManifest"]),
              target: "idle",
              actions: PUBLISHED,
              meta,
            },
          ],
        },
      },
      left: { description: "Writes to this backup no more." },
    },
    meta: guardsSay({
      isThisListing:
        "A listing from before the last write says nothing of that write (a choice of the model).",
      hasRival:
        "A backup has one owner: an archiver leaves if it sees an object of its term, or a later one, that it has not written (a choice of the model).",
      isGone:
        "A backup that has lost its claim and its data may only be out of sight, so it is not continued (a choice of the model).",
      isThisClaim: "A claim counts once the bucket has it (a choice of the model).",
      isNewMembership: "Only a newer membership replaces the known one (a choice of the model).",
      isTooLong:
        "A bucket that is down must not fill the disks, so its backlog is given up (a choice of the model).",
      isOvertaken:
        "The volume may have let a log go at the late request of an earlier archiver (a choice of the model).",
      canName:
        "A snapshot names a state that is in the bucket (User Guide: Overview of backing up).",
      needsBase:
        "The log continues a generation only if that is whole, and the first mark descends from its last (a choice of the model).",
      hasNewMarks: "A batch has a mark that is not archived yet (a choice of the model).",
      isBatchDue:
        "A change is archived at once, and the times of an idle volume ever more rarely (a choice of the model).",
      isAuditDue:
        "The operator, or the host's timer, has asked for an audit (a choice of the model).",
      hasOtherSnapshots: "Only a manifest adds or deletes a snapshot (a choice of the model).",
      changesSnapshots:
        "A snapshot is confirmed only once an audit has read its objects (a choice of the model).",
      isDeleted: "The backup of a deleted volume gets no marks (User Guide: Retaining backups).",
      hasTimes: "The times of a deleted volume expire one by one (User Guide: Retaining backups).",
      isObsolete:
        "The backup of a deleted volume ends with its last time and its last snapshot (User Guide: Retaining backups).",
      isOfBatch: "A late answer of the bucket says nothing of this batch (a choice of the model).",
      isNextPart:
        "The parts of a batch leave out no page and no record, and are of one branch of the log (derived from S17 §3.3).",
      hasAllParts:
        "A time is restorable only once every group's log up to it is in the bucket (User Guide: LatestRestorableTime).",
      isManifest: "Only its manifest completes a batch (a choice of the model).",
    }),
  });

/** The mark at which a new generation must begin, if one must. */
function markOfBase(step: ArchiverStep, { mostManifests, retention }: BackupLimits) {
  const [first, next] = heldMarks(step);
  if (first === undefined || first.uptime !== step.context.published?.latest.uptime) return first;
  if (next?.isTarget) return next;
  const { base, manifests, loss } = step.context.generations.at(-1)!;
  const isOld = first.lsn !== base.lsn && first.uptime - base.uptime >= retention;
  return loss || isOld || manifests >= mostManifests ? first : undefined;
}

const listedIn = (event: ArchiverEvent) => (event as MessageOf<"listed">).runs;

const clockIn = (event: ArchiverEvent) => (event as MessageOf<"backlog">).clock;

function rules(config: VolumeGroups & BackupLimits) {
  const groups = Object.keys(config.groups);
  return setup({
    types: { context: {} as ArchiverContext, events: {} as ArchiverEvent, emitted: {} as Emitted },
    guards: {
      isThisListing: ({ context: { term, attempt }, event }) =>
        event.type === "listed" && event.term === term && event.attempt === attempt,
      hasRival: ({ context: { claim, lives }, event }) =>
        listedIn(event).some(({ term, life, attempts }) =>
          term >= (claim?.term ?? 0) && attempts.to > (lives[life] ?? 0)
        ),
      isGone: (step) =>
        auditedGenerations(step, config.grace).some(({ loss }) => loss) &&
        !runWith(listedIn(step.event), step.context.claim!),
      isThisClaim: ({ context, event }) =>
        event.type === "stored" && event.key.kind === "claim" && event.key.term === context.term,
      isNewMembership: ({ context, event }) =>
        event.type === "learn" && event.membership > knownEpoch(context.members, event.pg),
      isTooLong: (step) => heldMarks(step).length > config.mostMarks,
      isOvertaken: (step) => {
        const { batch, heldSince } = step.context;
        return (heldMarks(step)[0]?.uptime ?? 0) > Math.max(batch!.marks[0]!.uptime, heldSince);
      },
      canName: ({ context: { published, generations, snapshots }, event }) =>
        event.type === "snapshot" && (published?.latest.uptime ?? -1) >= (event.since ?? 0) &&
        !generations.at(-1)!.loss &&
        !Object.hasOwn(snapshots, event.name),
      needsBase: (step) => markOfBase(step, config) !== undefined,
      hasNewMarks: (step) => heldMarks(step).length > 1,
      isBatchDue: (step) => {
        const { latest, idleSince } = step.context.published!;
        const pause = Math.max(latest.uptime - idleSince, PRECISION);
        return clockIn(step.event).at(-1)!.from > latest.uptime ||
          heldMarks(step).some((one) =>
            one.lsn !== latest.lsn || one.uptime > latest.uptime + pause
          );
      },
      isAuditDue: ({ context }) => context.isAuditDue,
      hasOtherSnapshots: ({ context: { published, snapshots } }) =>
        published !== undefined && !areSameSnapshots(snapshots, published.snapshots),
      changesSnapshots: ({ context: { audited }, event }) =>
        "manifest" in event && !areSameSnapshots(event.manifest.snapshots, audited.snapshots),
      isDeleted: ({ context }) => context.deletedFor !== undefined,
      hasTimes: ({ context: { published } }) =>
        published!.earliest - config.grace <= published!.latest.uptime,
      isObsolete: ({ context }) =>
        context.deletedFor !== undefined &&
        expiredIn(context, config.grace).length === context.generations.length,
      isOfBatch: ({ context: { batch }, event }) =>
        event.type === "stored" && event.key.attempt >= batch!.firstAttempt,
      isNextPart: ({ context, event }) =>
        "part" in event && answers(event.part, nextRequest(context, groups)),
      hasAllParts: ({ context }) => nextRequest(context, groups) === undefined,
      isManifest: ({ event }) => "manifest" in event,
    },
    actions: { ...auditActions(config), ...batchActions(config), ...snapshotActions },
  });
}

const leaving = (why: MessageOf<"leaveBackup">["why"]) =>
  send(({ context: { audited } }) => [
    { type: "leaveBackup", why, snapshots: Object.keys(audited.snapshots), address: [HOST] },
  ]);

const auditActions = (config: BackupLimits) => ({
  takeLife: update(({ event }) => event.type === "mount" ? { life: event.disk } : {}),
  noteDeletion: update(({ context }) => ({ deletedFor: context.deletedFor ?? 0 })),
  beginTerm: update(({ context }) => ({ term: context.term + 1 })),
  putClaim: send(({ context }) => [
    { type: "put", key: keyOf("claim", context), address: [BUCKET] },
  ]),
  confirmClaim: update(({ context, context: { claim, term, life, attempt } }) => ({
    claim: claim?.term === term ? claim : keyOf("claim", context),
    lives: { [life]: attempt },
  })),
  leaveToRival: leaving("rival"),
  leaveAsGone: leaving("gone"),
  wantAudit: update(({ context: { deletedFor }, event }) => {
    const { waited = 0 } = event as MessageOf<"audit">;
    return { isAuditDue: true, ...deletedFor !== undefined && { deletedFor: deletedFor + waited } };
  }),
  beginAudit: update({ isAuditDue: false }),
  requestListing: send(({ context, context: { term, attempt } }) => [
    { type: "list", term, attempt, reads: attemptsToRead(context), address: [BUCKET] },
  ]),
  // An object that comes back is no loss any longer.
  noteLosses: update((step) => ({ generations: auditedGenerations(step, config.grace) })),
  // The last generation stays, because its last manifest lists the snapshots of all.
  removeExpired: send(({ context }) =>
    expiredIn(context, config.grace).filter((one) => one !== context.generations.at(-1))
      .map(({ attempts }) => ({ type: "remove", attempts, address: [BUCKET] }))
  ),
  removeAll: send(({ context }) => [
    { type: "remove", attempts: { from: 0, to: context.attempt }, address: [BUCKET] },
    { type: "exit", address: [HOST] },
  ]),
  forgetGeneration: update(({ context: { generations }, event }) => {
    const { attempts } = event as MessageOf<"removed">;
    return { generations: generations.filter((one) => one.attempts.from !== attempts.from) };
  }),
});

const snapshotActions = {
  addSnapshot: update(({ context: { snapshots, published }, event }) => {
    const { key, clock, latest } = published!;
    const { name } = event as MessageOf<"snapshot">;
    const snapshot = { key, lsn: latest.lsn, time: timeOf(clock, latest.uptime) };
    return { snapshots: { ...snapshots, [name]: snapshot } };
  }),
  dropSnapshot: update(({ context: { snapshots }, event }) =>
    event.type === "deleteSnapshot" ? { snapshots: omit(snapshots, event.name) } : {}
  ),
  confirmSnapshots: update(({ context, context: { snapshots, published } }) => ({
    snapshots: withLosses(snapshots, context),
    audited: {
      upto: published?.latest.uptime ?? 0,
      snapshots: withLosses(published?.snapshots ?? {}, context),
    },
  })),
  sendRestorable: send(({ context: { published, generations, audited } }) => {
    if (published === undefined) return [];
    const { periods, clock } = published;
    const restorable = { periods, clock, lost: lostIn(generations), snapshots: audited.snapshots };
    return [{ type: "restorable", restorable, audited: audited.upto, address: [CLIENT] }];
  }),
};

const batchActions = (config: VolumeGroups & BackupLimits) => ({
  learnMembership: update(({ context: { members }, event }) => {
    const { pg, membership, configuration } = event as MembersReply;
    return { members: { ...members, [pg]: { membership, configuration } } };
  }),
  requestMembers: send(() => membersRequests(config.groups)),
  requestBacklog: send(({ context }) => [
    { type: "tellBacklog", since: context.heldSince, address: [VOLUME] },
  ]),
  giveUpMarks: update((step) => ({ heldSince: heldMarks(step).at(-1)!.uptime })),
  beginBase: update((step) =>
    batchOf(step.context, { marks: [markOfBase(step, config)!], clock: clockIn(step.event) })
  ),
  beginBatch: update((step) => {
    const held = heldMarks(step);
    const end = held.findIndex(({ isTarget }, nth) => isTarget && nth > 0);
    const marks = end < 0 ? held : held.slice(0, end);
    const previous = step.context.published!.key;
    return batchOf(step.context, { marks, clock: clockIn(step.event), previous });
  }),
  beginEmptyBatch: update(({ context }) => {
    const { latest, clock, key } = context.published!;
    return batchOf(context, { marks: [latest], clock, previous: key });
  }),
  forgetBatch: update({ batch: undefined }),
  turnToNextMember: update(({ context }) => ({ turn: context.turn + 1 })),
  requestPart: send(({ context }) => {
    const request = nextRequest(context, Object.keys(config.groups))!;
    const { members } = knownGroup(config, context.members, request.pg);
    return [{ ...request, address: [members[context.turn % members.length]!.segment] }];
  }),
  countAttempt: update(({ context: { attempt, life, lives } }) => (
    { attempt: attempt + 1, lives: { ...lives, [life]: attempt + 1 } }
  )),
  putPart: send(({ context, event }) => {
    const { part } = event as MessageOf<"part">;
    return [{ type: "put", key: keyOf("part", context), part, address: [BUCKET] }];
  }),
  notePart: update(({ context: { batch }, event }) =>
    event.type === "stored" && "part" in event
      ? { batch: { ...batch!, parts: [...batch!.parts, { ...event.part, key: event.key }] } }
      : {}
  ),
  putManifest: send(({ context }) => {
    const manifest = manifestOf(context, config.retention);
    return [{ type: "put", key: keyOf("manifest", context), manifest, address: [BUCKET] }];
  }),
  noteGeneration: update(({ context, event }) => ({
    generations: generationsWith(context, (event as MessageOf<"stored">).key),
  })),
  notePublished: update(({ context: { published, heldSince }, event }) => {
    if (!("manifest" in event)) return {};
    const { key, manifest: { marks, earliest, periods, clock, snapshots } } = event;
    const latest = marks.at(-1)!;
    const idleSince = latest.lsn === published?.latest.lsn ? published.idleSince : latest.uptime;
    return {
      published: { key, latest, idleSince, earliest, periods, clock, snapshots },
      heldSince: Math.max(heldSince, latest.uptime),
    };
  }),
});

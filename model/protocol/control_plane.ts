/**
 * The control plane of a protection group: the failure detector, and the source of every change of
 * members. It knows only what messages tell it, so it may suspect a live segment, and notices a
 * dead one late. Source: S17 §2.2-2.3, S18 §4.1.
 *
 * @module
 */
import { and, assign, not, setup } from "xstate";
import {
  type Change,
  type ChangeRequest,
  type GroupStatus,
  keptBy,
  needsReplacement,
  planChange,
} from "./changes.ts";
import { emit, emitAll, guardsSay, ignoring } from "./chart.ts";
import { allMembers, groupOfMembership, isSameSet, segmentSet } from "./configuration.ts";
import { firstStatus, type MembershipConfig } from "./membership.ts";
import { type ControlPlaneEvent, type Emitted, HOST, senderOf } from "./messages.ts";
import { isMetBy } from "./quorum.ts";
import { type DiskId, type SegmentId, type SegmentSet, withNames, withoutNames } from "./terms.ts";

/** What a control plane does whether or not it suspects a segment. */
const LISTENING = {
  heartbeat: { actions: "noteAlive" },
  exit: { actions: "noteRetired" },
  diskLost: { guard: "hadDisk", target: "gathering", actions: "noteDiskLost" },
  status: { guard: "isNoOlderStatus", actions: ["greetNewcomers", "noteStatus"] },
} as const;

const CHANGE = {
  guard: and(["isAdopted", "isPossible"]),
  target: "replacing",
  actions: "requestSpares",
} as const;

const NEXT_ROUND = ["awaitAll", "probeSilent", "requestStatus"] as const;

/** The probes go on, because a drained member may wait long for a free node. */
const DRAIN = {
  guard: and(["isAdopted", "isUnchanging", "hasDrainedMember"]),
  target: "draining",
  actions: [...NEXT_ROUND, "requestSpareForDrained", "rotateDrained"],
} as const;

const PROPOSE = { target: "watching", actions: ["sendProposal", "endRound"] } as const;

/** The control plane machine of a group. */
export const controlPlane = (config: MembershipConfig) =>
  rules(config).createMachine({
    id: "controlPlane",
    initial: "waiting",
    context: {
      status: firstStatus(config),
      silent: {},
      lost: {},
      disks: {},
      drained: [],
      check: null,
    },
    on: {
      ...ignoring("raised heartbeat exit diskLost status change spares resend probe timeout"),
      // The last probes may be older than the outage, so the members are asked anew.
      checkGroup: { actions: ["beginCheck", "pingMembers"] },
      pong: [
        { guard: "completesCheck", actions: ["sendGroupIsUp", "endCheck"] },
        { actions: "notePong" },
      ],
      placed: { actions: "noteDisks" },
      drain: { guard: "isOtherDrain", actions: "noteDrained" },
    },
    states: {
      // A probe makes an empty segment, so the segments of a clone must have forked before.
      waiting: { on: { raised: { target: "watching", actions: NEXT_ROUND } } },
      watching: {
        tags: "probe",
        on: {
          ...LISTENING,
          change: CHANGE,
          probe: [
            { guard: "hasSilent", target: "suspecting", actions: "probeSilent" },
            DRAIN,
            { actions: NEXT_ROUND },
          ],
        },
      },
      suspecting: {
        tags: ["probe", "timeout"],
        on: {
          ...LISTENING,
          change: CHANGE,
          probe: { actions: ["probeSilent", "requestStatus"] },
          timeout: { target: "deciding", actions: "declareLost" },
        },
        always: { guard: not("hasSilent"), target: "watching" },
      },
      // A lost disk needs no timeout. Other answers to the same probes may report more such disks.
      gathering: { tags: "resend", on: { ...LISTENING, resend: "deciding" } },
      deciding: {
        always: [
          { guard: "needsReplacement", target: "replacing", actions: "requestSpares" },
          DRAIN,
          { target: "watching", actions: NEXT_ROUND },
        ],
      },
      // A lost member whose AZ has no free node must not keep a drained one waiting, or hide the
      // loss of another member.
      replacing: {
        tags: "timeout",
        on: {
          ...LISTENING,
          spares: PROPOSE,
          timeout: [
            DRAIN,
            { guard: "hasHopelessChange", target: "watching", actions: ["dropChange", "endRound"] },
            { target: "watching", actions: NEXT_ROUND },
          ],
        },
      },
      draining: { tags: "timeout", on: { ...LISTENING, spares: PROPOSE, timeout: "watching" } },
    },
    meta: guardsSay({
      hasSilent: "A segment that has missed a probe is suspected (derived from S18 §4.1).",
      completesCheck:
        "A group is up if a write quorum has answered since the watchdog asked (a choice of the model).",
      needsReplacement:
        "Lost members are replaced while a read quorum is left, unless a change under way replaces them (S17 §2.1, S18 §4.1).",
      hasHopelessChange:
        "A change that cannot finish is dropped even without spares, because it may block writes (derived from S18 §4.1).",
      hadDisk: "The loss of a disk is acted on once (a choice of the model).",
      isOtherDrain: "A repeated request to drain changes nothing (a choice of the model).",
      isUnchanging:
        "Drained members go one at a time, while no change is under way (a choice of the model).",
      hasDrainedMember: "A member on a drained node is replaced, though it lives (S17 §2.3).",
      isNoOlderStatus: "A late status does not replace a newer one (a choice of the model).",
      isAdopted:
        "An operator's change waits until the last one is adopted (a choice of the model).",
      isPossible: "A change must apply to the current members (a choice of the model).",
    }),
  });

/** The state of a control plane. */
export interface ControlPlaneContext {
  /** What the group's membership machine has said last. */
  readonly status: GroupStatus;
  /** The segments that have not answered the probes of this round. */
  readonly silent: SegmentSet;
  /** The segments that have not answered for a whole timeout, or have retired. */
  readonly lost: SegmentSet;
  /** The disk on which each segment was placed, or `null` once that disk is known to be lost. */
  readonly disks: Readonly<Record<SegmentId, DiskId | null>>;
  /** The segments that are to leave their nodes, in the order in which spares are asked for. */
  readonly drained: readonly SegmentId[];
  /** The watchdog that has asked whether the group is up, and the members that have answered since. */
  readonly check: { readonly askedBy: readonly string[]; readonly answered: SegmentSet } | null;
}

/** The change that replaces the lost members. */
const REPLACE_LOST: Change = { kind: "replace", suspects: [] };

function rules({ pg, placement, hasColdLog }: MembershipConfig) {
  const plan = ({ status, lost, change }: ChangeRequest) =>
    planChange({ status, lost, placement }, change);
  const probes = (
    { disks }: ControlPlaneContext,
    { epoch, configuration }: GroupStatus,
    segments: readonly SegmentId[],
  ) =>
    segments.filter((name) => disks[name]).map((name): Emitted => ({
      type: "probe",
      home: { name, pg, kind: placement[name]!.kind, ...hasColdLog && { hasColdLog } },
      disk: disks[name]!,
      since: epoch,
      members: allMembers(configuration),
      address: [name],
    }));
  /**
   * The memberships that remain once the changes that cannot finish are dropped. Undefined if there is
   * no such change, or if the old members have no write quorum, which only new segments restore.
   */
  const withoutHopeless = (context: ControlPlaneContext) => {
    const planned = plan({ ...context, change: REPLACE_LOST });
    const kept = planned?.to(planned.spares.map(() => null));
    const isFewer = kept !== undefined &&
      kept.length < context.status.configuration.memberships.length;
    return isFewer && !planned!.isRepair ? kept : undefined;
  };
  const isWriteQuorum = ({ configuration }: GroupStatus, segments: SegmentSet) =>
    configuration.memberships.every((membership) => {
      const { write, members } = groupOfMembership(membership, placement);
      return isMetBy(write, members, (segment) => segment in segments);
    });
  const sparesFor = ({ status, lost }: ControlPlaneContext, change: Change): Emitted => {
    const request = { status, lost, change };
    const planned = plan(request)!;
    const { spares } = planned;
    return { type: "requestSpares", pg, spares, kept: keptBy(planned), request, address: [HOST] };
  };
  return setup({
    types: {
      context: {} as ControlPlaneContext,
      events: {} as ControlPlaneEvent,
      emitted: {} as Emitted,
    },
    guards: {
      hasSilent: ({ context }) => Object.keys(context.silent).length > 0,
      completesCheck: ({ context: { status, check }, event }) =>
        check !== null &&
        isWriteQuorum(status, withNames(check.answered, ...senderOf(event))),
      needsReplacement: ({ context }) =>
        needsReplacement({ ...context, placement }) &&
        plan({ ...context, change: REPLACE_LOST }) !== undefined,
      hasHopelessChange: ({ context }) => withoutHopeless(context) !== undefined,
      isNoOlderStatus: ({ context: { status: known }, event }) =>
        event.type === "status" && progressOf(event.status) >= progressOf(known),
      hadDisk: ({ context, event }) => event.type === "diskLost" && !!context.disks[event.from],
      isOtherDrain: ({ context, event }) =>
        event.type === "drain" &&
        !isSameSet(segmentSet(event.segments), segmentSet(context.drained)),
      isUnchanging: ({ context }) => context.status.configuration.memberships.length === 1,
      hasDrainedMember: ({ context }) => {
        const change = replacementOfDrained(context);
        return change !== undefined && plan({ ...context, change })?.isRepair === false;
      },
      isAdopted: ({ context }) => context.status.proposal === null,
      isPossible: ({ context, event }) =>
        event.type === "change" && plan({ ...context, change: event.change }) !== undefined,
    },
    actions: {
      awaitAll: assign(({ context }) => ({ silent: watched(context.status) })),
      endRound: assign({ silent: {} }),
      probeSilent: emitAll(({ context }) =>
        probes(context, context.status, Object.keys(context.silent))
      ),
      beginCheck: assign(({ event }) => ({ check: { askedBy: senderOf(event), answered: {} } })),
      pingMembers: emit(({ context }) => (
        { type: "ping", address: Object.keys(allMembers(context.status.configuration)) }
      )),
      notePong: assign(({ context: { check }, event }) => ({
        check: check && { ...check, answered: withNames(check.answered, ...senderOf(event)) },
      })),
      sendGroupIsUp: emit(({ context }) => ({
        type: "groupIsUp",
        pg,
        address: context.check!.askedBy,
      })),
      endCheck: assign({ check: null }),
      requestStatus: emit({ type: "tellStatus", address: [pg] }),
      noteAlive: assign(({ context: { silent, lost }, event }) =>
        event.type === "heartbeat"
          ? { silent: withoutNames(silent, event.from), lost: withoutNames(lost, event.from) }
          : {}
      ),
      noteRetired: assign(({ context: { lost }, event }) =>
        event.type === "exit" ? { lost: withNames(lost, event.from) } : {}
      ),
      // A segment keeps its first disk, whatever the host says later.
      noteDisks: assign(({ context, event }) =>
        event.type === "placed" ? { disks: { ...event.disks, ...context.disks } } : {}
      ),
      noteDiskLost: assign(({ context: { disks, lost }, event }) =>
        event.type === "diskLost"
          ? { disks: { ...disks, [event.from]: null }, lost: withNames(lost, event.from) }
          : {}
      ),
      noteDrained: assign(({ event }) => event.type === "drain" ? { drained: event.segments } : {}),
      // A member whose AZ has no free node must not keep the others waiting.
      rotateDrained: assign(({ context: { drained } }) => ({
        drained: [...drained.slice(1), ...drained.slice(0, 1)],
      })),
      declareLost: assign(({ context: { silent, lost } }) => ({ lost: { ...lost, ...silent } })),
      greetNewcomers: emitAll(({ context, event }) => {
        if (event.type !== "status") return [];
        const known = watched(context.status);
        return probes(
          context,
          event.status,
          Object.keys(watched(event.status)).filter((one) => !known[one]),
        );
      }),
      noteStatus: assign(({ event }) => event.type === "status" ? { status: event.status } : {}),
      requestSpares: emit(({ context, event }) =>
        sparesFor(context, event.type === "change" ? event.change : REPLACE_LOST)
      ),
      // A host provides all spares of a request or none, so the lost members are left out.
      requestSpareForDrained: emit(({ context }) =>
        sparesFor({ ...context, lost: {} }, replacementOfDrained(context)!)
      ),
      dropChange: emit(({ context }) => (
        {
          type: "propose",
          seenEpoch: context.status.epoch,
          to: withoutHopeless(context)!,
          address: [pg],
        }
      )),
      sendProposal: emitAll(({ event }) => {
        if (event.type !== "spares") return [];
        const { to, isRepair = false } = plan(event.request)!;
        const seenEpoch = event.request.status.epoch;
        return [{ type: "propose", seenEpoch, to: to(event.newcomers), isRepair, address: [pg] }];
      }),
    },
  });
}

/** The change that replaces the first drained member, if there is one. */
function replacementOfDrained({ status, drained }: ControlPlaneContext): Change | undefined {
  const member = drained.find((one) => status.configuration.memberships[0]![one]);
  return member === undefined ? undefined : { kind: "replace", suspects: [member] };
}

/** The members of a group, and the segments that are proposed as members. */
function watched({ configuration, proposal }: GroupStatus): SegmentSet {
  return segmentSet(
    Object.keys({ ...allMembers(configuration), ...proposal && allMembers(proposal) }),
  );
}

/** Orders statuses: each epoch is first in effect alone, and then has a proposal. */
const progressOf = ({ epoch, proposal }: GroupStatus) => 2 * epoch + (proposal === null ? 0 : 1);

/**
 * The membership machine of a protection group. The machine replaces segments and removes an AZ
 * while writes continue, and rebuilds a write quorum from a read quorum after an AZ+1 failure.
 * Source: S18 §4.1, Figure 5. The hydration requirements and all repair rules are derived.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../bounded_system.ts";
import { FIRST_EPOCH, NO_LSN, type PgId, type SegmentId } from "../terms.ts";
import {
  areHydrated,
  isFencedAmong,
  isSpreadOver,
  isWritten,
  lacksOnlyFence,
  type MembershipContext,
  type MembershipEvent,
  type MembershipStage,
  newMembersOf,
  NO_RECOVERY,
  type Placement,
  proposalOf,
  segmentSet,
  stageOf,
  withEntry,
  withRequiredRecords,
} from "./membership_state.ts";

/** Proposes a membership transition. */
const PROPOSE = { guard: "isCurrentEpoch", actions: "propose" } as const;

/** Allows a storage node to discard the contents of a segment. */
const DISCARD = { discard: { guard: "isRepaired", actions: "sendDiscard" } } as const;

/** A segment has entered the epoch of the proposal. */
const ENTER = { entered: { guard: "isAwaited", actions: "noteEntered" } } as const;

/** The actions that put a proposed membership transition into effect. */
const ADOPT = ["noteRequiredRecords", "raiseEpoch", "adopt", "writeToEvery"] as const;

/** The membership machine of a group. */
export const membership = (config: MembershipConfig) =>
  rules(config).createMachine({
    id: "membership",
    initial: "stable",
    context: {
      epoch: FIRST_EPOCH,
      configuration: { memberships: [segmentSet(config.members)], writes: "every" },
      past: [],
      proposal: null,
      entered: {},
      recordsAtEntry: [],
      collectedAtEntry: NO_LSN,
      requiredLsns: [],
      requiredScl: NO_LSN,
      reports: {},
      knownRecovery: NO_RECOVERY,
      lastKnownRecovery: NO_RECOVERY,
    },
    on: {
      ...ignoring("suspect complete reverse giveUp takeBack repair entered discard tellFence"),
      tellEpoch: { guard: "isLatest", actions: "sendEpoch" },
      askForReport: { actions: "requestReport" },
      tellMembers: { actions: "sendMembers" },
      reported: { actions: "noteReport" },
    },
    states: {
      stable: {
        on: { ...ENTER, ...DISCARD, suspect: PROPOSE, giveUp: PROPOSE, repair: PROPOSE },
        always: [
          { guard: and(["isWritten", "toRepairing"]), target: "repairing", actions: ADOPT },
          { guard: and(["isWritten", "toJoint"]), target: "joint", actions: ADOPT },
          { guard: and(["isWritten", "toLeaving"]), target: "leaving", actions: ADOPT },
        ],
      },
      joint: {
        on: {
          ...ENTER,
          ...DISCARD,
          suspect: PROPOSE,
          complete: { ...PROPOSE, guard: and(["isCurrentEpoch", "isHydrated", "isFenced"]) },
          reverse: PROPOSE,
          repair: PROPOSE,
        },
        always: [
          { guard: and(["isWritten", "toRepairing"]), target: "repairing", actions: ADOPT },
          { guard: and(["isWritten", "toStable"]), target: "stable", actions: ADOPT },
          {
            guard: and(["isWritten", "toJointTwice"]),
            target: "jointTwice",
            actions: ADOPT,
          },
        ],
      },
      // After a second fault, the two pending changes give up to four memberships, all in effect.
      jointTwice: {
        on: {
          ...ENTER,
          complete: { ...PROPOSE, guard: and(["isCurrentEpoch", "isHydrated", "isFenced"]) },
          reverse: PROPOSE,
        },
        always: { guard: and(["isWritten", "toJoint"]), target: "joint", actions: ADOPT },
      },
      // No write quorum is left. Newcomers take the place of all segments that do not answer.
      repairing: {
        on: {
          ...ENTER,
          tellFence: { guard: "lacksOnlyFence", actions: "sendFence" },
          complete: { ...PROPOSE, guard: and(["isCurrentEpoch", "isHydrated", "isFenced"]) },
        },
        always: { guard: and(["isWritten", "toStable"]), target: "stable", actions: ADOPT },
      },
      // An AZ has been down for a long time, and the group is removing the AZ's segments.
      leaving: {
        on: {
          ...ENTER,
          complete: { ...PROPOSE, guard: and(["isCurrentEpoch", "isSpread", "isFenced"]) },
          reverse: PROPOSE,
        },
        always: [
          { guard: and(["isWritten", "toStable"]), target: "stable", actions: ADOPT },
          { guard: and(["isWritten", "toDegraded"]), target: "degraded", actions: ADOPT },
        ],
      },
      degraded: {
        on: { ...ENTER, takeBack: PROPOSE },
        always: {
          guard: and(["isWritten", "toReturning"]),
          target: "returning",
          actions: ADOPT,
        },
      },
      // The AZ is back, and its segments are being hydrated.
      returning: {
        on: {
          ...ENTER,
          complete: { ...PROPOSE, guard: and(["isCurrentEpoch", "isReturned", "isFenced"]) },
          reverse: PROPOSE,
        },
        always: [
          { guard: and(["isWritten", "toStable"]), target: "stable", actions: ADOPT },
          { guard: and(["isWritten", "toDegraded"]), target: "degraded", actions: ADOPT },
        ],
      },
    },
    meta: guardsSay({
      isCurrentEpoch:
        "A change must name the current epoch, or it could undo a later one (S18 §4.1).",
      isHydrated:
        "A newcomer must have every durable record, or a read quorum could miss one (derived from S18 §4.1).",
      isSpread:
        "Any two of the four remaining segments must together hold each record (derived from S18 §4.1).",
      isFenced:
        "The new members must reject older writers and annulled records (derived from S18 §2.4).",
      isReturned:
        "Segments that were away count again once they have caught up (derived from S18 §4.1).",
      isAwaited:
        "Each segment counts once, for the epoch that is proposed (a choice of the model).",
      isWritten:
        "A change holds once its epoch stops older writes: on a write quorum, or in a repair on a read quorum (derived from S18 §4.1).",
      lacksOnlyFence:
        "A repair passes the volume epoch on to a segment only after hydration (derived from S18 §2.4).",
      isRepaired:
        "No segment is discarded before the change ends: it may still be needed (S18 §4.1).",
      isLatest: "Only the current or the proposed epoch is sent (a choice of the model).",
      toStable: "The proposal leaves one full membership (a choice of the model).",
      toJoint: "The proposal leaves one replacement under way (a choice of the model).",
      toJointTwice: "The proposal leaves two replacements under way (a choice of the model).",
      toRepairing: "The proposal begins a repair (a choice of the model).",
      toLeaving: "The proposal begins to give up an AZ (a choice of the model).",
      toDegraded: "The proposal leaves the group without an AZ (a choice of the model).",
      toReturning: "The proposal begins to take an AZ back (a choice of the model).",
    }),
  });

/** The configuration of the membership of a group. */
export interface MembershipConfig {
  readonly pg: PgId;
  /** The members that a new group has. */
  readonly members: readonly SegmentId[];
  /** The placement of each current or potential member. */
  readonly placement: Placement;
}

function rules({ pg, members, placement }: MembershipConfig) {
  const isLeadingTo = ({ proposal }: MembershipContext, shape: MembershipStage) =>
    proposal !== null && stageOf(proposal, members.length) === shape;
  return setup({
    types: { context: {} as MembershipContext, events: {} as MembershipEvent },
    guards: {
      isCurrentEpoch: ({ context, event }) =>
        "seenEpoch" in event && event.seenEpoch === context.epoch,
      isHydrated: ({ context, event }) =>
        event.type === "complete" && areHydrated(event.to, context),
      isSpread: ({ context, event }) =>
        event.type === "complete" && isSpreadOver(event.to, context, placement),
      isFenced: ({ context, event }) =>
        event.type === "complete" && isFencedAmong(event.to, context, placement),
      isReturned: ({ context, event }) =>
        event.type === "complete" && areHydrated(event.to, context),
      isAwaited: ({ context: { proposal, entered }, event }) =>
        event.type === "entered" && event.membership === proposal?.epoch && !entered[event.from],
      isWritten: ({ context }) => isWritten(context, placement),
      lacksOnlyFence: ({ context, event }) =>
        event.type === "tellFence" && lacksOnlyFence(event.segment, context),
      isRepaired: ({ context: { configuration: { memberships }, proposal }, event }) =>
        event.type === "discard" && proposal === null &&
        memberships.length === 1 && !memberships[0]![event.segment],
      isLatest: ({ context: { epoch, proposal }, event }) =>
        event.type === "tellEpoch" && [epoch, proposal?.epoch].includes(event.membership),
      toStable: ({ context }) => isLeadingTo(context, "stable"),
      toJoint: ({ context }) => isLeadingTo(context, "joint"),
      toJointTwice: ({ context }) => isLeadingTo(context, "jointTwice"),
      toRepairing: ({ context }) => isLeadingTo(context, "repairing"),
      toLeaving: ({ context }) => isLeadingTo(context, "leaving"),
      toDegraded: ({ context }) => isLeadingTo(context, "degraded"),
      toReturning: ({ context }) => isLeadingTo(context, "returning"),
    },
    actions: {
      propose: assign(({ event }) => "seenEpoch" in event ? proposalOf(event) : {}),
      noteEntered: assign(({ context, event }) =>
        event.type === "entered" ? withEntry(context, event.from, event.report) : {}
      ),
      noteReport: assign(({ context: { reports }, event }) =>
        event.type === "reported" ? { reports: { ...reports, [event.from]: event.report } } : {}
      ),
      noteRequiredRecords: assign(({ context }) => withRequiredRecords(context)),
      raiseEpoch: assign(({ context: { proposal } }) => ({ epoch: proposal!.epoch })),
      adopt: assign(({ context: { configuration: { writes }, proposal } }) => ({
        configuration: {
          memberships: proposal!.to,
          writes,
          ...proposal!.isRepair && { isUnderRepair: true },
        },
        proposal: null,
        entered: {},
        recordsAtEntry: [],
        collectedAtEntry: NO_LSN,
        knownRecovery: NO_RECOVERY,
      })),
      sendEpoch: emit(({ event }) => ({ ...event, type: "enter" })),
      requestReport: emit({ type: "describe" }),
      sendFence: emit(({ context: { lastKnownRecovery: { epoch }, epoch: membership } }) => ({
        type: "fence",
        epoch,
        membership,
      })),
      sendDiscard: emit({ type: "discard" }),
      // Replies to a recovery, or to a writer whose membership epoch was rejected. Source: S18
      // §4.1.
      sendMembers: emit(({ context }) => ({
        type: "learn",
        pg,
        membership: context.epoch,
        configuration: context.configuration,
        newMembers: newMembersOf(context),
      })),
      writeToEvery: assign(({ context: { configuration } }) => ({
        configuration: { ...configuration, writes: "every" as const },
      })),
    },
  });
}

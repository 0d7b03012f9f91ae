/**
 * The membership machine of a protection group, which changes the members while writes continue.
 * Source: S18 §4.1, Figure 5. Every kind of change follows the one rule of `handover.ts`.
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "./chart.ts";
import { meets } from "./quorum.ts";
import type { SegmentReportReply } from "./segment_messages.ts";
import {
  type Epoch,
  FIRST_EPOCH,
  type PgId,
  type SegmentId,
  type SegmentSet,
  withNames,
} from "./terms.ts";
import {
  groupOfMembership,
  isSameSet,
  type Placement,
  type QuorumConfig,
  segmentSet,
} from "./configuration.ts";
import {
  isCaughtUp,
  isMadeUp,
  NOTHING_REQUIRED,
  type Requirement,
  withReport,
} from "./handover.ts";

/** Every change of members begins, ends or is reversed by this transition. */
const PROPOSE = {
  guard: and(["isCurrentEpoch", "isInEffect", "isMadeUp"]),
  target: "sealing",
  actions: ["noteProposal", "forgetReports"],
} as const;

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
      ...NO_REPORTS,
    },
    on: {
      ...ignoring("propose entered adopt reported"),
      tellEpoch: { guard: "isLatest", actions: "sendEpoch" },
      askForReport: { actions: "requestReport" },
      tellMembers: { actions: "sendMembers" },
      discard: { guard: "isRepaired", actions: "sendDiscard" },
    },
    states: {
      stable: { on: { propose: PROPOSE } },
      // The old members enter the next epoch, so that no request of an older epoch gets a quorum.
      sealing: {
        on: {
          entered: { guard: "isAwaited", actions: "noteEntered" },
          adopt: [
            {
              guard: and(["isSealed", "isOneMembership"]),
              target: "stable",
              actions: ["raiseEpoch", "adopt", "forgetReports"],
            },
            { guard: "isSealed", target: "joint", actions: ["raiseEpoch", "adopt"] },
          ],
        },
      },
      // Several memberships are in effect, and their segments catch up.
      joint: {
        on: {
          propose: PROPOSE,
          reported: [
            { guard: "isCaughtUp", actions: "noteCaughtUp" },
            { guard: "lacksOnlyFence", actions: "sendFence" },
          ],
        },
      },
    },
    meta: guardsSay({
      isCurrentEpoch:
        "A change must name the current epoch, or it could undo a later one (S18 §4.1).",
      isInEffect: "Only members that every current write must reach can take over (S18 §4.1).",
      isMadeUp:
        "New members take over once the caught-up segments make up for those that leave (derived from S18 §4.1).",
      isAwaited:
        "Each old member counts once, for the epoch that is proposed (a choice of the model).",
      isSealed:
        "A read quorum of the old members overlaps every write quorum, so it stops older requests and knows their results (derived from S18 §4.1).",
      isOneMembership: "The proposal leaves no change under way (a choice of the model).",
      isCaughtUp:
        "A segment needs the latest volume epoch, truncation and records of the old members (derived from S18 §4.1).",
      lacksOnlyFence:
        "A fenced segment takes no records from its peers, so the volume epoch is passed on last (derived from S18 §2.4).",
      isRepaired:
        "No segment is discarded before the change ends: it may still be needed (S18 §4.1).",
      isLatest: "Only the current or the proposed epoch is sent (a choice of the model).",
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

/** The state of the membership of a group. */
export interface MembershipContext {
  /** The membership epoch, incremented by each transition. */
  readonly epoch: Epoch;
  /** The configuration in effect. */
  readonly configuration: QuorumConfig;
  /** Earlier configurations, epoch by epoch from the first. */
  readonly past: readonly QuorumConfig[];
  /** The next epoch and its configuration, while the old members enter that epoch. */
  readonly proposal: { readonly epoch: Epoch; readonly configuration: QuorumConfig } | null;
  /** The old members that have entered the epoch of the last proposal. */
  readonly entered: SegmentSet;
  /** What the segments in `entered` had. */
  readonly required: Requirement;
  /** The segments that have reported to have everything that is required. */
  readonly caughtUp: SegmentSet;
}

/** The control plane's request for the next configuration. */
export interface ProposeEvent {
  readonly type: "propose";
  /** The latest membership epoch that the control plane knows. */
  readonly seenEpoch: Epoch;
  /** The memberships to put into effect. The first takes over as the old members. */
  readonly to: readonly SegmentSet[];
  /** True if the old members have no write quorum left. */
  readonly isRepair?: boolean;
}

/** The events of the membership of a group. */
export type MembershipEvent =
  | ProposeEvent
  | SegmentReportReply & { readonly from: SegmentId }
  | { readonly type: "discard"; readonly segment: SegmentId }
  | { readonly type: "tellEpoch"; readonly membership: Epoch }
  | { readonly type: "adopt" | "tellMembers" | "askForReport" };

const NO_REPORTS = { entered: {}, required: NOTHING_REQUIRED, caughtUp: {} };

const oldMembers = ({ configuration }: MembershipContext) => configuration.memberships[0]!;

function rules({ pg, placement }: MembershipConfig) {
  return setup({
    types: { context: {} as MembershipContext, events: {} as MembershipEvent },
    guards: {
      isCurrentEpoch: ({ context, event }) =>
        event.type === "propose" && event.seenEpoch === context.epoch,
      isInEffect: ({ context, event }) =>
        event.type === "propose" &&
        context.configuration.memberships.some((one) => isSameSet(one, event.to[0]!)),
      isMadeUp: ({ context, event }) =>
        event.type === "propose" &&
        isMadeUp(oldMembers(context), event.to[0]!, context.caughtUp, placement),
      isAwaited: ({ context, event }) =>
        event.type === "entered" && event.membership === context.proposal?.epoch &&
        event.from in oldMembers(context) && !context.entered[event.from],
      isSealed: ({ context }) => {
        const { read, members } = groupOfMembership(oldMembers(context), placement);
        return meets(read, Object.keys(context.entered), members);
      },
      isOneMembership: ({ context }) => context.proposal?.configuration.memberships.length === 1,
      isCaughtUp: ({ context, event }) =>
        event.type === "reported" && isCaughtUp(event.report, context.required),
      lacksOnlyFence: ({ context: { required }, event }) =>
        event.type === "reported" &&
        isCaughtUp({ ...event.report, epoch: required.epoch }, required),
      isRepaired: ({ context: { configuration: { memberships }, proposal }, event }) =>
        event.type === "discard" && proposal === null &&
        memberships.length === 1 && !memberships[0]![event.segment],
      isLatest: ({ context: { epoch, proposal }, event }) =>
        event.type === "tellEpoch" && [epoch, proposal?.epoch].includes(event.membership),
    },
    actions: {
      noteProposal: assign(({ event }) => {
        if (event.type !== "propose") return {};
        const repair = event.isRepair && { isUnderRepair: true as const };
        const configuration = { memberships: event.to, writes: "every" as const, ...repair };
        return { proposal: { epoch: event.seenEpoch + 1, configuration } };
      }),
      forgetReports: assign(NO_REPORTS),
      noteEntered: assign(({ context: { entered, required }, event }) =>
        event.type === "entered"
          ? {
            entered: withNames(entered, event.from),
            required: withReport(required, event.report),
          }
          : {}
      ),
      noteCaughtUp: assign(({ context, event }) =>
        event.type === "reported" ? { caughtUp: withNames(context.caughtUp, event.from) } : {}
      ),
      raiseEpoch: assign(({ context }) => ({ epoch: context.proposal!.epoch })),
      adopt: assign(({ context: { past, configuration, proposal } }) => ({
        past: [...past, configuration],
        configuration: proposal!.configuration,
        proposal: null,
      })),
      sendEpoch: emit(({ event }) => ({ ...event, type: "enter" })),
      requestReport: emit({ type: "describe" }),
      sendFence: emit(({ context: { required, epoch } }) => ({
        type: "fence",
        epoch: required.epoch,
        membership: epoch,
      })),
      sendDiscard: emit({ type: "discard" }),
      // Replies to a recovery, or to a writer whose membership epoch was rejected.
      sendMembers: emit(({ context: { epoch, configuration } }) => ({
        type: "learn",
        pg,
        membership: epoch,
        configuration,
      })),
    },
  });
}

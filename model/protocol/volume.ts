/**
 * The metadata service of a volume: its epoch, its backtrack window, and the fork points of the
 * clones that are being made. These outlive every writer. `backtrack.ts` has the states of an
 * available volume. Source: S17 §2.1-2.2, S18 §2.4.
 *
 * @module
 */
import { setup } from "xstate";
import { BACKLOG_GUARDS, backlogActions, backlogGuards } from "./backlog.ts";
import { backtrack, BACKTRACK_GUARDS, backtrackActions, backtrackGuards } from "./backtrack.ts";
import { guardsSay, ignoring } from "./chart.ts";
import { type GroupLayout, layoutOf, mapGroups } from "./layout.ts";
import {
  addressed,
  CLONER,
  controlPlaneAddress,
  type Emitted,
  FAILOVER_MONITOR,
  HOST,
  inVolume,
  type MessageOf,
  recoveryAddress,
  senderOf,
  type VolumeEvent,
  writerAddress,
} from "./messages.ts";
import type { Group } from "./quorum.ts";
import { FIRST_EPOCH, omit, withNames, withoutNames } from "./terms.ts";
import { endsAtMark, send, update, type VolumeContext } from "./volume_state.ts";

/** The volume machine. */
export const volume = rules().createMachine({
  id: "volume",
  initial: "absent",
  context: {
    groups: {},
    epoch: FIRST_EPOCH,
    marks: [],
    undoneMarks: [],
    pins: {},
    sessions: {},
    waitedTerms: 0,
  },
  on: ignoring(
    "create forked raiseEpoch opened locate backtrack mark tellMarks retain narrowWindow",
    "sealed tellBacklog pin held unpin delete exit resend probe lease",
  ),
  states: {
    absent: {
      on: {
        create: { target: "available", actions: "placeGroups" },
        forked: {
          target: "available",
          actions: ["takeForkPoint", "raiseEpoch", "launch", "sendEpoch", "announceEpoch"],
        },
      },
    },
    available: {
      ...backtrack,
      tags: "probe",
      on: {
        ...backtrack.on,
        raiseEpoch: [
          { guard: "hasSeenEpoch", actions: ["raiseEpoch", "launch", "sendEpoch"] },
          { actions: "repeatEpoch" },
        ],
        forked: { actions: "repeatEpoch" },
        opened: { guard: "isClone", actions: "tellCloner" },
        probe: { actions: ["announceEpoch", "sendPinned"] },
        locate: { actions: ["noteSession", "sendLocated"] },
        exit: { actions: "dropSession" },
        tellBacklog: { actions: ["dropArchived", "sendBacklog"] },
        pin: [{ guard: "isPinned", actions: "sendPinned" }, { actions: "requestHold" }],
        held: { guard: "isCurrentWriter", actions: ["notePin", "sendPinned"] },
        unpin: { actions: ["dropPin", "sendRelease"] },
        delete: { guard: "hasNoPins", target: "deleted", actions: "deprovision" },
      },
    },
    deleted: {},
  },
  meta: guardsSay({
    ...BACKTRACK_GUARDS,
    ...BACKLOG_GUARDS,
    hasSeenEpoch: "A request that arrives twice starts one recovery (a choice of the model).",
    isCurrentWriter:
      "Only the latest writer decides what is garbage-collected, so only its window and pins count (derived from S18 §3.4).",
    isClone: "A clone is complete once its first recovery has ended (a choice of the model).",
    isPinned: "A clone that asks again gets the same fork point (a choice of the model).",
    hasNoPins:
      "A volume keeps its log while a clone is being made from it (a choice of the model).",
  }),
});

function rules() {
  return setup({
    types: { context: {} as VolumeContext, events: {} as VolumeEvent, emitted: {} as Emitted },
    guards: {
      ...backtrackGuards,
      ...backlogGuards,
      hasSeenEpoch: ({ context: { epoch }, event }) =>
        event.type === "raiseEpoch" && (event.seenEpoch ?? epoch) === epoch,
      isCurrentWriter: ({ context: { epoch }, event }) =>
        event.type === "held"
          ? event.point.epoch === epoch
          : "epoch" in event && event.epoch === epoch,
      isClone: ({ context }) => context.source !== undefined,
      isPinned: ({ context, event }) => event.type === "pin" && event.clone in context.pins,
      hasNoPins: ({ context }) => Object.keys(context.pins).length === 0,
    },
    actions: {
      ...backtrackActions,
      ...backlogActions,
      placeGroups: update(({ event }) => {
        if (event.type !== "create") return {};
        const { plan, keepFrom } = event;
        return { groups: mapGroups(plan, layoutOf), ...keepFrom !== undefined && { keepFrom } };
      }),
      // A clone starts in the epoch of its source, and cannot go back below its fork point.
      takeForkPoint: update(({ event }) => {
        if (event.type !== "forked") return {};
        const { source, point: { groups, epoch, at, hasWindow } } = event;
        const layouts = Object.entries(groups).map(([pg, group]) => [pg, layoutOfGroup(group)]);
        const window = hasWindow && { keepFrom: at };
        return { source, groups: Object.fromEntries(layouts), epoch, ...window };
      }),
      raiseEpoch: update(({ context, event }) => {
        const promoted = event.type === "raiseEpoch" ? event.replica : undefined;
        return { epoch: context.epoch + 1, ...promoted !== context.promoted && { promoted } };
      }),
      // A second instance of an epoch would give out the same LSNs again, so only `start` is repeated.
      launch: send(({ context: { epoch, promoted, rewind } }) => [{
        type: "launch",
        epoch,
        ...promoted && { replica: promoted },
        ...rewind?.epoch === epoch && { isBacktrack: true },
        address: [HOST],
      }]),
      sendEpoch: send(({ context }) => epochMessages(context)),
      repeatEpoch: send(({ context }) => epochMessages(context)),
      announceEpoch: send(({ context: { epoch, groups } }) => {
        const address = [FAILOVER_MONITOR, ...Object.keys(groups).map(controlPlaneAddress)];
        return [{ type: "raised", epoch, address }];
      }),
      tellCloner: send(() => [{ type: "opened", address: [CLONER] }]),
      noteSession: update(({ context, event }) => ({
        sessions: withNames(context.sessions, ...senderOf(event)),
      })),
      dropSession: update(({ context, event }) => ({
        sessions: withoutNames(context.sessions, ...senderOf(event)),
      })),
      sendLocated: send(({ context: { epoch }, event }) => {
        const { term } = event as MessageOf<"locate">;
        return [{ type: "located", epoch, term, address: senderOf(event) }];
      }),
      requestHold: send(({ context, event }) => {
        const pin = event as MessageOf<"pin">;
        const ends = endsAtMark(context, pin.at);
        return [{ ...pin, type: "hold", ...ends, address: [writerAddress(context.epoch)] }];
      }),
      notePin: update(({ context: { pins }, event }) =>
        event.type === "held" ? { pins: { [event.clone]: event.point, ...pins } } : {}
      ),
      // Pins are sent again and again, because a clone that no longer needs its pin answers `unpin`.
      sendPinned: send(({ context }) =>
        Object.entries(context.pins)
          .map(([clone, point]) => ({ type: "pinned", point, address: [inVolume(clone, CLONER)] }))
      ),
      dropPin: update(({ context: { pins }, event }) =>
        event.type === "unpin" ? { pins: omit(pins, event.clone) } : {}
      ),
      sendRelease: send(({ context, event }) => [
        {
          ...event as MessageOf<"unpin">,
          type: "release",
          address: [writerAddress(context.epoch)],
        },
      ]),
      deprovision: send(() => [{ type: "deprovision", address: [HOST] }]),
    },
  });
}

/** The messages that name the latest epoch to its recovery and to the failover machine. */
function epochMessages(context: VolumeContext): Emitted[] {
  const { epoch } = context;
  return [startRequest(context), { type: "raised", epoch, address: [FAILOVER_MONITOR] }];
}

/** The request that starts the recovery of the latest epoch. */
function startRequest(context: VolumeContext): Emitted {
  const { epoch, keepFrom, rewind, pins, promoted, backlog } = context;
  const points = Object.entries(pins).map(([clone, { at }]) => [clone, at]);
  const pinEnds = Object.entries(pins).map(([clone, { groupEnds }]) => [clone, groupEnds]);
  const windowEnds = endsAtMark(context, keepFrom).groupEnds;
  return addressed({
    type: "start",
    epoch,
    ...keepFrom !== undefined && { keepFrom },
    ...rewind && { rewind },
    ...backlog && { minRecoveryPoint: backlog.at(-1)!.lsn },
    ...promoted && { replica: promoted },
    ...windowEnds && { windowEnds },
    ...points.length > 0 &&
      { pins: Object.fromEntries(points), pinEnds: Object.fromEntries(pinEnds) },
  }, [recoveryAddress(epoch)]);
}

function layoutOfGroup({ members, ...rules }: Group): GroupLayout {
  const placed = members.map(({ segment, az, kind }) => [segment, { az, kind }]);
  return { members: Object.fromEntries(placed), ...rules };
}

/**
 * The watchdog of an instance that recovers or writes a volume. Heartbeats show only that the instance
 * reaches the control plane, so the watchdog checks that it also reaches a write quorum of each group.
 * A failover cannot help while a group itself is down, so the watchdog reports only a group that
 * answers its own control plane. No safety depends on it. Source: User Guide (High availability). The mechanism is a choice of the model.
 *
 * @module
 */
import { assign, setup } from "xstate";
import { emitAll, guardsSay, ignoring } from "./chart.ts";
import { knownEpoch, knownGroup, type KnownMembers } from "./configuration.ts";
import {
  controlPlaneAddress,
  type Emitted,
  FAILOVER_MONITOR,
  type MembersReply,
  membersRequests,
  senderOf,
  type WatchdogEvent,
} from "./messages.ts";
import { isMetBy } from "./quorum.ts";
import { type Epoch, FIRST_EPOCH, type PgId, type SegmentSet, withNames } from "./terms.ts";
import type { WriterConfig } from "./writer_state.ts";

/** The watchdog machine of a volume. */
export const watchdog = (config: WatchdogConfig) =>
  rules(config).createMachine({
    id: "watchdog",
    initial: "connected",
    context: { epoch: FIRST_EPOCH, members: {}, answered: {}, groupUp: "" },
    on: {
      ...ignoring("pong probe groupIsUp timeout"),
      start: { target: ".connected", actions: "enterEpoch" },
      learn: { guard: "isNewMembership", actions: "learnMembership" },
    },
    states: {
      connected: {
        description: "A write quorum of each group has answered.",
        tags: "timeout",
        on: { timeout: { target: "asking", actions: ["forgetAnswers", "sendPings"] } },
      },
      asking: {
        initial: "waiting",
        tags: "probe",
        on: {
          pong: { actions: "noteAnswer" },
          probe: { actions: ["sendPings", "requestMembers", "askControlPlanes"] },
        },
        always: { guard: "reachesWriteQuorums", target: "connected" },
        states: {
          waiting: { on: { groupIsUp: { target: "alone", actions: "noteGroupUp" } } },
          // A group that has just returned may answer its control plane first. And a process that was
          // busy gets a timeout before it has read the answers. So the watchdog waits for two.
          alone: { tags: "timeout", on: { timeout: "overdue" } },
          overdue: {
            tags: "timeout",
            on: {
              timeout: [
                { guard: "missesGroupUp", target: "waiting", actions: "sendCutOff" },
                { target: "waiting" },
              ],
            },
          },
        },
      },
    },
    meta: guardsSay({
      reachesWriteQuorums:
        "An instance can commit only if it reaches a write quorum of every group (derived from S17 §2.1).",
      missesGroupUp:
        "A failover cannot help while the group itself has no write quorum, and its fence would end the reads of replicas (a choice of the model).",
      isNewMembership: "Only a newer membership replaces the known one (a choice of the model).",
    }),
  });

/** The volume configuration that a watchdog needs. */
export type WatchdogConfig = Pick<WriterConfig, "groups" | "placement">;

/** The state of a watchdog. */
export interface WatchdogContext {
  /** The volume epoch of the instance. */
  readonly epoch: Epoch;
  /** The group members that the watchdog has learned. */
  readonly members: KnownMembers;
  /** The segments that have answered in this round. */
  readonly answered: SegmentSet;
  /** The last group whose control plane has said that it reaches a write quorum. */
  readonly groupUp: PgId;
}

function rules(config: WatchdogConfig) {
  const groupsOutOfReach = ({ members: known, answered }: WatchdogContext): PgId[] =>
    Object.keys(config.groups).filter((pg) => {
      const { write, members } = knownGroup(config, known, pg);
      return !isMetBy(write, members, (segment) => segment in answered);
    });
  return setup({
    types: { context: {} as WatchdogContext, events: {} as WatchdogEvent, emitted: {} as Emitted },
    guards: {
      reachesWriteQuorums: ({ context }) => groupsOutOfReach(context).length === 0,
      missesGroupUp: ({ context }) => groupsOutOfReach(context).includes(context.groupUp),
      isNewMembership: ({ context, event }) =>
        event.type === "learn" && event.membership > knownEpoch(context.members, event.pg),
    },
    actions: {
      enterEpoch: assign(({ event }) => event.type === "start" ? { epoch: event.epoch } : {}),
      learnMembership: assign(({ context: { members }, event }) => {
        const { pg, membership, configuration } = event as MembersReply;
        return { members: { ...members, [pg]: { membership, configuration } } };
      }),
      forgetAnswers: assign({ answered: {} }),
      noteAnswer: assign(({ context, event }) => ({
        answered: withNames(context.answered, ...senderOf(event)),
      })),
      sendPings: emitAll(({ context }) =>
        groupsOutOfReach(context).map((pg) => ({
          type: "ping",
          address: knownGroup(config, context.members, pg).members.map(({ segment }) => segment)
            .filter((segment) => !(segment in context.answered)),
        }))
      ),
      requestMembers: emitAll(() => membersRequests(config.groups)),
      askControlPlanes: emitAll(({ context }) => [
        { type: "checkGroup", address: groupsOutOfReach(context).map(controlPlaneAddress) },
      ]),
      noteGroupUp: assign(({ event }) => event.type === "groupIsUp" ? { groupUp: event.pg } : {}),
      sendCutOff: emitAll(({ context: { epoch } }) => [
        { type: "cutOff", epoch, address: [FAILOVER_MONITOR] },
      ]),
    },
  });
}

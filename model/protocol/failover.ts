/**
 * The failover machine: the instances that share a volume, which instance writes, which instance
 * takes over when the writer falls silent or loses the storage, and where the endpoints point. The instance that takes
 * over runs `recovery.ts`. The old writer may still be alive. Source: User Guide (High availability;
 * Connection management).
 *
 * @module
 */
import { and, assign, not, setup } from "xstate";
import { emit, emitAll, FAILOVER as meta, guardsSay, ignoring } from "./chart.ts";
import { type Emitted, type FailoverEvent, toSelf, VOLUME } from "./messages.ts";
import { FIRST_EPOCH, type InstanceId, withNames, withoutNames } from "./terms.ts";
import {
  candidates,
  type ClusterConfig,
  type ClusterContext,
  customEndpointTargets,
  instanceEndpointsOf,
  isFirstBySize,
  isFirstByTier,
  readerEndpointTargets,
  withoutSilentReaders,
} from "./failover_candidates.ts";

const GIVE_UP_WRITER = {
  target: "promoting",
  actions: ["noteWriterMissing", "giveUpEpoch", "startChoice"],
} as const;

/** What the machine does while the writer is believed to work. */
const SERVING = {
  lose: [
    { guard: "isWriter", target: "promoting", actions: "noteMissing" },
    { guard: "isReader", actions: "noteMissing" },
  ],
  raised: { actions: "noteEpoch" },
  attach: { guard: "isMissing", actions: "noteAttached" },
  // A change of tier does not cause a failover.
  retier: { guard: "isOtherTier", actions: "setTier" },
  pointWriter: { guard: "isWriterElsewhere", actions: "pointWriterEndpoint" },
  pointReader: { guard: "isReaderElsewhere", actions: "pointReaderEndpoint" },
  pointCustom: { guard: "isCustomElsewhere", actions: "pointCustomEndpoint" },
} as const;

const HEARD = ["noteEpoch", "noteOpenWriter", "noteHeard"] as const;
const CHOOSE_AGAIN = ["loseTargets", "giveUpEpoch", "startChoice"] as const;

/** The most timeouts that an instance gets for its recovery before it may be given up. */
const LONGEST_GRACE = 8;

/** A cluster that starts with its writer alone, as in the simulator and the real cluster. */
const WRITER_ALONE: ClusterConfig = {
  instances: { w: { az: "A", tier: 0, size: 1 } },
  writer: "w",
};

/** The failover machine of a cluster. */
export const failover = (config: ClusterConfig = WRITER_ALONE) =>
  rules(config).createMachine({
    id: "failover",
    initial: "creating",
    context: {
      tiers: Object.fromEntries(
        Object.entries(config.instances).map(([name, { tier }]) => [name, tier]),
      ),
      sizes: Object.fromEntries(
        Object.entries(config.instances).map(([name, { size }]) => [name, size]),
      ),
      writer: "",
      epoch: FIRST_EPOCH,
      latestEpoch: FIRST_EPOCH,
      givenUp: FIRST_EPOCH,
      isHeard: true,
      failures: 0,
      grace: 0,
      readers: {},
      silentReaders: {},
      missing: {},
      targets: [],
      writerEndpoint: [],
      readerEndpoint: [],
      customEndpoints: {},
      instanceEndpoints: {},
    },
    on: {
      ...ignoring(
        "create lose attach retier choose recreate promote abandon",
        "pointWriter pointReader pointCustom failOver raised heartbeat cutOff resend timeout",
      ),
      ready: [
        { guard: "isReader", actions: "noteReaderHeard" },
        { guard: not("isWriter"), actions: ["addReader", "startPointing"] },
      ],
      exit: { guard: "isReader", actions: ["dropReader", "startPointing"] },
    },
    states: {
      creating: {
        on: {
          create: { target: "available", actions: ["openFirst", "pointInstanceEndpoints"] },
          raised: { actions: ["noteEpoch", "startCreation"] },
        },
      },
      available: {
        description: "One instance writes.",
        tags: "timeout",
        on: {
          ...SERVING,
          failOver: { description: "on request", ...GIVE_UP_WRITER, meta },
          cutOff: {
            description: "it lives, but reaches no write quorum",
            guard: "isOfLatestEpoch",
            ...GIVE_UP_WRITER,
            actions: ["noteEpoch", ...GIVE_UP_WRITER.actions],
            meta,
          },
          heartbeat: { guard: "isOfLatestEpoch", actions: HEARD },
          timeout: [
            { description: "no heartbeat", guard: "isSilent", target: "suspecting", meta },
            { actions: ["expectHeartbeat", "dropSilentReaders", "startPointing"] },
          ],
        },
      },
      suspecting: {
        description: "The writer is dead, or only slow.",
        tags: "timeout",
        on: {
          ...SERVING,
          failOver: GIVE_UP_WRITER,
          heartbeat: {
            description: "it lives",
            guard: "isOfLatestEpoch",
            target: "available",
            actions: HEARD,
            meta,
          },
          timeout: { description: "still none", ...GIVE_UP_WRITER, meta },
        },
      },
      promoting: {
        description: "Waits for the recovery.",
        tags: ["resend", "timeout"],
        on: {
          resend: { actions: "requestEpoch" },
          choose: {
            description: "pick an instance, raise the epoch, and so start a recovery",
            guard: and(["isUnchosen", "isReader", "isLowestTier", "isLargest"]),
            actions: ["noteTarget", "requestEpoch"],
            meta,
          },
          // Without a reader to promote, the writer is recreated in its AZ.
          recreate: {
            guard: and(["isUnchosen", "isWriter", "hasNoReader"]),
            actions: ["noteTarget", "noteBack", "requestEpoch"],
          },
          raised: { actions: "noteEpoch" },
          heartbeat: {
            guard: and(["isOfLatestEpoch", "isOfNewEpoch"]),
            actions: ["noteEpoch", "noteHeard", "startPromotion"],
          },
          promote: {
            description: "the recovery is open; move clients to the new writer",
            guard: "isOfNewEpoch",
            target: "available",
            actions: ["takeOver", "forgetFailures", "pointInstanceEndpoints", "startPointing"],
            meta,
          },
          timeout: [{
            description: "it is silent too; pick again",
            guard: and(["isSilent", "isRaised", "hasWaited"]),
            actions: [...CHOOSE_AGAIN, "backOff"],
            meta,
          }, {
            actions: ["expectHeartbeat", "countDown"],
          }],
          cutOff: {
            description: "it reaches no write quorum; pick again",
            guard: and(["isOfLatestEpoch", "isRaised", "hasWaited"]),
            actions: ["noteEpoch", ...CHOOSE_AGAIN, "backOff"],
            meta,
          },
          // A reader that was given up stays out, so that every other instance gets its turn.
          ready: { guard: "isMissing" },
          failOver: { guard: "isRaised", actions: CHOOSE_AGAIN },
          abandon: { actions: "loseTargets" },
        },
      },
    },
    meta: guardsSay({
      isWriter: "The instance must be the writer (a choice of the model).",
      isReader: "The instance must be a reader (a choice of the model).",
      isMissing: "Only an instance that was lost comes back (a choice of the model).",
      isOtherTier: "The new tier must differ from the old one (a choice of the model).",
      isOfLatestEpoch: "What a replaced instance reports does not count (a choice of the model).",
      isRaised:
        "A choice stands until its epoch is known, because the volume may have taken it (a choice of the model).",
      isSilent:
        "An instance without a heartbeat for a whole timeout may be dead, or only slow (derived from S18 §2.4).",
      hasWaited:
        "A recovery may only be slow, or no instance may reach the storage, so each that follows gets longer (a choice of the model).",
      isUnchosen: "One instance takes over at a time (a choice of the model).",
      isLowestTier:
        "A reader with the lowest tier number takes over (User Guide: High availability).",
      isLargest:
        "Within a tier, any of the largest instances takes over (User Guide: High availability).",
      hasNoReader:
        "The writer is recreated only if no reader can take over (User Guide: High availability).",
      isOfNewEpoch: "A new writer needs a new epoch, which fences the previous writer (S18 §2.4).",
      isWriterElsewhere:
        "The endpoint moves only if it does not lead to the writer (a choice of the model).",
      isReaderElsewhere:
        "The endpoint moves only if the readers have changed (a choice of the model).",
      isCustomElsewhere:
        "The endpoint moves only if its instances have changed (a choice of the model).",
    }),
  });

function rules(config: ClusterConfig) {
  return setup({
    types: { context: {} as ClusterContext, events: {} as FailoverEvent, emitted: {} as Emitted },
    guards: {
      isWriter: ({ context, event }) => context.writer === instanceOf(event),
      isReader: ({ context, event }) => instanceOf(event) in context.readers,
      isMissing: ({ context, event }) => instanceOf(event) in context.missing,
      isOtherTier: ({ context, event }) =>
        event.type === "retier" && context.tiers[event.instance] !== event.tier,
      isUnchosen: ({ context }) => context.targets.length === 0,
      isLowestTier: ({ context, event }) => isFirstByTier(context, instanceOf(event)),
      isLargest: ({ context, event }) => isFirstBySize(context, instanceOf(event)),
      hasNoReader: ({ context }) => candidates(context).length === 0,
      isOfNewEpoch: ({ context: { epoch, givenUp }, event }) =>
        "epoch" in event && event.epoch > Math.max(epoch, givenUp),
      isOfLatestEpoch: ({ context, event }) =>
        "epoch" in event && event.epoch >= context.latestEpoch,
      isRaised: ({ context }) => context.latestEpoch > context.givenUp,
      isSilent: ({ context }) => !context.isHeard,
      hasWaited: ({ context }) => context.grace === 0,
      isWriterElsewhere: ({ context: { writer, writerEndpoint } }) =>
        writerEndpoint.join() !== writer,
      isReaderElsewhere: ({ context }) =>
        context.readerEndpoint.join() !== readerEndpointTargets(context).join(),
      isCustomElsewhere: ({ context, event }) => {
        if (event.type !== "pointCustom") return false;
        const to = customEndpointTargets(context, config.custom![event.endpoint]!);
        return context.customEndpoints[event.endpoint]!.join() !== to.join();
      },
    },
    actions: {
      openFirst: assign(({ context }) => {
        const { writer, instances } = config;
        const readers = withoutNames(withNames({}, ...Object.keys(instances)), writer);
        const opened = { ...context, writer, readers };
        return {
          writer,
          readers,
          writerEndpoint: [writer],
          readerEndpoint: readerEndpointTargets(opened),
          customEndpoints: Object.fromEntries(
            Object.entries(config.custom ?? {}).map(([name, endpoint]) =>
              [name, customEndpointTargets(opened, endpoint)] as const
            ),
          ),
        };
      }),
      // An instance endpoint always points at its instance, whether the instance writes or reads.
      pointInstanceEndpoints: assign(() => ({ instanceEndpoints: instanceEndpointsOf(config) })),
      noteMissing: assign(({ context, event }) => ({
        missing: withNames(context.missing, instanceOf(event)),
        readers: withoutNames(context.readers, instanceOf(event)),
      })),
      noteWriterMissing: assign(({ context }) => ({
        missing: withNames(context.missing, context.writer),
      })),
      noteEpoch: assign(({ context: { latestEpoch }, event }) =>
        "epoch" in event ? { latestEpoch: Math.max(latestEpoch, event.epoch) } : {}
      ),
      // A backtrack starts a new writer without a failover.
      noteOpenWriter: assign(({ event }) =>
        event.type === "heartbeat" && event.isOpen ? { epoch: event.epoch } : {}
      ),
      // The heartbeat of an open writer stands in for a `promote` that was lost.
      startPromotion: emitAll(({ event }) =>
        event.type === "heartbeat" && event.isOpen
          ? [toSelf({ type: "promote", epoch: event.epoch })]
          : []
      ),
      // The next instance gets a whole timeout for its first heartbeat.
      giveUpEpoch: assign(({ context }) => ({ givenUp: context.latestEpoch, isHeard: true })),
      noteHeard: assign({ isHeard: true }),
      expectHeartbeat: assign({ isHeard: false }),
      backOff: assign(({ context: { failures } }) => (
        { failures: failures + 1, grace: Math.min(2 ** (failures + 1), LONGEST_GRACE) }
      )),
      countDown: assign(({ context }) => ({ grace: Math.max(context.grace - 1, 0) })),
      forgetFailures: assign({ failures: 0, grace: 0 }),
      startCreation: emit(toSelf({ type: "create" })),
      // Every instance is put forward, and the guards take the first that qualifies.
      startChoice: emitAll(({ context }) => [
        ...candidates(context).map((instance) => toSelf({ type: "choose", instance })),
        toSelf({ type: "recreate", instance: context.writer }),
      ]),
      requestEpoch: emit(({ context: { givenUp: seenEpoch, targets: [target], writer } }) => {
        const promoted = target !== undefined && target !== writer && { replica: target };
        return { type: "raiseEpoch", seenEpoch, ...promoted, address: [VOLUME] };
      }),
      startPointing: emitAll(() => [
        toSelf({ type: "pointWriter" }),
        toSelf({ type: "pointReader" }),
        ...Object.keys(config.custom ?? {}).map((endpoint) =>
          toSelf({ type: "pointCustom", endpoint })
        ),
      ]),
      noteAttached: assign(({ context, event }) => ({
        missing: withoutNames(context.missing, instanceOf(event)),
        readers: withNames(context.readers, instanceOf(event)),
      })),
      addReader: assign(({ context: { readers, missing, tiers, sizes }, event }) => {
        if (event.type !== "ready") return {};
        const { from, priority: { tier, size } } = event;
        return {
          readers: withNames(readers, from),
          missing: withoutNames(missing, from),
          tiers: { ...tiers, [from]: tier },
          sizes: { ...sizes, [from]: size },
        };
      }),
      noteReaderHeard: assign(({ context, event }) => ({
        silentReaders: withoutNames(context.silentReaders, instanceOf(event)),
      })),
      dropReader: assign(({ context, event }) => ({
        readers: withoutNames(context.readers, instanceOf(event)),
      })),
      dropSilentReaders: assign(({ context }) => withoutSilentReaders(context)),
      setTier: assign(({ context, event }) =>
        event.type === "retier" ? { tiers: { ...context.tiers, [event.instance]: event.tier } } : {}
      ),
      noteTarget: assign(({ context, event }) => ({
        targets: [...context.targets, instanceOf(event)],
      })),
      noteBack: assign(({ context, event }) => ({
        missing: withoutNames(context.missing, instanceOf(event)),
      })),
      loseTargets: assign(({ context }) => ({
        targets: [],
        missing: withNames(context.missing, ...context.targets),
        readers: withoutNames(context.readers, ...context.targets),
      })),
      takeOver: assign(({ context, event }) => ({
        targets: [],
        writer: context.targets[0]!,
        epoch: event.type === "promote" ? event.epoch : context.epoch,
        readers: withoutNames(context.readers, ...context.targets),
      })),
      pointWriterEndpoint: assign(({ context }) => ({ writerEndpoint: [context.writer] })),
      pointReaderEndpoint: assign(({ context }) => ({
        readerEndpoint: readerEndpointTargets(context),
      })),
      pointCustomEndpoint: assign(({ context, event }) => {
        if (event.type !== "pointCustom") return {};
        const to = customEndpointTargets(context, config.custom![event.endpoint]!);
        return { customEndpoints: { ...context.customEndpoints, [event.endpoint]: to } };
      }),
    },
  });
}

/** The instance that an event is about. */
function instanceOf(event: FailoverEvent): InstanceId {
  if (event.type === "ready" || event.type === "exit") return event.from;
  return "instance" in event ? event.instance : "";
}

/**
 * The clone machine, which makes a new volume from a source without copying data. The source pins a
 * fork point. On each node, the source's segment shares its log and blocks up to that point with a
 * new segment. The clone then opens by an ordinary recovery. Source: User Guide (Cloning a volume).
 * The steps are derived. `layers.ts` decides what is stored once, and when it is copied or freed.
 *
 * @module
 */
import { assign, setup } from "xstate";
import { CLONE as meta, emit, emitAll, guardsSay, ignoring } from "./chart.ts";
import { segmentSet } from "./configuration.ts";
import {
  type CloneEvent,
  type CloneOrder,
  type Emitted,
  HOST,
  inVolume,
  VOLUME,
} from "./messages.ts";
import { isMetBy } from "./quorum.ts";
import { MAX_CLONES, NO_LSN, type SegmentSet, withNames } from "./terms.ts";
import type { ForkPoint } from "./writer_state.ts";

const FAIL = {
  description: "give up",
  target: "failed",
  actions: ["sendUnpin", "deprovision"],
  meta,
} as const;

/** The source repeats `pinned` until it hears that the pin is no longer needed. */
const UNPIN = { pinned: { actions: "sendUnpin" } } as const;

/** The clone machine. */
export const clone = rules().createMachine({
  id: "clone",
  initial: "absent",
  context: { order: { name: "", source: "" }, point: null, forked: {} },
  on: ignoring("begin pinned forked opened resend timeout"),
  states: {
    absent: {
      on: {
        begin: [
          {
            description: "ask for a fork point",
            guard: "isWithinLimit",
            target: "pinning",
            actions: ["noteOrder", "sendPin"],
            meta,
          },
          { target: "failed", actions: "deprovision" },
        ],
      },
    },
    pinning: {
      description: "The source holds its log.",
      tags: ["resend", "timeout"],
      on: {
        pinned: {
          description: "create segments",
          target: "forking",
          actions: ["notePoint", "provision", "sendForks"],
          meta,
        },
        resend: { actions: "sendPin" },
        timeout: FAIL,
      },
    },
    forking: {
      description: "Segments share their data.",
      tags: ["resend", "timeout"],
      on: { forked: { actions: "noteForked" }, resend: { actions: "sendForks" }, timeout: FAIL },
      // The segments that have not forked start empty, and catch up from their peers.
      always: {
        description: "a write quorum has forked",
        guard: "isForked",
        target: "opening",
        actions: ["sendUnpin", "startVolume"],
        meta,
      },
    },
    opening: {
      description: "An ordinary recovery.",
      tags: "resend",
      on: {
        ...UNPIN,
        resend: { actions: "startVolume" },
        opened: { description: "take writes", target: "sharing", meta },
      },
    },
    sharing: {
      description: "A volume of its own.",
      on: UNPIN,
    },
    failed: { description: "No clone is made.", on: UNPIN },
  },
  meta: guardsSay({
    isWithinLimit:
      "At most 15 clones share pages. The model refuses a further one, for which Aurora copies the volume (User Guide: Cloning a volume).",
    isForked:
      "A write quorum of full segments must have the fork point, because a tail segment may have skipped records (derived from S18 §4.2).",
  }),
});

/** The state of a clone. */
export interface CloneContext {
  readonly order: CloneOrder;
  /** The fork point, once the source has pinned it. */
  readonly point: ForkPoint | null;
  /** The segments of the clone that have the fork point. */
  readonly forked: SegmentSet;
}

function rules() {
  return setup({
    types: { context: {} as CloneContext, events: {} as CloneEvent, emitted: {} as Emitted },
    guards: {
      isWithinLimit: ({ event }) =>
        event.type === "begin" && (event.order.clones ?? 0) < (event.order.limit ?? MAX_CLONES),
      isForked: ({ context: { point, forked } }) =>
        Object.values(point!.groups).every(({ write, members }) =>
          isMetBy(write, members.filter(({ kind }) => kind === "full"), (one) => one in forked)
        ),
    },
    actions: {
      noteOrder: assign(({ event }) => event.type === "begin" ? { order: event.order } : {}),
      notePoint: assign(({ event }) => event.type === "pinned" ? { point: event.point } : {}),
      noteForked: assign(({ context, event }) =>
        event.type === "forked" ? { forked: withNames(context.forked, event.from) } : {}
      ),
      sendPin: emit(({ context: { order: { name, source, at } } }) => ({
        type: "pin",
        clone: name,
        ...at !== undefined && { at },
        address: [inVolume(source, VOLUME)],
      })),
      sendUnpin: emit(({ context: { order: { name, source } } }) => (
        { type: "unpin", clone: name, address: [inVolume(source, VOLUME)] }
      )),
      provision: emit(({ context: { order: { source }, point } }) => (
        { type: "provision", source, point: point!, address: [HOST] }
      )),
      deprovision: emit({ type: "deprovision", address: [HOST] }),
      sendForks: emitAll(({ context }) => forkRequests(context)),
      startVolume: emit(({ context: { order: { source }, point } }) => (
        { type: "forked", source, point: point!, address: [VOLUME] }
      )),
    },
  });
}

/** For each group, the request to the source's segments that have not forked yet. */
export function forkRequests({ order: { name, source }, point, forked }: CloneContext): Emitted[] {
  const { at, epoch, ranges, groupEnds, groups } = point!;
  return Object.entries(groups).map(([pg, group]) => {
    const segments = group.members.map(({ segment }) => segment);
    const address = segments.filter((one) => !forked[one]).map((one) => inVolume(source, one));
    const needs = groupEnds[pg] ?? NO_LSN;
    const members = segmentSet(segments);
    return { type: "fork", clone: name, at, epoch, ranges, needs, members, address };
  });
}

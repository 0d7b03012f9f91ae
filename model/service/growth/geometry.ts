/**
 * The geometry of a volume: its number of groups, and the geometry epoch. Source: S17 §2.2 (a
 * volume is a sequence of groups, allocated as the volume grows), S18 §4.1 (each new group raises
 * the geometry epoch).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { type Epoch, FIRST_EPOCH } from "../../protocol/terms.ts";

/** The machine of a geometry that begins with `groups` groups and may have up to `limit`. */
export const geometry = (
  { groups, limit }: { readonly groups: number; readonly limit: number },
) =>
  rules(limit).createMachine({
    id: "geometry",
    initial: "absent",
    context: { epoch: FIRST_EPOCH, groups },
    on: { ...ignoring("create grow"), tellGeometry: { actions: "sendGeometry" } },
    states: {
      absent: { on: { create: "growing", tellGeometry: {} } },
      growing: {
        on: { grow: { guard: "isCurrentEpoch", actions: ["addGroup", "raiseEpoch"] } },
        always: { guard: "isFull", target: "full" },
      },
      full: { on: { grow: { guard: "isCurrentEpoch", actions: "tellFull" } } },
    },
    meta: guardsSay({
      isCurrentEpoch:
        "A request names the epoch, so that it adds one group if it comes twice (a choice of the model).",
      isFull: "A volume grows up to its size limit (S17 §2.2).",
    }),
  });

/** The geometry that the metadata service stores for a volume. The geometry survives crashes. */
export interface GeometryContext {
  /** The geometry epoch, incremented for each added group. */
  readonly epoch: Epoch;
  /** Number of groups. */
  readonly groups: number;
}

/** The events of a geometry. `seenEpoch` is the latest epoch known to the requesting instance. */
export type GeometryEvent =
  | { readonly type: "create" }
  | { readonly type: "tellGeometry"; readonly as: "open" | "learn" }
  | { readonly type: "grow"; readonly seenEpoch: Epoch };

function rules(limit: number) {
  return setup({
    types: {
      context: {} as GeometryContext,
      events: {} as GeometryEvent,
      emitted: {} as
        | { readonly type: "refuse" }
        | GeometryContext & { readonly type: "open" | "learn" },
    },
    guards: {
      isCurrentEpoch: ({ context, event }) =>
        "seenEpoch" in event && event.seenEpoch === context.epoch,
      isFull: ({ context }) => context.groups >= limit,
    },
    actions: {
      addGroup: assign(({ context }) => ({ groups: context.groups + 1 })),
      raiseEpoch: assign(({ event }) => "seenEpoch" in event ? { epoch: event.seenEpoch + 1 } : {}),
      sendGeometry: emit(({ context, event }) => ({
        type: "as" in event ? event.as : "learn",
        ...context,
      })),
      tellFull: emit({ type: "refuse" }),
    },
  });
}

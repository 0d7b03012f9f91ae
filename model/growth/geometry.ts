/**
 * The geometry of a volume: how many groups it has, and in which epoch. Source: S17 §2.2 (a volume
 * is a row of groups, allocated as it grows), S18 §4.1 (each one raises the geometry epoch).
 *
 * @module
 */
import { assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import { type Epoch, FIRST_EPOCH } from "../terms.ts";

/** What the metadata service keeps of a volume: no crash takes it away. */
export interface GeometryContext {
  /** The geometry epoch: one more for each group that is added. */
  readonly epoch: Epoch;
  /** Number of groups. */
  readonly groups: number;
}

/** What happens to a geometry. `seenEpoch`: the epoch that the instance which asks has seen. */
export type GeometryEvent =
  | { readonly type: "create" }
  | { readonly type: "tellGeometry"; readonly as: "open" | "learn" }
  | { readonly type: "grow"; readonly seenEpoch: Epoch };

/** The machine of a geometry that begins with `groups` groups and may have up to `limit`. */
export const geometry = (
  { groups, limit }: { readonly groups: number; readonly limit: number },
) =>
  setup({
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
  }).createMachine({
    id: "geometry",
    meta: {
      guards: {
        isCurrentEpoch:
          "A request names the epoch, so that it adds one group if it comes twice (a choice of the model).",
        isFull: "A volume grows up to its size limit (S17 §2.2).",
      },
    },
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
  });

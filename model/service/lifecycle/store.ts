/**
 * The stored data of a cluster: records on its segments, and snapshots. The data is independent of
 * the cluster's instances. Source: User Guide (Storage and reliability; Deleting clusters).
 *
 * @module
 */
import { assign, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import {
  type AzId,
  type InstanceId,
  type Lsn,
  type NameSet,
  NO_LSN,
  type SegmentId,
  withNames,
  withoutNames,
} from "../../protocol/terms.ts";

/** The machine for a cluster's stored data. */
export const store = rules().createMachine({
  id: "store",
  initial: "absent",
  context: {
    end: NO_LSN,
    lost: {},
    places: { a1: "A", b1: "B", c1: "C" },
    attached: {},
    snapshots: {},
    final: [],
  },
  on: ignoring("make write join leave snapshot delete"),
  states: {
    absent: { on: { make: "present" } },
    present: {
      on: {
        write: { actions: "append" },
        join: { actions: "openVolume" },
        leave: { actions: "closeVolume" },
        snapshot: { guard: "isFree", actions: "keepSnapshot" },
        delete: { guard: "isFree", target: "gone", actions: ["noteFinal", "keepSnapshot"] },
      },
    },
    gone: {},
  },
  meta: guardsSay({
    isFree: "No snapshot is overwritten (a choice of the model).",
  }),
});

/** The stored data of a cluster. */
export interface StoreContext {
  /** The last record. LSNs count records, and each record is a commit. */
  readonly end: Lsn;
  /** The LSN up to which each segment has lost its records. Only mutants lose records. */
  readonly lost: Readonly<Record<SegmentId, Lsn>>;
  /** The AZ of each segment. */
  readonly places: Readonly<Record<SegmentId, AzId>>;
  /** The instances that have opened the volume. */
  readonly attached: NameSet;
  /** The last record in each snapshot. */
  readonly snapshots: Readonly<Record<string, Lsn>>;
  /** The name of the final snapshot, if a final snapshot was requested. */
  readonly final: readonly string[];
}

/** The events that affect a cluster's stored data. */
export type StoreEvent =
  | { readonly type: "make" | "write" }
  | { readonly type: "join" | "leave"; readonly from: InstanceId }
  | { readonly type: "snapshot"; readonly name: string }
  /** `final` is the name of the snapshot to take before the deletion, if any. */
  | { readonly type: "delete"; readonly final?: string };

function rules() {
  return setup({
    types: { context: {} as StoreContext, events: {} as StoreEvent },
    guards: {
      isFree: ({ context, event }) => {
        const name = snapshotIn(event);
        return name === undefined || context.snapshots[name] === undefined;
      },
    },
    actions: {
      append: assign(({ context }) => ({ end: context.end + 1n })),
      // Opening or closing the existing volume neither adds nor removes records.
      openVolume: assign(({ context, event }) =>
        event.type === "join" ? { attached: withNames(context.attached, event.from) } : {}
      ),
      closeVolume: assign(({ context, event }) =>
        event.type === "leave" ? { attached: withoutNames(context.attached, event.from) } : {}
      ),
      noteFinal: assign(({ event }) => {
        const name = snapshotIn(event);
        return name === undefined ? {} : { final: [name] };
      }),
      keepSnapshot: assign(({ context: { snapshots, end }, event }) => {
        const name = snapshotIn(event);
        return name === undefined ? {} : { snapshots: { ...snapshots, [name]: end } };
      }),
    },
  });
}

/** The snapshot that an event asks for. */
function snapshotIn(event: StoreEvent): string | undefined {
  if (event.type === "snapshot") return event.name;
  return event.type === "delete" ? event.final : undefined;
}

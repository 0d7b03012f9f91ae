/**
 * What a cluster has in storage: records on its segments, and snapshots. They stay when instances come
 * and go. Source: User Guide (Storage and reliability; Deleting clusters).
 *
 * @module
 */
import { assign, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import {
  type AzId,
  type InstanceId,
  type Lsn,
  type NameSet,
  NO_LSN,
  type SegmentId,
  withNames,
  withoutNames,
} from "../terms.ts";

/** What is in storage. */
export interface StoreContext {
  /** The last record. LSNs count records, and each record is a commit. */
  readonly end: Lsn;
  /** The LSN up to which a segment has lost its records: only in mutants. */
  readonly lost: Readonly<Record<SegmentId, Lsn>>;
  /** The AZ of each segment. */
  readonly places: Readonly<Record<SegmentId, AzId>>;
  /** The instances that have opened the volume. */
  readonly attached: NameSet;
  /** The last record in each snapshot. */
  readonly snapshots: Readonly<Record<string, Lsn>>;
  /** The name of the final snapshot, if one was asked for. */
  readonly final: readonly string[];
}

/** What happens to what is in storage. */
export type StoreEvent =
  | { readonly type: "make" | "write" }
  | { readonly type: "join" | "leave"; readonly from: InstanceId }
  | { readonly type: "snapshot"; readonly name: string }
  /** `final`: the name of the snapshot that is to be taken first, if one is. */
  | { readonly type: "delete"; readonly final?: string };

/** The snapshot that an event asks for. */
function snapshotIn(event: StoreEvent): string | undefined {
  if (event.type === "snapshot") return event.name;
  return event.type === "delete" ? event.final : undefined;
}

/** The machine of what is in storage. */
export const store = setup({
  types: { context: {} as StoreContext, events: {} as StoreEvent },
  guards: {
    isFree: ({ context, event }) => {
      const name = snapshotIn(event);
      return name === undefined || context.snapshots[name] === undefined;
    },
  },
  actions: {
    append: assign(({ context }) => ({ end: context.end + 1n })),
    // An instance opens the volume that is there, and closes it: no record comes or goes with it.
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
}).createMachine({
  id: "store",
  meta: {
    guards: {
      isFree: "No snapshot is overwritten (a choice of the model).",
    },
  },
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
});

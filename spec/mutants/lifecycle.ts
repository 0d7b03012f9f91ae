/**
 * Mutants of the cluster lifecycle: bugs in stopping, starting, deleting, and keeping the data.
 *
 * @module
 */
import { assign } from "xstate";
import { withoutNames } from "../../model/basics.ts";
import type { LifecycleBounds, LifecycleMachines, StoreContext } from "../../model/service/mod.ts";
import type { MutantOf } from "./mutant.ts";

type LifecycleMutant = MutantOf<LifecycleMachines, LifecycleBounds>;

/** The state in which every segment has lost all records so far. */
function allRecordsLost({ places, end }: StoreContext): Pick<StoreContext, "lost"> {
  const segments = end > 0n ? Object.keys(places) : [];
  return { lost: Object.fromEntries(segments.map((segment) => [segment, end])) };
}

export const lifecycleMutants: readonly LifecycleMutant[] = [
  {
    name: "instance-sets-the-volume-up-anew",
    summary: "An instance that is added sets the volume up anew: all segments begin empty.",
    scope: "life-instances",
    caughtBy: "D1c",
    rule: "store.openVolume",
    replacement: assign(({ context }) => allRecordsLost(context)),
  },
  {
    name: "last-instance-takes-the-data",
    summary: "Removing the last instance deletes the data of the cluster.",
    scope: "life-instances",
    caughtBy: "D1c",
    rule: "store.closeVolume",
    replacement: assign(({ context, event }) => {
      if (event.type !== "leave") return {};
      const attached = withoutNames(context.attached, event.from);
      const isEmpty = Object.keys(attached).length === 0;
      return { attached, ...isEmpty && allRecordsLost(context) };
    }),
  },
  {
    name: "changed-while-stopped",
    summary: "A cluster that is stopped is modified, and gets an instance.",
    scope: "life-stops",
    caughtBy: "E3a",
    rule: "lifecycle.mayBeChanged",
    replacement: () => true,
  },
  {
    name: "stopped-for-ever",
    summary: "A cluster that is stopped is started by hand only.",
    scope: "life-stops",
    caughtBy: "E3b",
    rule: "lifecycle.isStartedByItself",
    replacement: () => false,
  },
  {
    name: "writer-stops-first",
    summary: "The instances of a cluster are stopped in any order.",
    scope: "life-stops",
    caughtBy: "E7",
    rule: "lifecycle.isNextToHalt",
    replacement: () => true,
  },
  {
    name: "stopped-while-instances-run",
    summary: "A cluster is stopped before all of its instances are.",
    scope: "life-stops",
    caughtBy: "E7",
    rule: "lifecycle.areAllHalted",
    replacement: () => true,
  },
  {
    name: "available-before-its-instances",
    summary: "A cluster that was started is available before all of its instances are.",
    scope: "life-stops",
    caughtBy: "E7",
    rule: "lifecycle.areAllRunning",
    replacement: () => true,
  },
  {
    name: "replicating-cluster-stopped",
    summary: "A cluster is stopped though another replicates from it.",
    scope: "life-stops",
    caughtBy: "E8",
    rule: "lifecycle.isStandalone",
    replacement: () => true,
  },
  {
    name: "protection-ignored",
    summary: "A cluster is deleted though it is protected from that.",
    scope: "life-deletion",
    caughtBy: "E9",
    rule: "lifecycle.isUnprotected",
    replacement: () => true,
  },
  {
    name: "deleted-under-its-instances",
    summary: "A cluster is deleted though it has an instance.",
    scope: "life-deletion",
    caughtBy: "E9",
    rule: "lifecycle.hasNoInstances",
    replacement: () => true,
  },
  {
    name: "final-snapshot-overwrites",
    summary: "A final snapshot takes the place of one that has its name.",
    scope: "life-deletion",
    caughtBy: "E9",
    rule: "store.isFree",
    replacement: () => true,
  },
  {
    name: "final-snapshot-of-what-is-backed-up",
    summary: "The final snapshot lacks what was written last.",
    scope: "life-deletion",
    caughtBy: "E10",
    rule: "store.keepSnapshot",
    replacement: assign(({ context: { end, snapshots }, event }) => {
      if (event.type === "snapshot") {
        return { snapshots: { ...snapshots, [event.name]: end } };
      }
      if (event.type !== "delete" || event.final === undefined) return {};
      return { snapshots: { ...snapshots, [event.final]: end > 0n ? end - 1n : end } };
    }),
  },
  {
    name: "final-snapshot-forgotten",
    summary: "A cluster is deleted, and the snapshot that was asked for is not taken.",
    scope: "life-deletion",
    caughtBy: "E10",
    rule: "store.keepSnapshot",
    replacement: assign(({ context: { end, snapshots }, event }) =>
      event.type === "snapshot" ? { snapshots: { ...snapshots, [event.name]: end } } : {}
    ),
  },
  {
    name: "started-without-its-key",
    summary: "A cluster whose key is gone for good is started again.",
    scope: "life-statuses",
    caughtBy: "E11",
    rule: "lifecycle.mayBeDecrypted",
    replacement: () => true,
  },
];

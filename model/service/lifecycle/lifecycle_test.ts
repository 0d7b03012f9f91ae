import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { play } from "../../search/testing/machines.ts";
import { type ClusterRelation, lifecycle, type LifecycleEvent } from "./lifecycle.ts";
import { store } from "./store.ts";

const make: LifecycleEvent = { type: "make", origin: "create" };
const settle: LifecycleEvent = { type: "settle" };
const of = (type: "add" | "join" | "remove" | "halt" | "halted", instance: string) =>
  ({ type, instance }) as const;
const two = [make, settle, ...["i1", "i2"].flatMap((name) => [of("add", name), of("join", name)])];

/** A cluster after these events. */
function clusterAfter(
  events: readonly LifecycleEvent[],
  relations: readonly ClusterRelation[] = [],
) {
  return play(lifecycle({ relations, protection: false }), ...events);
}

describe("a cluster has at most one writer, stops its readers first, and accepts no change while stopped", () => {
  it("the first instance to join a cluster becomes its only writer", () => {
    const { context } = clusterAfter(two);
    assertEquals(context.writer, ["i1"]);
    assertEquals(clusterAfter(two).can({ type: "write", instance: "i2" }), false);
  });

  it("removing a cluster's writer causes a failover if a reader runs, and else leaves the cluster empty", () => {
    const removed = clusterAfter([...two, of("remove", "i1")]);
    assertEquals([removed.value, removed.context.writer], ["failing-over", []]);
    const over = clusterAfter([...two, of("remove", "i1"), { type: "takeOver", instance: "i2" }]);
    assertEquals([over.value, over.context.writer], ["available", ["i2"]]);
    const empty = clusterAfter([...two, of("remove", "i2"), of("remove", "i1")]);
    assertEquals([empty.value, empty.context.writer], ["available", []]);
    assertEquals(empty.can({ type: "delete" }), true);
    assertEquals(empty.can(of("add", "i1")), true);
  });

  it("a cluster with a reader fails over on request, and keeps its old writer as a reader", () => {
    const failOver = { type: "failOver" } as const;
    const { context } = clusterAfter([...two, failOver, { type: "takeOver", instance: "i2" }]);
    assertEquals([context.writer, context.running], [["i2"], { i1: true, i2: true }]);
    assertEquals(clusterAfter([...two, of("remove", "i2")]).can(failOver), false);
  });

  it("a cluster accepts writes while it is being backed up", () => {
    const backingUp = clusterAfter([...two, { type: "backUp" }]);
    assertEquals(backingUp.can({ type: "write", instance: "i1" }), true);
  });

  it("a cluster accepts a writer and 15 readers, and rejects a further instance", () => {
    const readers = Array.from({ length: 14 }, (_, nth) => of("add", `i${nth + 3}`));
    assertEquals(clusterAfter([...two, ...readers.slice(1)]).can(readers[0]!), true);
    assertEquals(clusterAfter([...two, ...readers]).can(of("add", "i17")), false);
  });

  it("a cluster cannot be backtracked while it is in a global database or is replicating", () => {
    const can = (...relations: ClusterRelation[]) =>
      clusterAfter(two, relations).can({ type: "backtrack" });
    assertEquals([can(), can("global"), can("replication")], [true, false, false]);
  });

  it("a stopping cluster stops its readers before its writer", () => {
    const stopping = clusterAfter([...two, { type: "stop" }]);
    assertEquals(stopping.can(of("halt", "i1")), false);
    assertEquals(stopping.can(of("halt", "i2")), true);
    const last = clusterAfter([...two, { type: "stop" }, of("halt", "i2"), of("halted", "i2")]);
    assertEquals(last.can(of("halt", "i1")), true);
    assertEquals(last.can(settle), false);
  });

  it("a cluster cannot be stopped while it is in a global database, is replicating or is serverless", () => {
    for (const relation of ["global", "replication", "serverless"] as const) {
      assertEquals(clusterAfter(two, [relation]).can({ type: "stop" }), false);
    }
    const promoted = clusterAfter([...two, { type: "promote" }, settle], ["replication"]);
    assertEquals(promoted.can({ type: "stop" }), true);
    assertEquals(clusterAfter(two).can({ type: "promote" }), false);
  });

  it("a stopped cluster rejects every change except a start and its deletion", () => {
    const stopped = clusterAfter([make, settle, { type: "stop" }, settle]);
    assertEquals(stopped.value, "stopped");
    const asked = ["modify", "rename", "stop", "snapshot", "backUp"] as const;
    for (const type of asked) assertEquals(stopped.can({ type }), false, type);
    assertEquals(stopped.can(of("add", "i1")), false);
    assertEquals(stopped.can({ type: "protect", on: true }), false);
    for (const type of ["start", "sevenDays"] as const) assertEquals(stopped.can({ type }), true);
  });

  it("a stopped cluster can be deleted only if it has no instances", () => {
    const stop = { type: "stop" } as const;
    assertEquals(clusterAfter([make, settle, stop, settle, { type: "delete" }]).value, "deleting");
    const halts = ["i2", "i1"].flatMap((name) => [of("halt", name), of("halted", name)]);
    const stopped = clusterAfter([...two, stop, ...halts, settle]);
    assertEquals([stopped.value, stopped.can({ type: "delete" })], ["stopped", false]);
  });
});

it("a restored cluster begins as `creating`, and only a migrated cluster as `migrating`", () => {
  assertEquals(clusterAfter([{ type: "make", origin: "restore" }]).value, "creating");
  assertEquals(clusterAfter([{ type: "make", origin: "migration" }]).value, "migrating");
});

describe("a cluster's data outlives its instances, and survives deletion in a final snapshot", () => {
  const present = [{ type: "make" }, { type: "write" }] as const;

  it("adding or removing an instance does not change a cluster's stored data", () => {
    const { context } = play(store, ...present);
    const join = { type: "join", from: "i1" } as const;
    const joined = play(store, ...present, join).context;
    assertEquals(joined, { ...context, attached: { i1: true } });
    assertEquals(play(store, ...present, join, { ...join, type: "leave" }).context, context);
  });

  it("deleting a cluster keeps its data in a final snapshot, whose name must be unused", () => {
    const deleted = play(store, ...present, { type: "delete", final: "s1" });
    assertEquals([deleted.value, deleted.context.snapshots], ["gone", { s1: 1n }]);
    const taken = play(store, ...present, { type: "snapshot", name: "s1" });
    assertEquals(taken.can({ type: "delete", final: "s1" }), false);
    assertEquals(taken.can({ type: "delete", final: "s2" }), true);
    assertEquals(taken.can({ type: "delete" }), true);
  });
});

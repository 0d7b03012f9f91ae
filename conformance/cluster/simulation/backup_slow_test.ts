import { assert, assertEquals, assertMatch, assertNotEquals, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { writeFileSync } from "node:fs";
import { type AnyStateMachine, assign } from "xstate";
import type { Machine } from "../../../model/checker/mod.ts";
import { PRECISION, type RestoreOrder } from "../../../model/protocol/mod.ts";
import type { FileReport } from "../../check/report/report.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import { runCli } from "../../cli/testing/commands.ts";
import type { RestoreProgress } from "../control/backups.ts";
import type { OperatorRequest } from "../control/requests.ts";
import type { ClusterStatus } from "../control/status.ts";
import { type BackupPlace, FIRST_NODES } from "../directory.ts";
import { VIRTUAL_CONTROL, type VirtualCluster, type VirtualOptions } from "./cluster.ts";
import {
  PROCESSES,
  runOn,
  statusOfVolume,
  valueOn,
  withCluster,
  writerOf,
} from "./testing/operator.ts";

const volume = "main";
const COUNT = "select count(*) from t";

function ask<Result>({ peers }: VirtualCluster, { verb, ...request }: OperatorRequest) {
  return peers.call<Result>(VIRTUAL_CONTROL, verb, request, 60_000);
}

const backupOf = async (cluster: VirtualCluster) => (await statusOfVolume(cluster)).backup!;

/** Runs statements on the writer of the newest volume. */
async function runOnNewest(cluster: VirtualCluster, sql: string): Promise<unknown> {
  for (;;) {
    const { name, writer } = (await ask<ClusterStatus>(cluster, { verb: "status" })).volumes.at(
      -1,
    )!;
    const call = { volume: name, patience: 60_000 };
    if (writer) return cluster.sql(writer.instance, { ...call, work: (one) => valueOn(one, sql) });
    await cluster.outside.sleep(20);
  }
}

/** The number of rows that a restore brings, or else the reason for its refusal. */
async function restored(cluster: VirtualCluster, from: BackupPlace, to: RestoreOrder["to"]) {
  const id = await ask<string>(cluster, { verb: "restore", from, as: "past", to });
  for (;;) {
    const { end } = await ask<RestoreProgress>(cluster, { verb: "restoreStatus", id });
    if (end?.type === "refused") return end.reason;
    if (end !== undefined) break;
    await cluster.outside.sleep(50);
  }
  const rows = await runOnNewest(cluster, COUNT);
  await ask(cluster, { verb: "delete", volume: "past" });
  return rows;
}

/** Inserts a row every second and a half, so that each gets a mark. Returns a time after each. */
async function insertRows(cluster: VirtualCluster, writer: string, count: number) {
  const times: number[] = [];
  await runOn(cluster, writer, "create table if not exists t (v)");
  while (times.length < count) {
    await runOn(cluster, writer, "insert into t values (randomblob(3000))");
    await cluster.outside.sleep(1500);
    times.push(cluster.outside.wallTime());
  }
  return times;
}

it("with any one object of a backup removed or changed, a restore is exact or refused", () =>
  withCluster(async (cluster, writer) => {
    const [, time] = await insertRows(cluster, writer, 4);
    await cluster.outside.sleep(3000);
    const from = await backupOf(cluster);
    const { objects } = cluster.bucket;
    const outcomes = new Set<unknown>();
    for (const [name, bytes] of [...objects]) {
      for (const changed of [undefined, bytes.with(-1, bytes.at(-1)! ^ 1)]) {
        if (changed) objects.set(name, changed);
        else objects.delete(name);
        outcomes.add(await restored(cluster, from, { time: time! }));
      }
      objects.set(name, bytes);
    }
    assertEquals(outcomes, new Set([2n, "object", "gap"]));
  }));

/** The verdicts of T1 to T4 on the traces of a cluster that restores each of some times, and a snapshot. */
async function verdictsOnRestores(options: Partial<VirtualOptions> = {}): Promise<string[]> {
  await using folder = await temporaryFolder();
  await withCluster(async (cluster, writer) => {
    const times = await insertRows(cluster, writer, 4);
    await ask(cluster, { verb: "snapshot", volume, snapshot: "s" });
    const from = await backupOf(cluster);
    for (const time of times.slice(0, -1)) await restored(cluster, from, { time });
    await restored(cluster, from, { snapshot: "s" });
    for (const [name, bytes] of cluster.traceFiles()) {
      writeFileSync(`${folder.path}/${name}`, bytes);
    }
  }, options);
  const { out } = await runCli("check", folder.path, "--json", "--only", "T1,T2,T3,T4");
  const { files: [{ invariants }] }: { files: [FileReport] } = JSON.parse(out);
  return invariants.map(({ code, verdict }) => `${code} ${verdict}`).sort();
}

it("the traces of a cluster trigger T1 to T4, and violate T1 if a restore goes past its time", async () => {
  assertEquals(await verdictsOnRestores(), ["T1 holds", "T2 holds", "T3 holds", "T4 holds"]);
  const noteMark = assign(({ event }) => ({
    mark: event["manifest"].marks.at(-1),
    time: Infinity,
  }));
  const mutate = (machine: Machine) =>
    machine.id === "restore"
      ? (machine as AnyStateMachine).provide({ actions: { noteMark } }) as Machine
      : machine;
  const [first] = await verdictsOnRestores({ mutate });
  assertEquals(first, "T1 violated");
});

it("a time before a backtrack has the undone commits, also if a commit was waiting for its quorum", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 1);
    await ask(cluster, { verb: "mark", volume, mark: "good" });
    await insertRows(cluster, writer, 2);
    for (const node of FIRST_NODES) cluster.slowSyncs.set(node, 500);
    const waiting = assertRejects(() => runOn(cluster, writer, "insert into t values (1)"));
    await cluster.outside.sleep(200);
    const before = cluster.outside.wallTime();
    cluster.slowSyncs.clear();
    await ask(cluster, { verb: "backtrack", volume, to: { mark: "good" } });
    await waiting;
    const after = cluster.outside.wallTime();
    await ask(cluster, { verb: "archive", volume });
    const from = await backupOf(cluster);
    assertEquals(await restored(cluster, from, { time: before }), 3n);
    assertEquals(await restored(cluster, from, { time: after }), 1n);
  }));

it("while the bucket is down, commits go on and the status says why, and the backup then catches up", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 3);
    cluster.bucket.isDown = true;
    const times = await insertRows(cluster, writer, 8);
    const { lag, error } = await backupOf(cluster);
    assert(lag! >= 12_000, `a lag of ${lag} ms`);
    assertMatch(error!, /does not answer/);
    const snapshot = ask(cluster, { verb: "snapshot", volume, snapshot: "s" });
    await assertRejects(() => snapshot, Error, "the backup of main lags");
    cluster.bucket.isDown = false;
    await cluster.outside.sleep(30_000);
    const from = await backupOf(cluster);
    assertEquals([from.error, from.periods.length], [undefined, 1]);
    assertEquals(await restored(cluster, from, { time: times[3]! }), 7n);
  }));

it("what is older than the retention is deleted, but a snapshot only after it is deleted itself", () =>
  withCluster(async (cluster, writer) => {
    const [time] = await insertRows(cluster, writer, 2);
    await ask(cluster, { verb: "snapshot", volume, snapshot: "kept" });
    const first = [...cluster.bucket.objects.keys()].filter((name) => !name.includes("/claims/"));
    await insertRows(cluster, writer, 12);
    const from = await backupOf(cluster);
    assertEquals(await restored(cluster, from, { time: time! }), "target");
    assertEquals(await restored(cluster, from, { snapshot: "kept" }), 2n);
    await ask(cluster, { verb: "deleteSnapshot", volume, snapshot: "kept" });
    await insertRows(cluster, writer, 6);
    assertEquals(await restored(cluster, from, { snapshot: "kept" }), "target");
    assertEquals(first.filter((name) => cluster.bucket.objects.has(name)), []);
  }, { retention: 3 }));

it("a clone has backups of its own, which need no object of its source", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 2);
    const source = await backupOf(cluster);
    await ask(cluster, { verb: "clone", volume, as: "copy" });
    await runOnNewest(cluster, "insert into t values (1)");
    await insertRows(cluster, writer, 3);
    assertEquals(await restored(cluster, source, {}), 4n);
    const { objects } = cluster.bucket;
    for (const name of objects.keys()) if (name.includes(source.name)) objects.delete(name);
    const { volumes } = await ask<ClusterStatus>(cluster, { verb: "status" });
    assertEquals(await restored(cluster, volumes[1]!.backup!, {}), 3n);
  }));

it("after its bucket is emptied, or as another cluster, a volume begins a new backup", async () => {
  const emptied = ({ bucket }: VirtualCluster) => bucket.objects.clear();
  const moved = (cluster: VirtualCluster) => {
    cluster.kill("control");
    Object.assign(cluster.settings, { backupOwner: "a copy" });
    cluster.start("control");
  };
  for (const change of [emptied, moved]) {
    await withCluster(async (cluster, writer) => {
      await insertRows(cluster, writer, 3);
      await ask(cluster, { verb: "snapshot", volume, snapshot: "old" });
      const { name } = await backupOf(cluster);
      change(cluster);
      await cluster.outside.sleep(2000);
      await ask(cluster, { verb: "snapshot", volume, snapshot: "constructor" });
      const from = await backupOf(cluster);
      assertNotEquals(from.name, name);
      assertEquals(await restored(cluster, from, { snapshot: "constructor" }), 3n);
      if (change === emptied) assertMatch(from.warnings.join(), /was not found .* snapshots: old/);
    });
  }
});

/** The name of the oldest part in a bucket, which belongs to the first base or log. */
const oldestPartIn = ({ bucket }: VirtualCluster) =>
  bucket.objects.keys().find((name) => name.includes("/parts/"))!;

it("an idle archiver notices a lost object by itself, says so, and takes a new base", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 2);
    await ask(cluster, { verb: "snapshot", volume, snapshot: "old" });
    cluster.bucket.objects.delete(oldestPartIn(cluster));
    await cluster.outside.sleep(25_000);
    const from = await backupOf(cluster);
    assertMatch(from.warnings.join(), /have cost the times .* the snapshot old/);
    assertEquals(await restored(cluster, from, { time: from.periods.at(-1)!.from }), 2n);
  }, { retention: 20 }));

it("a snapshot is confirmed only with a new base if an object that it would need is damaged", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 2);
    await ask(cluster, { verb: "archive", volume });
    const { objects } = cluster.bucket;
    const name = oldestPartIn(cluster);
    objects.set(name, objects.get(name)!.slice(1));
    await ask(cluster, { verb: "snapshot", volume, snapshot: "s" });
    assertEquals(await restored(cluster, await backupOf(cluster), { snapshot: "s" }), 2n);
  }));

it("a damaged last manifest refuses the latest state, and no earlier time or snapshot", () =>
  withCluster(async (cluster, writer) => {
    const [time] = await insertRows(cluster, writer, 2);
    await ask(cluster, { verb: "snapshot", volume, snapshot: "s" });
    await insertRows(cluster, writer, 2);
    await cluster.outside.sleep(5000);
    const from = await backupOf(cluster);
    const { objects } = cluster.bucket;
    for (
      const [to, wanted] of [
        [{}, "target"],
        [{ time: time! }, 1n],
        [{ snapshot: "s" }, 2n],
      ] as const
    ) {
      const [last] = [...objects.keys()].filter((one) => one.includes(`${from.name}/manifests`))
        .sort();
      objects.set(last!, objects.get(last!)!.slice(1));
      assertEquals(await restored(cluster, from, to), wanted);
    }
  }));

it("a clock that was ahead by more than the retention expires nothing, and spoils no later time", () =>
  withCluster(async (cluster, writer) => {
    const [before] = await insertRows(cluster, writer, 1);
    const setClocks = (offset: number) => PROCESSES.forEach((one) => cluster.setClock(one, offset));
    setClocks(7_200_000);
    const [, during] = await insertRows(cluster, writer, 4);
    const byRightClock = { time: during!, now: cluster.outside.wallTime() };
    await assertRejects(() => ask(cluster, { verb: "backtrack", volume, to: byRightClock }));
    setClocks(0);
    const [, after] = await insertRows(cluster, writer, 3);
    await ask(cluster, { verb: "archive", volume });
    const from = await backupOf(cluster);
    assertMatch(from.warnings.join(), /The clock may have been wrong/);
    const outcomes = [];
    for (const time of [before!, during!, during! + 7_200_000, after!]) {
      outcomes.push(await restored(cluster, from, { time }));
    }
    assertEquals(outcomes, [1n, "target", "target", 7n]);
    const backtrack = (time: number) => ask(cluster, { verb: "backtrack", volume, to: { time } });
    await assertRejects(() => backtrack(during!), Error, "no mark shows the state");
    await assertRejects(() => backtrack(during! + 7_200_000), Error, "may have been wrong");
    await backtrack(before!);
    assertEquals(await runOnNewest(cluster, COUNT), 1n);
  }));

it("a time without marks is restored if the volume was idle, and refused if it was written to", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 1);
    const outcomes = [];
    for (const sql of ["select 1", "insert into t values (1)"]) {
      const present = (await writerOf(cluster))!;
      cluster.pause("control");
      await runOn(cluster, present, sql);
      await cluster.outside.sleep(5000);
      const time = cluster.outside.wallTime();
      await runOn(cluster, present, sql);
      cluster.start("control");
      await cluster.outside.sleep(2000);
      await ask(cluster, { verb: "archive", volume });
      outcomes.push(await restored(cluster, await backupOf(cluster), { time }));
    }
    assertEquals(outcomes, [1n, "target"]);
  }));

it("a commit that takes longer than the precision leaves no gap in the restorable times", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 1);
    for (const node of FIRST_NODES) cluster.slowSyncs.set(node, PRECISION + 300);
    const slow = runOn(cluster, writer, "insert into t values (1)");
    await cluster.outside.sleep(200);
    cluster.slowSyncs.clear();
    await slow;
    await cluster.outside.sleep(1500);
    await ask(cluster, { verb: "archive", volume });
    assertEquals((await backupOf(cluster)).periods.length, 1);
  }));

it("the backup of a deleted volume expires, and its snapshot stays until it is deleted", () =>
  withCluster(async (cluster, writer) => {
    const [time] = await insertRows(cluster, writer, 2);
    await ask(cluster, { verb: "snapshot", volume, snapshot: "kept" });
    const from = await backupOf(cluster);
    await ask(cluster, { verb: "clone", volume, as: "copy" });
    await ask(cluster, { verb: "delete", volume });
    assertEquals(await restored(cluster, from, { time: time! }), 1n);
    cluster.kill("control");
    cluster.start("control");
    await cluster.outside.sleep(35_000);
    assertEquals(await restored(cluster, from, { time: time! }), "target");
    assertEquals(await restored(cluster, from, { snapshot: "kept" }), 2n);
    await ask(cluster, { verb: "deleteSnapshot", volume, snapshot: "kept" });
    await cluster.outside.sleep(2000);
    const names = [...cluster.bucket.objects.keys()].filter((one) => one.includes(from.name));
    assertEquals(names.filter((name) => !name.includes("/claims/")), []);
    const { deleted } = await ask<ClusterStatus>(cluster, { verb: "status" });
    assertEquals(deleted.filter(({ name }) => name === volume), []);
  }, { retention: 10 }));

it("the status warns if the backup of a deleted volume is gone with its snapshot", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 1);
    await ask(cluster, { verb: "snapshot", volume, snapshot: "kept" });
    const { name } = await backupOf(cluster);
    await ask(cluster, { verb: "clone", volume, as: "copy" });
    await ask(cluster, { verb: "delete", volume });
    const { objects } = cluster.bucket;
    for (const object of objects.keys()) if (object.includes(name)) objects.delete(object);
    await cluster.outside.sleep(6000);
    assertMatch((await backupOf(cluster)).warnings.join(), /was not found .* snapshots: kept/);
  }, { retention: 5 }));

it("a volume that does not change adds ever fewer objects", () =>
  withCluster(async (cluster, writer) => {
    await insertRows(cluster, writer, 1);
    await cluster.outside.sleep(40_000);
    const { size } = cluster.bucket.objects;
    await cluster.outside.sleep(60_000);
    const added = cluster.bucket.objects.size - size;
    assert(added === 1 || added === 2, `${added} objects in a minute`);
  }));

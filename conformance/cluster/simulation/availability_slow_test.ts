import { assert, assertEquals, assertGreater, assertLess, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Backtracked, Moment } from "../control/timeline.ts";
import { FIRST_NODES } from "../directory.ts";
import { VIRTUAL_CONTROL, type VirtualCluster } from "./cluster.ts";
import { runOn, statusOfVolume, withCluster, writerOf } from "./testing/operator.ts";

const otherThan = (instance: string) => instance === "i1" ? "i2" : "i1";

function ask<Result>({ peers }: VirtualCluster, verb: string, fields = {}): Promise<Result> {
  return peers.call<Result>(VIRTUAL_CONTROL, verb, { volume: "main", ...fields }, 20_000);
}

/** Drops what some instances send to some storage nodes. They still reach the control plane. */
function cut({ network }: VirtualCluster, instances: readonly string[], nodes = FIRST_NODES): void {
  network.partitions.set(
    "storage",
    ({ from, to }) => instances.includes(from) && nodes.includes(to),
  );
}

/** The time until whichever instance is the writer commits. Unit: seconds. */
async function secondsUntilCommit(cluster: VirtualCluster): Promise<number> {
  const began = cluster.time.now;
  while (cluster.time.now < began + 30_000) {
    const writer = await writerOf(cluster);
    const insert = writer && runOn(cluster, writer, "insert into t values (1)", 500);
    if (insert && await insert.then(() => true, () => false)) break;
    await cluster.outside.sleep(100);
  }
  return (cluster.time.now - began) / 1000;
}

/** Runs a test on a cluster that has the table `t` and a replica. */
function withTable(
  test: (cluster: VirtualCluster, writer: string) => Promise<void>,
  window = 3600,
) {
  return withCluster(async (cluster, writer) => {
    await runOn(cluster, writer, "create table t (v); insert into t values (1)");
    await cluster.outside.sleep(500);
    await test(cluster, writer);
  }, { window });
}

describe("an instance that reaches the control plane, but no write quorum, is replaced", () => {
  it("an idle writer that reaches only three storage nodes is replaced by the replica", () =>
    withTable(async (cluster, writer) => {
      cut(cluster, [writer], FIRST_NODES.slice(3));
      await cluster.outside.sleep(4500);
      assertEquals(await writerOf(cluster), otherThan(writer));
    }));

  it("a promoted replica that cannot recover the volume is replaced", () =>
    withTable(async (cluster, writer) => {
      cut(cluster, [otherThan(writer)]);
      cluster.kill(writer);
      await cluster.outside.sleep(500);
      cluster.start(writer);
      assertLess(await secondsUntilCommit(cluster), 6);
    }));

  it("a backtrack whose instance is cut off from the storage nodes ends on another instance", () =>
    withTable(async (cluster, writer) => {
      await ask(cluster, "mark", { mark: "one row" });
      await runOn(cluster, writer, "insert into t values (2)");
      cut(cluster, [writer]);
      await ask(cluster, "backtrack", { to: { mark: "one row" } });
      assertEquals(await runOn(cluster, otherThan(writer), "select count(*) from t"), 1n);
    }));

  it("failovers back off while no instance reaches the storage, and commits resume when one does", () =>
    withTable(async (cluster) => {
      const { epoch } = await statusOfVolume(cluster);
      cut(cluster, ["i1", "i2"]);
      await cluster.outside.sleep(25_000);
      const failovers = (await statusOfVolume(cluster)).epoch - epoch;
      assert(failovers >= 2 && failovers <= 5, `${failovers} failovers`);
      cluster.network.partitions.clear();
      assertLess(await secondsUntilCommit(cluster), 2);
    }));

  for (const fault of ["kill", "pause", "cutPower"] as const) {
    it(`the writer stays during and after an outage of the storage itself, by ${fault}`, () =>
      withTable(async (cluster, writer) => {
        const { epoch } = await statusOfVolume(cluster);
        const down = FIRST_NODES.slice(0, 3);
        for (const node of down) cluster[fault](node);
        await cluster.outside.sleep(10_000);
        assertEquals(await runOn(cluster, otherThan(writer), "select v from t"), 1n);
        for (const node of down) cluster.start(node);
        assertLess(await secondsUntilCommit(cluster), 2);
        await cluster.outside.sleep(4000);
        assertEquals((await statusOfVolume(cluster)).epoch, epoch);
      }));
  }
});

it("going forward brings back every commit that was acknowledged while a backtrack waited", () =>
  withTable(async (cluster, writer) => {
    await ask(cluster, "mark", { mark: "one row" });
    let rows = 1n;
    const insertUntilError = async () => {
      while (true) {
        await runOn(cluster, writer, "insert into t values (1)");
        rows++;
      }
    };
    const client = insertUntilError().catch(() => {});
    await cluster.outside.sleep(100);
    cluster.pause(otherThan(writer));
    const { undo } = await ask<Backtracked>(cluster, "backtrack", { to: { mark: "one row" } });
    await client;
    await ask(cluster, "backtrack", { to: undo });
    assertGreater(rows, 5n);
    assertEquals(await runOn(cluster, writer, "select count(*) from t"), rows);
  }));

it("a backtrack to a time is refused if going forward has given up the state of that time", () =>
  withTable(async (cluster, writer) => {
    await ask(cluster, "mark", { mark: "one row" });
    await runOn(cluster, writer, "insert into t values (2)");
    const { undo } = await ask<Backtracked>(cluster, "backtrack", { to: { mark: "one row" } });
    await runOn(cluster, writer, "insert into t values (3)");
    const { time } = await ask<Moment>(cluster, "mark", { mark: "new branch" });
    const forward = await ask<Backtracked>(cluster, "backtrack", { to: undo });
    assertEquals(forward.undo, undefined);
    await cluster.outside.sleep(2000);
    await assertRejects(() => ask(cluster, "backtrack", { to: { time } }), Error, "has given up");
  }));

it("a replica that was idle for longer than the window reads a change from that time", () =>
  withTable(async (cluster, writer) => {
    const read = () => runOn(cluster, otherThan(writer), "select v from t");
    assertEquals(await read(), 1n);
    await runOn(cluster, writer, "update t set v = 2; create table u (v)");
    for (let nth = 0; nth < 3; nth++) {
      await runOn(cluster, writer, "insert into u values (1)");
      await cluster.outside.sleep(1000);
    }
    assertEquals(await read(), 2n);
  }, 0));

import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { VIRTUAL_CONTROL, VirtualCluster } from "./cluster.ts";
import { OPTIONS, PROCESSES, runOn as run, withCluster, writerOf } from "./testing/operator.ts";

it("a storage node that is restarted before its segments are probed takes their records", async () => {
  using cluster = await VirtualCluster.create(OPTIONS);
  cluster.network.tamper = ({ to }, bytes) =>
    to === "a1" && bytes.includes("probe") ? [] : [{ bytes, delay: 0 }];
  for (const name of PROCESSES) cluster.start(name);
  await cluster.time.advance(400);
  cluster.kill("a1");
  cluster.network.tamper = (_, bytes) => [{ bytes, delay: 0 }];
  cluster.start("a1");
  await cluster.time.advance(1500);
  await cluster.run(async () =>
    await run(cluster, (await writerOf(cluster))!, "create table t(v)")
  );
  await cluster.time.advance(1500);
  assertEquals(cluster.errors, []);
});

it("a cluster commits again after the loss of a disk, though an AZ has been down for long", () =>
  withCluster(async (cluster, writer) => {
    await run(cluster, writer, "create table t(v)");
    for (const node of ["a1", "a2"]) cluster.kill(node);
    await cluster.outside.sleep(10_000);
    cluster.wipe("b1");
    cluster.start("b1");
    assertEquals(await run(cluster, writer, "insert into t values (7) returning v"), 7n);
  }));

describe("the hosts keep the rules of their contract that only save time", () => {
  it("a writer whose socket closes is replaced at once, and a silent writer only after a timeout", async () => {
    const isReplacedSoon = async (fault: "kill" | "cutPower") => {
      let isReplaced = false;
      await withCluster(async (cluster, writer) => {
        cluster[fault](writer);
        await cluster.outside.sleep(200);
        isReplaced = (await writerOf(cluster) ?? writer) !== writer;
      });
      return isReplaced;
    };
    assert(await isReplacedSoon("kill"));
    assert(!await isReplacedSoon("cutPower"));
  });

  it("a failover that has found no instance goes on as soon as one is up, however far it has backed off", () =>
    withCluster(async (cluster, writer) => {
      const { network, peers, outside } = cluster;
      network.partitions.set("instances", ({ from, to }) => /^i\d/.test(from) || /^i\d/.test(to));
      // The first choice falls on an instance that still counts as up, and that never hears of it.
      network.tamper = (_, bytes) => bytes.includes("start") ? [] : [{ bytes, delay: 0 }];
      await assertRejects(() =>
        peers.call(VIRTUAL_CONTROL, "failOver", { volume: "main" }, 13_000)
      );
      network.tamper = (_, bytes) => [{ bytes, delay: 0 }];
      network.partitions.set("instances", ({ from, to }) => from === writer || to === writer);
      await outside.sleep(4500);
      assert(await writerOf(cluster));
    }));

  it("a node that has not confirmed a large packet is not sent that packet again", () =>
    withCluster(async (cluster, writer) => {
      await run(cluster, writer, "create table t(v)");
      let sent = 0;
      cluster.network.tamper = ({ from, to }, bytes) => {
        if (from === writer && to === "a1") sent += bytes.length;
        return [{ bytes, delay: 0 }];
      };
      for (const node of ["a1", "a2", "b1"]) cluster.pause(node);
      const insert = "insert into t values (hex(zeroblob(200000)))";
      await assertRejects(() => run(cluster, writer, insert, 1000), Error, "no answer");
      assert(sent > 400_000 && sent < 800_000, `${sent} bytes`);
    }));

  it("an endless statement takes virtual time, and ends when its client hangs up", () =>
    withCluster(async (cluster, writer) => {
      const endless =
        "with recursive n(i) as (select 1 union all select i from n) select max(i) from n";
      await assertRejects(() => run(cluster, writer, endless, 100), Error, "no answer");
      await run(cluster, writer, "create table t(v)");
    }));
});

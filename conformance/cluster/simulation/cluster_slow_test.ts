import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { ClusterStatus } from "../control/status.ts";
import { CLUSTER_LIMITS, CONTROL, FIRST_NODES } from "../directory.ts";
import { CORRECT_RULES } from "../host/host.ts";
import { splitStatements } from "../sql/statements.ts";
import { VIRTUAL_CONTROL, VirtualCluster } from "./cluster.ts";

const OPTIONS = {
  ...CORRECT_RULES,
  seed: 1,
  firstVolume: "main",
  prices: { latency: 1, sync: 1, byte: 0 },
  limits: CLUSTER_LIMITS,
  window: 3600,
};

const PROCESSES = [CONTROL, ...FIRST_NODES, "i1", "i2"];

/** Runs a test as the operator of a cluster whose writer is open. */
async function withCluster(test: (cluster: VirtualCluster, writer: string) => Promise<void>) {
  using cluster = await VirtualCluster.create(OPTIONS);
  for (const name of PROCESSES) cluster.start(name);
  await cluster.time.advance(500);
  await cluster.run(async () => await test(cluster, (await writerOf(cluster))!));
}

async function writerOf({ peers }: VirtualCluster): Promise<string | undefined> {
  const { volumes } = await peers.call<ClusterStatus>(VIRTUAL_CONTROL, "status", {});
  return volumes[0]!.writer?.instance;
}

function run(cluster: VirtualCluster, instance: string, sql: string, patience = 2000) {
  const [statement] = splitStatements(sql);
  return cluster.sql(instance, { volume: "main", patience, work: (one) => one.run(statement!) });
}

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

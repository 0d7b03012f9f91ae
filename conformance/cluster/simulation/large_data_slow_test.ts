/** Large transactions, recoveries, repairs and scans. At 600 ms for a megabyte, small data is large. */
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { AnyStateMachine } from "xstate";
import type { Machine } from "../../../model/checker/mod.ts";
import type { VolumeStatus } from "../control/status.ts";
import { CLUSTER_LIMITS, FIRST_NODES } from "../directory.ts";
import { VIRTUAL_CONTROL, type VirtualCluster, type VirtualOptions } from "./cluster.ts";
import type { Way } from "./network.ts";
import { runOn, statusOfVolume, valueOn, withCluster } from "./testing/operator.ts";

const SLOW: Partial<VirtualOptions> = {
  prices: { latency: 1, sync: 1, byte: 600 / 2 ** 20 },
  limits: { ...CLUSTER_LIMITS, stepPages: 4 },
  window: 0,
};

const MEGABYTE = 1e6;

/** Makes the table `t` of about a megabyte, in one transaction, and the empty table `small`. */
const FILL = `create table small (v); create table t (k integer primary key, v);
  insert into t (v) with recursive n(i) as (select 1 union all select i + 1 from n limit 250)
  select printf('%.3900c', 'a') from n`;

const SIZE = "select sum(length(v)) from t";
const FILLED = 250n * 3900n;

/** Counts the bytes on some ways, from now on, and notes the largest write. */
function meter({ network }: VirtualCluster, isMeant: (way: Way) => boolean) {
  const seen = { bytes: 0, largest: 0 };
  network.tamper = (way, bytes) => {
    if (isMeant(way)) seen.bytes += bytes.length;
    seen.largest = Math.max(seen.largest, bytes.length);
    return [{ bytes, delay: 0 }];
  };
  return seen;
}

/** Waits for at most some seconds until the volume meets a condition. Returns whether it does. */
async function reaches(
  cluster: VirtualCluster,
  seconds: number,
  holds: (status: VolumeStatus) => unknown,
): Promise<boolean> {
  const end = cluster.time.now + 1000 * seconds;
  while (!holds(await statusOfVolume(cluster))) {
    if (cluster.time.now > end) return false;
    await cluster.outside.sleep(50);
  }
  return true;
}

const segmentsOf = ({ groups }: VolumeStatus) => groups.flatMap(({ segments }) => segments);

const isWhole = (status: VolumeStatus) =>
  status.groups.every(({ isStable }) => isStable) &&
  segmentsOf(status).every(({ state }) => state === "up");

const isCollected = (status: VolumeStatus) =>
  segmentsOf(status).every(({ scl, collected }) => scl === collected);

const failOver = ({ peers }: VirtualCluster) =>
  peers.call<string>(VIRTUAL_CONTROL, "failOver", { volume: "main" }, 20_000);

/** Fills the volume, lets its log be archived and collected, and gives a1 an empty disk. */
async function loseNode(cluster: VirtualCluster, writer: string, sql = FILL): Promise<void> {
  await runOn(cluster, writer, `${sql}; insert into small values (0); pragma user_version = 1`);
  await cluster.outside.sleep(1000);
  assert(await reaches(cluster, 60, isCollected));
  cluster.wipe("a1");
  cluster.start("a1");
  assert(await reaches(cluster, 5, (status) => !isWhole(status)));
}

/** Checks the volume with pages from a1 alone. */
async function assertRepaired(cluster: VirtualCluster, size: unknown = FILLED): Promise<void> {
  assert(await reaches(cluster, 30, isWhole));
  const writer = await failOver(cluster);
  cluster.network.tamper = ({ from, to }, bytes) =>
    to === writer && from !== "a1" && bytes.includes("spans") ? [] : [{ bytes, delay: 0 }];
  assertEquals(await runOn(cluster, writer, SIZE), size);
  assertEquals(await runOn(cluster, writer, "pragma integrity_check"), "ok");
}

describe("a large transaction travels as many records", () => {
  it("a large transaction commits in its writer's epoch, in small messages that are each sent once", () =>
    withCluster(async (cluster, writer) => {
      const { epoch } = await statusOfVolume(cluster);
      const seen = meter(cluster, ({ from }) => from === writer);
      await runOn(cluster, writer, FILL);
      assertEquals((await statusOfVolume(cluster)).epoch, epoch);
      assert(seen.largest < 50_000 && seen.bytes < 7.5 * MEGABYTE, JSON.stringify(seen));
    }, SLOW));

  it("a large transaction whose writer dies halfway leaves nothing", () =>
    withCluster(async (cluster, writer) => {
      const filling = runOn(cluster, writer, FILL).then(() => "committed", () => "unknown");
      await cluster.outside.sleep(2000);
      cluster.kill(writer);
      assert(
        await reaches(cluster, 5, (status) => status.writer && status.writer.instance !== writer),
      );
      const successor = (await statusOfVolume(cluster)).writer!.instance;
      assertEquals([await filling, await runOn(cluster, successor, SIZE)], ["unknown", null]);
    }, SLOW));
});

describe("a recovery moves only the bytes that it must write back", () => {
  it("a failover after a large transaction takes one epoch, and moves no page", () =>
    withCluster(async (cluster, writer) => {
      await runOn(cluster, writer, FILL);
      await cluster.outside.sleep(2000);
      const { epoch } = await statusOfVolume(cluster);
      const seen = meter(cluster, () => true);
      const successor = await failOver(cluster);
      assert(seen.bytes < 0.4 * MEGABYTE, `${seen.bytes} bytes`);
      assertEquals((await statusOfVolume(cluster)).epoch, epoch + 1);
      assertEquals(await runOn(cluster, successor, SIZE), FILLED);
    }, { ...SLOW, window: 3600 }));

  /** Leaves the last transaction on a1 alone, and lets the recovery hear a1. */
  async function strand(cluster: VirtualCluster, writer: string, onWriteBack: () => void) {
    await runOn(cluster, writer, "create table t (v)");
    cluster.network.tamper = ({ from, to }, bytes) => {
      if (bytes.includes("writeBack")) onWriteBack();
      const isLost = bytes.includes("digest") ||
        from === writer && to !== "a1" && bytes.includes("store");
      return isLost ? [] : [{ bytes, delay: from !== "a1" && bytes.includes("answer") ? 50 : 0 }];
    };
    runOn(cluster, writer, "insert into t values ('stranded')").catch(() => {});
    await cluster.outside.sleep(200);
    return await runOn(cluster, await failOver(cluster), SIZE);
  }

  it("segments get a recovered record from the one peer that has it", () =>
    withCluster(async (cluster, writer) =>
      assertEquals(await strand(cluster, writer, () => {}), 8n)
    ));

  it("a recovery goes on without a record whose only holder dies before it is written back", () =>
    withCluster(async (cluster, writer) => {
      const kill = () => cluster.outside.after(0, () => cluster.kill("a1"));
      assertEquals(await strand(cluster, writer, kill), null);
    }));
});

describe("a repair copies in chunks", () => {
  /**
   * Repairs a node while a client commits. Returns whether it ends in time, and the bytes that it takes.
   * The log is collected only after each batch of the backup, so the repair is made slower than that.
   */
  async function repairUnderLoad(mutate = (machine: Machine) => machine) {
    let result = { hasEnded: false, bytes: 0 };
    await withCluster(async (cluster, writer) => {
      await loseNode(cluster, writer, `${FILL}; insert into t (v) select v from t`);
      const seen = meter(cluster, ({ from, to }) => to === "a1" && FIRST_NODES.includes(from));
      const hasEnded = reaches(cluster, 15, isWhole);
      let isOver = false;
      hasEnded.then(() => isOver = true);
      while (!isOver) await runOn(cluster, writer, "update small set v = v + 1", 1000);
      result = { hasEnded: await hasEnded, bytes: seen.bytes };
      assert(seen.largest < 50_000, `${seen.largest} bytes`);
      if (result.hasEnded) await assertRepaired(cluster, 2n * FILLED);
    }, { ...SLOW, prices: { ...SLOW.prices!, byte: 2 * SLOW.prices!.byte }, mutate });
    return result;
  }

  it("a repair ends while the log moves and is collected, and each page is sent about once", async () => {
    const { hasEnded, bytes } = await repairUnderLoad();
    assert(hasEnded && bytes > 2 * MEGABYTE && bytes < 3 * MEGABYTE, `${bytes} bytes`);
  });

  it("a repair whose source does not hold its garbage collection starts again and again", async () => {
    const neverHolding = (machine: Machine) =>
      (machine as AnyStateMachine).provide({ guards: { isGcHeld: () => false } }) as Machine;
    assertEquals((await repairUnderLoad(neverHolding)).hasEnded, false);
  });

  for (const side of ["source", "newcomer"]) {
    it(`a repair shows its progress, and survives the death of its ${side}`, () =>
      withCluster(async (cluster, writer) => {
        await loseNode(cluster, writer);
        let source = "";
        cluster.network.tamper = ({ from }, bytes) => {
          if (bytes.includes("hydrate")) source = from;
          return [{ bytes, delay: 0 }];
        };
        assert(
          await reaches(
            cluster,
            5,
            (one) => segmentsOf(one).some(({ copiedPages }) => copiedPages! > 20),
          ),
        );
        const victim = side === "source" ? source : "a1";
        cluster.kill(victim);
        await cluster.outside.sleep(side === "source" ? 6000 : 100);
        cluster.start(victim);
        await assertRepaired(cluster);
      }, SLOW));
  }

  it("after DROP TABLE and VACUUM a volume is small, and so is its repair", () =>
    withCluster(async (cluster, writer) => {
      await loseNode(cluster, writer, `${FILL}; drop table t; vacuum; create table t (v)`);
      const seen = meter(cluster, ({ from, to }) => to === "a1" && FIRST_NODES.includes(from));
      assert(await reaches(cluster, 5, isWhole));
      assert(seen.bytes < 0.1 * MEGABYTE, `${seen.bytes} bytes`);
      assertEquals((await statusOfVolume(cluster)).pages, 3);
      await assertRepaired(cluster, null);
    }, SLOW));
});

describe("an instance reads few pages, and each in the right version", () => {
  it("a scan beyond the cache reads extents, and not single pages", () =>
    withCluster(async (cluster, writer) => {
      await runOn(cluster, writer, FILL);
      const successor = await failOver(cluster);
      const reads = () => cluster.traces().filter((line) => line.startsWith("read ")).length;
      const before = reads();
      assertEquals(await runOn(cluster, successor, SIZE), FILLED);
      assert(reads() - before < 20, `${reads() - before} reads`);
    }));

  it("a replica reads again only the pages that have changed", () =>
    withCluster(async (cluster, writer) => {
      const replica = writer === "i1" ? "i2" : "i1";
      const sizeAfter = async (sql: string) => {
        await runOn(cluster, writer, sql);
        await cluster.outside.sleep(300);
        return await runOn(cluster, replica, SIZE);
      };
      assertEquals(await sizeAfter(FILL), FILLED);
      const seen = meter(cluster, ({ from, to }) => to === replica && FIRST_NODES.includes(from));
      assertEquals(await sizeAfter("update t set v = '' where k = 200"), FILLED - 3900n);
      assert(seen.bytes < 0.05 * MEGABYTE, `${seen.bytes} bytes`);
    }));

  it("a transaction on the writer keeps its snapshot while others change pages that are not cached", () =>
    withCluster(async (cluster, writer) => {
      await runOn(cluster, writer, FILL);
      const work = async (session: Parameters<typeof valueOn>[0]) => {
        await valueOn(session, "begin; select * from small");
        await runOn(cluster, writer, "update t set v = '' where k > 100; drop table t; vacuum");
        return await valueOn(session, SIZE);
      };
      assertEquals(await cluster.sql(writer, { volume: "main", patience: 60_000, work }), FILLED);
    }, { limits: { ...CLUSTER_LIMITS, cachePages: 4 } }));
});

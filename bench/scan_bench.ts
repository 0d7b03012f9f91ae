/**
 * The reference cluster beside the revision that is checked out in FOLDER: a cold scan of 50 MB, one-row
 * commits of 16 clients, and the processor time when idle.
 *
 *     deno run -A bench/scan_bench.ts FOLDER
 *
 * Needs Linux, and Debian's postgresql.
 *
 * @module
 */
import { sleep } from "../conformance/cli/processes.ts";
import { query } from "../conformance/cluster/local/query.ts";
import {
  clusterOf,
  cpuOf,
  insertFor,
  LARGE_TABLE,
  megabytes,
  sum,
  tableWith,
} from "./cluster_load.ts";
import { HERE } from "./revisions.ts";

const MEGABYTES = 50;
const SECONDS = 10;

async function measure(cwd: string): Promise<Record<string, number>> {
  await using cluster = await clusterOf(cwd);
  const { url, processes, command } = cluster;
  const cpuSecondsOf = async (work: () => Promise<unknown>) => {
    const used = () => sum(processes.map(({ pid }) => cpuOf(pid!))) / 1000;
    const before = used();
    await work();
    return used() - before;
  };
  await query(url, `${tableWith("integer")}; ${LARGE_TABLE}`);
  await insertFor(url, SECONDS);
  const { rate } = await insertFor(url, SECONDS);
  for (let done = 0; done < MEGABYTES; done++) await query(url, megabytes());
  // The new writer has an empty cache.
  await command("failover").output();
  await sleep(3000);
  const idle = await cpuSecondsOf(() => sleep(1000 * SECONDS));
  const scan = await cpuSecondsOf(() => query(url, "select sum(unicode(hex(b))) from large"));
  return {
    "megabytes scanned for each CPU second": MEGABYTES / scan,
    "commits per second": rate,
    "processors in use when idle": idle / SECONDS,
  };
}

const [other] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");
const here = await measure(HERE);
const there = await measure(other);
for (const [name, value] of Object.entries(here)) {
  const theirs = there[name]!;
  console.log(
    `${name}: ${value.toFixed(2)}; other revision ${theirs.toFixed(2)}; ${
      (value / theirs).toFixed(2)
    } x`,
  );
}

/**
 * The reference cluster on a large volume beside a volume of 10 MB, with a backtrack window of ten
 * seconds, while 16 clients insert: failovers, clones, repairs, memory, and a transaction of 100 MB.
 * Fails if a client gets an error where none may, or if a figure misses its bound.
 *
 *     deno run -A bench/large_volume_bench.ts [MEGABYTES]
 *
 * Needs Linux, Debian's postgresql and iproute2, and eight times the volume's size in `TMPDIR`.
 *
 * @module
 */
import { statSync } from "node:fs";
import { temporaryFolder } from "../conformance/cli/file_system.ts";
import { runToEnd, sleep } from "../conformance/cli/processes.ts";
import {
  FIRST_VOLUME as volume,
  LocalCluster,
} from "../conformance/cluster/local/local_cluster.ts";
import { query } from "../conformance/cluster/local/query.ts";
import {
  bound,
  fieldOf,
  insertFor,
  LARGE_TABLE,
  median,
  megabytes,
  sum,
  tableWith,
} from "./cluster_load.ts";

const LARGE = Number(Deno.args[0] ?? 1000);
const SMALL = 10;
const WINDOW = 10;
/** One failover may take three times as long as another, so a median needs many. */
const ROUNDS = 11;
/** The length of each run of the clients. Unit: seconds. */
const SLICE = 3;

const say = (name: string, value: number) => console.log(`  ${name}: ${value.toFixed(2)}`);

/** A cluster with a filled volume. */
class Subject {
  readonly cluster: LocalCluster;
  readonly url: string;
  /** Unit: megabytes. */
  readonly size: number;
  readonly #dir: string;
  /** The peak of each process's resident memory. Unit: MiB. */
  readonly memory = new Map<string, number>();

  constructor(cluster: LocalCluster, url: string, dir: string, size: number) {
    this.cluster = cluster;
    this.url = url;
    this.#dir = dir;
    this.size = size;
  }

  async fill(): Promise<void> {
    await query(this.url, `${tableWith("integer")}; ${LARGE_TABLE}`);
    for (let done = 0; done < this.size; done += 2) await query(this.url, megabytes(2));
    // The clients' marks move the window past the fill, so that a repair needs a baseline.
    await insertFor(this.url, WINDOW + 5);
  }

  async notePeaks(): Promise<void> {
    for (const { name, pid } of (await this.cluster.status()).processes) {
      const peak = fieldOf(`${pid}/status`, "VmHWM") / 1024;
      this.memory.set(name, Math.max(peak, this.memory.get(name) ?? 0));
    }
  }

  /** The median time of some work under load, until a first commit after it. Unit: milliseconds. */
  async timeOf(work: () => Promise<string>, cleanUp = async () => {}): Promise<number> {
    const times: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      // A failover ends the clients' sessions.
      const clients = insertFor(this.url, SLICE).catch(() => {});
      await sleep(1500);
      const began = performance.now();
      await query(await work(), "insert into t (k) values (0)");
      times.push(performance.now() - began);
      await clients;
      await cleanUp();
    }
    return median(times);
  }

  /** Runs work while the clients insert. Returns their commits per second meanwhile. */
  async underLoad(work: Promise<unknown>): Promise<number> {
    let isOver = false;
    const ended = work.finally(() => isOver = true);
    const rates = [];
    while (!isOver) rates.push(await insertFor(this.url, SLICE));
    await ended;
    return sum(rates.map(({ commits }) => commits)) /
      sum(rates.map((one) => one.commits / one.rate));
  }

  /** Destroys nodes, and waits until they are repaired. Returns the time. Unit: seconds. */
  async repair(...nodes: string[]): Promise<number> {
    await this.notePeaks();
    const began = performance.now();
    await this.cluster.destroy(nodes);
    for (;;) {
      const { groups } = (await this.cluster.status()).volumes[0]!;
      const isWhole = groups.every(({ isStable, segments }) =>
        isStable && segments.every(({ state }) => state === "up")
      );
      if (isWhole) return (performance.now() - began) / 1000;
      await sleep(200);
    }
  }

  /** The bytes that a node has received on its open connections, as a multiple of its disk's size. */
  async receivedBy(node: string): Promise<number> {
    const { pid } = (await this.cluster.status()).processes.find(({ name }) => name === node)!;
    const { stdout } = await runToEnd("ss", ["-tinpOH"]);
    const own = stdout.split("\n").filter((line) => line.includes(`pid=${pid},`));
    const bytes = sum(own.map((line) => Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0)));
    return bytes / statSync(`${this.#dir}/${node}/disk/database`).size;
  }
}

async function measureRepairs(subject: Subject): Promise<void> {
  const quiet = await subject.repair("b1");
  const usual = await subject.underLoad(sleep(3000 * SLICE));
  const repair = subject.repair("a1");
  const during = await subject.underLoad(repair);
  say("repair of a node without clients, s", quiet);
  say("commits per second before a repair", usual);
  const check = subject.size === LARGE ? bound : say;
  check("repair under load, x the time without clients", await repair / quiet, { most: 5 });
  check("commits per second during the repair, x those before", during / usual, { least: 0.5 });
  check("bytes sent to the node, x its data", await subject.receivedBy("a1"), { most: 1.5 });
  // Three copies cannot commit, so the clients get errors until the repair is done.
  const ofAz = subject.repair("C", "b2");
  let isRepaired = false;
  ofAz.then(() => isRepaired = true);
  while (!isRepaired) await insertFor(subject.url, SLICE).catch(() => sleep(100));
  say("repair of an AZ and one more node, s", await ofAz);
}

async function measureTransaction({ cluster, url }: Subject): Promise<void> {
  const epoch = async () => (await cluster.status()).volumes[0]!.epoch;
  const before = await epoch();
  const began = performance.now();
  // The clients wait for the write lock, and may give up.
  const clients = insertFor(url, SLICE).catch(() => {});
  await query(url, megabytes(100));
  say("a transaction of 100 MB, s", (performance.now() - began) / 1000);
  await clients;
  await insertFor(url, 2 * WINDOW);
  bound("failovers during that transaction and its GC", await epoch() - before, { most: 0 });
}

async function measure(size: number) {
  console.log(`${size} MB`);
  await using folder = await temporaryFolder();
  await using cluster = await LocalCluster.start(folder.path, { window: WINDOW, say: console.log });
  const url = (await cluster.ready()).volumes[0]!.urls.writer;
  const subject = new Subject(cluster, url, folder.path, size);
  await subject.fill();
  const failover = await subject.timeOf(() =>
    cluster.ask({ verb: "failOver", volume }).then(() => url)
  );
  const clone = await subject.timeOf(async () => {
    await cluster.ask({ verb: "clone", volume, as: "copy" });
    return (await cluster.status()).volumes.at(-1)!.urls.writer;
  }, () => cluster.ask({ verb: "delete", volume: "copy" }));
  say("failover, ms", failover);
  say("clone, ms", clone);
  await measureRepairs(subject);
  await subject.notePeaks();
  const { memory } = subject;
  console.log(
    `  memory, MiB: ${[...memory].map(([name, peak]) => `${name} ${Math.round(peak)}`).join(", ")}`,
  );
  const [[bytes]] = await query(url, "select sum(length(b)) from large") as [[string]];
  bound("rows that are read back, x those written", Number(bytes) / 1e6 / size, {
    least: 1,
    most: 1,
  });
  if (size === LARGE) await measureTransaction(subject);
  return { failover, clone, memory };
}

const small = await measure(SMALL);
const large = await measure(LARGE);
console.log(`${LARGE} MB beside ${SMALL} MB`);
bound("failover", large.failover / small.failover, { most: 2 });
bound("clone", large.clone / small.clone, { most: 2 });
const growths = [...large.memory].map(([name, peak]) => peak / small.memory.get(name)!);
bound("memory of the process that grows most", Math.max(...growths), { most: 2 });

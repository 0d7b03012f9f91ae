/**
 * `demo`: runs the model as a real cluster, breaks it, checks the traces that it has left, and restores it.
 *
 * @module
 */
import { appendFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { isDeepStrictEqual } from "node:util";
import pWaitFor from "p-wait-for";
import {
  type CommandModule,
  EXIT,
  type Options,
  readArguments,
  UsageError,
} from "../cli/command.ts";
import { redoubt } from "../cli/installation.ts";
import { type Io, pageFor } from "../cli/terminal.ts";
import type { VolumeStatus } from "./control/status.ts";
import type { Moment } from "./control/timeline.ts";
import { FIRST_VOLUME, LocalCluster } from "./local/local_cluster.ts";
import { query } from "./local/query.ts";
import { restoreCluster } from "./local/restore.ts";
import { temporaryFolder } from "../cli/file_system.ts";
import { untilInterrupted } from "../cli/interrupts.ts";
import { Interrupted } from "../cli/processes.ts";
import { checkPath } from "../check/command.ts";
import type { Report } from "../check/report/report.ts";

const options: Options = {};

const volume = FIRST_VOLUME;
const FILL = `with recursive n(i) as (select 1 union all select i + 1 from n where i < 1000)
  insert into accounts select i, 100 from n`;
const TOTAL = "select count(*), sum(balance) from accounts";

const PATIENCE_MS = 60_000;

/** The cluster has answered otherwise than it must. */
class WrongAnswer extends Error {}

/** The command `demo`. */
export const demoCommand: CommandModule = { options, run };

/** Runs the demo. Exits with 0 only if every query has the right answer, and the traces pass. */
async function run(args: string[], io: Io): Promise<number> {
  const { positionals } = readArguments(args, options);
  if (positionals.length > 0) throw new UsageError(`demo takes no ${positionals[0]}`);
  await using folder = await temporaryFolder();
  return await untilInterrupted(io, "the cluster is stopped and removed", async (signal) => {
    const tour = new Tour(folder.path, io, signal);
    try {
      await tour.breakCluster();
      const { verdict } = await tour.checkTraces();
      await tour.restore();
      const next = ["cluster start data", "explore", "drive sqlite"];
      io.out(`\nNext  ${next.map(redoubt).join("\n      ")}\n`);
      return EXIT[verdict];
    } catch (error) {
      if (!(error instanceof WrongAnswer)) throw error;
      io.out(`${error.message}\n`);
      return EXIT.violated;
    }
  });
}

/** The paths of the traces below a folder. */
export function tracesIn(dir: string): string[] {
  return readdirSync(dir, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".trace")).map((file) => join(dir, file));
}

/** The steps of the demo. Each throws if the cluster gives a wrong answer. */
export class Tour {
  /** The folder of the cluster. */
  readonly dir: string;
  readonly #bucket: string;
  readonly #io: Io;
  readonly #signal: AbortSignal;
  readonly #say = (line: string) => this.#io.err(`${line}\n`);
  #steps = 0;
  #timeBeforeDrop = 0;

  constructor(folder: string, io: Io, signal: AbortSignal) {
    this.dir = join(folder, "cluster");
    this.#bucket = join(folder, "bucket");
    this.#io = io;
    this.#signal = signal;
  }

  #title(text: string): void {
    if (this.#signal.aborted) throw new Interrupted("interrupted");
    this.#steps++;
    this.#io.out(`${pageFor(this.#io).style.strong(`${this.#steps}. ${text}`)}\n`);
  }

  async breakCluster(): Promise<void> {
    this.#title("Start six storage nodes in three AZs, a writer, a replica and the control plane");
    await using cluster = await LocalCluster.start(this.dir, {
      bucket: this.#bucket,
      say: this.#say,
    });
    const main = (await cluster.ready()).volumes[0]!.urls.writer;

    this.#title("Commit SQL, over PostgreSQL's protocol");
    await query(main, `create table accounts (id integer primary key, balance integer); ${FILL}`);
    await this.#expect("main", main, 1000, 100_000);

    this.#title("Destroy the disks of AZ B and one more, and fail over to read from what is left");
    await cluster.destroy(["B", "c1"]);
    await cluster.ask({ verb: "failOver", volume });
    await this.#expect("main", main, 1000, 100_000);

    this.#title("Freeze the writer, until its silence gets the replica promoted");
    await this.#freezeWriter(cluster);
    await this.#expect("main", main, 1000, 100_000);

    this.#title("Drop the table, and undo that by a backtrack");
    const { time } = await cluster.ask<Moment>({ verb: "mark", volume, mark: "before" });
    this.#timeBeforeDrop = time;
    await query(main, "drop table accounts");
    const answer = await query(main, TOTAL).then(() => undefined, ({ message }: Error) => message);
    if (answer === undefined) throw new WrongAnswer("the table is still there");
    this.#io.out(`   main: ${answer}\n`);
    await cluster.ask({ verb: "backtrack", volume, to: { mark: "before" } });
    await this.#expect("main", main, 1000, 100_000);

    this.#title("Clone the volume, and delete half of the clone's rows");
    await cluster.ask({ verb: "clone", volume, as: "copy" });
    const copy = (await cluster.status()).volumes[1]!.urls.writer;
    await query(copy, "delete from accounts where id > 500");
    await this.#expect("copy", copy, 500, 50_000);
    await this.#expect("main", main, 1000, 100_000);

    this.#title("Collect the clone's log, which copies the pages that it shared, and delete main");
    await this.#collect(cluster, "copy");
    await this.#until(cluster, volume, ({ backup }) => (backup!.periods.at(-1)?.to ?? 0) >= time);
    await cluster.ask({ verb: "delete", volume });
    await cluster.ask({ verb: "failOver", volume: "copy" });
    await this.#expect("copy", copy, 500, 50_000);
  }

  async checkTraces(): Promise<Report> {
    this.#title("Check the traces of the nine processes against the invariants");
    // The cluster has come to rest, so every unused page must be freed.
    for (const file of tracesIn(this.dir)) appendFileSync(file, "end\n");
    return await checkPath(this.dir, this.#io);
  }

  async restore(): Promise<void> {
    this.#title("Destroy every disk, and restore main from the bucket, as it was before the drop");
    rmSync(this.dir, { recursive: true });
    const options = { bucket: this.#bucket, say: this.#say, signal: this.#signal };
    await restoreCluster(this.dir, { ...options, to: { time: this.#timeBeforeDrop } });
    await using cluster = await LocalCluster.start(this.dir, { say: this.#say });
    await this.#expect("main", (await cluster.ready()).volumes[0]!.urls.writer, 1000, 100_000);
  }

  /** Stops the writer's process, and lets it go on once another instance writes. */
  async #freezeWriter(cluster: LocalCluster): Promise<void> {
    const { processes, volumes } = await cluster.ready();
    const frozen = volumes[0]!.writer!.instance;
    const pid = processes.find(({ name }) => name === frozen)!.pid!;
    process.kill(pid, "SIGSTOP");
    try {
      await this.#until(cluster, volume, ({ writer }) => writer && writer.instance !== frozen);
    } finally {
      process.kill(pid, "SIGCONT");
    }
  }

  /** Gives up the past of a volume, and waits until a segment has collected its whole log. */
  async #collect(cluster: LocalCluster, name: string): Promise<void> {
    await cluster.ask({ verb: "collect", volume: name });
    await this.#until(
      cluster,
      name,
      ({ groups }) =>
        groups.some(({ segments }) => segments.some((one) => one.scl && one.collected === one.scl)),
    );
  }

  /** Waits until the status of a volume meets a condition. */
  async #until(cluster: LocalCluster, name: string, holds: (status: VolumeStatus) => unknown) {
    const message = new WrongAnswer(`${name} does not get there in time`);
    await pWaitFor(async () => {
      if (this.#signal.aborted) throw new Interrupted("interrupted");
      return Boolean(holds((await cluster.status()).volumes.find((one) => one.name === name)!));
    }, { interval: 50, timeout: { milliseconds: PATIENCE_MS, message } });
  }

  async #expect(name: string, url: string, rows: number, balance: number): Promise<void> {
    const [[count, sum] = []] = await query(url, TOTAL);
    this.#io.out(`   ${name}: ${count} accounts with a balance of ${sum}\n`);
    if (isDeepStrictEqual([count, sum].map(Number), [rows, balance])) return;
    throw new WrongAnswer(`expected ${rows} accounts with a balance of ${balance}`);
  }
}

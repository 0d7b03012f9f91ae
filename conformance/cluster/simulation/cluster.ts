/**
 * The real hosts of a cluster in one process, on platforms that follow from a seed. The same seed and
 * the same calls at the same virtual times give the same bytes.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { Random } from "../../../model/checker/mod.ts";
import type { ControlSettings } from "../control/control_plane.ts";
import { startControlPlane } from "../control/operator.ts";
import { CONTROL } from "../directory.ts";
import { isDamage } from "../disk/database.ts";
import type { HostOptions, HostRules } from "../host/host.ts";
import { type EngineOf, startInstance } from "../instance/instance.ts";
import { type Endpoint, PeerNetwork, Refusal } from "../net/network.ts";
import type { Platform } from "../platform/platform.ts";
import { instantiate } from "../sql/wasm.ts";
import { startStorageNode } from "../storage_node.ts";
import { VirtualDisk, VirtualFile } from "./disk.ts";
import { VirtualNetwork } from "./network.ts";
import { VirtualObjects } from "./object_store.ts";
import { around, type ClusterParameters } from "./parameters.ts";
import { VirtualProcess } from "./process.ts";
import { type SqlCall, SqlSessions } from "./sql_sessions.ts";
import { VirtualTime } from "./virtual_time.ts";

/** Where the control plane listens. */
export const VIRTUAL_CONTROL: Endpoint = { host: CONTROL, port: 1 };

/** The name of the process of the operator and the clients, which no fault reaches. */
export const OUTSIDE = "outside";

const SECRET = "secret";

/** About how long a process takes to start. Unit: milliseconds. */
const START_MS = 20;

/** The wait before a process that has ended itself is started again. Unit: milliseconds. */
const RESTART_MS = 1000;

/** How often {@link VirtualCluster.run} looks whether its work has ended. Unit: milliseconds. */
const POLL_MS = 5;

/** How a simulated cluster is made. */
export interface VirtualOptions
  extends ClusterParameters, HostRules, Pick<HostOptions, "traceBytes"> {
  readonly seed: number;
  /** The name of the volume that the cluster creates. */
  readonly firstVolume: string;
}

/** A cluster. A process is the control plane, an instance such as `i1`, or else a storage node. */
export class VirtualCluster implements Disposable {
  readonly time = new VirtualTime();
  readonly network: VirtualNetwork;
  readonly outside: VirtualProcess;
  /** The connections of {@link outside}. */
  readonly peers: PeerNetwork;
  /** The settings that the control plane reads. Unit of `window`: seconds. */
  readonly settings: ControlSettings & { window: number };
  /** The objects in the cluster's bucket. */
  readonly bucket: VirtualObjects;
  /** The errors by which processes have ended themselves, other than for a damaged disk. */
  readonly errors: Error[] = [];
  /** The time of each sync on the disks that are slow, by the name of their process. Unit: milliseconds. */
  readonly slowSyncs = new Map<string, number>();
  readonly #options: VirtualOptions;
  readonly #random: Random;
  /** The latest life of each process that should run. */
  readonly #processes = new Map<string, VirtualProcess>();
  /** How far each wrong wall clock is ahead, by the name of its process. Unit: milliseconds. */
  readonly #clockOffsets = new Map<string, number>();
  readonly #sessions = new Map<string, SqlSessions>();
  readonly #disks = new Map<string, VirtualDisk>();
  readonly #files = new Map<string, VirtualFile>();

  private constructor(options: VirtualOptions) {
    this.#options = options;
    this.#random = new Random(options.seed);
    const { firstVolume, window, retention } = options;
    this.settings = { firstVolume, window, retention, bucket: "bucket", backupOwner: "" };
    this.bucket = new VirtualObjects(this.time, this.#random);
    this.bucket.failures = options.bucketFailures;
    this.network = new VirtualNetwork(this.time, options.prices, this.#random);
    this.outside = new VirtualProcess(OUTSIDE, this.time, (error) => {
      throw error;
    });
    this.peers = new PeerNetwork(SECRET, this.#platformOf(this.outside));
  }

  /** Makes a cluster in which no process runs yet. */
  static async create(options: VirtualOptions): Promise<VirtualCluster> {
    // The first instance of SQLite reads and compiles its code, which takes real time.
    await instantiate();
    return new VirtualCluster(options);
  }

  [Symbol.dispose](): void {
    for (const name of this.#disks.keys()) this.#removeDisk(name);
  }

  /** Advances the time until some work of {@link outside} has ended. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    let hasEnded = false;
    const result = this.outside.sleep(0).then(work).finally(() => hasEnded = true);
    result.catch(() => {});
    while (!hasEnded) await this.time.advance(POLL_MS);
    return await result;
  }

  /** Runs a client's work on an instance. Rejects with a {@link Refusal} if the work has not begun. */
  sql<Result>(instance: string, call: SqlCall<Result>): Promise<Result> {
    return this.#sessions.get(instance)?.call(this.outside, this.network.latency(), call) ??
      Promise.reject(new Refusal(`${instance} has not started`));
  }

  /** The bytes of each trace, by the name of its file. */
  traceFiles(): Map<string, Buffer> {
    return new Map(this.#files.entries().map(([name, { bytes }]) => [name, bytes]));
  }

  /** The lines of all traces, one trace after the other. */
  traces(): string[] {
    return [...this.#files.values()].flatMap(({ bytes }) =>
      bytes.toString().split("\n").slice(0, -1)
    );
  }

  /** Starts a process, or lets it go on if it is paused. */
  start(name: string): void {
    const running = this.#processes.get(name);
    if (running?.isDead === false) return running.resume();
    const process = new VirtualProcess(name, this.time, (error) => this.#onError(process, error));
    process.clockOffset = this.#clockOffsets.get(name) ?? 0;
    this.#processes.set(name, process);
    this.network.poweredOff.delete(name);
    process.after(around(this.#random, START_MS), () => {
      this.#startHost(process).catch((error) => process.fail(error));
    });
  }

  #onError(process: VirtualProcess, error: unknown): void {
    const { name } = process;
    if (!isDamage(error)) {
      this.errors.push(new Error(`${name} has ended: ${(error as Error).stack}`));
    }
    this.time.at(this.time.now + RESTART_MS, () => {
      if (this.#processes.get(name) === process) this.start(name);
    });
  }

  /** Sets the wall clock of a process ahead of the true time, also for its later lives. Unit: milliseconds. */
  setClock(name: string, offset: number): void {
    this.#clockOffsets.set(name, offset);
    const running = this.#processes.get(name);
    if (running) running.clockOffset = offset;
  }

  pause(name: string): void {
    this.#processes.get(name)?.pause();
  }

  kill(name: string): void {
    this.#processes.get(name)?.kill();
    this.#processes.delete(name);
  }

  /** Kills a process, and its peers hear nothing of that. */
  cutPower(name: string): void {
    this.network.poweredOff.add(name);
    this.kill(name);
  }

  /** Kills a process, and empties its disk. */
  wipe(name: string): void {
    this.kill(name);
    this.#removeDisk(name);
  }

  /** Kills a process, and damages its disk. */
  damage(name: string, seed: number): void {
    this.kill(name);
    this.#disks.get(name)?.damage(new Random(seed));
  }

  #removeDisk(name: string): void {
    this.#disks.get(name)?.close();
    this.#disks.delete(name);
  }

  async #startHost(process: VirtualProcess): Promise<void> {
    const { name } = process;
    const { limits, mutate, contract, traceBytes } = this.#options;
    const fail = (error: unknown): never => {
      process.fail(error);
      throw error;
    };
    const options: HostOptions = {
      name,
      endpoint: { ...VIRTUAL_CONTROL, host: name },
      control: VIRTUAL_CONTROL,
      secret: SECRET,
      dir: name,
      trace: `${name}.trace`,
      traceBytes,
      platform: this.#platformOf(process),
      limits,
      contract,
      mutate,
      fail,
      waitForSpace: () => fail(new Error("a simulated disk is never full")),
    };
    const listenForSql = (engineOf: EngineOf) => {
      this.#sessions.set(name, new SqlSessions(process, engineOf));
      return Promise.resolve(options.endpoint);
    };
    if (name === CONTROL) await startControlPlane(options, this.settings);
    else if (/^i\d+$/.test(name)) await startInstance(options, listenForSql);
    else await startStorageNode(options, () => {});
  }

  #platformOf(process: VirtualProcess): Platform {
    const random = this.#random;
    return {
      clock: process,
      randomBytes: (length) => Buffer.from(Array.from({ length }, () => random.next() % 256)),
      connect: (to) => this.network.connect(process, to),
      listen: (at, accept) => Promise.resolve(this.network.listen(process, at, accept)),
      openFile: (path) => {
        const file = this.#files.get(path) ?? new VirtualFile();
        this.#files.set(path, file);
        return file.openBy(process);
      },
      readFile: (path) => this.#files.get(path)?.bytes,
      moveFile: (from, to) => {
        if (process.isDead) return;
        this.#files.set(to, this.#files.get(from)!);
        this.#files.delete(from);
      },
      openDisk: (dir) => {
        const disk = this.#disks.get(dir) ?? new VirtualDisk();
        this.#disks.set(dir, disk);
        const { sync } = this.#options.prices;
        return disk.openBy(process, () => this.slowSyncs.get(process.name) ?? around(random, sync));
      },
      setAside: (from, to) => {
        this.#removeDisk(to);
        this.#disks.set(to, this.#disks.get(from)!);
        this.#disks.delete(from);
      },
      openBucket: (location) => this.bucket.openBy(process, location),
      detach: (work) => work.catch((error) => process.fail(error)),
    };
  }
}

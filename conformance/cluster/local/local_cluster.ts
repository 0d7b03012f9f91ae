/**
 * A cluster on one machine: starts its processes, keeps its endpoints, and takes the operator's verbs.
 *
 * @module
 */
import { rmSync } from "node:fs";
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import pWaitFor from "p-wait-for";
import { OPERATION_MS, type OperatorRequest } from "../control/requests.ts";
import type { ClusterStatus, VolumeStatus } from "../control/status.ts";
import { azOf, CONTROL, FIRST_NODES, LEASE_MS } from "../directory.ts";
import { type Endpoint, PeerNetwork, Refusal } from "../net/network.ts";
import { tryLock } from "../platform/lock.ts";
import type { ObjectStore } from "../platform/object_store.ts";
import { listen, REAL_PLATFORM } from "../platform/real.ts";
import type { ProcessRole } from "../process.ts";
import { Child, fillCaches } from "./child.ts";
import { recordFault } from "./faults.ts";
import { ClusterFolder, type ClusterSettings, type EndpointKind } from "./folder.ts";
import { SqlEndpoint } from "./sql_endpoint.ts";
import { upgradeFolder } from "./upgrade.ts";

/** The name of a new cluster's volume. */
export const FIRST_VOLUME = "main";

/** The default bound on the trace of each process. Unit: megabytes. */
export const TRACE_SIZE = 32;

/** The default backtrack window. Unit: seconds. */
export const WINDOW = 3600;

/** The default time that a restore can go back. Source: User Guide. Unit: seconds. */
export const RETENTION = 86_400;

/** A writer and 15 replicas. Source: S17 §4.2.4. */
const MOST_INSTANCES = 16;
/** The copies that a repair needs. */
const READ_QUORUM = 3;
const REFRESH_MS = 500;
const POLL_MS = 20;

/** How a cluster is started. */
export interface LocalOptions {
  /** The address of the SQL endpoints. Default: loopback. The processes always use loopback. */
  readonly host?: string | undefined;
  /** The port of the first volume's writer endpoint. Default: as last time, or else any free port. */
  readonly port?: number | undefined;
  /** The backtrack window. Default: as last time, or else {@link WINDOW}. Unit: seconds. */
  readonly window?: number | undefined;
  /** The bound on each process's trace. Default: as last time, or else {@link TRACE_SIZE}. Unit: megabytes. */
  readonly traceSize?: number | undefined;
  /** `s3://BUCKET/PREFIX`, or an absolute path. Default: as last time, or else the folder's own bucket. */
  readonly bucket?: string | undefined;
  /** How far back a restore can go. Default: as last time, or else {@link RETENTION}. Unit: seconds. */
  readonly retention?: number | undefined;
  /** True for the cluster of a restore, which creates no volume by itself. */
  readonly isEmpty?: boolean;
  readonly mutant?: string | undefined;
  /** Called with each line that a process prints. */
  readonly say?: (line: string) => void;
}

/** A process of the cluster. */
export interface ProcessStatus {
  readonly name: string;
  /** `down`: the process should run, but does not report. */
  readonly state: "up" | "down" | "killed";
  readonly pid?: number;
  /** For a process that is down, the last line that it has printed. */
  readonly why?: string;
}

/** The status of a cluster, with its processes and the URLs of its endpoints. */
export interface LocalStatus extends Pick<ClusterStatus, "deleted"> {
  /** The bug that the machines run with. */
  readonly mutant?: string;
  readonly processes: readonly ProcessStatus[];
  /** While the control plane is down, the volumes are as it has described them last. */
  readonly volumes:
    readonly (VolumeStatus & { readonly urls: Readonly<Record<EndpointKind, string>> })[];
}

const LOOPBACK = "127.0.0.1";
const ANY_PORT: Endpoint = { host: LOOPBACK, port: 0 };

/** Ports below those that the kernel gives to connections, and to listeners on any port. */
const UNASSIGNED_PORTS = { from: 10_000, to: 32_768 };

/** A free endpoint that no other socket gets by chance while the control plane starts, or is down. */
async function lastingEndpoint(): Promise<Endpoint> {
  const probe = createServer();
  const port = randomInt(UNASSIGNED_PORTS.from, UNASSIGNED_PORTS.to);
  try {
    return await listen(probe, { host: LOOPBACK, port });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    return await lastingEndpoint();
  } finally {
    probe.close();
  }
}

/** Throws a {@link Refusal} if the location is malformed, or its keys are not set. */
function openBucket(location: string): ObjectStore {
  try {
    return REAL_PLATFORM.openBucket(location);
  } catch (error) {
    throw new Refusal((error as RangeError).message);
  }
}

/** The names in a bucket. Throws a {@link Refusal} if the bucket cannot be read. */
export async function listBucket(location: string): Promise<string[]> {
  return await Array.fromAsync(openBucket(location).list("")).catch(({ message }: Error) => {
    throw new Refusal(`${location} cannot be read: ${message}`);
  });
}

/** What the backups of a cluster cannot restore although they should. Each sentence names its volume. */
export function warningsIn(
  { volumes, deleted }: Pick<ClusterStatus, "volumes" | "deleted">,
): string[] {
  return [...volumes, ...deleted]
    .flatMap(({ name, backup }) => backup?.warnings.map((warning) => `${name}: ${warning}`) ?? []);
}

/** A running cluster. */
export class LocalCluster {
  /** Resolves when the cluster has stopped. */
  readonly stopped: Promise<void>;
  readonly #folder: ClusterFolder;
  readonly #options: LocalOptions;
  readonly #settings: ClusterSettings;
  readonly #secret: string;
  readonly #network: PeerNetwork;
  readonly #children = new Map<string, Child>();
  readonly #endpoints = new Map<string, Promise<Record<EndpointKind, SqlEndpoint>>>();
  readonly #stopping = Promise.withResolvers<void>();
  #control = ANY_PORT;
  #last: ClusterStatus = { processes: {}, volumes: [], deleted: [] };
  #isControlUp = false;
  #refreshing: ReturnType<typeof setInterval> | undefined;
  #isStopped = false;

  private constructor(folder: ClusterFolder, options: LocalOptions, unlock: () => void) {
    this.#folder = folder;
    this.#options = options;
    this.#settings = folder.load() ?? { instances: ["i1", "i2"], window: WINDOW, ports: {} };
    this.#settings.window = options.window ?? this.#settings.window;
    this.#settings.traceSize = options.traceSize ?? this.#settings.traceSize;
    const { bucket = this.#settings.bucket } = options;
    this.#settings.bucket = bucket === folder.bucket ? undefined : bucket;
    this.#settings.retention = options.retention ?? this.#settings.retention;
    folder.makeSecret();
    this.#secret = folder.secret;
    this.#network = new PeerNetwork(this.#secret, REAL_PLATFORM);
    this.stopped = this.#stopping.promise.then(unlock);
  }

  /**
   * Starts the cluster in a folder, which is new or has been a cluster's. Resolves when the processes are
   * started; {@link ready} waits until they serve.
   *
   * @throws {Refusal} If the folder is in use or has other files, if a restore into it has not ended, or
   * if a bucket lacks its keys. A new bucket must answer; the bucket of the last start may be down,
   * except for an upgrade.
   * @throws {FormatError} If the folder's format is too old or too new.
   */
  static async start(dir: string, options: LocalOptions = {}): Promise<LocalCluster> {
    const folder = new ClusterFolder(dir);
    if (folder.isRestoring && !options.isEmpty) {
      throw new Refusal(`a restore into ${dir} has not ended; if it was killed, run it again`);
    }
    const known = folder.load()?.bucket;
    const { bucket = known } = options;
    if (bucket !== known) await listBucket(bucket!);
    else if (known !== undefined) openBucket(known);
    folder.prepare();
    const unlock = tryLock(folder.path);
    if (unlock === undefined) throw new Refusal(`a cluster already runs in ${dir}`);
    await upgradeFolder(folder, bucket ?? folder.bucket, options.say ?? (() => {})).catch(
      (error) => {
        unlock();
        throw error;
      },
    );
    const cluster = new LocalCluster(folder, options, unlock);
    await cluster.#start();
    return cluster;
  }

  async #start(): Promise<void> {
    await fillCaches(this.#options.mutant);
    this.#control = await lastingEndpoint();
    const verbs = [
      "status",
      "ask",
      "kill",
      "restart",
      "destroy",
      "addReplica",
      "removeReplica",
    ] as const;
    const service = Object.fromEntries(verbs.map((verb) => [verb, this[verb].bind(this)]));
    const endpoint = await this.#network.serve(ANY_PORT, {
      ...service,
      stop: async () => {
        await this.#killAll();
        setTimeout(() => this.stop());
      },
    });
    this.#settings.supervisor = { ...endpoint, folder: this.#folder.realPath };
    this.#folder.save(this.#settings);
    const { bucket = this.#folder.bucket } = this.#settings;
    this.#add(CONTROL, {
      role: "control",
      firstVolume: this.#options.isEmpty ? undefined : FIRST_VOLUME,
      window: this.#settings.window,
      bucket,
      backupOwner: this.#folder.ownerOf(bucket),
      retention: this.#settings.retention ?? RETENTION,
    });
    const journal = this.#folder.isRestoring ? "truncate" : "wal";
    for (const name of FIRST_NODES) this.#add(name, { role: "storage", journal });
    for (const name of this.#instances) this.#add(name, { role: "instance", sql: ANY_PORT });
    this.#refreshing = setInterval(() => this.#refresh().catch(() => {}), REFRESH_MS);
  }

  #add(name: string, role: ProcessRole): void {
    const { mutant, say = () => {} } = this.#options;
    const endpoint = name === CONTROL ? this.#control : ANY_PORT;
    const place = {
      name,
      endpoint,
      control: this.#control,
      ...this.#folder.placeOf(name),
      traceBytes: 1e6 * (this.#settings.traceSize ?? TRACE_SIZE),
      secretFile: this.#folder.secretFile,
    };
    const child = new Child(
      { ...role, ...place, ...mutant !== undefined && { mutant } },
      (line) => say(`${name}: ${line}`),
    );
    this.#children.set(name, child);
    child.start();
  }

  /** True from the beginning of {@link stop}. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Waits until every process has reported. */
  async started(): Promise<void> {
    const names = [...FIRST_NODES, ...this.#instances];
    await this.#until(
      "the processes have not started",
      ({ processes }) => names.every((name) => processes[name]),
      2 * OPERATION_MS,
    );
  }

  /**
   * Waits until every volume has a writer and its replicas. Throws if that takes longer than `ms`.
   *
   * @throws {Refusal} If the disks of a volume do not match its metadata.
   */
  async ready(ms: number = 2 * OPERATION_MS): Promise<LocalStatus> {
    const isServed = ({ writer, replicas }: VolumeStatus) =>
      writer && replicas.length + 1 >= this.#liveInstances.length;
    const isTorn = ({ missingMark }: VolumeStatus) => missingMark !== undefined;
    await this.#until(
      "the cluster is not ready",
      ({ volumes }) => volumes.some(isTorn) || volumes.length > 0 && volumes.every(isServed),
      ms,
    );
    const torn = this.#last.volumes.find(isTorn);
    if (torn !== undefined) {
      throw new Refusal(
        `the disks of ${torn.name} lack its last mark, at LSN ${torn.missingMark}. ` +
          "Was this directory copied while its cluster ran? Restore the volume from its backup",
      );
    }
    return await this.status();
  }

  /** A restore needs a writer for its recovery, and no replica. */
  get #instances(): string[] {
    const { instances } = this.#settings;
    return this.#options.isEmpty ? instances.slice(0, 1) : instances;
  }

  get #liveInstances(): string[] {
    return this.#instances.filter((name) => !this.#children.get(name)!.isKilled);
  }

  async #until(
    failure: string,
    holds: (status: ClusterStatus) => unknown,
    ms = OPERATION_MS,
  ): Promise<void> {
    const message = new Error(`${failure} after ${ms / 1000} s`);
    await pWaitFor(async () => {
      if (this.#isStopped) throw message;
      await this.#refresh();
      return this.#isControlUp && Boolean(holds(this.#last));
    }, { interval: POLL_MS, timeout: { milliseconds: ms, message } });
  }

  /** Kills all processes. That loses nothing, so there is no gentler way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearInterval(this.#refreshing);
    await this.#killAll();
    for (const volume of [...this.#endpoints.keys()]) await this.#closeEndpoints(volume);
    this.#network.close();
    this.#stopping.resolve();
    await this.stopped;
  }

  async #killAll(): Promise<void> {
    await Promise.all(Array.from(this.#children.values(), (child) => child.kill()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  // Endpoints.

  /** Asks the control plane for the status, and makes the endpoints follow it. */
  async #refresh(): Promise<void> {
    const status = this.#isStopped
      ? undefined
      : await this.#network.call<ClusterStatus>(this.#control, "status", {}).catch(() => undefined);
    this.#isControlUp = status !== undefined;
    if (status === undefined || this.#isStopped) return;
    const known = warningsIn(this.#last).length;
    const warnings = warningsIn(status);
    if (warnings.length > known) warnings.forEach((warning) => this.#options.say?.(warning));
    this.#last = status;
    for (const name of this.#endpoints.keys()) {
      if (!status.volumes.some((volume) => volume.name === name)) await this.#closeEndpoints(name);
    }
    for (const { name, writer, replicas } of status.volumes) {
      if (!this.#endpoints.has(name)) this.#endpoints.set(name, this.#openEndpoints(name));
      const endpoints = await this.#endpoints.get(name);
      if (writer === undefined) continue;
      endpoints?.writer.keepOnly([writer.sql]);
      endpoints?.reader.keepOnly([writer, ...replicas].map(({ sql }) => sql));
    }
  }

  async #openEndpoints(volume: string): Promise<Record<EndpointKind, SqlEndpoint>> {
    const { host = LOOPBACK, port: asked } = this.#options;
    const ports = { ...this.#settings.ports[volume] };
    this.#settings.ports[volume] = ports;
    const open = async (kind: EndpointKind, port: number | undefined) => {
      const endpoint = new SqlEndpoint(volume, () => this.#targetsOf(volume, kind));
      // A port of the last start may be taken by now. Only a port that was asked for must be had.
      const fallBack = (error: Error) =>
        port === undefined && ports[kind] ? endpoint.listen({ host, port: 0 }) : Promise.reject(
          new Refusal(`cannot listen on ${host}${port ? `:${port}` : ""}: ${error.message}`),
        );
      ports[kind] =
        (await endpoint.listen({ host, port: port ?? ports[kind] ?? 0 }).catch(fallBack)).port;
      return endpoint;
    };
    const first = volume === FIRST_VOLUME ? asked : undefined;
    const endpoints = {
      writer: await open("writer", first),
      reader: await open("reader", first && first + 1),
    };
    this.#folder.save(this.#settings);
    return endpoints;
  }

  async #closeEndpoints(volume: string): Promise<void> {
    const opening = this.#endpoints.get(volume);
    this.#endpoints.delete(volume);
    for (const endpoint of Object.values(await opening?.catch(() => undefined) ?? {})) {
      endpoint.close();
    }
  }

  /** Without a replica, the reader endpoint leads to the writer. Source: User Guide. */
  async #targetsOf(name: string, kind: EndpointKind): Promise<Endpoint[]> {
    await this.#refresh();
    const { writer, replicas = [] } = this.#last.volumes.find((volume) => volume.name === name) ??
      {};
    const expectsReplicas =
      this.#liveInstances.filter((one) => this.#last.processes[one]).length > 1;
    if (kind === "reader" && expectsReplicas) return replicas.map(({ sql }) => sql);
    return writer ? [writer.sql] : [];
  }

  // Verbs.

  async status(): Promise<LocalStatus> {
    await this.#refresh();
    const { host = LOOPBACK, mutant } = this.#options;
    const urlOf = (volume: string, kind: EndpointKind) =>
      `postgres://redoubt:${this.#secret}@${host.includes(":") ? `[${host}]` : host}:${
        this.#settings.ports[volume]![kind]
      }/${volume}`;
    return {
      ...mutant !== undefined && { mutant },
      processes: Array.from(this.#children, ([name, child]) => this.#statusOf(name, child)),
      deleted: this.#last.deleted,
      volumes: this.#last.volumes.map((volume) => ({
        ...volume,
        urls: { writer: urlOf(volume.name, "writer"), reader: urlOf(volume.name, "reader") },
      })),
    };
  }

  #statusOf(name: string, { pid, isKilled, lastWords }: Child): ProcessStatus {
    if (isKilled) return { name, state: "killed" };
    const isUp = name === CONTROL
      ? this.#isControlUp
      : this.#isControlUp
      ? this.#last.processes[name]
      : pid !== undefined;
    return {
      name,
      state: isUp ? "up" : "down",
      ...pid !== undefined && { pid },
      ...!isUp && lastWords !== undefined && { why: lastWords },
    };
  }

  /** Passes a request on to the control plane. */
  async ask<Result>({ verb, ...request }: OperatorRequest): Promise<Result> {
    await this.#refresh();
    if (!this.#isControlUp) throw new Refusal("the control plane is down");
    const result = await this.#network.call<Result>(this.#control, verb, request, 2 * OPERATION_MS);
    await this.#refresh();
    return result;
  }

  /** The processes that some names stand for. The letter of an AZ stands for its storage nodes. */
  #named(names: readonly string[]): string[] {
    const all = [...this.#children.keys()];
    return [
      ...new Set(names.flatMap((name) => {
        const found = all.filter((one) =>
          one === name || FIRST_NODES.includes(one) && azOf(one) === name.toUpperCase()
        );
        if (found.length > 0) return found;
        throw new Refusal(
          `there is no node ${name}; the AZs are A, B and C, and the nodes are ${all.join(", ")}`,
        );
      })),
    ];
  }

  /** Kills processes, which stay down until they are restarted. Returns their names. */
  async kill(names: readonly string[]): Promise<string[]> {
    const killed = this.#named(names);
    await this.#refresh();
    const { volumes } = this.#last;
    const running = killed.filter((name) => this.#children.get(name)!.pid !== undefined);
    await Promise.all(killed.map((name) => this.#children.get(name)!.kill()));
    recordFault(this.#folder, "crash", running, volumes);
    await this.#refresh();
    // The next status must not show what the processes have reported last.
    if (this.#isControlUp) {
      await this.#until(
        `${killed} still report`,
        ({ processes }) => !killed.some((name) => processes[name]),
      );
    }
    return killed;
  }

  /** Kills processes unless they are down, and starts them. Returns their names. */
  async restart(names: readonly string[]): Promise<string[]> {
    const restarted = await this.kill(names);
    for (const name of restarted) this.#children.get(name)!.start();
    if (this.#children.get(CONTROL)!.isKilled) return restarted;
    await this.#until(
      `not all of ${restarted.join(", ")} are up`,
      ({ processes }) => restarted.every((name) => processes[name] !== false),
    );
    return restarted;
  }

  /** Kills processes, erases their disks, and starts empty ones. Returns their names. */
  async destroy(names: readonly string[]): Promise<string[]> {
    const destroyed = this.#named(names);
    if (destroyed.includes(CONTROL)) {
      throw new Refusal("the design assumes that the control plane's disk is never lost");
    }
    await this.#refresh();
    if (!this.#isControlUp) {
      throw new Refusal("the control plane is down, so it is unknown which copies would be left");
    }
    const { volumes } = this.#last;
    for (const { name, groups } of volumes) {
      const hasQuorum = groups.every(({ segments }) =>
        segments.filter(({ node, state }) =>
          !destroyed.includes(node) && ["up", "filling", "down"].includes(state)
        ).length >= READ_QUORUM
      );
      if (!hasQuorum) {
        throw new Refusal(`that would leave ${name} fewer than three copies, and lose it for good`);
      }
    }
    await this.kill(destroyed);
    for (const name of destroyed) {
      rmSync(this.#folder.placeOf(name).dir, { recursive: true, force: true });
    }
    recordFault(this.#folder, "disk-loss", destroyed, volumes);
    return await this.restart(destroyed);
  }

  /** Adds an instance, which becomes a replica of every volume. Returns its name. */
  async addReplica(): Promise<string> {
    const { instances } = this.#settings;
    if (instances.length >= MOST_INSTANCES) {
      throw new Refusal(`a volume has at most ${MOST_INSTANCES - 1} replicas`);
    }
    const name = Array.from({ length: MOST_INSTANCES }, (_, nth) => `i${nth + 1}`).find((one) =>
      !instances.includes(one)
    )!;
    instances.push(name);
    this.#add(name, { role: "instance", sql: ANY_PORT });
    this.#folder.save(this.#settings);
    await this.ready(OPERATION_MS + LEASE_MS);
    return name;
  }

  /** Removes an instance that writes no volume: the one named, or else the newest. Returns its name. */
  async removeReplica(named?: string): Promise<string> {
    await this.#refresh();
    const { instances } = this.#settings;
    const writers = this.#last.volumes.map(({ writer }) => writer?.instance);
    const replicas = instances.length > 1 ? instances.filter((one) => !writers.includes(one)) : [];
    const name = named ?? replicas.at(-1);
    if (name === undefined || !replicas.includes(name)) {
      throw new Refusal(
        replicas.length === 0
          ? "every instance writes a volume"
          : `${name} is ${writers.includes(name) ? "a writer" : "no instance"}; the replicas are ${
            replicas.join(", ")
          }`,
      );
    }
    await this.#children.get(name)!.kill();
    this.#children.delete(name);
    this.#settings.instances = instances.filter((one) => one !== name);
    this.#folder.save(this.#settings);
    return name;
  }
}

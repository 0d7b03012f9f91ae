/**
 * The hardware of the testbed: its machines, and the features that they have on this system.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  statSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import process from "node:process";
import { AdapterError, type Command, NEEDS_ROOT } from "../api/adapter.ts";
import {
  asCaller,
  asUser,
  type Confinement,
  FIRST_USER,
  inSandbox,
  type MachineFolders,
  type Readable,
} from "./confinement.ts";
import { Disk, type FileSystem, isNearlyFull } from "./disk.ts";
import { Interceptor } from "./interceptor/interceptor.ts";
import { Libc } from "./interceptor/libc.ts";
import { Launcher } from "./interceptor/launcher.ts";
import type { Feature } from "../faults/of_nodes.ts";
import { Machine, makeFolders } from "./machine.ts";
import { OWN_ADDRESS, TestbedNetwork } from "./network.ts";
import { SETS_OWN_USER } from "./own_user.ts";
import { NamespaceProcesses, PlainProcesses } from "./processes.ts";
import { type Isolation, missingTools, NAMESPACE_TOOLS, runTool, shell } from "./system.ts";

/** How the testbed's process was started. */
export interface TestbedOptions {
  readonly isolation: Isolation;
  /** The mount namespace of `drive`, as `/proc/self/ns/mnt` names it. */
  readonly outerNamespace: string;
  readonly fileSystem: FileSystem;
  /** True if `drive` runs as root. Inside a user namespace, every user seems to be root. */
  readonly isRoot: boolean;
  readonly readable: Readable;
  /** What this machine needs to record system calls, if it lacks anything. */
  readonly whyNoStrace?: string | undefined;
  /** The command of the program that starts another program with its calls intercepted. */
  readonly launcher: Command;
}

/** The number of ports that belong to each machine. */
const PORTS = 10;

/** The number of the machine for the S3 server, which outlasts the runs. Nodes have lower numbers. */
const SERVICE = 200;

/**
 * The first port of a testbed. Its ports lie above 10080, the highest that `fetch` refuses, and below
 * those that Linux gives to clients.
 */
export function drawFirstPort(): number {
  return 11_000 + PORTS * randomInt(1900);
}

/** For each feature that needs privileges, what this system needs for it, if it lacks anything. */
export function missingFeatures(
  options: TestbedOptions,
): Partial<Record<Feature, string | undefined>> {
  const { isolation, fileSystem, isRoot } = options;
  // If root lacks a feature of the kernel, it is in a container, where `sudo` would not help.
  const lacking = (feature: string) =>
    isRoot
      ? `needs ${feature}, which this system does not allow (in Docker: --privileged)`
      : NEEDS_ROOT;
  const namespaces = isolation !== "none"
    ? undefined
    : process.platform !== "linux"
    ? "needs Linux"
    : missingTools(NAMESPACE_TOOLS) ?? lacking("namespaces");
  const hasLoops = isolation === "root" && existsSync("/dev/loop-control");
  const loop = namespaces ??
    (hasLoops ? missingTools([`mkfs.${fileSystem}`, "xfs_io"]) : lacking("loop devices"));
  const strict = loop ??
    (existsSync("/dev/fuse") ? missingTools(["nbdkit", "nbdfuse", "losetup"]) : "needs /dev/fuse");
  return { network: namespaces ?? missingTools(["nft"]), loop, strict };
}

/** Without a view of their own, the nodes' users must be able to reach the testbed's folder. */
function parentFor({ isolation, isRoot }: TestbedOptions): string {
  const isOpen = (folder: string): boolean =>
    folder === "/" || (statSync(folder).mode & 0o001) !== 0 && isOpen(dirname(folder));
  return isRoot && isolation === "none" && !isOpen(realpathSync(tmpdir())) ? "/tmp" : tmpdir();
}

/** The machines of one testbed, in a temporary folder. */
export class Testbed {
  readonly #home: string;
  readonly #memoryMib: number;
  /** Undefined without namespaces. */
  #network: TestbedNetwork | undefined;
  /** Undefined on a system without an interceptor, for which `whyNoInterceptor` has the reason. */
  #libc: Libc | undefined;
  readonly #machines: Promise<Machine>[] = [];
  #service: Machine | undefined;
  /** Testbeds without namespaces share their ports, and those without root share `/tmp`. */
  readonly #firstPort = drawFirstPort();

  private constructor(readonly options: TestbedOptions, memoryMib: number) {
    this.#memoryMib = memoryMib;
    this.#home = realpathSync(mkdtempSync(`${parentFor(options)}/redoubt-testbed-`));
  }

  /** @param memoryMib The limit on all disks, their copies and logs. Temporary folders get a second, equal limit. */
  static async create(options: TestbedOptions, memoryMib: number): Promise<Testbed> {
    // What a store's file makes in a data folder has the node's group, and so the node can write to it.
    if (options.isRoot) process.umask(0o002);
    const testbed = new Testbed(options, memoryMib);
    testbed.#libc = await Libc.load().catch(() => undefined);
    if (options.isolation === "none") {
      const folders = ["machines", "temporary"];
      for (const name of folders) mkdirSync(`${testbed.#home}/${name}`);
      for (const name of [".", ...folders]) chmodSync(`${testbed.#home}/${name}`, 0o711);
    } else await testbed.#isolate();
    return testbed;
  }

  async #isolate(): Promise<void> {
    const home = this.#home;
    // Only `devices` is shared, with the namespaces that nbdfuse runs in. An unbindable mount stays
    // out of the nodes' views, with all that is mounted below it. The temporary folders have a device
    // of their own: MariaDB takes a file on the device of /dev/shm for persistent memory.
    const script = `mount -n -t tmpfs -o "size=$2m,mode=700" testbed "$1"; cd "$1"
      mkdir -m 700 machines temporary devices; mount -n --bind machines machines
      mount -n -t tmpfs -o "size=$2m,mode=700" testbed temporary
      mount -n -t tmpfs --make-shared testbed devices; mount -n --make-unbindable "$1"`;
    await shell(script, home, `${this.#memoryMib}`);
    // Killed servers leave their shared memory behind.
    if (this.options.isolation === "user" && !home.startsWith("/dev/shm/")) {
      await runTool("mount", "-n", "-t", "tmpfs", "testbed", "/dev/shm");
    }
    this.#network = await TestbedNetwork.create(home);
  }

  /** Returns the machine with an index from 0, and builds it on first use. */
  machine(index: number): Promise<Machine> {
    this.#machines[index] ??= this.#build(index + 1);
    return this.#machines[index];
  }

  /** The data folder and the folder for logs of each machine. */
  async writableFolders(): Promise<string[]> {
    const machines = await Promise.all(this.#machines);
    return machines.flatMap(({ disk, folders }) => [disk.dir, folders.logs]);
  }

  /** Builds a machine for a server that is not under test. It keeps its processes until {@link close}. */
  async serviceMachine(): Promise<Machine> {
    this.#service = await this.#build(SERVICE);
    await this.#service.reset("folder");
    return this.#service;
  }

  /** Makes an interceptor for the programs of one run. */
  interceptor({ allowsAio }: { readonly allowsAio: boolean }): Interceptor {
    return new Interceptor(this.#libc!.architecture, allowsAio);
  }

  /** The address at which the machines reach this process. */
  get ownAddress(): string {
    return this.#network === undefined ? "127.0.0.1" : OWN_ADDRESS;
  }

  async #build(number: number): Promise<Machine> {
    const user = this.options.isRoot ? FIRST_USER + number : undefined;
    const folders = makeFolders(this.#home, number, user);
    const link = await this.#network?.plugIn(number);
    const confinement = await this.#confine(folders, user);
    const mirror = confinement.view && confinement.view.root + folders.disk;
    const host = link?.host ?? "127.0.0.1";
    const port = this.#firstPort + PORTS * number;
    const disk = new Disk({ ...this.options, home: this.#home, mountPoint: folders.disk, mirror });
    const processes = link ? new NamespaceProcesses(link.namespace) : new PlainProcesses();
    const launcher = this.#libc &&
      new Launcher(this.#libc, [...this.options.launcher, SETS_OWN_USER]);
    return new Machine(host, port, folders, disk, processes, this.#network, confinement, launcher);
  }

  #confine(folders: MachineFolders, user?: number): Confinement | Promise<Confinement> {
    const { isolation, readable } = this.options;
    if (user === undefined) return asCaller(folders, isolation !== "none");
    return isolation === "root"
      ? inSandbox(folders, user, readable)
      : asUser(folders, user, readable);
  }

  /** Throws an {@link AdapterError} if the machines have used up their memory, so that writes fail. */
  assertMemorySuffices(): void {
    const mounts = [this.#home, `${this.#home}/temporary`];
    if (this.#network === undefined || !mounts.some(isNearlyFull)) return;
    throw new AdapterError(
      `the store's disks, their copies, its temporary files or its logs have filled the ` +
        `${this.#memoryMib} MiB of memory that one run may use; let the store allocate less, ` +
        "or set REDOUBT_MEMORY_MIB to more, with fewer --jobs",
    );
  }

  /** Kills all processes, ends all partitions, and releases all disks. */
  async clear(): Promise<void> {
    await Promise.all(this.#machines.map(async (machine) => {
      const { host, processes, disk } = await machine;
      await processes.kill();
      await Promise.all([this.#network?.heal(host), disk.close()]);
    }));
    await this.#network?.endRelay();
  }

  /** Removes the testbed. If this is never called, the kernel removes all but an empty folder. */
  async close(): Promise<void> {
    await Promise.all([this.clear(), this.#service?.processes.kill()]);
    if (this.#network !== undefined) await runTool("umount", "-n", "--lazy", this.#home);
    rmSync(this.#home, { recursive: true });
  }
}

/**
 * The hardware of the testbed: machines with an address, processes and a disk, and which faults
 * they can have here. Machines outlive the runs on them.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import process from "node:process";
import { NEEDS_ROOT } from "../protocol/protocol.ts";
import { type Disk, type FileSystem, Folder, LoopDisk } from "./disk.ts";
import { Network } from "./network.ts";
import { NamespaceProcesses, NOBODY, PlainProcesses, type Processes } from "./processes.ts";
import { type Isolation, missingTools, NAMESPACE_TOOLS, shell } from "./system.ts";

/** How the testbed's process was started. */
export interface TestbedOptions {
  readonly isolation: Isolation;
  /** The mount namespace of `drive`, as `/proc/self/ns/mnt` names it. */
  readonly outerNamespace: string;
  readonly fileSystem: FileSystem;
  /** True if `drive` runs as root. Inside a user namespace, every user seems to be root. */
  readonly isRoot: boolean;
}

/** One machine. */
export interface Machine {
  readonly host: string;
  readonly port: number;
  readonly processes: Processes;
  readonly disk: Disk;
}

/** The number of ports that belong to each machine. */
const PORTS = 10;

/** For each request for a fault that the testbed cannot answer here, the reason. */
export function unavailableFaults(options: TestbedOptions): Record<string, string> {
  const { isolation, fileSystem, isRoot } = options;
  // Root that lacks a feature of the kernel is in a container, where `sudo` would not help.
  const lacking = (feature: string) =>
    isRoot ? `needs ${feature}, which this system does not allow` : NEEDS_ROOT;
  const namespaces = isolation !== "none"
    ? undefined
    : process.platform !== "linux"
    ? "needs Linux"
    : missingTools(NAMESPACE_TOOLS) ?? lacking("namespaces");
  const network = namespaces ?? missingTools(["nft"]);
  const hasLoops = isolation === "root" && existsSync("/dev/loop-control");
  const disks = namespaces ??
    (hasLoops ? missingTools([`mkfs.${fileSystem}`, "xfs_io"]) : lacking("loop devices"));
  const syncs = disks ??
    (existsSync("/dev/fuse") ? missingTools(["nbdkit", "nbdfuse"]) : "needs /dev/fuse");
  return {
    ...network && { isolate: network, partition: network },
    ...disks && { "cut-power": disks, "fill-disk": disks },
    ...syncs && { "fail-sync": syncs },
  };
}

/** The machines of one testbed, in a temporary folder. */
export class Testbed {
  /** Undefined without namespaces. */
  readonly network: Network | undefined;
  readonly #options: TestbedOptions;
  readonly #home: string;
  readonly #machines: Promise<Machine>[] = [];
  /** Testbeds share `/tmp`, where some servers name a socket after their port. */
  readonly #firstPort = 10_000 + PORTS * randomInt(2000);

  private constructor(options: TestbedOptions, home: string, network: Network | undefined) {
    this.#options = options;
    this.#home = home;
    this.network = network;
  }

  static async create(options: TestbedOptions): Promise<Testbed> {
    const home = realpathSync(mkdtempSync(`${tmpdir()}/redoubt-testbed-`));
    chmodSync(home, 0o711);
    if (options.isolation === "none") {
      mkdirSync(`${home}/disks`);
      return new Testbed(options, home, undefined);
    }
    // Only `devices` is shared, with the namespaces that nbdfuse runs in.
    const script = `mount -t tmpfs testbed "$1"; mkdir "$1/disks" "$1/devices"
      mount -t tmpfs testbed "$1/disks"; mount -t tmpfs --make-shared testbed "$1/devices"`;
    await shell(script, home);
    // Killed servers leave their shared memory behind.
    if (!home.startsWith("/dev/shm/")) await shell("mount -t tmpfs testbed /dev/shm");
    // Outside its user namespace the store has root's id, which would let it tune the kernel.
    if (options.isolation === "root") {
      await shell("mount --bind -o ro /proc/sys /proc/sys; mount --bind -o ro /sys /sys");
    }
    return new Testbed(options, home, await Network.create(home));
  }

  /** Returns the machine with an index from 0, and builds it on first use. */
  machine(index: number): Promise<Machine> {
    this.#machines[index] ??= this.#build(index + 1);
    return this.#machines[index];
  }

  async #build(number: number): Promise<Machine> {
    const home = this.#home;
    const name = `${number}`;
    const port = this.#firstPort + PORTS * number;
    if (this.network === undefined) {
      const user = process.getuid?.() === 0 ? NOBODY : undefined;
      const disk = new Folder(home, name, user);
      return { host: "127.0.0.1", port, processes: new PlainProcesses(user), disk };
    }
    const { host, namespace } = await this.network.plugIn(number);
    const disk = "cut-power" in unavailableFaults(this.#options)
      ? new Folder(home, name)
      : new LoopDisk({ ...this.#options, home }, name);
    return { host, port, processes: new NamespaceProcesses(namespace), disk };
  }

  /** Kills all processes, ends all partitions, and releases all disks. */
  async clear(): Promise<void> {
    await Promise.all(this.#machines.map(async (machine) => {
      const { host, processes, disk } = await machine;
      await processes.kill();
      await Promise.all([this.network?.heal(host), disk.close()]);
    }));
  }

  /** Removes the testbed. If this is never called, the kernel removes all but an empty folder. */
  async close(): Promise<void> {
    await this.clear();
    if (this.network !== undefined) await shell('umount --lazy "$1"', this.#home);
    rmSync(this.#home, { recursive: true });
  }
}

/**
 * A file system on a loop device, whose image is in memory. It can lose power.
 *
 * @module
 */
import { existsSync, readlinkSync, rmSync } from "node:fs";
import { basename, dirname } from "node:path";
import { mountsHere } from "./mounts.ts";
import { backingFileOf, shutDownFileSystem } from "./shutdown.ts";
import { StrictDevice } from "./strict_device.ts";
import { runTool, shell, until } from "./system.ts";

/** The file systems that a disk can have. */
export const FILE_SYSTEMS = ["ext4", "xfs"] as const;

/** One of the {@link FILE_SYSTEMS}. */
export type FileSystem = typeof FILE_SYSTEMS[number];

/** The size of each file system. */
export const DISK_GIB = 1;

const MAKE: Readonly<Record<FileSystem, string>> = {
  ext4: "mkfs.ext4 -q -m 0 -b 4096 -E lazy_itable_init=0",
  xfs: "mkfs.xfs -q",
};

/** ext4 commits its journal only when asked, and XFS accepts several copies of one image. */
const OPTIONS: Readonly<Record<FileSystem, string>> = { ext4: "commit=600", xfs: "nouuid" };

/** Where a file system is mounted. */
export interface MountSite {
  /** The testbed's folder: a private tmpfs, so images take memory only where they have data. */
  readonly home: string;
  readonly outerNamespace: string;
  readonly fileSystem: FileSystem;
  readonly mountPoint: string;
  /** The same folder inside the node's view of the files, if the node has such a view. */
  readonly mirror: string | undefined;
}

/** A mounted file system. */
export class LoopFileSystem {
  /** The device under the loop device, if the file system was made with a strict device. */
  strictDevice: StrictDevice | undefined;
  readonly #site: MountSite;
  readonly #isStrict: boolean;
  readonly #image: string;
  /** The loop device, as `MAJOR:MINOR`. */
  #loop = "";

  private constructor(site: MountSite, isStrict: boolean) {
    this.#site = site;
    this.#isStrict = isStrict;
    this.#image = `${site.mountPoint}.img`;
  }

  /** Mounts an empty file system. */
  static async create(site: MountSite, isStrict: boolean): Promise<LoopFileSystem> {
    const made = new LoopFileSystem(site, isStrict);
    const blank = `${site.mountPoint}.blank`;
    if (!existsSync(blank)) {
      const script = `truncate -s ${DISK_GIB}G "$1"; ${MAKE[site.fileSystem]} "$1"
        fallocate --dig-holes "$1"`;
      await shell(script, blank);
    }
    await runTool("cp", "--sparse=always", blank, made.#image);
    await made.#mount();
    return made;
  }

  /** Loses all that was not synced, and replays the journal. No process may be using the files. */
  async cutPower(): Promise<void> {
    if (!this.#isStrict) await shutDownFileSystem({ ...this.#site, image: this.#image });
    await this.#unmount();
    await this.#mount();
  }

  /** Unmounts the file system, and frees its memory. */
  async remove(): Promise<void> {
    await this.#unmount();
    rmSync(this.#image);
  }

  async #mount(): Promise<void> {
    const { home, fileSystem, mountPoint, mirror } = this.#site;
    if (this.#isStrict) {
      this.strictDevice = await StrictDevice.over(home, basename(dirname(mountPoint)), this.#image);
    }
    const file = this.strictDevice?.path ?? this.#image;
    const options = `loop,nosuid,nodev,${OPTIONS[fileSystem]}`;
    await runTool("mount", "-n", "-t", fileSystem, "-o", options, file, mountPoint);
    this.#loop = mountsHere().findLast((one) => one.path === mountPoint)!.device;
    if (this.#isStrict) await this.#bypassPageCache();
    if (mirror !== undefined) await runTool("mount", "-n", "--bind", mountPoint, mirror);
  }

  /**
   * The page cache of a strict device keeps the data of a failed write, and never saves it. A store
   * that reads with `O_DIRECT` would take that data for what is on its disk.
   */
  async #bypassPageCache(): Promise<void> {
    const name = basename(readlinkSync(`/sys/dev/block/${this.#loop}`));
    await runTool("losetup", "--direct-io=on", `/dev/${name}`);
  }

  async #unmount(): Promise<void> {
    const { mountPoint, mirror } = this.#site;
    const loop = this.#loop;
    const file = backingFileOf(loop);
    await this.strictDevice?.unplug();
    // A process that was ending by itself has left its node, but may hold files for a moment.
    await runTool("umount", "-n", "--lazy", ...mirror === undefined ? [] : [mirror], mountPoint);
    // While the loop device exists, mounting its file again could revive the old file system.
    await until("a loop device to detach", () => !file || backingFileOf(loop) !== file);
    await this.strictDevice?.remove();
  }
}

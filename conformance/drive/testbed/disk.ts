/**
 * The disk of a machine, and the saved copies of its contents.
 *
 * @module
 */
import { chmodSync, existsSync, mkdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import process from "node:process";
import { removeEntries } from "./files.ts";
import { LoopFileSystem, type MountSite } from "./loop_file_system.ts";
import { runTool, shell, unlessThrows } from "./system.ts";

export { DISK_GIB, FILE_SYSTEMS, type FileSystem } from "./loop_file_system.ts";

/**
 * - `folder`: a plain folder, which costs least and has no faults of its own.
 * - `loop`: a file system on a loop device, which can lose power and fill up.
 * - `strict`: a file system on a device whose writes can fail, which costs several times as much.
 */
export type DiskKind = "folder" | "loop" | "strict";

/** A disk with a smaller share of free blocks counts as full. */
const MIN_FREE = 0.01;

/**
 * Takes all free space. The last blocks are written one by one, because a larger write that fails
 * leaves room for dozens of commits.
 */
const FILL = '{ fallocate -l "$2" "$1"; dd if=/dev/zero bs="$3" >>"$1"; } || true';

/** Only the owner has access, and new files get the folder's group. */
const DATA_MODE = 0o2700;

const COPY = process.platform === "linux" ? ["-a", "--sparse=always"] : ["-Rp"];

/** A disk. It has no contents until it is loaded. */
export class Disk {
  /** The top folder of the disk. */
  readonly root: string;
  /** The folder for the store's data. */
  readonly dir: string;
  /** The kind that the next {@link load} makes. */
  kind: DiskKind = "folder";
  /** Undefined for a plain folder. */
  fileSystem: LoopFileSystem | undefined;
  /** True if a fault has taken the free space since the last load. XFS frees it with a delay. */
  #wasFilled = false;
  /** True from {@link fill} until {@link free}. */
  #isFilled = false;
  readonly #site: MountSite;

  constructor(site: MountSite) {
    this.#site = site;
    this.root = site.mountPoint;
    this.dir = `${this.root}/data`;
  }

  /** Replaces the contents durably by a saved copy, or by an empty folder if there is no such copy. */
  async load(name: string): Promise<void> {
    await this.close();
    if (this.kind !== "folder") {
      this.fileSystem = await LoopFileSystem.create(this.#site, this.kind === "strict");
      chmodSync(this.root, 0o755);
    }
    if (existsSync(this.#copy(name))) await runTool("cp", ...COPY, this.#copy(name), this.dir);
    else {
      mkdirSync(this.dir);
      chmodSync(this.dir, DATA_MODE);
    }
    if (this.fileSystem !== undefined) await runTool("sync", "-f", this.dir);
  }

  /** Saves the contents, synced or not, under a name. No process may be writing. */
  async save(name: string): Promise<void> {
    rmSync(this.#copy(name), { recursive: true, force: true });
    await runTool("cp", ...COPY, this.dir, this.#copy(name));
  }

  /** Discards the contents. The saved copies stay. */
  async close(): Promise<void> {
    const { fileSystem } = this;
    this.fileSystem = undefined;
    this.#wasFilled = false;
    this.#isFilled = false;
    await fileSystem?.remove();
    removeEntries(this.root);
  }

  /** Takes all free space with one file. */
  async fill(): Promise<void> {
    this.#wasFilled = true;
    this.#isFilled = true;
    const { bavail, bsize } = statfsSync(this.root);
    const most = Math.max(1, bavail * bsize - 2 ** 20);
    await shell(FILL, `${this.root}/ballast`, `${most}`, `${bsize}`);
  }

  /**
   * Gives back the space that {@link fill} took. The removal is not synced, because a sync would also
   * save what the store has not synced.
   */
  free(): void {
    this.#isFilled = false;
    rmSync(`${this.root}/ballast`, { force: true });
  }

  /** Loses all that was not synced. No process may be using the files. */
  async cutPower(): Promise<void> {
    await this.fileSystem?.cutPower();
    // A power cut can undo the unsynced removal of the file that filled the disk.
    if (!this.#isFilled) this.free();
  }

  /** Has the store's own data taken all the space? */
  get isOutgrown(): boolean {
    return this.fileSystem !== undefined && !this.#wasFilled && isNearlyFull(this.root);
  }

  /**
   * Has the file system stopped after an error of its device? It then works again only after a new
   * mount. It may stop long after the error, when it next needs the block that was not written.
   */
  hasStopped(): boolean {
    if (this.fileSystem?.strictDevice === undefined) return false;
    try {
      writeFileSync(`${this.root}/probe`, "");
      rmSync(`${this.root}/probe`);
      return false;
    } catch (error) {
      return (error as NodeJS.ErrnoException).code !== "ENOSPC";
    }
  }

  #copy(name: string): string {
    return `${this.root}.${name}`;
  }
}

/** Has the file system of a path almost no free space? */
export function isNearlyFull(path: string): boolean {
  const space = unlessThrows(() => statfsSync(path));
  return space !== undefined && space.bavail < MIN_FREE * space.blocks;
}

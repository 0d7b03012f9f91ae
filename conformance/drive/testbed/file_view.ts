/**
 * The files as the programs of one node see them: a root folder that shows the whole machine
 * read-only. Some folders are **covered** by a folder of the testbed, which hides their contents:
 * the temporary folders, `/dev` and `/run`. A path that the store needs is then **shown** in the cover.
 * A folder that is closed to other users, such as `/root`, is covered when a path in it is shown.
 *
 * @module
 */
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { AdapterError } from "../api/adapter.ts";
import { bindLine, isWithin, mountsHere } from "./mounts.ts";
import { SYSTEM_ENV, unlessThrows } from "./system.ts";

/** The entries of `/dev` that a node has. None of them is a disk. */
const DEVICES = ["null", "zero", "full", "random", "urandom"];
const DEVICE_LINKS = { fd: "fd", stdin: "fd/0", stdout: "fd/1", stderr: "fd/2" };

/** The permission bits that let other users read, and execute or search. */
const READ = 0o004;
const SEARCH = 0o001;

/** A root folder for `chroot`. Changes take effect with {@link apply}. */
export class FileView {
  /** The root folder, as the testbed sees it. */
  readonly root: string;
  readonly #folder: string;
  readonly #home: string;
  /** For each covered folder, the folder that the node sees in its place. */
  readonly #covers = new Map<string, string>();
  /** The mount points, links and folders that the view has made in covers. */
  readonly #made = new Set<string>();
  readonly #shown = new Set(["/"]);
  /** The closed files that have been replaced by readable copies. */
  readonly #copied = new Set<string>();
  /** The mounts that {@link apply} has yet to make, as lines of fstab(5). */
  #pending = "";
  #names = 0;

  /**
   * @param folder An empty folder for the view's own files.
   * @param home The testbed's folder, whose mounts the view leaves out.
   */
  constructor(folder: string, home: string) {
    this.root = `${folder}/root`;
    this.#folder = folder;
    this.#home = home;
    mkdirSync(this.root, { recursive: true });
    this.#bindTree("/");
    for (const hidden of ["/dev", "/run"].filter(existsSync)) this.#cover(hidden);
    for (const name of DEVICES) this.show(`/dev/${name}`);
    for (const [name, target] of Object.entries(DEVICE_LINKS)) {
      symlinkSync(`/proc/self/${target}`, `${this.#covers.get("/dev")}/${name}`);
    }
  }

  /** Did the view make this entry of a cover? Removing the entry would take a path from the node. */
  owns(path: string): boolean {
    return this.#made.has(path);
  }

  /** Puts a folder of the testbed at a path, and lets the node write to it. */
  share(folder: string, path: string): void {
    this.show(dirname(path));
    this.#makeEntry(path, makeFolder);
    this.#pending += bindLine(folder, this.root + path, ["bind", "nosuid", "nodev"]);
    this.#covers.set(path, folder);
  }

  /** Gives the node a file with other contents. */
  replace(path: string, contents: string): void {
    const file = this.#newName();
    writeFileSync(file, contents);
    chmodSync(file, 0o644);
    this.#pending += bindLine(file, this.root + realpathSync(path), ["bind", "ro"]);
  }

  /** Lets the node reach a path, if it exists. A file keeps its permissions. */
  show(path: string): void {
    if (this.#shown.has(path) || !existsSync(path)) return;
    this.#shown.add(path);
    this.show(dirname(path));
    // This resolves the links in all but the last part of the path.
    const real = join(realpathSync(dirname(path)), basename(path));
    if (this.#covers.has(real)) return;
    const stats = lstatSync(real);
    if (stats.isSymbolicLink()) {
      const target = readlinkSync(real);
      this.#makeEntry(real, (entry) => symlinkSync(target, entry));
      this.show(resolve(dirname(real), target));
    } else if (stats.isDirectory() && !(stats.mode & SEARCH)) this.#cover(real);
    else if (this.#makeEntry(real, stats.isDirectory() ? makeFolder : makeFile)) {
      this.#bindTree(real);
    }
  }

  /** Shows a folder with its entries, except those that begin with a dot or are closed. */
  showFolder(path: string): void {
    this.show(path);
    const real = unlessThrows(() => realpathSync(path));
    if (real === undefined || !this.#covers.has(real)) return;
    for (const name of readdirSync(real).filter((one) => !one.startsWith("."))) {
      const stats = unlessThrows(() => statSync(join(real, name)));
      const isOrdinary = stats?.isFile() || stats?.isDirectory();
      if (isOrdinary && stats!.mode & READ) this.show(join(real, name));
    }
  }

  /** Shows a file that the node must be able to read and run, even if it is closed to other users. */
  showFile(path: string): void {
    this.show(path);
    const real = realpathSync(path);
    if (statSync(real).mode & READ || this.#copied.has(real)) return;
    const copy = this.#newName();
    copyFileSync(real, copy);
    chmodSync(copy, 0o755);
    this.#copied.add(real);
    this.#pending += bindLine(copy, this.root + real, ["bind", "ro"]);
  }

  /** Makes the pending mounts, in one process. It blocks, so that no fault begins meanwhile. */
  apply(): void {
    if (this.#pending === "") return;
    const table = `${this.#folder}/fstab`;
    writeFileSync(table, this.#pending);
    this.#pending = "";
    const options = { env: SYSTEM_ENV, encoding: "utf8" } as const;
    const { status, stderr } = spawnSync("mount", ["-n", "--all", "--fstab", table], options);
    if (status !== 0) throw new AdapterError(`the testbed cannot isolate a node: ${stderr.trim()}`);
  }

  #cover(path: string): void {
    const isInCover = this.#makeEntry(path, makeFolder);
    const cover = isInCover ? this.#entryOf(path)! : this.#newName();
    this.#covers.set(path, cover);
    if (isInCover) return;
    makeFolder(cover);
    this.#pending += bindLine(cover, this.root + path, ["bind", "ro"]);
  }

  /** Where a path lies in the cover of its folder, if that folder is covered. */
  #entryOf(path: string): string | undefined {
    const cover = this.#covers.get(dirname(path));
    return cover && `${cover}/${basename(path)}`;
  }

  /** Makes the entry of a path in a cover. Returns false if there is no cover, or the name is taken. */
  #makeEntry(path: string, make: (entry: string) => void): boolean {
    const entry = this.#entryOf(path);
    if (entry === undefined || unlessThrows(() => lstatSync(entry))) return false;
    make(entry);
    this.#made.add(entry);
    return true;
  }

  /** Mounts a path, and then each mount below it, because `ro` applies to one mount only. */
  #bindTree(path: string): void {
    const mounts = mountsHere();
    const below = mounts.map((one) => one.path).filter((one) =>
      isWithin(one, path) && !isWithin(one, this.#home) && !isWithin(one, "/proc") &&
      existsSync(one)
    );
    for (const source of new Set([path, ...below.sort()])) {
      const around = mounts.filter((one) => isWithin(source, one.path));
      const { flags } = around.sort((a, b) => a.path.length - b.path.length).at(-1)!;
      const kept = flags.filter((flag) => flag === "nodev" || flag === "noexec");
      this.#pending += bindLine(source, this.root + source, ["rbind", "ro", "nosuid", ...kept]);
    }
  }

  #newName(): string {
    this.#names++;
    return `${this.#folder}/${this.#names}`;
  }
}

function makeFolder(path: string): void {
  mkdirSync(path);
  chmodSync(path, 0o755);
}

function makeFile(path: string): void {
  writeFileSync(path, "");
}

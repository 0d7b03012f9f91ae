/**
 * The folder of a cluster on one machine: its secret, its settings, and a folder for each process.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { z } from "zod";
import pWaitFor from "p-wait-for";
import { settingsFileOf, settingsIn } from "../../formats/cluster_directory.ts";
import { FormatError } from "../../formats/versions.ts";
import { type Endpoint, Refusal } from "../net/network.ts";
import { isLocked } from "../platform/lock.ts";
import { syncFolder } from "../platform/sync_folder.ts";

/** The two endpoints of a volume. */
export type EndpointKind = "writer" | "reader";

/** The schema of the settings in `cluster.json`. */
export const SETTINGS = z.object({
  /** Where `cluster start` listens for the other verbs, or has listened last, and in which folder. */
  supervisor: z.object({ host: z.string(), port: z.int(), folder: z.string() }).optional(),
  /** The names of the instances. */
  instances: z.array(z.string().regex(/^i\d+$/)).min(1),
  /** The backtrack window. Unit: seconds. */
  window: z.number().nonnegative(),
  /** The bucket for backups, unless that is the folder's own. */
  bucket: z.string().optional(),
  /** How far back a restore can go. Unit: seconds. */
  retention: z.number().positive().optional(),
  /** The bound on the trace of each process. Unit: megabytes. */
  traceSize: z.number().positive().optional(),
  /** The port of each endpoint, by the name of its volume. */
  ports: z.record(z.string(), z.object({ writer: z.int(), reader: z.int() }).partial()),
});

/** What outlasts a stop of the cluster, besides the disks. */
export type ClusterSettings = z.infer<typeof SETTINGS>;

/** The names of all that a restore makes in its folder. */
const MADE_BY_RESTORE = /^(restoring|lock|secret|cluster\.json(\.new)?|bucket|control|[abci][12])$/;

/** How long the processes of a killed restore may take to end. Unit: milliseconds. */
const ORPHANS_MS = 30_000;

const POLL_MS = 50;

/** The folder of a process's disk, within the folder of that process. */
const DISK = "disk";

/** Replaces a file atomically and durably. */
export function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { flush: true });
  renameSync(`${path}.new`, path);
  syncFolder(dirname(path));
}

/** One cluster's folder. */
export class ClusterFolder {
  readonly path: string;
  readonly secretFile: string;
  /** The bucket of a cluster that has been given no other. */
  readonly bucket: string;
  readonly #settingsFile: string;
  /** The file that exists from the start of a restore until its end. */
  readonly #restoringFile: string;

  constructor(path: string) {
    this.path = resolve(path);
    this.secretFile = join(this.path, "secret");
    this.bucket = join(this.path, "bucket");
    this.#settingsFile = join(this.path, "cluster.json");
    this.#restoringFile = join(this.path, "restoring");
  }

  /** True if a cluster has been started here before. */
  get hasCluster(): boolean {
    return existsSync(this.#settingsFile);
  }

  /** The path without links, which tells a folder from its copy. */
  get realPath(): string {
    return realpathSync(this.path);
  }

  /**
   * The `backupOwner` of this folder with a bucket. It tells the folder from most copies, also from one
   * that takes its place. The folder's own bucket is copied and moved with it.
   */
  ownerOf(bucket: string): string {
    if (bucket === this.bucket) return "";
    return `${bucket} ${this.realPath} ${statSync(this.path, { bigint: true }).ino}`;
  }

  /** Where the cluster of this folder has listened last. A copy of a folder has its original's. */
  get supervisor(): Endpoint | undefined {
    const supervisor = this.load()?.supervisor;
    return supervisor && supervisor.folder === this.realPath ? supervisor : undefined;
  }

  /** Makes the folder, for its owner alone. Throws a {@link Refusal} if the folder has other files. */
  prepare(): void {
    const others = this.#names().filter((name) => !/^(lock|secret|cluster\.json\.new)$/.test(name));
    mkdirSync(this.path, { recursive: true });
    // The processes of a killed restore may outlive it for a moment, and make their folders again.
    if (!this.hasCluster && !this.isRestoring && others.length > 0) {
      throw new Refusal(`${this.path} is neither empty nor the folder of a cluster`);
    }
    chmodSync(this.path, 0o700);
  }

  #names(): string[] {
    const stats = statSync(this.path, { throwIfNoEntry: false });
    if (stats?.isDirectory() === false) throw new Refusal(`${this.path} is a file, and no folder`);
    return stats ? readdirSync(this.path) : [];
  }

  /** Does a file or a folder exist within this one? */
  contains(path: string): boolean {
    return existsSync(path) && existsSync(this.path) &&
      `${realpathSync(path)}${sep}`.startsWith(`${this.realPath}${sep}`);
  }

  /** True if a restore has begun here, and has not ended. */
  get isRestoring(): boolean {
    return existsSync(this.#restoringFile);
  }

  /** Throws a {@link Refusal} unless the folder is empty, or has only what a killed restore has left. */
  assertTakesRestore(): void {
    if (!this.#names().every((name) => this.isRestoring && MADE_BY_RESTORE.test(name))) {
      throw new Refusal(`${this.path} is not empty, and a restore makes a new cluster`);
    }
  }

  /** Empties the folder for a restore. Returns a function that removes all that the restore makes. */
  async beginRestore(): Promise<() => Promise<void>> {
    this.assertTakesRestore();
    const firstMade = mkdirSync(this.path, { recursive: true });
    if (!this.isRestoring) writeFileSync(this.#restoringFile, "", { flush: true });
    if (isLocked(this.path)) throw new Refusal(`a restore already runs in ${this.path}`);
    await this.#removeRestored();
    return async () => {
      await this.#removeRestored();
      this.endRestore();
      for (let made = this.path; firstMade && made.startsWith(firstMade); made = dirname(made)) {
        rmdirSync(made);
      }
    };
  }

  /** The processes of a killed restore write until they notice its end, so this waits for them. */
  async #removeRestored(): Promise<void> {
    const message = new Refusal(`processes of an earlier restore still run in ${this.path}`);
    const timeout = { milliseconds: ORPHANS_MS, message };
    await pWaitFor(() => this.#tryToRemoveRestored(), { interval: POLL_MS, timeout });
  }

  #tryToRemoveRestored(): boolean {
    const names = this.#names().filter((name) => name !== "restoring");
    if (names.some((name) => isLocked(this.diskOf(name)))) return false;
    try {
      for (const name of names) rmSync(join(this.path, name), { recursive: true, force: true });
      return true;
    } catch (error) {
      // A process that is still starting has no lock yet.
      if ((error as { code?: string }).code === "ENOTEMPTY") return false;
      throw error;
    }
  }

  endRestore(): void {
    rmSync(this.#restoringFile);
  }

  /** Writes a new secret, unless there is one. */
  makeSecret(): void {
    if (existsSync(this.secretFile) && statSync(this.secretFile).size > 0) return;
    writeFileSync(this.secretFile, `${randomBytes(16).toString("hex")}\n`, {
      mode: 0o600,
      flush: true,
    });
  }

  /** What clients and processes must prove. Throws a {@link Refusal} if other users can read it. */
  get secret(): string {
    if ((statSync(this.secretFile).mode & 0o077) !== 0) {
      throw new Refusal(`other users can read the cluster's secret: chmod 600 ${this.secretFile}`);
    }
    return readFileSync(this.secretFile, "utf8").trim();
  }

  /** @throws {FormatError} If the folder is of a newer version. */
  load(): ClusterSettings | undefined {
    return this.hasCluster ? this.#read().settings : undefined;
  }

  /** True if the folder has a cluster that may need a migration. */
  get isOld(): boolean {
    return this.hasCluster && this.#read().isOld;
  }

  #read(): { settings: ClusterSettings; isOld: boolean } {
    const text = readFileSync(this.#settingsFile, "utf8");
    try {
      const { settings, isOld } = settingsIn(JSON.parse(text), this.path);
      return { settings: SETTINGS.parse(settings), isOld };
    } catch (error) {
      if (error instanceof FormatError) throw error;
      const why = error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message;
      throw new Refusal(`${this.#settingsFile} is damaged: ${why}`);
    }
  }

  /** Replaces the settings, and states the current version. */
  save(settings: ClusterSettings, { isMigrating = false }: { isMigrating?: boolean } = {}): void {
    const text = JSON.stringify(settingsFileOf(settings, isMigrating), null, 2);
    replaceFile(this.#settingsFile, `${text}\n`);
  }

  /** The folder of a process's disk. */
  diskOf(name: string): string {
    return join(this.path, name, DISK);
  }

  /** The disk and the trace of a process. The trace outlives the disk. */
  placeOf(name: string): { readonly dir: string; readonly trace: string } {
    mkdirSync(join(this.path, name), { recursive: true });
    return { dir: this.diskOf(name), trace: join(this.path, name, `${name}.trace`) };
  }
}

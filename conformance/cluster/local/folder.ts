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
  statSync,
  writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { z } from "zod";
import { type Endpoint, Refusal } from "../net/network.ts";

/** The two endpoints of a volume. */
export type EndpointKind = "writer" | "reader";

const SETTINGS = z.object({
  /** Where `cluster start` listens for the other verbs, or has listened last, and in which folder. */
  supervisor: z.object({ host: z.string(), port: z.int(), folder: z.string() }).optional(),
  /** The names of the instances. */
  instances: z.array(z.string().regex(/^i\d+$/)).min(1),
  /** The backtrack window. Unit: seconds. */
  window: z.number().nonnegative(),
  /** The bound on the trace of each process. Unit: megabytes. */
  traceSize: z.number().positive().optional(),
  /** The port of each endpoint, by the name of its volume. */
  ports: z.record(z.string(), z.object({ writer: z.int(), reader: z.int() }).partial()),
});

/** What outlasts a stop of the cluster, besides the disks. */
export type ClusterSettings = z.infer<typeof SETTINGS>;

/** One cluster's folder. */
export class ClusterFolder {
  readonly path: string;
  readonly secretFile: string;
  readonly #settingsFile: string;

  constructor(path: string) {
    this.path = resolve(path);
    this.secretFile = join(this.path, "secret");
    this.#settingsFile = join(this.path, "cluster.json");
  }

  /** True if a cluster has been started here before. */
  get hasCluster(): boolean {
    return existsSync(this.#settingsFile);
  }

  /** The path without links, which tells a folder from its copy. */
  get realPath(): string {
    return realpathSync(this.path);
  }

  /** Where the cluster of this folder has listened last. A copy of a folder has its original's. */
  get supervisor(): Endpoint | undefined {
    const supervisor = this.load()?.supervisor;
    return supervisor && supervisor.folder === this.realPath ? supervisor : undefined;
  }

  /** Makes the folder, for its owner alone. Throws a {@link Refusal} if the folder has other files. */
  prepare(): void {
    if (statSync(this.path, { throwIfNoEntry: false })?.isDirectory() === false) {
      throw new Refusal(`${this.path} is a file, and no folder`);
    }
    mkdirSync(this.path, { recursive: true });
    const others = readdirSync(this.path).filter((name) =>
      !/^(lock|secret|cluster\.json\.new)$/.test(name)
    );
    if (!this.hasCluster && others.length > 0) {
      throw new Refusal(`${this.path} is neither empty nor the folder of a cluster`);
    }
    chmodSync(this.path, 0o700);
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

  load(): ClusterSettings | undefined {
    if (!this.hasCluster) return undefined;
    const text = readFileSync(this.#settingsFile, "utf8");
    try {
      return SETTINGS.parse(JSON.parse(text));
    } catch (error) {
      const why = error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message;
      throw new Refusal(`${this.#settingsFile} is damaged: ${why}`);
    }
  }

  save(settings: ClusterSettings): void {
    writeFileSync(`${this.#settingsFile}.new`, `${JSON.stringify(settings, null, 2)}\n`, {
      flush: true,
    });
    renameSync(`${this.#settingsFile}.new`, this.#settingsFile);
  }

  /** The disk and the trace of a process. The trace outlives the disk. */
  placeOf(name: string): { readonly dir: string; readonly trace: string } {
    mkdirSync(join(this.path, name), { recursive: true });
    return { dir: join(this.path, name, "disk"), trace: join(this.path, name, `${name}.trace`) };
  }
}

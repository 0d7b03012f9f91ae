/**
 * The folder of a cluster on one machine: its secret, its settings, and a folder for each process.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { type Endpoint, Refusal } from "../net/network.ts";

/** The two endpoints of a volume. */
export type EndpointKind = "writer" | "reader";

/** What outlasts a stop of the cluster, besides the disks. */
export interface Settings {
  /** Where `cluster start` listens for the other verbs, or has listened last. */
  supervisor?: Endpoint;
  /** The names of the instances. */
  instances: string[];
  /** The backtrack window. Unit: seconds. */
  window: number;
  /** The port of each endpoint, by the name of its volume. */
  readonly ports: Record<string, Partial<Record<EndpointKind, number>>>;
}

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

  /** Makes the folder of a new cluster. Throws a {@link Refusal} if the folder has other files. */
  prepare(): void {
    mkdirSync(this.path, { recursive: true, mode: 0o700 });
    const others = readdirSync(this.path).filter((name) =>
      !/^(lock|secret|cluster\.json\.new)$/.test(name)
    );
    if (!this.hasCluster && others.length > 0) {
      throw new Refusal(`${this.path} is neither empty nor the folder of a cluster`);
    }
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

  load(): Settings | undefined {
    if (!this.hasCluster) return undefined;
    const text = readFileSync(this.#settingsFile, "utf8");
    try {
      return JSON.parse(text);
    } catch (error) {
      throw new Refusal(`${this.#settingsFile} is no JSON: ${(error as Error).message}`);
    }
  }

  save(settings: Settings): void {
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

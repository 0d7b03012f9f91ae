/**
 * One machine of the testbed: an address, processes, a disk, temporary folders and a folder for logs.
 *
 * @module
 */
import type { Feature } from "../faults/of_nodes.ts";
import type { ChildProcess, StdioOptions } from "node:child_process";
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  rmSync,
  type Stats,
  writeFileSync,
} from "node:fs";
import type { ChangedFile, Command } from "../api/adapter.ts";
import {
  CODE_CACHE,
  type Confinement,
  type MachineFolders,
  TEMPORARY_FOLDERS,
} from "./confinement.ts";
import type { Disk, DiskKind } from "./disk.ts";
import { copyFiles, copyTree, filesOf, type IsSkipped, removeEntries } from "./files.ts";
import type { Interceptor } from "./interceptor/interceptor.ts";
import type { Launcher } from "./interceptor/launcher.ts";
import type { WallClock } from "./clock/wall_clock.ts";
import type { TestbedNetwork } from "./network.ts";
import type { Processes } from "./processes.ts";
import { BEFORE, openOutput, straceCommand } from "./strace.ts";

/** The saved copy of a disk as the store's `install` has left it. */
export const TEMPLATE = "template";

/** How much data is kept of a disk or of the logs after a failure. Unit: bytes. */
const MAX_KEPT = 2 ** 27;

/** The largest contents that are copied after every power cut. Unit: bytes. */
const MAX_AFTER_CUT = 2 ** 22;

/** Makes the folders of the machine with a number. Only its user, if it has one, may write there. */
export function makeFolders(home: string, number: number, user?: number): MachineFolders {
  const own = `${home}/machines/${number}`;
  const disk = `${own}/disk`;
  const temporary = `${home}/temporary/${number}`;
  const logs = `${own}/logs`;
  for (const folder of [own, disk, temporary, `${temporary}/var`, `${temporary}/dev`]) {
    mkdirSync(folder);
    chmodSync(folder, 0o755);
  }
  for (const folder of [logs, ...TEMPORARY_FOLDERS.map((path) => temporary + path)]) {
    mkdirSync(folder);
    // The sticky bit protects the entries that root makes there.
    chmodSync(folder, 0o1770);
    if (user !== undefined) chownSync(folder, 0, user);
  }
  return { home, own, disk, data: `${disk}/data`, temporary, logs };
}

/** A machine. It outlives the runs on it. */
export class Machine {
  /** For each power cut of this run, the files that it has changed. */
  cuts: ChangedFile[][] = [];
  /** When this run began. Unit: milliseconds since 1970. */
  began = 0;
  /** The folder into which the system calls of this run's programs are recorded, if they are. */
  recording: string | undefined;
  /** Intercepts the system calls of this run's programs, if the run needs that. */
  interceptor: Interceptor | undefined;
  /** The wall clock of this run's programs, if the run may step it. */
  clock: WallClock | undefined;
  /** Further variables for the environment of this run's programs. */
  variables: Readonly<Record<string, string>> = {};
  readonly #confinement: Confinement;
  readonly #launcher: Launcher | undefined;
  readonly #afterCut: string;

  /**
   * @param network Undefined without namespaces.
   * @param launcher Undefined on a system that cannot intercept calls.
   */
  constructor(
    readonly host: string,
    readonly port: number,
    readonly folders: MachineFolders,
    readonly disk: Disk,
    readonly processes: Processes,
    readonly network: TestbedNetwork | undefined,
    confinement: Confinement,
    launcher: Launcher | undefined,
  ) {
    this.#launcher = launcher;
    this.#confinement = confinement;
    this.#afterCut = `${folders.own}/after-cut`;
  }

  /** The user of the machine's programs, if that is not the testbed's. */
  get user(): number | undefined {
    return this.#confinement.user;
  }

  /** Does the machine have a feature in this run? */
  has(feature: Feature): boolean {
    if (feature === "network" || feature === "relay") return this.network !== undefined;
    if (feature === "interceptor") return this.interceptor !== undefined;
    if (feature === "clock") return this.clock !== undefined;
    return this.disk.kind === "strict" || this.disk.kind === feature;
  }

  /** Starts a program in the data folder, whose files then all belong to the machine's user. */
  spawn(program: Command, output: number | "pipe"): ChildProcess {
    const { recording } = this;
    const handlers = [this.interceptor ?? [], this.clock ?? []].flat();
    const launcher = handlers.length > 0 ? this.#launcher : undefined;
    const intercepted = launcher?.around(program, handlers);
    const { command, ...confined } = this.#confinement.confine(
      intercepted?.command ?? program,
      recording ? straceCommand(launcher !== undefined) : [],
    );
    const env = { ...confined.env, ...this.variables, ...intercepted?.variables };
    const before = recording && `${recording}/${BEFORE}`;
    if (before && !existsSync(before)) copyTree(this.disk.dir, before);
    const calls = recording ? openOutput(recording, this.user) : "ignore";
    const stdio: StdioOptions = [calls, output, output];
    const child = this.processes.spawn(command, { ...confined, env, stdio });
    if (calls !== "ignore") closeSync(calls);
    launcher?.serve(child, handlers);
    return child;
  }

  /** Prepares a machine without processes for a new run, with a saved copy of its disk. */
  async reset(kind: DiskKind, copy = TEMPLATE): Promise<void> {
    this.cuts = [];
    this.recording = undefined;
    this.interceptor = undefined;
    this.clock = undefined;
    this.disk.kind = kind;
    rmSync(this.#afterCut, { recursive: true, force: true });
    removeEntries(this.folders.logs, isCodeCache);
    await this.replaceDisk(copy);
    this.began = Date.now();
  }

  /** Makes a further empty data folder on the disk, and returns its path. */
  addDataFolder(number: number): string {
    const dir = `${this.disk.dir}-${number}`;
    mkdirSync(dir, { mode: 0o700 });
    if (this.user !== undefined) chownSync(dir, this.user, this.user);
    return dir;
  }

  /** Boots a machine without processes from a saved copy of its disk. */
  async replaceDisk(name: string): Promise<void> {
    await Promise.all([this.disk.load(name), this.#loseMemory()]);
  }

  /** Makes a machine without processes lose all that it has not synced, and boots it. */
  async cutPower(): Promise<void> {
    const before = this.#sizes();
    await Promise.all([this.disk.cutPower(), this.#loseMemory()]);
    const after = this.#sizes();
    const paths = [...new Set([...before.keys(), ...after.keys()])].sort();
    const changed = paths.filter((path) => before.get(path) !== after.get(path));
    this.cuts.push(changed.map((path) => ({
      path,
      ...before.has(path) && { before: before.get(path)! },
      ...after.has(path) && { after: after.get(path)! },
    })));
    rmSync(this.#afterCut, { recursive: true, force: true });
    const total = after.values().reduce((sum, size) => sum + size, 0);
    if (total <= MAX_AFTER_CUT) copyFiles(this.disk.dir, this.#afterCut, Infinity);
  }

  /** Copies a data folder to `to`, and the data as the last power cut left it to `to.after-cut`. */
  keepData(dir: string, to: string): void {
    mkdirSync(to, { recursive: true });
    keepFiles(dir, to);
    keepFiles(this.#afterCut, `${to}.after-cut`);
  }

  /** Copies what the store has written to the folder for logs. */
  keepLogs(to: string): void {
    keepFiles(this.folders.logs, to, isCodeCache);
  }

  /** Has the store put a file into the folder for logs? */
  get hasLogs(): boolean {
    return filesOf(this.folders.logs, isCodeCache).size > 0;
  }

  /** The files that the store has in its temporary folders, by the paths that it knows. */
  temporaryFiles(): Map<string, Stats> {
    return new Map(
      TEMPORARY_FOLDERS.flatMap((folder) =>
        [...filesOf(this.folders.temporary + folder, this.#isOfView)]
          .map(([path, stats]) => [`${folder}/${path}`, stats] as const)
      ),
    );
  }

  readonly #isOfView: IsSkipped = (path) => this.#confinement.view?.owns(path) ?? false;

  async #loseMemory(): Promise<void> {
    for (const path of TEMPORARY_FOLDERS) {
      removeEntries(this.folders.temporary + path, this.#isOfView);
    }
    await this.#confinement.clearSharedMemory?.();
  }

  /** The size of each file: by relative path on the disk, and by absolute path elsewhere. */
  #sizes(): Map<string, number> {
    const files = [...filesOf(this.disk.dir), ...this.temporaryFiles()];
    return new Map(files.map(([path, { size }]) => [path, size]));
  }
}

function isCodeCache(path: string): boolean {
  return path.endsWith(`/${CODE_CACHE}`);
}

function keepFiles(from: string, to: string, isSkipped?: IsSkipped): void {
  const incomplete = copyFiles(from, to, MAX_KEPT, isSkipped);
  if (incomplete.length > 0) writeFileSync(`${to}.incomplete.txt`, `${incomplete.join("\n")}\n`);
}

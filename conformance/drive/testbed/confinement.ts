/**
 * Which user the programs of a node run as, and which files they reach. There is one confinement for
 * each combination of root and namespaces.
 *
 * @module
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import process from "node:process";
import type { Command } from "../api/adapter.ts";
import { FileView } from "./file_view.ts";
import { giveTo } from "./files.ts";
import { isWithin } from "./mounts.ts";
import { SETS_OWN_USER } from "./own_user.ts";
import type { SpawnOptions } from "./processes.ts";
import { PATH, runTool, shell, unlessThrows } from "./system.ts";

/** The folders of one machine. */
export interface MachineFolders {
  /** The testbed's folder. */
  readonly home: string;
  /** The folder that holds the machine's disk and its logs. */
  readonly own: string;
  readonly disk: string;
  readonly data: string;
  /** Holds each temporary folder under its usual path, such as `var/tmp`. */
  readonly temporary: string;
  readonly logs: string;
}

/** What a node must be able to read, besides the programs on the PATH and in its commands. */
export interface Readable {
  readonly files: readonly string[];
  readonly folders: readonly string[];
  /** The folder in which Deno keeps the modules that it has downloaded or compiled. */
  readonly denoDir?: string;
}

/** How the programs of one machine start. */
export interface Confinement {
  /** The user of the programs, if that is not the testbed's. */
  readonly user?: number;
  /** The programs' view of the files, if they have their own. */
  readonly view?: FileView;
  /** Returns the command that starts a program, with its options. A tracer's words go before the program's. */
  confine(
    command: Command,
    tracer: Command,
  ): Omit<SpawnOptions, "stdio"> & { readonly command: Command };
  /** Removes the System V objects that killed programs have left. */
  clearSharedMemory?(): Promise<unknown>;
}

/** The temporary folders of a node. */
export const TEMPORARY_FOLDERS = ["/tmp", "/var/tmp", "/dev/shm"];

/** The folder in a node's logs where Deno caches compiled code from one start to the next. */
export const CODE_CACHE = ".deno";

/** The user of a machine is this plus the machine's number. Debian and systemd assign no such ids. */
export const FIRST_USER = 60_700;

const USER_NAME = "redoubt";

/** The id that a caller without root appears to have, instead of root of the testbed's namespace. */
const NOBODY = 65534;

/** Without root, programs have the rights and the environment of the caller. */
export function asCaller({ data, temporary }: MachineFolders, hasNamespaces: boolean): Confinement {
  const env = { ...process.env, PATH, TMPDIR: `${temporary}/tmp` };
  const asNobody = ["unshare", `--map-user=${NOBODY}`, `--map-group=${NOBODY}`, "--"];
  const prefix = hasNamespaces ? asNobody : [];
  return {
    confine: (command, tracer) => ({ command: [...prefix, ...tracer, ...command], cwd: data, env }),
  };
}

/** With root but no namespaces, only the permissions of files limit the programs of a user. */
export function asUser(folders: MachineFolders, user: number, { denoDir }: Readable): Confinement {
  const env = cleanEnvironment(`${folders.temporary}/tmp`);
  return {
    user,
    confine(program, tracer) {
      giveTo(user, folders.data);
      const cwd = folders.data;
      const command = [...tracer, ...program];
      if (!command.includes(SETS_OWN_USER)) return { command, cwd, env, uid: user, gid: user };
      const words = command.map((word) => word === SETS_OWN_USER ? `${word}=${user}` : word);
      // Setting the ids, even to those of root, drops the supplementary groups.
      return { command: words, cwd, env: { ...env, DENO_DIR: denoDir }, uid: 0, gid: user };
    },
  };
}

/** With root and namespaces, the programs of a user see the machine read-only. */
export async function inSandbox(
  folders: MachineFolders,
  user: number,
  readable: Readable,
): Promise<Confinement> {
  const view = viewFor(folders, user, readable);
  const DENO_DIR = makeCodeCache(folders, user, readable);
  const env = { ...cleanEnvironment("/tmp"), DENO_DIR, DENO_NO_UPDATE_CHECK: "1" };
  const ipc = `--ipc=${folders.own}/ipc`;
  await shell('touch "$1"; unshare --ipc="$1" true', `${folders.own}/ipc`);
  const enters = [ipc, `--root=${view.root}`, `--wd=${view.root}${folders.data}`];
  const prefix = [
    ...["setpriv", `--reuid=${user}`, `--regid=${user}`, "--clear-groups", "--no-new-privs"],
    ...["--inh-caps=-all", "--bounding-set=-all", "--"],
  ];
  const programs = new Set<string>();
  return {
    user,
    view,
    confine(command, tracer) {
      giveTo(user, folders.data);
      // The launcher of the interceptor has its program after a `--`.
      for (const program of new Set([command[0]!, command[command.indexOf("--") + 1] ?? ""])) {
        if (!programs.has(program)) showProgram(program, view, folders.home);
        programs.add(program);
      }
      for (const word of command) showPathIn(word, view, folders.home);
      view.apply();
      return { command: [...prefix, ...tracer, ...command], cwd: "/", env, enters };
    },
    clearSharedMemory: () => runTool("nsenter", ipc, "ipcrm", "--all"),
  };
}

function cleanEnvironment(temporary: string): NodeJS.ProcessEnv {
  return { PATH, HOME: temporary, TMPDIR: temporary, USER: USER_NAME, LANG: "C.UTF-8" };
}

function viewFor(folders: MachineFolders, user: number, readable: Readable): FileView {
  // A closed folder gets a cover, so the node sees only the entries that are shared below.
  chmodSync(folders.own, 0o700);
  const view = new FileView(`${folders.own}/view`, folders.home);
  for (
    const path of TEMPORARY_FOLDERS.filter((one) => unlessThrows(() => realpathSync(one)) === one)
  ) {
    view.share(folders.temporary + path, path);
  }
  for (const path of [folders.disk, folders.logs]) view.share(path, path);
  const prepend = (path: string, line: string) =>
    view.replace(path, `${line}\n${readFileSync(path, "utf8")}`);
  prepend("/etc/passwd", `${USER_NAME}:x:${user}:${user}::/tmp:/bin/sh`);
  prepend("/etc/group", `${USER_NAME}:x:${user}:`);
  const searched = PATH.split(":").filter((folder) => folder.startsWith("/"));
  for (const folder of [...searched, ...readable.folders]) view.showFolder(resolve(folder));
  for (const file of readable.files) view.showFile(file);
  for (const name of SHARED_CACHES) view.show(`${readable.denoDir}/${name}`);
  view.apply();
  return view;
}

/**
 * The downloads in Deno's folder, which a node only reads. Each node keeps its own compiled code: Deno
 * waits 150 ms for every module that it cannot add to its cache.
 */
const SHARED_CACHES = ["npm", "remote"];

function makeCodeCache({ logs }: MachineFolders, user: number, { denoDir }: Readable): string {
  const folder = `${logs}/${CODE_CACHE}`;
  mkdirSync(folder);
  for (const name of denoDir === undefined ? [] : SHARED_CACHES) {
    if (existsSync(`${denoDir}/${name}`)) symlinkSync(`${denoDir}/${name}`, `${folder}/${name}`);
  }
  giveTo(user, folder);
  return folder;
}

function showProgram(program: string, view: FileView, home: string): void {
  const places = PATH.split(":").map((folder) => resolve(folder, program));
  const found = places.find((path) => unlessThrows(() => statSync(path).isFile()));
  if (found !== undefined && !isWithin(found, home)) view.showFile(found);
}

/** Shows the file or folder that a word of a command names, as in `--config=/etc/a`. */
function showPathIn(word: string, view: FileView, home: string): void {
  const path = /^(?:[\w-]+=)?(?<path>\/.*)$/.exec(word)?.groups?.path;
  if (path === undefined || [home, "/proc", "/sys"].some((one) => isWithin(path, one))) return;
  const stats = unlessThrows(() => statSync(path));
  if (!stats?.isFile() && !stats?.isDirectory()) return;
  view.show(resolve(path));
  const folder = resolve(stats.isFile() ? dirname(path) : path);
  if (!["/dev", "/run", ...TEMPORARY_FOLDERS].includes(folder)) view.showFolder(folder);
}

/**
 * Builds the command that runs a store on the testbed, in the best namespaces that the user has.
 *
 * @module
 */
import process from "node:process";
import { fileURLToPath } from "node:url";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { ROOT } from "../../cli/installation.ts";
import { runToEnd } from "../../cli/processes.ts";
import { commandOf, denoConfig, download } from "../../cli/programs.ts";
import type { HostTask, StoreSource } from "../host/task.ts";
import { AdapterError } from "../api/adapter.ts";
import type { FileSystem } from "../testbed/disk.ts";
import type { Command } from "../api/define_store.ts";
import { INSTALLS_FILTER } from "../testbed/interceptor/arguments.ts";
import { SETS_OWN_USER } from "../testbed/own_user.ts";
import { whyNoStrace } from "../testbed/strace.ts";
import { type Isolation, missingTools, NAMESPACE_TOOLS } from "../testbed/system.ts";
import type { Readable } from "../testbed/confinement.ts";

/**
 * When `drive` dies, so does process 1 of the PID namespace, even if the store's client is blocked.
 * The kernel then ends all that the testbed has made.
 */
const UNSHARE =
  "setpriv --pdeathsig=KILL unshare --mount --net --pid --fork --kill-child --mount-proc".split(
    " ",
  );

/** Process 1 is a shell, because it must reap orphans. The testbed has no route to a proxy. */
const INIT = ["sh", "-c", 'NO_PROXY="*" no_proxy="*" "$@"; exit $?', "init"];

const PREFIXES: Readonly<Record<Isolation, Command>> = {
  root: [...UNSHARE, ...INIT],
  user: [...UNSHARE, "--map-root-user", ...INIT],
  none: [],
};

/**
 * The host makes short-lived garbage. Threads that collect it cost more than they save, and so do the
 * full collections that V8 begins while the heap is small or the host is waiting. Few of its functions
 * run often enough to repay the optimizing compiler.
 */
const HOST_FLAGS = [
  "--single-threaded-gc",
  "--min-semi-space-size=32",
  "--initial-old-space-size=128",
  "--no-memory-reducer",
  "--invocation-count-for-turbofan=20000",
];

/** A launcher, or the process of an embedded store, seldom lives long enough to repay V8's threads. */
const BRIEF_FLAGS = ["--single-threaded"];

/** The time that a store's file has to load, which may include downloads. */
const LOAD_MS = 300_000;

/**
 * Returns the command of an adapter that runs a store on a testbed of its own.
 *
 * @throws {AdapterError} If the store's file cannot be imported, or exports no store.
 */
export async function testbedCommand(
  source: StoreSource,
  fileSystem: FileSystem = "ext4",
): Promise<Command> {
  const command = commandOf("host", HOST_FLAGS);
  const [lack] = await Promise.all([
    whyNoStrace(),
    assertLoads(source, command),
    // The testbed has no route out, and its programs and the store may import packages on demand.
    download(["host", "embed", "interceptor"], "url" in source ? [source.url] : []),
  ]);
  const isRoot = process.getuid?.() === 0;
  const isolation = await bestIsolation(isRoot);
  const outerNamespace = (await runToEnd("readlink", ["/proc/self/ns/mnt"])).stdout.trim();
  const readable = readableFor(source, denoConfig());
  const machine = { isolation, outerNamespace, fileSystem, isRoot, whyNoStrace: lack };
  const options = { ...machine, readable, launcher: commandOf("interceptor", BRIEF_FLAGS) };
  const embed = [...commandOf("embed", BRIEF_FLAGS), SETS_OWN_USER, INSTALLS_FILTER];
  const task: HostTask = { job: "serve", source, options, embed };
  return [...PREFIXES[isolation], ...command, JSON.stringify(task)];
}

/** Loads a store once outside the testbed, where Deno can download the packages that it needs. */
async function assertLoads(source: StoreSource, [program, ...args]: Command) {
  const task = JSON.stringify({ job: "load", source } satisfies HostTask);
  const { success, stderr } = await runToEnd(program!, [...args, task], { timeout: LOAD_MS });
  if (success) return;
  throw new AdapterError(`cannot load ${localFileOf(source) ?? "the store"}: ${stderr.trim()}`);
}

/** The path of a store's file, unless the store is a program or ships in a remote package. */
function localFileOf(source: StoreSource): string | undefined {
  return "url" in source && source.url.startsWith("file:") ? fileURLToPath(source.url) : undefined;
}

/** Root gets no user namespace, because the store would keep root's access to files in it. */
async function bestIsolation(isRoot: boolean): Promise<Isolation> {
  if (process.platform !== "linux" || missingTools(NAMESPACE_TOOLS)) return "none";
  const isolation = isRoot ? "root" : "user";
  const [program, ...args] = PREFIXES[isolation];
  return (await runToEnd(program!, [...args, "true"])).success ? isolation : "none";
}

/** The files that mark the top of a project. */
const MANIFESTS = ["package.json", "deno.json", "deno.jsonc"];

/**
 * Finds what a node must read to import a store: the runtime, Redoubt, and the store's project.
 *
 * @param config The configuration file that Deno is given, if any.
 */
function readableFor(source: StoreSource, config: string | undefined): Readable {
  const files = [process.execPath];
  if (config !== undefined) files.push(config);
  const file = localFileOf(source);
  if (file !== undefined) files.push(file);
  const folders = files.map((file) => dirname(file));
  folders.push(resolve(fileURLToPath(ROOT)));
  const projects = folders.flatMap(ancestorsOf).filter((folder) =>
    [...MANIFESTS, "node_modules"].some((name) => existsSync(join(folder, name)))
  );
  return { files, folders: [...new Set([...folders, ...projects])], denoDir: denoDir() };
}

function ancestorsOf(folder: string): string[] {
  const parent = dirname(folder);
  return parent === folder ? [] : [parent, ...ancestorsOf(parent)];
}

/** Where Deno keeps its caches on Linux. */
function denoDir(): string {
  const { DENO_DIR, XDG_CACHE_HOME = join(homedir(), ".cache") } = process.env;
  return resolve(DENO_DIR ?? join(XDG_CACHE_HOME, "deno"));
}

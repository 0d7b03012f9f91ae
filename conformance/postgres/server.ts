/**
 * Private PostgreSQL servers in temporary folders, without a network port.
 *
 * @module
 */
import { chownSync, mkdirSync } from "node:fs";
import { readdir } from "node:fs/promises";
import process from "node:process";
import type { Lsn } from "../../model/basics.ts";
import { hexOf } from "../../traces/mod.ts";
import { UsageError } from "../cli/command.ts";
import { ChildProcess, ProcessError, runToEnd, type Timeouts } from "../runtime/processes.ts";
import { connect, PORT, type Session, USER } from "./connections.ts";

/** A PostgreSQL installation on this machine. */
export interface Binaries {
  /** Returns the path of a PostgreSQL program, such as `initdb`. */
  readonly path: (program: string) => string;
  /** The major version of PostgreSQL. */
  readonly major: number;
  /** The user and group to run PostgreSQL as. Set only when Redoubt runs as root. */
  readonly identity: { readonly uid?: number; readonly gid?: number };
}

const OLDEST_MAJOR = 15;
const DEBIAN_FOLDER = "/usr/lib/postgresql";
const ACCOUNT = "postgres";
const INSTALL = "install it: apt-get install postgresql";

/**
 * Finds PostgreSQL in `bindir`, else the newest Debian package, else on the search path. Throws a
 * {@link UsageError} with instructions if there is no suitable version.
 */
export async function findBinaries(bindir?: string): Promise<Binaries> {
  const folder = bindir ?? await newestPackaged();
  const path = (program: string) => folder === undefined ? program : `${folder}/${program}`;
  const version = await outputOf(path("postgres"), ["--version"]);
  const major = Number(/\(PostgreSQL\) (\d+)/.exec(version ?? "")?.[1]);
  if (Number.isNaN(major)) {
    const where = folder ?? `${DEBIAN_FOLDER} or the search path`;
    throw new UsageError(`there is no PostgreSQL in ${where}; ${INSTALL}`);
  }
  if (major < OLDEST_MAJOR) {
    throw new UsageError(
      `PostgreSQL ${major} is too old, ${OLDEST_MAJOR} or newer is needed; ${INSTALL}`,
    );
  }
  return { path, major, identity: process.getuid?.() === 0 ? await accountIds() : {} };
}

async function newestPackaged(): Promise<string | undefined> {
  try {
    const names = (await readdir(DEBIAN_FOLDER)).map(Number);
    const versions = names.filter((version) => version >= 1).sort((a, b) => b - a);
    return versions[0] === undefined ? undefined : `${DEBIAN_FOLDER}/${versions[0]}/bin`;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** Returns the ids of the account to run PostgreSQL as, because PostgreSQL does not run as root. */
async function accountIds(): Promise<{ uid: number; gid: number }> {
  const uid = await outputOf("id", ["-u", ACCOUNT]);
  const gid = await outputOf("id", ["-g", ACCOUNT]);
  if (uid === undefined || gid === undefined) {
    throw new UsageError(
      `PostgreSQL does not run as root, and there is no user ${ACCOUNT}; ` +
        "run this as another user, or install the package postgresql, which makes one",
    );
  }
  return { uid: Number(uid), gid: Number(gid) };
}

/** What the program printed, or undefined if it does not exist or failed. */
async function outputOf(program: string, args: string[]): Promise<string | undefined> {
  const { success, stdout } = await runToEnd(program, args);
  return success ? stdout.trim() : undefined;
}

/** What the servers of one run share. */
export interface ServerContext {
  /** The PostgreSQL installation to use. */
  readonly binaries: Binaries;
  /** The parent folder, which has a subfolder for each server. */
  readonly folder: string;
  /** Ends every wait when something fails. */
  readonly timeouts: Timeouts;
  /** Receives the log of a server as it is written. */
  readonly onLog?: (text: string) => void;
}

/** A running server. Disposal stops the server immediately, as in a crash. */
export interface Server extends AsyncDisposable {
  /** The folder of the server's Unix socket. */
  readonly socket: string;
  /** The folder of the server's WAL. */
  readonly wal: string;
  /** A connection whose commits do not wait for any standby. */
  readonly admin: Session;
  /** Returns the server's log so far. */
  readonly log: () => string;
  /** Sends a signal to all processes of the server. */
  readonly signalAll: (signal: "STOP" | "CONT" | "QUIT") => Promise<void>;
  /** Shuts the server down cleanly, so that its data folder needs no recovery. */
  readonly shutDown: () => Promise<void>;
}

const SERVER_SETTINGS: Readonly<Record<string, string>> = {
  listen_addresses: "",
  shared_buffers: "16MB",
  port: `${PORT}`,
  // No WAL is removed, so that it can be read or streamed at any later time.
  wal_keep_size: "1TB",
  max_wal_size: "4GB",
  checkpoint_timeout: "1h",
  autovacuum: "off",
};
/** The size of a WAL segment. Small segments are quick to create and copy. Unit: MiB. */
const SEGMENT_MIB = 1;

/** The name of the first primary. */
export const PRIMARY = "primary";

/** Creates the folder for a server's socket and `data` if it is missing, and returns its path. */
export function makeServerFolder(
  { binaries, folder }: Pick<ServerContext, "binaries" | "folder">,
  name: string,
): string {
  const { uid, gid } = binaries.identity;
  const own = `${folder}/${name}`;
  mkdirSync(own, { mode: 0o700, recursive: true });
  if (uid !== undefined) chownSync(own, uid, gid ?? -1);
  return own;
}

/** Initializes a cluster and starts its primary. `more` has additional settings. */
export async function startCluster(
  context: ServerContext,
  more: Readonly<Record<string, string>> = {},
): Promise<Server> {
  await runProgram(context.binaries, "initdb", [
    ...["-D", `${makeServerFolder(context, PRIMARY)}/data`, "-U", USER, "-A", "trust"],
    ...["-E", "UTF8", "--locale=C", "--no-sync", `--wal-segsize=${SEGMENT_MIB}`],
  ]);
  return await startServer(context, PRIMARY, more);
}

/** Starts the server whose data is in the folder `name`. `more` has additional settings. */
export async function startServer(
  { binaries, folder, timeouts, onLog }: ServerContext,
  name: string,
  more: Readonly<Record<string, string>> = {},
): Promise<Server> {
  const socket = `${folder}/${name}`;
  const settings = Object.entries({
    ...SERVER_SETTINGS,
    unix_socket_directories: socket,
    ...more,
  });
  const server = new ChildProcess(binaries.path("postgres"), {
    args: ["-D", `${socket}/data`, ...settings.flatMap((pair) => ["-c", pair.join("=")])],
    name: `PostgreSQL (${name})`,
    timeouts,
    onStderr: onLog,
    ...binaries.identity,
  });
  // Use an immediate shutdown, because an orderly one would wait for paused standbys.
  const stop = () => server.end("SIGQUIT");
  try {
    await timeouts.until("PostgreSQL to start", () => server.stderr.includes("ready to accept"));
    return {
      socket,
      wal: `${socket}/data/pg_wal`,
      admin: await connect({ socket, name: "admin", commit: "local" }),
      log: () => server.stderr,
      signalAll: (signal) => signalAll(server.pid, signal),
      shutDown: () => server.end("SIGINT"),
      [Symbol.asyncDispose]: stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * Signals a server and its children. Each child leads its own process group, so the children are
 * signalled one by one. A shell lists them, because Deno lets no program with limited permissions
 * read /proc.
 */
async function signalAll(pid: number, signal: string): Promise<void> {
  const script = `kill -${signal} ${pid}; kill -${signal} $(cat /proc/${pid}/task/${pid}/children)`;
  await runToEnd("sh", ["-c", script]);
}

/**
 * Runs a PostgreSQL program and returns its output. Throws a {@link ProcessError} on a failure that
 * does not match `expected`.
 */
export async function runProgram(
  { path, identity }: Binaries,
  program: string,
  args: string[],
  expected?: RegExp,
): Promise<string> {
  const { success, stdout, stderr } = await runToEnd(path(program), args, {
    cwd: "/", // PostgreSQL's user may have no access to the current folder
    env: { ...process.env, LC_ALL: "C" },
    ...identity,
  });
  const complaint = stderr.trim();
  if (success || expected?.test(complaint)) return stdout;
  throw new ProcessError(`${program} failed: ${complaint}`);
}

/**
 * Returns `pg_waldump`'s output for the first timeline, from `start` to the last complete record.
 */
export async function dumpWal(binaries: Binaries, wal: string, start: Lsn): Promise<string> {
  const args = ["--path", wal, "--timeline", "1", "--start", hexOf(start)];
  return await runProgram(binaries, "pg_waldump", args, /error in WAL record|could not find file/);
}

/** The value of a setting, as the server shows it. */
export async function showSetting(admin: Session, setting: string): Promise<string> {
  const { rows: [row] } = await admin.query(`SHOW ${setting}`);
  return row![setting]!;
}

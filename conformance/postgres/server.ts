/**
 * Private PostgreSQL servers in temporary folders, without a network port.
 *
 * @module
 */
import { chownSync, mkdirSync } from "node:fs";
import process from "node:process";
import type { Lsn } from "../../model/basics.ts";
import { hexOf } from "../../traces/mod.ts";
import { UsageError } from "../cli/command.ts";
import { ChildProcess, ProcessError, runToEnd, type Timeouts } from "../runtime/processes.ts";
import { type Binaries, INITDB_OPTIONS } from "./binaries.ts";
import { connect, PORT, type Session } from "./connections.ts";

const ACCOUNT = "postgres";

/** The user and group to run PostgreSQL as. Empty unless Redoubt runs as root. */
type Identity = { readonly uid?: number; readonly gid?: number };

/** Returns the ids of the account to run PostgreSQL as, because PostgreSQL does not run as root. */
async function identity(): Promise<Identity> {
  if (process.getuid?.() !== 0) return {};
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
}

/** A running server. Disposal stops the server immediately, as in a crash. */
export interface Server extends AsyncDisposable {
  /** The folder of the server's Unix socket. */
  readonly socket: string;
  /** The folder of the server's WAL. */
  readonly wal: string;
  /** A connection of the superuser. */
  readonly admin: Session;
  /** Returns the server's log so far. */
  readonly log: () => string;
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

/** The name of the server that {@link startCluster} makes. */
export const PRIMARY = "primary";

/** Initializes a cluster and starts its primary. `more` has additional settings. */
export async function startCluster(
  context: ServerContext,
  more: Readonly<Record<string, string>> = {},
): Promise<Server> {
  const own = `${context.folder}/${PRIMARY}`;
  const { uid, gid } = await identity();
  mkdirSync(own, { mode: 0o700, recursive: true });
  if (uid !== undefined) chownSync(own, uid, gid ?? -1);
  await runProgram(context.binaries, "initdb", ["-D", `${own}/data`, ...INITDB_OPTIONS]);
  return await startServer(context, PRIMARY, more);
}

/** Starts the server whose data is in the folder `name`. `more` has additional settings. */
export async function startServer(
  { binaries, folder, timeouts }: ServerContext,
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
    ...await identity(),
  });
  const stop = () => server.end("SIGQUIT");
  try {
    await timeouts.until("PostgreSQL to start", () => server.stderr.includes("ready to accept"));
    return {
      socket,
      wal: `${socket}/data/pg_wal`,
      admin: await connect({ host: socket, name: "admin" }),
      log: () => server.stderr,
      [Symbol.asyncDispose]: stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * Runs a PostgreSQL program and returns its output. Throws a {@link ProcessError} on a failure that
 * does not match `expected`.
 */
async function runProgram(
  { path }: Binaries,
  program: string,
  args: string[],
  expected?: RegExp,
): Promise<string> {
  const { success, stdout, stderr } = await runToEnd(path(program), args, {
    cwd: "/", // PostgreSQL's user may have no access to the current folder
    env: { ...process.env, LC_ALL: "C" },
    ...await identity(),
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

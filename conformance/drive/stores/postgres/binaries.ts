/**
 * Finds the programs of PostgreSQL.
 *
 * @module
 */
import { readdir } from "node:fs/promises";
import { runToEnd } from "../../../cli/processes.ts";

/** A PostgreSQL installation on this machine. */
export interface Binaries {
  /** Returns the path of a PostgreSQL program, such as `initdb`. */
  readonly path: (program: string) => string;
  /** The major version of PostgreSQL. */
  readonly major: number;
}

/** The options of `initdb`, but for the folder. WAL segments of 1 MiB are quick to make and copy. */
export const INITDB_OPTIONS: readonly string[] = [
  "--username=postgres",
  "--auth=trust",
  "--encoding=UTF8",
  "--locale=C",
  "--no-sync",
  "--wal-segsize=1",
];

const OLDEST_MAJOR = 15;
const DEBIAN_FOLDER = "/usr/lib/postgresql";
const INSTALL = "install it: apt-get install postgresql";

/**
 * Finds PostgreSQL in `bindir`, else the newest Debian package, else on the search path. Throws an
 * error with instructions if there is no suitable version.
 */
export async function findBinaries(bindir?: string): Promise<Binaries> {
  const folder = bindir ?? await newestPackaged();
  const path = (program: string) => folder === undefined ? program : `${folder}/${program}`;
  const { stdout } = await runToEnd(path("postgres"), ["--version"]);
  const major = Number(/\(PostgreSQL\) (\d+)/.exec(stdout)?.[1]);
  if (Number.isNaN(major)) {
    const where = folder ?? `${DEBIAN_FOLDER} or the search path`;
    throw new Error(`there is no PostgreSQL in ${where}; ${INSTALL}`);
  }
  if (major < OLDEST_MAJOR) {
    throw new Error(
      `PostgreSQL ${major} is too old, ${OLDEST_MAJOR} or newer is needed; ${INSTALL}`,
    );
  }
  return { path, major };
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

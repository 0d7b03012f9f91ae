/**
 * Debian's PostgreSQL in a temporary folder, for a comparison with the cluster.
 *
 * @module
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, readdirSync } from "node:fs";
import process from "node:process";
import pg from "pg";
import { temporaryFolder } from "../../../cli/file_system.ts";
import { sleep } from "../../../cli/processes.ts";

const INITDB = [
  "--username=postgres",
  "--auth=trust",
  "--encoding=UTF8",
  "--locale=C",
  "--no-sync",
];

/** The path of one of PostgreSQL's programs. */
export function debianProgram(name: string): string {
  return `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql")[0]}/bin/${name}`;
}

/** Starts a server that has only a Unix socket, and connects to it. */
export async function startPostgresql(): Promise<{ client: pg.Client } & AsyncDisposable> {
  const folder = await temporaryFolder();
  // PostgreSQL does not run as root.
  const idOf = (flag: string) => Number(execFileSync("id", [flag, "postgres"]));
  const user = process.getuid?.() === 0 ? { uid: idOf("-u"), gid: idOf("-g") } : undefined;
  if (user) chownSync(folder.path, user.uid, user.gid);
  const options = { ...user, cwd: folder.path, stdio: "ignore" } as const;
  await once(spawn(debianProgram("initdb"), ["-D", "data", ...INITDB], options), "close");
  const settings = ["-k", folder.path, "--listen_addresses=", "--fsync=off", "--timezone=UTC"];
  const server = spawn(debianProgram("postgres"), ["-D", "data", ...settings], options);
  const closed = once(server, "close");
  while (server.exitCode === null) {
    const client = new pg.Client({ host: folder.path, user: "postgres" });
    if (await client.connect().then(() => true, () => false)) {
      return {
        client,
        async [Symbol.asyncDispose]() {
          await client.end();
          server.kill("SIGINT");
          await closed;
          await folder[Symbol.asyncDispose]();
        },
      };
    }
    await sleep(100);
  }
  throw new Error(`PostgreSQL has not started in ${folder.path}`);
}

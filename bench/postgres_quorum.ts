/**
 * Six PostgreSQL servers on loopback, with their default settings. A commit waits for four copies.
 *
 * @module
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync } from "node:fs";
import process from "node:process";
import { query } from "../conformance/cluster/local/query.ts";
import type { Binaries } from "../conformance/drive/stores/postgres/binaries.ts";
import { sleep } from "../conformance/cli/processes.ts";

const FIRST_PORT = 25_432;
const STANDBYS = 5;

/** Starts the servers in a folder. PostgreSQL does not run as root, so root runs it as `postgres`. */
export async function startQuorum({ path }: Binaries, dir: string) {
  const idOf = (flag: string) => Number(execFileSync("id", [flag, "postgres"]));
  const user = process.getuid?.() === 0 ? { uid: idOf("-u"), gid: idOf("-g") } : undefined;
  if (user) chownSync(dir, user.uid, user.gid);
  const options = { ...user, cwd: dir, stdio: "ignore" } as const;
  const url = `postgres://postgres@127.0.0.1:${FIRST_PORT}/postgres`;
  const start = (nth: number) => {
    const settings = [
      `port=${FIRST_PORT + nth}`,
      "unix_socket_directories=",
      "synchronous_standby_names=ANY 3 (*)",
    ];
    return spawn(
      path("postgres"),
      ["-D", `${nth}`, ...settings.flatMap((one) => ["-c", one])],
      options,
    );
  };
  const until = async (sql: string) => {
    while (!(await query(url, sql).catch(() => []))[0]?.[0]) await sleep(100);
  };
  execFileSync(path("initdb"), ["-D", "0", "--username=postgres", "--auth=trust"], options);
  const servers = [start(0)];
  await until("select true");
  for (let nth = 1; nth <= STANDBYS; nth++) {
    execFileSync(
      path("pg_basebackup"),
      ["-D", `${nth}`, "-d", url, "-R", "--checkpoint=fast"],
      options,
    );
    servers.push(start(nth));
  }
  await until(`select count(*) = ${STANDBYS} from pg_stat_replication where sync_state = 'quorum'`);
  return {
    url,
    pids: servers.map(({ pid }) => pid!),
    async [Symbol.asyncDispose]() {
      await Promise.all(servers.map((server) => server.kill("SIGQUIT") && once(server, "exit")));
    },
  };
}

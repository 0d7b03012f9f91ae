// One server of Debian's MariaDB, with mariadb-backup. A clone is a server on a spare node.
import { cpSync } from "node:fs";
import mysql from "npm:mysql2@3.27.0/promise";
import {
  type Cluster,
  defineSqlStore,
  type Node,
  Rejected,
  type SqlSession,
} from "@redoubt/redoubt/drive";

/** Connects to the MariaDB of a node. */
export async function connectToMariaDb({ host, port }: Node): Promise<SqlSession> {
  const client = await mysql.createConnection({
    host,
    port,
    database: "test",
    connectTimeout: 1000,
  });
  client.on("error", () => {});
  return { query: async (sql) => (await client.query(sql))[0], close: () => client.destroy() };
}

const CLIENT = "--no-defaults --socket=/tmp/socket";
const BACKUP = `mariadb-backup ${CLIENT} --skip-check-privileges`;

const options = ({ dir }: Node) => [
  ...["--no-defaults", `--datadir=${dir}/data`, "--socket=/tmp/socket", "--skip-name-resolve"],
  ...["--innodb-log-file-size=16M", "--innodb-buffer-pool-size=8M"],
];

const install = (node: Node) => node.run(["mariadb-install-db", ...options(node)]);
const sh = (node: Node, script: string) => node.run(["sh", "-ec", script]);
const sql = (node: Node, text: string) => sh(node, `mariadb ${CLIENT} test -e '${text}'`);

/** Reads a backup. An error means that the backup is gone or corrupt, and the server is untouched. */
const read = (node: Node, script: string) =>
  sh(node, script).catch(({ message }) => Promise.reject(new Rejected(message)));

/** For each backup by mariadb-backup, the full and the incremental backups that it consists of. */
const backups = new WeakMap<Node, Map<string, string[]>>();
const backupsOf = (node: Node) => backups.get(node) ?? backups.set(node, new Map()).get(node)!;

async function backUp(node: Node, mark: string, earlier: string[] = []) {
  const base = earlier.length > 0 ? `--incremental-basedir=marks/${earlier.at(-1)}` : "";
  await sh(node, `rm -rf marks/${mark}; ${BACKUP} --backup --target-dir=marks/${mark} ${base}`);
  backupsOf(node).set(mark, [...earlier, mark]);
}

/** Prepares a copy of a backup in /tmp/ready, because a prepared backup takes no older increment. */
async function prepare(node: Node, [full, ...increments]: string[], option = "") {
  const command = `${BACKUP} --prepare --use-memory=32M --target-dir=/tmp/ready`;
  await read(node, `rm -rf /tmp/ready; cp -r marks/${full} /tmp/ready; ${command} ${option}`);
  for (const one of increments) {
    await read(node, `rm -rf /tmp/next; cp -r marks/${one} /tmp/next`);
    await read(node, `${command} --incremental-dir=/tmp/next`);
  }
}

async function copyBack(node: Node, mark: string, source: Node) {
  await prepare(node, backupsOf(source).get(mark)!);
  await node.stop();
  await sh(node, `rm -rf data; ${BACKUP} --copy-back --target-dir=/tmp/ready --datadir=$PWD/data`);
  await node.start();
}

/** A way to back up a node, and to restore a backup of `source` on a node that has its files. */
interface Kind {
  save(node: Node, mark: string): Promise<unknown>;
  restore(node: Node, mark: string, source: Node): Promise<unknown>;
}

const KINDS: Record<string, Kind> = {
  full: { save: backUp, restore: copyBack },
  // The base is the latest backup, as in a nightly job, even if there was a restore since.
  incremental: {
    save: (node, mark) => backUp(node, mark, [...backupsOf(node).values()].at(-1)),
    restore: copyBack,
  },
  dump: {
    save: (node, mark) =>
      sh(node, `mariadb-dump ${CLIENT} --single-transaction --result-file=marks/${mark} test`),
    async restore(node, mark) {
      await read(node, `grep "^-- Dump completed" marks/${mark}`);
      await sh(node, `mariadb ${CLIENT} test < marks/${mark}`);
    },
  },
  table: {
    async save(node, mark) {
      const dump = `mariadb-dump ${CLIENT} --no-data --skip-lock-tables`;
      await sh(node, `${dump} --result-file=marks/${mark}.sql test`);
      await backUp(node, mark);
    },
    async restore(node, mark) {
      await prepare(node, [mark], "--export");
      await read(node, "ls /tmp/ready/test/lists.ibd");
      const tables = (await sh(node, "ls /tmp/ready/test")).match(/\w+(?=\.ibd)/g)!;
      await sh(node, `mariadb ${CLIENT} test < marks/${mark}.sql`);
      for (const table of tables) {
        await sql(node, `ALTER TABLE ${table} DISCARD TABLESPACE`);
        await sh(node, `cp /tmp/ready/test/${table}.ibd /tmp/ready/test/${table}.cfg data/test`);
        await sql(node, `ALTER TABLE ${table} IMPORT TABLESPACE`);
      }
    },
  },
};

type Call<Request> = (cluster: Cluster, request: Request) => unknown;

const nodeOf = async (cluster: Cluster, volume: string) =>
  await cluster.findSpare(volume) ?? cluster.nodes[0]!;

function mariaDb(kinds: string[]) {
  const ofEachKind = <Request>(make: (kind: Kind) => Call<Request>) =>
    Object.fromEntries(kinds.map((name) => [name, make(KINDS[name]!)]));
  return defineSqlStore({
    name: "MariaDB 10.11.19",
    dialect: {
      text: "LONGTEXT",
      upsert: "ON DUPLICATE KEY UPDATE v = VALUES(v)",
      replace: "REPLACE",
      twoPhase: "xa",
    },
    async install(node) {
      await install(node);
      await node.run(["mkdir", "marks"]);
    },
    start: (node) => [
      ...["mariadbd", ...options(node), `--port=${node.port}`, "--skip-grant-tables"],
      ...["--innodb-flush-log-at-trx-commit=1", "--transaction-isolation=serializable"],
      // Only a timeout ends a deadlock of row locks and metadata locks. The default is 50 s.
      "--innodb-lock-wait-timeout=5",
    ],
    connect: connectToMariaDb,
    close: (node) => node.signal("SIGTERM"),
    mark: ofEachKind(({ save }) => async (cluster, { volume, mark }) =>
      save(await nodeOf(cluster, volume), mark)
    ),
    backtrack: ofEachKind(({ restore }) => async (cluster, { volume, mark }) => {
      const node = await nodeOf(cluster, volume);
      await restore(node, mark, node);
    }),
    clone: ofEachKind(({ save, restore }) => async (cluster, { volume, as, mark }) => {
      const source = await nodeOf(cluster, volume);
      const node = await cluster.spare(as);
      if (mark === undefined) await save(source, as);
      await node.stop();
      await sh(node, "rm -rf data marks");
      cpSync(`${source.dir}/marks`, `${node.dir}/marks`, { recursive: true });
      await install(node);
      await node.start();
      await restore(node, mark ?? as, source);
    }),
    maintenance: { optimize: "OPTIMIZE TABLE lists" },
  });
}

export default mariaDb(Object.keys(KINDS));

// A scenario ends at its first failure, so the failure of one kind hides those of the others.
export const full = mariaDb(["full"]);
export const incremental = mariaDb(["incremental"]);
export const dump = mariaDb(["dump"]);
export const table = mariaDb(["table"]);

// SQLite with conda-forge's Litestream on the path, which copies the log to a folder on the same disk.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { DatabaseSync } from "node:sqlite";
import { promisify } from "node:util";
import { defineSqlStore } from "@redoubt/redoubt/drive";

/** The running archiver of each database. */
const archivers = new Map<string, ChildProcess>();

const backupOf = (path: string) => `file://${path.replace(/v1$/, "backup")}`;

function startArchiver(path: string) {
  if (archivers.has(path)) return;
  const words = ["replicate", `${path}.db`, backupOf(path)];
  archivers.set(path, spawn("litestream", words, { stdio: "inherit" }));
}

async function stopArchiver(path: string) {
  const archiver = archivers.get(path)!;
  archivers.delete(path);
  archiver.kill("SIGTERM");
  await once(archiver, "exit");
}

export default defineSqlStore({
  name: "SQLite with Litestream",
  scratch: ["*-shm"],
  connect(path) {
    const database = new DatabaseSync(`${path}.db`);
    database.exec(
      "PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL",
    );
    if (path.endsWith("/v1")) startArchiver(path);
    return { query: (sql) => database.prepare(sql).all(), close: () => database.close() };
  },
  dialect: { beginWrite: "BEGIN IMMEDIATE" },
  // Litestream copies the log each second.
  archive: { lagSeconds: 2, folder: "backup" },
  archiver: ({ dir }, { volume, runs }) =>
    (runs ? startArchiver : stopArchiver)(`${dir}/${volume}`),
  restore({ dir }, { volume, as, time }) {
    const target = ["-timestamp", new Date(time).toISOString(), "-o", `${dir}/${as}.db`];
    return promisify(execFile)("litestream", ["restore", ...target, backupOf(`${dir}/${volume}`)]);
  },
  maintenance: { checkpoint: "PRAGMA wal_checkpoint", vacuum: "VACUUM" },
});

/**
 * SQLite as an embedded store, through `node:sqlite`. Each volume is a database in WAL mode. A mark
 * and a clone are backups, and a backtrack restores one.
 *
 * @module
 */
import { backup, DatabaseSync } from "node:sqlite";
import type { ListOperation } from "../../protocol/protocol.ts";
import { defineStore, type Reads, Rejected, type StoreDefinition } from "../../store/define.ts";

/** The unsafe settings that `--misconfig` can select. */
export const MISCONFIGURATIONS: Readonly<Record<string, string>> = {
  "synchronous-normal": "With synchronous=NORMAL, a commit does not sync the write-ahead log.",
};

/** `findings/sqlite_loses_commits_made_after_a_failed_sync_and_a_restart.sh` shows this loss. */
const AFTER_FAILED_SYNC =
  "After a failed sync, a new process recovers the log from the kernel's cache, and appends after " +
  "frames that never reach the disk. A power cut then loses every commit after that gap.";

const KNOWN_FAILURES = [
  { kind: "loss", after: ["fail-sync", "crash", "cut-power"], cause: AFTER_FAILED_SYNC },
] as const;

/** Most processes make no backup, and loading this module would double the time of their start. */
const fileSystem = () => import("node:fs");

/** How long a connection waits for a lock of the other process. */
const BUSY_MS = 1000;

/** Defines the store. */
export function open({ misconfig }: { misconfig?: string }): StoreDefinition {
  const synchronous = misconfig === "synchronous-normal" ? "NORMAL" : "FULL";
  return defineStore({
    name: `SQLite ${version()}`,
    // An unsafe setting loses commits for its own reason, which must not pass as the known one.
    knownFailures: misconfig ? [] : KNOWN_FAILURES,
    open: (dir) => new Volumes(dir, synchronous),
    transact: (volumes, operations, { volume }) => transact(volumes.connect(volume), operations),
    mark: (volumes, { volume, mark }) => volumes.mark(volume, mark),
    backtrack: (volumes, { volume, mark }) => volumes.backtrack(volume, mark),
    clone: (volumes, { volume, as, mark }) => volumes.clone(volume, as, mark),
    delete: (volumes, { volume }) => volumes.delete(volume),
    connections: true,
    scratch: ["*-shm"],
    maintenance: {
      "checkpoint-passive": executing("PRAGMA wal_checkpoint(PASSIVE)"),
      vacuum: executing("VACUUM"),
      "checkpoint-restart": executing("PRAGMA wal_checkpoint(RESTART)"),
      "checkpoint-truncate": executing("PRAGMA wal_checkpoint(TRUNCATE)"),
    },
  });
}

const executing = (sql: string) => (volumes: Volumes, { volume }: { volume: string }) =>
  volumes.connect(volume).exec(sql);

function version(): string {
  using database = new DatabaseSync(":memory:");
  return String(database.prepare("SELECT sqlite_version() AS version").get()!.version);
}

function transact(database: DatabaseSync, operations: readonly ListOperation[]): Reads {
  const append = database.prepare("INSERT INTO lists (key, value) VALUES (?, ?)");
  const read = database.prepare("SELECT value FROM lists WHERE key = ? ORDER BY rowid");
  const reads: (number | string)[][] = [];
  begin(database, operations.some(([kind]) => kind === "append"));
  try {
    for (const [kind, key, value, padded] of operations) {
      if (kind === "append") append.run(key, padded ?? value);
      else reads.push(read.all(key).map((row) => row.value as number | string));
    }
    database.exec("COMMIT");
    return reads;
  } finally {
    // After a disk error, SQLite may or may not have rolled back by itself.
    if (database.isTransaction) database.exec("ROLLBACK");
  }
}

/** A writer takes its lock at once, because SQLite does not wait when a reader asks for it later. */
function begin(database: DatabaseSync, isWriter: boolean): void {
  try {
    database.exec(isWriter ? "BEGIN IMMEDIATE" : "BEGIN");
  } catch (error) {
    throw new Rejected((error as Error).message);
  }
}

/** The databases in a folder: `VOLUME.db`, and `VOLUME.MARK.db` for each of its marks. */
class Volumes {
  readonly #dir: string;
  readonly #synchronous: string;
  readonly #connections = new Map<string, DatabaseSync>();

  constructor(dir: string, synchronous: string) {
    this.#dir = dir;
    this.#synchronous = synchronous;
  }

  /** Returns the connection to a volume, which stays open. Creates the volume if it is missing. */
  connect(volume: string): DatabaseSync {
    const known = this.#connections.get(volume);
    if (known !== undefined) return known;
    const database = new DatabaseSync(this.#path(volume));
    try {
      database.exec(`PRAGMA busy_timeout = ${BUSY_MS};
        PRAGMA journal_mode = WAL; PRAGMA synchronous = ${this.#synchronous};
        CREATE TABLE IF NOT EXISTS lists (id INTEGER PRIMARY KEY, key INTEGER, value INTEGER);
        CREATE INDEX IF NOT EXISTS by_key ON lists (key)`);
    } catch (error) {
      database.close();
      throw error;
    }
    this.#connections.set(volume, database);
    return database;
  }

  async mark(volume: string, mark: string): Promise<void> {
    await this.#backUp(this.connect(volume), this.#path(volume, mark));
  }

  /** Restores in one transaction. A file copied over the database would meet the old log. */
  async backtrack(volume: string, mark: string): Promise<void> {
    using source = this.#openMark(volume, mark);
    await backup(source, this.#path(volume));
  }

  async clone(volume: string, as: string, mark: string | undefined): Promise<void> {
    using marked = mark === undefined ? undefined : this.#openMark(volume, mark);
    await this.#backUp(marked ?? this.connect(volume), this.#path(as));
  }

  async delete(volume: string): Promise<void> {
    const { readdirSync, rmSync } = await fileSystem();
    this.#connections.get(volume)?.close();
    this.#connections.delete(volume);
    const files = readdirSync(this.#dir).filter((file) => file.startsWith(`${volume}.`));
    for (const file of files) rmSync(`${this.#dir}/${file}`);
    await this.#syncFolder();
  }

  /**
   * SQLite syncs the backup, but not the deletion of the backup's journal. Without the sync of the
   * folder, a power cut brings the journal back, and the first reader empties the backup.
   */
  async #backUp(source: DatabaseSync, path: string): Promise<void> {
    const { rmSync } = await fileSystem();
    // An interrupted attempt may have left a part of the backup.
    for (const file of [path, `${path}-journal`]) rmSync(file, { force: true });
    source.prepare("VACUUM INTO ?").run(path);
    await this.#syncFolder();
  }

  /** Throws a {@link Rejected} if the backup cannot be read, so that a lost mark is a failure. */
  #openMark(volume: string, mark: string): DatabaseSync {
    let database: DatabaseSync | undefined;
    try {
      database = new DatabaseSync(this.#path(volume, mark), { readOnly: true });
      database.exec("SELECT count(*) FROM lists");
      return database;
    } catch (error) {
      database?.close();
      throw new Rejected(`cannot read the backup of ${mark}: ${(error as Error).message}`);
    }
  }

  #path(...names: readonly string[]): string {
    return `${this.#dir}/${names.join(".")}.db`;
  }

  async #syncFolder(): Promise<void> {
    const { closeSync, fsyncSync, openSync } = await fileSystem();
    const folder = openSync(this.#dir, "r");
    try {
      fsyncSync(folder);
    } finally {
      closeSync(folder);
    }
  }
}

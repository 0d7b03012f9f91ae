/**
 * An embedded store with a log and a snapshot. Commits go to the log, and a compaction moves them to
 * the snapshot. The default export is correct, and `log_file.ts#NAME` has one quirk.
 *
 * @module
 */
import {
  appendFileSync,
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { open as openFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, type EmbeddedStore, type StoreDefinition } from "../../api/define_store.ts";
import { IS_INTERCEPTED } from "../../testbed/interceptor/arguments.ts";

const BUGS = {
  "unsynced-log": "A commit does not sync the log.",
  "late-sync": "A commit does not wait for its sync.",
  "no-checksum": "Recovery assumes that every record is complete.",
  "checked-ends": "Recovery checks only the ends of a record.",
  "kept-tail": "Recovery leaves a torn record in the log, which hides all later ones.",
  "rewrite-in-place": "Recovery removes a torn record by writing the log anew.",
  "hangs-on-torn-tail": "Recovery never gets past a torn record.",
  "unreadable-log-is-empty": "Recovery ignores the error of a read, unless `FIXED` is set.",
  "unreadable-files-are-empty": "Recovery ignores that error for the snapshot too.",
  "ignores-failed-sync": "A commit is acknowledged although two tries of its sync have failed.",
  "only-first-folder-commits":
    "Of the folders that one process opens, only the first gets its log.",
  "makes-room": "Recovery empties the log if the disk is full.",
  "malformed-after-restart": "Every transaction fails if recovery has found a commit.",
  "exits-when-full": "The process exits in its sixth append. Its last error says nothing.",
  "early-deletion": "A compaction deletes the old snapshot before it renames the new one.",
  "stale-draft": "A compaction cannot replace the draft that a killed one has left.",
  "unsynced-draft": "A compaction does not sync its draft.",
  "unsynced-folder": "A compaction does not sync the rename of its draft.",
  "unsafe-compaction": "A slow compaction deletes the log when it begins.",
  "racing-compaction": "A slow compaction writes the state from its beginning.",
  "blind-in-compaction": "Reads find nothing while a compaction writes its index.",
  "forgetful-compaction": "After a failed compaction, the next one drops what that had taken.",
  "collects-bystander": "A compaction mistakes the bystander's log for garbage.",
  "no-lock": "Connections in several processes share the log without a lock.",
} as const;

const MISTAKES_OF_THE_FILE = {
  "fixed-path": "The log is in the temporary folder, and not in the folder that `open` gets.",
  "no-batches": "Every transaction with two appends throws.",
  "returns-text": "Reads return numbers as text.",
  "log-is-scratch": "The log is declared as `scratch`.",
  "undeclared-one-process": 'The first process keeps the lock, but "one-process" is not declared.',
} as const;

const HABITS = {
  "slow-compaction": "A compaction waits before it does its work.",
  "exclusive-compaction": "The racing compaction, which is safe because it runs alone.",
  "slow-recovery": "Recovery takes longer than a client waits for an answer.",
  "fragile": "The process dies if it cannot open the log, and hangs after any other error.",
  "no-interceptor": "The process does not start while its calls are intercepted, as with io_uring.",
  "locked": "Connections in several processes share the log, and lock it for each transaction.",
  "preallocating": "Like `locked`, but each folder takes 16 MiB in advance.",
} as const;

const QUIRKS = { ...BUGS, ...MISTAKES_OF_THE_FILE, ...HABITS };

type Quirk = keyof typeof QUIRKS;

/** A key and a value. */
export type LoggedAppend = readonly [key: number, value: number | string];

/** The appends of one transaction, and how many came before them. */
type Entry = readonly [position: number, appends: readonly LoggedAppend[]];

/** How long a slow compaction takes. Unit: milliseconds. */
const COMPACTION_MS = 200;

/** The first folder that this process has opened. */
let firstFolder: string | undefined;

function sync(path: string): void {
  const file = openSync(path, "r");
  fsyncSync(file);
  closeSync(file);
}

function syncIfPossible(path: string): void {
  try {
    sync(path);
  } catch {
    // The bug: nobody learns of the error.
  }
}

/** The store in one folder. */
export class LogFile {
  readonly appends: LoggedAppend[];
  readonly #log: string;
  /** The error with which every transaction fails, until the next start. */
  #failure: unknown;
  #isBlind = false;
  /** How many appends the compaction that is under way has taken. */
  #taken = 0;

  /** @param archived The appends that come before the log, if the snapshot is elsewhere. */
  constructor(readonly dir: string, readonly quirk?: Quirk, archived?: LoggedAppend[]) {
    firstFolder ??= dir;
    this.#log = `${dir}/log`;
    this.appends = archived ?? JSON.parse(this.#read("snapshot") || "[]");
    if (quirk === "makes-room") this.#makeRoom();
    this.#replay(this.#read("log"));
    appendFileSync(this.#log, "");
    sync(this.#log);
    sync(dir);
    if (quirk === "malformed-after-restart" && this.appends.length > 0) {
      this.#failure = new Error("the file is malformed");
    }
  }

  #read(name: string): string {
    try {
      return readFileSync(`${this.dir}/${name}`, "latin1");
    } catch (error) {
      const isIgnored = this.quirk === "unreadable-files-are-empty" ||
        this.quirk === "unreadable-log-is-empty" && name === "log" && !process.env["FIXED"];
      if ((error as { code?: string }).code === "ENOENT" || isIgnored) return "";
      throw error;
    }
  }

  #makeRoom(): void {
    try {
      writeFileSync(`${this.dir}/opened-${Date.now()}`, "x".repeat(2 ** 16));
    } catch {
      writeFileSync(this.#log, "");
    }
  }

  #replay(text: string): void {
    let end = 0;
    for (const line of text.match(/[^\n]*\n|[^\n]+/g) ?? []) {
      if (!this.#isWhole(line)) break;
      const [position, appends]: Entry = JSON.parse(line.slice(line.indexOf(" ")));
      if (position === this.appends.length) this.appends.push(...appends);
      end += line.length;
    }
    if (end === text.length || this.quirk === "kept-tail") return;
    if (this.quirk === "hangs-on-torn-tail") {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    }
    if (this.quirk === "rewrite-in-place") writeFileSync(this.#log, text.slice(0, end));
    else truncateSync(this.#log, end);
  }

  #isWhole(line: string): boolean {
    if (this.quirk === "no-checksum") return true;
    if (this.quirk === "checked-ends") return /^\d+ .*\n$/.test(line);
    return Number.parseInt(line) === crc32(line.slice(line.indexOf(" ") + 1));
  }

  transact(operations: readonly ListOperation[]): (number | string)[][] {
    const { quirk, appends } = this;
    if (this.#failure !== undefined) throw this.#failure;
    if (quirk === "no-batches" && operations.filter(([kind]) => kind === "append").length > 1) {
      throw new TypeError("log.batch is not a function");
    }
    if (quirk === "exits-when-full" && appends.length >= 6) {
      console.error(`error: the index is full${"\nclosing".repeat(8)}\nerror: closed`);
      process.exit(7);
    }
    const position = appends.length;
    const reads = [];
    for (const [kind, key, value, padded] of operations) {
      if (kind === "read") reads.push(appends.filter(([of]) => of === key).map(([, one]) => one));
      else appends.push([key, quirk === "returns-text" ? `${value}` : padded ?? value!]);
    }
    if (appends.length > position) this.#write([position, appends.slice(position)]);
    return this.#isBlind ? reads.map(() => []) : reads;
  }

  #write(entry: Entry): void {
    if (this.quirk === "only-first-folder-commits" && this.dir !== firstFolder) return;
    const json = `${JSON.stringify(entry)}\n`;
    let isWritten = false;
    try {
      appendFileSync(this.#log, `${crc32(json)} ${json}`);
      isWritten = true;
      if (this.quirk === "late-sync") {
        openFile(this.#log).then((file) => file.sync().then(() => file.close()));
      } else if (this.quirk !== "unsynced-log") sync(this.#log);
    } catch (error) {
      if (this.quirk === "ignores-failed-sync" && isWritten) return syncIfPossible(this.#log);
      this.#failure = error;
      throw error;
    }
  }

  /** Awaits nothing unless a quirk requires it, so that no other call overlaps the compaction. */
  async compact(): Promise<void> {
    const { quirk } = this;
    const atStart = [...this.appends];
    const isRacing = quirk === "racing-compaction" || quirk === "exclusive-compaction";
    if (quirk === "unsafe-compaction") rmSync(this.#log);
    if (isRacing || quirk === "unsafe-compaction" || quirk === "slow-compaction") {
      await sleep(COMPACTION_MS);
    }
    if (quirk === "blind-in-compaction") {
      this.#isBlind = true;
      await writeFile(`${this.dir}/index`, "");
      this.#isBlind = false;
    }
    const from = quirk === "forgetful-compaction" ? this.#taken : 0;
    this.#taken = this.appends.length;
    this.#saveSnapshot(isRacing ? atStart : this.appends.slice(from));
    this.emptyLog();
    this.#taken = 0;
  }

  #saveSnapshot(appends: readonly LoggedAppend[]): void {
    const { quirk, dir } = this;
    const flag = quirk === "stale-draft" ? "wx" : "w";
    writeFileSync(`${dir}/draft`, JSON.stringify(appends), { flag });
    if (quirk !== "unsynced-draft") sync(`${dir}/draft`);
    if (quirk === "early-deletion") rmSync(`${dir}/snapshot`, { force: true });
    renameSync(`${dir}/draft`, `${dir}/snapshot`);
    if (quirk !== "unsynced-folder") sync(dir);
  }

  emptyLog(): void {
    writeFileSync(this.#log, "");
    sync(this.#log);
  }
}

async function open(dir: string, quirk: Quirk | undefined): Promise<LogFile> {
  const { files: isIntercepted } = JSON.parse(process.env[IS_INTERCEPTED] ?? "{}");
  if (quirk === "no-interceptor" && isIntercepted) process.exit(2);
  try {
    const log = new LogFile(quirk === "fixed-path" ? tmpdir() : dir, quirk);
    if (quirk === "slow-recovery" && log.appends.length > 0) await sleep(700);
    return log;
  } catch (error) {
    if (quirk !== "fragile") throw error;
    if ((error as Error).message.includes("/log")) process.kill(process.pid, "SIGKILL");
    return new Promise(() => {});
  }
}

/** What the stores with some quirks declare. */
const DECLARATIONS: { readonly [Name in Quirk]?: Partial<EmbeddedStore<LogFile>> } = {
  "hangs-on-torn-tail": { recoverySeconds: 3 },
  "malformed-after-restart": {
    timeoutSeconds: 0.25,
    recoverySeconds: 3,
    variants: { color: ["red", "green"] },
    open: (dir, _, { color }) =>
      Object.assign(new LogFile(dir, "malformed-after-restart"), { color }),
  },
  "log-is-scratch": { scratch: ["log"] },
  "exclusive-compaction": { backgroundMaintenance: false },
  "slow-recovery": { timeoutSeconds: 0.25 },
  "fragile": { timeoutSeconds: 0.5, recoverySeconds: 3 },
  "no-interceptor": { recoverySeconds: 2 },
};

function inOneProcess(quirk?: Quirk): StoreDefinition {
  return defineStore<LogFile>({
    name: quirk === undefined ? "a log" : `a log: ${quirk}`,
    open: (dir) => open(dir, quirk),
    transact: (log, operations) => log.transact(operations),
    maintenance: { compact: (log) => log.compact() },
    ...quirk && DECLARATIONS[quirk],
  });
}

/** The store for several processes. Each transaction reads the log anew. */
function inSeveralProcesses(quirk: Quirk): StoreDefinition {
  return defineStore({
    name: `a log: ${quirk}`,
    connections: true,
    ...quirk === "undeclared-one-process" && { recoverySeconds: 4 },
    open(dir) {
      const lock = Deno.openSync(`${dir}/lock`, { create: true, write: true });
      if (quirk === "undeclared-one-process" && !lock.tryLockSync(true)) {
        throw new Error("another process has the lock");
      }
      if (quirk === "preallocating") writeFileSync(`${dir}/reserve`, new Uint8Array(2 ** 24));
      return { dir, lock };
    },
    transact({ dir, lock }, operations) {
      if (quirk === "locked" || quirk === "preallocating") lock.lockSync(true);
      try {
        return new LogFile(dir).transact(operations);
      } finally {
        if (quirk !== "undeclared-one-process") lock.unlockSync();
      }
    },
  });
}

function withBystander(): StoreDefinition {
  return defineStore({
    name: "a log: collects-bystander",
    bystander: true,
    open(dir) {
      mkdirSync(`${dir}/other`, { recursive: true });
      return { v1: new LogFile(dir), bystander: new LogFile(`${dir}/other`) };
    },
    transact: (logs, operations, { volume }) => logs[volume as "v1"].transact(operations),
    maintenance: { collect: ({ bystander }) => bystander.emptyLog() },
  });
}

function storeWith(quirk: Quirk): StoreDefinition {
  if (quirk === "collects-bystander") return withBystander();
  const isShared = ["locked", "no-lock", "preallocating", "undeclared-one-process"].includes(quirk);
  return isShared ? inSeveralProcesses(quirk) : inOneProcess(quirk);
}

export default inOneProcess();

/** The stores with a quirk, by its name. */
export const LOG_FILES = Object.fromEntries(
  (Object.keys(QUIRKS) as Quirk[]).map((quirk) => [quirk, storeWith(quirk)]),
);

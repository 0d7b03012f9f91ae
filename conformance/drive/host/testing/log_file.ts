/**
 * Embedded stores that append each transaction to one file, with the mistakes of new users, and
 * with a safe and an unsafe compaction.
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
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, type StoreDefinition } from "../../api/define_store.ts";
import { IS_GATED } from "../../testbed/gate/words.ts";

interface Log {
  readonly path: string;
  readonly operations: ListOperation[];
}

/** How long a compaction takes. Unit: milliseconds. */
const COMPACTION_MS = 200;

function sync(path: string): void {
  const file = openSync(path, "r");
  fsyncSync(file);
  closeSync(file);
}

/** Opens the file of a folder, and reads its operations. */
export function openLogFile(dir: string): Log {
  const path = `${dir}/log`;
  appendFileSync(path, "");
  sync(path);
  sync(dir);
  const lines = readFileSync(path, "utf8").split("\n").slice(0, -1);
  return { path, operations: lines.flatMap((line) => JSON.parse(line)) };
}

/** Runs operations, and appends them to the file. */
export function transact(log: Log, operations: readonly ListOperation[], flush = true): number[][] {
  appendFileSync(log.path, `${JSON.stringify(operations)}\n`, { flush });
  const reads = [];
  for (const operation of operations) {
    const [kind, key] = operation;
    if (kind === "append") log.operations.push(operation);
    else reads.push(log.operations.flatMap(([, other, value]) => other === key ? value ?? [] : []));
  }
  return reads;
}

/** Replaces the file by one that has only the appends. */
function rewrite({ path, operations }: Log): void {
  writeFileSync(`${path}.new`, `${JSON.stringify(operations)}\n`, { flush: true });
  renameSync(`${path}.new`, path);
  sync(dirname(path));
}

const CORRECT = {
  name: "log",
  open: openLogFile,
  transact: (log: Log, operations: readonly ListOperation[]) => transact(log, operations),
};

/** Keeps its file in the temporary folder, in place of the folder that it is given. */
export const fixedPath: StoreDefinition = defineStore({
  ...CORRECT,
  open: () => openLogFile(tmpdir()),
});

/** Throws in every transaction with two appends. */
export const withoutBatches: StoreDefinition = defineStore({
  ...CORRECT,
  transact(log, operations) {
    const appends = operations.filter(([kind]) => kind === "append");
    if (appends.length > 1) throw new TypeError("log.batch is not a function");
    return transact(log, operations);
  },
});

/** Returns its values as text. */
export const textual: StoreDefinition = defineStore({
  ...CORRECT,
  transact: (log, operations) => transact(log, operations).map((list) => list.map(String)),
});

/** Syncs no transaction. */
export const unsynced: StoreDefinition = defineStore({
  ...CORRECT,
  transact: (log, operations) => transact(log, operations, false),
});

/** Exits in its sixth append, after two errors of which the second says nothing. */
export const dying: StoreDefinition = defineStore({
  ...CORRECT,
  transact(log, operations) {
    if (log.operations.length < 6) return transact(log, operations);
    console.error(`error: the index is full${"\nclosing".repeat(8)}\nerror: closed`);
    process.exit(7);
  },
});

/** Answers every transaction with an error, if its file had a write when it was opened. */
export const unreadable: StoreDefinition = defineStore({
  name: "log",
  timeoutSeconds: 0.25,
  recoverySeconds: 3,
  variants: { color: ["red", "green"] },
  open: (dir, _, { color }) => ({
    log: openLogFile(dir),
    isOld: openLogFile(dir).operations.length > 0,
    color,
  }),
  transact({ log, isOld }, operations) {
    if (isOld) throw new Error("the file is malformed");
    return transact(log, operations);
  },
});

/** Deletes its file when a compaction begins, and writes the new one when it ends. */
export const unsafeCompaction: StoreDefinition = defineStore({
  ...CORRECT,
  maintenance: {
    async compact(log) {
      rmSync(log.path);
      await sleep(COMPACTION_MS);
      rewrite(log);
    },
  },
});

/** Keeps its file until a compaction replaces it. */
export const safeCompaction: StoreDefinition = defineStore({
  ...CORRECT,
  maintenance: {
    async compact(log) {
      await sleep(COMPACTION_MS);
      rewrite(log);
    },
  },
});

const WITH_OLD_COPY = {
  ...CORRECT,
  maintenance: {
    async compact({ path, operations }: Log) {
      const old = [...operations];
      await sleep(COMPACTION_MS);
      rewrite({ path, operations: old });
    },
  },
};

/** A store whose compaction writes the state from its start, and so drops concurrent commits. */
export const racingCompaction: StoreDefinition = defineStore(WITH_OLD_COPY);

/** A store with the same compaction as {@link racingCompaction}, which is safe because it runs alone. */
export const exclusiveCompaction: StoreDefinition = defineStore({
  ...WITH_OLD_COPY,
  backgroundMaintenance: false,
});

/** A store whose calls never overlap, because none of them waits for a promise. */
export const synchronous: StoreDefinition = defineStore({
  ...CORRECT,
  maintenance: { compact: rewrite },
});

/** A store whose reads find nothing while a compaction writes its new file. */
export const blindInCompaction: StoreDefinition = defineStore({
  name: "log",
  open: (dir) => ({ log: openLogFile(dir), isCompacting: false }),
  transact(store, operations) {
    const reads = transact(store.log, operations);
    return store.isCompacting ? reads.map(() => []) : reads;
  },
  maintenance: {
    async compact(store) {
      store.isCompacting = true;
      await writeFile(`${store.log.path}.index`, "");
      store.isCompacting = false;
    },
  },
});

/** A store whose failed compaction forgets the entries that it has taken, so that the next one drops them. */
export const forgetfulCompaction: StoreDefinition = defineStore({
  name: "log",
  open: (dir) => ({ log: openLogFile(dir), taken: 0 }),
  transact: ({ log }, operations) => transact(log, operations),
  maintenance: {
    compact(store) {
      const operations = store.log.operations.slice(store.taken);
      store.taken = store.log.operations.length;
      rewrite({ ...store.log, operations });
      store.taken = 0;
    },
  },
});

/** A store that dies of a signal if its file cannot be opened, and hangs after any other error. */
export const fragile: StoreDefinition = defineStore({
  ...CORRECT,
  timeoutSeconds: 0.5,
  recoverySeconds: 3,
  open(dir) {
    try {
      return openLogFile(dir);
    } catch (error) {
      if ((error as Error).message.includes("/log")) process.kill(process.pid, "SIGKILL");
      return new Promise<Log>(() => {});
    }
  },
});

/** A correct store that does not start under a seccomp filter of the gate, as one that needs io_uring. */
export const withoutGate: StoreDefinition = defineStore({
  ...CORRECT,
  recoverySeconds: 2,
  open(dir) {
    if (process.env[IS_GATED] !== undefined) process.exit(2);
    return openLogFile(dir);
  },
});

/** A correct store that needs longer to open an old file than a client waits for an answer. */
export const slowToRecover: StoreDefinition = defineStore({
  ...CORRECT,
  timeoutSeconds: 0.25,
  async open(dir) {
    const log = openLogFile(dir);
    if (log.operations.length > 0) await sleep(700);
    return log;
  },
});

/** Empties its file to make room, if it cannot write a note when it opens. */
export const makingRoom: StoreDefinition = defineStore({
  ...CORRECT,
  open(dir) {
    try {
      writeFileSync(`${dir}/opened-${Date.now()}`, "x".repeat(2 ** 16));
    } catch {
      writeFileSync(`${dir}/log`, "");
    }
    return openLogFile(dir);
  },
});

/** Keeps a bystander in a second file, which its compaction takes for garbage. */
export const collectingBystander: StoreDefinition = defineStore({
  name: "log",
  bystander: true,
  open(dir) {
    mkdirSync(`${dir}/other`, { recursive: true });
    return { v1: openLogFile(dir), bystander: openLogFile(`${dir}/other`) };
  },
  transact: (logs, operations, { volume }) => transact(logs[volume as "v1"], operations),
  maintenance: { collect: ({ bystander }) => writeFileSync(bystander.path, "") },
});

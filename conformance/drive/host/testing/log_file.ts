/**
 * Embedded stores that append each transaction to one file, with the mistakes of new users, and
 * with a safe and an unsafe compaction.
 *
 * @module
 */
import {
  appendFileSync,
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, type StoreDefinition } from "../../api/define_store.ts";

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

function open(dir: string): Log {
  const path = `${dir}/log`;
  if (!existsSync(path)) writeFileSync(path, "");
  sync(path);
  sync(dir);
  const lines = readFileSync(path, "utf8").split("\n").slice(0, -1);
  return { path, operations: lines.flatMap((line) => JSON.parse(line)) };
}

function transact(log: Log, operations: readonly ListOperation[], flush = true): number[][] {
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
  open,
  transact: (log: Log, operations: readonly ListOperation[]) => transact(log, operations),
};

/** Keeps its file in the temporary folder, in place of the folder that it is given. */
export const fixedPath: StoreDefinition = defineStore({ ...CORRECT, open: () => open(tmpdir()) });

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
  open: (dir, _, { color }) => ({ log: open(dir), isOld: open(dir).operations.length > 0, color }),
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

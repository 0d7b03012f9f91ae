/**
 * Embedded stores for the tests of overlapping connections. Each transaction reads one file of
 * lists, and replaces it durably.
 *
 * @module
 */
import { sleep } from "../../../cli/processes.ts";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, type Reads, type StoreDefinition } from "../../api/define_store.ts";

type Lists = Record<number, number[]>;

function sync(path: string): void {
  using file = Deno.openSync(path);
  file.syncSync();
}

function load(dir: string): Lists {
  try {
    return JSON.parse(Deno.readTextFileSync(`${dir}/lists`));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return {};
    throw error;
  }
}

function transact(dir: string, operations: readonly ListOperation[]): Reads {
  const lists = load(dir);
  const reads = [];
  for (const [kind, key, value] of operations) {
    if (kind === "read") reads.push(lists[key] ?? []);
    else lists[key] = [...lists[key] ?? [], value!];
  }
  if (reads.length < operations.length) {
    const next = `${dir}/lists.${Deno.pid}`;
    Deno.writeTextFileSync(next, JSON.stringify(lists));
    sync(next);
    Deno.renameSync(next, `${dir}/lists`);
  }
  // A reader syncs too, because a killed writer may have left a new name that is not durable.
  sync(dir);
  return reads;
}

const openLock = (dir: string) => Deno.openSync(`${dir}/lock`, { create: true, write: true });

function transactWithLock(dir: string, operations: readonly ListOperation[]): Reads {
  using lock = openLock(dir);
  lock.lockSync(true);
  return transact(dir, operations);
}

/** Has no lock, so of two transactions that overlap, the later overwrites the earlier. */
export const unlocked: StoreDefinition = defineStore({
  name: "a file without a lock",
  connections: true,
  open: (dir) => dir,
  transact,
});

/** Holds a file lock during each transaction. */
export const locked: StoreDefinition = defineStore({
  name: "a file with a lock",
  connections: true,
  open: (dir) => dir,
  transact: transactWithLock,
});

/** Locks its folder for as long as its process lives, but does not declare `"one-process"`. */
export const undeclaredOneProcess: StoreDefinition = defineStore({
  name: "a file of one process",
  connections: true,
  recoverySeconds: 4,
  open(dir) {
    const lock = openLock(dir);
    if (!lock.tryLockSync(true)) throw new Error("another process has the lock");
    return { dir, lock };
  },
  transact: ({ dir }, operations) => transact(dir, operations),
});

/** Is like {@link locked}, but takes 16 MiB for each folder in advance. */
export const preallocating: StoreDefinition = defineStore({
  name: "a file with a reserve",
  connections: true,
  open(dir) {
    Deno.writeFileSync(`${dir}/reserve`, new Uint8Array(2 ** 24));
    return dir;
  },
  transact: transactWithLock,
});

let openCalls = 0;

/** Keeps no data. A read returns the number of calls that are open in its process. */
export const counting: StoreDefinition = defineStore({
  name: "a counter of calls",
  connections: "one-process",
  open() {},
  async transact() {
    openCalls++;
    const seen = openCalls;
    await sleep(100);
    openCalls--;
    return [[seen]];
  },
});

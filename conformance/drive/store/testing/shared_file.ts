/**
 * Embedded stores for the tests of overlapping connections. Each transaction reads one file of
 * lists, and replaces it durably.
 *
 * @module
 */
import type { ListOperation } from "../../protocol/protocol.ts";
import { defineStore, type Reads, type StoreDefinition } from "../define.ts";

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
    else lists[key] = [...lists[key] ?? [], value];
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
  transact(dir, operations) {
    using lock = openLock(dir);
    lock.lockSync(true);
    return transact(dir, operations);
  },
});

/** The locks of this process, by folder. */
const held = new Map<string, Deno.FsFile>();

/** Locks its folder for as long as its process lives. */
function exclusive(connections: true | "one-process"): StoreDefinition {
  return defineStore({
    name: "a file of one process",
    connections,
    recoverySeconds: 4,
    open(dir) {
      if (held.has(dir)) return dir;
      const lock = openLock(dir);
      if (!lock.tryLockSync(true)) throw new Error("another process has the lock");
      held.set(dir, lock);
      return dir;
    },
    transact,
  });
}

/** Allows one process only, and says so. */
export const oneProcess: StoreDefinition = exclusive("one-process");

/** Allows one process only, but does not say so. */
export const undeclaredOneProcess: StoreDefinition = exclusive(true);

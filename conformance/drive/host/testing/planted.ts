/**
 * A small store with a log and a snapshot, correct and with one classic bug at a time.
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
  truncateSync,
  writeFileSync,
} from "node:fs";
import { open as openFile } from "node:fs/promises";
import { crc32 } from "node:zlib";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, type StoreDefinition } from "../../api/define_store.ts";

type Bug =
  | "deletes its snapshot before the rename"
  | "cannot replace a stale draft"
  | "does not sync its log"
  | "does not wait for its sync"
  | "does not sync its draft"
  | "does not sync its folder"
  | "has no checksum"
  | "checks only the ends of a record"
  | "keeps a torn tail"
  | "rewrites its log in place"
  | "hangs on a torn tail";

type Append = readonly [key: number, value: number | string];

/** The appends of one transaction, and how many came before them. */
type Entry = readonly [position: number, appends: readonly Append[]];

function sync(path: string): void {
  const file = openSync(path, "r");
  fsyncSync(file);
  closeSync(file);
}

class Log {
  readonly #appends: Append[] = [];
  readonly #log: string;
  readonly #snapshot: string;

  constructor(readonly dir: string, readonly bug?: Bug) {
    this.#log = `${dir}/log`;
    this.#snapshot = `${dir}/snapshot`;
    if (existsSync(this.#snapshot)) {
      this.#appends = JSON.parse(readFileSync(this.#snapshot, "utf8"));
    }
    if (!existsSync(this.#log)) writeFileSync(this.#log, "");
    this.#replay();
    sync(this.#log);
    sync(dir);
  }

  #replay(): void {
    const text = readFileSync(this.#log, "latin1");
    let end = 0;
    for (const line of text.match(/[^\n]*\n|[^\n]+/g) ?? []) {
      if (!this.#isWhole(line)) break;
      const [position, appends]: Entry = JSON.parse(line.slice(line.indexOf(" ")));
      if (position === this.#appends.length) this.#appends.push(...appends);
      end += line.length;
    }
    if (end === text.length || this.bug === "keeps a torn tail") return;
    if (this.bug === "hangs on a torn tail") {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    }
    if (this.bug === "rewrites its log in place") writeFileSync(this.#log, text.slice(0, end));
    else truncateSync(this.#log, end);
  }

  #isWhole(line: string): boolean {
    if (this.bug === "has no checksum") return true;
    if (this.bug === "checks only the ends of a record") return /^\d+ .*\n$/.test(line);
    return Number.parseInt(line) === crc32(line.slice(line.indexOf(" ") + 1));
  }

  transact(operations: readonly ListOperation[]): (number | string)[][] {
    const position = this.#appends.length;
    const reads = [];
    for (const [kind, key, value, padded] of operations) {
      if (kind === "append") this.#appends.push([key, padded ?? value]);
      else reads.push(this.#appends.filter(([other]) => other === key).map(([, value]) => value));
    }
    if (this.#appends.length > position) this.#write([position, this.#appends.slice(position)]);
    return reads;
  }

  #write(entry: Entry): void {
    const json = `${JSON.stringify(entry)}\n`;
    appendFileSync(this.#log, `${crc32(json)} ${json}`);
    if (this.bug === "does not wait for its sync") {
      openFile(this.#log).then((file) => file.sync().then(() => file.close()));
    } else if (this.bug !== "does not sync its log") sync(this.#log);
  }

  compact(): void {
    const draft = `${this.dir}/draft`;
    const flag = this.bug === "cannot replace a stale draft" ? "wx" : "w";
    writeFileSync(draft, JSON.stringify(this.#appends), { flag });
    if (this.bug !== "does not sync its draft") sync(draft);
    if (this.bug === "deletes its snapshot before the rename") {
      rmSync(this.#snapshot, { force: true });
    }
    renameSync(draft, this.#snapshot);
    if (this.bug !== "does not sync its folder") sync(this.dir);
    truncateSync(this.#log);
    sync(this.#log);
  }
}

function storeWith(bug?: Bug, scratch: string[] = []): StoreDefinition {
  return defineStore({
    name: bug === undefined ? "a log" : `a log that ${bug}`,
    ...bug === "hangs on a torn tail" && { recoverySeconds: 3 },
    scratch,
    open: (dir) => new Log(dir, bug),
    transact: (log, operations) => log.transact(operations),
    maintenance: { compact: (log) => log.compact() },
  });
}

export const correct: StoreDefinition = storeWith();
export const earlyDeletion: StoreDefinition = storeWith("deletes its snapshot before the rename");
export const staleDraft: StoreDefinition = storeWith("cannot replace a stale draft");
export const unsyncedLog: StoreDefinition = storeWith("does not sync its log");
export const lateSync: StoreDefinition = storeWith("does not wait for its sync");
export const unsyncedDraft: StoreDefinition = storeWith("does not sync its draft");
export const unsyncedFolder: StoreDefinition = storeWith("does not sync its folder");
export const noChecksum: StoreDefinition = storeWith("has no checksum");
export const checkedEnds: StoreDefinition = storeWith("checks only the ends of a record");
export const keptTail: StoreDefinition = storeWith("keeps a torn tail");
export const rewriteInPlace: StoreDefinition = storeWith("rewrites its log in place");
export const wrongScratch: StoreDefinition = storeWith(undefined, ["log"]);
export const hanging: StoreDefinition = storeWith("hangs on a torn tail");

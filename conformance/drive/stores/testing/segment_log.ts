/**
 * A small log-structured store, and six copies of it with one bug each: three races, and three mistakes
 * after a failed call. Commits go to a log, a flush moves the log to a segment, and a compaction merges
 * the segments. The file `manifest` names the present log and segments.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { type FileHandle, link, open, readFile, rename } from "node:fs/promises";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, Rejected } from "../../api/define_store.ts";
import { SerialQueue } from "../../protocol/serial_queue.ts";

const BUGS = {
  "compaction-drops-commits": "A compaction installs the log as it was at its beginning.",
  "compaction-drops-a-flush": "A compaction drops the segments that were flushed meanwhile.",
  "compaction-undoes-a-backtrack": "A compaction installs its segment even after a backtrack.",
  "unreadable-log-is-empty": "Recovery ignores the error of a read of the log.",
  "failed-write-is-continued": "Commits go on after a write that may have torn the log.",
  "short-read-is-the-end": "Recovery takes a short read for the end of a file.",
} as const;

type Bug = keyof typeof BUGS;
type Entry = readonly [key: number, value: number | string];

interface Manifest {
  readonly log: string;
  readonly segments: readonly string[];
}

const newName = (kind: string) => `${kind}-${crypto.randomUUID()}`;

const readWhole = (path: string) => readFile(path, "utf8");

async function readOnce(path: string): Promise<string> {
  await using file = await open(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc((await file.stat()).size));
  return buffer.toString("utf8", 0, bytesRead);
}

class SegmentLog {
  readonly #turns = new SerialQueue();
  #manifest: Manifest = { log: "log-0", segments: [] };
  #flushed: Entry[] = [];
  #logged: Entry[] = [];
  #log!: FileHandle;
  #hasFailed = false;
  #backtracks = 0;

  constructor(readonly dir: string, readonly bug?: Bug) {}

  /** The complete lines of a file. A missing file has none. */
  async #linesOf(name: string): Promise<string[]> {
    const read = this.bug === "short-read-is-the-end" ? readOnce : readWhole;
    const text = await read(`${this.dir}/${name}`).catch((error) => {
      const isLog = name.startsWith("log") && this.bug === "unreadable-log-is-empty";
      return error.code === "ENOENT" || isLog ? "" : Promise.reject(error);
    });
    return text.split("\n").slice(0, -1);
  }

  /** The entries of some files, each up to its first line that is torn. */
  async #entriesOf(names: readonly string[]): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (const name of names) {
      const lines = await this.#linesOf(name);
      const torn = lines.findIndex((line) => !/^\[(,?\[\d+,("[\w:]*"|\d+)\])*\]$/.test(line));
      for (const line of torn < 0 ? lines : lines.slice(0, torn)) entries.push(...JSON.parse(line));
    }
    return entries;
  }

  async #sync(name: string, text?: string): Promise<void> {
    await using file = await open(`${this.dir}/${name}`, text === undefined ? "r" : "w");
    if (text !== undefined) await file.writeFile(`${text}\n`);
    await file.sync();
  }

  async #newFile(kind: string, contents: unknown): Promise<string> {
    const name = newName(kind);
    await this.#sync(name, JSON.stringify(contents));
    return name;
  }

  /** Makes some segments and a new log with some entries the store's state. */
  async #install(segments: readonly string[], logged: Entry[]): Promise<void> {
    const manifest = { log: await this.#newFile("log", logged), segments };
    const draft = await this.#newFile("draft", manifest);
    const flushed = await this.#entriesOf(segments);
    await this.#sync(".");
    await rename(`${this.dir}/${draft}`, `${this.dir}/manifest`);
    await this.#sync(".");
    await this.#log?.close();
    this.#log = await open(`${this.dir}/${manifest.log}`, "a");
    [this.#manifest, this.#flushed, this.#logged] = [manifest, flushed, logged];
  }

  /** Runs work alone. After an error, the files may differ from the memory, so all work is rejected. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.take(async () => {
      if (this.#hasFailed) throw new Rejected("the store has failed, and needs a restart");
      try {
        return await work();
      } catch (error) {
        this.#hasFailed = this.bug !== "failed-write-is-continued";
        throw error;
      }
    });
  }

  async recover(): Promise<this> {
    const [line] = await this.#linesOf("manifest");
    const { log, segments }: Manifest = line === undefined ? this.#manifest : JSON.parse(line);
    await this.#install(segments, await this.#entriesOf([log]));
    return this;
  }

  transact(operations: readonly ListOperation[]) {
    return this.#inTurn(async () => {
      const added: Entry[] = [];
      const reads = [];
      for (const [kind, key, value, padded] of operations) {
        const all = [...this.#flushed, ...this.#logged, ...added];
        if (kind === "append") added.push([key, padded ?? value]);
        else reads.push(all.filter(([one]) => one === key).map(([, value]) => value));
      }
      if (added.length > 0) await this.#append(added);
      return reads;
    });
  }

  async #append(entries: Entry[]): Promise<void> {
    // The end of the line is a write of its own, as the checksum of a record often is.
    for (const text of [JSON.stringify(entries), "\n"]) await this.#log.writeFile(text);
    await this.#log.sync();
    this.#logged = [...this.#logged, ...entries];
  }

  flush(): Promise<void> {
    return this.#inTurn(async () => {
      const segment = await this.#newFile("segment", this.#logged);
      await this.#install([...this.#manifest.segments, segment], []);
    });
  }

  /** Writes the merged segment while other work goes on, and then installs it if it still fits. */
  async compact(): Promise<void> {
    const [old, flushed, logged] = [this.#manifest.segments, this.#flushed, this.#logged];
    const generation = this.#backtracks;
    const merged = await this.#newFile("segment", flushed);
    await this.#inTurn(async () => {
      const { segments } = this.#manifest;
      const isUndone = generation !== this.#backtracks;
      if (isUndone && this.bug !== "compaction-undoes-a-backtrack") return;
      const newer = this.bug === "compaction-drops-a-flush" ? [] : segments.slice(old.length);
      const isStale = this.bug === "compaction-drops-commits" && segments === old;
      await this.#install([merged, ...newer], isStale ? logged : this.#logged);
    });
  }

  mark(mark: string): Promise<void> {
    return this.#inTurn(async () => {
      const copy = await this.#newFile("segment", [...this.#flushed, ...this.#logged]);
      await rename(`${this.dir}/${copy}`, `${this.dir}/${mark}`);
      await this.#sync(".");
    });
  }

  backtrack(mark: string): Promise<void> {
    return this.#inTurn(async () => {
      const segment = newName("segment");
      await link(`${this.dir}/${mark}`, `${this.dir}/${segment}`);
      await this.#install([segment], []);
      this.#backtracks++;
    });
  }
}

function segmentLog(bug?: Bug) {
  return defineStore({
    name: `a log with segments${bug ? `: ${bug}` : ""}`,
    open: (dir) => new SegmentLog(dir, bug).recover(),
    transact: (store, operations) => store.transact(operations),
    mark: (store, { mark }) => store.mark(mark),
    backtrack: (store, { mark }) => store.backtrack(mark),
    maintenance: { flush: (store) => store.flush(), compact: (store) => store.compact() },
  });
}

export default segmentLog();

/** The stores with a bug, by its name. */
export const PLANTED = Object.fromEntries(
  (Object.keys(BUGS) as Bug[]).map((bug) => [bug, segmentLog(bug)]),
);

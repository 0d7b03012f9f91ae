/**
 * The adapter for qcow2 disk images: clones are overlays, and marks are internal snapshots. Each
 * request runs `qemu-io` or `qemu-img`.
 *
 * A list is a row of clusters in the image, with one value in each. If a list used one cluster, the
 * first append on a clone would copy that cluster, and hide any later damage to the backing file.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { appendFile, copyFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { runToEnd } from "../../cli/processes.ts";
import { type Adapter, AdapterError, type Reply, type Requests } from "../api/adapter.ts";

/** The mistakes that `--misconfig` can make. */
export const MISCONFIGURATIONS: Readonly<Record<string, string>> = {
  "write-to-backing-file": "A volume goes on writing to the image that backs its clone.",
  "commit-into-shared-base": "Deleting a volume commits its overlay into a base that others share.",
  "delete-backing-file": "Deleting a volume deletes its backing files, which its clones need.",
  "rebase-with-snapshots":
    "Deleting a volume detaches the others by a safe rebase, which ignores their snapshots.",
};

const CLUSTER_BYTES = 512;
/** A value is stored as text, and fills one line of a dump of `qemu-io`. */
const VALUE_BYTES = 16;
const VALUES_PER_KEY = 40;
const IMAGE_SIZE = "64M";
const RECOVERY_SECONDS = 5;

/** Makes the adapter. Throws an {@link AdapterError} if the programs of QEMU are missing. */
export async function open({ misconfig }: { misconfig?: string }): Promise<Adapter> {
  if (!(await runToEnd("qemu-io", ["--version"])).success) {
    throw new AdapterError("found no qemu-io: install it (on Debian: apt-get install qemu-utils)");
  }
  const images = new Images(await mkdtemp(`${tmpdir()}/redoubt-qcow2-`), misconfig);
  // Serialize requests, because only one process may have an image open for writing.
  let queue: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(handle: (request: T) => Promise<Reply | void>) => (request: T) => {
    const reply = queue.then(() => handle(request)).then(
      (reply): Reply => reply ?? { outcome: "ok" },
      ({ message }): Reply => ({ outcome: "unknown", error: message }),
    );
    queue = reply;
    return reply;
  };
  return {
    hello: () => ({
      name: "qcow2",
      nodes: [],
      tolerates: { down: "none", wiped: "none" },
      clients: 2,
      recoverySeconds: RECOVERY_SECONDS,
    }),
    reset: inTurn((request) => images.reset(request)),
    transact: inTurn((request) => images.transact(request)),
    mark: inTurn((request) => images.mark(request)),
    backtrack: inTurn((request) => images.backtrack(request)),
    clone: inTurn((request) => images.clone(request)),
    delete: inTurn((request) => images.delete(request)),
    close: () => queue.then(() => rm(images.folder, { recursive: true, force: true })),
  };
}

function offsetOf(key: number, index: number): number {
  if (index >= VALUES_PER_KEY) throw new Error(`the list of key ${key} is full`);
  return (key * VALUES_PER_KEY + index) * CLUSTER_BYTES;
}

interface Volume {
  /** The image that takes the writes. */
  top: string;
  /** For each mark, the image that holds the snapshot of that name. */
  readonly marks: Map<string, string>;
}

/** The images in one folder, and the volumes that they make up. */
class Images {
  readonly folder: string;
  readonly #misconfig: string | undefined;
  readonly #volumes = new Map<string, Volume>();
  /** Every image, with its backing file. */
  readonly #backing = new Map<string, string | undefined>();
  #named = 0;
  #log = "";

  constructor(folder: string, misconfig: string | undefined) {
    this.folder = folder;
    this.#misconfig = misconfig;
  }

  async reset({ volume, logs }: Requests["reset"]): Promise<void> {
    this.#log = `${logs}/qemu.log`;
    this.#volumes.clear();
    await this.#removeUnused();
    this.#volumes.set(volume, { top: await this.#create(), marks: new Map() });
  }

  async transact({ volume, operations }: Requests["transact"]): Promise<Reply> {
    const top = this.#volumes.get(volume)?.top;
    if (top === undefined) return { outcome: "failed", error: `${volume} is deleted` };
    const lists = await this.#read(top, [...new Set(operations.map(([, key]) => key))]);
    const writes = new Map<number, number>();
    const reads: number[][] = [];
    for (const [kind, key, value] of operations) {
      const list = lists.get(key)!;
      if (kind === "read") reads.push([...list]);
      if (kind === "append") {
        writes.set(offsetOf(key, list.length), value);
        list.push(value);
      }
    }
    if (writes.size > 0) await this.#write(top, writes);
    return { outcome: "ok", reads };
  }

  async mark({ volume, mark }: Requests["mark"]): Promise<void> {
    const { top, marks } = this.#volumes.get(volume)!;
    await this.#run("qemu-img", "snapshot", "-c", mark, top);
    marks.set(mark, top);
  }

  async backtrack({ volume, mark }: Requests["backtrack"]): Promise<void> {
    const target = this.#volumes.get(volume)!;
    const image = target.marks.get(mark)!;
    if (image === target.top) await this.#run("qemu-img", "snapshot", "-a", mark, image);
    else target.top = await this.#copyAt(image, mark);
  }

  async clone({ volume, as, mark }: Requests["clone"]): Promise<void> {
    const source = this.#volumes.get(volume)!;
    const top = mark === undefined
      ? await this.#create(source.top)
      : await this.#copyAt(source.marks.get(mark)!, mark);
    // A backing file must never change, so the source moves to an overlay of its own.
    if (mark === undefined && this.#misconfig !== "write-to-backing-file") {
      source.top = await this.#create(source.top);
    }
    this.#volumes.set(as, { top, marks: new Map() });
  }

  async delete({ volume }: Requests["delete"]): Promise<void> {
    const chain = this.#chain(this.#volumes.get(volume)!.top);
    this.#volumes.delete(volume);
    if (this.#misconfig === "commit-into-shared-base" && chain.length > 1) {
      await this.#run("qemu-img", "commit", chain[0]!);
    } else if (this.#misconfig === "delete-backing-file") {
      for (const image of chain) await this.#remove(image);
    } else if (this.#misconfig === "rebase-with-snapshots") {
      for (const { top } of this.#volumes.values()) {
        await this.#run("qemu-img", "rebase", "-b", "", top);
        this.#backing.set(top, undefined);
      }
    }
    await this.#removeUnused();
  }

  async #read(image: string, keys: readonly number[]): Promise<Map<number, number[]>> {
    const offsets = keys.flatMap((key) =>
      Array.from({ length: VALUES_PER_KEY }, (_, index) => offsetOf(key, index))
    );
    const commands = offsets.map((offset) => `-cread -v ${offset} ${VALUE_BYTES}`);
    const dump = await this.#run("qemu-io", "--read-only", ...commands, image);
    const values = dump.match(/(?<=^[0-9a-f]+: )( [0-9a-f]{2}){16}/gm)!
      .map((hex) => parseInt(Buffer.from(hex.replaceAll(" ", ""), "hex").toString()));
    return new Map(keys.map((key) => [key, values.splice(0, VALUES_PER_KEY).filter(Boolean)]));
  }

  /** Writes a value at each offset. */
  async #write(image: string, values: ReadonlyMap<number, number>): Promise<void> {
    const commands: string[] = [];
    for (const [offset, value] of values) {
      const file = `value-${commands.length}`;
      await writeFile(`${this.folder}/${file}`, `${value}`.padEnd(VALUE_BYTES));
      commands.push(`-cwrite -q -s ${file} ${offset} ${VALUE_BYTES}`);
    }
    // No scenario cuts the power, so waiting for the disk would only cost time.
    await this.#run("qemu-io", "--cache=unsafe", ...commands, image);
  }

  /** Makes an empty image, or an overlay. */
  async #create(backing?: string): Promise<string> {
    const image = this.#name(backing);
    const options = `cluster_size=${CLUSTER_BYTES}` +
      (backing === undefined ? "" : `,backing_file=${backing},backing_fmt=qcow2`);
    await this.#run("qemu-img", "create", "-f", "qcow2", "-o", options, image, IMAGE_SIZE);
    return image;
  }

  /** Applies a snapshot to a copy of its image, because other volumes can rely on the original. */
  async #copyAt(image: string, mark: string): Promise<string> {
    const copy = this.#name(this.#backing.get(image));
    await copyFile(`${this.folder}/${image}`, `${this.folder}/${copy}`);
    await this.#run("qemu-img", "snapshot", "-a", mark, copy);
    return copy;
  }

  #name(backing: string | undefined): string {
    this.#named++;
    const image = `${this.#named}.qcow2`;
    this.#backing.set(image, backing);
    return image;
  }

  /** An image, followed by its backing files. */
  #chain(image: string | undefined): string[] {
    return image === undefined ? [] : [image, ...this.#chain(this.#backing.get(image))];
  }

  async #removeUnused(): Promise<void> {
    const roots = [...this.#volumes.values()].flatMap(({ top, marks }) => [top, ...marks.values()]);
    const used = new Set(roots.flatMap((image) => this.#chain(image)));
    for (const image of this.#backing.keys()) if (!used.has(image)) await this.#remove(image);
  }

  async #remove(image: string): Promise<void> {
    this.#backing.delete(image);
    await rm(`${this.folder}/${image}`, { force: true });
  }

  /** Runs and logs a program, and returns its output. Throws if the program fails. */
  async #run(program: string, ...args: string[]): Promise<string> {
    const options = { cwd: this.folder, timeout: RECOVERY_SECONDS * 1000 };
    const { success, stdout, stderr } = await runToEnd(program, args, options);
    const shown = args.filter((arg) => !arg.startsWith("-cread"));
    await appendFile(this.#log, `${program} ${shown.join(" ")}\n${stderr}`);
    if (!success) throw new Error(stderr.trim());
    return stdout;
  }
}

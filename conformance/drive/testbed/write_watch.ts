/**
 * Finds the files that a store changes while it serves. They are the evidence that a fault of the
 * disk has reached the store's data.
 *
 * @module
 */
import type { Stats } from "node:fs";
import { crc32 } from "node:zlib";
import { chunksOf } from "./files.ts";

/**
 * A write to a mapped page that is already dirty changes neither the size of the file nor its time,
 * so the contents are compared too, up to this length. Unit: bytes.
 */
const COMPARED = 2 ** 20;

/** How many changed files a watch remembers. */
const MAX_CHANGED = 5;

interface Fingerprint {
  readonly stamp: string;
  readonly checksum: number;
}

const stampOf = ({ size, mtimeMs }: Stats) => `${size} ${mtimeMs}`;

/** Watches one folder, in any number of periods. */
export class WriteWatch {
  /** Some of the files that have changed during a period. */
  readonly changed = new Set<string>();
  readonly #folder: string;
  readonly #list: () => ReadonlyMap<string, Stats>;
  #before: Map<string, Fingerprint> | undefined;

  /** @param list Returns the files to watch, by their paths below `folder`. */
  constructor(folder: string, list: () => ReadonlyMap<string, Stats>) {
    this.#folder = folder;
    this.#list = list;
  }

  /** Begins a period, unless a period is open or a change is known. Returns true if it began one. */
  begin(): boolean {
    if (this.#before !== undefined || this.changed.size > 0) return false;
    this.#before = new Map();
    for (const [path, stats] of this.#list()) {
      this.#before.set(path, { stamp: stampOf(stats), checksum: this.#checksumOf(path) });
    }
    return true;
  }

  /** Adds the changes of the open period to {@link changed}. */
  update(): void {
    if (this.#before === undefined) return;
    for (const [path, stats] of this.#list()) {
      if (this.changed.size === MAX_CHANGED) return;
      const before = this.#before.get(path);
      const isSame = before?.stamp === stampOf(stats) && before.checksum === this.#checksumOf(path);
      if (!isSame) this.changed.add(path);
    }
  }

  /** Ends the period. Its changes since the last {@link update} do not count. */
  end(): void {
    this.#before = undefined;
  }

  #checksumOf(path: string): number {
    let checksum = 0;
    let length = 0;
    for (const chunk of chunksOf(`${this.#folder}/${path}`)) {
      checksum = crc32(chunk, checksum);
      length += chunk.length;
      if (length >= COMPARED) break;
    }
    return checksum;
  }
}

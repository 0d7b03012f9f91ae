/**
 * The contents of a file. They never change, and versions of a file share their pages, so that
 * thousands of crash states are cheap to build and to compare.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";

/** The unit in which a file system caches and allocates. Unit: bytes. */
export const PAGE = 4096;

const ZEROS = new Uint8Array(PAGE);
const pageHashes = new WeakMap<Uint8Array, string>();

/** A short digest, for telling data apart. */
export function digestOf(data: string | Uint8Array): string {
  return createHash("sha1").update(data).digest("base64");
}

function hashOfPage(page: Uint8Array): string {
  if (!pageHashes.has(page)) pageHashes.set(page, digestOf(page));
  return pageHashes.get(page)!;
}

/** The bytes of a file. */
export class FileContents {
  static readonly EMPTY: FileContents = new FileContents(0, new Map());
  /** Unit: bytes. */
  readonly size: number;
  /** The pages that are not all zeros, by their offset. A page is zero beyond the file's end. */
  readonly pages: ReadonlyMap<number, Uint8Array>;
  #hash: string | undefined;

  private constructor(size: number, pages: ReadonlyMap<number, Uint8Array>) {
    this.size = size;
    this.pages = pages;
  }

  /** A digest that is the same for equal contents, however they were written. */
  get hash(): string {
    if (this.#hash !== undefined) return this.#hash;
    const pages = [...this.pages].map(([offset, page]) => `${offset} ${hashOfPage(page)}`);
    this.#hash = digestOf(`${this.size} ${pages.sort()}`);
    return this.#hash;
  }

  /** The contents after a write, which may begin or end beyond the file's end. */
  written(offset: number, bytes: Uint8Array): FileContents {
    if (bytes.length === 0) return this;
    const pages = new Map(this.pages);
    for (const start of pagesOf(offset, bytes.length)) {
      const page = (pages.get(start) ?? ZEROS).slice();
      const part = bytes.subarray(Math.max(0, start - offset), start + PAGE - offset);
      page.set(part, Math.max(0, offset - start));
      put(pages, start, page);
    }
    return new FileContents(Math.max(this.size, offset + bytes.length), pages);
  }

  /** The contents truncated to a size, or extended to it with zeros. */
  resized(size: number): FileContents {
    const pages = new Map([...this.pages].filter(([start]) => start < size));
    const last = size - size % PAGE;
    if (pages.has(last)) put(pages, last, pages.get(last)!.slice().fill(0, size - last));
    return new FileContents(size, pages);
  }

  /** Reads a range of bytes. Bytes beyond the file's end are zeros. */
  read(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    for (const start of pagesOf(offset, length)) {
      const page = this.pages.get(start) ?? ZEROS;
      const part = page.subarray(Math.max(0, offset - start), offset + length - start);
      bytes.set(part, Math.max(0, start - offset));
    }
    return bytes;
  }
}

/** The offsets of the pages that some bytes touch. */
export function pagesOf(offset: number, length: number): number[] {
  const starts = [];
  for (let start = offset - offset % PAGE; start < offset + length; start += PAGE) {
    starts.push(start);
  }
  return starts;
}

function put(pages: Map<number, Uint8Array>, start: number, page: Uint8Array): void {
  if (Buffer.compare(page, ZEROS) === 0) pages.delete(start);
  else pages.set(start, page);
}

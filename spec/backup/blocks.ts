/**
 * The records of each block, as far back as a volume can be restored. A snapshot or a restore copies
 * none of them: its image reads them here, and older ones are kept as far as an image has them.
 *
 * @module
 */
import { type Lsn, minLsn, NO_LSN, type PageId } from "../../model/basics.ts";
import { countWhile } from "../sorted.ts";

/** The last record of each block at one point; a block that nothing changed is absent. */
export interface BlockImage extends Iterable<readonly [PageId, Lsn]> {
  get(page: PageId): Lsn | undefined;
}

/** LSNs by block, in order. */
type Versions = Map<PageId, Lsn[]>;

class Image implements BlockImage {
  readonly at: Lsn;
  /** The first of these that has a record of a block up to the point has the last one. */
  #sources: readonly Versions[];

  constructor(at: Lsn, sources: readonly Versions[]) {
    this.at = at;
    this.#sources = sources;
  }

  get(page: PageId): Lsn | undefined {
    return this.#sources.map((versions) => lastUpto(versions, page, this.at)).find(Boolean);
  }

  *[Symbol.iterator](): Generator<[PageId, Lsn]> {
    for (const page of this.#sources[0]!.keys()) {
      const lsn = this.get(page);
      if (lsn !== undefined) yield [page, lsn];
    }
  }

  /** Copies its records, because the volume is about to lose some. */
  detach(): void {
    this.#sources = [new Map([...this].map(([page, lsn]) => [page, [lsn]]))];
  }
}

export class BlockHistory {
  /** Number of records of the volume that it remembers. */
  size = 0;
  /** Of the records up to here, only the last of each block is remembered. */
  #start: Lsn = NO_LSN;
  readonly #versions: Versions = new Map();
  /** The records above the start, in order: a cut visits only the blocks that it changes. */
  readonly #changes: { readonly lsn: Lsn; readonly page: PageId }[] = [];
  /** Forgotten records that an image has. */
  readonly #imaged: Versions = new Map();
  /** In the order of their points. */
  readonly #images: Image[] = [];

  /** A record changes a block; it lies above all others. */
  write(change: { readonly lsn: Lsn; readonly page: PageId }): void {
    append(this.#versions, change.page, change.lsn);
    this.#changes.push(change);
    this.size++;
  }

  /** The last record of a block up to a point, which must not lie among forgotten ones. */
  lastAt(page: PageId, at: Lsn): Lsn | undefined {
    return lastUpto(this.#versions, page, at);
  }

  /** The blocks at such a point. Nothing that happens later changes the image. */
  imageAt(point: Lsn): BlockImage {
    const at = minLsn(point, this.#changes.at(-1)?.lsn ?? this.#start);
    const image = new Image(at, [this.#versions, this.#imaged]);
    this.#images.splice(this.#countImagesUpto(at), 0, image);
    return image;
  }

  /** Of the records up to a point, keeps only the last of each block. */
  forgetUpto(point: Lsn): void {
    for (const { page, lsn } of this.#changes.splice(0, this.#countChangesUpto(point))) {
      this.#start = lsn;
      const lsns = this.#versions.get(page)!;
      const old = lsns.splice(0, countWhile(lsns, (lsn) => lsn <= point) - 1);
      this.size -= old.length;
      old.forEach((lsn, nth) => {
        const next = old[nth + 1] ?? lsns[0]!;
        const image = this.#images[this.#countImagesUpto(lsn - 1n)];
        if (image !== undefined && image.at < next) append(this.#imaged, page, lsn);
      });
    }
  }

  /** A recovery took back what lies above a point. */
  annul(from: Lsn): void {
    const isFar = from < this.#start;
    for (const image of this.#images.splice(isFar ? 0 : this.#countImagesUpto(from))) {
      image.detach();
    }
    if (isFar) this.#imaged.clear();
    const annulled = this.#changes.splice(this.#countChangesUpto(from));
    for (const page of isFar ? this.#versions.keys() : annulled.map(({ page }) => page)) {
      const lsns = this.#versions.get(page)!;
      this.size -= lsns.splice(countWhile(lsns, (lsn) => lsn <= from)).length;
    }
  }

  facts(): Record<PageId, readonly Lsn[]> {
    return Object.fromEntries(this.#versions);
  }

  #countChangesUpto(point: Lsn): number {
    return countWhile(this.#changes, ({ lsn }) => lsn <= point);
  }

  #countImagesUpto(point: Lsn): number {
    return countWhile(this.#images, ({ at }) => at <= point);
  }
}

function lastUpto(versions: Versions, page: PageId, at: Lsn): Lsn | undefined {
  const lsns = versions.get(page) ?? [];
  return lsns[countWhile(lsns, (lsn) => lsn <= at) - 1];
}

function append(versions: Versions, page: PageId, lsn: Lsn): void {
  const lsns = versions.get(page);
  if (lsns === undefined) versions.set(page, [lsn]);
  else lsns.push(lsn);
}

/**
 * The records and pages of the segments on one node. A segment says which records count, as spans of
 * LSNs, and this store applies them. The machine of `model/protocol/layers.ts` says which layers of
 * rows each segment reads, and what to keep. This store obeys, and decides nothing.
 *
 * A version is kept as an image of each page, or as the redo for that image while the redo is kept
 * too. Versions that have the same last record of a page share its image. An empty page has an image
 * without bytes while older rows of that page exist, and then none.
 *
 * @module
 */
import {
  type Arrangement,
  isInRuns,
  type Layer,
  type Lsn,
  minLsn,
  NO_END,
  NO_LSN,
  type Span,
  spansUpTo,
  type StoredVersion,
} from "../../../model/protocol/mod.ts";
import { applyRedo, type Piece } from "../redo.ts";
import { PAGE_SIZE } from "../sql/storage.ts";
import { type Database, DiskDamage } from "./database.ts";

const SCHEMA = [
  `create table if not exists redo(layer text, lsn integer, page integer, bytes blob, sum integer,
    unique (layer, lsn, page))`,
  "create index if not exists redo_of_page on redo(layer, page, lsn)",
  `create table if not exists images(layer text, lsn integer, page integer, bytes blob, sum integer,
    unique (layer, page, lsn))`,
];

const PAGES_OF_REDO = "select page from redo where layer = ? and lsn between ? and ? limit ?";

/** The names under which the layers of all segments, and the latest orders, are saved. */
const LAYERS = "layers";
const ORDERS = "orders";

/** The free pages that the disk's file keeps for new rows. */
const SPARE_PAGES = 256;

/** For how many steps' worth of pages one step looks only at where their images are. */
const SEARCHED_STEPS = 16;

/** How many small pieces of redo are as much work as one page. */
const PIECES_PER_PAGE = 8;

/** A page gets a new image once it has this many changes since the last. */
const LONGEST_CHAIN = 64;

/** A piece in its layer. */
interface Row extends Piece {
  /** The segment that has stored the piece. */
  readonly layer: string;
}

type Table = "redo" | "images";

/** The rows of a layer that no segment needs as log. */
interface Unneeded {
  readonly layer: string;
  readonly span: Span;
}

/** The latest order of a layers machine, as far as it is not carried out. */
interface Order {
  readonly kept: readonly StoredVersion[];
  readonly unneeded: readonly Unneeded[];
  /** The page at which a search goes on for the unused images that no squashed redo leads to. */
  readonly searchFrom?: number | undefined;
}

/** How many changes each page has had since its last image, and the pages that are due for a new one. */
interface Chains {
  readonly lengths: Map<number, number>;
  readonly long: Set<number>;
}

/** Where an image is. */
interface ImageKey {
  readonly layer: string;
  readonly page: number;
  readonly lsn: number;
}

/** The contents of the segments on one node. A segment is named `VOLUME/SEGMENT`. */
export class PageStore {
  readonly #database: Database;
  /** The layers of each segment, its own first. */
  readonly #layers: Map<string, readonly Layer[]>;
  /** The orders that are not carried out yet, by the name of their segments. */
  readonly #orders: Map<string, Order>;
  /** The chains of redo of each segment. A restart forgets them. */
  readonly #chains = new Map<string, Chains>();

  /** @throws {DiskDamage} If any record or image has a wrong checksum. */
  constructor(database: Database) {
    this.#database = database;
    this.#layers = database.load(LAYERS) ?? new Map();
    this.#orders = database.load(ORDERS) ?? new Map();
    if (this.#layers.size === 0) { for (const sql of SCHEMA) database.update(sql); }
    for (const table of ["redo", "images"]) {
      for (const row of database.query(`select * from ${table}`).iterate()) this.#checked(row);
    }
  }

  /** Takes the order of the layers machine that has the segments of one name. {@link sweep} carries it out. */
  arrange(name: string, { segments, versions, log }: Arrangement): void {
    const before = [...this.#layers].filter(([segment]) => segment.endsWith(`/${name}`));
    const removed = before.map(([segment]) => segment).filter((segment) => !(segment in segments));
    for (const segment of removed) {
      this.#layers.delete(segment);
      this.#chains.delete(segment);
    }
    for (const [segment, { layers }] of Object.entries(segments)) this.#layers.set(segment, layers);
    this.#database.save(LAYERS, this.#layers);

    const earlier = this.#orders.get(name);
    const layers = new Set([
      ...before.flatMap(([, layers]) => layers.map(({ of }) => of)),
      ...earlier?.unneeded.map(({ layer }) => layer) ?? [],
    ]);
    const unneeded = [...layers].flatMap((layer) =>
      gapsIn(log[layer] ?? []).map((span) => ({ layer, span }))
    );
    // Only a removal or a baseline can leave an image unused whose page has no redo to squash.
    const searchFrom = removed.length > 0 ? 0 : earlier?.searchFrom;
    this.#orders.set(name, { kept: Object.values(versions), unneeded, searchFrom });
    this.#database.save(ORDERS, this.#orders);
  }

  /** Carries out the orders for at most about a number of pages. Returns true if work is left. */
  sweep(most: number): boolean {
    let left = most;
    for (const [name, order] of this.#orders) {
      if (left <= 0) break;
      const { swept, rest } = this.#sweepPart(order, left);
      left -= swept;
      // An order with work left goes behind the others.
      this.#orders.delete(name);
      if (rest !== undefined) this.#orders.set(name, rest);
    }
    this.#database.save(ORDERS, this.#orders);
    if (left < most) this.#database.shrink(SPARE_PAGES);
    return this.#orders.size > 0;
  }

  #sweepPart(order: Order, most: number): { readonly swept: number; readonly rest?: Order } {
    for (const part of order.unneeded) {
      const { layer, span: { first, last } } = part;
      const pages = pagesOf(this.#database.query(PAGES_OF_REDO).all(layer, first, last, most));
      for (const page of pages) this.#squash(page, part, order);
      if (pages.length > 0) return { swept: pages.length, rest: order };
    }
    if (order.searchFrom === undefined) return { swept: 0 };
    const { pages, next } = this.#suspectsFrom(order.searchFrom, order, most);
    for (const page of pages) this.#dropImages(page, order);
    if (next === undefined) return { swept: pages.length };
    return { swept: most, rest: { ...order, searchFrom: next } };
  }

  /** The next pages that may have an unused image: all but those whose only image is in a kept version. */
  #suspectsFrom(from: number, { unneeded, kept }: Order, most: number) {
    const sql =
      "select layer, page, lsn from images where layer = ? and page >= ? order by page limit ?";
    const limit = SEARCHED_STEPS * most;
    const byLayer = [...new Set(unneeded.map(({ layer }) => layer))]
      .map((layer) => this.#database.query(sql).all(layer, from, limit) as unknown as ImageKey[]);
    // The last page of a list that was cut off may have more images, so it is a suspect.
    const end = Math.min(
      ...byLayer.filter(({ length }) => length === limit).map((rows) => rows.at(-1)!.page),
    );
    const isKept = ({ layer, lsn }: ImageKey) =>
      kept.some(({ layers, spans }) =>
        layers.some(({ of, upto }) => of === layer && lsn <= upto) && isInRuns(spans, BigInt(lsn))
      );
    const pages = [...Map.groupBy(byLayer.flat(), ({ page }) => page)]
      .filter(([page, images]) =>
        page === end || page < end && (images.length > 1 || !isKept(images[0]!))
      )
      .map(([page]) => page).sort((a, b) => a - b);
    const last = pages.length > most ? pages[most - 1]! : end;
    return { pages: pages.slice(0, most), next: last === Infinity ? undefined : last + 1 };
  }

  addRedo(segment: string, pieces: readonly Piece[]): void {
    const chains = this.#chains.get(segment) ?? { lengths: new Map(), long: new Set() };
    this.#chains.set(segment, chains);
    for (const piece of pieces) {
      this.#insert("redo", { ...piece, layer: this.#layersOf(segment)[0]!.of });
      const length = (chains.lengths.get(piece.page) ?? 0) + 1;
      chains.lengths.set(piece.page, length);
      if (length >= LONGEST_CHAIN) chains.long.add(piece.page);
    }
  }

  /** Takes some pages of the baseline as of an LSN. They are true of that LSN even if no more follow. */
  addBaseline(segment: string, upto: Lsn, images: readonly Piece[]): void {
    const layer = this.#layersOf(segment)[0]!.of;
    for (const image of images) {
      if (!isEmpty(image.bytes)) this.#insert("images", { ...image, lsn: upto, layer });
    }
  }

  /** Empties the pages that a whole baseline did not have. The next order frees what it replaces. */
  endBaseline(segment: string, upto: Lsn): void {
    const layers = this.#layersOf(segment);
    const layer = layers[0]!.of;
    const older = (["images", "redo"] as const).flatMap((table) =>
      this.#inLayers(
        layers,
        { first: NO_LSN, last: upto - 1n },
        `select distinct page from ${table} where layer = ? and lsn between ? and ?`,
      )
    );
    const own = this.#inLayers(layers, { first: upto, last: upto }, PAGES_OF_REDO, -1);
    for (const page of pagesOf([...older, ...own])) {
      this.#insert("images", { layer, lsn: upto, page, bytes: new Uint8Array() });
    }
    const name = segment.slice(segment.indexOf("/") + 1);
    const order = this.#orders.get(name) ?? { kept: [], unneeded: [] };
    if (older.length > 0) this.#orders.set(name, { ...order, searchFrom: 0 });
  }

  hasRecord(segment: string, lsn: Lsn): boolean {
    const layers = this.#layers.get(segment) ?? [];
    return this.#inLayers(layers, { first: lsn, last: lsn }, PAGES_OF_REDO, 1).length > 0;
  }

  /** The part of a span whose records have about the bytes of some pages, and at least one record. */
  startOf(segment: string, span: Span, pages: number): Span {
    const sql = `select lsn, max(length(bytes), ?4) as size from redo
      where layer = ?1 and lsn between ?2 and ?3 order by lsn limit ?5`;
    const [least, most] = [PAGE_SIZE / PIECES_PER_PAGE, PIECES_PER_PAGE * pages];
    const rows = this.#inLayers(this.#layersOf(segment), span, sql, least, most);
    let left = pages * PAGE_SIZE;
    for (const { lsn, size } of rows.sort((a, b) => Number(a.lsn) - Number(b.lsn))) {
      left -= size as number;
      if (left <= 0) return { first: span.first, last: BigInt(lsn as number) };
    }
    return span;
  }

  /** The redo of the records in a span, in order. */
  redoIn(segment: string, span: Span): Piece[] {
    const rows = this.#inLayers(
      this.#layersOf(segment),
      span,
      "select * from redo where layer = ? and lsn between ? and ?",
    );
    const pieces = new Map(
      rows.map(this.#checked).map((
        { layer: _, ...piece },
      ) => [`${piece.lsn} ${piece.page}`, piece]),
    );
    return [...pieces.values()].sort(byLsn);
  }

  /** The LSNs of the records in some spans, in order. */
  lsnsIn(segment: string, spans: readonly Span[]): Lsn[] {
    const sql = "select distinct lsn from redo where layer = ? and lsn between ? and ?";
    const lsns = spans.flatMap((span) => this.#inLayers(this.#layersOf(segment), span, sql)).map((
      { lsn },
    ) => lsn as number);
    return [...new Set(lsns)].sort((a, b) => a - b).map(BigInt);
  }

  /** The last record in some spans that is still stored as redo, if any. */
  lastLsnIn(segment: string, spans: readonly Span[]): Lsn {
    const sql =
      "select lsn from redo where layer = ? and lsn between ? and ? order by lsn desc limit 1";
    const lsns = spans.flatMap((span) => this.#inLayers(this.#layersOf(segment), span, sql)).map((
      { lsn },
    ) => lsn as number);
    return BigInt(Math.max(0, ...lsns));
  }

  /** Builds a page from the records in some spans. Its LSN is that of the last record that changed it. */
  page(segment: string, page: number, spans: readonly Span[]): Row {
    return this.#page(this.#layersOf(segment), page, spans);
  }

  #page(layers: readonly Layer[], page: number, spans: readonly Span[]): Row {
    const image = this.#latestImage(layers, page, spans);
    const bytes = image?.bytes.length ? image.bytes : new Uint8Array(PAGE_SIZE);
    const from = (image?.lsn ?? NO_LSN) + 1n;
    const sql =
      "select * from redo indexed by redo_of_page where layer = ? and lsn between ? and ? and page = ?";
    const redo = spans.filter(({ last }) => last >= from)
      .flatMap(({ first, last }) =>
        this.#inLayers(layers, { first: first > from ? first : from, last }, sql, page)
      )
      .map(this.#checked).sort(byLsn);
    for (const piece of redo) applyRedo(bytes, piece.bytes);
    const { lsn = NO_LSN, layer = "" } = redo.at(-1) ?? image ?? {};
    return { page, lsn, layer, bytes };
  }

  /** The first pages of a segment, from one on, that have any row. */
  pagesFrom(segment: string, from: number, most: number): number[] {
    const rows = ["images", "redo indexed by redo_of_page"].flatMap((table) => {
      const sql =
        `select distinct page from ${table} where layer = ? and page >= ? order by page limit ?`;
      return this.#layersOf(segment).flatMap(({ of }) =>
        this.#database.query(sql).all(of, from, most)
      );
    });
    return pagesOf(rows).sort((a, b) => a - b).slice(0, most);
  }

  /** Writes images of the pages with long chains of redo, so that no read has to apply those. S17 §3.2. */
  build(segment: string, spans: readonly Span[]): void {
    const chains = this.#chains.get(segment);
    if (chains === undefined) return;
    this.#writeImages(this.#layersOf(segment), [...chains.long], spans);
    for (const page of chains.long) chains.lengths.delete(page);
    chains.long.clear();
  }

  #layersOf(segment: string): readonly Layer[] {
    return this.#layers.get(segment)!;
  }

  /** An image goes to the layer of its last record, so that all who share that record share the image. */
  #writeImages(layers: readonly Layer[], pages: readonly number[], spans: readonly Span[]): void {
    for (const page of pages) {
      const image = this.#page(layers, page, spans);
      const bytes = isEmpty(image.bytes) ? new Uint8Array() : image.bytes;
      if (image.lsn > NO_LSN) this.#insert("images", { ...image, bytes });
    }
  }

  /** Replaces the unneeded redo of a page in one span by an image for each version that has it. */
  #squash(page: number, { layer, span: { first, last } }: Unneeded, order: Order): void {
    for (const { at, layers, spans } of order.kept) {
      const hasRedo = layers.some(({ of, upto }) => of === layer && minLsn(at, upto) >= first);
      if (hasRedo) this.#writeImages(layers, [page], spans);
    }
    const sql =
      "delete from redo indexed by redo_of_page where layer = ? and page = ? and lsn between ? and ?";
    this.#database.update(sql, layer, page, first, last);
    this.#dropImages(page, order);
  }

  /** Deletes the unneeded images of a page, but for those of the kept versions. */
  #dropImages(page: number, { kept, unneeded }: Order): void {
    const used = kept.flatMap(({ layers, spans }) => {
      const image = this.#latestImage(layers, page, spans);
      return image ? [{ ...image, layers }] : [];
    });
    const sql = "delete from images where layer = ? and page = ? and lsn between ? and ? " +
      "and lsn not in (select value from json_each(?))";
    const dropAllBut = (images: readonly Row[]) => {
      for (const { layer, span } of unneeded) {
        const spared = images.filter((one) => one.layer === layer).map(({ lsn }) => Number(lsn));
        this.#database.update(sql, layer, page, span.first, span.last, JSON.stringify(spared));
      }
    };
    dropAllBut(used);
    const needed = used.filter((image) => image.bytes.length > 0 || this.#hidesRows(image));
    if (needed.length < used.length) dropAllBut(needed);
  }

  /** Would some layers show older contents of a page without one of its images? */
  #hidesRows({ page, lsn, layers }: Row & { readonly layers: readonly Layer[] }): boolean {
    const hasRows = (from: string, last: Lsn) => {
      const sql =
        `select 1 from ${from} where layer = ? and lsn between ? and ? and page = ? limit 1`;
      return this.#inLayers(layers, { first: NO_LSN, last }, sql, page).length > 0;
    };
    return hasRows("images", lsn - 1n) || hasRows("redo indexed by redo_of_page", lsn);
  }

  #latestImage(layers: readonly Layer[], page: number, spans: readonly Span[]): Row | undefined {
    const sql =
      "select * from images where layer = ? and lsn between ? and ? and page = ? order by lsn desc limit 1";
    for (const span of spans.toReversed()) {
      const image = this.#inLayers(layers, span, sql, page).map(this.#checked).sort(byLsn).at(-1);
      if (image !== undefined) return image;
    }
    return undefined;
  }

  /** Runs a query, whose first parameters are a layer and two LSNs, on each of some layers. */
  #inLayers(layers: readonly Layer[], { first, last }: Span, sql: string, ...more: number[]) {
    return layers.filter(({ upto }) => upto >= first)
      .flatMap(({ of, upto }) =>
        this.#database.query(sql).all(of, first, minLsn(last, upto), ...more)
      );
  }

  #insert(table: Table, row: Row): void {
    const { layer, lsn, page, bytes } = row;
    this.#database.update(
      `insert or ignore into ${table} values (?, ?, ?, ?, ?)`,
      layer,
      lsn,
      page,
      bytes,
      this.#checksumOf(row),
    );
  }

  #checksumOf({ layer, lsn, page, bytes }: Row): number {
    return this.#database.checksumOf(`${layer} ${lsn} ${page}`, bytes);
  }

  /** Converts a row of SQLite, and throws a {@link DiskDamage} if its checksum is wrong. */
  readonly #checked = (stored: Record<string, unknown>): Row => {
    const { layer, lsn, page, bytes, sum } = stored;
    const row = Number.isInteger(lsn) && bytes instanceof Uint8Array &&
      { layer, lsn: BigInt(lsn as number), page, bytes } as Row;
    if (row && this.#checksumOf(row) === sum) return row;
    throw new DiskDamage(`page ${page} at LSN ${lsn} has a wrong checksum`);
  };
}

/** The LSNs that are in none of some spans. */
function gapsIn(spans: readonly Span[]): Span[] {
  return spansUpTo(NO_END, spans.map(({ first, last }) => ({ from: first - 1n, to: last })));
}

const pagesOf = (rows: readonly Record<string, unknown>[]) => [
  ...new Set(rows.map(({ page }) => page as number)),
];

const isEmpty = (page: Uint8Array) => page.every((byte) => byte === 0);

const byLsn = (a: Piece, b: Piece) => Number(a.lsn - b.lsn);

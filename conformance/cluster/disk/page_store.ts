/**
 * The records and pages of the segments on one node. A segment says which records count, as spans of
 * LSNs. This store applies them, and keeps once what several segments share.
 *
 * Rows belong to layers. A segment writes to a layer of its own, and a segment of a clone also reads
 * the layers of its source, up to the fork point. So a clone copies nothing.
 *
 * @module
 */
import {
  type Lsn,
  minLsn,
  NO_LSN,
  type SegmentContext,
  type Span,
  spansUpTo,
} from "../../../model/protocol/mod.ts";
import { applyRedo, NO_PAGE, type Piece } from "../redo.ts";
import { PAGE_SIZE } from "../sql/storage.ts";
import { type Database, DiskDamage } from "./database.ts";

const SCHEMA = [
  `create table if not exists redo(layer integer, lsn integer, page integer, bytes blob, sum integer,
    primary key (layer, lsn, page)) without rowid`,
  "create index if not exists redo_of_page on redo(layer, page, lsn)",
  `create table if not exists images(layer integer, lsn integer, page integer, bytes blob, sum integer,
    unique (layer, page, lsn))`,
];

/** The name under which the layers of all segments are saved. */
const LAYERS = "layers";

/** A page gets a new image once it has this many changes since the last. */
const LONGEST_CHAIN = 64;

const ALL: Span = { first: NO_LSN, last: BigInt(Number.MAX_SAFE_INTEGER) };

/** A layer, as far as one segment reads it. */
interface Layer {
  readonly id: number;
  readonly upto: Lsn;
}

/** A piece in its layer. */
interface Row extends Piece {
  readonly layer: number;
}

/** What a segment's machine retains: every version above its GC point, and the last that is not annulled. */
export type Retention = Pick<SegmentContext, "collected" | "annulled">;

type Table = "redo" | "images";

/** The contents of the segments on one node. A segment is named `VOLUME/SEGMENT`. */
export class PageStore {
  readonly #database: Database;
  readonly #retentionOf: (segment: string) => Retention;
  /** The layers of each segment, its own first. */
  readonly #layers: Map<string, Layer[]>;
  /** For each segment, how many changes each page has had since its last image. A restart forgets them. */
  readonly #chains = new Map<string, Map<number, number>>();

  /** @throws {DiskDamage} If any record or image has a wrong checksum. */
  constructor(database: Database, retentionOf: (segment: string) => Retention) {
    this.#database = database;
    this.#retentionOf = retentionOf;
    this.#layers = database.load(LAYERS) ?? new Map();
    if (this.#layers.size === 0) { for (const sql of SCHEMA) database.update(sql); }
    for (const table of ["redo", "images"]) {
      for (const row of database.query(`select * from ${table}`).iterate()) this.#checked(row);
    }
  }

  /** Makes an empty segment. */
  create(segment: string): void {
    const id = 1 + Math.max(0, ...[...this.#layers.values()].flat().map(({ id }) => id));
    this.#layers.set(segment, [{ id, upto: ALL.last }]);
    this.#database.save(LAYERS, this.#layers);
  }

  /** Lets the segment of a clone read what its source has up to an LSN. */
  share(source: string, clone: string, upto: Lsn): void {
    const shared = this.#layers.get(source)!.map((layer) => ({
      ...layer,
      upto: minLsn(layer.upto, upto),
    }));
    this.#layers.get(clone)!.push(...shared);
    this.#database.save(LAYERS, this.#layers);
  }

  /** Removes a segment, and frees what no other segment needs. */
  remove(segment: string): void {
    const layers = this.#layers.get(segment) ?? [];
    this.#layers.delete(segment);
    this.#chains.delete(segment);
    this.#database.save(LAYERS, this.#layers);
    const sql = "select distinct page from images where layer = ?";
    const pages = layers.flatMap(({ id }) => this.#database.query(sql).all(id));
    this.#free(layers, ALL, pages.map(({ page }) => page as number));
  }

  addRedo(segment: string, pieces: readonly Piece[]): void {
    const chains = this.#chains.get(segment) ?? new Map<number, number>();
    this.#chains.set(segment, chains);
    for (const piece of pieces) {
      this.#insert("redo", { ...piece, layer: this.#layers.get(segment)![0]!.id });
      if (piece.page !== NO_PAGE) chains.set(piece.page, (chains.get(piece.page) ?? 0) + 1);
    }
  }

  /** Takes the images of a baseline, and frees what they replace above the old GC point `from`. */
  addBaseline(segment: string, images: readonly Piece[], from: Lsn): void {
    const layers = this.#layers.get(segment)!;
    for (const image of images) this.#insert("images", { ...image, layer: layers[0]!.id });
    const span = { first: from + 1n, last: this.#retentionOf(segment).collected };
    this.#free(layers, span, images.map(({ page }) => page));
  }

  /** The redo of the records in a span, in order. With `most`, only the first records of a long span. */
  redoIn(segment: string, span: Span, most = -1): Piece[] {
    const sql =
      "select lsn from redo where layer = ? and lsn between ? and ? order by lsn limit 1 offset ?";
    const ends = most < 0
      ? []
      : this.#inLayers(segment, span, sql, most).map(({ lsn }) => BigInt(lsn as number));
    const part = { first: span.first, last: minLsn(span.last, ...ends) };
    const rows = this.#inLayers(
      segment,
      part,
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
    const lsns = spans.flatMap((span) => this.#inLayers(segment, span, sql)).map(({ lsn }) =>
      lsn as number
    );
    return [...new Set(lsns)].sort((a, b) => a - b).map(BigInt);
  }

  /** The last record in some spans, or else the GC point. */
  lastLsnIn(segment: string, spans: readonly Span[]): Lsn {
    const sql =
      "select lsn from redo where layer = ? and lsn between ? and ? order by lsn desc limit 1";
    const lsns = spans.flatMap((span) => this.#inLayers(segment, span, sql)).map(({ lsn }) =>
      lsn as number
    );
    return BigInt(Math.max(Number(this.#retentionOf(segment).collected), ...lsns));
  }

  /** Builds a page from the records in some spans. Its LSN is that of the last record that changed it. */
  page(segment: string, page: number, spans: readonly Span[]): Row {
    const image = this.#latestImage(segment, page, spans);
    const bytes = image?.bytes ?? new Uint8Array(PAGE_SIZE);
    const from = (image?.lsn ?? NO_LSN) + 1n;
    const sql =
      "select * from redo indexed by redo_of_page where layer = ? and lsn between ? and ? and page = ?";
    const redo = spans.filter(({ last }) => last >= from)
      .flatMap(({ first, last }) =>
        this.#inLayers(segment, { first: first > from ? first : from, last }, sql, page)
      )
      .map(this.#checked).sort(byLsn);
    for (const piece of redo) applyRedo(bytes, piece.bytes);
    const { lsn = NO_LSN, layer = 0 } = redo.at(-1) ?? image ?? {};
    return { page, lsn, layer, bytes };
  }

  /** Every page that the records in some spans have changed. */
  pages(segment: string, spans: readonly Span[]): Piece[] {
    const span = { first: NO_LSN, last: spans.at(-1)?.last ?? NO_LSN };
    const numbers = [
      ...this.#pagesIn("images", segment, span),
      ...this.#pagesIn("redo", segment, span),
    ];
    return [...new Set(numbers)].map((page) => this.page(segment, page, spans)).filter(({ lsn }) =>
      lsn > NO_LSN
    );
  }

  /** Writes images of the pages with long chains of redo, so that no read has to apply those. S17 §3.2. */
  build(segment: string, spans: readonly Span[]): void {
    const chains = this.#chains.get(segment) ?? new Map<number, number>();
    const busy = chains.keys().filter((page) => chains.get(page)! >= LONGEST_CHAIN).toArray();
    for (const page of busy) chains.delete(page);
    this.#writeImages(segment, busy, spans);
  }

  /** Frees what a segment has given up above its old GC point `from`, unless others still need that. */
  collect(segment: string, from: Lsn): void {
    const span = { first: from + 1n, last: this.#retentionOf(segment).collected };
    this.#free(this.#layers.get(segment)!, span, []);
  }

  /** An image goes to the layer of its last record, so that all who share that record share the image. */
  #writeImages(segment: string, pages: readonly number[], spans: readonly Span[]): void {
    for (const page of pages) {
      const image = this.page(segment, page, spans);
      if (image.lsn > NO_LSN) this.#insert("images", image);
    }
  }

  /** Deletes the redo in a span that no segment retains, and the old images of its pages and of others. */
  #free(layers: readonly Layer[], span: Span, otherPages: readonly number[]): void {
    const pages = layers.flatMap(({ id }) =>
      this.#unretained(id, span).flatMap((part) => this.#squash(id, part))
    );
    for (const page of new Set([...pages, ...otherPages])) {
      for (const { id } of layers) this.#dropOldImages(id, page);
    }
  }

  /** The segments that read a layer, each with the spans of its pages at its GC point. */
  #readersOf(layer: number) {
    return [...this.#layers].flatMap(([segment, layers]) =>
      layers.filter(({ id }) => id === layer).map(({ upto }) => {
        const { collected, annulled } = this.#retentionOf(segment);
        return {
          segment,
          retained: { from: collected, to: upto },
          base: spansUpTo(collected, annulled),
        };
      })
    );
  }

  /** The parts of a span of a layer at which no segment may read any more. */
  #unretained(layer: number, { first, last }: Span): Span[] {
    const retained = this.#readersOf(layer).map(({ retained }) => retained).filter(({ from, to }) =>
      from < to
    );
    return spansUpTo(last, [{ from: NO_LSN, to: first - 1n }, ...retained]);
  }

  /** Replaces the redo in a span by an image for each segment that sees it. Returns the pages concerned. */
  #squash(layer: number, { first, last }: Span): number[] {
    const where = "from redo where layer = ? and lsn between ? and ?";
    const rows = this.#database.query(`select distinct page ${where}`).all(layer, first, last);
    if (rows.length === 0) return [];
    const pages = rows.map(({ page }) => page as number).filter((page) => page !== NO_PAGE);
    for (const { segment, retained, base } of this.#readersOf(layer)) {
      if (retained.to >= first) this.#writeImages(segment, pages, base);
    }
    this.#database.update(`delete ${where}`, layer, first, last);
    return pages;
  }

  /** Deletes the images of a page that no segment retains, and that are not the base of any. */
  #dropOldImages(layer: number, page: number): void {
    const bases = this.#readersOf(layer).map(({ segment, base }) =>
      this.#latestImage(segment, page, base)
    )
      .filter((image) => image?.layer === layer).map((image) => Number(image!.lsn));
    const sql = "delete from images where layer = ? and page = ? and lsn between ? and ? " +
      "and lsn not in (select value from json_each(?))";
    for (const { first, last } of this.#unretained(layer, ALL)) {
      this.#database.update(sql, layer, page, first, last, JSON.stringify(bases));
    }
  }

  #latestImage(segment: string, page: number, spans: readonly Span[]): Row | undefined {
    const sql =
      "select * from images where layer = ? and lsn between ? and ? and page = ? order by lsn desc limit 1";
    for (const span of spans.toReversed()) {
      const image = this.#inLayers(segment, span, sql, page).map(this.#checked).sort(byLsn).at(-1);
      if (image !== undefined) return image;
    }
    return undefined;
  }

  #pagesIn(table: Table, segment: string, span: Span): number[] {
    const rows = this.#inLayers(
      segment,
      span,
      `select distinct page from ${table} where layer = ? and lsn between ? and ?`,
    );
    return [...new Set(rows.map(({ page }) => page as number))].filter((page) => page !== NO_PAGE);
  }

  /** Runs a query, whose first parameters are a layer and two LSNs, on each layer of a segment. */
  #inLayers(segment: string, { first, last }: Span, sql: string, ...more: number[]) {
    return this.#layers.get(segment)!.filter(({ upto }) => upto >= first)
      .flatMap(({ id, upto }) =>
        this.#database.query(sql).all(id, first, minLsn(last, upto), ...more)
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

const byLsn = (a: Piece, b: Piece) => Number(a.lsn - b.lsn);

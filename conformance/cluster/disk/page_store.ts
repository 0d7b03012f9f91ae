/**
 * The records and pages of the segments on one node. A segment says which records count, as spans of
 * LSNs, and this store applies them. The machine of `model/protocol/layers.ts` says which layers of
 * rows each segment reads, and what to keep. This store obeys, and decides nothing.
 *
 * A version is kept as an image of each page, or as the redo for that image while the redo is kept
 * too. Versions that have the same last record of a page share its image.
 *
 * @module
 */
import {
  type Arrangement,
  type Layer,
  type Lsn,
  minLsn,
  NO_END,
  NO_LSN,
  type Span,
  spansUpTo,
  type StoredVersion,
} from "../../../model/protocol/mod.ts";
import { applyRedo, NO_PAGE, type Piece } from "../redo.ts";
import { PAGE_SIZE } from "../sql/storage.ts";
import { type Database, DiskDamage } from "./database.ts";

const SCHEMA = [
  `create table if not exists redo(layer text, lsn integer, page integer, bytes blob, sum integer,
    primary key (layer, lsn, page)) without rowid`,
  "create index if not exists redo_of_page on redo(layer, page, lsn)",
  `create table if not exists images(layer text, lsn integer, page integer, bytes blob, sum integer,
    unique (layer, page, lsn))`,
];

/** The name under which the layers of all segments are saved. */
const LAYERS = "layers";

/** A page gets a new image once it has this many changes since the last. */
const LONGEST_CHAIN = 64;

/** A piece in its layer. */
interface Row extends Piece {
  /** The segment that has stored the piece. */
  readonly layer: string;
}

type Table = "redo" | "images";

/** The contents of the segments on one node. A segment is named `VOLUME/SEGMENT`. */
export class PageStore {
  readonly #database: Database;
  /** The layers of each segment, its own first. */
  readonly #layers: Map<string, readonly Layer[]>;
  /** The pages that have got an image from a baseline since the last order. */
  readonly #replaced = new Set<number>();
  /** For each segment, how many changes each page has had since its last image. A restart forgets them. */
  readonly #chains = new Map<string, Map<number, number>>();

  /** @throws {DiskDamage} If any record or image has a wrong checksum. */
  constructor(database: Database) {
    this.#database = database;
    this.#layers = database.load(LAYERS) ?? new Map();
    if (this.#layers.size === 0) { for (const sql of SCHEMA) database.update(sql); }
    for (const table of ["redo", "images"]) {
      for (const row of database.query(`select * from ${table}`).iterate()) this.#checked(row);
    }
  }

  /** Follows the order of the layers machine that has the segments of one name. */
  arrange(name: string, { segments, versions, log }: Arrangement): void {
    const before = [...this.#layers].filter(([segment]) => segment.endsWith(`/${name}`));
    const removed = before.map(([segment]) => segment).filter((segment) => !(segment in segments));
    for (const segment of removed) {
      this.#layers.delete(segment);
      this.#chains.delete(segment);
    }
    for (const [segment, { layers }] of Object.entries(segments)) this.#layers.set(segment, layers);
    this.#database.save(LAYERS, this.#layers);

    const layers = [...new Set(before.flatMap(([, layers]) => layers.map(({ of }) => of)))];
    const unneeded = layers.flatMap((layer) =>
      gapsIn(log[layer] ?? []).map((span) => ({ layer, span }))
    );
    const kept = Object.values(versions);
    const squashed = unneeded.flatMap(({ layer, span }) => this.#squash(layer, span, kept));
    // Only a removal can leave an image unused whose page has no newer image.
    const all = removed.length === 0
      ? []
      : this.#pagesIn("images", layers.map((of) => ({ of, upto: NO_END })), NO_END);
    for (const page of new Set([...squashed, ...this.#replaced, ...all])) {
      this.#dropImages(page, unneeded, kept);
    }
    this.#replaced.clear();
  }

  addRedo(segment: string, pieces: readonly Piece[]): void {
    const chains = this.#chains.get(segment) ?? new Map<number, number>();
    this.#chains.set(segment, chains);
    for (const piece of pieces) {
      this.#insert("redo", { ...piece, layer: this.#layersOf(segment)[0]!.of });
      if (piece.page !== NO_PAGE) chains.set(piece.page, (chains.get(piece.page) ?? 0) + 1);
    }
  }

  /** Takes the images of a baseline. The next order frees what they replace. */
  addBaseline(segment: string, images: readonly Piece[]): void {
    for (const image of images) {
      this.#insert("images", { ...image, layer: this.#layersOf(segment)[0]!.of });
      this.#replaced.add(image.page);
    }
  }

  /** The redo of the records in a span, in order. With `most`, only the first records of a long span. */
  redoIn(segment: string, span: Span, most = -1): Piece[] {
    const sql =
      "select lsn from redo where layer = ? and lsn between ? and ? order by lsn limit 1 offset ?";
    const ends = most < 0
      ? []
      : this.#inLayers(this.#layersOf(segment), span, sql, most).map(({ lsn }) =>
        BigInt(lsn as number)
      );
    const part = { first: span.first, last: minLsn(span.last, ...ends) };
    const rows = this.#inLayers(
      this.#layersOf(segment),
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
    const bytes = image?.bytes ?? new Uint8Array(PAGE_SIZE);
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

  /** Every page that the records in some spans have changed. */
  pages(segment: string, spans: readonly Span[]): Piece[] {
    const layers = this.#layersOf(segment);
    const upto = spans.at(-1)?.last ?? NO_LSN;
    const numbers = [
      ...this.#pagesIn("images", layers, upto),
      ...this.#pagesIn("redo", layers, upto),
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
    this.#writeImages(this.#layersOf(segment), busy, spans);
  }

  #layersOf(segment: string): readonly Layer[] {
    return this.#layers.get(segment)!;
  }

  /** An image goes to the layer of its last record, so that all who share that record share the image. */
  #writeImages(layers: readonly Layer[], pages: readonly number[], spans: readonly Span[]): void {
    for (const page of pages) {
      const image = this.#page(layers, page, spans);
      if (image.lsn > NO_LSN) this.#insert("images", image);
    }
  }

  /** Replaces the redo in a span by an image for each version that has it. Returns the pages concerned. */
  #squash(layer: string, { first, last }: Span, kept: readonly StoredVersion[]): number[] {
    const where = "from redo where layer = ? and lsn between ? and ?";
    const rows = this.#database.query(`select distinct page ${where}`).all(layer, first, last);
    if (rows.length === 0) return [];
    const pages = rows.map(({ page }) => page as number).filter((page) => page !== NO_PAGE);
    for (const { at, layers, spans } of kept) {
      const hasRedo = layers.some(({ of, upto }) => of === layer && minLsn(at, upto) >= first);
      if (hasRedo) this.#writeImages(layers, pages, spans);
    }
    this.#database.update(`delete ${where}`, layer, first, last);
    return pages;
  }

  /** Deletes the images of a page in some spans of layers, but for those of the kept versions. */
  #dropImages(
    page: number,
    unneeded: readonly { readonly layer: string; readonly span: Span }[],
    kept: readonly StoredVersion[],
  ): void {
    const images = kept.flatMap(({ layers, spans }) =>
      this.#latestImage(layers, page, spans) ?? []
    );
    const sql = "delete from images where layer = ? and page = ? and lsn between ? and ? " +
      "and lsn not in (select value from json_each(?))";
    for (const { layer, span } of unneeded) {
      const spared = images.filter((image) => image.layer === layer).map(({ lsn }) => Number(lsn));
      this.#database.update(sql, layer, page, span.first, span.last, JSON.stringify(spared));
    }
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

  #pagesIn(table: Table, layers: readonly Layer[], upto: Lsn): number[] {
    const rows = this.#inLayers(
      layers,
      { first: NO_LSN, last: upto },
      `select distinct page from ${table} where layer = ? and lsn between ? and ?`,
    );
    return [...new Set(rows.map(({ page }) => page as number))].filter((page) => page !== NO_PAGE);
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

const byLsn = (a: Piece, b: Piece) => Number(a.lsn - b.lsn);

import { assertEquals, assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { ActorNetwork } from "../../../model/checker/mod.ts";
import {
  type Annulment,
  type Emitted,
  layers,
  type Lsn,
  type Message,
  spansUpTo,
} from "../../../model/protocol/mod.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import { redoBetween } from "../redo.ts";
import { EMPTY_PAGE, PAGE_SIZE } from "../sql/storage.ts";
import { openDatabase } from "./testing/database.ts";
import { type Database, DiskDamage } from "./database.ts";
import { PageStore } from "./page_store.ts";

/** What a segment has, without any sharing. */
interface Segment {
  records: readonly { readonly lsn: Lsn; readonly page: number; readonly empties?: true }[];
  collected: Lsn;
  annulled: readonly Annulment[];
}

/** A family of volumes with one segment each, in a page store that obeys a layers machine. */
class Family {
  readonly segments = new Map<string, Segment>([
    ["v0/a1", { records: [], collected: 0n, annulled: [] }],
  ]);
  readonly #store: PageStore;
  readonly #database: Database;
  readonly #actors = new ActorNetwork<Message, Emitted>(() => {});
  #lsn = 0n;

  constructor(database: Database) {
    this.#database = database;
    this.#store = new PageStore(database);
    this.#actors.spawn("a1", layers);
    this.#tell({ type: "occupy", from: "v0/a1" });
  }

  #tell(event: Message): void {
    for (const sent of this.#actors.give("a1", event) ?? []) {
      if (sent.type === "arrange") this.#store.arrange("a1", sent);
    }
    this.#store.sweep(1);
  }

  /** Lets the disk carry out all orders. */
  settle(): void {
    let hasWork = true;
    while (hasWork) hasWork = this.#store.sweep(1);
  }

  /** Empties a page, as the end of a smaller volume does. */
  empty(name: string, page: number): void {
    this.#lsn++;
    this.#store.addRedo(name, [{
      lsn: this.#lsn,
      page,
      bytes: redoBetween(undefined, EMPTY_PAGE),
    }]);
    const segment = this.segments.get(name)!;
    segment.records = [...segment.records, { lsn: this.#lsn, page, empties: true }];
  }

  /** A record sets the byte of its page that its LSN names. */
  write(name: string, page: number): void {
    this.#lsn++;
    const bytes = redoBetween(
      new Uint8Array(PAGE_SIZE),
      new Uint8Array(PAGE_SIZE).fill(1, Number(this.#lsn), Number(this.#lsn) + 1),
    );
    this.#store.addRedo(name, [{ lsn: this.#lsn, page, bytes }]);
    const segment = this.segments.get(name)!;
    segment.records = [...segment.records, { lsn: this.#lsn, page }];
  }

  clone(source: string, from: string): void {
    this.segments.set(from, { ...this.segments.get(source)! });
    this.#tell({ type: "share", from, source, upto: this.#lsn });
  }

  /** Undoes the last record, unless it is collected. */
  rewind(name: string): void {
    const segment = this.segments.get(name)!;
    const { lsn = 0n } = segment.records.at(-1) ?? {};
    if (lsn <= segment.collected) return;
    segment.records = segment.records.slice(0, -1);
    segment.annulled = [...segment.annulled, { from: lsn - 1n, to: lsn }];
  }

  delete(from: string): void {
    this.segments.delete(from);
    this.#tell({ type: "vacate", from });
  }

  collect(from: string): void {
    const segment = this.segments.get(from)!;
    segment.collected = this.#lsn;
    this.#tell({ type: "advance", from, at: this.#lsn, annulled: segment.annulled });
  }

  /** The records in a page that the store builds. */
  read(name: string, page: number): Lsn[] {
    const spans = spansUpTo(this.#lsn, this.segments.get(name)!.annulled);
    const { bytes } = this.#store.page(name, page, spans);
    return [...bytes.keys()].filter((at) => bytes[at] === 1).map(BigInt);
  }

  rowsIn(table: string): number {
    return this.#database.query(`select count(*) as count from ${table}`).get()!["count"] as number;
  }
}

async function withFamily(use: (family: Family, database: Database) => void): Promise<void> {
  await using folder = await temporaryFolder();
  const database = openDatabase(folder.path);
  try {
    use(new Family(database), database);
  } finally {
    database.close();
  }
}

const PAGES = [0, 1, 2];
const steps = fc.array(
  fc.tuple(
    fc.constantFrom("write", "write", "write", "empty", "clone", "delete", "collect", "rewind"),
    fc.nat(9),
    fc.constantFrom(...PAGES),
  ),
  { maxLength: 40, size: "max" },
);

/** The records that a page of a segment shows. */
function lsnsOf({ records }: Segment, page: number): Lsn[] {
  const own = records.filter((record) => record.page === page);
  return own.slice(own.findLastIndex(({ empties }) => empties) + 1).map(({ lsn }) => lsn);
}

function assertOwnPages(family: Family): void {
  for (const [name, segment] of family.segments) {
    for (const page of PAGES) assertEquals(family.read(name, page), lsnsOf(segment, page));
  }
}

it("a disk that obeys its layers serves each volume its own pages, and after garbage collection stores each once", async () => {
  await fc.assert(
    fc.property(steps, (all) =>
      withFamily((family) => {
        for (const [nth, [verb, choice, page]] of all.entries()) {
          const names = [...family.segments.keys()];
          const name = names[choice % names.length]!;
          if (verb === "write" || verb === "empty") family[verb](name, page);
          if (verb === "clone" && names.length < 6) family.clone(name, `v${nth + 1}/a1`);
          if (verb === "delete" && names.length > 1) family.delete(name);
          if (verb === "collect" || verb === "rewind") family[verb](name);
          assertOwnPages(family);
        }
        for (const name of family.segments.keys()) family.collect(name);
        family.settle();
        assertOwnPages(family);
        const lastRecords = family.segments.values()
          .flatMap((segment) => PAGES.flatMap((page) => lsnsOf(segment, page).slice(-1)));
        assertEquals(family.rowsIn("redo"), 0);
        assertEquals(family.rowsIn("images where length(bytes) > 0"), new Set(lastRecords).size);
      })),
    { numRuns: 40 },
  );
});

it("a clone that collects its log stores nothing while its source keeps that log", () =>
  withFamily((family) => {
    for (const page of PAGES) family.write("v0/a1", page);
    family.clone("v0/a1", "v1/a1");
    family.collect("v1/a1");
    assertEquals([family.rowsIn("redo"), family.rowsIn("images")], [PAGES.length, 0]);
  }));

it("an emptied page has no row once no volume has an older version of it", () =>
  withFamily((family) => {
    family.write("v0/a1", 1);
    family.clone("v0/a1", "v1/a1");
    family.empty("v0/a1", 1);
    for (const name of family.segments.keys()) family.collect(name);
    family.settle();
    assertEquals([family.read("v0/a1", 1), family.read("v1/a1", 1)], [[], [1n]]);
    family.delete("v1/a1");
    family.settle();
    assertEquals([family.rowsIn("redo"), family.rowsIn("images")], [0, 0]);
  }));

it("a page with a damaged record is not served", () =>
  withFamily((family, database) => {
    family.write("v0/a1", 1);
    database.update("update redo set bytes = x'0001000107'");
    assertThrows(() => family.read("v0/a1", 1), DiskDamage, "page 1 at LSN 1");
  }));

it("one step of a log has many small records, or few large ones", () =>
  withFamily((family, database) => {
    for (let count = 0; count < 40; count++) family.write("v0/a1", 1);
    const store = new PageStore(database);
    const bytes = new Uint8Array(PAGE_SIZE);
    store.addRedo("v0/a1", [41n, 42n, 43n].map((lsn) => ({ lsn, page: 1, bytes })));
    const endFrom = (first: Lsn) => store.startOf("v0/a1", { first, last: 43n }, 2).last;
    assertEquals([1n, 33n, 41n, 43n].map(endFrom), [16n, 41n, 42n, 43n]);
  }));

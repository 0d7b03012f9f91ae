import { assertEquals, assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import fc from "fast-check";
import { ActorNetwork } from "../../../checker/mod.ts";
import { pages, type PagesContext, pagesInUse } from "../../../model/mod.ts";
import { type Lsn, spansUpTo } from "../../../model/protocol/mod.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import { redoBetween } from "../redo.ts";
import { PAGE_SIZE } from "../sql/storage.ts";
import { openDatabase } from "./testing/database.ts";
import { type Database, DiskDamage } from "./database.ts";
import { PageStore, type Retention } from "./page_store.ts";

/** A family of volumes with one segment each, in a page store and in the model's `pages`. */
class Family {
  readonly store: PageStore;
  readonly retentions = new Map<string, Retention>();
  readonly #database: Database;
  readonly #model = new ActorNetwork(() => {});
  #lsn = 0n;

  constructor(database: Database) {
    this.#database = database;
    this.store = new PageStore(database, (volume) => this.retentions.get(volume)!);
    this.#model.spawn("pages", pages(15));
    this.#model.give("pages", { type: "create", from: "v0" });
    this.store.create("v0");
    this.retentions.set("v0", { collected: 0n, annulled: [] });
  }

  get table(): PagesContext {
    return this.#model.local("pages")!.context;
  }

  /** A record sets the byte of its page that its LSN names. */
  write(from: string, page: number): void {
    this.#lsn++;
    const bytes = redoBetween(
      new Uint8Array(PAGE_SIZE),
      new Uint8Array(PAGE_SIZE).fill(1, Number(this.#lsn), Number(this.#lsn) + 1),
    );
    this.store.addRedo(from, [{ lsn: this.#lsn, page, bytes }]);
    this.#model.give("pages", { type: "apply", from, page: `${page}`, lsn: this.#lsn });
  }

  clone(of: string, from: string): void {
    this.store.create(from);
    this.store.share(of, from, this.#lsn);
    this.retentions.set(from, this.retentions.get(of)!);
    this.#model.give("pages", { type: "clone", of, from });
  }

  delete(from: string): void {
    this.store.remove(from);
    this.retentions.delete(from);
    this.#model.give("pages", { type: "delete", from });
  }

  collect(volume: string): void {
    const { collected } = this.retentions.get(volume)!;
    this.retentions.set(volume, { collected: this.#lsn, annulled: [] });
    this.store.collect(volume, collected);
  }

  /** The records in a page that the store builds. */
  read(volume: string, page: number): Lsn[] {
    const { bytes } = this.store.page(volume, page, spansUpTo(this.#lsn, []));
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
    fc.constantFrom("write", "write", "clone", "delete", "collect"),
    fc.nat(9),
    fc.constantFrom(...PAGES),
  ),
  { maxLength: 30, size: "max" },
);

it("a node's disk serves the pages of the model's `pages`, and after garbage collection stores as many", async () => {
  await fc.assert(
    fc.asyncProperty(steps, (all) =>
      withFamily((family) => {
        for (const [nth, [verb, choice, page]] of all.entries()) {
          const volumes = [...family.retentions.keys()];
          const volume = volumes[choice % volumes.length]!;
          if (verb === "write") family.write(volume, page);
          if (verb === "clone" && volumes.length < 6) family.clone(volume, `v${nth + 1}`);
          if (verb === "delete" && volumes.length > 1) family.delete(volume);
          if (verb === "collect") family.collect(volume);
        }
        const { pointers, contents } = family.table;
        const assertSamePages = () => {
          for (const [volume, own] of Object.entries(pointers)) {
            assertEquals(
              PAGES.map((page) => family.read(volume, page)),
              PAGES.map((page) => contents[own[page] ?? ""] ?? []),
            );
          }
        };
        assertSamePages();
        for (const volume of family.retentions.keys()) family.collect(volume);
        assertSamePages();
        assertEquals([family.rowsIn("redo"), family.rowsIn("images")], [
          0,
          pagesInUse(family.table)["v0"],
        ]);
      })),
    { numRuns: 40 },
  );
});

it("a clone that collects its log stores nothing while its source keeps that log", () =>
  withFamily((family) => {
    for (const page of PAGES) family.write("v0", page);
    family.clone("v0", "v1");
    family.collect("v1");
    assertEquals([family.rowsIn("redo"), family.rowsIn("images")], [PAGES.length, 0]);
  }));

it("a page with a damaged record is not served", () =>
  withFamily((family, database) => {
    family.write("v0", 1);
    database.update("update redo set bytes = x'0001000107'");
    assertThrows(() => family.read("v0", 1), DiskDamage, "page 1 at LSN 1");
  }));

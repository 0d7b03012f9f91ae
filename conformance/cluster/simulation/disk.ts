/**
 * The disk and the trace file of a machine in virtual time. Both outlive their process.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import type { Random } from "../../../model/checker/mod.ts";
import type { AppendFile, SqliteDisk } from "../platform/platform.ts";
import { oneOf } from "./parameters.ts";
import type { VirtualProcess } from "./process.ts";

/** The share of a sync after which its bytes are on the disk, though the process does not know yet. */
const DURABLE_AT = 0.8;

/**
 * A SQLite database in memory. Each transaction of a process is a savepoint, which stays open until its
 * sync has ended, so that a kill inside the sync can roll it back.
 */
export class VirtualDisk {
  readonly #sqlite = new DatabaseSync(":memory:");
  /** The savepoints that are open, and how many of the oldest are committed. */
  #open = 0;
  #committed = 0;

  /** @param syncMs Draws the time that a sync takes. */
  openBy(process: VirtualProcess, syncMs: () => number): SqliteDisk {
    const rollBack = () => this.#keepOnly(this.#committed);
    process.onEnd.add(() => {
      rollBack();
      this.#settle();
    });
    let lastTask = -1;
    return {
      committed: 0,
      prepare: (sql) => this.#sqlite.prepare(sql),
      begin: () => {
        if (process.isDead) throw new Error("the process has ended");
        if (process.tasks > lastTask) this.#settle();
        this.#sqlite.exec("savepoint turn");
        this.#open++;
      },
      rollBack,
      commit: () => {
        if (process.isDead) throw new Error("the process has ended");
        const ms = syncMs();
        const before = this.#committed;
        this.#committed++;
        process.spend(DURABLE_AT * ms);
        process.noteEffect(() => this.#committed = before);
        process.spend((1 - DURABLE_AT) * ms);
        lastTask = process.tasks;
      },
      close() {},
    };
  }

  #keepOnly(savepoints: number): void {
    for (; this.#open > savepoints; this.#open--) {
      this.#sqlite.exec("rollback to turn; release turn");
    }
  }

  #settle(): void {
    if (this.#open > 0) this.#sqlite.exec("commit");
    this.#open = 0;
    this.#committed = 0;
  }

  /** Flips a bit in a random row, or in all rows of its table. No process may have the disk open. */
  damage(random: Random): void {
    const all = (sql: string) => this.#sqlite.prepare(sql).all();
    const rowsOf = (table: string) => `from ${table} where length(bytes) > 0`;
    const tables = all(
      `select one.name from sqlite_schema as one, pragma_table_info(one.name) as field
      where one.type = 'table' and field.name = 'bytes'`,
    ).map(({ name }) => `${name}`);
    const rows = tables.flatMap((table) =>
      all(`select distinct bytes ${rowsOf(table)}`)
        .map(({ bytes }) => ({ table, bytes: bytes as Uint8Array }))
    );
    if (rows.length === 0) return;
    const hit = oneOf(random, rows);
    this.#sqlite.function("flipped", (value) => {
      const bytes = value as Uint8Array;
      return bytes.with(-1, bytes.at(-1)! ^ 1);
    });
    const update = `update ${hit.table} set bytes = flipped(bytes) where length(bytes) > 0`;
    if (oneOf(random, [false, true, true])) this.#sqlite.exec(update);
    else this.#sqlite.prepare(`${update} and bytes = ?`).run(hit.bytes);
  }

  close(): void {
    this.#sqlite.close();
  }
}

/** A file in memory. */
export class VirtualFile {
  #chunks: Buffer[] = [];

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  openBy(process: VirtualProcess): AppendFile {
    return {
      size: () => this.bytes.length,
      tail: (length) => this.bytes.subarray(-length),
      truncate: (size) => this.#chunks = [this.bytes.subarray(0, size)],
      append: (bytes) => {
        if (process.isDead) return;
        this.#chunks.push(bytes);
        process.noteEffect(() => this.#chunks.pop());
      },
      close() {},
    };
  }
}

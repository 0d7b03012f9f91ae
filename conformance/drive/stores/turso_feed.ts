// Turso with change data capture, which writes each changed row to the table `turso_cdc`.
import { connect } from "npm:@tursodatabase/database@0.8.4";
import { defineSqlStore } from "@redoubt/redoubt/drive";
import { type ChangedRow, writesOf } from "./helpers/changed_rows.ts";

interface Captured {
  readonly position: number;
  readonly type: number;
  readonly id: number;
  readonly name: string | null;
  readonly after: Uint8Array | null;
}

const KINDS: Readonly<Record<number, ChangedRow["kind"]>> = {
  1: "insert",
  0: "update",
  [-1]: "delete",
};
const COMMIT = 2;

/** The first text in a record of SQLite's format, which is `v`. The capture has no names of columns. */
function textIn(record: Uint8Array): string {
  let at = 0;
  const varint = (high = 0): number => {
    const byte = record[at]!;
    at++;
    return byte < 128 ? high + byte : varint(128 * (high + byte - 128));
  };
  let start = varint();
  let type = varint();
  for (; type < 13; type = varint()) start += [0, 1, 2, 3, 4, 6, 8, 8, 0, 0][type]!;
  return new TextDecoder().decode(record.subarray(start, start + (type - 13) / 2));
}

async function open(path: string) {
  const db = await connect(`${path}.db`);
  await db.exec("PRAGMA synchronous = FULL; PRAGMA capture_data_changes_conn('after')");
  return { query: async (sql: string) => (await db.prepare(sql)).all(), close: () => db.close() };
}

export default defineSqlStore({
  name: "Turso 0.8.4 with change data capture",
  variants: { layout: ["rows"] },
  connect: open,
  maintenance: { checkpoint: "PRAGMA wal_checkpoint(TRUNCATE)" },
  async *changes({ dir }, { volume, from }) {
    const session = await open(`${dir}/${volume}`);
    const captured = await session.query(
      `SELECT change_id AS position, change_type AS type, id, table_name AS name, after
       FROM turso_cdc WHERE change_id > ${from ?? 0} ORDER BY change_id`,
    ).finally(session.close) as Captured[];
    let rows: ChangedRow[] = [];
    for (const { position, type, id, name, after } of captured) {
      if (name === "lists") {
        rows.push({ kind: KINDS[type]!, id, v: after ? textIn(after) : undefined });
      }
      if (type !== COMMIT) continue;
      yield { position, writes: writesOf(rows) };
      rows = [];
    }
  },
});

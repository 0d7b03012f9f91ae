// SurrealDB, as in `surrealdb.ts`, with a change feed on its table.
import { defineStore, type FeedWrite } from "@redoubt/redoubt/drive";
import { SURREALDB } from "./surrealdb.ts";

interface List {
  readonly id: { readonly id: number };
  readonly items: (number | string)[];
}

/** A new record, a changed record with the patches that undo the change, or a deleted record. */
interface Change {
  readonly update?: List | readonly { readonly path: string }[];
  readonly current?: List;
  readonly delete?: List;
}

function writesOf({ update, current, delete: deleted }: Change): FeedWrite[] {
  if (deleted) return [["delete", deleted.id.id]];
  const list = current ?? update as List | undefined;
  if (list === undefined) return [];
  const undone = Array.isArray(update) && update.filter(({ path }) => path.startsWith("/items/"));
  const added = undone ? list.items.slice(-undone.length) : list.items;
  return added.map((value) => ["append", list.id.id, value]);
}

export default defineStore({
  ...SURREALDB,
  name: `${SURREALDB.name} with a change feed`,
  variants: { append: ["operator"] },
  async open(...place) {
    const database = await SURREALDB.open(...place);
    await database.db.query("DEFINE TABLE OVERWRITE list CHANGEFEED 1d INCLUDE ORIGINAL");
    return database;
  },
  async *changes({ db }, { from }) {
    const since = from === undefined ? 0n : BigInt(from) + 1n;
    const [commits] = await db.query(`SHOW CHANGES FOR TABLE list SINCE ${since} LIMIT 1000`)
      .collect<[{ versionstamp: bigint; changes: Change[] }[]]>();
    for (const { versionstamp, changes } of commits) {
      yield { position: `${versionstamp}`, writes: changes.flatMap(writesOf) };
    }
  },
});

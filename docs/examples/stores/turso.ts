import { connect } from "npm:@tursodatabase/database@0.8.4";
import { defineStore } from "@redoubt/redoubt/drive";
import { removeCopy, volumesOf } from "./folder.ts";
import { type Query, SCHEMA, transact } from "./sql.ts";
import { takingTurns } from "./turns.ts";

/** Each volume and each mark is a database file. `VACUUM INTO` makes the copies. */
function open(dir: string) {
  const { get } = volumesOf(async (name): Promise<Query> => {
    const db = await connect(`${dir}/${name}.db`);
    await db.exec(`PRAGMA synchronous = FULL; ${SCHEMA}`);
    return async (sql) => (await db.prepare(sql)).all();
  });
  async function copy(from: string, to: string) {
    removeCopy(dir, `${to}.db`);
    await (await get(from))(`VACUUM INTO '${dir}/${to}.db'`);
  }
  return { get, copy };
}

const checkpoint =
  (mode: string) => async ({ get }: ReturnType<typeof open>, { volume }: { volume: string }) =>
    (await get(volume))(`PRAGMA wal_checkpoint(${mode})`);

export default defineStore(takingTurns({
  name: "Turso 0.8.4",
  open,
  transact: async ({ get }, operations, { volume }) => transact(await get(volume), operations),
  mark: ({ copy }, { volume, mark }) => copy(volume, `${volume}.${mark}`),
  clone: ({ copy }, { volume, as, mark }) => copy(mark ? `${volume}.${mark}` : volume, as),
  maintenance: {
    "checkpoint-passive": checkpoint("PASSIVE"),
    "checkpoint-restart": checkpoint("RESTART"),
    "checkpoint-truncate": checkpoint("TRUNCATE"),
  },
}));

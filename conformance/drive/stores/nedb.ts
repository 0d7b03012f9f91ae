import util, { promisify } from "node:util";
import Datastore from "npm:nedb@0.8.9";
import { defineStore } from "@redoubt/redoubt/drive";

// NeDB needs three functions that Node.js 23 has removed.
const { isDate, isRegExp } = util.types;
Object.assign(util, { isDate, isRegExp, isArray: Array.isArray });

export default defineStore({
  name: "NeDB 0.8.9",
  transactionSize: 1,
  // NeDB never syncs, and promises only to survive the end of its process.
  survivesPowerCuts: false,
  async open(dir) {
    const db = new Datastore({ filename: `${dir}/lists.db` });
    await promisify(db.loadDatabase).call(db);
    return db;
  },
  async transact(db, [operation]) {
    const [kind, key, value, padded] = operation!;
    const rows: { value: string; place: number }[] = await promisify(db.find).call(db, { key });
    if (kind === "read") return [rows.sort((a, b) => a.place - b.place).map((row) => row.value)];
    await promisify(db.insert).call(db, { key, value: padded ?? value, place: rows.length });
    return [];
  },
});

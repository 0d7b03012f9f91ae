import { ClassicLevel } from "npm:classic-level@3.0.0";
import { defineStore } from "@redoubt/redoubt/drive";

type List = (number | string)[];

export default defineStore({
  name: "LevelDB 1.20 (classic-level 3.0.0)",
  async open(dir) {
    const db = new ClassicLevel<string, List>(`${dir}/db`, { valueEncoding: "json" });
    await db.open();
    return db;
  },
  // Calls come one at a time, so reads followed by one batch are a transaction.
  async transact(db, operations) {
    const changed = new Map<string, List>();
    const reads = [];
    for (const [kind, key, value, padded] of operations) {
      const list = changed.get(`${key}`) ?? await db.get(`${key}`) ?? [];
      if (kind === "read") reads.push(list);
      else changed.set(`${key}`, [...list, padded ?? value]);
    }
    await db.batch([...changed].map(([key, value]) => ({ type: "put", key, value })), {
      sync: true,
    });
    return reads;
  },
  maintenance: { compact: (db) => db.compactRange("0", "a") },
});

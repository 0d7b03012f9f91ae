import { ClassicLevel } from "npm:classic-level@3.0.0";
import { defineStore } from "@redoubt/redoubt/drive";

type List = (number | string)[];

export default defineStore({
  name: "LevelDB 1.20 (classic-level 3.0.0)",
  deletes: true,
  async open(dir) {
    const db = new ClassicLevel<string, List>(`${dir}/db`, { valueEncoding: "json" });
    await db.open();
    return db;
  },
  close: (db) => db.close(),
  // Transactions come one at a time, so reads followed by one batch are a transaction.
  async transact(db, operations) {
    const changed = new Map<string, List>();
    const reads = [];
    for (const [kind, key, value, padded] of operations) {
      const list = changed.get(`${key}`) ?? await db.get(`${key}`) ?? [];
      if (kind === "read") reads.push(list);
      else changed.set(`${key}`, kind === "delete" ? [] : [...list, padded ?? value]);
    }
    const batch = db.batch();
    for (const [key, list] of changed) {
      if (list.length === 0) batch.del(key);
      else batch.put(key, list);
    }
    await batch.write({ sync: true });
    return reads;
  },
  maintenance: { compact: (db) => db.compactRange("0", "a") },
});

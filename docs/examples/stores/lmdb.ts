import { open } from "npm:lmdb@3.5.9";
import { defineStore } from "@redoubt/redoubt/drive";

export default defineStore({
  name: "lmdb 3.5.9",
  // Without overlapping syncs, a commit returns only once it is on disk.
  open: (path) => open<number[], number>({ path: `${path}/db`, overlappingSync: false }),
  transact: (db, operations) =>
    db.transactionSync(() =>
      operations.flatMap(([kind, key, value]) => {
        const list = db.get(key) ?? [];
        if (kind === "read") return [list];
        db.putSync(key, [...list, value]);
        return [];
      })
    ),
});

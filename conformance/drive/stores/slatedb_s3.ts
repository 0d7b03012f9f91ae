import { Buffer } from "node:buffer";
import { type Db, DbBuilder, ObjectStore } from "npm:@slatedb/uniffi@0.12.1";
import { defineStore, type ListOperation } from "@redoubt/redoubt/drive";

/** Each list is one value. A write returns once it is in the bucket. */
async function transact(db: Db, [operation]: readonly ListOperation[]) {
  const [kind, key, , list] = operation!;
  const name = Buffer.from(`${key}`);
  if (kind === "read") return [JSON.parse(Buffer.from(await db.get(name) ?? "[]").toString())];
  if (kind === "delete") await db.delete(name);
  else await db.put(name, Buffer.from(list!));
  return [];
}

// A second writer would fence the first, so there is one connection.
export default defineStore({
  name: "SlateDB 0.12.1 on S3",
  bucket: true,
  transactionSize: 1,
  overwrites: true,
  deletes: true,
  timeoutSeconds: 5,
  open: (_dir, { url }) => new DbBuilder("lists", ObjectStore.resolve(url)).build(),
  transact,
  maintenance: { flush: (db) => db.flush_with_options({ flush_type: "MemTable" }) },
});

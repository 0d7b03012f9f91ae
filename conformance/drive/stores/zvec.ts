// Zvec, an embedded vector database with a write-ahead log. Each list is a field of one document.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import addon from "npm:@zvec/bindings-linux-x64@0.7.0/package.json" with { type: "json" };
import { defineStore } from "@redoubt/redoubt/drive";

/** The package `@zvec/zvec` only renames the exports of this addon. */
const zvec = createRequire(import.meta.resolve("npm:@zvec/bindings-linux-x64@0.7.0/package.json"))(
  `./${addon.main}`,
);

function create(path: string) {
  const schema = new zvec.CollectionSchema({
    name: "lists",
    vectors: { name: "place", dataType: zvec.DataType.VECTOR_FP32, dimension: 2 },
    fields: { name: "list", dataType: zvec.DataType.STRING },
  });
  return zvec.createAndOpen(path, schema);
}

export default defineStore({
  name: "Zvec 0.7.0",
  transactionSize: 1,
  backgroundMaintenance: false,
  open: (dir) => existsSync(`${dir}/db`) ? zvec.open(`${dir}/db`) : create(`${dir}/db`),
  close: (db) => db.closeSync(),
  transact(db, [operation]) {
    const [kind, key, value, padded] = operation!;
    const id = `key${key}`;
    const list = JSON.parse(db.fetchSync(id)[id]?.fields["list"] ?? "[]");
    if (kind === "read") return [list];
    const fields = { list: JSON.stringify([...list, padded ?? value]) };
    const { ok, message } = db.upsertSync({ id, vectors: { place: [key, 1] }, fields });
    if (!ok) throw new Error(message);
    return [];
  },
  maintenance: { optimize: (db) => db.optimizeSync() },
});

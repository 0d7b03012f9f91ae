import { connect } from "npm:@lancedb/lancedb@0.40.0";
import { defineStore } from "@redoubt/redoubt/drive";
import { withSerializedCalls } from "../helpers/serialize_calls.ts";

/** A list is one row, which an upsert overwrites. By default, a handle is refreshed only on request. */
export default withSerializedCalls(defineStore({
  name: "LanceDB 0.40.0 with upserts",
  transactionSize: 1,
  overwrites: true,
  deletes: true,
  // `mod.ts` shows what a power cut does.
  survivesPowerCuts: false,
  async open(dir) {
    const db = await connect(dir);
    return await db.createTable("lists", [{ key: -1, list: "[]" }], { existOk: true });
  },
  async transact(lists, [operation]) {
    const [kind, key, , list] = operation!;
    if (kind === "read") {
      await lists.checkoutLatest();
      const rows = await lists.query().where(`key = ${key}`).toArray();
      return [rows.flatMap((row) => JSON.parse(row.list))];
    }
    if (kind === "delete") {
      await lists.checkoutLatest();
      await lists.delete(`key = ${key}`);
    } else {
      const upsert = lists.mergeInsert("key").whenMatchedUpdateAll().whenNotMatchedInsertAll();
      await upsert.execute([{ key, list }]);
    }
    return [];
  },
  maintenance: { optimize: (lists) => lists.optimize() },
}));

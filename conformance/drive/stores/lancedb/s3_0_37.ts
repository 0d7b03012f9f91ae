/** LanceDB 0.37.1 on S3. A volume is a table, and a mark is a tag. */
import { connect } from "npm:@lancedb/lancedb@0.37.1";
import { defineStore } from "@redoubt/redoubt/drive";

export default defineStore({
  name: "LanceDB 0.37.1 on S3",
  bucket: true,
  connections: true,
  transactionSize: 1,
  timeoutSeconds: 5,
  async open(_dir, { url, variables }) {
    // Stable row ids are given out at the commit, so they are the order of a list.
    const storageOptions = { ...variables, newTableEnableStableRowIds: "true" };
    const db = await connect(url, { storageOptions, readConsistencyInterval: 0 });
    const isNew = (await db.tableNames()).length === 0;
    return await (isNew ? db.createTable("v1", [{ key: -1, value: "" }]) : db.openTable("v1"));
  },
  async transact(table, [operation]) {
    const [kind, key, value, padded] = operation!;
    if (kind === "append") {
      return await table.add([{ key, value: padded ?? value }]).then(() => []);
    }
    const rows = await table.query().where(`key = ${key}`).withRowId().toArray();
    return [rows.sort((a, b) => Number(a._rowid - b._rowid)).map((row) => row.value)];
  },
  mark: async (table, { mark }) => await (await table.tags()).create(mark, await table.version()),
  async backtrack(table, { mark }) {
    await table.checkout(mark);
    await table.restore().finally(() => table.checkoutLatest());
  },
  maintenance: { optimize: (table) => table.optimize() },
});

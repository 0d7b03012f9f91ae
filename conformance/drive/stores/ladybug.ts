// LadybugDB, the successor of Kuzu: an embedded graph database with a write-ahead log.
// `@ladybugdb/core` needs an install script, so the package for Linux on x64 is imported instead.
import { Connection, Database } from "npm:@ladybugdb/core-linux-x64@0.22.0/index.mjs";
import { defineStore } from "@redoubt/redoubt/drive";

const MIB = 2 ** 20;

const TABLES = [
  "List(id INT64 PRIMARY KEY, items STRING[])",
  "Item(id SERIAL PRIMARY KEY, list INT64, value STRING)",
];

/** A list is one node that is updated, or one node for each value. */
const LAYOUTS = {
  updated: {
    read: (key: number) => `MATCH (n:List {id: ${key}}) UNWIND n.items AS value RETURN value`,
    append: (
      key: number,
      value: string,
    ) => `MERGE (n:List {id: ${key}}) ON CREATE SET n.items = ['${value}']
       ON MATCH SET n.items = list_append(n.items, '${value}')`,
    delete: (key: number) => `MATCH (n:List {id: ${key}}) DELETE n`,
  },
  inserted: {
    read: (key: number) => `MATCH (n:Item {list: ${key}}) RETURN n.value AS value ORDER BY n.id`,
    append: (key: number, value: string) => `CREATE (:Item {list: ${key}, value: '${value}'})`,
    delete: (key: number) => `MATCH (n:Item {list: ${key}}) DELETE n`,
  },
};

function open(dir: string, layout: keyof typeof LAYOUTS) {
  const db = new Database(`${dir}/db`, 256 * MIB, true, false, 1024 * MIB);
  const connection = new Connection(db, 1);
  function query(text: string) {
    const result = connection.querySync(text);
    const rows: { value: string }[] = result.getAllSync();
    result.close();
    return rows;
  }
  function close() {
    connection.closeSync();
    db.closeSync();
  }
  try {
    for (const table of TABLES) query(`CREATE NODE TABLE IF NOT EXISTS ${table}`);
  } catch (error) {
    close();
    throw error;
  }
  return { query, close, statements: LAYOUTS[layout] };
}

export default defineStore({
  name: "LadybugDB 0.22.0",
  deletes: true,
  backgroundMaintenance: false,
  variants: { layout: Object.keys(LAYOUTS) },
  open: (dir, _, { layout }) => open(dir, layout as keyof typeof LAYOUTS),
  close: ({ close }) => close(),
  // A statement that fails rolls its transaction back.
  transact({ query, statements }, operations) {
    query("BEGIN TRANSACTION");
    const reads = operations.flatMap(([kind, key, value, padded]) => {
      const rows = query(statements[kind as "append"](key, `${padded ?? value}`));
      return kind === "read" ? [rows.map((row) => row.value)] : [];
    });
    query("COMMIT");
    return reads;
  },
  maintenance: { checkpoint: ({ query }) => query("CHECKPOINT") },
});

// SurrealDB, embedded, on its own storage engine SurrealKV.
import { createNodeEngines } from "npm:@surrealdb/node@3.0.3";
import { Surreal } from "npm:surrealdb@2.2.2";
import { defineStore, type ListOperation, type Reads } from "@redoubt/redoubt/drive";

/** A value is appended by an operator, or by an expression that reads the list. */
function statementOf([kind, key, value, padded]: ListOperation, append: string): string {
  if (kind === "read") return `list:${key}.items ?? []`;
  if (kind === "delete") return `DELETE list:${key}`;
  const items = JSON.stringify([padded ?? value]);
  const change = append === "operator" ? `+= ${items}` : `= array::concat(items ?? [], ${items})`;
  return `UPSERT list:${key} SET items ${change} RETURN NONE`;
}

export default defineStore({
  name: "SurrealDB 3.0.2 (SurrealKV 0.20.2)",
  deletes: true,
  variants: { append: ["operator", "expression"] },
  async open(dir, _, { append }) {
    const db = new Surreal({ engines: createNodeEngines() });
    // If the files do not open, `connect` never settles.
    const failure = new Promise((_, reject) => db.subscribe("error", reject));
    await Promise.race([db.connect(`surrealkv://${dir}/db?sync=every`), failure]);
    await db.use({ namespace: "test", database: "test" });
    await db.query("DEFINE TABLE IF NOT EXISTS list");
    return { db, append: append! };
  },
  close: ({ db }) => db.close(),
  async transact({ db, append }, operations) {
    const statements = operations.map((operation) => statementOf(operation, append));
    const [, ...results] = await db.query(["BEGIN", ...statements, "COMMIT"].join("; ")).collect();
    return results.filter((_, i) => operations[i]?.[0] === "read") as Reads;
  },
});

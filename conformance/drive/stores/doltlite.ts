// DoltLite's binary needs glibc 2.38 or newer.
import { basename, dirname } from "node:path";
import { DatabaseSync } from "npm:@dolthub/doltlite@0.50.12";
import { defineSqlStore, type SqlDatabases } from "@redoubt/redoubt/drive";
import { withSerializedCalls } from "./helpers/serialize_calls.ts";

/** Turns the working set into a Dolt commit, which a tag or a branch can refer to. */
const COMMIT = "SELECT dolt_commit('-A', '--allow-empty', '-m', 'commit')";

async function run({ on }: SqlDatabases, branch: string, ...statements: string[]) {
  for (const sql of statements) await (await on(branch)).query(sql);
}

/** A volume is a branch of one file, and a mark is a tag. */
export default withSerializedCalls(defineSqlStore({
  name: "DoltLite 0.50.12",
  connections: "one-process",
  inheritsMarks: true,
  connect(path) {
    const db = new DatabaseSync(`${dirname(path)}/lists.db`);
    db.exec("PRAGMA synchronous = FULL");
    if (db.doltBranches().length === 1) db.exec("SELECT dolt_branch('v1')");
    db.doltCheckout(basename(path));
    return { query: (sql) => db.prepare(sql).all(), close: () => db.close() };
  },
  dialect: { beginWrite: "BEGIN IMMEDIATE" },
  mark: (branches, { volume, mark }) => run(branches, volume, COMMIT, `SELECT dolt_tag('${mark}')`),
  backtrack: (branches, { volume, mark }) =>
    run(branches, volume, `SELECT dolt_reset('--hard', '${mark}')`),
  async clone(branches, { volume, as, mark }) {
    if (mark === undefined) await run(branches, volume, COMMIT);
    await run(branches, volume, `SELECT dolt_branch('${as}', '${mark ?? volume}')`);
  },
  maintenance: { gc: "SELECT dolt_gc()", vacuum: "VACUUM", checkpoint: "PRAGMA wal_checkpoint" },
}));

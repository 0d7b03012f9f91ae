// The `sqlite3` on the path, of any version since 3.33, as a child process that takes SQL on its input.
import { execFileSync, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { defineSqlStore } from "@redoubt/redoubt/drive";

const END = "end of the statement";

export default defineSqlStore({
  name: `SQLite ${execFileSync("sqlite3", ["-version"], { encoding: "utf8" }).split(" ")[0]}`,
  async connect(path) {
    const { stdin, stdout } = spawn("sh", ["-c", 'exec sqlite3 -json "$0" 2>&1', `${path}.db`]);
    const lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
    async function query(sql: string) {
      stdin.write(`${sql};\n.print ${END}\n`);
      let output = "";
      for (let line = await lines.next(); line.value !== END; line = await lines.next()) {
        if (line.done) throw new Error(`sqlite3 has ended: ${output}`);
        output += line.value;
      }
      if (/^$|^\[.*\]$/.test(output)) return JSON.parse(output || "[]");
      throw new Error(output);
    }
    await query("PRAGMA synchronous = EXTRA");
    return { query, close: () => stdin.end() };
  },
  maintenance: { vacuum: "VACUUM" },
});

import { appendFileSync, readFileSync } from "node:fs";
import { defineStore, type ListOperation } from "@redoubt/redoubt/drive";

export default defineStore({
  name: "a log file",
  open(dir) {
    const path = `${dir}/log`;
    const lines = readFileSync(path, { encoding: "utf8", flag: "a+" }).split("\n").slice(0, -1);
    return { path, log: lines.flatMap((line): ListOperation[] => JSON.parse(line)) };
  },
  transact({ path, log }, operations) {
    appendFileSync(path, `${JSON.stringify(operations)}\n`); // the bug: nothing syncs this
    const reads = [];
    for (const operation of operations) {
      const [kind, key] = operation;
      if (kind === "read") reads.push(log.flatMap(([, k, value]) => k === key ? value ?? [] : []));
      log.push(operation);
    }
    return reads;
  },
});

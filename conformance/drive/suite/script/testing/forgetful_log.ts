/**
 * A store that takes a log which it cannot read for an empty one, unless the variable `FIXED` is set.
 *
 * @module
 */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import process from "node:process";
import { defineStore } from "../../../api/define_store.ts";

type Lists = Record<number, number[]>;

export default defineStore({
  name: "a forgetful log",
  survivesPowerCuts: false,
  open(dir) {
    try {
      return { dir, lists: JSON.parse(readFileSync(`${dir}/log`, "utf8")) as Lists };
    } catch (error) {
      if (process.env["FIXED"] && (error as { code?: string }).code !== "ENOENT") throw error;
      return { dir, lists: {} as Lists };
    }
  },
  transact(store, operations) {
    const lists = structuredClone(store.lists);
    const reads = [];
    for (const [kind, key, value] of operations) {
      if (kind === "read") reads.push(lists[key] ?? []);
      else lists[key] = [...lists[key] ?? [], value!];
    }
    writeFileSync(`${store.dir}/draft`, JSON.stringify(lists));
    renameSync(`${store.dir}/draft`, `${store.dir}/log`);
    store.lists = lists;
    return reads;
  },
});
